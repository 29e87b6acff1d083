/* A job that has failed never looks successful, as stories in virtual time (stage.h). `a` runs the job, and `b` is a later start of the
 * same run: another machine, or the retry of a Kubernetes Job. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "stage.h"

enum { S = 1000, RENEWAL_MS = 2 * S, LEASE_MS = 45 * S, INTERRUPTED = SUPERVISOR_EXIT_LOST };

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define JOB "g --once-every 1d"

static struct stage stage;
static struct copy *const a = &stage.copies[0], *const b = &stage.copies[1];
static bool has_warned_of_lease;

static void read_line(const char *line)
{
    has_warned_of_lease |= strstr(line, "a takeover takes the longer one") != NULL;
}

static int open_stage(void **)
{
    stage = (struct stage){ .on_log = read_line };
    has_warned_of_lease = false;
    stage_open(&stage);
    return 0;
}

static int close_stage(void **)
{
    stage_close(&stage);
    return 0;
}

static void pass(int ms)
{
    stage_run(&stage, ms);
}

static void start(struct copy *copy, const char *words)
{
    copy_start(&stage, copy, copy == a ? "a" : "b", words);
    pass(4 * STAGE_STEP_MS);
}

static void begin_job(const char *words, struct program program)
{
    a->program = program;
    start(a, words);
    pass(S);
    EXPECT(fake_keeper_works(&a->keeper));
}

static void outage(int ms)
{
    leasehold_testing_refuse(stage.server, 503);
    pass(ms);
    leasehold_testing_refuse(stage.server, 0);
}

static bool has_exited(const struct copy *copy, int code)
{
    return !copy->runs && copy->exit_code == code;
}

static bool b_has_skipped(int code)
{
    return has_exited(b, code) && b->keeper.starts == 0;
}

static bool b_was_silent(void)
{
    return b_has_skipped(0) && b->elector.job.tick.end == ONCE_EVERY_TAKEN;
}

/* ---- skipped starts ---- */

static void a_skipped_start_has_the_status_of_its_run(void **)
{
    begin_job(JOB, (struct program){ .exits = true, .work_ms = 2 * S, .status = 3 });
    pass(2 * S);

    start(b, JOB);
    EXPECT(b_has_skipped(3));
    start(b, JOB " --rerun");
    EXPECT(b_has_skipped(3));
    start(b, JOB " --skipped-status 0");
    EXPECT(b_has_skipped(0));
    start(b, JOB " --skipped-status 9");
    EXPECT(b_has_skipped(9));
}

static void an_edited_status_is_no_success(void **)
{
    static const int statuses[][2] = { { -1, INTERRUPTED }, { 0, INTERRUPTED }, { 1, 1 }, { 255, 255 }, { 256, INTERRUPTED } };
    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++) {
        struct job job = { .tick = { .interval_us = 1, .end = ONCE_EVERY_UNSUCCESSFUL } };
        job.tick.reason = (struct once_every_run){ .result = ONCE_EVERY_FAILED, .status = statuses[i][0] };
        assert_int_equal(job_exit_code(&job, SKIPPED_STATUS_UNSET), statuses[i][1]);
    }
}

static void a_start_beside_a_running_job_is_silent(void **)
{
    begin_job(JOB, (struct program){ .exits = false });
    start(b, JOB " --lease-duration 15s"); /* a candidate would warn of the longer lease */
    pass(RENEWAL_MS);
    EXPECT(b_was_silent() && !has_warned_of_lease);
}

static void a_start_waits_for_a_job_that_survives_an_outage(void **)
{
    begin_job(JOB, (struct program){ .exits = false });
    start(b, JOB);
    EXPECT(b->runs);
    outage(30 * S);
    pass(10 * S);
    EXPECT(fake_keeper_works(&a->keeper) && b_was_silent());
}

static void a_start_that_is_cut_off_does_not_blame_the_job(void **)
{
    begin_job(JOB, (struct program){ .exits = true, .work_ms = 10 * S });
    start(b, JOB);
    b->is_cut_from_server = true;
    pass(3 * LEASE_MS);
    EXPECT(b->runs);

    b->is_cut_from_server = false;
    pass(LEASE_MS);
    EXPECT(b_was_silent());
}

