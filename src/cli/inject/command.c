#include "cli/inject/command.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/time.h"
#include "base/utf8.h"
#include "cli/options/flags_rules.h"
#include "cli/output/log.h"
#include "cli/output/text.h"
#include "cli/run/config.h"
#include "inject/inject.h"
#include "inject/preflight.h"
#include "inject/stream.h"
#include "inject/tree.h"
#include "settings/locks.h"

enum { FLAG_IMAGE = FLAGS, FLAG_WORKLOAD, FLAG_CONTAINER, FLAG_REPLICAS, FLAG_NO_SIDECAR, FLAG_SHARED, FLAG_RESOURCES, INJECT_FLAGS };
_Static_assert((int)INJECT_FLAGS <= (int)FLAGS_MAX, "struct arguments has room for all values");
enum { REPLICAS_MAX = 10000 };

#define NEEDS_IMAGE "needs --image with the name of Leasehold's image in your registry"
#define PREFLIGHT_HEAD                                                                                                                     \
    "# Only for `kubectl create`: as a post-renderer or in Git, this would replace your application.\n"                                    \
    "# To remove it, in its namespace: kubectl delete pod,role,rolebinding,serviceaccount -l " PREFLIGHT_LABEL "\n"

struct setting inject_flags[INJECT_FLAGS + 1] = {
    [FLAG_IMAGE] = { "image", 0, "IMAGE",
                     .help = "image from which the Pods copy the static binary of Leasehold; required, except with a published binary [the "
                             "image of Leasehold that a wrapped workload already has, else the image of the release]" },
    [FLAG_WORKLOAD] = { "workload", 0, "NAME", .help = "Deployment or StatefulSet to wrap [the only one]", .traits = SETTING_NAMES_TARGET },
    [FLAG_CONTAINER] = { "container", 0, "NAME", .help = "container to wrap [the only one]", .traits = SETTING_NAMES_TARGET },
    [FLAG_REPLICAS] = { "replicas", 0, "N",
                        .help = "run N Pods with rolling updates; only for a workload that is new or wrapped already [keep the replicas, "
                                "and use Recreate]" },
    [FLAG_NO_SIDECAR] = { "no-sidecar", 0, NULL,
                          .help = "omit the releaser, which releases the lease after a crash; for Kubernetes before 1.29" },
    [FLAG_SHARED] = { "shared-volumes", 0, NULL, .help = "declare that all Pods can mount the volumes at the same time" },
    [FLAG_RESOURCES] = { "helper-resources", 0, "LIST", .help = "requests and limits of the added containers, like cpu=50m,memory=32Mi",
                         .traits = SETTING_IS_NEWER },
};

static const char *command_name; /* "inject" or "preflight" */

/* Ends the program if there is no memory, so that no incomplete manifest is printed. */
static void *allocate(size_t size)
{
    void *memory = malloc(size);
    if (!memory) {
        cli_log(command_name, "out of memory");
        _exit(EXIT_FAILED);
    }
    return memory;
}

/* ---- the request ---- */

/* `value` is NULL if the option was not given. Returns false after printing an error. */
static bool pass_on(json_t *options, const char *name, const char *value, bool is_switch)
{
    char key[64];
    if (!value)
        return true;
    const char *objection = flags_objection_for_pod(name);
    if (objection) {
        cli_log(command_name, "--%s cannot be used with inject: %s", name, objection);
        return false;
    }
    snprintf(key, sizeof key, "--%s", name);
    json_object_set_new(options, key, is_switch ? json_boolean(setting_truth(value) != 0) : json_string(value));
    return true;
}

static bool read_run_options(const struct arguments *a, json_t *options)
{
    for (size_t i = 0; i < SETTINGS; i++)
        if (!pass_on(options, settings_table[i].name, a->given->values[i].text, false))
            return false;
    for (size_t i = 0; i < FLAGS; i++)
        if (!pass_on(options, run_flags[i].name, a->switched_off[i] ? "no" : a->values[i], !run_flags[i].placeholder))
            return false;
    if (tree_get(options, "--outlive") && options_number(a->given, SETTING_OUTLIVE) == 0)
        json_object_set_new(options, "--outlive", json_false());
    if (a->verbose)
        json_object_set_new(options, a->verbose > 1 ? "-vv" : "-v", json_true());
    return pass_on(options, "output", a->json ? "json" : NULL, false) && pass_on(options, "config", a->config, false);
}

