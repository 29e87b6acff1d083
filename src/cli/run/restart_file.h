/* Carries what a candidate knows to the next container of its Pod, when `run` exits to drop old files. The file lies beside the local lock,
 * whose volume outlasts the container. It only affects the order of the candidates. Safety does not depend on it. */
#ifndef LEASEHOLD_CLI_RUN_RESTART_FILE_H
#define LEASEHOLD_CLI_RUN_RESTART_FILE_H

#include "service/features/run.h"

struct restart_file {
    struct run_memory memory; /* without `files` */
    int64_t started_s;        /* for leasehold_start_time_seconds, since an alert counts its changes */
};

/* Returns 0, or -1 with errno. */
int restart_file_write(const char *local_lock, const struct restart_file *content);

/* Reads and deletes the file, so that it counts for one start. Returns zeros if it is missing or malformed. */
struct restart_file restart_file_take(const char *local_lock);

#endif
