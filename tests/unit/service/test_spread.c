/* With --outlive, the log, the metrics and the lock report it if the loss of one machine would cost the long lease (pods.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "fake/testing/host.h"
#include "pods.h"
#include "service/group.h"
#include "service/metrics.h"
#include "wire/note.h"

enum { S = 1000, FAILOVER_MS = 21 * S, QUIET_MS = 60 * S };

static struct pods p;
static struct version v;
static int warnings, all_clears;

static void count(const char *line)
{
    warnings += strstr(line, "run on one machine: if it is lost, no worker runs for 61m") && strstr(line, "deleting the Pod of an heir");
    all_clears += strstr(line, "no longer costs the long lease") != NULL;
}

static struct pod *add_on(uint64_t machine)
{
    struct pod *pod = p.all;
    while (pod->version)
        pod++;
    pods_add(&p, &v, 1);
    pod->machine = machine;
    return pod;
}

/* The first Pod leads. */
static void begin(const uint64_t *machines, int pod_count)
{
    p = (struct pods){ .group_count = 1, .outlives = true, .on_log = count };
    v = (struct version){};
    warnings = all_clears = 0;
    pods_open(&p);
    add_on(machines[0]);
    pods_run(&p, FAILOVER_MS);
    for (int i = 1; i < pod_count; i++)
        add_on(machines[i]);
    pods_run(&p, 10 * S);
}

/* Returns what the metric and the note in the lock say. They must agree. */
static bool is_reported(void)
{
    const leasehold_group *g = pods_leader(&p)->works_for;
    struct metrics_row row = {};
    group_fill_metrics(g, &row);

    struct place place = server_place(g);
    struct world *w = host_enter(p.server);
    json_t *note = note_read(place.dialect, server_lock(w, &place), g->name, HEIR_ADDRESS_NOTE);
    EXPECT(&p, heir_read_leader(place.dialect, server_lock(w, &place), g->name).is_on_one_machine == row.is_on_one_machine);
    EXPECT(&p, json_object_size(note) == 3U + row.is_on_one_machine); /* renewals of a healthy group have no field for it */
    json_decref(note);
    host_leave(w);
    return row.is_on_one_machine;
}

static void a_report_means_that_the_loss_of_the_machine_costs_the_long_lease(void **)
{
    static const struct {
        uint64_t machines[4];
        int pod_count;
        bool is_at_risk;
    } cases[] = {
        { { 1 }, 1, false },       { { 1, 1 }, 2, true },     { { 1, 2 }, 2, false },       { { 1, 1, 1 }, 3, true },
        { { 1, 1, 2 }, 3, false }, { { 1, 2, 2 }, 3, false }, { { 1, 1, 1, 2 }, 4, false }, { { 1, 1, 1, 1 }, 4, true },
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        begin(cases[i].machines, cases[i].pod_count);
        pods_run(&p, QUIET_MS);
        EXPECT(&p, is_reported() == cases[i].is_at_risk);
        EXPECT(&p, warnings == cases[i].is_at_risk);

        for (struct pod *pod = p.all; pod < p.all + PODS_MAX; pod++)
            if (pod->version && pod->machine == 1)
                pods_lose(&p, pod);
        add_on(3);
        pods_run(&p, 2 * FAILOVER_MS);
        EXPECT(&p, pods_working(&p, &v) == !cases[i].is_at_risk);
        pods_close(&p);
    }
}

static void a_drain_is_reported_until_an_heir_has_moved(void **)
{
    begin((const uint64_t[]){ 1, 1, 2 }, 3);
    pods_delete(&p.all[2]);
    add_on(1);
    pods_run(&p, QUIET_MS - S);
    EXPECT(&p, is_reported() && warnings == 0);
    pods_run(&p, QUIET_MS + 10 * S);
    EXPECT(&p, is_reported() && warnings == 1 && all_clears == 0);

    pods_delete(&p.all[1]);
    add_on(2);
    pods_run(&p, 10 * S);
    EXPECT(&p, !is_reported() && warnings == 1 && all_clears == 1);
    pods_close(&p);
}

/* Each replacement on the other machine needs 40 s to start. */
static void a_rollout_is_not_logged(void **)
{
    begin((const uint64_t[]){ 1, 1, 2 }, 3);
    struct pod *elsewhere = &p.all[2];
    for (int i = 0; i < 2; i++) {
        pods_delete(elsewhere);
        pods_run(&p, 40 * S);
        elsewhere = add_on(2);
        pods_run(&p, 10 * S);
    }
    EXPECT(&p, !is_reported() && warnings + all_clears == 0);
    pods_close(&p);
}

static void a_machine_that_is_not_known_is_not_reported(void **)
{
    for (uint64_t of_leader = 0; of_leader < 2; of_leader++) {
        begin((const uint64_t[]){ of_leader, 0, of_leader }, 3);
        EXPECT(&p, !is_reported());
        pods_close(&p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_report_means_that_the_loss_of_the_machine_costs_the_long_lease),
        cmocka_unit_test(a_drain_is_reported_until_an_heir_has_moved),
        cmocka_unit_test(a_rollout_is_not_logged),
        cmocka_unit_test(a_machine_that_is_not_known_is_not_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
