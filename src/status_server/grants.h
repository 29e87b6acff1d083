/* How long a program that this process did not start may work, because this process has said that it leads.
 *
 * Such a program cannot be killed. So each answer "this process leads" is a grant until a point in time, and the lease is held until the
 * last grant is over. A grant never outlives kill_at of the last acknowledged renewal (docs/internals/design.md, rule "dead before
 * expiry").
 *
 * There are two kinds of programs:
 *  - One that asks gets a grant for one step: for as long as it asked for, or for the stop timeout.
 *  - One that listens (to events, or to a file that is replaced) works until it learns of the end. Then it has one stop timeout.
 *
 * Here: the grants for one group. Not here: how they are sent, and when the lease is released (src/cli/commands/candidate.c). All times
 * are CLOCK_BOOTTIME in ns. */
#ifndef LEASEHOLD_STATUS_SERVER_GRANTS_H
#define LEASEHOLD_STATUS_SERVER_GRANTS_H

#include <pthread.h>
#include <stdint.h>

/* Initialise it with GRANTS_NEW(stop_timeout_ns). Any thread may call the functions. */
struct grants {
    pthread_mutex_t mutex; /* protects the fields below */
    int64_t step_ns;       /* the stop timeout */
    int64_t longest_ns;    /* what is left until kill_at just before a renewal; it never changes */
    bool open;             /* this process leads, and was not asked to stop */
    int64_t kill_at_ns;    /* no grant of this term lasts longer */
    int64_t last_ns;       /* end of the last grant */
    unsigned listeners;
};

#define GRANTS_NEW(stop_timeout_ns) { .mutex = PTHREAD_MUTEX_INITIALIZER, .step_ns = (stop_timeout_ns) }

/* The process before this one, on whose grants the same programs rely, may have given some until `until_ns`. */
void grants_inherit(struct grants *p, int64_t until_ns);

/* A term begins. A renewal extends it. */
void grants_begin(struct grants *p, int64_t kill_at_ns);
void grants_extend(struct grants *p, int64_t kill_at_ns);

/* Lets a program work for `step_ns`, counted from `now_ns`, when its question had arrived. GRANTS_STEP: for the stop
 * timeout. Call it only if this process was leading at now_ns or later. Returns the end of the grant, or 0 if none can be given for that
 * long. */
int64_t grants_give(struct grants *p, int64_t now_ns, int64_t step_ns);
#define GRANTS_STEP INT64_C(-1)

/* A program begins to listen, or no longer does. */
void grants_listen(struct grants *p);
void grants_leave(struct grants *p, int64_t now_ns);

/* The term ends, and listeners have just learned of it. From now on no grant is given. If some listeners learn of it only later, call it
 * again then. Returns the end of the last grant: until then the lease must be held. */
int64_t grants_end(struct grants *p, int64_t now_ns);

#endif
