#include "service/group.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bug.h"
#include "base/list.h"
#include "balancer/balancer.h"
#include "roster/leader_pod.h"
#include "service/lock.h"
#include "service/metrics.h"
#include "service/statistics.h"

static_assert((int)ELECTION_REASON_RENEW_DEADLINE == LEASEHOLD_REASON_RENEW_DEADLINE &&
                  (int)ELECTION_REASON_LOST == LEASEHOLD_REASON_LOST && (int)ELECTION_REASON_RESIGNED == LEASEHOLD_REASON_RESIGNED &&
                  (int)ELECTION_REASON_CLOSED == LEASEHOLD_REASON_CLOSED &&
                  (int)ELECTION_REASON_WORK_ENDED == LEASEHOLD_REASON_WORK_ENDED && (int)ELECTION_REASONS == 6,
              "the public reasons are the machine's");

leasehold_group *group_unref(leasehold_group *g)
{
    if (g && atomic_fetch_sub(&g->references, 1) == 1) {
        BUG_UNLESS(!g->service && !g->lock);
        mutex_unref(g->mutex);
        for (int i = 0; i < FEATURES; i++)
            free(g->states[i]);
        free(g->statistics);
        free(g);
    }
    return NULL;
}

int group_refuse(leasehold_group *g, const char *argument)
{
    if (!g || mutex_lock(g->mutex) < 0)
        return LEASEHOLD_ERR_ARGUMENT;
    if (g->service)
        snprintf(g->service->error, sizeof g->service->error, "%s: %s", leasehold_strerror(LEASEHOLD_ERR_ARGUMENT), argument);
    service_result(g->service, LEASEHOLD_ERR_ARGUMENT);
    mutex_unlock(g->mutex);
    return LEASEHOLD_ERR_ARGUMENT;
}

int group_check_candidate(leasehold_group *g)
{
    leasehold_service *s = g->service;
    if (g->lock && election_role(&g->election) != ELECTION_ROLE_OBSERVER)
        return 0;
    if (s)
        snprintf(s->error, sizeof s->error, !g->lock ? "group %.80s has closed" : "group %.80s is only observed: open it as a candidate",
                 g->name);
    return LEASEHOLD_ERR_STATE;
}

/* ---- reporting results ---- */

/* Publishes the term for other threads, and sets the kernel timer for it. Returns false if the term could not be extended, because a reader
 * had already seen it end. */
static bool publish(leasehold_group *g, const struct election_update *u)
{
    if (u->stop_work)
        terms_end(&g->terms);
    if (u->stopped_leading)
        kill_timer_set(&g->kill_timer, LEASEHOLD_NEVER);
    if (u->started_leading || u->resumed) {
        struct term_snapshot term = { .number = u->term, .token = u->token, .stop_at = u->stop_at };
        memcpy(term.uid, election_version(&g->election)->uid, sizeof term.uid);
        kill_timer_set(&g->kill_timer, u->kill_at.boot_ns); /* before any thread can see the term */
        terms_begin(&g->terms, &term);
    }
    if (!u->extended || g->stopped_term == u->term)
        return true;
    if (g->paused_term != u->term) /* the election learns of the pause later in this turn, and the timer must stay disarmed */
        kill_timer_set(&g->kill_timer, u->kill_at.boot_ns);
    return election_state(&g->election) != ELECTION_LEADER || terms_extend(&g->terms, u->stop_at);
}

static void report_started(leasehold_group *g, const struct election_update *u)
{
    struct event_term *t = events_term(&g->service->events, g, &g->events, u->term);
    t->token = u->token;
    memcpy(t->uid, election_version(&g->election)->uid, sizeof t->uid);
    t->started.stop_by_ns = u->kill_at.boot_ns;
    t->started.leading_until_ns = u->stop_at.boot_ns;
    service_report(g->service, &t->started);
}

static void report_stop_work(leasehold_group *g, const struct election_update *u)
{
    struct event_term *t = g->events.term;
    BUG_UNLESS(t && t->number == u->term);
    t->stop_work.reason = (int)u->reason;
    t->stop_work.must_kill = u->must_kill;
    t->stop_work.stop_by_ns = u->kill_at.boot_ns;
    service_report(g->service, &t->stop_work);
}

