/* Command lines of `leasehold run` in, a configuration or the first error out. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <signal.h>
#include <cmocka.h>

#include "cli/run/config.h"
#include "settings/stop_time.h"

static struct arguments a;
static struct run_config c;
static char message[FLAGS_MESSAGE_MAX];

static int forget(void **)
{
    run_config_free(&c);
    flags_free(&a);
    return 0;
}

/* Reads "run WORDS -- work". */
static int read_words(const char *words)
{
    static const struct command run = {
        .name = "run", .usage = "run GROUP", .flags = run_flags, .settings = SETTING_FOR_GROUP | SETTING_FOR_CANDIDATE
    };
    static char line[1024], *argv[32];
    int argc = 0, code;
    forget(NULL);

    snprintf(line, sizeof line, "run %s -- work", words);
    for (char *rest = line; (argv[argc] = strsep(&rest, " "));)
        argc++;
    assert_true(flags_parse(&run, run_flags, true, argc, argv, &a, &code));
    return run_config_read(&a, &c, message);
}

static void a_longer_renew_deadline_keeps_the_time_to_stop(void **)
{
    static const struct {
        const char *words;
        int64_t lease_s, to_stop_s;
    } rows[] = {
        { "g --renew-deadline=12s", 39, 25 },
        { "g --renew-deadline=40s", 68, 25 },
        { "g --renew-deadline=40s --stop-timeout=4s", 46, 4 },
        { "g --renew-deadline=40s --cleanup=true --cleanup-timeout=10s", 78, 25 },
        { "g --renew-deadline=40s --once-every=1h", 46, 4 },
        { "g --renew-deadline=40s --once-every=1h --stop-timeout=14s", 56, 14 },
        { "g --renew-deadline=40s --on-outage=pause", 46, 0 },
        { "g --on-outage=pause", 15, 0 },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        if (read_words(rows[i].words) != 0)
            fail_msg("%s: %s", rows[i].words, message);
        int64_t to_stop_ns = election_settings_kill_ns(&c.election) - election_settings_term_ns(&c.election);
        if (c.election.lease_duration_ns != rows[i].lease_s * NS_PER_S || to_stop_ns / NS_PER_S != rows[i].to_stop_s)
            fail_msg("%s gives %lld s, and %lld ms to stop", rows[i].words, (long long)(c.election.lease_duration_ns / NS_PER_S),
                     (long long)(to_stop_ns / NS_PER_MS));
    }
}

static void one_group_has_the_defaults(void **)
{
    assert_int_equal(read_words("g"), 0);
    assert_int_equal(c.group_count, 1);
    assert_string_equal(c.groups[0], "g");
    assert_string_equal(c.supervisor.argv[0], "work");
    assert_int_equal(c.supervisor.stop_signal, SIGTERM);
    assert_int_equal(c.supervisor.stop_timeout_ns, 4 * NS_PER_S);
    assert_int_equal(c.half_deadline_ns, c.election.renew_deadline_ns / 2);
    assert_int_equal(c.options->traits.cleanup_ns, 0);
    assert_true(c.election.work_is_killed);
    assert_null(c.base_group);
    assert_null(c.local_lock);
    assert_null(c.events);
}

static void the_work_is_killed_in_time_for_the_cleanup(void **)
{
    assert_int_equal(read_words("g"), 0);
    int64_t usual_ns = c.election.kill_margin_ns;
    assert_int_equal(read_words("g --cleanup=true --cleanup-timeout=2s"), 0);
    assert_int_equal(c.election.kill_margin_ns, usual_ns + 2 * NS_PER_S);
}

#define OUTLIVE(duration) " --outlive-key-file=/unused --outlive=" duration

