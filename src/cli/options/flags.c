/* Reads command lines. The flags of a command are the settings that it uses, and its own options (flags_help.c). */
#include <ctype.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/options/command.h"
#include "cli/options/scanner.h"
#include "cli/output/log.h"
#include "cli/output/text.h"
#include "base/digest.h"
#include "base/nearest.h"
#include "base/time_text.h"

/* Returns a second key that stored files of settings can have for this option, or NULL. */
static const char *other_key(const char *name)
{
    return strcmp(name, "signal-group") == 0 ? "group" : NULL;
}

static bool out_of_memory(const struct arguments *a)
{
    cli_log(a->command->name, "out of memory");
    return false;
}

/* ---- storing a value: each function returns false after printing an error ---- */

static bool set_output(struct arguments *a, const char *value)
{
    bool table = a->command->traits & COMMAND_PRINTS_TABLES, pod = a->command->traits & COMMAND_PRINTS_POD;
    a->json = strcmp(value, "json") == 0;
    a->wide = table && strcmp(value, "wide") == 0;
    a->names = table && strcmp(value, "name") == 0;
    a->yaml = table && strcmp(value, "yaml") == 0;
    a->pod = pod && strcmp(value, "pod") == 0;
    if (a->json || a->wide || a->names || a->yaml || a->pod || strcmp(value, "text") == 0)
        return true;
    if (a->command->traits & COMMAND_IS_FOR_POD)
        cli_log(a->command->name, "omit -o %s: the output is YAML already, and -o text|json sets the format of the Pods' log", value);
    else
        cli_log(a->command->name, "output '%s' must be one of %s%s", value, table ? "text, wide, name, json, yaml" : "text, json",
                pod ? ", pod" : "");
    return false;
}

/* `value` is NULL if none was given. If a flag is repeated, the last value counts, except for a setting of several lines. */
static bool set_setting(struct arguments *a, const struct setting *setting, char *value)
{
    int error = setting->type == SETTING_LINES ? options_add(a->given, (enum setting_id)(setting - settings_table), value)
                                               : leasehold_options_set(a->given, setting->name, value ? value : "yes");
    if (error < 0)
        cli_log(a->command->name, "%s", leasehold_options_error(a->given));
    else if (value && setting->type == SETTING_SECRET) /* other users of the machine can read argv */
        memset(value, 'x', strlen(value));
    return error == 0;
}

/* Stores an option of the command itself. `value` is NULL if none was given. `name` is used in error messages. */
static bool set_flag(struct arguments *a, const struct setting *flag, const char *name, const char *value)
{
    ptrdiff_t i = flag - a->command->flags;
    if (flags_needs_value(flag) || !value) {
        a->values[i] = value ? value : "";
        return true;
    }
    int truth = setting_truth(value);
    if (truth < 0) {
        cli_log(a->command->name, "%s is '%s', but must be yes or no", name, value);
        return false;
    }
    a->switched_off[i] = truth == 0;
    a->values[i] = a->switched_off[i] ? NULL : "";
    return true;
}

/* ---- the command line ---- */

/* Prints that there is no such long option, and which one was probably meant. */
static void refuse_name(const struct command *command, const char *word, const char *hint)
{
    char typed[64];
    snprintf(typed, sizeof typed, "%.*s", (int)strcspn(word + 2, "="), word + 2);

    const struct setting *options[OPTIONS_MAX];
    size_t count = flags_list(command, options);
    struct nearest n = { .typed = typed };
    for (size_t i = 0; i < count; i++)
        nearest_offer(&n, options[i]->name);

    if (strcmp(typed, "group") == 0 && strstr(command->usage, "GROUP"))
        cli_log(command->name, "there is no option --group: write the name alone, as in `%s %s reports`%s", program_name, command->name,
                command->traits & COMMAND_RUNS_CMD ? "; to signal CMD's process group, write --signal-group" : "");
    else if (n.name)
        cli_log(command->name, "there is no option --%s; did you mean --%s?", typed, n.name);
    else
        cli_log(command->name, "there is no option --%s; `%s %s --help=all` lists them%s", typed, program_name, command->name, hint);
}

/* Prints the error that the scanner has found. */
static void refuse_option(const struct arguments *a, const struct scan *found)
{
    const char *name = a->command->name;
    bool may_be_for_cmd = (a->command->traits & COMMAND_RUNS_CMD) && !a->rest;
    const char *hint = may_be_for_cmd ? ", and CMD with its options goes after --" : "";

    if (found->result == SCAN_UNKNOWN_NAME)
        refuse_name(a->command, found->word, hint);
    else if (found->result == SCAN_UNKNOWN_LETTER)
        cli_log(name, "there is no option -%c; `%s %s --help=all` lists them%s", found->letter, program_name, name, hint);
    else if (found->result == SCAN_NEEDLESS_VALUE)
        cli_log(name, "%s takes no value; remove the part after =", found->word);
    else if (strncmp(found->word, "--", 2) != 0)
        cli_log(name, "-%c needs a value; see `%s %s --help=all`%s", found->letter, program_name, name, hint);
    else if (found->option == &flags_output || found->option == &flags_config)
        cli_log(name, "%s needs a value; see `%s %s --help=all`", found->word, program_name, name);
    else
        cli_log(name, "%s needs a value, %s; see `%s %s --help=all`", found->word, found->option->placeholder, program_name, name);
}

