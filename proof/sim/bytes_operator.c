/* The edits of lock objects with --depth bytes: by operators, and by other clients that have keys of their own in these objects. */
#include "sim/bytes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bug.h"
#include "sim/lock_store.h"
#include "wire/object.h"

static json_t *child(json_t *object, const char *key)
{
    if (!json_is_object(json_object_get(object, key)))
        json_object_set_new(object, key, json_object());
    return json_object_get(object, key);
}

static void put(struct world *w, int group, json_t *object, const char *manager, bool anew)
{
    struct store_request lock;
    bytes_request(w, group, STORE_GET, &lock);
    lock.manager = manager;
    lock_store_put(w->store, &lock, object, anew, world_server_wall_ns(w) / 1000);
    bytes_wake_watches(w);
}

void bytes_plant(struct world *w, json_t *object)
{
    put(w, 0, object, "kubectl-create", false);
    BUG_UNLESS(bytes_object(w, 0));
}

void bytes_neighbour(struct world *w, int what)
{
    int group = what % w->setup.groups;
    const json_t *object = bytes_object(w, group);
    /* In a Lease without authors each change begins the wait anew (docs/safety.md), so there it is a fault, and ends with the others. */
    bool has_authors = json_object_get(json_object_get(object, "metadata"), "managedFields");
    if (!object || (w->healing && !w->setup.configmap && !has_authors))
        return;
    json_t *copy = json_deep_copy(object), *metadata = json_object_get(copy, "metadata");
    char key[32], value[32];
    snprintf(key, sizeof key, "neighbour-%d", what / 7 % 5);
    snprintf(value, sizeof value, "value-%d", w->neighbours++);
    json_t *at = child(metadata, what % 3 == 0 ? "labels" : "annotations");
    if (w->setup.configmap && what % 3 == 2) {
        at = child(copy, what % 2 ? "data" : "binaryData");
        snprintf(value, sizeof value, "dmFsdWU%d", w->neighbours % 10);
    }
    if (what % 5 == 4)
        json_object_del(at, key);
    else
        json_object_set_new(at, key, json_string(value));
    put(w, group, copy, "neighbour", false);
    json_decref(copy);
}

/* In a ConfigMap only the mark has the duration. */
static void edit_duration(struct world *w, json_t *data, const char *key, enum lock_edit edit)
{
    const char *text = json_string_value(json_object_get(data, key));
    json_t *mark = NULL;
    size_t size;
    if (!text || object_parse(text, strlen(text), &mark) < 0)
        return;
    int64_t ms = edit == LOCK_LONGER ? 30000 : prng_range(&w->random, 1, 2) * 1000;
    if (edit == LOCK_NO_DURATION)
        json_object_del(mark, "leaseDurationMs");
    else
        json_object_set_new(mark, "leaseDurationMs", json_integer(ms));
    char *edited = object_dump(mark, &size);
    json_object_set_new(data, key, json_string(edited));
    free(edited);
    json_decref(mark);
}

static void edit_keys(struct world *w, json_t *copy, enum lock_edit edit, int group, const char *name)
{
    json_t *data = child(copy, "data");
    char pod[64], stamp[64], mark[64];
    snprintf(pod, sizeof pod, "leader.pod.%s", w->group[group].name);
    snprintf(stamp, sizeof stamp, "leader.timestamp.%s", w->group[group].name);
    snprintf(mark, sizeof mark, "leasehold.term.%s", w->group[group].name);
    switch (edit) {
    case LOCK_EMPTY:
        json_object_del(data, pod);
        break;
    case LOCK_WIPE:
        json_object_del(data, pod);
        json_object_del(data, stamp);
        break;
    case LOCK_CLEAR:
        json_object_del(data, pod);
        json_object_del(data, stamp);
        json_object_del(data, mark);
        break;
    case LOCK_UNMARK:
        json_object_del(data, mark);
        break;
    case LOCK_GARBAGE:
        json_object_set_new(data, stamp, json_string("yesterday"));
        break;
    case LOCK_DURATION:
    case LOCK_NO_DURATION:
    case LOCK_LONGER:
        edit_duration(w, data, mark, edit);
        break;
    case LOCK_MISTYPE:
    case LOCK_MEND:
        break; /* a ConfigMap has no such field */
    default:
        json_object_set_new(data, pod, json_string(name));
        break;
    }
}

/* Restores the keys of one group, and keeps the keys of the other groups. */
static void put_back_keys(const struct world *w, int group, json_t *object, const json_t *old)
{
    static const char *const prefixes[] = { "leader.pod.", "leader.timestamp.", "leasehold.term." };
    json_t *data = child(object, "data"), *was = json_object_get(old, "data");
    char key[64];
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++) {
        snprintf(key, sizeof key, "%s%s", prefixes[i], w->group[group].name);
        if (json_object_get(was, key))
            json_object_set(data, key, json_object_get(was, key));
        else
            json_object_del(data, key);
    }
}

/* Returns the lock after the edit, or NULL if it is deleted. `old`: the earlier object that a restore writes back, even if there is no lock
 * at present; NULL for other edits. */
static json_t *edited(struct world *w, enum lock_edit edit, int group, const char *name, const json_t *before, const json_t *old)
{
    bool of_group = w->setup.configmap && edit != LOCK_LABEL && edit != LOCK_TOUCH;
    if (edit == LOCK_DELETE)
        return NULL;
    if (edit == LOCK_RECREATE || edit == LOCK_REPLACE)
        return lock_store_manifest(w->dialect, bytes_lock_name(w, group), before, &w->random);
    if (!before || lock_edit_creates(edit))
        return json_deep_copy(old);
    json_t *copy = json_deep_copy(before);
    if (old && of_group && prng_chance(&w->random, 500000))
        put_back_keys(w, group, copy, old);
    else if (old)
        lock_store_put_back(copy, old); /* the whole object, as from a backup */
    else if (of_group)
        edit_keys(w, copy, edit, group, name);
    else
        lock_store_edit_object(copy, edit, name, &w->random, w->now / 1000);
    return copy;
}

void bytes_operate(struct world *w, enum lock_edit edit, int group, const char *name)
{
    const struct group *g = &w->group[group];
    const struct lock_kept *old = lock_edit_restores(edit) ? lock_kept_pick(g->kept, g->kept_count, name, &w->random) : NULL;
    if (lock_edit_restores(edit) ? !old : !bytes_object(w, group) && !lock_edit_creates(edit))
        return;
    json_t *before = json_incref((json_t *)bytes_object(w, group));
    json_t *after = edited(w, edit, group, name, before, old ? old->object : NULL);
    world_fault(w, SIM_NOBODY, lock_edit_name(edit), false);
    put(w, group, after, "kubectl-edit", lock_edit_creates(edit));
    json_decref(after);
    if (edit == LOCK_FORGE && old) {
        struct store_request lock;
        bytes_request(w, group, STORE_GET, &lock);
        lock_store_forge(w->store, &lock, old->object, world_server_wall_ns(w) / 1000);
    }
    bytes_report_edit(w, group, before, lock_edit_name(edit));
    json_decref(before);
}
