/* Sets of fields, in the form of metadata.managedFields (FieldsV1). A set is a tree of jansson objects. Its nodes are f:NAME for a
 * member, k:{"KEY":VALUE} for an item of a list that is merged by a key, and v:VALUE for an item of a set. A node without members is a
 * field of the set. A node with members is a field only if "." is among them. Fields that only the server writes are in no set.
 *
 * Pure: inputs are never changed, and the caller owns the results. Check the depth of inputs with store_shallow() first. Source:
 * Kubernetes' "Server-Side Apply" and sigs.k8s.io/structured-merge-diff. */
#ifndef LEASEHOLD_FAKE_STORE_FIELDS_H
#define LEASEHOLD_FAKE_STORE_FIELDS_H

#include <jansson.h>

#include "wire/schema.h"

/* The fields of an object of this kind ("Lease"). An empty object counts as a field, a null does not. */
json_t *store_fields(const struct schema_message *kind, const json_t *object);

/* The fields that `other` does not have, or has with another value. If `other` lacks a whole map, such as labels, the map itself is one of
 * these fields, too. other: NULL for an object without fields. */
json_t *store_fields_changed(const struct schema_message *kind, const json_t *object, const json_t *other);

/* Checks that each item of a merged list has a merge key of its own. Returns false with an error text such as "spec.containers has an
 * item without name". */
bool store_fields_check_items(const struct schema_message *kind, const json_t *object, char *error, size_t size);

/* The fields that are in at least one of the sets; those only in the first; those in both. */
json_t *store_fields_union(const json_t *a, const json_t *b);
json_t *store_fields_minus(const json_t *a, const json_t *b);
json_t *store_fields_common(const json_t *a, const json_t *b);

/* Removes fields from a set in place, in a time that depends only on the number of fields to remove. The set must come from
 * store_fields_minus(), since its result shares no part with other sets. */
void store_fields_take(json_t *set, const json_t *taken);

/* The first fields as Kubernetes names them in messages: an array of at most `most` texts such as ".spec.holderIdentity". */
json_t *store_fields_names(const json_t *fields, size_t most);

/* Merges `applied` into the object. Where both have a value, that of `applied` wins. */
json_t *store_fields_merge(const struct schema_message *kind, const json_t *object, const json_t *applied);

/* The object without these fields, and without maps and lists that become empty. An empty spec stays. */
json_t *store_fields_remove(const struct schema_message *kind, const json_t *object, const json_t *fields);

#endif
