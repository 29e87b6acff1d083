/* A request names the next leader of a slot, as `leasehold transfer` and the relief do. Played in virtual time (stage.h), with copies of
 * `run` that have no revision, and with services of the library that have `balance=one`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "stage.h"

enum { S = 1000, STEP_MS = 100, CANDIDATES = 5, GROUPS = 2, NONE = -1 };
enum { RETRY_MS = 2 * S, AT_ONCE_MS = S, WAIT_MS = 3 * RETRY_MS, CALM_MS = 20 * S };

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define LIBRARY "the library"
#define SELECTOR " --selector app=g"

static const char *const group_names[GROUPS] = { "g-0", "g-1" };

static struct stage stage;
static struct program_of_library {
    leasehold_service *service; /* NULL: it does not run */
    leasehold_group *groups[GROUPS];
} programs[CANDIDATES];

/* ---- candidates: their names are 0 to 4 ---- */

static void start_program(struct program_of_library *p, const char *name, bool has_selector)
{
    leasehold_options *o = leasehold_options_new();
    leasehold_testing_share(o, stage.server);
    assert_int_equal(leasehold_options_set(o, "balance", "one"), 0);
    assert_int_equal(leasehold_options_set(o, "identity", name), 0);
    assert_int_equal(leasehold_options_set(o, "selector", has_selector ? "app=g" : ""), 0);
    assert_int_equal(leasehold_service_open(&p->service, o), 0);
    for (int g = 0; g < GROUPS; g++)
        assert_int_equal(leasehold_group_open(&p->groups[g], p->service, group_names[g], LEASEHOLD_CANDIDATE, NULL), 0);
    leasehold_options_unref(o);
}

static void crash(int candidate)
{
    struct program_of_library *p = &programs[candidate];
    if (stage.copies[candidate].runs)
        copy_kill(&stage.copies[candidate]);
    p->service = leasehold_service_unref(p->service);
    for (int g = 0; g < GROUPS; g++)
        p->groups[g] = leasehold_group_unref(p->groups[g]);
}

static void pass(int ms)
{
    for (; ms > 0; ms -= STEP_MS) {
        stage_run(&stage, STEP_MS);
        for (struct program_of_library *p = programs; p < programs + CANDIDATES; p++)
            for (const leasehold_event *e; p->service && leasehold_service_next_event(p->service, &e) > 0;)
                if (leasehold_event_kind(e) == LEASEHOLD_EVENT_STOP_WORK)
                    leasehold_group_work_stopped(leasehold_event_group(e), leasehold_event_term(e));
    }
}

static void start_all(const char *words)
{
    for (int i = 0; i < CANDIDATES; i++) {
        const char name[] = { (char)('0' + i), '\0' };
        assert_int_equal(leasehold_testing_put_pod(stage.server, name, "app=g", true), 0);
        if (strstr(words, LIBRARY))
            start_program(&programs[i], name, strstr(words, SELECTOR));
        else
            copy_start(&stage, &stage.copies[i], name, words);
        pass(S);
    }
    pass(CALM_MS);
}

static int leader_of(int group)
{
    struct record record = stage_lease_record(&stage, group_names[group]);
    return record.kind == RECORD_HELD ? record.holder[0] - '0' : NONE;
}

/* Returns the standby with this place among the standbys. */
static int standby(int place)
{
    int candidate = NONE;
    while (place >= 0) {
        candidate++;
        place -= candidate != leader_of(0) && candidate != leader_of(1);
    }
    return candidate;
}

static void transfer(int group, int to)
{
    stage_request_handover(&stage, group_names[group], (const char[]){ (char)('0' + to), '\0' });
}

static int open_stage(void **)
{
    stage = (struct stage){ .step_ms = STEP_MS };
    stage_open(&stage);
    return 0;
}

static int close_stage(void **)
{
    for (int i = 0; i < CANDIDATES; i++)
        crash(i);
    stage_close(&stage);
    return 0;
}

/* ---- the tests ---- */

static void the_named_standby_gets_the_group(void **state)
{
    start_all(*state);
    for (int round = 0; round < 12; round++) {
        int group = round % GROUPS, to = standby(round % 3), other = leader_of(1 - group);
        transfer(group, to);
        pass(AT_ONCE_MS);
        EXPECT(leader_of(group) == to);
        pass(round % 4 ? CALM_MS : 4 * S); /* a former leader would still hold back after the short pause */
        EXPECT(leader_of(group) == to && leader_of(1 - group) == other);
    }
}

