/* The address of the Pod that leads a group. It is looked up each time the leader changes.
 *
 * Here: one GET of the leader's Pod, and the event with the result. Not here: who leads. There is no address if the holder is not a Pod, or
 * if the Role does not allow to read it. That is not an error. */
#ifndef LEASEHOLD_ROSTER_LEADER_POD_H
#define LEASEHOLD_ROSTER_LEADER_POD_H

#include "service_state/state.h"
#include "election/record.h"
#include "membership/member.h"

struct leader_pod {
    leasehold_service *service;
    const char *group_name, *namespace_; /* owned by the group */
    char holder[LEASEHOLD_IDENTITY_MAX + 1];
    char address[MEMBER_ADDRESS_MAX + 1]; /* "": not known */
    bool exists;                          /* the server has confirmed that the holder's Pod exists */
    int status;                           /* of the server's answer; 0: there was none */
    struct transport_call *call;          /* NULL: no request is under way */
    struct event_node changed;
};

/* Creates the state for one group. Returns false when out of memory. The names must live as long as *ret. */
bool leader_pod_new(leasehold_service *s, leasehold_group *g, const char *group_name, const char *namespace_, struct leader_pod **ret);

/* Looks up the Pod of the leader, and queues an event with the result. `holder` is "" if there is no leader: then there is no event. */
void leader_pod_look_up(struct leader_pod *p, const char *holder);

/* Cancels the request and drops an unread event. Accepts NULL. Returns NULL. */
struct leader_pod *leader_pod_free(struct leader_pod *p);

/* Returns the name of the Pod that belongs to an identity. Returns false if that cannot be the name of a Pod. */
bool leader_pod_name(const char *holder, char ret[MEMBER_NAME_MAX + 1]);

#endif
