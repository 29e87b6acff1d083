/* The future events, ordered by true time, in a binary heap. Events of the same time leave it in the order in which they were added, so
 * that a run is reproducible; src/base/heap.h does not promise that. */
#ifndef LEASEHOLD_SIM_QUEUE_H
#define LEASEHOLD_SIM_QUEUE_H

#include <stdint.h>

enum { QUEUE_MAX = 65536 };

struct world;

struct event {
    int64_t at; /* true time, ns */
    uint64_t order;
    void (*act)(struct world *w, const struct event *e);
    int who;    /* a process, or SIM_NOBODY */
    bool awake; /* it waits while process `who` is frozen */
    bool timer; /* the timer of process `who`; a later `generation` supersedes it */
    uint32_t what;
    uint32_t generation;
};

struct queue {
    int count;
    uint64_t order;
    struct event items[QUEUE_MAX];
};

void queue_push(struct queue *q, const struct event *e);
/* Removes the earliest event. Returns false if there is none. */
bool queue_pop(struct queue *q, struct event *ret);
/* Removes the events for which `is_void` returns true. The others keep their order. */
void queue_sweep(struct queue *q, bool (*is_void)(const struct world *w, const struct event *e), const struct world *w);

#endif
