/* The type of the command table, and how a command line is read.
 *
 * Here: the type, exit codes, flags. Not here: the table itself (main.c), and the meaning of settings (src/settings/options.h). */
#ifndef LEASEHOLD_CLI_OPTIONS_COMMAND_H
#define LEASEHOLD_CLI_OPTIONS_COMMAND_H

#include <leasehold/leasehold.h>
#include <limits.h>

#include "settings/options.h"

enum {
    EXIT_OK = 0,
    EXIT_FAILED = 1, /* the server refused, or the time ran out */
    EXIT_USAGE = 2,
    EXIT_NO_LEADER = 3,
    EXIT_NO_LOCK = 4,
    EXIT_STILL_HELD = 5,    /* `release`: the candidate, or its work, still runs */
    EXIT_NOT_PROVEN = 6,    /* `release`: processes that the candidate has started may still run */
    EXIT_OWN_FAILURE = 125, /* only `run` and `dev`; their other exit codes are those of CMD */
};

enum command_trait {
    /* Runs as long as a Pod. So its own options can also be set in the environment and in the file of settings. */
    COMMAND_RUNS_LONG = 1 << 0,
    COMMAND_RUNS_CMD = 1 << 1,       /* starts the program after "--" */
    COMMAND_PRINTS_TABLES = 1 << 2,  /* accepts -o wide, name and yaml */
    COMMAND_ASKS_NOBODY = 1 << 3,    /* its credential plugin must not prompt at the terminal */
    COMMAND_READS_WORDS = 1 << 4,    /* reads `words` itself, and has no flags but its own */
    COMMAND_JUDGES_OPTIONS = 1 << 5, /* takes the options of `run` to check them, and applies flags_rules.h itself */
    COMMAND_IS_FOR_POD = 1 << 6,     /* its options are for a Pod, so the variables and files of this machine do not count */
    COMMAND_NEEDS_OPERAND = 1 << 7,  /* needs a GROUP or FILE */
    COMMAND_TAKES_SEVERAL = 1 << 8,  /* takes more than one of them */
    COMMAND_PRINTS_POD = 1 << 9,     /* accepts -o pod */
};

struct arguments;

struct command {
    const char *name;
    const char *usage; /* the text after "leasehold " in the usage line */
    const char *summary;
    int (*run)(struct arguments *a); /* returns the exit code */
    const struct setting *flags;     /* its options that are not settings; ends with a row without a name; NULL: none */
    unsigned settings;               /* SETTING_FOR_…: the settings that this command accepts as flags */
    unsigned traits;
    /* The options with which the help begins, separated by blanks. At a terminal, `--help` has only these. NULL: it always has all. */
    const char *first;
    const char *example; /* like `usage`; a test runs it */
};

enum { FLAGS_MAX = 48, OPERANDS_MAX = 1000 };

enum { OPTIONS_MAX = SETTINGS + FLAGS_MAX + 8 }; /* of one command, with other keys and those that all commands have */

#define FLAGS_REPEATED "--%s is given more than once: only the last one has an effect"
#define FLAGS_USAGE "; usage: leasehold %s" /* ends an error about the operands */

/* The result of reading a command line. */
struct arguments {
    const struct command *command;
    char **words; /* all words from the command's name on, unchanged; ends with NULL */
    int words_count;
    /* Owned. Flags override the environment, and the environment overrides the file. */
    leasehold_options *options;
    leasehold_options *given; /* owned: only those of the command line */
    /* With the same index as in command->flags: the last value given, "" for a flag without a value, NULL if it was not given. */
    const char *values[FLAGS_MAX];
    bool switched_off[FLAGS_MAX]; /* as in --once=no; environment and file cannot switch it on */
    const char *operands[OPERANDS_MAX];
    int operands_count;
    char **rest; /* the words after "--"; NULL: there was no "--" */
    int rest_count;
    const char *config;                          /* the file of settings; NULL: none */
    bool json, wide, names, yaml, pod;           /* -o */
    bool has_output;                             /* the command line has -o */
    int verbose;                                 /* how many times -v was given */
    const struct setting *repeated[OPTIONS_MAX]; /* the options that were given with different values; the other entries are NULL */
};

/* Reads the command line. With `asks_nobody`, the credential plugin must not prompt at the terminal. Prints the help if it was requested,
 * or an error. Returns true if the command should run. Else returns false and the exit code in *ret_code.
 *
 * A file of settings may contain the options `file_flags`, whatever the command. So one file can serve all commands. */
bool flags_parse(const struct command *command, const struct setting *file_flags, bool asks_nobody, int argc, char **argv,
                 struct arguments *ret, int *ret_code);
/* Takes the command's own options from environment and file, as with COMMAND_RUNS_LONG. Returns false after printing an error. */
bool flags_complete(struct arguments *a);
void flags_free(struct arguments *a);
/* Prints the error in the operands, and the usage. Returns EXIT_USAGE. */
int flags_refuse(const struct arguments *a, const char *message);
/* Checks the number of operands, and that only a command with CMD gets "--". Returns false after printing an error. */
bool flags_check_operands(const struct arguments *a);
/* Reads the value of a flag, a number from 1 to `most`. Without the flag *ret does not change. Returns false after printing an error. */
bool flags_number(const struct arguments *a, int flag, int most, int *ret);

/* An error can quote an argument of any length. So it may be as long as a line of cli_log(). */
enum { FLAGS_MESSAGE_MAX = PIPE_BUF };

/* Reads the duration in the value of a flag. Without the flag *ret_ns does not change. Returns false with a message. */
bool flags_read_duration(const struct arguments *a, int flag, int64_t *ret_ns, char message[FLAGS_MESSAGE_MAX]);
/* Like flags_number(), but writes the error to `message`. */
bool flags_read_number(const struct arguments *a, int flag, int most, int *ret, char message[FLAGS_MESSAGE_MAX]);
/* Writes an error to `message`. Returns false. */
bool flags_error(char message[FLAGS_MESSAGE_MAX], const char *format, ...) __attribute__((format(printf, 2, 3)));

/* ---- flags_help.c ---- */

/* The options that all commands have, except those with COMMAND_READS_WORDS. */
extern const struct setting flags_output, flags_config, flags_verbose, flags_help;

/* Returns true if the command accepts this setting as a flag. */
bool flags_has_setting(const struct command *command, const struct setting *setting);
/* Returns true if the help lists the setting under "The API server and its user". */
bool flags_is_for_server(const struct setting *setting);
/* Returns true if the option must be followed by a value. Without one, the others mean yes, as in kubectl. */
bool flags_needs_value(const struct setting *option);
/* Lists the options that a command offers to users: its own flags, its settings, and those of all commands. Returns their number. */
size_t flags_list(const struct command *command, const struct setting *ret[OPTIONS_MAX]);
/* Returns why `inject` cannot pass this option of `run` on to a Pod, or NULL. */
const char *flags_objection_for_pod(const char *name);
/* Prints the usage and the summary of a command. */
void flags_print_usage(const struct command *command);
void flags_print_example(const struct command *command);
/* Prints the help: all options, or if command->first is set, perhaps only these. */
void flags_print_help(const struct command *command, bool all);
/* For a command that prints its own help: flags_print_flag() prints an option, and flags_print_results() the variables that the command
 * sets and its exit statuses. */
void flags_print_flag(const struct setting *f);
void flags_print_results(const char *command);

#endif