/* Returns false after printing an error. */
static bool take_option(struct arguments *a, const struct scan *found)
{
    const struct setting *option = found->option;
    if (found->result != SCAN_OPTION) {
        refuse_option(a, found);
        return false;
    }
    if (option == &flags_help) {
        cli_log(a->command->name, "%s must be --help or --help=all", found->word);
        return false;
    }

    if (found->replaces)
        a->repeated[found->index] = option;

    if (option == &flags_verbose)
        a->verbose++;
    else if (option == &flags_config)
        a->config = found->value;
    else if (option == &flags_output)
        return set_output(a, found->value);
    else if (option == setting_find(option->name))
        return set_setting(a, option, found->value);
    else
        return set_flag(a, option, found->word, found->value);
    return true;
}

static void add_options(struct scanner *scanner, const struct command *command)
{
    for (const struct setting *s = settings_table; s < settings_table + SETTINGS; s++)
        if (flags_has_setting(command, s))
            scanner_add(scanner, s);

    for (const struct setting *f = command->flags; f && f->name; f++)
        scanner_add(scanner, f);

    scanner_add(scanner, &flags_output);
    scanner_add(scanner, &flags_verbose);
    scanner_add(scanner, &flags_config);
    scanner_add(scanner, &flags_help);
}

/* Programs in Go take -lock-name=x, but getopt would read that as -l with a value. */
static void refuse_one_dash(const struct arguments *a, const char *meant)
{
    bool chooses_lock = strcmp(meant, "lock") == 0 || strcmp(meant, "lock-name") == 0 || strcmp(meant, "namespace") == 0;
    cli_log(a->command->name, "there is no option -%s: write --%s, with two dashes%s", meant, meant,
            chooses_lock ? "; if that changes the lock of candidates, stop all of them first, or two can lead at once" : "");
}

/* Reads the first `argc` words. Returns true if the command should continue. Else it has printed an error, or it has printed the help
 * and set *ret_code. */
static bool read_words(struct arguments *a, int argc, int *ret_code)
{
    struct scanner scanner;
    struct scan found;

    scanner_begin(&scanner, argc, a->words, false);
    add_options(&scanner, a->command);
    while (scanner_next(&scanner, &found)) {
        if (found.meant && found.meant != &flags_help) {
            refuse_one_dash(a, found.meant->name);
            return false;
        }
        if (found.option == &flags_help && (!found.value || strcmp(found.value, "all") == 0)) {
            signal(SIGPIPE, SIG_IGN);                                            /* `--help | head` is no failure */
            flags_print_help(a->command, found.value || !isatty(STDOUT_FILENO)); /* who searches in the help needs all of it */
            *ret_code = EXIT_OK;
            return false;
        }
        if (!take_option(a, &found))
            return false;

        a->has_output |= found.option == &flags_output;
    }

    if (argc - scanner.next > OPERANDS_MAX) {
        cli_log(a->command->name, "more than %d names", OPERANDS_MAX);
        return false;
    }
    for (int i = scanner.next; i < argc; i++)
        a->operands[a->operands_count++] = a->words[i];
    return true;
}

/* ---- the environment and the file ---- */

/* Lists the options that a file of settings may contain, even if the present command does not have them. Ends the list with NULL. */
static void list_other_names(const struct setting *file_flags, const char **ret)
{
    *ret++ = flags_output.name;
    *ret++ = flags_verbose.name;
    for (const struct setting *f = file_flags; f->name; f++) {
        if (!(f->traits & SETTING_HAS_NO_KEY))
            *ret++ = f->name;
        if (other_key(f->name))
            *ret++ = other_key(f->name);
    }
    *ret = NULL;
}

/* An option of the command in the environment or in the file. */
struct configured {
    const char *value;               /* NULL: it is in neither */
    char name[SETTING_VARIABLE_MAX]; /* of the variable or key */
};