/* Returns an exit code. */
static int read_request(const struct arguments *a, struct inject_request *r)
{
    r->is_preflight = strcmp(command_name, "preflight") == 0;
    r->image = a->values[FLAG_IMAGE];
    r->workload = a->values[FLAG_WORKLOAD];
    r->container = a->values[FLAG_CONTAINER];
    r->resources = a->values[FLAG_RESOURCES];
    r->no_sidecar = a->values[FLAG_NO_SIDECAR] != NULL;
    r->shared_volumes = a->values[FLAG_SHARED] != NULL;
    for (int i = 0; i < a->rest_count; i++)
        json_array_append_new(r->command, json_string(a->rest[i]));

    for (int i = 0; i < a->words_count; i++)
        if (a->words[i] != a->operands[0] && !utf8_is_valid(a->words[i]))
            return flags_refuse(a, "options and CMD must be UTF-8");
    if (r->image && (!r->image[0] || strpbrk(r->image, " \t\n")))
        return flags_refuse(a, NEEDS_IMAGE);
    if (a->operands_count == 0 && isatty(STDIN_FILENO))
        return flags_refuse(a, "needs one FILE, or manifests on stdin");
    return flags_number(a, FLAG_REPLICAS, REPLICAS_MAX, &r->replicas) && read_run_options(a, r->options) ? EXIT_OK : EXIT_USAGE;
}

/* ---- what `run` needs ---- */

static void need_lock(struct inject_needs *needs, const struct run_config *c, const char *group)
{
    struct lock_address lock;
    if (locks_find(c->options, LOCK_NAMED, "", group, &lock) && !tree_find(needs->locks, "", lock.name))
        json_array_append_new(needs->locks, json_string(lock.name));
}

static bool matters_to_release(const struct command *release, size_t id)
{
    const struct setting *s = &settings_table[id];
    return flags_has_setting(release, s) && !(s->traits & SETTING_IS_RARE);
}

static void derive_needs(const struct run_config *c, const struct arguments *a, const struct command *release, struct inject_needs *needs)
{
    if (c->base_group)
        need_lock(needs, c, c->base_group);
    for (size_t i = 0; i < c->group_count; i++) {
        json_array_append_new(needs->groups, json_string(c->groups[i]));
        need_lock(needs, c, c->groups[i]);
    }
    needs->locks_are_configmaps = options_dialect(c->options)->shared;
    needs->reads_pods = (c->has_slots || c->one_of) && options_value(c->options, SETTING_SELECTOR)[0];
    needs->writes_events = options_number(c->options, SETTING_KUBERNETES_EVENTS) != 0;
    needs->healthy_s = (c->rollout.healthy_after_ns + NS_PER_S - 1) / NS_PER_S;
    needs->stop_s = c->supervisor.drain_timeout_ns / NS_PER_S + c->options->traits.cleanup_ns / NS_PER_S;

    for (size_t i = 0; i < SETTINGS; i++)
        if (a->given->values[i].text && matters_to_release(release, i))
            json_array_append_new(needs->release_options, json_sprintf("--%s=%s", settings_table[i].name, a->given->values[i].text));
    if (c->json)
        json_array_append_new(needs->release_options, json_string("--output=json"));
}

static void print_rule(void *context, bool is_error, const char *message)
{
    (void)context;
    (void)is_error;
    cli_log(command_name, "%s", message);
}

static bool read_config(const struct arguments *a, const struct command *release, struct inject_needs *needs)
{
    struct run_config config;
    char message[FLAGS_MESSAGE_MAX];
    bool is_valid = run_config_read(a, &config, message) == 0;
    if (is_valid)
        derive_needs(&config, a, release, needs);
    else
        cli_log(command_name, "%s", message);
    run_config_free(&config);
    return is_valid;
}

/* Reads the words as `run` will in the Pod. Returns false after printing an error. */
static bool read_run(json_t *words, bool names_lock, const struct command *run, const struct command *release, struct inject_needs *needs)
{
    struct command in_pod = *run;
    struct arguments a;
    int code;
    json_t *copy = json_deep_copy(words); /* flags_parse() overwrites secrets */
    size_t count = json_array_size(copy);
    char **argv = allocate((count + 1) * sizeof *argv);
    for (size_t i = 0; i < count; i++)
        argv[i] = (char *)(uintptr_t)tree_text(json_array_get(copy, i), "");
    argv[count] = NULL;

    in_pod.traits |= COMMAND_IS_FOR_POD;
    bool is_valid = flags_parse(&in_pod, run_flags, true, (int)count, argv, &a, &code);
    if (is_valid) {
        if (names_lock)
            flags_rules_name_lock(&a, command_name);
        a.values[FLAG_REVISION] = "any"; /* the kubelet replaces the variable */
        is_valid = flags_rules_apply(&a, print_rule, NULL) && read_config(&a, release, needs);
        flags_free(&a);
    }
    free(argv);
    json_decref(copy);
    return is_valid;
}

/* ---- messages ---- */

static void print_notes(const struct inject *j)
{
    if (j->uses_default_image)
        cli_log(command_name, "using the image %s; give --image for another one", j->request->default_image);
    TREE_EACH (warning, j->warnings)
        cli_log(command_name, "warning: %s", tree_text(warning, ""));
    TREE_EACH (step, j->steps) {
        bool introduces_commands = step_at == json_array_size(j->steps) - 1 && json_array_size(j->commands) > 0;
        if (!j->request->is_preflight || introduces_commands) /* the other steps follow the conversion */
            cli_log(command_name, "next step: %s", tree_text(step, ""));
    }
    TREE_EACH (command, j->commands)
        fprintf(stderr, "  %s\n", tree_text(command, ""));
}

