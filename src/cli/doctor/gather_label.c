/* Tries the label of --label-pod. The right to patch Pods does not show whether a webhook or a policy lets the patch through. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/doctor/examination.h"
#include "inject/preflight.h"
#include "roster/leader_pod.h"
#include "settings/identity.h"
#include "wire/notice.h"
#include "wire/pod.h"
#include "wire/status.h"

struct own_pod {
    char name[MEMBER_NAME_MAX + 1];
    char path[POD_PATH_MAX + sizeof EXAMINATION_DRY_RUN];
};

/* Finds the Pod as a candidate does, by its identity. Returns false if no Pod can have that name. */
static bool find_pod(const struct examination *x, struct own_pod *ret)
{
    char identity[LEASEHOLD_IDENTITY_MAX + 1], message[MESSAGE_MAX];
    if (identity_find(x->a->options, false, 0, identity, message, sizeof message) < 0 || !leader_pod_name(identity, ret->name))
        return false;

    int size = pod_path(x->namespace_, ret->name, ret->path, POD_PATH_MAX);
    if (size >= 0)
        snprintf(ret->path + size, sizeof ret->path - (size_t)size, EXAMINATION_DRY_RUN);
    return size >= 0;
}

/* `value` NULL removes the label. The result points to `reason`. */
static struct doctor_write try_label(struct examination *x, const struct own_pod *pod, const char *key, const char *value,
                                     char reason[STATUS_MESSAGE_MAX + 1])
{
    size_t size;
    struct api_answer answer = { .message = "out of memory" };
    char *body = notice_label_body(key, value, &size);
    if (body)
        api_request(x->api, "PATCH", pod->path, "application/merge-patch+json", body, x->timeout_ns, &answer);
    free(body);

    struct doctor_write result = examination_write(&answer, "Pod", pod->name, reason);
    api_answer_clear(&answer);
    return result;
}

/* Only a request of the account itself shows this, and a namespace's admin may not read policies. */
static void examine_role(struct examination *x, const struct own_pod *pod)
{
    char reason[STATUS_MESSAGE_MAX + 1];
    struct doctor_rights any_pod = { .count = 1, .list = { { .verb = "patch", .api_group = "", .resource = "pods", .name = "" } } };
    gather_reviews(x, &any_pod, reason, sizeof reason);

    struct doctor_role role = { .names_pods = any_pod.list[0].answer == DOCTOR_DENIED };
    if (!role.names_pods)
        role.write = try_label(x, pod, PREFLIGHT_LABEL, "trial", reason);
    doctor_judge_role(&role, x->report);
}

void gather_label(struct examination *x)
{
    struct own_pod pod;
    char key[MESSAGE_MAX], reason[STATUS_MESSAGE_MAX + 1], other_reason[STATUS_MESSAGE_MAX + 1];
    const char *label = options_value(x->a->options, SETTING_LABEL_POD), *equals = strchr(label, '=');
    if (!equals || !find_pod(x, &pod))
        return;

    snprintf(key, sizeof key, "%.*s", (int)(equals - label), label);
    struct doctor_label trial = { .write = try_label(x, &pod, key, equals + 1, reason), .is_preflight = x->run->is_preflight };
    if (trial.write.by_admission && x->run->pid)
        trial.denies_candidate = try_label(x, &pod, key, NULL, other_reason).by_admission;
    doctor_judge_label(&trial, x->report);
    if (trial.is_preflight && trial.write.status == 200)
        examine_role(x, &pod);
}
