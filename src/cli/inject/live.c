#include "cli/inject/live.h"

#include "base/bug.h"
#include "cli/inject/escalation.h"
#include "cli/inject/messages.h"
#include "cli/inject/obstacles.h"
#include "cli/inject/replacement.h"
#include "cli/output/log.h"
#include "inject/running.h"
#include "inject/tree.h"

/* ---- reading: each function returns false after printing an error ---- */

static bool fail(const struct cluster_client *c, const char *kind, const struct cluster_answer *answer)
{
    if (answer->status == CLUSTER_FORBIDDEN)
        cli_log("inject", "cannot read the %s: %s: ask for that permission, or omit --live", kind, answer->message);
    else
        cli_log("inject", "cannot read the %s: %s: check the connection and your login with `kubectl%s get pods`", kind, answer->message,
                c->options);
    return false;
}

/* Sets *ret to the cluster's copy of the object, or to NULL if there is none. */
static bool read_object(const struct cluster_client *c, json_t *manifest, json_t **ret)
{
    struct cluster_answer answer;
    *ret = cluster_request(c, "GET", cluster_target_of(manifest), NULL, &answer);
    return *ret || answer.status == CLUSTER_NOT_FOUND || fail(c, tree_text(manifest, "kind"), &answer);
}

static bool read_running(const struct cluster_client *c, struct step_facts *f)
{
    struct cluster_answer answer;
    if (!read_object(c, f->input->workload, &f->running.workload))
        return false;

    f->running.pods = cluster_list(c, (struct cluster_target){ .version = "v1", .kind = "Pod" }, &answer);
    if (!f->running.pods && answer.status != CLUSTER_FORBIDDEN)
        return fail(c, "Pods", &answer);
    f->now_us = cluster_now_us(&answer);

    f->running.services = cluster_list(c, (struct cluster_target){ .version = "v1", .kind = "Service" }, &answer);
    if (!f->running.services && answer.status != CLUSTER_FORBIDDEN)
        return fail(c, "Services", &answer);

    f->running.account = cluster_read_account(c, inject_account_of(f->input));
    return true;
}

/* Appends the cluster's copies of the input's Services to `objects`. */
static bool read_services(const struct cluster_client *c, const struct inject *input, json_t *objects)
{
    TREE_EACH (service, input->services) {
        json_t *running = NULL;
        if (cluster_is_in_namespace(c, service) && !read_object(c, service, &running))
            return false;
        json_array_append_new(objects, running);
    }
    return true;
}

/* ---- permissions ---- */

struct permission {
    const char *verb, *group, *resource, *name;
};

/* Asks whether the user has the permission. Returns the server's review, which the caller frees, or NULL after a failure. */
static json_t *request_review(const struct cluster_client *c, struct permission p, struct cluster_answer *ret)
{
    json_t *question = json_pack("{ss ss s{s{ss ss ss ss ss}}}", "apiVersion", "authorization.k8s.io/v1", "kind", "SelfSubjectAccessReview",
                                 "spec", "resourceAttributes", "verb", p.verb, "group", p.group, "resource", p.resource, "namespace",
                                 c->namespace_, "name", p.name);
    struct cluster_target target = cluster_target_of(question);
    target.name = NULL;
    target.is_global = true;

    json_t *review = cluster_request(c, "POST", target, question, ret);
    json_decref(question);
    return review;
}

/* A proxy that allows only reads rejects the question. After any other failure, assume that the user may. */
static bool may_patch(const struct cluster_client *c, const struct inject *input)
{
    struct cluster_answer answer;
    const char *resource = tree_is(input->workload, "kind", "Deployment") ? "deployments" : "statefulsets";
    json_t *review = request_review(c, (struct permission){ "patch", "apps", resource, input->name }, &answer);
    bool is_allowed = review ? tree_is_true(review, "status.allowed") : answer.status / 100 != 4;
    json_decref(review);
    return is_allowed;
}

/* False only if the server says so. A dry run would not do: admission policies can deny it, and still accept the object that the user
 * applies. The question has the name, since server-side apply works with a permission that is limited to that name. */
static bool may_create(const struct cluster_client *c, const char *resource, const char *name)
{
    struct cluster_answer answer;
    json_t *review = request_review(c, (struct permission){ "create", CLUSTER_RBAC_GROUP, resource, name }, &answer);
    bool is_denied = json_is_false(tree_get(review, "status.allowed"));
    json_decref(review);
    return !is_denied;
}

/* Returns true if the Role or RoleBinding exists, and can be read. */
static bool find_rbac_object(const struct cluster_client *c, const char *kind, const char *name, struct cluster_answer *ret)
{
    json_decref(cluster_request(c, "GET", (struct cluster_target){ .version = CLUSTER_RBAC, .kind = kind, .name = name }, NULL, ret));
    return !ret->message[0];
}

