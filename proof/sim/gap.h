/* What check_gap.c remembers, and its exceptions. docs/reference/exceptions.md names the same ones. */
#ifndef LEASEHOLD_SIM_GAP_H
#define LEASEHOLD_SIM_GAP_H

#include "sim/fact.h"

/* A shorter lease becomes this long while the server is slow. */
#define GAP_SLOW_LEASE_NS (15 * NS_PER_S)

/* "The three" are the last leader and the heirs in its last record. Each of them needs one of the first five, and the first one counts. */
enum gap_exception {
    GAP_NONE = 0,
    GAP_CUT_OFF,      /* it is frozen or cannot reach the server, or so are all candidates that can know of its end */
    GAP_NO_AUTHORS,   /* it has ended or is the leader, but the server does not say who wrote the record */
    GAP_UNHEARD,      /* it has ended while it could not reach the server, and no candidate lives that can know this */
    GAP_DESTROYED,    /* it was killed, and no process has taken its local lock */
    GAP_EDITED,       /* an operator has changed the record, and none of the three has seen this and can lead */
    GAP_RESTORED,     /* an operator has written a backup that looks like the record of a later leader */
    GAP_NO_LEASE,     /* the Lease does not exist, and the candidates have a key file */
    GAP_FORMER_HEIRS, /* the Lease was deleted, and the heirs that could lead had received it with a seat that they had withdrawn */
    GAP_EXCEPTIONS
};

/* A set of processes has a bit for each. */
struct gap_process {
    int64_t hindered_at;
    int64_t able_at;                 /* from then on it campaigns, and has recovered from all faults */
    int64_t waits_until;             /* for the last edit that it has met, if it may have had the lengthened lease then */
    uint64_t newest;                 /* the version that it has received last */
    char uid[LEASEHOLD_UID_MAX + 1]; /* of that version */
    int64_t led_at;                  /* when its last term began or resumed */
    int64_t hears_at;                /* from then on no message between it and another candidate was lost */
    int64_t follows_since;           /* when it first received a record of the leader `follows` */
    uint64_t follows, followed_version;
    int64_t followed_stamp_us;
    uint64_t seat;               /* 0: its first one */
    bool is_former_heir;         /* the newest record that it has received names a seat that it had withdrawn before */
    int doubts;                  /* how many records of leaders it must receive until an edit no longer counts */
    uint64_t peers;              /* that leader, and the standbys that are in touch with it */
    uint64_t end_known_to;       /* the processes that have its local lock, or that it could reach at its end */
    int64_t asked_at, closed_at; /* when it was asked to end, and when it ended in order; 0: not yet */
    bool could_write;            /* it could reach the server between the two */
};

struct gap {
    struct gap_process process[SIM_PROCESSES_MAX];
    struct record_mark mark; /* of the last write of a candidate */
    int64_t stamp_us;
    struct record_version version;
    bool is_missing, was_missing, is_edited, is_restored, had_long_backup; /* since that write */
    uint64_t watching;                                                     /* the processes that could see each edit since then */
    bool is_empty;                                                         /* an operator has left it without a holder */
    bool edit_kept_leader;                                                 /* the last edit has left a holder and its mark */
    uint64_t edited_version;
    uint64_t newest;         /* version without authors */
    int64_t edited_lease_ns; /* how long the last edit lets candidates wait without the option */
    int64_t changed_at, edited_at, worked_at;
    unsigned counted;           /* a bit for each exception that the present gap has needed */
    enum gap_exception excused; /* the one that it needs now */
};

const char *gap_exception_name(enum gap_exception exception);

#endif
