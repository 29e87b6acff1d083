#include "cli/run/elector.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bug.h"
#include "cli/client/session.h"

/* ---- orders ---- */

/* No input leads to more than one message. */
static void order_keeper(struct elector *x, const struct supervisor_message *m)
{
    BUG_UNLESS(x->orders.message.kind == SUPERVISOR_MESSAGE_NONE);
    x->orders.message = *m;
}

static void begin_checks(struct elector *x)
{
    x->orders.check = ELECTOR_CHECK_BEGIN;
    x->passes_check = !x->config->check;
}

static struct elector_orders take_orders(struct elector *x)
{
    struct elector_orders orders = x->orders;
    x->orders = (struct elector_orders){ .remarks = 0 };
    return orders;
}

/* ---- the state of the work ---- */

/* No other function changes the state. elector.h has the diagram. */
static void enter(struct elector *x, enum work_state state)
{
    x->work = state;

    /* A worker need not pass its checks and probes while it stops. */
    if (state == WORK_STOPPING || state == WORK_IDLE) {
        x->orders.check = ELECTOR_CHECK_END;
        vitals_end(&x->vitals);
    }

    if (state == WORK_IDLE) {
        x->hangs = x->is_out_of_reach = false;
        vitals_forget_start(&x->vitals);
    }
}

/* ---- starting and stopping the work ---- */

static void copy(char *to, size_t size, const char *from)
{
    snprintf(to, size, "%s", from);
}

/* Sets the identity and the namespace of this candidate in the environment of CMD. */
static void set_candidate(struct supervisor_message *m, const leasehold_group *g)
{
    copy(m->start.identity, sizeof m->start.identity, leasehold_group_identity(g));
    copy(m->start.namespace_name, sizeof m->start.namespace_name, leasehold_group_namespace(g));
}

/* With --warm: starts CMD on standby, without a deadline. It learns by SUPERVISOR_TURN that it may work. */
static void prepare(struct elector *x)
{
    const leasehold_group *g = x->elections[0];
    if (!x->config->supervisor.warm)
        return;

    struct supervisor_message m = { .kind = SUPERVISOR_START, .term = x->start.term + 1, .kill_at_boot_ns = SUPERVISOR_NO_DEADLINE_NS };
    if (x->config->group_count == 1)
        copy(m.start.group, sizeof m.start.group, leasehold_group_name(g));
    set_candidate(&m, g);
    x->start = m;
    x->warm = WARM_LOADING;
    order_keeper(x, &m);
}

/* Stores the group that is led, and the values for the environment of CMD. */
static void choose_work(struct elector *x, const leasehold_event *e)
{
    struct supervisor_message m = { .kind = SUPERVISOR_START };
    leasehold_group *g = leasehold_event_group(e);
    x->leading = g;
    m.start.fencing_token = strtoull(leasehold_event_token(e), NULL, 10);
    copy(m.start.group, sizeof m.start.group, leasehold_group_name(g));
    set_candidate(&m, g);
    if (x->config->has_slots)
        copy(m.start.slot, sizeof m.start.slot, strrchr(leasehold_group_name(g), '-') + 1);
    copy(m.start.lock_uid, sizeof m.start.lock_uid, leasehold_event_lock_uid(e));
    x->start.start = m.start;
}

/* Sends START or TURN with the deadlines of the leases. The keeper answers at once or after --cleanup, even if it is too late to start. The
 * elector waits for that until another renew deadline after the end of the term. */
static void send_start(struct elector *x)
{
    x->start.has_stood_by = x->has_stood_by;
    x->start.kill_at_boot_ns = x->lease_set.kill_at_ns;
    x->start.stop_at_boot_ns = x->lease_set.stop_at_ns;
    x->start.latest_start_boot_ns = x->lease_set.stop_at_ns - x->config->half_deadline_ns;
    x->answer_by_ns = x->start.stop_at_boot_ns + 2 * x->config->half_deadline_ns + x->config->supervisor.cleanup_timeout_ns;
    order_keeper(x, &x->start);
    enter(x, WORK_STARTING);
}

