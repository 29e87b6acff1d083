/* Gives the processes of the supervisor processor time before the work. Otherwise a worker with many busy processes could keep them from
 * ending it in time: with 1,000 such processes on two processors, a process of normal priority waits for seconds.
 *
 * Not here: the priority of CMD, which is the one that the reaper was started with. */
#ifndef LEASEHOLD_SUPERVISOR_PRIORITY_H
#define LEASEHOLD_SUPERVISOR_PRIORITY_H

#include <stdint.h>

/* The struct sched_attr of sched_setattr(2), which glibc has only since 2.41. */
struct priority {
    uint32_t size;
    uint32_t policy;
    uint64_t flags;
    int32_t nice;
    uint32_t level;
    uint64_t runtime_ns;
    uint64_t deadline_ns;
    uint64_t period_ns;
};

/* Reads the priority of the calling thread. */
struct priority priority_get(void);

/* Gives the calling thread a priority that priority_get() has returned. */
void priority_set(const struct priority *priority);

/* Raises the calling thread as far as possible: by a short time slice, which the kernel serves sooner (Linux 6.12; needs no right), and by
 * a negative nice value (needs CAP_SYS_NICE or RLIMIT_NICE). `alone`: new threads and processes of this thread get a normal priority,
 * or keep a lower one; otherwise they inherit this one. Returns false if the kernel allows neither. */
bool priority_raise(bool alone);

#endif
