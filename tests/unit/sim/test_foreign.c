/* Ours beside client-go's and fabric8's electors on a Lease: who is gone is followed when its lease is over and not before,
 * who resigns at once. Checkers watch all the while. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>

#include "sim/bytes.h"

/* Theirs; ours has the same. */
#define LEASE FOREIGN_LEASE_NS
/* Two jittered periods of retry, and round trips. */
#define SOON (6 * SIM_S)

static void play(struct world *w, int64_t span)
{
    if (world_play(w, w->now + span) < 0)
        fail_msg("%s", w->message);
}

/* client-go empties the record, fabric8 leaves a lease duration of a second. */
static bool released(const struct world *w)
{
    const json_t *spec = json_object_get(bytes_object(w, 0), "spec");
    return json_integer_value(json_object_get(spec, "leaseDurationSeconds")) == 1;
}

static void take_over_from_each_other(enum elector kind)
{
    struct setup setup = world_setup(DEPTH_BYTES, LEASE, 10 * SIM_S, 2 * SIM_S);
    struct world *w = calloc(1, sizeof *w);
    world_begin(w, 5, &setup);
    int ours = process_begin(w, 0, "ours", 1, ELECTOR_OURS);
    play(w, SIM_S);
    int theirs = process_begin(w, 1, "theirs", 1, kind);
    play(w, 20 * SIM_S);
    assert_int_equal(world_leader(w, 0), ours);

    process_crash(w, ours, false);
    play(w, LEASE - 4 * SIM_S);
    assert_int_equal(world_leader(w, 0), SIM_NOBODY);
    play(w, 4 * SIM_S + SOON);
    assert_int_equal(world_leader(w, 0), theirs);

    ours = process_begin(w, 2, "ours again", 1, ELECTOR_OURS);
    play(w, 20 * SIM_S);
    assert_int_equal(world_leader(w, 0), theirs);
    foreign_resign(w, theirs);
    for (int i = 0; i < 3000 && !released(w); i++) /* a renewal may be under way */
        play(w, SIM_MS);
    process_crash(w, theirs, true); /* else it stands again: its rule has it go on under its own name */
    play(w, SOON);
    assert_int_equal(world_leader(w, 0), ours);
    play(w, 20 * SIM_S);
    assert_int_equal(world_leader(w, 0), ours);
    assert_int_equal(w->group[0].judge.counts.excused[LIMIT_OTHER_ELECTOR], 0);
    world_end(w);
    free(w);
}

static void ours_and_client_go_take_over_from_each_other(void **)
{
    take_over_from_each_other(ELECTOR_CLIENT_GO);
}

static void ours_and_fabric8_take_over_from_each_other(void **)
{
    take_over_from_each_other(ELECTOR_FABRIC8);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ours_and_client_go_take_over_from_each_other),
        cmocka_unit_test(ours_and_fabric8_take_over_from_each_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
