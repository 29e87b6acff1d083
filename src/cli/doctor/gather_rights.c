/* Lists the permissions that the settings need, and asks the server for each of them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/doctor/examination.h"
#include "wire/object.h"
#include "wire/status.h"

#define ACCESS_REVIEWS "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"

static struct doctor_right *need(struct doctor_rights *rights, const char *verb, const char *api_group, const char *resource,
                                 const char *file, bool must, const char *use)
{
    struct doctor_right *right = &rights->list[rights->count++];
    *right = (struct doctor_right){
        .verb = verb, .api_group = api_group, .resource = resource, .name = "", .file = file, .must = must, .use = use, .message = ""
    };
    return right;
}

static const char *role_file(const struct examination *x)
{
    if (!election_settings_create_lock(&x->settings.election))
        return "deploy/outlive.yaml";
    return x->dialect->shared ? "deploy/rbac-configmap.yaml" : "deploy/rbac.yaml";
}

void gather_rights_of_named_lock(const struct examination *x, struct doctor_rights *rights)
{
    const struct dialect *d = x->dialect;
    const char *file = role_file(x);
    need(rights, "get", d->api_group, d->resource, file, true, "no candidate can take part")->name = x->lock_name;
    need(rights, "watch", d->api_group, d->resource, file, false,
         "standbys read the lock every retry-period instead, and notice changes later")
        ->name = x->lock_name;
    need(rights, "update", d->api_group, d->resource, file, true, "no candidate can acquire or renew the lock")->name = x->lock_name;
}

void gather_rights_of_lock(const struct examination *x, struct doctor_rights *rights)
{
    const struct dialect *d = x->dialect;
    const char *file = role_file(x);
    if (!x->group)
        need(rights, "list", d->api_group, d->resource, file, false, "`status` and `watch` need it where no GROUP is named");
    if (x->lock_name[0]) {
        gather_rights_of_named_lock(x, rights);
        if (!x->group)
            rights->list[0].name = d->shared ? x->lock_name : "";
    }
    need(rights, "create", d->api_group, d->resource, file, true,
         x->group ? "the lock does not exist, and no candidate can create it" : "no candidate can create a lock")
        ->is_create = true;
    rights->list[rights->count - 1].is_unwanted = !election_settings_create_lock(&x->settings.election);
}

static void need_others(struct examination *x, struct doctor_rights *rights)
{
    static const char pods[] = "deploy/rbac-pods.yaml", notices[] = "deploy/rbac-notices.yaml";
    static const char too_many[] = "slot 0 does not see candidates without --slots, so there can be one worker too many";
    const char *base_group = x->group && !x->dialect->shared ? x->run->config.base_group : NULL;
    if (base_group && locks_find(x->a->options, LOCK_NAMED, x->namespace_, base_group, &x->base_lock)) {
        need(rights, "get", x->dialect->api_group, x->dialect->resource, role_file(x), false, too_many)->name = x->base_lock.name;
        need(rights, "update", x->dialect->api_group, x->dialect->resource, role_file(x), false, too_many)->name = x->base_lock.name;
    }
    if (options_value(x->a->options, SETTING_SELECTOR)[0]) {
        need(rights, "get", "", "pods", pods, false, "the address of the leader's Pod is not shown");
        need(rights, "list", "", "pods", pods, true, "the members (--selector) cannot be listed");
        need(rights, "watch", "", "pods", pods, true, "changes of the members (--selector) are not noticed");
    }
    if (options_value(x->a->options, SETTING_LABEL_POD)[0]) {
        const char *identity = options_value(x->a->options, SETTING_IDENTITY), *pod = getenv("POD_NAME");
        const char *name = identity[0] ? identity : pod ? pod : "";
        need(rights, "patch", "", "pods", notices, true, "the leader's Pod gets no label (--label-pod)")->name = name;
    }
    if (options_number(x->a->options, SETTING_KUBERNETES_EVENTS))
        need(rights, "create", "", "events", notices, true, "no Event is written (--kubernetes-events)");
}

static void review(struct examination *x, struct doctor_right *right, char *message, size_t size)
{
    struct api_answer answer;
    json_t *question = json_pack("{s:s, s:s, s:{s:{s:s, s:s, s:s, s:s, s:s}}}", "apiVersion", "authorization.k8s.io/v1", "kind",
                                 "SelfSubjectAccessReview", "spec", "resourceAttributes", "namespace", x->namespace_, "verb", right->verb,
                                 "group", right->api_group, "resource", right->resource, "name", right->name);
    char *body = question ? json_dumps(question, JSON_COMPACT) : NULL;
    json_decref(question);
    if (!body)
        return; /* the result stays DOCTOR_UNKNOWN */
    examination_request(x, "POST", ACCESS_REVIEWS, body, &answer);
    free(body);
    json_t *json = examination_json(&answer);
    const json_t *status = json_object_get(json, "status"), *allowed = json_object_get(status, "allowed");
    const char *reason = object_text(json_object_get(status, "reason"));
    right->status = answer.status;
    if (answer.status / 100 == 2 && json_is_boolean(allowed)) {
        right->answer = json_is_true(allowed) ? DOCTOR_ALLOWED : DOCTOR_DENIED;
        snprintf(right->reason, sizeof right->reason, "%s", reason ? reason : "");
    } else {
        examination_reason(&answer, message, size);
        right->message = message;
    }
    json_decref(json);
    api_answer_clear(&answer);
}

void gather_reviews(struct examination *x, struct doctor_rights *rights, char *message, size_t size)
{
    for (size_t i = 0; i < rights->count; i++) {
        review(x, &rights->list[i], message, size);
        if (rights->list[i].answer == DOCTOR_UNKNOWN) {
            rights->count = i + 1; /* the server would not answer the remaining reviews either */
            break;
        }
    }
}

void gather_rights(struct examination *x, bool lock_may_exist)
{
    char message[STATUS_MESSAGE_MAX + 1] = "";
    struct doctor_rights rights = { .namespace_ = x->namespace_, .lock_may_exist = lock_may_exist };
    gather_rights_of_lock(x, &rights);
    need_others(x, &rights);
    gather_reviews(x, &rights, message, sizeof message);
    for (size_t i = 0; i < rights.count; i++)
        if (strcmp(rights.list[i].resource, x->dialect->resource) == 0 && strcmp(rights.list[i].verb, "watch") == 0)
            x->watch.denied = rights.list[i].answer == DOCTOR_DENIED;
    doctor_judge_rights(&rights, x->report);
}
