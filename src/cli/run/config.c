#include "cli/run/config.h"

#include <stdlib.h>
#include <string.h>

#include "base/time.h"
#include "cli/daemon/check.h"
#include "cli/run/vitals.h"
#include "settings/locks.h"
#include "settings/stop_time.h"
#include "supervisor/signals.h"

enum { ONCE_EVERY_MIN_S = 2 };
constexpr int64_t HEALTHY_AFTER_NS = 5 * NS_PER_S;
constexpr int64_t TRIAL_TIMEOUT_NS = 600 * NS_PER_S; /* the default of progressDeadlineSeconds */
/* So long a worker counts as starting, beyond the time that its probes allow. It is the default of progressDeadlineSeconds. */
constexpr int64_t START_LIMIT_NS = 600 * NS_PER_S;
/* After a crash, each start of a job waits for the whole lease. If its scheduler ends it sooner, as after a minute, no job runs. */
constexpr int64_t JOB_LEASE_MAX_NS = 45 * NS_PER_S;
constexpr int64_t CLEANUP_TIMEOUT_NS = 2 * NS_PER_S;
constexpr int64_t CLEANUP_TIMEOUT_MIN_NS = 100 * NS_PER_MS;
/* With --on-outage=pause, the work is frozen between stop_at and SUPERVISOR_KILL_LEAD_NS before kill_at. */
constexpr int64_t PAUSE_STOP_TIMEOUT_MIN_NS = SUPERVISOR_KILL_LEAD_NS + 100 * NS_PER_MS;

/* ---- groups ---- */

static bool read_one_of(struct run_config *c, const char *list, char message[FLAGS_MESSAGE_MAX])
{
    char *rest = c->one_of = strdup(list);
    if (!rest)
        return flags_error(message, "out of memory");

    while (rest) {
        const char *name = strsep(&rest, ",");
        for (size_t i = 0; i < c->group_count; i++)
            if (strcmp(c->groups[i], name) == 0)
                return flags_error(message, "--one-of names '%s' twice", name);
        if (name[0] == '-')
            return flags_error(message, "--one-of names a group that begins with '-', which `release` would read as an option");
        if (c->group_count == ONE_OF_MAX)
            return flags_error(message, "--one-of takes at most %d groups", ONE_OF_MAX);
        c->groups[c->group_count++] = name;
    }
    return true;
}

static bool read_slots(struct run_config *c, const struct arguments *a, char message[FLAGS_MESSAGE_MAX])
{
    int count = 0;
    if (!flags_read_number(a, FLAG_SLOTS, SLOTS_MAX, &count, message))
        return false;

    c->has_slots = true;
    if (!slots_names(a->operands[0], count, c->groups))
        return flags_error(message, "out of memory");
    c->group_count = (size_t)count;

    /* With --slots 1 --lock-name, candidates without --slots use the same lock. */
    c->base_group = locks_name_one_lease(c->options) ? NULL : a->operands[0];
    return true;
}

static bool read_groups(struct run_config *c, const struct arguments *a, char message[FLAGS_MESSAGE_MAX])
{
    const char *list = a->values[FLAG_ONE_OF];
    const char *usage = a->command->usage;
    if (list && a->operands_count > 0)
        return flags_error(message, "takes one GROUP or --one-of, but got both '%s' and --one-of" FLAGS_USAGE, a->operands[0], usage);
    if (!list && a->operands_count != 1)
        return flags_error(message, "needs one GROUP, a name of your choice, or --one-of" FLAGS_USAGE, usage);
    if (a->rest_count == 0)
        return flags_error(message, "needs %s" FLAGS_USAGE, a->rest ? "CMD after --" : "-- and then CMD", usage);

    if (!list && !a->values[FLAG_SLOTS]) {
        c->groups[c->group_count++] = a->operands[0];
        return true;
    }

    if (leasehold_options_set(c->options, "balance", "one") < 0)
        return flags_error(message, "out of memory");
    return list ? read_one_of(c, list, message) : read_slots(c, a, message);
}

static bool check_names(const struct run_config *c, char message[FLAGS_MESSAGE_MAX])
{
    for (size_t i = 0; i < c->group_count; i++)
        if (!locks_group_is_good(c->options, c->groups[i], message))
            return false;
    return true;
}

/* ---- the durations of the election ---- */

