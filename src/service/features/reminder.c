/* A warning for programs that do not report the end of their work. Without leasehold_group_work_stopped() the library waits forever: it
 * neither campaigns again nor closes the group. Another warning is for programs that lead, but read no events.
 *
 * Here: when to warn, and the message. Not here: what the election does meanwhile (src/election). */
#include <stdio.h>

#include "service/group.h"

/* Even work that must end at once needs a moment to end and to be reported. */
constexpr int64_t LEAST_NS = 1 * NS_PER_S;
/* A renewal warns if STARTED_LEADING has been unread for this time. A program that has read events before may be on a slow timer, and
 * gets no warning. */
constexpr int64_t UNREAD_NS = 3 * NS_PER_S;

struct reminder {
    leasehold_group *group;
    struct timer timer;
    int64_t asked_ns; /* when the work of `term` was first asked to stop */
    uint64_t term;    /* 0: none yet */
    bool given;       /* for this term */

    uint64_t unread_term; /* the last term with a warning about its unread event */
};

static void warn(struct timer *timer)
{
    struct reminder *r = HEAP_OWNER(timer, struct reminder, timer);
    leasehold_group *g = r->group;
    char text[MESSAGE_MAX], since[SETTING_DURATION_MAX];
    if (g->stopped_term == r->term || g->paused_term == r->term)
        return; /* reported, but the election has not handled it yet */
    r->given = true;
    setting_duration_text(service_now(g->service).boot_ns - r->asked_ns, since);
    snprintf(text, sizeof text,
             "the work of term %llu was asked to stop %s ago, and this process can neither release the lock nor lead again until it has "
             "ended: let the work return, and if your program reads the events itself, report the end (work_stopped)",
             (unsigned long long)r->term, since);
    service_warn(g->service, g, g->name, NULL, text);
}

/* Only a line in the log, since the program would not read an event. */
static void warn_if_unread(leasehold_group *g, int64_t now_ns)
{
    struct reminder *r = g->states[FEATURE_REMINDER];
    const struct event_term *t = g->events.term;
    bool overdue = t->started.queued && now_ns - t->started.boot_ns >= UNREAD_NS;
    if (!overdue || r->unread_term == t->number)
        return;
    r->unread_term = t->number;
    service_log(g->service, LEASEHOLD_LOG_WARNING,
                "%s: this process leads, but the program has not read the event that starts its work: read the events of the service, in "
                "C++ with run() or dispatch()",
                g->name);
}

static void reminder_end(leasehold_group *g)
{
    struct reminder *r = g->states[FEATURE_REMINDER];
    timers_set(&g->service->timers, &r->timer, LEASEHOLD_NEVER);
}

static void reminder_step(leasehold_group *g, const struct election_update *u, int64_t now_ns)
{
    struct reminder *r = g->states[FEATURE_REMINDER];
    if (u->extended && !g->service->reads_events)
        warn_if_unread(g, now_ns);
    if (u->stopped_leading || u->paused || u->resumed) {
        reminder_end(g);
        return;
    }
    if (!u->stop_work)
        return;
    if (r->term != u->term) {
        reminder_end(g);
        *r = (struct reminder){ .group = g, .timer.fn = warn, .asked_ns = now_ns, .term = u->term, .unread_term = r->unread_term };
    }
    int64_t least_ns = time_sum(now_ns, LEAST_NS);
    if (!r->given)
        timers_set(&g->service->timers, &r->timer, u->kill_at.boot_ns > least_ns ? u->kill_at.boot_ns : least_ns);
}

static bool is_used(const leasehold_group *g, const leasehold_options *o)
{
    return g->confirm_stop && !o->traits.always_reports;
}

const struct feature reminder_feature = {
    .size = sizeof(struct reminder),
    .is_used = is_used,
    .on_update = reminder_step,
    .close = reminder_end,
};
