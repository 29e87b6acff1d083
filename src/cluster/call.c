/* The running calls of listeners, and waiting for them. The mutex is released for a call, so its arguments are fixed before it begins. */
#include <stdio.h>
#include <stdlib.h>

#include "base/list.h"
#include "cluster/internal.h"

/* ---- a call ---- */

void call_begin(leasehold_view *v, struct listener *l, leasehold_members *members, pthread_t thread)
{
    v->call = (struct call){ .listener = l, .members = members, .thread = thread };
    LIST_ADD(v->cluster->calls, &v->call);
}

void call_make(leasehold_view *v)
{
    const struct listener *l = v->call.listener;
    if (v->call.members)
        l->calls.on_members(l->user, v, v->call.members);
    else
        l->calls.on_leadership(l->user, v, l->reported_leader, l->reported_local);
}

void call_end(leasehold_view *v)
{
    leasehold_cluster *c = v->cluster;
    struct listener *l = v->call.listener;
    if (!v->call.members && !l->reported_local)
        l->owes_term = 0; /* clear it after the call, in which the listener has ended its work */
    if (l->removed)
        free(l);
    leasehold_members_unref(v->call.members);
    LIST_DROP(c->calls, &v->call);
    v->call = (struct call){ .listener = NULL };

    pthread_cond_broadcast(&c->changed);
    cluster_make_due(v);
}

struct call *call_of_this_thread(const leasehold_cluster *c)
{
    struct call *call = c->calls;
    while (call && !pthread_equal(call->thread, pthread_self()))
        call = call->next;
    return call;
}

/* ---- waiting for calls ---- */

static struct call *call_of_listener(const leasehold_cluster *c, uint64_t id)
{
    struct call *call = c->calls;
    while (call && call->listener->id != id)
        call = call->next;
    return call;
}

/* Returns true if `other` cannot end before `own` has ended. The chain of removers has no ring, since this check rejects its last link. */
static bool waits_for(const struct call *other, const struct call *own)
{
    for (const struct call *waiting = own->remover; waiting; waiting = waiting->remover)
        if (waiting == other)
            return true;
    return other->awaits_all;
}

int call_await_removed(leasehold_cluster *c, uint64_t id)
{
    struct call *own = call_of_this_thread(c), *other;
    /* Search again after each wait: if the call has ended, its view may have been freed. */
    while ((other = call_of_listener(c, id)) && other != own) {
        if (own && waits_for(other, own)) {
            other->remover = NULL;
            snprintf(c->error, sizeof c->error,
                     "listener %llu is removed, but its last call still runs, and waits for the calling listener: do not free its data yet",
                     (unsigned long long)id);
            return LEASEHOLD_ERR_TIMEOUT;
        }
        other->remover = own;
        cluster_await_change(c, NULL);
    }
    return 0;
}

static bool others_run(const leasehold_cluster *c, const struct call *own)
{
    return c->calls && (c->calls != own || own->next);
}

void call_await_others(leasehold_cluster *c)
{
    struct call *own = call_of_this_thread(c);
    if (own) {
        own->awaits_all = true;
        pthread_cond_broadcast(&c->changed); /* a listener that already waits for this one must give up */
    }
    while (c->references == 1 && others_run(c, own))
        cluster_await_change(c, NULL);
    if (own)
        own->awaits_all = false;
}
