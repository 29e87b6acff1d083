#include "service/service.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bug.h"
#include "base/thread.h"
#include "balancer/balancer.h"
#include "roster/leader_pod.h"
#include "roster/roster.h"
#include "service/event.h"
#include "service/exchange.h"
#include "service/group.h"
#include "service/lock.h"
#include "service/lock_watch.h"
#include "service/notice.h"

int service_new(const struct service_host *host, const leasehold_options *options, const char *namespace_, leasehold_service **ret,
                char message[MESSAGE_MAX])
{
    leasehold_service *s = calloc(1, sizeof *s);
    if (!s)
        return LEASEHOLD_ERR_MEMORY;
    s->host = *host;
    s->watch_shared_min = WATCH_SHARED_MIN;
    s->posted_last = &s->posted;
    s->asking_last = &s->asking;
    s->events.closed.kind = LEASEHOLD_EVENT_CLOSED;
    s->opened_s = host->clock.now(host->clock.data).wall_ns / 1000000000;
    s->identity_suffix = host->random(host->data);
    while (!s->nonce)
        s->nonce = host->random(host->data) & RECORD_NONCE_OF_PROCESS;
    s->mutex = mutex_new();
    s->options = leasehold_options_copy(options);
    int error = s->mutex && s->options ? 0 : LEASEHOLD_ERR_MEMORY;
    if (error == 0 && !options_name_is_good("namespace", namespace_, message))
        error = LEASEHOLD_ERR_OPTION;
    if (error == 0)
        snprintf(s->namespace_, sizeof s->namespace_, "%s", namespace_);
    if (error == 0 && strcmp(options_value(s->options, SETTING_BALANCE), "no") != 0)
        error = balancer_new(s, &s->balancer);
    if (error < 0) {
        service_free(s);
        return error;
    }
    service_log_warnings(s, s->options);
    options_forget_warnings(s->options);
    *ret = s;
    return 0;
}

leasehold_service *service_free(leasehold_service *s)
{
    if (!s)
        return NULL;
    while (s->groups) {
        leasehold_group *g = s->groups;
        if (g->lock)
            group_finish(g);
        group_forget(g);
    }
    while (s->posted) {
        leasehold_group *g = s->posted;
        s->posted = g->next_posted;
        group_unref(g);
    }
    notices_end(s);
    s->current_group = group_unref(s->current_group);
    rosters_release(&s->current);
    s->balancer = balancer_free(s->balancer);
    rosters_forget(s);
    events_forget(&s->events, NULL);
    leasehold_options_unref(s->options);
    mutex_unref(s->mutex);
    free(s);
    return NULL;
}

/* ---- events ---- */

/* Call this with the mutex held. */
static int next_event(leasehold_service *s, const leasehold_event **ret)
{
    s->reads_events = true;
    s->current_group = group_unref(s->current_group);
    s->current.group = NULL;
    rosters_release(&s->current);
    do {
        if (!event_pop(&s->events, &s->current)) {
            service_notify_host(s);
            return 0;
        }
    } while (s->current.roster && !rosters_show(&s->current));
    leasehold_group *g = s->current.group;
    if (g) {
        atomic_fetch_add(&g->references, 1);
        s->current_group = g;
        if (s->current.kind == LEASEHOLD_EVENT_CLOSED)
            group_forget(g);
    }
    service_notify_host(s);
    *ret = &s->current;
    return 1;
}

int service_next_event(leasehold_service *s, const leasehold_event **ret)
{
    int result = mutex_lock(s->mutex);
    if (result < 0)
        return result;
    result = next_event(s, ret);
    mutex_unlock(s->mutex);
    return result;
}

int leasehold_service_next_event(leasehold_service *s, const leasehold_event **ret)
{
    if (!s || !ret)
        return service_refuse(s, "ret");
    atomic_store(&s->is_polled, false); /* it has an event loop of its own */
    return service_next_event(s, ret);
}

/* ---- turns ---- */

/* It was asked to stop, and nothing is left to do. */
static bool may_close(const leasehold_service *s)
{
    return s->stopping && !s->closed && s->group_count == 0 && !s->notices;
}

static bool must_stop(const leasehold_service *s)
{
    return atomic_load(&s->stop_asked) && !s->stopping;
}

int64_t service_deadline(const leasehold_service *s)
{
    return s->asking || s->posted || must_stop(s) || may_close(s) ? 0 : timers_next(&s->timers);
}

void group_finish(leasehold_group *g)
{
    leasehold_service *s = g->service;
    terms_end(&g->terms);
    kill_timer_end(&g->kill_timer);
    g->leader_pod = leader_pod_free(g->leader_pod);
    for (int i = 0; i < FEATURES; i++)
        if (g->states[i] && g->features[i]->close)
            g->features[i]->close(g);
    if (s->balancer)
        balancer_leave(s->balancer, g);
    timers_set(&s->timers, &g->timer, LEASEHOLD_NEVER);
    exchange_leave(g->lock, g);
}

static void finish(leasehold_group *g)
{
    leasehold_service *s = g->service;
    BUG_UNLESS(s->group_count > 0);
    group_finish(g);
    s->group_count--;
}

/* Adds a candidate to the balancer. Returns true if it must hold back until the balancer, or for a second lock the program, lets it
 * campaign. */
static bool join_balancer(leasehold_service *s, leasehold_group *g)
{
    return g->is_base_group || (s->balancer && balancer_join(s->balancer, g, g->name, &g->election, g->base_group, &g->request));
}

/* The balancer does not control a group that never campaigns again, until the program lets it campaign after all. A standby that the
 * balancer holds back stays held back, however soon the program wants it to campaign. */
