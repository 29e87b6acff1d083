/* The messages between elector and keeper: all that the elector knows about the work comes from them. Each message is one packet of fixed
 * size on a SOCK_SEQPACKET pair.
 *
 * The elector's side of a term (cli/run/elector.c):
 *
 *   the election says          the elector sends                    the keeper answers as soon as it is true
 *   started_leading            START                                WORK_STARTED, or WORK_STOPPED with NOT_STARTED_*
 *   the same with --warm       TURN: CMD has run since a START       WORK_STARTED, or WORK_STOPPED with NOT_STARTED_LATE
 *                              without deadlines
 *   extended                   DEADLINE (START for the same term
 *                              after NOT_STARTED_LATE)              nothing
 *   stop_work by request       STOP, SUPERVISOR_STOP_REQUEST;       WORK_STOPPED, when the whole tree is gone
 *                              nothing after a STOP_ASKED
 *   stop_work after a loss     STOP, SUPERVISOR_STOP_LOSS           WORK_STOPPED, when the whole tree is gone
 *   the same with --on-outage=pause
 *                              PAUSE                                WORK_PAUSED, or WORK_STOPPED if the work cannot be frozen
 *   resumed                    RESUME                               nothing; WORK_PAUSED if it came too late
 *   must_kill                  MUST_KILL                            WORK_STOPPED, when the whole tree is gone
 *   closed                     DONE                                 nothing
 *
 *   the keeper sends by itself the elector
 *   STOP_ASKED                 closes the election. If there is work, the keeper has already sent the stop signal, and the elector
 *                              renews until WORK_STOPPED. Then it releases the lease and sends DONE
 *   CMD_EXITED                 keeps renewing: descendants of CMD still live, and the keeper stops them
 *   FILTERS_ENDED              records the success of a job
 *   WORK_OUT_OF_REACH          keeps renewing until WORK_STOPPED, also after the term has ended by an outage
 *   WORK_STOPPED, run_ends     closes the election, releases the lease and sends DONE
 *   WORK_STOPPED, !run_ends    steps down, releases the lease if it still holds it, and campaigns again; new work has a new term
 *
 * Term numbers only grow. The keeper ignores a message for a term that is not the running one. It never starts a term again whose work has
 * run, or that was stopped or killed. It sends exactly one WORK_STOPPED for each START. With --warm, it also answers a TURN that comes too
 * late by WORK_STOPPED with NOT_STARTED_LATE. CMD then still runs, and waits for another TURN, in this term of the election or in a later
 * one. */
#ifndef LEASEHOLD_SUPERVISOR_MESSAGE_H
#define LEASEHOLD_SUPERVISOR_MESSAGE_H

#include <stddef.h>
#include <stdint.h>

enum {
    SUPERVISOR_GROUP_MAX = 253,
    SUPERVISOR_IDENTITY_MAX = 253,
    SUPERVISOR_NAMESPACE_MAX = 253,
    SUPERVISOR_UID_MAX = 63,
    SUPERVISOR_SLOT_MAX = 7,
};

