/* The state of the keeper, shared by its files: keeper.c detects events, keeper_orders.c carries out the orders that keeper_states.c
 * gives, keeper_starting.c decides whether a signal is withheld, keeper_hook.c holds the hook's signals, keeper_job.c decides
 * whether a stop interrupts a job, and keeper_background.c follows a job's background processes.
 *
 * Other files use only keeper_main() of shared.h. */
#ifndef LEASEHOLD_SUPERVISOR_KEEPER_H
#define LEASEHOLD_SUPERVISOR_KEEPER_H

#include <time.h>

#include "base/time.h"
#include "supervisor/shared.h"
#include "supervisor/freeze.h"
#include "supervisor/leftovers.h"
#include "supervisor/sweep.h"
#include "supervisor/keeper_states.h"
#include "supervisor/tether.h"

/* After a sweep the keeper rests so many times as long as the sweep took, but not longer than the limit. The killed processes need the
 * processor to end. */
#define KEEPER_REST_SHARE 3
constexpr int64_t KEEPER_REST_MAX_NS = 150 * NS_PER_MS;

/* How long after a sweep of the whole tree the kernel's timer ends a keeper that does not begin another one. */
constexpr int64_t KEEPER_SWEPT_LEAD_NS = 500 * NS_PER_MS;

/* So long after kill_at, the kernel's timer ends a keeper that still waits for killed processes. The reaper then does the same, and logs
 * it. */
constexpr int64_t KEEPER_SWEEPS_MAX_NS = 10 * NS_PER_S;

/* How long after the end of --pause-limit the kernel's timer kills a keeper that has not killed the work. Frozen work does no harm. */
constexpr int64_t KEEPER_PAUSE_LEAD_NS = 5 * NS_PER_S;

/* So long the keeper holds a signal of the preStop hook, and so many at most. See keeper_hook.c. */
constexpr int64_t KEEPER_HOLD_NS = 100 * NS_PER_MS;
enum { KEEPER_HELD_MAX = 8 };

/* So long after a job's exit, a process that it has just forked may still become a filter. */
#define KEEPER_FILTER_BEGINS_NS NS_PER_S

/* A candidate that has not led after this time counts as a standby even if it has seen no leader, as in an outage. */
constexpr int64_t KEEPER_FIRST_START_NS = 10 * NS_PER_S;

/* A process that the keeper has forked. It counts until all its descendants are gone, too. */
struct keeper_child {
    pid_t pid;   /* also of its process group; 0: none */
    bool alive;  /* the process itself is not reaped yet */
    int exec_fd; /* see struct spawned; -1: the result of the exec was read */
    int turn_fd; /* see struct spawned; -1: none */
};

#define KEEPER_NO_CHILD ((struct keeper_child){ .exec_fd = -1, .turn_fd = -1 })

/* What the keeper knows of one term. The start of CMD replaces all of it. It outlasts the work: the command of --cleanup gets the same
 * environment, and the last term decides the exit code. */
struct keeper_term {
    uint64_t number;
    struct supervisor_start start; /* what CMD gets in its environment */

    /* The start. */
    int64_t latest_exec; /* CMD is not executed after this time */
    bool executed;
    int start_error;      /* errno of a failed start */
    int64_t starts_until; /* until then CMD counts as starting; 0 once a probe has shown that it has started */

    enum supervisor_reason unreported_stop; /* of a stop that came before `executed`; NONE: there was none */

    /* With --warm. A turn does not wait for the announcement, so both can be awaited at once. */
    struct supervisor_message turn; /* a TURN that came while CMD was starting */
    bool awaits_announcement;       /* WORK_PREPARED is still to be sent */
    bool awaits_read;               /* TURN_READ is still to be sent */

    /* The work. */
    int64_t stop_at;           /* INT64_MAX: none */
    int64_t try_at;            /* when to try whether the work can be frozen; INT64_MAX: not, or it was tried */
    int64_t paused_at;         /* when the work was frozen; 0: it is not */
    bool has_reported_refusal; /* the warning that a process of the work cannot be signalled was logged */

