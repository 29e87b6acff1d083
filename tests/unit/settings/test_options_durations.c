/* The times of an election where settings give only some: a table, and that nothing is refused or changed that was accepted before. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "camel/file.h"
#include "settings/durations.h"

#define MS INT64_C(1000000)

/* The settings of "name = value" lines. */
static struct election_settings settle_with_cleanup(const char *text, int64_t cleanup_ms)
{
    leasehold_options *o = leasehold_options_new();
    struct election_settings s = {};
    char sentence[MESSAGE_MAX] = "";
    if (options_parse(o, "f", text, strlen(text)) < 0)
        fail_msg("%s", leasehold_options_error(o));
    o->traits.cleanup_ns = cleanup_ms * MS;
    if (options_election(o, &s, sentence) < 0)
        fail_msg("%s: %s", text, sentence);
    leasehold_options_unref(o);
    return s;
}

static struct election_settings settle(const char *text)
{
    return settle_with_cleanup(text, 0);
}

static void a_lease_duration_is_enough(void **)
{
    static const struct {
        const char *text;
        int64_t deadline_ms, retry_ms, stop_ms;
    } rows[] = {
        { "", 10000, 2000, 4000 },
        { "lease-duration = 3s", 2000, 400, 440 },
        { "lease-duration = 5s", 3333, 666, 1067 },
        { "lease-duration = 15s", 10000, 2000, 4000 },
        { "lease-duration = 60s", 40000, 2000, 4000 },
        { "lease-duration = 1h", 2400000, 2000, 4000 },
        { "lease-duration = 24h", 57600000, 2000, 4000 },
        { "lock = configmap", 15000, 6000, 3612 },
        { "lock = configmap\nlease-duration = 5s", 3196, 1278, 714 },
        { "lock = configmap\nlease-duration = 15s", 11250, 4500, 2462 },
        { "lock = configmap\nlease-duration = 20s", 15000, 6000, 3612 },
        { "lock = configmap\nlease-duration = 60s", 45000, 6000, 4000 },
        { "lock = configmap\nlease-duration = 1h", 2700000, 6000, 4000 },
        { "lock = configmap\nlease-duration = 24h", 64800000, 6000, 4000 },
        /* The work needs the time. */
        { "stop-timeout = 8s", 10000, 2000, 8000 },
        { "lease-duration = 15s\nstop-timeout = 8s", 6202, 1240, 8000 },
        { "lease-duration = 60s\nstop-timeout = 30s", 28310, 2000, 30000 },
        { "peer-lease = 6s", 2747, 549, 2142 },
        /* What is given stays. */
        { "renew-deadline = 5s", 5000, 2000, 4000 },
        { "renew-deadline = 2s", 2000, 400, 4000 },
        { "lease-duration = 60s\nrenew-deadline = 10s", 10000, 2000, 4000 },
        { "lease-duration = 30s\nretry-period = 5s", 20000, 5000, 4000 },
        /* Accepted before, and too much for two thirds. */
        { "lease-duration = 12s\nretry-period = 7500ms", 10000, 7500, 1262 },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct election_settings s = settle(rows[i].text);
        if (s.renew_deadline_ns / MS != rows[i].deadline_ms || s.retry_period_ns / MS != rows[i].retry_ms ||
            s.stop_timeout_ns / MS != rows[i].stop_ms)
            fail_msg("\"%s\" gives %lld, %lld, %lld ms", rows[i].text, (long long)(s.renew_deadline_ns / MS),
                     (long long)(s.retry_period_ns / MS), (long long)(s.stop_timeout_ns / MS));
    }
}

/* Any whole lease duration from the least one up, not only those of the table. */
/* What a program reads back is what counts. */
static void derived_times_can_be_asked_for(void **)
{
    leasehold_options *o = leasehold_options_new();
    assert_string_equal(leasehold_options_get(o, "renew-deadline"), "10s");
    assert_int_equal(leasehold_options_set(o, "lease-duration", "60s"), 0);
    assert_string_equal(leasehold_options_get(o, "renew-deadline"), "40s");
    assert_string_equal(leasehold_options_get(o, "retry-period"), "2s");
    assert_int_equal(leasehold_options_set(o, "renew-deadline", "30s"), 0);
    assert_string_equal(leasehold_options_get(o, "renew-deadline"), "30s");
    assert_int_equal(leasehold_options_set(o, "renew-deadline", NULL), 0);
    assert_int_equal(leasehold_options_set(o, "lease-duration", "6s"), 0);
    assert_string_equal(leasehold_options_get(o, "retry-period"), "800ms");
    assert_int_equal(leasehold_options_set(o, "lease-duration", NULL), 0);
    assert_string_equal(leasehold_options_get(o, "renew-deadline"), "10s");
    leasehold_options_unref(o);
}

