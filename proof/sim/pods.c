/* With --rollouts, our processes are the Pods of a Deployment. Its user rolls it out, scales it and drains machines, while the faults of
 * the menu go on. A controller starts and ends Pods, and starts a crashed container again. */
#include "sim/world.h"

#include <stdio.h>

enum { RESTART_CHANCE = 600000, SHORT_GRACE_CHANCE = 250000, NO_GRACE_CHANCE = 100000, OUTAGE_CHANCE = 300000, IMPATIENT_CHANCE = 20000 };
enum { PROCESSES_FOR_CHANGES = SIM_PROCESSES_MAX / 2 };
enum change { CHANGE_ROLL = 0, CHANGE_RECREATE, CHANGE_DRAIN, CHANGE_SCALE, CHANGES };
#define LOOK_EVERY (250 * SIM_MS)
#define GRACE (30 * SIM_S)

/* ---- a Pod ---- */

static bool is_wanted(const struct process *p)
{
    return p->pod == POD_RUNS || p->pod == POD_RESTARTS;
}

static void start(struct world *w)
{
    char name[SIM_NAME_MAX];
    int node = prng_index(&w->random, w->setup.nodes);
    snprintf(name, sizeof name, "pod-%d", w->process_count);
    if (!w->node[node].clocks.suspended)
        process_begin(w, node, name, 1, ELECTOR_OURS);
}

static void on_kill(struct world *w, const struct event *e)
{
    if (w->process[e->who].alive)
        world_fault(w, e->who, "is killed at the end of its grace period", false);
    process_crash(w, e->who, true);
}

static void on_term(struct world *w, const struct event *e)
{
    if (w->process[e->who].alive)
        process_resign(w, e->who, 0, true, 0);
}

static void on_outage(struct world *w, const struct event *)
{
    if (!world_chance(w, MENU_SERVER, OUTAGE_CHANCE))
        return;
    world_fault(w, SIM_NOBODY, "the server restarts", false);
    fault_server(w, SERVER_DOWN, prng_range(&w->random, SIM_S, 20 * SIM_S));
    process_report_hindered(w);
}

static void terminate(struct world *w, int who)
{
    int64_t at = w->now + prng_span(&w->random, SIM_MS, SIM_S), grace = GRACE;
    if (world_chance(w, MENU_CRASH, NO_GRACE_CHANCE))
        grace = 0;
    else if (world_chance(w, MENU_WORK, SHORT_GRACE_CHANCE))
        grace = prng_span(&w->random, 10 * SIM_MS, 5 * SIM_S);

    if (who == world_leader(w, 0))
        world_at(w, w->now + prng_span(&w->random, SIM_MS / 10, 2 * SIM_S), on_outage, SIM_NOBODY, 0, 0);
    w->process[who].pod = POD_ENDS;
    world_at(w, at + grace, on_kill, who, 0, 0);
    world_at_process(w, at, on_term, who, 0, 0);
}

/* The new process waits for the local lock, which the work of the old one holds. */
static void on_restart(struct world *w, const struct event *e)
{
    struct process *p = &w->process[e->who];
    if (p->pod != POD_RESTARTS)
        return;
    if (work_runs(p, 0) || w->node[p->node].clocks.suspended) {
        world_at(w, w->now + LOOK_EVERY, on_restart, e->who, 0, 0);
        return;
    }

    p->pod = POD_ENDS;
    int next = process_begin(w, p->node, p->name, 1, ELECTOR_OURS);
    if (next != SIM_NOBODY)
        w->process[next].is_old = p->is_old;
}

/* Either only the container has ended, or the Pod is lost with its files. */
static void notice_end(struct world *w, int who)
{
    w->process[who].pod = prng_chance(&w->random, RESTART_CHANCE) ? POD_RESTARTS : POD_ENDS;
    world_at(w, w->now + prng_span(&w->random, 100 * SIM_MS, 10 * SIM_S), on_restart, who, 0, 0);
}

/* ---- the controller ---- */

struct census {
    int wanted, old, unready, ending;
    int next; /* the Pod to end next: any one, but an old one first */
};

