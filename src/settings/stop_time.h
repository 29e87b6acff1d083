/* The time that work gets to stop in an outage, and the default lease that grows to fit it and the renew deadline.
 * Pure functions.
 *
 * Here: how far the lease grows, and the messages about its price and its limits. Not here: the other durations (durations.h), and
 * whether they are valid (inequalities.c). */
#ifndef LEASEHOLD_SETTINGS_STOP_TIME_H
#define LEASEHOLD_SETTINGS_STOP_TIME_H

#include "election/settings.h"
#include "settings/options.h"

/* A drain timeout reserves at most this much of the lease. So the lease ends before Kubernetes replaces the Pod of a lost node. */
enum { STOP_TIME_RESERVE_MAX_S = 280 };

/* True if other electors may judge our record by their own lease duration, and would not wait for a longer one. */
bool stop_time_peers_limit_lease(const leasehold_options *o);

/* Gives the work of a library as long to stop as a worker of `run` has by default. Late work costs a library its process. */
void stop_time_reserve_for_library(leasehold_options *o);

/* Returns how long a stop lasts in which the work has `ns`. A preStop hook has as long before it. */
int64_t stop_time_with_hook(const leasehold_options *o, int64_t ns);

/* `s` has the durations that follow from `o` with the lease of the table of settings. Returns the shortest lease from that one on in which
 * a chosen renew-deadline leaves the work its usual time to stop. If the lease must not grow that far, the result can be invalid. */
int64_t stop_time_lease_for_deadline(const leasehold_options *o, const struct election_settings *s);

/* `usual` has the valid durations that follow from `o` without stop-timeout. Returns them with the shortest lease that leaves the work its
 * time to stop after a term of the same length. That time is stop-timeout, or else traits.drain_ns with the hook. If the lease cannot grow
 * that far, stop-timeout shortens the term, so the result can be invalid. If the lease need not or must not grow, returns `usual`. */
struct election_settings stop_time_fit(const leasehold_options *o, const struct election_settings *usual);

/* The following functions take the result of options_election() for `o`, and write a message without its full stop. */

/* Returns true and a warning if the lease leaves less than traits.drain_ns to stop in an outage, although no stop-timeout asks for that. */
bool stop_time_warning(const leasehold_options *o, const struct election_settings *s, char ret[MESSAGE_MAX]);
/* Says how long the failover from a lost node takes. With `advises`, also how to shorten it, and the price of that. */
void stop_time_failover_text(const leasehold_options *o, const struct election_settings *s, bool advises, char ret[MESSAGE_MAX]);

#endif
