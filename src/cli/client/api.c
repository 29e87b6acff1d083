#include "cli/client/api.h"

#include <stdlib.h>
#include <string.h>

#include "base/openssl.h"
#include "base/time.h"
#include "cli/output/log.h"
#include "io/now.h"
#include "kube/exec.h"
#include "library/connection.h"
#include "wire/status.h"

enum { API_BODY_MAX = 64 << 20 };

struct api {
    struct connection connection;
    const char *namespace_;
};

struct exchange {
    bool answered;
    struct api_answer *answer;
};

void api_ignore_application_openssl(const leasehold_options *o)
{
    struct kube_options options = connection_options(o);
    if (OPENSSL_init_crypto && kube_ignores_application(&options))
        OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
}

struct api *api_close(struct api *api)
{
    if (!api)
        return NULL;
    connection_close(&api->connection);
    free(api);
    return NULL;
}

static bool dispatch(void *connection)
{
    const struct api *api = connection;
    return loop_dispatch(api->connection.loop) >= 0 && http_transport_asks_plugin(api->connection.http);
}

int api_open(const struct arguments *a, struct patience *p, struct api **ret, char message[MESSAGE_MAX])
{
    const char *named = options_value(a->options, SETTING_NAMESPACE);
    struct api *api = calloc(1, sizeof *api);
    snprintf(message, MESSAGE_MAX, "out of memory");
    if (!api)
        return -1;
    if (connection_open(a->options, true, &api->connection, message) < 0) {
        if (!message[0])
            snprintf(message, MESSAGE_MAX, "cannot start: %m");
        api_close(api);
        return -1;
    }
    int result = patience_await_plugin(loop_fd(api->connection.loop), dispatch, api, p);
    if (result != 0) {
        const char *when = a->command->flags ? "within --timeout" : "in time: if it waits for a login, run this at a terminal";
        snprintf(message, MESSAGE_MAX, "the credential plugin %.200s of %.160s has not answered %s", api->connection.config->exec->command,
                 api->connection.config->exec->owner, when);
        api_close(api);
        if (result > 0)
            patience_end_by(result);
        return -1;
    }
    api->namespace_ = named[0] ? named : api->connection.config->namespace_name;
    *ret = api;
    return 0;
}

const char *api_namespace(const struct api *api)
{
    return api->namespace_;
}

const struct kube_config *api_config(const struct api *api)
{
    return api->connection.config;
}

static void on_answer(void *user, const struct transport_answer *answer)
{
    struct exchange *x = user;
    x->answered = true;
    x->answer->status = answer->outcome == TRANSPORT_ANSWERED ? answer->status : 0;
    snprintf(x->answer->message, sizeof x->answer->message, "%s", answer->message);
    x->answer->stage = answer->stage;
    x->answer->date_us = answer->date_us;
    x->answer->certificate_us = answer->certificate_us;
    free(x->answer->body);
    x->answer->body = strndup(answer->body, answer->body_size);
    x->answer->size = answer->body_size;
}

void api_request(struct api *api, const char *method, const char *path, const char *content_type, const char *body, int64_t timeout_ns,
                 struct api_answer *ret)
{
    static const struct transport_handler handler = { .on_answer = on_answer };
    struct transport t = http_transport_interface(api->connection.http);
    struct transport_request request = { .method = method,
                                         .path = path,
                                         .content_type = content_type,
                                         .body = body,
                                         .body_size = body ? strlen(body) : 0,
                                         .body_max = API_BODY_MAX,
                                         .limit_ns = timeout_ns,
                                         .priority = TRANSPORT_PRIORITY_OTHER };
    *ret = (struct api_answer){ .status = 0 };
    struct exchange x = { .answer = ret };
    struct transport_call *call;
    int error = t.operations->start(t.data, &request, &handler, &x, &call);
    while (error == 0 && !x.answered) {
        error = loop_wait(api->connection.loop, LEASEHOLD_NEVER);
        if (error >= 0)
            error = loop_dispatch(api->connection.loop);
    }
    if (error < 0)
        snprintf(ret->message, sizeof ret->message, "%s", leasehold_strerror(error));
    if (!ret->body)
        ret->body = calloc(1, 1);
    if (!ret->body)
        *ret = (struct api_answer){ .message = "out of memory" };
}

struct probe {
    bool is_open, has_ended, has_timed_out;
    bool has_whole_events; /* data has arrived, and ends with the end of an event */
};

static void on_probe_open(void *user, leasehold_time)
{
    struct probe *probe = user;
    probe->is_open = true;
}

static void on_probe_data(void *user, const char *data, size_t size, leasehold_time)
{
    struct probe *probe = user;
    if (size > 0)
        probe->has_whole_events = data[size - 1] == '\n';
}

static void on_probe_answer(void *user, const struct transport_answer *answer)
{
    struct probe *probe = user;
    probe->has_ended = true;
    probe->has_timed_out = answer->outcome == TRANSPORT_TIMED_OUT;
}

bool api_watch_times_out(struct api *api, const char *path, enum api_watch_goal goal, int64_t timeout_ns)
{
    static const struct transport_handler handler = { .on_open = on_probe_open, .on_data = on_probe_data, .on_answer = on_probe_answer };
    struct transport t = http_transport_interface(api->connection.http);
    struct transport_request request = { .method = "GET", .path = path, .limit_ns = timeout_ns, .stream = true };
    struct transport_call *call;
    struct probe probe = { .is_open = false };
    const bool *is_reached = goal == API_WATCH_HEADERS ? &probe.is_open : &probe.has_whole_events;
    int64_t until_ns = time_sum(now_ns(), timeout_ns);
    if (t.operations->start(t.data, &request, &handler, &probe, &call) < 0)
        return false;

    while (!*is_reached && !probe.has_ended && !probe.has_timed_out) {
        int64_t left_ns = until_ns - now_ns();
        if (left_ns <= 0)
            probe.has_timed_out = true;
        else if (loop_wait(api->connection.loop, left_ns) < 0 || loop_dispatch(api->connection.loop) < 0)
            break;
    }

    if (!probe.has_ended)
        t.operations->cancel(t.data, call);
    return probe.has_timed_out;
}

void api_answer_clear(struct api_answer *answer)
{
    free(answer->body);
    answer->body = NULL;
}

int api_complain(const char *command, const struct api *api, const struct dialect *d, const char *verb, const struct api_answer *answer)
{
    struct status status = {};
    char message[1024];
    bool is_status = answer->status != 0 && status_parse(answer->body, answer->size, &status) == 0;
    right_explain_refusal(&(struct right){ verb, d->api_group, d->resource, .namespace_ = api_namespace(api) }, &status, message,
                          sizeof message);
    if (answer->status == 0 || answer->status == 403)
        cli_log(command, "%s", answer->status ? message : answer->message);
    else
        cli_log(command, "the server answered %d to the request: %.300s", answer->status, is_status ? status.message : "no reason");
    return EXIT_FAILED;
}
