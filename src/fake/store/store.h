/* A Kubernetes object store without I/O: it takes requests, and returns answers and watch events.
 *
 * Here: what a kube-apiserver does with Lease, ConfigMap, Pod, Namespace and Event objects: versions, conflicts, validation, selectors,
 * patches, finalizers, watch history and its compaction, and the `Status` body of each error. Not here: sockets, HTTP, clocks, threads,
 * randomness (the caller passes the time and a seed). The development server, the simulator and the testing library use the same object
 * file.
 *
 * Ownership: the store may keep a reference to any json_t that it returns. It never changes such a value, and the caller must not change
 * it either, but a copy made with json_deep_copy(). The caller releases it with json_decref().
 *
 * Threads: only one thread at a time may use a store. If memory runs out, the process stops. A request that exceeds a limit gets an
 * error as its answer. */
#ifndef LEASEHOLD_FAKE_STORE_STORE_H
#define LEASEHOLD_FAKE_STORE_STORE_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

enum {
    STORE_OBJECT_BYTES_MAX = 1024 * 1024, /* one object as compact JSON */
    STORE_OBJECTS_DEFAULT = 100000,       /* objects of all kinds together */
    STORE_HISTORY_DEFAULT = 8192,         /* changes kept for watches, for each kind */
    STORE_WATCHES_DEFAULT = 20000,        /* open watches */
    STORE_BYTES_DEFAULT = 1 << 30,        /* memory of all objects together: many times their text if they have many small members */
    STORE_HISTORY_BYTES_MAX = 64 << 20,   /* memory that the history of one kind holds in addition */
    STORE_SELECTOR_BYTES_MAX = 8192,      /* a label or field selector as text */
    STORE_REQUIREMENTS_MAX = 64,          /* comma separated requirements in one selector */
    STORE_DEPTH_MAX = 64,                 /* nesting of a body or a patched object */
    STORE_ITEMS_MAX = 2048,               /* items of all lists in an object */
    STORE_PATCH_OPERATIONS_MAX = 10000,   /* operations in one JSON patch */
};

/* The resources that can be stored. The two event resources are two views of the same objects. */
enum store_resource {
    STORE_LEASES = 0, /* coordination.k8s.io/v1 */
    STORE_CONFIGMAPS, /* v1 */
    STORE_PODS,       /* v1 */
    STORE_NAMESPACES, /* v1, not namespaced */
    STORE_EVENTS,     /* v1 */
    STORE_EVENTS_K8S, /* events.k8s.io/v1 */
    STORE_RESOURCES
};

enum store_verb { STORE_GET = 0, STORE_LIST, STORE_CREATE, STORE_UPDATE, STORE_PATCH, STORE_DELETE, STORE_DELETE_COLLECTION, STORE_VERBS };

enum store_patch {
    STORE_PATCH_MERGE = 0, /* RFC 7386, body is an object */
    STORE_PATCH_JSON,      /* RFC 6902, body is an array */
    STORE_PATCH_STRATEGIC, /* Kubernetes' own: strategic.h */
    STORE_PATCH_APPLY      /* server-side apply: managers.h; creates the object if it is missing */
};

struct store;
struct store_watch;

/* A field that is 0 means the default. */
struct store_options {
    uint64_t first_version; /* resourceVersion of the empty store; 0: now_us of store_open(), which is above those of an earlier run */
    uint64_t seed;          /* for uids and generated names; the same seed gives the same ones */
    size_t objects_max;
    size_t history_max;
    size_t watches_max;
    size_t bytes_max;
    bool bare; /* do not create the namespaces `default` and `kube-system` */
};

/* One request. Pointers are borrowed for the call. */
struct store_request {
    enum store_verb verb;
    enum store_resource resource;
    const char *namespace_; /* NULL: all namespaces (for a list), or a resource without namespaces */
    const char *name;       /* NULL for LIST, CREATE and DELETE_COLLECTION */
    bool status;            /* the /status subresource (pods: GET, UPDATE, PATCH) */
    bool dry_run;           /* answer as usual, but store nothing */
    bool strict;            /* fieldValidation=Strict: reject unknown members, where the members of the kind are known */
    enum store_patch patch;
    bool force;          /* STORE_PATCH_APPLY: may change fields that other managers own */
    const char *manager; /* CREATE, UPDATE, PATCH: the manager that owns the written fields; "": "unknown"; NULL: the same, and a create
                            begins no list */
    const json_t *body;  /* CREATE, UPDATE, PATCH: required; DELETE: DeleteOptions or NULL */
    const char *label_selector;
    const char *field_selector;         /* LIST, DELETE_COLLECTION; NULL or "": everything */
    const char *resource_version;       /* GET, LIST: the query parameter; NULL or "": the newest version */
    const char *resource_version_match; /* LIST: "Exact", "NotOlderThan" or NULL */
    uint64_t limit;                     /* LIST: at most this many items; 0: all */
    const char *continue_;              /* LIST: metadata.continue of the previous page; NULL or "": the first page */
};

/* code is the HTTP status; body is an object, a list, or a Status (kind Status, status Failure or Success). */
struct store_answer {
    int code;
    json_t *body;     /* owned by the caller: store_answer_clear() */
    bool changed;     /* the request has changed the store */
    uint64_t version; /* of the object for code 200 or 201, of the list for LIST, else of the store */
};

/* Opens a store with the namespaces `default` and `kube-system` (unless `bare` is set). now_us: wall clock, microseconds since 1970.
 * options may be NULL. Never returns NULL. The caller closes it with store_close(). */
struct store *store_open(const struct store_options *options, int64_t now_us);