static bool reserve_cleanup(struct run_config *c, const struct arguments *a, char message[FLAGS_MESSAGE_MAX])
{
    int64_t limit_ns = CLEANUP_TIMEOUT_NS;
    if (!flags_read_duration(a, FLAG_CLEANUP_TIMEOUT, &limit_ns, message))
        return false;
    if (limit_ns < CLEANUP_TIMEOUT_MIN_NS)
        return flags_error(message, "--cleanup-timeout '%s' must be at least 100 ms", a->values[FLAG_CLEANUP_TIMEOUT]);

    if (c->cleanup)
        c->supervisor.cleanup_timeout_ns = c->options->traits.cleanup_ns = limit_ns;
    return true;
}

static bool read_election(struct run_config *c, char message[FLAGS_MESSAGE_MAX])
{
    char why[MESSAGE_MAX], limit[SETTING_DURATION_MAX];
    if (options_election(c->options, &c->election, why) == 0)
        return true;
    if (!c->cleanup)
        return flags_error(message, "%s", why);

    setting_duration_text(c->supervisor.cleanup_timeout_ns, limit);
    return flags_error(message, "%s; --cleanup-timeout takes another %s", why, limit);
}

/* With --on-outage=pause the term lasts longer, since it takes less time to freeze the worker than to stop it: for the election, the time
 * to freeze is the stop timeout. The supervisor knows the real one, for a worker that cannot be frozen. */
static bool prolong_term(struct run_config *c, char message[FLAGS_MESSAGE_MAX])
{
    const struct {
        enum setting_id id;
        int64_t ns;
    } durations[] = {
        { SETTING_RENEW_DEADLINE, c->election.renew_deadline_ns },
        { SETTING_RENEW_INTERVAL, c->election.renew_interval_ns },
        { SETTING_RETRY_PERIOD, c->election.retry_period_ns },
        { SETTING_STOP_TIMEOUT, time_min(c->election.stop_timeout_ns, SUPERVISOR_FREEZE_LEAD_NS) },
    };

    /* A lease that follows the renew deadline would shrink with the stop timeout. */
    bool lease_follows = c->election.lease_duration_ns != options_number(c->options, SETTING_LEASE_DURATION);
    if (lease_follows && options_set_duration(c->options, SETTING_LEASE_DURATION, c->election.lease_duration_ns) < 0)
        return flags_error(message, "out of memory");
    for (size_t i = 0; i < sizeof durations / sizeof *durations; i++)
        if (options_set_duration(c->options, durations[i].id, durations[i].ns) < 0)
            return flags_error(message, "out of memory");
    return read_election(c, message);
}

/* ---- the worker ---- */

static bool read_stop(struct run_config *c, const struct arguments *a, char message[FLAGS_MESSAGE_MAX])
{
    struct supervisor_options *s = &c->supervisor;
    const char *name = a->values[FLAG_STOP_SIGNAL];
    if (name && (s->stop_signal = signal_number(name)) < 0)
        return flags_error(message, "--stop-signal '%s' is not a signal; write a name such as TERM, or a number", name);

    s->has_chosen_signal = name != NULL;
    s->stop_timeout_ns = c->election.stop_timeout_ns;
    return flags_read_duration(a, FLAG_DRAIN_TIMEOUT, &s->drain_timeout_ns, message);
}

static bool asks_for_pause(const struct arguments *a)
{
    return a->values[FLAG_ON_OUTAGE] && strcmp(a->values[FLAG_ON_OUTAGE], "pause") == 0;
}

static bool read_outage(struct run_config *c, const struct arguments *a, char message[FLAGS_MESSAGE_MAX])
{
    struct supervisor_options *s = &c->supervisor;
    const char *outage = a->values[FLAG_ON_OUTAGE];
    s->pause = c->options->traits.pauses_work = asks_for_pause(a);

    if (outage && !s->pause && strcmp(outage, "stop") != 0)
        return flags_error(message, "--on-outage '%s' must be stop or pause", outage);
    if (s->pause && c->election.stop_timeout_ns < PAUSE_STOP_TIMEOUT_MIN_NS)
        return flags_error(message, "--on-outage=pause needs a --stop-timeout of at least %d ms: it takes a moment to freeze the worker",
                           (int)(PAUSE_STOP_TIMEOUT_MIN_NS / NS_PER_MS));
    return flags_read_duration(a, FLAG_PAUSE_LIMIT, &s->pause_limit_ns, message);
}