static void start(struct elector *x)
{
    own_files_begin_work(&x->rollout.files, run_config_has_hook(x->config));
    x->start.kind = x->config->supervisor.warm ? SUPERVISOR_TURN : SUPERVISOR_START;
    x->start.term += !x->config->supervisor.warm;
    job_leads(&x->job);
    x->orders.remarks |= ELECTOR_BEGINS_TO_WORK;
    send_start(x);
    x->orders.is_renewed = true;
}

static leasehold_group *group_of_lease(const struct elector *x, size_t lease)
{
    return lease == 0 ? x->leading : x->base_group;
}

/* Notifies the elections that all work of the present term has ended. */
static void work_stopped(struct elector *x)
{
    struct lease_set ended = lease_set_end(&x->lease_set);
    enter(x, WORK_IDLE);

    for (size_t i = 0; i < ended.count; i++)
        if (ended.leases[i].term)
            leasehold_group_work_stopped(group_of_lease(x, i), ended.leases[i].term);
    if (ended.count > 1)
        leasehold_group_resign(x->base_group, LEASEHOLD_FOREVER);

    if (x->job.tick.interval_us) /* its job never begins again */
        leasehold_service_stop(x->service);
    x->leading = NULL;
}

/* Returns an order for the present term, with its deadlines. */
static struct supervisor_message new_order(const struct elector *x, enum supervisor_message_kind kind)
{
    return (struct supervisor_message){
        .kind = kind, .term = x->start.term, .kill_at_boot_ns = x->lease_set.kill_at_ns, .stop_at_boot_ns = x->lease_set.stop_at_ns
    };
}

static void extend(struct elector *x)
{
    struct supervisor_message m = new_order(x, SUPERVISOR_DEADLINE);
    if (x->work == WORK_POSTPONED)
        send_start(x);
    else
        order_keeper(x, &m);
    x->orders.is_renewed = true;
}

static void resume(struct elector *x, int64_t now_ns)
{
    struct supervisor_message m = new_order(x, SUPERVISOR_RESUME);
    order_keeper(x, &m);
    x->orders.is_renewed = true;
    begin_checks(x);
    vitals_resume(&x->vitals, now_ns);
}

static enum supervisor_reason reason_for_log(int reason)
{
    switch (reason) {
    case LEASEHOLD_REASON_RENEW_DEADLINE:
        return SUPERVISOR_REASON_RENEW_DEADLINE;
    case LEASEHOLD_REASON_LOST:
        return SUPERVISOR_REASON_LOST;
    case LEASEHOLD_REASON_RESIGNED:
        return SUPERVISOR_REASON_RESIGNED;
    default:
        return SUPERVISOR_REASON_CLOSED;
    }
}

static bool has_failed_probe(const struct elector *x)
{
    return x->vitals.state == VITALS_FAILED;
}

/* Returns STOP or MUST_KILL, with the time that the worker gets and the reason for the log. */
static struct supervisor_message new_stop_order(const struct elector *x, int reason)
{
    struct supervisor_message m = { .kind = SUPERVISOR_STOP,
                                    .term = x->start.term,
                                    .kill_at_boot_ns = x->lease_set.kill_at_ns,
                                    .stop = SUPERVISOR_STOP_LOSS,
                                    .reason = reason_for_log(reason) };
    if (x->lease_set.urgency == LEASE_SET_MUST_KILL)
        m.kind = SUPERVISOR_MUST_KILL;
    if (x->lease_set.urgency != LEASE_SET_ON_REQUEST)
        return m;

    m.stop = SUPERVISOR_STOP_REQUEST;
    if (x->hangs) {
        m.reason = SUPERVISOR_REASON_CHECK_FAILED;
    } else if (has_failed_probe(x)) {
        m.reason = SUPERVISOR_REASON_PROBE_FAILED;
        m.grace_ns = x->config->vitals[x->vitals.failed].grace_s * NS_PER_S;
    }
    return m;
}

