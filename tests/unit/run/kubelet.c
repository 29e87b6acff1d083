/* The kubelet of a Pod, and its sidecar `leasehold-release`. */
#include <stdio.h>
#include <string.h>

#include "cluster.h"
#include "election/release.h"
#include "service/features/rollout.h"
#include "wire/dialect.h"

enum { PULL_MS = 2 * SECOND, SLOW_PULL_MS = 20 * SECOND, SLOW_ONE_IN = 12 };
enum { BACK_OFF_MS = 10 * SECOND, BACK_OFF_DOUBLINGS_MAX = 4, GRACE_PERIOD_MS = 40 * SECOND };

/* ---- containers ---- */

static void begin(struct cluster *k, struct container *c)
{
    *c = (struct container){ .runs = true, .starts = c->starts + 1, .start_ms = k->stage.now_ms };
}

/* The first restart has no back-off. */
static void end(struct cluster *k, struct container *c)
{
    int back_off_ms = c->starts > 1 ? BACK_OFF_MS << time_min(c->starts - 2, BACK_OFF_DOUBLINGS_MAX) : 0;
    *c = (struct container){ .starts = c->starts, .start_ms = k->stage.now_ms + back_off_ms + cluster_random(k, SECOND) };
}

static bool is_due(const struct cluster *k, const struct pod *pod, const struct container *c)
{
    return !c->runs && k->stage.now_ms >= c->start_ms && pod->kill_ms == INT64_MAX;
}

static void connect_main(struct pod *pod)
{
    pod->copy->is_cut_from_server = pod->node->is_cut_from_server;
    pod->copy->is_cut_from_peers = pod->node->is_cut_from_peers;
}

static void start_main(struct cluster *k, struct pod *pod)
{
    const struct version *v = pod->version;
    struct copy *c = pod->copy;
    char words[COMMAND_LINE_MAX];
    struct world *w = host_enter(k->stage.server);
    int64_t set_up_ns = w->wall_ns - (k->stage.now_ms - pod->set_up_ms) * NS_PER_MS;
    host_leave(w);

    snprintf(words, sizeof words, "%s --revision %s", k->words, v->name);
    copy_configure(&k->stage, c, pod->name, words);
    c->machine = 1 + (uint64_t)(pod->node - k->nodes);
    c->wall_offset_ns = pod->node->offset_ms * NS_PER_MS;
    c->line.config.rollout.created_us = (set_up_ns + c->wall_offset_ns) / NS_PER_US;
    c->line.config.supervisor.in_application = true;
    c->line.config.rollout.drops_old_files = k->has_writable_root && run_config_has_own_container(&c->line.config);
    if (pod->main.starts == 0)
        c->memory = (struct run_memory){ .is_proven = false };
    c->program = (struct program){ .ready_ms = v->ready_ms,
                                   .load_ms = v->load_ms,
                                   .stop_ms = v->stop_ms,
                                   .exits = v->flaw == EXITS,
                                   .work_ms = v->ready_ms + v->lasts_ms,
                                   .status = 1,
                                   .is_never_ready = v->flaw == NEVER_STARTS,
                                   .fails_readiness = v->flaw == NEVER_READY };
    connect_main(pod);

    cluster_tell(k, "%s starts", pod->name);
    begin(k, &pod->main);
    pod->is_status_stale = true;
    pod->probe_ms = k->stage.now_ms + cluster_random(k, PROBE_PERIOD_MS);
    copy_launch(c);
}

static void probe_main(struct pod *pod)
{
    const struct elector *x = &pod->copy->elector;
    char why[MESSAGE_MAX];
    bool passes = x->service && rollout_is_ready(x->elections[0], pod->version->is_ready_by_worker, why);

    copy_probe(pod->copy);
    pod->probe_ms += PROBE_PERIOD_MS;
    pod->probe_failures = passes ? 0 : pod->probe_failures + 1;
    pod->main.is_ready = passes || (pod->main.is_ready && pod->probe_failures < PROBE_FAILURES);
}

static void run_main(struct cluster *k, struct pod *pod)
{
    if (pod->main.runs && !pod->copy->runs)
        end(k, &pod->main);
    if (is_due(k, pod, &pod->main))
        start_main(k, pod);
    if (pod->main.runs && k->stage.now_ms >= pod->probe_ms)
        probe_main(pod);
    connect_main(pod);
}

