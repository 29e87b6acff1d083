#include "service_state/events.h"

#include <stdlib.h>
#include <string.h>

#include "base/bug.h"

struct warning {
    struct event_node node;
    char text[];
};

void events_drop(struct event_queue *q, struct event_node *node)
{
    if (!node->queued)
        return;
    *(node->previous ? &node->previous->next : &q->first) = node->next;
    *(node->next ? &node->next->previous : &q->last) = node->previous;
    node->next = node->previous = NULL;
    node->queued = false;
}

void events_push(struct event_queue *q, struct event_node *node, leasehold_time now)
{
    node->boot_ns = now.boot_ns;
    node->wall_us = now.wall_ns / 1000;
    events_drop(q, node);
    node->previous = q->last;
    node->next = NULL;
    *(q->last ? &q->last->next : &q->first) = node;
    q->last = node;
    node->queued = true;
}

static bool term_waits(const struct event_term *t)
{
    return t->started.queued || t->stop_work.queued || t->stopped.queued || t->paused.queued || t->resumed.queued;
}

static void drop_term(struct event_queue *q, struct event_term *t)
{
    events_drop(q, &t->started);
    events_drop(q, &t->stop_work);
    events_drop(q, &t->stopped);
    events_drop(q, &t->paused);
    events_drop(q, &t->resumed);
}

struct event_term *events_term(struct event_queue *q, struct leasehold_group *group, struct group_events *events, uint64_t number)
{
    struct event_term *t = &events->terms[events->term == &events->terms[0] ? 1 : 0];
    if (term_waits(t)) {
        /* The program reads events in order. It has not read those of the older term yet, so it has read none of the later term either. The
         * later term is over: drop its events and use its nodes for the new term. */
        t = events->term;
        BUG_UNLESS(t);
        drop_term(q, t);
    }
    /* Also drop an unread extension of the previous term. It is of no use now, and would be shown with the number of the new term. */
    events_drop(q, &events->extended);
    *t = (struct event_term){ .number = number };
    t->started = (struct event_node){ .kind = LEASEHOLD_EVENT_STARTED_LEADING, .group = group, .term = t };
    t->stop_work = (struct event_node){ .kind = LEASEHOLD_EVENT_STOP_WORK, .group = group, .term = t };
    t->stopped = (struct event_node){ .kind = LEASEHOLD_EVENT_STOPPED_LEADING, .group = group, .term = t };
    t->paused = (struct event_node){ .kind = LEASEHOLD_EVENT_PAUSED, .group = group, .term = t };
    t->resumed = (struct event_node){ .kind = LEASEHOLD_EVENT_RESUMED, .group = group, .term = t };
    events->term = t;
    return t;
}

static void free_warning(struct event_queue *q, struct event_node *node)
{
    events_drop(q, node);
    q->warnings--;
    free(node);
}

void events_warn(struct event_queue *q, struct leasehold_group *group, leasehold_time now, bool timed_out, const char *text)
{
    size_t size = strlen(text) + 1;
    struct warning *w = calloc(1, sizeof *w + size);
    if (!w)
        return;
    memcpy(w->text, text, size);
    w->node.kind = LEASEHOLD_EVENT_WARNING;
    w->node.group = group;
    w->node.timed_out = timed_out;
    if (q->warnings == EVENTS_WARNINGS_MAX) {
        struct event_node *oldest = q->first;
        while (oldest->kind != LEASEHOLD_EVENT_WARNING)
            oldest = oldest->next;
        free_warning(q, oldest);
    }
    q->warnings++;
    events_push(q, &w->node, now);
}

const char *events_warning(const struct event_node *node)
{
    return ((const struct warning *)(const void *)node)->text;
}

void events_done(struct event_queue *q, struct event_node *node)
{
    if (node->kind == LEASEHOLD_EVENT_WARNING)
        free_warning(q, node);
    else
        events_drop(q, node);
}

void events_forget(struct event_queue *q, const struct leasehold_group *group)
{
    struct event_node *next;
    for (struct event_node *node = q->first; node; node = next) {
        next = node->next;
        if (!group || node->group == group)
            events_done(q, node);
    }
}