static void the_default_lease_grows_with_the_time_to_stop(void **)
{
    static const struct {
        const char *words;
        int lease_s, signal_ms; /* rounded down to tenths of a second */
        const char *warning;    /* a part of it; NULL: none */
    } rows[] = {
        { "g", 37, 10200, NULL },
        { "g --drain-timeout=30s", 42, 10200, NULL },
        { "g --drain-timeout=4s", 15, 10200, NULL },
        { "g --drain-timeout=1s", 15, 10200, NULL },
        { "g --cleanup=true", 37, 8200, NULL },
        /* --stop-timeout overrides the drain timeout. */
        { "g --stop-timeout=4s", 15, 10200, NULL },
        { "g --stop-timeout=500ms", 15, 13700, NULL },
        { "g --stop-timeout=14s", 26, 10900, NULL },
        { "g --stop-timeout=1s --lease-duration=5s", 5, 3400, NULL },
        /* A job without --rerun gets half its interval instead. */
        { "g --once-every=2s", 15, 10200, NULL },
        { "g --once-every=31s", 15, 10200, NULL },
        { "g --once-every=32s", 16, 11100, NULL },
        { "g --once-every=1m", 30, 24900, NULL },
        { "g --once-every=89s", 44, 38600, NULL },
        { "g --once-every=90s", 45, 39600, NULL },
        { "g --once-every=28d --force", 45, 39600, NULL },
        { "g --once-every=1h --stop-timeout=5s", 45, 38600, NULL },
        /* These keep their lease. */
        { "g --once-every=1h --rerun", 15, 10200, NULL },
        { "g --once-every=1h --rerun --stop-timeout=5s", 15, 9200, NULL },
        { "g --once-every=1h --lease-duration=15s", 15, 10200, NULL },
        { "g --once-every=1h --renew-deadline=10s", 15, 10200, NULL },
        { "g --once-every=1h --lock=configmap", 20, 15000, NULL },
        { "g --once-every=1h --peer-lease=15s", 15, 10000, NULL },
        { "g --on-outage=pause", 15, 13400, NULL },
        { "g --on-outage=pause --stop-timeout=5s", 15, 13400, NULL },
        { "g --lock=configmap --drain-timeout=3s", 20, 15000, NULL },
        { "g --lock=configmap --stop-timeout=3s", 20, 15600, NULL },
        /* --outlive is no limit. */
        { "g" OUTLIVE("15s"), 37, 10200, NULL },
        { "g --stop-timeout=12s" OUTLIVE("20s"), 24, 11000, NULL },
        /* The three limits. */
        { "g --lock=configmap", 20, 15000, "only 3.6s to stop, not its drain timeout of 25s; with a ConfigMap or peer-lease" },
        { "g --peer-lease=15s", 15, 10000, "the lease cannot grow" },
        { "g --peer-lease=15s --lease-duration=15s --max-clock-skew=0s", 15, 10200, "the lease cannot grow" },
        { "g --lease-duration=15s", 15, 10200, "only 4s to stop, not its drain timeout of 25s; leave out --lease-duration" },
        { "g --lease-duration=60s", 60, 52000, "only 6.3s" },
        { "g --lease-duration=150s", 150, 112000, NULL },
        { "g --drain-timeout=280s", 297, 10200, NULL },
        { "g --drain-timeout=281s", 297, 10200, "a longer --stop-timeout" },
        { "g --drain-timeout=1h --stop-timeout=400s", 419, 10200, NULL },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char warning[MESSAGE_MAX] = "";
        assert_int_equal(read_words(rows[i].words), 0);
        int lease_s = (int)(c.election.lease_duration_ns / NS_PER_S);
        int signal_ms = (int)(election_settings_term_ns(&c.election) / NS_PER_MS / 100 * 100);
        bool warns = stop_time_warning(c.options, &c.election, warning);
        bool has_warning = rows[i].warning ? strstr(warning, rows[i].warning) != NULL : !warns;
        if (lease_s != rows[i].lease_s || signal_ms != rows[i].signal_ms || !has_warning)
            fail_msg("%s: a lease of %d s, the signal after %d ms, and the warning '%s'", rows[i].words, lease_s, signal_ms, warning);
    }
}

static void slots_need_the_base_group_unless_it_has_the_same_lock(void **)
{
    assert_int_equal(read_words("g --slots=1000"), 0);
    assert_int_equal(c.group_count, SLOTS_MAX);
    assert_string_equal(c.groups[999], "g-999");
    assert_string_equal(c.base_group, "g");
    assert_string_equal(options_value(c.options, SETTING_BALANCE), "one");

    assert_int_equal(read_words("g --slots=1 --lock-name=x"), 0);
    assert_null(c.base_group);
}

static void one_of_has_a_limit(void **)
{
    char words[512] = "--one-of=g0";
    for (int i = 1; i <= ONE_OF_MAX; i++) {
        assert_int_equal(read_words(words), 0);
        assert_int_equal(c.group_count, i);
        snprintf(words + strlen(words), sizeof words - strlen(words), ",g%d", i);
    }
    assert_int_equal(read_words(words), LEASEHOLD_ERR_OPTION);
    assert_string_equal(message, "--one-of takes at most 64 groups");
}

static void pausing_shortens_only_the_stop_timeout_of_the_election(void **)
{
    assert_int_equal(read_words("g --on-outage=pause --stop-timeout=3s"), 0);
    assert_int_equal(c.supervisor.stop_timeout_ns, 3 * NS_PER_S);
    assert_int_equal(c.election.stop_timeout_ns, SUPERVISOR_FREEZE_LEAD_NS);
    assert_int_equal(options_number(c.options, SETTING_STOP_TIMEOUT), SUPERVISOR_FREEZE_LEAD_NS);
    assert_true(c.options->traits.pauses_work);
}

static void a_job_has_no_start_time_yet(void **)
{
    assert_int_equal(read_words("g --once-every=2s --rerun --skipped-status=255 --cleanup=true"), 0);
    assert_int_equal(c.once_every.interval_us * NS_PER_US, 2 * NS_PER_S);
    assert_int_equal(c.once_every.own.start_us, 0);
    assert_int_equal(c.skipped_status, 255);
    assert_true(c.once_every.reruns);
    assert_true(c.supervisor.once);
    assert_true(c.supervisor.cleans_as_leader);
}

