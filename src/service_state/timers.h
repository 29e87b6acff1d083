/* The timers of a service, in the heap of src/base. Setting a timer cannot fail.
 *
 * Here: which timer is due next, and its function. Not here: clocks. */
#ifndef LEASEHOLD_SERVICE_STATE_TIMERS_H
#define LEASEHOLD_SERVICE_STATE_TIMERS_H

#include <stddef.h>
#include <stdint.h>

#include "base/heap.h"
#include "base/time.h"

struct timer;

typedef void timer_fn(struct timer *timer);

/* Part of the struct that owns it, which HEAP_OWNER() returns. All zero except `fn`: not set. */
struct timer {
    struct heap_node node; /* ordered by CLOCK_BOOTTIME */
    timer_fn *fn;
};

/* Sets or moves a timer. `at_ns` is CLOCK_BOOTTIME; LEASEHOLD_NEVER removes the timer. */
static inline void timers_set(struct heap *timers, struct timer *timer, int64_t at_ns)
{
    if (timer->node.in_heap && timer->node.key == at_ns)
        return;
    heap_remove(timers, &timer->node);
    if (at_ns != LEASEHOLD_NEVER)
        heap_insert(timers, &timer->node, at_ns);
}

/* Returns when the earliest timer is due, or LEASEHOLD_NEVER if none is set. */
static inline int64_t timers_next(const struct heap *timers)
{
    const struct heap_node *first = heap_first(timers);
    return first ? first->key : LEASEHOLD_NEVER;
}

/* Removes and returns the earliest timer if it is due at `now_ns`, else returns NULL. */
static inline struct timer *timers_due(struct heap *timers, int64_t now_ns)
{
    struct heap_node *first = heap_first(timers);
    if (!first || first->key > now_ns)
        return NULL;
    heap_remove(timers, first);
    return HEAP_OWNER(first, struct timer, node);
}

#endif
