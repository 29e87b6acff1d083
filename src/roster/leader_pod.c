#include "roster/leader_pod.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/dns.h"
#include "base/time.h"
#include "wire/object.h"
#include "wire/pod.h"

static_assert((int)EVENT_ADDRESS_MAX == (int)MEMBER_ADDRESS_MAX, "an event has room for an address");

#define LOOK_LIMIT (5 * NS_PER_S)

bool leader_pod_name(const char *holder, char ret[MEMBER_NAME_MAX + 1])
{
    /* The name of a Pod has no underscore. The identities that Leasehold makes have one between the name and random digits. */
    size_t size = strcspn(holder, "_");
    if (size > MEMBER_NAME_MAX)
        return false;
    memcpy(ret, holder, size);
    ret[size] = '\0';
    return dns_is_subdomain(ret);
}

static void on_answer(void *user, const struct transport_answer *answer)
{
    struct leader_pod *p = user;
    json_t *object = NULL;
    struct pod pod;
    char name[MEMBER_NAME_MAX + 1];
    p->call = NULL;
    p->status = answer->outcome == TRANSPORT_ANSWERED ? answer->status : 0;
    p->exists = p->status == 200 && leader_pod_name(p->holder, name) && object_parse(answer->body, answer->body_size, &object) == 0 &&
                pod_read(object, &pod) == 0 && strcmp(pod.name, name) == 0;
    if (p->exists)
        snprintf(p->address, sizeof p->address, "%s", pod.address);
    else
        service_log(p->service, LEASEHOLD_LOG_DEBUG, "%s: the Pod of %s is not known: %d %s", p->group_name, p->holder, answer->status,
                    answer->message);
    json_decref(object);
    service_report(p->service, &p->changed);
}

static bool ask(struct leader_pod *p)
{
    static const struct transport_handler handler = { .on_answer = on_answer };
    char name[MEMBER_NAME_MAX + 1], path[POD_PATH_MAX];
    if (!leader_pod_name(p->holder, name) || pod_path(p->namespace_, name, path, sizeof path) <= 0)
        return false;
    struct transport_request request = { .method = "GET",
                                         .path = path,
                                         .limit_ns = LOOK_LIMIT,
                                         .priority = TRANSPORT_PRIORITY_OTHER,
                                         .deadline = time_after(service_now(p->service), LOOK_LIMIT) };
    return service_start(p->service, &request, &handler, p, &p->call) == 0;
}

bool leader_pod_new(leasehold_service *s, leasehold_group *g, const char *group_name, const char *namespace_, struct leader_pod **ret)
{
    struct leader_pod *p = *ret = calloc(1, sizeof *p);
    if (!p)
        return false;
    p->service = s;
    p->group_name = group_name;
    p->namespace_ = namespace_;
    p->changed = (struct event_node){ .kind = LEASEHOLD_EVENT_LEADER_ADDRESS, .group = g };
    return true;
}

void leader_pod_look_up(struct leader_pod *p, const char *holder)
{
    service_cancel(p->service, &p->call);
    events_drop(&p->service->events, &p->changed);
    snprintf(p->holder, sizeof p->holder, "%s", holder);
    p->address[0] = '\0';
    p->exists = false;
    p->status = 0;
    if (p->holder[0] && !ask(p))
        service_report(p->service, &p->changed);
}

struct leader_pod *leader_pod_free(struct leader_pod *p)
{
    if (!p)
        return NULL;
    service_cancel(p->service, &p->call);
    events_drop(&p->service->events, &p->changed);
    free(p);
    return NULL;
}
