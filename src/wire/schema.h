/* The structure of the API's objects. For each field the table has its name and type, its number in protobuf, how a list is merged, and
 * whether managers can own it. Decoding, patches, server-side apply, the two forms of an Event, and protobuf all use this table.
 *
 * Pure. Source: generated.proto and the tags patchMergeKey and listMapKey of k8s.io/api and k8s.io/apimachinery 0.38. */
#ifndef LEASEHOLD_WIRE_SCHEMA_H
#define LEASEHOLD_WIRE_SCHEMA_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

enum { SCHEMA_PATH_BYTES = 128 };

/* The type of a value in JSON. For a list, the type of its items. */
enum schema_type {
    SCHEMA_TEXT,
    SCHEMA_INT32,
    SCHEMA_INT64,
    SCHEMA_BOOLEAN,
    SCHEMA_TIME,       /* RFC 3339; in protobuf a message of seconds and nanoseconds */
    SCHEMA_MICRO_TIME, /* the same with six digits in the fraction */
    SCHEMA_ANY_JSON,   /* FieldsV1; in protobuf a message with one field, whose bytes are JSON */
    SCHEMA_MESSAGE,    /* an object */
    SCHEMA_TEXT_MAP,
    SCHEMA_BYTES_MAP, /* the values are base64; in protobuf they are bytes */
};

enum schema_flags {
    SCHEMA_POINTER = 1 << 0,    /* a pointer in Go: a zero in protobuf was set on purpose, and is kept */
    SCHEMA_LIST = 1 << 1,       /* a list of values of this type */
    SCHEMA_ATOMIC = 1 << 2,     /* items of the list are merged as a whole, so that each has one owner */
    SCHEMA_SHARED_KEY = 1 << 3, /* two items may have the same merge key, since Kubernetes uses a second key for apply */
    SCHEMA_SERVERS = 1 << 4,    /* only the server writes it, or it identifies the object: managers do not own it */
    SCHEMA_NOT_READ = 1 << 5,   /* known, but not copied from a body */
};

struct schema_message;

struct schema_field {
    uint32_t number; /* in protobuf; 0: none, or not known here */
    enum schema_type type;
    const char *name;
    unsigned flags;
    const struct schema_message *message; /* for MESSAGE; NULL: its members are not described */
    const char *merge_key; /* for LIST: the member that identifies an item; "": a set of values; NULL: the list is not merged */
    const char *stored;    /* for events.k8s.io/v1: the name in the stored v1 form; NULL: the same name */
};

struct schema_message {
    const char *name;                   /* as in Go */
    bool is_checked;                    /* every field of a JSON body is checked; of other kinds only metadata is */
    bool is_partial;                    /* describes only the lists that are merged, which is not enough for protobuf */
    bool keeps_unknown;                 /* members without a field are kept in the object unchanged */
    const struct schema_field fields[]; /* the last one has no name */
};

extern const struct schema_message schema_lease, schema_configmap, schema_pod, schema_namespace, schema_event, schema_event_k8s;
/* apiVersion and kind, as in the envelope of a protobuf body. */
extern const struct schema_message schema_type_meta;

/* Returns the message of a kind, or NULL. It also finds kinds that are only sent, such as DeleteOptions, which are the same in every
 * apiVersion. */
const struct schema_message *schema_find(const char *api_version, const char *kind);

/* Returns the field with this name, or NULL. message may be NULL. */
const struct schema_field *schema_field(const struct schema_message *message, const char *name);

/* ---- places within an object ---- */

/* A place on the path from an object to one of its values. The items of a list have the place of the list. */
struct schema_place {
    const struct schema_place *above; /* NULL: the object itself */
    const char *name;
    const struct schema_field *field;     /* NULL: the object itself, or a member that is not described */
    const struct schema_message *message; /* describes the members at this place; NULL: not described */
};

struct schema_place schema_below(const struct schema_place *above, const char *name);

/* Writes a path such as "metadata.labels", or "" for the object itself. Cuts it off if it is too long. */
void schema_path(const struct schema_place *place, char ret[SCHEMA_PATH_BYTES]);

/* ---- lists that are merged item by item ---- */

/* Returns the field if its value is a list that is merged, else NULL. field may be NULL. */
const struct schema_field *schema_merged(const struct schema_field *field, const json_t *value);

/* Index of the item with the same key as `item`, or the size of the list. */
size_t schema_item_place(const json_t *list, const char *merge_key, const json_t *item);

#endif
