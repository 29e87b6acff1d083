#include "fake/store/fields.h"

#include "base/append.h"
#include "fake/store/internal.h"
#include "wire/object.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NAME_BYTES = 512 }; /* longer names are cut */

static const char itself[] = "."; /* a member with this name means: the node itself is a field of the set, and not only its members are */

/* Returns the set, or NULL if it has no members. Takes ownership of it. */
static json_t *unless_empty(json_t *set)
{
    if (json_object_size(set) > 0)
        return set;
    json_decref(set);
    return NULL;
}

static json_t *leaf(void)
{
    return store_must(object_new());
}

/* Makes the node itself a field of the set, see fields.h. A node without members already is one. Takes ownership of the node, and returns
 * it. */
static json_t *as_field(json_t *node)
{
    if (json_object_size(node) > 0)
        store_set(node, itself, leaf());
    return node;
}

/* The node of a member: `f:NAME`. The caller frees it. */
static char *member_node(const char *name)
{
    char *node = NULL;
    BUG_UNLESS(asprintf(&node, "f:%s", name) > 0);
    return node;
}

/* The node of an item: `k:{"uid":"x"}` or `v:"x"`. The caller frees it. */
static char *item_node(const char *key, const json_t *item)
{
    json_t *value =
        store_must(key[0] != '\0' ? json_pack("{s:O?}", key, json_object_get(item, key)) : json_incref((json_t *)(uintptr_t)item));
    char *node = NULL;

    char *text = object_format(value, JSON_COMPACT | JSON_ENCODE_ANY);
    BUG_UNLESS(text && asprintf(&node, "%s:%s", key[0] != '\0' ? "k" : "v", text) > 0);
    free(text);
    json_decref(value);
    return node;
}

/* Adds a node with the fields below it, unless `fields` is NULL. Takes ownership of the fields, and frees the name of the node. */
static void add(json_t *set, char *node, json_t *fields)
{
    if (fields)
        store_set(set, node, fields);
    free(node);
}

/* ---- the set of an object ---- */

/* The message that describes the members of this field, or NULL. */
static const struct schema_message *within(const struct schema_field *field)
{
    return field ? field->message : NULL;
}

/* Returns the fields of `object`. message: describes its members, or NULL. is_compared: returns only the fields that differ from
 * `other`. other: NULL if the other object has nothing at this place. */
static json_t *members(const struct schema_message *message, const json_t *object, bool is_compared, const json_t *other);

static json_t *items(const struct schema_field *field, const json_t *list, bool is_compared, const json_t *other)
{
    json_t *set = store_must(object_new()), *item;
    size_t i;

    json_array_foreach((json_t *)(uintptr_t)list, i, item)
    {
        const json_t *present = json_array_get(other, schema_item_place(other, field->merge_key, item));
        json_t *fields = NULL;
        if (json_is_object(item) && (field->flags & SCHEMA_ATOMIC) == 0) {
            fields = members(field->message, item, is_compared, present);
            fields = !present ? as_field(fields) : unless_empty(fields);
        } else if (!present || !json_equal(item, present)) {
            fields = leaf();
        }
        add(set, item_node(field->merge_key, item), fields);
    }
    return set;
}

/* Whether the members of this field can have any name. A map is a field, too, and not only its members are. So an empty map has an
 * owner. */
static bool is_map(const struct schema_field *field)
{
    return field && (field->type == SCHEMA_TEXT_MAP || field->type == SCHEMA_BYTES_MAP);
}

static json_t *members(const struct schema_message *message, const json_t *object, bool is_compared, const json_t *other)
{
    json_t *set = store_must(object_new()), *value;
    const char *name;

    json_object_foreach((json_t *)(uintptr_t)object, name, value)
    {
        const struct schema_field *field = schema_field(message, name);
        const json_t *present = json_object_get(other, name);
        json_t *fields = NULL;

        if ((field && (field->flags & SCHEMA_SERVERS) != 0) || json_is_null(value))
            continue;
        const struct schema_field *merged = schema_merged(field, value);
        if (json_object_size(value) == 0 && !merged) {
            bool is_same = json_is_object(value) ? json_is_object(present) : present && json_equal(value, present);
            fields = is_same ? NULL : leaf();
        } else {
            fields = merged ? items(merged, value, is_compared, present) : members(within(field), value, is_compared, present);
            if (is_compared && !present && (merged || is_map(field)))
                fields = as_field(fields);
            fields = unless_empty(fields);
        }
        add(set, member_node(name), fields);
    }
    return set;
}

json_t *store_fields(const struct schema_message *kind, const json_t *object)
{
    return members(kind, object, false, NULL);
}

json_t *store_fields_changed(const struct schema_message *kind, const json_t *object, const json_t *other)
{
    return members(kind, object, true, other);
}

