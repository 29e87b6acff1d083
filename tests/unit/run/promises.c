#include "promises.h"

#include <stdio.h>

#include "service/group.h"

#define LONG_AGO (INT64_MIN / 2)

static void derive_bounds(struct promises *p)
{
    static struct command_line line;
    STAGE_EXPECT(&p->cluster->stage, command_line_read(&line, p->cluster->words));
    const struct election_settings *e = &line.config.election;
    int64_t lease_ms = (e->lease_duration_ns + election_settings_long_lease_ns(e)) / NS_PER_MS;
    int64_t retry_ms = election_settings_longest_retry_ns(e) / NS_PER_MS, renew_ms = e->renew_interval_ns / NS_PER_MS;
    int64_t deadline_ms = line.config.rollout.startup_ns / NS_PER_MS + p->cluster->healthy_after_ms;

    /* A new leader may first have to prove itself. */
    int64_t start_ms = OTHER_READY_MAX_MS + p->cluster->healthy_after_ms + 2 * renew_ms + PROBE_PERIOD_MS;
    int64_t load_ms = p->cluster->is_warm ? LOAD_MAX_MS : 0;
    struct bounds *b = &p->bounds;
    b->label_ms = (int64_t)(2 * PROBE_FAILURES + 1) * PROBE_PERIOD_MS; /* first the probe of `run` fails, then that of the kubelet */
    b->renew_ms = 2 * renew_ms;
    b->reconnect_ms = election_settings_patience_ns(e) / NS_PER_MS + retry_ms;
    b->settle_ms = e->lease_duration_ns / NS_PER_MS;
    b->long_lease_ms = election_settings_long_lease_ns(e) / NS_PER_MS - renew_ms;
    b->failover_ms = lease_ms + 3 * retry_ms + load_ms + start_ms;
    b->flaky_ms = lease_ms + 25 * retry_ms; /* by chance, failures in a row can look like an outage */
    b->trial_ms = load_ms + deadline_ms + 2 * renew_ms + 2 * retry_ms;
    b->rollout_ms = b->trial_ms + b->failover_ms;
    command_line_free(&line);
}

void promises_open(struct promises *p, struct cluster *k, long counts[COUNTS])
{
    *p = (struct promises){ .cluster = k, .counts = counts, .flaky_ms = LONG_AGO };
    derive_bounds(p);
    for (int i = 0; i < VERSIONS_MAX; i++)
        p->versions[i] =
            (struct version_history){ .healthy_ms = LONG_AGO, .tried_ms = LONG_AGO, .noted_ms = LONG_AGO, .deleted_ms = LONG_AGO };

    int ahead_ms = 0, behind_ms = 0;
    for (int i = 0; i < NODES; i++) {
        ahead_ms = (int)time_max(ahead_ms, k->nodes[i].offset_ms);
        behind_ms = (int)time_min(behind_ms, k->nodes[i].offset_ms);
    }
    p->skew_ms = ahead_ms - behind_ms;
}

/* ---- what is the case ---- */

static int64_t now(const struct promises *p)
{
    return p->cluster->stage.now_ms;
}

static struct pod_history *history_of(struct promises *p, const struct pod *pod)
{
    return &p->pods[pod - p->cluster->pods];
}

static struct version_history *past_of(struct promises *p, const struct version *v)
{
    return &p->versions[v - p->cluster->versions];
}

static void excuse(struct promises *p, enum count which, const char *name)
{
    p->counts[which]++;
    cluster_tell(p->cluster, "%s: %s", name, count_names[which]);
}

static void fail(struct promises *p, enum count which, const char *name)
{
    if (p->is_broken)
        return;
    p->is_broken = true;
    p->counts[which]++;
    printf("seed %u, at %lld ms, %s: %s\n", p->cluster->stage.seed, (long long)now(p), name, count_names[which]);
}

/* Without a Service, the other containers do not matter for the work. */
static bool can_serve(const struct cluster *k, const struct version *v)
{
    return v->flaw == NO_FLAW || (v->flaw >= OTHER_NEVER_READY && !k->has_label);
}

