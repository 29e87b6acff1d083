#include "service/notice.h"

#include <stdlib.h>

#include "service_state/explain.h"
#include "service/group.h"
#include "service/lock.h"

#define LINGER_NS NS_PER_S

/* Ends a closed notice. This may free it, with its group. */
static void end(struct notice *n)
{
    leasehold_service *s = n->service;
    service_cancel(s, &n->call);
    timers_set(&s->timers, &n->timer, LEASEHOLD_NEVER);

    struct notice **at = &s->notices;
    while (*at != n)
        at = &(*at)->next;
    *at = n->next;
    group_unref(n->group);
}

static void take_answer(void *user, const struct transport_answer *a)
{
    struct notice *n = user;
    n->call = NULL;
    n->on_answer(n, a);
    if (n->is_closed && !n->call)
        end(n);
}

bool notice_send(struct notice *n, const struct notice_request *r, notice_answer_fn *on_answer)
{
    static const struct transport_handler handler = { .on_answer = take_answer };
    struct transport_request request = { .method = r->method,
                                         .path = r->path,
                                         .content_type = r->content_type,
                                         .body = r->body,
                                         .body_size = r->body_size,
                                         .limit_ns = r->limit_ns ? r->limit_ns : NOTICE_LIMIT_NS,
                                         .priority = TRANSPORT_PRIORITY_OTHER,
                                         .deadline = time_after(service_now(n->service), NOTICE_LIMIT_NS) };
    n->on_answer = on_answer;
    if (r->body)
        service_start(n->service, &request, &handler, n, &n->call);
    free(r->body);
    return n->call != NULL;
}

bool notice_went_well(const struct transport_answer *a)
{
    return a->outcome == TRANSPORT_ANSWERED && a->status >= 200 && a->status < 300;
}

bool notice_is_denied(const struct transport_answer *a)
{
    return a->status == 400 || a->status == 403 || a->status == 422;
}

void notice_warn(const struct notice *n, const char *verb, const char *resource, const struct transport_answer *a)
{
    char text[MESSAGE_MAX];
    if (n->is_closed)
        return;
    const struct right right = { .verb = verb, .api_group = "", .resource = resource, .namespace_ = n->group->namespace_ };
    if (service_screen(n->service, a)->outcome != TRANSPORT_ANSWERED)
        return; /* the lock's own requests already warn about this */
    explain_answer(a, &right, NULL, NULL, text);
    lock_warn(n->group->lock, a, text);
}

static void on_timer(struct timer *timer)
{
    end(HEAP_OWNER(timer, struct notice, timer));
}

void notice_close(struct notice *n)
{
    leasehold_service *s = n->service;
    n->is_closed = true;
    if (!n->call)
        return;

    atomic_fetch_add(&n->group->references, 1); /* the notice lives as long as its group */
    n->next = s->notices;
    s->notices = n;
    n->timer.fn = on_timer;
    group_set_timer(n->group, &n->timer, LINGER_NS);
}

void notices_end(leasehold_service *s)
{
    while (s->notices)
        end(s->notices);
}
