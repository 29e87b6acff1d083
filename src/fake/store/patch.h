/* JSON merge patch (RFC 7386) and JSON patch (RFC 6902) for jansson values. Pure; inputs are never changed. */
#ifndef LEASEHOLD_FAKE_STORE_PATCH_H
#define LEASEHOLD_FAKE_STORE_PATCH_H

#include <jansson.h>
#include <stddef.h>

/* Whether the value has at most `depth` levels. Call this before any other function on a value from outside, since they are recursive. */
bool store_shallow(const json_t *value, int depth);

/* The same. It also adds the number of items in all lists of the value to *items. */
bool store_measure(const json_t *value, int depth, size_t *items);

/* Returns the target with the patch applied: a new value, owned by the caller. */
json_t *store_patch_merge(const json_t *target, const json_t *patch);

enum store_patch_outcome {
    STORE_PATCH_DONE = 0,
    STORE_PATCH_MALFORMED, /* not a JSON patch: answer 400 */
    STORE_PATCH_TOO_LONG,  /* more operations than STORE_PATCH_OPERATIONS_MAX: 413 */
    STORE_PATCH_REFUSED    /* a valid operation that cannot be applied, also a failed `test`: answer 422 */
};

/* Applies all operations to the document. *ret: the result, owned by the caller. If the outcome is not STORE_PATCH_DONE, writes a
 * message to `error` instead. */
enum store_patch_outcome store_patch_json(const json_t *document, const json_t *operations, json_t **ret, char *error, size_t error_size);

#endif
