/* When the preStop hook runs, and what it may delay, in virtual time (stage.h). tests/e2e/cli_pre_stop.py has its real processes. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "stage.h"

enum { S = 1000, AT_ONCE_MS = 3 * STAGE_STEP_MS, PATIENCE_MS = 300 * S, HOOK_MS = 3 * S, ENDLESS_MS = 1000 * S, AFTER_HOOK_MS = 2 * S };

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define AWAIT(condition)                                                                                                                   \
    do {                                                                                                                                   \
        for (int ms = 0; ms < PATIENCE_MS && !(condition); ms += STAGE_STEP_MS)                                                            \
            pass(STAGE_STEP_MS);                                                                                                           \
        EXPECT(condition);                                                                                                                 \
    } while (0)
#define TIMES " --lease-duration 15s --stop-timeout 4s --drain-timeout 20s"
#define LIVENESS "--liveness-probe {\"exec\":{\"command\":[\"p\"]},\"periodSeconds\":1"

static struct stage stage;
static struct copy *const a = &stage.copies[0], *const b = &stage.copies[1];
static bool has_hook;
static const char *times;

static int open_stage(void **)
{
    stage = (struct stage){ .seed = 0 };
    stage_open(&stage);
    has_hook = true;
    times = TIMES;
    return 0;
}

static int close_stage(void **)
{
    stage_close(&stage);
    return 0;
}

static void begin_anew(void)
{
    close_stage(NULL);
    open_stage(NULL);
}

static void pass(int ms)
{
    stage_run(&stage, ms);
}

static bool works(const struct copy *copy)
{
    return fake_keeper_works(&copy->keeper);
}

static void start(struct copy *copy, const char *options)
{
    char words[COMMAND_LINE_MAX];
    snprintf(words, sizeof words, "g%s %s", times, options);
    assert_int_equal(setenv(PRE_STOP_VARIABLE, has_hook ? "{\"exec\":{\"command\":[\"h\"]}}" : "", 1), 0);
    copy_configure(&stage, copy, copy == a ? "a" : "b", words);
    copy_launch(copy);
}

/* `a` leads. */
static void start_two(const char *options, struct program program)
{
    a->program = program;
    start(a, options);
    AWAIT(works(a));
    start(b, options);
    pass(10 * S);
}

static void begin_handover(void)
{
    leasehold_group_resign(a->elector.leading, LEASEHOLD_FOREVER);
    pass(STAGE_STEP_MS);
}

static void expect_hook_and_then_signal(void)
{
    AWAIT(a->keeper.hooks == 1);
    pass(HOOK_MS - AT_ONCE_MS);
    EXPECT(works(a) && a->keeper.signals == 0);
    pass(2 * AT_ONCE_MS);
    EXPECT(!works(a) && a->keeper.signals == 1 && a->keeper.hooks == 1);
    AWAIT(works(b));
    EXPECT(b->keeper.hooks == 0);
}

/* ---- stops without the hook ---- */

static void without_a_hook_a_handover_signals_at_once(void **)
{
    has_hook = false;
    start_two("", (struct program){ .hook_ms = HOOK_MS });
    begin_handover();
    EXPECT(a->keeper.hooks == 0 && a->keeper.signals == 1);
}

static void the_kubelet_has_run_the_hook_before_its_term(void **)
{
    start_two("", (struct program){ .hook_ms = HOOK_MS, .stop_ms = S });
    copy_terminate(a);
    EXPECT(a->keeper.signals == 1);
    begin_handover();
    AWAIT(works(b));
    EXPECT(a->keeper.hooks == 0 && a->keeper.signals == 1);
}

static void a_program_on_standby_gets_no_hook(void **)
{
    start_two("--warm", (struct program){ .hook_ms = HOOK_MS });
    copy_terminate(b);
    AWAIT(!b->runs);
    EXPECT(b->keeper.hooks == 0);
}

/* ---- the causes of a stop ---- */

static void it_runs_when_the_pod_ends(void **)
{
    start_two("", (struct program){ .hook_ms = HOOK_MS });
    fake_keeper_announce_end(&a->keeper);
    expect_hook_and_then_signal();
}

static void it_runs_in_a_standby_only_with_warm(void **)
{
    for (int is_warm = 0; is_warm < 2; is_warm++) {
        begin_anew();
        start_two(is_warm ? "--warm" : "", (struct program){ .hook_ms = HOOK_MS });
        fake_keeper_announce_end(&b->keeper);
        if (!is_warm)
            copy_terminate(b);
        AWAIT(!b->runs);
        EXPECT(b->keeper.hooks == is_warm);
    }
}

static void it_runs_in_an_outage(void **)
{
    for (int is_elector_stalled = 0; is_elector_stalled < 2; is_elector_stalled++) {
        begin_anew();
        times = "";
        start_two("", (struct program){ .hook_ms = HOOK_MS });
        a->is_cut_from_server = true;
        a->is_elector_stalled = is_elector_stalled;
        expect_hook_and_then_signal();
    }
}