static void report_stopped(leasehold_group *g, const struct election_update *u)
{
    struct event_term *t = g->events.term;
    BUG_UNLESS(t && t->number == u->term);
    t->stopped.reason = (int)u->reason;
    events_drop(&g->service->events, &g->events.extended);
    service_report(g->service, &t->stopped);
}

static void report_extended(leasehold_group *g, const struct election_update *u)
{
    struct event_node *node = &g->events.extended;
    BUG_UNLESS(g->events.term && g->events.term->number == u->term);
    node->kind = LEASEHOLD_EVENT_EXTENDED;
    node->group = g;
    node->term = g->events.term;
    node->stop_by_ns = u->kill_at.boot_ns;
    node->leading_until_ns = u->stop_at.boot_ns;
    service_report(g->service, node);
}

static void report_pause(leasehold_group *g, const struct election_update *u)
{
    struct event_term *t = g->events.term;
    BUG_UNLESS(t && t->number == u->term);
    struct event_node *node = u->resumed ? &t->resumed : &t->paused;
    node->stop_by_ns = u->kill_at.boot_ns;
    node->leading_until_ns = u->stop_at.boot_ns;
    service_report(g->service, node);
}

static void log_leader(leasehold_group *g)
{
    if (g->service->options->traits.kills_work) /* `leasehold run` logs this together with what its worker does */
        return;
    const char *leader = election_leader(&g->election);
    if (leader[0] && strcmp(leader, g->identity) == 0)
        service_log(g->service, LEASEHOLD_LOG_INFO, "%s: leading", g->name);
    else if (leader[0])
        service_log(g->service, LEASEHOLD_LOG_INFO, "%s: %s%s leads", g->name, g->identity[0] ? "standing by: " : "", leader);
}

static void report_leader(leasehold_group *g)
{
    log_leader(g);
    g->events.leader_changed.kind = LEASEHOLD_EVENT_LEADER_CHANGED;
    g->events.leader_changed.group = g;
    service_report(g->service, &g->events.leader_changed);
    if (g->leader_pod)
        leader_pod_look_up(g->leader_pod, election_leader(&g->election));
}

static void describe_unreleased(const leasehold_group *g, char ret[MESSAGE_MAX])
{
    char lease[SETTING_DURATION_MAX];
    int64_t lease_ns = election_unreleased_lease(&g->election);
    bool is_long = lease_ns > election_settings(&g->election)->lease_duration_ns;
    setting_duration_text(lease_ns, lease);
    snprintf(ret, MESSAGE_MAX, "%s %s/%s could not be released: other candidates wait until its lease of %s expires%s", g->lock_kind,
             g->namespace_, g->lock_name, lease, is_long ? ", unless they are heirs or learn of a withdrawal" : "");
}

