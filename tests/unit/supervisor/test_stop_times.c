/* The times of a stop: each cell of the table in docs/reference/supervisor.md, and the rules below it. Times are in milliseconds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisor/stop_times.h"

/* No two durations are equal, so that a cell cannot pass with the value of another one. */
enum { S = 1000, STOP = 6 * S, OUTAGE = 20 * S, DRAIN = 30 * S, PROBE = 7 * S, LEAD = 150, GAP = SUPERVISOR_HOOK_GAP_NS / NS_PER_MS };
#define ORIGIN_NS (1000 * NS_PER_S)

static struct supervisor_options options;
static struct stop_facts facts;
static int64_t kill_at;

static int64_t at(int ms)
{
    return ORIGIN_NS + ms * NS_PER_MS;
}

#define EXPECT(field, ms) assert_int_equal((stop_times_of(&options, &facts, kill_at).field - ORIGIN_NS) / NS_PER_MS, ms)
#define EXPECT_NONE(field) assert_int_equal(stop_times_of(&options, &facts, kill_at).field, INT64_MAX)

static int begin_term(void **)
{
    options = supervisor_options_default();
    options.stop_timeout_ns = STOP * NS_PER_MS;
    options.outage_timeout_ns = OUTAGE * NS_PER_MS;
    options.drain_timeout_ns = DRAIN * NS_PER_MS;
    facts = (struct stop_facts){ .run_began_at = at(0) };
    kill_at = at(3600 * S);
    return 0;
}

static void renew(void)
{
    stop_note_renewal(&facts, kill_at);
    kill_at = at(7200 * S);
}

static void come(enum stop_cause cause, int ms)
{
    stop_note_cause(&facts, cause == STOP_BY_RENEWED_OUTAGE ? STOP_BY_OUTAGE : cause, at(ms));
    if (cause == STOP_BY_RENEWED_OUTAGE)
        renew();
    if (cause == STOP_BY_EXIT && facts.ended_at == 0)
        facts.ended_at = at(ms);
}

/* At the time 0. */
static void exit_job(int interval_ms)
{
    options.interval_ns = interval_ms * NS_PER_MS;
    come(STOP_BY_EXIT, 0);
    facts.job_has_exited = facts.job_finishes = true;
}

/* ---- the table ---- */

/* clang-format off */
static const struct {
    int time_to_stop;
    bool is_planned;
    int hook;       /* how long the signal waits for one that hangs; 0: it does not run */
    int after_hook; /* from that signal to the kill */
    int background; /* from the cause, which comes 10 s after the exit of a daily job, and 10 s before the kill */
} cells[STOP_CAUSES] = {
    [STOP_BY_TERM]           = { DRAIN,  true,  DRAIN,  DRAIN,  0 },
    [STOP_BY_HANDOVER]       = { DRAIN,  true,  DRAIN,  DRAIN,  DRAIN },
    [STOP_BY_FAILURE]        = { DRAIN,  true,  DRAIN,  2 * S,  DRAIN },
    [STOP_BY_OUTAGE]         = { OUTAGE, false, OUTAGE, OUTAGE, 5 * S },
    [STOP_BY_RENEWED_OUTAGE] = { DRAIN,  false, DRAIN,  DRAIN,  DRAIN - STOP },
    [STOP_BY_ELECTOR_END]    = { OUTAGE, false, OUTAGE, OUTAGE, 0 },
    [STOP_BY_EXIT]           = { 4 * S,  false, 0,      0,      590 * S },
};
/* clang-format on */

static void each_cause_has_its_time_to_stop(void **unused)
{
    for (enum stop_cause cause = STOP_BY_TERM; cause < STOP_CAUSES; cause++) {
        begin_term(unused);
        EXPECT_NONE(kill_by);
        come(cause, 0);
        EXPECT(kill_by, cells[cause].time_to_stop);
    }
}

static void only_a_planned_stop_withholds_the_signal(void **unused)
{
    for (enum stop_cause cause = STOP_BY_TERM; cause < STOP_CAUSES; cause++) {
        begin_term(unused);
        come(STOP_BY_HANDOVER, 0);
        come(cause, S);
        assert_int_equal(stop_is_planned(&facts), cells[cause].is_planned);
    }
}

static void each_cause_has_its_time_for_the_hook(void **unused)
{
    for (enum stop_cause cause = STOP_BY_TERM; cause < STOP_CAUSES; cause++) {
        begin_term(unused);
        come(cause, 0);
        assert_int_equal(stop_runs_hook(&facts, true), cells[cause].hook != 0);
        assert_int_equal(stop_runs_hook(&facts, false), cells[cause].hook != 0 && cause != STOP_BY_TERM);
        if (cells[cause].hook == 0)
            continue;

        facts.hook_began_at = at(0);
        EXPECT(hook_until, cells[cause].hook);
        facts.withheld_until = at(cells[cause].hook);
        EXPECT(kill_by, cells[cause].hook + cells[cause].after_hook);
    }
}

