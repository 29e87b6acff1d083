#include "cli/run/vital_spec.h"

#include <string.h>

#include "base/ascii.h"

#define HOST_CHARACTERS ASCII_ALPHANUMERIC ".-_:$(){}" /* `inject` checks its options before $(NAME) and ${NAME} are replaced */

const char *const vital_spec_names[VITALS] = { "startup", "liveness", "readiness" };

/* For Kubernetes, a field that is null or "" is not set. */
static json_t *without_unset(json_t *object)
{
    const char *key;
    json_t *value;
    void *next;
    json_object_foreach_safe(object, next, key, value)
    {
        bool is_empty = json_is_string(value) && json_string_length(value) == 0;
        if (is_empty || json_is_null(value))
            json_object_del(object, key);
    }
    return object;
}

static bool consists_of(const char *text, const char *characters)
{
    return text[strspn(text, characters)] == '\0';
}

/* ---- what the probe does ---- */

static bool read_address(struct vital_spec *s, const json_t *port, char why[FLAGS_MESSAGE_MAX])
{
    json_int_t number = json_integer_value(port);
    if (json_is_string(port))
        return flags_error(why, "port is the name '%s'; write its number, without quotes", json_string_value(port));
    if (number < 1 || number > UINT16_MAX)
        return flags_error(why, "port must be a number from 1 to %d", UINT16_MAX);
    s->port = (int)number;

    if (strlen(s->host) > VITAL_HOST_MAX || !consists_of(s->host, HOST_CHARACTERS))
        return flags_error(why, "host '%s' must be a name or an IP address", s->host);
    return true;
}

static bool check_headers(const json_t *headers, char why[FLAGS_MESSAGE_MAX])
{
    if (headers && !json_is_array(headers))
        return flags_error(why, "httpHeaders must be a list of objects with name and value");

    for (size_t i = 0; i < json_array_size(headers); i++) {
        const char *name = "", *value = "";
        json_error_t error;
        if (json_unpack_ex(without_unset(json_array_get(headers, i)), &error, JSON_STRICT, "{s:s, s?s}", "name", &name, "value", &value) <
            0)
            return flags_error(why, "each of httpHeaders takes the strings name and value (%s)", error.text);
        if (!consists_of(name, ASCII_ALPHANUMERIC "-") || strpbrk(value, "\r\n"))
            return flags_error(why, "the header '%s' must have a name of letters, digits and '-', and a value of one line", name);
    }
    return true;
}

static bool read_http(struct vital_spec *s, json_t *action, char why[FLAGS_MESSAGE_MAX])
{
    json_t *port = NULL;
    json_error_t error;
    const char *protocol = "HTTP1";
    s->action = VITAL_HTTP;
    if (json_unpack_ex(action, &error, JSON_STRICT, "{s?o, s?o, s?s, s?s, s?s, s?s}", "port", &port, "httpHeaders", &s->headers, "host",
                       &s->host, "path", &s->path, "scheme", &s->scheme, "protocol", &protocol) < 0)
        return flags_error(why, "httpGet takes port, httpHeaders, and the strings host, path, scheme and protocol (%s)", error.text);
    if (strcmp(protocol, "HTTP1") != 0)
        return flags_error(why, "protocol '%s' is not supported; use HTTP1, tcpSocket or exec", protocol);
    if (strcmp(s->scheme, "HTTP") != 0 && strcmp(s->scheme, "HTTPS") != 0)
        return flags_error(why, "scheme '%s' must be HTTP or HTTPS", s->scheme);
    return read_address(s, port, why) && check_headers(s->headers, why);
}

static bool read_tcp(struct vital_spec *s, json_t *action, char why[FLAGS_MESSAGE_MAX])
{
    json_t *port = NULL;
    json_error_t error;
    s->action = VITAL_TCP;
    if (json_unpack_ex(action, &error, JSON_STRICT, "{s?o, s?s}", "port", &port, "host", &s->host) < 0)
        return flags_error(why, "tcpSocket takes port and the string host (%s)", error.text);
    return read_address(s, port, why);
}

static bool read_exec(struct vital_spec *s, json_t *action, char why[FLAGS_MESSAGE_MAX])
{
    s->action = VITAL_EXEC;
    s->command = json_object_get(action, "command");
    bool is_good = json_object_size(action) == 1 && json_string_length(json_array_get(s->command, 0)) > 0;
    for (size_t i = 0; is_good && i < json_array_size(s->command); i++)
        is_good = json_is_string(json_array_get(s->command, i));
    return is_good || flags_error(why, "exec takes only command, a list of strings: a program and its arguments");
}

/* ---- the whole ---- */