static void the_retry_of_a_killed_job_fails_and_does_not_repeat_it(void **)
{
    begin_job(JOB, (struct program){ .exits = false });
    copy_kill(a);
    start(b, JOB);
    pass(LEASE_MS - S);
    EXPECT(b->runs);

    pass(2 * S);
    EXPECT(b_has_skipped(INTERRUPTED) && b->elector.job.tick.reason.result == ONCE_EVERY_LOST);
}

static void a_retry_that_is_evicted_while_it_watches_is_no_success(void **)
{
    begin_job(JOB, (struct program){ .exits = false });
    copy_kill(a);
    start(b, JOB);
    copy_terminate(b);
    pass(S);
    EXPECT(b_has_skipped(INTERRUPTED));

    static const char *const waiting_for_the_lock[] = { JOB " --force", JOB " --rerun", "g --once-every 2s" };
    for (size_t i = 0; i < sizeof waiting_for_the_lock / sizeof *waiting_for_the_lock; i++) {
        start(b, waiting_for_the_lock[i]);
        copy_terminate(b);
        pass(S);
        EXPECT(b_has_skipped(INTERRUPTED));
    }
}

/* Without --rerun, it would have exited with 0 by now. */
static void a_start_that_waits_to_rerun_exits_with_0_at_term(void **)
{
    begin_job(JOB " --rerun", (struct program){ .exits = false });
    start(b, JOB " --rerun");
    pass(2 * RENEWAL_MS);
    copy_terminate(b);
    pass(S);
    EXPECT(b_has_skipped(0));
}

static void skips_as_busy(const char *holder)
{
    begin_job(holder, (struct program){ .exits = false });
    pass(60 * S);

    start(b, "g --once-every 1m");
    pass(2 * RENEWAL_MS);
    EXPECT(b_has_skipped(INTERRUPTED) && b->elector.job.tick.end == ONCE_EVERY_BUSY);
    start(b, "g --once-every 1m --skipped-status 0");
    pass(2 * RENEWAL_MS);
    EXPECT(b_has_skipped(0));
}

static void a_start_that_an_earlier_run_keeps_from_running_fails(void **)
{
    skips_as_busy("g --once-every 1m");
}

static void a_start_that_a_daemon_keeps_from_running_fails(void **)
{
    skips_as_busy("g");
}

/* An operator frees the lock. */
static void a_start_that_watches_never_takes_a_free_lock(void **)
{
    begin_job(JOB, (struct program){ .exits = false });
    copy_kill(a);
    start(b, JOB);
    stage_patch_lease(&stage, "g", "{\"metadata\":{\"annotations\":null},\"spec\":{\"holderIdentity\":null}}");
    pass(3 * LEASE_MS);
    EXPECT(b_has_skipped(INTERRUPTED));
}

/* Kubernetes starts the retry while the evicted Pod still stops. */
static void the_retry_of_an_evicted_job_waits_for_its_result(void **)
{
    begin_job(JOB, (struct program){ .stop_ms = 20 * S });
    copy_terminate(a);
    pass(10 * S);
    start(b, JOB);
    pass(9 * S);
    EXPECT(b->runs);

    pass(2 * S);
    EXPECT(b_has_skipped(INTERRUPTED) && b->elector.job.tick.reason.result == ONCE_EVERY_INTERRUPTED);
}

static void an_evicted_job_that_heeds_the_signal_is_repeated_despite_status_0(void **)
{
    begin_job(JOB " --rerun", (struct program){ .exits = true, .work_ms = 5 * S, .stop_ms = 20 * S });
    start(b, JOB " --rerun");
    copy_terminate(a);
    pass(6 * S);
    EXPECT(a->keeper.wait_status == 0 && has_exited(a, INTERRUPTED) && b->keeper.starts == 1);
}

static void a_job_that_ignores_the_signal_of_a_handover_has_succeeded(void **)
{
    begin_job(JOB, (struct program){ .exits = true, .work_ms = 15 * S, .ignores_stop_signal = true });
    pass(2 * RENEWAL_MS);
    stage_request_handover(&stage, "g", "b");
    pass(15 * S);
    EXPECT(a->keeper.signals == 1 && has_exited(a, 0) && a->elector.job.tick.own.result == ONCE_EVERY_SUCCEEDED);
}

static void an_evicted_job_that_ignores_the_signal_has_succeeded(void **)
{
    begin_job(JOB, (struct program){ .exits = true, .work_ms = 15 * S, .ignores_stop_signal = true });
    copy_terminate(a);
    start(b, JOB);
    pass(15 * S);
    EXPECT(has_exited(a, 0) && b_was_silent());
}

