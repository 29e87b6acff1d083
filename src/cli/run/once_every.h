/* `leasehold run --once-every`: follows the job, and decides the exit code. service/features/once_every_rule.h defines a tick.
 *
 * Here: decisions without clocks or I/O. Not here: the log (once_every_log.h). */
#ifndef LEASEHOLD_CLI_RUN_ONCE_EVERY_H
#define LEASEHOLD_CLI_RUN_ONCE_EVERY_H

#include "cli/run/config.h"

struct job {
    struct once_every tick; /* interval_us 0: there is no --once-every, and the functions below have no effect */
    bool has_led, runs;
};

/* Returns the job of a run that starts now. `pod` is the name of its Pod, or "". `now_ns` is CLOCK_BOOTTIME, here and below. */
struct job job_begin(const struct run_config *c, const char *pod, int64_t now_ns, int64_t wall_us);

/* Call this when the candidate begins to lead. */
void job_leads(struct job *j);

/* Returns true when this candidate has waited long enough for the lock. Call it at tick.wake_ns at the latest. */
bool job_gives_up(struct job *j, const leasehold_group *g, int64_t now_ns);

/* Call this with each message of the keeper, before the election learns of it. Notes the result of the job. */
void job_on_message(struct job *j, leasehold_group *g, const struct supervisor_message *m);

/* True if this candidate will not run the job. */
bool job_is_skipped(const struct job *j);

/* Returns the exit code when the election is over. It counts unless the job has ended by itself, or the user has stopped the job. */
int job_exit_code(const struct job *j, int skipped_status);

#endif
