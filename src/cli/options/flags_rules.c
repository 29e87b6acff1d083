#include "cli/options/flags_rules.h"

#include <stdlib.h>
#include <string.h>

#include "base/append.h"
#include "cli/output/log.h"
#include "settings/locks.h"
#include "settings/long_lease.h"

#define CANDIDATES "run, candidate, sidecar"
#define MEMBER_OPTIONS "--selector, --member-pods, --watch-refresh-interval"
#define RETRY_OPTIONS "--retry-period, --jitter, --retry-on-error-interval"
#define CONVERTS_ONE                                                                                                                       \
    "--%s is given more than once, but inject converts one container: for another workload, pipe the output into inject again"

enum rule_kind {
    RULE_NEEDS,        /* an error without any of the others */
    RULE_EXCLUDES,     /* an error with one of the others */
    RULE_IDLE_WITHOUT, /* a warning without any of the others */
    RULE_IDLE_WITH,    /* a warning with one of the others */
    RULE_IDLE,         /* always a warning */
    RULE_KINDS
};

/* The items of a list are separated by ", ". An option is "--name", "--name=value", or one of `conditions` below. */
struct rule {
    const char *commands; /* a list, or "all" */
    const char *options;  /* the rule applies to each one of this list */
    enum rule_kind kind;
    const char *others;
    const char *reason; /* NULL: it is obvious */
};

static const struct rule rules[] = {
    { "run", "--slots", RULE_EXCLUDES, "--one-of", NULL },
    { "run", "--lock-name", RULE_EXCLUDES, "several Leases", "each group of --slots or --one-of needs its own" },
    { "run", "--on-outage=pause", RULE_NEEDS, "a Lease as lock", "a ConfigMap does not show whether another candidate has led" },
    { "run", "--once-every", RULE_EXCLUDES, "--slots, --warm, --revision, several groups", "it is for a job that runs once" },
    { "run", "--rerun, --force, --skipped-status", RULE_NEEDS, "--once-every", NULL },
    { "run", "--outlive", RULE_IDLE_WITH, "a job without --rerun", "it has no standbys that stay, so it keeps the short lease" },
    { "run", "--pause-limit", RULE_IDLE_WITHOUT, "--on-outage=pause", NULL },
    { "run", "--warm-announces", RULE_IDLE_WITHOUT, "--warm", NULL },
    { "run", "--cleanup-timeout", RULE_IDLE_WITHOUT, "--cleanup", NULL },
    { "run", "--healthy-after, --trial-timeout", RULE_IDLE_WITHOUT, "--revision", NULL },
    { "run", "--unready-if-stranded", RULE_IDLE_WITH, "--warm", "a program on standby may serve requests" },
    { "run", "--check-as", RULE_IDLE_WITHOUT, "--check", NULL },
    { "run", "--selector", RULE_IDLE_WITHOUT, "--one-of, --slots", NULL },
    { "run", "--member-pods, --watch-refresh-interval", RULE_IDLE_WITHOUT, "--selector", NULL },
    { CANDIDATES, "--check-interval, --check-failures", RULE_IDLE_WITHOUT, "--check", NULL },
    { CANDIDATES ", doctor", "--place", RULE_IDLE_WITHOUT, "--outlive, places in --priority", "write places like zone-a=2,zone-b=1" },
    { CANDIDATES ", doctor", "--outlive-key-file", RULE_IDLE_WITHOUT, "--outlive", "with a key file, --outlive has no default" },
    { CANDIDATES ", doctor", "--outlive-address", RULE_IDLE_WITHOUT, "--outlive", NULL },
    { CANDIDATES ", doctor", "--max-clock-skew", RULE_IDLE_WITHOUT, "--peer-lease, --lock=configmap", NULL },
    { "candidate, sidecar", MEMBER_OPTIONS, RULE_IDLE, "", NULL },
    { "status", "--watch", RULE_EXCLUDES, "--all-namespaces, --slots, --timeout, --output=wide, --output=name, --output=yaml", NULL },
    { "status", "--output=pod", RULE_EXCLUDES, "--all-namespaces, --watch", NULL },
    { "status", "--output=pod", RULE_EXCLUDES, "--slots", "name one slot as GROUP, like reports-0" },
    { "status", "--output=pod", RULE_NEEDS, "a GROUP", NULL },
    { "status", "--all-namespaces", RULE_EXCLUDES, "a GROUP", NULL },
    { "status", "--slots", RULE_NEEDS, "a GROUP", NULL },
    { "status", "--namespace", RULE_IDLE_WITH, "--all-namespaces", NULL },
    { "status", "--observe", RULE_IDLE_WITH, "--watch", NULL },
    { "status", "--observe, " RETRY_OPTIONS, RULE_IDLE_WITH, "--slots", NULL },
    { "status", "--observe, " RETRY_OPTIONS, RULE_IDLE_WITHOUT, "a GROUP, --watch", NULL },
    { "status", "--lock-name", RULE_IDLE_WITH, "several Leases", NULL },
    { "status", "--lock-name", RULE_IDLE_WITHOUT, "a GROUP, --watch, --lock=configmap", NULL },
    { "watch", MEMBER_OPTIONS, RULE_IDLE_WITHOUT, "--members", NULL },
    { "members", "--lock, --lock-name, --foreign-lease", RULE_IDLE_WITHOUT, "a GROUP", NULL },
    { "members", "--watch-refresh-interval", RULE_IDLE, "", NULL },
    { "release", "--holder-is-dead", RULE_EXCLUDES, "--keep-running, --cgroup, --children-hold-lock", NULL },
    { "release", "--cgroup", RULE_EXCLUDES, "--children-hold-lock", NULL },
    { "release", "--local-lock", RULE_IDLE_WITH, "--holder-is-dead", NULL },
    { "release", RETRY_OPTIONS ", --foreign-lease", RULE_IDLE, "", NULL },
    { "all", "--certificate-authority", RULE_IDLE_WITH, "--certificate-authority-data", NULL },
    { "all", "--client-certificate", RULE_IDLE_WITH, "--client-certificate-data", NULL },
    { "all", "--client-key", RULE_IDLE_WITH, "--client-key-data", NULL },
    {},
};