static void each_cause_limits_the_background_processes_of_a_job(void **unused)
{
    for (enum stop_cause cause = STOP_BY_TERM; cause < STOP_CAUSES; cause++) {
        begin_term(unused);
        exit_job(86400 * S);
        kill_at = at(20 * S + LEAD);
        come(cause, 10 * S);
        EXPECT(late_at, 10 * S + cells[cause].background);
        EXPECT(kill_by, 10 * S + cells[cause].background + STOP);
    }
}

static void a_probe_can_have_its_own_time(void **)
{
    facts.probe_grace_ns = PROBE * NS_PER_MS;
    come(STOP_BY_FAILURE, 0);
    EXPECT(kill_by, PROBE);
    facts.withheld_until = at(S);
    EXPECT(kill_by, S + PROBE);
}

static void a_chosen_stop_timeout_is_the_time_in_an_outage(void **)
{
    options.outage_timeout_ns = 0;
    come(STOP_BY_OUTAGE, 0);
    EXPECT(kill_by, STOP);
}

static void a_program_on_standby_has_the_stop_timeout_without_its_elector(void **)
{
    facts.awaits_turn = true;
    come(STOP_BY_ELECTOR_END, 0);
    EXPECT(kill_by, STOP);
}

static void a_shorter_stop_timeout_holds_after_a_crash(void **)
{
    options.stop_timeout_ns = NS_PER_S;
    come(STOP_BY_EXIT, 0);
    EXPECT(kill_by, S);
}

static void the_exit_of_a_job_is_no_crash(void **)
{
    come(STOP_BY_EXIT, 0);
    facts.job_has_exited = true;
    EXPECT(kill_by, STOP);
}

/* ---- several causes ---- */

static void the_earliest_end_counts(void **)
{
    come(STOP_BY_HANDOVER, 0);
    come(STOP_BY_OUTAGE, 15 * S);
    EXPECT(kill_by, DRAIN);
    come(STOP_BY_RENEWED_OUTAGE, 16 * S);
    EXPECT(kill_by, DRAIN);
}

static void an_outage_shortens_a_handover_until_the_server_returns(void **)
{
    come(STOP_BY_HANDOVER, 0);
    come(STOP_BY_OUTAGE, S);
    come(STOP_BY_OUTAGE, 2 * S);
    EXPECT(kill_by, S + OUTAGE);
    assert_true(stop_outlasts_term(&facts));
    renew();
    EXPECT(kill_by, DRAIN);
    assert_true(stop_outlasts_term(&facts));
}

static void a_second_outage_begins_no_further_drain(void **)
{
    come(STOP_BY_RENEWED_OUTAGE, 0);
    come(STOP_BY_OUTAGE, S);
    EXPECT(kill_by, S + OUTAGE);
    renew();
    EXPECT(kill_by, DRAIN);
}

static void neither_term_nor_a_renewal_shortens_a_long_stop_timeout(void **)
{
    options.stop_timeout_ns = 60 * NS_PER_S;
    come(STOP_BY_OUTAGE, 0);
    come(STOP_BY_TERM, S);
    renew();
    EXPECT(kill_by, 60 * S);
}

static void a_renewal_does_not_delay_the_kill_after_a_crash(void **)
{
    come(STOP_BY_EXIT, 0);
    come(STOP_BY_RENEWED_OUTAGE, S);
    EXPECT(kill_by, cells[STOP_BY_EXIT].time_to_stop);
}

static void a_program_on_standby_keeps_the_time_of_term(void **)
{
    facts.awaits_turn = true;
    come(STOP_BY_TERM, 0);
    come(STOP_BY_ELECTOR_END, S);
    EXPECT(kill_by, DRAIN);
}

/* ---- before the signal ---- */

static void a_withheld_signal_begins_the_time_anew(void **)
{
    come(STOP_BY_HANDOVER, 0);
    EXPECT(signal_by, DRAIN);
    facts.withheld_until = at(DRAIN);
    EXPECT(kill_by, 2 * DRAIN);
}

static void the_end_of_the_hook_or_term_ends_the_wait(void **)
{
    come(STOP_BY_HANDOVER, 0);
    facts.hook_began_at = at(0);
    facts.hook_ended_at = at(S);
    EXPECT(hook_until, S + GAP);
    facts.hook_cut_at = at(S);
    EXPECT(hook_until, S);
}

static void a_failed_worker_has_what_its_hook_leaves(void **)
{
    come(STOP_BY_FAILURE, 0);
    facts.hook_began_at = at(0);
    facts.withheld_until = at(10 * S);
    EXPECT(kill_by, DRAIN);
}