static bool is_proven(const struct pod *pod)
{
    return pod->copy->runs && pod->copy->elector.rollout.is_proven;
}

static bool works(const struct pod *pod)
{
    const struct copy *c = pod->copy;
    bool has_started = c->keeper.now_ns >= c->keeper.works_since_ns + c->program.ready_ms * NS_PER_MS;
    bool is_ready = has_started && !c->program.is_never_ready && !c->program.fails_readiness;
    return c->runs && fake_keeper_works(&c->keeper) && is_ready;
}

static bool is_endpoint(const struct pod *pod)
{
    return pod->is_ready && pod->has_label && !pod->is_deleted;
}

/* True for a proven Pod of a working version that nothing keeps from leading. */
static bool is_fit(const struct promises *p, const struct pod *pod)
{
    const struct cluster *k = p->cluster;
    bool is_there = !pod->is_deleted && cluster_reaches_server(k, pod->node);
    bool loads_again = k->announces && pod->copy->elector.warm == WARM_LOADING && pod->copy->keeper.starts > 0;
    return is_there && is_proven(pod) && can_serve(k, pod->version) && (pod->is_ready || loads_again);
}

static int group_of(const struct pod *pod)
{
    const struct elector *x = &pod->copy->elector;
    for (int i = 0; pod->copy->runs && x->leading && i < STAGE_GROUPS_MAX; i++)
        if (x->elections[i] == x->leading)
            return i;
    return -1;
}

/* ---- a rollout completes only if a worker of it was healthy ---- */

static void follow_health(struct promises *p, const struct pod *pod)
{
    struct pod_history *h = history_of(p, pod);
    bool passes = pod->copy->runs && vitals_pass(&pod->copy->elector.vitals);
    if (!passes)
        h->passes_ms = now(p);
    else if (now(p) - h->passes_ms >= p->cluster->healthy_after_ms)
        past_of(p, pod->version)->healthy_ms = now(p);
}

/* Kubernetes itself measures minReadySeconds from a time of the node's clock. */
static void check_availability(struct promises *p, const struct pod *pod)
{
    struct pod_history *h = history_of(p, pod);
    if (h->was_available || !deployment_is_available(p->cluster, pod))
        return;
    h->was_available = true;

    int64_t age_ms = pod->created_ms - past_of(p, pod->version)->healthy_ms;
    bool has_waited_too_little = !is_proven(pod) && pod->node->offset_ms < 0;
    if (age_ms <= CLUSTER_STEP_MS)
        return;
    h->was_available_early = !is_proven(pod);
    if (!cluster_reaches_server(p->cluster, pod->node))
        excuse(p, EXCUSED_SILENT_NODE, pod->name);
    else if (age_ms <= p->skew_ms + CLUSTER_STEP_MS || has_waited_too_little)
        excuse(p, EXCUSED_SKEW, pod->name);
    else
        fail(p, AVAILABLE_WITHOUT_HEALTH, pod->name);
}

/* A rollback to Pods that still exist continues their rollout. */
static void check_completion(struct promises *p)
{
    struct cluster *k = p->cluster;
    if (p->is_complete || !deployment_is_complete(k))
        return;
    p->is_complete = true;
    p->counts[COMPLETED_ROLLOUTS]++;
    cluster_tell(k, "==== the rollout of %s is complete", k->target->name);

    int64_t began_ms = p->rollout_ms;
    bool is_excused = true;
    EACH_POD (pod, k) {
        if (pod->is_deleted)
            continue;
        began_ms = time_min(began_ms, pod->created_ms);
        is_excused = is_excused && history_of(p, pod)->was_available_early;
    }
    if (!is_excused && past_of(p, k->target)->healthy_ms < began_ms - p->skew_ms - CLUSTER_STEP_MS)
        fail(p, COMPLETE_WITHOUT_HEALTH, k->target->name);
}

/* ---- a failed rollout interrupts once, and the old version does not return ---- */

