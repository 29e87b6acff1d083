/* Searches for a lease duration to advise, or for a renew deadline that the lease follows.
 *
 * Here: which durations are tried, and the condition that the advice must state. Not here: what makes a lease long enough. */
#ifndef LEASEHOLD_SETTINGS_LEASE_SEARCH_H
#define LEASEHOLD_SETTINGS_LEASE_SEARCH_H

#include <leasehold/leasehold.h>
#include <stdint.h>

enum lease_steps {
    LEASE_STEPS_ROUND,   /* each multiple of 5 s: up to 17,280 tries */
    LEASE_STEPS_GROWING, /* each lease is a sixteenth and 1 s longer than the last: fewer than 200 tries, for a costly predicate */
};

struct lease_search {
    int64_t least_s;
    enum lease_steps steps;
    /* Must return false for a lease that is rejected beside the other settings. Leases are tried from short to long, since a longer one can
     * be rejected again, as by outlive. */
    bool (*is_enough)(const void *user, int64_t lease_ns);
    const void *user;
};

struct lease_advice {
    int seconds;           /* 0: no valid lease-duration is enough */
    const char *condition; /* static, and begins with "unless"; NULL if the advice always holds */
};

/* Returns the first lease that is enough. `o` has the settings that the advice is for. */
struct lease_advice lease_search_run(const leasehold_options *o, const struct lease_search *search);

#endif