/* Prints an error, and returns false. But a user who may not patch the workload cannot end its worker, and gets only a warning. */
static bool report_denial(const struct cluster_client *c, const struct inject *input, const char *action, const char *name)
{
    bool would_apply = may_patch(c, input);
    cli_log("inject",
            "%syou may not %s %s, and without it no new Pod can lead: %s an account that may write Roles and RoleBindings "
            "(docs/inject.md#in-a-pipeline)",
            would_apply ? "" : "warning: ", action, name, would_apply ? "take this step with" : "apply the output with");
    return !would_apply;
}

/* kubectl goes on after it was denied the Role, and replaces the worker's Pod by one that can never lead. Returns false after printing an
 * error. Sets *ret_creates if the step depends on a new Role, and the reviews allow the user to create it. */
static bool check_role(const struct cluster_client *c, const struct step_facts *f, bool *ret_creates)
{
    char name[MESSAGE_MAX];
    struct cluster_answer answer;
    *ret_creates = false;
    if (!f->running.workload || running_is_wrapped(f->running.workload))
        return true;

    snprintf(name, sizeof name, "%s" INJECT_RIGHTS_SUFFIX, f->input->name);
    if (find_rbac_object(c, "Role", name, &answer))
        return true;
    if (answer.status == CLUSTER_FORBIDDEN)
        return report_denial(c, f->input, "read the Role", name);
    if (answer.status != CLUSTER_NOT_FOUND)
        return fail(c, "Role", &answer);

    if (!may_create(c, "roles", name))
        return report_denial(c, f->input, "create the Role", name);
    if (!may_create(c, "rolebindings", name) && !find_rbac_object(c, "RoleBinding", name, &answer))
        return report_denial(c, f->input, "create the RoleBinding", name);
    *ret_creates = true;
    return true;
}

/* Returns a binding of the input that may give the user the missing permissions before our Role is created, or NULL. */
static json_t *find_other_binding(const struct cluster_client *c, const struct inject *step, const struct escalation *e)
{
    TREE_EACH (object, step->inputs)
        if (object != step->binding && escalation_is_bound_by(e, object, c->namespace_))
            return object;
    return NULL;
}

/* Like report_denial(), but it also only warns if the input may grant the permissions. */
static bool report_escalation(const struct cluster_client *c, const struct inject *step, const struct escalation *e)
{
    char missing[MESSAGE_MAX], remedy[MESSAGE_MAX];
    json_t *binding = find_other_binding(c, step, e);
    bool is_refused = !binding && may_patch(c, step);
    if (binding)
        snprintf(remedy, sizeof remedy, "make sure that the %s %s gives you these permissions first", tree_text(binding, "kind"),
                 tree_text(binding, "metadata.name"));
    else
        snprintf(remedy, sizeof remedy, "%s with an account that has these permissions",
                 is_refused ? "take this step" : "apply the output");

    escalation_describe(e, missing, sizeof missing);
    cli_log("inject",
            "%sthe Role %s grants permissions that RBAC does not give you (%s), so you may not create it, and without it no new Pod can "
            "lead: %s (docs/inject.md#in-a-pipeline)",
            is_refused ? "" : "warning: ", tree_text(step->role, "metadata.name"), missing, remedy);
    return !is_refused;
}

/* RBAC rejects a Role that grants more than its author has. No review shows that, since RBAC ignores the permissions that come from a
 * cloud's authorizer. Any other denial of the dry run is no obstacle, see may_create(). Returns false after printing an error. */
static bool check_grant(const struct cluster_client *c, const struct inject *step)
{
    struct escalation e;
    json_t *denial = cluster_try_to_create(c, step->role);
    bool escalates = escalation_read(tree_text(denial, "message"), tree_text(step->role, "metadata.name"), &e);
    json_decref(denial);
    if (!escalates)
        return true;

    bool may_go_on = report_escalation(c, step, &e);
    escalation_free(&e);
    return may_go_on;
}

/* ---- the output ---- */

/* `output` is the result of the step. Returns `ret`, or a constant. */
static const char *next_call(const struct step_facts *f, const struct step *s, const struct inject *output, char ret[INJECT_MESSAGE_MAX])
{
    char wait[MESSAGE_MAX], options[INJECT_ADVICE_MAX];
    bool is_limited = inject_limits_second_step(output, options);
    if (s->replicas || (!f->replicas && is_limited && !options[0]))
        return "no need to run this command again";

    situation_kubectl(f, "rollout status", wait);
    if (f->replicas)
        snprintf(ret, INJECT_MESSAGE_MAX, "run this command again after `%s`", wait);
    else if (is_limited)
        snprintf(ret, INJECT_MESSAGE_MAX, "after `%s`, run this command again with %s", wait, options);
    else
        snprintf(ret, INJECT_MESSAGE_MAX, "for standbys, run this command again with --replicas 3 after `%s`", wait);
    return ret;
}

