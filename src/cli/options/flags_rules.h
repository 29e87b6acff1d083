/* Which options need or exclude each other. tests/e2e/cli_options.py reads the table of flags_rules.c, and plays each rule.
 *
 * Here: combinations of options. Not here: single values, operands, and the rules that also bind programs with the library
 * (src/settings/inequalities.c, src/kube). */
#ifndef LEASEHOLD_CLI_OPTIONS_FLAGS_RULES_H
#define LEASEHOLD_CLI_OPTIONS_FLAGS_RULES_H

#include "cli/options/command.h"

/* Reports the first error, and returns false. If there is none, reports each option without effect, and returns true. */
typedef void flags_rules_report(void *context, bool is_error, const char *message);
bool flags_rules_apply(const struct arguments *a, flags_rules_report *report, void *context);

/* The same, but prints the messages to stderr. */
bool flags_rules_check(struct arguments *a);

#endif
