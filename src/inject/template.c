#include "inject/template.h"

#include <stdio.h>
#include <string.h>

#include "base/message.h"
#include "base/words.h"
#include "inject/internal.h"

#define RESTARTED_AT "kubectl.kubernetes.io/restartedAt"

/* The server adds these fields, or drops them. Either way, they mean the same as no field. */
static const char *const defaults[] = {
    "apiVersion=v1",
    "defaultMode=420",
    "divisor=0",
    "dnsPolicy=ClusterFirst",
    "failureThreshold=3",
    "hostNetwork=false",
    "initialDelaySeconds=0",
    "periodSeconds=10",
    "protocol=TCP",
    "readOnly=false",
    "schedulerName=default-scheduler",
    "scheme=HTTP",
    "successThreshold=1",
    "terminationGracePeriodSeconds=30",
    "terminationMessagePath=/dev/termination-log",
    "terminationMessagePolicy=File",
    "timeoutSeconds=1",
    "type=",
    "value=",
    NULL,
};

/* Returns the text of a string, number or boolean, however the YAML has spelled it. */
static const char *scalar_text(json_t *value, char ret[MESSAGE_MAX])
{
    if (json_is_boolean(value))
        return json_is_true(value) ? "true" : "false";
    json_int_t number = json_is_integer(value) ? json_integer_value(value) : tree_number(value, "", -1);
    if (number == -1)
        return tree_text(value, "");

    snprintf(ret, MESSAGE_MAX, "%lld", number);
    return ret;
}

static const char *default_pull_policy(const char *image)
{
    const char *slash = strrchr(image, '/'), *name = slash ? slash : image, *version = name + strcspn(name, ":@");
    bool is_latest = !version[0] || strcmp(version, ":latest") == 0 || strstr(version, ":latest@");
    return is_latest ? "Always" : "IfNotPresent";
}

static bool is_default(json_t *parent, const char *key)
{
    char field[MESSAGE_MAX], text[MESSAGE_MAX];
    json_t *value = json_object_get(parent, key);
    bool is_of_pod = tree_get(parent, "containers") != NULL;
    if (json_is_array(value))
        return json_array_size(value) == 0;
    if (json_is_object(value))
        return json_object_size(value) == 0 && is_of_pod;
    if (strcmp(key, "imagePullPolicy") == 0)
        return tree_is(value, "", default_pull_policy(tree_text(parent, "image")));
    if (strcmp(key, "restartPolicy") == 0) /* in an init container, it makes a sidecar */
        return is_of_pod;
    if (strcmp(key, "serviceAccount") == 0)
        return tree_is(value, "", tree_text(parent, "serviceAccountName"));
    if (strcmp(key, "path") == 0) /* of a probe */
        return tree_is(value, "", "/") && tree_get(parent, "port");

    snprintf(field, sizeof field, "%.100s=%.100s", key, scalar_text(value, text));
    return words_have(defaults, field);
}

/* The server rewrites a quantity, such as 0.5 as 500m. */
static bool has_same_amounts(json_t *running, json_t *wanted)
{
    const char *key;
    json_t *value;
    json_object_foreach (wanted, key, value)
        if (!inject_is_same_amount(json_object_get(running, key), value))
            return false;
    return json_object_size(running) == json_object_size(wanted);
}

static bool is_same(json_t *running, json_t *wanted);

static bool has_same_field(json_t *running, json_t *wanted, const char *key) /* NOLINT(misc-no-recursion): the reader limits the depth */
{
    json_t *old = tree_get(json_object_get(running, key), ""), *new = tree_get(json_object_get(wanted, key), "");
    if (strcmp(key, "requests") == 0 || strcmp(key, "limits") == 0)
        return has_same_amounts(old, new);
    if (old && new)
        return is_same(old, new);
    if (!old && !new)
        return true;

    if (strcmp(key, "annotations") == 0 || strcmp(key, "resources") == 0) /* an absent one is like an empty one */
        return is_same(old, new);
    if (strcmp(key, RESTARTED_AT) == 0) /* an update keeps what `kubectl rollout restart` has written */
        return !new;
    return is_default(old ? running : wanted, key);
}

static bool is_same(json_t *running, json_t *wanted) /* NOLINT(misc-no-recursion) */
{
    char old[MESSAGE_MAX], new[MESSAGE_MAX];
    const char *key;
    json_t *value;
    if (json_array_size(running) != json_array_size(wanted))
        return false;
    TREE_EACH (item, wanted)
        if (!is_same(json_array_get(running, item_at), item))
            return false;

    json_object_foreach (wanted, key, value)
        if (!has_same_field(running, wanted, key))
            return false;
    json_object_foreach (running, key, value)
        if (!json_object_get(wanted, key) && !has_same_field(running, wanted, key))
            return false;
    return strcmp(scalar_text(running, old), scalar_text(wanted, new)) == 0;
}

bool template_is_kept(json_t *running, json_t *manifest)
{
    return is_same(tree_get(running, "spec.template"), tree_get(manifest, "spec.template"));
}
