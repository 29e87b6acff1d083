/* Which standbys a leader with --outlive keeps as its heirs, and what that means for its worker (../run/stage.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "../run/stage.h"
#include "service/features/heirs_report.h"
#include "service/group.h"

#define OUTLIVE " --outlive 12h --outlive-key-file /unused/here"
#define EXPECT(condition) STAGE_EXPECT(&stage, condition)

enum { S = 1000 };

static struct stage stage;
static struct copy *const a = &stage.copies[0], *const b = &stage.copies[1], *const c = &stage.copies[2], *const d = &stage.copies[3];

static const struct election *election_of(const struct copy *copy)
{
    return &copy->elector.elections[0]->election;
}

static bool is_heir(const struct copy *copy)
{
    return outlive_names(election_record(election_of(a))->mark.heir, election_seat(election_of(copy)));
}

static void start(struct copy *copy, const char *options)
{
    char words[COMMAND_LINE_MAX];
    snprintf(words, sizeof words, "g %s", options);
    copy_start(&stage, copy, (char[]){ (char)('a' + (copy - a)), '\0' }, words);
}

/* a leads. */
static void begin_alone(const char *options, int step_ms, int settle_ms, int write_ms)
{
    stage = (struct stage){ .about = options, .step_ms = step_ms, .write_ms = write_ms };
    stage_open(&stage);
    stage_create_lease(&stage, "g");
    start(a, options);
    while (!fake_keeper_works(&a->keeper)) {
        EXPECT(stage.now_ms < 100 * S + 2 * settle_ms);
        stage_run(&stage, step_ms);
    }
}

/* b and c have had `settle_ms` to become heirs. */
static void add_standbys(const char *options, int settle_ms)
{
    start(b, options);
    start(c, options);
    stage_run(&stage, settle_ms);
}

static void begin(const char *options, int step_ms, int settle_ms)
{
    begin_alone(options, step_ms, settle_ms, 0);
    add_standbys(options, settle_ms);
}

static void begin_fast_failover(int write_ms)
{
    begin_alone("--lease-duration 5s" OUTLIVE, STAGE_STEP_MS, 20 * S, write_ms);
    add_standbys("--lease-duration 5s" OUTLIVE, 20 * S);
}

static bool works_through_outage(int ms)
{
    stage_hang(&stage, true);
    stage_run(&stage, ms);
    stage_hang(&stage, false);
    stage_run(&stage, 10 * S);
    return fake_keeper_works(&a->keeper) && a->keeper.starts == 1;
}

static void expect_lasting_heirs(const char *options, int lease_ms, int step_ms)
{
    begin(options, step_ms, 2 * lease_ms);
    for (int ms = 0; ms < lease_ms; ms += step_ms) {
        EXPECT(is_heir(b) && is_heir(c));
        stage_run(&stage, step_ms);
    }
    stage_close(&stage);
}

static void healthy_heirs_stay_with_each_lease(void **)
{
    static const int leases_s[] = { 2, 3, 5, 15, 60, 72, 73, 137, 600, 3600 };
    char options[COMMAND_LINE_MAX];
    for (size_t i = 0; i < sizeof leases_s / sizeof *leases_s; i++) {
        snprintf(options, sizeof options, "--lease-duration %ds" OUTLIVE, leases_s[i]);
        expect_lasting_heirs(options, leases_s[i] * S, leases_s[i] < 60 ? 20 : 500);
    }
}

