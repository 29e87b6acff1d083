/* `Status` bodies as the real server writes them. Clients parse reasons and details, and people read messages. */
#include "base/append.h"
#include "fake/store/internal.h"
#include "wire/object.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

enum { MESSAGE_BYTES = 4096 };

json_t *store_status(int code, const char *reason, const char *message, json_t *details)
{
    return store_must(json_pack("{s:s, s:s, s:{}, s:s, s:o, s:s*, s:o*, s:i}", "kind", "Status", "apiVersion", "v1", "metadata", "status",
                                "Failure", "message", store_text(message), "reason", reason, "details", details, "code", code));
}

json_t *store_refuse(int code, const char *reason, const char *format, ...)
{
    char message[MESSAGE_BYTES];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    return store_status(code, reason, message, NULL);
}

json_t *store_status_no_resource(void)
{
    return store_refuse(404, "NotFound", "the server could not find the requested resource");
}

json_t *store_status_no_method(void)
{
    return store_refuse(405, "MethodNotAllowed", "the server does not allow this method on the requested resource");
}

void store_cause(json_t *causes, const char *reason, const char *field, const char *format, ...)
{
    char message[1024];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    store_add(causes, json_pack("{s:s, s:o, s:o}", "reason", reason, "message", store_text(message), "field", store_text(field)));
}

/* Writes `word` with the API group of the resource: "leases.coordination.k8s.io", but only "configmaps" for v1. */
static void qualify(const struct store_type *t, const char *word, char *ret, size_t size)
{
    if (t->info.group[0] != '\0')
        snprintf(ret, size, "%s.%s", word, t->info.group);
    else
        snprintf(ret, size, "%s", word);
}

static json_t *details(const struct store_type *t, const char *name, const char *kind)
{
    json_t *value = store_must(object_new());
    if (name && name[0] != '\0')
        store_set(value, "name", store_text(name));
    if (t->info.group[0] != '\0')
        store_set(value, "group", json_string(t->info.group));
    store_set(value, "kind", json_string(kind));
    return value;
}

/* Writes BEFORE WORD "NAME" AFTER WHY. word: the plural of the resource, or its kind, as in messages from the generic layer of the real
 * server. */
static json_t *about(const struct store_type *t, const char *word, const char *name, int code, const char *reason, const char *before,
                     const char *after, const char *why)
{
    char what[128];
    char message[MESSAGE_BYTES];

    qualify(t, word, what, sizeof what);
    snprintf(message, sizeof message, "%s%s \"%.512s\"%s%s", before, what, name, after, why);
    return store_status(code, reason, message, details(t, name, word));
}

json_t *store_status_not_found(const struct store_type *t, const char *name)
{
    return about(t, t->info.plural, name, 404, "NotFound", "", " not found", "");
}

json_t *store_status_exists(const struct store_type *t, const char *name)
{
    return about(t, t->info.plural, name, 409, "AlreadyExists", "", " already exists", "");
}

json_t *store_status_conflict(const struct store_type *t, const char *word, const char *name, const char *why)
{
    return about(t, word, name, 409, "Conflict", "Operation cannot be fulfilled on ", ": ", why);
}

json_t *store_status_forbidden(const struct store_type *t, const char *name, const char *why)
{
    return about(t, t->info.plural, name, 403, "Forbidden", "", " is forbidden: ", why);
}

/* Whether there are no causes. If so, frees the empty list. */
static bool is_empty(json_t *causes)
{
    if (json_array_size(causes) > 0)
        return false;
    json_decref(causes);
    return true;
}

/* Takes ownership of info and causes. */
static json_t *invalid_what(const char *what, const char *name, json_t *info, json_t *causes)
{
    char message[MESSAGE_BYTES];
    size_t index;
    json_t *cause;

    bool many = json_array_size(causes) > 1;
    snprintf(message, sizeof message, "%s \"%.512s\" is invalid: %s", what, name, many ? "[" : "");
    json_array_foreach(causes, index, cause)
    {
        append_text(message, sizeof message, "%s%s: %s", index > 0 ? ", " : "", store_string(cause, "field"),
                    store_string(cause, "message"));
    }
    if (many)
        append_text(message, sizeof message, "]");
    store_set(info, "causes", causes);
    return store_status(422, "Invalid", message, info);
}

json_t *store_status_invalid(const struct store_type *t, const char *word, const char *name, json_t *causes)
{
    char what[128];

    if (is_empty(causes))
        return NULL;
    qualify(t, word, what, sizeof what);
    return invalid_what(what, name, details(t, name, word), causes);
}

json_t *store_status_options(const char *kind, json_t *causes)
{
    char what[128];

    if (is_empty(causes))
        return NULL;
    snprintf(what, sizeof what, "%.64s.meta.k8s.io", kind);
    return invalid_what(what, "", store_must(json_pack("{s:s, s:s}", "group", "meta.k8s.io", "kind", kind)), causes);
}

json_t *store_status_unbounded(const char *what, const json_t *value)
{
    size_t items = 0;

    if (!store_measure(value, STORE_DEPTH_MAX, &items))
        return store_status_bad_request("%s is nested deeper than %d levels", what, (int)STORE_DEPTH_MAX);
    return items <= STORE_ITEMS_MAX
               ? NULL
               : store_refuse(413, "RequestEntityTooLarge",
                              "Request entity too large: the lists in the object have more than %d items together", (int)STORE_ITEMS_MAX);
}

json_t *store_status_expired(const char *asked, uint64_t oldest)
{
    return store_refuse(410, "Expired", "too old resource version: %.32s (%" PRIu64 ")", asked, oldest);
}

json_t *store_status_too_new(uint64_t asked, uint64_t newest)
{
    char message[256];
    snprintf(message, sizeof message, "Timeout: Too large resource version: %" PRIu64 ", current: %" PRIu64, asked, newest);
    return store_status(504, "Timeout", message,
                        store_must(json_pack("{s:[{s:s, s:s}], s:i}", "causes", "reason", "ResourceVersionTooLarge", "message",
                                             "Too large resource version", "retryAfterSeconds", 1)));
}

json_t *store_status_deleted(const struct store_type *t, const char *name, const char *uid)
{
    json_t *info = details(t, name, t->info.plural);
    store_set(info, "uid", store_text(uid));
    return store_must(
        json_pack("{s:s, s:s, s:{}, s:s, s:o}", "kind", "Status", "apiVersion", "v1", "metadata", "status", "Success", "details", info));
}
