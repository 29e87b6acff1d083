/* Passes the container's preStop hook to `run`. The kubelet runs it only when the Pod ends, but in a rollout the worker has handed over
 * before that. The container keeps its hook, so each pass derives the variable anew. */
#include <string.h>

#include "base/ascii.h"
#include "base/program.h"
#include "base/words.h"
#include "inject/internal.h"

#define HOOK_VARIABLE "LEASEHOLD_PRE_STOP"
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

bool inject_has_pre_stop(json_t *container)
{
    return has_effect(tree_get(container, "lifecycle.preStop"));
}

void inject_pass_pre_stop(struct inject *j)
{
    json_t *hook = tree_get(j->container, "lifecycle.preStop"), *env = tree_get(j->container, "env");
    bool was_passed = j->was_wrapped && tree_find(env, "name", HOOK_VARIABLE);
    json_t *text = has_effect(hook) ? inject_hook_text(j, hook) : NULL;
    if (!text || !was_passed) /* a new one must follow the variable to which it refers */
        tree_remove(env, HOOK_VARIABLE);
    if (!text && has_effect(hook))
        inject_warn(j, INJECT_LOSS,
                    "handovers and outages skip the preStop hook, since it is too long or names a port that its container lacks");
    if (!text)
        return;

    json_object_del(tree_put(j->container, "env", json_pack("{ss so}", "name", HOOK_VARIABLE, "value", text)), "valueFrom");
    if (!was_passed)
        inject_warn(j, INJECT_RISK,
                    "the preStop hook also runs in each handover and API outage, and when a standby ends: let it not wait for the worker");
}
