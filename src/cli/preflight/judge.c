#include "cli/preflight/judge.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/append.h"
#include "base/words.h"
#include "cli/inject/obstacles.h"
#include "inject/running.h"
#include "inject/tree.h"

enum { SIDECARS_MINOR = 29 }; /* Kubernetes 1.29 is the first to run an init container beside the others */

/* ---- the workload ---- */

const char *judge_page_of_tool(const struct facts *f, const struct inject *j)
{
    json_t *workload = f->workload ? f->workload : j->workload;
    bool is_of_flux =
        running_has_mark(workload, "kustomize.toolkit.fluxcd.io/name") || running_has_mark(workload, "helm.toolkit.fluxcd.io/name");
    if (is_of_flux || running_is_of_argo(workload))
        return "docs/gitops.md";

    bool has_label = tree_is(json_object_get(tree_get(workload, "metadata.labels"), "app.kubernetes.io/managed-by"), "", "Helm");
    return has_label || running_has_mark(workload, "meta.helm.sh/release-name") ? "docs/helm.md" : NULL;
}

/* ---- the rules of inject ---- */

/* A sentence of `inject` has the form "FINDING: REMEDY". Both steps can have the same sentence, which is added once. */
static void add_sentence(struct doctor_report *r, enum doctor_grade grade, const char *what, const char *sentence)
{
    char finding[DOCTOR_TEXT_MAX], advice[DOCTOR_TEXT_MAX];
    const char *colon = strstr(sentence, ": ");
    snprintf(finding, sizeof finding, "%.*s", (int)(colon ? (size_t)(colon - sentence) : strlen(sentence)), sentence);
    snprintf(advice, sizeof advice, "%s", colon ? colon + 2 : "");
    for (size_t i = 0; i < r->count; i++)
        if (strcmp(r->list[i].finding, finding) == 0 && strcmp(r->list[i].advice, advice) == 0)
            return;

    doctor_find(r, grade, what, "%s", finding);
    doctor_advise(r, "%s", advice);
}

void judge_step(struct doctor_report *r, const char *what, const struct inject *j, enum doctor_grade grade)
{
    if (json_array_size(j->refusals) == 0)
        doctor_find(r, DOCTOR_OK, what, "the rules of inject accept this step");
    TREE_EACH (refusal, j->refusals)
        add_sentence(r, grade, what, tree_text(refusal, ""));
    TREE_EACH (warning, j->warnings)
        add_sentence(r, DOCTOR_WARN, what, tree_text(warning, ""));
}

void judge_safety(struct doctor_report *r, const struct step_facts *f, const struct step *s)
{
    char sentence[MESSAGE_MAX];
    if (s->safety != STEP_SAFE) {
        doctor_find(r, s->safety == STEP_UNSAFE ? DOCTOR_FAIL : DOCTOR_WARN, "conversion", "%s", s->cause);
        doctor_advise(r, "%s", s->remedy);
    }
    if (s->warning[0])
        add_sentence(r, DOCTOR_WARN, "conversion", s->warning);
    TREE_EACH (object, f->input->inputs)
        if (obstacles_undoes_conversion(f, object, sentence))
            add_sentence(r, DOCTOR_FAIL, "conversion", sentence);
    if (!f->running.workload && s->safety != STEP_UNSAFE) {
        doctor_find(r, DOCTOR_WARN, "new", "namespace %s has no %s %s, so it is checked as a new application", f->namespace_,
                    tree_text(f->input->workload, "kind"), f->input->name);
        doctor_advise(r, "if it runs already, correct -n, --context or its name");
    }
}

/* ---- the service account ---- */

bool judge_has_new_account(const struct inject *j)
{
    char name[DOCTOR_TEXT_MAX];
    snprintf(name, sizeof name, "%s" INJECT_RIGHTS_SUFFIX, j->name);
    return tree_is(j->pod, "serviceAccountName", name);
}

static bool binds(const struct facts *f, json_t *binding, const char *account)
{
    char user[DOCTOR_TEXT_MAX];
    snprintf(user, sizeof user, "system:serviceaccount:%s:%s", f->namespace_, account);
    TREE_EACH (subject, tree_get(binding, "subjects")) {
        bool is_here = tree_is(subject, "namespace", f->namespace_) || tree_is(subject, "namespace", "");
        bool is_account = tree_is(subject, "kind", "ServiceAccount") && tree_is(subject, "name", account);
        if ((is_account && is_here) || tree_is(subject, "name", user))
            return true;
    }
    return false;
}

