/* Decisions of `leasehold run`, each as a story in virtual time (stage.h). Unless a story says otherwise, the lease is 15 s, the renew
 * deadline 10 s, and the worker has 4 s to stop. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "service/features/rollout.h"
#include "stage.h"

enum { S = 1000, AT_ONCE_MS = 2 * STAGE_STEP_MS, LEASE_MS = 15 * S, FAILOVER_MS = 21 * S, TERMINATED = 128 + SIGTERM };

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define JOB "g --once-every 1h"
#define PROBE " {\"exec\":{\"command\":[\"p\"]},\"periodSeconds\":1,\"terminationGracePeriodSeconds\":2}"
#define READINESS " --readiness-probe {\"exec\":{\"command\":[\"p\"]},\"periodSeconds\":1}"

static struct stage stage;
static struct copy *const a = &stage.copies[0], *const b = &stage.copies[1], *const c = &stage.copies[2];

static int open_stage(void **)
{
    stage = (struct stage){ .seed = 0 };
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

static bool works(const struct copy *copy)
{
    return fake_keeper_works(&copy->keeper);
}

static bool has_exited(const struct copy *copy, int code)
{
    return !copy->runs && copy->exit_code == code;
}

static void start(struct copy *copy, const char *words)
{
    copy_start(&stage, copy, (char[]){ (char)('a' + (copy - a)), '\0' }, words);
    pass(S);
}

/* The trace begins when it works. */
static void lead(struct copy *copy, const char *words)
{
    start(copy, words);
    for (int ms = 0; ms < FAILOVER_MS && !works(copy); ms += STAGE_STEP_MS)
        pass(STAGE_STEP_MS);
    EXPECT(works(copy));
    copy->trace[0] = '\0';
}

static void outage(bool begins)
{
    leasehold_testing_refuse(stage.server, begins ? 503 : 0);
}

/* Another process writes its name into the lock. */
static void take_over(leasehold_group *g)
{
    stage.has_foreign_writes = true;
    leasehold_testing_lose(g);
    pass(AT_ONCE_MS);
}

/* b acquires the lock while its keeper is stopped. */
static void lead_with_stalled_keeper(const char *words)
{
    lead(a, "g");
    start(b, words);
    b->is_keeper_stalled = true;
    copy_terminate(a);
    pass(AT_ONCE_MS);
}

/* ---- terms ---- */

static void the_lease_is_kept_while_the_worker_drains(void **)
{
    lead(a, "g");
    start(b, "g");
    a->program.stop_ms = 20 * S;
    copy_terminate(a);
    pass(19 * S);
    EXPECT(works(a));

    pass(S + AT_ONCE_MS);
    EXPECT_TRACE(a, "asked stopped DONE");
    EXPECT(has_exited(a, TERMINATED) && works(b));
}

static void a_standby_exits_at_once(void **)
{
    lead(a, "g");
    start(b, "g");
    copy_terminate(b);
    pass(AT_ONCE_MS);
    EXPECT_TRACE(b, "asked DONE");
    EXPECT(has_exited(b, SUPERVISOR_EXIT_STANDBY));
}

static void a_resignation_has_the_drain_timeout(void **)
{
    lead(a, "g --drain-timeout 8s");
    a->program.stop_ms = 20 * S;
    leasehold_group_resign(a->elector.elections[0], LEASEHOLD_FOREVER);
    pass(7 * S);
    EXPECT(works(a) && a->keeper.reason == SUPERVISOR_REASON_RESIGNED);
    pass(2 * S);
    EXPECT_TRACE(a, "DRAIN killed");
}

static void work_begins_again_after_an_outage(void **)
{
    lead(a, "g");
    uint64_t token = a->keeper.start.fencing_token;
    stage_hang(&stage, true);
    pass(FAILOVER_MS);
    EXPECT_TRACE(a, "STOP stopped");
    EXPECT(a->keeper.reason == SUPERVISOR_REASON_RENEW_DEADLINE);

    stage_hang(&stage, false);
    pass(FAILOVER_MS);
    EXPECT_TRACE(a, "START started");
    EXPECT(a->keeper.start.fencing_token > token);
}

static void a_takeover_kills_the_worker(void **)
{
    lead(a, "g --once");
    a->program.stop_ms = 3 * S;
    take_over(a->elector.elections[0]);
    EXPECT_TRACE(a, "KILL killed DONE");
    EXPECT(has_exited(a, SUPERVISOR_EXIT_LOST));
}

