/* Opens a group. All invalid settings are found here, before any request is sent. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bug.h"
#include "base/list.h"
#include "roster/leader_pod.h"
#include "service/group.h"
#include "settings/identity.h"
#include "settings/stop_time.h"
#include "service/lock.h"
#include "service/lock_watch.h"
#include "service/service.h"
#include "wire/managers.h"

/* No candidate can have this identity, since control characters are not allowed in identities. */
static const char observer_identity[] = "\001observer";

/* The values that follow from the options. */
struct plan {
    struct lock_address lock;
    struct election_settings settings;
    enum election_role role;
    char identity[LEASEHOLD_IDENTITY_MAX + 1];
};

static int make_plan(leasehold_service *s, leasehold_options *o, const char *name, int role, struct plan *ret)
{
    if (role == LEASEHOLD_CANDIDATE && service_has_own_work(s))
        stop_time_reserve_for_library(o);
    locks_find(o, LOCK_NAMED, s->namespace_, name, &ret->lock);
    if (!locks_group_is_good(o, name, s->error))
        return LEASEHOLD_ERR_ARGUMENT;
    int error = options_election(o, &ret->settings, s->error);
    if (error < 0)
        return error;
    if (!s->host.peers.send) /* a test double: there is no outage to outlive */
        ret->settings.outlive_ns = 0;
    ret->settings.author = managers_author(options_value(o, SETTING_USER_AGENT));
    ret->role = role == LEASEHOLD_OBSERVER ? ELECTION_ROLE_OBSERVER : ELECTION_ROLE_CANDIDATE;
    if (role == LEASEHOLD_OBSERVER) {
        memcpy(ret->identity, observer_identity, sizeof observer_identity);
        return 0;
    }
    if (strchr(options_value(o, SETTING_PRIORITY), '=') && !options_value(o, SETTING_PLACE)[0])
        service_log(s, LEASEHOLD_LOG_WARNING, "%s: no place is set, so this candidate has the priority 0: set LEASEHOLD_PLACE", name);
    /* A dialect that compares the names of Pods needs the identity without a suffix. */
    error = identity_find(o, !ret->lock.dialect->shared, s->identity_suffix, ret->identity, s->error, sizeof s->error);
    for (int i = 0; error >= 0 && i < FEATURES; i++)
        if (feature_list[i]->check)
            error = feature_list[i]->check(o, ret->identity, s->error);
    return error;
}

static void group_timer(struct timer *timer)
{
    leasehold_group *g = HEAP_OWNER(timer, leasehold_group, timer);
    group_step(g, &(struct election_event){ .kind = ELECTION_CLOCK });
}

static leasehold_group *group_new(leasehold_service *s, const leasehold_options *o, const char *name, const struct plan *plan)
{
    size_t name_size = strlen(name) + 1, namespace_size = strlen(plan->lock.namespace_) + 1, lock_size = strlen(plan->lock.name) + 1;
    leasehold_group *g = calloc(1, sizeof *g + name_size + namespace_size + lock_size);
    if (!g)
        return NULL;
    if (options_number(o, SETTING_STATISTICS) && !(g->statistics = calloc(1, sizeof *g->statistics))) {
        free(g);
        return NULL;
    }
    if (g->statistics)
        g->statistics->least_slack_ns = UINT64_MAX;
    memcpy(g->name, name, name_size);
    g->namespace_ = memcpy(g->name + name_size, plan->lock.namespace_, namespace_size);
    g->lock_name = memcpy(g->name + name_size + namespace_size, plan->lock.name, lock_size);
    g->lock_kind = plan->lock.dialect->name;
    g->features = feature_list;
    g->clock = s->host.clock;
    g->mutex = mutex_ref(s->mutex);
    g->confirm_stop = options_number(o, SETTING_CONFIRM_STOP) != 0;
    g->extended_events = options_number(o, SETTING_EXTENDED_EVENTS) != 0;
    g->timer.fn = group_timer;
    atomic_init(&g->references, 1);
    uint64_t nonce = s->nonce | (s->elections++ & ~RECORD_NONCE_OF_PROCESS);
    election_init(&g->election, &plan->settings, plan->role, plan->identity, nonce, service_random(s));
    election_inherit(&g->election, s->predecessors, ELECTION_PREDECESSORS_MAX);
    g->identity = plan->role == ELECTION_ROLE_OBSERVER ? "" : election_identity(&g->election);
    return g;
}