static void balance_resignation(struct balancer *b, leasehold_group *g)
{
    if (g->hold_off_ns == LEASEHOLD_NEVER)
        balancer_retire(b, g);
    else if (!balancer_has(b, g) && election_role(&g->election) == ELECTION_ROLE_CANDIDATE)
        join_balancer(g->service, g);
    balancer_hold_off(b, g, g->hold_off_ns);
    if (balancer_holds(b, g))
        g->hold_off_ns = LEASEHOLD_NEVER;
}

/* Returns false if a feature delays the election. */
static bool begin(leasehold_group *g)
{
    for (int i = 0; i < FEATURES; i++)
        if (g->states[i] && g->features[i]->may_begin && !g->features[i]->may_begin(g))
            return false;

    group_step(g, &(struct election_event){ .kind = ELECTION_BEGIN });
    for (int i = 0; i < FEATURES; i++)
        if (g->states[i] && g->features[i]->on_begin)
            g->features[i]->on_begin(g);

    if (election_role(&g->election) == ELECTION_ROLE_CANDIDATE && join_balancer(g->service, g))
        group_step(g, &(struct election_event){ .kind = ELECTION_RESIGN, .hold_off_ns = LEASEHOLD_NEVER });
    demand_watch(g->lock, g);
    return true;
}

/* Carries out what the program has asked of this group, from another thread or while it handled an event. Then finishes the group if its
 * election has ended. */
static void run_calls(leasehold_group *g)
{
    leasehold_service *s = g->service;
    bool begins = g->begin && g->lock && begin(g);
    bool ends = g->close || g->abandon;
    if (g->begin && !begins && !ends)
        return;

    if (g->resign && s && s->balancer)
        balance_resignation(s->balancer, g);
    if (g->resign)
        group_resign(g, &(struct election_event){ .kind = ELECTION_RESIGN, .hold_off_ns = g->hold_off_ns });
    if (g->close)
        group_step(g, &(struct election_event){ .kind = ELECTION_CLOSE });
    if (g->stopped_term)
        group_step(g, &(struct election_event){ .kind = ELECTION_WORK_STOPPED, .term = g->stopped_term });
    g->begin = g->resign = g->close = false;
    if (g->paused_term)
        group_step(g, &(struct election_event){ .kind = ELECTION_WORK_PAUSED, .term = g->paused_term });
    g->stopped_term = g->paused_term = 0;
    if (g->left && g->lock && !g->lingers) {
        finish(g);
        g->events.closed = (struct event_node){ .kind = LEASEHOLD_EVENT_CLOSED, .group = g };
        service_report(s, &g->events.closed);
    }
    if (g->abandon && s) {
        if (g->lock)
            finish(g);
        group_forget(g);
    }
}

/* Runs all queued groups, including those that are queued meanwhile. */
static void run_posted(leasehold_service *s)
{
    leasehold_group *g;
    while ((g = s->posted)) {
        s->posted = g->next_posted;
        if (!s->posted)
            s->posted_last = &s->posted;
        g->posted = false;
        run_calls(g);
        group_unref(g);
    }
}

static void balance(leasehold_service *s)
{
    leasehold_group *g;
    struct election_event event;
    while (s->balancer && (g = balancer_next(s->balancer, &event)))
        group_step(g, &event);
}

static void stop_groups(leasehold_service *s)
{
    s->stopping = true;
    for (leasehold_group *g = s->groups; g; g = g->next) {
        if (!g->lock)
            continue;
        g->close = true;
        group_line_up(g);
    }
}

void service_run(leasehold_service *s)
{
    /* One reading of the clock decides which timers are due in this turn. Later ones wait for the next turn. Each step of an election reads
     * the clock again. */
    int64_t now_ns = service_now(s).boot_ns;
    struct timer *timer;
    struct lock *lock;
    for (int i = 0; i < SERVICE_TIMERS_A_TURN && (timer = timers_due(&s->timers, now_ns)); i++)
        timer->fn(timer);
    if (must_stop(s))
        stop_groups(s);
    run_posted(s);
    rosters_run_posted(s);
    balance(s);
    while ((lock = s->asking)) {
        lock_unask(lock);
        exchange_send(lock);
    }
    run_posted(s); /* groups whose election ended during this turn */
    if (may_close(s)) {
        s->closed = true;
        rosters_end(s);
        service_report(s, &s->events.closed);
    }
}

int leasehold_service_stop(leasehold_service *s)
{
    if (!s)
        return LEASEHOLD_ERR_ARGUMENT;
    if (mutex_forked(s->mutex))
        return LEASEHOLD_ERR_FORKED;
    /* This may run in a signal handler that has interrupted a function which holds the mutex. The next turn does the rest. */
    int reason = errno;
    atomic_store(&s->stop_asked, true);
    int cancel_state = thread_defer_cancel();
    s->host.wake(s->host.data);
    thread_restore_cancel(cancel_state);
    errno = reason;
    return 0;
}

uint64_t leasehold_service_now_ns(const leasehold_service *s)
{
    return s ? (uint64_t)s->host.clock.now(s->host.clock.data).boot_ns : 0;
}

int leasehold_service_error(leasehold_service *s, char *ret, size_t size)
{
    if (!s || !ret || size == 0)
        return LEASEHOLD_ERR_ARGUMENT;
    int error = mutex_lock(s->mutex);
    if (error < 0)
        return error;
    snprintf(ret, size, "%s", s->failure.text);
    mutex_unlock(s->mutex);
    return 0;
}
