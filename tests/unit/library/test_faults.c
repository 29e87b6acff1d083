/* Three candidates in threads of their own against a server that fails in every way it knows, for ten seconds: never two lead at
 * once, and when the server is well again somebody does, for good.
 *
 * The faults are the same in each run; LEASEHOLD_TEST_SEED=N gives others. For which part of the time somebody leads depends on the
 * machine, too, and is printed only: test_testing.c judges it on a virtual clock. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "world.h"

enum { CANDIDATES = 3, FAULTS = 32, FAULT_MS = 300, PATIENCE_S = 45 };
#define MS UINT64_C(1000000)

static const char *const faults[] = {
    "{\"action\": \"drop_answer\", \"verb\": \"update\", \"count\": 2}",
    "{\"action\": \"apply_late\", \"verb\": \"update\", \"ms\": 900, \"count\": 2}",
    "{\"action\": \"reset\", \"count\": 4}",
    "{\"action\": \"refuse\", \"code\": 500, \"count\": 4}",
    "{\"action\": \"refuse\", \"code\": 429, \"retry_after_s\": 1, \"count\": 2}",
    "{\"action\": \"delay\", \"ms\": 700, \"count\": 4}",
    "{\"action\": \"delay_answer\", \"ms\": 700, \"count\": 4}",
    "{\"action\": \"hang\", \"count\": 3}",
    "{\"action\": \"compact\"}",
    "{\"action\": \"repeat_watch\", \"events\": 5}",
    "{\"action\": \"step_back\", \"events\": 5}",
    "{\"action\": \"mute_watch\"}",
    "{\"action\": \"restart\"}",
    "{\"action\": \"freeze\", \"ms\": 600}",
};

struct candidate {
    leasehold_service *s;
    leasehold_group *g;
};

/* The number of the term that it leads by now; 0: none. */
static uint64_t term_of(const struct candidate *c)
{
    struct leasehold_term term = { .size = sizeof term };
    return leasehold_group_term(c->g, &term) == 1 ? term.number : 0;
}

/* True when two lead in the same moment: the first one still leads by the same term after the second one was seen to. */
static bool overlap(const struct candidate *c)
{
    for (int i = 0; i < CANDIDATES; i++) {
        uint64_t term = term_of(&c[i]);
        for (int j = 0; term && j < CANDIDATES; j++) {
            if (i != j && leasehold_group_is_leading(c[j].g) && term_of(&c[i]) == term)
                return true;
        }
    }
    return false;
}

static int leader(const struct candidate *c)
{
    for (int i = 0; i < CANDIDATES; i++)
        if (leasehold_group_is_leading(c[i].g))
            return i;
    return -1;
}

/* Until one of them has led for `ms` in one term. */
static void await_leader(const struct candidate *c, uint64_t ms, unsigned seed)
{
    uint64_t begin_ns = world_boot_ns(), since_ns = begin_ns, term = 0;
    int who = -1;
    do {
        if (world_boot_ns() - begin_ns > PATIENCE_S * 1000 * MS)
            fail_msg("nobody leads for %d ms within %d s of a healthy server (seed %u)", (int)ms, PATIENCE_S, seed);
        if (overlap(c))
            fail_msg("two lead at once (seed %u)", seed);
        usleep(1000);
        if (who < 0 || term_of(&c[who]) != term) {
            who = leader(c);
            term = who < 0 ? 0 : term_of(&c[who]);
            since_ns = world_boot_ns();
        }
    } while (term == 0 || world_boot_ns() - since_ns < ms * MS);
}

static void open_candidates(struct world *w, struct candidate *c)
{
    for (int i = 0; i < CANDIDATES; i++) {
        char identity[8];
        snprintf(identity, sizeof identity, "c%d", i);
        leasehold_options *o = world_options(w, identity);
        leasehold_options_set(o, "confirm-stop", "no");
        assert_int_equal(leasehold_service_open(&c[i].s, o), 0);
        leasehold_options_unref(o);
        assert_int_equal(leasehold_group_open(&c[i].g, c[i].s, "g", LEASEHOLD_CANDIDATE, NULL), 0);
        assert_int_equal(leasehold_service_start_thread(c[i].s), 0);
    }
}

static void never_two_and_at_last_one(void **)
{
    struct world *w = world_open();
    struct candidate c[CANDIDATES];
    const char *given = getenv("LEASEHOLD_TEST_SEED");
    const unsigned seed = given ? (unsigned)strtoul(given, NULL, 10) : 1;
    unsigned random = seed, led = 0, samples = 0;
    open_candidates(w, c);
    await_leader(c, 0, seed);
    for (int i = 0; i < FAULTS; i++) {
        random = random * 1103515245 + 12345;
        world_fault(w, faults[random / 65536 % (sizeof faults / sizeof *faults)]);
        int resigns = random / 1024 % 8 == 0 ? leader(c) : -1;
        if (resigns >= 0)
            leasehold_group_resign(c[resigns].g, 0);
        for (uint64_t end_ns = world_boot_ns() + FAULT_MS * MS; world_boot_ns() < end_ns; samples++) {
            if (overlap(c))
                fail_msg("two lead at once (seed %u)", seed);
            led += leader(c) >= 0;
            usleep(200);
        }
    }
    print_message("somebody led in %u of %u moments\n", led, samples);
    world_well(w);
    /* Longer than a term lasts without a renewal: frozen answers and late writes do not take it away again. */
    await_leader(c, 3000, seed);
    for (int i = 0; i < CANDIDATES; i++) {
        leasehold_service_unref(c[i].s);
        leasehold_group_unref(c[i].g);
    }
    world_close(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(never_two_and_at_last_one) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