static void a_standstill_kills_the_worker(void **)
{
    lead(a, "g");
    a->program.stop_ms = 3 * S;
    copy_notice_standstill(a);
    EXPECT_TRACE(a, "KILL");
    EXPECT(a->remarks & ELECTOR_STOOD_STILL);
}

static void a_standstill_does_not_disturb_a_standby(void **)
{
    lead(a, "g");
    start(b, "g");
    copy_notice_standstill(b);
    copy_terminate(a);
    pass(S);
    EXPECT_TRACE(b, "START started");
    EXPECT(!(b->remarks & ELECTOR_STOOD_STILL));
}

static void the_lease_is_kept_for_descendants(void **)
{
    a->program = (struct program){ .exits = true, .work_ms = 5 * S, .descendants_ms = 3 * S };
    lead(a, "g");
    start(b, "g");
    pass(5 * S);
    EXPECT_TRACE(a, "exited");
    EXPECT(a->elector.withholds_label);
    pass(2 * S);
    EXPECT(has_exited(a, 0) && works(b));
}

static void a_late_start_is_repeated_after_a_renewal(void **)
{
    b->program.exec_ms = 6 * S;
    start(b, "g");
    b->program.exec_ms = 0;
    pass(10 * S);
    EXPECT_TRACE(b, "START late START started");
}

/* The keeper wakes before the term is lost, or after it. */
static void a_term_is_lost_before_its_work_has_started(void **state)
{
    for (int wakes_after_ms = 6 * S; wakes_after_ms <= 12 * S; wakes_after_ms += 6 * S) {
        lead_with_stalled_keeper("g");
        outage(true);
        pass(wakes_after_ms);
        b->is_keeper_stalled = false;
        pass(FAILOVER_MS);
        EXPECT_TRACE(b, wakes_after_ms == 6 * S ? "START late STOP" : "START STOP late");

        outage(false);
        pass(FAILOVER_MS);
        EXPECT_TRACE(b, "START started");
        close_stage(state);
        open_stage(state);
    }
}

static void a_keeper_that_stays_stopped_is_given_up(void **)
{
    lead_with_stalled_keeper("g --warm");
    pass(19 * S);
    EXPECT(b->runs);
    pass(2 * S);
    EXPECT_TRACE(b, "START TURN GIVE_UP");
    EXPECT(stage_record(&stage, b).kind == RECORD_HELD);
}

static void a_survivor_keeps_its_lease_after_an_outage(void **)
{
    lead(a, "g");
    start(b, "g");
    a->program.is_out_of_reach = true;
    outage(true);
    pass(FAILOVER_MS);
    outage(false);
    pass(4 * LEASE_MS);
    EXPECT(works(a) && !works(b));

    a->program.is_out_of_reach = false;
    pass(S);
    EXPECT(stage_workers(&stage) == 1 && a->keeper.starts + b->keeper.starts == 2);
}

static void a_survivor_keeps_its_lease_after_term_and_an_outage(void **)
{
    lead(a, "g");
    start(b, "g");
    a->program.is_out_of_reach = true;
    copy_terminate(a);
    pass(S);
    outage(true);
    pass(FAILOVER_MS);
    outage(false);
    pass(4 * LEASE_MS);
    EXPECT(works(a) && !works(b));

    a->program.is_out_of_reach = false;
    pass(S);
    EXPECT(!a->runs && works(b));
}

static void the_log_reports_when_a_survivor_loses_its_lease(void **)
{
    lead(a, "g");
    a->program.is_out_of_reach = true;
    leasehold_group_resign(a->elector.elections[0], LEASEHOLD_FOREVER);
    pass(2 * LEASE_MS);
    EXPECT(!(a->remarks & ELECTOR_SURVIVOR_WITHOUT_LEASE));
    outage(true);
    pass(FAILOVER_MS);
    EXPECT(a->remarks & ELECTOR_SURVIVOR_WITHOUT_LEASE);
}

static void the_next_worker_is_no_survivor(void **)
{
    lead(a, "g");
    a->program.is_out_of_reach = true;
    leasehold_group_resign(a->elector.elections[0], 0);
    pass(S);
    a->program.is_out_of_reach = false;
    pass(4 * LEASE_MS);
    EXPECT(works(a) && a->keeper.starts == 2);

    take_over(a->elector.elections[0]);
    EXPECT(!works(a) && !(a->remarks & ELECTOR_SURVIVOR_WITHOUT_LEASE));
}