static void it_runs_before_a_transfer(void **)
{
    static const char *const options[] = { "", "--warm", "--on-outage pause", "--cleanup c", "--once" };
    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        begin_anew();
        stage.about = options[i];
        start_two(options[i], (struct program){ .hook_ms = HOOK_MS });
        stage_request_handover(&stage, "g", "b");
        expect_hook_and_then_signal();
    }
}

static void it_runs_once_for_both_leases_of_slot_0(void **)
{
    start_two("--slots 1", (struct program){ .hook_ms = HOOK_MS });
    begin_handover();
    expect_hook_and_then_signal();
}

static void expect_hook_before_takeover(const char *of_a, const char *of_b)
{
    a->program.hook_ms = HOOK_MS;
    start(a, of_a);
    pass(20 * S);
    start(b, of_b);
    expect_hook_and_then_signal();
}

static void it_runs_before_a_trial(void **)
{
    expect_hook_before_takeover("--revision old", "--revision new");
}

static void it_runs_before_a_higher_priority_leads(void **)
{
    expect_hook_before_takeover("", "--priority 10");
}

static void it_runs_after_a_failed_probe(void **)
{
    start_two(LIVENESS "}", (struct program){ .hook_ms = HOOK_MS });
    a->program.fails_liveness = true;
    expect_hook_and_then_signal();
    EXPECT(!a->runs && a->exit_code == EXIT_FAILED);
}

static void it_runs_after_a_failed_check(void **)
{
    start_two("--check c", (struct program){ .hook_ms = HOOK_MS });
    a->program.fails_check = true;
    expect_hook_and_then_signal();
}

static void it_runs_in_each_term(void **)
{
    start_two("", (struct program){ .hook_ms = HOOK_MS });
    for (int term = 1; term <= 2; term++) {
        stage_request_handover(&stage, "g", "b");
        AWAIT(works(b));
        EXPECT(a->keeper.hooks == term);
        pass(10 * S);
        stage_request_handover(&stage, "g", "a");
        AWAIT(works(a));
        pass(10 * S);
    }
}

/* ---- its time ---- */

static void expect_kill_after(int ms)
{
    pass(ms - AT_ONCE_MS);
    EXPECT(works(a) && a->keeper.starts == 1 && a->keeper.signals == 1);
    pass(2 * AT_ONCE_MS);
    EXPECT(!works(a) || a->keeper.starts == 2);
}

static void the_signal_begins_a_new_grace_period(void **)
{
    start_two("", (struct program){ .hook_ms = 12 * S, .stop_ms = ENDLESS_MS });
    begin_handover();
    expect_kill_after(12 * S + (int)(SUPERVISOR_HOOK_GAP_NS / NS_PER_MS) + 20 * S);
}

/* The lease is renewed meanwhile. */
static void a_hook_that_hangs_leaves_a_whole_grace_period(void **)
{
    start_two("", (struct program){ .hook_ms = ENDLESS_MS, .stop_ms = ENDLESS_MS });
    begin_handover();
    pass(20 * S - AT_ONCE_MS);
    EXPECT(a->keeper.signals == 0);
    expect_kill_after(AT_ONCE_MS + 20 * S);
}

static void the_grace_period_of_a_probe_limits_it(void **)
{
    start_two(LIVENESS ",\"terminationGracePeriodSeconds\":5}", (struct program){ .hook_ms = ENDLESS_MS, .stop_ms = ENDLESS_MS });
    a->program.fails_liveness = true;
    AWAIT(a->keeper.hooks == 1);
    expect_kill_after(5 * S + AFTER_HOOK_MS);
}

static int ms_until_signal(void)
{
    int64_t began_ms = stage.now_ms;
    AWAIT(a->keeper.signals == 1);
    return (int)(stage.now_ms - began_ms);
}

/* Hook and worker hang. Each has its time, and up to a second more, since the lease has whole seconds. */
static void in_an_outage_the_lease_fits_hook_and_worker(void **)
{
    static const struct {
        const char *times;
        int lease_s, hook_ms, worker_ms;
    } cases[] = {
        { " --drain-timeout 30s", 73, 30 * S, 30 * S }, { " --drain-timeout 200s", 297, 79 * S, 200 * S },
        { " --drain-timeout 280s", 297, 0, 279 * S },   { " --stop-timeout 20s", 32, 9 * S, 9 * S },
        { " --lease-duration 15s", 15, 1800, 1800 },
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        begin_anew();
        stage.about = times = cases[i].times;
        start_two("", (struct program){ .hook_ms = ENDLESS_MS, .stop_ms = ENDLESS_MS });
        assert_int_equal(a->line.config.election.lease_duration_ns / NS_PER_S, cases[i].lease_s);
        a->is_cut_from_server = true;
        AWAIT(a->keeper.hooks == 1);
        assert_in_range(ms_until_signal(), cases[i].hook_ms - AT_ONCE_MS > 0 ? cases[i].hook_ms - AT_ONCE_MS : 0, cases[i].hook_ms + 2 * S);
        pass(cases[i].worker_ms - AT_ONCE_MS);
        EXPECT(works(a));
        AWAIT(works(b));
    }
}