/* From the shortest lease to the longest, with early and late deadlines, and with renewals from very often to just in time. */
static void healthy_heirs_stay_with_each_deadline_and_interval(void **)
{
    static const int leases_s[] = { 2, 15, 137, 43200 }, deadlines_percent[] = { 20, 65 }, intervals_percent[] = { 1, 4, 5, 33, 90 };
    char options[COMMAND_LINE_MAX];
    for (size_t i = 0; i < sizeof leases_s / sizeof *leases_s; i++)
        for (size_t k = 0; k < sizeof deadlines_percent / sizeof *deadlines_percent; k++)
            for (size_t n = 0; n < sizeof intervals_percent / sizeof *intervals_percent; n++) {
                int deadline_ms = leases_s[i] * S / 100 * deadlines_percent[k];
                snprintf(options, sizeof options, "--lease-duration %ds --renew-deadline %dms --renew-interval %dms" OUTLIVE, leases_s[i],
                         deadline_ms, deadline_ms / 100 * intervals_percent[n]);
                expect_lasting_heirs(options, leases_s[i] * S, deadline_ms / 100);
            }
}

static void fast_failover_has_heirs_while_writes_are_slow(void **)
{
    for (int write_ms = 500; write_ms <= 5 * S; write_ms += 500) {
        begin_fast_failover(write_ms);
        EXPECT(is_heir(b) && is_heir(c));
        EXPECT(works_through_outage(60 * S));
        stage_close(&stage);
    }
}

/* Up to writes of three sevenths of the deadline, or three quarters of what the interval leaves of it. */
static void slow_writes_leave_heirs_with_each_deadline_and_interval(void **)
{
    static const int leases_s[] = { 2, 5, 15, 137, 43200 }, deadlines_percent[] = { 20, 65 }, intervals_percent[] = { 1, 4, 10, 33, 90 };
    char options[COMMAND_LINE_MAX];
    for (size_t i = 0; i < sizeof leases_s / sizeof *leases_s; i++)
        for (size_t k = 0; k < sizeof deadlines_percent / sizeof *deadlines_percent; k++)
            for (size_t n = 0; n < sizeof intervals_percent / sizeof *intervals_percent; n++)
                for (int thirds = 1; thirds <= 3; thirds++) {
                    int slowest_percent = (int)time_min((100 - intervals_percent[n]) * 3 / 4, 300 / 7) - 1;
                    int deadline_ms = leases_s[i] * S / 100 * deadlines_percent[k], percent_ms = deadline_ms / 100;
                    snprintf(options, sizeof options, "--lease-duration %ds --renew-deadline %dms --renew-interval %dms" OUTLIVE,
                             leases_s[i], deadline_ms, percent_ms * intervals_percent[n]);
                    begin_alone(options, percent_ms, leases_s[i] * S, 0);
                    stage.write_ms = percent_ms * (slowest_percent * thirds / 3);
                    add_standbys(options, 3 * deadline_ms);
                    EXPECT(is_heir(b) && is_heir(c));
                    stage_close(&stage);
                }
}

/* Its old promise must not count again whenever the leader withholds its answers. */
static void an_heir_that_gets_no_answers_stays_away_while_writes_are_slow(void **)
{
    begin_fast_failover(4 * S);
    b->is_deaf_to_peers = c->is_deaf_to_peers = true;
    stage_run(&stage, 20 * S);
    for (int s = 0; s < 60; s++) {
        EXPECT(!is_heir(b) && !is_heir(c));
        stage_run(&stage, S);
    }
    stage_close(&stage);
}

/* The standbys start one after the other, so that they send at different times. */
static void start_standbys(int count, const char *options)
{
    for (struct copy *copy = b; copy < b + count; copy++) {
        start(copy, options);
        stage_run(&stage, STAGE_STEP_MS);
    }
}

/* The leader reads each promise more than three renewals after it has asked for it. */
static void expect_heirs_from_late_promises(int standbys)
{
    stage.holds_datagrams = true;
    start_standbys(standbys, "--lease-duration 5s" OUTLIVE);
    stage_run(&stage, S);
    for (int reads = 0; !election_record(election_of(a))->mark.heir[1]; reads++) {
        EXPECT(reads < 5);
        stage.holds_datagrams = false;
        stage_run(&stage, STAGE_STEP_MS);
        stage.holds_datagrams = true;
        stage_run(&stage, 3 * S);
    }
}