/* ---- checks and probes ---- */

static void a_worker_that_hangs_gives_way(void **)
{
    lead(a, "g --check c --check-interval 1s");
    start(b, "g");
    a->program = (struct program){ .fails_check = true, .stop_ms = 60 * S };
    pass(30 * S);
    EXPECT_TRACE(a, "DRAIN killed");
    EXPECT(a->keeper.reason == SUPERVISOR_REASON_CHECK_FAILED && works(b));

    a->program.fails_check = false;
    pass(2 * S);
    copy_terminate(b);
    pass(S);
    EXPECT(works(a));
}

static void a_failed_probe_ends_the_run(void **)
{
    lead(a, "g --liveness-probe" PROBE);
    a->program = (struct program){ .fails_liveness = true, .stop_ms = 20 * S };
    pass(6 * S);
    EXPECT_TRACE(a, "DRAIN killed DONE");
    EXPECT(has_exited(a, EXIT_FAILED) && stage_record(&stage, a).kind == RECORD_EMPTIED);
}

static void a_takeover_kills_a_worker_that_is_stopping_after_a_failure(void **state)
{
    static const char *const lines[] = { "g --check c --check-interval 1s", "g --liveness-probe" PROBE };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        lead(a, lines[i]);
        a->program = (struct program){ .fails_check = true, .fails_liveness = true, .stop_ms = 20 * S };
        for (int ms = 0; ms < LEASE_MS && !a->trace[0]; ms += STAGE_STEP_MS)
            pass(STAGE_STEP_MS);
        EXPECT(works(a));

        take_over(a->elector.elections[0]);
        EXPECT(!works(a));
        EXPECT_TRACE(a, i == 0 ? "DRAIN KILL killed" : "DRAIN KILL killed DONE");
        close_stage(state);
        open_stage(state);
    }
}

static void a_worker_that_is_stopped_while_it_starts_is_not_probed(void **)
{
    a->program = (struct program){ .exec_ms = 1500, .fails_liveness = true, .stop_ms = 10 * S };
    start(a, "g --liveness-probe" PROBE);
    a->is_elector_stalled = true;
    leasehold_group_resign(a->elector.elections[0], LEASEHOLD_FOREVER);
    pass(S);
    a->is_elector_stalled = false;
    pass(LEASE_MS);
    EXPECT_TRACE(a, "START DRAIN started stopped");
    EXPECT(a->runs);
}

static void only_a_ready_worker_has_the_label(void **)
{
    a->program.ready_ms = 5 * S;
    lead(a, "g" READINESS);
    EXPECT(a->elector.withholds_label);
    pass(6 * S);
    EXPECT(!a->elector.withholds_label);
}

static void a_worker_that_fails_its_check_proves_no_revision(void **)
{
    a->program.fails_check = true;
    lead(a, "g --revision r --check c");
    pass(25 * S);
    EXPECT(!a->elector.rollout.is_proven);
    a->program.fails_check = false;
    pass(25 * S);
    EXPECT(a->elector.rollout.is_proven);
}

#define UNREADABLE_POD "cannot read this Pod"

static int unreadable_pod_lines;

static void count_unreadable_pod(const char *line)
{
    unreadable_pod_lines += strstr(line, UNREADABLE_POD) != NULL;
}

static void a_trial_waits_until_the_pod_can_be_read(void **)
{
    static const int statuses[] = { 429, 503, 504 };
    char why[MESSAGE_MAX];
    stage.on_log = count_unreadable_pod;
    lead(a, "g --revision old");
    pass(10 * S);

    leasehold_testing_put_pod(stage.server, "b", "app=g", true);
    b->pod_status = statuses[0];
    start(b, "g --revision new --label-pod role=leader");
    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++) {
        b->pod_status = statuses[i];
        pass(20 * S);
        EXPECT(works(a) && !rollout_is_ready(b->elector.elections[0], true, why));
        EXPECT(strstr(why, UNREADABLE_POD) && strstr(why, "`leasehold transfer g --to b"));
        EXPECT(strstr(why, "if a webhook for Pods fails, repair that first"));
    }
    EXPECT(unreadable_pod_lines == 1);

    /* An earlier read that has found an unready container is not the reason either. */
    struct rollout earlier = b->elector.rollout;
    rollout_see_others(&earlier, (struct pod_others){ .exist = true }, stage_now_ns(&stage));
    EXPECT(rollout_obstacle(&earlier, &(struct rollout_lock){ .record = stage_record(&stage, a) }, 0) == ROLLOUT_POD_IS_UNREADABLE);

    b->pod_status = 0;
    pass(10 * S);
    EXPECT(works(b));
}

