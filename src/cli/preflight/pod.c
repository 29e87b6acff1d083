#include "cli/preflight/pod.h"

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/append.h"
#include "base/fd.h"
#include "cli/output/log.h"
#include "cli/output/text.h"
#include "cli/preflight/absent.h"
#include "cli/preflight/outcome.h"
#include "inject/preflight.h"
#include "inject/tree.h"

#define RUN_ANNOTATION "leasehold.dev/preflight-run" /* tells our objects from those of a simultaneous check */
#define REMOVAL "kubectl%s delete pod,role,rolebinding,serviceaccount -l " PREFLIGHT_LABEL " --field-selector metadata.name=%s"

enum {
    POLL_MS = 500,
    SILENT_S = 2,     /* a shorter wait is not shown */
    READER_MS = 2000, /* in this time, another check reads the log of its Pod that has just ended */
    TRIES_MAX = 5,    /* of a request that fails for a reason that can pass */
};

struct run {
    const struct cluster_client *client;
    const struct pod_check *check;
    struct doctor_report *report;
    json_t *objects, *pod; /* what we create */
    const char *name;      /* of each object */
    char id[48];           /* the value of RUN_ANNOTATION */
    json_t *created;       /* the server's answers; an object without a uid may or may not exist */
    json_t *shown;         /* the waits that were logged, as keys */
    int signal_fd, signal;
};

/* Returns false, at once, if the check must end. */
static bool pause_for(struct run *run, int ms)
{
    struct signalfd_siginfo info;
    struct pollfd fds[] = { { .fd = run->signal_fd, .events = POLLIN }, { .fd = STDOUT_FILENO } };
    if (!run->signal && poll(fds, 2, ms) > 0) {
        bool has_signal = read(run->signal_fd, &info, sizeof info) == (ssize_t)sizeof info;
        run->signal = has_signal ? (int)info.ssi_signo : SIGPIPE;
    }
    return !run->signal;
}

static bool may_pass(int status)
{
    return status == 0 || status == 429 || status >= 500;
}

/* ---- objects that the input will create ---- */

/* We read no Secret, so each of them may be missing. */
static bool may_be_missing(const struct run *run, json_t *object)
{
    struct cluster_answer answer;
    if (tree_is(object, "kind", "Secret"))
        return true;
    json_decref(cluster_request(run->client, "GET", cluster_target_of(object), NULL, &answer));
    return answer.status == 404;
}

static void do_without_missing_objects(struct run *run)
{
    char names[DOCTOR_TEXT_MAX / 2] = "", name[DOCTOR_TEXT_MAX / 2];
    bool is_notable = run->check->is_new;
    TREE_EACH (object, run->check->input) {
        if (!cluster_is_in_namespace(run->client, object) || !absent_is_used(run->pod, object) || !may_be_missing(run, object))
            continue;
        absent_do_without(run->objects, object);
        snprintf(name, sizeof name, "%s %s", tree_text(object, "kind"), tree_text(object, "metadata.name"));
        append_item(names, sizeof names, name);
        is_notable = is_notable || !tree_is(object, "kind", "Secret"); /* a workload that runs has its Secrets */
    }
    if (!names[0])
        return;
    doctor_find(run->report, is_notable ? DOCTOR_WARN : DOCTOR_OK, "pod", "checked without what the input has yet to create: %s", names);
    if (is_notable)
        doctor_advise(run->report, "to include these objects, create them first");
}

/* ---- creating and removing ---- */

/* The uid keeps us from deleting the object of a later check. The Pod holds no lock, so nothing has to wait for its processes. */
static bool remove_object(const struct run *run, json_t *object, struct cluster_answer *ret)
{
    json_t *options = json_pack("{ss ss si s{ss}}", "apiVersion", "v1", "kind", "DeleteOptions", "gracePeriodSeconds", 0, "preconditions",
                                "uid", tree_text(object, "metadata.uid"));
    json_decref(cluster_request(run->client, "DELETE", cluster_target_of(object), options, ret));
    json_decref(options);
    return !ret->message[0] || ret->status == 404 || ret->status == 409;
}

/* If the answer to the creation was lost, the uid is not known. Then our annotation tells whether the object is ours. */
static bool remove_own_object(const struct run *run, json_t *object, struct cluster_answer *ret)
{
    if (tree_get(object, "metadata.uid"))
        return remove_object(run, object, ret);

    json_t *found = cluster_request(run->client, "GET", cluster_target_of(object), NULL, ret);
    bool is_ours = strcmp(tree_annotation(found, RUN_ANNOTATION), run->id) == 0;
    bool is_gone = is_ours ? remove_object(run, found, ret) : found || ret->status == 404;
    json_decref(found);
    return is_gone;
}

