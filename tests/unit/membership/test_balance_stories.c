/* Stories of a few Pods, each from the view of one process in virtual time. A story says what the process sees of the locks, and checks
 * when it campaigns or asks. Each shows why one rule of the plan exists. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/time.h"
#include "membership/balance.h"

#define RETRY (2 * NS_PER_S)
#define TURN (2 * RETRY)
#define FIRST_DOUBT (32 * NS_PER_S)
#define LAST_RESORT (32 * NS_PER_S)
#define REQUEST (10 * NS_PER_MS)
#define DAY (86400 * NS_PER_S)

enum { PODS_MAX = 4, GROUPS_MAX = 6 };
enum policy { EVEN = 0, ONE = 1 }; /* values of at_most */

static const char *const pod_names[PODS_MAX] = { "a", "b", "c", "d" };
static const char *const group_names[GROUPS_MAX] = { "g-0", "g-1", "g-2", "g-3", "g-4", "g-5" };

struct view {
    const char *me;
    int64_t now;
    struct balance balance;
    struct balance_member members[PODS_MAX];
    struct balance_group groups[GROUPS_MAX];
    size_t member_count, group_count;
};

/* ---- the fixture ---- */

static void step(struct view *v)
{
    balance_step(&v->balance, v->now, v->me, v->members, v->member_count, v->groups, v->group_count);
}

/* Steps only when the plan has asked for it, as the balancer does. */
static void pass(struct view *v, int64_t duration)
{
    for (int64_t end = v->now + duration; v->now < end; step(v))
        v->now = time_min(v->balance.deadline_ns, end);
}

/* Shows the process all locks. `holders` has a letter for each group: the Pod that leads it, or '-' if it is free. */
static void see(struct view *v, const char *holders)
{
    v->group_count = strlen(holders);
    for (size_t i = 0; i < v->group_count; i++) {
        struct balance_group *g = &v->groups[i];
        g->valid = holders[i] != '-';
        g->holder = g->valid ? pod_names[holders[i] - 'a'] : "";
        g->mine = holders[i] == v->me[0] ? BALANCE_LEADING : BALANCE_IDLE;
    }
    v->now += REQUEST;
    step(v);
}

/* The members are the first `pods` of a, b, c and d. All are ready. */
static void begin(struct view *v, enum policy policy, size_t pods, const char *me)
{
    *v = (struct view){ .me = me, .now = DAY, .member_count = pods };
    balance_init(&v->balance, &(struct balance_settings){ .retry_period_ns = RETRY, .at_most = policy });
    for (size_t i = 0; i < PODS_MAX; i++)
        v->members[i] = (struct balance_member){ .name = pod_names[i], .life = 1, .stage = BALANCE_READY };
    for (size_t i = 0; i < GROUPS_MAX; i++)
        v->groups[i] = (struct balance_group){ .name = group_names[i], .known = true, .in_touch = true, .may_ask = true };
}

/* Counts the free groups for which the process campaigns. */
static int campaigns(const struct view *v)
{
    int count = 0;
    for (size_t i = 0; i < v->group_count; i++)
        count += !v->groups[i].valid && v->groups[i].action == BALANCE_STAND;
    return count;
}

static int requests(const struct view *v)
{
    int count = 0;
    for (size_t i = 0; i < v->group_count; i++)
        count += v->groups[i].asks;
    return count;
}

/* Lets time pass until `count` is above 0, and returns how long that took. */
static int64_t time_until(struct view *v, int (*count)(const struct view *))
{
    int64_t start = v->now;
    while (count(v) == 0) {
        assert_true(v->balance.deadline_ns < start + DAY);
        pass(v, v->balance.deadline_ns - v->now);
    }
    return v->now - start;
}

/* ---- doubt ---- */

/* Pod a matches the selector, but does not campaign. The worker of b exits, and b releases the slot. Returns how long it stays free. */
static int64_t gap_of_a_restart(struct view *v)
{
    see(v, "-");
    int64_t gap = time_until(v, campaigns);
    see(v, "b");
    return gap;
}

