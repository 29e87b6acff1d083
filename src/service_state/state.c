#include "service_state/state.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>

leasehold_time service_now(const leasehold_service *s)
{
    return s->host.transport.operations->now(s->host.transport.data);
}

uint64_t service_random(const leasehold_service *s)
{
    return s->host.random(s->host.data);
}

void service_log(leasehold_service *s, int level, const char *format, ...)
{
    if (!s->options->log)
        return;
    char line[EVENT_TEXT_MAX];
    va_list arguments;
    va_start(arguments, format);
    // NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): it was started on the line before
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    s->options->log(s->options->log_user, level, line);
}

void service_notify_host(leasehold_service *s)
{
    bool waiting = s->events.first != NULL;
    if (waiting == s->host_notified)
        return;
    s->host_notified = waiting;
    s->host.waiting(s->host.data, waiting);
}

void service_report(leasehold_service *s, struct event_node *node)
{
    events_push(&s->events, node, service_now(s));
    service_notify_host(s);
}

void service_log_warnings(leasehold_service *s, const leasehold_options *o)
{
    for (size_t i = 0; o && i < o->warning_count; i++)
        service_log(s, LEASEHOLD_LOG_WARNING, "%s", o->warnings[i]);
}

void service_warn(leasehold_service *s, leasehold_group *group, const char *group_name, const struct transport_answer *answer,
                  const char *text)
{
    if (answer && s->options->traits.log_request)
        s->options->traits.log_request(s->options->log_user, group_name, answer, text);
    else if (!s->options->traits.shows_warning_events)
        service_log(s, LEASEHOLD_LOG_WARNING, "%s: %s", group_name, text);
    events_warn(&s->events, group, service_now(s), answer && answer->timed_out, text);
    service_notify_host(s);
}

int service_result(leasehold_service *s, int result)
{
    if (!s)
        return result;
    if (result < 0) {
        snprintf(s->failure.text, sizeof s->failure.text, "%s", s->error[0] ? s->error : leasehold_strerror(result));
        s->failure.thread = (uintptr_t)pthread_self();
    } else if (s->failure.thread == (uintptr_t)pthread_self()) {
        s->failure.text[0] = '\0';
    }
    s->error[0] = '\0';
    return result;
}

int service_refuse(leasehold_service *s, const char *argument)
{
    if (!s || mutex_lock(s->mutex) < 0)
        return LEASEHOLD_ERR_ARGUMENT;
    snprintf(s->error, sizeof s->error, "%s: %s", leasehold_strerror(LEASEHOLD_ERR_ARGUMENT), argument);
    service_result(s, LEASEHOLD_ERR_ARGUMENT);
    mutex_unlock(s->mutex);
    return LEASEHOLD_ERR_ARGUMENT;
}

int service_start(leasehold_service *s, const struct transport_request *request, const struct transport_handler *handler, void *user,
                  struct transport_call **ret_call)
{
    const struct transport *t = &s->host.transport;
    service_log(s, LEASEHOLD_LOG_DEBUG, "%s %s", request->method, request->path);
    int error = t->operations->start(t->data, request, handler, user, ret_call);
    if (error < 0)
        *ret_call = NULL;
    return error;
}

const struct transport_answer *service_screen(leasehold_service *s, const struct transport_answer *a)
{
    static const struct transport_answer starting = { TRANSPORT_NOT_SENT, .body = "", .message = "the API server is starting (403)" };
    static const int64_t start_max_ns = 5 * NS_PER_S;
    int64_t now_ns = service_now(s).boot_ns;

    if (a->outcome != TRANSPORT_ANSWERED || a->status >= 500) {
        s->server = s->server == SERVER_UNPROVEN ? SERVER_UNPROVEN : SERVER_AWAY;
    } else if (a->status < 300) {
        s->server = SERVER_SERVES;
    } else if (a->status == 403 && s->server == SERVER_AWAY) {
        s->server = SERVER_UNPROVEN;
        s->starting_until_ns = now_ns + start_max_ns;
    }
    return a->status == 403 && now_ns < s->starting_until_ns ? &starting : a;
}

void service_cancel(leasehold_service *s, struct transport_call **call)
{
    const struct transport *t = &s->host.transport;
    if (*call)
        t->operations->cancel(t->data, *call);
    *call = NULL;
}
