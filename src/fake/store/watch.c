/* Watches. The store never calls a watch: the caller asks for its next event. A watch has a position in the history of its kind, and a
 * selector. If an object begins or ceases to match the selector, its change is reported as ADDED or DELETED. */
#include "fake/store/internal.h"

#include "base/list.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *store_watch_kind_name(enum store_watch_kind kind)
{
    static const char *const names[] = { "ADDED", "MODIFIED", "DELETED", "BOOKMARK", "ERROR" };
    BUG_UNLESS((size_t)kind < sizeof names / sizeof names[0]);
    return names[kind];
}

struct store_watch *store_watch_ready(struct store *s)
{
    struct store_watch *w = s->ready_first;
    if (w)
        store_watch_make_idle(w);
    return w;
}

/* ---- opening ---- */

static void collect_initial(struct store_watch *w)
{
    const struct store_kind *k = w->kind;
    size_t end, first = store_range(k, w->namespace_, &end);

    w->initial = store_must(json_array());
    for (size_t i = end; i > first; i--)
        if (store_selector_matches(&w->selector, k->entries[i - 1].object))
            store_add(w->initial, json_incref(k->entries[i - 1].object));
}

/* Number of the first change after `version`. */
static uint64_t change_after(const struct store *s, const struct store_kind *k, uint64_t version)
{
    uint64_t low = k->history_first, high = k->history_next;
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        if (store_change_at(s, k, middle)->version <= version)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void place(struct store_watch *w, const struct store_watch_options *o, uint64_t version)
{
    struct store *s = w->store;
    bool from_present = version == 0 || o->initial_events;

    w->next_change = w->kind->history_next;
    w->after = s->version;
    if (from_present) {
        collect_initial(w);
        w->end_of_initial = o->initial_events && !o->no_bookmark;
    } else if (version < w->kind->compacted) {
        w->expired = strdup(o->resource_version);
        BUG_UNLESS(w->expired);
    } else {
        w->after = version;
        w->next_change = change_after(s, w->kind, version);
    }
}

static int refuse(json_t *status, struct store_answer *ret)
{
    *ret = (struct store_answer){};
    store_answer_status(status, ret);
    return -1;
}

int store_watch_open(struct store *s, const struct store_watch_options *o, struct store_watch **ret, struct store_answer *ret_refusal)
{
    const struct store_type *t = store_type(o->resource);
    struct store_selector selector;
    uint64_t version = 0;
    json_t *status = NULL;
    char message[256];

    if (s->watches >= s->watches_max) {
        snprintf(message, sizeof message, "%zu watches are open, the limit: close some or raise the limit (leasehold dev --max-watches)",
                 s->watches);
        return refuse(store_status(429, "TooManyRequests", message, json_pack("{s:i}", "retryAfterSeconds", 1)), ret_refusal);
    }
    if (o->resource_version && o->resource_version[0] != '\0' && store_version_parse(o->resource_version, &version) < 0)
        /* The real server answers 500, as if this were its own error. */
        return refuse(store_refuse(500, NULL, "resourceVersion: Invalid value: \"%.64s\": must be a decimal number", o->resource_version),
                      ret_refusal);
    if (store_select(t, o->label_selector, o->field_selector, &selector, &status) < 0)
        return refuse(status, ret_refusal);

    struct store_watch *w = calloc(1, sizeof *w);
    BUG_UNLESS(w);
    w->store = s;
    w->type = t;
    w->kind = &s->kinds[t->kind];
    w->selector = selector;
    w->only_name = store_selector_name(&w->selector);
    w->user = o->user;
    if (o->namespace_) {
        w->namespace_ = strdup(o->namespace_);
        BUG_UNLESS(w->namespace_);
    }
    LIST_ADD(w->kind->watches, w);
    s->watches++;
    place(w, o, version);
    store_watch_make_ready(w);
    *ret = w;
    return 0;
}

struct store_watch *store_watch_close(struct store_watch *w)
{
    if (!w)
        return NULL;
    store_watch_make_idle(w);
    LIST_DROP(w->kind->watches, w);
    w->store->watches--;
    json_decref(w->initial);
    free(w->expired);
    free(w->namespace_);
    store_selector_clear(&w->selector);
    free(w);
    return NULL;
}

/* ---- taking events ---- */

static int give(enum store_watch_kind kind, json_t *object, uint64_t version, struct store_watch_event *ret)
{
    *ret = (struct store_watch_event){ .kind = kind, .object = object, .version = version };
    return 1;
}

static json_t *bookmark_object(const struct store_watch *w, uint64_t version, bool end_of_initial)
{
    const struct store_resource_info *info = &w->type->info;
    json_t *object = store_must(json_pack("{s:s, s:s, s:{s:o, s:n}}", "kind", info->kind, "apiVersion", info->api_version, "metadata",
                                          "resourceVersion", store_version_text(version), "creationTimestamp"));
    if (end_of_initial)
        store_set(store_meta(object), "annotations", json_pack("{s:s}", "k8s.io/initial-events-end", "true"));
    return object;
}

/* Converts a change into the event that this watch reports. Returns 0 if it reports nothing. */
static int translate(const struct store_watch *w, const struct store_change *change, struct store_watch_event *ret)
{
    if (!store_watch_concerns(w, change))
        return 0;
    bool before = change->previous && store_selector_matches(&w->selector, change->previous);
    bool after = change->kind != STORE_DELETED && store_selector_matches(&w->selector, change->object);

    if (after)
        return give(before ? STORE_MODIFIED : STORE_ADDED, store_view(w->type, change->object), change->version, ret);
    if (!before)
        return 0;
    if (change->kind == STORE_DELETED)
        return give(STORE_DELETED, store_view(w->type, change->object), change->version, ret);
    /* The object no longer matches. The event has the last state that matched, with the version of the change. */
    json_t *last = store_copy(change->previous);
    store_set(store_meta(last), "resourceVersion", json_incref(json_object_get(store_meta(change->object), "resourceVersion")));
    json_t *view = store_view(w->type, last);
    json_decref(last);
    return give(STORE_DELETED, view, change->version, ret);
}

static int give_expired(struct store_watch *w, const char *asked, struct store_watch_event *ret)
{
    w->ended = true;
    store_watch_make_idle(w);
    return give(STORE_ERROR, store_status_expired(asked, w->kind->compacted), w->store->version, ret);
}

int store_watch_next(struct store_watch *w, struct store_watch_event *ret)
{
    struct store *s = w->store;
    char asked[STORE_VERSION_BYTES];

    if (w->ended)
        return 0;
    if (w->expired)
        return give_expired(w, w->expired, ret);
    if (json_array_size(w->initial) > 0) {
        size_t last = json_array_size(w->initial) - 1;
        json_t *object = json_array_get(w->initial, last);
        json_t *view = store_view(w->type, object);
        uint64_t version = 0;
        BUG_UNLESS(store_version_parse(store_meta_text(object, "resourceVersion"), &version) == 0);
        json_array_remove(w->initial, last);
        return give(STORE_ADDED, view, version, ret);
    }
    if (w->end_of_initial) {
        w->end_of_initial = false;
        return give(STORE_BOOKMARK, bookmark_object(w, w->after, true), w->after, ret);
    }
    if (w->next_change < w->kind->history_first) { /* the next change is no longer in the history */
        snprintf(asked, sizeof asked, "%" PRIu64, w->after);
        return give_expired(w, asked, ret);
    }
    while (w->next_change < w->kind->history_next) {
        const struct store_change *change = store_change_at(s, w->kind, w->next_change++);
        if (change->version > w->after && translate(w, change, ret) == 1)
            return 1;
    }
    return 0;
}

int store_watch_bookmark(struct store_watch *w, struct store_watch_event *ret)
{
    if (w->ended || w->expired || w->end_of_initial || json_array_size(w->initial) > 0 || w->next_change < w->kind->history_next ||
        w->after > w->store->version)
        return 0;
    return give(STORE_BOOKMARK, bookmark_object(w, w->store->version, false), w->store->version, ret);
}

size_t store_watch_rewind(struct store_watch *w, size_t count)
{
    uint64_t first = w->kind->history_first;
    if (w->ended || w->expired || w->next_change <= first)
        return 0;
    uint64_t back = w->next_change - first < count ? w->next_change - first : count;
    w->next_change -= back;
    w->after = 0;
    if (back > 0)
        store_watch_make_ready(w);
    return (size_t)back;
}

bool store_watch_ended(const struct store_watch *w)
{
    return w->ended;
}

void *store_watch_user(const struct store_watch *w)
{
    return w->user;
}
