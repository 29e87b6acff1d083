/* Draws the faults of a run from its menu, reports them, and ends them again. */
#include "sim/world.h"

enum { COMPACT_CHANCE = 400000, DEAF_CHANCE = 300000, LEADER_CHANCE = 600000, NEW_POD_CHANCE = 500000, REST_CHANCE = 100000 };
enum { SERVER_CLOCK_CHANCE = 300000, ALONE_CHANCE = 700000, UNREACHABLE_CHANCE = 800000, CLONE_CHANCE = 300000 };
enum { SET_LATER_CHANCE = 250000, ISOLATION_MOST_S = 120 };

/* ---- the victim ---- */

static int any_process(struct world *w)
{
    int alive[SIM_PROCESSES_MAX], count = 0;
    for (int i = 0; i < w->process_count; i++)
        if (w->process[i].alive && !w->process[i].doomed)
            alive[count++] = i;
    return count ? alive[prng_index(&w->random, count)] : SIM_NOBODY;
}

/* In most cases a process that leads a group, or whose work still runs, since faults of a standby test little. */
static int victim(struct world *w)
{
    int group = prng_index(&w->random, w->setup.groups);
    if (prng_chance(&w->random, LEADER_CHANCE))
        for (int i = 0; i < w->process_count; i++) {
            const struct process *p = &w->process[i];
            if (p->alive && !p->doomed && (work_runs(p, group) || w->group[group].judge.leads[i]))
                return i;
        }
    return any_process(w);
}

/* Each restart uses a slot for a process. Some slots must stay free for the restarts after the end of all faults. */
static bool few_slots_left(const struct world *w)
{
    return w->process_count > SIM_PROCESSES_MAX - 4 * SIM_NODES_MAX;
}

/* ---- machines and their links ---- */

static void on_cut_end(struct world *w, const struct event *e)
{
    struct node *node = &w->node[e->who];
    if (e->generation == node->cut_generation)
        node->cut_up = node->cut_down = node->refused = false;
}

void fault_cut(struct world *w, int at, enum fault_cut how, bool refused, int64_t span)
{
    struct node *node = &w->node[at];
    node->cut_up = how != CUT_DOWN;
    node->cut_down = how != CUT_UP;
    node->refused = refused;
    world_at(w, w->now + span, on_cut_end, at, 0, ++node->cut_generation);
}

static void on_slow_end(struct world *w, const struct event *e)
{
    if (e->generation == w->node[e->who].slow_generation)
        w->node[e->who].delay_ns = 0;
}

void fault_slow(struct world *w, int at, int64_t delay, int64_t span)
{
    w->node[at].delay_ns = delay;
    world_at(w, w->now + span, on_slow_end, at, 0, ++w->node[at].slow_generation);
}

static void wake(struct world *w, int at)
{
    struct clocks *c = &w->node[at].clocks;
    if (!c->suspended)
        return;
    clocks_change(c, w->now, c->boot_ppm, c->raw_ppm, false);
    for (int i = 0; i < w->process_count; i++)
        if (w->process[i].node == at)
            work_sleep(w, i, false);
}

static void on_wake(struct world *w, const struct event *e)
{
    if (e->generation == w->node[e->who].sleep_generation)
        wake(w, e->who);
}

void fault_suspend(struct world *w, int at, int64_t span)
{
    struct clocks *c = &w->node[at].clocks;
    if (c->suspended)
        return;
    clocks_change(c, w->now, c->boot_ppm, c->raw_ppm, true);
    /* Queued first, so that the clocks run again before any process continues. */
    world_at(w, w->now + span, on_wake, at, 0, ++w->node[at].sleep_generation);
    for (int i = 0; i < w->process_count; i++)
        if (w->process[i].node == at) {
            work_sleep(w, i, true);
            process_freeze(w, i, span);
        }
}

void fault_stop_wall(struct world *w, int at)
{
    struct node *node = &w->node[at];
    node->clocks.wall_offset = world_clock(w, at).wall_ns;
    node->clocks.wall_stuck = true;
    node->wall_moved_at = w->now;
}

static void move_wall(struct world *w, int at, int64_t by)
{
    struct node *node = &w->node[at];
    int64_t shows = world_clock(w, at).wall_ns;
    node->clocks.wall_stuck = false;
    node->clocks.wall_offset = shows - w->now + by;
    node->wall_moved_at = w->now;
}

