/* Turns the probes of the container into options and variables of `run`. */
#include <fnmatch.h>
#include <string.h>

#include "base/append.h"
#include "inject/internal.h"

#define POD_ADDRESS "$(" ADDRESS_VARIABLE ")"
#define NOT_PLAIN "\"'\\.*+?(){|$" /* ends a word of JSON or of a shell, or is special in a regular expression */

enum { PROBE_BYTES_MAX = 32768 }; /* Linux allows 128 KiB for one argument */

static const struct {
    const char *field, *option, *variable;
} kinds[] = { { "startupProbe", "--startup-probe", "LEASEHOLD_STARTUP_PROBE" },
              { "livenessProbe", "--liveness-probe", "LEASEHOLD_LIVENESS_PROBE" },
              { "readinessProbe", "--readiness-probe", "LEASEHOLD_READINESS_PROBE" } };

struct buffer {
    char text[PROBE_BYTES_MAX];
    size_t size;
    bool is_full;
};

static void append(struct buffer *b, const char *text, size_t size)
{
    b->is_full = b->is_full || size > sizeof b->text - b->size;
    if (b->is_full)
        return;
    memcpy(b->text + b->size, text, size);
    b->size += size;
}

/* Returns a copy without verbatim scalars and null. */
static json_t *to_json(json_t *node)
{
    const char *key;
    json_t *value;
    json_int_t number = tree_number(node, "", -1);
    if (number >= 0)
        return json_integer(number);
    if (json_is_string(node))
        return json_string(tree_text(node, ""));
    if (!json_is_object(node) && !json_is_array(node))
        return json_incref(node);

    json_t *copy = json_is_array(node) ? json_array() : json_object();
    TREE_EACH (item, node)
        json_array_append_new(copy, to_json(item));
    json_object_foreach (node, key, value)
        if (!json_is_null(value))
            json_object_set_new_nocheck(copy, key, to_json(value));
    return copy;
}

/* Returns 0 if the container has no such port. */
static json_int_t port_named(const struct inject *j, const char *name)
{
    return tree_number(tree_find(tree_get(j->container, "ports"), "name", name), "containerPort", 0);
}

static void resolve_address(struct inject *j, const char *field, json_t *action)
{
    const char *name = tree_text(action, "port");
    if (action && tree_is(action, "host", "")) /* the kubelet asks this address, and the worker may not listen on any other */
        tree_set(action, "host", json_string(POD_ADDRESS));
    if (!name[0])
        return;
    json_int_t number = port_named(j, name);
    if (number == 0)
        inject_refuse(j, "the %s of %s names the port '%s', which its container lacks: write the number", field, j->name, name);
    tree_set(action, "port", json_integer(number ? number : 1)); /* so that the caller reports no second error */
}

/* Flux replaces ${NAME}, and its users protect a variable of the shell as $${NAME}. So both stay as they are written. */
static bool is_for_flux(const char *text, size_t size)
{
    size_t dollars = 0;
    while (dollars < size && text[dollars] == '$')
        dollars++;
    return dollars < size && text[dollars] == '{';
}

/* Replaces $(NAME) and $$ as the kubelet does in the command of a probe: it knows only the values in the manifest. Returns false if the
 * result is too long. */
static bool expand(json_t *word, json_t *env)
{
    struct buffer b = { .size = 0 };
    for (const char *at = tree_text(word, ""); *at && !b.is_full;) {
        const char *end = strncmp(at, "$(", 2) == 0 ? strchr(at, ')') : NULL;
        if (!end) {
            append(&b, at, 1);
            at += strncmp(at, "$$", 2) == 0 && !is_for_flux(at, strnlen(at, PROBE_BYTES_MAX)) ? 2 : 1;
            continue;
        }
        json_t *name = json_stringn(at + 2, (size_t)(end - at - 2)), *variable = tree_find(env, "name", tree_text(name, ""));
        if (variable)
            append(&b, tree_text(variable, "value"), strlen(tree_text(variable, "value")));
        else
            append(&b, at, (size_t)(end + 1 - at));
        json_decref(name);
        at = end + 1;
    }
    json_string_setn(word, b.text, b.size);
    return !b.is_full;
}

/* The kubelet also expands the command of the container, where a value with quotes would break the JSON. So each $ is doubled. */
static int append_escaped(const char *text, size_t size, void *buffer)
{
    struct buffer *b = buffer;
    for (size_t i = 0; i < size && !b->is_full; i++) {
        append(b, text + i, 1);
        bool is_ours = size - i >= strlen(POD_ADDRESS) && memcmp(text + i, POD_ADDRESS, strlen(POD_ADDRESS)) == 0;
        if (text[i] == '$' && !is_ours && !is_for_flux(text + i, size - i))
            append(b, "$", 1);
    }
    return b->is_full ? -1 : 0;
}

