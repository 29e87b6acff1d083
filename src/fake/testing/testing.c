/* The functions of leasehold/testing.h: they change the world in which the services of a test run. */
#include <leasehold/testing.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/time.h"
#include "base/bug.h"
#include "service/group.h"
#include "fake/testing/host.h"
#include "settings/labels.h"
#include "wire/dialect.h"
#include "wire/object.h"

constexpr int64_t MAKE_LEADER_MAX_NS = 600 * NS_PER_S;

static const char somebody[] = "somebody-else";

int leasehold_testing_share(leasehold_options *o, leasehold_service *s)
{
    if (!o)
        return LEASEHOLD_ERR_ARGUMENT;
    o->host = s ? ((struct member *)s->host.data)->world : NULL;
    return options_result(o, 0, NULL);
}

uint64_t leasehold_testing_now_ns(const leasehold_service *s)
{
    return s ? (uint64_t)world_now(((struct member *)s->host.data)->world).boot_ns : 0;
}

/* service_result() for a caller that does not hold the mutex. */
static int end_call(leasehold_service *s, int result)
{
    if (mutex_lock(s->mutex) < 0)
        return LEASEHOLD_ERR_FORKED;
    service_result(s, result);
    mutex_unlock(s->mutex);
    return result;
}

static int64_t whole(uint64_t ns)
{
    return ns < INT64_MAX / 4 ? (int64_t)ns : INT64_MAX / 4;
}

/* Changes the clocks or the server by `value`. Then lets the services react to it. */
static int change_world(leasehold_service *s, int64_t value, void (*how)(struct world *w, int64_t value))
{
    if (!s)
        return LEASEHOLD_ERR_ARGUMENT;
    struct world *w = host_enter(s);
    if (!w)
        return LEASEHOLD_ERR_FORKED;
    how(w, value);
    world_settle(w);
    host_leave(w);
    return end_call(s, 0);
}

int leasehold_testing_advance(leasehold_service *s, uint64_t ns)
{
    return change_world(s, whole(ns), world_advance);
}

int leasehold_testing_freeze(leasehold_service *s, uint64_t ns)
{
    return change_world(s, whole(ns), world_freeze);
}

/* ---- the server --------------------------------------------------------------------------------------------------- */

static void set_hangs(struct world *w, int64_t value)
{
    w->hangs = value != 0;
}

static void set_cut(struct world *w, int64_t value)
{
    w->cut = value != 0;
}

static void set_refuses(struct world *w, int64_t value)
{
    w->refuses = (int)value;
}

int leasehold_testing_hang(leasehold_service *s, bool hangs)
{
    return change_world(s, hangs, set_hangs);
}

int leasehold_testing_cut(leasehold_service *s, bool cut)
{
    return change_world(s, cut, set_cut);
}

int leasehold_testing_refuse(leasehold_service *s, int status)
{
    return status == 0 || (status >= 300 && status < 600) ? change_world(s, status, set_refuses) : service_refuse(s, "status");
}

/* ---- Pods --------------------------------------------------------------------------------------------------------- */

static const char *namespace_of(const leasehold_service *s)
{
    const char *named = options_value(s->options, SETTING_NAMESPACE);
    return named[0] ? named : s->namespace_;
}

int leasehold_testing_put_pod(leasehold_service *s, const char *name, const char *labels, bool ready)
{
    bool has_bad_labels = labels && (strlen(labels) > SETTING_SELECTOR_MAX || !labels_are_good(labels));
    if (!s || !name || has_bad_labels)
        return service_refuse(s, name ? "labels" : "name");
    struct world *w = host_enter(s);
    if (!w)
        return LEASEHOLD_ERR_FORKED;
    int error = server_put_pod(w, namespace_of(s), name, labels, ready);
    world_settle(w);
    host_leave(w);
    return error == LEASEHOLD_ERR_ARGUMENT ? service_refuse(s, "name or labels") : end_call(s, error);
}

int leasehold_testing_delete_pod(leasehold_service *s, const char *name)
{
    if (!s || !name)
        return service_refuse(s, "name");
    struct world *w = host_enter(s);
    if (!w)
        return LEASEHOLD_ERR_FORKED;
    int error = server_delete_pod(w, namespace_of(s), name);
    world_settle(w);
    host_leave(w);
    return end_call(s, error);
}

/* ---- other processes ---------------------------------------------------------------------------------------------- */

/* Finds the service and the world of a group, and locks the world, as host_enter() does. Returns 0 and both, or an error, also if the group
 * has closed. */
static int enter_by_group(leasehold_group *g, leasehold_service **ret_service, struct world **ret)
{
    if (!g)
        return LEASEHOLD_ERR_ARGUMENT;
    int error = mutex_lock(g->mutex);
    if (error < 0)
        return error;
    leasehold_service *s = g->lock ? g->service : NULL;
    if (!s && g->service)
        snprintf(g->service->error, sizeof g->service->error, "group %.80s has closed", g->name);
    if (!s)
        service_result(g->service, LEASEHOLD_ERR_STATE);
    mutex_unlock(g->mutex);
    *ret_service = s;
    *ret = s ? host_enter(s) : NULL;
    return *ret ? 0 : LEASEHOLD_ERR_STATE;
}

