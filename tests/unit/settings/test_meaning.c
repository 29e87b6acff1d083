/* What the settings mean: the sentences, that the times without a leader are those of the election, and that the table of
 * docs/reference/deadlines.md has the same figures. tests/unit/election/test_outage.c is about outages. */
#include <stdlib.h>

#include "fixture.h"
#include "settings/meaning.h"
#include "settings/options.h"

#define MS INT64_C(1000000)

enum candidate { LIBRARY, RUN };

/* `lease_duration`: "" for the default. */
static struct election_settings settings_of(enum candidate candidate, const char *lease_duration, const char *lock)
{
    leasehold_options *o = leasehold_options_new();
    struct election_settings s;
    char sentence[MESSAGE_MAX] = "";
    o->traits.kills_work = candidate == RUN;
    assert_int_equal(leasehold_options_set(o, "lock", lock), 0);
    if (lease_duration[0])
        assert_int_equal(leasehold_options_set(o, "lease-duration", lease_duration), 0);
    if (options_election(o, &s, sentence) < 0)
        fail_msg("%s", sentence);
    leasehold_options_unref(o);
    return s;
}

static void says(const struct meaning *m, enum meaning_topic topic, const char *expected)
{
    char text[MEANING_TEXT_MAX];
    meaning_text(m, topic, text);
    assert_string_equal(text, expected);
}

static void the_defaults(void **)
{
    const struct election_settings s = settings_of(LIBRARY, "", "lease");
    struct meaning m = meaning_of(&s, 0, true);
    says(&m, MEANING_OUTAGE, "an API outage of up to 5.5s does not stop the leader's work, whenever it begins; one of 10s always does");
    says(&m, MEANING_FAILOVER,
         "after a crash of the leader or its node, a standby leads when the lease has expired, usually within 15s "
         "(longest times: docs/reference/takeovers.md); after a planned stop, two requests after the end of the work");
    says(&m, MEANING_REQUESTS,
         "the API server gets 18 requests a minute with any number of replicas: the leader renews, and standbys only watch");
}

static void with_heirs(void **)
{
    leasehold_options *o = leasehold_options_new();
    struct election_settings s;
    char sentence[MESSAGE_MAX];
    assert_int_equal(leasehold_options_set(o, "outlive", "1h"), 0);
    assert_int_equal(leasehold_options_set(o, "outlive-key-file", "key"), 0);
    assert_int_equal(options_election(o, &s, sentence), 0);
    leasehold_options_unref(o);
    const struct meaning m = meaning_of(&s, 0, true);
    says(&m, MEANING_OUTAGE,
         "an API outage of up to 60m does not stop the leader's work while its heirs can be reached; without them, one of 10s always does");
    says(&m, MEANING_FAILOVER,
         "after a crash of the leader or its node, an heir leads when the lease has expired, usually within 15s "
         "(longest times: docs/reference/takeovers.md); if its heirs die with it, nobody leads for 61m32s; after a planned stop, "
         "two requests after the end of the work");
}

static void a_measured_latency_counts(void **)
{
    const struct election_settings s = settings_of(LIBRARY, "", "lease");
    struct meaning m = meaning_of(&s, 4 * MS + 1, true);
    assert_int_equal(m.harmless_ns, 5500 * MS);
    says(&m, MEANING_FAILOVER,
         "after a crash of the leader or its node, a standby leads when the lease has expired, usually within 15s "
         "(longest times: docs/reference/takeovers.md); after a planned stop, two requests after the end of the work (about 5ms each)");
    /* 5.556 s less four answers, rounded down. */
    assert_int_equal(meaning_of(&s, 200 * MS, true).harmless_ns, 4700 * MS);
    m = meaning_of(&s, 2000 * MS, true);
    says(&m, MEANING_OUTAGE, "even a short API outage can stop the leader's work; one of 10s always does");
}

static void without_a_watch_standbys_read(void **)
{
    const struct election_settings s = settings_of(LIBRARY, "", "lease");
    const struct meaning m = meaning_of(&s, 4 * MS, false);
    says(&m, MEANING_FAILOVER,
         "after a crash of the leader or its node, a standby leads when the lease has expired, usually within 17.4s "
         "(longest times: docs/reference/takeovers.md); after a planned stop, at most 2.4s after the end of the work");
    says(&m, MEANING_REQUESTS,
         "the API server gets 18 requests a minute from the leader, and up to 30 from each standby, which has no permission to watch the "
         "lock");
}

