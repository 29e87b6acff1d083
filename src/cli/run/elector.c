/* The elector of `leasehold run`: the process that takes part in the election, and orders the keeper to start and stop CMD. */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/time.h"
#include "cli/run/lease_set.h"
#include "cli/common/http.h"
#include "cli/common/now.h"
#include "cli/run/run.h"
#include "cli/common/check.h"
#include "cli/common/session.h"
#include "cli/run/standstill.h"
#include "cli/run/once_every.h"
#include "cli/run/vitals_runner.h"
#include "cli/common/status_file.h"
#include "cli/common/log.h"
#include "status_server/status_server.h"
#include "service/features/notice.h"
#include "service/features/rollout.h"
#include "supervisor/supervisor.h"

#define OUTAGE_PATIENCE_NS (2 * NS_PER_S) /* How long the server may give no answer before the log reports an outage. */

struct elector {
    struct run *run;
    const struct run_config *config; /* that of `run` */
    leasehold_service *service;
    leasehold_group *elections[RUN_GROUPS_MAX]; /* the elections of config->groups, in the same order */
    struct status_server *status_server;        /* NULL: no --http */
    struct status_file *status_file;            /* NULL: no --status-file */
    struct check *check;                        /* NULL: no --check */
    bool hangs;                                 /* --check has failed too often, and the worker has not ended yet */
    int keeper_fd;
    /* The group whose term the keeper is working on, or waits for, until the work has stopped. NULL: none. */
    leasehold_group *leading;
    /* With --slots: the group without a number, whose lease slot 0 also needs (slots.h). NULL: there is none. */
    leasehold_group *base_group;
    bool ignores_base_group; /* the Role does not allow that lock */
    /* For slots_log_wait(). */
    char known_holder[LEASEHOLD_IDENTITY_MAX + 1];
    /* The leases of the work. The keeper has its own numbers for terms, which count those of all groups. */
    struct lease_set lease_set;
    /* The keeper received START too late for this term. START is sent again with the next extension. 0: none. */
    uint64_t waiting_term;
    /* The last term that the keeper was ordered to stop. It must not be started again. */
    uint64_t stopped_term;
    struct supervisor_message start;
    /* CLOCK_BOOTTIME by which the keeper must have answered START. INT64_MAX: no answer is missing. */
    int64_t answer_by_ns;
    struct standstill standstill;
    struct vitals vitals;
    struct vitals_runner *vitals_runner; /* NULL: the worker has no probes */
    bool has_exited;                     /* CMD has ended by itself, but processes that it left behind keep the term going */
    bool is_out_of_reach;                /* the keeper may be unable to end the work of this term */
    bool withholds_label;
    struct rollout rollout; /* for --revision; the service uses it */
};

/* ---- orders for the keeper ----
 *
 * The result of supervisor_send() is ignored. If the socket is full, a DEADLINE may be lost, but the next one replaces it. If the keeper
 * has ended, poll() reports that. */

/* Sends START. The keeper answers it at once or after --cleanup, even if it is too late to start. If it does not answer within another
 * renew deadline after the end of the term, see give_up_keeper(). */
static void send_start(struct elector *x)
{
    x->answer_by_ns = x->start.stop_at_boot_ns + 2 * x->config->half_deadline_ns + x->config->supervisor.cleanup_timeout_ns;
    supervisor_send(x->keeper_fd, &x->start);
}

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
    supervisor_send(x->keeper_fd, &m);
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

/* Sets the deadlines of START to those of the leases. */
static void set_start_deadlines(struct elector *x)
{
    x->start.kill_at_boot_ns = x->lease_set.kill_at_ns;
    x->start.stop_at_boot_ns = x->lease_set.stop_at_ns;
    x->start.latest_start_boot_ns = x->lease_set.stop_at_ns - x->config->half_deadline_ns;
    x->waiting_term = 0;
}

static void note_renewal(struct elector *x)
{
    standstill_renewed(&x->standstill, x->lease_set.kill_at_ns, x->config->election.renew_interval_ns);
}

static void start(struct elector *x)
{
    x->start.kind = x->config->supervisor.warm ? SUPERVISOR_TURN : SUPERVISOR_START;
    x->start.term += !x->config->supervisor.warm;
    run_once_every_leads(x->run);
    set_start_deadlines(x);
    send_start(x);
    note_renewal(x);
}

