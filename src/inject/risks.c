#include "inject/risks.h"

#include <stdarg.h>

#include "base/append.h"
#include "base/message.h"
#include "base/words.h"
#include "inject/internal.h"
#include "inject/running.h"

#define MARK "leasehold.dev/accept"

enum { SHOWN_NAME_MAX = 64 };
enum { REFUSALS_PER_RISK_MAX = 10 }; /* so that the list of refusals has room for all risks */
static_assert(INJECT_MESSAGES_MAX / INJECT_RISKS >= REFUSALS_PER_RISK_MAX, "each risk is named");

static const char *const names[INJECT_RISKS] = {
    [RISK_STATEFUL_SET] = "stateful-set",
    [RISK_EMPTY_DIR] = "empty-dir",
    [RISK_INIT_CONTAINERS] = "init-containers",
    [RISK_OTHER_CONTAINERS] = "other-containers",
    [RISK_HOST_PATH] = "host-path",
    [RISK_HEADLESS_SERVICE] = "headless-service",
    [RISK_MISSING_SERVICE] = "missing-service",
    [RISK_DEFAULT_ACCOUNT] = "default-account",
    [RISK_LONG_STOP] = "long-stop",
    [RISK_PRE_STOP] = "pre-stop",
};

/* ---- what the user has accepted ---- */

/* Returns INJECT_RISKS if the first `size` bytes of `text` are no name. */
static size_t find_risk(const char *text, size_t size)
{
    size_t risk = 0;
    while (risk < INJECT_RISKS && !(strlen(names[risk]) == size && words_begin_with(text, names[risk])))
        risk++;
    return risk;
}

/* Sets `ret_unknown` to the first unknown name, or to "". */
static void accept_names(struct inject *j, const char *list, char ret_unknown[SHOWN_NAME_MAX])
{
    ret_unknown[0] = '\0';
    for (list += strspn(list, TREE_SEPARATORS); *list; list += strspn(list, TREE_SEPARATORS)) {
        size_t size = strcspn(list, TREE_SEPARATORS), risk = find_risk(list, size);
        if (risk < INJECT_RISKS)
            j->risks[risk].is_accepted = true;
        else if (!ret_unknown[0])
            snprintf(ret_unknown, SHOWN_NAME_MAX, "%.*s", (int)size, list);
        list += size;
    }
}

/* Returns `ret`. */
static const char *all_names(char ret[MESSAGE_MAX])
{
    ret[0] = '\0';
    for (size_t risk = 0; risk < INJECT_RISKS; risk++)
        append_item(ret, MESSAGE_MAX, names[risk]);
    return ret;
}

static void read_accepted(struct inject *j)
{
    char all[MESSAGE_MAX], unknown[SHOWN_NAME_MAX], accepted[MESSAGE_MAX] = "";
    accept_names(j, j->request->accept ? j->request->accept : "", unknown);
    if (unknown[0])
        inject_refuse(j, "--accept=%s has an unknown name: choose from %s", j->request->accept, all_names(all));
    accept_names(j, tree_annotation(j->workload, MARK), unknown); /* a later version may have written further names */
    accept_names(j, tree_annotation(j->request->running.workload, MARK), unknown);

    for (size_t risk = 0; risk < INJECT_RISKS; risk++)
        if (j->risks[risk].is_accepted)
            append_text(accepted, sizeof accepted, "%s%s", accepted[0] ? "," : "", names[risk]);
    if (accepted[0])
        tree_annotate(j->workload, MARK, json_string(accepted));
}

void risks_explain_refusals(struct inject *j)
{
    char all[MESSAGE_MAX], unknown[SHOWN_NAME_MAX];
    json_t *mark = tree_get(json_object_get(tree_get(j->original, "metadata.annotations"), MARK), "");
    if (!mark || inject_refused_risks(j) == 0)
        return;

    accept_names(j, tree_text(mark, ""), unknown);
    if (!json_is_string(mark))
        inject_refuse(j, "the annotation " MARK " is not a string: write it like empty-dir,host-path");
    else if (unknown[0])
        inject_refuse(j, "the annotation " MARK " has the unknown name '%s': choose from %s", unknown, all_names(all));
}

/* ---- before and after the update ---- */

static void find_converted(struct inject *j)
{
    json_t *workload = j->request->running.workload ? j->request->running.workload : j->original;
    j->converted = running_is_wrapped(workload) ? workload : NULL;
    j->with_standbys = running_replicas(j->converted) != 1 ? j->converted : NULL;
}

/* The messages of the second step come too late in a pipe to kubectl, so the first step has them, too. `preflight` judges both steps. */
static bool leads_to_standbys(const struct inject *j)
{
    const struct inject_request *r = j->request;
    if (r->replicas || r->cluster)
        return r->replicas > 1;
    if (r->final_replicas)
        return r->final_replicas > 1;
    return !j->was_wrapped && !running_is_wrapped(r->running.workload) && !inject_forbids_standbys(j);
}

void risks_prepare(struct inject *j)
{
    read_accepted(j);
    find_converted(j);
    j->leads_to_standbys = leads_to_standbys(j);
}

/* With --live, --replicas counts in the first step, too. A converted workload that is scaled to 0 does not show how many Pods it will get.
 */
static bool asks_for_standbys(const struct inject *j)
{
    int later = j->request->defers_risks ? 0 : j->request->final_replicas, now = inject_planned_replicas(j);
    bool stays_idle = j->with_standbys && running_replicas(j->workload) == 0 && !j->request->final_replicas;
    return now > 1 || later > 1 || stays_idle;
}

/* ---- refusal or warning ---- */

bool risks_report(struct inject *j, enum inject_risk risk, bool has_begun, const char *format, ...)
{
    /* The first step binds the Role, and its only Pod can lead again after its hook. */
    bool harms = risk == RISK_DEFAULT_ACCOUNT || risk == RISK_PRE_STOP || asks_for_standbys(j);
    if (j->risks[risk].is_accepted)
        return true;
    if (j->request->step == INJECT_UNDECIDED) /* the cluster may have accepted the risk, or have it already */
        return false;
    if (!harms && !j->leads_to_standbys)
        return false;

    char text[INJECT_MESSAGE_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments); /* NOLINT(clang-analyzer-valist.Uninitialized) */
    va_end(arguments);

    if (!harms || has_begun)
        inject_warn(j, risk == RISK_STATEFUL_SET ? INJECT_POD_NAME : INJECT_LOSS, "%s, give --accept=%s", text, names[risk]);
    else if (j->risks[risk].refusals++ < REFUSALS_PER_RISK_MAX)
        inject_refuse(j, "%s, give --accept=%s", text, names[risk]);
    return true;
}

size_t inject_refused_risks(const struct inject *j)
{
    size_t count = 0;
    for (size_t risk = 0; risk < INJECT_RISKS; risk++)
        count += j->risks[risk].refusals > 0;
    return count;
}
