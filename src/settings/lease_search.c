#include "settings/lease_search.h"

#include "base/time.h"
#include "settings/options.h"
#include "wire/dialect.h"

enum { ROUND_S = 5, GROWTH_DIVISOR = 16 };
enum { LEASE_MAX_S = 86400 }; /* no longer lease-duration is valid */

static int64_t first_s(const struct lease_search *search)
{
    return search->steps == LEASE_STEPS_ROUND ? (search->least_s + ROUND_S - 1) / ROUND_S * ROUND_S : search->least_s;
}

static int64_t step_s(const struct lease_search *search, int64_t seconds)
{
    return search->steps == LEASE_STEPS_ROUND ? ROUND_S : 1 + seconds / GROWTH_DIVISOR;
}

struct lease_advice lease_search_run(const leasehold_options *o, const struct lease_search *search)
{
    /* Without peer-lease, a leader assumes that Camel waits for as long as our own lease lasts. */
    bool may_outlast_camel = options_dialect(o)->shared && !options_number(o, SETTING_PEER_LEASE);

    for (int64_t seconds = first_s(search); seconds <= LEASE_MAX_S; seconds += step_s(search, seconds))
        if (search->is_enough(search->user, seconds * NS_PER_S))
            return (struct lease_advice){ .seconds = (int)seconds, .condition = may_outlast_camel ? "unless Camel shares the lock" : NULL };
    return (struct lease_advice){ .seconds = 0 };
}
