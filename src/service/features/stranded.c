#include "service/features/stranded.h"

#include "service/features/pod_label.h"
#include "service/group.h"

/* Work can outlast its last renewal by more than a lease with --outlive. */
static bool is_active(const leasehold_group *g)
{
    const struct election *e = &g->election;
    bool works = election_has_work(e) && election_state(e) != ELECTION_PAUSED;
    return works || service_now(g->service).boot_ns - election_renewed_at(e).boot_ns < election_settings(e)->lease_duration_ns;
}

static bool is_named(const leasehold_group *g)
{
    const struct pod_label *l = pod_label_of(g);
    return record_is_held_by(election_record(&g->election), election_nonce(&g->election)) || (l && l->is_shown);
}

bool stranded_is_unready(const leasehold_group *any)
{
    if (!any->lock || !any->service->options->traits.unready_if_stranded)
        return false;

    bool is_stranded = false;
    for (const leasehold_group *g = any->service->groups; g; g = g->next) {
        if (!g->lock || g->is_base_group)
            continue;
        if (is_active(g))
            return false;
        is_stranded = is_stranded || is_named(g);
    }
    return is_stranded;
}