static void a_trial_waits_for_a_leader_that_cannot_hand_over(void **)
{
    char why[MESSAGE_MAX];
    stage_create_lease(&stage, "g");
    stage_patch_lease(&stage, "g", "{\"spec\":{\"holderIdentity\":\"other\",\"leaseDurationSeconds\":60}}");
    start(b, "g --revision new");
    pass(LEASE_MS);
    EXPECT(b->keeper.starts == 0 && !rollout_is_ready(b->elector.elections[0], true, why));
    EXPECT(strstr(why, "other does not use Leasehold"));
}

/* ---- --on-outage=pause ---- */

static void the_frozen_leader_wins_against_a_standby(void **)
{
    lead(a, "g --on-outage pause --liveness-probe" PROBE);
    start(b, "g");
    outage(true);
    pass(LEASE_MS);
    a->program.fails_liveness = true; /* a frozen worker cannot answer */
    pass(4 * LEASE_MS);
    EXPECT_TRACE(a, "PAUSE paused");

    a->program.fails_liveness = false;
    outage(false);
    pass(FAILOVER_MS);
    EXPECT_TRACE(a, "RESUME");
    EXPECT(works(a) && b->keeper.starts == 0);
}

static void a_frozen_worker_is_killed_if_another_has_led(void **)
{
    lead(a, "g --on-outage pause --cleanup c");
    start(b, "g");
    a->is_cut_from_server = true;
    pass(FAILOVER_MS);
    EXPECT(works(b) && a->keeper.cleanups == 0);

    a->is_cut_from_server = false;
    pass(LEASE_MS);
    EXPECT_TRACE(a, "PAUSE paused KILL killed");
    EXPECT(a->keeper.cleanups == 1);
}

static void a_worker_that_drains_is_killed_instead_of_frozen(void **)
{
    lead(a, "g --on-outage pause");
    a->program.stop_ms = 4 * LEASE_MS;
    leasehold_group_resign(a->elector.elections[0], LEASEHOLD_FOREVER);
    pass(AT_ONCE_MS);
    outage(true);
    pass(LEASE_MS - S);
    EXPECT_TRACE(a, "DRAIN STOP killed");
}

static void work_that_has_not_started_is_not_paused(void **)
{
    lead_with_stalled_keeper("g --on-outage pause");
    outage(true);
    pass(LEASE_MS);
    b->is_keeper_stalled = false;
    pass(S);
    outage(false);
    pass(FAILOVER_MS);
    EXPECT_TRACE(b, "START STOP late START started");
}

static void a_worker_that_cannot_be_frozen_starts_again_at_once(void **)
{
    lead(a, "g --on-outage pause");
    a->program.cannot_freeze = true;
    outage(true);
    while (works(a))
        pass(STAGE_STEP_MS);
    outage(false);
    pass(3 * S);
    EXPECT_TRACE(a, "overdue START started");
}

/* ---- --warm ---- */

static void after_a_loss_the_program_prepares_itself_again(void **)
{
    lead(a, "g --warm");
    outage(true);
    pass(FAILOVER_MS);
    EXPECT_TRACE(a, "STOP stopped START");
    EXPECT(a->keeper.process.is_alive && !works(a));

    outage(false);
    pass(FAILOVER_MS);
    EXPECT_TRACE(a, "TURN started");
}

static void a_late_turn_leaves_the_program_prepared(void **)
{
    lead_with_stalled_keeper("g --warm");
    outage(true);
    pass(6 * S);
    b->is_keeper_stalled = false;
    pass(LEASE_MS);
    outage(false);
    pass(FAILOVER_MS);
    EXPECT_TRACE(b, "START TURN late TURN started");
}