static void a_pod_that_missed_its_turn_does_not_delay_the_next_takeover(void **)
{
    struct view v;
    begin(&v, ONE, 2, "b");
    assert_true(gap_of_a_restart(&v) >= TURN);

    pass(&v, 10 * NS_PER_S);
    assert_int_equal(gap_of_a_restart(&v), 0);
}

/* The worker exits once in a second. The pause between two turns of a doubles from 32 s to 68 minutes. */
static void a_pod_that_never_campaigns_delays_takeovers_ever_more_rarely(void **)
{
    static const int pauses_s[] = { 32, 64, 128, 256, 512, 1024, 2048, 4096, 4096 };
    struct view v;
    begin(&v, ONE, 2, "b");
    assert_int_equal(gap_of_a_restart(&v), TURN);

    for (size_t i = 0; i < sizeof pauses_s / sizeof *pauses_s; i++) {
        pass(&v, (pauses_s[i] - 1) * NS_PER_S);
        assert_int_equal(gap_of_a_restart(&v), 0);
        pass(&v, NS_PER_S);
        assert_int_equal(gap_of_a_restart(&v), TURN);
    }
}

/* If a took all free shards, b would ask for them, and their work would start twice. */
static void a_pod_that_leads_only_a_shard_that_failed_elsewhere_keeps_its_share(void **)
{
    struct view v;
    begin(&v, EVEN, 4, "a");
    see(&v, "cadd");

    /* The first shard fails in c and in a, and then runs in b. */
    see(&v, "-add");
    see(&v, "aadd");
    see(&v, "-add");
    see(&v, "badd");

    /* b and c are slow to ask for a shard of d, so a doubts them. Then c and d are scaled away. */
    pass(&v, 3 * TURN);
    v.member_count = 2;
    see(&v, "badd");
    see(&v, "ba--");
    assert_int_equal(campaigns(&v), 1);
}

/* ---- shares and turns ---- */

/* Pod b is ready only while it leads. Between the release and its write, it leads nothing. */
static void an_unready_pod_keeps_its_share_during_its_first_handover(void **)
{
    struct view v;
    begin(&v, EVEN, 2, "a");
    v.members[1].stage = BALANCE_RUNNING;
    see(&v, "aacc"); /* c is terminating, so it is no member */
    v.groups[0].asked_by = "b";
    see(&v, "aacc");
    see(&v, "-acc");

    /* c releases its shards just then. One of them is for b, and would have to move again. */
    see(&v, "-a--");
    assert_int_equal(campaigns(&v), 1);
}

/* The new Pod a has asked b for a shard, and c leaves during that handover. a must not get the turn at both. */
static void a_shard_in_a_handover_counts_before_other_free_shards_are_shared(void **)
{
    for (size_t asked = 0; asked < 2; asked++) {
        struct view v;
        begin(&v, EVEN, 2, "b");
        v.groups[asked].asked_by = "a";
        see(&v, asked == 0 ? "bc" : "cb");
        see(&v, "--");
        assert_int_equal(v.groups[asked].action, BALANCE_HOLD);
        assert_int_equal(v.groups[!asked].action, BALANCE_STAND);
    }
}

/* The work fails in a. It is the turn of b, which does not campaign, or has not seen the failure and expects another Pod to go first. */
static void a_failed_shard_waits_only_one_retry_period_for_a_healthy_pod(void **)
{
    struct view healthy, failed;
    begin(&healthy, EVEN, 3, "c");
    see(&healthy, "abc");
    see(&healthy, "-bc");
    assert_int_equal(time_until(&healthy, campaigns), RETRY);

    begin(&failed, EVEN, 3, "a");
    see(&failed, "abc");
    see(&failed, "-bc");
    assert_true(time_until(&failed, campaigns) > TURN);
}

/* ---- moves ---- */

