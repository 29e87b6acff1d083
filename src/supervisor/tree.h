/* Finds the descendants of a process in /proc and sends them signals.
 *
 * A signal never hits another process that has reused a PID. A child of the calling process keeps its PID until the caller reaps it. Each
 * other process is signalled through its directory /proc/PID, which pidfd_send_signal(2) accepts as a pidfd, after its start time was read
 * again through the same directory.
 *
 * Not here: when which signal is sent (keeper_states.h, keeper.c). */
#ifndef LEASEHOLD_SUPERVISOR_TREE_H
#define LEASEHOLD_SUPERVISOR_TREE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

enum {
    /* Processes in one scan. Beyond that only direct children of the root are signalled, and the caller has to repeat the call. */
    TREE_PROCESSES_MAX = 32768,
    TREE_QUICK_MAX = 1024, /* processes that one quick search can find */
    TREE_SPARED_MAX = 64,  /* processes that are left alone, with all their descendants */
};

struct tree_process {
    pid_t pid;
    pid_t parent;
    pid_t group;
    uint64_t start; /* clock ticks since boot; distinguishes processes that had the same PID */
    bool alive;     /* false for a zombie of which no thread runs */
};

struct tree_spared {
    size_t count;
    pid_t pid[TREE_SPARED_MAX];
};

/* Opens /proc for the functions below. Returns the descriptor (close-on-exec), or -1 with errno; ENOTSUP if this /proc belongs to another
 * PID namespace. Open it again after fork(2): two processes must not share the offset of one descriptor. */
int tree_open(void);

/* Locks in memory the table for a scan of up to 4,096 processes. A larger scan uses pages that are not locked. Call it after tree_open().
 * Returns 0, or -1 with errno. */
int tree_lock(void);

/* From now on, long searches call `pulse` again and again, at least once for 64 processes. NULL: they no longer do. */
void tree_set_pulse(void (*pulse)(void *user), void *user);

/* Sends `signal` (0: none) to every living descendant of `root`. `root` itself is not signalled, nor are the spared processes and their
 * descendants. Returns the number of living descendants found, or -1 with errno if /proc could not be read. If a process may have been
 * missed, because there was no descriptor or memory to read it, it counts as one more. One thread at a time. */
int tree_signal(int proc_fd, pid_t root, const struct tree_spared *spared, int signal);

/* Like tree_signal(), but uses the kernel's lists of children. This is faster, because it reads only the tree and not all processes of the
 * machine. It can miss processes: children that a thread other than the first has forked, and those whose parent changes meanwhile. So call
 * it first, and tree_signal() after it.
 *
 * Returns the number of processes signalled, or -1 if the kernel has no such lists (CONFIG_PROC_CHILDREN). */
int tree_signal_quick(int proc_fd, pid_t root, const struct tree_spared *spared, int signal);

/* Sends `signal` to a child of the caller that it has not reaped. */
void tree_signal_child(int proc_fd, pid_t child, int signal);

/* Completes a kill(2) of a process group, which skips members of other users without an error: sends `signal` to those members among the
 * descendants of `root`. */
void tree_signal_skipped(int proc_fd, pid_t root, pid_t group, int signal);

struct tree_refusal {
    pid_t pid; /* 0: none */
    int error; /* the errno value */
};

/* Returns a living process for which the kernel has refused a signal of the functions above since the last call. */
struct tree_refusal tree_take_refusal(void);

typedef void tree_visitor(void *user, const struct tree_process *process);

/* Calls `visit` for every descendant of `root`, also for those that have ended and were not reaped. `visit` must not call the functions
 * above. Returns the number of living descendants, or -1 with errno, also if a process may have been missed: ENOSPC if the machine has too
 * many processes for one scan, or EMFILE, ENFILE or ENOMEM if one could not be read. One thread at a time. */
int tree_visit(int proc_fd, pid_t root, tree_visitor *visit, void *user);

/* Signals a process that tree_visit() has found, but not another one that has reused its PID. A visitor may call this. */
void tree_signal_process(int proc_fd, const struct tree_process *found, int signal);

/* Like tree_visit(), but uses the kernel's lists of children, as tree_signal_quick() does. Each process is visited microseconds after it
 * was found, parents first. Its start time is 0, and `alive` is true even if it has ended. Returns the number of processes, or -1. */
int tree_visit_quick(int proc_fd, pid_t root, tree_visitor *visit, void *user);

/* Fills ret[0..max) with the thread ids of a process. Returns their number, which can be larger than `max`, or -1 with errno. 0: the
 * process has ended. */
int tree_threads(int proc_fd, pid_t pid, pid_t *ret, int max);

/* Returns the state of a thread as in proc_pid_stat(5): 'R' runs, 'S' sleeps, 'D' waits and cannot be interrupted, 'Z' has ended, … A
 * thread that is gone also has 'Z'. */
char tree_state(int proc_fd, pid_t thread);

/* Returns true if the thread has ended, even if other threads of its process still run. */
bool tree_has_ended(int proc_fd, pid_t thread);

/* Returns true if /proc hides the processes that the caller may not trace (hidepid). A child finds out whether it sees such a one. */
bool tree_may_hide(int proc_fd);

/* `spared` may be NULL. */
bool tree_is_spared(const struct tree_spared *spared, pid_t pid);

/* Fills *spared with the present children of `root`. Returns 0, or -1 with errno; ENOSPC if there are more than TREE_SPARED_MAX. */
int tree_children(int proc_fd, pid_t root, struct tree_spared *spared);

/* Parses the text of /proc/PID/stat, see proc(5). Returns 0, or -1 if the text is not valid. */
int tree_parse_stat(const char *text, struct tree_process *process);

#endif