static void a_leader_that_reads_promises_late_gets_heirs(void **)
{
    for (int standbys = 2; standbys < STAGE_COPIES_MAX; standbys++) {
        begin_alone("--lease-duration 5s" OUTLIVE, STAGE_STEP_MS, 20 * S, 0);
        expect_heirs_from_late_promises(standbys);
        stage_close(&stage);
    }
}

static void a_leader_that_reads_promises_late_forgets_dead_standbys(void **)
{
    begin_alone("--lease-duration 5s" OUTLIVE, STAGE_STEP_MS, 20 * S, 0);
    start_standbys(HEIRS_KNOWN_MAX, "--lease-duration 5s" OUTLIVE);
    stage_run(&stage, 5 * S);
    for (struct copy *copy = b; copy < b + HEIRS_KNOWN_MAX; copy++)
        copy_kill(copy);
    stage_run(&stage, 5 * S);

    expect_heirs_from_late_promises(2);
    EXPECT(is_heir(b) && is_heir(c));
    stage_close(&stage);
}

/* A throttled leader neither renews nor reads, and has few chances to ask for a second promise. */
static void a_leader_that_reads_promises_late_needs_only_one(void **)
{
    begin_alone("--lease-duration 5s" OUTLIVE, STAGE_STEP_MS, 20 * S, 0);
    start_standbys(2, "--lease-duration 5s" OUTLIVE);
    stage_run(&stage, STAGE_STEP_MS);
    const uint64_t *wanted = election_wanted_heirs(election_of(a));
    EXPECT(!wanted[1]); /* the first promise of c is still on its way */

    stage.holds_datagrams = true;
    stage_hang(&stage, true);
    stage_run(&stage, 2 * S);
    stage.holds_datagrams = false;
    stage_run(&stage, STAGE_STEP_MS);

    EXPECT(wanted[0] && wanted[1]);
    stage_close(&stage);
}

/* The leader cannot remember all of them, and only d can replace b. */
static void a_dead_heir_is_replaced_among_many_useless_standbys(void **)
{
    for (int are_deaf = 0; are_deaf < 2; are_deaf++) {
        begin("--lease-duration 15s" OUTLIVE, STAGE_STEP_MS, 10 * S);
        for (struct copy *copy = d; copy < a + STAGE_COPIES_MAX; copy++) {
            start(copy, "--lease-duration 15s" OUTLIVE);
            stage_run(&stage, 3 * S);
            copy->is_deaf_to_peers = copy != d && are_deaf;
            copy->is_cut_from_server = copy != d && !are_deaf;
        }
        stage_run(&stage, 30 * S);
        EXPECT(is_heir(b) && is_heir(c));

        copy_kill(b);
        stage_run(&stage, 10 * S);
        EXPECT(is_heir(c) && is_heir(d));
        EXPECT(works_through_outage(60 * S));
        stage_close(&stage);
    }
}

static void a_dead_heir_is_replaced_as_soon_with_a_long_lease(void **)
{
    begin("--lease-duration 137s" OUTLIVE, STAGE_STEP_MS, 30 * S);
    start(d, "--lease-duration 137s" OUTLIVE);
    stage_run(&stage, 30 * S);
    EXPECT(is_heir(b) && is_heir(c));
    copy_kill(b);
    stage_run(&stage, 10 * S);
    EXPECT(is_heir(c) && is_heir(d));
    stage_close(&stage);
}

static void an_heir_that_gets_no_answers_is_replaced(void **)
{
    begin("--lease-duration 15s" OUTLIVE, STAGE_STEP_MS, 10 * S);
    start(d, "--lease-duration 15s" OUTLIVE);
    b->is_deaf_to_peers = true;
    stage_run(&stage, 10 * S);
    EXPECT(!is_heir(b) && is_heir(c) && is_heir(d));
    EXPECT(works_through_outage(60 * S));
    stage_close(&stage);
}