/* Checks that each item of a merged list has a merge key of its own. Returns the error, or NULL. */
static const char *wrong_items(const struct schema_field *field, const json_t *list)
{
    const char *key = field->merge_key;
    json_t *item;
    size_t i;

    json_array_foreach((json_t *)(uintptr_t)list, i, item)
    {
        if (key[0] != '\0' && !json_object_get(item, key))
            return "has an item without";
        if ((field->flags & SCHEMA_SHARED_KEY) == 0 && schema_item_place(list, key, item) != i)
            return key[0] != '\0' ? "has two items of the same" : "has an item twice";
    }
    return NULL;
}

static bool check_items(const struct schema_place *at, const json_t *value, char *error, size_t size)
{
    const struct schema_field *merged = schema_merged(at->field, value);
    const char *name, *wrong = merged ? wrong_items(merged, value) : NULL;
    json_t *part;
    size_t i;

    if (wrong) {
        char path[SCHEMA_PATH_BYTES];
        schema_path(at, path);
        snprintf(error, size, "%s %s %s", path, wrong, merged->merge_key);
        return false;
    }
    json_object_foreach((json_t *)(uintptr_t)value, name, part)
    {
        struct schema_place below = schema_below(at, name);
        if (!check_items(&below, part, error, size))
            return false;
    }
    json_array_foreach((json_t *)(uintptr_t)value, i, part)
    {
        if (!check_items(at, part, error, size))
            return false;
    }
    return true;
}

bool store_fields_check_items(const struct schema_message *kind, const json_t *object, char *error, size_t size)
{
    return check_items(&(struct schema_place){ .message = kind }, object, error, size);
}

/* ---- sets ---- */

enum operation { UNION, MINUS, COMMON };

static bool is_field(const json_t *node)
{
    return node && (json_object_size(node) == 0 || json_object_get(node, itself));
}

/* Combines the members of both nodes. Does not decide whether the node itself is a field of the set. */
static json_t *combine_members(enum operation operation, const json_t *a, const json_t *b);

/* Combines two nodes, each of which may be NULL. Returns NULL if no field is left. */
static json_t *combine(enum operation operation, const json_t *a, const json_t *b)
{
    json_t *set = combine_members(operation, a, b);
    bool in_a = is_field(a), in_b = is_field(b);
    bool in = operation == UNION ? in_a || in_b : operation == MINUS ? in_a && !in_b : in_a && in_b;

    return in ? as_field(set) : unless_empty(set);
}

static json_t *combine_members(enum operation operation, const json_t *a, const json_t *b)
{
    json_t *set = store_must(object_new()), *node, *fields;
    const char *name;

    json_object_foreach((json_t *)(uintptr_t)a, name, node)
    {
        fields = strcmp(name, itself) == 0 ? NULL : combine(operation, node, json_object_get(b, name));
        if (fields)
            store_set(set, name, fields);
    }
    json_object_foreach((json_t *)(uintptr_t)b, name, node)
    {
        if (operation == UNION && strcmp(name, itself) != 0 && !json_object_get(a, name))
            store_set(set, name, json_incref(node));
    }
    return set;
}

json_t *store_fields_union(const json_t *a, const json_t *b)
{
    return combine_members(UNION, a, b);
}

json_t *store_fields_minus(const json_t *a, const json_t *b)
{
    return combine_members(MINUS, a, b);
}

json_t *store_fields_common(const json_t *a, const json_t *b)
{
    return combine_members(COMMON, a, b);
}

/* Removes the fields in `taken` from the node. Returns whether the node is empty now. */
static bool take(json_t *node, const json_t *taken)
{
    bool stays = is_field(node) && !is_field(taken);
    const char *name;
    json_t *below;

    json_object_foreach((json_t *)(uintptr_t)taken, name, below)
    {
        json_t *part = strcmp(name, itself) == 0 ? NULL : json_object_get(node, name);
        if (part && take(part, below))
            json_object_del(node, name);
    }
    json_object_del(node, itself);
    if (stays)
        as_field(node);
    return !stays && json_object_size(node) == 0;
}

void store_fields_take(json_t *set, const json_t *taken)
{
    (void)take(set, taken);
}

/* ---- names ---- */

/* Appends `.NAME`, `[uid="x"]` or `[="x"]`. */
static void append_part(char name[NAME_BYTES], const char *node)
{
    const char *rest = strlen(node) >= 2 ? node + 2 : "", *key, *separator = "[";
    json_t *value;

    if (strncmp(node, "f:", 2) == 0) {
        append_text(name, NAME_BYTES, ".%s", rest);
    } else if (strncmp(node, "k:", 2) != 0) {
        append_text(name, NAME_BYTES, "[=%s]", rest);
    } else {
        json_t *identity = json_loads(rest, 0, NULL);
        json_object_foreach(identity, key, value)
        {
            char *text = object_format(value, JSON_ENCODE_ANY);
            BUG_UNLESS(text);
            append_text(name, NAME_BYTES, "%s%s=%s", separator, key, text);
            separator = ",";
            free(text);
        }
        append_text(name, NAME_BYTES, "%s", separator[0] == '[' ? "[]" : "]");
        json_decref(identity);
    }
}

