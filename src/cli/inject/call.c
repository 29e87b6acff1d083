#include "cli/inject/call.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/utf8.h"
#include "cli/output/log.h"
#include "inject/stream.h"
#include "inject/tree.h"

enum { REPLICAS_MAX = 10000 };

static const char *command_name; /* "inject" or "preflight" */

void *call_allocate(size_t size)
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

bool call_chooses_cluster(size_t setting)
{
    return setting == SETTING_KUBECONFIG || setting == SETTING_CONTEXT || setting == SETTING_NAMESPACE;
}

static bool read_settings(const struct arguments *a, json_t *options)
{
    for (size_t i = 0; i < SETTINGS; i++) {
        const struct setting *s = &settings_table[i];
        const char *value = a->given->values[i].text;
        if (a->values[FLAG_LIVE] && call_chooses_cluster(i))
            continue;
        if (a->values[FLAG_LIVE] && value && flags_is_for_server(s)) {
            cli_log(command_name,
                    "--%s cannot be used with --live, since it would go into the manifest: choose the cluster with --kubeconfig, --context "
                    "and -n",
                    s->name);
            return false;
        }
        if (!pass_on(options, s->name, value, false))
            return false;
    }
    return true;
}

static bool read_run_options(const struct arguments *a, json_t *options)
{
    if (!read_settings(a, options))
        return false;
    for (size_t i = 0; i < FLAGS; i++) {
        if (run_flags[i].traits & SETTING_IS_IGNORED)
            continue;
        if (!pass_on(options, run_flags[i].name, a->switched_off[i] ? "no" : a->values[i], !run_flags[i].placeholder))
            return false;
    }
    if (tree_get(options, "--outlive") && options_number(a->given, SETTING_OUTLIVE) == 0)
        json_object_set_new(options, "--outlive", json_false());
    bool shows_findings = a->values[FLAG_LIVE] && strcmp(command_name, "preflight") == 0;
    if (a->verbose && !shows_findings)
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
    r->accept = a->values[FLAG_ACCEPT];
    if (a->values[FLAG_RECREATE])
        r->recreate = INJECT_RECREATE_YES;
    else if (a->switched_off[FLAG_RECREATE])
        r->recreate = INJECT_RECREATE_NO;
    r->no_sidecar = a->values[FLAG_NO_SIDECAR] != NULL;
    r->shared_volumes = a->values[FLAG_SHARED] != NULL;
    for (int i = 0; i < a->rest_count; i++)
        json_array_append_new(r->command, json_string(a->rest[i]));

    for (int i = 0; i < a->words_count; i++)
        if (a->words[i] != a->operands[0] && !utf8_is_valid(a->words[i]))
            return flags_refuse(a, "options and CMD must be UTF-8");
    if (r->image && (!r->image[0] || strpbrk(r->image, " \t\n")))
        return flags_refuse(a, CALL_NEEDS_IMAGE);
    if (a->operands_count == 0 && isatty(STDIN_FILENO))
        return flags_refuse(a, "needs one FILE, or manifests on stdin");
    return flags_number(a, FLAG_REPLICAS, REPLICAS_MAX, &r->replicas) && read_run_options(a, r->options) ? EXIT_OK : EXIT_USAGE;
}

/* ---- the input ---- */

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

int call_read(struct call *call)
{
    const struct arguments *a = call->arguments;
    command_name = a->command->name;
    json_set_alloc_funcs(call_allocate, free);
    call->request = (struct inject_request){ .default_image = call->default_image, .options = json_object(), .command = json_array() };
    call->input = call_allocate(STREAM_BYTES_MAX + 1);

    int code = read_request(a, &call->request);
    if (code == EXIT_OK && !read_input(a->operands[0], call->input, &call->input_size))
        return call->request.image || call->default_image[0] ? EXIT_FAILED : flags_refuse(a, CALL_NEEDS_IMAGE);
    return code;
}

void call_free(struct call *call)
{
    json_decref(call->request.options);
    json_decref(call->request.command);
    free(call->input);
}
