/* The options of `leasehold run` that are not settings. */
#include "cli/daemon/http.h"
#include "cli/run/config.h"
#include "cli/daemon/check.h"
#include "cli/daemon/status_file.h"

const struct setting run_flags[FLAGS + 1] = {
    [FLAG_ONCE] = { "once", 0, NULL, .help = "after losing leadership, exit with status 75 instead of campaigning again" },
    [FLAG_ONCE_EVERY] = { "once-every", 0, "DURATION",
                          .help = "for a job that cron or another scheduler starts on several machines every DURATION: run CMD on one of "
                                  "them each time, then exit" },
    [FLAG_RERUN] = { "rerun", 0, NULL,
                     .help = "with --once-every: if CMD is interrupted or its machine fails, run CMD again on another machine" },
    [FLAG_FORCE] = { "force", 0, NULL, .help = "with --once-every: run CMD now, in addition to its scheduled runs",
                     .traits = SETTING_HAS_NO_KEY },
    [FLAG_SKIPPED_STATUS] = { "skipped-status", 0, "N",
                              .help = "with --once-every: exit with this status if CMD is skipped because of another run "
                                      "[0, the status of a run that has failed, or 75]" },
    [FLAG_EVENTS] = { "events", 0, "FILE|fd:N", .help = "append events to this file or descriptor, in the format of --output" },
    [FLAG_STOP_SIGNAL] = { "stop-signal", 0, "SIGNAL", .help = "signal that asks CMD to stop [TERM]" },
    [FLAG_GROUP] = { "signal-group", 0, NULL, .help = "send signals to CMD's whole process group, not to CMD alone" },
    [FLAG_DRAIN_TIMEOUT] = { "drain-timeout", 0, "DURATION",
                             .help = "time for CMD to stop after TERM or INT, in a handover, or after a failed probe; also in an "
                                     "outage, unless --stop-timeout is set; the preStop hook in LEASEHOLD_PRE_STOP gets as long [25s]" },
    [FLAG_POD_HAS_DATA] = { "pod-has-data", 0, NULL, .traits = SETTING_IS_IGNORED },
    [FLAG_ALLOW_NEW_PRIVS] = { "allow-new-privs", 0, NULL,
                               .help = "let CMD gain privileges, as a set-user-ID program does; the default for PID 1 without --run-as" },
    [FLAG_RUN_AS] = { "run-as", 0, "USER[:GROUP]", .help = "run CMD as this user; Leasehold itself must run as root" },
    [FLAG_ON_OUTAGE] = { "on-outage", 0, "stop|pause",
                         .help = "while the lease cannot be renewed: stop CMD, or freeze it until the lease is renewed [stop]" },
    [FLAG_PAUSE_LIMIT] = { "pause-limit", 0, "DURATION", .help = "with --on-outage pause: kill CMD if it was frozen for this long [10m]" },
    [FLAG_WARM] = { "warm", 0, NULL,
                    .help = "warm standby: start CMD before this candidate leads, so that it can load its data; CMD must call `leasehold "
                            "wait-turn` before it works" },
    [FLAG_WARM_ANNOUNCES] = { "warm-announces", 0, NULL,
                              .help = "with --warm: declare that CMD announces when it has loaded, for example by calling `wait-turn`; "
                                      "trials, takeovers by priority and /readyz then wait for the announcement" },
    [FLAG_CHECK] = { "check", 0, "COMMAND",
                     .help = "health check of CMD: a shell command that runs regularly; while it keeps failing, CMD is stopped, and "
                             "another candidate can lead" },
    [FLAG_CHECK_AS] = { "check-as", 0, "USER[:GROUP]", .help = "run the command of --check as this user [that of --run-as]" },
    [FLAG_CHECK_INTERVAL] = CHECK_INTERVAL_FLAG,
    [FLAG_CHECK_FAILURES] = { "check-failures", 0, "N", .help = "stop CMD after this many failed checks in a row [3]" },
    [FLAG_STARTUP_PROBE] = { "startup-probe", 0, "JSON",
                             .help = "Kubernetes Probe object that CMD must pass before the other probes begin; if this probe fails, stop "
                                     "CMD and exit with status 1",
                             .traits = SETTING_HAS_NO_KEY },
    [FLAG_LIVENESS_PROBE] = { "liveness-probe", 0, "JSON",
                              .help = "Kubernetes Probe object that says whether CMD still works; if this probe fails, stop CMD and exit "
                                      "with status 1",
                              .traits = SETTING_HAS_NO_KEY },
    [FLAG_READINESS_PROBE] = { "readiness-probe", 0, "JSON",
                               .help = "Kubernetes Probe object that says whether CMD is ready; the Pod has the label of --label-pod "
                                       "only while CMD passes it",
                               .traits = SETTING_HAS_NO_KEY },
    [FLAG_REVISION] = { "revision", 0, "TEXT",
                        .help = "version of CMD, such as the Pod's label pod-template-hash: a candidate with a new version takes over "
                                "for a trial, and /readyz fails until its CMD has been healthy",
                        .traits = SETTING_HAS_NO_KEY },
    [FLAG_HEALTHY_AFTER] = { "healthy-after", 0, "DURATION",
                             .help = "with --revision: CMD is healthy once it has run and passed its probes for this long [5s]",
                             .traits = SETTING_HAS_NO_KEY },
    [FLAG_TRIAL_TIMEOUT] = { "trial-timeout", 0, "DURATION",
                             .help = "with --revision: how long a trial waits for CMD to pass its readiness probe for the first time [10m]",
                             .traits = SETTING_HAS_NO_KEY },
    [FLAG_UNREADY_IF_STRANDED] = { "unready-if-stranded", 0, NULL,
                                   .help = "fail /readyz on a former leader that the lock or its label still names" },
    [FLAG_CLEANUP] = { "cleanup", 0, "COMMAND",
                       .help = "shell command that runs after CMD and its descendants have ended or were killed, and before the lease is "
                               "released; it also runs when Leasehold starts, unless --once-every skips CMD" },
    [FLAG_CLEANUP_TIMEOUT] = { "cleanup-timeout", 0, "DURATION", .help = "time limit of the command of --cleanup [2s]" },
    [FLAG_HTTP] = HTTP_FLAG(HTTP_HELP),
    [FLAG_STATUS_FILE] = STATUS_FILE_FLAG,
    [FLAG_ONE_OF] = { "one-of", 0, "GROUP,...",
                      .help = "give this list instead of GROUP; the candidate leads at most one of these groups at a time, and CMD finds "
                              "its group in LEASEHOLD_GROUP; --selector names the Pods that share the groups evenly" },
    [FLAG_SLOTS] = { "slots", 0, "N",
                     .help = "let N candidates work at a time instead of one, each with its own number from 0 to N-1 in LEASEHOLD_SLOT" },
};
