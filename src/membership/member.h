/* Members: one Pod as a value, and sets of members. Neither ever changes.
 *
 * Here: packed members with reference counts, sets in the order of names, and the differences between two sets. Not
 * here: how a set is made (membership.h), JSON (src/wire/pod.h). This file links with nothing but mem* and str*, so the
 * caller provides the memory.
 *
 * Any thread may read members and sets, and may drop its reference. A thread that has a reference may take another one. */
#ifndef LEASEHOLD_MEMBERSHIP_MEMBER_H
#define LEASEHOLD_MEMBERSHIP_MEMBER_H

#include <stddef.h>
#include <stdint.h>

enum {
    MEMBER_NAME_MAX = 253,   /* bytes; Kubernetes: "Object Names and IDs" */
    MEMBER_UID_MAX = 47,     /* bytes; Kubernetes writes UUIDs of 36 */
    MEMBER_ADDRESS_MAX = 45, /* bytes of an IPv4 or IPv6 address as text */
    MEMBER_NODE_MAX = 253,   /* bytes of a node's name */
};

/* The same values as the public LEASEHOLD_POD_ constants. New ones are added only at the end. */
enum member_phase { MEMBER_PHASE_UNKNOWN = 0, MEMBER_PENDING, MEMBER_RUNNING, MEMBER_SUCCEEDED, MEMBER_FAILED, MEMBER_PHASES };

/* A Pod as it was read. The strings are borrowed, never NULL, and no longer than the limits above. */
struct pod {
    const char *name, *uid; /* not empty */
    const char *address;    /* "": it has none yet */
    const char *node;       /* "": not scheduled yet */
    uint64_t version;       /* metadata.resourceVersion, above 0 */
    int64_t since_us;       /* metadata.creationTimestamp, microseconds since 1970; 0: none */
    enum member_phase phase;
    bool ready;       /* its condition Ready is true */
    bool terminating; /* it has a deletionTimestamp */
};

/* Provides memory. Any thread may call it. */
struct membership_memory {
    /* Like realloc(3), but it also gets the old size. `size` 0 frees the memory and returns NULL. `memory` NULL with
     * old_size 0 allocates. Returns NULL when out of memory, and leaves the old memory as it was. */
    void *(*resize)(void *user, void *memory, size_t old_size, size_t size);
    void *user;
};

/* A Pod as it is stored, in one piece of memory. It never changes. */
struct member {
    uint32_t references;         /* atomic */
    uint16_t uid, address, node; /* index in `text` at which each string begins */
    uint8_t phase;
    bool ready : 1, terminating : 1;
    int64_t since_us;
    char text[]; /* name, uid, address and node, each with its NUL */
};

static inline const char *member_name(const struct member *m)
{
    return m->text;
}

static inline const char *member_uid(const struct member *m)
{
    return m->text + m->uid;
}

static inline const char *member_address(const struct member *m)
{
    return m->text + m->address;
}

static inline const char *member_node(const struct member *m)
{
    return m->text + m->node;
}

/* Returns a new member with one reference, or NULL when out of memory. */
struct member *member_new(const struct membership_memory *memory, const struct pod *pod);
struct member *member_ref(struct member *m);
/* Drops a reference. `m` may be NULL. Always returns NULL. */
struct member *member_unref(const struct membership_memory *memory, struct member *m);

/* Returns true when the member and the Pod are the same in everything but the version. */
bool member_says(const struct member *m, const struct pod *pod);

/* The members at one moment, in the order of names. Each name is there once. */
struct member_set {
    uint32_t references; /* atomic */
    size_t count;
    struct membership_memory memory;
    struct member *members[];
};

/* Returns a new set with one reference and room for `count` members, which the caller must fill in. Returns NULL when
 * out of memory. */
struct member_set *member_set_new(const struct membership_memory *memory, size_t count);
struct member_set *member_set_ref(struct member_set *s);
/* Drops a reference. `s` may be NULL. Always returns NULL. */
struct member_set *member_set_unref(struct member_set *s);

/* Finds the index of the member with this name. `ret` may be NULL. Returns false when there is none, and leaves *ret
 * unchanged. */
bool member_set_place(const struct member_set *s, const char *name, size_t *ret);

enum member_difference { MEMBER_ADDED = 1, MEMBER_REMOVED, MEMBER_CHANGED };

/* Finds the next difference between `before` and `after`, in the order of names. NULL is the empty set. *i and *j are
 * indexes in `before` and `after`; set both to 0 before the first call. A Pod that was deleted and created again with
 * the same name has another uid. It is reported as one REMOVED and one ADDED.
 *
 * Returns MEMBER_ADDED or MEMBER_CHANGED with *ret from `after`, MEMBER_REMOVED with *ret from `before`, or 0 when
 * there are no more differences. */
int member_set_next_difference(const struct member_set *before, const struct member_set *after, size_t *i, size_t *j,
                               const struct member **ret);

#endif