static void a_start_does_not_wait_for_ever_for_a_job_that_stops(void **)
{
    begin_job("g --once-every 20s --drain-timeout 10m", (struct program){ .stop_ms = 300 * S });
    copy_terminate(a);
    start(b, "g --once-every 20s");
    pass(40 * S);
    EXPECT(b_has_skipped(INTERRUPTED));
}

/* ---- Pods of one Job ---- */

#define LONG_NAME "a-cron-job-whose-name-has-as-many-letters-as-allowed-29000"

static void the_name_of_a_pod_shows_its_job(void **)
{
    static const char *const cases[][2] = {
        { "", "" },
        { "report-29000000-x7k2p", "report-29000000-" },
        { "migrate-x7k2p", "migrate-" },
        { "-x7k2p", "-" },
        { "indexed-3", "indexed-3" },
        { LONG_NAME "x7k2p", LONG_NAME },
        { LONG_NAME "x7k2p1", "" },
        { "r\xc3\xa9sum\xc3\xa9-x7k2p", "" },
        /* A Deployment, whose Pods may run cron. */
        { "web-5d9c7b8f6-x7k2p", "" },
        { "web-5d9c7b8f64-x7k2p", "" },
        { "migrate-5d9c7b8f-x7k2p", "migrate-5d9c7b8f-" },
        { "migrate-5d9c7b8f645-x7k2p", "migrate-5d9c7b8f645-" },
        { "migrate-a5d9c7b8f6-x7k2p", "migrate-a5d9c7b8f6-" },
        { "5d9c7b8f6-x7k2p", "5d9c7b8f6-" },
    };
    static const struct run_config config = { .once_every.interval_us = 1 };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct job job = job_begin(&config, cases[i][0], 0, 0);
        assert_string_equal(job.tick.own.job, cases[i][1]);
    }
}

/* Kubernetes has replaced the Pod of `a`, which has not got TERM yet. */
static void begin_in_one_job(const char *words, struct program program)
{
    a->pod_name = "report-29000000-x7k2p";
    b->pod_name = "report-29000000-m4q9z";
    begin_job(words, program);
    start(b, words);
    pass(10 * S);
    EXPECT(b->runs);
}

static void a_pod_of_the_same_job_reports_the_interruption(void **)
{
    begin_in_one_job(JOB, (struct program){ .exits = false });
    copy_terminate(a);
    pass(S);
    EXPECT(b_has_skipped(INTERRUPTED));
}

static void a_pod_of_the_same_job_waits_for_a_long_job(void **)
{
    begin_in_one_job("g --once-every 20s", (struct program){ .exits = true, .work_ms = 200 * S });
    pass(180 * S);
    EXPECT(b->runs);
    pass(20 * S);
    EXPECT(has_exited(a, 0) && b_was_silent());
}

static void a_pod_of_the_same_job_repeats_even_a_long_job(void **)
{
    begin_in_one_job("g --once-every 20s --rerun", (struct program){ .exits = false });
    pass(180 * S);
    copy_terminate(a);
    pass(2 * S);
    EXPECT(b->keeper.starts == 1);
}

static void a_pod_of_the_same_job_is_no_success_at_term(void **)
{
    begin_in_one_job(JOB " --rerun", (struct program){ .exits = false });
    copy_terminate(b);
    pass(S);
    EXPECT(b_has_skipped(INTERRUPTED));
}

static void a_pod_of_the_same_job_does_not_wait_for_ever_in_an_outage(void **)
{
    begin_in_one_job("g --once-every 20s", (struct program){ .exits = false });
    b->is_cut_from_server = true;
    pass(2 * LEASE_MS);
    EXPECT(b_has_skipped(INTERRUPTED));
}

static void a_pod_of_another_job_does_not_wait(void **state)
{
    a->pod_name = "east-29000000-x7k2p";
    b->pod_name = "west-29000000-m4q9z";
    a_start_beside_a_running_job_is_silent(state);
}

/* ---- outages ---- */

static void a_job_survives_an_outage_of_half_a_minute(void **)
{
    begin_job(JOB, (struct program){ .exits = true, .work_ms = 60 * S });
    outage(32 * S);
    pass(30 * S);
    EXPECT(has_exited(a, 0) && a->keeper.signals == 0);
}