enum supervisor_message_kind {
    SUPERVISOR_MESSAGE_NONE = 0,
    /* elector to keeper */
    SUPERVISOR_START,    /* term, kill_at, stop_at, latest_start, start */
    SUPERVISOR_DEADLINE, /* term, kill_at, stop_at: sent after each renewal; if the socket is full, drop it: the next one replaces it */
    SUPERVISOR_STOP,     /* term, stop, kill_at, grace: stop signal now, SIGKILL after the grace period or at kill_at, whichever is first */
    SUPERVISOR_MUST_KILL, /* term: send SIGKILL now, without a grace period: another leader may already work */
    SUPERVISOR_DONE,      /* wait_status: the elector ends with this exit status, and sends no more messages */
    /* keeper to elector */
    SUPERVISOR_WORK_STARTED, /* term: the exec of CMD succeeded */
    SUPERVISOR_CMD_EXITED,   /* term, wait_status: CMD ended by itself, but descendants of it still live and are being stopped */
    SUPERVISOR_WORK_STOPPED, /* term, outcome, run_ends, wait_status: no process of the work is left */
    SUPERVISOR_STOP_ASKED,   /* the user asked `run` to end (TERM, INT) */
    /* For --on-outage=pause. PAUSE and RESUME are sent to the keeper, WORK_PAUSED is its answer. */
    SUPERVISOR_PAUSE,  /* term: the lease could not be renewed in time: freeze the work. If that fails, it is stopped as after a loss */
    SUPERVISOR_RESUME, /* term, kill_at, stop_at: the lease is renewed, let the frozen work continue */
    SUPERVISOR_WORK_PAUSED, /* term: no process of the work runs until RESUME. Sent again if RESUME came too late */
    /* For --warm, to the keeper. */
    SUPERVISOR_TURN, /* term, kill_at, stop_at, latest_start, start: CMD runs already; let it begin the leader's work */
    /* To the elector. */
    SUPERVISOR_WORK_OUT_OF_REACH, /* term: the kernel refuses signals for a process of the work, and nothing else can kill it */
    SUPERVISOR_WORK_PREPARED,     /* term: with --warm, CMD has announced that it waits for its turn */
    SUPERVISOR_TURN_READ,         /* term: with --warm, CMD has read its turn */
    /* For a CMD that is starting, see keeper_starting.c. */
    SUPERVISOR_SIGNAL_WITHHELD, /* to the elector. term: CMD has not got its stop signal, so a probe can still show that it has started */
    SUPERVISOR_HAS_STARTED,     /* to the keeper. term: a probe has shown that */
    /* For --once-every, to the elector. */
    SUPERVISOR_FILTERS_ENDED, /* term: the job has exited with 0, and only stray processes are left of it */
    SUPERVISOR_MESSAGE_KINDS
};

enum supervisor_stop {
    SUPERVISOR_STOP_LOSS = 0, /* the term is over; the grace period is --stop-timeout, until a DEADLINE makes it --drain-timeout */
    SUPERVISOR_STOP_REQUEST,  /* resign, transfer, close: the lease is kept until work has stopped; the grace period is --drain-timeout */
    SUPERVISOR_STOPS
};

/* Why work is stopped or killed. Only for the log; log_event.c has the words. The elector sends the reasons up to PROBE_FAILED, with STOP
 * and MUST_KILL. */
enum supervisor_reason {
    SUPERVISOR_REASON_NONE = 0,
    SUPERVISOR_REASON_RENEW_DEADLINE, /* the lease could not be renewed in time */
    SUPERVISOR_REASON_LOST,           /* the lock was taken over, changed or deleted */
    SUPERVISOR_REASON_RESIGNED,       /* a handover */
    SUPERVISOR_REASON_CLOSED,         /* the user asked `run` to end */
    SUPERVISOR_REASON_CHECK_FAILED,   /* --check has failed too often */
    SUPERVISOR_REASON_PROBE_FAILED,   /* so has --startup-probe or --liveness-probe */
    /* set by the keeper itself */
    SUPERVISOR_REASON_CLOSED_AGAIN, /* the user asked a second time */
    SUPERVISOR_REASON_OVERTIME,     /* the grace period after the stop signal is over */
    SUPERVISOR_REASON_EXPIRED,      /* kill_at is near */
    SUPERVISOR_REASON_FAILURE,      /* the elector or the reaper has ended */
    SUPERVISOR_REASON_LEFT_BEHIND,  /* CMD has ended, but processes that it left behind still live after the grace period */
    SUPERVISOR_REASON_PAUSE_LIMIT,  /* the API server has not answered within --pause-limit */
    SUPERVISOR_REASONS
};

enum supervisor_outcome : uint8_t {
    SUPERVISOR_OUTCOME_NONE = 0,
    SUPERVISOR_ENDED,               /* CMD ended by itself; run_ends is set */
    SUPERVISOR_STOPPED,             /* stopped after a STOP, or because the user asked */
    SUPERVISOR_KILLED,              /* killed after a MUST_KILL, after the grace period, or by a second TERM */
    SUPERVISOR_OVERDUE,             /* stop_at or kill_at came without a message from the elector: the keeper stopped or killed the work */
    SUPERVISOR_NOT_STARTED_LATE,    /* not executed: latest_start had passed. Renew, then send START for the same term again */
    SUPERVISOR_NOT_STARTED_STALE,   /* not executed: the term is old, other work is running, or the run is ending */
    SUPERVISOR_NOT_STARTED_ERROR,   /* not executed: fork, exec or the kernel timer failed; run_ends is set */
    SUPERVISOR_NOT_STARTED_CLEANED, /* not executed: the first cleanup ran instead. Send START for the same term again */
    SUPERVISOR_OUTCOMES
};

