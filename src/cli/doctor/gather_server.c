/* Asks the server for its version, our user and the namespace. */
#include <string.h>
#include <time.h>

#include "base/time.h"
#include "cli/client/patience.h"
#include "cli/doctor/examination.h"
#include "io/now.h"
#include "wire/object.h"
#include "wire/request.h"
#include "wire/status.h"

/* How long the Pod of `preflight` retries its first request. */
constexpr int64_t LATE_NETWORK_NS = 20 * NS_PER_S;
#define SELF_REVIEWS "/apis/authentication.k8s.io/v1/selfsubjectreviews"

static bool is_loopback(const char *host)
{
    bool is_docker_host = strcmp(host, "host.docker.internal") == 0; /* as in deploy/leasehold-in-docker.sh */
    return is_docker_host || strcmp(host, "localhost") == 0 || strcmp(host, "::1") == 0 || strncmp(host, "127.", 4) == 0;
}

/* A new Pod may have no network yet: its NetworkPolicy or the proxy of its mesh can be late. */
static void request_version(struct examination *x, struct api_answer *ret)
{
    int64_t until_ns = now_ns() + (x->run->is_preflight ? LATE_NETWORK_NS : 0);

    examination_request(x, "GET", "/version", NULL, ret);
    while (doctor_may_be_late_network(ret->status, ret->stage) && now_ns() < until_ns) {
        api_answer_clear(ret);
        nanosleep(&(struct timespec){ .tv_sec = 1 }, NULL);
        examination_request(x, "GET", "/version", NULL, ret);
    }
}

bool gather_server(struct examination *x)
{
    char message[MESSAGE_MAX];
    struct doctor_server s = { .now_us = now_wall_us(), .is_preflight = x->run->is_preflight };
    struct patience p = patience_begin(x->timeout_ns, false);
    if (api_open(x->a, &p, &x->api, message) < 0) {
        s.config_message = message;
        return doctor_judge_server(&s, x->report);
    }
    const struct kube_config *config = api_config(x->api);
    struct api_answer answer;
    request_version(x, &answer);
    json_t *json = examination_json(&answer);
    const char *version = object_text(json_object_get(json, "gitVersion"));
    s.source = config->source;
    s.url = config->server;
    s.tls = config->tls;
    s.insecure = config->insecure_skip_tls_verify;
    s.loopback = is_loopback(config->host);
    s.has_credentials = config->token || config->token_file || config->username || config->client_certificate.data || config->exec;
    s.status = answer.status;
    s.stage = answer.stage;
    s.message = answer.message;
    s.version = version ? version : "";
    s.certificate_us = answer.certificate_us;
    x->namespace_ = api_namespace(x->api);
    bool useful = doctor_judge_server(&s, x->report);
    json_decref(json);
    api_answer_clear(&answer);
    return useful;
}

void gather_self(struct examination *x)
{
    static const char body[] = "{\"apiVersion\":\"authentication.k8s.io/v1\",\"kind\":\"SelfSubjectReview\"}";
    char reason[STATUS_MESSAGE_MAX + 1];
    struct api_answer answer;
    examination_request(x, "POST", SELF_REVIEWS, body, &answer);
    json_t *json = examination_json(&answer);
    const char *name = object_text(json_object_get(json_object_get(json_object_get(json, "status"), "userInfo"), "username"));
    examination_reason(&answer, reason, sizeof reason);
    if (answer.status != 404 || !x->run->is_preflight) /* a conversion also works with a server that is too old for this review */
        doctor_judge_self(&(struct doctor_self){ .status = answer.status, .message = reason, .name = name ? name : "" }, x->report);
    json_decref(json);
    api_answer_clear(&answer);
}

void gather_namespace(struct examination *x)
{
    char path[REQUEST_PATH_MAX], reason[STATUS_MESSAGE_MAX + 1];
    struct api_answer answer;
    if (request_path((const struct request_part[]){ { "/api/v1/namespaces/", x->namespace_ }, { NULL, NULL } }, path, sizeof path) < 0)
        /* A name that is too long for a path cannot be that of a namespace. The kubeconfig may contain one, since its names are not
         * checked. */
        return;
    examination_request(x, "GET", path, NULL, &answer);
    json_t *json = examination_json(&answer);
    const char *phase = object_text(json_object_get(json_object_get(json, "status"), "phase"));
    struct doctor_namespace n = { .name = x->namespace_, .status = answer.status, .message = reason };
    n.terminating = phase && strcmp(phase, "Terminating") == 0;
    examination_reason(&answer, reason, sizeof reason);
    doctor_judge_namespace(&n, x->report);
    json_decref(json);
    api_answer_clear(&answer);
}