static void no_term_begins_while_the_program_of_the_last_one_stops(void **)
{
    b->program.stop_ms = 20 * S;
    lead_with_stalled_keeper("g --warm --stop-timeout 4s");
    pass(6 * S);
    leasehold_group_resign(b->elector.elections[0], 1);
    pass(AT_ONCE_MS);
    b->is_keeper_stalled = false;
    pass(2 * LEASE_MS);
    EXPECT_TRACE(b, "START TURN DRAIN late killed START TURN started");
}

/* ---- --cleanup ---- */

static void the_cleanup_comes_before_the_release(void **)
{
    lead(a, "g --cleanup c");
    start(b, "g");
    a->program.cleanup_ms = 1500;
    copy_terminate(a);
    pass(S);
    EXPECT(a->keeper.cleanups == 1 && !works(b));
    pass(S);
    EXPECT(works(b));
}

static void only_the_start_that_runs_the_job_cleans_up(void **)
{
    a->program = (struct program){ .exits = true, .work_ms = 5 * S };
    start(a, JOB " --cleanup c");
    start(b, JOB " --cleanup c");
    pass(5 * S);
    EXPECT_TRACE(a, "START cleaned START started ended DONE");
    EXPECT(a->keeper.cleanups == 2 && b->keeper.cleanups == 0 && has_exited(b, 0));
}

static void a_job_does_not_start_if_its_lock_is_lost_during_the_first_cleanup(void **)
{
    a->program.cleanup_ms = 1500;
    start(a, JOB " --cleanup c");
    a->is_keeper_stalled = true;
    pass(S);
    take_over(a->elector.elections[0]);
    a->is_keeper_stalled = false;
    pass(LEASE_MS);
    EXPECT_TRACE(a, "START KILL cleaned DONE");
    EXPECT(a->keeper.starts == 0);
}

/* ---- --slots ---- */

static void the_loss_of_either_lock_ends_the_work(void **state)
{
    for (int is_base = 0; is_base < 2; is_base++) {
        lead(a, "g --slots 1 --once");
        take_over(is_base ? a->elector.base_group : a->elector.elections[0]);
        EXPECT(has_exited(a, SUPERVISOR_EXIT_LOST));
        close_stage(state);
        open_stage(state);
    }
}

/* The lease of slot 0 is renewed for longer than that of the base group. Then only the keeper can end the work. */
static void the_keeper_has_the_deadline_of_the_base_group(void **)
{
    lead(a, "g --slots 1 --stop-timeout 4s");
    start(b, "g");
    a->forbidden_lock = "g";
    pass(8 * S);
    EXPECT(works(a));

    a->is_elector_stalled = true;
    for (int ms = 0; ms < FAILOVER_MS && !works(b); ms += STAGE_STEP_MS)
        pass(STAGE_STEP_MS);
    EXPECT(works(b) && !works(a)); /* the stage itself excuses an overlap if the base group is forbidden */
}

static void frozen_work_continues_when_both_locks_are_renewed(void **)
{
    static const char *const locks[] = { "g", "g-0", NULL };
    lead(a, "g --slots 1 --on-outage pause");
    for (size_t i = 0; i < sizeof locks / sizeof *locks; i++) {
        a->forbidden_lock = locks[i];
        outage(!locks[i]);
        pass(FAILOVER_MS);
        EXPECT(a->keeper.state == KEEPER_PAUSED);

        a->forbidden_lock = NULL;
        outage(false);
        pass(FAILOVER_MS);
        EXPECT(works(a) && a->keeper.starts == 1);
    }
}

static void a_plain_copy_takes_the_place_of_slot_0(void **)
{
    lead(a, "g --stop-timeout 4s");
    start(b, "g --slots 2");
    start(c, "g --slots 2");
    pass(FAILOVER_MS);
    EXPECT(works(a) && stage_workers(&stage) == 2);

    copy_kill(a);
    pass(FAILOVER_MS);
    EXPECT(works(b) && works(c));
}

static void slot_0_works_if_the_role_forbids_the_base_group(void **)
{
    a->forbidden_lock = "g";
    lead(a, "g --slots 1");
    EXPECT(a->remarks & ELECTOR_BASE_FORBIDDEN);
}

/* a holds the lock of slot 0, and waits a lease duration for the emptied lock of the base group. */
static void wait_for_base_group(void)
{
    stage_create_lease(&stage, "g");
    stage_patch_lease(&stage, "g", "{\"spec\":{\"leaseDurationSeconds\":15,\"renewTime\":\"2026-01-01T00:00:00.000000Z\"}}");
    start(a, "g --slots 1");
    pass(3 * S);
    EXPECT(leasehold_group_is_leading(a->elector.elections[0]) && !works(a));
}

