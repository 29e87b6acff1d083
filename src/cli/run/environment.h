/* The environment that CMD inherits from `leasehold run`.
 *
 * Here: what is removed or changed before the election begins. Not here: the LEASEHOLD_… variables of a term (src/supervisor/spawn.c). */
#ifndef LEASEHOLD_CLI_RUN_ENVIRONMENT_H
#define LEASEHOLD_CLI_RUN_ENVIRONMENT_H

#include "supervisor/supervisor.h"

/* Changes our environment, which CMD, the command of --check and credential plugins inherit. Call it before there are other threads.
 *
 * Removes the variable of the preStop hook.
 *
 * With --run-as, removes the secret settings, such as LEASEHOLD_TOKEN: a worker of another user must not get our rights.
 *
 * With --warm, adds the folder of this program to the end of PATH. Otherwise a script with `token=$(leasehold wait-turn); exec work` would
 * work on standby. Logs a warning if CMD will find no `leasehold`.
 *
 * Returns false after printing an error. */
bool run_environment_prepare(const struct supervisor_options *options);

#endif
