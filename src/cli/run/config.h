/* What a command line of `leasehold run` means.
 *
 * Here: its options, and a function without side effects that checks their values. Not here: which options need or exclude each other
 * (cli/options/flags_rules.h), and whether files, addresses, users and programs can be used on this machine (run.c). */
#ifndef LEASEHOLD_CLI_RUN_CONFIG_H
#define LEASEHOLD_CLI_RUN_CONFIG_H

#include "cli/options/command.h"
#include "cli/daemon/health.h"
#include "cli/client/slots.h"
#include "cli/run/vital_spec.h"
#include "service/features/run.h"
#include "supervisor/supervisor.h"

enum { ONE_OF_MAX = 64, RUN_GROUPS_MAX = SLOTS_MAX };
enum { SKIPPED_STATUS_UNSET = -1, EXIT_STATUS_MAX = 255 };

/* Indexes into run_flags (flags.c). */
enum {
    FLAG_ONCE,
    FLAG_ONCE_EVERY,
    FLAG_RERUN,
    FLAG_FORCE,
    FLAG_SKIPPED_STATUS,
    FLAG_EVENTS,
    FLAG_STOP_SIGNAL,
    FLAG_GROUP,
    FLAG_DRAIN_TIMEOUT,
    FLAG_POD_HAS_DATA,
    FLAG_ALLOW_NEW_PRIVS,
    FLAG_RUN_AS,
    FLAG_ON_OUTAGE,
    FLAG_PAUSE_LIMIT,
    FLAG_WARM,
    FLAG_WARM_ANNOUNCES,
    FLAG_CHECK,
    FLAG_CHECK_AS,
    FLAG_CHECK_INTERVAL,
    FLAG_CHECK_FAILURES,
    FLAG_STARTUP_PROBE, /* these three are in the order of enum vital_kind */
    FLAG_LIVENESS_PROBE,
    FLAG_READINESS_PROBE,
    FLAG_REVISION,
    FLAG_HEALTHY_AFTER,
    FLAG_TRIAL_TIMEOUT,
    FLAG_UNREADY_IF_STRANDED,
    FLAG_CLEANUP,
    FLAG_CLEANUP_TIMEOUT,
    FLAG_HTTP,
    FLAG_STATUS_FILE,
    FLAG_ONE_OF,
    FLAG_SLOTS,
    FLAGS
};

extern const struct setting run_flags[FLAGS + 1];

/* It borrows from the arguments. A text is NULL if its option is not set. */
struct run_config {
    const char *groups[RUN_GROUPS_MAX]; /* one group, or those of --one-of or --slots */
    size_t group_count;
    char *one_of;           /* owned: the names of --one-of, to which `groups` points */
    bool has_slots;         /* --slots: the number of a group is its slot, and `groups` owns the names */
    const char *base_group; /* --slots: the group without a number, whose lock slot 0 also needs (slots.h); NULL: none */

    leasehold_options *options; /* owned: the settings of the arguments, and what the options of `run` add to them */
    struct election_settings election;
    /* Half of the renew deadline. No work starts if less than this is left of the term (docs/internals/design.md, rule "dead before
     * expiry"). */
    int64_t half_deadline_ns;

    struct supervisor_options supervisor; /* without `path`, `as`, `cleanup`, the hook and the functions */
    const char *run_as, *cleanup;
    bool announces; /* --warm-announces */

    const char *check, *check_as;
    struct health health; /* when --check reports that the worker hangs */

    struct vital_spec vitals[VITALS]; /* owned: the probes of the worker */
    struct rollout_settings rollout;  /* revision "": no --revision */

    struct vital_spec pre_stop;             /* owned: the hook in PRE_STOP_VARIABLE */
    char pre_stop_fault[FLAGS_MESSAGE_MAX]; /* why that variable is ignored; "": it is not */

    struct once_every once_every; /* without the times of this start; interval_us 0: no --once-every */
    int skipped_status;           /* or SKIPPED_STATUS_UNSET */

    const char *http, *local_lock, *status_file, *events;
    bool json;
    int verbose;
};

/* True if the worker continues on the files of its container, and the kubelet replaces that container when the run ends. Copies that work
 * at once continue nothing, but their hook can drain the container. */
bool run_config_has_own_container(const struct run_config *c);

/* True if CMD may gain privileges by a set-user-ID program. PID 1 can end any process, since its exit ends the container. With --run-as,
 * the user has asked for a worker without privileges. */
bool run_config_allows_new_privs(const struct run_config *c, bool is_pid_1);

static inline bool run_config_has_hook(const struct run_config *c)
{
    return c->pre_stop.action != VITAL_NONE;
}

/* Reads arguments whose command has run_flags, and PRE_STOP_VARIABLE. Prints nothing, and uses no file, socket or clock.
 *
 * Returns 0, or a message about the first error and its kind: LEASEHOLD_ERR_SETTINGS if options_election() rejects the settings,
 * LEASEHOLD_ERR_MEMORY if they cannot be copied, else LEASEHOLD_ERR_OPTION. After an error, *ret keeps what was read before it. The groups
 * and the time for --cleanup are read first. Call run_config_free() in any case. */
int run_config_read(const struct arguments *a, struct run_config *ret, char message[FLAGS_MESSAGE_MAX]);
void run_config_free(struct run_config *c);

/* Returns how long a worker can count as starting with --in-application. 0: its stop signal is never withheld. */
int64_t run_config_start_limit_ns(const struct run_config *c);

#endif