static void the_arguments_do_not_change(void **)
{
    assert_int_equal(read_words("--one-of=a,b --on-outage=pause"), 0);
    assert_string_equal(c.groups[1], "b");
    assert_string_equal(a.values[FLAG_ONE_OF], "a,b");
    assert_null(a.options->values[SETTING_BALANCE].text);
    assert_null(a.options->values[SETTING_STOP_TIMEOUT].text);
    assert_false(a.options->traits.kills_work);
}

static void files_and_users_need_not_exist(void **)
{
    assert_int_equal(read_words("g -v --local-lock=/dev/null/a --status-file=/dev/null/b --events=/dev/null/c --run-as=no-such-user"), 0);
    assert_string_equal(c.local_lock, "/dev/null/a");
    assert_string_equal(c.status_file, "/dev/null/b");
    assert_string_equal(c.events, "/dev/null/c");
    assert_string_equal(c.run_as, "no-such-user");
}

static void invalid_durations_leave_what_doctor_needs(void **)
{
    assert_int_equal(read_words("g --slots=2 --cleanup=true --cleanup-timeout=20s --stop-signal=x"), LEASEHOLD_ERR_SETTINGS);
    assert_non_null(strstr(message, "; --cleanup-timeout takes another 20s"));
    assert_int_equal(c.group_count, 2);
    assert_int_equal(c.options->traits.cleanup_ns, 20 * NS_PER_S);
}

static void the_first_error_is_reported(void **)
{
    static const char *const cases[][2] = {
        { "g h --slots=0", "needs one GROUP, a name of your choice, or --one-of; usage: leasehold run GROUP" },
        { "g --one-of=a", "takes one GROUP or --one-of, but got both" },
        { "--one-of=A,b,b", "--one-of names 'b' twice" },
        { "G --slots=1001", "--slots '1001' must be a number from 1 to 1000" },
        { "G --cleanup-timeout=99ms", "group" },
        { "g --cleanup-timeout=99ms --renew-deadline=1m", "--cleanup-timeout '99ms' must be at least 100 ms" },
        { "g --stop-signal=x --drain-timeout=x", "--stop-signal 'x' is not a signal" },
        { "g --drain-timeout=x --on-outage=x", "--drain-timeout 'x' is" },
        { "g --on-outage=x --pause-limit=x", "--on-outage 'x' must be stop or pause" },
        { "g --on-outage=pause --stop-timeout=249ms", "--on-outage=pause needs a --stop-timeout of at least 250 ms" },
        { "g --pause-limit=x --check-interval=x", "--pause-limit 'x' is" },
        { "g --check-interval=99ms --check-failures=0", "--check-interval '99ms' must be at least 100 ms" },
        { "g --check-failures=0 --once-every=x", "--check-failures '0' must be" },
        { "g --once-every=1999ms --skipped-status=256", "--once-every '1999ms' must be at least 2 s" },
        { "g --once-every=2s --skipped-status=256", "--skipped-status '256' must be" },
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(read_words(cases[i][0]), LEASEHOLD_ERR_OPTION);
        message[strlen(cases[i][1])] = '\0';
        assert_string_equal(message, cases[i][1]);
    }
}

#define JOB "g --once-every=%ds --rerun --outlive-key-file=key --outlive=%ds"

/* The warning of a job recommends this value. */
static void the_longest_outlive_within_a_lease_is_not_shortened(void **)
{
    for (int interval_s = 70; interval_s < 7000; interval_s += 53) {
        char words[128];
        snprintf(words, sizeof words, JOB, interval_s, 3600);
        assert_int_equal(read_words(words), 0);
        assert_int_equal(election_settings_long_lease_ns(&c.election), interval_s / 2 * NS_PER_S);

        int fits_s = (int)(election_settings_outlive_within_ns(&c.election, interval_s / 2 * NS_PER_S) / NS_PER_S);
        for (int more_s = 0; more_s < 2; more_s++) {
            snprintf(words, sizeof words, JOB, interval_s, fits_s + more_s);
            assert_int_equal(read_words(words), 0);
            assert_int_equal(election_settings_long_lease_ns(&c.election) < c.election.outlive_ns, more_s);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(one_group_has_the_defaults, forget),
        cmocka_unit_test_teardown(a_longer_renew_deadline_keeps_the_time_to_stop, forget),
        cmocka_unit_test_teardown(the_work_is_killed_in_time_for_the_cleanup, forget),
        cmocka_unit_test_teardown(the_default_lease_grows_with_the_time_to_stop, forget),
        cmocka_unit_test_teardown(slots_need_the_base_group_unless_it_has_the_same_lock, forget),
        cmocka_unit_test_teardown(one_of_has_a_limit, forget),
        cmocka_unit_test_teardown(pausing_shortens_only_the_stop_timeout_of_the_election, forget),
        cmocka_unit_test_teardown(a_job_has_no_start_time_yet, forget),
        cmocka_unit_test_teardown(the_longest_outlive_within_a_lease_is_not_shortened, forget),
        cmocka_unit_test_teardown(the_arguments_do_not_change, forget),
        cmocka_unit_test_teardown(files_and_users_need_not_exist, forget),
        cmocka_unit_test_teardown(invalid_durations_leave_what_doctor_needs, forget),
        cmocka_unit_test_teardown(the_first_error_is_reported, forget),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
