/* Each excuse of proof/sim/check_gap.c covers one gap, and a longer or another one still fails. test_check.c has those of late
 * candidates, empty Leases and former heirs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "sim/check.h"

enum { LEADER, HEIR, STANDBY, PROCESSES };

static struct judge judge;
static struct record lock;
static struct record_version version;

static uint64_t nonce_of(int who)
{
    return (uint64_t)(who + 1) << 16;
}

static void tell(int at_s, struct fact f)
{
    f.at = at_s * NS_PER_S;
    judge_fact(&judge, &f);
}

static void happens(int at_s, enum fact_kind kind, int who)
{
    tell(at_s, (struct fact){ .kind = kind, .who = who });
}

static void is_hindered(int who, int from_s, int until_s)
{
    tell(from_s, (struct fact){ .kind = FACT_HINDERED, .who = who, .sent = until_s * NS_PER_S });
}

static void sees(int at_s, int who)
{
    tell(at_s, (struct fact){ .kind = FACT_RECEIVED, .who = who, .sent = at_s * NS_PER_S, .after = &lock, .version = version });
}

static void changes(int at_s, enum fact_kind kind, int who, struct record after)
{
    struct record before = lock;
    lock = after;
    version.resource_version++;
    tell(at_s, (struct fact){ .kind = kind, .who = who, .sent = at_s * NS_PER_S, .before = &before, .after = &lock, .version = version });
}

static void operator_leaves(int at_s, enum record_kind kind)
{
    changes(at_s, FACT_OPERATED, SIM_NOBODY, (struct record){ .kind = kind });
}

/* The leader's record, with its heir. */
static struct record led(int at_s, int short_lease_s)
{
    struct record r = { .kind = RECORD_HELD, .holder = "a", .duration_ms = 3600 * MS_PER_S, .renew_us = at_s * US_PER_S };
    r.mark = (struct record_mark){ .present = true, .names_holder = true, .nonce = nonce_of(LEADER), .duration_ms = r.duration_ms };
    r.mark.heir_lease_ms = short_lease_s * MS_PER_S;
    r.mark.heir[0] = nonce_of(HEIR);
    return r;
}

/* The leader has written at 1 s, and all know it. Clocks are exact and retries take no time, so the usual bound is two leases. */
static void begin_with(int lease_s, int recorded_s, uint64_t author)
{
    memset(&judge, 0, sizeof judge);
    lock = (struct record){ .kind = RECORD_ABSENT };
    version = (struct record_version){ .uid = "one", .resource_version = 10, .author = author };
    for (int who = 0; who < PROCESSES; who++) {
        const char name[] = { (char)('a' + who), '\0' };
        tell(0, (struct fact){ .kind = FACT_PROCESS, .who = who, .identity = name, .lease_ns = lease_s * NS_PER_S });
        tell(0, (struct fact){ .kind = FACT_JOINED, .who = who, .nonce = nonce_of(who) });
    }
    changes(1, FACT_APPLIED, LEADER, led(1, recorded_s));
    for (int who = 0; who < PROCESSES; who++)
        sees(1, who);
}

static void begin_with_a_dead_leader(void)
{
    begin_with(15, 15, RECORD_BY_LEASEHOLD);
    happens(2, FACT_GONE, LEADER);
}

/* There is still no worker. GAP_NONE: this needs no exception. */
static void passes(int at_s, enum gap_exception exception)
{
    happens(at_s, FACT_TIME, SIM_NOBODY);
    if (judge.failed)
        fail_msg("%s", judge.message);
    assert_string_equal(gap_exception_name(judge.gap.excused), gap_exception_name(exception));
}

static void fails(int at_s)
{
    happens(at_s, FACT_TIME, SIM_NOBODY);
    assert_true(judge.failed);
    assert_string_equal(check_name(judge.first), check_name(CHECK_GAP));
}

/* ---- the bound ---- */

static void an_heir_has_two_leases(void **)
{
    begin_with_a_dead_leader();
    passes(31, GAP_NONE);
    fails(32);
}

static void a_release_leaves_one_lease(void **)
{
    begin_with(15, 15, RECORD_BY_LEASEHOLD);
    changes(2, FACT_APPLIED, LEADER, (struct record){ .kind = RECORD_EMPTIED, .mark = { .present = true, .released = true } });
    passes(17, GAP_NONE);
    fails(18);
}

static void the_lease_for_a_slow_server_counts_only_if_it_is_recorded(void **)
{
    begin_with(5, 15, RECORD_BY_LEASEHOLD);
    passes(31, GAP_NONE);
    fails(32);
    begin_with(5, 5, RECORD_BY_LEASEHOLD);
    fails(12);
}

static void an_edit_adds_30_s_to_one_lease(void **)
{
    begin_with_a_dead_leader();
    operator_leaves(6, RECORD_EMPTIED);
    passes(51, GAP_NONE);
    fails(52);
}

/* The standby meets an edit after a fault. Then another candidate leads, and releases. */
static void a_lengthened_wait_for_an_edit_ends_after_15_s_and_a_lease(void **)
{
    begin_with(5, 5, RECORD_BY_LEASEHOLD);
    happens(2, FACT_GONE, HEIR);
    changes(2, FACT_APPLIED, LEADER, (struct record){ .kind = RECORD_EMPTIED, .mark = { .present = true, .released = true } });
    is_hindered(STANDBY, 2, 2);
    operator_leaves(10, RECORD_EMPTIED);
    sees(10, STANDBY);
    changes(11, FACT_APPLIED, LEADER, (struct record){ .kind = RECORD_EMPTIED, .mark = { .present = true, .released = true } });
    happens(11, FACT_GONE, LEADER);
    passes(30, GAP_NONE);
    fails(31);
}

