/* What the elector of `leasehold run` shows to users: --events, --http, --status-file and the log. Nothing here changes a decision. */
#ifndef LEASEHOLD_CLI_RUN_OUTPUTS_H
#define LEASEHOLD_CLI_RUN_OUTPUTS_H

#include "cli/run/elector.h"
#include "cli/run/run.h"

/* Start with `run` and `elector`, and the rest zero. */
struct outputs {
    struct run *run;
    const struct elector *elector;
    struct status_server *status_server;           /* NULL: no --http */
    struct status_file *status_file;               /* NULL: no --status-file */
    char known_holder[LEASEHOLD_IDENTITY_MAX + 1]; /* for slots_log_wait() */
};

/* Call this when the elector is open. Returns false after printing an error. Call outputs_close() in any case. */
bool outputs_open(struct outputs *o);
void outputs_close(struct outputs *o);

/* Call this after the orders for the event were sent: a slow disk must not delay a stop. */
void outputs_on_event(struct outputs *o, const leasehold_event *e);

/* `remarks` are those of struct elector_orders. */
void outputs_on_remarks(const struct outputs *o, unsigned remarks);

/* Call this after each dispatch of the service, and at outputs_deadline() at the latest. */
void outputs_on_probes(struct outputs *o);
void outputs_on_dispatch(struct outputs *o);
int64_t outputs_deadline(const struct outputs *o);

/* Returns the descriptor of --http, or -1. Call outputs_serve() when it is readable. */
int outputs_fd(const struct outputs *o);
void outputs_serve(struct outputs *o);

/* Returns when the kubelet last probed --http, by CLOCK_BOOTTIME; 0: never. */
int64_t outputs_probed_ns(const struct outputs *o);

#endif
