/* What `leasehold run --once-every` logs about its job (once_every.h). */
#ifndef LEASEHOLD_CLI_RUN_ONCE_EVERY_LOG_H
#define LEASEHOLD_CLI_RUN_ONCE_EVERY_LOG_H

#include "cli/run/once_every.h"

/* Warns if the interval shortens --outlive. */
void job_log_outlive(const struct run_config *c);

/* A machine that has died reports nothing. So the candidate that replaces its note does that. */
void job_log_replaced(const struct job *j);

/* Call this when the election is over. Logs why the job was skipped, or why its result is not recorded. */
void job_log_end(const struct job *j, bool is_verbose);

/* cron mails every line of a job to its owner. So the log of a job has no lines about what is as usual. */
bool job_log_hides(const struct run_config *c, const struct log_event *log_event);

#endif
