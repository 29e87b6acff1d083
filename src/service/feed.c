#include "service/feed.h"

#include <stdio.h>

#include "service/group.h"

/* True if a read shows that the holder's record is no longer in the object. The holder must know that at once (safety rule "stop at once"),
 * even if the object must not be written. Otherwise such an object is reported to the election as a failed read. */
static bool is_a_loss(const leasehold_group *g, const struct election_event *event)
{
    bool holds = election_has_work(&g->election) || election_state(&g->election) == ELECTION_RELEASING;
    return holds && event->kind == ELECTION_READ && !record_equal(&event->record, election_record(&g->election));
}

/* Returns true and writes a message if the group must not campaign in this object, which may be NULL. */
static bool is_refused(const leasehold_group *g, const json_t *object, char message[MESSAGE_MAX])
{
    if (!g->refusal || election_state(&g->election) == ELECTION_RELEASING)
        return g->lock->may_refuse && g->lock->dialect->refuse(object, g->name, message, MESSAGE_MAX);
    snprintf(message, MESSAGE_MAX, "%s", g->refusal);
    return true;
}

/* Steps one group with the object that was received. lock->received is NULL if there is none. */
static void feed_group(struct lock *lock, leasehold_group *g, enum election_event_kind kind)
{
    struct election_event event = { .kind = kind, .version = lock->received_version };
    char message[MESSAGE_MAX];
    lock->dialect->read(lock->received, g->name, &event.record);

    bool looks_only = election_role(&g->election) == ELECTION_ROLE_OBSERVER;
    if (!looks_only && kind != ELECTION_WRITTEN && is_refused(g, lock->received, message)) {
        /* Report a refusal, as if it came from the server. The election then writes nothing into this object (safety rule "compare and
         * swap", see demand.c), but reads it again later. */
        lock_warn_refused(g, message);
        if (!is_a_loss(g, &event))
            event = (struct election_event){ .kind = kind == ELECTION_READ ? ELECTION_READ_FAILED : ELECTION_WATCHED_GONE,
                                             .failure = ELECTION_FAILURE_REFUSED };
    }

    bool has_record = lock->received && event.kind == kind;
    for (int i = 0; has_record && i < FEATURES; i++)
        if (g->states[i] && g->features[i]->on_record)
            g->features[i]->on_record(g, lock->received, &event.record);
    group_step(g, &event);
    for (int i = 0; i < FEATURES; i++)
        if (g->states[i] && g->features[i]->after_record)
            g->features[i]->after_record(g, lock->received);
}

/* Steps a group that did not take part in the request. It gets the object as if the watch had shown it. If the lock does not exist, and
 * the group knew it, the group gets a hint and reads the lock itself. */
static void feed_neighbour(struct lock *lock, leasehold_group *g, const struct verdict *v)
{
    if (v->object)
        feed_group(lock, g, ELECTION_WATCHED);
    else if (v->kind == ELECTION_READ && election_version(&g->election)->resource_version > 0)
        group_step(g, &(struct election_event){ .kind = ELECTION_WATCHED_GONE });
}

void feed_verdict(struct lock *lock, enum pending pending, const struct verdict *v)
{
    const struct election_event failed = { .kind = v->kind, .failure = v->failure, .retry_after_ns = v->retry_after_ns };
    lock->received = v->object;
    lock->may_refuse = dialect_may_refuse(lock->dialect, v->object);
    lock->received_version = v->version;
    lock->received_times = v->times;
    for (leasehold_group *g = lock->groups; g; g = g->next_in_lock)
        if (pending == PENDING_NONE || !g->pending[pending])
            feed_neighbour(lock, g, v);
    for (leasehold_group *g = lock->groups; g; g = g->next_in_lock) {
        if (pending == PENDING_NONE || !g->pending[pending])
            continue;
        g->pending[pending] = false;
        if (v->object || v->kind == ELECTION_READ)
            feed_group(lock, g, v->kind);
        else
            group_step(g, &failed);
    }
    lock->received = NULL;
}

void feed_event(struct lock *lock, enum election_event_kind kind)
{
    for (leasehold_group *g = lock->groups; g; g = g->next_in_lock)
        group_step(g, &(struct election_event){ .kind = kind });
}

void feed_pending(struct lock *lock, enum pending pending, const struct election_event *event)
{
    for (leasehold_group *g = lock->groups; g; g = g->next_in_lock) {
        if (g->pending[pending]) {
            g->pending[pending] = false;
            group_step(g, event);
        }
    }
}
