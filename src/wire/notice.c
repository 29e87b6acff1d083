#include "wire/notice.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "leasehold/errors.h"
#include "wire/object.h"
#include "wire/request.h"
#include "base/time_text.h"

#define LEADER_COST "1"

/* Returns the object as text, and drops the reference to it. */
static char *dump(json_t *object, size_t *ret_size)
{
    char *text = object ? object_dump(object, ret_size) : NULL;
    json_decref(object);
    return text;
}

char *notice_label_body(const char *key, const char *value, size_t *ret_size)
{
    return dump(json_pack("{s:{s:{s:s?}}}", "metadata", "labels", key, value), ret_size);
}

char *notice_unlabel_body(const char *key, const char *value, size_t *ret_size)
{
    /* A JSON pointer has ~1 for a slash. The key of a label has one slash at most, and no tilde. */
    const char *slash = strchr(key, '/');
    json_t *path =
        slash ? json_sprintf("/metadata/labels/%.*s~1%s", (int)(slash - key), key, slash + 1) : json_sprintf("/metadata/labels/%s", key);
    json_t *patch = json_pack("[{s:s, s:O, s:s}, {s:s, s:O}]", "op", "test", "path", path, "value", value, "op", "remove", "path", path);
    json_decref(path);
    return dump(patch, ret_size);
}

static bool another_manages_cost(const json_t *metadata)
{
    const json_t *entries = json_object_get(metadata, "managedFields");
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i), *fields = json_object_get(json_object_get(entry, "fieldsV1"), "f:metadata");
        bool is_ours = object_says(entry, "manager", NOTICE_MANAGER);
        if (!is_ours && json_object_get(json_object_get(fields, "f:annotations"), "f:" NOTICE_COST))
            return true;
    }
    return false;
}

bool notice_cost_is_due(const json_t *pod, bool leads)
{
    const json_t *metadata = json_object_get(pod, "metadata");
    const char *cost = object_text(json_object_get(json_object_get(metadata, "annotations"), NOTICE_COST));
    if (!cost)
        return leads;
    return !leads && strcmp(cost, LEADER_COST) == 0 && !another_manages_cost(metadata);
}

char *notice_cost_body(const json_t *pod, bool leads, size_t *ret_size)
{
    const char *version = object_text(json_object_get(json_object_get(pod, "metadata"), "resourceVersion"));
    return dump(
        json_pack("{s:{s:s*, s:{s:s?}}}", "metadata", "resourceVersion", version, "annotations", NOTICE_COST, leads ? LEADER_COST : NULL),
        ret_size);
}

char *notice_event_body(const struct notice_event *e, size_t *ret_size)
{
    enum { NAME_MAX_KEPT = 230 }; /* with the dot and 16 digits at most 253 bytes */
    char name[NAME_MAX_KEPT + 24], message[LEASEHOLD_IDENTITY_MAX + 1 + NOTICE_WHAT_MAX], time[TIME_TEXT_MICRO_SIZE];
    snprintf(name, sizeof name, "%.*s.%016" PRIx64, NAME_MAX_KEPT, e->lock_name, e->unique);
    snprintf(message, sizeof message, "%s %s", e->identity, e->what);
    time_text_format(e->wall_us, time);
    json_t *about = json_pack("{s:s, s:s, s:s, s:s, s:s}", "apiVersion", e->dialect->api_version, "kind", e->dialect->kind, "namespace",
                              e->namespace_, "name", e->lock_name, "uid", e->lock_uid);
    json_t *object =
        json_pack("{s:s, s:s, s:{s:s, s:s}, s:o, s:s, s:s, s:s, s:{s:s}, s:s, s:s, s:s, s:s, s:i}", "apiVersion", "v1", "kind", "Event",
                  "metadata", "name", name, "namespace", e->namespace_, "involvedObject", about, "reason", "LeaderElection", "message",
                  message, "type", "Normal", "source", "component", "leasehold", "reportingComponent", "leasehold", "reportingInstance",
                  e->identity, "firstTimestamp", time, "lastTimestamp", time, "count", 1);
    return dump(object, ret_size);
}

int notice_event_path(const char *namespace_, char *ret, size_t size)
{
    return request_path((const struct request_part[]){ { "/api/v1/namespaces/", namespace_ }, { "/events", "" }, { NULL, NULL } }, ret,
                        size);
}
