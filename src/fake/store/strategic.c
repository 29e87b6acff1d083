#include "fake/store/strategic.h"

#include "base/words.h"
#include "fake/store/json.h"
#include "wire/object.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

static const char set_order[] = "$setElementOrder/";
static const char delete_from[] = "$deleteFromPrimitiveList/";

struct merging {
    char *error;
    size_t error_size;
};

static json_t *refuse(struct merging *m, const struct schema_place *at, const char *why)
{
    char path[SCHEMA_PATH_BYTES];
    schema_path(at, path);
    snprintf(m->error, m->error_size, "strategic merge patch at \"%.100s\": %s", path, why);
    return NULL;
}

static bool has_directive(const json_t *patch, const char *directive)
{
    return strcmp(store_string(patch, "$patch"), directive) == 0;
}

static json_t *merge_object(struct merging *m, const struct schema_place *at, const json_t *target, const json_t *patch);

/* ---- lists ---- */

/* Merges one item of the patch into the list. Returns 0, or -1 with a message. */
static int merge_item(struct merging *m, const struct schema_place *at, const char *key, json_t *list, const json_t *item)
{
    size_t place = schema_item_place(list, key, item);
    bool found = place < json_array_size(list);

    if (key[0] == '\0') {
        if (!found)
            store_add(list, json_deep_copy(item));
        return 0;
    }
    if (!json_is_object(item) || !json_object_get(item, key)) {
        char why[96];
        snprintf(why, sizeof why, "an item of this list is an object with the member %s, by which it is merged", key);
        (void)refuse(m, at, why);
        return -1;
    }
    if (has_directive(item, "delete")) {
        if (found)
            json_array_remove(list, place);
        return 0;
    }
    json_t *merged = merge_object(m, at, found ? json_array_get(list, place) : NULL, item);
    if (!merged)
        return -1;
    if (found)
        BUG_UNLESS(json_array_set_new(list, place, merged) == 0);
    else
        store_add(list, merged);
    return 0;
}

/* Whether this is the item {"$patch": "replace"}. If a list contains it, the other items replace the whole list. */
static bool is_replacement(const json_t *item)
{
    return has_directive(item, "replace") && json_object_size(item) == 1;
}

static bool is_replaced(const json_t *patch)
{
    size_t i = 0;
    while (i < json_array_size(patch) && !is_replacement(json_array_get(patch, i)))
        i++;
    return i < json_array_size(patch);
}

