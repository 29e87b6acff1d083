/* The supervisor of `leasehold run`: a small tree of processes in which CMD runs only while its lease is valid, even if one of the
 * processes is killed or stopped (docs/internals/supervisor.md).
 *
 *   reaper, the caller of supervisor_run(): forwards signals, reaps orphans, restarts keeper and elector; may be PID 1
 *   |- keeper: locked in memory, no network; holds kill_at; starts, stops and reaps CMD; adopts all orphans below CMD (subreaper)
 *   |  `- CMD, in its own process group
 *   `- elector: runs the caller's function, which uses the network and exchanges messages with the keeper (message.h)
 *
 * Not here: the election, the settings, and the options of the command line. */
#ifndef LEASEHOLD_SUPERVISOR_SUPERVISOR_H
#define LEASEHOLD_SUPERVISOR_SUPERVISOR_H

#include <stddef.h>
#include <stdint.h>

#include "base/time.h"
#include "supervisor/message.h"
#include "supervisor/log_event.h"
#include "supervisor/user.h"

/* Exit codes of `run`. Otherwise it exits with CMD's own code, or with 128+n if signal n ended CMD. */
enum {
    SUPERVISOR_EXIT_STANDBY = 0,   /* asked to stop while no work was running */
    SUPERVISOR_EXIT_LOST = 75,     /* with --once: leadership was lost (EX_TEMPFAIL) */
    SUPERVISOR_EXIT_FAILURE = 125, /* Leasehold itself failed */
    SUPERVISOR_EXIT_NOT_EXECUTABLE = 126,
    SUPERVISOR_EXIT_NOT_FOUND = 127,
};

/* Bytes of the variables that a program of --warm finds behind LEASEHOLD_TURN_VARIABLES_FD when its term begins. */
enum { TURN_VARIABLES_MAX = 4096 };

/* How long before kill_at the work is killed, see docs/internals/supervisor.md#backstops. */
constexpr int64_t SUPERVISOR_KILL_LEAD_NS = 150 * NS_PER_MS;      /* by the keeper, which kills the whole tree */
constexpr int64_t SUPERVISOR_KILL_TIMER_LEAD_NS = 75 * NS_PER_MS; /* by the kernel, which kills the keeper, and CMD with it */

/* With --on-outage=pause: the longest time to freeze the work. */
constexpr int64_t SUPERVISOR_FREEZE_MAX_NS = 500 * NS_PER_MS;
/* Freezing can use up the keeper's share of a CPU limit, so that only the kill timer ends the work. With this advance of kill_at, that
 * happens no later than the keeper would kill work that it does not freeze. */
constexpr int64_t SUPERVISOR_FREEZE_ADVANCE_NS = SUPERVISOR_KILL_LEAD_NS - SUPERVISOR_KILL_TIMER_LEAD_NS;
/* So long before kill_at the keeper begins to freeze the work. If that fails, it can still kill it in time. */
constexpr int64_t SUPERVISOR_FREEZE_LEAD_NS = SUPERVISOR_FREEZE_ADVANCE_NS + SUPERVISOR_KILL_LEAD_NS + SUPERVISOR_FREEZE_MAX_NS;

/* From the end of the preStop hook to the stop signal. A signal that the hook has sent to the reaper must reach CMD first. */
constexpr int64_t SUPERVISOR_HOOK_GAP_NS = 50 * NS_PER_MS;
/* The time to stop for a failed worker whose hook has used up the grace period. The kubelet gives the same. */
constexpr int64_t SUPERVISOR_AFTER_HOOK_NS = 2 * NS_PER_S;

