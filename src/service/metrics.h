/* Writes the statistics of elections in Prometheus's text exposition format 0.0.4. Pure.
 *
 * Here: the text, which --http and leasehold_service_metrics() share. Not here: where the values come from (src/status_server,
 * public_metrics.c).
 *
 * leader_election_master_status and leader_election_slowpath_total have the names and the meaning that client-go gives them. Metrics that
 * begin with leasehold_ are our own. */
#ifndef LEASEHOLD_SERVICE_METRICS_H
#define LEASEHOLD_SERVICE_METRICS_H

#include <leasehold/leasehold.h>
#include <stdio.h>

#include "base/message.h"

struct metrics_row {
    const char *group;
    /* More labels, for groups that may have the same name as another one. NULL: without this label. */
    const char *namespace_, *lock, *lock_name;
    bool leading;
    bool knows_leader;
    bool is_failing; /* the last request for the lock has failed */
    bool uncounted;  /* there are no figures: leave out the metrics that are made from them */
    struct leasehold_statistics figures;
    int64_t started_s;                /* start of this process, in seconds since 1970 */
    bool has_worker, is_worker_ready; /* `leasehold run` */
    bool has_revision, is_stuck;      /* `leasehold run --revision` */
    bool outlives;                    /* the group has a long lease */
    bool reports_heirs;               /* the user has chosen it; the next three are 0 unless this process leads */
    unsigned heirs;
    bool is_on_one_machine; /* this process and all its heirs */
    int64_t outlive_ns;     /* how long the work may still go on without the API server */
    /* While this candidate waits for the long lease: until when, in seconds since 1970, and the command that ends the wait. */
    int64_t long_wait_end_s;
    char long_wait_command[MESSAGE_MAX];
};

/* Writes all metrics for all groups. The format requires that samples of the same metric follow each other. */
void metrics_write(FILE *to, const struct metrics_row *rows, size_t count, const char *version);

#endif
