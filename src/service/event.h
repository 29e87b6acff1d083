/* The event that a program reads. Its accessor functions are declared in leasehold/leasehold.h. */
#ifndef LEASEHOLD_SERVICE_EVENT_H
#define LEASEHOLD_SERVICE_EVENT_H

#include "service_state/events.h"

/* Removes the oldest event from the queue and fills *ret, which borrows the group. Returns false if the queue is empty. */
bool event_pop(struct event_queue *q, struct leasehold_event *ret);

#endif