static void report_warning(leasehold_group *g, const struct election_update *u)
{
    char text[MESSAGE_MAX], lease[SETTING_DURATION_MAX], wait[SETTING_DURATION_MAX], recorded[SETTING_DURATION_MAX];
    const struct election *e = &g->election;
    int64_t wait_ns = time_max(election_expires_at(e).boot_ns - election_known_at(e).boot_ns, 0);
    setting_duration_text(election_settings(e)->lease_duration_ns - election_settings(e)->added_lease_ns, lease);
    setting_duration_text(wait_ns / NS_PER_MS * NS_PER_MS, wait);
    setting_duration_text(election_recorded_lease(e), recorded);
    const char *kind = g->lock_kind, *space = g->namespace_, *name = g->lock_name;
    switch (u->warning) {
    case ELECTION_WARNING_SAME_IDENTITY:
        snprintf(
            text, sizeof text,
            "another process holds %s %s/%s with our identity, %.80s: give each candidate its own identity; after a restart, just wait",
            kind, space, name, election_identity(e));
        break;
    case ELECTION_WARNING_NO_DURATION:
        snprintf(text, sizeof text,
                 "the record of %.80s in %s %s/%s has no lease duration: waiting for %s after its last change (option foreign-lease)",
                 election_record(e)->holder, kind, space, name, wait);
        break;
    case ELECTION_WARNING_UNREADABLE:
        snprintf(text, sizeof text, "the record in %s %s/%s cannot be read: replacing it %s after its last change", kind, space, name,
                 wait);
        break;
    case ELECTION_WARNING_TAMPERED:
        snprintf(text, sizeof text, "our record in %s %s/%s was emptied, removed or damaged while we led: %s", kind, space, name,
                 u->stop_work ? "stepping down" : "writing it again");
        break;
    case ELECTION_WARNING_NOT_RELEASED:
        describe_unreleased(g, text);
        break;
    case ELECTION_WARNING_LONG_LEASE:
        snprintf(text, sizeof text,
                 "%.80s holds %s %s/%s with a lease duration of %s, ours is %s: if it dies, a takeover takes the longer one",
                 election_record(e)->holder, kind, space, name, recorded, lease);
        break;
    case ELECTION_WARNING_REWRITTEN:
        snprintf(text, sizeof text,
                 "something on the way to the server, such as an admission webhook, changed the %s in our record in %s %s/%s: this "
                 "candidate cannot lead until that object is excluded from it",
                 u->rewritten, kind, space, name);
        break;
    case ELECTION_WARNING_TOO_SLOW:
        setting_duration_text(election_settings(e)->renew_deadline_ns, wait);
        snprintf(text, sizeof text, "no term can begin: the API server answers too slowly for renew-deadline %s; raise that option", wait);
        break;
    case ELECTION_WARNING_LENGTHENED:
        snprintf(text, sizeof text, "the API server was slow or failed: the lease is %s instead of %s until it is quick", recorded, lease);
        break;
    case ELECTION_WARNING_NONE:
    case ELECTION_WARNINGS:
        return;
    }
    lock_warn_group(g->lock, g, text);
}

static void report_other_elector(leasehold_group *g, const struct election_update *u)
{
    char text[MESSAGE_MAX], theirs[SETTING_DURATION_MAX], ours[SETTING_DURATION_MAX];
    const struct election_settings *s = election_settings(&g->election);
    const struct record *r = election_record(&g->election);
    int64_t theirs_ns = election_foreign_lease(&g->election, r);
    bool is_still_shorter = theirs_ns < s->judged_lease_ns && theirs_ns > NS_PER_S; /* fabric8 releases the lock by a lease of 1 s */
    setting_duration_text(theirs_ns, theirs);
    setting_duration_text(s->judged_lease_ns, ours);

    snprintf(text, sizeof text,
             "another elector (%.80s) has a lease of %s, and may not wait for a longer one: in an outage, our work now ends within %s%s; a "
             "restart lifts this once that elector is gone%s",
             r->holder, theirs, ours, u->gave_up_heirs ? ", and has no heirs" : "",
             is_still_shorter ? "; until then, set peer-lease to that elector's lease, or both can work at once" : "");
    service_warn(g->service, g, g->name, NULL, text);
}

/* Reports the results of a step, in the order of struct election_update. */
static void report(leasehold_group *g, const struct election_update *u, bool extended)
{
    /* Work that has ended by itself is not asked to stop. */
    if (u->stop_work && u->reason != ELECTION_REASON_WORK_ENDED)
        report_stop_work(g, u);
    if (u->stopped_leading)
        report_stopped(g, u);
    if (u->paused || u->resumed)
        report_pause(g, u);
    if (u->started_leading)
        report_started(g, u);
    /* Do not report an extension if the program has said that its work has ended. The election learns that later in this turn. */
    if (extended && g->extended_events && g->stopped_term != u->term)
        report_extended(g, u);
    if (u->leader_changed)
        report_leader(g);
    if ((u->gave_up_growth || u->gave_up_heirs) && !g->never_leads)
        report_other_elector(g, u);
    if (u->warning != ELECTION_WARNING_NONE && !g->never_leads)
        report_warning(g, u);
    if (u->closed) {
        g->left = true;
        group_line_up(g);
    }
}

/* ---- stepping ---- */

