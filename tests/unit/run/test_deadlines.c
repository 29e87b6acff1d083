/* Each row of the table in docs/reference/deadlines.md has the times that the product computes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/time.h"
#include "settings/meaning.h"
#include "settings/options.h"
#include "settings/stop_time.h"
#include "stage.h"

enum { ROW_MAX = 256, PAGE_MAX = 16384 };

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

static void expect_row_of_default(const char *candidate, const char *words)
{
    struct command_line line;
    assert_true(command_line_read(&line, words));
    expect_row(candidate, &line.config.election);
    command_line_free(&line);
}

static void run_has_the_times_of_the_manual(void **)
{
    expect_row_of_default("`run`, by default", "g");
    expect_row_of_default("`inject`, by default", "g --drain-timeout 30s");
    expect_rows_of_run("`run`", "");
    expect_rows_of_run("`run --on-outage=pause`", "--on-outage pause");
}

static void sidecar_and_library_have_the_times_of_the_manual(void **)
{
    expect_rows_of_library("a library, `sidecar`, `candidate`", true);
    expect_rows_of_library("a library, `sidecar`, `candidate`", false);

    struct election_settings settings;
    leasehold_options options = {};
    stop_time_reserve_for_library(&options);
    assert_true(options_try_election(&options, &settings));
    expect_row("a library, by default", &settings);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(run_has_the_times_of_the_manual),
        cmocka_unit_test(sidecar_and_library_have_the_times_of_the_manual),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
