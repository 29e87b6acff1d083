/* What a lock says about one group, as values: the record, the term mark beside it, and the version of the object.
 *
 * Here: plain data of fixed size, without pointers. The dialects (src/wire) produce it, and the election uses it. Not
 * here: bytes, JSON, the names of fields in a dialect. */
#ifndef LEASEHOLD_ELECTION_RECORD_H
#define LEASEHOLD_ELECTION_RECORD_H

#include <stdint.h>

enum {
    /* Bytes of a holder's name. A longer identity of our own is rejected. A longer name of another holder is cut (see
     * record.rest). */
    LEASEHOLD_IDENTITY_MAX = 253,
    LEASEHOLD_UID_MAX = 47, /* bytes; Kubernetes writes UUIDs of 36 */
    RECORD_HEIRS_MAX = 2,
};

/* The upper bits of a nonce identify the process. The lower 16 bits tell apart the elections in which this process
 * takes part. */
#define RECORD_NONCE_OF_PROCESS (~UINT64_C(0xffff))

enum record_kind {
    RECORD_ABSENT = 0, /* there is no object, or in a shared object no key of this group */
    RECORD_EMPTIED,    /* there is a record without a holder: a release or an operator's edit */
    RECORD_UNREADABLE, /* there is a record, but a necessary field has the wrong type or form */
    RECORD_HELD,       /* the record names a holder */
};

/* The term mark: annotation leasehold.dev/term (docs/internals/design.md, "The lock"). */
struct record_mark {
    bool present; /* the mark exists and is readable */
    /* The holder in the mark is the holder in the record, byte for byte, and not empty. */
    bool names_holder;
    bool released;
    int32_t transitions;
    uint64_t nonce;      /* of the process that wrote the mark; 0 when the mark is unreadable */
    int64_t duration_ms; /* lease duration; 0: none */
    uint64_t token;      /* fencing token; 0: the process did not know it yet */
    int32_t priority;    /* of the candidate that wrote the mark */
    /* With settings.outlive_ns, see outlive.h: the candidates that wait for `heir_lease_ms`, and not for duration_ms. */
    int64_t heir_lease_ms; /* 0: the option is not used */
    uint64_t heir[RECORD_HEIRS_MAX];
};

struct record {
    enum record_kind kind;
    char holder[LEASEHOLD_IDENTITY_MAX + 1]; /* NUL-terminated; "" unless RECORD_HELD */
    int64_t duration_ms;                     /* as in the record itself; 0: none, or not positive */
    int64_t acquire_us;                      /* microseconds since 1970; 0: none */
    int64_t renew_us;                        /* microseconds since 1970; 0: none */
    int32_t transitions;                     /* 0: none */
    struct record_mark mark;
    /* Digest of everything that the fields above cannot hold: the end of a cut name, unreadable values. 0 for our own
     * records. */
    uint64_t rest;
};

/* The author of a record that was written under the name "leasehold". Other authors are digests of their names. */
#define RECORD_BY_LEASEHOLD UINT64_C(1)
/* Nobody has written the renew time, since there is none: an operator has cleared the record. */
#define RECORD_WITHOUT_TIME UINT64_C(2)

/* Identifies an object and one of its versions, and the author of the record in it. resource_version is a decimal number. It grows even
 * when an object is deleted and created again (Kubernetes: "Resource versions", comparable since 1.35). 0 with uid "" means that there is
 * no object. */
struct record_version {
    char uid[LEASEHOLD_UID_MAX + 1];
    uint64_t resource_version;
    /* Who wrote the record, as the server reports it (metadata.managedFields): the client that has changed the renew time last. The same
     * record by another author is another record, since an operator may have restored it. 0: the server does not say. */
    uint64_t author;
    /* Digest of the time at which another client than Leasehold wrote it, else 0. */
    uint64_t authored;
    /* The version that this one has replaced, if a watch has shown both, else 0. */
    uint64_t previous;
};

/* Returns true when both records say the same about the group. It compares field by field, because memcmp() would
 * compare padding, too. */
bool record_equal(const struct record *a, const struct record *b);

/* Returns true when the term mark belongs to the record beside it: it names the holder, or has the transitions of an emptied record. */
bool record_has_valid_mark(const struct record *r);

/* Returns true when the record has a holder and a valid mark. */
bool record_has_marked_holder(const struct record *r);

/* Returns true when the record has a holder and a valid mark with this nonce. */
bool record_is_held_by(const struct record *r, uint64_t nonce);

/* A holder renews at least this often in its short lease, unless its settings say otherwise. */
enum { RECORD_RENEWALS_IN_A_LEASE = 3 };

/* Returns the lease duration that the holder is configured with, so it renews well within this time. The duration in the record can be much
 * longer: with heirs, or after an edit. 0: the record does not say. */
int64_t record_short_lease_ms(const struct record *r);

/* Returns after how long a silence a watch of this record counts as broken. The holder renews sooner, and there is time left to read the
 * lock before the lease expires. */
int64_t record_silence_ns(const struct record *r);

/* Returns true when both marks say the same. */
bool record_mark_equal(const struct record_mark *a, const struct record_mark *b);

/* Compares the objects and their versions, not the authors. */
bool record_version_equal(const struct record_version *a, const struct record_version *b);

/* Returns the stamp for a write at `now_us`, by the wall clock. It is a multiple of `unit`, and higher than `replaced`,
 * which is the stamp of the record that is replaced, and than `highest`. So each write changes the record. All are in
 * microseconds. */
int64_t record_next_stamp(int64_t now_us, int64_t replaced, int64_t highest, int64_t unit);

/* Returns the stamp without its fraction of a second, or 0 if no later second can be written. */
int64_t record_whole_second(int64_t stamp_us);

/* Returns true when the stamp is more than a lease ahead of `now_us`. `assumed_ns` is the lease of a record that has none. Only for
 * warnings: the election compares no stamp with a clock. */
bool record_is_ahead(const struct record *r, int64_t now_us, int64_t assumed_ns);

/* Fills *ret with the record that releases the lock from the holder of `held`. The mark in it has `nonce`, `duration_ms`
 * and `token` of the term that ends. */
void record_released(struct record *ret, const struct record *held, int64_t stamp_us, uint64_t nonce, int64_t duration_ms, uint64_t token);

#endif