/* True if the keeper has been ordered to start work, and the work has not ended yet. */
static bool works(const struct elector *x)
{
    return x->lease_set.state == LEASE_SET_WORKING || x->lease_set.state == LEASE_SET_FROZEN;
}

static leasehold_group *group_of_lease(const struct elector *x, size_t lease)
{
    return lease == 0 ? x->leading : x->base_group;
}

/* Notifies the elections that all work of the present term has ended. */
static void work_stopped(struct elector *x)
{
    struct lease_set ended = lease_set_end(&x->lease_set);
    x->hangs = x->is_out_of_reach = false;
    check_worker_ended(x->check);
    vitals_end(&x->vitals);

    for (size_t i = 0; i < ended.count; i++)
        if (ended.leases[i].term)
            leasehold_group_work_stopped(group_of_lease(x, i), ended.leases[i].term);
    if (ended.count > 1)
        leasehold_group_resign(x->base_group, LEASEHOLD_FOREVER);

    if (x->run->once_every.interval_us) /* its job never begins again */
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
    if (x->waiting_term == m.term) {
        set_start_deadlines(x);
        send_start(x);
    } else {
        supervisor_send(x->keeper_fd, &m);
    }
    note_renewal(x);
}

static void resume(struct elector *x)
{
    struct supervisor_message m = new_order(x, SUPERVISOR_RESUME);
    supervisor_send(x->keeper_fd, &m);
    note_renewal(x);
    check_worker_started(x->check, x->start.start.group, x->start.start.slot);
    vitals_resume(&x->vitals, now_ns());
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

static void stop(struct elector *x, int reason)
{
    struct supervisor_message m = { .kind = SUPERVISOR_STOP, .term = x->start.term, .kill_at_boot_ns = x->lease_set.kill_at_ns };
    m.stop = x->lease_set.urgency == LEASE_SET_ON_REQUEST ? SUPERVISOR_STOP_REQUEST : SUPERVISOR_STOP_LOSS;
    m.reason = reason_for_log(reason);
    if (x->hangs && m.stop == SUPERVISOR_STOP_REQUEST) { /* a worker that hangs needs no time to finish its work */
        m.stop = SUPERVISOR_STOP_LOSS;
        m.reason = SUPERVISOR_REASON_CHECK_FAILED;
    } else if (has_failed_probe(x) && m.stop == SUPERVISOR_STOP_REQUEST) {
        m.reason = SUPERVISOR_REASON_PROBE_FAILED;
        m.grace_ns = x->config->vitals[x->vitals.failed].grace_s * NS_PER_S;
    }

    if (x->config->supervisor.warm && x->waiting_term == m.term) { /* the program has not had its turn, and can wait for the next one */
        x->waiting_term = 0;
        work_stopped(x);
        return;
    }

    /* Only work that is known to run can be paused. */
    bool runs = x->answer_by_ns == INT64_MAX && x->waiting_term != m.term;
    bool can_pause = x->config->supervisor.pause && runs && x->stopped_term != m.term;
    if (x->lease_set.urgency == LEASE_SET_MUST_KILL)
        m.kind = SUPERVISOR_MUST_KILL;
    else if (x->lease_set.urgency == LEASE_SET_AFTER_LOSS && can_pause)
        m.kind = SUPERVISOR_PAUSE;

    /* After a request of the user, the keeper has stopped the work by itself. */
    bool by_user = m.kind == SUPERVISOR_STOP && m.stop == SUPERVISOR_STOP_REQUEST && reason == LEASEHOLD_REASON_CLOSED;
    if (!by_user || has_failed_probe(x))
        supervisor_send(x->keeper_fd, &m);
    check_worker_ended(x->check);
    if (m.kind == SUPERVISOR_PAUSE) {
        vitals_pause(&x->vitals, now_ns());
        return;
    }

    vitals_end(&x->vitals);
    x->stopped_term = m.term;
    if (x->waiting_term == m.term) {
        /* The keeper has already answered START without running CMD. It will not answer again. */
        x->waiting_term = 0;
        work_stopped(x);
    }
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
static void follow_standstill(struct elector *x)
{
    if (x->lease_set.state != LEASE_SET_WORKING)
        x->standstill.next_look_ns = INT64_MAX;
    if (!standstill_has_expired(&x->standstill) || now_ns() >= x->lease_set.kill_at_ns)
        return;

    cli_log("run", "by the hardware clock the lease has expired: this machine was probably paused");
    x->lease_set.urgency = LEASE_SET_MUST_KILL;
    stop(x, LEASEHOLD_REASON_RENEW_DEADLINE);
}

/* ---- the base group, whose lease slot 0 also needs ---- */

static bool uses_base_group(const struct elector *x)
{
    return x->base_group && !x->ignores_base_group;
}

/* Slot 0 is led. If a candidate without --slots was faster, it counts as the owner of slot 0. */
static void campaign_for_base_group(struct elector *x)
{
    if (session_another_leads(x->base_group))
        work_stopped(x);
    else
        leasehold_group_resign(x->base_group, 1); /* campaign at once */
}

/* If the Role does not allow the lock without a number, slot 0 works without it. */
static void check_rights(struct elector *x)
{
    bool leads = x->lease_set.leases[1].term != 0;
    if (!uses_base_group(x) || leads || !slots_base_is_forbidden(x->base_group, x->elections[0], x->lease_set.state == LEASE_SET_WAITING))
        return;

    const char *name = leasehold_group_name(x->base_group);
    cli_log("run",
            "the API server forbids the lock %s, so --slots does not see candidates without --slots: there can be one worker too many "
            "while you change between the two; add \"%s\" to the resourceNames of the Role, and restart",
            name, name);

    x->ignores_base_group = true;
    leasehold_group_close(x->base_group);
    if (lease_set_waive(&x->lease_set))
        start(x);
}

/* ---- events of the elections ---- */

static enum lease_set_urgency urgency_of(const leasehold_event *e)
{
    if (leasehold_event_must_kill(e))
        return LEASE_SET_MUST_KILL;
    return leasehold_event_reason(e) == LEASEHOLD_REASON_RENEW_DEADLINE ? LEASE_SET_AFTER_LOSS : LEASE_SET_ON_REQUEST;
}

static void on_term(struct elector *x, const leasehold_event *e, enum lease_set_event_kind kind)
{
    leasehold_group *g = leasehold_event_group(e);
    int reason = leasehold_event_reason(e);
    struct lease_set_event event = { .kind = kind,
                                     .lease = g == x->base_group,
                                     .term = leasehold_event_term(e),
                                     .stop_at_ns = (int64_t)leasehold_event_leading_until_ns(e),
                                     .kill_at_ns = (int64_t)leasehold_event_stop_by_ns(e),
                                     .needs_base_group = uses_base_group(x) && g == x->elections[0],
                                     .urgency = urgency_of(e) };
    if (event.lease == 0 && kind != LEASE_SET_STARTED_LEADING && g != x->leading)
        return;

    enum lease_set_order order = lease_set_step(&x->lease_set, &event);
    if (event.lease == 1)
        x->run->log.optional = NULL;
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
        start(x);
        break;
    case LEASE_SET_EXTEND:
        extend(x);
        break;
    case LEASE_SET_STOP:
        stop(x, reason);
        keep_leases_of_survivor(x);
        break;
    case LEASE_SET_RESUME:
        resume(x);
        break;
    case LEASE_SET_REPEAT:
        leasehold_group_work_paused(g, event.term);
        break;
    case LEASE_SET_END:
        work_stopped(x);
        break;
    }
}

/* Handles an event. Returns true if the service has closed. */
static bool on_event(struct elector *x, const leasehold_event *e)
{
    switch (leasehold_event_kind(e)) {
    case LEASEHOLD_EVENT_STARTED_LEADING:
        on_term(x, e, LEASE_SET_STARTED_LEADING);
        break;
    case LEASEHOLD_EVENT_EXTENDED:
        on_term(x, e, LEASE_SET_EXTENDED);
        break;
    case LEASEHOLD_EVENT_STOP_WORK:
        on_term(x, e, LEASE_SET_STOP_WORK);
        break;
    case LEASEHOLD_EVENT_RESUMED:
        on_term(x, e, LEASE_SET_RESUMED);
        break;
    case LEASEHOLD_EVENT_CLOSED:
        if (leasehold_event_group(e)) {
            if (x->run->once_every.end != ONCE_EVERY_OPEN)
                leasehold_service_stop(x->service);
            break;
        }
        status_file_update(x->status_file, e);
        return true;
    case LEASEHOLD_EVENT_LEADER_CHANGED:
        if (leasehold_event_group(e) == x->base_group && x->lease_set.state == LEASE_SET_WAITING && session_another_leads(x->base_group))
            work_stopped(x); /* a candidate without --slots was faster */
        if (!run_once_every_hides(x->run, &(struct log_event){ .kind = LOG_EVENT_STANDBY }))
            run_log_leader(&x->run->log, x->elections, x->config->group_count);
        break;
    default:
        break;
    }

    /* Only slot 0 is reported, and not its base group. */
    if (x->base_group && leasehold_event_group(e) == x->base_group)
        return false;

    /* Write the event after the order for the keeper. A slow disk must not delay a stop. */
    if (x->run->events.fd >= 0 && events_write(&x->run->events, e) < 0) {
        cli_log("run", "cannot write events: %m; writing stops");
        x->run->events.fd = -1;
    }
    http_report(x->status_server, e);
    status_file_update(x->status_file, e);
    return false;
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

static void on_message(struct elector *x, const struct supervisor_message *m)
{
    if (m->kind == SUPERVISOR_WORK_STARTED || m->kind == SUPERVISOR_WORK_STOPPED)
        x->answer_by_ns = INT64_MAX;
    run_once_every_follow(x->run, x->elections[0], m);

    switch (m->kind) {
    case SUPERVISOR_STOP_ASKED:
        leasehold_service_stop(x->service);
        break;
    case SUPERVISOR_WORK_STOPPED:
        if (m->outcome == SUPERVISOR_NOT_STARTED_CLEANED && m->term != x->stopped_term && !m->run_ends) {
            set_start_deadlines(x);
            send_start(x);
            break;
        }
        if (m->outcome == SUPERVISOR_NOT_STARTED_LATE && m->term != x->stopped_term) {
            x->waiting_term = m->term;
            break;
        }
        /* With --warm the program runs although its turn came too late. It is being stopped, and another WORK_STOPPED follows. */
        if (m->outcome == SUPERVISOR_NOT_STARTED_LATE && x->config->supervisor.warm)
            break;
        /* Stop the service first. Otherwise it would release the lock and campaign again. */
        if (m->run_ends)
            leasehold_service_stop(x->service);
        if (m->term == x->start.term) {
            campaign_after_early_stop(x, m);
            work_stopped(x);
            if (!m->run_ends && !has_failed_probe(x))
                prepare(x);
        }
        break;
    case SUPERVISOR_WORK_PAUSED:
        if (!works(x) || m->term != x->start.term)
            break;
        vitals_pause(&x->vitals, now_ns());
        pause_leases(x);
        break;
    case SUPERVISOR_WORK_OUT_OF_REACH:
        x->is_out_of_reach = m->term == x->start.term;
        keep_leases_of_survivor(x);
        break;
    case SUPERVISOR_CMD_EXITED: /* the leader renews the lease until the whole process tree has ended */
        x->has_exited = true;
        vitals_end(&x->vitals);
        if (m->wait_status == 0)
            cli_log("run", "stopping processes that the worker left behind: a daemon must stay in the foreground");
        break;
    case SUPERVISOR_WORK_STARTED:
        if (works(x) && m->term == x->start.term && x->stopped_term != m->term) {
            check_worker_started(x->check, x->start.start.group, x->start.start.slot);
            x->vitals.is_on_trial = x->rollout.settings.revision[0] && !x->rollout.is_proven;
            vitals_start(&x->vitals, now_ns());
        }
        break;
    default:
        break;
    }
}

/* Handles the messages of the keeper. Returns 0, or -1 if the keeper has ended. */
static int read_keeper(struct elector *x)
{
    struct supervisor_message m;
    int result;
    while ((result = supervisor_receive(x->keeper_fd, &m)) == 1)
        on_message(x, &m);
    return result;
}

/* ---- the probes of the worker ---- */

/* A failed probe ends the run, so that Kubernetes counts a restart, and backs off. */
static void follow_vitals(struct elector *x)
{
    bool had_failed = has_failed_probe(x);
    vitals_runner_dispatch(x->vitals_runner);
    if (has_failed_probe(x) && !had_failed)
        leasehold_service_stop(x->service);
}

static void follow_label(struct elector *x)
{
    const struct vital_spec *specs = x->config->vitals;
    bool has_readiness = specs[VITAL_STARTUP].action != VITAL_NONE || specs[VITAL_READINESS].action != VITAL_NONE;
    bool withholds = has_readiness ? !vitals_are_ready(&x->vitals) : x->has_exited;
    if (withholds == x->withholds_label)
        return;

    x->withholds_label = withholds;
    for (size_t i = 0; i < x->config->group_count; i++)
        notice_withhold_label(x->elections[i], withholds);
}

/* ---- --revision ---- */

static void begin_rollout(struct elector *x, leasehold_options *o)
{
    x->rollout.settings = x->config->rollout;
    if (x->config->supervisor.warm) /* if CMD fails on standby, the leader need not be stopped */
        x->rollout.requests_from_ns = time_sum(now_ns(), x->rollout.settings.healthy_after_ns);
    o->command.rollout = x->rollout.settings.revision[0] ? &x->rollout : NULL;
}

static void report_health(struct elector *x)
{
    rollout_set_passing(x->elections[0], vitals_pass(&x->vitals) && check_passes(x->check));
}

/* ---- --check ---- */

/* True if another candidate leads each of the groups. */
static bool others_lead(const struct elector *x)
{
    for (size_t i = 0; i < x->config->group_count; i++)
        if (!session_another_leads(x->elections[i]))
            return false;
    return true;
}

static void follow_check(struct elector *x)
{
    enum health_verdict verdict = x->check ? check_dispatch(x->check, others_lead(x)) : HEALTH_SAME;
    if (verdict == HEALTH_SAME)
        return;

    x->hangs = verdict == HEALTH_HANGS;
    for (size_t i = 0; i < x->config->group_count; i++)
        leasehold_group_resign(x->elections[i], x->hangs ? LEASEHOLD_FOREVER : 0);
}

/* Without a keeper there is no reason to hold the lock. The elector kills itself. The process that the user started then kills the keeper,
 * and starts both again. The lock is not released, since the worker may still run: other candidates wait until the lease expires. */
static void __attribute__((noreturn)) give_up_keeper(void)
{
    cli_log("run", "the process that starts the worker has not answered for a whole term, perhaps because it is stopped: restarting "
                   "it and the election");
    kill(getpid(), SIGKILL);
    _exit(SUPERVISOR_EXIT_FAILURE);
}

/* ---- the elector ---- */

static int finish(const struct elector *x)
{
    int code = run_once_every_finish(x->run);
    return has_failed_probe(x) ? EXIT_FAILED : code;
}

static int follow(struct elector *x)
{
    for (;;) {
        const leasehold_event *e;
        while (leasehold_service_next_event(x->service, &e) == 1)
            if (on_event(x, e))
                return finish(x);
        follow_standstill(x);
        follow_vitals(x);
        follow_label(x);
        report_health(x);

        struct pollfd fds[] = { { .fd = leasehold_service_fd(x->service), .events = POLLIN },
                                { .fd = x->keeper_fd, .events = POLLIN },
                                { .fd = x->status_server ? status_server_fd(x->status_server) : -1, .events = POLLIN },
                                { .fd = check_fd(x->check), .events = POLLIN },
                                { .fd = vitals_runner_fd(x->vitals_runner), .events = POLLIN } };
        int64_t wake_ns = time_min(outage_next(&x->run->log.outage), time_min(x->answer_by_ns, x->run->once_every.wake_ns));
        wake_ns = time_min(wake_ns, x->standstill.next_look_ns);
        if (poll(fds, sizeof fds / sizeof *fds, now_ms_until(wake_ns)) < 0 && errno != EINTR) {
            cli_log("run", "cannot wait for events: %m");
            return SUPERVISOR_EXIT_FAILURE;
        }

        if (fds[2].revents)
            status_server_turned(x->status_server);
        if (fds[1].revents && read_keeper(x) < 0)
            return SUPERVISOR_EXIT_FAILURE;
        if (now_ms_until(x->answer_by_ns) == 0)
            give_up_keeper();
        if (fds[3].revents)
            follow_check(x);
        if (run_once_every_gives_up(x->run, x->elections[0]))
            leasehold_service_stop(x->service);

        report_health(x); /* a renewal must not prove a worker that has just ended */
        int error = leasehold_service_dispatch(x->service);
        if (error < 0) {
            cli_log("run", "%s", leasehold_strerror(error));
            return SUPERVISOR_EXIT_FAILURE;
        }

        check_rights(x);
        if (uses_base_group(x))
            slots_log_wait(x->base_group, x->elections[0], x->known_holder);
        run_log_server(&x->run->log, x->elections, x->config->group_count);
    }
}

static bool open_elections(struct elector *x)
{
    for (size_t i = 0; i < x->config->group_count; i++)
        if (leasehold_group_open(&x->elections[i], x->service, x->config->groups[i], LEASEHOLD_CANDIDATE, NULL) < 0)
            return false;

    x->run->log.optional = x->config->base_group;
    return !x->config->base_group || slots_open_base(x->service, x->config->base_group, x->elections[0], &x->base_group);
}

/* Opens --check, the probes, --status-file and --http. Returns false after printing an error. */
static bool open_outlets(struct elector *x)
{
    const struct run_config *c = x->config;
    const char *check_as = c->check_as ? c->check_as : c->run_as;
    if (c->check && !(x->check = check_open("run", c->check, check_as, &c->health)))
        return false;
    x->vitals.specs = c->vitals;
    if (!vitals_runner_open(&x->vitals, &x->start.start, c->run_as, &x->vitals_runner))
        return false;

    if (c->status_file) {
        x->status_file = status_file_open("run", c->status_file, x->run->pid, x->elections, c->group_count, c->one_of != NULL, false);
        if (!x->status_file)
            return false;
    }

    return !c->http || (x->status_server = http_serve("run", x->run->http_fd, x->elections, c->group_count, NULL));
}

void run_elect(void *user, int keeper_fd)
{
    struct run *run = user;
    struct elector x = {
        .run = run, .config = &run->config, .keeper_fd = keeper_fd, .answer_by_ns = INT64_MAX, .standstill = standstill_open()
    };
    leasehold_options *o = run->config.options;
    char message[MESSAGE_MAX], local_lock[16] = "";
    int code = SUPERVISOR_EXIT_FAILURE;

    run->log.outage.patience_ns = time_min(run->config.half_deadline_ns / 2, OUTAGE_PATIENCE_NS);
    if (run->local_fd >= 0)
        snprintf(local_lock, sizeof local_lock, "fd:%d", run->local_fd);
    leasehold_options_set(o, "local-lock", local_lock);
    o->command.started_by_init = run->pid == 1;
    o->command.always_reports = true;
    begin_rollout(&x, o);

    int error = leasehold_service_open(&x.service, o);
    if (error < 0) {
        const char *why = leasehold_options_error(o);
        cli_log("run", "%s", *why ? why : leasehold_strerror(error));
    } else if (!open_elections(&x)) {
        leasehold_service_error(x.service, message, sizeof message);
        cli_log("run", "%s", message);
    } else if (open_outlets(&x)) {
        prepare(&x);
        code = follow(&x);
    }

    supervisor_send(keeper_fd, &(struct supervisor_message){ .kind = SUPERVISOR_DONE, .wait_status = code });
    standstill_close(&x.standstill);
    x.check = check_close(x.check);
    x.vitals_runner = vitals_runner_close(x.vitals_runner);
    x.status_server = status_server_close(x.status_server);
    x.status_file = status_file_close(x.status_file);
    for (size_t i = 0; i < x.config->group_count; i++)
        x.elections[i] = leasehold_group_unref(x.elections[i]);
    x.base_group = leasehold_group_unref(x.base_group);
    x.service = leasehold_service_unref(x.service);
}
