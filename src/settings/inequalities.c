/* Makes the durations of an election from its options. If they contradict each other, explains the first rule that they break. */
#include <stdio.h>

#include "base/append.h"
#include "base/bug.h"
#include "base/time.h"
#include "settings/durations.h"
#include "settings/lease_search.h"
#include "settings/long_lease.h"
#include "settings/options.h"
#include "settings/priority.h"
#include "settings/stop_time.h"
#include "wire/dialect.h"

#define TENTH INT64_C(100000000)

/* Writes a duration rounded down to tenths of a second. That is safe for an upper limit: a shorter duration is also allowed. */
static void tenths(int64_t ns, char ret[SETTING_DURATION_MAX])
{
    if (ns >= TENTH && ns % (10 * TENTH) != 0)
        snprintf(ret, SETTING_DURATION_MAX, "%lld.%llds", (long long)(ns / TENTH / 10), (long long)(ns / TENTH % 10));
    else
        setting_duration_text(ns, ret);
}

static void explain_stop(const struct election_settings *s, const struct election_settings_problem *p, char message[MESSAGE_MAX])
{
    char deadline[SETTING_DURATION_MAX], left[SETTING_DURATION_MAX], stop[SETTING_DURATION_MAX], lease[SETTING_DURATION_MAX],
        most[SETTING_DURATION_MAX];
    int64_t left_ns = election_settings_kill_ns(s) - s->renew_deadline_ns;
    tenths(s->renew_deadline_ns, deadline);
    tenths(left_ns, left);
    tenths(s->stop_timeout_ns, stop);
    tenths(s->lease_duration_ns, lease);
    tenths(p->bound_ns, most);
    if (p->bound_ns <= 0)
        snprintf(message, MESSAGE_MAX,
                 "lease-duration %s leaves no time to work: clock-rate-error, kill-margin and stop-timeout take all of it", lease);
    else if (s->stop_timeout_ns <= 0)
        snprintf(
            message, MESSAGE_MAX,
            "renew-deadline %s leaves no time to stop the work before the lease expires: with lease-duration %s it must be less than %s",
            deadline, lease, most);
    else
        snprintf(message, MESSAGE_MAX,
                 "renew-deadline %s leaves %s to stop the work, but stop-timeout is %s: with lease-duration %s it may be at most %s",
                 deadline, left_ns > 0 ? left : "no time", stop, lease, most);
}

static void explain(const struct election_settings *s, const struct election_settings_problem *p, char message[MESSAGE_MAX])
{
    char value[SETTING_DURATION_MAX], bound[SETTING_DURATION_MAX], retry[SETTING_DURATION_MAX];
    tenths(p->value_ns, value);
    tenths(p->bound_ns, bound);
    tenths(s->retry_period_ns, retry);
    switch (p->error) {
    case ELECTION_SETTINGS_NOT_POSITIVE:
        snprintf(message, MESSAGE_MAX, "%s is %s, but must be %s", p->setting, value, p->bound_ns > 0 ? "above 0" : "at least 0");
        break;
    case ELECTION_SETTINGS_LEASE_FRACTION:
        setting_duration_text(p->value_ns, value);
        snprintf(message, MESSAGE_MAX, "lease-duration is %s, but a Lease records whole seconds: write 2s to 24h", value);
        break;
    case ELECTION_SETTINGS_JITTER:
        snprintf(message, MESSAGE_MAX, "jitter is %d.%02d, but must be at least 1", s->jitter_percent / 100, s->jitter_percent % 100);
        break;
    case ELECTION_SETTINGS_LEASE_OVER_DEADLINE:
        snprintf(message, MESSAGE_MAX, "lease-duration %s must be longer than renew-deadline %s", value, bound);
        break;
    case ELECTION_SETTINGS_DEADLINE_OVER_RETRY:
        snprintf(message, MESSAGE_MAX, "renew-deadline %s must be longer than retry-period %s times jitter %d.%02d, that is %s", value,
                 retry, s->jitter_percent / 100, s->jitter_percent % 100, bound);
        break;
    case ELECTION_SETTINGS_NO_TIME_TO_RENEW:
        snprintf(message, MESSAGE_MAX, "renew-interval %s leaves no time for two more tries before renew-deadline %s: it must be shorter",
                 value, bound);
        break;
    case ELECTION_SETTINGS_NO_TIME_TO_STOP:
        explain_stop(s, p, message);
        break;
    case ELECTION_SETTINGS_TOO_LONG:
        snprintf(message, MESSAGE_MAX, "%s is %s, but may be at most %s", p->setting, value, bound);
        break;
    case ELECTION_SETTINGS_STAMP_UNIT:
        snprintf(message, MESSAGE_MAX, "%s is %s, but timestamps of this kind of lock have whole seconds: at least %s", p->setting, value,
                 bound);
        break;
    case ELECTION_SETTINGS_OK:
    case ELECTION_SETTINGS_ERRORS:
        BUG_UNLESS(false);
    }
}

