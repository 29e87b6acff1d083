#include "settings/stop_time.h"

#include <stdio.h>

#include "base/append.h"
#include "base/time.h"
#include "wire/dialect.h"

#define RESERVE_MAX_NS (STOP_TIME_RESERVE_MAX_S * NS_PER_S)
#define TENTH (100 * NS_PER_MS)

/* ---- the lease ---- */

bool stop_time_peers_limit_lease(const leasehold_options *o)
{
    return options_dialect(o)->shared || options_number(o, SETTING_PEER_LEASE) > 0;
}

void stop_time_reserve_for_library(leasehold_options *o)
{
    o->traits.drain_ns = ELECTION_DRAIN_USUAL_S * NS_PER_S;
}

int64_t stop_time_with_hook(const leasehold_options *o, int64_t ns)
{
    return o->traits.has_hook ? time_sum(ns, ns) : ns;
}

static bool is_exempt(const leasehold_options *o)
{
    return o->traits.keeps_lease || stop_time_peers_limit_lease(o);
}

/* Lengthens the lease by whole seconds until the kill comes no earlier than `kill_ns`, or the lease has reached its limit. */
static void grow_until_kill(int64_t kill_ns, struct election_settings *s)
{
    int64_t longest_ns = settings_table[SETTING_LEASE_DURATION].most;
    while (election_settings_kill_ns(s) < kill_ns && s->lease_duration_ns + NS_PER_S <= longest_ns)
        s->judged_lease_ns = s->lease_duration_ns += NS_PER_S;
}

int64_t stop_time_lease_for_deadline(const leasehold_options *o, const struct election_settings *s)
{
    if (!o->values[SETTING_RENEW_DEADLINE].text || o->values[SETTING_LEASE_DURATION].text || stop_time_peers_limit_lease(o))
        return s->lease_duration_ns;

    /* What a stop-timeout needs beyond the usual time is left to stop_time_fit(), if that lets this lease grow. */
    int64_t chosen_ns = options_number(o, SETTING_STOP_TIMEOUT), usual_ns = ELECTION_STOP_TIMEOUT_USUAL_S * NS_PER_S;
    bool fits_chosen = chosen_ns > 0 && (chosen_ns < usual_ns || o->traits.keeps_lease);
    int64_t wanted_ns = fits_chosen ? chosen_ns : usual_ns;

    struct election_settings longer = *s;
    grow_until_kill(s->renew_deadline_ns + wanted_ns, &longer);
    return longer.lease_duration_ns;
}

struct election_settings stop_time_fit(const leasehold_options *o, const struct election_settings *usual)
{
    struct election_settings s = *usual;
    if (o->values[SETTING_LEASE_DURATION].text || is_exempt(o))
        return s;

    int64_t chosen_ns = options_number(o, SETTING_STOP_TIMEOUT);
    int64_t wanted_ns = chosen_ns > 0 ? chosen_ns : time_min(stop_time_with_hook(o, o->traits.drain_ns), RESERVE_MAX_NS);
    int64_t term_ns = election_settings_term_ns(usual);
    grow_until_kill(term_ns + wanted_ns, &s);

    s.grown_lease_ns = s.lease_duration_ns - usual->lease_duration_ns;
    if (s.grown_lease_ns > 0)
        s.stop_timeout_ns = chosen_ns > 0 ? chosen_ns : election_settings_kill_ns(&s) - term_ns;
    return s;
}

/* ---- messages ---- */

/* Returns the time from the stop signal to the kill. */
static int64_t left_ns(const struct election_settings *s)
{
    return election_settings_kill_ns(s) - election_settings_term_ns(s);
}

bool stop_time_warning(const leasehold_options *o, const struct election_settings *s, char ret[MESSAGE_MAX])
{
    char left[SETTING_DURATION_MAX], drain[SETTING_DURATION_MAX];
    if (o->values[SETTING_STOP_TIMEOUT].text || o->traits.keeps_lease || left_ns(s) >= o->traits.drain_ns)
        return false;

    const char *remedy = "a longer --stop-timeout gives it more, and lengthens the failover";
    if (stop_time_peers_limit_lease(o))
        remedy = "with a ConfigMap or peer-lease the lease cannot grow, so give all electors a longer one, and choose its time with "
                 "--stop-timeout";
    else if (o->values[SETTING_LEASE_DURATION].text)
        remedy = "leave out --lease-duration to give it more, or choose its time with --stop-timeout";

    setting_duration_text(left_ns(s) < TENTH ? left_ns(s) / NS_PER_MS * NS_PER_MS : left_ns(s) / TENTH * TENTH, left);
    setting_duration_text(o->traits.drain_ns, drain);
    snprintf(ret, MESSAGE_MAX, "in an API outage the worker gets only %s to stop, not its drain timeout of %s; %s", left, drain, remedy);
    return true;
}

void stop_time_failover_text(const leasehold_options *o, const struct election_settings *s, bool advises, char ret[MESSAGE_MAX])
{
    char lease[SETTING_DURATION_MAX], stop[SETTING_DURATION_MAX], usual[SETTING_DURATION_MAX];
    int64_t stop_ns = o->values[SETTING_STOP_TIMEOUT].text ? s->stop_timeout_ns : time_min(left_ns(s), o->traits.drain_ns);
    setting_duration_text(s->lease_duration_ns, lease);
    setting_duration_text(stop_ns / TENTH * TENTH, stop);
    setting_duration_text(election_settings_usual_lease_ns(s), usual);

    snprintf(ret, MESSAGE_MAX, "failover from a lost node takes %s", lease);
    if (s->grown_lease_ns == 0)
        return;
    append_text(ret, MESSAGE_MAX, ", since the worker gets %s to stop in an API outage", stop);
    if (o->traits.has_hook && !o->values[SETTING_STOP_TIMEOUT].text) {
        setting_duration_text(time_min(left_ns(s) - stop_ns, stop_ns) / NS_PER_S * NS_PER_S, stop);
        append_text(ret, MESSAGE_MAX, ", after %s for its preStop hook", stop);
    }
    if (advises)
        append_text(ret, MESSAGE_MAX, "; --stop-timeout=%ds shortens it to %s, but an outage then kills a worker that needs longer to stop",
                    ELECTION_STOP_TIMEOUT_USUAL_S, usual);
}