/* True if the version that has served this group has a standby that could have taken it. */
static bool has_standby(struct promises *p, int group)
{
    EACH_POD (pod, p->cluster) {
        /* A candidate reads its Pod only when it receives a record, and a lost leader sends none. */
        int64_t other_ms = p->cluster->has_other_container ? pod->other.start_ms + pod->other_ready_ms + p->bounds.renew_ms : 0;
        int64_t since_ms = time_max(time_max(pod->node->struck_ms, pod->main.start_ms), other_ms);
        bool has_settled = now(p) - time_max(since_ms, p->flaky_ms) >= p->bounds.settle_ms;

        /* The lease of a lost leader begins for each candidate when it first sees the last record. */
        int64_t silent_ms = time_max(pod->node->struck_ms, p->groups[group].server_down_ms); /* a later outage strikes all alike */
        int64_t watches_ms = time_max(silent_ms + p->bounds.reconnect_ms, pod->main.start_ms);
        bool is_in_time = has_settled && watches_ms + p->bounds.renew_ms / 2 <= p->groups[group].heard_ms;
        if (pod->version == p->groups[group].serving && is_fit(p, pod) && is_in_time && group_of(pod) < 0)
            return true;
    }
    return false;
}

static void check_interruption(struct promises *p, const struct pod *pod, int group)
{
    int64_t tried_ms = past_of(p, pod->version)->tried_ms;
    bool was_away = pod->main.start_ms >= tried_ms;
    bool knows_its_pod = now(p) - pod->main.start_ms > CLUSTER_STEP_MS; /* or it has found a free lock at its start */
    p->counts[INTERRUPTIONS]++;
    if (p->cluster->outlives && now(p) - p->groups[group].heard_ms >= p->bounds.long_lease_ms)
        excuse(p, EXCUSED_LONG_LEASE, pod->name);
    else if (pod->version->flaw == OTHER_NEVER_READY && knows_its_pod)
        fail(p, INTERRUPTS_AGAIN, pod->name);
    else if (tried_ms < time_min(p->rollout_ms, pod->created_ms))
        return;
    else if (tried_ms <= pod->created_ms)
        excuse(p, EXCUSED_NEW_POD, pod->name);
    else if (tried_ms <= pod->set_up_ms)
        excuse(p, EXCUSED_LATE_POD, pod->name);
    else if (tried_ms <= pod->set_up_ms + p->skew_ms + CLUSTER_STEP_MS && was_away)
        excuse(p, EXCUSED_SKEW, pod->name);
    else
        fail(p, INTERRUPTS_AGAIN, pod->name);
}

static int64_t transitions_of(const struct pod *leader)
{
    return election_record(&leader->copy->elector.leading->election)->transitions;
}

/* After a failed trial, any proven Pod may lead. */
static bool is_superseded(struct promises *p, const struct pod *pod, int group)
{
    const struct group_history *g = &p->groups[group];
    bool follows_proven = is_proven(pod) && g->serving && transitions_of(pod) == g->proven_transitions + 1;
    return follows_proven && past_of(p, g->serving)->passed_ms > time_max(past_of(p, pod->version)->passed_ms, pod->created_ms);
}

static void check_return(struct promises *p, const struct pod *pod, int group)
{
    const struct version_history *newer = past_of(p, p->groups[group].serving);
    bool has_restarted = pod->main.start_ms >= newer->passed_ms - CLUSTER_STEP_MS;
    bool has_missed_rollback = newer->passed_trials > 1 && pod->node->silent_ms + p->bounds.reconnect_ms >= newer->passed_ms;
    if (p->cluster->outlives && now(p) - p->disturbed_ms < p->bounds.failover_ms)
        excuse(p, EXCUSED_HEIR, pod->name);
    else if (has_restarted || has_missed_rollback)
        excuse(p, EXCUSED_MISSED_TRIAL, pod->name);
    else
        fail(p, OLD_VERSION_RETURNS, pod->name);
}

