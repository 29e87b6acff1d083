/* Whether the files that a candidate's worker has left are still the newest (docs/reference/rollouts.md, "Files of a former leader"), as
 * pure functions.
 *
 *   NONE --- its worker starts ---> NEWEST --- another candidate's worker has been healthy ---> OLD
 *                                     ^------- its worker starts, as with a read-only root -------+
 *
 * The note of the revisions (wire/revisions.h) has the time at which a worker was last healthy. That is the timestamp of a record, and
 * timestamps grow. So a time after that of our last record is another worker's, even if the clocks differ, or if we have missed its
 * whole term.
 *
 * Not here: the order of the candidates at a free lock (rollout_rule.h), and the restart (cli/run/elector.c). */
#ifndef LEASEHOLD_SERVICE_FEATURES_OWN_FILES_H
#define LEASEHOLD_SERVICE_FEATURES_OWN_FILES_H

#include "wire/revisions.h"

enum own_files_age { OWN_FILES_NONE = 0, OWN_FILES_NEWEST, OWN_FILES_OLD };

struct own_files {
    enum own_files_age age;
    int64_t led_until_us; /* the latest timestamp of our records, including renewals that got no answer */
};

/* A preStop hook can drain the container, so its files are of no use to a second worker. They count as old from the start, since the hook
 * also runs when the elector has died. */
void own_files_begin_work(struct own_files *f, bool ends_with_hook);

/* Notes the timestamp of a record that we have written, or tried to write over our own. */
void own_files_see_own_record(struct own_files *f, int64_t renew_us);

/* Learns from the note of another candidate's record. Each revision in `proven` must have its time. */
void own_files_see_proofs(struct own_files *f, const struct revision_list *proven);

#endif
