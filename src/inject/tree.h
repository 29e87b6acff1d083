/* Manifests as JSON values, and paths into them.
 *
 * Readers of YAML disagree on scalars such as 0644, on, 1e3 or 2001-01-01. So such a scalar or key is not converted, but stays *verbatim*:
 * a string of TREE_VERBATIM, its tag if it has one, TREE_VERBATIM again, and its text. Read scalars only with the functions below.
 *
 * A path is like "spec.template", or "" for the node itself. A node may be NULL, and null counts as absent. */
#ifndef LEASEHOLD_INJECT_TREE_H
#define LEASEHOLD_INJECT_TREE_H

#include <jansson.h>

#define TREE_VERBATIM '\xff'       /* UTF-8 never has this byte */
#define TREE_SEPARATORS ", \t\r\n" /* of a list in an annotation, which has line breaks if it is a block of YAML */

/* NOLINTBEGIN(bugprone-macro-parentheses): `item` is a name */
#define TREE_EACH(item, list)                                                                                                              \
    for (size_t item##_at = 0; item##_at < json_array_size(list); item##_at++)                                                             \
        for (json_t *item = json_array_get(list, item##_at); item; item = NULL)
/* NOLINTEND(bugprone-macro-parentheses) */

/* True if every reader takes `text` for a string, also without quotes. */
bool tree_is_plain_text(const char *text);

json_t *tree_get(json_t *node, const char *path);
/* Returns "" if there is no string. */
const char *tree_text(json_t *node, const char *path);
bool tree_is(json_t *node, const char *path, const char *text);
bool tree_is_true(json_t *node, const char *path);
/* Returns `otherwise` if there is no whole number from 0 to INT32_MAX. */
json_int_t tree_number(json_t *node, const char *path, json_int_t otherwise);

/* Returns a copy for a request in JSON. A verbatim scalar becomes a boolean, a whole number, or else its text, so the server may reject it.
 */
json_t *tree_as_json(json_t *node);

/* Returns the last item of `list` that has `text` at `path`, or NULL. If `text` is NULL, any value matches. */
json_t *tree_find(json_t *list, const char *path, const char *text);

/* These take over `value` or `item`, and create what is missing on the path. tree_put() updates the item of a list that has the same name,
 * or appends one, and returns it. */
void tree_set(json_t *node, const char *path, json_t *value);
json_t *tree_put(json_t *node, const char *path, json_t *item);
void tree_remove(json_t *list, const char *name);

/* The keys of annotations have dots, so they are no paths. Returns "" if there is none. */
const char *tree_annotation(json_t *object, const char *key);
/* Takes over `value`. NULL removes the annotation. */
void tree_annotate(json_t *object, const char *key, json_t *value);
/* For an annotation that is a list with commas. The other items stay, and an empty list is removed. */
void tree_add_item(json_t *object, const char *key, const char *item);
void tree_remove_item(json_t *object, const char *key, const char *item);

#endif
