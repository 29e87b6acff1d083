#include "service/features/run.h"

#include "base/bug.h"
#include "service/features/preemption.h"
#include "service/features/rollout.h"
#include "service/group.h"

enum { SILENT_SHARE = 8 }; /* a program that has never announced itself may be prepared, so it waits only this part of the retry period */

void service_attach_run(leasehold_service *s, struct once_every *tick, struct rollout *rollout)
{
    BUG_UNLESS(!s->groups);
    s->tick = tick;
    s->rollout = rollout;
}

void service_attach_relief(leasehold_service *s, struct relief *relief)
{
    BUG_UNLESS(!s->groups);
    s->relief = relief;
}

void run_remember(leasehold_group *g, struct run_memory *memory)
{
    BUG_UNLESS(mutex_lock(g->mutex) == 0);
    if (g->lock && election_knows_lock(&g->election)) {
        rollout_remember(g, memory);
        preemption_remember(g, memory);
    }
    mutex_unlock(g->mutex);
}

void run_recall(leasehold_group *g, const struct run_memory *memory)
{
    BUG_UNLESS(mutex_lock(g->mutex) == 0);
    rollout_recall(g, memory);
    preemption_recall(g, memory);
    mutex_unlock(g->mutex);
}

void warm_set_loading(leasehold_group *g, bool loads, bool announces, bool has_announced)
{
    BUG_UNLESS(mutex_lock(g->mutex) == 0);
    struct election_settings settings = *election_settings(&g->election);
    bool wait_ends = g->delays_ns[GROUP_DELAY_LOADING] > 0 && !loads;
    bool yields = loads && (announces || has_announced);
    g->awaits_program = loads && announces;
    settings.work_is_loading = yields && !rollout_lacks_proof(g); /* if it yielded on trial, the trial would count as failed */
    election_set_settings(&g->election, &settings);
    group_set_delay(g, GROUP_DELAY_LOADING, loads ? settings.retry_period_ns / (yields ? 1 : SILENT_SHARE) : 0);
    if (wait_ends && g->lock) {
        group_set_timer(g, &g->timer, 0);
        group_post(g);
    }
    mutex_unlock(g->mutex);
}