static bool is_available(const struct world *w, int who)
{
    const struct ledger_entry *l = &w->group[0].judge.ledger[who];
    return l->witness.newest && w->now >= l->began_at + w->pods.min_ready_ns;
}

static struct census count(struct world *w)
{
    struct census c = {};
    for (int i = 0; i < w->process_count; i++) {
        const struct process *p = &w->process[i];
        c.ending += p->pod == POD_ENDS && p->alive;
        if (!is_wanted(p))
            continue;
        c.wanted++;
        c.old += p->is_old;
        c.unready += !p->is_old && !is_available(w, i);
        if ((p->is_old || !c.old) && prng_index(&w->random, c.old ? c.old : c.wanted) == 0)
            c.next = i;
    }
    return c;
}

/* A rolling update has more Pods, and ends an old one when the new ones have read the Lease. Not all Pods have such a probe. */
static void reconcile(struct world *w)
{
    struct census c = count(w);
    w->pods.recreates = w->pods.recreates && c.ending;
    if (w->pods.recreates)
        return;

    if (c.wanted < w->pods.replicas + (c.old < w->pods.surge ? c.old : w->pods.surge))
        start(w);
    else if (c.wanted > w->pods.replicas && (!c.unready || prng_chance(&w->random, IMPATIENT_CHANCE)))
        terminate(w, c.next);
}

static void on_look(struct world *w, const struct event *)
{
    for (int i = 0; i < w->process_count; i++)
        if (w->process[i].pod == POD_RUNS && !w->process[i].alive)
            notice_end(w, i);
    if (w->healing && !w->pods.replicas)
        w->pods.replicas = 1;
    if (prng_index(&w->random, w->pods.slowness) == 0)
        reconcile(w);

    process_report_hindered(w);
    world_report(w, 0, &(struct fact){ .kind = FACT_TIME, .who = SIM_NOBODY });
    world_at(w, w->now + LOOK_EVERY, on_look, SIM_NOBODY, 0, 0);
}

/* ---- its user ---- */

static void change(struct world *w, enum change kind)
{
    static const char *const notes[CHANGES] = { "a rolling update begins", "all Pods are recreated", "a machine is drained",
                                                "the Deployment is scaled" };
    int drained = kind == CHANGE_DRAIN ? prng_index(&w->random, w->setup.nodes) : -1;
    world_fault(w, SIM_NOBODY, notes[kind], false);
    w->pods.recreates = kind == CHANGE_RECREATE;
    w->pods.slowness = (int)prng_span(&w->random, 1, 8);
    w->pods.surge = prng_chance(&w->random, 500000) ? 1 : SIM_NODES_MAX;
    w->pods.min_ready_ns = prng_chance(&w->random, 500000) ? 0 : w->longest_lease_ns / 3;
    if (kind == CHANGE_SCALE || !w->pods.replicas)
        w->pods.replicas = prng_index(&w->random, SIM_NODES_MAX + 1);

    bool ends_all = w->pods.recreates || !w->pods.replicas;
    for (int i = 0; i < w->process_count; i++) {
        struct process *p = &w->process[i];
        p->is_old = p->is_old || kind == CHANGE_ROLL;
        if (is_wanted(p) && (ends_all || p->node == drained))
            terminate(w, i);
    }
}

static void on_change(struct world *w, const struct event *)
{
    if (w->healing || w->process_count > PROCESSES_FOR_CHANGES)
        return;
    if (menu_strikes(&w->menu))
        change(w, (enum change)prng_index(&w->random, CHANGES));
    world_at(w, w->now + prng_range(&w->random, SIM_S, 4 * w->longest_lease_ns), on_change, SIM_NOBODY, 0, 0);
}

void pods_begin(struct world *w)
{
    w->pods = (struct pods){ .replicas = w->setup.nodes, .slowness = 1 };
    w->lock.bare = false; /* the Lease was installed with its label */
    world_at(w, SIM_MS, on_look, SIM_NOBODY, 0, 0);
    world_at(w, prng_range(&w->random, w->longest_lease_ns, 3 * w->longest_lease_ns), on_change, SIM_NOBODY, 0, 0);
}
