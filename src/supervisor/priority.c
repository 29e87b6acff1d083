#include "supervisor/priority.h"

#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "supervisor/filter.h"

enum {
    PRIORITY_NICE = -20,
    PRIORITY_SLICE_NS = 100000, /* the shortest that the kernel accepts */
    PRIORITY_RESET_ON_FORK = 1, /* SCHED_FLAG_RESET_ON_FORK */
};

struct priority priority_get(void)
{
    struct priority priority = {};

    if (!filter_allows(FILTER_SCHED_GETATTR) || syscall(SYS_sched_getattr, 0, &priority, sizeof priority, 0) != 0)
        priority.size = 0;
    return priority;
}

void priority_set(const struct priority *priority)
{
    if (priority->size > 0 && filter_allows(FILTER_SCHED_SETATTR))
        syscall(SYS_sched_setattr, 0, priority, 0);
}

static bool is_raised(const struct priority *priority)
{
    bool is_normal = priority->policy == SCHED_OTHER || priority->policy == SCHED_BATCH || priority->policy == SCHED_IDLE;
    return !is_normal || priority->nice == PRIORITY_NICE || priority->runtime_ns == PRIORITY_SLICE_NS;
}

bool priority_raise(bool alone)
{
    struct priority present = priority_get(), wanted = present;

    if (present.size == 0 || is_raised(&present)) /* also a real-time process */
        return present.size > 0;
    wanted.flags = alone ? PRIORITY_RESET_ON_FORK : 0;
    wanted.runtime_ns = PRIORITY_SLICE_NS;
    priority_set(&wanted); /* first what everybody may do */
    /* New processes of a thread with a negative nice value would get 0, and so a higher priority than a low one that the user chose. */
    if (!alone || (present.nice <= 0 && present.policy == SCHED_OTHER)) {
        wanted.policy = SCHED_OTHER;
        wanted.nice = PRIORITY_NICE;
        priority_set(&wanted);
    }
    present = priority_get();
    return is_raised(&present);
}