/* Returns true when candidates compare the times of the server. */
static bool has_dates(const struct world *w)
{
    return w->menu.without_key_file && w->setup.depth == DEPTH_BYTES;
}

static void move_server_wall(struct world *w, int64_t by)
{
    w->server_ahead_ns += by;
    world_fault(w, SIM_NOBODY, "the server has its wall clock set", false);
}

static void clock(struct world *w, int who)
{
    int at = w->process[who].node, most = w->process[who].settings.rate_error_ppm;
    struct clocks *c = &w->node[at].clocks;
    int what = prng_index(&w->random, w->driver->steady_clocks ? 2 : 3);
    if (w->setup.camel)
        return; /* that lock needs wall clocks that are close to each other */
    if (has_dates(w) && prng_chance(&w->random, SERVER_CLOCK_CHANCE)) {
        move_server_wall(w, prng_range(&w->random, -7200, 7200) * SIM_S);
    } else if (what == 0) {
        move_wall(w, at, prng_range(&w->random, -7200, 7200) * SIM_S);
        world_fault(w, who, "has its wall clock set", false);
    } else if (what == 1) {
        fault_stop_wall(w, at);
        world_fault(w, who, "has its wall clock stuck", false);
    } else if (!w->node[at].adrift) {
        int32_t raw_ppm = (int32_t)prng_range(&w->random, -most, most);
        int32_t boot_ppm = (int32_t)prng_range(&w->random, -most, most);
        clocks_change(c, w->now, boot_ppm, raw_ppm, c->suspended);
        world_fault(w, who, "has clocks at another rate", false);
    }
}

/* ---- the server and its objects ---- */

static void break_watches(struct world *w, int who, bool silent)
{
    world_report_pod(w, FACT_HINDERED, who, 0);
    if (w->process[who].alive)
        w->driver->break_watches(w, who, silent ? world_unnoticed(w) : 0);
}

static void on_server_recovery(struct world *w, const struct event *e)
{
    if (e->generation != w->mode_generation || w->mode == SERVER_UP)
        return;
    w->mode = SERVER_UP;
    world_fault(w, SIM_NOBODY, "the server is well again", true);
}

void fault_server(struct world *w, enum server_mode mode, int64_t span)
{
    w->mode = mode;
    w->lag_ns = 0;
    if (mode == SERVER_DOWN && w->driver->compact)
        w->driver->compact(w); /* it restarts with an empty watch cache */
    for (int i = 0; i < w->process_count && mode != SERVER_SLOW; i++)
        break_watches(w, i, mode == SERVER_HANGS);
    world_at(w, w->now + span, on_server_recovery, SIM_NOBODY, 0, ++w->mode_generation);
}

static void serve(struct world *w)
{
    static const char *const notes[SERVER_MODES] = {
        "", "the server is down", "the server hangs", "the server fails", "the server refuses", "the server is slow"
    };
    enum server_mode mode = (enum server_mode)prng_range(&w->random, SERVER_DOWN, SERVER_MODES - 1);
    world_fault(w, SIM_NOBODY, notes[mode], false);
    fault_server(w, mode, prng_span(&w->random, 50 * SIM_MS, 60 * SIM_S));
}

/* By chance some processes do not see the next edit, since their watches are half-open. */
/* Either the storage of the server is slow, or its cache falls behind. */
static void lag(struct world *w)
{
    bool only_writes = prng_chance(&w->random, 500000);
    world_fault(w, SIM_NOBODY, only_writes ? "the server applies writes late" : "the server is slow, and its watches are silent", false);
    fault_server(w, SERVER_SLOW, prng_range(&w->random, SIM_S, 60 * SIM_S));
    if (only_writes)
        w->lag_ns = prng_range(&w->random, SIM_S, 8 * SIM_S);
    for (int i = 0; i < w->process_count && !only_writes; i++)
        break_watches(w, i, true);
}

static void silence_some(struct world *w)
{
    bool deaf = prng_chance(&w->random, DEAF_CHANCE);
    for (int i = 0; i < w->process_count && deaf; i++)
        if (prng_chance(&w->random, 500000))
            break_watches(w, i, true);
}

