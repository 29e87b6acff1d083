/* Volumes that only one node can mount, and the advice for a workload that must keep one Pod. */
#include "base/append.h"
#include "inject/internal.h"
#include "inject/running.h"

#define ONE_POD "--replicas 1 --recreate"

/* ---- the volumes ---- */

static json_t *claim_of(const struct inject *j, json_t *volume)
{
    return inject_find_nearby(j, "PersistentVolumeClaim", tree_text(volume, "persistentVolumeClaim.claimName"));
}

static bool is_for_one_node(const struct inject *j, json_t *volume)
{
    static const char *const disks[] = { "awsElasticBlockStore", "azureDisk", "cinder", "fc",
                                         "gcePersistentDisk",    "iscsi",     "rbd",    "vsphereVolume" };
    for (size_t i = 0; i < sizeof disks / sizeof *disks; i++)
        if (tree_get(volume, disks[i]))
            return !tree_is_true(tree_get(volume, disks[i]), "readOnly");

    json_t *modes = tree_get(claim_of(j, volume), "spec.accessModes");
    bool only_reads = json_array_size(modes) == 1 || tree_is_true(volume, "persistentVolumeClaim.readOnly");
    bool is_shared = tree_find(modes, "", "ReadWriteMany") || (only_reads && tree_find(modes, "", "ReadOnlyMany"));
    return modes && !is_shared;
}

static bool is_unknown_claim(const struct inject *j, json_t *volume)
{
    return !tree_is(volume, "persistentVolumeClaim.claimName", "") && !claim_of(j, volume);
}

/* Returns the volumes that the user has not declared as shared. */
static json_t *volumes_in_doubt(const struct inject *j)
{
    return j->request->shared_volumes ? NULL : tree_get(j->pod, "volumes");
}

static bool has_volume(const struct inject *j, bool (*is_wanted)(const struct inject *, json_t *))
{
    TREE_EACH (volume, volumes_in_doubt(j))
        if (is_wanted(j, volume))
            return true;
    return false;
}

bool inject_forbids_standbys(const struct inject *j)
{
    return inject_is_limited_to_one_pod(j) || has_volume(j, is_for_one_node);
}

/* ---- refusals and warnings ---- */

static bool is_deployment(const struct inject *j)
{
    return tree_is(j->workload, "kind", "Deployment");
}

/* Without --replicas, a Deployment would stay at the first step, which has no history. */
static const char *remedy_of(const struct inject *j)
{
    if (!is_deployment(j) || !j->request->replicas)
        return inject_one_pod_advice(j);
    return j->request->replicas == 1 ? "give --recreate, so that no rollout starts a second Pod" : "keep one Pod with " ONE_POD;
}

static void suggest_one_pod(struct inject *j)
{
    bool is_second_step = is_deployment(j) && j->request->replicas;
    if (is_second_step && !j->recreates)
        inject_suggest(j, "--recreate", json_string("yes"));
    if (!is_second_step || j->request->replicas > 1)
        inject_suggest(j, "--replicas", is_second_step ? json_string("1") : json_null());
}

static void refuse_second_pod(struct inject *j, json_t *volume)
{
    if (is_for_one_node(j, volume)) {
        suggest_one_pod(j);
        inject_refuse(j,
                      "volume %s is ReadWriteOnce, so standbys on other nodes cannot start: %s, "
                      "or stop the application and copy its data to a new claim with ReadWriteMany (the access modes of an "
                      "existing claim are immutable)",
                      tree_text(volume, "name"), remedy_of(j));
    } else if (j->request->replicas && is_unknown_claim(j, volume)) {
        suggest_one_pod(j);
        inject_refuse(j,
                      "claim %s is not in the input, and standbys cannot start if it is ReadWriteOnce: give --shared-volumes if it "
                      "is ReadWriteMany, or %s",
                      tree_text(volume, "persistentVolumeClaim.claimName"), remedy_of(j));
    }
}

void inject_check_volumes(struct inject *j)
{
    bool is_first_step = !j->request->replicas && !j->was_wrapped;
    bool stays_alone = j->request->replicas == 1 && j->recreates; /* a rolling update starts a second Pod, too */
    bool gets_second_pod = is_first_step ? running_replicas(j->workload) > 1 : j->request->replicas && !stays_alone;

    TREE_EACH (volume, volumes_in_doubt(j)) {
        if (gets_second_pod)
            refuse_second_pod(j, volume);
        else if (is_first_step && !inject_precedes_second_step(j) && is_for_one_node(j, volume))
            inject_guess(j, INJECT_COST, "volume %s is ReadWriteOnce, so %s %s: standbys need a new claim with ReadWriteMany",
                         tree_text(volume, "name"), j->name, is_deployment(j) ? "keeps one Pod, and gets Recreate" : "keeps one Pod");
    }
}

/* ---- the second step ---- */

bool inject_limits_second_step(const struct inject *j, char ret[INJECT_ADVICE_MAX])
{
    bool is_certain = inject_forbids_standbys(j);
    ret[0] = '\0';
    if (!is_certain && !has_volume(j, is_unknown_claim))
        return false;

    if (!is_certain)
        append_text(ret, INJECT_ADVICE_MAX, "%s--replicas 3 --shared-volumes if its claims are ReadWriteMany",
                    j->request->recreate == INJECT_RECREATE_YES ? "--recreate " : "");
    if (inject_drops_history(j))
        append_text(ret, INJECT_ADVICE_MAX, "%s" ONE_POD ", which restores its history", is_certain ? "" : ", or else with ");
    return true;
}