static bool has_standby_that_goes_last(struct promises *p, int group)
{
    EACH_POD (pod, p->cluster) {
        bool has_had_turn = is_proven(pod) || past_of(p, pod->version)->tried_ms >= pod->created_ms;
        if (pod->version != p->groups[group].serving && pod->copy->runs && group_of(pod) < 0 && has_had_turn)
            return true;
    }
    return false;
}

static int64_t process_of(const struct pod *pod)
{
    return (int64_t)pod->number << 32 | pod->main.starts;
}

static void begin_term(struct promises *p, const struct pod *pod, int group)
{
    struct cluster *k = p->cluster;
    struct pod_history *h = history_of(p, pod);
    h->is_on_trial = !is_proven(pod);
    cluster_tell(k, "%s leads group %d%s", pod->name, group, h->is_on_trial ? " on trial" : "");
    if (p->groups[group].holder == process_of(pod)) /* it goes on after an outage */
        return;
    p->groups[group].holder = process_of(pod);
    p->counts[CONTESTED_LOCKS] += pod->version == p->groups[group].serving && has_standby_that_goes_last(p, group);

    struct version_history *past = past_of(p, pod->version);
    if (!can_serve(k, pod->version) && has_standby(p, group))
        check_interruption(p, pod, group);
    else if (is_superseded(p, pod, group) && has_standby(p, group))
        check_return(p, pod, group);

    if (h->is_on_trial && past->tried_ms <= pod->set_up_ms + p->skew_ms)
        p->event_ms = now(p);
    if (h->is_on_trial) {
        past->tried_ms = now(p);
        past->is_spoiled = false;
    }
}

static void follow_term(struct promises *p, const struct pod *pod)
{
    struct pod_history *h = history_of(p, pod);
    int group = group_of(pod);
    bool has_changed = group != h->group;
    struct version_history *past = past_of(p, pod->version);
    if (h->is_on_trial && (pod->is_deleted || now(p) - p->disturbed_ms < p->bounds.settle_ms))
        past->is_spoiled = true;
    if (h->is_on_trial && is_proven(pod)) {
        past->passed_ms = now(p);
        past->passed_trials++;
        past->is_spoiled = false;
    }
    if (h->is_on_trial && (has_changed || is_proven(pod))) {
        p->counts[is_proven(pod) ? PASSED_TRIALS : FAILED_TRIALS]++;
        h->is_on_trial = false;
    }

    if (has_changed && group >= 0)
        begin_term(p, pod, group);
    if (group >= 0 && is_proven(pod)) {
        p->groups[group].serving = pod->version;
        p->groups[group].proven_transitions = transitions_of(pod);
    }
    if (group >= 0 && cluster_reaches_server(p->cluster, pod->node)) {
        p->groups[group].heard_ms = now(p);
        p->groups[group].server_down_ms = p->cluster->server_down_ms;
    }
    if (pod->is_deleted)
        past->deleted_ms = now(p);
    h->group = group;
}

static void follow_note(struct promises *p, const struct place *place, struct revisions *note)
{
    struct cluster *k = p->cluster;
    struct revisions before = *note;
    struct world *w = host_enter(k->stage.server);
    revisions_read(place->dialect, server_lock(w, place), place->group, note);
    host_leave(w);

    for (int i = 0; i < k->version_count; i++) {
        const struct revision *tried = revisions_find(&note->tried, k->versions[i].name);
        const struct revision *known = revisions_find(&before.tried, k->versions[i].name);
        if (tried && (!known || known->trials != tried->trials))
            p->versions[i].noted_ms = now(p);
    }
}

/* A term can begin and end within one step. Then only the lock shows its trial. */
static void follow_notes(struct promises *p)
{
    struct cluster *k = p->cluster;
    EACH_POD (pod, k) {
        if (!pod->copy->runs || p->read_version == k->stage.checked_version)
            continue;
        p->read_version = k->stage.checked_version;
        for (int i = 0; i < k->groups; i++)
            follow_note(p, &pod->copy->places[i], &p->groups[i].note);
    }
}

/* ---- a Ready Pod with the label works ---- */

static int count_leaders(struct promises *p)
{
    int count = 0;
    EACH_POD (pod, p->cluster)
        count += group_of(pod) >= 0 && cluster_reaches_server(p->cluster, pod->node);
    return count;
}

