/* --check of `run`, `sidecar` and `candidate`: runs a command again and again that says whether the worker works.
 *
 * Here: the command, its time, and the log lines about it. Not here: what its results mean (cli/daemon/health.h), and stopping the worker
 * (run/elector.c) or resigning (commands/candidate.c). The command is a child of the elector, so it does not belong to the work, and the
 * lease can be released while it runs. */
#ifndef LEASEHOLD_CLI_DAEMON_CHECK_H
#define LEASEHOLD_CLI_DAEMON_CHECK_H

#include "base/time.h"
#include "cli/options/command.h"
#include "cli/daemon/health.h"
#include "io/subprocess.h"

#define SHELL "/bin/sh" /* runs the commands of --check and --cleanup. An image without it needs the path of a program */
constexpr int64_t CHECK_INTERVAL_NS = 10 * NS_PER_S; /* --check-interval */
constexpr int64_t CHECK_INTERVAL_MIN_NS = 100 * NS_PER_MS;
#define CHECK_INTERVAL_FLAG { "check-interval", 0, "DURATION", .help = "time between two checks, and the time limit of a check [10s]" }
enum { CHECK_FAILURES = 3, CHECK_FAILURES_MAX = 1000 }; /* --check-failures */

struct check;

/* Reads the values of --check-interval and --check-failures. Returns true, or false with a message. Set alone_ns to check_alone_ns(). */
bool check_read(const struct arguments *a, int interval_flag, int failures_flag, struct health *ret, char message[FLAGS_MESSAGE_MAX]);
int64_t check_alone_ns(const struct election_settings *s);

/* Logs why the shell command of this option will not start, if that is known already. */
void check_warn(const char *name, const char *option, const char *command);

/* Prepares the checks for the subcommand `name`. `command` is borrowed, and so is `as`, the user that it runs as (NULL: our own). Returns
 * NULL after printing an error. */
struct check *check_open(const char *name, const char *command, const char *as, const struct health *health);

/* A program that this process did not start is checked from now on, also on standby. Until a check passes or its first failures have a
 * verdict, there are extra checks, whose failures do not count. */
void check_program(struct check *c, const char *group);

/* health_defer() for that program. Returns 0 for NULL. */
int64_t check_defer(struct check *c, bool led);

/* The command line of a check that runs as another user. The program executes itself with it, since posix_spawn(3) cannot change the user.
 * `words`: the user, as in --run-as, then the path of a program and its arguments, then NULL. Returns an exit code if it fails. */
#define CHECK_AS_COMMAND "__check-as"
int check_execute_as(char **words);

/* Replaces this process by the program in `words`, as the user `as` (NULL: our own). Returns an exit code and a message if it fails. */
int check_execute(const char *as, char **words, char message[FLAGS_MESSAGE_MAX]);

/* Describes how a command has ended, for the log. */
enum { CHECK_REASON_MAX = SUBPROCESS_COMPLAINT_MAX + 64 };
void check_describe(const struct subprocess_result *result, char ret[CHECK_REASON_MAX]);

/* Ends a check that is running. Accepts NULL. Returns NULL. */
struct check *check_close(struct check *c);

/* Returns the descriptor to poll for POLLIN, or -1 for NULL. */
int check_fd(const struct check *c);

/* The worker of this group runs, or continues after a pause. `slot` is "" without --slots. Accepts NULL. */
void check_worker_started(struct check *c, const char *group, const char *slot);

/* The worker was asked to stop, has ended, or is paused. Accepts NULL. */
void check_worker_ended(struct check *c);

/* True if the last check of the present worker has succeeded. True for NULL. */
bool check_passes(const struct check *c);

/* Handles all that is due, without blocking. `led`: another candidate leads now. Returns what has to follow. Accepts NULL. */
enum health_verdict check_dispatch(struct check *c, bool led);

#endif