static const char *const verbs[RULE_KINDS] = {
    [RULE_NEEDS] = "needs",
    [RULE_EXCLUDES] = "cannot be used with",
    [RULE_IDLE_WITHOUT] = "has no effect without",
    [RULE_IDLE_WITH] = "has no effect with",
    [RULE_IDLE] = "has no effect on this command",
};

enum { ITEM_MAX = 64 };

/* Copies the first item of *list, and moves *list behind it. Returns false if the list is empty. */
static bool next_item(const char **list, char ret[ITEM_MAX])
{
    size_t size = strcspn(*list, ",");
    snprintf(ret, ITEM_MAX, "%.*s", (int)size, *list);
    *list += size + strspn(*list + size, ", ");
    return size > 0;
}

/* ---- what is set ---- */

static const char *output_of(const struct arguments *a)
{
    if (a->wide)
        return "wide";
    if (a->names)
        return "name";
    if (a->pod)
        return "pod";
    return a->yaml ? "yaml" : NULL; /* no rule is about text or json */
}

/* Returns the value of an option or setting, wherever it was set. NULL: it is not set. */
static const char *value_of(const struct arguments *a, const char *name)
{
    for (const struct setting *f = a->command->flags; f && f->name; f++)
        if (strcmp(f->name, name) == 0)
            return a->values[f - a->command->flags];
    if (strcmp(name, "output") == 0)
        return output_of(a);

    const struct setting *setting = setting_find(name);
    const char *text = setting ? a->options->values[setting - settings_table].text : NULL;
    return text && text[0] ? text : NULL;
}

static bool has_group(const struct arguments *a)
{
    return a->operands_count > 0;
}

static bool has_lease(const struct arguments *a)
{
    return !options_dialect(a->options)->shared;
}

static bool has_several_groups(const struct arguments *a)
{
    const char *list = value_of(a, "one-of"), *slots = value_of(a, "slots");
    if (list)
        return strchr(list, ',') != NULL;
    return slots && strtol(slots, NULL, 10) > 1;
}

static bool has_several_leases(const struct arguments *a)
{
    return has_lease(a) && has_several_groups(a);
}

static bool names_lock(const struct arguments *a)
{
    return value_of(a, "lock-name") && !a->options->locks.name_is_prefix;
}

static bool has_places(const struct arguments *a)
{
    return strchr(options_value(a->options, SETTING_PRIORITY), '=') != NULL;
}

static bool is_job_without_rerun(const struct arguments *a)
{
    return value_of(a, "once-every") && !value_of(a, "rerun");
}

static bool outlives(const struct arguments *a)
{
    bool has_default = !value_of(a, "once-every") && long_lease_outage_ns(a->options) > 0;
    return has_default || options_number(a->options, SETTING_OUTLIVE) > 0;
}

static const struct {
    const char *item;
    bool (*holds)(const struct arguments *a);
} conditions[] = {
    { "a GROUP", has_group },
    { "a Lease as lock", has_lease },
    { "several groups", has_several_groups },
    { "several Leases", has_several_leases },
    { "places in --priority", has_places },
    { "a job without --rerun", is_job_without_rerun },
    { "--outlive", outlives },
    { "--lock-name", names_lock },
};

