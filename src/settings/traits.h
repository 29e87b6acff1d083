/* What a command of `leasehold` declares about itself to the library. Users cannot set these traits, and other programs have none.
 *
 * Here: constant values that are known before the service opens, and that each copy of the options keeps. Not here: state that changes, and
 * calls of a running service (service/features/run.h). */
#ifndef LEASEHOLD_SETTINGS_TRAITS_H
#define LEASEHOLD_SETTINGS_TRAITS_H

#include <stdint.h>

/* `inject` puts the uid of the Pod into this variable. */
#define TRAITS_POD_VARIABLE "LEASEHOLD_UID_OF_POD"

struct transport_answer;

struct program_traits {
    /* How its work ends. options_election() derives durations from these. */
    bool kills_work;           /* at kill_at, whatever the work does; so terms may last longer */
    bool pauses_work;          /* it freezes the work in an outage, which needs a Lease */
    bool drains_with_label;    /* its Pod keeps the label during a requested stop, since no other Pod could serve meanwhile */
    bool unready_if_stranded;  /* a former leader that a lock or its label still names is not ready */
    bool keeps_lease;          /* its default lease never grows with the time to stop */
    bool has_hook;             /* a preStop hook precedes each stop of its work, and needs as long as the work */
    int64_t drain_ns;          /* its work gets this long in a planned stop, and needs as long in an outage; see stop_time.h */
    int64_t cleanup_ns;        /* what it does after the work takes up to this time, and must end before the lease expires */
    int64_t long_lease_max_ns; /* as in struct election_settings */

    /* Where its work runs, see io/local_lock.h. */
    bool work_is_elsewhere; /* in programs that this process did not start */
    bool started_by_init;   /* below a `leasehold run` that is PID 1 of the container */

    /* For the option outlive. */
    uint64_t pod;       /* digest of the uid of its Pod; 0: not known */
    uint16_t peer_port; /* in a Pod: the UDP port for messages of other candidates, unless it is taken; 0: any */

    /* What the library shows for it. */
    bool shares_terminal;      /* a person runs it at a terminal, where a credential plugin may show its login */
    bool always_reports;       /* it reports the end of all work, so its user needs no reminder to call a function */
    bool shows_warning_events; /* it shows the events LEASEHOLD_EVENT_WARNING, so the log does not repeat them */
    /* Receives the warnings about requests, with their answers, in place of the log function. NULL: that function does. */
    void (*log_request)(void *log_user, const char *group, const struct transport_answer *answer, const char *message);
};

#endif