/* Looks in the environment, and then in the file. Returns false after printing an error. */
static bool find_configured(struct arguments *a, const char *name, struct configured *ret)
{
    const char *value = setting_in_environment(name, ret->name);
    char origin[SETTING_NAME_MAX];
    snprintf(origin, sizeof origin, "variable %s", ret->name);
    if (value && options_set_other(a->options, name, value, origin) < 0)
        return out_of_memory(a);

    if (!value)
        snprintf(ret->name, sizeof ret->name, "%s", name);
    ret->value = options_other(a->options, name);
    return true;
}

/* Takes a flag from environment and file, unless the command line has it. Returns false after printing an error. */
static bool complete_flag(struct arguments *a, const struct setting *flag)
{
    ptrdiff_t i = flag - a->command->flags;
    const char *given = a->switched_off[i] ? "no" : a->values[i];
    if (given) /* `doctor` shows where each option comes from */
        return options_set_other(a->options, flag->name, given[0] ? given : "yes", "option") == 0 || out_of_memory(a);

    /* A GROUP on the command line overrides it. */
    if (strcmp(flag->name, "one-of") == 0 && a->operands_count > 0)
        return true;

    struct configured found;
    if (!find_configured(a, flag->name, &found))
        return false;

    const char *key = other_key(flag->name);
    if (!found.value && key && options_other(a->options, key))
        return set_flag(a, flag, key, options_other(a->options, key));
    return !found.value || set_flag(a, flag, found.name, found.value);
}

bool flags_complete(struct arguments *a)
{
    struct configured output = {}, verbose = {};
    for (const struct setting *f = a->command->flags; f && f->name; f++)
        if (!complete_flag(a, f))
            return false;

    if (!a->has_output && !find_configured(a, flags_output.name, &output))
        return false;
    if (output.value && !set_output(a, output.value))
        return false;

    if (a->verbose == 0 && !find_configured(a, flags_verbose.name, &verbose))
        return false;
    if (verbose.value) /* 2 means the same as -vv */
        a->verbose = strcmp(verbose.value, "2") == 0 ? 2 : setting_truth(verbose.value) == 1;
    return true;
}

/* Warns of mistyped variables. Other unknown ones are no mistake: `run` sets some for CMD, and Kubernetes sets LEASEHOLD_PORT and the like
 * for a Service of that name. */
static void check_variables(const struct arguments *a, const struct setting *file_flags)
{
    static const char prefix[] = "LEASEHOLD_";
    enum { MOST_LETTERS = 2 };
    for (char **variable = environ; *variable; variable++) {
        char name[64];
        size_t size = strcspn(*variable, "="), begin = sizeof prefix - 1;
        if (strncmp(*variable, prefix, begin) != 0 || size - begin >= sizeof name)
            continue;
        for (size_t i = begin; i <= size; i++)
            name[i - begin] = (char)(i == size ? '\0' : (*variable)[i] == '_' ? '-' : tolower((unsigned char)(*variable)[i]));
        struct nearest n = { .typed = name };
        for (size_t i = 0; i < SETTINGS; i++)
            nearest_offer(&n, settings_table[i].name);
        for (const struct setting *f = file_flags; f->name; f++)
            nearest_offer(&n, f->name);
        char meant[SETTING_VARIABLE_MAX];
        if (n.name && n.difference > 0 && n.difference <= MOST_LETTERS && !options_knows_other(a->options, name))
            cli_log(a->command->name, "%.*s is no setting, and is ignored; did you mean %s?", (int)size, *variable,
                    setting_variable(n.name, meant));
    }
}

/* A `run` that knows its Pod can prove a reboot of its node. So it can afford the default of --outlive. */
static void read_pod(struct arguments *a)
{
    const char *uid = getenv(TRAITS_POD_VARIABLE);
    bool is_for_run = a->command->traits & (COMMAND_RUNS_CMD | COMMAND_JUDGES_OPTIONS);
    if (is_for_run && uid && uid[0])
        a->options->traits.pod = digest_bytes(DIGEST_START, uid, strlen(uid));
}

/* Loads the file, and then the settings in the environment. Returns false after printing an error. */
static bool load_settings(struct arguments *a, const struct setting *file_flags)
{
    leasehold_options *o = a->options;
    read_pod(a);
    for (size_t i = 0; i < SETTINGS; i++) {
        char variable[SETTING_VARIABLE_MAX];
        bool is_overridden = a->given->values[i].text || setting_in_environment(settings_table[i].name, variable);
        o->is_needless[i] = is_overridden || !flags_has_setting(a->command, &settings_table[i]);
    }

    if (!a->config)
        a->config = getenv("LEASEHOLD_CONFIG");
    if (a->config && !a->config[0])
        a->config = NULL;

    const char *other_names[OPTIONS_MAX];
    list_other_names(file_flags, other_names);
    o->other_names = other_names;
    int error = a->config ? leasehold_options_load(o, a->config) : 0;
    if (error == 0)
        error = leasehold_options_load_environment(o);
    if (error == 0)
        check_variables(a, file_flags);
    else
        cli_log(a->command->name, "%s", leasehold_options_error(o));
    o->other_names = NULL; /* the list ends with this function */
    return error == 0;
}