static void check_endpoint(struct promises *p, const struct pod *pod)
{
    const struct cluster *k = p->cluster;
    struct pod_history *h = history_of(p, pod);
    bool has_fallen_ill = pod->copy->runs && pod->copy->program.fails_readiness && pod->copy->elector.rollout.was_ready;
    bool hides_illness = has_fallen_ill && pod->is_ready && pod->version->is_ready_by_worker;
    bool is_lost = !cluster_reaches_server(k, pod->node);
    bool has_just_gone = !k->is_server_down && pod->node->heard_ms == now(p) - CLUSTER_STEP_MS;
    p->counts[LABELS_OF_LOST_PODS] += has_just_gone && is_endpoint(pod);

    /* Only a successor can take the label from a Pod that is out of reach. NO_SERVICE limits the time until there is one. */
    bool misleads = (is_endpoint(pod) && !works(pod)) || (hides_illness && !is_lost);
    bool awaits_successor = is_lost && count_leaders(p) < k->groups;
    bool has_just_returned = !is_lost && now(p) - pod->node->silent_ms < p->bounds.label_ms;
    bool may_retry_patch = now(p) - p->flaky_ms < p->bounds.label_ms;
    if (!misleads || awaits_successor || has_just_returned || may_retry_patch)
        h->misleads_ms = now(p);
    if (now(p) - h->misleads_ms > p->bounds.label_ms)
        fail(p, READY_WITHOUT_WORK, pod->name);
}

/* ---- a working version serves, and a good rollout completes ---- */

static int count_serving(struct promises *p)
{
    struct cluster *k = p->cluster;
    int count = 0;
    EACH_POD (pod, k)
        count += works(pod) && can_serve(k, pod->version) && (is_endpoint(pod) || !k->has_label);
    return count;
}

bool promises_is_served(struct promises *p)
{
    return count_serving(p) >= p->cluster->groups;
}

static void check_service(struct promises *p)
{
    struct cluster *k = p->cluster;
    int fit = 0;
    bool broken_leads = false, leader_is_struck = false;
    EACH_POD (pod, k) {
        fit += is_fit(p, pod);
        if (group_of(pod) < 0)
            continue;
        broken_leads = broken_leads || !can_serve(k, pod->version);

        /* Such a leader keeps its lease, as the manual says. */
        bool is_ill = pod->copy->program.fails_readiness && can_serve(k, pod->version);
        leader_is_struck = leader_is_struck || is_ill || (k->outlives && pod->node->is_cut_from_server);
    }

    if (count_serving(p) >= time_min(fit, k->groups) || leader_is_struck)
        p->served_ms = now(p);
    if (broken_leads != p->broken_leads) /* its term has a bound of its own */
        p->served_ms = now(p);
    p->broken_leads = broken_leads;
    if (now(p) - time_max(p->served_ms, p->event_ms) > (broken_leads ? p->bounds.trial_ms : p->bounds.failover_ms))
        fail(p, NO_SERVICE, "the cluster");
}

static bool has_leader(struct cluster *k)
{
    EACH_POD (pod, k)
        if (group_of(pod) >= 0)
            return true;
    return false;
}

/* Chance decides which Pod leads on a flaky server, but one must, even if all of them yield. */
static void check_leadership(struct promises *p, const struct pod *pod)
{
    struct cluster *k = p->cluster;
    struct pod_history *h = history_of(p, pod);
    bool stands_by = pod->copy->runs && !pod->is_deleted && cluster_reaches_server(k, pod->node);
    if (!k->stage.failing_percent || has_leader(k) || !stands_by)
        h->could_lead_ms = now(p);
    if (now(p) - h->could_lead_ms > p->bounds.flaky_ms)
        fail(p, NO_LEADER, pod->name);
}

static bool is_good_rollout(const struct promises *p)
{
    return p->cluster->target && p->cluster->target->flaw == NO_FLAW && !p->is_complete;
}