/* The server is back while the job stops. */
static void a_job_that_an_outage_stops_has_not_succeeded(void **)
{
    begin_job(JOB " --rerun", (struct program){ .exits = true, .work_ms = 13 * S, .stop_ms = 20 * S });
    outage(10 * S);
    EXPECT(a->keeper.signals == 1);
    pass(15 * S);
    EXPECT(a->keeper.wait_status == 0 && has_exited(a, INTERRUPTED));

    start(b, JOB " --rerun");
    pass(20 * S);
    EXPECT(b->keeper.starts == 1);
}

static void a_job_whose_filter_an_outage_cuts_has_not_succeeded(void **)
{
    begin_job(JOB " --rerun", (struct program){ .exits = true, .work_ms = 9 * S, .descendants_ms = 60 * S });
    outage(14 * S);
    pass(15 * S);
    EXPECT(a->keeper.signals == 0 && has_exited(a, INTERRUPTED) && a->elector.job.tick.own.result == ONCE_EVERY_INTERRUPTED);
}

static void a_job_whose_filter_ends_in_an_outage_has_succeeded(void **)
{
    begin_job(JOB " --rerun", (struct program){ .exits = true, .work_ms = 2 * S, .descendants_ms = 3 * S });
    outage(20 * S);
    pass(5 * S);
    start(b, JOB " --rerun");
    EXPECT(has_exited(a, 0) && b_was_silent());
}

/* The other machine reaches the server, and takes the lock as soon as the lease has expired. */
static void a_job_whose_stray_process_an_outage_ends_has_succeeded(void **)
{
    begin_job(JOB " --rerun", (struct program){ .exits = true, .work_ms = 2 * S, .descendants_ms = 600 * S, .leaves_strays = true });
    pass(5 * S);
    a->is_cut_from_server = true;
    start(b, JOB " --rerun");
    pass(LEASE_MS);
    a->is_cut_from_server = false;
    pass(LEASE_MS);
    EXPECT(has_exited(a, 0) && b_was_silent());
}

#define STORY(name) cmocka_unit_test_setup_teardown(name, open_stage, close_stage)

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORY(a_skipped_start_has_the_status_of_its_run),
        cmocka_unit_test(an_edited_status_is_no_success),
        STORY(a_start_beside_a_running_job_is_silent),
        STORY(a_start_waits_for_a_job_that_survives_an_outage),
        STORY(a_start_that_is_cut_off_does_not_blame_the_job),
        STORY(the_retry_of_a_killed_job_fails_and_does_not_repeat_it),
        STORY(a_retry_that_is_evicted_while_it_watches_is_no_success),
        STORY(a_start_that_waits_to_rerun_exits_with_0_at_term),
        STORY(a_start_that_watches_never_takes_a_free_lock),
        STORY(the_retry_of_an_evicted_job_waits_for_its_result),
        STORY(a_start_that_an_earlier_run_keeps_from_running_fails),
        STORY(a_start_that_a_daemon_keeps_from_running_fails),
        STORY(an_evicted_job_that_heeds_the_signal_is_repeated_despite_status_0),
        STORY(a_job_that_ignores_the_signal_of_a_handover_has_succeeded),
        STORY(an_evicted_job_that_ignores_the_signal_has_succeeded),
        STORY(a_start_does_not_wait_for_ever_for_a_job_that_stops),
        cmocka_unit_test(the_name_of_a_pod_shows_its_job),
        STORY(a_pod_of_the_same_job_reports_the_interruption),
        STORY(a_pod_of_the_same_job_waits_for_a_long_job),
        STORY(a_pod_of_the_same_job_repeats_even_a_long_job),
        STORY(a_pod_of_the_same_job_is_no_success_at_term),
        STORY(a_pod_of_the_same_job_does_not_wait_for_ever_in_an_outage),
        STORY(a_pod_of_another_job_does_not_wait),
        STORY(a_job_survives_an_outage_of_half_a_minute),
        STORY(a_job_that_an_outage_stops_has_not_succeeded),
        STORY(a_job_whose_filter_an_outage_cuts_has_not_succeeded),
        STORY(a_job_whose_filter_ends_in_an_outage_has_succeeded),
        STORY(a_job_whose_stray_process_an_outage_ends_has_succeeded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
