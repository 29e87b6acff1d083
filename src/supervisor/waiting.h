/* Which of the processes that CMD has left behind *wait* for their stop signal, because they are meant to end without one:
 * - A process below a program that listens for the signal. That program stops its own children, or lets them finish their tasks. A shell is
 *   no such program: it runs its trap only when its child has ended.
 * - A *filter*, such as `tee`: it reads a pipe of the worker, and would only die of the signal. It ends with its input, and so do its
 *   children, none of which may listen. The filter of a job that has exited may have a handler, as many programs for uploads do.
 *
 * Not here: the signals (leftovers.h), and when the waits end (stop_times.h). */
#ifndef LEASEHOLD_SUPERVISOR_WAITING_H
#define LEASEHOLD_SUPERVISOR_WAITING_H

#include "supervisor/tree.h"

enum { WAITING_PROCESSES_MAX = 1024 }; /* further processes do not wait */

struct waiting_process {
    struct tree_process process;
    bool stops_children; /* it stays set, since a program can ignore the signal once it has got it */
    bool listens;
    bool is_filter;
    bool handles_term; /* it is a job's filter, and would not die of TERM at once */
    bool is_found;     /* by the last survey */
    bool has_waited;   /* before the last survey */
    bool waits;        /* since then */
};

/* Begin with zeros. The caller sets the first three fields. */
struct waiting {
    bool children_wait;
    bool filters_wait;
    bool job_has_exited;

    bool only_filters; /* the last survey has found no process that could still write to them */
    size_t count;
    struct waiting_process list[WAITING_PROCESSES_MAX];
};

/* Looks at the caller's descendants. Call it before each round of signals, which changes what /proc shows. */
void waiting_survey(struct waiting *w, int proc_fd, int signal);

/* Returns true, and remembers it, if a process whose signal is due must wait. */
bool waiting_holds(struct waiting *w, const struct tree_process *p);

/* True if the process or one above it has waited until this round. */
bool waiting_has_held(struct waiting *w, const struct tree_process *p);

/* True if the process or one above it is a filter, by the last survey. */
bool waiting_is_filter(struct waiting *w, const struct tree_process *p);

/* True if the process or one above it is a job's filter that had a handler for TERM when a survey first found it. */
bool waiting_handles_term(struct waiting *w, const struct tree_process *p);

/* True if the process is a filter of a job now. */
bool waiting_is_job_filter(int proc_fd, pid_t pid);

/* True if /proc does not show what the process reads, as for one of another user, or a set-group-ID program. */
bool waiting_input_is_hidden(int proc_fd, pid_t pid);

/* These read only the processes of the last survey, and not all of /proc. True if a program that stops its own children has ended since,
 * and true if a process still lives that is no filter. */
bool waiting_has_lost_program(const struct waiting *w, int proc_fd);
bool waiting_has_writer(struct waiting *w, int proc_fd);

/* True if a process waits since this round. */
bool waiting_holds_any(const struct waiting *w);

#endif
