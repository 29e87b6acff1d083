#include "wire/status.h"

#include <stdio.h>
#include <string.h>

#include "leasehold/errors.h"
#include "wire/fields.h"
#include "wire/object.h"

/* Copies as much of a server's text as fits, for people to read: only whole characters, and spaces instead of control
 * characters. */
static void copy_text(char *to, size_t max, const json_t *value)
{
    const char *from = json_string_value(value);
    fields_copy_cut(to, from ? from : "", max);
    for (; *to; to++)
        if ((unsigned char)*to < 0x20 || *to == 0x7f)
            *to = ' ';
}

/* Copies a word that will be compared. A word that is too long is left out, not cut. */
static void copy_word(char *to, size_t max, const json_t *value)
{
    if (json_string_length(value) <= max && object_text(value))
        copy_text(to, max, value);
}

int status_read(const json_t *object, struct status *ret)
{
    if (!object_is(object, "v1", "Status"))
        return LEASEHOLD_ERR_PROTOCOL;
    struct status s = {};
    const json_t *details = json_object_get(object, "details");
    json_int_t code = json_integer_value(json_object_get(object, "code"));
    json_int_t retry = json_integer_value(json_object_get(details, "retryAfterSeconds"));
    s.code = code >= 100 && code <= 599 ? (int)code : 0;
    s.retry_after_s = retry > 0 && retry <= INT32_MAX ? (int32_t)retry : 0;
    copy_word(s.reason, STATUS_WORD_MAX, json_object_get(object, "reason"));
    copy_text(s.message, STATUS_MESSAGE_MAX, json_object_get(object, "message"));
    copy_word(s.name, STATUS_WORD_MAX, json_object_get(details, "name"));
    copy_word(s.kind, STATUS_WORD_MAX, json_object_get(details, "kind"));
    copy_word(s.group, STATUS_WORD_MAX, json_object_get(details, "group"));
    *ret = s;
    return 0;
}

int status_parse(const char *bytes, size_t size, struct status *ret)
{
    json_t *object;
    if (object_parse(bytes, size, &object) < 0)
        return LEASEHOLD_ERR_PROTOCOL;
    int result = status_read(object, ret);
    json_decref(object);
    return result;
}

bool status_names_absent(const struct status *status, const char *resource, const char *name)
{
    bool is_not_found = strcmp(status->reason, "NotFound") == 0 && (status->code == 404 || status->code == 0);
    return is_not_found && strcmp(status->kind, resource) == 0 && strcmp(status->name, name) == 0;
}

/* A missing right is reported as `… is forbidden: User "…" cannot …`. */
bool status_is_admission(const struct status *status)
{
    static const char forbidden[] = " is forbidden: ", user[] = "User ";
    const char *why = strstr(status->message, forbidden);
    return strstr(status->message, " denied the request") || (why && strncmp(why + strlen(forbidden), user, strlen(user)) != 0);
}

void right_rule(const struct right *right, char *ret, size_t size)
{
    const char *verbs = right->verbs ? right->verbs : right->verb;
    if (right->name)
        snprintf(ret, size, "apiGroups: [\"%s\"], resources: [\"%s\"], resourceNames: [\"%s\"], verbs: [\"%s\"]", right->api_group,
                 right->resource, right->name, verbs);
    else
        snprintf(ret, size, "apiGroups: [\"%s\"], resources: [\"%s\"], verbs: [\"%s\"]", right->api_group, right->resource, verbs);
}

void right_explain_refusal(const struct right *right, const struct status *status, char *ret, size_t size)
{
    char rule[1024];
    const char *namespace_ = right->namespace_ ? right->namespace_ : "";
    if (status_is_admission(status)) {
        snprintf(ret, size, "the API server refuses to %s %s in namespace %.80s: %.400s", right->verb, right->resource, namespace_,
                 status->message);
        return;
    }

    const char *scope = right->namespace_ ? "namespace " : "all namespaces";
    const char *role = right->namespace_ ? "Role" : "ClusterRole";
    right_rule(right, rule, sizeof rule);
    snprintf(ret, size, "the API server forbids to %s %s in %s%.80s: add a rule to the %s: %s, or check its binding (it says: %.200s)",
             right->verb, right->resource, scope, namespace_, role, rule, status->message[0] ? status->message : "nothing");
}