static void operate(struct world *w, const enum lock_edit *edits, int count)
{
    int other = any_process(w);
    bool known = other != SIM_NOBODY && prng_chance(&w->random, 300000);
    silence_some(w);
    int group = prng_index(&w->random, w->setup.groups);
    enum lock_edit edit = edits[prng_index(&w->random, count)];
    /* The watches of Pods select by name, and their server rejects a Lease with fields of the wrong type. */
    if (w->menu.rollouts && (edit == LOCK_LABEL || edit == LOCK_GARBAGE))
        edit = LOCK_TOUCH;
    w->driver->operate(w, edit, group, known ? w->process[other].name : "ghost");
}

/* ---- processes ---- */

static void crash(struct world *w, int who)
{
    bool work_too = prng_chance(&w->random, 500000);
    if (few_slots_left(w))
        return;
    world_fault(w, who, work_too ? "is killed with its work" : "is killed, its work lives on", false);
    process_crash(w, who, work_too);
    process_begin_again(w, who, prng_span(&w->random, SIM_MS, 30 * SIM_S));
}

/* The Pods stay on the machine. Their local locks are gone. */
static void reboot(struct world *w, int who)
{
    int at = w->process[who].node;
    int64_t down = prng_span(&w->random, 100 * SIM_MS, 30 * SIM_S);
    if (few_slots_left(w))
        return;

    world_fault(w, who, "has its machine rebooted", false);
    w->node[at].reboots++;
    for (int i = 0; i < w->process_count; i++) {
        if (w->process[i].node != at)
            continue;
        if (w->process[i].alive && !w->process[i].doomed)
            process_begin_again(w, i, down);
        process_crash(w, i, true);
    }
}

static void block_messages(struct world *w, int at, int64_t span)
{
    w->node[at].deaf_until = time_max(w->node[at].deaf_until, w->now + span);
}

static void twin(struct world *w, int who)
{
    int alive = 0;
    for (int i = 0; i < w->process_count; i++)
        alive += w->process[i].alive;
    if (alive >= 2 * w->setup.nodes || w->process[who].elector != ELECTOR_OURS || few_slots_left(w))
        return;
    world_fault(w, who, "gets a twin of the same name", false);
    process_begin_later(w, 0, who, prng_index(&w->random, w->setup.nodes), process_groups(w, who), ELECTOR_OURS);
}

static void ask_to_go(struct world *w, int who)
{
    const struct process *p = &w->process[who];
    if (p->elector == ELECTOR_CLIENT_GO || p->elector == ELECTOR_FABRIC8)
        foreign_resign(w, who);
    if (p->elector != ELECTOR_OURS || p->dispatching)
        return;
    bool close = !few_slots_left(w) && prng_chance(&w->random, 400000);
    world_fault(w, who, close ? "is asked to close" : "is asked to resign", false);
    for (int g = 0; g < w->setup.groups; g++)
        if (p->candidacy[g].campaigns && (close || w->setup.groups == 1 || prng_chance(&w->random, 500000)))
            process_resign(w, who, g, close, !close && prng_chance(&w->random, 500000) ? prng_span(&w->random, SIM_MS, 10 * SIM_S) : 0);
}

/* ---- deployment tools ---- */

void fault_install(struct world *w)
{
    for (int g = 0; g < w->setup.groups; g++)
        if ((w->menu.outlive && !w->menu.without_key_file) || world_chance(w, MENU_DEPLOY, 500000))
            w->driver->operate(w, LOCK_RECREATE, g, "");
}

/* e->what is the edit, e->generation the group. A restore prefers a release, whose holder is "". */
static void on_deploy(struct world *w, const struct event *e)
{
    if (!w->healing)
        w->driver->operate(w, (enum lock_edit)e->what, (int)e->generation, prng_chance(&w->random, 500000) ? "" : "ghost");
}

/* Starts a Pod on machine e->what, in place of those that run there. */
static void on_new_pod(struct world *w, const struct event *e)
{
    if (w->healing || few_slots_left(w))
        return;
    world_fault(w, SIM_NOBODY, "a new Pod starts", false);
    for (int i = 0; i < w->process_count; i++)
        if (w->process[i].alive && w->process[i].node == (int)e->what)
            process_crash(w, i, true);
    process_begin_later(w, SIM_MS, SIM_NOBODY, (int)e->what, (1U << w->setup.groups) - 1, ELECTOR_OURS);
}