static void an_heir_that_misses_two_answers_stays(void **)
{
    enum { BETWEEN_MESSAGES_MS = 1250 };
    begin("--lease-duration 15s" OUTLIVE, STAGE_STEP_MS, 10 * S);
    start(d, "--lease-duration 15s" OUTLIVE);
    for (int i = 0; i < 30; i++) {
        b->is_deaf_to_peers = i % 3 != 0;
        stage_run(&stage, BETWEEN_MESSAGES_MS);
        EXPECT(is_heir(b));
    }
    stage_close(&stage);
}

static void an_heir_that_cannot_reach_the_server_is_replaced(void **)
{
    begin("--lease-duration 15s" OUTLIVE, STAGE_STEP_MS, 10 * S);
    start(d, "--lease-duration 15s" OUTLIVE);
    b->is_cut_from_server = true;
    stage_run(&stage, 15 * S);
    EXPECT(is_heir(b));
    stage_run(&stage, 8 * S);
    EXPECT(!is_heir(b) && is_heir(c) && is_heir(d));
    stage_close(&stage);
}

static bool works_through_a_hang_of_5_s(const char *options, bool standby_dies)
{
    begin(options, STAGE_STEP_MS, 10 * S);
    if (standby_dies)
        copy_kill(b);
    bool works = works_through_outage(5 * S);
    stage_run(&stage, 20 * S);
    EXPECT(stage_workers(&stage) == 1);
    stage_close(&stage);
    return works;
}

/* docs/outlive.md, "The price". */
static void fast_failover_needs_both_heirs_in_a_short_hang(void **)
{
    assert_true(works_through_a_hang_of_5_s("--lease-duration 5s" OUTLIVE, false));
    assert_false(works_through_a_hang_of_5_s("--lease-duration 5s" OUTLIVE, true));
    assert_true(works_through_a_hang_of_5_s("", true));
    assert_true(works_through_a_hang_of_5_s(OUTLIVE, true));
}

/* A rollout switches the option off, and the old leader dies in it. */
static void a_standby_without_the_option_waits_for_the_lease_of_the_newest_record(void **)
{
    for (int has_heirs = 0; has_heirs < 2; has_heirs++) {
        begin("--lease-duration 5s" OUTLIVE, STAGE_STEP_MS, 10 * S);
        start(d, "--lease-duration 5s");
        stage_run(&stage, 5 * S);
        EXPECT(is_heir(b) && is_heir(c));
        copy_kill(b);
        copy_kill(c);
        stage_run(&stage, has_heirs ? 0 : 5 * S);
        copy_kill(a);
        stage_run(&stage, has_heirs ? 60 * S : 6 * S);
        EXPECT(fake_keeper_works(&d->keeper) == !has_heirs);
        stage_close(&stage);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(healthy_heirs_stay_with_each_lease),
        cmocka_unit_test(healthy_heirs_stay_with_each_deadline_and_interval),
        cmocka_unit_test(fast_failover_has_heirs_while_writes_are_slow),
        cmocka_unit_test(slow_writes_leave_heirs_with_each_deadline_and_interval),
        cmocka_unit_test(an_heir_that_gets_no_answers_stays_away_while_writes_are_slow),
        cmocka_unit_test(a_leader_that_reads_promises_late_gets_heirs),
        cmocka_unit_test(a_leader_that_reads_promises_late_forgets_dead_standbys),
        cmocka_unit_test(a_leader_that_reads_promises_late_needs_only_one),
        cmocka_unit_test(a_dead_heir_is_replaced_among_many_useless_standbys),
        cmocka_unit_test(a_dead_heir_is_replaced_as_soon_with_a_long_lease),
        cmocka_unit_test(an_heir_that_gets_no_answers_is_replaced),
        cmocka_unit_test(an_heir_that_misses_two_answers_stays),
        cmocka_unit_test(an_heir_that_cannot_reach_the_server_is_replaced),
        cmocka_unit_test(fast_failover_needs_both_heirs_in_a_short_hang),
        cmocka_unit_test(a_standby_without_the_option_waits_for_the_lease_of_the_newest_record),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