static json_t *merge_list(struct merging *m, const struct schema_place *at, const json_t *target, const json_t *patch)
{
    const struct schema_field *merged = schema_merged(at->field, patch);
    const char *key = merged ? merged->merge_key : NULL;
    size_t i;
    json_t *item;

    bool fresh = !key || is_replaced(patch) || !json_is_array(target);
    json_t *list = store_must(fresh ? json_array() : json_copy((json_t *)(uintptr_t)target));
    json_array_foreach((json_t *)(uintptr_t)patch, i, item)
    {
        if (is_replacement(item))
            continue;
        if (!key) {
            store_add(list, json_deep_copy(item));
        } else if (merge_item(m, at, key, list, item) < 0) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}

/* Sorts the items that `order` names into that order. All other items stay at their index. */
static void put_in_order(json_t *list, const char *key, const json_t *order)
{
    json_t *before = store_must(json_copy(list));
    size_t next = 0, place;

    for (size_t i = 0; i < json_array_size(before); i++) {
        if (schema_item_place(order, key, json_array_get(before, i)) == json_array_size(order))
            continue;
        do
            place = next < json_array_size(order) ? schema_item_place(before, key, json_array_get(order, next++)) : i;
        while (place == json_array_size(before));
        BUG_UNLESS(json_array_set(list, i, json_array_get(before, place)) == 0);
    }
    json_decref(before);
}

/* ---- objects ---- */

/* Applies $setElementOrder/x or $deleteFromPrimitiveList/x, after everything else was merged. Returns 0, or -1 with a message. */
static int apply_list_directive(struct merging *m, const struct schema_place *at, json_t *merged, const char *name, const json_t *value)
{
    size_t i;
    json_t *item;
    bool is_order = words_begin_with(name, set_order);
    const char *list_name = name + (is_order ? sizeof set_order : sizeof delete_from) - 1;
    json_t *list = json_object_get(merged, list_name);

    struct schema_place where = schema_below(at, list_name);
    const char *key = where.field ? where.field->merge_key : NULL;
    if (!json_is_array(value) || !key || (!is_order && key[0] != '\0')) {
        (void)refuse(m, &where, "its order or deletion is given, but it is no list of the kind that is merged");
        return -1;
    }
    if (!json_is_array(list))
        return 0;
    json_t *own = store_must(json_copy(list));
    store_set(merged, list_name, own);
    if (is_order) {
        put_in_order(own, key, value);
        return 0;
    }
    json_array_foreach((json_t *)(uintptr_t)value, i, item)
    {
        size_t place = schema_item_place(own, key, item);
        if (place < json_array_size(own))
            json_array_remove(own, place);
    }
    return 0;
}

/* Applies $retainKeys: removes all members that it does not name. */
static void retain(json_t *merged, const json_t *keys)
{
    const char *name;
    json_t *value;
    void *next;
    json_object_foreach_safe(merged, next, name, value)
    {
        if (!store_has_text(keys, name))
            json_object_del(merged, name);
    }
}

/* Merges a member that is not a directive. Returns 0, or -1 with a message. */
static int merge_member(struct merging *m, const struct schema_place *at, json_t *merged, const char *name, const json_t *change)
{
    struct schema_place where = schema_below(at, name);
    json_t *present = json_object_get(merged, name), *value;

    if (json_is_null(change)) {
        json_object_del(merged, name);
        return 0;
    }
    if (json_is_object(change))
        value = merge_object(m, &where, present, change);
    else if (json_is_array(change))
        value = merge_list(m, &where, present, change);
    else
        value = store_must(json_deep_copy(change));
    if (!value)
        return -1;
    if (has_directive(change, "delete")) {
        json_decref(value);
        json_object_del(merged, name);
    } else {
        store_set(merged, name, value);
    }
    return 0;
}

static bool is_list_directive(const char *name)
{
    return words_begin_with(name, set_order) || words_begin_with(name, delete_from);
}

static json_t *merge_object(struct merging *m, const struct schema_place *at, const json_t *target, const json_t *patch)
{
    const json_t *directive = json_object_get(patch, "$patch"), *kept = json_object_get(patch, "$retainKeys");
    const char *name;
    json_t *value;

    if (directive && !has_directive(patch, "replace") && !has_directive(patch, "delete") && !has_directive(patch, "merge"))
        return refuse(m, at, "$patch is \"replace\", \"delete\" or \"merge\"");
    if (kept && !json_is_array(kept))
        return refuse(m, at, "$retainKeys is a list of names");
    bool fresh = !json_is_object(target) || (directive && !has_directive(patch, "merge"));
    json_t *merged = store_must(fresh ? object_new() : json_copy((json_t *)(uintptr_t)target));
    int failed = 0;
    json_object_foreach((json_t *)(uintptr_t)patch, name, value)
    {
        if (strcmp(name, "$patch") == 0 || strcmp(name, "$retainKeys") == 0 || is_list_directive(name))
            continue;
        if (name[0] == '$') {
            (void)refuse(m, at,
                         "a member that begins with $ is no directive known here: $patch, $retainKeys, $setElementOrder/LIST or "
                         "$deleteFromPrimitiveList/LIST");
            failed = -1;
        }
        if (failed == 0)
            failed = merge_member(m, at, merged, name, value);
    }
    json_object_foreach((json_t *)(uintptr_t)patch, name, value)
    {
        if (failed == 0 && is_list_directive(name))
            failed = apply_list_directive(m, at, merged, name, value);
    }
    if (failed < 0) {
        json_decref(merged);
        return NULL;
    }
    if (kept)
        retain(merged, kept);
    return merged;
}

json_t *store_patch_strategic(const struct schema_message *kind, const json_t *document, const json_t *patch, char *error,
                              size_t error_size)
{
    struct merging m = { .error = error, .error_size = error_size };
    struct schema_place whole = { .message = kind };
    return json_is_object(patch) ? merge_object(&m, &whole, document, patch) : refuse(&m, &whole, "the patch is a JSON object");
}