static void slot_0_is_released_if_a_plain_copy_is_faster(void **)
{
    wait_for_base_group();
    stage_patch_lease(&stage, "g", "{\"spec\":{\"holderIdentity\":\"plain\",\"leaseDurationSeconds\":60}}");
    pass(S);
    EXPECT(stage_record(&stage, a).kind == RECORD_EMPTIED && a->keeper.starts == 0);
}

static void no_work_starts_if_slot_0_is_lost_while_it_waits(void **)
{
    wait_for_base_group();
    take_over(a->elector.elections[0]);
    pass(LEASE_MS - S);
    EXPECT_TRACE(a, "");

    leasehold_testing_let_go(a->elector.elections[0], true);
    pass(FAILOVER_MS);
    EXPECT(works(a));
}

static void slot_0_works_if_the_base_group_is_forbidden_while_it_waits(void **)
{
    wait_for_base_group();
    a->forbidden_lock = "g";
    pass(FAILOVER_MS);
    EXPECT(works(a) && (a->remarks & ELECTOR_BASE_FORBIDDEN));
}

/* ---- --once-every ---- */

static void a_job_runs_once(void **)
{
    a->program = (struct program){ .exits = true, .work_ms = 5 * S, .status = 3 };
    lead(a, JOB);
    pass(5 * S);
    start(b, JOB " --rerun --skipped-status 9");
    EXPECT(has_exited(a, 3) && has_exited(b, 9) && b->keeper.starts == 0);
}

/* Ends just after the job of `a` has exited. Its filter lives for 3.5 s more. */
static void finish_job(int status)
{
    a->program = (struct program){ .exits = true, .work_ms = 4 * S, .descendants_ms = 3500, .status = status };
    lead(a, JOB " --rerun");
    start(b, JOB " --rerun --skipped-status 9");
    while (!a->elector.has_exited)
        pass(STAGE_STEP_MS);
    pass(AT_ONCE_MS);
}

static void an_outage_after_the_exit_of_a_job_loses_no_failure(void **)
{
    finish_job(3);
    outage(true);
    pass(3 * LEASE_MS);
    copy_kill(a);
    outage(false);
    pass(2 * FAILOVER_MS);
    EXPECT(a->elector.job.tick.recorded && has_exited(b, 9) && b->keeper.starts == 0);
}

static void a_handover_after_the_exit_of_a_job_changes_no_result(void **)
{
    finish_job(0);
    leasehold_group_resign(a->elector.elections[0], 0);
    pass(FAILOVER_MS);
    EXPECT(has_exited(a, 0) && has_exited(b, 9) && b->keeper.starts == 0);
    EXPECT(b->elector.job.tick.reason.result == ONCE_EVERY_SUCCEEDED);
}

static void a_forced_start_learns_that_a_finishing_job_holds_the_lock(void **)
{
    a->program = (struct program){ .exits = true, .work_ms = 2 * S, .descendants_ms = 20 * S };
    lead(a, JOB " --stop-timeout 20s --lease-duration 60s --renew-interval 1s");
    pass(2 * S);
    start(b, JOB " --force");
    pass(3 * S);
    EXPECT(b->elector.job.tick.end == ONCE_EVERY_BUSY && b->elector.job.tick.reason.result == ONCE_EVERY_RUNNING);
}

static void a_run_that_is_handed_over_is_repeated(void **)
{
    lead(a, JOB " --rerun");
    start(b, JOB " --rerun");
    leasehold_group_resign(a->elector.elections[0], 0);
    pass(3 * S);
    EXPECT(has_exited(a, SUPERVISOR_EXIT_LOST) && a->keeper.reason == SUPERVISOR_REASON_RESIGNED && works(b));
}

static void a_run_that_an_outage_interrupts_is_repeated(void **)
{
    lead(a, JOB " --rerun");
    outage(true);
    while (works(a))
        pass(STAGE_STEP_MS);
    outage(false);
    pass(FAILOVER_MS);
    EXPECT(has_exited(a, SUPERVISOR_EXIT_LOST));
    lead(b, JOB " --rerun");
}