static void send_stop(struct elector *x, int reason)
{
    struct supervisor_message m = new_stop_order(x, reason);

    /* After a request of the user, the keeper has stopped the work by itself. */
    bool is_by_user = m.stop == SUPERVISOR_STOP_REQUEST && reason == LEASEHOLD_REASON_CLOSED && !has_failed_probe(x);
    if (is_by_user)
        return;

    if (x->is_out_of_reach && m.kind == SUPERVISOR_MUST_KILL)
        x->orders.remarks |= ELECTOR_SURVIVOR_WITHOUT_LEASE;
    order_keeper(x, &m);
}

static void pause_work(struct elector *x, int reason, int64_t now_ns)
{
    struct supervisor_message m = new_stop_order(x, reason);
    m.kind = SUPERVISOR_PAUSE;
    order_keeper(x, &m);
    x->orders.check = ELECTOR_CHECK_END;
    vitals_pause(&x->vitals, now_ns);
}

static void stop(struct elector *x, int reason, int64_t now_ns)
{
    /* The keeper has already answered, and will not answer again. With --warm, the program can wait for the next turn. */
    if (x->work == WORK_POSTPONED) {
        if (!x->config->supervisor.warm)
            send_stop(x, reason);
        work_stopped(x);
        return;
    }

    /* Only work that is known to run can be paused. */
    bool wants_pause = x->config->supervisor.pause && x->lease_set.urgency == LEASE_SET_AFTER_LOSS;
    if (x->work == WORK_RUNNING && wants_pause) {
        pause_work(x, reason, now_ns);
        return;
    }

    send_stop(x, reason);
    enter(x, WORK_STOPPING);
}

/* The elections renew the leases of paused work as soon as the server answers, unless another candidate has led. */
static void pause_leases(struct elector *x)
{
    lease_set_freeze(&x->lease_set);
    for (size_t i = 0; i < x->lease_set.count; i++)
        leasehold_group_work_paused(group_of_lease(x, i), x->lease_set.leases[i].term);
}

/* Work that cannot be killed goes on after its term. Each renewal is then safer than none, since it keeps a second worker from starting. */
static void keep_leases_of_survivor(struct elector *x)
{
    bool has_expired = x->lease_set.state == LEASE_SET_WORKING && x->lease_set.urgency == LEASE_SET_AFTER_LOSS;
    if (x->is_out_of_reach && has_expired)
        pause_leases(x);
}

/* The election and the keeper do not know of a time in which the machine stood still. Another candidate may already lead. */
struct elector_orders elector_on_standstill(struct elector *x, int64_t now_ns)
{
    if (now_ns < x->lease_set.kill_at_ns) {
        x->orders.remarks |= ELECTOR_STOOD_STILL;
        x->lease_set.urgency = LEASE_SET_MUST_KILL;
        stop(x, LEASEHOLD_REASON_RENEW_DEADLINE, now_ns);
    }
    return take_orders(x);
}

/* ---- old files (docs/reference/rollouts.md, "Files of a former leader") ---- */

static void restart(struct elector *x)
{
    if (x->restarts)
        return;
    x->restarts = true;
    x->orders.remarks |= ELECTOR_DROPS_OLD_FILES;
    leasehold_service_stop(x->service);
}

/* True if the next container would undo a handover: by a priority, if no file can tell it of the handover, or although --check fails. */
static bool would_forget_handover(const struct elector *x)
{
    return (x->config->election.priority > 0 && !x->config->local_lock) || x->is_held_back;
}

/* Behind another revision, a rollout usually deletes the Pod, and a restart would only slow that down. Behind our own, the Pod is a
 * standby, and must not need a restart when the leader fails. */
static void restart_if_due(struct elector *x)
{
    bool is_early = x->rollout.follows_own_revision && !would_forget_handover(x);
    if (rollout_needs_restart(&x->rollout) && x->work == WORK_IDLE && (is_early || x->rollout.would_lead))
        restart(x);
}

/* With --warm, the next program would start at once, in the container that the hook has drained. */
static void prepare_or_restart(struct elector *x)
{
    if (x->config->supervisor.warm && run_config_has_hook(x->config) && rollout_needs_restart(&x->rollout))
        restart(x);
    else
        prepare(x);
}

/* ---- the base group, whose lease slot 0 also needs ---- */

bool elector_uses_base_group(const struct elector *x)
{
    return x->base_group && !x->ignores_base_group;
}

