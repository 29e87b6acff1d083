/* The dialect `configmap`: one v1 ConfigMap holds the records of many groups. They are the records of Camel's
 * lease-based lock (CAMEL-11331: ConfigMapLockUtils, LeaderInfo). Our term mark is in a data key of its own beside each
 * record.
 *
 * The record has only a name and a time in whole seconds. So lease duration, transitions and the time of acquiring are
 * in the mark. These values are used only if the mark names the holder of the record. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/ascii.h"
#include "base/time.h"
#include "base/bug.h"
#include "leasehold/errors.h"
#include "wire/dialect.h"
#include "wire/fields.h"
#include "wire/mark.h"
#include "wire/object.h"
#include "base/time_text.h"

#define KEY_POD "leader.pod."
#define KEY_TIMESTAMP "leader.timestamp."
#define KEY_MARK "leasehold.term."
#define KEY_ROOM_KEPT "leasehold.room" /* see configmap_reserve() */
/* Written by released versions of Camel (KubernetesLockConfiguration). Their holders are valid as long as their Pods
 * live, whatever the time is. */
#define KEY_LOCAL_TIMESTAMP "leader.local.timestamp."

/* The record of the Python client's elector, of fabric8's elector on a ConfigMap, and of client-go before 0.24. */
#define RECORD_ANNOTATION "control-plane.alpha.kubernetes.io/leader"

enum {
    KEY_SIZE_MAX = 253, /* bytes of a ConfigMap's key (Kubernetes: IsConfigMapKey) */
    KEY_ROOM = 320,     /* enough for one of our prefixes and a group's name, with the NUL */
    RELEASED_MS = 1000,
    /* Bytes that a group may still add to the object: */
    GROWTH_ROOM = 4,  /* for counters that get another digit */
    TOKEN_ROOM = 36,  /* for ,"token":"…" in a mark, with each quote escaped */
    HOLDER_ROOM = 64, /* for the holder and the time of a renewal, without the group's name */
};

static const char *key_of(const char *prefix, const char *group, char ret[KEY_ROOM])
{
    int size = snprintf(ret, KEY_ROOM, "%s%s", prefix, group);
    BUG_UNLESS(size > 0 && size < KEY_ROOM); /* configmap_group_is_good() has checked the name */
    return ret;
}

/* ---- reading ---- */

struct keys {
    const json_t *pod, *timestamp, *mark; /* NULL: the key does not exist */
};

static struct keys find_keys(const json_t *data, const char *group)
{
    char key[KEY_ROOM];
    struct keys k;
    k.pod = fields_get(data, key_of(KEY_POD, group, key));
    k.timestamp = fields_get(data, key_of(KEY_TIMESTAMP, group, key));
    k.mark = fields_get(data, key_of(KEY_MARK, group, key));
    /* For Camel an empty holder is no holder, so a release writes an empty one. */
    const char *pod = object_text(k.pod);
    if (pod && !*pod)
        k.pod = NULL;
    return k;
}

/* Returns true when both keys are there and valid. */
static bool read_held(const struct keys *k, struct record *r)
{
    bool has_both = k->pod && k->timestamp;
    if (!has_both || !fields_read_holder(k->pod, r) || !fields_read_time(k->timestamp, r, &r->renew_us))
        return false;
    r->kind = RECORD_HELD;
    return true;
}

static void read_mark(const struct keys *k, struct record *r)
{
    const char *text = object_text(k->mark);
    /* The mark has the complete name of the holder, even if the name in the record was cut. */
    const char *holder = r->kind == RECORD_HELD ? object_text(k->pod) : "";
    int64_t acquired_us = 0;
    if (text) {
        mark_parse(text, holder, &r->mark, &acquired_us);
        r->transitions = r->mark.transitions;
    }
    if (r->mark.names_holder) {
        r->duration_ms = r->mark.duration_ms;
        r->acquire_us = acquired_us;
    } else if (r->kind == RECORD_EMPTIED && r->mark.released) {
        r->duration_ms = RELEASED_MS;
    }
    if (k->mark && (!r->mark.present || r->kind == RECORD_UNREADABLE))
        fields_add_rest(r, k->mark);
}

