/* The state of `leasehold run`. config.c reads the command line. run.c opens what it names, and starts the supervisor. loop.c is the
 * process that takes part in the election: elector.c decides, and outputs.c reports. log.c logs events of the library and the API server.
 */
#ifndef LEASEHOLD_CLI_RUN_RUN_H
#define LEASEHOLD_CLI_RUN_RUN_H

#include <sys/types.h>

#include "cli/run/config.h"
#include "cli/daemon/events.h"
#include "cli/run/hung_writes.h"
#include "cli/run/once_every.h"
#include "cli/run/outage.h"
#include "cli/run/restart_file.h"
#include "cli/output/repeats.h"

/* Whether the API server answers requests for the locks, and what the log says about it. */
struct run_log {
    int level; /* level of log lines; above WARNING the user has given -v */
    struct outage outage;
    struct hung_writes hung_writes[RUN_GROUPS_MAX]; /* of config->groups, in the same order */
    struct repeats repeats;
    uint64_t answers, failures; /* number of requests at the last count */
    char no_answer[MESSAGE_MAX];
    bool refuses; /* the newest warning is about a refusal of the server or a fault of our set-up, and not about an outage */
    /* The server may forbid the lock of this group. The elector then logs what that means. NULL: no such group. */
    const char *optional;
    char leader[256]; /* the last one that was logged; "": none since this candidate led */
};

/* The log function for leasehold_options_set_log(). `user` is the struct run_log. */
void run_log_line(void *user, int level, const char *line);
/* The same for warnings about requests: struct leasehold_options, log_request. */
void run_log_request(void *user, const char *group, const struct transport_answer *answer, const char *message);
/* Logs who leads, if that is another candidate. With several groups, logs once that others lead all of them. */
void run_log_leader(struct run_log *log, leasehold_group *const *groups, size_t count);
/* Logs when the server stops answering, when it answers again, and if it answers only reads. It learns that from the statistics of the
 * groups. */
void run_log_server(struct run_log *log, leasehold_group *const *groups, size_t count);

struct run {
    struct run_config config;
    struct event_output events; /* its fd is -1 if no events are written */
    int http_fd;                /* listening socket; -1: no --http */
    pid_t pid;                  /* the process that the user started */
    int local_fd;               /* open and locked file of --local-lock; -1: there is none, or another process holds it */
    struct run_log log;
    struct job job; /* --once-every, as it was at the start of the run */

    /* With rollout.drops_old_files, else NULL. All processes share it, so that an elector that has failed passes it on to the next one. */
    struct restart_file *kept;
};

/* Returns the exit code. */
int cli_run(struct arguments *a);

/* Runs the elector process. For supervisor_run(); `user` is the struct run. */
void run_elect(void *user, int keeper_fd);

#endif