/* Slot 0 is led, but a candidate without --slots was faster. That one counts as the owner of slot 0. */
static bool has_lost_base_group(const struct elector *x)
{
    return x->lease_set.state == LEASE_SET_WAITING && session_another_leads(x->base_group);
}

static void campaign_for_base_group(struct elector *x)
{
    if (has_lost_base_group(x))
        work_stopped(x);
    else
        leasehold_group_resign(x->base_group, 1); /* campaign at once */
}

static bool is_base_group_forbidden(const struct elector *x)
{
    bool leads_it = x->lease_set.leases[1].term != 0;
    if (!elector_uses_base_group(x) || leads_it)
        return false;
    return slots_base_is_forbidden(x->base_group, x->elections[0], x->lease_set.state == LEASE_SET_WAITING);
}

/* If the Role does not allow the lock without a number, slot 0 works without it. */
struct elector_orders elector_on_dispatch(struct elector *x)
{
    if (is_base_group_forbidden(x)) {
        x->orders.remarks |= ELECTOR_BASE_FORBIDDEN;
        x->ignores_base_group = true;
        leasehold_group_close(x->base_group);
        if (lease_set_waive(&x->lease_set))
            start(x);
    }
    restart_if_due(x);
    return take_orders(x);
}

/* ---- events of the elections ---- */

static enum lease_set_urgency urgency_of(const leasehold_event *e)
{
    if (leasehold_event_must_kill(e))
        return LEASE_SET_MUST_KILL;
    return leasehold_event_reason(e) == LEASEHOLD_REASON_RENEW_DEADLINE ? LEASE_SET_AFTER_LOSS : LEASE_SET_ON_REQUEST;
}

static void on_term(struct elector *x, const leasehold_event *e, enum lease_set_event_kind kind, int64_t now_ns)
{
    leasehold_group *g = leasehold_event_group(e);
    int reason = leasehold_event_reason(e);
    struct lease_set_event event = { .kind = kind,
                                     .lease = g == x->base_group,
                                     .term = leasehold_event_term(e),
                                     .stop_at_ns = (int64_t)leasehold_event_leading_until_ns(e),
                                     .kill_at_ns = (int64_t)leasehold_event_stop_by_ns(e),
                                     .needs_base_group = elector_uses_base_group(x) && g == x->elections[0],
                                     .urgency = urgency_of(e) };
    if (event.lease == 0 && kind != LEASE_SET_STARTED_LEADING && g != x->leading)
        return;

    enum lease_set_order order = lease_set_step(&x->lease_set, &event);
    if (event.lease == 0 && kind == LEASE_SET_STARTED_LEADING && order != LEASE_SET_REFUSE)
        choose_work(x, e);

    switch (order) {
    case LEASE_SET_NOTHING:
        break;
    case LEASE_SET_REFUSE: /* the balancer allows only one leading group: this is a second check that no work starts for another term */
        leasehold_group_work_stopped(g, event.term);
        break;
    case LEASE_SET_CAMPAIGN:
        campaign_for_base_group(x);
        break;
    case LEASE_SET_START:
        if (rollout_needs_restart(&x->rollout)) {
            restart(x);
            work_stopped(x);
        } else {
            start(x);
        }
        break;
    case LEASE_SET_EXTEND:
        extend(x);
        break;
    case LEASE_SET_STOP:
        stop(x, reason, now_ns);
        keep_leases_of_survivor(x);
        break;
    case LEASE_SET_RESUME:
        resume(x, now_ns);
        break;
    case LEASE_SET_REPEAT:
        leasehold_group_work_paused(g, event.term);
        break;
    case LEASE_SET_END:
        work_stopped(x);
        break;
    }
}

struct elector_orders elector_on_event(struct elector *x, const leasehold_event *e, int64_t now_ns)
{
    const leasehold_group *g = leasehold_event_group(e);