struct supervisor_options {
    char *const *argv;          /* CMD and its arguments, then NULL; borrowed for the whole run */
    const char *path;           /* path of CMD from supervisor_check_command(); borrowed for the whole run */
    const struct user *as;      /* --run-as: the user of CMD; NULL: that of the reaper; borrowed for the whole run */
    int stop_signal;            /* --stop-signal */
    bool has_chosen_signal;     /* otherwise CMD gets image_signal instead of stop_signal, if it listens for that */
    int image_signal;           /* the STOPSIGNAL of the container's image; 0: not known */
    bool group;                 /* --signal-group: send stop_signal and forwarded signals to CMD's whole process group */
    bool in_application;        /* --in-application: signals to the reaper are meant for CMD as PID 1 of its container */
    bool in_container;          /* the terminal is one that users attach to, so input that a standby has got there is discarded */
    bool once;                  /* --once: end with SUPERVISOR_EXIT_LOST after the first loss of leadership */
    int64_t interval_ns;        /* with `once`: the next run of the job is due so long after supervisor_run() has begun; 0: none is */
    bool allow_new_privs;       /* CMD may gain privileges by exec; we may then lack the right to kill it */
    bool use_cgroup;            /* put CMD into its own cgroup v2 leaf if possible, so that the whole tree can be killed at once */
    int64_t stop_timeout_ns;    /* --stop-timeout: time to stop after a loss, and for a job's processes; at most until kill_at */
    int64_t outage_timeout_ns;  /* if longer, it replaces that when no renewal comes; at most until kill_at */
    int64_t drain_timeout_ns;   /* --drain-timeout: time to stop after TERM or INT, and after SUPERVISOR_STOP_REQUEST */
    int64_t start_limit_ns;     /* CMD counts as starting for so long, or until SUPERVISOR_HAS_STARTED; 0: never */
    bool warm;                  /* --warm: CMD learns by a pipe when its term begins, see SUPERVISOR_TURN */
    bool pause;                 /* --on-outage=pause: freeze the work when the lease cannot be renewed, instead of stopping it */
    int64_t pause_limit_ns;     /* --pause-limit: work that was frozen for this long is killed */
    int64_t release_timeout_ns; /* when the run ends: how long the elector may take to release the lease and return */
    int64_t record_timeout_ns;  /* and so much longer to record the result of a job, unless the run is asked to end */
    bool cleans_as_leader;      /* the first cleanup waits for START: until then, another run may work on this machine */
    char *const *cleanup;       /* --cleanup: a program and its arguments, then NULL; it runs after the work. NULL: none */
    int64_t cleanup_timeout_ns; /* --cleanup-timeout. kill_at must leave so much time before the lease expires */
    char *const *hook;          /* the preStop hook: a program and its arguments, then NULL. It precedes the stop signal */
    int64_t after_hook_ns;      /* so long before kill_at, CMD gets the stop signal although the hook still runs, */
    int64_t hook_share_ns;      /* unless the hook has had less than this, and less than half of the time until kill_at */
    char *hook_variable;        /* NAME=VALUE, which only the hook gets */
    int64_t restart_pause_ns;   /* pause before keeper and elector are restarted; doubles with each restart, up to 16 times this */
    /* Returns a descriptor for keeper, elector and CMD to inherit, or -1 for none. The reaper calls this function with `user` of
     * supervisor_run() each time before it starts keeper and elector, and then closes its own copy. So the file stays open until the last
     * process that has inherited it ends. May be NULL. */
    int (*hold)(void *user);
    /* Logs one line without a newline. Called in the reaper, and in the elector's process before the elector's function. NULL: write to
     * stderr after "leasehold run: ". */
    void (*log)(void *log_user, const char *line);
    /* Reports what happens to the work. Called in the reaper only. May be NULL. */
    void (*log_event)(void *log_user, const struct log_event *log_event);
    void *log_user;
};

/* Stop signal TERM; 4 s to stop, 25 s to drain, 5 s to release; restart pause 1 s; a cgroup if possible. Set argv and path yourself. */
struct supervisor_options supervisor_options_default(void);

/* Returns the least time to stop after a loss, or after the end of the elector. No lease limits a program that has never had its turn, so
 * if the user has asked the run to end, it keeps the drain timeout. */
int64_t supervisor_stop_grace_ns(const struct supervisor_options *options, bool is_asked, bool awaits_turn);

/* Returns the exit code of a run that is asked to end before CMD has begun. A scheduled job has then not done its work. */
static inline int supervisor_exit_code_without_work(const struct supervisor_options *options)
{
    return options->interval_ns != 0 ? SUPERVISOR_EXIT_LOST : SUPERVISOR_EXIT_STANDBY;
}

/* The elector. It is called in its own process, where only the watchdog thread of the supervisor runs beside it. stdin and stdout are
 * /dev/null, SIGPIPE is ignored, and the signals that the reaper handles have no effect: all orders arrive on `keeper_fd`, as messages of
 * message.h. `keeper_fd` is non-blocking and close-on-exec. Open connections and start threads in this function, never before
 * supervisor_run().
 *
 * If `keeper_fd` returns -EPIPE, the keeper is gone and the watchdog is killing the work. Return at once, and do *not* release the lease.
 *
 * Its last message is SUPERVISOR_DONE with an exit status (0..255). The status is used only if the message comes unasked, that is before
 * STOP_ASKED and before a WORK_STOPPED with run_ends. The supervisor then stops the work, and `run` exits with this status. After a
 * failure, log the reason and send SUPERVISOR_EXIT_FAILURE. After the message, the function has a moment to free what it has used. If it
 * returns without the message, or a signal kills the elector, the supervisor stops the work and starts a new elector. */
typedef void supervisor_elector_fn(void *user, int keeper_fd);

/* Finds CMD in the same way as execvp(3). Call it before the election starts.
 *
 * Returns 0 and writes the path to path[0..path_size). If CMD cannot be run, returns SUPERVISOR_EXIT_NOT_FOUND or
 * SUPERVISOR_EXIT_NOT_EXECUTABLE, and writes the reason to `why` (cut to why_size). */
int supervisor_check_command(const char *command, char *path, size_t path_size, char *why, size_t why_size);

/* Runs CMD whenever this candidate leads, until the run ends. Returns the exit code of `run`, and logs failures.
 *
 * Call it from a process with one thread. CMD inherits the signal mask and dispositions of this moment, so call it before SIGPIPE is
 * ignored. CMD also inherits every descriptor that is not close-on-exec. Children that the caller already has are left alone.
 *
 * On return all processes of the tree are gone. Signal mask, dispositions, subreaper setting and terminal are restored. */
int supervisor_run(const struct supervisor_options *options, supervisor_elector_fn *elector, void *user);

#endif
