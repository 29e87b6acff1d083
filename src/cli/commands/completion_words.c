/* Prints the words that can complete a command line. */
#include "cli/commands/completion.h"

#include <ctype.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <jansson.h>

#include "cli/client/api.h"
#include "cli/client/list.h"
#include "library/connection.h"
#include "wire/object.h"

/* Directives of cobra, the library that kubectl uses. Our own scripts read the same ones. */
enum { OFFER_FILES_TOO = 0, OFFER_NO_FILES = 4 };
/* The user is waiting at the terminal, so it is better to offer no names than to offer them late. */
enum { NAMES_WAIT_S = 2, PLUGIN_WAIT_S = 4 };

/* Settings whose values are names of entries in the kubeconfig. */
static const struct {
    const char *setting, *list;
} in_kubeconfig[] = { { "context", "contexts" }, { "cluster", "clusters" }, { "user", "users" } };

struct completed {
    const char *begins; /* what was typed of the word: "--lo", "lea" */
    const char *flag;   /* the flag before the word: "--lock", "-o"; NULL: none */
    size_t flag_size;
    const char *setting; /* the long name of that flag, if the word is its value; NULL: it is not */
    bool is_file;
};

static bool has_control_character(const char *word, size_t size)
{
    for (size_t i = 0; i < size; i++)
        if (iscntrl((unsigned char)word[i]))
            return true;
    return false;
}

static void offer(const struct completed *c, const char *word, size_t size, const char *help)
{
    if (size < strlen(c->begins) || strncmp(word, c->begins, strlen(c->begins)) != 0)
        return;
    if (has_control_character(word, size)) /* a tab or a newline would end the word, and others would act on the terminal */
        return;
    printf("%.*s%s%s\n", (int)size, word, help ? "\t" : "", help ? help : "");
}

/* After "holder=" no names can be offered, so this offers only "holder=". */
static void offer_choices(const struct completed *c, const char *choices)
{
    for (const char *end; *choices; choices = *end ? end + 1 : end) {
        end = strchrnul(choices, '|');
        size_t size = (size_t)(end - choices);
        const char *equals = memchr(choices, '=', size);
        offer(c, choices, equals ? (size_t)(equals + 1 - choices) : size, NULL);
    }
}

static void offer_commands(const struct completed *c, const struct command *commands)
{
    for (; commands->name; commands++)
        offer(c, commands->name, strlen(commands->name), commands->summary);
}

static bool is_called(const struct setting *flag, const char *word, size_t size)
{
    if (size == 2 && word[0] == '-')
        return flag->letter && word[1] == flag->letter;
    return size > 2 && strlen(flag->name) == size - 2 && strncmp(word, "--", 2) == 0 && strncmp(word + 2, flag->name, size - 2) == 0;
}

static void complete_value(struct completed *c, const struct setting *flag)
{
    if (!c->flag || !flags_needs_value(flag) || !is_called(flag, c->flag, c->flag_size))
        return;
    c->setting = flag->name;
    c->is_file = strncmp(flag->placeholder, "FILE", 4) == 0 || strcmp(flag->placeholder, "DIRECTORY") == 0;
    if (flag->choices || strchr(flag->placeholder, '|'))
        offer_choices(c, flag->choices ? flag->choices : flag->placeholder);
}

static void offer_flags(struct completed *c, const struct setting *const *flags, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        char word[64];
        int size = snprintf(word, sizeof word, "--%s", flags[i]->name);
        offer(c, word, (size_t)size, flags[i]->help);
    }
}

/* Reads from the typed words where the server and the locks are. Ignores mistakes, since the command line is not finished. */
static void read_settings(leasehold_options *o, char *const *words, int count)
{
    (void)leasehold_options_load_environment(o);
    (void)leasehold_options_set(o, "exec-plugins", "yes");
    for (int i = 0; i < count; i++) {
        char name[64];
        const char *word = strcmp(words[i], "-n") == 0 ? "--namespace" : words[i], *equals = strchrnul(word, '=');
        if (strncmp(word, "--", 2) != 0)
            continue;
        snprintf(name, sizeof name, "%.*s", (int)(equals - word - 2), word + 2);
        const char *value = *equals ? equals + 1 : i + 1 < count ? words[i + 1] : "", *home = getenv("HOME");
        char path[4096];
        if (strncmp(value, "~/", 2) == 0 && home) { /* the shells do not expand ~ during completion */
            snprintf(path, sizeof path, "%s%s", home, value + 1);
            value = path;
        }
        (void)leasehold_options_set(o, name, value);
    }
}

/* Ends this process and a hanging credential plugin with SIGTERM after a time limit. list_locks() has no limit of its own for the
 * plugin. */