/* Returns the machine of a process that is neither `who` nor one of its heirs, or else any machine. */
static int spare_node(struct world *w, const struct judge *j, int who)
{
    const uint64_t *heirs = j->ledger[who].witness.record.mark.heir;
    for (int i = w->process_count - 1; i >= 0; i--)
        if (i != who && w->process[i].alive && !outlive_names(heirs, j->ledger[i].witness.nonce))
            return w->process[i].node;
    return prng_index(&w->random, w->setup.nodes);
}

/* Cuts off the machine of `who`, or by chance all machines but `spared`, so that the heirs of a leader are cut off with it. */
static void cut_some(struct world *w, int who, int spared)
{
    bool most = prng_chance(&w->random, 500000);
    int64_t span = prng_range(&w->random, SIM_S, 60 * SIM_S);
    world_fault(w, who, most ? "is cut off, and so are most others" : "is cut off", false);
    for (int n = 0; n < w->setup.nodes; n++)
        if (n == w->process[who].node || (most && n != spared))
            fault_cut(w, n, CUT_BOTH, false, span);
}

/* A tool replaces the lock. By chance, `who` is cut off meanwhile, watches are silent, and a new Pod starts. */
static void deploy(struct world *w, int who)
{
    static const enum lock_edit edits[] = { LOCK_RECREATE, LOCK_REPLACE, LOCK_RESTORE, LOCK_IMPORT, LOCK_FORGE };
    enum lock_edit edit = edits[prng_index(&w->random, sizeof edits / sizeof *edits)];
    uint32_t group = (uint32_t)prng_index(&w->random, w->setup.groups);
    int new_node = spare_node(w, &w->group[group].judge, who);
    if (prng_chance(&w->random, 500000))
        cut_some(w, who, new_node);
    silence_some(w);

    int64_t at = w->now + prng_span(&w->random, SIM_MS, 20 * SIM_S);
    if (lock_edit_creates(edit)) {
        world_at(w, at, on_deploy, SIM_NOBODY, LOCK_DELETE, group);
        at += prng_span(&w->random, SIM_MS, 5 * SIM_S);
    }
    world_at(w, at, on_deploy, SIM_NOBODY, edit, group);
    if (prng_chance(&w->random, NEW_POD_CHANCE))
        world_at(w, at + prng_span(&w->random, SIM_MS, 5 * SIM_S), on_new_pod, SIM_NOBODY, (uint32_t)new_node, 0);
}

/* ---- a leader that works behind a partition ---- */

/* Sets the wall clocks forward so that the record seems older: none, the server's, that of machine e->what, or both. */
static void on_wrong_time(struct world *w, const struct event *e)
{
    int64_t by = prng_range(&w->random, SIM_S, 2 * w->longest_wait_ns);
    if (world_chance(w, MENU_ISOLATE, 500000))
        move_server_wall(w, by);
    if (world_chance(w, MENU_ISOLATE, 500000)) {
        move_wall(w, (int)e->what, by);
        world_fault(w, SIM_NOBODY, "the machine of the new Pod has its wall clock set", false);
    }
}

/* Starts a Pod on machine e->what. e->who is the leader that is cut off. By chance a backup of its record is restored first. */
static void on_replacement(struct world *w, const struct event *e)
{
    static const enum lock_edit restores[] = { LOCK_RESTORE, LOCK_IMPORT, LOCK_FORGE };
    int at = (int)e->what;
    if (w->healing || few_slots_left(w))
        return;

    if (world_chance(w, MENU_DEPLOY, 500000))
        w->driver->operate(w, restores[prng_index(&w->random, sizeof restores / sizeof *restores)], 0, w->process[e->who].name);
    bool is_set_later = prng_chance(&w->random, SET_LATER_CHANCE);
    world_at(w, w->now + (is_set_later ? SIM_S : 0), on_wrong_time, SIM_NOBODY, e->what, 0);

    if (!w->node[at].clocks.suspended && world_chance(w, MENU_CLONE, CLONE_CHANCE)) {
        world_fault(w, e->who, "has its machine started again elsewhere", false);
        process_clone(w, e->who, at);
    } else {
        on_new_pod(w, e);
    }
}

