/* A keeper and its worker in virtual time. The decisions are those of the real keeper_cell(), and the times those of stop_times_of(). This
 * file simulates the processes, and follows src/supervisor/keeper.c in turning messages and times into events and facts. */
#ifndef LEASEHOLD_TESTS_UNIT_RUN_FAKE_KEEPER_H
#define LEASEHOLD_TESTS_UNIT_RUN_FAKE_KEEPER_H

#include "supervisor/keeper_states.h"
#include "supervisor/supervisor.h"

/* How CMD behaves. A test may change it at any time. All zero: it starts and stops at once, and is healthy. */
struct program {
    int exec_ms;        /* from the fork to the exec */
    int load_ms;        /* with --warm: from the exec until it waits for its turn */
    int ready_ms;       /* from the beginning of its work until it passes the startup and readiness probes */
    int stop_ms;        /* from the stop signal to its end */
    int descendants_ms; /* so long its descendants outlive it, unless they are killed */
    int cleanup_ms;     /* of the command of --cleanup */
    int hook_ms;        /* of the preStop hook */
    bool hook_ends_it;  /* it exits when the hook ends */
    bool exits;         /* by itself, with `status`, when it has worked for `work_ms` */
    int work_ms, status;
    bool is_never_ready, fails_readiness, fails_liveness, fails_check;
    bool is_silent;    /* with --warm: it does not announce that it is prepared */
    bool ignores_turn; /* with --warm: it does not read its turn */
    bool ignores_stop_signal;
    bool leaves_strays; /* its descendants are no filters */
    bool cannot_freeze;
    bool is_out_of_reach; /* signals have no effect as long as this is set */
};

enum { MAILBOX_MAX = 64 };

struct mailbox {
    struct supervisor_message messages[MAILBOX_MAX];
    int first, count;
};

/* The processes of CMD, or of the command of --cleanup. */
struct fake_process {
    bool exists;      /* the keeper has not reaped all of them */
    bool is_alive;    /* one of them has not ended */
    bool is_executed; /* or it is only forked */
    bool is_frozen;
    int64_t exec_ns;         /* when the exec succeeds */
    int64_t exit_ns, end_ns; /* when CMD ends, and when the last descendant does; INT64_MAX: not known yet */
    int wait_status;
};

/* The fields of the last two parts have the meaning that they have in struct keeper. */
struct fake_keeper {
    const struct supervisor_options *options;
    const struct program *program;
    bool has_cleanup, has_hook;
    struct mailbox in, out;
    int64_t opened_ns, now_ns;

    struct fake_process process;
    int64_t works_since_ns, hook_ends_ns;
    int starts;      /* how often work has begun */
    int cleanups;    /* how often the command of --cleanup has begun */
    int hooks;       /* how often the preStop hook has begun */
    int signals;     /* how often CMD has got the stop signal */
    bool had_turn;   /* this CMD is the leader's, and not one that prepares itself */
    bool was_frozen; /* it has ended in a pause, so that its lease may be over */
    bool has_announced, has_read_turn;
    bool is_survivor, has_reported_exit, has_only_strays;
    bool is_cut_off;       /* as in struct keeper_term */
    int64_t kill_timer_ns; /* when the kernel kills the keeper; INT64_MAX: never */

    enum keeper_state state;
    enum keeper_ending ending;
    enum supervisor_outcome outcome;
    enum supervisor_reason reason;
    struct supervisor_start start;
    struct supervisor_message turn;
    uint64_t term, spent_term;
    int64_t latest_exec, kill_at, stop_at, try_at, grace_at;
    struct stop_facts stop;

    bool executed, cleans, lost, asked, pod_ends, has_result, has_reported_refusal, elector_done;
    int wait_status, elector_status;
};

void mailbox_put(struct mailbox *box, const struct supervisor_message *m);
bool mailbox_take(struct mailbox *box, struct supervisor_message *ret);

/* Borrows `options` and `program`. */
void fake_keeper_open(struct fake_keeper *k, const struct supervisor_options *options, bool has_cleanup, const struct program *program);

/* Moves the time. The processes go on even if the keeper gets no turn. */
void fake_keeper_advance(struct fake_keeper *k, int64_t now_ns);

/* Reads the messages, and handles all that is due. */
void fake_keeper_turn(struct fake_keeper *k);

/* The user sends TERM. */
void fake_keeper_ask(struct fake_keeper *k);

/* The kubelet runs the stand-in for the preStop hook. */
void fake_keeper_announce_end(struct fake_keeper *k);

/* True while CMD or a descendant does the leader's work. */
bool fake_keeper_works(const struct fake_keeper *k);

/* The same, but with --warm only when CMD has read its turn. */
bool fake_keeper_serves(const struct fake_keeper *k);

/* True while the lease must be held: also for the command of --cleanup. */
bool fake_keeper_needs_lease(const struct fake_keeper *k);

/* The exit code of `run`, in state KEEPER_FINISHED. */
int fake_keeper_exit_code(const struct fake_keeper *k);

#endif
