/* A deployment tool deletes a hook before it creates it again. If the hook is a service account, the tokens of the running Pods become
 * void, and the kubelet replaces them only after about 48 minutes. */
#include <stdio.h>
#include <string.h>

#include "base/append.h"
#include "base/command_text.h"
#include "inject/internal.h"
#include "inject/running.h"

#define ACCOUNT_IS_HOOK "the service account %s is a hook, so each update replaces it, and no worker runs until the Pods restart: %s"

/* `phases` is a list with commas. */
static bool has_phase(const char *phases, const char *wanted)
{
    for (const char *at = phases; *at; at += strspn(at, TREE_SEPARATORS)) {
        size_t size = strcspn(at, TREE_SEPARATORS);
        if (size == strlen(wanted) && strncmp(at, wanted, size) == 0)
            return true;
        at += size;
    }
    return false;
}

/* `workload` shows which tool applies the updates. If it does not, the account may be meant for any of them. */
static bool is_hook_of_updates(json_t *account, json_t *workload)
{
    const char *of_helm = tree_annotation(account, HELM_HOOK), *of_argo = tree_annotation(account, ARGO_HOOK);
    bool runs_in_install = has_phase(of_helm, "pre-install") || has_phase(of_helm, "post-install");
    bool runs_in_upgrade = has_phase(of_helm, "pre-upgrade") || has_phase(of_helm, "post-upgrade");
    bool runs_in_sync = has_phase(of_argo, "PreSync") || has_phase(of_argo, "Sync") || has_phase(of_argo, "PostSync");

    /* Argo CD cannot tell an installation from an upgrade. Its own annotation overrides Helm's. */
    if (running_is_of_argo(workload))
        return of_argo[0] ? runs_in_sync : runs_in_upgrade || runs_in_install;
    if (running_has_mark(workload, "kustomize.toolkit.fluxcd.io/name")) /* Flux knows no hooks */
        return false;
    if (running_has_mark(workload, "meta.helm.sh/release-name"))
        return runs_in_upgrade;
    return runs_in_upgrade || runs_in_sync;
}

/* Another account would be no remedy, since the update that brings it replaces the hook once more. */
void inject_check_hooks(struct inject *j)
{
    const struct inject_running *running = &j->request->running;
    const char *name = inject_account_of(j);
    json_t *in_input = inject_find_nearby(j, "ServiceAccount", name), *account = in_input ? in_input : running->account;
    json_t *workload = running->workload ? running->workload : j->workload;
    if (!is_hook_of_updates(account, workload))
        return;

    char remedy[MESSAGE_MAX] = "remove its hook annotations in Git";
    if (!running_is_of_argo(workload) && tree_annotation(account, HELM_HOOK)[0]) { /* Helm refuses to adopt a former hook */
        snprintf(remedy, sizeof remedy,
                 "let the chart use the existing account, often by serviceAccount.create=false and serviceAccount.name, and run `kubectl%s",
                 inject_cluster_options(j));
        command_text_add(remedy, " annotate serviceaccount ", name);
        append_text(remedy, sizeof remedy, " " HELM_HOOK "-`");
    }
    if (j->request->cluster)
        inject_refuse(j, ACCOUNT_IS_HOOK, name, remedy);
    else
        inject_warn(j, INJECT_RISK, ACCOUNT_IS_HOOK, name, remedy);
}