static void configmap_read(const json_t *object, const char *group, struct record *ret)
{
    memset(ret, 0, sizeof *ret);
    const json_t *data = fields_get(object, "data");
    struct keys k = find_keys(data, group);
    bool garbage = data && !json_is_object(data);
    bool looks_held = k.pod || k.timestamp;
    if (!garbage && !looks_held && !k.mark)
        return; /* RECORD_ABSENT */

    if (garbage || (looks_held && !read_held(&k, ret))) {
        memset(ret, 0, sizeof *ret);
        ret->kind = RECORD_UNREADABLE;
        if (garbage)
            fields_add_rest(ret, data);
        if (k.pod)
            fields_add_rest(ret, k.pod);
        if (k.timestamp)
            fields_add_rest(ret, k.timestamp);
    } else if (ret->kind != RECORD_HELD) {
        ret->kind = RECORD_EMPTIED;
    }
    read_mark(&k, ret);
}

static void configmap_each_group(const json_t *object, void (*fn)(void *user, const char *group), void *user)
{
    json_t *data = json_object_get(object, "data");
    const char *key;
    json_t *value;
    json_object_foreach(data, key, value) if (strncmp(key, KEY_POD, sizeof KEY_POD - 1) == 0 && key[sizeof KEY_POD - 1] &&
                                              strlen(key) <= KEY_SIZE_MAX) fn(user, key + sizeof KEY_POD - 1);
}

/* ---- writing ---- */

/* Writes a time like "2026-11-23T03:14:35Z" (pattern yyyy-MM-dd'T'HH:mm:ssX, in UTC). It is rounded up to the next
 * second, because peers compare it with their clocks. */
static void format_stamp(int64_t us, char ret[TIME_TEXT_MICRO_SIZE])
{
    enum { SECONDS_END = 19 };
    int64_t part = us % US_PER_S;
    if (part != 0)
        us += part > 0 ? US_PER_S - part : -part;
    time_text_format(us, ret);
    memcpy(ret + SECONDS_END, "Z", 2);
}

static int put_mark(json_t *data, const char *group, const struct record *record, const char *mark_holder)
{
    char key[KEY_ROOM];
    /* The time of acquiring is also written with a release, where it has no meaning. So a second release changes the
     * object, too. A write that changes no byte would leave the version as it is, and then an earlier write could still
     * be applied. */
    char *text = mark_format(&record->mark, mark_holder, record->acquire_us);
    if (!text)
        return LEASEHOLD_ERR_MEMORY;
    int result = fields_set(data, key_of(KEY_MARK, group, key), json_string(text));
    free(text);
    return result;
}

static int configmap_put(json_t *object, const char *group, const struct record *record, const char *mark_holder)
{
    bool held = record->kind == RECORD_HELD;
    char key[KEY_ROOM], stamp[TIME_TEXT_MICRO_SIZE];
    BUG_UNLESS(held ? record->holder[0] != 0 : record->kind == RECORD_EMPTIED);
    json_t *data = fields_child(object, "data");
    if (!data || fields_set(data, key_of(KEY_POD, group, key), json_string(held ? record->holder : "")) < 0)
        return LEASEHOLD_ERR_MEMORY;
    json_object_del(data, KEY_ROOM_KEPT);
    format_stamp(record->renew_us, stamp);
    key_of(KEY_TIMESTAMP, group, key);
    /* Camel's lock is free when this key does not exist. */
    if (!held)
        json_object_del(data, key);
    else if (fields_set(data, key, json_string(stamp)) < 0)
        return LEASEHOLD_ERR_MEMORY;
    /* An elector that does not use marks leaves an existing mark unchanged. */
    return record->mark.present ? put_mark(data, group, record, mark_holder) : 0;
}

/* Returns how many bytes the group with this mark may still add to the object. */
static size_t room_of(const json_t *data, const char *group, const char *mark)
{
    char key[KEY_ROOM];
    const char *pod = object_text(fields_get(data, key_of(KEY_POD, group, key)));
    size_t room = GROWTH_ROOM;
    if (!strstr(mark, "\"token\""))
        room += TOKEN_ROOM;
    if (!pod || !*pod)
        room += HOLDER_ROOM + strlen(group);
    return room;
}

static int configmap_reserve(json_t *object)
{
    json_t *data = fields_child(object, "data"), *value;
    const char *key;
    size_t room = 0, size = 0;
    if (!data)
        return LEASEHOLD_ERR_MEMORY;
    json_object_foreach(data, key, value)
    {
        size += strlen(key) + json_string_length(value);
        const char *mark = object_text(value);
        if (mark && strncmp(key, KEY_MARK, sizeof KEY_MARK - 1) == 0 && strlen(key) <= KEY_SIZE_MAX)
            room += room_of(data, key + sizeof KEY_MARK - 1, mark);
    }
    if (size + room < DIALECT_ROOMY_SIZE)
        return 0;
    char *filling = malloc(room + 1);
    if (!filling)
        return LEASEHOLD_ERR_MEMORY;
    memset(filling, '-', room);
    filling[room] = '\0';
    int result = fields_set(data, KEY_ROOM_KEPT, json_string(filling));
    free(filling);
    return result;
}

