/* Each row of the table in docs/reference/deadlines.md has the times that the product computes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "base/time.h"
#include "settings/meaning.h"
#include "settings/options.h"
#include "stage.h"

enum { ROW_MAX = 256, PAGE_MAX = 16384, KNOWN_STOP_MS = 50, PATIENCE_MS = 60000 };

static const char *const leases[] = { "15s", "5s" };
#define LEASES (sizeof leases / sizeof *leases)

static double seconds(int64_t ns)
{
    return (double)ns / NS_PER_S;
}

static void expect_row(const char *candidate, const struct election_settings *s)
{
    static char page[PAGE_MAX];
    FILE *file = fopen(MANUAL, "r");
    assert_non_null(file);
    page[fread(page, 1, sizeof page - 1, file)] = '\0';
    fclose(file);

    char row[ROW_MAX];
    struct meaning meaning = meaning_of(s, 0, true);
    snprintf(row, sizeof row, "| %s | %.0f s | %.1f s | %.1f s | %.1f s | %.1f s | %.0f s |", candidate, seconds(s->lease_duration_ns),
             seconds(s->renew_interval_ns), seconds(meaning.harmless_ns), seconds(election_settings_term_ns(s)),
             seconds(election_settings_kill_ns(s)), seconds(meaning.crash_ns));
    if (!strstr(page, row))
        fail_msg("%s lacks this row:\n%s", MANUAL, row);
}

static void expect_rows_of_run(const char *candidate, const char *options)
{
    for (size_t i = 0; i < LEASES; i++) {
        char words[ROW_MAX];
        struct command_line line;
        snprintf(words, sizeof words, "g --lease-duration %s %s", leases[i], options);
        assert_true(command_line_read(&line, words));
        expect_row(candidate, &line.config.election);
        command_line_free(&line);
    }
}

static void expect_rows_of_library(const char *candidate, bool work_is_elsewhere)
{
    for (size_t i = 0; i < LEASES; i++) {
        char message[MESSAGE_MAX];
        struct election_settings settings;
        leasehold_options *options = leasehold_options_new();
        assert_int_equal(leasehold_options_set(options, "lease-duration", leases[i]), 0);
        options->traits.work_is_elsewhere = work_is_elsewhere;
        assert_int_equal(options_election(options, &settings, message), 0);
        leasehold_options_unref(options);
        expect_row(candidate, &settings);
    }
}

static void await_worker(struct stage *stage, const struct copy *copy, bool works)
{
    for (int ms = 0; ms < PATIENCE_MS && fake_keeper_works(&copy->keeper) != works; ms += STAGE_STEP_MS)
        stage_run(stage, STAGE_STEP_MS);
    STAGE_EXPECT(stage, fake_keeper_works(&copy->keeper) == works);
}

static void run_has_the_times_of_the_manual(void **state)
{
    (void)state;
    expect_rows_of_run("`run`", "");
    expect_rows_of_run("`run --on-outage=pause`", "--on-outage pause");
}

static void sidecar_and_library_have_the_times_of_the_manual(void **state)
{
    (void)state;
    expect_rows_of_library("`sidecar`, `candidate`", true);
    expect_rows_of_library("a library", false);
}

/* An outage stops the worker. The next term shows how much time the candidate then reserves. */
static void a_known_time_to_stop_gives_the_times_of_the_manual(void **state)
{
    static struct stage stage;
    struct copy *a = &stage.copies[0];
    (void)state;

    for (size_t i = 0; i < LEASES; i++) {
        char words[ROW_MAX];
        snprintf(words, sizeof words, "g --lease-duration %s", leases[i]);
        stage = (struct stage){ .step_ms = 1 };
        stage_open(&stage);
        a->program.stop_ms = KNOWN_STOP_MS;
        copy_start(&stage, a, "a", words);
        await_worker(&stage, a, true);

        leasehold_testing_refuse(stage.server, 503);
        await_worker(&stage, a, false);
        leasehold_testing_refuse(stage.server, 0);
        await_worker(&stage, a, true);

        struct election_settings settings = a->line.config.election;
        settings.stop_timeout_ns = a->elector.lease_set.kill_at_ns - a->elector.lease_set.stop_at_ns;
        stage_close(&stage);
        expect_row("`run`, with a known time to stop of 50 ms", &settings);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(run_has_the_times_of_the_manual),
        cmocka_unit_test(sidecar_and_library_have_the_times_of_the_manual),
        cmocka_unit_test(a_known_time_to_stop_gives_the_times_of_the_manual),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
