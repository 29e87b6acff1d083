/* Which options a command has, and its help. scripts/reference.py makes the tables of docs/reference from this help: run
 * `make reference` after a change. */
#include <ctype.h>
#include <string.h>

#include "cli/options/command.h"
#include "cli/options/results.h"
#include "cli/output/text.h"

bool flags_has_setting(const struct command *command, const struct setting *setting)
{
    return !(setting->traits & SETTING_FOR_LIBRARY) && (setting->traits & command->settings);
}

/* True if `name` is one of these words, which are separated by blanks. `words` may be NULL. */
static bool is_among(const char *words, const char *name)
{
    size_t size = strlen(name);
    for (const char *word = words; word && *word; word += strcspn(word, " "), word += *word == ' ')
        if (strcspn(word, " ") == size && strncmp(word, name, size) == 0)
            return true;
    return false;
}

const char *flags_objection_for_pod(const char *name)
{
    static const struct {
        const char *names, *reason;
    } objections[] = {
        { "namespace", "the lock is in the namespace of the Pods; give the namespace to kubectl or Helm, and add --live if "
                       "Leasehold should read that namespace in the cluster" },
        { "kubeconfig context cluster user as as-uid as-group as-user-extra",
          "inject contacts no server without --live, and the Pods use their service account; give it to kubectl or Helm" },
        { "config", "the Role and the releaser depend on the settings in that file; give them as options" },
        { "identity local-lock revision", "each Pod gets its own; omit it" },
        { "in-application unready-if-stranded", "inject sets it as a variable; omit it" },
        { "once-every", "Kubernetes would restart the container after each run; use a CronJob" },
    };
    for (size_t i = 0; i < sizeof objections / sizeof *objections; i++)
        if (is_among(objections[i].names, name))
            return objections[i].reason;

    const struct setting *setting = setting_find(name);
    return setting && setting->type == SETTING_SECRET ? "its value would be in the manifest; mount a Secret, and name a file" : NULL;
}

/* False for an option that the command reads only to ignore it, or to say why it rejects it. */
static bool is_offered(const struct command *command, const struct setting *option)
{
    if (option->traits & SETTING_IS_IGNORED)
        return false;
    bool needs_once_every = is_among("rerun force skipped-status", option->name);
    return !(command->traits & COMMAND_IS_FOR_POD) || !(needs_once_every || flags_objection_for_pod(option->name));
}

bool flags_needs_value(const struct setting *option)
{
    return option->placeholder && option->type != SETTING_YES_NO;
}

const struct setting flags_output = { "output", 'o', "FORMAT", .choices = "text|json",
                                      .help = "format of the output: text or json [text]" };
const struct setting flags_config = { "config", 0, "FILE", .help = "read settings from this file: lines `name = value`, or YAML" };
const struct setting flags_verbose = { "verbose", 'v', NULL, .help = "log more to stderr; twice: even more",
                                       .traits = SETTING_TAKES_NO_VALUE };
const struct setting flags_help = { "help", 'h', NULL, .help = "print this help; --help=all has every option" };

static const struct setting *output_of(const struct command *command)
{
    static const struct setting for_pod = { "output", 'o', "FORMAT", .choices = "text|json",
                                            .help = "format of Leasehold's log in the Pods: text or json [text]" };
    static const struct setting for_tables = { "output", 'o', "FORMAT", .choices = "text|json|wide|name|yaml",
                                               .help = "format of the output: text, wide, name, json or yaml [text]" };
    static const struct setting for_status = { "output", 'o', "FORMAT", .choices = "text|json|wide|name|yaml|pod",
                                               .help =
                                                   "format of the output: text, wide, name, json, yaml, or pod for only the name of the "
                                                   "leader's Pod [text]" };
    if (command->traits & COMMAND_PRINTS_POD)
        return &for_status;
    if (command->traits & COMMAND_IS_FOR_POD)
        return &for_pod;
    return command->traits & COMMAND_PRINTS_TABLES ? &for_tables : &flags_output;
}