static void a_conflict_on_a_record_without_a_time_begins_the_wait_once(void **)
{
    begin_with(15, 15, RECORD_WITHOUT_TIME);
    happens(2, FACT_GONE, LEADER);
    happens(2, FACT_GONE, STANDBY);
    happens(20, FACT_CONFLICT, HEIR);
    passes(50, GAP_NONE);
    fails(51);
}

/* ---- the exceptions ---- */

static void cut_off_ends_a_lease_after_the_fault(void **)
{
    begin_with_a_dead_leader();
    is_hindered(HEIR, 2, 100);
    passes(145, GAP_CUT_OFF);
    fails(146);
}

static void destroyed_ends_with_a_local_lock(void **)
{
    begin_with_a_dead_leader();
    happens(2, FACT_GONE, HEIR);
    passes(100, GAP_DESTROYED);
    tell(100, (struct fact){ .kind = FACT_SUCCEEDS, .who = STANDBY, .other = HEIR });
    fails(131);
}

static void heir_closes(void)
{
    happens(3, FACT_CLOSES, HEIR);
    happens(4, FACT_CLOSED, HEIR);
    happens(4, FACT_GONE, HEIR);
}

static void unheard_needs_a_fault_while_the_heir_closes(void **)
{
    begin_with_a_dead_leader();
    is_hindered(HEIR, 3, 10);
    heir_closes();
    passes(100, GAP_UNHEARD);

    begin_with_a_dead_leader();
    is_hindered(HEIR, 2, 2);
    heir_closes();
    passes(34, GAP_CUT_OFF);
    fails(35);
}

static void no_authors_does_not_excuse_a_living_heir(void **)
{
    begin_with(15, 15, 0);
    happens(2, FACT_GONE, LEADER);
    heir_closes();
    passes(100, GAP_NO_AUTHORS);

    begin_with(15, 15, 0);
    happens(2, FACT_GONE, LEADER);
    fails(32);
}

static void no_authors_ends_when_a_leader_writes_with_an_author(void **)
{
    begin_with(15, 15, 0);
    version.resource_version++;
    sees(10, HEIR);
    passes(40, GAP_NONE);
    passes(100, GAP_NO_AUTHORS);
    version.author = RECORD_BY_LEASEHOLD;
    changes(100, FACT_APPLIED, LEADER, led(100, 15));
    fails(131);
}

/* The leader writes so often, all see it, and it dies. */
static void leader_renews_and_dies(int at_s, int writes)
{
    for (int i = 0; i < writes; i++) {
        changes(at_s + i, FACT_APPLIED, LEADER, led(at_s + i, 15));
        for (int who = 0; who < PROCESSES; who++)
            sees(at_s + i, who);
    }
    happens(at_s + writes, FACT_GONE, LEADER);
}

static void edited_ends_after_two_writes_of_a_leader(void **)
{
    for (int writes = 1; writes <= 2; writes++) {
        begin_with(15, 15, RECORD_BY_LEASEHOLD);
        is_hindered(LEADER, 2, 7);
        is_hindered(HEIR, 2, 7);
        operator_leaves(6, RECORD_EMPTIED);
        passes(100, GAP_EDITED);
        leader_renews_and_dies(100, writes);
        if (writes == 1)
            passes(200, GAP_EDITED);
        else
            fails(147);
    }
}

static void restored_ends_after_two_writes_of_a_leader(void **)
{
    begin_with(15, 15, RECORD_BY_LEASEHOLD);
    strcpy(version.uid, "two");
    changes(6, FACT_OPERATED, SIM_NOBODY, led(1, 15));
    passes(100, GAP_RESTORED);
    leader_renews_and_dies(100, 2);
    fails(147);
}

static void restored_does_not_excuse_an_evident_backup(void **)
{
    begin_with_a_dead_leader();
    changes(6, FACT_OPERATED, SIM_NOBODY, led(0, 15));
    fails(52);
}

static void no_lease_ends_when_the_lease_is_created(void **)
{
    begin_with_a_dead_leader();
    operator_leaves(6, RECORD_ABSENT);
    passes(100, GAP_NO_LEASE);
    operator_leaves(100, RECORD_EMPTIED);
    passes(145, GAP_NONE);
    fails(146);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_heir_has_two_leases),
        cmocka_unit_test(a_release_leaves_one_lease),
        cmocka_unit_test(the_lease_for_a_slow_server_counts_only_if_it_is_recorded),
        cmocka_unit_test(an_edit_adds_30_s_to_one_lease),
        cmocka_unit_test(a_lengthened_wait_for_an_edit_ends_after_15_s_and_a_lease),
        cmocka_unit_test(a_conflict_on_a_record_without_a_time_begins_the_wait_once),
        cmocka_unit_test(cut_off_ends_a_lease_after_the_fault),
        cmocka_unit_test(destroyed_ends_with_a_local_lock),
        cmocka_unit_test(unheard_needs_a_fault_while_the_heir_closes),
        cmocka_unit_test(no_authors_does_not_excuse_a_living_heir),
        cmocka_unit_test(no_authors_ends_when_a_leader_writes_with_an_author),
        cmocka_unit_test(edited_ends_after_two_writes_of_a_leader),
        cmocka_unit_test(restored_ends_after_two_writes_of_a_leader),
        cmocka_unit_test(restored_does_not_excuse_an_evident_backup),
        cmocka_unit_test(no_lease_ends_when_the_lease_is_created),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
