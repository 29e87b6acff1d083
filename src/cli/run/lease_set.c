#include "cli/run/lease_set.h"

#include "base/time.h"

/* Returns true if the deadlines of the work have become later. */
static bool set_deadlines(struct lease_set *set)
{
    int64_t stop_at_ns = INT64_MAX, kill_at_ns = INT64_MAX;
    for (size_t i = 0; i < set->count; i++) {
        stop_at_ns = time_min(stop_at_ns, set->leases[i].stop_at_ns);
        kill_at_ns = time_min(kill_at_ns, set->leases[i].kill_at_ns);
    }

    bool later = stop_at_ns > set->stop_at_ns || kill_at_ns > set->kill_at_ns;
    set->stop_at_ns = stop_at_ns;
    set->kill_at_ns = kill_at_ns;
    return later;
}

static enum lease_set_order start(struct lease_set *set)
{
    set->state = LEASE_SET_WORKING;
    set_deadlines(set);
    return LEASE_SET_START;
}

static enum lease_set_order lead(struct lease_set *set, const struct lease_set_event *e)
{
    bool expected = e->lease == 0 ? set->state == LEASE_SET_NONE : set->state == LEASE_SET_WAITING;
    if (!expected)
        return LEASE_SET_REFUSE;

    set->leases[e->lease] = (struct lease_set_lease){ .term = e->term, .stop_at_ns = e->stop_at_ns, .kill_at_ns = e->kill_at_ns };
    if (e->lease == 0)
        set->count = e->needs_base_group ? 2 : 1;

    if (e->lease == 1 || !e->needs_base_group)
        return start(set);
    set->state = LEASE_SET_WAITING;
    return LEASE_SET_CAMPAIGN;
}

static enum lease_set_order stop(struct lease_set *set, const struct lease_set_event *e)
{
    if (set->state == LEASE_SET_WAITING)
        return LEASE_SET_END;
    if (set->state == LEASE_SET_FROZEN && e->urgency == LEASE_SET_AFTER_LOSS) {
        set->leases[e->lease].resumed = false;
        return LEASE_SET_REPEAT;
    }

    /* Frozen work cannot act on a request. */
    enum lease_set_urgency urgency = set->state == LEASE_SET_FROZEN ? LEASE_SET_MUST_KILL : e->urgency;
    if (urgency <= set->urgency && set->state == LEASE_SET_WORKING)
        return LEASE_SET_NOTHING; /* the other lease has already asked for it */
    set->urgency = urgency;
    return LEASE_SET_STOP;
}

static enum lease_set_order resume(struct lease_set *set, const struct lease_set_event *e)
{
    set->leases[e->lease].resumed = true;
    for (size_t i = 0; i < set->count; i++)
        if (!set->leases[i].resumed)
            return LEASE_SET_NOTHING;

    set->state = LEASE_SET_WORKING;
    set->urgency = LEASE_SET_NOT_AT_ALL;
    return LEASE_SET_RESUME;
}

enum lease_set_order lease_set_step(struct lease_set *set, const struct lease_set_event *e)
{
    struct lease_set_lease *lease = &set->leases[e->lease];
    if (e->kind == LEASE_SET_STARTED_LEADING)
        return lead(set, e);
    if (set->state == LEASE_SET_NONE || lease->term != e->term)
        return LEASE_SET_NOTHING; /* about a term that has ended */

    /* An order to stop gives the work no more time. If a renewal has come in the same step, the EXTENDED that follows must do that. */
    if (e->kind == LEASE_SET_STOP_WORK) {
        lease->kill_at_ns = time_min(lease->kill_at_ns, e->kill_at_ns);
    } else {
        lease->kill_at_ns = e->kill_at_ns;
        lease->stop_at_ns = e->stop_at_ns;
    }
    bool later = set_deadlines(set);

    if (e->kind == LEASE_SET_STOP_WORK)
        return stop(set, e);
    if (e->kind == LEASE_SET_RESUMED && set->state == LEASE_SET_FROZEN)
        return resume(set, e);
    return later && set->state == LEASE_SET_WORKING ? LEASE_SET_EXTEND : LEASE_SET_NOTHING;
}

bool lease_set_waive(struct lease_set *set)
{
    if (set->state != LEASE_SET_WAITING)
        return false;
    set->count = 1;
    return start(set) == LEASE_SET_START;
}

void lease_set_freeze(struct lease_set *set)
{
    set->state = LEASE_SET_FROZEN;
    for (size_t i = 0; i < set->count; i++)
        set->leases[i].resumed = false;
}

struct lease_set lease_set_end(struct lease_set *set)
{
    struct lease_set ended = *set;
    *set = (struct lease_set){ .state = LEASE_SET_NONE };
    return ended;
}