static struct durations defaults_of(const leasehold_options *o)
{
    const leasehold_options bare = { .values[SETTING_LOCK] = o->values[SETTING_LOCK] };
    return (struct durations){ options_number(&bare, SETTING_LEASE_DURATION), options_number(&bare, SETTING_RENEW_DEADLINE),
                               options_number(&bare, SETTING_RETRY_PERIOD) };
}

/* The part of the lease duration that a leader can rely on. Camel's lock judges our record by its own clock and its own lease duration
 * (docs/internals/design.md, "The lock"). So the shorter of both durations counts, less the clock skew. In a ConfigMap any candidate may be
 * Camel's lock, in a Lease only if peer-lease is set. */
static int64_t judged_lease_ns(const leasehold_options *o, const struct dialect *dialect, int64_t lease_ns)
{
    int64_t peer_ns = options_number(o, SETTING_PEER_LEASE);
    if (peer_ns == 0 && !dialect->shared)
        return lease_ns;
    int64_t least_ns = peer_ns > 0 && peer_ns < lease_ns ? peer_ns : lease_ns;
    return least_ns - options_number(o, SETTING_MAX_CLOCK_SKEW);
}

int64_t options_foreign_lease(const leasehold_options *o)
{
    int64_t peer_ns = options_number(o, SETTING_PEER_LEASE);
    return peer_ns > 0 && !o->values[SETTING_FOREIGN_LEASE].text ? peer_ns : options_number(o, SETTING_FOREIGN_LEASE);
}

/* Lets the work end so much earlier. It keeps its time to stop, and the renew deadline becomes shorter, unless that is set. If there is not
 * enough time, election_settings_check() explains it. */
static void reserve_cleanup(const leasehold_options *o, struct election_settings *s)
{
    if (o->traits.cleanup_ns == 0)
        return;
    s->kill_margin_ns += o->traits.cleanup_ns;
    int64_t kill_ns = election_settings_kill_ns(s);
    if (!o->values[SETTING_RENEW_DEADLINE].text && kill_ns > s->stop_timeout_ns)
        s->renew_deadline_ns = time_min(s->renew_deadline_ns, kill_ns - s->stop_timeout_ns);
    else if (!o->values[SETTING_STOP_TIMEOUT].text && kill_ns > s->renew_deadline_ns)
        s->stop_timeout_ns = time_min(s->stop_timeout_ns, kill_ns - s->renew_deadline_ns);
    if (!o->values[SETTING_RENEW_INTERVAL].text)
        s->renew_interval_ns = s->renew_deadline_ns / 3;
}

/* Returns the durations that follow from `lease_ns` and the other settings. They can break a rule, and have neither the priority nor the
 * long lease. */
