/* Finds the risks of standbys that a workload's own manifest shows. The same rules read the workload before and after the update, so that
 * only a new risk is refused. */
#include "base/message.h"
#include "base/time.h"
#include "base/time_text.h"
#include "base/words.h"
#include "inject/internal.h"
#include "inject/risks.h"
#include "inject/running.h"

/* One version of the workload. The indexes keep the time linear in the size of the Pod. */
struct version {
    json_t *workload, *pod, *worker;
    json_t *arguments;    /* of `run` */
    bool starts_together; /* a release starts several Pods at once */
    json_t *served_ports; /* a set of the names and numbers to which the leader's Services send requests */

    json_t *volumes;             /* by name */
    json_t *data_volumes;        /* see inject_data_volumes() */
    json_t *shared_volumes;      /* a set of those that a container beside the worker mounts */
    json_t *prepared_volumes;    /* likewise for the init containers that end before the worker starts */
    json_t *found[INJECT_RISKS]; /* for each risk, the text for risks_report() by the name or path that has the risk */
};

/* Takes over `text`. */
static void add(struct version *v, enum inject_risk risk, const char *subject, json_t *text)
{
    json_object_set_new_nocheck(v->found[risk], subject, text);
}

static json_t *volume_of(const struct version *v, json_t *mount)
{
    return json_object_get(v->volumes, tree_text(mount, "name"));
}

static bool has_setting(const struct version *v, const char *option, const char *variable)
{
    return running_option(v->arguments, option) || tree_find(tree_get(v->worker, "env"), "name", variable);
}

/* A new container undoes what the hook has done to the old one, but not what it has done to the rest of the Pod. A mark on a volume that
 * outlives the Pod is no new risk: the next plain Pod has found it, too. */
static void check_reach_of_hook(struct version *v, const char *kind, const char *name)
{
    if (inject_has_pre_stop(v->worker) && !has_setting(v, "--cleanup", "LEASEHOLD_CLEANUP"))
        add(v, RISK_PRE_STOP, name,
            json_sprintf("the preStop hook also runs when only the worker stops, and the Pod can then lead again with its old %s %s: "
                         "give --cleanup with a command that undoes the hook there; if the hook leaves no mark there",
                         kind, name));
}

/* ---- the other containers ---- */

/* Returns the port's name, or its number as text. */
static const char *port_key(json_t *port, char ret[MESSAGE_MAX])
{
    json_int_t number = tree_number(port, "", -1);
    snprintf(ret, MESSAGE_MAX, "%lld", number);
    return number < 0 ? tree_text(port, "") : ret;
}

static json_t *find_served_ports(const struct inject *j)
{
    char key[MESSAGE_MAX];
    json_t *ports = json_object();
    TREE_EACH (service, j->services)
        TREE_EACH (offer, tree_get(service, "spec.ports"))
            json_object_set_new_nocheck(ports, port_key(tree_get(offer, tree_get(offer, "targetPort") ? "targetPort" : "port"), key),
                                        json_true());
    json_object_del(ports, "");
    return ports;
}

static bool is_server(const struct version *v, json_t *container)
{
    char key[MESSAGE_MAX];
    TREE_EACH (port, tree_get(container, "ports"))
        if (json_object_get(v->served_ports, tree_text(port, "name")) ||
            json_object_get(v->served_ports, port_key(tree_get(port, "containerPort"), key)))
            return true;
    return false;
}

static bool has_image_of_worker(const struct version *v, json_t *container)
{
    return tree_is(container, "image", tree_text(v->worker, "image"));
}

static void note_mounts(json_t *volumes, json_t *container)
{
    TREE_EACH (mount, tree_get(container, "volumeMounts"))
        json_object_set_new_nocheck(volumes, tree_text(mount, "name"), json_true());
}

/* With the worker's image, it is often a second part of the application, such as its scheduler. A server gets no requests in a standby. */
static void check_other_container(struct version *v, json_t *other)
{
    const char *name = tree_text(other, "name");
    bool writes = inject_writes_data(v->data_volumes, other);
    note_mounts(v->shared_volumes, other);
    check_reach_of_hook(v, "container", name);
    if (writes || (has_image_of_worker(v, other) && !is_server(v, other)))
        add(v, RISK_OTHER_CONTAINERS, name,
            json_sprintf("container %s %s, and with standbys it runs in all Pods at once: %sgive it a workload of its own; if its copies "
                         "do no harm",
                         name, writes ? "can write to a persistent volume" : "has the worker's image",
                         writes ? "mount the volume with readOnly, or " : ""));
}

/* A tool without settings or credentials only waits, or prepares files of its Pod. */
static bool can_change_shared_data(const struct version *v, json_t *init)
{
    TREE_EACH (mount, tree_get(init, "volumeMounts"))
        if (tree_get(volume_of(v, mount), "secret"))
            return true;

    bool has_settings = json_array_size(tree_get(init, "env")) + json_array_size(tree_get(init, "envFrom")) > 0;
    return has_settings || has_image_of_worker(v, init) || inject_writes_data(v->data_volumes, init);
}

