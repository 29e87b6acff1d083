/* Decodes a body as the real server does: it checks types, writes times in one form, and drops selfLink and empty members. Unlike the
 * real server, it keeps unknown members of a Lease's spec, and of kinds that it does not check. */
#include "base/append.h"
#include "base/base64.h"
#include "fake/store/internal.h"
#include "wire/object.h"

#include <stdio.h>
#include <string.h>

struct decoding {
    const struct store_type *type;
    const struct schema_field *inside; /* the field that contains the members being read; NULL: the object itself */
    json_t **ret_status;
};

static const char *type_name(const json_t *value)
{
    switch (json_typeof(value)) {
    case JSON_OBJECT:
        return "object";
    case JSON_ARRAY:
        return "array";
    case JSON_STRING:
        return "string";
    case JSON_INTEGER:
    case JSON_REAL:
        return "number";
    case JSON_TRUE:
    case JSON_FALSE:
        return "bool";
    case JSON_NULL:
        break;
    }
    return "null";
}

static json_t *wrong_type(struct decoding *d, const char *name, const json_t *value, const char *wanted)
{
    const char *kind = d->type->info.kind;
    *d->ret_status = store_status_bad_request(
        "%s in version \"%s\" cannot be handled as a %s: json: cannot unmarshal %s into Go struct field %s.%s%s%.128s of type %s", kind,
        d->type->info.version, kind, type_name(value), d->inside ? d->inside->message->name : kind, d->inside ? d->inside->name : "",
        d->inside ? "." : "", name, wanted);
    return NULL;
}

static json_t *wrong_time(struct decoding *d, const char *text, const char *layout)
{
    *d->ret_status =
        store_status_bad_request("%s in version \"%s\" cannot be handled as a %s: parsing time \"%.64s\" as \"%s\": cannot parse",
                                 d->type->info.kind, d->type->info.version, d->type->info.kind, text, layout);
    return NULL;
}

/* The real server reads MicroTime with exactly six fraction digits, in any time zone, and always writes UTC. */
static json_t *decode_time(struct decoding *d, const char *name, const json_t *value, bool micro)
{
    int64_t us;

    if (!json_is_string(value))
        return wrong_type(d, name, value, micro ? "v1.MicroTime" : "v1.Time");
    if (store_stamp_parse(json_string_value(value), micro ? 6 : 0, &us) < 0)
        return wrong_time(d, json_string_value(value), micro ? "2006-01-02T15:04:05.000000Z07:00" : "2006-01-02T15:04:05Z07:00");
    return store_stamp(us, micro);
}

static json_t *decode_text_map(struct decoding *d, const char *name, const json_t *value)
{
    const char *key;
    json_t *item;

    if (!json_is_object(value))
        return wrong_type(d, name, value, "map[string]string");
    json_t *map = store_must(object_new());
    json_object_foreach((json_t *)(uintptr_t)value, key, item)
    {
        if (json_is_null(item)) { /* Go reads null as the empty string */
            store_set(map, key, json_string(""));
        } else if (json_is_string(item)) {
            store_set(map, key, json_deep_copy(item)); /* a copy, since the caller keeps the body */
        } else {
            json_decref(map);
            return wrong_type(d, name, item, "string");
        }
    }
    return map;
}

static json_t *decode_list(struct decoding *d, const struct schema_field *f, const json_t *value)
{
    char type[64], list[sizeof type + 2];
    bool is_message = f->type == SCHEMA_MESSAGE;
    size_t index;
    json_t *item;

    snprintf(type, sizeof type, "%s%s", is_message ? "v1." : "", is_message ? f->message->name : "string");
    snprintf(list, sizeof list, "[]%s", type);
    if (!json_is_array(value))
        return wrong_type(d, f->name, value, list);
    json_array_foreach((json_t *)(uintptr_t)value, index, item)
    {
        if (json_typeof(item) != (is_message ? JSON_OBJECT : JSON_STRING))
            return wrong_type(d, f->name, item, type);
    }
    return store_must(json_deep_copy(value));
}

static json_t *decode_message(struct decoding *d, const struct schema_field *f, const json_t *value);

