/* Whole rollouts in virtual time (pods.h). The seed chooses the kind of lock, the number of slots, the flaw, and when Pods start. SEEDS=N
 * plays more of them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "pods.h"
#include "service/group.h"

enum { SEEDS = 4, REPLICAS = 3, S = 1000, AT_ONCE_MS = 3 * PODS_STEP_MS, TRIAL_MS = PODS_STARTUP_MS + PODS_HEALTHY_MS };

static struct version old, next, fix;

static void install(struct pods *p)
{
    EXPECT(p, pods_roll(p, &old, REPLICAS, 0, 20 * S));
    pods_run(p, 10 * S + pods_random(p, 2 * S));
    EXPECT(p, pods_working(p, &old) == p->group_count);
    old.starts = p->longest_idle_ms = p->most_trials = 0;
}

static void await_trial(struct pods *p, const struct version *v, int limit_ms)
{
    int starts = v->starts;
    for (int ms = 0; ms < limit_ms && v->starts == starts; ms += PODS_STEP_MS)
        pods_run(p, PODS_STEP_MS);
    EXPECT(p, v->starts == starts + 1);
}

static void a_rollout_costs_one_startup(struct pods *p)
{
    next.ready_after_ms = pods_random(p, PODS_STARTUP_MS - S);
    install(p);
    EXPECT(p, pods_roll(p, &next, REPLICAS, 1 + pods_random(p, REPLICAS), 60 * S));
    EXPECT(p, p->most_trials == 1);
    if (p->group_count == 1)
        EXPECT(p, next.starts == 1 && old.starts == 0 && p->longest_idle_ms <= AT_ONCE_MS);
}

static void fail_once(struct pods *p, enum flaw flaw)
{
    next.flaw = flaw;
    next.ends_after_ms = 2 * S * pods_random(p, 3);
    install(p);
    EXPECT(p, !pods_roll(p, &next, REPLICAS, REPLICAS, 55 * S));
    EXPECT(p, next.starts == 1 && old.starts == 1);
    pods_run(p, 120 * S);
    EXPECT(p, next.starts == 1 && old.starts == 1 && p->most_trials <= 1);
    EXPECT(p, pods_ready(p, &old) == REPLICAS && pods_working(p, &old) == p->group_count);
    EXPECT(p, p->longest_idle_ms <= (flaw == KILLS_ITS_NODE ? 20 * S : AT_ONCE_MS));

    pods_add(p, &fix, 1);
    await_trial(p, &fix, 5 * S);
    EXPECT(p, pods_roll(p, &fix, REPLICAS, 1, 30 * S));
}

static void a_worker_exits(struct pods *p)
{
    fail_once(p, EXITS);
}

static void a_worker_is_killed(struct pods *p)
{
    fail_once(p, IS_KILLED);
}

static void a_worker_is_never_ready(struct pods *p)
{
    fail_once(p, NEVER_READY);
}

static void a_trial_ends_without_a_release(struct pods *p)
{
    fail_once(p, KILLS_ITS_NODE);
}

static void a_new_pod_gets_another_trial(struct pods *p)
{
    next.flaw = NEVER_READY;
    install(p);
    EXPECT(p, !pods_roll(p, &next, REPLICAS, 1, 60 * S) && next.starts == 1);

    next.flaw = NO_FLAW;
    for (int i = 0; i < PODS_MAX; i++)
        if (p->all[i].version == &next)
            pods_delete(&p->all[i]);
    EXPECT(p, pods_roll(p, &next, REPLICAS, 1, 60 * S));
}

static void the_start_time_is_inherited(struct pods *p)
{
    p->group_count = 1;
    old.ready_after_ms = next.ready_after_ms = 5 * TRIAL_MS;
    EXPECT(p, pods_roll(p, &old, 1, 0, 6 * TRIAL_MS));
    EXPECT(p, pods_roll(p, &next, 1, 1, 6 * TRIAL_MS) && next.starts == 1 && old.starts == 1);
}

static void a_lone_revision_is_never_stopped(struct pods *p)
{
    old.ready_after_ms = 100 * S;
    EXPECT(p, !pods_roll(p, &old, REPLICAS, 0, 100 * S));
    EXPECT(p, pods_roll(p, &old, REPLICAS, 0, 15 * S) && old.starts == p->group_count);
}

static void a_fix_replaces_a_broken_first_install(struct pods *p)
{
    old.flaw = NEVER_READY;
    EXPECT(p, !pods_roll(p, &old, REPLICAS, 0, 40 * S));
    pods_add(p, &fix, 1);
    pods_run(p, 15 * S);
    EXPECT(p, pods_ready(p, &fix) == 1 && fix.starts == 1);
}

static void two_revisions_are_tried_in_turn(struct pods *p)
{
    next.flaw = NEVER_READY;
    install(p);
    pods_add(p, &next, 2);
    await_trial(p, &next, 5 * S);
    pods_add(p, &fix, 2);
    pods_run(p, TRIAL_MS - S);
    EXPECT(p, fix.starts == 0);
    pods_run(p, 30 * S);
    EXPECT(p, pods_ready(p, &fix) == 2 && next.starts == 1 && p->most_trials == 1);
}

static void a_broken_revision_returns_a_free_lock(struct pods *p)
{
    next.flaw = NEVER_READY;
    install(p);
    for (int i = 0; i < REPLICAS; i++) {
        p->all[i].restarts = 1; /* they stay away for 10 s */
        pods_kill(p, &p->all[i]);
    }
    pods_add(p, &next, 2);
    pods_run(p, 55 * S);
    EXPECT(p, next.starts > 0 && pods_working(p, &old) == p->group_count);
}