static void check_init_container(struct version *v, json_t *init)
{
    const char *name = tree_text(init, "name");
    note_mounts(v->prepared_volumes, init);
    if (v->starts_together && can_change_shared_data(v, init))
        add(v, RISK_INIT_CONTAINERS, name,
            json_sprintf("with standbys, init container %s runs in all Pods at once, and beside the worker: move it into the command if "
                         "it migrates or changes data (" INJECT_MIGRATIONS_PAGE "); if it does not",
                         name));
}

static void check_containers(struct version *v)
{
    TREE_EACH (init, tree_get(v->pod, "initContainers")) {
        if (tree_is(init, "name", INSTALLER) || tree_is(init, "name", SIDECAR))
            continue;
        if (tree_is(init, "restartPolicy", "Always"))
            check_other_container(v, init);
        else
            check_init_container(v, init);
    }
    TREE_EACH (other, tree_get(v->pod, "containers"))
        if (other != v->worker)
            check_other_container(v, other);
}

/* ---- the worker's volumes ---- */

static bool is_in_any(const char *path, const char *const *folders)
{
    for (; *folders; folders++)
        if (words_begin_with(path, *folders) && (!path[strlen(*folders)] || path[strlen(*folders)] == '/'))
            return true;
    return false;
}

static bool allows_one_node(json_t *requirements, const char *key)
{
    json_t *requirement = tree_find(requirements, "key", key);
    return tree_is(requirement, "operator", "In") && json_array_size(tree_get(requirement, "values")) == 1;
}

static bool is_bound_to_node(json_t *pod)
{
    if (!tree_is(pod, "nodeName", "") || json_object_get(tree_get(pod, "nodeSelector"), HOST_LABEL))
        return true;

    json_t *terms = tree_get(pod, "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms");
    json_t *term = json_array_size(terms) == 1 ? json_array_get(terms, 0) : NULL; /* a node needs to match only one term */
    return allows_one_node(tree_get(term, "matchExpressions"), HOST_LABEL) ||
           allows_one_node(tree_get(term, "matchFields"), "metadata.name");
}

/* Each node has its own sockets, devices and logs, and the worker expects that. */
static void check_host_path(struct version *v, json_t *volume)
{
    static const char *const of_system[] = { "/dev", "/etc", "/proc", "/run", "/sys", "/var/log", "/var/run", NULL };
    const char *path = tree_text(volume, "hostPath.path");
    bool is_socket = strstr(path, ".sock") || tree_is(volume, "hostPath.type", "Socket");
    if (!is_socket && !is_in_any(path, of_system))
        add(v, RISK_HOST_PATH, path,
            json_sprintf("volume %s is a hostPath, so a standby on another node takes over without the worker's files: use a claim with "
                         "ReadWriteMany, or a nodeSelector for one " HOST_LABEL "; if any node's %s will do",
                         tree_text(volume, "name"), path));
}

/* A read-only root needs a volume for each folder that the worker writes, and an init container for each file that it makes. Big scratch
 * files often get an ephemeral claim. Without such a reason, a folder such as /config is on a volume because it has state. */
static bool may_need_scratch_volume(const struct version *v, json_t *volume)
{
    bool is_prepared = json_object_get(v->prepared_volumes, tree_text(volume, "name"));
    return is_prepared || tree_get(volume, "ephemeral") || tree_is_true(v->worker, "securityContext.readOnlyRootFilesystem");
}

/* A volume mostly holds no state if it is in memory, or passes files between running containers. */
static bool may_hold_state(const struct version *v, json_t *volume, json_t *mount)
{
    static const char *const temporary[] = { "/run", "/tmp", "/var/cache", "/var/log", "/var/run", "/var/tmp", NULL };
    bool is_shared = json_object_get(v->shared_volumes, tree_text(volume, "name"));
    if (is_shared || !tree_is(volume, "emptyDir.medium", "") || is_in_any(tree_text(mount, "mountPath"), temporary))
        return false;
    return !(may_need_scratch_volume(v, volume) && inject_is_for_scratch_files(mount));
}

/* For a volume that ends with its Pod. */
static void check_volume_of_pod(struct version *v, json_t *volume, json_t *mount)
{
    const char *name = tree_text(volume, "name"), *path = tree_text(mount, "mountPath");
    check_reach_of_hook(v, "volume", name);
    if (may_hold_state(v, volume, mount))
        add(v, RISK_EMPTY_DIR, path,
            json_sprintf("volume %s is an %s, so a standby takes over without the worker's files, or with old ones: use a claim "
                         "with ReadWriteMany; if %s holds no state",
                         name, tree_get(volume, "ephemeral") ? "ephemeral claim" : "emptyDir", path));
}

/* The server makes an emptyDir of a volume without a source. */
static bool is_empty_dir(json_t *volume)
{
    size_t fields = json_object_size(volume) - json_is_null(json_object_get(volume, "emptyDir"));
    return tree_get(volume, "emptyDir") || fields == 1;
}

