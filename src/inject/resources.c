/* Requests and limits of the containers that we add. The server judges them when it creates a Pod, so only after Recreate has ended the
 * old one. This file applies its rules to the LimitRanges and ResourceQuotas of the input. */
#include <stdlib.h>
#include <string.h>

#include "inject/internal.h"

#define STORAGE "ephemeral-storage"

enum { BINARY_MIB = 16 }; /* at most */
enum side { REQUEST, LIMIT };

static const struct kind {
    const char *name, *usual, *path[2], *in_quota[2]; /* for each side */
} kinds[] = {
    { "cpu", "100m", { "resources.requests.cpu", "resources.limits.cpu" }, { "requests.cpu", "limits.cpu" } },
    { "memory", "64Mi", { "resources.requests.memory", "resources.limits.memory" }, { "requests.memory", "limits.memory" } },
    /* For the binary, and the 50 MiB of logs that a kubelet keeps by default. */
    { STORAGE, "64Mi", { "resources.requests." STORAGE, "resources.limits." STORAGE }, { "requests." STORAGE, "limits." STORAGE } },
};
static const struct kind *const storage = &kinds[2];

/* Returns a quantity in whole thousandths, so that sums are exact, or `otherwise`. */
static double amount(json_t *quantity, double otherwise)
{
    static const char *const units[] = { "m", "", "k", "M", "G", "T", "Ki", "Mi", "Gi", "Ti" };
    static const double factors[] = { 1e-3, 1, 1e3, 1e6, 1e9, 1e12, 0x1p10, 0x1p20, 0x1p30, 0x1p40 };
    const char *text = tree_text(quantity, "");
    char *unit;
    double number = strtod(text, &unit);
    bool is_decimal = unit > text && unit <= text + strspn(text, "0123456789.eE+");
    for (size_t i = 0; is_decimal && i < sizeof units / sizeof *units; i++)
        if (strcmp(unit, units[i]) == 0 && number * factors[i] < 1e15)
            return (double)(json_int_t)(number * factors[i] * 1000 + 0.5);
    return otherwise;
}

static bool exceeds(double value, json_t *most)
{
    return value > amount(most, value);
}

/* Returns the strictest value of a field of the LimitRanges, or NULL. */
static json_t *rule(const struct inject *j, const struct kind *k, const char *type, const char *field)
{
    json_t *found = NULL;
    TREE_EACH (range, j->objects)
        TREE_EACH (item, inject_is_nearby(j, range, "LimitRange") ? tree_get(range, "spec.limits") : NULL) {
            json_t *value = tree_is(item, "type", type) ? tree_get(tree_get(item, field), k->name) : NULL;
            if (value && (!found || exceeds(amount(value, 0), found) == (strcmp(field, "min") == 0)))
                found = value;
        }
    return found;
}

/* Returns what a container has after the server has added the defaults, or NULL. */
static json_t *effective(const struct inject *j, const struct kind *k, json_t *container, enum side side)
{
    static const char *const defaults[][5] = { { "defaultRequest", "default", "max", "min" }, { "default", "max" } };
    json_t *value = tree_get(container, k->path[tree_get(container, k->path[side]) ? side : LIMIT]);
    for (const char *const *field = defaults[side]; !value && *field; field++)
        value = rule(j, k, "Container", *field);
    return value;
}

/* An upgrade adds this request to Pods that the server has admitted without it. */
static void warn_of_unknown_minimum(struct inject *j)
{
    TREE_EACH (range, j->objects)
        if (inject_is_nearby(j, range, "LimitRange"))
            return;
    inject_warn(j,
                "the added containers now request %s of " STORAGE ": if a LimitRange demands more, add it to the input or give "
                "--helper-resources",
                storage->usual);
}

/* Each ratio admits a limit that equals the request. A smaller request of the application has passed even a LimitRange that we lack. */
static void choose(struct inject *j, const struct kind *k, json_t *helper, json_t *given)
{
    json_t *min = rule(j, k, "Container", "min"), *max = rule(j, k, "Container", "max");
    bool has_ratio = rule(j, k, "Container", "maxLimitRequestRatio"), has_limit = effective(j, k, j->container, LIMIT);
    bool is_rejected = exceeds(amount(min, 0), effective(j, k, helper, REQUEST)) || (has_ratio && !tree_get(helper, k->path[LIMIT]));
    bool pod_has_own = json_object_size(tree_get(j->pod, "resources.requests")) || json_object_size(tree_get(j->pod, "resources.limits"));
    bool is_needed = effective(j, k, pod_has_own ? NULL : j->container, REQUEST); /* more would change the QoS class, or exceed the Pod's */
    bool stays = !is_needed || (j->was_wrapped && !is_rejected);
    if (k == storage) /* not for a LimitRange's default: our limit would outlast it */
        stays = !tree_get(j->container, k->path[LIMIT]) || (tree_get(helper, k->path[LIMIT]) && !is_rejected);
    bool would_evict = k == storage && !has_limit; /* our limit would be that of the whole Pod */
    if (would_evict)
        json_object_del(tree_get(helper, "resources.limits"), STORAGE); /* the server can read a null as 0 */
    if (stays && !given)
        return;
    if (k == storage && j->was_wrapped && !given)
        warn_of_unknown_minimum(j);

    json_t *usual = json_string(k->usual), *value = given ? given : usual, *own = effective(j, k, j->container, REQUEST);
    value = exceeds(amount(value, 0), max) ? max : value;
    value = exceeds(amount(min, 0), value) ? min : value;
    if (given && (value != given || (has_ratio && amount(given, 0) <= 0)))
        inject_refuse(j, "a LimitRange rejects %s=%s: give --helper-resources a value in its range", k->name, tree_text(given, ""));

    bool needs_limit = given || has_limit, is_small = !needs_limit && exceeds(amount(value, 0), own);
    tree_set(helper, k->path[REQUEST], json_incref(is_small ? own : value));
    bool gets_limit = needs_limit || !(is_small || rule(j, k, "Pod", "min")); /* that minimum would apply to our limit alone */
    if (gets_limit && !would_evict)
        tree_set(helper, k->path[LIMIT], json_incref(value));
    json_decref(usual);
}

