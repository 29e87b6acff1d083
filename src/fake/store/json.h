/* Small functions for JSON values, for the store and the development server. If memory runs out, they stop the process. */
#ifndef LEASEHOLD_FAKE_STORE_JSON_H
#define LEASEHOLD_FAKE_STORE_JSON_H

#include <jansson.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "base/bug.h"

/* Returns `value`. Stops the process if it is NULL, since then memory ran out. */
static inline json_t *store_must(json_t *value)
{
    BUG_UNLESS(value);
    return value;
}

/* Makes a JSON string of a text that comes from outside. json_string() fails on text that is not valid UTF-8, so this puts a placeholder
 * in its place. */
static inline json_t *store_text(const char *text)
{
    json_t *value = json_string(text);
    return store_must(value ? value : json_string("(not UTF-8)"));
}

/* Sets a member. Takes ownership of `value`. */
static inline void store_set(json_t *object, const char *key, json_t *value)
{
    BUG_UNLESS(json_object_set_new(object, key, store_must(value)) == 0);
}

/* Appends `value`, and takes ownership of it. */
static inline void store_add(json_t *list, json_t *value)
{
    BUG_UNLESS(json_array_append_new(list, store_must(value)) == 0);
}

/* Returns a member of an object as a string, or "" if it is none. Borrowed. */
static inline const char *store_string(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text ? text : "";
}

/* Returns the value at a path such as "status.phase", or NULL. Borrowed. */
static inline const json_t *store_at(const json_t *value, const char *path)
{
    char copy[64]; /* enough for the paths of columns and of field selectors */
    char *rest = copy;
    snprintf(copy, sizeof copy, "%s", path);
    for (char *part; value && (part = strsep(&rest, "."));)
        value = json_object_get(value, part);
    return value;
}

/* Whether the list contains this string. */
static inline bool store_has_text(const json_t *list, const char *text)
{
    bool found = false;
    for (size_t i = 0; i < json_array_size(list) && !found; i++)
        found = json_is_string(json_array_get(list, i)) && strcmp(json_string_value(json_array_get(list, i)), text) == 0;
    return found;
}

#endif
