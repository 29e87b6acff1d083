#include "fake/store/snapshot.h"

#include "fake/store/internal.h"
#include "wire/object.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { KEY_BYTES = 2 * STORE_NAME_MAX + 2 };

static void write_key(const char *namespace_, const char *name, char ret[KEY_BYTES])
{
    int length = snprintf(ret, KEY_BYTES, "%s/%s", namespace_, name);
    BUG_UNLESS(length > 0 && length < KEY_BYTES);
}

static int order(const char *namespace_, const char *name, const char *other_namespace, const char *other_name)
{
    int result = strcmp(namespace_, other_namespace);
    return result != 0 ? result : strcmp(name, other_name);
}

static int order_of(const json_t *a, const json_t *b)
{
    return order(store_meta_text(a, "namespace"), store_meta_text(a, "name"), store_meta_text(b, "namespace"), store_meta_text(b, "name"));
}

static int by_name(const void *left, const void *right)
{
    return order_of(*(json_t *const *)left, *(json_t *const *)right);
}

/* Fills `before` with the old states of the objects that are after the place and have changed since `version`. */
static void read_changes(struct store_snapshot *snapshot, const struct store *s, const char *namespace_, uint64_t version,
                         const struct store_place *behind)
{
    const struct store_kind *k = snapshot->kind;
    char key[KEY_BYTES];

    for (uint64_t number = k->history_next; number > k->history_first; number--) {
        const struct store_change *change = store_change_at(s, k, number - 1);
        if (change->version <= version)
            break;
        if ((namespace_ && strcmp(namespace_, change->namespace_) != 0) ||
            order(change->namespace_, change->name, behind->namespace_, behind->name) <= 0)
            continue;
        write_key(change->namespace_, change->name, key);
        /* The loop runs from the newest change to the oldest. So the state that is set last is the one at that version. */
        store_set(snapshot->before, key, change->previous ? json_incref(change->previous) : json_null());
    }
}

/* Sorts the objects of `before`, and corrects the number of objects that are left: some of the present ones did not exist then, or are
 * shown in their old state. */
static void place_changes(struct store_snapshot *snapshot)
{
    char key[KEY_BYTES];
    const char *name;
    json_t *object;
    bool found;

    snapshot->changed = calloc(json_object_size(snapshot->before) + 1, sizeof(json_t *));
    BUG_UNLESS(snapshot->changed);
    json_object_foreach(snapshot->before, name, object)
    {
        snprintf(key, sizeof key, "%s", name);
        char *slash = strchr(key, '/');
        BUG_UNLESS(slash);
        *slash = '\0';
        store_find(snapshot->kind, key, slash + 1, &found);
        snapshot->left -= found ? 1 : 0;
        if (!json_is_null(object))
            snapshot->changed[snapshot->changed_count++] = object;
    }
    snapshot->left += snapshot->changed_count;
    qsort(snapshot->changed, snapshot->changed_count, sizeof(json_t *), by_name);
}

int store_snapshot_open(const struct store *s, const struct store_kind *k, const char *namespace_, uint64_t version,
                        const struct store_place *behind, struct store_snapshot *ret)
{
    if (version < k->compacted)
        return -1;
    *ret = (struct store_snapshot){ .kind = k, .before = store_must(object_new()) };
    size_t first = store_range(k, namespace_, &ret->end);
    size_t next = store_find_behind(k, behind->namespace_, behind->name);
    ret->next = next > first ? next : first;
    ret->left = ret->end - ret->next;
    read_changes(ret, s, namespace_, version, behind);
    place_changes(ret);
    return 0;
}

static bool has_changed(const struct store_snapshot *snapshot, const struct store_entry *entry)
{
    char key[KEY_BYTES];
    if (json_object_size(snapshot->before) == 0)
        return false;
    write_key(entry->namespace_, entry->name, key);
    return json_object_get(snapshot->before, key) != NULL;
}

json_t *store_snapshot_next(struct store_snapshot *snapshot)
{
    const struct store_entry *entries = snapshot->kind->entries;
    while (snapshot->next < snapshot->end && has_changed(snapshot, &entries[snapshot->next]))
        snapshot->next++;
    json_t *present = snapshot->next < snapshot->end ? entries[snapshot->next].object : NULL;
    json_t *changed = snapshot->changed_next < snapshot->changed_count ? snapshot->changed[snapshot->changed_next] : NULL;

    if (!present && !changed)
        return NULL;
    snapshot->left--;
    if (!present || (changed && order_of(changed, present) < 0)) {
        snapshot->changed_next++;
        return changed;
    }
    snapshot->next++;
    return present;
}

void store_snapshot_close(struct store_snapshot *snapshot)
{
    free(snapshot->changed);
    json_decref(snapshot->before);
    *snapshot = (struct store_snapshot){};
}
