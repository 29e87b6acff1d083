#include "service/features/heirs_state.h"

#include "service/group.h"

enum { SILENT_INTERVALS = 3 };

bool heirs_are_used(const leasehold_group *g, const leasehold_options *)
{
    return election_settings(&g->election)->outlive_ns && election_role(&g->election) == ELECTION_ROLE_CANDIDATE;
}

bool heirs_we_lead(const struct heirs *h)
{
    enum election_state state = election_state(&h->group->election);
    return state == ELECTION_LEADER || state == ELECTION_FINISHING;
}

int64_t heirs_silence_ns(const leasehold_group *g)
{
    return SILENT_INTERVALS * election_settings(&g->election)->renew_interval_ns;
}

const leasehold_group *heirs_slot_of(const leasehold_group *g)
{
    const leasehold_group *slot = g->is_base_group ? g->service->groups : NULL;
    while (slot && slot->base_group != &g->election)
        slot = slot->next;
    return slot;
}