/* Quotes the word for a shell. It can come from the input, so it must not control the terminal. */
static void print_word(const char *before, const char *word)
{
    bool is_plain = word[0] && !word[strspn(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.,:/=@")];
    const char *quote = is_plain ? "" : "'";
    fprintf(stderr, "%s%s", before, quote);
    for (const unsigned char *at = (const unsigned char *)word; *at; at++) {
        if (*at == '\'')
            fputs("'\\''", stderr);
        else
            fputc(iscntrl(*at) && !strchr("\t\n", *at) ? '?' : *at, stderr);
    }
    fputs(quote, stderr);
}

static void print_next_try(const struct inject *j, const struct arguments *a)
{
    char name[64];
    const char *option;
    json_t *value;
    int options_end = a->rest ? a->words_count - a->rest_count - 1 : a->words_count;

    fprintf(stderr, "  %s", program_name);
    for (int i = 0; i < options_end; i++) {
        snprintf(name, sizeof name, "%.*s", (int)strcspn(a->words[i], "="), a->words[i]);
        if (!json_object_get(j->changes, name))
            print_word(" ", a->words[i]);
        else if (!strchr(a->words[i], '='))
            i++; /* its value */
    }
    json_object_foreach(j->changes, option, value) if (!json_is_null(value))
    {
        print_word(" ", option);
        print_word("=", tree_text(value, ""));
    }
    for (int i = 0; i < a->rest_count; i++)
        print_word(i == 0 ? " -- " : " ", a->rest[i]);
    fputs(j->lookup ? " WORDS\n" : "\n", stderr);
}

static void print_refusals(const struct inject *j, const struct arguments *a)
{
    TREE_EACH (refusal, j->refusals)
        cli_log(command_name, "%s", tree_text(refusal, ""));
    bool can_try_again = j->run || json_object_size(j->changes) > 0;
    if (json_array_size(j->refusals) == 0 || !can_try_again)
        return;

    cli_log(command_name, "next step: %s",
            j->lookup ? "pull the image, and paste the output of the first command in place of WORDS:" : "after these changes, try:");
    TREE_EACH (word, j->lookup)
        print_word(word_at == 0 ? "  " : " ", tree_text(word, ""));
    fputs(j->lookup ? "\n" : "", stderr);
    print_next_try(j, a);
}

/* ---- input and output ---- */

/* Reads up to one byte more than the limit. Returns false after printing an error. */
static bool read_input(const char *path, char *ret, size_t *ret_size)
{
    bool is_stdin = !path || strcmp(path, "-") == 0;
    FILE *file = is_stdin ? stdin : fopen(path, "re");
    *ret_size = file ? fread(ret, 1, STREAM_BYTES_MAX + 1, file) : 0;
    bool is_read = file && !ferror(file);
    if (!is_read)
        cli_log(command_name, "cannot read %s (%m): name a file with manifests", is_stdin ? "stdin" : path);
    if (file && !is_stdin)
        fclose(file);
    return is_read;
}

static bool has_image(const struct inject_request *request, const struct inject *j)
{
    return request->image || request->default_image[0] || (j->was_wrapped && !j->uses_default_image);
}

static int filter(const struct arguments *a, const struct inject_request *request, const struct command *run, const struct command *release)
{
    struct inject_needs needs = { .groups = json_array(), .locks = json_array(), .release_options = json_array() };
    struct inject j = { .run = NULL };
    char *input = allocate(STREAM_BYTES_MAX + 1);
    size_t size;
    int code = EXIT_FAILED;

    if (read_input(a->operands[0], input, &size) && inject_plan(request, input, size, &j)) {
        bool is_valid = read_run(j.run, a->has_misread_lock, run, release, &needs);
        bool has_other_reason = json_array_size(j.refusals) > j.bad_probes;
        if (!has_other_reason && (!is_valid || j.bad_probes > 0))
            code = EXIT_USAGE;
        char *output = inject_render(&j, &needs);
        if (output && is_valid && has_image(request, &j)) {
            print_notes(&j);
            fputs(request->is_preflight ? PREFLIGHT_HEAD : "", stdout);
            fputs(output, stdout);
            code = EXIT_OK;
        }
        free(output);
    }
    print_refusals(&j, a);
    if (!has_image(request, &j))
        code = flags_refuse(a, NEEDS_IMAGE);

    inject_free(&j);
    free(input);
    json_decref(needs.groups);
    json_decref(needs.locks);
    json_decref(needs.release_options);
    return code;
}

int cli_inject(struct arguments *a, const struct command *run, const struct command *release, const char *default_image)
{
    command_name = a->command->name;
    json_set_alloc_funcs(allocate, free);
    struct inject_request request = { .default_image = default_image, .options = json_object(), .command = json_array() };
    int code = read_request(a, &request);
    if (code == EXIT_OK)
        code = filter(a, &request, run, release);
    json_decref(request.options);
    json_decref(request.command);
    return code;
}