    switch (leasehold_event_kind(e)) {
    case LEASEHOLD_EVENT_STARTED_LEADING:
        on_term(x, e, LEASE_SET_STARTED_LEADING, now_ns);
        break;
    case LEASEHOLD_EVENT_EXTENDED:
        on_term(x, e, LEASE_SET_EXTENDED, now_ns);
        break;
    case LEASEHOLD_EVENT_STOP_WORK:
        on_term(x, e, LEASE_SET_STOP_WORK, now_ns);
        break;
    case LEASEHOLD_EVENT_RESUMED:
        on_term(x, e, LEASE_SET_RESUMED, now_ns);
        break;
    case LEASEHOLD_EVENT_LEADER_CHANGED:
        x->has_stood_by = x->has_stood_by || elector_others_lead(x);
        if (g == x->base_group && has_lost_base_group(x))
            work_stopped(x);
        break;
    case LEASEHOLD_EVENT_CLOSED:
        if (!g)
            x->orders.is_finished = true;
        else if (job_is_skipped(&x->job))
            leasehold_service_stop(x->service);
        break;
    default:
        break;
    }
    return take_orders(x);
}

/* ---- messages of the keeper ---- */

/* With --on-outage=pause the keeper stops a worker that cannot be frozen while the election still leads. So the election must not take the
 * end of the worker for a failure, after which another candidate should lead. */
static void campaign_after_early_stop(struct elector *x, const struct supervisor_message *m)
{
    bool by_keeper = m->outcome == SUPERVISOR_OVERDUE && x->lease_set.urgency == LEASE_SET_NOT_AT_ALL;
    bool is_early = x->config->supervisor.pause && by_keeper && !m->run_ends;
    for (size_t i = 0; is_early && i < x->lease_set.count; i++)
        if (x->lease_set.leases[i].term)
            leasehold_group_resign(group_of_lease(x, i), 1); /* campaign again at once */
}

/* True if `m` answers a START or TURN whose work is still wanted. */
static bool answers_start(const struct elector *x, const struct supervisor_message *m)
{
    return x->work == WORK_STARTING && m->term == x->start.term;
}

static void on_work_started(struct elector *x, const struct supervisor_message *m, int64_t now_ns)
{
    if (!answers_start(x, m))
        return;

    enter(x, WORK_RUNNING);
    begin_checks(x);
    x->vitals.is_on_trial = x->rollout.settings.revision[0] && !x->rollout.is_proven;
    vitals_start(&x->vitals, now_ns);
}

static void on_work_stopped(struct elector *x, const struct supervisor_message *m)
{
    /* The first cleanup has run in place of the work. */
    bool has_cleaned = m->outcome == SUPERVISOR_NOT_STARTED_CLEANED && !m->run_ends;
    if (has_cleaned && answers_start(x, m)) {
        send_start(x);
        return;
    }

    /* The next renewal leaves enough time to start. */
    bool is_late = m->outcome == SUPERVISOR_NOT_STARTED_LATE;
    if (is_late && answers_start(x, m)) {
        enter(x, WORK_POSTPONED);
        return;
    }

    /* With --warm the program runs although its turn came too late. It is being stopped, and another WORK_STOPPED follows. */
    if (is_late && x->config->supervisor.warm)
        return;

    /* Stop the service first. Otherwise it would release the lock and campaign again. */
    if (m->run_ends)
        leasehold_service_stop(x->service);
    if (m->term != x->start.term)
        return;

    campaign_after_early_stop(x, m);
    work_stopped(x);
    if (!m->run_ends && !has_failed_probe(x))
        prepare_or_restart(x);
}

struct elector_orders elector_on_message(struct elector *x, const struct supervisor_message *m, int64_t now_ns)
{
    if (m->kind == SUPERVISOR_WORK_STARTED || m->kind == SUPERVISOR_WORK_STOPPED)
        x->answer_by_ns = INT64_MAX;
    job_on_message(&x->job, x->elections[0], m);