static bool holds(const struct arguments *a, const char *item)
{
    char name[ITEM_MAX];
    for (size_t i = 0; i < sizeof conditions / sizeof *conditions; i++)
        if (strcmp(conditions[i].item, item) == 0)
            return conditions[i].holds(a);

    snprintf(name, sizeof name, "%.*s", (int)strcspn(item + 2, "="), item + 2);
    const char *value = value_of(a, name), *wanted = strchr(item, '=');
    return value && (!wanted || strcmp(value, wanted + 1) == 0);
}

/* One file or environment can serve all commands. So a setting from there may be meant for another one. */
static bool may_serve_another_command(const struct arguments *a, const char *option)
{
    const unsigned shared = SETTING_FOR_OBSERVER | SETTING_FOR_MEMBERS | SETTING_FOR_RELEASE;
    const struct setting *setting = setting_find(option + 2);
    if (!setting || a->given->values[setting - settings_table].text)
        return false;
    return (setting->traits & shared) || !flags_has_setting(a->command, setting);
}

/* ---- the rules ---- */

static bool is_error(const struct rule *rule)
{
    return rule->kind == RULE_NEEDS || rule->kind == RULE_EXCLUDES;
}

static bool is_for(const struct rule *rule, const char *command)
{
    char item[ITEM_MAX];
    for (const char *list = rule->commands; next_item(&list, item);)
        if (strcmp(item, command) == 0 || strcmp(item, "all") == 0)
            return true;
    return false;
}

/* Returns true and a message if `option`, which is set, breaks the rule. */
static bool breaks(const struct arguments *a, const struct rule *rule, const char *option, char message[MESSAGE_MAX])
{
    char other[ITEM_MAX];
    bool forbids_others = rule->kind == RULE_EXCLUDES || rule->kind == RULE_IDLE_WITH, has_other = false;
    const char *separator = " ";

    snprintf(message, MESSAGE_MAX, "%s %s", option, verbs[rule->kind]);
    for (const char *list = rule->others; !has_other && next_item(&list, other);) {
        has_other = holds(a, other);
        if (has_other == forbids_others) {
            append_text(message, MESSAGE_MAX, "%s%s", separator, other);
            separator = " or ";
        }
    }
    if (rule->reason)
        append_text(message, MESSAGE_MAX, ": %s", rule->reason);
    return has_other == forbids_others;
}

/* Returns false after reporting an error. */
static bool apply(const struct arguments *a, const struct rule *rule, flags_rules_report *report, void *context)
{
    char option[ITEM_MAX], message[MESSAGE_MAX];
    if (!is_for(rule, a->command->name))
        return true;

    for (const char *list = rule->options; next_item(&list, option);) {
        if (!holds(a, option) || !breaks(a, rule, option, message))
            continue;
        if (is_error(rule)) {
            report(context, true, message);
            return false;
        }
        if (!may_serve_another_command(a, option))
            report(context, false, message);
    }
    return true;
}

bool flags_rules_apply(const struct arguments *a, flags_rules_report *report, void *context)
{
    char message[MESSAGE_MAX];
    for (size_t i = 0; i < a->options->warning_count; i++)
        report(context, false, a->options->warnings[i]);
    options_forget_warnings(a->options); /* or the service would log them again */

    for (const struct rule *rule = rules; rule->commands; rule++)
        if (is_error(rule) && !apply(a, rule, report, context))
            return false;

    for (const struct rule *rule = rules; rule->commands; rule++)
        if (!is_error(rule))
            apply(a, rule, report, context);
    for (size_t i = 0; i < OPTIONS_MAX; i++) {
        if (!a->repeated[i])
            continue;
        bool names_target = a->repeated[i]->traits & SETTING_NAMES_TARGET;
        snprintf(message, sizeof message, names_target ? CONVERTS_ONE : FLAGS_REPEATED, a->repeated[i]->name);
        report(context, names_target, message);
        if (names_target)
            return false;
    }
    return true;
}

static void print(void *context, bool refuses, const char *message)
{
    const struct arguments *a = context;
    if (refuses)
        flags_refuse(a, message);
    else
        cli_log(a->command->name, "%s", message);
}

bool flags_rules_check(struct arguments *a)
{
    if (a->json && a->command->traits & COMMAND_RUNS_LONG)
        cli_log_set_style(CLI_LOG_JSON); /* the file of settings may have chosen it */
    return flags_rules_apply(a, print, a);
}