/* Frees the store. The caller must close all its watches first. s may be NULL. Returns NULL. */
struct store *store_close(struct store *s);

/* Handles one request, and always fills *ret. now_us: wall clock, microseconds since 1970; it is written into creationTimestamp and
 * deletionTimestamp. If the request is invalid, the answer has an error code and a Status body. */
void store_handle(struct store *s, const struct store_request *request, int64_t now_us, struct store_answer *ret);

/* Releases the body of the answer. */
void store_answer_clear(struct store_answer *answer);

/* Returns the stored object, or NULL. Borrowed until the next store_handle(). namespace_: NULL for namespaces. Events are returned in
 * their v1 form. */
const json_t *store_peek(const struct store *s, enum store_resource resource, const char *namespace_, const char *name);

/* resourceVersion of the newest change of any kind. */
uint64_t store_version(const struct store *s);

size_t store_watch_count(const struct store *s);

/* Removes the history of all kinds. A watch that still needs it gets an ERROR event 410, as after a compaction of etcd. */
void store_compact(struct store *s);

/* ---- resources ---- */

struct store_resource_info {
    const char *group; /* "" for v1 */
    const char *version;
    const char *api_version; /* "coordination.k8s.io/v1", or "v1" */
    const char *plural;      /* "leases" */
    const char *singular;
    const char *kind; /* "Lease" */
    const char *short_name;
    bool namespaced;
    bool has_status;
};

/* The description of a resource. Static, and never NULL for a valid enum value. */
const struct store_resource_info *store_resource_info(enum store_resource resource);

/* Finds a resource by the segments of its path; group "" means v1. Returns 0 and fills *ret, or -1 when there is none. */
int store_resource_find(const char *group, const char *version, const char *plural, enum store_resource *ret);

/* Converts an Event of events.k8s.io/v1 into the v1 form that the store holds. Returns a new value. */
json_t *store_event_stored(const json_t *event);

/* ---- Status bodies ---- */

/* Returns a Status for an error, as the real server writes it. Takes ownership of details, which may be NULL. Owned by the caller. */
json_t *store_status(int code, const char *reason, const char *message, json_t *details);

/* The same without details, and with a message formatted like printf(3). */
json_t *store_refuse(int code, const char *reason, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* A 404 for a path that names no resource, and a 405 for a method that a resource does not support. */
json_t *store_status_no_resource(void);
json_t *store_status_no_method(void);

/* Appends a cause to details.causes. The message has the form of Go's field.Error ("Invalid value: ..."). */
void store_cause(json_t *causes, const char *reason, const char *field, const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Returns a 422 about options of this kind ("ListOptions"), or NULL if there are no causes. Takes ownership of `causes`, which has the
 * form of details.causes. Owned by the caller. */
json_t *store_status_options(const char *kind, json_t *causes);

/* Returns a new string: the time as "2006-01-02T15:04:05Z", or with `micro` as "2006-01-02T15:04:05.000000Z". Years 1970 to 9999. */
json_t *store_stamp(int64_t now_us, bool micro);

/* ---- watches ---- */

enum store_watch_kind { STORE_ADDED = 0, STORE_MODIFIED, STORE_DELETED, STORE_BOOKMARK, STORE_ERROR };

/* "ADDED" and so on; static. */
const char *store_watch_kind_name(enum store_watch_kind kind);

struct store_watch_options {
    enum store_resource resource;
    const char *namespace_; /* NULL: all */
    const char *label_selector;
    const char *field_selector;
    const char *resource_version; /* NULL, "" or "0": the present state as ADDED, then changes; N: the changes after version N */
    bool initial_events;          /* sendInitialEvents=true: the present state, then a BOOKMARK with an annotation, then changes */
    bool no_bookmark;             /* leave out that BOOKMARK, since the client did not set allowWatchBookmarks */
    void *user;                   /* for store_watch_user() */
};

struct store_watch_event {
    enum store_watch_kind kind;
    json_t *object; /* owned by the receiver */
    uint64_t version;
};

/* Opens a watch. Returns 0 and fills *ret, or -1 and fills *ret_refusal (a Status: 400 for a bad selector or version, 429 for too many
 * watches). A version that is too old is not rejected here. As with the real server, the first event is then an ERROR 410. */
int store_watch_open(struct store *s, const struct store_watch_options *options, struct store_watch **ret,
                     struct store_answer *ret_refusal);

/* Gets the next event. Returns 1 and fills *ret, whose object the caller owns, or returns 0 when there is none now. An ERROR event ends
 * the watch: after it there are no more events. A watch whose next change is no longer in the history ends with ERROR 410. */
int store_watch_next(struct store_watch *w, struct store_watch_event *ret);

/* Makes a BOOKMARK with the version up to which this watch has reported all changes. Returns 1 and fills *ret, or returns 0 when events
 * are pending or the watch has ended. */
int store_watch_bookmark(struct store_watch *w, struct store_watch_event *ret);

/* Moves the watch back by up to `count` changes of its kind, as far as the history reaches. The watch then reports them again, like a
 * watch cache that lags behind. Returns the number of changes. */
size_t store_watch_rewind(struct store_watch *w, size_t count);

/* Whether store_watch_next() has returned an ERROR event. */
bool store_watch_ended(const struct store_watch *w);

void *store_watch_user(const struct store_watch *w);

/* Removes one watch from the set of watches that may have events, and returns it, or NULL if the set is empty. A watch enters the set
 * when it is opened or rewound, and when an object in its namespace and with its name changes. Watches without events cost nothing. */
struct store_watch *store_watch_ready(struct store *s);

/* Closes a watch, which may be NULL. Returns NULL. */
struct store_watch *store_watch_close(struct store_watch *w);

#endif