static void end_in_time(void)
{
    timer_t timer;
    struct sigevent event = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGTERM };
    struct itimerspec limit = { .it_value.tv_sec = PLUGIN_WAIT_S };
    if (timer_create(CLOCK_MONOTONIC, &event, &timer) == 0)
        (void)timer_settime(timer, 0, &limit, NULL);
}

/* Offers the groups that have a lock. */
static void offer_groups(const struct completed *c, const struct arguments *a, struct patience *p)
{
    struct list_row *rows = NULL;
    size_t count = 0;
    if (list_locks(NULL, a, false, p, &rows, &count) == EXIT_OK)
        for (size_t i = 0; i < count; i++)
            offer(c, rows[i].group, strlen(rows[i].group), NULL);
    list_free(rows, count);
}

static void offer_namespaces(const struct completed *c, const struct arguments *a, struct patience *p)
{
    struct api *api = NULL;
    struct api_answer answer;
    char message[MESSAGE_MAX];
    if (api_open(a, p, &api, message) < 0)
        return;
    api_request(api, "GET", "/api/v1/namespaces", NULL, NULL, patience_left_ns(p) + 1, &answer);
    json_t *list = answer.status == 200 ? json_loadb(answer.body, answer.size, 0, NULL) : NULL, *item;
    size_t i;
    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        const char *name = object_name(item);
        if (name)
            offer(c, name, strlen(name), NULL);
    }
    json_decref(list);
    api_answer_clear(&answer);
    api_close(api);
}

static void offer_name(void *context, const char *name)
{
    offer(context, name, strlen(name), NULL);
}

/* Offers names that the server or the kubeconfig has: groups, or values of c->setting. `words` are those before the word. */
static void offer_names(struct completed *c, char *const *words, int count)
{
    static const struct command completion = { .name = "completion" };
    struct arguments a = { .command = &completion, .options = leasehold_options_new() };
    struct patience p = { .timeout_ns = NAMES_WAIT_S * INT64_C(1000000000), .until_ns = INT64_MAX }; /* see end_in_time() */
    const char *list = NULL;
    if (!a.options)
        return;
    end_in_time();
    read_settings(a.options, words, count);
    for (size_t i = 0; c->setting && i < sizeof in_kubeconfig / sizeof *in_kubeconfig; i++)
        if (strcmp(c->setting, in_kubeconfig[i].setting) == 0)
            list = in_kubeconfig[i].list;
    const struct kube_options options = connection_options(a.options);
    if (list)
        kube_config_names(&options, list, offer_name, c);
    else if (!c->setting)
        offer_groups(c, &a, &p);
    else if (strcmp(c->setting, "namespace") == 0)
        offer_namespaces(c, &a, &p);
    leasehold_options_unref(a.options);
}

/* Completes words[last]. `words` begins after the command's name. Returns the directive. */
static int complete_argument(const struct command *commands, const struct command *command, char *const *words, int last)
{
    struct completed c = { .begins = words[last] };
    for (int i = 0; i < last; i++)
        if (strcmp(words[i], "--") == 0)
            return OFFER_FILES_TOO; /* the word belongs to CMD */
    const char *equals = strchr(c.begins, '=');
    if (c.begins[0] == '-' && equals) { /* the shells expect only the part after the = */
        c.flag = c.begins;
        c.flag_size = (size_t)(equals - c.begins);
        c.begins = equals + 1;
    } else if (last > 0 && words[last - 1][0] == '-') {
        c.flag = words[last - 1];
        c.flag_size = strlen(c.flag);
    }
    if (strstr(command->usage, "COMMAND"))
        offer_commands(&c, commands);
    else if (strcmp(command->name, "completion") == 0)
        offer_choices(&c, completion_shells);

    const struct setting *flags[OPTIONS_MAX];
    size_t flags_count = flags_list(command, flags);
    for (size_t i = 0; i < flags_count; i++)
        complete_value(&c, flags[i]);
    if (!c.setting && c.begins[0] == '-')
        offer_flags(&c, flags, flags_count);
    else if (c.setting || strstr(command->usage, "GROUP"))
        offer_names(&c, words, last);
    return c.is_file || strcmp(command->usage, "install FILE") == 0 ? OFFER_FILES_TOO : OFFER_NO_FILES;
}

int completion_words(const struct command *commands, int argc, char **argv)
{
    int directive = OFFER_NO_FILES;
    const struct command *command = commands;
    while (argc > 2 && command->name && strcmp(command->name, argv[1]) != 0)
        command++;
    if (argc <= 2)
        offer_commands(&(struct completed){ .begins = argc == 2 ? argv[1] : "" }, commands);
    else if (command->name)
        directive = complete_argument(commands, command, argv + 2, argc - 3);
    printf(":%d\n", directive);
    return EXIT_OK;
}
