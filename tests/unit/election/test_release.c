/* Which record may be released for processes that have ended, and what other candidates make of the release. */
#include "election/release.h"

#include "fixture.h"

// clang-format off

/* The processes 0xabcd... and 0x1... have ended. */
static const uint64_t ended[] = { UINT64_C(0xabcd000000000000), 0, UINT64_C(0x1000000000000) };

/* Held by process 0xabcd..., in its third election. */
static struct record left(void)
{
    struct record r = stage_marked("a", 15, 0);
    r.transitions = r.mark.transitions = 7;
    r.mark.nonce = UINT64_C(0xabcd000000000002);
    return r;
}

static bool is_due(struct record r)
{
    return release_is_due(&r, ended, sizeof ended / sizeof *ended);
}

static void record_of_a_process_that_has_ended_is_due(void **)
{
    struct record r = left();
    assert_true(is_due(r));
    r.mark.nonce = UINT64_C(0x1000000000000);
    assert_true(is_due(r));
    r.renew_us += 1000000; /* a late write of the same process */
    r.mark.token = 0;      /* the term was not renewed yet */
    assert_true(is_due(r));
}

static void record_of_any_other_process_is_not(void **)
{
    struct record r = left();
    r.mark.nonce ^= 0x10000; /* its successor, with the same name */
    assert_false(is_due(r));
    r.mark.nonce = 1; /* the file has no second nonce, which is not the process 0 */
    assert_false(is_due(r));
    r = left();
    assert_false(release_is_due(&r, ended + 1, 2));
    assert_false(release_is_due(&r, ended, 0));
}

/* An elector without marks leaves ours beside its own record. */
static void record_without_its_own_mark_is_not(void **)
{
    struct record r = left();
    r.mark.names_holder = false; /* another holder */
    assert_false(is_due(r));
    r = left();
    r.transitions++; /* another holder led in between */
    assert_false(is_due(r));
    r = left();
    r.rest = 1; /* a field that we do not write */
    assert_false(is_due(r));
    r = left();
    r.mark = (struct record_mark){};
    assert_false(is_due(r));
}

static void record_that_is_not_held_is_not(void **)
{
    struct record r = left();
    assert_false(is_due(stage_emptied(&r, true)));
    assert_false(is_due(stage_emptied(&r, false)));
    r.mark.released = true;
    assert_false(is_due(r));
    for (enum record_kind kind = RECORD_ABSENT; kind < RECORD_HELD; kind++) {
        r = left();
        r.kind = kind;
        assert_false(is_due(r));
    }
}

/* What is written does not differ from what the process would have written itself. */
static void release_is_that_of_the_election(void **state)
{
    STAGE("a");
    struct record r;
    AT (0) { begins(); watch_stands(); }
    AT (0.01) { reads_absent(); asks_create(); }
    AT (0.02) { acknowledged(10); starts_leading(10); }
    AT (4) { clock_ticks(); asks_write(ELECTION_RENEW, 10); }
    AT (4.01) { acknowledged(11); }
    struct record held = S->write.record;
    AT (5) { closes(); work_stops(); asks_write(ELECTION_RELEASE, 11); }
    release_make(&held, stage_time(S, S->now_s).wall_ns / 1000, 1, &r);
    assert_true(record_equal(&r, &S->write.record));
}

/* Otherwise the others would let it go first again and again, although its work cannot run there. */
static void release_after_a_short_term_has_no_priority(void **)
{
    struct record r, held = left();
    held.mark.priority = 7;
    release_make(&held, held.acquire_us + 14999999, 1, &r);
    assert_int_equal(r.mark.priority, 0);
    release_make(&held, held.acquire_us + 15000000, 1, &r);
    assert_int_equal(r.mark.priority, 7);
    held = r;
    record_released(&r, &held, held.renew_us + 1, 1, 15000, 7); /* a second release */
    assert_int_equal(r.mark.priority, 7);
}

static void stamp_grows_whatever_the_clock_says(void **)
{
    struct record r, held = left();
    release_make(&held, held.renew_us - 5000000, 1, &r);
    assert_int_equal(r.renew_us, held.renew_us + 1);
    release_make(&held, held.renew_us + 1, 1000000, &r); /* whole seconds in a ConfigMap */
    assert_int_equal(r.renew_us, held.renew_us + 1000000);
}

static void standby_acquires_at_once(void **state)
{
    STAGE("b");
    struct record held = left(), r;
    AT (0) { begins(); watch_stands(); }
    AT (0.004) { reads(held, 10); asks_nothing(); wakes_at(15.004); }
    release_make(&held, held.renew_us, 1, &r);
    AT (1) { watch_tells(r, 11); asks_write(ELECTION_ACQUIRE, 11); }
    AT (1.004) { acknowledged(12); starts_leading(12); }
}

/* It knows the record of its predecessor from the local lock, and tries to replace it at the same time. */
static void restarted_candidate_loses_no_lease_by_it(void **state)
{
    STAGE("a");
    struct record held = left(), r;
    election_inherit(&S->e, ended, 3);
    AT (0) { begins(); watch_stands(); }
    AT (0.004) { reads(held, 10); asks_write(ELECTION_ACQUIRE, 10); }
    release_make(&held, held.renew_us, 1, &r);
    AT (0.008) { conflict(); asks_read(); }
    AT (0.012) { reads(r, 11); asks_write(ELECTION_ACQUIRE, 11); }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(record_of_a_process_that_has_ended_is_due),
        cmocka_unit_test(record_of_any_other_process_is_not),
        cmocka_unit_test(record_without_its_own_mark_is_not),
        cmocka_unit_test(record_that_is_not_held_is_not),
        cmocka_unit_test(release_is_that_of_the_election),
        cmocka_unit_test(release_after_a_short_term_has_no_priority),
        cmocka_unit_test(stamp_grows_whatever_the_clock_says),
        cmocka_unit_test(standby_acquires_at_once),
        cmocka_unit_test(restarted_candidate_loses_no_lease_by_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