static void the_default_lease_grows_with_the_stop_timeout(void **)
{
    static const char *const rows[][2] = { { "4s", "15s" }, { "4.2s", "15s" }, { "4.3s", "16s" }, { "30s", "42s" }, { NULL, "37s" } };
    leasehold_options *o = leasehold_options_new();
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(leasehold_options_set(o, "stop-timeout", rows[i][0]), 0);
        assert_string_equal(leasehold_options_get(o, "lease-duration"), rows[i][1]);
        assert_string_equal(leasehold_options_get(o, "renew-deadline"), "10s");
    }
    leasehold_options_unref(o);
}

static void the_default_lease_follows_the_renew_deadline(void **)
{
    static const struct {
        const char *text;
        int64_t lease_s, stop_ms;
    } rows[] = {
        { "renew-deadline = 10.3s", 16, 4000 },
        { "renew-deadline = 14s", 19, 4000 },
        { "renew-deadline = 40s", 46, 4000 },
        { "renew-deadline = 40s\nstop-timeout = 1s", 43, 1000 },
        { "renew-deadline = 40s\nstop-timeout = 25s", 67, 25000 },
        { "renew-deadline = 40s\nkill-margin = 3s", 48, 4000 },
        { "renew-deadline = 12h", 44078, 4000 },
        { "renew-deadline = 40s\noutlive = 1m\noutlive-key-file = k", 46, 4000 },
        /* These fit into the lease that they have. */
        { "renew-deadline = 5s", 15, 4000 },
        { "renew-deadline = 10.2s", 15, 4000 },
        { "renew-deadline = 13s\nstop-timeout = 1s", 15, 1000 },
        /* These leases must not grow. */
        { "renew-deadline = 12s\nlease-duration = 15s", 15, 2202 },
        { "renew-deadline = 12s\npeer-lease = 15s", 15, 1712 },
        { "renew-deadline = 17s\nlock = configmap", 20, 1612 },
        { "renew-deadline = 12s\noutlive = 15s\noutlive-key-file = k", 17, 4000 },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct election_settings s = settle(rows[i].text);
        if (s.lease_duration_ns != rows[i].lease_s * 1000 * MS || s.stop_timeout_ns / MS != rows[i].stop_ms)
            fail_msg("\"%s\" gives %lld and %lld ms", rows[i].text, (long long)(s.lease_duration_ns / MS),
                     (long long)(s.stop_timeout_ns / MS));
    }
    assert_int_equal(settle_with_cleanup("renew-deadline = 40s", 10000).stop_timeout_ns, 4000 * MS);

    leasehold_options *o = leasehold_options_new();
    assert_int_equal(leasehold_options_set(o, "renew-deadline", "40s"), 0);
    assert_string_equal(leasehold_options_get(o, "lease-duration"), "1m7s");
    leasehold_options_unref(o);
}

static void every_lease_duration_is_enough(void **)
{
    for (int configmap = 0; configmap < 2; configmap++) {
        int64_t before_ns = 0;
        for (int seconds = configmap ? 5 : 3; seconds <= 86400; seconds += seconds < 1000 ? 1 : 97) {
            char text[64];
            snprintf(text, sizeof text, "lock = %s\nlease-duration = %ds", configmap ? "configmap" : "lease", seconds);
            struct election_settings s = settle(text);
            assert_true(s.renew_deadline_ns > before_ns);
            assert_true(s.stop_timeout_ns >= s.lease_duration_ns / 7 - MS || s.stop_timeout_ns == 4000 * MS);
            before_ns = s.renew_deadline_ns;
        }
    }
}

static void a_cleanup_takes_its_time_from_the_lease(void **)
{
    static const struct {
        const char *text;
        int64_t deadline_ms, stop_ms;
    } rows[] = {
        { "", 8202, 4000 },                                            /* the work keeps its time to stop */
        { "lease-duration = 60s", 40000, 4000 },                       /* there is enough for both */
        { "lease-duration = 15s\nrenew-deadline = 10s", 10000, 2202 }, /* what is given stays */
        { "renew-deadline = 5s\nstop-timeout = 6s", 5000, 6000 },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct election_settings without = settle(rows[i].text), with = settle_with_cleanup(rows[i].text, 2000);
        assert_int_equal(election_settings_kill_ns(&with), election_settings_kill_ns(&without) - 2000 * MS);
        assert_int_equal(with.renew_deadline_ns / MS, rows[i].deadline_ms);
        assert_int_equal(with.stop_timeout_ns / MS, rows[i].stop_ms);
    }
}