static void few_requests_have_a_fraction(void **)
{
    const struct election_settings s = settings_of(LIBRARY, "5m", "lease");
    const struct meaning m = meaning_of(&s, 0, true);
    says(&m, MEANING_REQUESTS,
         "the API server gets 0.9 requests a minute with any number of replicas: the leader renews, and standbys only watch");
}

/* The leader crashes right after a renewal, at 0. Returns when b writes to acquire the lock. */
static double takes_over_at(struct stage *S, bool watches)
{
    struct record held = stage_marked("a", 15, 0);
    S->now_s = 0;
    begins();
    if (watches)
        watch_stands();
    reads(held, 10);
    held.renew_us += 3333333;
    if (watches)
        watch_tells(held, 11);
    while (S->u.write.kind == ELECTION_WRITE_NONE) {
        S->now_s = (double)((election_deadline(&S->e) - SECOND + 999) / 1000) / 1e6;
        clock_ticks();
        if (S->u.read)
            reads(held, 11);
    }
    asks_write(ELECTION_ACQUIRE, 11);
    return S->now_s;
}

static void a_standby_leads_when_the_lease_has_expired(void **state)
{
    STAGE("b");
    assert_seconds(takes_over_at(S, true), (double)meaning_of(&S->e.settings, 0, true).crash_ns / 1e9);
}

static void one_without_a_watch_leads_a_retry_period_later(void **state)
{
    double latest_s = 0;
    for (uint64_t seed = 1; seed <= 200; seed++) {
        STAGE("b");
        double most_s = (double)meaning_of(&S->e.settings, 0, false).crash_ns / 1e9;
        S->e.random = seed * UINT64_C(0x9e3779b97f4a7c15);
        double at_s = takes_over_at(S, false);
        assert_true(at_s > 15 && at_s <= most_s);
        latest_s = at_s > latest_s ? at_s : latest_s;
    }
    assert_true(latest_s > 17.3);
}

/* ---- the table of the manual ---- */

static char *read_page(const char *path)
{
    enum { PAGE_MAX = 1 << 20 };
    char *text = calloc(1, PAGE_MAX);
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    assert_in_range(fread(text, 1, PAGE_MAX - 1, file), 1, PAGE_MAX - 2);
    fclose(file);
    return text;
}

static struct meaning meaning_with_deadline(enum candidate candidate, const char *renew_deadline)
{
    leasehold_options *o = leasehold_options_new();
    struct election_settings s;
    o->traits.kills_work = candidate == RUN;
    o->traits.drain_ns = candidate == RUN ? ELECTION_DRAIN_USUAL_S * 1000 * MS : 0;
    assert_int_equal(leasehold_options_set(o, "renew-deadline", renew_deadline), 0);
    assert_true(options_try_election(o, &s));
    leasehold_options_unref(o);
    return meaning_of(&s, 0, true);
}

static void the_manual_has_the_same_figures(void **)
{
    static const char *const deadlines[] = { "10s", "40s", "2m" };
    char *page = read_page(DEADLINES_PAGE);
    for (size_t i = 0; i < sizeof deadlines / sizeof deadlines[0]; i++) {
        const struct meaning run = meaning_with_deadline(RUN, deadlines[i]), library = meaning_with_deadline(LIBRARY, deadlines[i]);

        char row[160];
        snprintf(row, sizeof row, "| %s | %.1f s (%.1f s) | %.0f s (%.0f s) | %.2g (%.2g) |\n", deadlines[i], (double)run.harmless_ns / 1e9,
                 (double)library.harmless_ns / 1e9, (double)run.crash_ns / 1e9, (double)library.crash_ns / 1e9, run.renewals,
                 library.renewals);
        if (!strstr(page, row))
            fail_msg("docs/reference/deadlines.md needs this row: %s", row);
    }
    free(page);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_defaults),
        cmocka_unit_test(with_heirs),
        cmocka_unit_test(a_measured_latency_counts),
        cmocka_unit_test(without_a_watch_standbys_read),
        cmocka_unit_test(few_requests_have_a_fraction),
        cmocka_unit_test(a_standby_leads_when_the_lease_has_expired),
        cmocka_unit_test(one_without_a_watch_leads_a_retry_period_later),
        cmocka_unit_test(the_manual_has_the_same_figures),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