/* The values of LEASEHOLD_GROUP, _IDENTITY, _NAMESPACE, _FENCING_TOKEN, _LOCK_UID and _SLOT in CMD's environment. NUL-terminated. */
struct supervisor_start {
    uint64_t fencing_token;
    char group[SUPERVISOR_GROUP_MAX + 1];
    char identity[SUPERVISOR_IDENTITY_MAX + 1];
    char namespace_name[SUPERVISOR_NAMESPACE_MAX + 1];
    char lock_uid[SUPERVISOR_UID_MAX + 1];
    char slot[SUPERVISOR_SLOT_MAX + 1]; /* "": the program gets no such variable */
};

/* kill_at of a program that prepares itself on standby. About a hundred years after the start of the machine. */
#define SUPERVISOR_NO_DEADLINE_NS (INT64_MAX / 4)

/* Times are absolute, in nanoseconds of CLOCK_BOOTTIME. Durations are in nanoseconds. Unused fields are 0. */
struct supervisor_message {
    uint32_t kind;                 /* enum supervisor_message_kind */
    uint32_t stop;                 /* enum supervisor_stop, with STOP */
    uint32_t outcome;              /* enum supervisor_outcome, with WORK_STOPPED */
    int32_t wait_status;           /* of CMD, as from waitpid(2); 0 if nothing was executed */
    uint64_t term;                 /* number of the term in the election, from 1 */
    int64_t kill_at_boot_ns;       /* work is dead at this time (safety rule "dead before expiry" in docs/internals/design.md) */
    int64_t stop_at_boot_ns;       /* work is asked to stop at this time, even without a STOP (rule "dead before expiry"); 0: none */
    int64_t latest_start_boot_ns;  /* no exec after this time: less than half of the renew deadline would be left; 0: no such limit */
    int64_t grace_ns;              /* with STOP: the grace period; 0: the option for this kind of stop */
    uint32_t run_ends;             /* with WORK_STOPPED: 1 if the keeper will start no more work */
    uint32_t is_unfinished;        /* 1 if status 0 is no success of a job: with CMD_EXITED not yet, with WORK_STOPPED for good */
    uint32_t reason;               /* enum supervisor_reason, with STOP and MUST_KILL */
    uint32_t has_stood_by;         /* with START and TURN: 1 if this candidate has seen other candidates lead in its place */
    struct supervisor_start start; /* with START */
};

/* Returns what a shell makes of a status of waitpid(2): the exit status, or 128 and the number of the signal. */
int supervisor_exit_code(int wait_status);
bool supervisor_ended_by_term(int wait_status);

/* Sends one packet without blocking. Elector, keeper and reaper exchange all their packets by these two functions.
 *
 * Returns 0, or a negative errno: -EAGAIN if the socket is full, -EPIPE or -ECONNRESET if the other side is gone. */
int packet_send(int fd, const void *packet, size_t size);

/* Receives one packet without blocking. Returns 1, or 0 if there is none, or a negative errno: -EPIPE if the other side is gone, -EPROTO if
 * the packet has another size. */
int packet_receive(int fd, void *packet, size_t size);

/* Sends one message, see packet_send(). */
int supervisor_send(int fd, const struct supervisor_message *message);

/* Receives one message without blocking. Poll `fd` for POLLIN to wait for one.
 *
 * Returns 1 and fills *message, or 0 if there is none, or a negative errno: -EPIPE if the other side is gone, -EPROTO if the packet is not
 * a valid message (wrong size or kind, or a string without its NUL). *message is changed only if 1 is returned. */
int supervisor_receive(int fd, struct supervisor_message *message);

#endif
