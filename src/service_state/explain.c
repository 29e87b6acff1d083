#include "service_state/explain.h"

#include <stdio.h>
#include <string.h>

/* Writes "leases default/reports", or "pods in namespace default". */
static void describe_target(const struct right *right, const char *name, char *ret, size_t size)
{
    snprintf(ret, size, "%s %s%.80s%s%.80s", right->resource, name ? "" : "in namespace ", right->namespace_, name ? "/" : "",
             name ? name : "");
}

void explain_answer(const struct transport_answer *a, const struct right *right, const char *name, const char *kind, char ret[MESSAGE_MAX])
{
    struct status status = {};
    char target[256];
    describe_target(right, name, target, sizeof target);
    bool is_status = status_parse(a->body, a->body_size, &status) == 0;
    const char *message = status.message[0] ? status.message : "no reason given";
    if (a->outcome != TRANSPORT_ANSWERED)
        snprintf(ret, MESSAGE_MAX, "%s", a->message[0] ? a->message : "no answer from the API server");
    else if (a->status >= 200 && a->status < 300 && kind)
        snprintf(ret, MESSAGE_MAX,
                 "the server answers %d to %s %s with something that is not a %s: is this the address of a Kubernetes API server?",
                 a->status, right->verb, target, kind);
    else if (is_status && status_is_admission(&status))
        right_explain_refusal(right, &status, ret, MESSAGE_MAX);
    else if (a->status == 401)
        snprintf(
            ret, MESSAGE_MAX,
            "the API server rejects the credentials (401): the token or client certificate is missing, wrong or expired (it says: %.200s)",
            message);
    else if (a->status == 403)
        right_explain_refusal(right, &status, ret, MESSAGE_MAX);
    else if (a->status == 429) /* a server that shuts down answers so, too, and gives its reason as plain text */
        snprintf(ret, MESSAGE_MAX, "the API server answers 429 and asks to retry later: %.300s",
                 status.message[0] || !strstr(a->body, "shutting down") ? message : "it is shutting down");
    else if (!is_status)
        snprintf(ret, MESSAGE_MAX,
                 "the server answers %d to %s %s as no Kubernetes API server does: check the server's address, and proxies on the way",
                 a->status, right->verb, target);
    else if (a->status == 422)
        snprintf(ret, MESSAGE_MAX, "the API server finds %s invalid: %.300s", target, message);
    else
        snprintf(ret, MESSAGE_MAX, "the API server answers %d to %s %s: %.300s", a->status, right->verb, target, message);
}
