/* `run --unready-if-stranded` in virtual time (stage.h). The lease is 15 s, and the retry period 2 s. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "service/features/rollout.h"
#include "service/group.h"
#include "stage.h"

enum { S = 1000, LEASE_MS = 15 * S, TRIAL_MS = 10 * S, RETRY_MS = 5 * S, LONG_MS = 120 * S, FORBIDDEN = 403 };

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define EARLIER "g --revision r --label-pod role=leader"
#define INJECTED EARLIER " --unready-if-stranded"

static struct stage stage;
static struct copy *const a = &stage.copies[0], *const b = &stage.copies[1];

static int open_stage(void **)
{
    stage = (struct stage){};
    stage_open(&stage);
    assert_int_equal(leasehold_testing_put_pod(stage.server, "a", "app=g", true), 0);
    assert_int_equal(leasehold_testing_put_pod(stage.server, "b", "app=g", true), 0);
    return 0;
}

static int close_stage(void **)
{
    stage_close(&stage);
    return 0;
}

static bool works(const struct copy *copy)
{
    return fake_keeper_works(&copy->keeper);
}

/* Both routes must agree. */
static bool is_ready(const struct copy *copy)
{
    char why[MESSAGE_MAX];
    bool passes = rollout_is_ready(copy->elector.elections[0], true, why);
    EXPECT(passes == rollout_is_ready(copy->elector.elections[0], false, why));
    EXPECT(passes || strstr(why, "no worker runs here"));
    return passes;
}

/* The standby `b` must be ready in each step. */
static void pass(int ms, bool is_a_ready)
{
    for (; ms > 0; ms -= STAGE_STEP_MS) {
        EXPECT(is_ready(a) == is_a_ready && (!b->runs || is_ready(b)));
        stage_run(&stage, STAGE_STEP_MS);
    }
}

static void start(struct copy *copy, const char *words)
{
    copy_start(&stage, copy, copy == a ? "a" : "b", words);
    stage_run(&stage, TRIAL_MS);
}

static void start_both(const char *words)
{
    start(a, words);
    start(b, words);
    EXPECT(works(a) && !works(b));
}

static leasehold_group *group_of(const struct copy *copy)
{
    return copy->elector.elections[copy_group(copy)];
}

static void expect_unready_a_lease_after_the_renewal(void)
{
    int64_t age_ms = (service_now(a->elector.service).boot_ns - election_renewed_at(&group_of(a)->election).boot_ns) / NS_PER_MS;
    pass(LEASE_MS - (int)age_ms - STAGE_STEP_MS, true);
    stage_run(&stage, 2 * STAGE_STEP_MS);
    EXPECT(!works(a));
    pass(LONG_MS, false);
}

static void cut_both(bool is_cut)
{
    a->is_cut_from_server = b->is_cut_from_server = is_cut;
}

static void hand_over(void)
{
    leasehold_group_resign(group_of(a), LEASEHOLD_FOREVER);
    pass(S, true);
    EXPECT(works(b));
}

/* ---- the lock ---- */

static void a_leader_is_unready_until_the_outage_ends(void **state)
{
    start_both(*state);
    cut_both(true);
    expect_unready_a_lease_after_the_renewal();

    cut_both(false);
    for (int ms = 0; ms < 2 * LEASE_MS && !stage_workers(&stage); ms += STAGE_STEP_MS)
        stage_run(&stage, STAGE_STEP_MS);
    EXPECT(works(a));
    pass(LONG_MS, true);
}

static void a_refused_leader_is_ready_once_it_sees_the_next_one(void **state)
{
    start_both(*state);
    a->forbidden_lock = "g";
    a->pod_status = FORBIDDEN;
    expect_unready_a_lease_after_the_renewal();
    EXPECT(works(b));

    a->forbidden_lock = NULL;
    a->pod_status = 0;
    stage_run(&stage, RETRY_MS);
    pass(LONG_MS, true);
}

static void a_leader_stays_ready_in_an_outage(void **state)
{
    start_both(*state);
    cut_both(true);
    pass(LONG_MS, true);
    EXPECT(!works(a));
}

