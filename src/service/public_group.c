/* The public functions of a group. Some store a call for the next turn of the service, others read values. All can be called from any
 * thread. */
#include <stdio.h>
#include <string.h>

#include "base/bug.h"
#include "roster/leader_pod.h"
#include "service/group.h"
#include "service/lock.h"

int leasehold_group_resign(leasehold_group *g, uint64_t campaign_again_after_ns)
{
    if (!g)
        return LEASEHOLD_ERR_ARGUMENT;
    int error = mutex_lock(g->mutex);
    if (error < 0)
        return error;
    error = group_check_candidate(g);
    if (error == 0) {
        g->resign = true;
        g->hold_off_ns = campaign_again_after_ns >= (uint64_t)INT64_MAX ? LEASEHOLD_NEVER : (int64_t)campaign_again_after_ns;
        for (int i = 0; i < FEATURES; i++)
            if (g->states[i] && g->features[i]->on_hold_off)
                g->features[i]->on_hold_off(g);
        group_post(g);
    }
    service_result(g->service, error);
    mutex_unlock(g->mutex);
    return error;
}

int leasehold_fence_guard(leasehold_group *g)
{
    if (!g)
        return LEASEHOLD_ERR_ARGUMENT;
    int error = mutex_lock(g->mutex);
    if (error < 0)
        return error;
    error = group_check_candidate(g);
    if (error == 0)
        error = kill_timer_begin(&g->kill_timer, g->service->host.kernel_time, g->service->error);
    service_result(g->service, error);
    mutex_unlock(g->mutex);
    return error;
}

int leasehold_group_close(leasehold_group *g)
{
    if (!g)
        return LEASEHOLD_ERR_ARGUMENT;
    int error = mutex_lock(g->mutex);
    if (error < 0)
        return error;
    if (g->lock) {
        g->close = true;
        group_post(g);
    }
    service_result(g->service, 0);
    mutex_unlock(g->mutex);
    return 0;
}

/* Call this with the mutex held. */
static int check_term(leasehold_group *g, uint64_t term)
{
    if (term != 0 && term <= election_term(&g->election))
        return 0;
    if (g->service)
        snprintf(g->service->error, sizeof g->service->error, "term %llu of %.80s has not begun", (unsigned long long)term, g->name);
    return LEASEHOLD_ERR_ARGUMENT;
}

/* The work of `term` no longer runs. Stores the term in *ret_call for the next turn. */
static int end_work(leasehold_group *g, uint64_t term, uint64_t *ret_call)
{
    int error = mutex_lock(g->mutex);
    if (error < 0)
        return error;
    error = check_term(g, term);
    if (error == 0 && g->lock && term == election_term(&g->election)) {
        terms_end(&g->terms);
        kill_timer_set(&g->kill_timer, LEASEHOLD_NEVER);
        *ret_call = term;
        group_post(g);
    }
    service_result(g->service, error);
    mutex_unlock(g->mutex);
    return error;
}

int leasehold_group_work_stopped(leasehold_group *g, uint64_t term)
{
    return g ? end_work(g, term, &g->stopped_term) : LEASEHOLD_ERR_ARGUMENT;
}

int leasehold_group_work_paused(leasehold_group *g, uint64_t term)
{
    return g ? end_work(g, term, &g->paused_term) : LEASEHOLD_ERR_ARGUMENT;
}

int leasehold_group_work_unknown(leasehold_group *g, uint64_t term)
{
    int error = g ? mutex_lock(g->mutex) : LEASEHOLD_ERR_ARGUMENT;
    if (error < 0)
        return error;
    error = check_term(g, term);
    if (error == 0 && term > g->unknown_term)
        g->unknown_term = term;
    service_result(g->service, error);
    mutex_unlock(g->mutex);
    return error;
}

leasehold_group *leasehold_group_ref(leasehold_group *g)
{
    if (g && !mutex_forked(g->mutex)) {
        atomic_fetch_add(&g->references, 1);
        atomic_fetch_add(&g->user_references, 1);
    }
    return g;
}

leasehold_group *leasehold_group_unref(leasehold_group *g)
{
    if (!g || mutex_forked(g->mutex))
        return NULL;
    if (atomic_fetch_sub(&g->user_references, 1) == 1 && !g->kept) {
        terms_end(&g->terms);
        BUG_UNLESS(mutex_lock(g->mutex) == 0);
        if (g->service) {
            g->abandon = true;
            group_post(g);
        }
        mutex_unlock(g->mutex);
    }
    return group_unref(g);
}

/* Does not use stdio, since leasehold_group_term() may be called from a signal handler. */
static void decimal(uint64_t value, char ret[64])
{
    char digits[24];
    size_t count = 0;
    do
        digits[count++] = (char)('0' + value % 10);
    while ((value /= 10) > 0);
    for (size_t i = 0; i < count; i++)
        ret[i] = digits[count - 1 - i];
    ret[count] = '\0';
}

/* ---- readers ---- */

/* Removes the const: a reader changes only the message about its error, and the atomic fields of `terms`. */
static leasehold_group *shared(const leasehold_group *g)
{
    return (leasehold_group *)(uintptr_t)g;
}

/* Returns the length of `text`, or LEASEHOLD_ERR_LIMIT if there is not enough room for it. */
static int copy_text(const leasehold_group *g, const char *text, char *ret, size_t size)
{
    size_t length = strlen(text);
    if (length >= size)
        return service_result(g->service, LEASEHOLD_ERR_LIMIT);
    memcpy(ret, text, length + 1);
    return (int)length;
}

