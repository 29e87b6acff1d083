/* Reports that a candidate waits for the long lease of `--outlive`: until when, and which command ends the wait. A candidate without the
 * option waits for it, too, if the leader has it.
 *
 * Here: the log, the metric, and the text of the command. Not here: how long to wait (src/election). */
#ifndef LEASEHOLD_SERVICE_FEATURES_LONG_WAIT_H
#define LEASEHOLD_SERVICE_FEATURES_LONG_WAIT_H

#include "base/message.h"
#include "service_state/timers.h"
#include "service/feature.h"

extern const struct feature long_wait_feature;

struct long_wait {
    struct timer timer;
    int64_t long_ns, short_ns; /* the leases of the last record with heirs; 0: none was seen */
    int64_t renew_us, end_ns;  /* of the record and of the wait, at the last step */
    int64_t due_ns;            /* CLOCK_BOOTTIME from which the wait is reported; 0: it is a short one */
    bool has_holder;           /* of that record; without one, the command is another */
    bool is_logged;
};

/* What `release --holder-is-dead` needs to know. */
struct long_wait_lock {
    const char *group, *namespace_, *name;
    const struct record *record;
    int64_t lease_ns;                /* the short lease, for a record without a mark */
    const leasehold_options *server; /* the command gets their kubeconfig, context and server; NULL: none */
};

/* Writes the command that ends the wait, quoted for a shell. */
void long_wait_command(const struct long_wait_lock *lock, char ret[MESSAGE_MAX]);

struct metrics_row;

/* Fills in the metric. Call it from any thread, with the mutex held. */
void long_wait_count(const leasehold_group *g, struct metrics_row *row);

#endif