static struct election_settings unchecked_with_lease(const leasehold_options *o, int64_t lease_ns)
{
    const struct dialect *dialect = options_dialect(o);
    struct election_settings s = election_settings_default();
    s.lease_duration_ns = lease_ns;
    s.renew_deadline_ns = o->values[SETTING_RENEW_DEADLINE].number; /* 0: not set, so durations_complete() chooses it */
    s.renew_interval_ns = options_number(o, SETTING_RENEW_INTERVAL);
    s.retry_period_ns = o->values[SETTING_RETRY_PERIOD].number;
    s.stop_timeout_ns = options_number(o, SETTING_STOP_TIMEOUT);
    s.kill_margin_ns = options_number(o, SETTING_KILL_MARGIN);
    s.foreign_lease_ns = options_foreign_lease(o);
    s.jitter_percent = (int32_t)options_number(o, SETTING_JITTER);
    s.rate_error_ppm = (int32_t)options_number(o, SETTING_CLOCK_RATE_ERROR);
    s.retry_on_error_ns = options_number(o, SETTING_RETRY_ON_ERROR_INTERVAL);
    s.judged_lease_ns = judged_lease_ns(o, dialect, s.lease_duration_ns);
    s.stamp_unit_us = dialect->stamp_unit_us;
    s.shared_object = dialect->shared;
    s.only_marks_release = dialect->shared;
    struct durations defaults = defaults_of(o);
    s = durations_complete(&s, &defaults);
    reserve_cleanup(o, &s);
    s.work_is_killed = o->traits.kills_work;
    s.work_is_elsewhere = o->traits.work_is_elsewhere;
    s.long_lease_max_ns = o->traits.long_lease_max_ns;
    if (o->traits.kills_work && !o->values[SETTING_RENEW_INTERVAL].text)
        s.renew_interval_ns = time_min(s.renew_interval_ns, s.retry_period_ns);
    return s;
}

/* Returns the chosen lease, or else the default before it grows with the time to stop. */
static int64_t usual_lease_ns(const leasehold_options *o)
{
    struct election_settings s = unchecked_with_lease(o, options_number(o, SETTING_LEASE_DURATION));
    return stop_time_lease_for_deadline(o, &s);
}

static struct election_settings unchecked(const leasehold_options *o)
{
    return unchecked_with_lease(o, usual_lease_ns(o));
}

static struct election_settings without_stop_timeout(const leasehold_options *o)
{
    leasehold_options without = *o;
    without.values[SETTING_STOP_TIMEOUT] = (struct setting_value){ .text = NULL };
    return unchecked_with_lease(&without, usual_lease_ns(o));
}

/* Returns the same as unchecked(), but a default lease has grown with the time to stop. */
static struct election_settings fitted(const leasehold_options *o)
{
    struct election_settings usual = without_stop_timeout(o);
    if (election_settings_check(&usual, NULL) < 0)
        return unchecked(o);

    struct election_settings grown = stop_time_fit(o, &usual);
    if (grown.grown_lease_ns == 0)
        return unchecked(o);
    if (election_settings_check(&grown, NULL) == 0)
        return grown;

    /* The lease has reached its limit, so the stop timeout takes the rest from the renew deadline. */
    struct election_settings s = unchecked_with_lease(o, grown.lease_duration_ns);
    s.grown_lease_ns = grown.grown_lease_ns;
    return s;
}

/* ---- advice for a long stop timeout ---- */

/* A stop timeout that nearly fills the lease shortens the derived durations, so that these break another rule. */
static bool stop_timeout_is_too_long(const leasehold_options *o, const struct election_settings_problem *problem)
{
    if (!o->values[SETTING_STOP_TIMEOUT].text)
        return false;

    struct election_settings s = without_stop_timeout(o);
    return problem->error == ELECTION_SETTINGS_NO_TIME_TO_STOP || election_settings_check(&s, NULL) == 0;
}

struct outage_goal {
    const leasehold_options *options;
    int64_t outage_ns;
};

static bool survives_outage(const void *user, int64_t lease_ns)
{
    const struct outage_goal *goal = user;
    char ignored[MESSAGE_MAX];
    struct election_settings s = unchecked_with_lease(goal->options, lease_ns);
    bool is_accepted = election_settings_check(&s, NULL) == 0 && long_lease_add(goal->options, &s, ignored) == 0;
    return is_accepted && election_settings_outage_ns(&s) >= goal->outage_ns;
}