/* The worker has as long to stop in an outage as in a planned stop, and the default lease grows to fit (settings/stop_time.h). */
static bool reserve_drain(struct run_config *c, char message[FLAGS_MESSAGE_MAX])
{
    struct supervisor_options *s = &c->supervisor;
    if (!s->pause && !c->options->values[SETTING_STOP_TIMEOUT].text)
        s->outage_timeout_ns = s->drain_timeout_ns;

    c->options->traits.drain_ns = s->drain_timeout_ns;
    return read_election(c, message);
}

/* The default lease has grown for hook and worker. Any other has only the worker's time, of which the hook may take half. */
static void share_time_with_hook(struct run_config *c)
{
    struct supervisor_options *s = &c->supervisor;
    if (s->outage_timeout_ns > 0 && c->election.grown_lease_ns > 0) {
        s->after_hook_ns = time_min(s->drain_timeout_ns, STOP_TIME_RESERVE_MAX_S * NS_PER_S) + SUPERVISOR_KILL_LEAD_NS;
        return;
    }

    int64_t left_ns = election_settings_kill_ns(&c->election) - election_settings_term_ns(&c->election);
    s->after_hook_ns = time_min(left_ns, time_max(s->stop_timeout_ns, s->outage_timeout_ns));
    s->hook_share_ns = s->after_hook_ns / 2;
}

int64_t run_config_start_limit_ns(const struct run_config *c)
{
    /* --signal-group asks for a signal to CMD's children, too, which a plain Pod never sends. */
    return c->supervisor.group ? 0 : START_LIMIT_NS + vitals_start_limit_ns(c->vitals, false);
}

static bool read_vitals(struct run_config *c, const struct arguments *a, char message[FLAGS_MESSAGE_MAX])
{
    for (enum vital_kind kind = 0; kind < VITALS; kind++)
        if (!vital_spec_read(kind, a->values[FLAG_STARTUP_PROBE + (int)kind], &c->vitals[kind], message))
            return false;

    if (c->supervisor.in_application)
        c->supervisor.start_limit_ns = run_config_start_limit_ns(c);
    return true;
}

/* Under the kubelet, too, a hook that cannot run does not keep the worker from starting. */
static void read_pre_stop(struct run_config *c)
{
    const char *text = getenv(PRE_STOP_VARIABLE);
    if (text && text[0] && !vital_spec_read_hook(text, &c->pre_stop, c->pre_stop_fault))
        vital_spec_free(&c->pre_stop);
    c->options->traits.has_hook |= run_config_has_hook(c); /* `inject` sets it from the manifest */
}

/* The heirs of a job are other starts, which stay only with --rerun. flags_rules.c has the warning. */
static bool keep_short_lease_for_job(struct run_config *c, const struct arguments *a, char message[FLAGS_MESSAGE_MAX])
{
    bool has_no_standbys = a->values[FLAG_ONCE_EVERY] && !a->values[FLAG_RERUN];
    if (has_no_standbys && leasehold_options_set(c->options, "outlive", "0s") < 0)
        return flags_error(message, "out of memory");
    return true;
}

/* No machine repeats a job without --rerun, so it needs no quick failover, and an outage must not cost its run. The lease only delays the
 * next run after a crash. A wrong interval is left to read_once_every(). */
static bool lengthen_lease_for_job(struct run_config *c, const struct arguments *a, char message[FLAGS_MESSAGE_MAX])
{
    const struct setting_value *values = c->options->values;
    bool is_chosen = values[SETTING_LEASE_DURATION].text || values[SETTING_RENEW_DEADLINE].text;
    if (a->values[FLAG_RERUN] || is_chosen || stop_time_peers_limit_lease(c->options))
        return true;

    int64_t interval_ns = 0;
    if (!flags_read_duration(a, FLAG_ONCE_EVERY, &interval_ns, message))
        return true;

    int64_t lease_ns = time_min(interval_ns / 2 / NS_PER_S * NS_PER_S, JOB_LEASE_MAX_NS);
    if (lease_ns > election_settings_default().lease_duration_ns && options_set_duration(c->options, SETTING_LEASE_DURATION, lease_ns) < 0)
        return flags_error(message, "out of memory");
    return true;
}