/* Kubernetes replaces 0 by the default, which *ret has already. */
static bool read_number(const char *key, const json_t *value, int *ret, char why[FLAGS_MESSAGE_MAX])
{
    json_int_t number = json_is_integer(value) ? json_integer_value(value) : -1;
    if (number < 0 || number > INT32_MAX)
        return flags_error(why, "%s must be a whole number from 0 to %d", key, INT32_MAX);
    if (number > 0)
        *ret = (int)number;
    return true;
}

static bool read_field(struct vital_spec *s, const char *key, json_t *value, char why[FLAGS_MESSAGE_MAX])
{
    const struct {
        const char *key;
        int *number;
        bool (*read_action)(struct vital_spec *s, json_t *action, char why[FLAGS_MESSAGE_MAX]);
    } fields[] = {
        { "httpGet", NULL, read_http },
        { "tcpSocket", NULL, read_tcp },
        { "exec", NULL, read_exec },
        { "initialDelaySeconds", &s->delay_s, NULL },
        { "periodSeconds", &s->period_s, NULL },
        { "timeoutSeconds", &s->timeout_s, NULL },
        { "successThreshold", &s->success_threshold, NULL },
        { "failureThreshold", &s->failure_threshold, NULL },
        { "terminationGracePeriodSeconds", &s->grace_s, NULL },
    };

    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        if (strcmp(key, fields[i].key) != 0)
            continue;
        if (!fields[i].read_action)
            return read_number(key, value, fields[i].number, why);
        if (s->action != VITAL_NONE)
            return flags_error(why, "it takes only one of httpGet, tcpSocket and exec");
        return fields[i].read_action(s, without_unset(value), why);
    }

    if (strcmp(key, "grpc") == 0)
        return flags_error(why, "grpc is not supported; use tcpSocket with the same port, or exec with grpc_health_probe");
    return flags_error(why, "the field '%s' is unknown; correct or remove it", key);
}

static bool read_object(struct vital_spec *s, enum vital_kind kind, char why[FLAGS_MESSAGE_MAX])
{
    const char *key;
    json_t *value;
    json_error_t error;
    s->object = without_unset(json_loads(s->text, JSON_REJECT_DUPLICATES, &error));
    if (!json_is_object(s->object))
        return flags_error(why, "it is not a JSON object (%s); write it like {\"httpGet\":{\"path\":\"/healthz\",\"port\":8080}}",
                           s->object ? "but a list" : error.text);

    json_object_foreach(s->object, key, value)
    {
        if (!read_field(s, key, value, why))
            return false;
    }

    if (s->action == VITAL_NONE)
        return flags_error(why, "it needs one of httpGet, tcpSocket and exec");
    if (kind != VITAL_READINESS && s->success_threshold != 1)
        return flags_error(why, "successThreshold is %d, but must be 1", s->success_threshold);
    if (kind == VITAL_READINESS && s->grace_s)
        return flags_error(why, "it never stops the worker; remove terminationGracePeriodSeconds");
    return true;
}

static const struct vital_spec defaults = {
    .period_s = 10, .timeout_s = 1, .success_threshold = 1, .failure_threshold = 3, .scheme = "HTTP", .host = "127.0.0.1", .path = "/"
};

bool vital_spec_read(enum vital_kind kind, const char *text, struct vital_spec *ret, char message[FLAGS_MESSAGE_MAX])
{
    static const struct vital_spec none;
    char why[FLAGS_MESSAGE_MAX];
    *ret = text ? defaults : none;
    ret->text = text;
    if (text && !read_object(ret, kind, why))
        return flags_error(message, "--%s-probe: %s", vital_spec_names[kind], why);
    return true;
}

static bool read_hook(struct vital_spec *s, char why[FLAGS_MESSAGE_MAX])
{
    s->object = without_unset(json_loads(s->text, JSON_REJECT_DUPLICATES, NULL));
    json_t *exec = json_object_get(s->object, "exec"), *http = json_object_get(s->object, "httpGet");
    if (json_object_size(s->object) != 1 || !(exec || http))
        return flags_error(why, "it must be a JSON object with either exec or httpGet");
    return exec ? read_exec(s, without_unset(exec), why) : read_http(s, without_unset(http), why);
}

bool vital_spec_read_hook(const char *text, struct vital_spec *ret, char message[FLAGS_MESSAGE_MAX])
{
    char why[FLAGS_MESSAGE_MAX];
    *ret = defaults;
    ret->text = text;
    ret->is_hook = true;
    ret->timeout_s = INT32_MAX; /* the keeper limits it to the grace period */
    return read_hook(ret, why) || flags_error(message, "handovers and outages skip the preStop hook in " PRE_STOP_VARIABLE ": %s", why);
}

void vital_spec_free(struct vital_spec *s)
{
    json_decref(s->object);
    *s = (struct vital_spec){ .action = VITAL_NONE };
}