static void run_other(struct cluster *k, struct pod *pod)
{
    const struct version *v = pod->version;
    struct container *c = &pod->other, before = *c;
    if (is_due(k, pod, c))
        begin(k, c);

    int64_t ready_for_ms = k->stage.now_ms - c->start_ms - pod->other_ready_ms;
    c->is_ready = c->runs && ready_for_ms >= 0 && v->flaw != OTHER_NEVER_READY;
    if (c->runs && v->flaw == OTHER_EXITS && ready_for_ms >= v->lasts_ms)
        end(k, c);

    if (c->is_ready != before.is_ready)
        cluster_tell(k, "%s: the other container %s", pod->name, c->is_ready ? "is ready" : "exits");
    pod->is_status_stale = pod->is_status_stale || c->is_ready != before.is_ready || c->starts != before.starts;
}

void kubelet_crash(struct cluster *k, struct pod *pod)
{
    struct copy *c = pod->copy;
    size_t locks = c->line.config.group_count + (c->line.config.base_group != NULL);
    copy_kill(c);

    struct world *w = host_enter(k->stage.server);
    for (const struct place *place = c->places; place < c->places + locks && cluster_reaches_server(k, pod->node); place++) {
        struct record held, released;
        place->dialect->read(server_lock(w, place), place->group, &held);
        if (held.kind != RECORD_HELD || strcmp(held.holder, pod->name) != 0)
            continue;
        release_make(&held, (w->wall_ns + c->wall_offset_ns) / NS_PER_US, place->dialect->stamp_unit_us, &released);
        STAGE_EXPECT(&k->stage, server_replace(w, place, &released, pod->name) == 0);
    }
    host_leave(w);
}

/* ---- the Pod ---- */

static void set_up(struct cluster *k, struct pod *pod)
{
    int64_t now_ms = k->stage.now_ms;
    pod->is_set_up = true;
    pod->set_up_ms = now_ms;
    pod->main.start_ms = now_ms + cluster_random(k, cluster_random(k, SLOW_ONE_IN) ? PULL_MS : SLOW_PULL_MS);
    pod->other.start_ms = pod->main.start_ms + cluster_random(k, SECOND) - SECOND / 2;
    pod->other_ready_ms = cluster_random(k, OTHER_READY_MAX_MS);
}

/* The volume of the service account is in memory, so the kubelet makes it again after a boot. */
static void lose_power(struct cluster *k, struct pod *pod)
{
    copy_kill(pod->copy);
    end(k, &pod->main);
    end(k, &pod->other);
    pod->is_set_up = false;
    pod->is_status_stale = true;
}

/* The kubelet notes the time of a change even if it cannot report it. */
static void follow_readiness(struct cluster *k, struct pod *pod)
{
    bool are_ready = pod->main.is_ready && (pod->other.is_ready || !k->has_other_container);
    if (are_ready != pod->are_all_ready)
        pod->changed_ms = (k->stage.now_ms + pod->node->offset_ms) / SECOND * SECOND;
    pod->are_all_ready = are_ready;
}

static void report(struct cluster *k, struct pod *pod)
{
    if (pod->are_all_ready != pod->is_ready)
        cluster_tell(k, "%s is %s", pod->name, pod->are_all_ready ? "Ready" : "not Ready");
    pod->is_ready = pod->are_all_ready;
    pod->ready_since_ms = pod->changed_ms;
    if (pod->is_status_stale)
        pod_object_write_status(k, pod);
    pod->is_status_stale = false;
}

static void follow_deletion(struct cluster *k, struct pod *pod)
{
    if (pod->kill_ms == INT64_MAX) {
        pod->kill_ms = k->stage.now_ms + GRACE_PERIOD_MS;
        copy_terminate(pod->copy);
    }
    if (!pod->copy->runs) {
        pod_object_delete(k, pod);
        *pod = (struct pod){ .version = NULL };
    }
}

void kubelet_step(struct cluster *k, struct pod *pod)
{
    bool reaches_server = cluster_reaches_server(k, pod->node);
    if (pod->node->is_off && pod->is_set_up)
        lose_power(k, pod);
    if (!pod->is_set_up && reaches_server && k->stage.now_ms >= pod->set_up_ms)
        set_up(k, pod);

    if (k->stage.now_ms >= pod->kill_ms && pod->copy->runs)
        kubelet_crash(k, pod);
    if (pod->is_set_up && k->has_other_container)
        run_other(k, pod);
    if (pod->is_set_up)
        run_main(k, pod);

    follow_readiness(k, pod);
    if (reaches_server)
        report(k, pod);
    if (reaches_server && pod->is_deleted)
        follow_deletion(k, pod);
}
