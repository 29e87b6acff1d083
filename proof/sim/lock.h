/* The lock object as the API server keeps it. It has one interface, and is stored in one of two forms. With --depth core it is a struct,
 * which is fast. With --depth store it is JSON in the production store, read and written by the production dialect.
 *
 * Here: the effect of a request and of an operator's edit on the object. Not here: time, the network, and the candidates. */
#ifndef LEASEHOLD_SIM_LOCK_H
#define LEASEHOLD_SIM_LOCK_H

#include "election/election.h"
#include "sim/prng.h"

struct store;

enum lock_edit {
    LOCK_DELETE = 0,
    LOCK_EMPTY,       /* holderIdentity removed, the other fields kept */
    LOCK_WIPE,        /* the form of client-go's release, written by an operator; the mark stays */
    LOCK_CLEAR,       /* spec: {} */
    LOCK_DURATION,    /* leaseDurationSeconds 1 or 2 */
    LOCK_NO_DURATION, /* leaseDurationSeconds removed */
    LOCK_LONGER,      /* leaseDurationSeconds 30 */
    LOCK_UNMARK,      /* the annotation removed */
    LOCK_GARBAGE,     /* fields of the wrong type */
    LOCK_GHOST,       /* another holder's name */
    LOCK_RECREATE,    /* deleted if it exists, and created from a manifest: empty, with or without a label */
    LOCK_TOUCH,       /* another client's annotation: a new version of the same record */
    LOCK_LABEL,       /* a label changes */
    LOCK_RESTORE,     /* an earlier record restored, over the present one */
    LOCK_MISTYPE,     /* leaseDurationSeconds 50000 */
    LOCK_MEND,        /* leaseDurationSeconds as before LOCK_MISTYPE */
    LOCK_REPLACE,     /* the same object gets the content of such a manifest, as by `helm upgrade --force` */
    LOCK_IMPORT,      /* deleted if it exists, and created from a backup: the operator is the author */
    LOCK_FORGE,       /* the same, and the managedFields of the backup are patched back, as by Velero */
    LOCK_EDITS
};

/* An earlier state of the lock, which an operator may restore from a backup. Of each term the first and the last record are kept. */
enum { LOCK_KEPT_MAX = 8, LOCK_MISTYPED_S = 50000 };
struct lock_kept {
    struct record record;
    char mark_holder[LEASEHOLD_IDENTITY_MAX + 1];
    struct record_version version; /* with values only */
    void *object;                  /* json_t; NULL with values only */
};

/* Who wrote a version of the lock, in the place of the digests in record_version. */
enum lock_author { LOCK_BY_LEASEHOLD = RECORD_BY_LEASEHOLD, LOCK_BY_ELECTOR = 3, LOCK_BY_OPERATOR };

struct lock {
    bool authors; /* names the author of the record, as metadata.managedFields does; with values only */
    /* The present state, in both forms. */
    struct record record; /* ABSENT: there is no object */
    struct record_version version;
    uint64_t revision; /* the newest version of the whole server */
    bool bare;         /* with values only: it was made without any field, so the server names no author */
    char mark_holder[LEASEHOLD_IDENTITY_MAX + 1];
    struct store *store; /* NULL: values only */
    struct lock_kept kept[LOCK_KEPT_MAX];
    int kept_count;
};

struct lock_answer {
    int code;
    struct record record; /* for code 200 and 201 */
    struct record_version version;
    void *object; /* json_t, owned by the receiver; NULL with values only */
};

/* With `bytes`, the object is kept in the production store. Returns 0, or -1 when this build has no such store. */
int lock_open(struct lock *l, bool bytes, uint64_t seed);
void lock_close(struct lock *l);

void lock_read(struct lock *l, struct lock_answer *ret);
/* `object`: the object that the writer knows at write->base (json_t, borrowed); NULL with values only, or to create it. `marks`: false
 * for an elector that does not know the term mark and leaves it unchanged. */
void lock_write(struct lock *l, const struct election_write *write, const void *object, bool marks, const char *writer, int64_t wall_us,
                struct lock_answer *ret);
/* `ghost`: the holder to write for LOCK_GHOST. For a restore, the holder whose record is restored, or any record if it has none.
 * Returns whether the lock now has another record, or is another object. */
bool lock_edit(struct lock *l, enum lock_edit edit, const char *ghost, struct prng *random, int64_t wall_us);
/* Keeps `now`, which another record has replaced, if it named a holder or was a release. Its object is borrowed. */
void lock_kept_add(struct lock_kept kept[LOCK_KEPT_MAX], int *count, const struct lock_kept *now);
/* Picks a kept record of `holder`, in half of all cases the newest. If it has none, picks a record of any holder. Returns NULL if
 * nothing is kept. */
const struct lock_kept *lock_kept_pick(const struct lock_kept kept[LOCK_KEPT_MAX], int count, const char *holder, struct prng *random);
void lock_object_drop(void *object);
void *lock_object_hold(void *object);
/* Whether the edit writes a backup, and whether it makes a new object. Only such edits are possible while there is no lock. */
static inline bool lock_edit_restores(enum lock_edit edit)
{
    return edit == LOCK_RESTORE || edit == LOCK_IMPORT || edit == LOCK_FORGE;
}

static inline bool lock_edit_creates(enum lock_edit edit)
{
    return edit == LOCK_RECREATE || edit == LOCK_IMPORT || edit == LOCK_FORGE;
}

const char *lock_edit_name(enum lock_edit edit);

#endif
