/* The files of a former leader: when its container restarts, what the next container knows, and the order after a failed trial. In virtual
 * time (stage.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "stage.h"
#include "wire/handover.h"

enum { S = 1000, HEALTHY_MS = 10 * S, LONG_MS = 400 * S };

#define READINESS " --trial-timeout 30s --readiness-probe {\"exec\":{\"command\":[\"p\"]},\"periodSeconds\":1}"

static struct stage stage;
static struct copy *const b = &stage.copies[0], *const c = &stage.copies[1], *const next = &stage.copies[2], *const a = &stage.copies[3];
static bool has_hook;

static void start(struct copy *copy, const char *name, const char *revision, const char *options)
{
    char words[COMMAND_LINE_MAX];
    snprintf(words, sizeof words, "g --local-lock /unused/here --revision %s %s", revision, options);
    copy_configure(&stage, copy, name, words);
    copy->line.config.supervisor.in_application = true;
    copy->line.config.pre_stop.action = has_hook ? VITAL_EXEC : VITAL_NONE;
    copy->line.config.rollout.drops_old_files = run_config_has_own_container(&copy->line.config);
    copy_launch(copy);
}

static bool works(const struct copy *copy)
{
    return copy->runs && fake_keeper_works(&copy->keeper);
}

static bool has_restarted(const struct copy *copy)
{
    return !copy->runs && copy->exit_code == 0 && (copy->remarks & ELECTOR_DROPS_OLD_FILES);
}

/* `a` leads, and `b` stands by. On the stage, the oldest process wins a race, so that is `b`. */
static void begin(const char *options_of_a, const char *options_of_b)
{
    stage = (struct stage){ .about = options_of_a };
    stage_open(&stage);
    b->is_cut_from_server = true;
    start(b, "b", "one", options_of_b);
    start(a, "a", "one", options_of_a);
    stage_run(&stage, S);
    b->is_cut_from_server = false;
    stage_run(&stage, HEALTHY_MS);
    assert_true(works(a));
}

static void transfer(const char *to, int ms)
{
    stage_request_handover(&stage, "g", to);
    stage_run(&stage, ms);
}

static void release_good_version(void)
{
    start(next, "next", "two", "");
    stage_run(&stage, 2 * HEALTHY_MS);
    assert_true(works(next));
}

static int close_stage(void **)
{
    has_hook = false;
    stage_close(&stage);
    return 0;
}

/* ---- the restart ---- */

static void a_former_leader_restarts_once_its_successor_is_healthy(void **)
{
    begin("", "");
    transfer("b", 4 * S);
    assert_true(works(b) && a->runs);
    stage_run(&stage, 4 * S);
    assert_true(has_restarted(a));

    start(a, "a", "one", "");
    stage_run(&stage, LONG_MS);
    assert_true(works(b) && a->runs);
}

static void a_successor_that_never_gets_healthy_costs_no_files(void **)
{
    begin(READINESS, READINESS);
    b->program.is_never_ready = true;
    transfer("b", LONG_MS);
    transfer("a", S);
    assert_true(works(a));
    assert_int_equal(a->keeper.starts, 2);
}

static void an_outage_costs_no_files(void **)
{
    begin("", "");
    copy_kill(b);
    stage_hang(&stage, true);
    stage_run(&stage, LONG_MS);
    stage_hang(&stage, false);
    stage_run(&stage, LONG_MS);
    assert_true(works(a));
}

static void a_leader_that_has_missed_the_whole_next_term_restarts(void **)
{
    begin("", "");
    a->is_cut_from_server = true;
    stage_run(&stage, LONG_MS);
    assert_true(works(b));
    copy_terminate(b);
    stage_run(&stage, S);

    a->is_cut_from_server = false;
    stage_run(&stage, LONG_MS);
    assert_true(has_restarted(a));
    assert_int_equal(a->keeper.starts, 1);
    assert_int_equal(stage_lease_record(&stage, "g").kind, RECORD_EMPTIED);
}

static void behind_another_revision_it_restarts_only_before_it_would_lead(void **)
{
    begin("", "");
    copy_kill(b);
    release_good_version();
    stage_run(&stage, LONG_MS);
    assert_true(a->runs);

    copy_terminate(next);
    stage_run(&stage, HEALTHY_MS);
    assert_true(has_restarted(a));
    assert_int_equal(a->keeper.starts, 1);
}