static void the_hook_gets_what_the_lease_leaves(void **)
{
    options.after_hook_ns = OUTAGE * NS_PER_MS;
    come(STOP_BY_OUTAGE, 0);
    facts.hook_began_at = at(0);
    kill_at = at(OUTAGE + 3 * S);
    EXPECT(hook_until, 3 * S);
    options.hook_share_ns = 5 * NS_PER_S;
    EXPECT(hook_until, 5 * S);
    kill_at = at(2 * S + LEAD);
    EXPECT(hook_until, S);
}

static void a_program_on_standby_gets_no_hook_without_its_elector(void **)
{
    facts.awaits_turn = true;
    come(STOP_BY_ELECTOR_END, 0);
    assert_false(stop_runs_hook(&facts, false));
}

/* ---- after the end of CMD ---- */

static void leftovers_wait_in_a_stop(void **)
{
    come(STOP_BY_HANDOVER, 0);
    facts.ended_at = at(S);
    EXPECT(late_at, S + STOP);
    EXPECT(children_at, DRAIN - 4 * S);
    EXPECT_NONE(filters_at);
    facts.input_ended_at = at(2 * S);
    EXPECT(filters_at, 6 * S);
    facts.job_has_exited = true;
    EXPECT(filters_at, DRAIN - 4 * S);
}

static void they_wait_at_most_halfway_to_the_kill(void **)
{
    come(STOP_BY_OUTAGE, 0);
    facts.ended_at = at(S);
    kill_at = at(3 * S + LEAD);
    EXPECT(late_at, 2 * S);
    EXPECT(children_at, 2 * S);
}

static void they_hardly_wait_after_a_crash(void **)
{
    come(STOP_BY_EXIT, 0);
    facts.input_ended_at = at(S);
    EXPECT(children_at, 0);
    EXPECT(filters_at, S + 100);
}

static void the_schedule_gives_a_job_its_time_to_finish(void **unused)
{
    static const struct {
        int interval_s, job_s, wanted_ms;
    } cases[] = { { 0, 100, DRAIN },  { 300, 100, 100 * S }, { 300, 340, 130 * S },
                  { 300, 298, STOP }, { 1200, 0, 600 * S },  { 1202, 0, 600 * S } };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        begin_term(unused);
        facts.run_began_at = at(-cases[i].job_s * S);
        exit_job(cases[i].interval_s * S);
        EXPECT(late_at, cases[i].wanted_ms);
    }
}

static void term_leaves_a_job_the_stop_timeout_to_finish(void **)
{
    exit_job(0);
    come(STOP_BY_TERM, S);
    EXPECT(late_at, STOP);
}

static void a_daemon_gets_none_of_the_time_to_finish(void **)
{
    exit_job(0);
    facts.background_ended_at = at(10 * S);
    EXPECT(late_at, 10 * S);
}

#define TEST(name) cmocka_unit_test_setup(name, begin_term)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_cause_has_its_time_to_stop),
        TEST(only_a_planned_stop_withholds_the_signal),
        TEST(each_cause_has_its_time_for_the_hook),
        TEST(each_cause_limits_the_background_processes_of_a_job),
        TEST(a_probe_can_have_its_own_time),
        TEST(a_chosen_stop_timeout_is_the_time_in_an_outage),
        TEST(a_program_on_standby_has_the_stop_timeout_without_its_elector),
        TEST(a_shorter_stop_timeout_holds_after_a_crash),
        TEST(the_exit_of_a_job_is_no_crash),
        TEST(the_earliest_end_counts),
        TEST(an_outage_shortens_a_handover_until_the_server_returns),
        TEST(a_second_outage_begins_no_further_drain),
        TEST(neither_term_nor_a_renewal_shortens_a_long_stop_timeout),
        TEST(a_renewal_does_not_delay_the_kill_after_a_crash),
        TEST(a_program_on_standby_keeps_the_time_of_term),
        TEST(a_withheld_signal_begins_the_time_anew),
        TEST(the_end_of_the_hook_or_term_ends_the_wait),
        TEST(a_failed_worker_has_what_its_hook_leaves),
        TEST(the_hook_gets_what_the_lease_leaves),
        TEST(a_program_on_standby_gets_no_hook_without_its_elector),
        TEST(leftovers_wait_in_a_stop),
        TEST(they_wait_at_most_halfway_to_the_kill),
        TEST(they_hardly_wait_after_a_crash),
        TEST(the_schedule_gives_a_job_its_time_to_finish),
        TEST(term_leaves_a_job_the_stop_timeout_to_finish),
        TEST(a_daemon_gets_none_of_the_time_to_finish),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
