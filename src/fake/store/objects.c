/* The sorted table of each kind, the ring of its changes, and the watches that a change concerns. */
#include "fake/store/internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The position of the first object that is not before this name; with is_behind, of the first one after it. name NULL: any name in the
 * namespace. */
static size_t search(const struct store_kind *k, const char *namespace_, const char *name, bool is_behind)
{
    size_t low = 0, high = k->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = strcmp(k->entries[middle].namespace_, namespace_);
        if (order == 0 && name)
            order = strcmp(k->entries[middle].name, name);
        if (order < 0 || (order == 0 && is_behind))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

size_t store_find(const struct store_kind *k, const char *namespace_, const char *name, bool *ret_found)
{
    namespace_ = namespace_ ? namespace_ : "";
    size_t position = search(k, namespace_, name, false);
    *ret_found =
        position < k->count && strcmp(k->entries[position].namespace_, namespace_) == 0 && strcmp(k->entries[position].name, name) == 0;
    return position;
}

const json_t *store_peek(const struct store *s, enum store_resource resource, const char *namespace_, const char *name)
{
    const struct store_kind *k = &s->kinds[store_type(resource)->kind];
    bool found;
    size_t position = store_find(k, namespace_, name, &found);
    return found ? k->entries[position].object : NULL;
}

size_t store_find_behind(const struct store_kind *k, const char *namespace_, const char *name)
{
    return search(k, namespace_, name, true);
}

size_t store_range(const struct store_kind *k, const char *namespace_, size_t *ret_end)
{
    *ret_end = namespace_ ? search(k, namespace_, NULL, true) : k->count;
    return namespace_ ? search(k, namespace_, NULL, false) : 0;
}

uint64_t store_random(struct store *s)
{
    uint64_t z = (s->random += 0x9e3779b97f4a7c15u);
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
    return z ^ (z >> 31);
}

void store_uid(struct store *s, char ret[STORE_UID_BYTES])
{
    uint64_t a = store_random(s), b = store_random(s);
    snprintf(ret, STORE_UID_BYTES, "%08x-%04x-4%03x-%04x-%012" PRIx64, (unsigned)(a >> 32), (unsigned)(a >> 16) & 0xffffu,
             (unsigned)a & 0xfffu, ((unsigned)(b >> 48) & 0x3fffu) | 0x8000u, b & 0xffffffffffffu);
}

static void change_clear(struct store_change *change)
{
    json_decref(change->object);
    json_decref(change->previous);
    memset(change, 0, sizeof *change);
}

const struct store_change *store_change_at(const struct store *s, const struct store_kind *k, uint64_t number)
{
    BUG_UNLESS(number >= k->history_first && number < k->history_next);
    return &k->history[number % s->history_max];
}

static void forget_oldest(struct store *s, struct store_kind *k)
{
    struct store_change *oldest = &k->history[k->history_first % s->history_max];
    k->compacted = oldest->version;
    k->history_bytes -= oldest->bytes;
    k->history_first++;
    change_clear(oldest);
}

/* ---- the watches that may have events ---- */

void store_watch_make_ready(struct store_watch *w)
{
    struct store *s = w->store;
    if (w->is_ready || w->ended)
        return;
    w->is_ready = true;
    w->ready_next = NULL;
    w->ready_previous = s->ready_last;
    if (s->ready_last)
        s->ready_last->ready_next = w;
    else
        s->ready_first = w;
    s->ready_last = w;
}

void store_watch_make_idle(struct store_watch *w)
{
    struct store *s = w->store;
    if (!w->is_ready)
        return;
    w->is_ready = false;
    if (w->ready_previous)
        w->ready_previous->ready_next = w->ready_next;
    else
        s->ready_first = w->ready_next;
    if (w->ready_next)
        w->ready_next->ready_previous = w->ready_previous;
    else
        s->ready_last = w->ready_previous;
}

bool store_watch_concerns(const struct store_watch *w, const struct store_change *change)
{
    return (!w->namespace_ || strcmp(w->namespace_, change->namespace_) == 0) && (!w->only_name || strcmp(w->only_name, change->name) == 0);
}

static void wake_watches(struct store_kind *k, const struct store_change *change)
{
    for (struct store_watch *w = k->watches; w; w = w->next)
        if (!w->is_ready && store_watch_concerns(w, change))
            store_watch_make_ready(w);
}

/* ---- changes ---- */

/* Takes ownership of the references to object and previous. */
static void record(struct store *s, struct store_kind *k, enum store_watch_kind kind, json_t *object, json_t *previous, size_t bytes)
{
    while (k->history_next - k->history_first == s->history_max ||
           (k->history_bytes + bytes > STORE_HISTORY_BYTES_MAX && k->history_first < k->history_next))
        forget_oldest(s, k);
    struct store_change *change = &k->history[k->history_next % s->history_max];
    *change = (struct store_change){ .version = s->version,
                                     .kind = kind,
                                     .object = object,
                                     .previous = previous,
                                     .bytes = bytes,
                                     .namespace_ = store_meta_text(object, "namespace"),
                                     .name = store_meta_text(object, "name") };
    k->history_next++;
    k->history_bytes += bytes;
    wake_watches(k, change);
}

static void set_version(json_t *object, uint64_t version)
{
    store_set(store_meta(object), "resourceVersion", store_version_text(version));
}

static void insert(struct store_kind *k, size_t position)
{
    if (k->count == k->room) {
        size_t room = k->room == 0 ? 16 : k->room * 2;
        struct store_entry *entries = realloc(k->entries, room * sizeof *entries);
        BUG_UNLESS(entries);
        k->entries = entries;
        k->room = room;
    }
    memmove(&k->entries[position + 1], &k->entries[position], (k->count - position) * sizeof *k->entries);
    k->count++;
    k->entries[position] = (struct store_entry){};
}

void store_commit(struct store *s, int kind, json_t *object, size_t bytes)
{
    struct store_kind *k = &s->kinds[kind];
    bool found;

    s->version++;
    set_version(object, s->version);
    size_t position = store_find(k, store_meta_text(object, "namespace"), store_meta_text(object, "name"), &found);
    if (!found) {
        insert(k, position);
        s->objects++;
    }
    struct store_entry *entry = &k->entries[position];
    json_t *previous = entry->object;
    size_t taken = entry->bytes;
    s->bytes = s->bytes - taken + bytes;
    *entry = (struct store_entry){ .object = object,
                                   .namespace_ = store_meta_text(object, "namespace"),
                                   .name = store_meta_text(object, "name"),
                                   .version = s->version,
                                   .bytes = bytes };
    record(s, k, found ? STORE_MODIFIED : STORE_ADDED, json_incref(object), previous, taken);
}

void store_remove(struct store *s, int kind, size_t position)
{
    struct store_kind *k = &s->kinds[kind];
    BUG_UNLESS(position < k->count && !k->entries[position].is_removed);
    json_t *previous = k->entries[position].object;
    size_t bytes = k->entries[position].bytes;

    k->entries[position].is_removed = true;
    s->bytes -= bytes;
    s->objects--;
    s->version++;
    json_t *last = store_copy(previous);
    set_version(last, s->version);
    record(s, k, STORE_DELETED, last, json_incref(previous), bytes);
}

void store_close_gaps(struct store *s, int kind, size_t first, size_t end)
{
    struct store_kind *k = &s->kinds[kind];
    size_t to = first;
    BUG_UNLESS(first <= end && end <= k->count);
    if (first == end)
        return; /* a kind without objects has no array yet */
    for (size_t from = first; from < end; from++) {
        if (k->entries[from].is_removed)
            json_decref(k->entries[from].object);
        else
            k->entries[to++] = k->entries[from];
    }
    memmove(&k->entries[to], &k->entries[end], (k->count - end) * sizeof *k->entries);
    k->count -= end - to;
}

void store_compact(struct store *s)
{
    for (int i = 0; i < STORE_KINDS; i++) {
        struct store_kind *k = &s->kinds[i];
        while (k->history_first < k->history_next && k->history[k->history_first % s->history_max].version <= s->version)
            forget_oldest(s, k);
        if (k->compacted < s->version)
            k->compacted = s->version;
    }
}
