/* The outage that the work outlives, and the long lease that follows from it (docs/outlive.md). Pure functions.
 *
 * Here: the default of the option outlive, and its rules. Not here: the short lease (stop_time.h). */
#ifndef LEASEHOLD_SETTINGS_LONG_LEASE_H
#define LEASEHOLD_SETTINGS_LONG_LEASE_H

#include "election/settings.h"
#include "settings/options.h"

/* Covers the restart or upgrade of one control plane. If all candidates end without a trace, the next ones wait this much longer. */
enum { LONG_LEASE_USUAL_OUTAGE_S = 120 };

/* Returns the option outlive, or its default. Only a `run` that knows the uid of its Pod has a default. 0: the work outlives no outage. */
int64_t long_lease_outage_ns(const leasehold_options *o);

/* Adds the long lease to the other durations of `o`. Returns 0, or LEASEHOLD_ERR_SETTINGS with a message. */
int long_lease_add(const leasehold_options *o, struct election_settings *s, char message[MESSAGE_MAX]);

/* `s` is the result of options_election() for `o`, and has a long lease. Says which outage the worker outlives, and the price of that. The
 * message has no full stop. */
void long_lease_price_text(const leasehold_options *o, const struct election_settings *s, char ret[MESSAGE_MAX]);

#endif