static bool has_role(const struct facts *f, json_t *bindings, json_t *role, const char *account)
{
    TREE_EACH (binding, bindings)
        if (json_equal(tree_get(binding, "roleRef"), role) && binds(f, binding, account))
            return true;
    return false;
}

/* Tools keep their own records in these annotations, and OpenShift gives each account its own pull secret. */
static bool is_bookkeeping(const char *name)
{
    static const char *const prefixes[] = { "kubectl.kubernetes.io/", "meta.helm.sh/", "argocd.argoproj.io/",
                                            "openshift.io/internal-registry-", "default-dockercfg-" };
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (words_begin_with(name, prefixes[i]))
            return true;
    return false;
}

static void add_loss(char losses[DOCTOR_TEXT_MAX], const char *kind, const char *name)
{
    if (!is_bookkeeping(name))
        append_text(losses, DOCTOR_TEXT_MAX, "%s%s %s", losses[0] ? ", " : "", kind, name);
}

static void judge_account(struct doctor_report *r, const struct facts *f, const struct inject *j)
{
    const char *name = tree_text(j->pod, "serviceAccountName"), *key;
    if (!judge_has_new_account(j) || tree_is(f->workload, "spec.template.spec.serviceAccountName", name))
        return;

    char losses[DOCTOR_TEXT_MAX] = "";
    json_t *old = running_find(f->accounts, "ServiceAccount", "default"), *value;
    json_t *in_input = running_find(j->inputs, "ServiceAccount", name);
    json_t *account = in_input ? in_input : running_find(f->accounts, "ServiceAccount", name);
    json_object_foreach(tree_get(old, "metadata.annotations"), key, value)
    {
        if (!json_object_get(tree_get(account, "metadata.annotations"), key))
            add_loss(losses, "annotation", key);
    }

    /* The server adds the pull secrets of an account only to a Pod that has none. */
    TREE_EACH (secret, tree_get(j->pod, "imagePullSecrets") ? NULL : tree_get(old, "imagePullSecrets"))
        if (!tree_find(tree_get(account, "imagePullSecrets"), "name", tree_text(secret, "name")))
            add_loss(losses, "pull secret", tree_text(secret, "name"));

    TREE_EACH (binding, f->accounts) {
        json_t *role = tree_get(binding, "roleRef");
        if (binds(f, binding, "default") && !has_role(f, f->accounts, role, name) && !has_role(f, j->inputs, role, name))
            add_loss(losses, tree_text(binding, "kind"), tree_text(binding, "metadata.name"));
    }

    if (!losses[0]) {
        doctor_find(r, DOCTOR_OK, "account", "the new service account %s lacks nothing that default has", name);
        return;
    }
    doctor_find(r, DOCTOR_WARN, "account", "the Pods get the service account %s, which lacks this of default: %s", name, losses);
    doctor_advise(r, "give it what the Pods need first%s, or set serviceAccountName: default", inject_token_advice(j));
}

/* ---- what webhooks add to the Pods ---- */

/* Returns the name of a proxy whose mesh also gets the requests to the API server, or NULL. */
static const char *find_proxy(json_t *pod, json_t *template)
{
    static const struct {
        const char *container, *bypass;
    } meshes[] = {
        { "istio-proxy", "traffic.sidecar.istio.io/excludeOutboundIPRanges" },
        { "linkerd-proxy", "config.linkerd.io/skip-subnets" },
        { "kuma-sidecar", "traffic.kuma.io/exclude-outbound-ips" },
        { "consul-dataplane", "consul.hashicorp.com/transparent-proxy-exclude-outbound-cidrs" },
    };
    for (size_t i = 0; i < sizeof meshes / sizeof *meshes; i++) {
        const char *name = meshes[i].container;
        bool has_proxy =
            tree_find(tree_get(pod, "spec.containers"), "name", name) || tree_find(tree_get(pod, "spec.initContainers"), "name", name);
        bool is_bypassed = tree_annotation(template, meshes[i].bypass)[0] || tree_annotation(pod, meshes[i].bypass)[0];
        if (has_proxy && !is_bypassed)
            return name;
    }
    return NULL;
}