/* Cuts off all machines but one, for e->what seconds. The leader's is among them. */
static void on_isolation(struct world *w, const struct event *e)
{
    int64_t span = e->what * SIM_S;
    int leader = world_leader(w, 0);
    if (w->healing || leader == SIM_NOBODY || w->process[leader].elector != ELECTOR_OURS)
        return;

    int spared = spare_node(w, &w->group[0].judge, leader);
    if (spared == w->process[leader].node)
        spared = (spared + 1) % w->setup.nodes;
    world_fault(w, leader, "is cut off, and so are most others", false);
    for (int n = 0; n < w->setup.nodes; n++)
        if (n != spared)
            fault_cut(w, n, CUT_BOTH, false, span);
    if (prng_chance(&w->random, UNREACHABLE_CHANCE)) /* else the new Pod promises to the leader, and so waits whatever the age is */
        block_messages(w, spared, span);
    process_report_hindered(w);
    world_at(w, w->now + prng_range(&w->random, SIM_MS, span / 3), on_replacement, leader, (uint32_t)spared, 0);
}

/* By chance the other processes end first, and the leader has time to become its own heir. No other fault is drawn meanwhile: a leader
 * works behind a partition only if all goes well for it. */
static void isolate(struct world *w, int who)
{
    int64_t at = w->now + prng_range(&w->random, 0, w->longest_lease_ns), span_s = prng_range(&w->random, 1, ISOLATION_MOST_S);
    if (w->setup.nodes < 2 || w->process[who].elector != ELECTOR_OURS || few_slots_left(w))
        return;

    if (prng_chance(&w->random, ALONE_CHANCE)) {
        world_fault(w, who, "loses all other candidates", false);
        for (int i = 0; i < w->process_count; i++)
            if (i != who)
                process_crash(w, i, true);
        at += w->longest_lease_ns;
    }
    world_at(w, at, on_isolation, SIM_NOBODY, (uint32_t)span_s, 0);
    w->calm_until = at + span_s * SIM_S / 2;
}

/* ---- the menu ---- */

static void strike(struct world *w, enum menu_item item, int who)
{
    static const enum lock_edit deletes[] = { LOCK_DELETE, LOCK_DELETE, LOCK_EMPTY, LOCK_WIPE, LOCK_CLEAR, LOCK_RECREATE };
    static const enum lock_edit edits[] = { LOCK_DURATION, LOCK_DURATION, LOCK_NO_DURATION, LOCK_LONGER,
                                            LOCK_UNMARK,   LOCK_GARBAGE,  LOCK_GHOST,       LOCK_MISTYPE };
    static const enum lock_edit restores[] = { LOCK_RESTORE }, labels[] = { LOCK_LABEL, LOCK_TOUCH };
    static const char *const cuts[] = { "is cut off from the server's answers", "is cut off towards the server", "is cut off" };
    int node = w->process[who].node, edit_count = sizeof edits / sizeof *edits, how;
    int64_t lasts;
    switch (item) {
    case MENU_DELAY:
        world_fault(w, who, "has a slow link", false);
        lasts = prng_span(&w->random, SIM_S, 60 * SIM_S);
        fault_slow(w, node, prng_span(&w->random, 10 * SIM_MS, 6 * SIM_S), lasts);
        break;
    case MENU_PARTITION:
        how = prng_index(&w->random, 3);
        world_fault(w, who, cuts[how], false);
        lasts = prng_span(&w->random, 50 * SIM_MS, 60 * SIM_S);
        fault_cut(w, node, (enum fault_cut)how, prng_chance(&w->random, 300000), lasts);
        break;
    case MENU_SERVER:
        serve(w);
        break;
    case MENU_LAG:
        lag(w);
        break;
    case MENU_WATCH:
        world_fault(w, who, "has a dead watch", false);
        if (w->driver->compact && prng_chance(&w->random, COMPACT_CHANCE))
            w->driver->compact(w);
        break_watches(w, who, prng_chance(&w->random, 500000));
        break;
    case MENU_FREEZE:
        world_fault(w, who, "is frozen", false);
        process_freeze(w, who, prng_span(&w->random, SIM_MS, 60 * SIM_S));
        break;
    case MENU_SUSPEND:
        world_fault(w, who, "has its machine asleep", false);
        fault_suspend(w, node, prng_span(&w->random, 100 * SIM_MS, 60 * SIM_S));
        break;
    case MENU_CRASH:
        crash(w, who);
        break;
    case MENU_REBOOT:
        reboot(w, who);
        break;
    case MENU_UDP:
        world_fault(w, who, "receives no messages", false);
        block_messages(w, node, prng_range(&w->random, SIM_S, 60 * SIM_S));
        break;
    case MENU_ISOLATE:
        isolate(w, who);
        break;
    case MENU_TWIN:
        twin(w, who);
        break;
    case MENU_DELETE:
        operate(w, deletes, sizeof deletes / sizeof *deletes);
        break;
    case MENU_EDIT: /* a mistyped duration is hours, too long to simulate whole services or Pods */
        operate(w, edits, w->setup.depth == DEPTH_BYTES || w->menu.rollouts ? edit_count - 1 : edit_count);
        break;
    case MENU_RESTORE:
        operate(w, restores, 1);
        break;
    case MENU_DEPLOY:
        deploy(w, who);
        break;
    case MENU_LABEL:
        operate(w, labels, sizeof labels / sizeof *labels);
        break;
    case MENU_CLOCK:
        clock(w, who);
        break;
    case MENU_RESIGN:
        ask_to_go(w, who);
        break;
    default:
        break; /* not single events: these are drawn for each request, or hold for the whole run */
    }
}

