/* A dialect: how one kind of lock object stores the records of its groups. It is a small table of pure functions over
 * parsed JSON. A new dialect is a new table. It must not require changes in the election.
 *
 * Here: reading and writing records, and where the object is. Not here: requests and answers as bytes (wire/request.h,
 * wire/object.h), decisions (src/election). */
#ifndef LEASEHOLD_WIRE_DIALECT_H
#define LEASEHOLD_WIRE_DIALECT_H

#include <jansson.h>
#include <stddef.h>

#include "election/record.h"

enum { DIALECT_LABELS = 2 };

struct dialect_label {
    const char *name, *value;
};

struct dialect {
    const char *name;                            /* "lease", "configmap": the value of --lock */
    const char *api_version;                     /* "coordination.k8s.io/v1" */
    const char *kind;                            /* "Lease" */
    const char *resource;                        /* "leases": for paths, RBAC and error messages */
    const char *api_group;                       /* "coordination.k8s.io"; "" for the core group */
    const char *path_prefix;                     /* "/apis/coordination.k8s.io/v1" or "/api/v1" */
    bool shared;                                 /* one object has the records of many groups */
    bool protobuf;                               /* ask for objects as protobuf: worth it where they are small and sent often */
    int64_t stamp_unit_us;                       /* the smallest difference between two stamps */
    struct dialect_label labels[DIALECT_LABELS]; /* labels of an object that we create; name NULL: none */
    const char *handover_note;                   /* name of the note (wire/note.h) with a request to hand over (wire/handover.h) */

    /* Reads the record of `group` from a lock object. Never fails: a record that cannot be understood is
     * RECORD_UNREADABLE. ret->rest then has a digest of it. So if the unreadable data changes, the record counts as
     * changed, too. `group` is ignored where !shared. `object` NULL means that there is no object, and gives
     * RECORD_ABSENT. */
    void (*read)(const json_t *object, const char *group, struct record *ret);

    /* Writes `record` (HELD or EMPTIED) of `group` into `object`. Everything else in the object stays as it is: the
     * keys of other groups, annotations, labels, ownerReferences, finalizers, unknown fields of spec. RECORD_EMPTIED is
     * written in the form in which this dialect releases a lock. A duration or stamp of 0 is removed from the object.
     *
     * The mark is written from record->mark. `mark_holder` is the holder in the mark: the identity that leads, or that
     * has released. If record->mark is not present, an existing mark stays. Both names must be UTF-8
     * (utf8_is_valid()).
     *
     * Returns 0 or LEASEHOLD_ERR_MEMORY. After an error the object must not be used. */
    int (*put)(json_t *object, const char *group, const struct record *record, const char *mark_holder);

    /* Adds a filling to a shared object, as large as everything that its present groups may still add: tokens, which
     * are written with the first renewal, and holders that come back to a released group. If the server accepts a new
     * group together with the filling, there will be room for all of them, whatever the server's size limit is. The
     * next put() removes the filling. Does nothing to a small object. Returns 0 or LEASEHOLD_ERR_MEMORY. NULL where
     * !shared. */
    int (*reserve)(json_t *object);

    /* Calls `fn` with the name of every group in a shared object that has or had a holder. NULL where !shared. */
    void (*each_group)(const json_t *object, void (*fn)(void *user, const char *group), void *user);

    /* Returns false and writes a message when an object of this kind cannot have a group with this name. NULL where !shared. */
    bool (*group_is_good)(const char *group, char *message, size_t size);

    /* Returns true and writes a message when no candidate of ours may campaign for the group in this object. Either
     * the object cannot be written, or it is the lock of other electors, with another rule for how long a holder is
     * valid. Where shared, this looks at all keys, and `group` NULL asks whether any group may be refused. */
    bool (*refuse)(const json_t *object, const char *group, char *message, size_t size);
};

extern const struct dialect dialect_lease;
extern const struct dialect dialect_configmap;

/* Returns true if this Lease has the label provider=camel, for which dialect_lease refuses it. */
bool dialect_lease_has_camel_label(const json_t *object);

/* Returns the dialect with this name, or NULL. */
const struct dialect *dialect_find(const char *name);

/* Returns false if refuse() is false for every group. This saves a search of all keys for each of thousands of groups. */
bool dialect_may_refuse(const struct dialect *d, const json_t *object);

/* Returns the smallest object with which a lock of this dialect is created: apiVersion, kind, metadata.name and
 * namespace, and the labels if the dialect has any. The caller owns it. NULL when out of memory. */
json_t *dialect_new_object(const struct dialect *d, const char *namespace_, const char *name);

enum { DIALECT_ROOMY_SIZE = 512 * 1024 }; /* below this many bytes, a ConfigMap needs no reserve: servers accept 1 MiB */
enum { DIALECT_FULL_KIB = 960 };          /* a ConfigMap above this size has hardly any room for another group */

/* Returns true and writes a message when a lock with this many bytes of JSON is too large. It may be near a limit of
 * the API server: 1 MiB for the data of a ConfigMap (core/v1 MaxSecretSize), or 256 KiB for annotations
 * (TotalAnnotationSizeLimitB), which are the only part that can make a Lease large. Or it is so large that users should
 * know it, because every watcher receives all of it with each renewal. */
bool dialect_is_large(size_t bytes, const char *kind, const char *name, char *message, size_t size);

#endif