static void remove_own_objects(const struct run *run)
{
    struct cluster_answer answer;
    int failures = 0;
    for (size_t i = json_array_size(run->created); i-- > 0;) {
        json_t *object = json_array_get(run->created, i);
        bool is_gone = remove_own_object(run, object, &answer);
        while (!is_gone && may_pass(answer.status) && ++failures < TRIES_MAX) {
            poll(NULL, 0, POLL_MS);
            is_gone = remove_own_object(run, object, &answer);
        }
        if (!is_gone) {
            doctor_find(run->report, DOCTOR_WARN, "cleanup", "cannot remove %s %s: %s", tree_text(object, "kind"), run->name,
                        answer.message);
            doctor_advise(run->report, "run `" REMOVAL "`", run->client->options, run->name);
        }
    }
}

static bool refuse_beside_other_check(const struct run *run)
{
    doctor_find(run->report, DOCTOR_FAIL, "pod", "another check of this workload has not ended");
    doctor_advise(run->report, "try again later, or if it was killed, run `" REMOVAL "`", run->client->options, run->name);
    return false;
}

/* Returns the objects that have our name. *ret_now_us is the server's time. */
static json_t *find_other_check(const struct run *run, int64_t *ret_now_us)
{
    static const char *const kinds[][2] = {
        { "v1", "Pod" }, { CLUSTER_RBAC, "RoleBinding" }, { CLUSTER_RBAC, "Role" }, { "v1", "ServiceAccount" }
    };
    struct cluster_answer answer;
    json_t *objects = json_array();
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct cluster_target target = { .version = kinds[i][0], .kind = kinds[i][1], .name = run->name };
        json_t *object = cluster_request(run->client, "GET", target, NULL, &answer);
        if (json_object_get(tree_get(object, "metadata.labels"), PREFLIGHT_LABEL)) {
            json_array_append(objects, object);
            *ret_now_us = cluster_now_us(&answer);
        }
        json_decref(object);
    }
    return objects;
}

/* If an object stays, the creation of ours reports it. */
static bool replace_other_check(struct run *run)
{
    struct cluster_answer answer;
    int64_t now_us = 0;
    json_t *others = find_other_check(run, &now_us);
    bool is_over = outcome_is_over(others, now_us);
    if (is_over && json_array_size(others) > 0 && pause_for(run, READER_MS))
        TREE_EACH (object, others)
            remove_object(run, object, &answer);
    json_decref(others);
    return is_over || refuse_beside_other_check(run);
}

static bool create_object(struct run *run, json_t *object)
{
    struct cluster_answer answer;
    struct cluster_target collection = cluster_target_of(object);
    collection.name = NULL;
    tree_annotate(object, RUN_ANNOTATION, json_string(run->id));
    json_t *created = cluster_request(run->client, "POST", collection, object, &answer);
    if (created)
        return json_array_append_new(run->created, created) == 0;

    if (answer.status / 100 != 4)
        json_array_append(run->created, object);
    doctor_find(run->report, DOCTOR_FAIL, "pod", "cannot create the %s of the check: %s", collection.kind, answer.message);
    if (answer.status == 409)
        doctor_advise(run->report, "if another check has just begun, try again later; else rename that object");
    else if (may_pass(answer.status))
        doctor_advise(run->report, "try again");
    else
        doctor_advise(run->report, "correct this, or ask an admin. A demand for a label, annotation or priority class that your "
                                   "template has concerns only the check: then go on with the next step");
    return false;
}

static bool create_objects(struct run *run)
{
    TREE_EACH (object, run->objects)
        if (!pause_for(run, 0) || !create_object(run, object))
            return false;
    return true;
}

/* ---- waiting ---- */

static json_t *read_events(const struct run *run, json_t *pod)
{
    char selector[128];
    struct cluster_answer answer;
    if (!tree_is(pod, "status.phase", "Pending"))
        return NULL;
    snprintf(selector, sizeof selector, "involvedObject.uid=%s", tree_text(pod, "metadata.uid"));
    return cluster_list(run->client, (struct cluster_target){ .version = "v1", .kind = "Event", .fields = selector }, &answer);
}

