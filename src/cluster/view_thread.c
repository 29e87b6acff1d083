/* The thread of a view. It only makes the calls that the cluster's thread hands to it.
 *
 * The cluster's thread never joins such a thread while the cluster runs: a slow destructor of the program's thread-local data would delay
 * the stops of all views. Instead, each thread that ends joins the one that ended before it, and the end of the cluster joins the last. */
#include <errno.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/fork_gate.h"
#include "base/system.h"
#include "base/thread.h"
#include "cluster/internal.h"

struct view_thread {
    pthread_t id;
    _Atomic long kernel_id; /* unlike `id`, the next new thread does not get it as soon as this one is joined */
    leasehold_cluster *cluster;
    leasehold_view *view;             /* NULL: the view is gone, and the thread must end */
    sem_t wake;                       /* posted once for each call, and once for the end */
    struct view_thread *ended_before; /* the thread that this one must join; NULL: none */
};

static void free_thread(struct view_thread *t)
{
    sem_destroy(&t->wake);
    free(t);
}

/* ---- on the thread ---- */

/* Returns the view whose call is ready, or NULL at the end. It needs no mutex, so that a stop does not wait while the cluster's thread
 * releases the locks of many other views. */
static leasehold_view *await_call(struct view_thread *t)
{
    while (sem_wait(&t->wake) < 0)
        continue; /* a listener has unblocked a signal */
    return t->view;
}

static void join_predecessor(struct view_thread *t)
{
    struct view_thread *before = t->ended_before;
    if (!before)
        return;
    pthread_join(before->id, NULL);

    cluster_acquire(t->cluster);
    t->ended_before = NULL;
    cluster_unlock(t->cluster);
    free_thread(before);
}

static void *work(void *data)
{
    struct view_thread *t = data;
    leasehold_view *v;
    t->kernel_id = syscall(SYS_gettid);
    while ((v = await_call(t))) {
        call_make(v);
        cluster_acquire(t->cluster);
        call_end(v);
        cluster_unlock(t->cluster);
    }
    join_predecessor(t);
    fork_gate_end_thread();
    return NULL;
}

/* ---- on other threads ---- */

int view_thread_start(leasehold_view *v)
{
    leasehold_cluster *c = v->cluster;
    struct view_thread *t = calloc(1, sizeof *t);
    if (!t)
        return cluster_fail(c, LEASEHOLD_ERR_MEMORY);
    t->cluster = c;
    t->view = v;
    sem_init(&t->wake, 0, 0);

    int error = thread_start(work, t, &t->id);
    if (error < 0) {
        int reason = errno;
        char text[128];
        snprintf(c->error, sizeof c->error,
                 "group %.80s: cannot start the thread of its view (%s): raise the limits on processes and memory, or use fewer views",
                 v->name, system_error_text(reason, text, sizeof text));
        free_thread(t);
        errno = reason;
        return error;
    }
    v->thread = t;
    return 0;
}

void view_thread_call(leasehold_view *v, struct listener *l, leasehold_members *members)
{
    call_begin(v, l, members, v->thread->id);
    sem_post(&v->thread->wake);
}

void view_thread_end(leasehold_view *v)
{
    struct view_thread *t = v->thread;
    t->view = NULL;
    t->ended_before = v->cluster->last_ended;
    v->cluster->last_ended = t;
    sem_post(&t->wake);
}

bool view_thread_is_ending_here(const leasehold_cluster *c)
{
    for (const struct view_thread *t = c->last_ended; t; t = t->ended_before)
        if (t->kernel_id == syscall(SYS_gettid))
            return true;
    return false;
}

void view_thread_join_all(leasehold_cluster *c)
{
    if (!c->last_ended)
        return;
    pthread_join(c->last_ended->id, NULL);
    free_thread(c->last_ended);
}