static int64_t lease_ms(const leasehold_group *g)
{
    return election_settings(&g->election)->lease_duration_ns / 1000000;
}

int leasehold_testing_let_lead(leasehold_group *g, const char *identity)
{
    leasehold_service *s = NULL;
    struct world *w = NULL;
    const char *name = identity ? identity : somebody;
    if (!name[0] || strlen(name) > LEASEHOLD_IDENTITY_MAX)
        return group_refuse(g, "identity");
    int error = enter_by_group(g, &s, &w);
    if (error < 0)
        return error;
    /* Write the lock before world_settle() runs the services: a group that was just opened must not acquire it first. */
    error = rivals_add(w, g, name, lease_ms(g));
    world_settle(w);
    host_leave(w);
    return end_call(s, error);
}

int leasehold_testing_lose(leasehold_group *g)
{
    return leasehold_testing_let_lead(g, NULL);
}

/* Releases the lock as its holder would, with a term mark, so that a candidate can acquire it at once. */
static int release(struct world *w, const leasehold_group *g)
{
    const struct place place = server_place(g);
    struct record old;
    place.dialect->read(server_lock(w, &place), place.group, &old);
    if (old.kind == RECORD_ABSENT || (old.kind == RECORD_EMPTIED && old.mark.released))
        return 0;
    struct record r = {
        .kind = RECORD_EMPTIED, .renew_us = old.renew_us + 1, .acquire_us = old.renew_us + 1, .transitions = old.transitions
    };
    r.mark = (struct record_mark){
        .present = true, .released = true, .transitions = old.transitions, .nonce = old.mark.nonce + 1, .duration_ms = lease_ms(g)
    };
    return server_replace(w, &place, &r, old.holder[0] ? old.holder : somebody);
}

int leasehold_testing_let_go(leasehold_group *g, bool released)
{
    leasehold_service *s = NULL;
    struct world *w = NULL;
    int error = enter_by_group(g, &s, &w);
    if (error < 0)
        return error;
    if (rivals_find(w, g)) {
        rivals_remove(w, g);
        error = released ? release(w, g) : 0;
    }
    world_settle(w);
    host_leave(w);
    return end_call(s, error);
}

/* Returns 0 if the group can begin a new term or leads, else LEASEHOLD_ERR_STATE with a message in s->error. */
static int check_can_lead(leasehold_service *s, leasehold_group *g)
{
    BUG_UNLESS(mutex_lock(s->mutex) == 0);
    int error = group_check_candidate(g);
    if (error == 0 && election_has_work(&g->election) && election_state(&g->election) != ELECTION_LEADER) {
        snprintf(s->error, sizeof s->error,
                 "the work of term %llu of %.80s has not ended: let the work return, or report its end (work_stopped)",
                 (unsigned long long)election_term(&g->election), g->name);
        error = LEASEHOLD_ERR_STATE;
    } else if (error == 0 && election_is_closing(&g->election)) {
        snprintf(s->error, sizeof s->error, "group %.80s is closing", g->name);
        error = LEASEHOLD_ERR_STATE;
    }
    mutex_unlock(s->mutex);
    return error;
}

/* The caller holds the mutex of the world. */
static int make_leader(struct world *w, leasehold_service *s, leasehold_group *g)
{
    world_settle(w);
    int error = check_can_lead(s, g);
    if (error < 0)
        return error;
    int64_t end_ns = time_sum(world_now(w).boot_ns, MAKE_LEADER_MAX_NS);
    if (!leasehold_group_is_leading(g)) {
        rivals_remove(w, g);
        error = release(w, g);
        if (error < 0)
            return error;
        world_settle(w);
    }
    while (!leasehold_group_is_leading(g) && world_now(w).boot_ns < end_ns)
        world_advance(w, NS_PER_S / 10);
    return leasehold_group_is_leading(g) ? 0 : LEASEHOLD_ERR_TIMEOUT;
}

int leasehold_testing_make_leader(leasehold_group *g)
{
    leasehold_service *s = NULL;
    struct world *w = NULL;
    int error = enter_by_group(g, &s, &w);
    if (error < 0)
        return error;
    error = make_leader(w, s, g);
    host_leave(w);
    return end_call(s, error);
}

int leasehold_testing_lock(leasehold_group *g, char *ret, size_t size)
{
    if (!g || !ret || size == 0)
        return group_refuse(g, ret ? "size" : "ret");
    if (mutex_forked(g->mutex))
        return LEASEHOLD_ERR_FORKED;
    struct world *w = world_find(g->mutex); /* a group that has closed does not know its service any more */
    if (!w)
        return LEASEHOLD_ERR_STATE;
    BUG_UNLESS(pthread_mutex_lock(&w->mutex) == 0);
    world_settle(w);
    const struct place place = server_place(g);
    const json_t *object = server_lock(w, &place);
    size_t length = 0;
    char *text = object ? object_dump(object, &length) : NULL;
    snprintf(ret, size, "%s", text ? text : "");
    free(text);
    host_leave(w);
    return (int)length;
}