static int open_feature(leasehold_group *g, int index, const leasehold_options *o)
{
    const struct feature *f = g->features[index];
    if (f->is_used && !f->is_used(g, o))
        return 0;

    g->states[index] = calloc(1, f->size > 0 ? f->size : 1); /* also without a state, it marks the feature as used */
    if (!g->states[index])
        return LEASEHOLD_ERR_MEMORY;

    return f->open ? f->open(g, o) : 0;
}

/* Adds the group to the service, which takes over the reference of the caller. */
static int admit(leasehold_service *s, const leasehold_options *o, const struct plan *plan, leasehold_group *g)
{
    struct lock *lock;
    int error = lock_watch_open(s, &plan->lock, &lock);
    if (error == LEASEHOLD_ERR_STATE)
        snprintf(s->error, sizeof s->error, "this service already has a group in %s %s/%s", g->lock_kind, g->namespace_, g->lock_name);
    if (error < 0)
        return error;
    g->service = s;
    lock_join(lock, g);
    for (int i = 0; error == 0 && i < FEATURES; i++)
        error = open_feature(g, i, o);
    if (error == 0 && options_number(o, SETTING_LEADER_ADDRESS) && !leader_pod_new(s, g, g->name, g->namespace_, &g->leader_pod))
        error = LEASEHOLD_ERR_MEMORY;
    if (error < 0) {
        group_finish(g);
        g->service = NULL;
        return error;
    }
    LIST_ADD(s->groups, g);
    s->group_count++;
    g->begin = true;
    group_post(g);
    return 0;
}

/* Call this with the mutex held. */
static int open_group(leasehold_service *s, const char *name, int role, const leasehold_options *overrides, leasehold_group **ret)
{
    if (atomic_load(&s->stop_asked)) {
        snprintf(s->error, sizeof s->error, "group %.80s: the service is stopping", name);
        return LEASEHOLD_ERR_STATE;
    }
    if (s->group_count >= SERVICE_GROUPS_MAX) {
        snprintf(s->error, sizeof s->error, "group %.80s: a service has at most %d groups", name, SERVICE_GROUPS_MAX);
        return LEASEHOLD_ERR_LIMIT;
    }
    leasehold_options *merged = NULL;
    int error = options_merge(s->options, overrides, &merged, s->error);
    if (error < 0)
        return error;
    struct plan plan;
    leasehold_group *g = NULL;
    service_log_warnings(s, overrides);
    error = make_plan(s, merged, name, role, &plan);
    if (error == 0) {
        g = group_new(s, merged, name, &plan);
        error = g ? admit(s, merged, &plan, g) : LEASEHOLD_ERR_MEMORY;
    }
    leasehold_options_unref(merged);
    if (error < 0) {
        group_unref(g);
        return error;
    }
    *ret = g;
    return 0;
}

int leasehold_group_check(leasehold_service *s, const char *name, int role, const leasehold_options *overrides, char *ret_identity,
                          size_t size)
{
    if (!s || !name || (role != LEASEHOLD_CANDIDATE && role != LEASEHOLD_OBSERVER) || (ret_identity && size <= LEASEHOLD_IDENTITY_MAX))
        return service_refuse(s, !name ? "name" : ret_identity && size <= LEASEHOLD_IDENTITY_MAX ? "size" : "role");
    int error = mutex_lock(s->mutex);
    if (error < 0)
        return error;
    leasehold_options *merged = NULL;
    struct plan plan;
    error = options_merge(s->options, overrides, &merged, s->error);
    if (error == 0)
        error = make_plan(s, merged, name, role, &plan);
    leasehold_options_unref(merged);
    if (error == 0 && ret_identity)
        snprintf(ret_identity, size, "%s", role == LEASEHOLD_OBSERVER ? "" : plan.identity);
    service_result(s, error);
    mutex_unlock(s->mutex);
    return error;
}

int leasehold_group_open(leasehold_group **ret, leasehold_service *s, const char *name, int role, const leasehold_options *overrides)
{
    if (!s || !name || (role != LEASEHOLD_CANDIDATE && role != LEASEHOLD_OBSERVER))
        return service_refuse(s, name ? "role" : "name");
    int error = mutex_lock(s->mutex);
    if (error < 0)
        return error;
    leasehold_group *g = NULL;
    error = open_group(s, name, role, overrides, &g);
    BUG_UNLESS(error < 0 || g);
    if (error == 0 && ret) {
        atomic_fetch_add(&g->references, 1);
        atomic_fetch_add(&g->user_references, 1);
        *ret = g;
    } else if (error == 0) {
        g->kept = true;
    }
    service_result(s, error);
    mutex_unlock(s->mutex);
    return error;
}