/* Names a longer lease with which the other settings are accepted, and the work survives as long an outage as by default. There may be
 * none, as when peer-lease, outlive or renew-deadline is in the way. */
static void advise_lease(const leasehold_options *o, char message[MESSAGE_MAX])
{
    const leasehold_options bare = { .values[SETTING_LOCK] = o->values[SETTING_LOCK], .traits.kills_work = o->traits.kills_work };
    struct election_settings usual = unchecked(&bare);
    struct outage_goal goal = { .options = o, .outage_ns = election_settings_outage_ns(&usual) };
    int64_t too_short_s = time_max(options_number(o, SETTING_LEASE_DURATION), options_number(o, SETTING_STOP_TIMEOUT)) / NS_PER_S;

    struct lease_search search = { .least_s = too_short_s + 1, .steps = LEASE_STEPS_ROUND, .is_enough = survives_outage, .user = &goal };
    struct lease_advice advice = lease_search_run(o, &search);
    if (advice.condition)
        append_text(message, MESSAGE_MAX, " (lease-duration %ds is enough, %s)", advice.seconds, advice.condition);
    else if (advice.seconds > 0)
        append_text(message, MESSAGE_MAX, " (lease-duration %ds is enough)", advice.seconds);
}

/* ---- advice for a long renew deadline ---- */

/* Names the setting that keeps the lease from following a chosen renew deadline. */
static void advise_following(const leasehold_options *o, const struct election_settings_problem *problem, char message[MESSAGE_MAX])
{
    bool lease_is_short = problem->error == ELECTION_SETTINGS_LEASE_OVER_DEADLINE || problem->error == ELECTION_SETTINGS_NO_TIME_TO_STOP;
    bool are_both_chosen = o->values[SETTING_RENEW_DEADLINE].text && o->values[SETTING_LEASE_DURATION].text;
    if (lease_is_short && are_both_chosen && !stop_time_peers_limit_lease(o))
        append_text(message, MESSAGE_MAX, "; leave out lease-duration, since its default follows renew-deadline");
}

/* ---- the whole ---- */

static int read_election(const leasehold_options *o, bool advises, struct election_settings *ret, char message[MESSAGE_MAX])
{
    struct election_settings s = fitted(o);
    s.stop_renewal_ns = time_max(o->traits.kills_work ? o->traits.drain_ns : s.stop_renewal_ns, options_number(o, SETTING_STOP_TIMEOUT));
    s.stop_renewal_ns = stop_time_with_hook(o, s.stop_renewal_ns);
    if (priority_read(options_value(o, SETTING_PRIORITY), options_value(o, SETTING_PLACE), &s.priority, message) < 0)
        return LEASEHOLD_ERR_SETTINGS;

    struct election_settings_problem problem;
    if (election_settings_check(&s, &problem) < 0) {
        explain(&s, &problem, message);
        if (advises && stop_timeout_is_too_long(o, &problem))
            advise_lease(o, message);
        else if (advises)
            advise_following(o, &problem, message);
        return LEASEHOLD_ERR_SETTINGS;
    }
    if (long_lease_add(o, &s, message) < 0)
        return LEASEHOLD_ERR_SETTINGS;
    *ret = s;
    return 0;
}

int options_election(const leasehold_options *o, struct election_settings *ret, char message[MESSAGE_MAX])
{
    return read_election(o, true, ret, message);
}

bool options_try_election(const leasehold_options *o, struct election_settings *ret)
{
    char ignored[MESSAGE_MAX];
    return read_election(o, false, ret, ignored) == 0;
}

bool options_try_library_election(const leasehold_options *o, struct election_settings *ret)
{
    leasehold_options of_library = *o;
    stop_time_reserve_for_library(&of_library);
    return options_try_election(&of_library, ret);
}