static void a_higher_priority_does_not_interrupt_the_job(void **)
{
    a->program = (struct program){ .exits = true, .work_ms = 5 * LEASE_MS };
    lead(a, JOB " --rerun");
    start(b, JOB " --rerun --priority 10");
    pass(5 * LEASE_MS);
    EXPECT(has_exited(a, 0) && has_exited(b, 0) && b->keeper.starts == 0);
}

static void a_short_interval_outlasts_the_lease_of_a_dead_machine(void **)
{
    lead(a, "g --once-every 20s");
    pass(20 * S);
    copy_kill(a);
    lead(b, "g --once-every 20s");
}

static void a_start_gives_up_after_half_of_the_interval(void **)
{
    outage(true);
    start(a, "g --once-every 20s");
    pass(8 * S);
    EXPECT(a->runs);
    pass(2 * S);
    EXPECT(has_exited(a, SUPERVISOR_EXIT_LOST));
}

#define STORY(name) cmocka_unit_test_setup_teardown(name, open_stage, close_stage)

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORY(the_lease_is_kept_while_the_worker_drains),
        STORY(a_standby_exits_at_once),
        STORY(a_resignation_has_the_drain_timeout),
        STORY(work_begins_again_after_an_outage),
        STORY(a_takeover_kills_the_worker),
        STORY(a_standstill_kills_the_worker),
        STORY(the_lease_is_kept_for_descendants),
        STORY(a_late_start_is_repeated_after_a_renewal),
        STORY(a_term_is_lost_before_its_work_has_started),
        STORY(a_keeper_that_stays_stopped_is_given_up),
        STORY(a_survivor_keeps_its_lease_after_an_outage),
        STORY(a_survivor_keeps_its_lease_after_term_and_an_outage),
        STORY(the_log_reports_when_a_survivor_loses_its_lease),
        STORY(the_next_worker_is_no_survivor),
        STORY(a_worker_that_hangs_gives_way),
        STORY(a_failed_probe_ends_the_run),
        STORY(only_a_ready_worker_has_the_label),
        STORY(a_worker_that_fails_its_check_proves_no_revision),
        STORY(a_trial_waits_until_the_pod_can_be_read),
        STORY(the_frozen_leader_wins_against_a_standby),
        STORY(a_frozen_worker_is_killed_if_another_has_led),
        STORY(work_that_has_not_started_is_not_paused),
        STORY(a_worker_that_cannot_be_frozen_starts_again_at_once),
        STORY(after_a_loss_the_program_prepares_itself_again),
        STORY(a_late_turn_leaves_the_program_prepared),
        STORY(no_term_begins_while_the_program_of_the_last_one_stops),
        STORY(the_cleanup_comes_before_the_release),
        STORY(only_the_start_that_runs_the_job_cleans_up),
        STORY(the_loss_of_either_lock_ends_the_work),
        STORY(the_keeper_has_the_deadline_of_the_base_group),
        STORY(frozen_work_continues_when_both_locks_are_renewed),
        STORY(a_plain_copy_takes_the_place_of_slot_0),
        STORY(slot_0_works_if_the_role_forbids_the_base_group),
        STORY(a_job_runs_once),
        STORY(an_outage_after_the_exit_of_a_job_loses_no_failure),
        STORY(a_handover_after_the_exit_of_a_job_changes_no_result),
        STORY(a_forced_start_learns_that_a_finishing_job_holds_the_lock),
        STORY(a_run_that_is_handed_over_is_repeated),
        STORY(a_run_that_an_outage_interrupts_is_repeated),
        STORY(a_higher_priority_does_not_interrupt_the_job),
        STORY(a_short_interval_outlasts_the_lease_of_a_dead_machine),
        STORY(a_start_gives_up_after_half_of_the_interval),
        STORY(a_takeover_kills_a_worker_that_is_stopping_after_a_failure),
        STORY(a_worker_that_is_stopped_while_it_starts_is_not_probed),
        STORY(a_standstill_does_not_disturb_a_standby),
        STORY(a_worker_that_drains_is_killed_instead_of_frozen),
        STORY(a_job_does_not_start_if_its_lock_is_lost_during_the_first_cleanup),
        STORY(slot_0_is_released_if_a_plain_copy_is_faster),
        STORY(no_work_starts_if_slot_0_is_lost_while_it_waits),
        STORY(slot_0_works_if_the_base_group_is_forbidden_while_it_waits),
        STORY(a_trial_waits_for_a_leader_that_cannot_hand_over),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