static void priorities_do_not_cross_revisions(struct pods *p)
{
    old.priority = "5";
    next.priority = "9";
    next.flaw = EXITS;
    install(p);
    pods_add(p, &next, 2);
    pods_run(p, 50 * S);
    pods_add(p, &fix, 1);
    pods_run(p, 55 * S);
    EXPECT(p, next.starts == 1 && old.starts == 1 && pods_working(p, &fix) == 1 && p->longest_idle_ms <= AT_ONCE_MS);
}

static void a_rollback_needs_a_trial(struct pods *p)
{
    install(p);
    EXPECT(p, pods_roll(p, &next, REPLICAS, REPLICAS, 60 * S));
    pods_run(p, 10 * S);

    old.flaw = NEVER_READY;
    old.starts = 0;
    EXPECT(p, !pods_roll(p, &old, REPLICAS, 1, 90 * S));
    EXPECT(p, old.starts == 1 && pods_ready(p, &next) == REPLICAS && pods_working(p, &next) == p->group_count);
}

static void a_reinstall_needs_a_healthy_worker(struct pods *p)
{
    install(p);
    for (int i = 0; i < REPLICAS; i++)
        pods_delete(&p->all[i]);
    pods_run(p, 5 * S);

    old.flaw = NEVER_READY;
    EXPECT(p, !pods_roll(p, &old, REPLICAS, 0, 60 * S));
    old.flaw = NO_FLAW;
    EXPECT(p, pods_roll(p, &old, REPLICAS, 0, 20 * S));
}

static void the_old_version_does_not_return(struct pods *p)
{
    p->group_count = 1;
    install(p);
    pods_add(p, &next, 2);
    pods_run(p, 20 * S);
    pods_delete(pods_leader(p));
    pods_run(p, 10 * S);
    EXPECT(p, old.starts == 0 && next.starts == 2 && p->longest_idle_ms <= AT_ONCE_MS);
}

static void candidates_without_a_revision_lead_again(struct pods *p)
{
    p->group_count = 1;
    old.revision = NULL;
    fail_once(p, (enum flaw)(EXITS + p->seed % (FLAWS - EXITS)));
}

static void the_proof_outlasts_the_note(struct pods *p)
{
    static const char *const notes[] = {
        NULL, "", "[]", "{\"proven\":7}",
        "{\"revision\":\"x\",\"nonce\":\"0000000000000001\",\"proven\":[{\"revision\":\"new\",\"startMs\":-1}],\"tried\":[]}"
    };
    next.flaw = EXITS;
    install(p);
    pods_add(p, &next, 1);
    pods_run(p, 8 * S);
    for (size_t i = 0; i < sizeof notes / sizeof *notes; i++) {
        pods_edit_lock(p, notes[i]);
        pods_run(p, PODS_STEP_MS);
        EXPECT(p, pods_ready(p, &old) == REPLICAS);
        pods_run(p, 3 * S);
    }

    pods_add(p, &old, 1);
    pods_run(p, 3 * S);
    EXPECT(p, pods_ready(p, &old) == REPLICAS + 1);
    EXPECT(p, next.starts == 1 || p->group_count > 1);
}

static void containers_restart_in_an_outage(struct pods *p)
{
    install(p);
    leasehold_testing_cut(p->server, true);
    if (pods_random(p, 2))
        pods_edit_lock(p, NULL);
    pods_run(p, 20 * S);
    pods_kill(p, &p->all[pods_random(p, REPLICAS)]);
    pods_run(p, 10 * S);
    EXPECT(p, pods_ready(p, &old) == REPLICAS - 1);
    leasehold_testing_cut(p->server, false);
    pods_run(p, 30 * S);
    EXPECT(p, pods_ready(p, &old) == REPLICAS && pods_working(p, &old) == p->group_count);
}

static struct election_settings settings_of_leader(struct pods *p)
{
    return *election_settings(&pods_leader(p)->works_for->election);
}

static void a_quick_stop_leaves_the_deadlines_of_the_next_revision(struct pods *p)
{
    p->group_count = 1;
    p->has_configmap = false;
    old.stop_ms = next.stop_ms = 100;
    install(p);
    struct election_settings before = settings_of_leader(p);
    EXPECT(p, pods_roll(p, &next, REPLICAS, 1, 60 * S));
    struct election_settings after = settings_of_leader(p);
    EXPECT(p, election_settings_kill_ns(&after) == election_settings_kill_ns(&before));
    EXPECT(p, election_settings_term_ns(&after) == election_settings_term_ns(&before));

    pods_run(p, pods_random(p, 2 * S));
    pods_hang(p, 6800);
    pods_run(p, 20 * S);
    EXPECT(p, next.starts == 1 && pods_working(p, &next) == 1);
}