static void a_leader_that_outlives_its_lease_is_ready_while_it_works(void **)
{
    stage_create_lease(&stage, "g");
    a->machine = 1;
    b->machine = 2;
    start_both(INJECTED " --outlive 10m --outlive-key-file /unused --stop-timeout 4s");
    stage_run(&stage, LEASE_MS); /* a new candidate first waits for a lease */
    cut_both(true);
    pass(LONG_MS, true);
    EXPECT(works(a));

    b->is_cut_from_peers = true;
    for (int ms = 0; ms < 10 * LONG_MS && works(a); ms += STAGE_STEP_MS)
        pass(STAGE_STEP_MS, true);
    stage_run(&stage, S);
    pass(LEASE_MS, false);
}

/* ---- the label ---- */

static void a_former_leader_is_unready_while_it_keeps_the_label(void **state)
{
    start_both(*state);
    a->pod_status = b->pod_status = FORBIDDEN;
    hand_over();
    expect_unready_a_lease_after_the_renewal();

    a->pod_status = 0;
    stage_run(&stage, LONG_MS); /* the pause between two tries has grown */
    pass(LEASE_MS, true);
}

static void a_former_leader_is_ready_after_a_handover(void **state)
{
    start_both(*state);
    hand_over();
    cut_both(true);
    stage_run(&stage, LONG_MS);
    EXPECT(is_ready(a) && !is_ready(b));
}

static void a_former_leader_that_never_got_the_label_is_ready(void **state)
{
    a->pod_status = b->pod_status = FORBIDDEN;
    start_both(*state);
    hand_over();
    pass(LONG_MS, true);
}

/* ---- slots ---- */

static void a_leader_that_moves_to_another_slot_is_ready(void **)
{
    start(a, INJECTED " --slots 2 --stop-timeout 4s");
    size_t first = copy_group(a);
    a->forbidden_lock = first ? "g-1" : "g-0";
    stage_run(&stage, 2 * LEASE_MS);
    EXPECT(works(a) && copy_group(a) != first);
    pass(LONG_MS, true);
}

/* The last request for the first slot has added the label, for the second one. */
static void the_removal_of_the_label_counts_for_all_slots(void **)
{
    start(a, INJECTED " --slots 2");
    size_t first = copy_group(a);
    a->pod_status = FORBIDDEN;
    leasehold_group_resign(group_of(a), LEASEHOLD_FOREVER);
    pass(TRIAL_MS, true);
    a->pod_status = 0;
    pass(LONG_MS, true);
    EXPECT(works(a) && copy_group(a) != first);

    leasehold_group_resign(group_of(a), LEASEHOLD_FOREVER);
    pass(LONG_MS, true);
    EXPECT(!works(a));
}

#define CASE(name, text) cmocka_unit_test_prestate_setup_teardown(name, open_stage, close_stage, (char[]){ text })
#define TEST(name) CASE(name, INJECTED)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_leader_is_unready_until_the_outage_ends),
        CASE(a_leader_is_unready_until_the_outage_ends, "g --unready-if-stranded"),
        CASE(a_leader_is_unready_until_the_outage_ends, INJECTED " --slots 1"),
        CASE(a_leader_is_unready_until_the_outage_ends, INJECTED " --lock configmap --lease-duration 15s"),
        CASE(a_leader_is_unready_until_the_outage_ends, INJECTED " --on-outage pause"),
        TEST(a_refused_leader_is_ready_once_it_sees_the_next_one),
        CASE(a_leader_stays_ready_in_an_outage, EARLIER),
        CASE(a_leader_stays_ready_in_an_outage, INJECTED " --warm"),
        TEST(a_leader_that_outlives_its_lease_is_ready_while_it_works),
        TEST(a_former_leader_is_unready_while_it_keeps_the_label),
        TEST(a_former_leader_is_ready_after_a_handover),
        TEST(a_former_leader_that_never_got_the_label_is_ready),
        TEST(a_leader_that_moves_to_another_slot_is_ready),
        TEST(the_removal_of_the_label_counts_for_all_slots),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