static bool read_once_every(struct run_config *c, const struct arguments *a, char message[FLAGS_MESSAGE_MAX])
{
    int64_t interval_ns = 0;
    if (!a->values[FLAG_ONCE_EVERY])
        return true;
    if (!flags_read_duration(a, FLAG_ONCE_EVERY, &interval_ns, message))
        return false;
    if (interval_ns < ONCE_EVERY_MIN_S * NS_PER_S)
        return flags_error(message, "--once-every '%s' must be at least %d s", a->values[FLAG_ONCE_EVERY], ONCE_EVERY_MIN_S);

    const char *status = a->values[FLAG_SKIPPED_STATUS];
    c->skipped_status = status ? 0 : SKIPPED_STATUS_UNSET;
    if (status && strcmp(status, "0") != 0 && !flags_read_number(a, FLAG_SKIPPED_STATUS, EXIT_STATUS_MAX, &c->skipped_status, message))
        return false;

    c->once_every.interval_us = interval_ns / NS_PER_US;
    c->once_every.reruns = a->values[FLAG_RERUN] != NULL;
    c->once_every.forces = a->values[FLAG_FORCE] != NULL;
    c->election.long_lease_max_ns = c->options->traits.long_lease_max_ns = once_every_long_lease_max_ns(&c->once_every);
    c->supervisor.once = true;
    c->supervisor.record_timeout_ns = once_every_record_limit_ns(&c->once_every, c->election.lease_duration_ns);
    /* A forced run does not know the schedule. But a scheduled start waits half the interval for it. */
    c->supervisor.interval_ns = c->once_every.forces ? interval_ns / 2 : interval_ns;
    c->supervisor.cleans_as_leader = c->cleanup != NULL;
    return true;
}

/* Returns how long after the beginning of a term the worker must pass its probes. With `has_started`: how long after it has passed its
 * startup probe. */
static int64_t startup_ns(const struct run_config *c, bool has_started, int64_t trial_timeout_ns)
{
    int64_t ns = vitals_start_limit_ns(c->vitals, has_started);
    bool awaits_startup_probe = !has_started && c->vitals[VITAL_STARTUP].action != VITAL_NONE;
    /* The numbers of a readiness probe are not meant as a limit for the start, nor is the short lease of fast failover. */
    int64_t usual_ns = 2 * (election_settings_slow_lease_ns(&c->election) - c->election.grown_lease_ns);
    if (c->vitals[VITAL_READINESS].action != VITAL_NONE && !awaits_startup_probe)
        ns = time_max(ns, time_min(usual_ns, trial_timeout_ns));
    if (c->check)
        ns = time_max(ns, time_min(c->health.interval_ns, VITALS_START_MAX_NS / CHECK_FAILURES_MAX) * (c->health.failures_max + 1));
    return ns + c->half_deadline_ns + c->supervisor.cleanup_timeout_ns;
}

static bool read_revision(struct run_config *c, const struct arguments *a, char message[FLAGS_MESSAGE_MAX])
{
    const char *revision = a->values[FLAG_REVISION];
    int64_t timeout_ns = TRIAL_TIMEOUT_NS;
    if (!flags_read_duration(a, FLAG_TRIAL_TIMEOUT, &timeout_ns, message))
        return false;

    struct rollout_settings *s = &c->rollout;
    *s = (struct rollout_settings){ .startup_ns = startup_ns(c, false, timeout_ns),
                                    .after_startup_ns = startup_ns(c, true, timeout_ns),
                                    .trial_timeout_ns = c->vitals[VITAL_READINESS].action != VITAL_NONE ? timeout_ns : 0,
                                    .healthy_after_ns = HEALTHY_AFTER_NS,
                                    .lease_ns = election_settings_usual_lease_ns(&c->election),
                                    .renew_interval_ns = c->election.renew_interval_ns };
    if (revision && !revisions_name_is_good(revision))
        return flags_error(message,
                           "--revision '%.80s' must be 1 to %d ASCII characters without spaces, such as the Pod's label pod-template-hash",
                           revision, REVISIONS_NAME_MAX);
    if (revision && strstr(revision, "$(")) /* all versions would have this revision */
        return flags_error(message, "--revision '%s' names a variable that Kubernetes has not replaced; define it in the container's env",
                           revision);

    snprintf(s->revision, sizeof s->revision, "%s", revision ? revision : "");
    return flags_read_duration(a, FLAG_HEALTHY_AFTER, &s->healthy_after_ns, message);
}

/* ---- the whole ---- */