size_t flags_list(const struct command *command, const struct setting *ret[OPTIONS_MAX])
{
    size_t count = 0;
    for (const struct setting *f = command->flags; f && f->name; f++)
        if (is_offered(command, f))
            ret[count++] = f;
    if (command->traits & COMMAND_READS_WORDS)
        return count;

    for (const struct setting *s = settings_table; s < settings_table + SETTINGS; s++)
        if (flags_has_setting(command, s) && is_offered(command, s))
            ret[count++] = s;

    ret[count++] = output_of(command);
    if (is_offered(command, &flags_config))
        ret[count++] = &flags_config;
    ret[count++] = &flags_verbose;
    ret[count++] = &flags_help;
    return count;
}

/* ---- the help ---- */

enum { HELP_COLUMN = 30, HELP_WIDTH = 80, DESCRIPTION_MAX = 512 };

/* Prints an option, and its description in a column of its own, broken between words. */
static void print_entry(const char *option, const char *description)
{
    int column = printf("  %s", option);
    if (column >= HELP_COLUMN) {
        putchar('\n');
        column = 0;
    }
    printf("%*s", HELP_COLUMN - column, "");
    column = HELP_COLUMN;
    for (const char *word = description; *word;) {
        int size = (int)strcspn(word, " ");
        if (column > HELP_COLUMN && column + 1 + size > HELP_WIDTH) {
            printf("\n%*s", HELP_COLUMN, "");
            column = HELP_COLUMN;
        }
        column += printf("%s%.*s", column > HELP_COLUMN ? " " : "", size, word);
        word += size + (word[size] == ' ');
    }
    putchar('\n');
}

/* Returns the help of an option with its default. The help of a flag has that already. */
static const char *describe(const struct setting *s, char buffer[DESCRIPTION_MAX])
{
    if (!s->default_text)
        return s->help;

    char other[64] = "";
    const char *standard = s->default_note ? s->default_note : s->default_text;
    const char *camels = setting_default((enum setting_id)(s - settings_table), "configmap");
    if (strcmp(camels, s->default_text) != 0 && !strstr(standard, "configmap"))
        snprintf(other, sizeof other, "; with --lock configmap: %s", camels);
    snprintf(buffer, DESCRIPTION_MAX, "%s [%s%s]", s->help, standard, other);
    return buffer;
}

void flags_print_flag(const struct setting *f)
{
    char option[128], letter[8] = "    ", value[64] = "", description[DESCRIPTION_MAX];
    if (f->letter)
        snprintf(letter, sizeof letter, "-%c, ", f->letter);
    if (f->placeholder)
        snprintf(value, sizeof value, flags_needs_value(f) ? " %s" : "[=%s]", f->placeholder);
    snprintf(option, sizeof option, "%s--%s%s", letter, f->name, value);
    print_entry(option, describe(f, description));
}

bool flags_is_for_server(const struct setting *setting)
{
    return setting->traits == SETTING_FOR_SERVER;
}

enum section { EVERYDAY, RARE, SERVER };

static enum section section_of(const struct setting *s)
{
    if (flags_is_for_server(s))
        return SERVER;
    return s->traits & SETTING_IS_RARE ? RARE : EVERYDAY;
}

static void print_settings(const struct command *command, enum section section, const char *title)
{
    for (size_t i = 0; i < SETTINGS; i++) {
        const struct setting *s = &settings_table[i];
        bool is_listed = flags_has_setting(command, s) && is_offered(command, s);
        if (!is_listed || section_of(s) != section || is_among(command->first, s->name))
            continue;
        fputs(title, stdout);
        title = "";
        flags_print_flag(s);
    }
}

void flags_print_usage(const struct command *command)
{
    printf("Usage: %s %s\n\n%c%s.\n", program_name, command->usage, toupper(command->summary[0]), command->summary + 1);
}

