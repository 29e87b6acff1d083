/* A notice is a request that tells others about a candidate, such as the label of its Pod or a Kubernetes Event. It never delays or decides
 * an election: it uses other connections than the lock requests, and has a lower priority.
 *
 * Here: one request at a time, which may outlast its group. Not here: which notices there are (features/list.h), and their bodies
 * (src/wire/notice.h). Call these functions on the thread that runs the service. */
#ifndef LEASEHOLD_SERVICE_NOTICE_H
#define LEASEHOLD_SERVICE_NOTICE_H

#include "service_state/state.h"

constexpr int64_t NOTICE_LIMIT_NS = 5 * NS_PER_S;

struct notice;

typedef void notice_answer_fn(struct notice *n, const struct transport_answer *a);

/* Part of the state of a feature, which HEAP_OWNER() returns. The feature sets the first two fields. */
struct notice {
    leasehold_service *service;
    leasehold_group *group;
    struct transport_call *call; /* NULL: no request is under way */
    notice_answer_fn *on_answer;

    /* After notice_close(). The group has finished, and may have left the service. */
    bool is_closed;
    struct notice *next; /* in service->notices */
    struct timer timer;
};

struct notice_request {
    const char *method, *content_type, *path;
    char *body; /* NULL: there was no memory for it */
    size_t body_size;
    int64_t limit_ns; /* 0: NOTICE_LIMIT_NS */
};

/* Starts a request, and frees its body. Returns false if nothing is sent. `on_answer` may send the next one. */
bool notice_send(struct notice *n, const struct notice_request *r, notice_answer_fn *on_answer);

bool notice_went_well(const struct transport_answer *a);
/* True if an admission policy or a webhook may have denied the request. */
bool notice_is_denied(const struct transport_answer *a);
/* Warns of a failed request, unless the notice is closed. */
void notice_warn(const struct notice *n, const char *verb, const char *resource, const struct transport_answer *a);

/* Call this when the group finishes. The request under way, and those that follow from its answer, have one more second to end. The service
 * closes only after that, since the process often exits as soon as the service has closed. */
void notice_close(struct notice *n);
/* Call this when the service is freed. Cancels all requests at once. */
void notices_end(leasehold_service *s);

#endif
