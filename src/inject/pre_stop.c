/* Passes the container's preStop hook to `run`, which runs it whenever the worker stops. The kubelet keeps what does no harm without a
 * worker: a sleep, or a request. For a command it gets a stand-in (supervisor/stand_in.h). That ends with the command, so each pass
 * derives the variable anew. */
#include <string.h>

#include "base/ascii.h"
#include "base/program.h"
#include "base/words.h"
#include "inject/internal.h"

#define HOOK_VARIABLE "LEASEHOLD_PRE_STOP"
#define HOOK_COMMAND "__pre-stop"
#define BLANKS " \t\n"

/* True if the first `size` bytes of `path` name this program, in any folder. */
static bool names_program(const char *path, size_t size, const char *program)
{
    const char *slash = memrchr(path, '/', size), *name = slash ? slash + 1 : path;
    return (size_t)(path + size - name) == strlen(program) && words_begin_with(name, program);
}

/* The duration may be a variable, such as ${DELAY:-5}, but not the output of a command. */
static bool script_only_sleeps(const char *script)
{
    const char *at = script + strspn(script, BLANKS);
    if (words_begin_with(at, "exec "))
        at += strlen("exec ");
    size_t size = strcspn(at, BLANKS);
    if (!names_program(at, size, "sleep") || strspn(at, ASCII_ALPHANUMERIC "/") != size)
        return false;

    at += size + strspn(at + size, ASCII_ALPHANUMERIC " \t.\"'${}_:-");
    return at[strspn(at, BLANKS ";")] == '\0';
}

static const char *word_at(json_t *words, size_t at)
{
    return tree_text(json_array_get(words, at), "");
}

static bool is_program_at(json_t *words, size_t at, const char *program)
{
    return names_program(word_at(words, at), strlen(word_at(words, at)), program);
}

/* Such a hook waits until the Service has dropped a deleted Pod. In a handover, it would only prolong the rollout. */
static bool only_sleeps(json_t *words)
{
    size_t first = is_program_at(words, 0, "busybox") || is_program_at(words, 0, "env");
    size_t count = json_array_size(words);
    if (is_program_at(words, first, "sleep"))
        return true;

    bool has_script = word_at(words, count - 2)[0] == '-' && strchr(word_at(words, count - 2), 'c');
    return program_is_shell(word_at(words, first)) && has_script && script_only_sleeps(word_at(words, count - 1));
}

/* The kubelet rejects tcpSocket in a hook, and the action `sleep` only sleeps. */
static bool has_effect(json_t *hook)
{
    json_t *words = tree_get(hook, "exec.command");
    return tree_get(hook, "httpGet") || (json_array_size(words) > 0 && !only_sleeps(words));
}

/* ---- the stand-in ---- */

static const char *const stand_in[] = { PROGRAM, HOOK_COMMAND, "--" };
enum { STAND_IN_WORDS = sizeof stand_in / sizeof *stand_in };

static void remove_stand_in(json_t *hook)
{
    json_t *words = tree_get(hook, "exec.command");
    for (size_t i = 0; i < STAND_IN_WORDS; i++)
        if (strcmp(word_at(words, i), stand_in[i]) != 0)
            return;
    for (size_t i = 0; i < STAND_IN_WORDS; i++)
        json_array_remove(words, 0);
}

/* A script that tests this variable is meant for the end of each Pod, even of a standby. */
static void add_stand_in(json_t *hook, const char *text)
{
    json_t *words = tree_get(hook, "exec.command");
    if (!words || strstr(text, "LEASEHOLD_FENCING_TOKEN"))
        return;
    for (size_t i = 0; i < STAND_IN_WORDS; i++)
        json_array_insert_new(words, i, json_string(stand_in[i]));
}

/* ---- the whole ---- */

bool inject_has_pre_stop(json_t *container)
{
    json_t *hook = json_deep_copy(tree_get(container, "lifecycle.preStop"));
    remove_stand_in(hook);
    bool has_one = has_effect(hook);
    json_decref(hook);
    return has_one;
}

void inject_pass_pre_stop(struct inject *j)
{
    json_t *hook = tree_get(j->container, "lifecycle.preStop"), *env = tree_get(j->container, "env");
    remove_stand_in(hook);

    bool was_passed = j->was_wrapped && tree_find(env, "name", HOOK_VARIABLE);
    json_t *text = has_effect(hook) ? inject_hook_text(j, hook) : NULL;
    if (!text || !was_passed) /* a new one must follow the variable to which it refers */
        tree_remove(env, HOOK_VARIABLE);
    if (!text && has_effect(hook))
        inject_warn(j, INJECT_LOSS,
                    "handovers and outages skip the preStop hook, since it is too long or names a port that its container lacks: move its "
                    "command to a script, or write the port's number");
    if (!text)
        return;

    add_stand_in(hook, tree_text(text, ""));
    json_object_del(tree_put(j->container, "env", json_pack("{ss so}", "name", HOOK_VARIABLE, "value", text)), "valueFrom");
}
