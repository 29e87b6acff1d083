#include "inject/tree.h"

#include <ctype.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/words.h"

enum { KEY_MAX = 64 };

static bool means_true(const char *text)
{
    return words_have_in_any_case((const char *const[]){ "y", "yes", "on", "true", NULL }, text);
}

static bool means_false(const char *text)
{
    return words_have_in_any_case((const char *const[]){ "n", "no", "off", "false", NULL }, text);
}

bool tree_is_plain_text(const char *text)
{
    static const char *const special[] = { "", "~", "null", "<<", "=", ".inf", "+.inf", "-.inf", ".nan", NULL };
    bool begins_as_number = isdigit((unsigned char)text[strspn(text, "+-._")]);
    bool may_be_number_or_time = begins_as_number && !text[strspn(text, "0123456789abcdefABCDEFoOxXtTzZ+-._:, \t")];
    bool is_boolean = means_true(text) || means_false(text);
    return !may_be_number_or_time && !is_boolean && !words_have_in_any_case(special, text);
}

/* Copies the first key of `path`, and returns the rest. */
static const char *next_key(const char *path, char ret[KEY_MAX])
{
    size_t size = strcspn(path, ".");
    snprintf(ret, KEY_MAX, "%.*s", (int)size, path);
    return path + size + (path[size] == '.');
}

json_t *tree_get(json_t *node, const char *path)
{
    char key[KEY_MAX];
    while (*path) {
        path = next_key(path, key);
        node = json_object_get(node, key);
    }
    return json_is_null(node) ? NULL : node;
}

static const char *without_mark(const char *text)
{
    const char *mark = strrchr(text, TREE_VERBATIM);
    return mark ? mark + 1 : text;
}

const char *tree_text(json_t *node, const char *path)
{
    const char *text = json_string_value(tree_get(node, path));
    return text ? without_mark(text) : "";
}

bool tree_is(json_t *node, const char *path, const char *text)
{
    return strcmp(tree_text(node, path), text) == 0;
}

bool tree_is_true(json_t *node, const char *path)
{
    return json_is_true(tree_get(node, path)) || means_true(tree_text(node, path));
}

json_int_t tree_number(json_t *node, const char *path, json_int_t otherwise)
{
    json_t *value = tree_get(node, path);
    const char *string = json_string_value(value), *text = tree_text(value, "");
    double number = json_is_number(value) ? json_number_value(value) : -1;

    if (string && string[0] == TREE_VERBATIM) {
        char *end;
        number = (double)strtoll(text, &end, 0);
        if (*end)
            number = strtod(text, &end);
        if (*end)
            return otherwise;
    }
    bool fits = number >= 0 && number <= INT32_MAX;
    return fits && number <= (double)(json_int_t)number ? (json_int_t)number : otherwise;
}

static json_t *verbatim_as_json(json_t *scalar)
{
    char *end;
    const char *text = tree_text(scalar, "");
    json_int_t number = strtoll(text, &end, 0);
    if (means_true(text) || means_false(text))
        return json_boolean(means_true(text));
    return end > text && !*end ? json_integer(number) : json_string(text);
}

json_t *tree_as_json(json_t *node) /* NOLINT(misc-no-recursion): the reader limits the depth */
{
    if (json_is_string(node) && json_string_value(node)[0] == TREE_VERBATIM)
        return verbatim_as_json(node);
    if (!json_is_object(node) && !json_is_array(node))
        return json_incref(node);

    const char *key;
    json_t *value, *copy = json_is_object(node) ? json_object() : json_array();
    json_object_foreach (node, key, value)
        json_object_set_new(copy, without_mark(key), tree_as_json(value));
    TREE_EACH (item, node)
        json_array_append_new(copy, tree_as_json(item));
    return copy;
}

json_t *tree_find(json_t *list, const char *path, const char *text)
{
    json_t *found = NULL;
    TREE_EACH (item, list)
        if (text ? tree_is(item, path, text) : tree_get(item, path) != NULL)
            found = item;
    return found;
}

void tree_set(json_t *node, const char *path, json_t *value)
{
    char key[KEY_MAX];
    for (path = next_key(path, key); *path; path = next_key(path, key)) {
        if (!tree_get(node, key))
            json_object_set_new(node, key, json_object());
        node = json_object_get(node, key);
    }
    json_object_set_new(node, key, value);
}

json_t *tree_put(json_t *node, const char *path, json_t *item)
{
    if (!tree_get(node, path))
        tree_set(node, path, json_array());
    json_t *list = tree_get(node, path), *present = tree_find(list, "name", tree_text(item, "name"));
    if (!present)
        return json_array_append_new(list, item) == 0 ? item : NULL;

    json_object_update(present, item);
    json_decref(item);
    return present;
}

void tree_remove(json_t *list, const char *name)
{
    for (size_t i = json_array_size(list); i-- > 0;)
        if (tree_is(json_array_get(list, i), "name", name))
            json_array_remove(list, i);
}

const char *tree_annotation(json_t *object, const char *key)
{
    return tree_text(json_object_get(tree_get(object, "metadata.annotations"), key), "");
}

void tree_annotate(json_t *object, const char *key, json_t *value)
{
    json_t *annotations = tree_get(object, "metadata.annotations");
    if (value && json_is_object(annotations))
        json_object_set_new(annotations, key, value);
    else if (value)
        tree_set(object, "metadata.annotations", json_pack("{so}", key, value));
    else if (json_object_del(annotations, key) == 0 && json_object_size(annotations) == 0)
        json_object_del(tree_get(object, "metadata"), "annotations");
}

void tree_add_item(json_t *object, const char *key, const char *item)
{
    const char *all = tree_annotation(object, key);
    if (!strstr(all, item))
        tree_annotate(object, key, json_sprintf("%s%s%s", all, all[0] ? "," : "", item));
}

void tree_remove_item(json_t *object, const char *key, const char *item)
{
    const char *all = tree_annotation(object, key), *found = strstr(all, item);
    if (!found)
        return;

    int before = found > all ? (int)(found - all) - 1 : 0; /* without the comma */
    const char *after = found + strlen(item);
    after += before == 0 && after[0] == ',';
    tree_annotate(object, key, before || after[0] ? json_sprintf("%.*s%s", before, all, after) : NULL);
}
