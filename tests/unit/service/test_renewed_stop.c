/* A program whose work outlasts its term, in virtual time: its kill timer, and the option exit-if-late. The lease is 15 s, unless
 * a test has the defaults. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "script.h"
#include "service/group.h"

enum { S = 1000, STEP_MS = 50, LEASE_MS = 15 * S, RENEWED_MS = ELECTION_DRAIN_USUAL_S * S, EXIT_LATE = 75 };

static struct script *w;
static leasehold_group *g;

static void lead_with(const char *const options[])
{
    w = script_open_with(options);
    w->s->host.kernel_time = true; /* for exit-if-late */
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    script_lead(w);
}

static int lead(void **)
{
    lead_with((const char *[]){ "lease-duration", "15s", "stop-timeout", "4s", "extended-events", "yes", NULL });
    return 0;
}

static int lead_by_default(void **)
{
    lead_with((const char *[]){ NULL });
    return 0;
}

static int leave(void **)
{
    leasehold_group_unref(g);
    script_close(w);
    return 0;
}

/* Moves the clocks, while the service does not run. */
static void pass(int ms)
{
    int64_t ns = ms * NS_PER_MS;
    w->now = (leasehold_time){ w->now.boot_ns + ns, w->now.raw_ns + ns, w->now.wall_ns + ns };
}

/* ---- the kill timer ---- */

static void the_kill_timer_follows_the_renewals_of_a_stop(void **)
{
    int64_t kill_ns = election_settings_kill_ns(election_settings(&g->election));
    script_end_term(w, g);

    for (int ms = 0; ms < LEASE_MS; ms += STEP_MS) {
        script_serve(w, true);
        assert_false(leasehold_group_is_leading(g));
        assert_int_equal(g->kill_timer.kill_ns, w->stored->started.boot_ns + kill_ns);
        assert_true(g->kill_timer.kill_ns > w->now.boot_ns);
        script_advance(w, STEP_MS);
    }

    assert_int_equal(leasehold_group_work_stopped(g, 1), 0);
    assert_int_equal(g->kill_timer.kill_ns, LEASEHOLD_NEVER);
}

/* The service handles the answer first, and the call afterwards. */
static void a_renewal_does_not_arm_the_timer_of_paused_work(void **)
{
    struct call *renewal = script_end_term(w, g);
    assert_int_equal(leasehold_group_work_paused(g, 1), 0);
    script_answer(w, renewal, 200, script_stored(renewal, 11));

    assert_int_equal(election_state(&g->election), ELECTION_PAUSED);
    assert_int_equal(g->kill_timer.kill_ns, LEASEHOLD_NEVER);
}

/* ../cli/test_lease_set.c has the consequence for `leasehold run`. */
static void a_late_answer_ends_the_term_and_renews_its_stop(void **)
{
    script_advance(w, 3500);
    struct call *renewal = script_take(w, "PUT", "/leases/g");
    pass((int)(election_settings_term_ns(election_settings(&g->election)) / NS_PER_MS) - 3400);
    script_answer(w, renewal, 200, script_stored(renewal, 11));

    assert_int_equal(leasehold_event_stop_by_ns(script_event(w, LEASEHOLD_EVENT_STOP_WORK)), g->kill_timer.kill_ns);
    assert_int_equal(leasehold_event_stop_by_ns(script_event(w, LEASEHOLD_EVENT_EXTENDED)), g->kill_timer.kill_ns);
}

/* ---- exit-if-late ---- */

struct outcome {
    bool has_exited;
    int lived_ms;
    int unrenewed_ms; /* the age of the last renewal, at the end */
};

/* A child runs the service every `turn_ms` for two minutes. It never reports the end of its work. */
static struct outcome never_stop(int turn_ms, bool is_up)
{
    struct outcome *shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(shared != MAP_FAILED);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        setenv("CMOCKA_TEST_ABORT", "1", 1); /* an assertion that fails here must not go on to the tests that follow */
        while (shared->lived_ms < 120 * S) {
            script_serve(w, is_up);
            pass(turn_ms);
            shared->lived_ms += turn_ms;
            shared->unrenewed_ms = (int)((w->now.boot_ns - w->stored->started.boot_ns) / NS_PER_MS);
            script_turn(w);
        }
        _exit(0);
    }

    int status;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    struct outcome outcome = *shared;
    outcome.has_exited = WEXITSTATUS(status) == EXIT_LATE;
    munmap(shared, sizeof *shared);
    return outcome;
}

