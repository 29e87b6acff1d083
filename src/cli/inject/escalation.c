/* The server's Status has these facts only in its message. Here its first line is folded:
 *
 *     roles.rbac.authorization.k8s.io "web-leasehold" is forbidden: user "ann" (groups=["team" "system:authenticated"])
 *         is attempting to grant RBAC permissions not currently held:
 *     {APIGroups:["coordination.k8s.io"], Resources:["leases"], ResourceNames:["web"], Verbs:["get" "update"]}
 *     {APIGroups:[""], Resources:["pods"], Verbs:["patch"]}
 */
#include "cli/inject/escalation.h"

#include <stdio.h>
#include <string.h>

#include "base/append.h"
#include "base/message.h"
#include "inject/tree.h"

/* ---- reading: each function moves *at behind what it has read ---- */

static bool skip(const char **at, const char *text)
{
    bool is_there = strncmp(*at, text, strlen(text)) == 0;
    if (is_there)
        *at += strlen(text);
    return is_there;
}

/* Reads a string in quotes, or returns NULL. Go quotes printable text as JSON does. A string with other escapes is skipped. */
static json_t *read_string(const char **at)
{
    const char *start = *at;
    if (!skip(at, "\""))
        return NULL;
    while (**at && !skip(at, "\""))
        if (!skip(at, "\\\\") && !skip(at, "\\\""))
            (*at)++;
    return json_loadb(start, (size_t)(*at - start), JSON_DECODE_ANY, NULL);
}

/* Reads the next list that begins with `opening`. Returns an object with the list's strings as its keys. */
static json_t *read_list(const char **at, const char *opening)
{
    json_t *set = json_object();
    const char *found = strstr(*at, opening);
    *at = found ? found + strlen(opening) : *at + strlen(*at);
    while (**at == '"') {
        json_t *string = read_string(at);
        if (string)
            json_object_set_new(set, json_string_value(string), json_true());
        json_decref(string);
        skip(at, " ");
    }
    return set;
}

/* The server can list a rule for each lock, so this merges the rules of one resource. */
static json_t *read_rules(const char **at)
{
    json_t *missing = json_object(), *unused;
    const char *resource;
    while (**at) {
        json_t *resources = read_list(at, " Resources:["), *verbs = read_list(at, " Verbs:[");
        json_object_foreach(resources, resource, unused)
        {
            if (!json_object_get(missing, resource))
                json_object_set_new(missing, resource, json_object());
            json_object_update(json_object_get(missing, resource), verbs);
        }
        json_decref(resources);
        json_decref(verbs);
    }
    return missing;
}

bool escalation_read(const char *message, const char *role, struct escalation *ret)
{
    const char *at = message;
    char beginning[MESSAGE_MAX];
    snprintf(beginning, sizeof beginning, "roles.rbac.authorization.k8s.io \"%s\" is forbidden: user ", role);
    if (!skip(&at, beginning)) /* a policy or webhook can use RBAC's words, but the server names it before them */
        return false;

    *ret = (struct escalation){ .user = read_string(&at) };
    ret->groups = read_list(&at, " (groups=[");
    if (!skip(&at, "]) is attempting to grant")) {
        escalation_free(ret);
        return false;
    }
    ret->missing = read_rules(&at);
    return true;
}

void escalation_free(struct escalation *e)
{
    json_decref(e->user);
    json_decref(e->groups);
    json_decref(e->missing);
}

/* ---- what it means ---- */

void escalation_describe(const struct escalation *e, char *ret, size_t size)
{
    const char *resource, *verb, *separator = "";
    json_t *verbs, *unused;
    ret[0] = '\0';
    json_object_foreach(e->missing, resource, verbs)
    {
        json_object_foreach(verbs, verb, unused)
        {
            append_text(ret, size, "%s%s", separator, verb);
            separator = ", ";
        }
        append_text(ret, size, " on %s", resource);
        separator = "; ";
    }
}

static const char *text_or(json_t *node, const char *path, const char *otherwise)
{
    return tree_is(node, path, "") ? otherwise : tree_text(node, path);
}

static bool is_named_by(const struct escalation *e, json_t *subject, const char *namespace_)
{
    const char *name = tree_text(subject, "name");
    if (tree_is(subject, "kind", "Group"))
        return json_object_get(e->groups, name) != NULL;
    if (tree_is(subject, "kind", "User"))
        return tree_is(e->user, "", name);

    char account[MESSAGE_MAX];
    snprintf(account, sizeof account, "system:serviceaccount:%s:%s", text_or(subject, "namespace", namespace_), name);
    return tree_is(e->user, "", account);
}

bool escalation_is_bound_by(const struct escalation *e, json_t *object, const char *namespace_)
{
    if (!tree_is(object, "kind", "RoleBinding") && !tree_is(object, "kind", "ClusterRoleBinding"))
        return false;
    TREE_EACH (subject, tree_get(object, "subjects"))
        if (is_named_by(e, subject, text_or(object, "metadata.namespace", namespace_)))
            return true;
    return false;
}
