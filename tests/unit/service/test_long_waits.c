/* With --outlive, no rollout, edit or broken revision costs the long lease (pods.h). The
 * Leases begin without managedFields. SEEDS=N plays more seeds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "pods.h"
#include "service/group.h"

enum { SEEDS = 2, REPLICAS = 3, S = 1000, FAILOVER_MS = 21 * S };

static unsigned seed_count(void)
{
    const char *seeds = getenv("SEEDS");
    return seeds ? (unsigned)strtoul(seeds, NULL, 10) : SEEDS;
}

static void install(struct pods *p, struct version *v)
{
    pods_open(p);
    EXPECT(p, pods_roll(p, v, REPLICAS, 0, 40 * S));
    pods_run(p, v->revision ? 15 * S : 30 * S); /* without a revision, Pods are ready before the first term */
    p->longest_idle_ms = 0;
    pods_hang(p, 20 * S);
    pods_run(p, 10 * S);
    EXPECT(p, p->longest_idle_ms == 0);
}

static void heirs_take_over_after_an_edit(void **)
{
    static const char *const patches[] = {
        "{\"metadata\": {\"labels\": {\"a\": \"b\"}}}",
        "{\"metadata\": {\"managedFields\": [{}]}}",
        "{\"metadata\": {\"annotations\": null}}",
        "{\"metadata\": {\"annotations\": null}, \"spec\": null}",
        "{\"spec\": null}",
        "{\"spec\": {\"holderIdentity\": null}}",
        "{\"spec\": {\"holderIdentity\": \"x\"}}",
        "{\"spec\": {\"leaseDurationSeconds\": 1}}",
        "{\"spec\": {\"leaseTransitions\": 0}}",
        "{\"spec\": {\"renewTime\": \"2001-01-01T00:00:00.000000Z\"}}",
    };
    const unsigned count = sizeof patches / sizeof *patches;
    for (unsigned seed = 0; seed < count * seed_count(); seed++) {
        struct pods p = { .seed = seed, .group_count = 1, .outlives = true };
        struct version v = { .revision = "old" };
        install(&p, &v);

        pods_lose(&p, pods_leader(&p));
        pods_run(&p, seed / count == 1 ? 11 * S : pods_random(&p, 11 * S)); /* heirs withdraw after 10 s */
        pods_patch_lease(&p, patches[seed % count]);
        pods_run(&p, FAILOVER_MS);
        EXPECT(&p, pods_working(&p, &v) == 1);
        pods_close(&p);
    }
}

static void a_broken_revision_costs_a_short_lease(void **)
{
    for (unsigned seed = 0; seed < (FLAWS - 1) * seed_count(); seed++) {
        struct pods p = { .seed = seed, .group_count = 1 + (int)(seed / (FLAWS - 1) % 2), .outlives = true };
        struct version old = { .revision = "old" }, fix = { .revision = "fix" };
        struct version broken = { .revision = "new", .flaw = 1 + seed % (FLAWS - 1), .ready_after_ms = 15 * S, .ends_after_ms = 12 * S };
        install(&p, &old);
        EXPECT(&p, !pods_roll(&p, &broken, REPLICAS, REPLICAS, 55 * S));
        EXPECT(&p, broken.starts == 1);

        /* The leader dies together with all Pods of that revision. */
        pods_lose(&p, pods_leader(&p));
        for (struct pod *pod = p.all; pod < p.all + PODS_MAX; pod++)
            if (pod->version == &broken)
                pods_lose(&p, pod);
        pods_run(&p, FAILOVER_MS);

        EXPECT(&p, pods_roll(&p, &fix, REPLICAS, 1, 60 * S));
        EXPECT(&p, p.longest_idle_ms < FAILOVER_MS);
        pods_close(&p);
    }
}

static void heirs_withdraw_before_their_draining_leader_is_killed(void **)
{
    struct pods p = { .group_count = 1, .outlives = true };
    struct version old = { .stop_ms = 60 * S }, new = {};
    install(&p, &old);
    for (int i = 0; i < REPLICAS; i++)
        pods_delete(&p.all[i]);
    pods_lose(&p, pods_leader(&p));
    pods_run(&p, 5 * S);

    pods_add(&p, &new, 1);
    pods_run(&p, 14 * S);
    EXPECT(&p, new.starts == 0);
    pods_run(&p, FAILOVER_MS - 14 * S);
    EXPECT(&p, new.starts == 1);
    pods_close(&p);
}

