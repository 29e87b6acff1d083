/* A simulated watch may begin with an old state of the lock. With --rollouts it must then send the newer ones, as a server does. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "sim/core.h"

#define LEASE (18000 * SIM_S) /* the leader renews each hour, so the lock stands still while the watches open */

enum { OPENINGS = 200 };

struct seen {
    uint64_t first, last; /* versions, since the watch has opened */
};

static void note_and_arrive(struct world *w, uint32_t parcel)
{
    struct seen *seen = w->user;
    const struct election_event *event = &w->parcel[parcel].event;
    if (w->parcel[parcel].call == NO_SLOT && event->kind == ELECTION_WATCHED) {
        seen->last = event->version.resource_version;
        seen->first = seen->first ? seen->first : seen->last;
    }
    driver_core.arrive(w, parcel);
}

static void a_watch_that_begins_with_an_old_state_catches_up(void **)
{
    struct seen seen = {};
    struct driver driver = driver_core;
    struct setup setup = world_setup(DEPTH_CORE, LEASE, LEASE / 5 * 3, 2 * SIM_S);
    struct world *w = calloc(1, sizeof *w);
    assert_non_null(w);
    world_begin(w, 1, &setup);
    int process = process_begin(w, 0, "a", 1, ELECTOR_OURS);
    assert_int_equal(world_play(w, LEASE / 5 * 4 + 60 * SIM_S), 0);

    driver.arrive = note_and_arrive;
    w->driver = &driver;
    w->user = &seen;
    w->menu.has[MENU_WATCH] = w->menu.rollouts = true;
    uint64_t newest = w->history[w->history_count - 1].version.resource_version;
    int old_beginnings = 0;
    for (int i = 0; i < OPENINGS; i++) {
        seen = (struct seen){};
        core_watch_break(w, process, 0);
        assert_int_equal(world_play(w, w->now + 10 * SIM_S), 0);
        assert_int_equal(seen.last, newest);
        old_beginnings += seen.first < newest;
    }
    assert_true(old_beginnings > 0);
    world_end(w);
    free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(a_watch_that_begins_with_an_old_state_catches_up) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
