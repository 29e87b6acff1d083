#include "settings/long_lease.h"

#include <stdio.h>

#include "base/time.h"
#include "settings/stop_time.h"

static bool has_key_file(const leasehold_options *o)
{
    return options_value(o, SETTING_OUTLIVE_KEY_FILE)[0] != '\0';
}

/* A user who chooses the lease expects that no candidate waits longer. A key file needs a Lease that the user has created. */
static bool has_default(const leasehold_options *o)
{
    bool is_chosen = o->values[SETTING_OUTLIVE].text || o->values[SETTING_LEASE_DURATION].text || has_key_file(o);
    bool lease_must_stay = o->traits.keeps_lease || stop_time_peers_limit_lease(o);
    return o->traits.pod && !is_chosen && !lease_must_stay;
}

int64_t long_lease_outage_ns(const leasehold_options *o)
{
    return has_default(o) ? LONG_LEASE_USUAL_OUTAGE_S * NS_PER_S : options_number(o, SETTING_OUTLIVE);
}

/* The long lease must last for an outage that begins just before a renewal, and for the work to end after it. */
int long_lease_add(const leasehold_options *o, struct election_settings *s, char message[MESSAGE_MAX])
{
    int64_t outage_ns = long_lease_outage_ns(o);
    if (outage_ns == 0)
        return 0;

    /* A default lease may grow beyond the outage, so that the work keeps its time to stop. */
    int64_t least_ns = o->values[SETTING_LEASE_DURATION].text ? s->lease_duration_ns : options_number(o, SETTING_LEASE_DURATION);
    const char *why = NULL;
    if (s->shared_object || s->judged_lease_ns != s->lease_duration_ns)
        why = "needs a Lease as lock, and no peer-lease: other electors do not wait for the long lease";
    else if (outage_ns < least_ns)
        why = "must be at least lease-duration";
    if (why) {
        snprintf(message, MESSAGE_MAX, "outlive '%s' %s", options_value(o, SETTING_OUTLIVE), why);
        return LEASEHOLD_ERR_SETTINGS;
    }

    int64_t long_ns = outage_ns + s->renew_interval_ns + s->lease_duration_ns;
    long_ns = long_ns / (PPM - s->rate_error_ppm) * (PPM + s->rate_error_ppm);
    s->outlive_ns = (long_ns / NS_PER_S + 1) * NS_PER_S;
    s->without_key_file = !has_key_file(o);
    return 0;
}

void long_lease_price_text(const leasehold_options *o, const struct election_settings *s, char ret[MESSAGE_MAX])
{
    char outage[SETTING_DURATION_MAX], lease[SETTING_DURATION_MAX];
    setting_duration_text(long_lease_outage_ns(o), outage);
    setting_duration_text(s->outlive_ns, lease);
    snprintf(ret, MESSAGE_MAX,
             "the worker outlives an API outage of %s, so new Pods wait up to %s after all Pods were lost or uninstalled; --outlive=0s "
             "switches both off",
             outage, lease);
}
