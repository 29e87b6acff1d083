/* The note `proofs` (wire/note.h): which revisions of an application have had a healthy worker, and which were tried without that.
 *
 *   {"revision": "c", "nonce": "9c…", "overdue": true,
 *    "proven": [{"revision": "b", "startMs": 900, "at": 1798293600000}],
 *    "tried": [{"revision": "c", "trials": 2, "at": 1798293601500}]}
 *
 * Instead of "overdue", a prolonged trial has "prolongedToS": 605, and perhaps "interrupts": true.
 * A stored note can also have "stopMs" beside "startMs". It is ignored, and not written again.
 *
 * Here: its text. Not here: what follows from it (service/features/rollout_rule.h). */
#ifndef LEASEHOLD_WIRE_REVISIONS_H
#define LEASEHOLD_WIRE_REVISIONS_H

#include <jansson.h>

#include "wire/dialect.h"

#define REVISIONS_NOTE "proofs" /* with a longer name, its key in a ConfigMap could be too long */

enum {
    REVISIONS_NAME_MAX = 63, /* bytes, as for the value of a label */
    REVISIONS_MAX = 4,       /* in each list */
    REVISIONS_NUMBER_MAX = 1000000,
};

struct revision {
    char name[REVISIONS_NAME_MAX + 1];
    int start_ms; /* if proven: the time that its worker has needed to pass its probes in the trial */
    int trials;   /* if not: how many have begun */
    /* Unix time in milliseconds, by the clock of the holder at that time. If proven: when its worker was last healthy. If not: when its
     * last trial began. 0: it is the holder's revision and healthy as of this record, or a holder of an earlier release has dropped it. */
    int64_t at_ms;
};

/* The revision that has led last comes first. */
struct revision_list {
    struct revision items[REVISIONS_MAX];
    size_t count;
};

struct revisions {
    /* The holder that wrote the note. A holder without a revision keeps the note, but has another nonce in its term mark. */
    char revision[REVISIONS_NAME_MAX + 1];
    uint64_t nonce;
    bool is_overdue; /* its trial has missed the deadline, or can no longer meet it */
    /* Its trial is prolonged for a worker that has not been ready yet. */
    int prolonged_to_s; /* the deadline, from the beginning of the term; 0: it is not */
    bool interrupts;    /* a proven revision has led in the holder's time, so Pods of that revision are likely to remain */
    struct revision_list proven, tried;
};

/* True for 1 to REVISIONS_NAME_MAX printable ASCII characters without a space. */
bool revisions_name_is_good(const char *name);

/* Returns NULL if the list has no such revision. */
const struct revision *revisions_find(const struct revision_list *list, const char *name);

/* Appends to *ret, and drops the oldest revisions of a list that is too long. Returns false if the list is malformed. */
bool revisions_read_list(const json_t *json, struct revision_list *ret);

/* Returns NULL when out of memory. */
json_t *revisions_pack_list(const struct revision_list *list);

/* Returns 1 and *ret, 0 if there is no note, or -1 if it is malformed. Then *ret is unchanged. */
int revisions_read(const struct dialect *d, const json_t *object, const char *group, struct revisions *ret);

/* Returns 0 or LEASEHOLD_ERR_MEMORY. After an error the object must not be used. */
int revisions_put(const struct dialect *d, json_t *object, const char *group, const struct revisions *note);

#endif