static void on_fault(struct world *w, const struct event *)
{
    enum menu_item items[MENU_ITEMS];
    int count = 0;
    if (w->healing)
        return;
    for (int i = 0; i < MENU_ITEMS; i++)
        if (w->menu.has[i])
            items[count++] = (enum menu_item)i;
    w->random = prng_part(w->seed, ++w->strikes); /* the rest of the run does not depend on earlier faults */
    int who = victim(w);
    enum menu_item item = MENU_ITEMS;
    if (count && who != SIM_NOBODY && menu_strikes(&w->menu)) {
        item = items[prng_index(&w->random, count)];
        strike(w, item, who);
        process_report_hindered(w);
    }
    /* What a deployment causes can take several leases, and each further edit would begin all waits anew. */
    bool rests = item == MENU_DEPLOY && prng_chance(&w->random, 500000);
    rests = rests || (w->menu.rollouts && prng_chance(&w->random, REST_CHANCE)); /* so that a gap can reach its bound */
    int64_t next = w->now + (rests ? 30 * SIM_S : prng_span(&w->random, 20 * SIM_MS, 8 * SIM_S));
    world_at(w, time_max(next, w->calm_until), on_fault, SIM_NOBODY, 0, 0);
}

void fault_begin(struct world *w)
{
    int64_t first_term = w->menu.rollouts ? w->longest_lease_ns : 0;
    world_at(w, w->now + first_term + prng_span(&w->random, 10 * SIM_MS, 5 * SIM_S), on_fault, SIM_NOBODY, 0, 0);
}

void fault_heal(struct world *w)
{
    unsigned all = (1U << w->setup.groups) - 1;
    bool lives[SIM_NODES_MAX] = { false }, covered = false;
    w->healing = true;
    w->mode = SERVER_UP;
    for (int n = 0; n < w->setup.nodes; n++) {
        struct node *node = &w->node[n];
        node->cut_up = node->cut_down = node->refused = false;
        node->delay_ns = node->deaf_until = 0;
        wake(w, n);
    }
    for (int i = 0; i < w->process_count; i++) {
        struct process *p = &w->process[i];
        if (p->frozen_until > w->now) /* also in a turn of a killed process, which holds up others: see world_run_others() */
            p->frozen_until = w->now;
        if (!p->alive || p->doomed)
            continue;
        lives[p->node] = lives[p->node] || p->elector == ELECTOR_OURS;
        covered = covered || (p->elector == ELECTOR_OURS && process_groups(w, i) == all);
    }
    w->driver->heal(w);
    for (int n = 0; n < w->setup.nodes && !w->menu.rollouts; n++)
        if (!lives[n] || (n == 0 && !covered))
            process_begin_later(w, 0, SIM_NOBODY, n, all, ELECTOR_OURS);
}
