/* The lines of `leasehold status` on stderr: that a leader is stopping, why a lock is not renewed, or why candidates or a rollout wait. */
#ifndef LEASEHOLD_CLI_COMMANDS_STATUS_HINTS_H
#define LEASEHOLD_CLI_COMMANDS_STATUS_HINTS_H

#include "cli/client/list.h"

/* May list Pods, which takes up to 2 s. With `is_in_detail`, it does so also if no trial has begun. */
void status_hints_print(const struct arguments *a, const struct list_row *row, bool is_in_detail);

#endif
