/* `--status-file`: writes the present state of this process's candidates to a file as one JSON object, for scripts and probes.
 *
 * Here: the content of the file, and when it is written. Not here: how it is written (file_writer.h). */
#ifndef LEASEHOLD_CLI_DAEMON_STATUS_FILE_H
#define LEASEHOLD_CLI_DAEMON_STATUS_FILE_H

#include <stddef.h>
#include <sys/types.h>

#include "cli/options/command.h"

#define STATUS_FILE_FLAG { "status-file", 0, "FILE", .help = "keep the present state in this file, as JSON" }

struct status_file;

/* Checks the path before the election begins. Returns false after printing an error. */
bool status_file_check(const char *command, const char *path);

/* Sets the options that --status-file needs. */
void status_file_prepare(leasehold_options *o);

/* Creates the file. `groups` are borrowed, and must live longer than the result. `pid` is the process that the user started. With `list`
 * the file has an array of all groups, and the one that this process leads. With `relied_on`, programs may work by what the file says. Then
 * it no longer names this candidate when its term must end. Returns NULL after printing an error. */
struct status_file *status_file_open(const char *command, const char *path, pid_t pid, leasehold_group *const *groups, size_t count,
                                     bool list, bool relied_on);

/* Updates the file. Call it with every event of the service, in order. It never waits for a disk. Accepts NULL. */
void status_file_update(struct status_file *f, const leasehold_event *e);

/* True if the file does not show the present state yet, for example because the disk hangs or is full. Accepts NULL. */
bool status_file_is_behind(struct status_file *f);

/* Waits a moment for the last state to be written. Accepts NULL. Returns NULL. */
struct status_file *status_file_close(struct status_file *f);

#endif