/* Takes the options that need no check here. */
static void take_unchecked(struct run_config *c, const struct arguments *a)
{
    c->supervisor.argv = a->rest;
    c->supervisor.once = a->values[FLAG_ONCE] != NULL;
    c->supervisor.group = a->values[FLAG_GROUP] != NULL;
    c->supervisor.allow_new_privs = a->values[FLAG_ALLOW_NEW_PRIVS] != NULL;
    c->supervisor.warm = a->values[FLAG_WARM] != NULL;
    c->announces = a->values[FLAG_WARM_ANNOUNCES] != NULL;
    c->options->traits.unready_if_stranded = a->values[FLAG_UNREADY_IF_STRANDED] && !c->supervisor.warm;
    c->options->traits.keeps_lease = a->values[FLAG_ONCE_EVERY] || asks_for_pause(a);
    c->supervisor.in_application = options_number(a->options, SETTING_IN_APPLICATION) == 1;
    c->run_as = a->values[FLAG_RUN_AS];
    c->cleanup = a->values[FLAG_CLEANUP];
    c->check = a->values[FLAG_CHECK];
    c->check_as = a->values[FLAG_CHECK_AS];

    const char *local_lock = options_value(a->options, SETTING_LOCAL_LOCK);
    c->local_lock = local_lock[0] ? local_lock : NULL;
    c->http = a->values[FLAG_HTTP];
    const char *port = c->http ? strrchr(c->http, ':') : NULL;
    if (port) /* a NetworkPolicy needs a fixed number, and this one is known to suit the Pod */
        c->options->traits.peer_port = (uint16_t)strtoul(port + 1, NULL, 10);
    c->status_file = a->values[FLAG_STATUS_FILE];

    c->json = a->json;
    c->verbose = a->verbose;
    c->events = a->values[FLAG_EVENTS];
    if (!c->events && c->verbose) /* so a standby also shows what it is waiting for */
        c->events = "fd:2";
}

int run_config_read(const struct arguments *a, struct run_config *ret, char message[FLAGS_MESSAGE_MAX])
{
    *ret = (struct run_config){ .options = leasehold_options_copy(a->options), .supervisor = supervisor_options_default() };
    if (!ret->options) {
        flags_error(message, "out of memory");
        return LEASEHOLD_ERR_MEMORY;
    }
    ret->options->traits.kills_work = true;
    take_unchecked(ret, a);
    read_pre_stop(ret);

    if (!read_groups(ret, a, message) || !check_names(ret, message) || !reserve_cleanup(ret, a, message))
        return LEASEHOLD_ERR_OPTION;
    if (!keep_short_lease_for_job(ret, a, message) || !lengthen_lease_for_job(ret, a, message) || !read_election(ret, message))
        return LEASEHOLD_ERR_SETTINGS;
    ret->half_deadline_ns = ret->election.renew_deadline_ns / 2;

    if (!read_stop(ret, a, message) || !read_outage(ret, a, message) || !read_vitals(ret, a, message))
        return LEASEHOLD_ERR_OPTION;
    if (!reserve_drain(ret, message))
        return LEASEHOLD_ERR_SETTINGS;
    share_time_with_hook(ret);
    if (!check_read(a, FLAG_CHECK_INTERVAL, FLAG_CHECK_FAILURES, &ret->health, message) || !read_once_every(ret, a, message))
        return LEASEHOLD_ERR_OPTION;
    ret->health.alone_ns = check_alone_ns(&ret->election);
    if (!read_revision(ret, a, message))
        return LEASEHOLD_ERR_OPTION;

    if (ret->supervisor.pause && !prolong_term(ret, message))
        return LEASEHOLD_ERR_OPTION;
    ret->supervisor.release_timeout_ns = 3 * election_settings_patience_ns(&ret->election);
    return 0;
}

bool run_config_has_own_container(const struct run_config *c)
{
    bool is_converted = c->supervisor.in_application && c->rollout.revision[0];
    bool is_job = c->supervisor.once || c->once_every.interval_us;
    bool works_alone = !c->has_slots && c->group_count == 1;
    return is_converted && !is_job && (works_alone || run_config_has_hook(c));
}

bool run_config_allows_new_privs(const struct run_config *c, bool is_pid_1)
{
    return c->supervisor.allow_new_privs || (is_pid_1 && !c->run_as);
}

void run_config_free(struct run_config *c)
{
    if (c->has_slots)
        slots_free(c->groups, RUN_GROUPS_MAX);
    free(c->one_of);
    for (enum vital_kind kind = 0; kind < VITALS; kind++)
        vital_spec_free(&c->vitals[kind]);
    vital_spec_free(&c->pre_stop);
    leasehold_options_unref(c->options);
    *c = (struct run_config){ .options = NULL };
}
