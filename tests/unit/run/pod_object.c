/* A Pod in the store. It has only what `run` reads or writes, since each of its requests costs time. */
#include "cluster.h"
#include "wire/notice.h"

/* Takes over the reference to the body. */
static void send(struct cluster *k, struct store_request request, json_t *body)
{
    struct store_answer answer = {};
    struct world *w = host_enter(k->stage.server);
    request.resource = STORE_PODS;
    request.namespace_ = "default";
    request.body = body;
    store_handle(w->store, &request, w->wall_ns / NS_PER_US, &answer);
    host_leave(w);

    STAGE_EXPECT(&k->stage, answer.code == 200 || answer.code == 201);
    store_answer_clear(&answer);
    json_decref(body);
}

void pod_object_create(struct cluster *k, const struct pod *pod)
{
    if (!k->has_label)
        return;
    json_t *containers = json_pack("[{s:s, s:[{s:s}]}]", "name", "main", "env", "name", "LEASEHOLD_POD_REVISION");
    if (k->has_other_container)
        json_array_append_new(containers, json_pack("{s:s}", "name", "other"));
    send(k, (struct store_request){ .verb = STORE_CREATE },
         json_pack("{s:{s:s}, s:{s:s, s:o}}", "metadata", "name", pod->name, "spec", "nodeName", "node", "containers", containers));
}

static json_t *status_of(const char *name, const struct container *c)
{
    return json_pack("{s:s, s:b, s:i, s:{s:{}}}", "name", name, "ready", c->is_ready, "restartCount", c->starts ? c->starts - 1 : 0,
                     "state", c->runs ? "running" : "waiting");
}

void pod_object_write_status(struct cluster *k, const struct pod *pod)
{
    if (k->has_label)
        send(k, (struct store_request){ .verb = STORE_PATCH, .name = pod->name, .status = true },
             json_pack("{s:{s:[o, o]}}", "status", "containerStatuses", status_of("main", &pod->main), status_of("other", &pod->other)));
}

void pod_object_delete(struct cluster *k, const struct pod *pod)
{
    if (k->has_label)
        send(k, (struct store_request){ .verb = STORE_DELETE, .name = pod->name }, NULL);
}

static void read_pod(struct cluster *k, struct pod *pod, const json_t *metadata)
{
    bool has_label = json_object_get(json_object_get(metadata, "labels"), LABEL_KEY) != NULL;
    if (has_label != pod->has_label)
        cluster_tell(k, "%s %s the label", pod->name, has_label ? "gets" : "loses");
    pod->has_label = has_label;
    pod->has_cost = json_object_get(json_object_get(metadata, "annotations"), NOTICE_COST) != NULL;
}

void pod_object_read_all(struct cluster *k)
{
    if (!k->has_label || k->read_version == k->stage.checked_version)
        return;
    k->read_version = k->stage.checked_version;

    struct world *w = host_enter(k->stage.server);
    EACH_POD (pod, k)
        read_pod(k, pod, json_object_get(store_peek(w->store, STORE_PODS, "default", pod->name), "metadata"));
    host_leave(w);
}