static void announce(const struct cluster_client *c, const struct step_facts *f, const struct step *s, const struct inject *output)
{
    char advice[INJECT_MESSAGE_MAX];
    const struct kube_config *config = api_config(c->api);
    cli_log("inject", "%s%s, namespace %s: %s step for %s %s; %s", config->context ? "context " : "",
            config->context ? config->context : config->source, c->namespace_, s->replicas ? "second" : "first",
            tree_text(f->input->workload, "kind"), f->input->name, next_call(f, s, output, advice));
}

static void warn(const struct step_facts *f, const struct step *s)
{
    char sentence[MESSAGE_MAX];
    if (s->avoids_freeze)
        cli_log("inject", "warning: %s keeps its %d replicas, since a lower number would freeze the rollout that is under way",
                f->input->name, s->input_replicas);
    if (s->warning[0])
        cli_log("inject", "warning: %s", s->warning);
    TREE_EACH (object, f->input->inputs)
        if (obstacles_undoes_conversion(f, object, sentence)) /* no refusal, since the next command of a pipe may convert it */
            cli_log("inject", "warning: %s", sentence);
}

/* If the input forbids the standbys, the user must learn that before the first step restarts the worker. So this repeats the conversion
 * that has failed, whose remedies can now name the cluster. The cluster can also lift the refusal, as by an earlier --recreate.
 * Returns the exit code. */
static int check_second_step(const struct call *call, const struct step_facts *f)
{
    struct step second;
    struct conversion made;
    if (!f->replicas || json_array_size(f->input->refusals) == 0)
        return EXIT_OK;

    step_assume_second(f, f->replicas, &second);
    struct inject_request request = step_request(f, &second, call->request);
    conversion_make(call, &request, &made);
    if (made.code != EXIT_OK)
        messages_print_result(call->arguments, &made);
    conversion_free(&made);
    return made.code;
}

/* `updated` has the objects of the cluster that the step updates. */
static int print_step(const struct call *call, const struct cluster_client *c, const struct step_facts *f, json_t *updated)
{
    struct step step;
    replacement_decide_step(call, c, f, &step);
    if (step.safety != STEP_SAFE) {
        cli_log("inject", "%s: %s", step.cause, step.remedy);
        return EXIT_FAILED;
    }
    bool creates_role;
    if (!check_role(c, f, &creates_role))
        return EXIT_FAILED;
    int code = check_second_step(call, f);
    if (code != EXIT_OK)
        return code;

    struct conversion made;
    struct inject_request request = step_request(f, &step, call->request);
    request.updated = updated;
    conversion_make(call, &request, &made);
    BUG_UNLESS(made.code != EXIT_OK || !step.replicas || step.has_proof);
    /* The Role of the second step can have other rules, so check that of this output. */
    if (made.code == EXIT_OK && creates_role && !check_grant(c, &made.result)) {
        conversion_free(&made);
        return EXIT_FAILED;
    }
    if (made.code == EXIT_OK) {
        announce(c, f, &step, &made.result);
        warn(f, &step);
    }
    messages_print_result(call->arguments, &made);

    bool depends_on_step = json_array_size(f->input->refusals) == 0 && inject_refused_risks(&made.result) == 0;
    if (made.code != EXIT_OK && depends_on_step)
        cli_log("inject", "this refusal is for the %s step, which the cluster needs now; if you know better, omit --live",
                step.replicas ? "second" : "first");
    conversion_free(&made);
    return made.code;
}

/* ---- the command ---- */

int live_print_step(const struct call *call, const struct scope *scope)
{
    const struct cluster_client *c = &scope->client;
    struct step_facts f = scope->known;
    if (!c->api) {
        cli_log("inject", "%s", scope->error);
        return EXIT_FAILED;
    }

    json_t *updated = json_array();
    bool is_read = read_running(c, &f) && read_services(c, f.input, updated);
    json_array_append(updated, f.running.workload);
    if (!is_read && situation_misses_namespace(&f))
        cli_log("inject", SITUATION_NAMESPACE_ADVICE, f.kubectl_namespace);

    int code = is_read ? print_step(call, c, &f, updated) : EXIT_FAILED;
    json_decref(updated);
    json_decref(f.running.workload);
    json_decref(f.running.account);
    json_decref(f.running.pods);
    json_decref(f.running.services);
    return code;
}