static void offer_to_a(void)
{
    char patch[HANDOVER_SIZE_MAX];
    snprintf(patch, sizeof patch,
             "{\"metadata\":{\"annotations\":{\"%s\":\"{\\\"offer\\\":{\\\"token\\\":\\\"%llu\\\",\\\"id\\\":\\\"1\\\",\\\"to\\\":"
             "\\\"a\\\"}}\"}}}",
             "leasehold.dev/handover", (unsigned long long)stage_lease_record(&stage, "g").mark.token);
    stage_patch_lease(&stage, "g", patch);
    stage_run(&stage, 3 * S);
}

static enum handover_answer answer_to_offer(void)
{
    struct handover h = { .token = 0 };
    struct world *w = host_enter(stage.server);
    handover_read(next->places->dialect, server_lock(w, next->places), "g", &h);
    host_leave(w);
    return h.offer.answer;
}

/* So `transfer` stops the leader only when the Pod can take over. */
static void only_the_next_container_accepts_an_offer(void **)
{
    begin("", "");
    release_good_version();
    offer_to_a();
    assert_true(has_restarted(a));
    assert_int_equal(answer_to_offer(), HANDOVER_UNANSWERED);

    start(a, "a", "one", "");
    stage_run(&stage, S);
    assert_int_equal(answer_to_offer(), HANDOVER_ACCEPTED);
}

static void only_a_single_converted_worker_has_its_own_container(void **)
{
    static const char *const others[] = { "g", "g --revision r --slots 1", "g --revision r --slots 2", "--one-of g,h --revision r" };
    static struct command_line line;
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_true(command_line_read(&line, others[i]));
        line.config.supervisor.in_application = true;
        assert_false(run_config_has_own_container(&line.config));
        command_line_free(&line);
    }

    assert_true(command_line_read(&line, "g --revision r")); /* no kubelet need start it again */
    assert_false(run_config_has_own_container(&line.config));
    command_line_free(&line);
}

/* ---- with a preStop hook ---- */

static void after_a_broken_release_a_standby_leads_and_not_the_drained_container(void **)
{
    has_hook = true;
    begin(READINESS, READINESS);
    next->program.exits = true;
    start(next, "next", "two", READINESS);
    stage_run(&stage, 2 * HEALTHY_MS);
    assert_true(next->keeper.starts == 1 && works(b));
    assert_true(a->keeper.hooks == 1 && a->keeper.starts == 1 && has_restarted(a));
}

static void after_an_outage_the_only_pod_needs_a_new_container(void **state)
{
    static const char *const options[] = { "", "--slots 1", "--warm" };
    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        if (i > 0)
            close_stage(state);
        has_hook = true;
        begin(options[i], options[i]);
        copy_kill(b);
        stage_hang(&stage, true);
        stage_run(&stage, 100 * S);
        stage_hang(&stage, false);
        stage_run(&stage, 100 * S);
        STAGE_EXPECT(&stage, has_restarted(a) && a->keeper.hooks == 1 && a->keeper.term == 1);
    }
}

/* ---- what the next container knows ---- */

static void the_restart_does_not_undo_a_transfer(void **)
{
    begin("--priority 5", "");
    transfer("b", HEALTHY_MS);
    assert_true(has_restarted(a));
    start(a, "a", "one", "--priority 5");
    stage_run(&stage, LONG_MS);
    assert_true(works(b));

    /* The priority counts again after that term. */
    start(c, "c", "one", "");
    stage_run(&stage, HEALTHY_MS);
    transfer("c", LONG_MS);
    assert_true(works(a));
}

static void without_a_local_lock_a_priority_postpones_the_restart(void **)
{
    begin("--priority 5", "");
    a->line.config.local_lock = NULL;
    transfer("b", LONG_MS);
    assert_true(works(b) && a->runs);
}

static void a_failing_check_postpones_the_restart(void **)
{
    begin("--check c", "");
    a->program.fails_check = true;
    stage_run(&stage, LONG_MS);
    assert_true(works(b) && a->runs);
    a->program.fails_check = false;
    stage_run(&stage, LONG_MS);
    assert_true(has_restarted(a));
}

/* The new container of `a` requests no trial, and lets a Pod of the new revision go first, although that one would lose a race. */
static void expect_a_to_yield(void)
{
    struct copy *standby = a + 1;
    start(a, "a", "one", "");
    start(standby, "standby", "two", "");
    stage_run(&stage, LONG_MS);
    assert_true(works(next));
    copy_terminate(next);
    stage_run(&stage, S);
    assert_true(works(standby));
}

static void the_restart_does_not_forget_that_the_revision_is_being_replaced(void **)
{
    begin("", "");
    release_good_version();
    offer_to_a();
    assert_true(has_restarted(a));
    expect_a_to_yield();
}

static void a_trial_during_the_restart_counts(void **)
{
    begin("", "");
    transfer("b", HEALTHY_MS);
    assert_true(has_restarted(a));
    release_good_version();
    expect_a_to_yield();
}