static void check_volumes(struct version *v)
{
    bool can_move = !is_bound_to_node(v->pod);
    TREE_EACH (mount, tree_get(v->worker, "volumeMounts")) {
        json_t *volume = volume_of(v, mount);
        if (tree_is_true(mount, "readOnly") || tree_is(mount, "name", LOCK_VOLUME))
            continue;
        if (tree_get(volume, "hostPath") && can_move)
            check_host_path(v, volume);
        if (is_empty_dir(volume) || tree_get(volume, "ephemeral"))
            check_volume_of_pod(v, volume, mount);
    }
}

/* ---- the workload ---- */

static void check_kind(struct version *v, json_int_t first_ordinal)
{
    const char *name = tree_text(v->workload, "metadata.name");
    if (tree_is(v->workload, "kind", "StatefulSet"))
        add(v, RISK_STATEFUL_SET, "",
            json_sprintf("with standbys, the worker leaves Pod %s-%lld, and loses any data and clients that depend on that host name; "
                         "also, the old version can return after a migration, and a StatefulSet starts its worker twice in a rollout: "
                         "change to a Deployment with Recreate and `hostname: %s-%lld` (" INJECT_POD_NAME_PAGE "); if none of this matters",
                         name, first_ordinal, name, first_ordinal));
}

/* The drain timeout is the grace period of the original manifest. The grace period of a converted one is longer. */
static void check_stop(struct version *v)
{
    int64_t drain_ns;
    const char *drain = running_option(v->arguments, "--drain-timeout");
    bool is_long = drain && time_text_duration_parse(drain, &drain_ns, NULL) == 0 && drain_ns > INJECT_LONG_STOP_S * NS_PER_S;
    bool is_chosen =
        has_setting(v, "--stop-timeout", "LEASEHOLD_STOP_TIMEOUT") || has_setting(v, "--lease-duration", "LEASEHOLD_LEASE_DURATION");
    if (is_long && !is_chosen)
        add(v, RISK_LONG_STOP, "",
            json_sprintf("in an API outage the worker is killed after at most %ds, although it may need %s to stop: give "
                         "--stop-timeout with the time that it needs, which also lengthens the failover from a lost node; if such a kill "
                         "loses no data",
                         INJECT_LONG_STOP_S, drain));
}

/* ---- both versions ---- */

/* Needs the fields of *v up to `served_ports`, and takes over `arguments`. Call forget() afterwards. */
static void examine(struct version *v, json_int_t first_ordinal)
{
    v->volumes = json_object();
    v->data_volumes = inject_data_volumes(v->workload);
    v->shared_volumes = json_object();
    v->prepared_volumes = json_object();
    TREE_EACH (volume, tree_get(v->pod, "volumes"))
        json_object_set_nocheck(v->volumes, tree_text(volume, "name"), volume);
    for (size_t risk = 0; risk < INJECT_RISKS; risk++)
        v->found[risk] = json_object();

    check_kind(v, first_ordinal);
    check_containers(v);
    check_volumes(v); /* needs the mounts of the other containers */
    check_stop(v);
}

static void forget(struct version *v)
{
    json_t *const owned[] = { v->arguments, v->volumes, v->data_volumes, v->shared_volumes, v->prepared_volumes };
    for (size_t i = 0; i < sizeof owned / sizeof(json_t *); i++)
        json_decref(owned[i]);
    for (size_t risk = 0; risk < INJECT_RISKS; risk++)
        json_decref(v->found[risk]);
}

static json_t *arguments_after_update(const struct inject *j)
{
    json_t *arguments = json_array();
    TREE_EACH (word, j->run) {
        if (tree_is(word, "", "--"))
            return arguments;
        json_array_append(arguments, word);
    }
    return arguments;
}

/* Recreate is no new risk if the Pods start together already, or if the input has had it before. */
static bool had_risk_of_recreate(json_t *old)
{
    return tree_number(old, "spec.strategy.rollingUpdate.maxSurge", 0) != 1 || inject_overrides_recreate(old);
}

void risks_check_pod(struct inject *j)
{
    json_t *old = j->with_standbys, *served_ports = find_served_ports(j);
    struct version before = { .workload = old,
                              .pod = inject_pods_of(old).spec,
                              .worker = running_wrapped_container(old),
                              .arguments = running_arguments(old),
                              .starts_together = had_risk_of_recreate(old),
                              .served_ports = served_ports };
    struct version after = { .workload = j->workload,
                             .pod = j->pod,
                             .worker = j->container,
                             .arguments = arguments_after_update(j),
                             .starts_together = j->recreates,
                             .served_ports = served_ports };
    examine(&before, inject_first_ordinal(j));
    examine(&after, inject_first_ordinal(j));

    for (enum inject_risk risk = 0; risk < INJECT_RISKS; risk++) {
        const char *subject;
        json_t *text;
        json_object_foreach (after.found[risk], subject, text) {
            bool is_named = risks_report(j, risk, json_object_get(before.found[risk], subject) != NULL, "%s", tree_text(text, ""));
            j->names_long_stop |= is_named && risk == RISK_LONG_STOP;
        }
    }
    forget(&before);
    forget(&after);
    json_decref(served_ports);
}