    switch (m->kind) {
    case SUPERVISOR_WORK_STARTED:
        on_work_started(x, m, now_ns);
        break;
    case SUPERVISOR_WORK_STOPPED:
        on_work_stopped(x, m);
        break;
    case SUPERVISOR_WORK_PREPARED: /* it can come after TURN_READ */
        x->has_announced = true;
        if (x->warm == WARM_LOADING)
            x->warm = WARM_PREPARED;
        break;
    case SUPERVISOR_TURN_READ:
        x->warm = WARM_HAS_TURN;
        break;
    case SUPERVISOR_STOP_ASKED: /* an election that is closing would not renew after an outage, so for a survivor WORK_STOPPED does this */
        if (!x->is_out_of_reach || x->work == WORK_IDLE)
            leasehold_service_stop(x->service);
        break;
    case SUPERVISOR_WORK_PAUSED:
        if (x->work == WORK_IDLE || m->term != x->start.term)
            break;
        vitals_pause(&x->vitals, now_ns);
        pause_leases(x);
        break;
    case SUPERVISOR_WORK_OUT_OF_REACH:
        x->is_out_of_reach = m->term == x->start.term;
        keep_leases_of_survivor(x);
        break;
    case SUPERVISOR_SIGNAL_WITHHELD:
        vitals_await_start(&x->vitals);
        break;
    case SUPERVISOR_CMD_EXITED: /* the leader renews the lease until the whole process tree has ended */
        x->has_exited = true;
        x->orders.check = ELECTOR_CHECK_END; /* it would fail without CMD, and cut a job's background processes */
        vitals_end(&x->vitals);
        break;
    default:
        break;
    }
    return take_orders(x);
}

/* ---- the health of the worker ---- */

static void report_health(struct elector *x)
{
    struct rollout_worker worker = { .runs = x->vitals.state == VITALS_RUNNING,
                                     .has_started = vitals_have_started(&x->vitals),
                                     .is_ready = vitals_are_ready(&x->vitals),
                                     .passes = vitals_pass(&x->vitals) && x->passes_check && x->warm == WARM_HAS_TURN,
                                     .loads = x->warm == WARM_LOADING,
                                     .is_held_back = x->is_held_back };
    for (size_t i = 0; i < x->config->group_count; i++) { /* some may have closed while the worker stops */
        rollout_set_worker(x->elections[i], worker);
        warm_set_loading(x->elections[i], worker.loads, x->config->announces, x->has_announced);
    }
}

/* With several copies, the others take the requests of one that stops. */
static bool drains_with_label(const struct run_config *c)
{
    return c->supervisor.in_application && !c->has_slots && c->group_count == 1;
}

/* The elections read the result in the next dispatch. If a term ends there with the label withheld, its stop is no drain. */
static bool should_withhold_label(const struct elector *x)
{
    bool has_failed = x->has_exited || x->hangs || has_failed_probe(x);
    if (has_failed)
        return true;

    /* The probes end with the stop signal, so their last result holds. */
    bool drains = x->work == WORK_STOPPING && x->lease_set.urgency == LEASE_SET_ON_REQUEST;
    if (drains && drains_with_label(x->config))
        return x->withholds_label;

    const struct vital_spec *specs = x->config->vitals;
    bool has_readiness = specs[VITAL_STARTUP].action != VITAL_NONE || specs[VITAL_READINESS].action != VITAL_NONE;
    return has_readiness && !vitals_are_ready(&x->vitals);
}

static void follow_label(struct elector *x)
{
    bool withholds = should_withhold_label(x);
    if (withholds == x->withholds_label)
        return;

    x->withholds_label = withholds;
    for (size_t i = 0; i < x->config->group_count; i++)
        notice_withhold_label(x->elections[i], withholds);
}

static void report_start(struct elector *x)
{
    bool is_news = x->vitals.start == VITALS_STARTED && x->started_term != x->start.term;
    if (!is_news || x->config->supervisor.start_limit_ns == 0)
        return;

    x->started_term = x->start.term;
    order_keeper(x, &(struct supervisor_message){ .kind = SUPERVISOR_HAS_STARTED, .term = x->start.term });
}

struct elector_orders elector_on_probes(struct elector *x)
{
    /* A failed probe ends the run, so that Kubernetes counts a restart, and backs off. */
    if (has_failed_probe(x) && !x->closes_after_probe) {
        x->closes_after_probe = true;
        leasehold_service_stop(x->service);
    }

    follow_label(x);
    report_health(x);
    report_start(x);
    return take_orders(x);
}