static void a_draining_leader_drops_dead_heirs(void **)
{
    struct pods p = { .group_count = 1, .outlives = true };
    struct version v = { .stop_ms = 60 * S };
    install(&p, &v);
    struct pod *leader = pods_leader(&p);
    pods_delete(leader);
    for (int i = 0; i < REPLICAS; i++)
        if (&p.all[i] != leader)
            pods_lose(&p, &p.all[i]);
    pods_run(&p, FAILOVER_MS);
    EXPECT(&p, election_record(&leader->works_for->election)->duration_ms == INT64_C(15) * S);
    pods_close(&p);
}

static void messages_replace_the_note_in_an_outage(void **)
{
    struct pods p = { .group_count = 1, .outlives = true };
    struct version old = {}, new = {};
    install(&p, &old);
    pods_add(&p, &new, 1);
    pods_run(&p, 2500);
    pods_hang(&p, 5 * S);
    for (int i = 0; i < REPLICAS; i++)
        pods_delete(&p.all[i]);
    pods_hang(&p, 12 * S);
    pods_run(&p, FAILOVER_MS - 12 * S);
    EXPECT(&p, new.starts == 1);
    pods_close(&p);
}

static void heirs_that_end_wait_for_a_server_that_restarts(void **)
{
    struct pods p = { .group_count = 1, .outlives = true };
    struct version old = {}, new = {};
    install(&p, &old);
    for (int i = 0; i < REPLICAS; i++)
        pods_delete(&p.all[i]);
    pods_hang(&p, 8 * S);
    pods_run(&p, 2 * S);

    pods_add(&p, &new, 1);
    pods_run(&p, FAILOVER_MS);
    EXPECT(&p, new.starts == 1);
    pods_close(&p);
}

static void a_leader_withdraws_if_its_release_fails(void **)
{
    struct pods p = { .group_count = 1, .outlives = true };
    struct version old = {}, new = {};
    install(&p, &old);
    struct pod *leader = pods_leader(&p);
    for (int i = 0; i < REPLICAS; i++)
        if (&p.all[i] != leader)
            pods_lose(&p, &p.all[i]);
    pods_delete(leader);
    pods_hang(&p, 8 * S);
    pods_run(&p, 2 * S);

    pods_add(&p, &new, 1);
    pods_run(&p, 14 * S);
    EXPECT(&p, new.starts == 0); /* no release has reached the Lease */
    pods_run(&p, FAILOVER_MS - 14 * S);
    EXPECT(&p, new.starts == 1);
    pods_close(&p);
}

static void heirs_that_hold_back_withdraw_and_can_be_named_again(void **)
{
    struct pods p = { .group_count = 1, .outlives = true };
    struct version old = {}, new = {};
    install(&p, &old);
    struct pod *leader = pods_leader(&p);
    pods_lose(&p, leader);
    for (int i = 0; i < REPLICAS; i++)
        if (&p.all[i] != leader)
            leasehold_group_resign(p.all[i].copy->elector.elections[0], 40 * NS_PER_S);
    pods_add(&p, &new, 1);
    pods_run(&p, 10 * S + FAILOVER_MS);
    EXPECT(&p, new.starts == 1);

    pods_run(&p, 20 * S);
    p.longest_idle_ms = 0;
    pods_hang(&p, 40 * S);
    EXPECT(&p, p.longest_idle_ms == 0);
    pods_close(&p);
}

/* The spare Pod is the heir of both groups. It takes the one that is released, and must not keep new Pods from the other. */
static void an_heir_that_is_busy_with_another_group_withdraws(void **)
{
    struct pods p = { .group_count = 2, .outlives = true };
    struct version old = {}, new = {};
    install(&p, &old);
    pods_lose(&p, pods_leader(&p));
    pods_run(&p, 3 * S);
    pods_delete(pods_leader(&p));
    pods_run(&p, 3 * S);
    EXPECT(&p, old.starts == 3);

    pods_add(&p, &new, 1);
    pods_run(&p, 4 * S + FAILOVER_MS); /* heirs withdraw after 10 s */
    EXPECT(&p, pods_working(&p, &old) == 1 && pods_working(&p, &new) == 1);
    pods_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(heirs_take_over_after_an_edit),
        cmocka_unit_test(a_broken_revision_costs_a_short_lease),
        cmocka_unit_test(heirs_withdraw_before_their_draining_leader_is_killed),
        cmocka_unit_test(a_draining_leader_drops_dead_heirs),
        cmocka_unit_test(messages_replace_the_note_in_an_outage),
        cmocka_unit_test(heirs_that_end_wait_for_a_server_that_restarts),
        cmocka_unit_test(a_leader_withdraws_if_its_release_fails),
        cmocka_unit_test(heirs_that_hold_back_withdraw_and_can_be_named_again),
        cmocka_unit_test(an_heir_that_is_busy_with_another_group_withdraws),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
