#include "cli/inject/replacement.h"

#include "cli/inject/conversion.h"
#include "inject/tree.h"

#define RESTARTED_AT "kubectl.kubernetes.io/restartedAt"

/* Returns a new JSON patch. A merge patch would keep the fields that the update removes, and a pipeline may lack the verb for a PUT. */
static json_t *patch_of(json_t *running, json_t *manifest)
{
    json_t *template = tree_as_json(tree_get(manifest, "spec.template"));
    const char *restarted_at = tree_annotation(tree_get(running, "spec.template"), RESTARTED_AT);
    if (restarted_at[0] && !tree_annotation(template, RESTARTED_AT)[0]) /* an update keeps what `kubectl rollout restart` has written */
        tree_annotate(template, RESTARTED_AT, json_string(restarted_at));
    return json_pack("[{ss ss so}]", "op", "replace", "path", "/spec/template", "value", template);
}

static bool keeps_template(const struct cluster_client *c, json_t *running, json_t *manifest)
{
    struct cluster_answer answer;
    struct cluster_target target = cluster_target_of(manifest);
    target.is_dry_run = true;

    json_t *patch = patch_of(running, manifest), *updated = cluster_request(c, "PATCH", target, patch, &answer);
    bool is_kept = updated && json_equal(tree_get(updated, "spec.template"), tree_get(running, "spec.template"));
    json_decref(updated);
    json_decref(patch);
    return is_kept;
}

void replacement_decide_step(const struct call *call, const struct cluster_client *c, const struct step_facts *f, struct step *ret)
{
    step_decide(f, ret);
    if (!ret->assumes_new_template)
        return;

    /* The input's conversion would not do, since the step keeps some options of the running workload. */
    struct conversion made;
    struct step_facts known = *f;
    struct inject_request request = step_request(f, ret, call->request);
    conversion_make(call, &request, &made);
    known.keeps_template = keeps_template(c, f->running.workload, made.result.workload);
    conversion_free(&made);
    step_decide(&known, ret);
}