static void the_process_exits_after_the_last_renewal_of_its_stop(void **)
{
    script_end_term(w, g);
    struct outcome outcome = never_stop(STEP_MS, true);

    assert_true(outcome.has_exited);
    assert_in_range(outcome.lived_ms - outcome.unrenewed_ms, RENEWED_MS - 5 * S, RENEWED_MS);
    assert_in_range(outcome.unrenewed_ms, LEASE_MS - S, LEASE_MS - 1);
}

static void a_slow_loop_exits(void **)
{
    const int turns_ms[] = { 350, 1000, 3000 };
    for (size_t i = 0; i < sizeof turns_ms / sizeof *turns_ms; i++) {
        struct outcome outcome = never_stop(turns_ms[i], false);
        assert_true(outcome.has_exited);
        assert_in_range(outcome.unrenewed_ms, LEASE_MS - S, LEASE_MS + 4 * turns_ms[i]);
    }
}

/* ---- the default lease ---- */

enum { DEFAULT_LEASE_MS = 37 * S, TERM_MS = 10 * S, USUAL_STOP_MS = ELECTION_STOP_TIMEOUT_USUAL_S * S };

static void in_an_outage_the_work_has_as_long_as_under_run(void **)
{
    for (int ms = 0; ms < TERM_MS; ms += STEP_MS) {
        assert_true(leasehold_group_is_leading(g));
        script_serve(w, false);
        script_advance(w, STEP_MS);
    }
    assert_false(leasehold_group_is_leading(g));

    struct outcome outcome = never_stop(STEP_MS, false);
    assert_true(outcome.has_exited);
    assert_in_range(outcome.lived_ms, RENEWED_MS, DEFAULT_LEASE_MS - TERM_MS - 1);
}

static void after_a_freeze_the_work_has_only_the_usual_time(void **)
{
    pass(DEFAULT_LEASE_MS);
    struct outcome outcome = never_stop(STEP_MS, false);
    assert_true(outcome.has_exited);
    assert_in_range(outcome.lived_ms, USUAL_STOP_MS, USUAL_STOP_MS + S / 2);
}

static int recorded_lease_s(const char *name, const char *value, bool is_real, bool is_command)
{
    w = script_open(name, value);
    w->s->host.kernel_time = is_real;
    w->s->options->traits.always_reports = is_command;
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    script_lead(w);

    int seconds = (int)(election_record(&g->election)->duration_ms / S);
    leave(NULL);
    return seconds;
}

static void only_a_real_library_has_the_longer_lease(void **)
{
    assert_int_equal(recorded_lease_s(NULL, NULL, true, false), 37);
    assert_int_equal(recorded_lease_s(NULL, NULL, false, false), 15); /* the test double */
    assert_int_equal(recorded_lease_s(NULL, NULL, true, true), 15);   /* the sidecar */
    assert_int_equal(recorded_lease_s("stop-timeout", "4s", true, false), 15);
    assert_int_equal(recorded_lease_s("lease-duration", "15s", true, false), 15);
    assert_int_equal(recorded_lease_s("peer-lease", "15s", true, false), 15);
}

static void an_observer_does_not_warn_of_that_lease(void **)
{
    w = script_open(NULL, NULL);
    g = script_group(w, "g", LEASEHOLD_OBSERVER);
    script_answer(w, script_take(w, "GET", "/leases/g"), 200, script_lease("b", 10, DEFAULT_LEASE_MS / S));

    script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED);
    script_no_event(w);
}

/* Python and Go log only what arrives as an event. */
static void a_library_reports_that_another_elector_shortens_that_time(void **)
{
    w = script_open(NULL, NULL);
    w->s->host.kernel_time = true;
    g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    script_answer(w, script_take(w, "GET", "/leases/g"), 200, script_lease("b", 10, LEASE_MS / S));

    script_event(w, LEASEHOLD_EVENT_LEADER_CHANGED);
    assert_non_null(strstr(leasehold_event_text(script_event(w, LEASEHOLD_EVENT_WARNING)), "our work now ends within 15s"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, lead, leave)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_kill_timer_follows_the_renewals_of_a_stop),
        TEST(a_renewal_does_not_arm_the_timer_of_paused_work),
        TEST(a_late_answer_ends_the_term_and_renews_its_stop),
        TEST(the_process_exits_after_the_last_renewal_of_its_stop),
        TEST(a_slow_loop_exits),
        cmocka_unit_test_setup_teardown(in_an_outage_the_work_has_as_long_as_under_run, lead_by_default, leave),
        cmocka_unit_test_setup_teardown(after_a_freeze_the_work_has_only_the_usual_time, lead_by_default, leave),
        cmocka_unit_test(only_a_real_library_has_the_longer_lease),
        cmocka_unit_test_teardown(an_observer_does_not_warn_of_that_lease, leave),
        cmocka_unit_test_teardown(a_library_reports_that_another_elector_shortens_that_time, leave),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