static void expect_another_standby(int group, int named)
{
    int former = leader_of(group);
    transfer(group, named);
    pass(WAIT_MS + AT_ONCE_MS);
    EXPECT(leader_of(group) != NONE && leader_of(group) != named && leader_of(group) != former);
    pass(CALM_MS);
}

static void another_standby_replaces_a_dead_or_busy_one(void **state)
{
    start_all(*state);
    expect_another_standby(0, leader_of(1));
    expect_another_standby(1, leader_of(0));

    int dead = standby(0);
    crash(dead);
    assert_int_equal(leasehold_testing_delete_pod(stage.server, (const char[]){ (char)('0' + dead), '\0' }), 0);
    expect_another_standby(0, dead);
    expect_another_standby(1, dead);
}

static void the_former_leader_returns_if_no_standby_lives(void **state)
{
    start_all(*state);
    int former = leader_of(1), named = standby(0);
    for (int place = 0; place < CANDIDATES - GROUPS; place++)
        crash(standby(place));
    transfer(1, named);
    pass(2 * WAIT_MS + AT_ONCE_MS);
    EXPECT(leader_of(1) == former);
}

/* The request stays in the lock for as long as no candidate acquires it. */
static void a_named_standby_that_cannot_write_the_lock_leads_another_group(void **state)
{
    start_all(*state);
    int named = standby(0), first = leader_of(0), second = leader_of(1);
    crash(standby(1));
    crash(standby(2));
    stage.copies[named].forbidden_writes = group_names[1];
    transfer(1, named);
    pass(AT_ONCE_MS);
    crash(second);
    copy_terminate(&stage.copies[first]);
    pass(CALM_MS);
    EXPECT(leader_of(0) == named && leader_of(1) == NONE);
}

/* Which of two free groups a standby tries first depends on their names, so both take each part. */
static void a_kept_group_delays_no_other(void **state)
{
    for (int kept = 0; kept < GROUPS; kept++) {
        close_stage(NULL);
        open_stage(NULL);
        start_all(*state);
        int former = leader_of(kept), other = leader_of(1 - kept), named = standby(0), idle = standby(1);
        crash(standby(2));
        crash(named);
        transfer(kept, named);
        pass(S);
        stage.copies[former].is_elector_stalled = true;
        copy_terminate(&stage.copies[other]);
        pass(AT_ONCE_MS);
        EXPECT(leader_of(1 - kept) == idle && leader_of(kept) == NONE);
    }
}

static void another_free_group_does_not_bring_the_former_leader_back(void **state)
{
    for (int kept = 0; kept < GROUPS; kept++) {
        close_stage(NULL);
        open_stage(NULL);
        start_all(*state);
        int former = leader_of(kept), other = leader_of(1 - kept), named = standby(0);
        crash(named);
        transfer(kept, named);
        pass(S);
        stage.copies[former].forbidden_writes = group_names[1 - kept]; /* so it loses the race */
        copy_terminate(&stage.copies[other]);
        pass(WAIT_MS - 2 * S);
        EXPECT(leader_of(1 - kept) != NONE && leader_of(kept) == NONE);
    }
}

static void a_release_without_a_request_makes_no_standby_wait(void **state)
{
    start_all(*state);
    int to = standby(0);
    transfer(1, to);
    pass(S);
    copy_terminate(&stage.copies[to]); /* before its first renewal has removed the request */
    pass(AT_ONCE_MS);
    EXPECT(leader_of(1) != NONE && leader_of(1) != to);
}

#define CASE(name, text) cmocka_unit_test_prestate_setup_teardown(name, open_stage, close_stage, (char[]){ text })
#define FOR_RUN(name) CASE(name, "g --slots 2"), CASE(name, "--one-of g-0,g-1")
#define FOR_ALL(name) FOR_RUN(name), CASE(name, "g --slots 2" SELECTOR), CASE(name, LIBRARY), CASE(name, LIBRARY SELECTOR)

int main(void)
{
    const struct CMUnitTest tests[] = {
        FOR_ALL(the_named_standby_gets_the_group),
        FOR_ALL(another_standby_replaces_a_dead_or_busy_one),
        FOR_ALL(the_former_leader_returns_if_no_standby_lives),
        FOR_RUN(a_named_standby_that_cannot_write_the_lock_leads_another_group),
        FOR_RUN(a_kept_group_delays_no_other),
        FOR_RUN(another_free_group_does_not_bring_the_former_leader_back),
        FOR_RUN(a_release_without_a_request_makes_no_standby_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