bool leasehold_group_is_leading(const leasehold_group *g)
{
    /* A reader that sees the term end marks it as ended. */
    return g && !mutex_forked(g->mutex) && terms_read(&shared(g)->terms, &g->clock, NULL);
}

int leasehold_group_term(const leasehold_group *g, struct leasehold_term *ret)
{
    if (!g || !ret || ret->size < sizeof ret->size)
        return LEASEHOLD_ERR_ARGUMENT;
    if (mutex_forked(g->mutex))
        return LEASEHOLD_ERR_FORKED;
    struct term_snapshot term;
    if (!terms_read(&shared(g)->terms, &g->clock, &term))
        return 0;
    struct leasehold_term full = { .size = ret->size, .number = term.number, .leading_until_ns = (uint64_t)term.stop_at.boot_ns };
    decimal(term.token, full.token);
    memcpy(full.lock_uid, term.uid, sizeof term.uid);
    memcpy(ret, &full, ret->size < sizeof full ? ret->size : sizeof full);
    return 1;
}

int leasehold_group_leader(const leasehold_group *g, char *ret, size_t size)
{
    if (!g || !ret || size == 0)
        return group_refuse(shared(g), ret ? "size" : "ret");
    int result = mutex_lock(g->mutex);
    if (result < 0)
        return result;
    const char *leader = election_leader(&g->election);
    result = copy_text(g, leader, ret, size);
    mutex_unlock(g->mutex);
    return result;
}

int leasehold_group_leader_address(const leasehold_group *g, char *ret, size_t size)
{
    if (!g || !ret || size == 0)
        return group_refuse(shared(g), ret ? "size" : "ret");
    int result = mutex_lock(g->mutex);
    if (result < 0)
        return result;
    const char *address = g->leader_pod ? g->leader_pod->address : "";
    result = copy_text(g, address, ret, size);
    mutex_unlock(g->mutex);
    return result;
}

static int public_record_kind(const struct election *e)
{
    if (!election_knows_lock(e))
        return LEASEHOLD_RECORD_UNKNOWN;
    switch (election_record(e)->kind) {
    case RECORD_ABSENT:
        return LEASEHOLD_RECORD_ABSENT;
    case RECORD_EMPTIED:
        return LEASEHOLD_RECORD_EMPTIED;
    case RECORD_UNREADABLE:
        return LEASEHOLD_RECORD_UNREADABLE;
    case RECORD_HELD:
        return LEASEHOLD_RECORD_HELD;
    }
    return LEASEHOLD_RECORD_UNKNOWN;
}

static void fill_record(const struct election *e, struct leasehold_record *ret)
{
    const struct record *r = election_record(e);
    ret->state = public_record_kind(e);
    if (ret->state == LEASEHOLD_RECORD_UNKNOWN)
        return;
    ret->transitions = r->transitions > 0 ? (uint32_t)r->transitions : 0;
    ret->lease_duration_ns = r->duration_ms > 0 ? (uint64_t)r->duration_ms * 1000000 : 0;
    ret->acquired_us = r->acquire_us;
    ret->renewed_us = r->renew_us;
    ret->known_at_ns = (uint64_t)election_known_at(e).boot_ns;
    ret->valid_until_ns = r->kind == RECORD_HELD ? (uint64_t)election_expires_at(e).boot_ns : 0;
    ret->resource_version = election_version(e)->resource_version;
    ret->is_leasehold = record_has_marked_holder(r);
    if (ret->is_leasehold && r->mark.token > 0)
        decimal(r->mark.token, ret->token);
    memcpy(ret->lock_uid, election_version(e)->uid, sizeof election_version(e)->uid);
    memcpy(ret->holder, r->holder, sizeof r->holder);
}

int leasehold_group_record(const leasehold_group *g, struct leasehold_record *ret)
{
    if (!g || !ret || ret->size < sizeof ret->size)
        return group_refuse(shared(g), ret ? "ret->size" : "ret");
    int error = mutex_lock(g->mutex);
    if (error < 0)
        return error;
    struct leasehold_record full = { .size = ret->size };
    fill_record(&g->election, &full);
    mutex_unlock(g->mutex);
    memcpy(ret, &full, ret->size < sizeof full ? ret->size : sizeof full);
    return full.state != LEASEHOLD_RECORD_UNKNOWN;
}

int leasehold_group_statistics(const leasehold_group *g, struct leasehold_statistics *ret)
{
    if (!g || !ret || ret->size < sizeof ret->size)
        return group_refuse(shared(g), ret ? "ret->size" : "ret");
    int error = mutex_lock(g->mutex);
    if (error < 0)
        return error;
    struct leasehold_statistics full = { .size = ret->size };
    if (g->statistics)
        full = *g->statistics;
    full.size = ret->size;
    bool counted = g->statistics != NULL;
    mutex_unlock(g->mutex);
    memcpy(ret, &full, ret->size < sizeof full ? ret->size : sizeof full);
    return counted;
}

const char *leasehold_group_name(const leasehold_group *g)
{
    return g ? g->name : NULL;
}

const char *leasehold_group_identity(const leasehold_group *g)
{
    return g ? g->identity : NULL;
}

const char *leasehold_group_namespace(const leasehold_group *g)
{
    return g ? g->namespace_ : NULL;
}

const char *leasehold_group_lock(const leasehold_group *g)
{
    return g ? g->lock_kind : NULL;
}

const char *leasehold_group_lock_name(const leasehold_group *g)
{
    return g ? g->lock_name : NULL;
}

void leasehold_group_set_user(leasehold_group *g, void *user)
{
    if (g)
        atomic_store(&g->user, user);
}

void *leasehold_group_user(const leasehold_group *g)
{
    return g ? atomic_load(&shared(g)->user) : NULL;
}