    /* The end. */
    bool lost;                     /* the work ends because the lease was lost */
    bool is_cut_off;               /* a job was stopped before its end, so its status 0 is no success */
    enum supervisor_reason reason; /* from the elector's newest STOP or MUST_KILL */
    struct stop_facts stop;
    bool withholds_signal; /* the stop signal is due, but the hook runs, or it would only kill a CMD that is starting */
    int64_t signalled_at;  /* when CMD got the stop signal; 0: not yet */
    unsigned looks;        /* at the leftovers that wait */
    bool is_hurried;       /* a reason to stop has come while a job's background processes finish */
    bool has_only_strays;  /* FILTERS_ENDED was sent */
    int wait_status;       /* of CMD, as from waitpid(2) */
    enum supervisor_outcome outcome;

    /* Signals of the preStop hook that CMD has not got yet. */
    int held[KEEPER_HELD_MAX];
    size_t held_count;
    int64_t held_until;
};

struct keeper {
    /* Set up once. */
    const struct shared *shared;
    const struct supervisor_options *options;
    struct spawn_environment environment;
    struct supervisor_options cleanup_options; /* the same options, but with the command of --cleanup as CMD */
    struct spawn_environment cleanup_environment;
    struct supervisor_options hook_options; /* the same for the preStop hook */
    struct spawn_environment hook_environment;
    int proc_fd;
    int control_fd;
    int signal_fd;
    int alarm_fd;
    timer_t kill_timer;
    bool may_lose_reach; /* CMD can change to a user whose processes kill(2) does not reach */

    /* The run. */
    enum keeper_state state;
    enum keeper_ending ending;
    bool asked;    /* the user asked `run` to end (TERM or INT) */
    bool pod_ends; /* the kubelet has run a stand-in, and not the hook itself */
    bool parent_lost;
    bool starts_outside; /* CMD starts outside of its cgroup, since this kernel kills what starts inside */

    /* The elector. */
    int link_fd; /* -1: the elector is gone */
    int elector_pidfd;
    bool elector_done;
    int elector_status;
    const struct supervisor_message *incoming; /* the START that is handled now, for KEEPER_FORK and KEEPER_REFUSE */

    struct keeper_term term; /* whose work runs, or ran last */
    uint64_t spent_term;     /* START is refused for this term and all before: their work has run, or was stopped */

    /* At most one of these exists. */
    struct keeper_child cmd;
    struct keeper_child cleanup; /* the command of --cleanup */

    /* The preStop hook runs beside CMD, and counts as a part of the work. */
    struct keeper_child hook;
    struct tether hook_tether;

    /* The means to end the current child and its descendants in time. */
    int64_t kill_at;
    int64_t grace_at; /* end of the time to pause, to clean up or to release; INT64_MAX: none */
    struct leftovers leftovers;
    struct sweep sweep;
    int64_t sweep_at;     /* next sweep; INT64_MAX: none */
    int64_t rest_until;   /* no sweep before */
    struct tether tether; /* of the child's process group */
    struct freezer freezer;
};

/* Returns the command of --cleanup while that exists, otherwise CMD. If neither exists, the pid is 0. */
struct keeper_child *keeper_current_child(struct keeper *k);

/* Looks up the event in the table, changes the state, and carries out the orders. */
void keeper_step(struct keeper *k, enum keeper_event event);

/* Call this just before the work of a START or TURN begins. Discards what was typed into the terminal of a standby in a container. */
void keeper_discard_typed_input(const struct keeper *k, const struct supervisor_message *m);

/* Writes the line by which CMD learns that its term begins. Returns false with errno if CMD has closed its end. */
bool keeper_give_turn(struct keeper *k);

/* No process is left below the keeper: the work has ended, or the command of --cleanup. */
void keeper_tree_gone(struct keeper *k);

/* Kills the process group of the preStop hook, if there is one. */
void keeper_kill_hook(struct keeper *k);

/* Call the first before the hook starts, the second for each of its signals, and the third once for each signal that was held. */
void keeper_hook_forget_signals(void);
void keeper_hook_hold_signal(struct keeper *k, int signal, int64_t now);
bool keeper_hook_signal_is_due(const struct keeper *k, int signal, int64_t now);

