/* `leasehold inject` and `preflight`. Without --live, they print manifests. Not here: how these are made (src/inject). */
#ifndef LEASEHOLD_CLI_INJECT_COMMAND_H
#define LEASEHOLD_CLI_INJECT_COMMAND_H

#include "cli/inject/scope.h"

/* The options of `run`, and then their own. The two differ only in the help. */
extern struct setting inject_flags[], preflight_flags[];

/* Call this before either table is used. */
void cli_inject_complete_flags(const struct setting *of_run);

/* Does the work of --live, and returns the exit code. The input in `scope` may have refusals. */
typedef int live_function(const struct call *call, const struct scope *scope);

/* `run` and `release` are the commands that the Pod executes. `default_image` is "" if there is none. Returns the exit code. */
int cli_inject(struct arguments *a, const struct command *run, const struct command *release, const char *default_image,
               live_function *live);

/* True for the command line of the releaser's postStart hook. Its last word is the local lock. */
bool cli_inject_is_releaser_hook(int argc, char **argv);

#endif