/* Applies the file, then the environment, then the flags, so that flags win. Returns false after printing an error. */
static bool apply(struct arguments *a, const struct setting *file_flags)
{
    bool is_for_here = !(a->command->traits & COMMAND_IS_FOR_POD);
    if (is_for_here && !load_settings(a, file_flags))
        return false;

    leasehold_options *given = leasehold_options_copy(a->given);
    if (!given)
        return out_of_memory(a);
    options_move(a->options, given);

    bool takes_flags_too = is_for_here && (a->command->traits & COMMAND_RUNS_LONG);
    return !takes_flags_too || flags_complete(a);
}

/* ---- for the commands ---- */

bool flags_parse(const struct command *command, const struct setting *file_flags, bool asks_nobody, int argc, char **argv,
                 struct arguments *ret, int *ret_code)
{
    *ret = (struct arguments){ .command = command, .words = argv, .words_count = argc };
    *ret_code = EXIT_USAGE;
    /* All words after "--" belong to CMD. */
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--") == 0) {
            ret->rest = argv + i + 1;
            ret->rest_count = argc - i - 1;
            argc = i;
            break;
        }
    }

    ret->options = leasehold_options_new();
    ret->given = leasehold_options_new();
    const char *plugins = asks_nobody ? "yes" : "interactive";
    if (!ret->given || !ret->options || leasehold_options_set(ret->options, "exec-plugins", plugins) < 0) {
        *ret_code = EXIT_FAILED;
        flags_free(ret);
        return out_of_memory(ret);
    }

    ret->options->traits.shares_terminal = !asks_nobody && (isatty(STDIN_FILENO) || isatty(STDERR_FILENO));
    if (read_words(ret, argc, ret_code) && apply(ret, file_flags))
        return true;
    flags_free(ret);
    return false;
}

void flags_free(struct arguments *a)
{
    a->options = leasehold_options_unref(a->options);
    a->given = leasehold_options_unref(a->given);
}

int flags_refuse(const struct arguments *a, const char *message)
{
    cli_log(a->command->name, "%s" FLAGS_USAGE, message, a->command->usage);
    return EXIT_USAGE;
}

bool flags_error(char message[FLAGS_MESSAGE_MAX], const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, FLAGS_MESSAGE_MAX, format, arguments); /* NOLINT(clang-analyzer-valist.Uninitialized) */
    va_end(arguments);
    return false;
}

bool flags_check_operands(const struct arguments *a)
{
    const struct command *c = a->command;
    const char *noun = strstr(c->usage, "GROUP") ? "GROUP" : "FILE";
    if (a->rest && !strstr(c->usage, "-- CMD"))
        cli_log(c->name, "does not run a command: remove --, or use `%s run`" FLAGS_USAGE, program_name, c->usage);
    else if (a->operands_count == 0 && (c->traits & COMMAND_NEEDS_OPERAND))
        cli_log(c->name, "needs one %s" FLAGS_USAGE, noun, c->usage);
    else if (a->operands_count > 1 && !(c->traits & COMMAND_TAKES_SEVERAL))
        cli_log(c->name, "takes one %s, but also got '%s'%s" FLAGS_USAGE, noun, a->operands[1],
                (c->traits & COMMAND_RUNS_CMD) && !a->rest ? ": CMD goes after --" : "", c->usage);
    else
        return true;
    return false;
}

bool flags_read_duration(const struct arguments *a, int flag, int64_t *ret_ns, char message[FLAGS_MESSAGE_MAX])
{
    const char *value = a->values[flag], *why;
    if (!value || time_text_duration_parse(value, ret_ns, &why) == 0)
        return true;
    return flags_error(message, "--%s '%s' is %s", a->command->flags[flag].name, value, why);
}

bool flags_read_number(const struct arguments *a, int flag, int most, int *ret, char message[FLAGS_MESSAGE_MAX])
{
    const char *value = a->values[flag];
    size_t digits = value ? strspn(value, "0123456789") : 0;
    if (!value)
        return true;
    *ret = digits > 0 && digits < 9 && !value[digits] ? (int)strtol(value, NULL, 10) : 0;
    if (*ret >= 1 && *ret <= most)
        return true;
    return flags_error(message, "--%s '%s' must be a number from 1 to %d", a->command->flags[flag].name, value, most);
}

bool flags_number(const struct arguments *a, int flag, int most, int *ret)
{
    char message[FLAGS_MESSAGE_MAX];
    if (flags_read_number(a, flag, most, ret, message))
        return true;
    cli_log(a->command->name, "%s", message);
    return false;
}