static void add_names(json_t *names, size_t most, const char *path, const json_t *fields)
{
    const char *node;
    json_t *below;

    json_object_foreach((json_t *)(uintptr_t)fields, node, below)
    {
        char name[NAME_BYTES];
        if (strcmp(node, itself) == 0 || json_array_size(names) >= most)
            continue;
        snprintf(name, sizeof name, "%s", path);
        append_part(name, node);
        if (is_field(below))
            store_add(names, store_text(name));
        add_names(names, most, name, below);
    }
}

json_t *store_fields_names(const json_t *fields, size_t most)
{
    json_t *names = store_must(json_array());
    add_names(names, most, "", fields);
    return names;
}

/* ---- objects by their fields ---- */

/* Merges `applied` into the value, and `applied` wins. Returns a new reference. message: describes both, or NULL. */
static json_t *merge_members(const struct schema_message *message, json_t *value, json_t *applied);

/* The result has the applied items in their own order. Every other item stays before the applied item that followed it in the old list. */
static json_t *merge_items(const struct schema_field *field, json_t *list, json_t *applied)
{
    json_t *merged = store_must(json_array()), *item;
    size_t i, next = 0, size = json_array_size(list);

    for (i = 0; i <= json_array_size(applied); i++) {
        for (; next < size; next++) {
            item = json_array_get(list, next);
            size_t place = schema_item_place(applied, field->merge_key, item);
            if (place == json_array_size(applied))
                store_add(merged, json_incref(item));
            else if (place >= i)
                break;
        }
        item = json_array_get(applied, i);
        size_t place = schema_item_place(list, field->merge_key, item);
        if (item && (place == size || (field->flags & SCHEMA_ATOMIC) != 0))
            store_add(merged, json_incref(item));
        else if (item)
            store_add(merged, merge_members(field->message, json_array_get(list, place), item));
    }
    return merged;
}

static json_t *merge_members(const struct schema_message *message, json_t *value, json_t *applied)
{
    const char *name;
    json_t *part;

    if (!json_is_object(value) || !json_is_object(applied))
        return json_incref(applied);
    json_t *merged = store_must(json_copy(value));
    json_object_foreach(applied, name, part)
    {
        const struct schema_field *field = schema_field(message, name);
        json_t *present = json_object_get(value, name);
        if (json_is_null(part))
            continue;
        const struct schema_field *list = json_is_array(part) ? schema_merged(field, present) : NULL;
        store_set(merged, name, list ? merge_items(list, present, part) : merge_members(within(field), present, part));
    }
    return merged;
}

json_t *store_fields_merge(const struct schema_message *kind, const json_t *object, const json_t *applied)
{
    return merge_members(kind, (json_t *)(uintptr_t)object, (json_t *)(uintptr_t)applied);
}

static json_t *drop(const struct schema_message *message, const json_t *object, const json_t *fields);

static json_t *drop_items(const struct schema_field *field, const json_t *list, const json_t *fields)
{
    json_t *rest = store_must(json_array()), *item;
    size_t i;

    json_array_foreach((json_t *)(uintptr_t)list, i, item)
    {
        char *node = item_node(field->merge_key, item);
        const json_t *below = json_object_get(fields, node);
        free(node);
        if (!is_field(below))
            store_add(rest, below && json_is_object(item) ? drop(field->message, item, below) : json_incref(item));
    }
    return rest;
}

static json_t *drop(const struct schema_message *message, const json_t *object, const json_t *fields)
{
    json_t *rest = store_must(object_new()), *value;
    const char *name;

    json_object_foreach((json_t *)(uintptr_t)object, name, value)
    {
        const struct schema_field *field = schema_field(message, name);
        char *node = member_node(name);
        const json_t *below = json_object_get(fields, node);

        free(node);
        if (!below) {
            store_set(rest, name, json_incref(value));
            continue;
        }
        if (json_object_size(below) == 0 && json_object_size(value) == 0)
            continue; /* if the object is not empty, its members have owners */
        const struct schema_field *merged = schema_merged(field, value);
        json_t *left = merged                  ? drop_items(merged, value, below)
                       : json_is_object(value) ? drop(within(field), value, below)
                                               : json_incref(value);
        bool is_emptied = left != value && json_object_size(left) + json_array_size(left) == 0;
        if (is_emptied && !(field && strcmp(name, "spec") == 0))
            json_decref(left);
        else
            store_set(rest, name, left);
    }
    return rest;
}

json_t *store_fields_remove(const struct schema_message *kind, const json_t *object, const json_t *fields)
{
    return drop(kind, object, fields);
}
