/* What the step of the request means for the other files. */
#include "inject/internal.h"
#include "inject/running.h"

bool inject_is_live(const struct inject *j)
{
    return j->request->step != INJECT_OFFLINE;
}

bool inject_has_chosen_step(const struct inject *j)
{
    return inject_is_live(j) && j->request->step != INJECT_UNDECIDED;
}

bool inject_precedes_second_step(const struct inject *j)
{
    return j->request->step == INJECT_FIRST_OF_TWO || j->request->step == INJECT_FIRST_OF_TWO_IDLE;
}

int inject_planned_replicas(const struct inject *j)
{
    return j->request->replicas ? j->request->replicas : running_replicas(j->workload);
}
