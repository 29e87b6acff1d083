/* Finds the options in a command line, with getopt_long(). Only one scanner can be in use at a time.
 *
 * Here: short forms, abbreviations, and repeated options. Not here: what an option means, and the messages (flags.c). */
#ifndef LEASEHOLD_CLI_OPTIONS_SCANNER_H
#define LEASEHOLD_CLI_OPTIONS_SCANNER_H

#include <getopt.h>

#include "cli/options/command.h"

struct scanner {
    int argc;
    char **argv;
    int next; /* the index of the next word; after the last option, that of the first operand */

    const char *word; /* in which the last option was found */
    size_t count;
    const struct setting *options[OPTIONS_MAX];
    const char *last[OPTIONS_MAX]; /* the last value of each of them; NULL: none yet */

    /* For getopt: the short options, and the long ones. */
    char letters[64];
    struct option names[OPTIONS_MAX];
};

enum scan_result { SCAN_OPTION, SCAN_UNKNOWN_NAME, SCAN_UNKNOWN_LETTER, SCAN_MISSING_VALUE, SCAN_NEEDLESS_VALUE };

struct scan {
    enum scan_result result;
    const char *word;             /* the last one that was read to its end; within a group like -la, it is the word before */
    char letter;                  /* for an error in a short option */
    const struct setting *option; /* for SCAN_OPTION and SCAN_MISSING_VALUE */
    const struct setting *meant;  /* for the first letter of a word like -lock-name=x: the option with that name; else NULL */
    size_t index;                 /* of the option, in the order of scanner_add() */
    char *value;                  /* NULL: none was given */
    bool replaces;                /* an earlier, different value of the option, which is lost */
};

/* Unless `stops_at_operand`, operands may stand between options, and are moved behind them. */
void scanner_begin(struct scanner *s, int argc, char **argv, bool stops_at_operand);

void scanner_add(struct scanner *s, const struct setting *option);

/* Returns true and the next option or error, or false after the last one. */
bool scanner_next(struct scanner *s, struct scan *ret);

#endif
