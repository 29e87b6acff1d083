/* `leasehold doctor`: checks everything that a candidate needs, and prints what to do about each problem. */
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "cli/client/patience.h"
#include "cli/doctor/doctor.h"
#include "cli/daemon/events_log.h"
#include "inject/preflight.h"
#include "cli/output/log.h"
#include "settings/locks.h"

enum { FLAG_TIMEOUT = FLAGS, FLAG_PID, DOCTOR_FLAGS };

struct setting doctor_flags[DOCTOR_FLAGS + 1] = {
    [FLAG_TIMEOUT] = { "timeout", 0, "DURATION", .help = "how long to wait for each answer of the server [10s]" },
    [FLAG_PID] = { "pid", 0, "PID",
                   .help = "use the options and environment of this running candidate [the candidate that the init system or the container "
                           "runtime has started]" },
};

/* Lets the options of `run` on our command line override those of the process. Returns false after printing an error. */
static bool override(struct doctor_run *run, const struct arguments *a, const char *group)
{
    for (size_t i = 0; i < FLAGS; i++) {
        bool is_given = a->values[i] || a->switched_off[i];
        if (!is_given || (run_flags[i].traits & SETTING_IS_IGNORED))
            continue;
        if (run->arguments.command->flags != run_flags) {
            cli_log("doctor", "--%s is checked only for `run`, and process %d is none", run_flags[i].name, (int)run->pid);
            return false;
        }
        run->arguments.values[i] = a->values[i];
    }
    doctor_run_read(run, group);
    return true;
}

/* Replaces our options by those of the process that campaigns for this group, if there is one. The options on our command line count more.
 * With CMD or --config, the user asks about these, and not about a process. Returns false after printing an error. */
static bool take_options(struct arguments *a, const struct command *commands, const char *group, struct doctor_run *run)
{
    int pid = 0;
    if (!flags_number(a, FLAG_PID, INT_MAX, &pid))
        return false;
    bool names_file = a->config && a->config != getenv("LEASEHOLD_CONFIG");
    bool may_search = pid || !(a->rest || names_file);
    if (may_search && doctor_run_find(commands, pid, group, run)) {
        options_move(run->arguments.options, a->given);
        leasehold_options_unref(a->options);
        a->options = run->arguments.options;
        a->given = NULL;
        a->config = run->arguments.config;
        return override(run, a, group);
    }
    if (!pid)
        return doctor_run_assume(&commands[0], a, run);
    cli_log("doctor", "process %d is no leasehold that campaigns%s%s, or belongs to another user", pid, group ? " for " : "",
            group ? group : "");
    return false;
}

bool doctor_is_preflight(const char *command)
{
    return strcmp(command, PREFLIGHT_COMMAND) == 0;
}

static int examine(struct arguments *a, const struct command *commands, struct doctor_run *run)
{
    const char *group = a->operands_count ? a->operands[0] : NULL;
    char message[MESSAGE_MAX];
    struct patience p;
    if (!patience_read(a, FLAG_TIMEOUT, 10 * NS_PER_S, &p) || !take_options(a, commands, group, run))
        return EXIT_USAGE;
    if (group && !locks_group_is_good(a->options, group, message)) { /* a usage error, not a finding */
        cli_log("doctor", "%s", message);
        return EXIT_USAGE;
    }
    struct doctor_report *report = calloc(1, sizeof *report);
    if (!report) {
        cli_log("doctor", "out of memory");
        return EXIT_FAILED;
    }
    run->is_preflight = doctor_is_preflight(a->words[0]);
    events_log(a); /* again, since the options may now be those of another process */
    doctor_examine(a, run, p.timeout_ns, report);
    int code = doctor_print_report(report, a->json, group);
    free(report);
    return code;
}

int cli_doctor(struct arguments *a, const struct command *commands)
{
    struct doctor_run run = { .pid = 0 };
    int code = examine(a, commands, &run);
    doctor_run_free(&run);
    return code;
}