static void judge_pods(struct doctor_report *r, const struct facts *f, const struct inject *j)
{
    const char *proxy = NULL, *gate = NULL;
    TREE_EACH (pod, f->objects) {
        if (!running_is_pod_of(j->workload, pod))
            continue;
        proxy = proxy ? proxy : find_proxy(pod, tree_get(j->workload, "spec.template"));
        TREE_EACH (item, tree_get(pod, "spec.readinessGates")) /* `inject` warns of those in the template */
            if (!tree_find(tree_get(j->pod, "readinessGates"), "conditionType", tree_text(item, "conditionType")))
                gate = tree_text(item, "conditionType");
    }

    if (proxy) {
        doctor_find(r, DOCTOR_WARN, "mesh",
                    "the running Pods have the container %s, which may end before the leader has released its lease", proxy);
        doctor_advise(r, "let requests to the API server bypass it (docs/reference/kubernetes.md#service-meshes)");
    }
    if (gate) {
        doctor_find(r, DOCTOR_WARN, "gate", "the running Pods have the readiness gate %s, and no rollout ends unless standbys pass it",
                    gate);
        doctor_advise(r, "switch it off if it needs traffic or the worker");
    }
    if (!proxy && !gate)
        doctor_find(r, DOCTOR_OK, "pods", "no running Pod has got a mesh's proxy or a readiness gate");
}

/* ---- the program and the server ---- */

static bool follows(const char *text, const char *at, const char *prefix)
{
    return (size_t)(at - text) >= strlen(prefix) && words_begin_with(at - strlen(prefix), prefix);
}

/* `text` may be a script for a shell. Options such as --leader-elect-lease-duration or --leader-elect=false do not count. */
static bool turns_on_election(const char *text)
{
    static const char option[] = "-leader-elect";
    for (const char *at = strstr(text, option); at; at = strstr(at + 1, option)) {
        const char *end = at + strlen(option);
        end += words_begin_with(end, "ion") ? strlen("ion") : 0;
        bool is_negated = follows(text, at, "-no") || follows(text, at, "-disable");
        bool is_on = *end == '=' ? end[1] && strchr("tT1", end[1]) : strchr(" \t\n;", *end) != NULL;
        if (is_on && !is_negated)
            return true;
    }
    return false;
}

static void judge_election(struct doctor_report *r, const struct inject *j)
{
    bool elects = false;
    TREE_EACH (word, tree_get(j->container, "command"))
        elects = elects || turns_on_election(tree_text(word, ""));
    TREE_EACH (word, tree_get(j->container, "args"))
        elects = elects || turns_on_election(tree_text(word, ""));
    if (!elects)
        return;

    doctor_find(r, DOCTOR_WARN, "election", "the program has its own --leader-elect, so a failover waits for two elections");
    doctor_advise(r, "turn that option off in the next step");
}

static void judge_version(struct doctor_report *r, const struct facts *f, const struct inject *j)
{
    const char *version = tree_text(f->version, "gitVersion");
    long minor = words_begin_with(version, "v1.") ? strtol(version + strlen("v1."), NULL, 10) : 0;
    if (!running_has_releaser(j->workload))
        return;

    if (minor >= SIDECARS_MINOR) {
        doctor_find(r, DOCTOR_OK, "version", "Kubernetes %s can run the releaser", version);
    } else if (minor > 0) {
        doctor_find(r, DOCTOR_FAIL, "version", "Kubernetes %s cannot run the releaser, which needs 1.%d", version, SIDECARS_MINOR);
        doctor_advise(r, "give --no-sidecar and --stop-signal");
    } else {
        doctor_find(r, DOCTOR_WARN, "unchecked", "the server does not show its version");
        doctor_advise(r, "give --no-sidecar and --stop-signal if it is older than 1.%d", SIDECARS_MINOR);
    }
}

static void judge_unchecked(struct doctor_report *r, const struct facts *f)
{
    char kinds[DOCTOR_TEXT_MAX] = "";
    TREE_EACH (kind, f->unchecked)
        append_item(kinds, sizeof kinds, tree_text(kind, ""));
    if (!kinds[0])
        return;

    doctor_find(r, DOCTOR_WARN, "unchecked", "you may not list these kinds: %s", kinds);
    doctor_advise(r, "ask for that permission, or add such objects of the namespace to the input");
}

void judge_setup(struct doctor_report *r, const struct facts *f, const struct inject *j)
{
    judge_version(r, f, j);
    judge_account(r, f, j);
    judge_pods(r, f, j);
    judge_election(r, j);
    judge_unchecked(r, f);
}