/* The requests of b for the last lock fail, so it does not see that the new Pod c has got that shard from a. The shares are even, and a
 * request of b would stop work for nothing. But a lock that stays out of reach must not end all moves. */
static void a_pod_that_cannot_see_a_lock_waits_before_it_asks_for_a_shard(void **)
{
    struct view v;
    begin(&v, EVEN, 3, "b");
    see(&v, "baaa");
    v.groups[3].in_touch = v.groups[3].may_ask = false;
    step(&v);
    assert_in_range(time_until(&v, requests), LAST_RESORT, LAST_RESORT + 3 * TURN);
}

/* ---- tries ---- */

static size_t chosen_slot(const struct view *v)
{
    assert_int_equal(campaigns(v), 1);
    return v->groups[1].action == BALANCE_STAND;
}

/* The server refuses one Lease for good. Then the leader of the other slot leaves. */
static void a_spare_leaves_a_refused_slot_at_once_for_one_that_is_released(void **)
{
    for (size_t refused = 0; refused < 2; refused++) {
        struct view v;
        begin(&v, ONE, 1, "a");
        see(&v, refused == 0 ? "-d" : "d-");
        pass(&v, REQUEST); /* the first refusal arrives */
        pass(&v, 3 * TURN);
        see(&v, "--");
        assert_int_equal(chosen_slot(&v), !refused);
    }
}

/* A quota keeps Pod a from creating the Lease of its slot. If a avoided that slot for ever, both spares would campaign for the other one.
 */
static void two_spares_take_different_slots_after_a_refusal_has_ended(void **)
{
    struct view a, b;
    begin(&a, ONE, 2, "a");
    see(&a, "--");
    size_t refused = chosen_slot(&a);
    see(&a, refused == 0 ? "-d" : "d-");
    pass(&a, TURN);

    /* The quota is raised. Two Pods of the old version lead both slots, and leave together. */
    see(&a, "cd");
    pass(&a, DAY);
    see(&a, "--");
    begin(&b, ONE, 2, "b");
    see(&b, "--");
    assert_int_not_equal(chosen_slot(&a), chosen_slot(&b));
}

/* A slow webhook takes 5 s to refuse the write for the slot that was read first. The other slot has not been tried, so it comes next. */
static void a_slow_refusal_of_one_slot_does_not_count_against_the_other(void **)
{
    for (size_t refused = 0; refused < 2; refused++) {
        struct view v;
        begin(&v, ONE, 1, "a");
        struct balance_group *other = &v.groups[!refused];
        other->known = other->in_touch = false;
        see(&v, "--");
        assert_int_equal(chosen_slot(&v), refused);

        v.groups[refused].mine = BALANCE_TRYING;
        other->known = other->in_touch = true;
        pass(&v, REQUEST);
        pass(&v, REQUEST); /* the watch of the other slot opens */
        pass(&v, 5 * NS_PER_S);
        see(&v, "--");
        assert_int_equal(chosen_slot(&v), !refused);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pod_that_missed_its_turn_does_not_delay_the_next_takeover),
        cmocka_unit_test(a_pod_that_never_campaigns_delays_takeovers_ever_more_rarely),
        cmocka_unit_test(a_pod_that_leads_only_a_shard_that_failed_elsewhere_keeps_its_share),
        cmocka_unit_test(an_unready_pod_keeps_its_share_during_its_first_handover),
        cmocka_unit_test(a_shard_in_a_handover_counts_before_other_free_shards_are_shared),
        cmocka_unit_test(a_failed_shard_waits_only_one_retry_period_for_a_healthy_pod),
        cmocka_unit_test(a_pod_that_cannot_see_a_lock_waits_before_it_asks_for_a_shard),
        cmocka_unit_test(a_spare_leaves_a_refused_slot_at_once_for_one_that_is_released),
        cmocka_unit_test(two_spares_take_different_slots_after_a_refusal_has_ended),
        cmocka_unit_test(a_slow_refusal_of_one_slot_does_not_count_against_the_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
