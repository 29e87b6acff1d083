/* What `inject` and `preflight` print of a conversion. */
#ifndef LEASEHOLD_CLI_INJECT_MESSAGES_H
#define LEASEHOLD_CLI_INJECT_MESSAGES_H

#include <stdio.h>

#include "cli/inject/conversion.h"

/* Prints the manifests, with warnings and next steps on stderr. After a failure, prints only its reasons and the command to try next. */
void messages_print_result(const struct arguments *a, const struct conversion *c);
/* Prints `before`, and then the word, quoted for a shell. The word may come from the input: it cannot control the terminal. */
void messages_print_word(FILE *to, const char *before, const char *word);

#endif
