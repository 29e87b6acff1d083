#include "service/lock.h"

#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "base/bug.h"
#include "service/group.h"
#include "wire/object.h"

/* ---- locks of a service ---- */

static struct lock **bucket_of(leasehold_service *s, const struct dialect *dialect, const char *namespace_, const char *name)
{
    uint64_t digest = digest_bytes(DIGEST_START, dialect->name, strlen(dialect->name));
    digest = digest_bytes(digest, namespace_, strlen(namespace_) + 1);
    digest = digest_bytes(digest, name, strlen(name));
    return &s->locks[digest % SERVICE_LOCK_BUCKETS];
}

struct lock *lock_find(const leasehold_service *s, const struct dialect *dialect, const char *namespace_, const char *name)
{
    struct lock *lock = *bucket_of((leasehold_service *)(uintptr_t)s, dialect, namespace_, name);
    while (lock && !(lock->dialect == dialect && strcmp(lock->namespace_, namespace_) == 0 && strcmp(lock->name, name) == 0))
        lock = lock->next;
    return lock;
}

struct lock *lock_new(leasehold_service *s, const struct dialect *dialect, const char *namespace_, const char *name)
{
    size_t namespace_size = strlen(namespace_) + 1, name_size = strlen(name) + 1;
    struct lock *lock = calloc(1, sizeof *lock + namespace_size + name_size);
    if (!lock)
        return NULL;
    lock->service = s;
    lock->dialect = dialect;
    memcpy(lock->namespace_, namespace_, namespace_size);
    lock->name = memcpy(lock->namespace_ + namespace_size, name, name_size);
    struct lock **bucket = bucket_of(s, dialect, namespace_, name);
    lock->next = *bucket;
    *bucket = lock;
    return lock;
}

void lock_join(struct lock *lock, leasehold_group *g)
{
    g->next_in_lock = lock->groups;
    lock->groups = g;
    g->lock = lock;
}

bool lock_leave(struct lock *lock, leasehold_group *g)
{
    leasehold_group **at = &lock->groups;
    while (*at != g)
        at = &(*at)->next_in_lock;
    *at = g->next_in_lock;
    g->next_in_lock = NULL;
    return !lock->groups;
}

static void forget_object(struct lock *lock)
{
    json_decref(lock->object);
    free(lock->text);
    lock->object = NULL;
    lock->text = NULL;
    lock->version = (struct record_version){};
}

void lock_free(struct lock *lock)
{
    leasehold_service *s = lock->service;
    struct lock **at = bucket_of(s, lock->dialect, lock->namespace_, lock->name);
    BUG_UNLESS(!lock->groups && !lock->read && !lock->write && !lock->watch);
    while (*at != lock)
        at = &(*at)->next;
    *at = lock->next;
    lock_unask(lock);
    timers_set(&s->timers, &lock->write_batch.timer, LEASEHOLD_NEVER);
    forget_object(lock);
    json_decref(lock->demand.write.object);
    free(lock->warned_groups);
    free(lock);
}

bool lock_has_neighbours(const struct lock *lock, size_t count)
{
    const leasehold_service *s = lock->service;
    size_t found = 0;
    for (size_t i = 0; i < SERVICE_LOCK_BUCKETS && found < count && s->group_count > count; i++)
        for (const struct lock *other = s->locks[i]; other; other = other->next)
            found += other != lock && other->dialect == lock->dialect && strcmp(other->namespace_, lock->namespace_) == 0;
    return found >= count;
}

bool lock_has_pending(const struct lock *lock, enum pending pending)
{
    const leasehold_group *g = lock->groups;
    while (g && !g->pending[pending])
        g = g->next_in_lock;
    return g != NULL;
}

void lock_ask(struct lock *lock)
{
    leasehold_service *s = lock->service;
    if (lock->link_asking)
        return;
    lock->next_asking = NULL;
    lock->link_asking = s->asking_last;
    *s->asking_last = lock;
    s->asking_last = &lock->next_asking;
}

void lock_unask(struct lock *lock)
{
    if (!lock->link_asking)
        return;
    *lock->link_asking = lock->next_asking;
    *(lock->next_asking ? &lock->next_asking->link_asking : &lock->service->asking_last) = lock->link_asking;
    lock->link_asking = NULL;
}

bool lock_accepts_protobuf(const struct lock *lock)
{
    return lock->dialect->protobuf && !lock->service->json_only;
}

/* ---- warnings ---- */

void lock_warn(struct lock *lock, const struct transport_answer *answer, const char *text)
{
    if (lock->groups && warned_is_new(lock->warned, LOCK_WARNED, warned_digest("", text), service_now(lock->service).boot_ns, false))
        service_warn(lock->service, lock->groups, lock->groups->name, answer, text);
}

static void warn_group(struct lock *lock, leasehold_group *g, const struct transport_answer *answer, const char *text)
{
    if (lock->dialect->shared && !lock->warned_groups)
        lock->warned_groups = calloc(LOCK_WARNED_GROUPS, sizeof *lock->warned_groups);
    bool many = lock->warned_groups != NULL;
    if (warned_is_new(many ? lock->warned_groups : lock->warned, many ? LOCK_WARNED_GROUPS : LOCK_WARNED, warned_digest(g->name, text),
                      service_now(lock->service).boot_ns, many))
        service_warn(lock->service, g, g->name, answer, text);
}

void lock_warn_group(struct lock *lock, leasehold_group *g, const char *text)
{
    warn_group(lock, g, NULL, text);
}

void lock_warn_refused(leasehold_group *g, const char *text)
{
    warn_group(g->lock, g, &(struct transport_answer){ .outcome = TRANSPORT_ANSWERED, .status = 200 }, text);
}

/* ---- objects ---- */

void lock_keep(struct lock *lock, const struct record_version *decided_on)
{
    bool at_hand = lock->received && record_version_equal(decided_on, &lock->received_version);
    if (!at_hand || record_version_equal(&lock->version, decided_on))
        return;
    forget_object(lock);
    if (lock->dialect->shared)
        lock->text = object_dump(lock->received, &lock->text_size);
    else
        lock->object = json_incref(lock->received);
    /* If there was no memory for a copy, lock->version stays empty. The next write then finds no object to replace, and the election reads
     * the lock again. */
    if (lock->text || lock->object)
        lock->version = lock->received_version;
}

json_t *lock_copy_object(const struct lock *lock)
{
    json_t *copy = NULL;
    if (lock->object)
        copy = json_deep_copy(lock->object);
    else if (lock->text)
        object_parse(lock->text, lock->text_size, &copy);
    return copy;
}
