/* The command line of `run`. The options of the request override those of an earlier pass, and these override what the manifest implies. */
#include <string.h>

#include "inject/internal.h"

/* ---- what the input and the request have ---- */

static void read_option(struct inject *j, const char *word)
{
    size_t size = strcspn(word, "=");
    json_t *name = json_stringn(word, size);
    json_object_set_new(j->options, json_string_value(name), word[size] ? json_string(word + size + 1) : json_true());
    json_decref(name);
}

/* Reads PROGRAM run [GROUP] OPTION... -- CMD... */
static void read_wrapped(struct inject *j, json_t *words)
{
    enum { GROUP_AT = 2 };
    size_t at = GROUP_AT;
    for (; at < json_array_size(words) && !tree_is(json_array_get(words, at), "", "--"); at++) {
        const char *word = tree_text(json_array_get(words, at), "");
        if (word[0] == '-')
            read_option(j, word);
        else if (at == GROUP_AT)
            json_string_set(j->group, word);
        else
            inject_refuse(j, "the command of %s has the word '%s' among its options: write each as --name=value", j->name, word);
    }
    while (++at < json_array_size(words))
        json_array_append(j->command, json_array_get(words, at));
}

static bool is_changed(const struct inject *j, const char *option)
{
    json_t *wanted = tree_get(j->request->options, option);
    return wanted && !json_equal(wanted, tree_get(j->options, option));
}

static void check_changes(struct inject *j)
{
    static const char *const of_lock[] = { "--lock", "--lock-name", "--one-of" };
    static const char remedy[] = "inject the original manifest, at first without --replicas";
    for (size_t i = 0; i < sizeof of_lock / sizeof *of_lock; i++)
        if (is_changed(j, of_lock[i]))
            inject_refuse(j, "with another %s, old and new Pods could hold different locks and work at once: %s", of_lock[i], remedy);
    bool both_have_label = !tree_is(j->options, "--label-pod", "") && !tree_is(j->request->options, "--label-pod", "");
    if (both_have_label && is_changed(j, "--label-pod"))
        inject_refuse(j, "with another --label-pod, a Service could still select the old label: %s", remedy);
}

static bool runs_leasehold(json_t *command)
{
    const char *program = tree_text(json_array_get(command, 0), ""), *slash = strrchr(program, '/');
    bool waits_for_turn = tree_is(json_array_get(command, 1), "", "wait-turn");
    return strcmp(slash ? slash + 1 : program, "leasehold") == 0 && !waits_for_turn;
}

/* A Go template that prints a word for a shell. It doubles each $, since the kubelet expands $(NAME) and $$ in a command. */
#define QUOTE                                                                                                                              \
    "{{define \"q\"}}{{printf \"\\x27%s\\x27\" (join (split (join (split . \"$\") \"$$\") \"\\x27\") \"\\x27\\\\\\x27\\x27\")}}{{end}}"
#define QUOTED(list) "{{range .Config." list "}} {{template \"q\" .}}{{end}}"

bool inject_knows_stop_signal(const struct inject *j)
{
    json_t *variable = tree_find(tree_get(j->container, "env"), "name", "LEASEHOLD_STOP_SIGNAL");
    return tree_get(j->options, "--stop-signal") || tree_get(j->container, "lifecycle.stopSignal") || tree_text(variable, "value")[0];
}

static void ask_for_command(struct inject *j)
{
    static const char stop[] = "--stop-signal={{with .Config.StopSignal}}{{if eq . \"SIGKILL\" \"KILL\" \"9\"}}TERM"
                               "{{else}}{{template \"q\" .}}{{end}}{{else}}TERM{{end}} ";
    bool has_args = json_array_size(tree_get(j->container, "args")) > 0;
    bool knows_signal = inject_knows_stop_signal(j);
    json_t *format = json_sprintf("%s%s--%s%s", QUOTE, knows_signal ? "" : stop, QUOTED("Entrypoint"), has_args ? "" : QUOTED("Cmd"));
    j->lookup = json_pack("[sssso ss]", "docker", "image", "inspect", "-f", format, "--", tree_text(j->container, "image"));
    inject_refuse(j, "container %s has no command, and only its image knows the ENTRYPOINT: give `-- CMD`%s",
                  tree_text(j->container, "name"),
                  has_args ? ", which the container's args follow; if the image has no ENTRYPOINT, rename args to command" : "");
}

void inject_read_command(struct inject *j)
{
    json_t *words = tree_get(j->container, "command");
    const char *name = tree_text(j->container, "name");

    j->group = json_string(j->name);
    if (j->was_wrapped) {
        read_wrapped(j, words);
        check_changes(j);
    } else {
        json_array_extend(j->command, words);
    }
    if (runs_leasehold(j->command))
        inject_refuse(j, "container %s runs leasehold already: keep it as it is, or give it the application's own command", name);
    json_t *label = tree_get(tree_get(j->request->options, "--label-pod") ? j->request->options : j->options, "--label-pod");
    if (label && tree_is(label, "", ""))
        inject_check_no_label(j);
    json_object_update(j->options, j->request->options);

    if (json_array_size(j->request->command) > 0) {
        json_array_clear(j->command);
        json_array_extend(j->command, j->request->command);
    }
    if (json_array_size(j->command) == 0)
        ask_for_command(j);
}

/* ---- the result ---- */

/* The worker is stopped as the kubelet did it. `run` itself must get TERM. */
static void take_stop(struct inject *j)
{
    json_int_t grace_s = tree_number(j->pod, "terminationGracePeriodSeconds", DEFAULT_GRACE_S);
    const char *stop_signal = tree_text(j->container, "lifecycle.stopSignal");
    if (!tree_get(j->options, "--drain-timeout"))
        tree_set(j->options, "--drain-timeout", json_sprintf("%llds", grace_s ? grace_s : 1));

    if (j->was_wrapped || !stop_signal[0])
        return;
    if (!tree_get(j->options, "--stop-signal"))
        tree_set(j->options, "--stop-signal", json_string(stop_signal));
    tree_set(j->container, "lifecycle.stopSignal", json_string("SIGTERM"));
}

void inject_complete_command(struct inject *j)
{
    const char *name;
    json_t *value;
    inject_find_port(j);
    take_stop(j);
    inject_plan_readiness(j);
    tree_set(j->options, "--local-lock", json_string(LOCK_FOLDER "/lock"));
    tree_set(j->options, "--revision", json_string("$(" REVISION_VARIABLE ")"));
    inject_complete_outlive(j);
    if (json_array_size(j->command) == 0) /* refused, but the caller must be able to check the rest */
        json_array_append_new(j->command, json_string("CMD"));

    j->run = json_pack("[s]", "run");
    if (!tree_get(j->options, "--one-of"))
        json_array_append(j->run, j->group);
    json_object_foreach (j->options, name, value)
        if (!json_is_false(value))
            json_array_append_new(j->run, json_is_true(value) ? json_string(name) : json_sprintf("%s=%s", name, tree_text(value, "")));
    json_array_append_new(j->run, json_string("--"));
    json_array_extend(j->run, j->command);
}

void inject_move_to_variable(struct inject *j, const char *option, const char *variable, const char *value)
{
    json_t *command = tree_get(j->container, "command");
    size_t at = 0;
    while (strncmp(tree_text(json_array_get(command, at), ""), option, strlen(option)) != 0)
        at++;
    json_array_remove(command, at);

    json_t *item = tree_put(j->container, "env", json_pack("{ss ss}", "name", variable, "value", value));
    json_object_del(item, "valueFrom");
}
