#include "service/features/run.h"

#include "base/bug.h"
#include "service_state/state.h"

void service_attach_run(leasehold_service *s, struct once_every *tick, struct rollout *rollout)
{
    BUG_UNLESS(!s->groups);
    s->tick = tick;
    s->rollout = rollout;
}