static void the_deadline_follows_the_start(void **)
{
    struct rollout r = { .settings = {
                             .startup_ns = 300 * NS_PER_S, .after_startup_ns = 30 * NS_PER_S, .healthy_after_ns = 5 * NS_PER_S } };
    rollout_begin_term(&r, 1000 * NS_PER_S);
    assert_int_equal(rollout_deadline_ns(&r), 305 * NS_PER_S);
    rollout_see_worker(&r, (struct rollout_worker){ .runs = true, .has_started = true }, 1002 * NS_PER_S);
    assert_int_equal(rollout_deadline_ns(&r), 37 * NS_PER_S);

    r.start_ms = REVISIONS_NUMBER_MAX;
    assert_int_equal(rollout_deadline_ns(&r), 605 * NS_PER_S);
    r.settings.healthy_after_ns = INT64_MAX;
    assert_int_equal(rollout_deadline_ns(&r), INT64_MAX);
}

static void a_proven_pod_is_ready_while_its_worker_starts(void **)
{
    struct rollout r = { .settings.startup_ns = 30 * NS_PER_S, .is_proven = true };
    assert_true(rollout_serves(&r, NS_PER_S));
    rollout_begin_term(&r, NS_PER_S);
    rollout_see_worker(&r, (struct rollout_worker){ .runs = true }, NS_PER_S);
    assert_true(rollout_serves(&r, 30 * NS_PER_S));
    assert_false(rollout_serves(&r, 31 * NS_PER_S));

    rollout_see_worker(&r, (struct rollout_worker){ .runs = true, .is_ready = true }, 2 * NS_PER_S);
    assert_true(rollout_serves(&r, 31 * NS_PER_S));
    rollout_see_worker(&r, (struct rollout_worker){ .runs = true }, 3 * NS_PER_S);
    assert_false(rollout_serves(&r, 3 * NS_PER_S));
}

/* A stored note can lack the times, and the release beside it can have a new acquireTime. */
static void a_proof_without_a_time_does_not_count(void **)
{
    struct rollout r = { .settings = { .revision = "new", .created_us = 100000000 } };
    struct rollout_lock lock = { .was_tried = false };
    const struct record released = { .kind = RECORD_EMPTIED, .acquire_us = 200000000, .renew_us = 200000000 };
    const struct revisions note = { .revision = "old", .proven = { .items = { { .name = "old" }, { .name = "new" } }, .count = 2 } };
    rollout_see(&r, &lock, &released, &note, 1);
    assert_false(r.is_proven);
}

struct scenario {
    void (*play)(struct pods *p);
};

static void play_seeds(void **state)
{
    const struct scenario *scenario = *state;
    const char *seeds = getenv("SEEDS");
    for (unsigned seed = 0; seed < (seeds ? strtoul(seeds, NULL, 10) : SEEDS); seed++) {
        bool has_slots = seed % 4 >= 2;
        struct pods p = { .seed = seed,
                          .group_count = has_slots ? 2 + (seed % 5 == 0) : 1,
                          .has_configmap = seed % 2,
                          .has_selector = has_slots && seed % 3 };
        pods_open(&p);
        old = (struct version){ .revision = "old", .stop_ms = pods_random(&p, 500) };
        next = (struct version){ .revision = "new", .stop_ms = pods_random(&p, 500) };
        fix = (struct version){ .revision = "fix" };
        scenario->play(&p);
        pods_close(&p);
    }
}

#define SCENARIO(play) ((struct CMUnitTest){ .name = #play, .test_func = play_seeds, .initial_state = &(struct scenario){ play } })

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCENARIO(a_rollout_costs_one_startup),
        SCENARIO(a_worker_exits),
        SCENARIO(a_worker_is_killed),
        SCENARIO(a_worker_is_never_ready),
        SCENARIO(a_trial_ends_without_a_release),
        SCENARIO(a_new_pod_gets_another_trial),
        SCENARIO(the_start_time_is_inherited),
        SCENARIO(a_lone_revision_is_never_stopped),
        SCENARIO(a_fix_replaces_a_broken_first_install),
        SCENARIO(two_revisions_are_tried_in_turn),
        SCENARIO(a_broken_revision_returns_a_free_lock),
        SCENARIO(priorities_do_not_cross_revisions),
        SCENARIO(a_rollback_needs_a_trial),
        SCENARIO(a_reinstall_needs_a_healthy_worker),
        SCENARIO(the_old_version_does_not_return),
        SCENARIO(candidates_without_a_revision_lead_again),
        SCENARIO(the_proof_outlasts_the_note),
        SCENARIO(containers_restart_in_an_outage),
        SCENARIO(a_quick_stop_leaves_the_deadlines_of_the_next_revision),
        cmocka_unit_test(a_proof_without_a_time_does_not_count),
        cmocka_unit_test(the_deadline_follows_the_start),
        cmocka_unit_test(a_proven_pod_is_ready_while_its_worker_starts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