/* When to step the group next. In a service with several groups the times are rounded up to common ticks, so that renewals leave together:
 * a process that leads a thousand groups wakes up about twenty times a second for them instead of three hundred. */
static int64_t next_step(const leasehold_group *g)
{
    int64_t at = election_deadline(&g->election), leeway = g->service->group_count > 1 ? election_leeway(&g->election) : 0;
    return leeway > 0 && at != LEASEHOLD_NEVER ? time_sum(at, leeway - 1) / leeway * leeway : at;
}

void group_step(leasehold_group *g, const struct election_event *event)
{
    leasehold_service *s = g->service;
    if (!g->lock || g->left)
        return;
    struct election_update update;
    uint64_t term = election_term(&g->election);
    /* Read the clock for each step. The events of other groups may have taken some time since the turn began. If a deadline has passed
     * meanwhile, it must take effect before this event (safety rules "two clocks" and "stop at once"). */
    leasehold_time now = service_now(s);
    struct statistics_before before = statistics_look(&g->election);
    election_step(&g->election, now, event, &update);
    BUG_UNLESS(election_term(&g->election) - term <= 1);
    if (g->statistics)
        statistics_step(g->statistics, &before, &g->election, now, event, &update);
    lock_keep(g->lock, election_version(&g->election));
    bool in_time = publish(g, &update);
    report(g, &update, update.extended && in_time);
    for (int i = 0; i < FEATURES; i++)
        if (g->states[i] && g->features[i]->on_update)
            g->features[i]->on_update(g, &update, now.boot_ns);
    if (s->balancer)
        balancer_touch(s->balancer);
    timers_set(&s->timers, &g->timer, next_step(g));
    demand_add(g->lock, g, now, &update);
    if (!in_time)
        group_step(g, &(struct election_event){ .kind = ELECTION_EXTEND_REFUSED, .term = update.term });
    if (update.stop_work && !update.stopped_leading && !g->confirm_stop)
        group_step(g, &(struct election_event){ .kind = ELECTION_WORK_STOPPED, .term = update.term });
}

void group_resign(leasehold_group *g, const struct election_event *event)
{
    bool leads = g->lock && election_would_stay(&g->election);
    for (int i = 0; leads && i < FEATURES; i++)
        if (g->states[i] && g->features[i]->before_resign)
            g->features[i]->before_resign(g);
    group_step(g, event);
}

void group_set_delay(leasehold_group *g, enum group_delay reason, int64_t delay_ns)
{
    g->delays_ns[reason] = delay_ns;

    struct election_settings settings = *election_settings(&g->election);
    settings.loading_delay_ns = 0;
    for (int i = 0; i < GROUP_DELAYS; i++)
        settings.loading_delay_ns += g->delays_ns[i];
    election_set_settings(&g->election, &settings);
}

void group_set_timer(const leasehold_group *g, struct timer *timer, int64_t pause_ns)
{
    timers_set(&g->service->timers, timer, time_sum(service_now(g->service).boot_ns, pause_ns));
}

void group_fill_metrics(const leasehold_group *g, struct metrics_row *row)
{
    row->is_failing = election_failures(&g->election) > 0;
    for (int i = 0; g->lock && i < FEATURES; i++)
        if (g->states[i] && g->features[i]->fill_metrics)
            g->features[i]->fill_metrics(g, row);
}

void group_forget(leasehold_group *g)
{
    leasehold_service *s = g->service;
    if (!s)
        return;
    BUG_UNLESS(!g->lock);
    events_forget(&s->events, g);
    LIST_DROP(s->groups, g);
    g->next = g->previous = NULL;
    g->service = NULL;
    group_unref(g);
}

/* ---- queued calls ---- */

void group_line_up(leasehold_group *g)
{
    leasehold_service *s = g->service;
    if (g->posted)
        return;
    g->posted = true;
    g->next_posted = NULL;
    *s->posted_last = g;
    s->posted_last = &g->next_posted;
    atomic_fetch_add(&g->references, 1);
}

void group_post(leasehold_group *g)
{
    group_line_up(g);
    g->service->host.wake(g->service->host.data);
}