/* Returns a new value, or NULL with a Status set. */
static json_t *decode_value(struct decoding *d, const struct schema_field *f, const json_t *value)
{
    json_int_t number = json_integer_value(value);

    if ((f->flags & SCHEMA_LIST) != 0)
        return decode_list(d, f, value);
    switch (f->type) {
    case SCHEMA_TEXT:
        return json_is_string(value) ? store_must(json_deep_copy(value)) : wrong_type(d, f->name, value, "string");
    case SCHEMA_INT32:
        if (!json_is_integer(value) || number < INT32_MIN || number > INT32_MAX)
            return wrong_type(d, f->name, value, "int32");
        return store_must(json_integer(number));
    case SCHEMA_INT64:
        return json_is_integer(value) ? store_must(json_integer(number)) : wrong_type(d, f->name, value, "int64");
    case SCHEMA_BOOLEAN:
        return json_is_boolean(value) ? store_must(json_boolean(json_is_true(value))) : wrong_type(d, f->name, value, "bool");
    case SCHEMA_TEXT_MAP:
    case SCHEMA_BYTES_MAP:
        return decode_text_map(d, f->name, value);
    case SCHEMA_TIME:
    case SCHEMA_MICRO_TIME:
        return decode_time(d, f->name, value, f->type == SCHEMA_MICRO_TIME);
    case SCHEMA_MESSAGE:
        return decode_message(d, f, value);
    case SCHEMA_ANY_JSON:
        break;
    }
    return store_must(json_deep_copy(value));
}

/* Copies the known members of `from` into `to`, in the order of the table. Leaves out empty lists and maps. Returns 0, or -1 with a
 * Status set. */
static int decode_members(struct decoding *d, const struct schema_message *message, const json_t *from, json_t *to)
{
    for (const struct schema_field *f = message->fields; f->name; f++) {
        const json_t *value = json_object_get(from, f->name);
        bool is_object = f->type == SCHEMA_MESSAGE && (f->flags & SCHEMA_LIST) == 0;
        if ((f->flags & SCHEMA_NOT_READ) != 0 || (!is_object && (!value || json_is_null(value))))
            continue;
        json_t *decoded = decode_value(d, f, value);
        if (!decoded)
            return -1;
        bool is_empty = json_is_object(decoded) ? json_object_size(decoded) == 0 : json_is_array(decoded) && json_array_size(decoded) == 0;
        bool keeps_empty = is_object || strcmp(f->name, "managedFields") == 0; /* an empty list resets them */
        if (is_empty && !keeps_empty)
            json_decref(decoded);
        else
            store_set(to, f->name, decoded);
    }
    return 0;
}

/* Copies the members that are not yet in `to`. */
static void keep_others(const json_t *from, json_t *to)
{
    const char *name;
    json_t *value;
    json_object_foreach((json_t *)(uintptr_t)from, name, value)
    {
        if (!json_is_null(value) && !json_object_get(to, name))
            store_set(to, name, json_deep_copy(value));
    }
}

/* Decodes a member that is an object. If it is missing, returns an empty one. Returns NULL with a Status set if it is invalid. */
static json_t *decode_message(struct decoding *d, const struct schema_field *f, const json_t *value)
{
    if (value && !json_is_null(value) && !json_is_object(value))
        return wrong_type(d, f->name, value, "object");
    json_t *to = store_must(object_new());
    d->inside = f;
    int failed = decode_members(d, f->message, value, to);
    d->inside = NULL; /* no checked object contains another checked object */
    if (failed < 0) {
        json_decref(to);
        return NULL;
    }
    if (f->message->keeps_unknown)
        keep_others(value, to);
    return to;
}

/* If the body has a kind or an apiVersion, it must be that of the resource. */
static int check_kind(struct decoding *d, const json_t *body)
{
    const struct store_resource_info *info = &d->type->info;
    const char *kind = json_string_value(json_object_get(body, "kind"));
    const char *version = json_string_value(json_object_get(body, "apiVersion")), *wanted = info->api_version;

    bool other_version = version && version[0] != '\0' && strcmp(version, wanted) != 0;
    bool other_kind = kind && kind[0] != '\0' && strcmp(kind, info->kind) != 0;
    if (other_version || other_kind) {
        const char *slash = version ? strrchr(version, '/') : NULL;
        *d->ret_status = store_status_bad_request(
            "%.128s in version \"%.64s\" cannot be handled as a %s: no kind \"%.128s\" of version \"%.128s\" is served here, only "
            "%s of %s",
            kind ? kind : info->kind,
            slash     ? slash + 1
            : version ? version
                      : info->version,
            info->kind, kind ? kind : info->kind, version ? version : wanted, info->kind, wanted);
        return -1;
    }
    return 0;
}