/* What the release before made of it: the defaults in the place of what is not given. */
static bool before(const struct election_settings *given, const struct durations *defaults, struct election_settings *ret)
{
    *ret = *given;
    ret->renew_deadline_ns = given->renew_deadline_ns ? given->renew_deadline_ns : defaults->renew_deadline_ns;
    ret->retry_period_ns = given->retry_period_ns ? given->retry_period_ns : defaults->retry_period_ns;
    election_settings_complete(ret);
    return election_settings_check(ret, NULL) == 0;
}

static void assert_same(const struct election_settings *a, const struct election_settings *b)
{
    assert_int_equal(a->renew_deadline_ns, b->renew_deadline_ns);
    assert_int_equal(a->retry_period_ns, b->retry_period_ns);
    assert_int_equal(a->renew_interval_ns, b->renew_interval_ns);
    assert_int_equal(a->stop_timeout_ns, b->stop_timeout_ns);
    assert_int_equal(a->retry_on_error_ns, b->retry_on_error_ns);
}

/* Returns how many of these combinations were accepted before. */
static size_t compare(struct election_settings given, const struct durations *defaults)
{
    static const int64_t deadlines[] = { 0, 1000, 2500, 3000, 8000, 10000, 14000, 40000 }, retries[] = { 0, 100, 1000, 2000, 5000, 8000 };
    static const int64_t intervals[] = { 0, 1000, 3000, 9000 }, stops[] = { 0, 100, 1000, 4100, 17000 };
    size_t accepted = 0;
    for (size_t i = 0; i < 8 * 6 * 4 * 5; i++) {
        struct election_settings old;
        given.renew_deadline_ns = deadlines[i % 8] * MS;
        given.retry_period_ns = retries[i / 8 % 6] * MS;
        given.renew_interval_ns = intervals[i / 48 % 4] * MS;
        given.stop_timeout_ns = stops[i / 192] * MS;
        if (!before(&given, defaults, &old))
            continue;
        accepted++;
        struct election_settings s = durations_complete(&given, defaults);
        assert_int_equal(election_settings_check(&s, NULL), 0);
        /* Only a renew deadline that nobody gave follows a lease duration that is not the default. */
        if (given.renew_deadline_ns != 0 || given.lease_duration_ns == defaults->lease_duration_ns)
            assert_same(&s, &old);
        assert_true(given.retry_period_ns == 0 || s.retry_period_ns == given.retry_period_ns);
        assert_true(given.renew_interval_ns == 0 || s.renew_interval_ns == given.renew_interval_ns);
        assert_true(given.stop_timeout_ns == 0 || s.stop_timeout_ns == given.stop_timeout_ns);
    }
    return accepted;
}

static void what_was_accepted_still_is(void **)
{
    static const struct durations defaults[] = { { 15000 * MS, 10000 * MS, 2000 * MS }, { 20000 * MS, 15000 * MS, 6000 * MS } };
    static const int64_t leases[] = { 2, 3, 5, 8, 11, 12, 13, 15, 16, 20, 30, 60, 3600, 86400 }, margins[] = { 0, 500, 3000 };
    size_t accepted = 0;
    for (size_t i = 0; i < 14 * 3 * 2 * 3; i++) {
        bool configmap = i / 42 % 2;
        struct election_settings given = election_settings_default();
        given.lease_duration_ns = leases[i % 14] * 1000 * MS;
        given.judged_lease_ns = given.lease_duration_ns - (configmap ? 500 * MS : 0);
        given.kill_margin_ns = margins[i / 14 % 3] * MS;
        given.stamp_unit_us = configmap ? 1000000 : 1;
        given.jitter_percent = 100 + 50 * (int32_t)(i / 84);
        accepted += compare(given, &defaults[configmap]);
    }
    assert_true(accepted > 10000);
}

/* ---- the lease for a long stop timeout ---- */

#define ADVICE " (lease-duration "
#define CHOSEN "lease-duration = 15s\n" /* the default would grow */