/* ---- what is rejected ---- */

static bool configmap_group_is_good(const char *group, char *message, size_t size)
{
    size_t length = strlen(group), most = KEY_SIZE_MAX - (sizeof KEY_TIMESTAMP - 1);
    size_t bad = strspn(group, ASCII_ALPHANUMERIC "-._");
    if (length > 0 && length <= most && bad == length)
        return true;
    if (bad < length) /* the rest of the name may not be printable */
        snprintf(message, size, "group has '%c' after \"%.*s\", but a key of a ConfigMap has only letters, digits, '-', '.' and '_'",
                 group[bad] >= ' ' && group[bad] <= '~' ? group[bad] : '?', bad < 80 ? (int)bad : 80, group);
    else
        snprintf(message, size, "group %.80s%s has %zu bytes, but a key of a ConfigMap leaves room for 1 to %zu: give it another name",
                 group, length > 80 ? "..." : "", length, most);
    return false;
}

/* Returns the group of a key that has this prefix, if it is `group` in upper or lower case. `group` NULL: any. */
static const char *group_of(const char *key, const char *prefix, const char *group)
{
    size_t size = strlen(prefix);
    if (strncmp(key, prefix, size) != 0 || strlen(key) > KEY_SIZE_MAX)
        return NULL;
    return !group || strcasecmp(key + size, group) == 0 ? key + size : NULL;
}

static bool configmap_refuse(const json_t *object, const char *group, char *message, size_t size)
{
    char own[KEY_ROOM];
    const char *name = object_name(object) ? object_name(object) : "?", *key;
    json_t *data = json_object_get(object, "data"), *value;
    bool is_new = !group || !(fields_get(data, key_of(KEY_POD, group, own)) || fields_get(data, key_of(KEY_TIMESTAMP, group, own)));
    /* A name in another case is another group, so its worker would run beside Camel's. */
    json_object_foreach(data, key, value)
    {
        const char *released = group_of(key, KEY_LOCAL_TIMESTAMP, group), *leased = group_of(key, KEY_TIMESTAMP, group);
        if (released) {
            snprintf(message, size,
                     "group %.80s in ConfigMap %.80s is the lock of a released version of Apache Camel (it has %.103s), which does not use "
                     "leases: for other work choose another group or ConfigMap (option lock-name), or remove the key when no such Camel "
                     "runs any more",
                     released, name, key);
            return true;
        }
        if (is_new && leased && !fields_get(data, key_of(KEY_MARK, leased, own))) {
            snprintf(message, size, "Apache Camel leads the group %.80s in ConfigMap %.80s: write the name in the same case", leased, name);
            return true;
        }
    }

    const char *record = object_text(fields_get(fields_get(fields_get(object, "metadata"), "annotations"), RECORD_ANNOTATION));
    if (record && record[0]) {
        snprintf(message, size,
                 "ConfigMap %.80s is the lock of another elector (it has the annotation %s), which ignores what Leasehold writes: for "
                 "other work choose another ConfigMap (option lock-name), or remove the annotation when no such elector runs any more",
                 name, RECORD_ANNOTATION);
        return true;
    }
    if (json_is_true(json_object_get(object, "immutable"))) {
        snprintf(message, size,
                 "ConfigMap %.80s is immutable, so no candidate can lead with it: delete it, or choose another one (option lock-name)",
                 name);
        return true;
    }
    return false;
}

const struct dialect dialect_configmap = {
    .name = "configmap",
    .api_version = "v1",
    .kind = "ConfigMap",
    .resource = "configmaps",
    .api_group = "",
    .path_prefix = "/api/v1",
    .shared = true,
    .stamp_unit_us = US_PER_S,
    .labels = { { "provider", "camel" }, { "kind", "locks" } },
    .handover_note = "ask",
    .read = configmap_read,
    .put = configmap_put,
    .reserve = configmap_reserve,
    .each_group = configmap_each_group,
    .group_is_good = configmap_group_is_good,
    .refuse = configmap_refuse,
};