/* Go's decoder expects bytes as base64, and rejects other text. */
static int check_binary(struct decoding *d, const json_t *object)
{
    const char *key;
    json_t *value;
    json_object_foreach(json_object_get(object, "binaryData"), key, value)
    {
        if (base64_is_valid(json_string_value(value)))
            continue;
        *d->ret_status = store_status_bad_request(
            "ConfigMap in version \"v1\" cannot be handled as a ConfigMap: illegal base64 data in binaryData[%.128s]", key);
        return -1;
    }
    return 0;
}

static int decode_checked(struct decoding *d, const json_t *body, json_t *object)
{
    return decode_members(d, d->type->message, body, object) < 0 ? -1 : check_binary(d, object);
}

/* For the other kinds, checks only metadata, and whether these members are objects. */
static int decode_unchecked(struct decoding *d, const json_t *body, json_t *object)
{
    static const char *const objects[] = { "spec", "status", "involvedObject", "source" };
    json_t *meta = decode_message(d, schema_field(d->type->message, "metadata"), json_object_get(body, "metadata"));

    if (!meta)
        return -1;
    store_set(object, "metadata", meta);
    for (size_t i = 0; i < sizeof objects / sizeof objects[0]; i++) {
        const json_t *value = json_object_get(body, objects[i]);
        if (value && !json_is_null(value) && !json_is_object(value)) {
            (void)wrong_type(d, objects[i], value, "object");
            return -1;
        }
    }
    keep_others(body, object);
    return 0;
}

/* ---- strict ---- */

/* Appends the names of members that have no field to `text`. at: the field that contains them; NULL for the object itself. */
static void name_unknown(const struct schema_message *message, const struct schema_field *at, const json_t *from, char *text, size_t size)
{
    const char *name;
    json_t *value;
    json_object_foreach((json_t *)(uintptr_t)from, name, value)
    {
        if (!schema_field(message, name))
            append_text(text, size, "%sunknown field \"%s%s%.64s\"", text[0] ? ", " : "", at ? at->name : "", at ? "." : "", name);
    }
}

json_t *store_decode_strict(const struct store_type *t, const json_t *body)
{
    const struct schema_field *meta = schema_field(t->message, "metadata"), *spec = schema_field(t->message, "spec");
    char unknown[640] = "";

    name_unknown(meta->message, meta, json_object_get(body, "metadata"), unknown, sizeof unknown);
    if (t->message->is_checked)
        name_unknown(t->message, NULL, body, unknown, sizeof unknown);
    if (t->message->is_checked && spec)
        name_unknown(spec->message, spec, json_object_get(body, "spec"), unknown, sizeof unknown);
    if (unknown[0] == '\0')
        return NULL;
    return store_status_bad_request("%s in version \"%s\" cannot be handled as a %s: strict decoding error: %s", t->info.kind,
                                    t->info.version, t->info.kind, unknown);
}

json_t *store_decode(const struct store_type *t, const json_t *body, json_t **ret_status)
{
    struct decoding d = { .type = t, .ret_status = ret_status };

    if (!json_is_object(body)) {
        *ret_status = store_status_bad_request("the object provided is unrecognized (must be of type %s): the body is not a JSON "
                                               "object",
                                               t->info.kind);
        return NULL;
    }
    if ((*ret_status = store_status_unbounded("the object", body)))
        return NULL;
    if (check_kind(&d, body) < 0)
        return NULL;
    json_t *canonical = t->is_other_form ? store_event_stored(body) : json_incref((json_t *)(uintptr_t)body);
    json_t *object = store_must(object_new());
    store_set(object, "kind", json_string(t->info.kind));
    store_set(object, "apiVersion", json_string(t->is_other_form ? "v1" : t->info.api_version));
    int failed = t->message->is_checked ? decode_checked(&d, canonical, object) : decode_unchecked(&d, canonical, object);
    json_decref(canonical);
    if (failed == 0)
        return object;
    json_decref(object);
    return NULL;
}