void flags_print_example(const struct command *command)
{
    printf("\nExample:\n  %s %s\n", program_name, command->example);
}

/* Prints the options that most users need, in the order of command->first. */
static void print_first(const struct command *command)
{
    const struct setting *options[OPTIONS_MAX];
    size_t count = flags_list(command, options);
    char name[64];
    for (const char *word = command->first; word && *word; word += strcspn(word, " "), word += *word == ' ') {
        snprintf(name, sizeof name, "%.*s", (int)strcspn(word, " "), word);
        for (size_t i = 0; i < count; i++)
            if (strcmp(options[i]->name, name) == 0)
                flags_print_flag(options[i]);
    }

    flags_print_flag(output_of(command));
    flags_print_flag(&flags_verbose);
    flags_print_flag(&flags_help);
}

static void print_results(const struct result *results, const char *command, const char *title)
{
    for (const struct result *r = results; r->name; r++) {
        if (r->commands && !is_among(r->commands, command))
            continue;
        fputs(title, stdout);
        title = "";
        print_entry(r->name, r->help);
    }
}

void flags_print_results(const char *command)
{
    print_results(results_for_cmd, command, "\nVariables for CMD:\n");
    print_results(results_for_check, command, "\nVariables for the command of --check:\n");
    print_results(results_statuses, command, "\nExit status:\n");
}

/* Prints where else the options of a command can be set. */
static void print_sources(const struct command *command)
{
    if (command->traits & COMMAND_IS_FOR_POD) {
        printf("\nThe options of `run`, also -o and -v, go into the manifest, and name files in\n"
               "the Pod. Those that cannot work there are not listed.\n");
        return;
    }
    printf("\nYou can also set each %s in the --config file (namespace = billing),\n"
           "or by a variable (LEASEHOLD_NAMESPACE). Durations have a unit: 15s, 500ms,\n1m30s.\n",
           command->traits & COMMAND_RUNS_LONG ? "option" : "setting");

    int column = 0;
    for (const struct setting *f = command->flags; f && f->name; f++) {
        if (!(f->traits & SETTING_HAS_NO_KEY))
            continue;
        fputs(column > 0 ? "," : "These options have a variable, but no key in the file:", stdout);
        if (column == 0 || column + (int)(strlen(f->name) + strlen(", ,")) > HELP_WIDTH)
            column = printf("\n  %s", f->name) - 1;
        else
            column += 1 + printf(" %s", f->name);
    }
    fputs(column > 0 ? "\n" : "", stdout);
}

void flags_print_help(const struct command *command, bool all)
{
    flags_print_usage(command);
    if (command->traits & COMMAND_RUNS_LONG)
        printf("All candidates with the same GROUP, a name of your choice, elect one leader.\n");
    if (command->traits & COMMAND_JUDGES_OPTIONS)
        printf("It takes the options, variables and files of `run`, but does not start CMD.\n");
    flags_print_example(command);
    printf("\nOptions, with their defaults in brackets:\n");
    print_first(command);
    if (!all && command->first) {
        const struct setting *options[OPTIONS_MAX];
        printf("\n`%s %s --help=all` lists all %zu options, and the exit statuses.\n", program_name, command->name,
               flags_list(command, options));
        return;
    }
    fputs(command->first ? "\nMore options:\n" : "", stdout);
    for (const struct setting *f = command->flags; f && f->name; f++)
        if (is_offered(command, f) && !is_among(command->first, f->name))
            flags_print_flag(f);
    print_settings(command, EVERYDAY, "");
    if (is_offered(command, &flags_config))
        flags_print_flag(&flags_config);
    print_settings(command, RARE, "\nFor unusual timing, clocks, or candidates of other projects:\n");
    print_settings(command, SERVER, "\nThe API server and its user; usually the kubeconfig has all of this:\n");
    if (command->settings)
        print_sources(command);
    flags_print_results(command->name);
}