void elector_on_check(struct elector *x, enum health_verdict verdict, bool passes)
{
    x->passes_check = passes;
    if (verdict == HEALTH_SAME)
        return;

    x->hangs = x->is_held_back = verdict == HEALTH_HANGS;
    for (size_t i = 0; i < x->config->group_count; i++)
        leasehold_group_resign(x->elections[i], x->hangs ? LEASEHOLD_FOREVER : 0);
    follow_label(x);
}

void elector_on_kubelet(struct elector *x, int64_t probed_ns)
{
    relief_see_probe(&x->relief, probed_ns);
}

bool elector_others_lead(const struct elector *x)
{
    for (size_t i = 0; i < x->config->group_count; i++)
        if (!session_another_leads(x->elections[i]))
            return false;
    return true;
}

/* ---- time ---- */

struct elector_orders elector_on_time(struct elector *x, int64_t now_ns)
{
    /* Without a keeper there is no reason to hold the lock. It is not released, since the worker may still run. */
    if (now_ns >= x->answer_by_ns) {
        x->orders.gives_up_keeper = true;
        return take_orders(x);
    }

    if (job_gives_up(&x->job, x->elections[0], now_ns))
        leasehold_service_stop(x->service);
    report_health(x); /* a renewal must not prove a worker that has just ended */
    return take_orders(x);
}

int64_t elector_deadline(const struct elector *x)
{
    return time_min(x->answer_by_ns, x->job.tick.wake_ns);
}

/* ---- beginning and end ---- */

static void prepare_options(leasehold_options *o)
{
    leasehold_options_set(o, "extended-events", "yes");
    /* This overrides the environment. Only the keeper knows when the work has stopped, so the release must wait for its report. */
    leasehold_options_set(o, "confirm-stop", "yes");
    o->traits.always_reports = true;
}

bool elector_open(struct elector *x, const struct run_config *config, const struct job *job, int64_t now_ns, char message[MESSAGE_MAX])
{
    *x = (struct elector){ .config = config,
                           .answer_by_ns = INT64_MAX,
                           .vitals.specs = config->vitals,
                           .passes_check = !config->check,
                           .rollout.settings = config->rollout,
                           .job = *job };
    if (config->supervisor.warm) /* if CMD fails on standby, the leader need not be stopped */
        x->rollout.requests_from_ns = time_sum(now_ns, config->rollout.healthy_after_ns);
    prepare_options(config->options);
    config->options->traits.drains_with_label = drains_with_label(config);

    int error = leasehold_service_open(&x->service, config->options);
    if (error < 0) {
        const char *why = leasehold_options_error(config->options);
        copy(message, MESSAGE_MAX, *why ? why : leasehold_strerror(error));
        return false;
    }

    service_attach_run(x->service, x->job.tick.interval_us ? &x->job.tick : NULL, config->rollout.revision[0] ? &x->rollout : NULL);
    if (config->supervisor.in_application && !x->job.tick.interval_us) /* a job cannot continue in another Pod */
        service_attach_relief(x->service, &x->relief);
    return true;
}

bool elector_open_elections(struct elector *x, char message[MESSAGE_MAX])
{
    const struct run_config *c = x->config;
    bool is_open = true;
    for (size_t i = 0; i < c->group_count && is_open; i++)
        is_open = leasehold_group_open(&x->elections[i], x->service, c->groups[i], LEASEHOLD_CANDIDATE, NULL) == 0;
    if (is_open && c->base_group)
        is_open = slots_open_base(x->service, c->base_group, x->elections[0], &x->base_group);

    if (!is_open)
        leasehold_service_error(x->service, message, MESSAGE_MAX);
    return is_open;
}

struct elector_orders elector_begin(struct elector *x)
{
    prepare(x);
    return take_orders(x);
}

int elector_exit_code(const struct elector *x)
{
    return has_failed_probe(x) ? EXIT_FAILED : job_exit_code(&x->job, x->config->skipped_status);
}

void elector_close(struct elector *x)
{
    for (size_t i = 0; i < x->config->group_count; i++)
        x->elections[i] = leasehold_group_unref(x->elections[i]);
    x->base_group = leasehold_group_unref(x->base_group);
    x->service = leasehold_service_unref(x->service);
}