/* ---- after a failed trial ---- */

static void fail_trial(struct program program, int ms)
{
    next->program = program;
    start(next, "next", "two", READINESS);
    stage_run(&stage, ms);
    assert_int_equal(next->keeper.starts, 1);
    assert_false(works(next));
}

static void the_previous_leader_follows_a_worker_that_exits(void **)
{
    begin("", "");
    fail_trial((struct program){ .exits = true, .work_ms = S, .status = 1 }, S + S / 2);
    assert_true(works(a));
}

static void the_previous_leader_ends_an_overdue_trial(void **)
{
    begin("", "");
    fail_trial((struct program){ .is_never_ready = true }, LONG_MS);
    assert_true(works(a));
    assert_int_equal(b->keeper.starts, 0);
}

static void the_previous_leader_follows_a_lost_trial(void **)
{
    begin("", "");
    start(next, "next", "two", "");
    stage_run(&stage, 3 * S);
    copy_kill(next);
    stage_run(&stage, LONG_MS);
    assert_true(works(a));
    assert_int_equal(b->keeper.starts, 0);
}

/* With a read-only root, `a` keeps its container, but its volumes are older than those of `b`. */
static void an_earlier_leader_does_not_go_first(void **)
{
    begin("", "");
    a->elector.rollout.settings.drops_old_files = b->elector.rollout.settings.drops_old_files = false;
    transfer("b", HEALTHY_MS);
    transfer("a", HEALTHY_MS);
    fail_trial((struct program){ .exits = true, .work_ms = S, .status = 1 }, HEALTHY_MS);
    assert_true(works(a));
    assert_int_equal(b->keeper.starts, 1);
}

static void without_the_previous_leader_another_pod_leads_a_second_later(void **)
{
    begin("", "");
    next->program = (struct program){ .exits = true, .work_ms = S, .status = 1 };
    start(next, "next", "two", "");
    stage_run(&stage, S / 2);
    copy_kill(a);
    stage_run(&stage, 2 * S);
    assert_true(works(b));
}

/* Both yield, and the failed Pod would win a race. */
static void a_replaced_revision_goes_before_a_failed_one(void **)
{
    stage = (struct stage){ .seed = 0 };
    stage_open(&stage);
    c->is_cut_from_server = c->program.is_never_ready = true;
    start(c, "c", "three", READINESS);
    start(a, "a", "one", "");
    a->elector.rollout.settings.drops_old_files = c->elector.rollout.settings.drops_old_files = false;
    stage_run(&stage, HEALTHY_MS);
    release_good_version();
    c->is_cut_from_server = false;
    stage_run(&stage, LONG_MS);
    assert_true(works(next) && c->keeper.starts == 1);

    copy_terminate(next);
    stage_run(&stage, HEALTHY_MS);
    assert_true(works(a));
    assert_int_equal(c->keeper.starts, 1);
}

static void a_crash_of_a_proven_leader_delays_no_standby(void **)
{
    begin("", "");
    copy_terminate(a);
    stage_run(&stage, S / 4);
    assert_true(works(b));
}

#define STORY(name) cmocka_unit_test_teardown(name, close_stage)

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORY(a_former_leader_restarts_once_its_successor_is_healthy),
        STORY(a_successor_that_never_gets_healthy_costs_no_files),
        STORY(an_outage_costs_no_files),
        STORY(a_leader_that_has_missed_the_whole_next_term_restarts),
        STORY(behind_another_revision_it_restarts_only_before_it_would_lead),
        STORY(only_the_next_container_accepts_an_offer),
        cmocka_unit_test(only_a_single_converted_worker_has_its_own_container),
        STORY(after_a_broken_release_a_standby_leads_and_not_the_drained_container),
        STORY(after_an_outage_the_only_pod_needs_a_new_container),
        STORY(the_restart_does_not_undo_a_transfer),
        STORY(without_a_local_lock_a_priority_postpones_the_restart),
        STORY(a_failing_check_postpones_the_restart),
        STORY(the_restart_does_not_forget_that_the_revision_is_being_replaced),
        STORY(a_trial_during_the_restart_counts),
        STORY(the_previous_leader_follows_a_worker_that_exits),
        STORY(the_previous_leader_ends_an_overdue_trial),
        STORY(the_previous_leader_follows_a_lost_trial),
        STORY(an_earlier_leader_does_not_go_first),
        STORY(without_the_previous_leader_another_pod_leads_a_second_later),
        STORY(a_replaced_revision_goes_before_a_failed_one),
        STORY(a_crash_of_a_proven_leader_delays_no_standby),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
