/* Label and field selectors of Kubernetes: parses the text, and matches objects. Pure. */
#ifndef LEASEHOLD_FAKE_STORE_SELECTOR_H
#define LEASEHOLD_FAKE_STORE_SELECTOR_H

#include <jansson.h>
#include <stddef.h>

enum store_operator {
    STORE_EQUALS = 0,
    STORE_NOT_EQUALS, /* also matches if the key is missing */
    STORE_IN,
    STORE_NOT_IN,
    STORE_EXISTS,
    STORE_NOT_EXISTS,
    STORE_GREATER,
    STORE_LESS
};

struct store_requirement {
    enum store_operator op;
    char *key;
    char **values;
    size_t value_count;
};

struct store_selector {
    struct store_requirement *labels;
    size_t label_count;
    struct store_requirement *fields;
    size_t field_count;
};

/* Parses a label selector ("a=b,c!=d,e in (f,g),h notin (i),j,!k"), and adds its requirements to *s, which the caller has zeroed.
 * Returns 0, or -1 with a message in error. NULL and "" match everything. */
int store_selector_labels(struct store_selector *s, const char *text, char *error, size_t error_size);

/* The same for a field selector ("metadata.name=x,status.phase!=Running"). allowed: the paths that are allowed beside metadata.name and
 * metadata.namespace; ends with NULL. */
int store_selector_fields(struct store_selector *s, const char *text, const char *const *allowed, char *error, size_t error_size);

bool store_selector_matches(const struct store_selector *s, const json_t *object);

/* Returns the value of a `metadata.name=` requirement, or NULL. With it a watch can skip most objects at low cost. Lives as long as the
 * selector. */
const char *store_selector_name(const struct store_selector *s);

/* Frees the contents, and zeroes the struct. */
void store_selector_clear(struct store_selector *s);

#endif