static void show_wait(const struct run *run, const char *text)
{
    if (!json_object_get(run->shown, text))
        cli_log("preflight", "waiting for %s", text);
    json_object_set_new_nocheck(run->shown, text, json_true());
}

/* Returns whether the check has its result. Otherwise ret->message says if a request has failed. */
static bool judge_pod(const struct run *run, json_t *pod, int64_t waited_s, struct cluster_answer *ret)
{
    struct outcome outcome;
    json_t *events = read_events(run, pod);
    outcome_of_pod(pod, tree_annotation(run->pod, PREFLIGHT_CONTAINER_ANNOTATION), events, waited_s, &outcome);
    json_decref(events);

    /* A program that a webhook has put before our command may go on after it, so the log is read while the container runs. */
    struct cluster_target target = cluster_target_of(pod);
    target.log_of = outcome.container;
    json_t *log = target.log_of ? cluster_request(run->client, "GET", target, NULL, ret) : json_string("");
    bool has_result = log && outcome_of_log(json_string_value(log), run->check->is_verbose, run->report);
    if (log && !has_result && outcome.state == OUTCOME_STOPPED) {
        outcome_explain(&outcome, json_string_value(log), run->report);
        has_result = true;
    }
    json_decref(log);

    if (!has_result && outcome.state != OUTCOME_STOPPED && waited_s >= SILENT_S)
        show_wait(run, outcome.text);
    return has_result;
}

static void await_result(struct run *run)
{
    json_t *created = tree_find(run->created, "kind", "Pod");
    int64_t began_ns = now_ns();
    bool has_result = false;
    outcome_of_resources(created, tree_annotation(run->pod, PREFLIGHT_CONTAINER_ANNOTATION), run->report);

    for (int failures = 0; !has_result && pause_for(run, POLL_MS << failures);) {
        struct cluster_answer answer;
        json_t *pod = cluster_request(run->client, "GET", cluster_target_of(created), NULL, &answer);
        bool is_ours = tree_is(pod, "metadata.uid", tree_text(created, "metadata.uid"));
        bool is_deleted = pod ? !is_ours : answer.status == 404;
        has_result = is_ours && judge_pod(run, pod, (now_ns() - began_ns) / NS_PER_S, &answer);
        json_decref(pod);

        failures = answer.message[0] ? failures + 1 : 0;
        if (is_deleted) {
            doctor_find(run->report, DOCTOR_FAIL, "pod", "the Pod %s was deleted before it had a result", run->name);
            doctor_advise(run->report, "try again");
            return;
        }
        if (failures == TRIES_MAX || answer.status == 403) {
            doctor_find(run->report, DOCTOR_FAIL, "pod", "cannot read the Pod %s or its log: %s", run->name, answer.message);
            doctor_advise(run->report, "%s", answer.status == 403 ? "ask for the rights of the namespace's admin" : "try again");
            return;
        }
    }
}

/* ---- the whole ---- */

void pod_run_check(const struct cluster_client *c, const struct pod_check *check, struct doctor_report *r)
{
    struct run run = { .client = c, .check = check, .report = r, .created = json_array(), .shown = json_object() };
    run.objects = json_deep_copy(check->objects);
    run.pod = tree_find(run.objects, "kind", "Pod");
    run.name = tree_text(run.pod, "metadata.name");
    snprintf(run.id, sizeof run.id, "%" PRId64 "-%d", now_wall_us(), (int)getpid());
    TREE_EACH (container, tree_get(run.pod, "spec.containers"))
        json_object_del(container, "tty"); /* the log would have colours */
    do_without_missing_objects(&run);

    fflush(stdout);
    run.signal_fd = patience_signal_fd(false);
    if (run.signal_fd < 0)
        doctor_find(r, DOCTOR_FAIL, "pod", "cannot prepare for signals: %m");
    else if (replace_other_check(&run) && create_objects(&run))
        await_result(&run);

    size_t first_of_cleanup = r->count;
    remove_own_objects(&run);
    if (!pause_for(&run, 0)) {
        for (size_t i = first_of_cleanup; i < r->count; i++)
            cli_log("preflight", "%s; %s", r->list[i].finding, r->list[i].advice);
        patience_end_by(run.signal);
    }
    fd_close(run.signal_fd);
    text_let_signals_end();
    json_decref(run.objects);
    json_decref(run.created);
    json_decref(run.shown);
}