/* The kubelet evicts a Pod whose files, logs and emptyDirs exceed the sum of the limits that are set. Only a sidecar adds to that sum. */
static void check_storage(struct inject *j)
{
    json_t *sidecar = tree_find(tree_get(j->pod, "initContainers"), "name", SIDECAR);
    bool has_room = sidecar && amount(effective(j, storage, sidecar, LIMIT), 0) >= BINARY_MIB * 0x1p20 * 1000;
    TREE_EACH (container, tree_get(j->pod, "containers"))
        if (effective(j, storage, container, LIMIT) && !has_room)
            inject_warn(j, "Leasehold takes up to %d MiB of the Pod's limit of " STORAGE ": raise it if it is tight", BINARY_MIB);
}

static void check_room(struct inject *j, const struct kind *k, enum side side, double needed, json_t *most, const char *place)
{
    if (exceeds(needed, most))
        inject_refuse(j, "with the added containers, %s of %s exceeds the %s of %s: raise that, or give less, like --helper-resources %s=0",
                      k->in_quota[side], j->name, tree_text(most, ""), place, k->name);
}

static void check_sums(struct inject *j, const struct kind *k, enum side side)
{
    json_t *inits = tree_get(j->pod, "initContainers"), *of_pod = tree_get(j->pod, k->path[side]);
    double sum = 0, added = amount(effective(j, k, tree_find(inits, "name", INSTALLER), side), 0);
    TREE_EACH (container, tree_get(j->pod, "containers"))
        sum += amount(effective(j, k, container, side), 0);
    TREE_EACH (container, inits)
        sum += tree_is(container, "restartPolicy", "Always") ? amount(effective(j, k, container, side), 0) : 0;
    if (!tree_find(inits, "name", SIDECAR)) { /* the installer ends before the application starts */
        added = added > sum ? added - sum : 0;
        sum += added;
    }
    if (side == REQUEST)
        check_room(j, k, side, sum, of_pod ? of_pod : tree_get(j->pod, k->path[LIMIT]), "the Pod's resources");
    if (of_pod || added <= 0)
        return;

    check_room(j, k, side, sum, rule(j, k, "Pod", "max"), "a LimitRange for Pods");
    double pods = (double)tree_number(j->workload, "spec.replicas", 1);
    bool is_first_step = !j->was_wrapped && !j->request->replicas; /* later, a quota has counted our containers */
    TREE_EACH (quota, j->objects) {
        bool is_for_others = tree_get(quota, "spec.scopeSelector") || tree_find(tree_get(quota, "spec.scopes"), "", "Terminating");
        json_t *hard = inject_is_nearby(j, quota, "ResourceQuota") && !is_for_others ? tree_get(quota, "spec.hard") : NULL;
        const char *key = side == REQUEST && tree_get(hard, k->name) ? k->name : k->in_quota[side];
        double used = is_first_step ? amount(json_object_get(tree_get(quota, "status.used"), key), 0) : 0;
        check_room(j, k, side, used > pods * (sum - added) ? used + pods * added : pods * sum, json_object_get(hard, key), "its quota");
    }
}

void inject_set_resources(struct inject *j)
{
    json_t *given = json_object();
    for (const char *at = j->request->resources; at; at = strchr(at, ',') ? strchr(at, ',') + 1 : NULL) {
        char name[20] = "", value[32] = "";
        bool is_pair = sscanf(at, "%19[a-z-]=%31[^,]", name, value) == 2;
        bool is_known = is_pair && (strcmp(name, "cpu") == 0 || strcmp(name, "memory") == 0 || strcmp(name, STORAGE) == 0);
        tree_set(given, name, json_string(value));
        if (!is_known || amount(tree_get(given, name), -1) < 0)
            inject_refuse(j, "--helper-resources is '%s': write it like cpu=100m,memory=64Mi", j->request->resources);
    }

    for (const struct kind *k = kinds; k < kinds + sizeof kinds / sizeof *kinds; k++) {
        TREE_EACH (helper, tree_get(j->pod, "initContainers"))
            if (tree_is(helper, "name", INSTALLER) || tree_is(helper, "name", SIDECAR))
                choose(j, k, helper, tree_get(given, k->name));
        check_sums(j, k, REQUEST);
        check_sums(j, k, LIMIT);
    }
    check_storage(j);
    json_decref(given);
}