static void take_probe(struct inject *j, const char *field, const char *option, json_t *probe)
{
    struct buffer b = { .size = 0 };
    bool fits = true;
    bool is_grpc = tree_get(probe, "grpc");
    if (is_grpc) {
        inject_refuse(j, "the %s of %s has grpc, which is not supported: use tcpSocket, or exec with grpc_health_probe", field, j->name);
        j->bad_probes++;
        tree_set(probe, "tcpSocket.port", json_integer(tree_number(probe, "grpc.port", 0)));
        json_object_del(probe, "grpc");
    }
    resolve_address(j, field, tree_get(probe, "httpGet"));
    resolve_address(j, field, tree_get(probe, "tcpSocket"));
    TREE_EACH (word, tree_get(probe, "exec.command"))
        fits = fits && expand(word, tree_get(j->container, "env"));

    if (!fits || json_dump_callback(probe, append_escaped, &b, JSON_COMPACT | JSON_SORT_KEYS) != 0)
        inject_refuse(j, "the %s of %s has more than %d bytes: move its command to a script", field, j->name, PROBE_BYTES_MAX);
    else
        tree_set(j->options, option, json_stringn(b.text, b.size));
    if (is_grpc)
        inject_suggest(j, option, json_incref(tree_get(j->options, option)));
}

void inject_take_probes(struct inject *j)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        json_t *present = tree_get(j->container, kinds[i].field);
        if (!present || (j->was_wrapped && tree_is(present, "httpGet.port", PORT_NAME)))
            continue;
        json_t *probe = to_json(present);
        if (!tree_get(j->request->options, kinds[i].option))
            take_probe(j, kinds[i].field, kinds[i].option, probe);
        json_decref(probe);
    }
}

json_t *inject_hook_text(struct inject *j, json_t *hook)
{
    struct buffer b = { .size = 0 };
    json_t *copy = to_json(hook);
    const char *port = tree_text(copy, "httpGet.port");
    bool is_good = !port[0] || port_named(j, port) != 0;
    if (is_good) {
        resolve_address(j, "preStop hook", tree_get(copy, "httpGet"));
        is_good = json_dump_callback(copy, append_escaped, &b, JSON_COMPACT | JSON_SORT_KEYS) == 0;
    }
    json_decref(copy);
    return is_good ? json_stringn(b.text, b.size) : NULL;
}

/* True if the JSON of a probe has a `pgrep -f` or `ps | grep` whose pattern, as far as it is plain, occurs in the command line. */
static bool finds_command_line(const char *probe, json_t *container)
{
    const char *at = strstr(probe, "grep"), *ps = strstr(probe, "ps ");
    bool reads_command_lines = at && ps && ps < at;
    for (bool is_option = at; is_option; is_option = *at == '-') {
        size_t size = strcspn(at, " \"");
        reads_command_lines = reads_command_lines || memchr(at, 'f', size);
        at += size + strspn(at + size, " \",'\\");
    }
    if (!reads_command_lines)
        return false;

    char pattern[PROBE_BYTES_MAX], line[PROBE_BYTES_MAX] = "";
    snprintf(pattern, sizeof pattern, "*%.*s*", (int)strcspn(at, at[-1] == ' ' ? NOT_PLAIN " ;&>" : NOT_PLAIN), at);
    for (int is_args = 0; is_args < 2; is_args++)
        TREE_EACH (word, tree_get(container, is_args ? "args" : "command"))
            append_text(line, sizeof line, "%s ", tree_text(word, ""));
    return fnmatch(pattern, line, 0) == 0;
}

void inject_hide_probes(struct inject *j)
{
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        const char *probe = tree_text(j->options, kinds[i].option);
        if (strstr(probe, "\"exec\""))
            inject_move_to_variable(j, kinds[i].option, kinds[i].variable, probe);
        else if (probe[0])
            tree_remove(tree_get(j->container, "env"), kinds[i].variable);
    }

    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (finds_command_line(tree_text(tree_find(tree_get(j->container, "env"), "name", kinds[i].variable), "value"), j->container))
            inject_warn(j, INJECT_RISK,
                        "the %s may never fail, since its pgrep or grep also finds Leasehold's command line: begin the pattern with ^",
                        kinds[i].field);
}