/* `lease_s` replaces the lease duration of `text`, unless it is 0. Returns the outage that the work survives, or -1 after a refusal. */
static int64_t outage_ns(const char *text, long lease_s, struct program_traits traits, char sentence[MESSAGE_MAX])
{
    leasehold_options *o = leasehold_options_new();
    struct election_settings s;
    assert_int_equal(options_parse(o, "f", text, strlen(text)), 0);
    if (lease_s)
        assert_int_equal(options_set_duration(o, SETTING_LEASE_DURATION, lease_s * 1000 * MS), 0);
    o->traits = traits;
    bool is_accepted = options_election(o, &s, sentence) == 0;
    leasehold_options_unref(o);
    return is_accepted ? election_settings_outage_ns(&s) : -1;
}

static void a_refusal_names_a_lease_only_if_one_helps(void **)
{
    static const char *const rows[][2] = {
        { CHOSEN "stop-timeout = 30s", ADVICE "45s is enough)" },
        { CHOSEN "stop-timeout = 14.19s", ADVICE "30s is enough)" },
        { CHOSEN "stop-timeout = 10s\nrenew-deadline = 10s", ADVICE "25s is enough)" },
        { CHOSEN "stop-timeout = 30s\noutlive = 45s\noutlive-key-file = key", ADVICE "45s is enough)" },
        { "stop-timeout = 30s\nlock = configmap", ADVICE "50s is enough, unless Camel shares the lock)" },
        { "stop-timeout = 30s\nlock = configmap\npeer-lease = 1m", ADVICE "50s is enough)" },
        { CHOSEN "stop-timeout = 84675s", ADVICE "86400s is enough)" },
        { CHOSEN "stop-timeout = 84680s", "" },
        { "stop-timeout = 24h", "" },
        { CHOSEN "stop-timeout = 30s\noutlive = 44s\noutlive-key-file = key", "" },
        { "stop-timeout = 30s\npeer-lease = 15s", "" },
        { CHOSEN "stop-timeout = 30s\nrenew-deadline = 5s", "" },
        /* The stop timeout is not the cause. */
        { CHOSEN "renew-deadline = 14.3s", "" },
        { "stop-timeout = 1s\nlease-duration = 15500ms", "" },
        { CHOSEN "stop-timeout = 1s\nrenew-deadline = 20s", "" },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char sentence[MESSAGE_MAX];
        assert_int_equal(outage_ns(rows[i][0], 0, (struct program_traits){}, sentence), -1);
        const char *advice = strstr(sentence, ADVICE);
        if (strcmp(advice ? advice : "", rows[i][1]) != 0)
            fail_msg("%s: %s", rows[i][0], sentence);
    }
}

static void expect_sufficient_lease(const char *lock, const char *more, int stop_s, struct program_traits traits)
{
    char text[200], sentence[MESSAGE_MAX];
    int64_t usual_ns = outage_ns(lock, 0, (struct program_traits){ .kills_work = traits.kills_work }, sentence);
    assert_true(usual_ns > 0);

    snprintf(text, sizeof text, "%s\n%s\nstop-timeout = %ds", lock, more, stop_s);
    assert_int_equal(outage_ns(text, 15, traits, sentence), -1);
    const char *advice = strstr(sentence, ADVICE);
    long lease_s = advice ? strtol(advice + strlen(ADVICE), NULL, 10) : 0;
    if (outage_ns(text, lease_s, traits, sentence) < usual_ns || outage_ns(text, lease_s - 5, traits, sentence) >= usual_ns)
        fail_msg("%s: a lease of %ld s is not the shortest that is enough", text, lease_s);
}

static void the_named_lease_survives_the_usual_outage(void **)
{
    static const char *const locks[] = { "lock = lease", "lock = configmap" };
    static const char *const more[] = { "", "lease-duration = 10s", "kill-margin = 2s", "clock-rate-error = 10%", "retry-period = 3s" };
    static const struct program_traits traits[] = { {}, { .kills_work = true }, { .kills_work = true, .cleanup_ns = 2000 * MS } };
    for (int stop_s = 20; stop_s < 7200; stop_s += 1 + stop_s / 4)
        for (size_t i = 0; i < 30; i++) /* each combination */
            expect_sufficient_lease(locks[i % 2], more[i % 5], stop_s, traits[i % 3]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lease_duration_is_enough),
        cmocka_unit_test(derived_times_can_be_asked_for),
        cmocka_unit_test(the_default_lease_grows_with_the_stop_timeout),
        cmocka_unit_test(the_default_lease_follows_the_renew_deadline),
        cmocka_unit_test(every_lease_duration_is_enough),
        cmocka_unit_test(a_cleanup_takes_its_time_from_the_lease),
        cmocka_unit_test(what_was_accepted_still_is),
        cmocka_unit_test(a_refusal_names_a_lease_only_if_one_helps),
        cmocka_unit_test(the_named_lease_survives_the_usual_outage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
