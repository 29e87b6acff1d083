#include "supervisor/waiting.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "supervisor/listening.h"

/* ---- the list ---- */

static struct waiting_process *find(struct waiting *w, pid_t pid)
{
    for (size_t i = 0; i < w->count; i++)
        if (w->list[i].process.pid == pid)
            return &w->list[i];
    return NULL;
}

/* Returns NULL if the list is full. */
static struct waiting_process *find_or_add(struct waiting *w, const struct tree_process *p)
{
    struct waiting_process *known = find(w, p->pid);
    if (known && known->process.start == p->start)
        return known;
    if (!known && w->count == WAITING_PROCESSES_MAX)
        return NULL;

    struct waiting_process *added = known ? known : &w->list[w->count++];
    *added = (struct waiting_process){ .process = *p };
    return added;
}

/* What holds for a process or for one above it. */
struct lineage {
    bool is_below_program, is_filter, handles_term, has_waited;
};

static struct lineage lineage_of(struct waiting *w, const struct tree_process *p)
{
    struct lineage found = { .is_filter = false };
    const struct waiting_process *at = find(w, p->pid);
    if (!at)
        at = find(w, p->parent);

    /* A reused PID could close a circle. */
    for (size_t steps = 0; at && steps < w->count; at = find(w, at->process.parent), steps++) {
        found.is_below_program |= at->stops_children && at->process.pid != p->pid;
        found.is_filter |= at->is_filter;
        found.handles_term |= at->handles_term;
        found.has_waited |= at->has_waited;
    }
    return found;
}

/* ---- the survey ---- */

struct survey {
    struct waiting *waiting;
    int proc_fd, signal;
};

/* Returns 0, or -1 with errno. */
static int stat_input(int proc_fd, pid_t pid, struct stat *ret)
{
    char name[32];
    snprintf(name, sizeof name, "%d/fd/0", (int)pid);
    return fstatat(proc_fd, name, ret, 0);
}

bool waiting_input_is_hidden(int proc_fd, pid_t pid)
{
    return stat_input(proc_fd, pid, &(struct stat){}) != 0 && errno != ENOENT;
}

static bool reads_pipe_of_worker(int proc_fd, pid_t pid)
{
    struct stat input, ours = {};

    if (stat_input(proc_fd, pid, &input) != 0 || !S_ISFIFO(input.st_mode))
        return false;

    fstat(STDIN_FILENO, &ours); /* CMD has inherited it, and it does not end with the worker */
    return input.st_dev != ours.st_dev || input.st_ino != ours.st_ino;
}

/* A job that stops its own pipeline can exit before the signal takes effect. The end of that pipeline is no cut. */
static bool is_being_killed(int proc_fd, pid_t pid)
{
    return listening_is_pending(proc_fd, pid, SIGTERM) || listening_is_pending(proc_fd, pid, SIGKILL);
}

bool waiting_is_job_filter(int proc_fd, pid_t pid)
{
    return reads_pipe_of_worker(proc_fd, pid) && !is_being_killed(proc_fd, pid);
}

/* A process may ignore TERM because it has got it, and is cleaning up. */
static bool handles_term(int proc_fd, pid_t pid)
{
    return listening_for(proc_fd, pid, SIGTERM) || listening_ignores(proc_fd, pid, SIGTERM);
}

static void note(void *survey, const struct tree_process *p)
{
    const struct survey *s = survey;
    struct waiting_process *known = p->alive ? find_or_add(s->waiting, p) : NULL;
    if (!known)
        return;

    bool listens = known->stops_children || listening_for(s->proc_fd, p->pid, s->signal);
    known->process = *p;
    known->is_found = true;
    known->listens = listens;
    known->stops_children = listens && !listening_is_shell(s->proc_fd, p->pid);
    if (!s->waiting->job_has_exited) {
        known->is_filter = !listens && reads_pipe_of_worker(s->proc_fd, p->pid);
    } else if (!known->is_filter) {
        known->handles_term = handles_term(s->proc_fd, p->pid); /* first, since a filter drops its handler before it raises the signal */
        known->is_filter = waiting_is_job_filter(s->proc_fd, p->pid);
        known->handles_term &= known->is_filter;
    }
}

/* A loop over a pipe looks like a filter. But if a process below it listens for the signal, that one does the work, and needs its time. */
static void unmask_loops(struct waiting *w)
{
    for (size_t i = 0; i < w->count; i++) {
        struct waiting_process *at = w->list[i].listens ? &w->list[i] : NULL;
        for (size_t steps = 0; at && steps < w->count; at = find(w, at->process.parent), steps++)
            at->is_filter = false;
    }
}

void waiting_survey(struct waiting *w, int proc_fd, int signal)
{
    struct survey survey = { .waiting = w, .proc_fd = proc_fd, .signal = signal };

    for (size_t i = 0; i < w->count; i++) {
        w->list[i].has_waited = w->list[i].waits;
        w->list[i].waits = w->list[i].is_found = false;
    }
    if (tree_visit(proc_fd, getpid(), note, &survey) < 0)
        return;

    size_t kept = 0;
    for (size_t i = 0; i < w->count; i++)
        if (w->list[i].is_found)
            w->list[kept++] = w->list[i];
    w->count = kept;
    if (!w->job_has_exited)
        unmask_loops(w);

    w->only_filters = true;
    for (size_t i = 0; i < w->count && w->only_filters; i++)
        w->only_filters = lineage_of(w, &w->list[i].process).is_filter;
}

/* ---- questions ---- */

bool waiting_holds(struct waiting *w, const struct tree_process *p)
{
    struct lineage lineage = lineage_of(w, p);
    bool must_wait = (w->children_wait && lineage.is_below_program) || (w->filters_wait && lineage.is_filter);

    struct waiting_process *known = must_wait ? find_or_add(w, p) : NULL;
    if (known)
        known->waits = true;
    return known != NULL;
}

bool waiting_has_held(struct waiting *w, const struct tree_process *p)
{
    return lineage_of(w, p).has_waited;
}

bool waiting_is_filter(struct waiting *w, const struct tree_process *p)
{
    return lineage_of(w, p).is_filter;
}

bool waiting_handles_term(struct waiting *w, const struct tree_process *p)
{
    return lineage_of(w, p).handles_term;
}

bool waiting_has_lost_program(const struct waiting *w, int proc_fd)
{
    for (size_t i = 0; i < w->count; i++)
        if (w->list[i].stops_children && tree_has_ended(proc_fd, w->list[i].process.pid))
            return true;
    return false;
}

bool waiting_has_writer(struct waiting *w, int proc_fd)
{
    for (size_t i = 0; i < w->count; i++)
        if (!waiting_is_filter(w, &w->list[i].process) && !tree_has_ended(proc_fd, w->list[i].process.pid))
            return true;
    return false;
}

bool waiting_holds_any(const struct waiting *w)
{
    for (size_t i = 0; i < w->count; i++)
        if (w->list[i].waits)
            return true;
    return false;
}
