/* Prepares the environment that CMD inherits from `leasehold run`. The settings have been read from it before. */
#include "cli/run/environment.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/environment.h"
#include "cli/output/log.h"
#include "cli/run/vital_spec.h"
#include "settings/options.h"

/* What shells use if PATH is not set. */
#define DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* `inject` puts probes into these. A program that saves its variables for a shell, as for cron, often fails to quote their JSON. */
static const char *const probe_variables[] = { "LEASEHOLD_STARTUP_PROBE", "LEASEHOLD_LIVENESS_PROBE", "LEASEHOLD_READINESS_PROBE" };
enum { PROBES = sizeof probe_variables / sizeof *probe_variables };

/* Returns "PATH=…" with the folder of this program at the end. NULL: it is not known, or out of memory. */
static char *extended_path(void)
{
    char program[PATH_MAX], *path;
    const char *list = getenv("PATH");
    ssize_t size = readlink("/proc/self/exe", program, sizeof program - 1);
    if (size <= 0)
        return NULL;

    program[size] = '\0';
    *strrchr(program, '/') = '\0';
    return asprintf(&path, "PATH=%s:%s", list ? list : DEFAULT_PATH, program[0] ? program : "/") < 0 ? NULL : path;
}

static bool worker_can_call_us(const struct supervisor_options *options, char message[MESSAGE_MAX])
{
    char path[PATH_MAX];
    if (supervisor_check_command("leasehold", path, sizeof path, message, MESSAGE_MAX) != 0)
        return false;
    return !options->as || user_check(options->as, path, message) == 0;
}

bool run_environment_prepare(const struct supervisor_options *options)
{
    char message[MESSAGE_MAX], secrets[SETTINGS][SETTING_VARIABLE_MAX], *changes[PROBES + SETTINGS + 4];
    size_t count = 0;
    changes[count++] = PRE_STOP_VARIABLE;
    changes[count++] = TRAITS_POD_VARIABLE; /* it would give a `run` below the worker the default of --outlive */
    for (int i = 0; options->in_application && i < PROBES; i++)
        changes[count++] = (char *)(uintptr_t)probe_variables[i];
    for (int i = 0; options->as && i < SETTINGS; i++)
        if (settings_table[i].type == SETTING_SECRET)
            changes[count++] = (char *)(uintptr_t)setting_variable(settings_table[i].name, secrets[i]);
    if (options->warm && (changes[count] = extended_path()))
        count++;
    changes[count] = NULL;

    char **prepared = environment_with(changes);
    if (!prepared) {
        cli_log("run", "out of memory");
        return false;
    }
    environ = prepared;

    if (options->warm && !worker_can_call_us(options, message))
        cli_log("run", "the worker cannot call `leasehold wait-turn`; if its script ignores this error, it works on standby: %s", message);
    return true;
}
