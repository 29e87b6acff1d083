/* All times of a stop, derived from its facts (docs/reference/supervisor.md, "The times of a stop"). Pure: the keeper and the tests in
 * virtual time note what has happened, and ask again in each turn.
 *
 * Not here: what happens at these times (keeper_states.h), and stop_at, kill_at and the kernel's timer (keeper.c). Safety rests on those
 * three alone, so a time of this file can lie after kill_at. */
#ifndef LEASEHOLD_SUPERVISOR_STOP_TIMES_H
#define LEASEHOLD_SUPERVISOR_STOP_TIMES_H

#include "supervisor/supervisor.h"

enum stop_cause {
    STOP_NO_CAUSE = 0,
    STOP_BY_TERM,           /* the user has asked `run` to end */
    STOP_BY_HANDOVER,       /* the elector keeps the lease until the work has stopped */
    STOP_BY_FAILURE,        /* the same, after a failed probe or check */
    STOP_BY_OUTAGE,         /* the lease was not renewed in time */
    STOP_BY_RENEWED_OUTAGE, /* an outage becomes this when the server returns */
    STOP_BY_ELECTOR_END,    /* no renewal will come */
    STOP_BY_EXIT,           /* CMD has ended by itself */
    STOP_CAUSES
};

/* Begin each term with zeros. Times are those of CLOCK_BOOTTIME; 0: it has not happened. */
struct stop_facts {
    /* Set by the functions below. */
    int64_t came_at[STOP_CAUSES];
    enum stop_cause first;
    int64_t kill_at_in_outage; /* before the renewal that has ended the outage */
    int64_t reserved_ns;       /* from stop_at to kill_at; 0: there is no term */

    /* CMD. */
    bool awaits_turn;       /* with --warm: it runs on standby */
    int64_t probe_grace_ns; /* of the probe that has failed; 0: it has none of its own */
    int64_t hook_began_at;  /* the preStop hook */
    int64_t hook_ended_at;
    int64_t hook_cut_at;    /* the kubelet's time for the hook is over */
    int64_t withheld_until; /* the stop signal was withheld, and was sent at this time */

    /* The processes that it has left behind. */
    int64_t ended_at;            /* CMD has ended */
    int64_t input_ended_at;      /* only filters are left */
    bool job_has_exited;         /* with `once`: no signal has killed CMD */
    bool job_finishes;           /* that job has exited by itself, and has left background processes */
    int64_t background_ended_at; /* of these, only daemons are left */
    int64_t run_began_at;        /* the schedule of --once-every counts from here */
};

/* INT64_MAX: never, or not known yet. */
struct stop_times {
    int64_t hook_until;  /* the stop signal waits no longer for the preStop hook; 0: none has begun */
    int64_t signal_by;   /* a withheld stop signal is sent */
    int64_t children_at; /* the children of a program that is left get their signal (waiting.h) */
    int64_t filters_at;  /* the same for filters */
    int64_t late_at;     /* the late signal (leftovers.h) */
    int64_t kill_by;     /* the time to stop is over */
};

/* Notes the first deadlines of a term. A `stop_at` of 0 means that there is none. */
void stop_note_term(struct stop_facts *f, int64_t stop_at, int64_t kill_at);

/* Notes a cause, unless it is STOP_NO_CAUSE or known. */
void stop_note_cause(struct stop_facts *f, enum stop_cause cause, int64_t now);

/* Notes that a renewal postpones `kill_at`. */
void stop_note_renewal(struct stop_facts *f, int64_t kill_at);

/* True while only planned causes have come. Only such a stop withholds the signal of a CMD that is starting. */
bool stop_is_planned(const struct stop_facts *f);

/* True if the preStop hook precedes the stop signal. `pod_ends`: the kubelet has left the hook to us (stand_in.h). */
bool stop_runs_hook(const struct stop_facts *f, bool pod_ends);

/* True if the term has ended before the work, so that stop_at has no meaning any more. */
bool stop_outlasts_term(const struct stop_facts *f);

struct stop_times stop_times_of(const struct supervisor_options *o, const struct stop_facts *f, int64_t kill_at);

#endif
