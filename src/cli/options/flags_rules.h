/* Which options need or exclude each other. The test cli/flags_rules compares this table with docs/reference/combinations.md.
 *
 * Here: combinations of options. Not here: single values, operands, and the rules that also bind programs with the library
 * (src/settings/inequalities.c, src/kube). */
#ifndef LEASEHOLD_CLI_OPTIONS_FLAGS_RULES_H
#define LEASEHOLD_CLI_OPTIONS_FLAGS_RULES_H

#include "cli/options/command.h"

enum rule_kind {
    RULE_NEEDS,        /* an error without any of the others */
    RULE_EXCLUDES,     /* an error with one of the others */
    RULE_IDLE_WITHOUT, /* a warning without any of the others */
    RULE_IDLE_WITH,    /* a warning with one of the others */
    RULE_IDLE,         /* always a warning */
    RULE_KINDS
};

/* The items of a list are separated by ", ". An option is "--name", "--name=value", or one of `conditions` in flags_rules.c. */
struct rule {
    const char *commands; /* a list, or "all" */
    const char *options;  /* the rule applies to each one of this list */
    enum rule_kind kind;
    const char *others;
    const char *reason; /* NULL: it is obvious */
};

extern const struct rule flags_rules[];                 /* ends with a rule without commands */
extern const char *const flags_rules_verbs[RULE_KINDS]; /* like "has no effect without" */

/* Reports the first error, and returns false. If there is none, reports each option without effect, and returns true. */
typedef void flags_rules_report(void *context, bool is_error, const char *message);
bool flags_rules_apply(const struct arguments *a, flags_rules_report *report, void *context);

/* The same, but prints the messages to stderr. */
bool flags_rules_check(struct arguments *a);

#endif
