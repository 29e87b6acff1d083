/* Converts the protobuf of Kubernetes ("k8s\0" and a runtime.Unknown) into the JSON of the same object, and back.
 *
 * Here: the wire format. Pure. Not here: the tables of fields (wire/schema.h; a body with another field is rejected, so that nothing is
 * lost), the rules for objects (src/fake/store). */
#ifndef LEASEHOLD_WIRE_PROTOBUF_H
#define LEASEHOLD_WIRE_PROTOBUF_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

enum {
    PROTOBUF_VALUES_MAX = 200000, /* fields in one body, at all levels together */
    PROTOBUF_EVENT_TYPE_MAX = 15, /* bytes of the type of a watch event; Kubernetes has none above 8 */
};

/* Returns true when the bytes begin as protobuf of Kubernetes does. No JSON begins like this. */
bool protobuf_is(const char *body, size_t bytes);

/* Decodes a body. Returns the object with apiVersion and kind, owned by the caller. api_version and kind: used if the envelope has none.
 * Returns NULL for an invalid body, with a message in error, and the HTTP status for it in *ret_code: 400, 415 for a kind without a table,
 * 500 when out of memory. */
json_t *protobuf_decode(const char *body, size_t bytes, const char *api_version, const char *kind, int *ret_code, char *error,
                        size_t error_size);

/* Returns the object as a body, which the caller frees with free(3). Returns NULL when out of memory, or when the object has something that
 * the tables do not describe: then send JSON. */
char *protobuf_encode(const json_t *object, size_t *ret_size);

/* Takes a watch event apart: its type, "" if that is too long, and its object, which is a body for protobuf_decode(). *ret_object points
 * into `bytes`. Returns false when this is no event. */
bool protobuf_watch_event(const char *bytes, size_t size, char ret_type[PROTOBUF_EVENT_TYPE_MAX + 1], const char **ret_object,
                          size_t *ret_size);

#endif
