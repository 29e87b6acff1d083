/* The facts of a run: what happened, as seen by an observer with a perfect clock. The simulated world reports them. The checkers
 * (check_*.c) and the trace read nothing else. So a checker can be tested with a history written by hand, and no checker can depend on
 * the state of a candidate. */
#ifndef LEASEHOLD_SIM_FACT_H
#define LEASEHOLD_SIM_FACT_H

#include "election/election.h"

enum { SIM_PROCESSES_MAX = 64, SIM_NOBODY = -1 }; /* SIM_NOBODY: not a process, but an operator or the world */

#define SIM_WALL_WAS_SET INT64_MAX /* a fault has changed the wall clock since, so its earlier error is not known */

enum fact_kind {
    FACT_PROCESS = 0, /* process `who` starts: identity, lease_ns, renew_ns, retry_ns, rate_error_ppm, foreign; flag: by_stamps */
    FACT_JOINED,      /* the election of our process `who` has this nonce and rate_error_ppm; flag: it has the option outlive */
    FACT_GONE,        /* process `who` has crashed or closed */
    FACT_RECEIVED,    /* `who` received the record `after` at `version`, as the answer to a read sent at `sent`, or from its watch */
    FACT_SENT,        /* `who` sent a request, decided at `sent`; write: its kind, NONE for a read */
    FACT_SPINS,       /* the timer of `who` fires again and again without an effect */
    FACT_APPLIED,     /* the server applied a write of `who`, decided at `sent`: `before` at `base` became `after` at `version` */
    FACT_ANSWERED,    /* `who` received the acknowledgement of its write */
    FACT_CONFLICT,    /* `who` received a conflict: its write was made from an old version of the object */
    FACT_OPERATED,    /* an operator changed the lock: `before` became `after`; note: the kind of edit */
    FACT_STARTED,     /* started_leading: term, token; version: the newest of the server; decided at `decided`, work is dead by `sent` */
    FACT_RESUMED,     /* the lease is renewed, and the frozen work of the term continues: the same fields */
    FACT_EXTENDED,    /* the term was extended: the same fields; flag: the published term was already over when this was decided */
    FACT_PROMISED,    /* `who` has promised to the leader `nonce`; flag: the service, not the simulator, notices a silent watch */
    FACT_WITHDRAWS,   /* `who` has given up a seat as an heir or a term, or was asked to end */
    FACT_STOP,        /* stop_work: reason; flag: must_kill */
    FACT_STOPPED,     /* stopped_leading */
    FACT_TOLD,        /* the service reported an event, made at `decided`; identity: the new leader ("" for none), NULL for other events */
    FACT_WORK_BEGINS, /* a worker of (who, term) starts to run */
    FACT_WORK_ENDS,   /* the last worker of (who, term) is dead, or its machine sleeps */
    FACT_SAMPLE,      /* another thread of `who` called is_leading at `sent`; flag: the result */
    FACT_STORED,      /* a write of (who, term) with this token reached the store of its work; flag: it was accepted */
    FACT_ADRIFT,      /* the clock rates of `who` are off by more than rho, so promises by clocks do not hold; flag: both are fast */
    FACT_FROZEN,      /* `who` does nothing until `sent`, but its work may run */
    FACT_FAULT,       /* a fault begins, or ends if `flag` is set; note: which fault */
    FACT_HEALED,      /* all faults have ended; there must be a leader by `sent` */
    FACT_END,
    /* Only with --depth bytes and --no-key-file. */
    FACT_DATED,    /* by the Date of the last answer to `who`, the record at `version` is `server_age_ns` old; by its own clock, `age_ns` */
    FACT_NOTED,    /* `who` has changed the note `withdrawn` beside the record `after`, to `withdrawn` */
    FACT_REBOOTED, /* `who` runs in the Pod of process `other`, after a reboot of their machine */
    FACT_CLONED,   /* `who` runs in a copy of the Pod of process `other`, on another machine */
    /* Only with --rollouts. */
    FACT_TIME,     /* time has passed */
    FACT_HINDERED, /* until `sent`, a fault or its user keeps `who` from campaigning */
    FACT_DEAF,     /* until `sent`, messages between `who` and other candidates are lost */
    FACT_SUCCEEDS, /* `who` has the local lock of process `other`, which has ended with all its work */
    FACT_RESEATED, /* `who` has withdrawn its seat, and its new one is `nonce` */
    FACT_CLOSES,   /* `who` is asked to end */
    FACT_CLOSED,   /* `who` has ended in order, after its work */
    FACT_KINDS
};

struct fact {
    enum fact_kind kind;
    int64_t at; /* true time, ns */
    int who, other;
    uint64_t term;
    uint64_t token;
    uint64_t nonce;
    int64_t sent;
    int64_t decided;
    enum election_purpose purpose;
    enum election_reason reason;
    enum election_write_kind write;
    bool flag;
    bool foreign;
    bool without_key_file; /* FACT_JOINED */
    bool counts_own_lease; /* FACT_PROCESS: it ignores the duration in a record, as Camel does */
    int64_t lease_ns, renew_ns, retry_ns;
    int64_t age_ns, server_age_ns;
    int32_t rate_error_ppm;
    int64_t wall_error_ns; /* FACT_APPLIED: how far the wall clock of `who` was ahead at `sent`, or SIM_WALL_WAS_SET */
    struct record_version base;
    struct record_version version;
    const struct record *before; /* borrowed for the call */
    const struct record *after;
    const struct withdrawals *withdrawn;
    const char *identity;
    const char *note;
};

#endif