static void if_the_server_returns_both_have_the_drain_timeout(void **)
{
    start_two("", (struct program){ .hook_ms = ENDLESS_MS, .stop_ms = ENDLESS_MS });
    leasehold_testing_cut(stage.server, true);
    AWAIT(a->keeper.hooks == 1);
    leasehold_testing_cut(stage.server, false);
    assert_in_range(ms_until_signal(), 20 * S - AT_ONCE_MS, 20 * S + AT_ONCE_MS);
    expect_kill_after(20 * S);
}

/* ---- events during the hook ---- */

static void begin_endless_hook(const char *options, int stop_ms)
{
    start_two(options, (struct program){ .hook_ms = ENDLESS_MS, .stop_ms = stop_ms });
    begin_handover();
    pass(S);
    EXPECT(a->keeper.hooks == 1 && a->keeper.signals == 0);
}

static void a_hook_that_ends_the_worker_does_not_end_the_run(void **)
{
    start_two("", (struct program){ .hook_ms = S, .hook_ends_it = true, .descendants_ms = S });
    begin_handover();
    AWAIT(works(b));
    pass(10 * S);
    EXPECT(a->runs && a->keeper.signals == 0);
}

static void an_outage_leaves_the_whole_stop_timeout(void **)
{
    static const char *const options[] = { "", "--on-outage pause" };
    for (size_t i = 0; i < 2 * sizeof options / sizeof *options; i++) {
        begin_anew();
        stage.about = options[i / 2];
        begin_endless_hook(options[i / 2], 4 * S - 2 * AT_ONCE_MS);
        a->is_cut_from_server = true;
        a->is_elector_stalled = i % 2 == 1;
        AWAIT(!works(a));
        EXPECT(a->keeper.signals == 1 && a->keeper.outcome == SUPERVISOR_STOPPED);
        AWAIT(works(b));
    }
}

static void a_takeover_kills_at_once(void **)
{
    begin_endless_hook("", ENDLESS_MS);
    stage.has_foreign_writes = true;
    leasehold_testing_lose(a->elector.leading);
    pass(AT_ONCE_MS);
    EXPECT(!works(a) && a->keeper.signals == 0);
}

static void the_stand_in_neither_repeats_nor_cuts_it(void **)
{
    begin_endless_hook("", S);
    fake_keeper_announce_end(&a->keeper);
    pass(10 * S);
    EXPECT(a->keeper.hooks == 1 && a->keeper.signals == 0);
    copy_terminate(a);
    pass(S + 2 * AT_ONCE_MS);
    EXPECT(a->keeper.signals == 1 && !a->runs && works(b));
}

static void the_term_of_the_kubelet_is_passed_on_at_once(void **)
{
    begin_endless_hook("", S);
    copy_terminate(a);
    EXPECT(a->keeper.signals == 1);
    pass(S + AT_ONCE_MS);
    EXPECT(!a->runs && a->exit_code == 128 + SIGTERM && works(b));
}

#define STORY(name) cmocka_unit_test_setup_teardown(name, open_stage, close_stage)

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORY(without_a_hook_a_handover_signals_at_once),
        STORY(the_kubelet_has_run_the_hook_before_its_term),
        STORY(a_program_on_standby_gets_no_hook),
        STORY(it_runs_when_the_pod_ends),
        STORY(it_runs_in_a_standby_only_with_warm),
        STORY(it_runs_in_an_outage),
        STORY(it_runs_before_a_transfer),
        STORY(it_runs_once_for_both_leases_of_slot_0),
        STORY(it_runs_before_a_trial),
        STORY(it_runs_before_a_higher_priority_leads),
        STORY(it_runs_after_a_failed_probe),
        STORY(it_runs_after_a_failed_check),
        STORY(it_runs_in_each_term),
        STORY(the_signal_begins_a_new_grace_period),
        STORY(a_hook_that_hangs_leaves_a_whole_grace_period),
        STORY(the_grace_period_of_a_probe_limits_it),
        STORY(in_an_outage_the_lease_fits_hook_and_worker),
        STORY(if_the_server_returns_both_have_the_drain_timeout),
        STORY(a_hook_that_ends_the_worker_does_not_end_the_run),
        STORY(an_outage_leaves_the_whole_stop_timeout),
        STORY(a_takeover_kills_at_once),
        STORY(the_stand_in_neither_repeats_nor_cuts_it),
        STORY(the_term_of_the_kubelet_is_passed_on_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