/* Sends CMD the held signals of the hook. Call it at held_until, or before CMD gets the stop signal. */
void keeper_pass_held_signals(struct keeper *k, int64_t now);

/* Sends a message to the elector. `outcome` is given only with WORK_STOPPED. */
void keeper_send(struct keeper *k, enum supervisor_message_kind kind, uint64_t term, enum supervisor_outcome outcome);

/* Starts CMD again, outside of its cgroup: the kernel has killed the process that was to execute it before its first instruction. */
void keeper_start_outside(struct keeper *k);

/* Sends SIGKILL to the whole tree, and sets sweep_at. The loop calls this again then, or after a SIGCHLD, until the tree is gone. */
void keeper_sweep(struct keeper *k, int64_t now);

/* Freezes the work for a moment. If that is not possible, stops it: it would have too little time to stop at the end of the term. */
void keeper_try_pause(struct keeper *k);

/* Sets the time at which the kernel's timer kills the keeper, and the watchdog kills the work. Returns 0, or -1 with errno. */
int keeper_arm_kill_timer(const struct keeper *k, int64_t boot_ns);

/* Sets the kernel's timer for frozen work: it ends the keeper only if the keeper does not end the pause, because it is stopped. */
void keeper_limit_pause(struct keeper *k);

/* Sends the reaper a line for the log about CMD. */
void keeper_report(const struct keeper *k, enum log_event_kind kind, enum supervisor_reason reason);

/* Sends a signal to CMD, or with --signal-group to its process group. */
void keeper_signal_cmd(struct keeper *k, int signal);

/* The same for a signal that asks CMD to stop. */
void keeper_send_stop_signal(struct keeper *k, int signal);

/* Returns the stop signal that CMD would get now. */
int keeper_stop_signal(const struct keeper *k);

/* True if CMD is starting, and would only die of the signal. False unless the stop is planned. */
bool keeper_signal_cuts_start(const struct keeper *k, int signal, int64_t now);

/* Sends a stop signal that was withheld, if it need wait no longer. */
void keeper_follow_withheld_signal(struct keeper *k, int64_t now);

/* Call this after each step that has added a cause to the stop. */
void keeper_background_on_cause(struct keeper *k, enum stop_cause cause);

/* Notes when only daemons are left of a job. No event shows that a process has become one, so call this in each turn of the loop. */
void keeper_background_look(struct keeper *k);

/* Call this at the end of the time to finish, before the stop signal is sent. */
void keeper_background_log_cut(struct keeper *k, int64_t now);

/* These note and log the early cut of a job's filter. Call them after each round of signals for the leftovers, before the work is killed,
 * and when a leftover was reaped. */
void keeper_background_on_signals(struct keeper *k);
void keeper_background_on_kill(struct keeper *k);
void keeper_background_on_reaped(struct keeper *k, pid_t pid, int status);

/* Returns true, once a term, when a scheduled job has exited with 0, and only stray processes are left of it. */
bool keeper_background_take_end_of_filters(struct keeper *k);

/* Call this before CMD gets its stop signal. Many jobs give up at the signal, and exit with 0. Only a job that ignores it has surely run to
 * its end. */
void keeper_job_on_stop_signal(struct keeper *k, int signal);

/* Call this when CMD was reaped. At a shutdown, a job can get TERM and give up before the reaper has passed on its own TERM. */
void keeper_job_on_exit(struct keeper *k);

/* Call this before the work is stopped or killed. If the lease is lost, a job then counts as cut off whatever its status, unless it has
 * exited, and only stray processes are left of it. */
void keeper_job_on_cut(struct keeper *k);

/* True if the keeper itself was sent TERM, as all processes are at a shutdown. It blocks that signal. */
bool keeper_job_sees_shutdown(const struct keeper *k);

/* Notes and logs the result of a signal for the leftovers. */
void keeper_report_leftovers(struct keeper *k, bool has_reached);

/* Finds out whether the work can still be signalled, and reports it if not. */
void keeper_check_reach(struct keeper *k);

/* Returns the times of the present stop. They count while keeper_states_is_stopping(). */
static inline struct stop_times keeper_stop_times(const struct keeper *k)
{
    return stop_times_of(k->options, &k->term.stop, k->kill_at);
}

#endif