static void check_progress(struct promises *p)
{
    int64_t since_ms = time_max(time_max(p->event_ms, p->disturbed_ms), p->rollout_ms);
    EACH_POD (pod, p->cluster)
        if (pod->version == p->cluster->target)
            since_ms = time_max(since_ms, pod->is_set_up ? pod->main.start_ms : pod->set_up_ms);
    if (is_good_rollout(p) && now(p) - since_ms > p->bounds.rollout_ms)
        fail(p, ROLLOUT_IS_STUCK, p->cluster->target->name);
}

bool promises_excuse_wait(struct promises *p)
{
    struct cluster *k = p->cluster;
    if (!is_good_rollout(p) || k->is_server_down)
        return false;
    struct version_history *past = past_of(p, k->target);
    int64_t tried_ms = time_max(past->tried_ms, past->noted_ms), struck_ms = time_max(p->disturbed_ms, past->deleted_ms);
    bool was_cut_short = tried_ms > past->tried_ms && struck_ms >= tried_ms - CLUSTER_STEP_MS;
    if (!(past->is_spoiled || was_cut_short) || now(p) - tried_ms < p->bounds.settle_ms)
        return false;

    bool waits = false;
    EACH_POD (pod, k) {
        if (pod->version != k->target || pod->is_deleted)
            continue;
        if (group_of(pod) >= 0 || pod->created_ms > tried_ms + p->skew_ms)
            return false;
        waits = waits || !is_proven(pod);
    }
    if (!waits)
        return false;

    if (past->excused_ms != tried_ms) /* with skew, the operator may have to delete several Pods for one trial */
        excuse(p, EXCUSED_SPOILED_TRIAL, k->target->name);
    past->excused_ms = tried_ms;
    p->event_ms = now(p);
    return true;
}

/* ---- no container works on old files ---- */

static void outdate_others(struct promises *p, const struct pod *leader)
{
    EACH_POD (pod, p->cluster) {
        struct pod_history *h = history_of(p, pod);
        if (pod == leader || h->number != pod->number || h->outdated == h->worked_in)
            continue;
        h->outdated = h->worked_in;
        p->counts[OUTDATED_CONTAINERS] += h->outdated == pod->main.starts;
    }
}

static void check_files(struct promises *p, const struct pod *pod)
{
    struct pod_history *h = history_of(p, pod);
    if (!p->cluster->has_writable_root || p->cluster->groups > 1 || !pod->copy->runs || !fake_keeper_works(&pod->copy->keeper))
        return;
    if (h->outdated == pod->main.starts)
        fail(p, WORKS_ON_OLD_FILES, pod->name);
    h->worked_in = pod->main.starts;

    /* The others learn of its health only from a renewal. */
    int64_t healthy_ms = time_max(h->passes_ms + p->cluster->healthy_after_ms, p->disturbed_ms);
    if (is_proven(pod) && now(p) - healthy_ms > p->bounds.renew_ms)
        outdate_others(p, pod);
}

/* ---- all of them ---- */

void promises_begin_rollout(struct promises *p)
{
    p->rollout_ms = now(p);
    p->is_complete = false;
}

void promises_note_event(struct promises *p)
{
    p->event_ms = p->disturbed_ms = now(p);
}

void promises_check(struct promises *p, bool has_fault)
{
    struct cluster *k = p->cluster;
    if (has_fault)
        p->disturbed_ms = now(p);
    if (k->is_server_down)
        p->event_ms = now(p);
    if (k->stage.failing_percent)
        p->event_ms = p->flaky_ms = now(p);

    follow_notes(p);
    EACH_POD (pod, k) {
        struct pod_history *h = history_of(p, pod);
        if (h->number != pod->number)
            *h = (struct pod_history){ .number = pod->number, .group = -1, .could_lead_ms = now(p) };
        follow_health(p, pod);
        follow_term(p, pod);
        check_availability(p, pod);
        check_endpoint(p, pod);
        check_leadership(p, pod);
        check_files(p, pod);
    }
    check_completion(p);
    check_service(p);
    check_progress(p);
}
