#include "cli/inject/cluster.h"

#include <ctype.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "inject/stream.h"
#include "inject/tree.h"
#include "io/now.h"
#include "wire/request.h"

#define OBJECTS_A_PAGE "250"
#define LOG_BYTES_MAX "1000000"
enum { PAGES_MAX = 400, RESOURCE_MAX = 80 };
enum { BUSY_TRIES_MAX = 4, BUSY_PAUSE_MS = 1000 }; /* a busy server usually asks for this pause */

int64_t cluster_now_us(const struct cluster_answer *answer)
{
    return answer->date_us ? answer->date_us : now_wall_us();
}

struct cluster_target cluster_target_of(json_t *object)
{
    return (struct cluster_target){ .version = tree_text(object, "apiVersion"),
                                    .kind = tree_text(object, "kind"),
                                    .name = tree_text(object, "metadata.name") };
}

bool cluster_is_in_namespace(const struct cluster_client *c, json_t *object)
{
    return tree_is(object, "metadata.namespace", "") || tree_is(object, "metadata.namespace", c->namespace_);
}

/* ---- paths ---- */

/* "Pod" becomes "pods", and "NetworkPolicy" becomes "networkpolicies". */
static void resource_of(const char *kind, char ret[RESOURCE_MAX])
{
    int size = (int)strlen(kind);
    if (size > 0 && kind[size - 1] == 'y')
        snprintf(ret, RESOURCE_MAX, "%.*sies", size - 1, kind);
    else
        snprintf(ret, RESOURCE_MAX, "%ss", kind);
    for (; *ret; ret++)
        *ret = (char)tolower((unsigned char)*ret);
}

/* `page` is the server's token for a page of a list; "": the first page; NULL: no list. Returns false if the path is too long. */
static bool write_path(const struct cluster_client *c, const struct cluster_target *t, const char *page, char ret[REQUEST_PATH_MAX])
{
    char group[STATUS_WORD_MAX + 1], resource[RESOURCE_MAX];
    if (t->path)
        return snprintf(ret, REQUEST_PATH_MAX, "%s", t->path) < REQUEST_PATH_MAX;

    const char *slash = strchr(t->version, '/');
    snprintf(group, sizeof group, "%.*s", (int)strcspn(t->version, "/"), t->version);
    resource_of(t->kind ? t->kind : "", resource);
    const struct request_part parts[] = {
        { slash ? "/apis/" : "/api/", group },
        { "/", slash ? slash + 1 : NULL },
        { "/namespaces/", t->kind && !t->is_global ? c->namespace_ : NULL },
        { "/", t->kind ? resource : NULL },
        { "/", t->name },
        { "/", t->log_of ? "log" : NULL },
        { "?", "" },
        { "&limitBytes=" LOG_BYTES_MAX "&container=", t->log_of },
        { "&fieldSelector=", t->fields },
        { "&fieldValidation=Strict&dryRun=", t->is_dry_run ? "All" : NULL }, /* as kubectl, which rejects unknown fields */
        { "&limit=" OBJECTS_A_PAGE "&continue=", page },
        { NULL, NULL },
    };
    if (request_path(parts, ret, REQUEST_PATH_MAX) < 0)
        return false;

    char *query = strchr(ret, '?'); /* remove the first "&", or an empty query */
    if (query[1])
        memmove(query + 1, query + 2, strlen(query + 1));
    else
        *query = '\0';
    return true;
}

/* ---- requests ---- */

/* The server reads YAML as kubectl does, so a verbatim scalar such as 0644 keeps its meaning. */
static char *write_yaml(json_t *body)
{
    json_t *documents = json_pack("[O]", body);
    char *text = stream_write(documents);
    json_decref(documents);
    return text;
}

static json_t *read_answer(const struct api_answer *answer, bool is_log, struct cluster_answer *ret)
{
    struct status status;
    *ret = (struct cluster_answer){ .status = answer->status, .date_us = answer->date_us };
    if (answer->status / 100 == 2) {
        json_t *value = is_log ? json_string_nocheck(answer->body) : json_loads(answer->body, JSON_ALLOW_NUL, NULL);
        if (!value)
            snprintf(ret->message, sizeof ret->message, "the answer of the server is not JSON");
        return value;
    }

    if (answer->status == 0)
        snprintf(ret->message, sizeof ret->message, "%s", answer->message);
    else if (status_parse(answer->body, answer->size, &status) == 0 && status.message[0])
        snprintf(ret->message, sizeof ret->message, "%s", status.message);
    else
        snprintf(ret->message, sizeof ret->message, "the server answered %d without a reason", answer->status);
    return NULL;
}

/* Free *ret with api_answer_clear(). */
static void send_request(const struct cluster_client *c, const char *method, const struct cluster_target *target, const char *page,
                         json_t *body, struct api_answer *ret)
{
    char path[REQUEST_PATH_MAX];
    if (!write_path(c, target, page, path)) {
        *ret = (struct api_answer){ .message = "the path of the request is too long" };
        return;
    }

    bool is_patch = strcmp(method, "PATCH") == 0;
    const char *patch_type = json_is_array(body) ? "application/json-patch+json" : "application/merge-patch+json";
    const char *type = is_patch ? patch_type : "application/yaml";
    char *text = NULL;
    if (body)
        text = is_patch ? json_dumps(body, JSON_COMPACT) : write_yaml(body);
    if (body && !text) { /* without its body, a DELETE would lose its precondition */
        *ret = (struct api_answer){ .message = "cannot write the body of the request" };
        return;
    }

    for (int tries = 1;; tries++) {
        api_request(c->api, method, path, body ? type : NULL, text, c->timeout_ns, ret);
        if (ret->status != CLUSTER_BUSY || tries == BUSY_TRIES_MAX)
            break;
        api_answer_clear(ret);
        poll(NULL, 0, BUSY_PAUSE_MS);
    }
    free(text);
}

static json_t *exchange(const struct cluster_client *c, const char *method, const struct cluster_target *target, const char *page,
                        json_t *body, struct cluster_answer *ret)
{
    struct api_answer answer;
    send_request(c, method, target, page, body, &answer);
    json_t *value = read_answer(&answer, target->log_of != NULL, ret);
    api_answer_clear(&answer);
    return value;
}

json_t *cluster_request(const struct cluster_client *c, const char *method, struct cluster_target target, json_t *body,
                        struct cluster_answer *ret)
{
    return exchange(c, method, &target, NULL, body, ret);
}

json_t *cluster_try_to_create(const struct cluster_client *c, json_t *object)
{
    struct cluster_target target = cluster_target_of(object);
    target.name = NULL;
    target.is_dry_run = true;

    struct api_answer answer;
    send_request(c, "POST", &target, NULL, object, &answer);
    json_t *denial = answer.status == CLUSTER_FORBIDDEN ? json_loads(answer.body, 0, NULL) : NULL;
    api_answer_clear(&answer);
    return denial;
}

json_t *cluster_list(const struct cluster_client *c, struct cluster_target target, struct cluster_answer *ret)
{
    char token[REQUEST_PATH_MAX] = "";
    json_t *objects = json_array();
    for (int i = 0; i < PAGES_MAX; i++) {
        json_t *page = exchange(c, "GET", &target, token, NULL, ret);
        if (!page)
            break;
        TREE_EACH (item, tree_get(page, "items")) {
            tree_set(item, "apiVersion", json_string(target.version));
            tree_set(item, "kind", json_string(target.kind));
            json_array_append(objects, item);
        }
        snprintf(token, sizeof token, "%s", tree_text(page, "metadata.continue"));
        json_decref(page);
        if (!token[0])
            return objects;
    }

    if (!ret->message[0])
        snprintf(ret->message, sizeof ret->message, "the list has more than %d pages", PAGES_MAX);
    json_decref(objects);
    return NULL;
}

json_t *cluster_read_account(const struct cluster_client *c, const char *name)
{
    struct cluster_answer answer;
    struct cluster_target target = { .version = "v1", .kind = "ServiceAccount", .name = name };
    return name[0] ? cluster_request(c, "GET", target, NULL, &answer) : NULL;
}
