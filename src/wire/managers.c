#include "wire/managers.h"

#include <leasehold/leasehold.h>
#include <string.h>

#include "base/digest.h"
#include "base/time.h"
#include "base/time_text.h"
#include "base/words.h"
#include "wire/note.h"
#include "wire/object.h"

enum { AUTHOR_MAX = 128 }; /* bytes that the server keeps of the name */

#define LEASE_API "coordination.k8s.io/v1"
#define RENEW_TIME "f:renewTime"
#define LEASEHOLD "leasehold" /* the name under which the server stores our writes, unless the program sets another User-Agent */

/* Returns true when all members of `set` are among `known`. */
static bool has_only(const json_t *set, const char *const *known)
{
    const char *key;
    json_t *value;
    json_object_foreach((json_t *)(uintptr_t)set, key, value)
    {
        if (!words_have(known, key))
            return false;
    }
    return true;
}

/* The key "." stands for the map itself. */
static bool has_only_our_annotations(const json_t *set)
{
    static const char prefix[] = "f:" NOTE_PREFIX;
    const char *key;
    json_t *value;
    json_object_foreach((json_t *)(uintptr_t)set, key, value)
    {
        if (strcmp(key, ".") != 0 && strncmp(key, prefix, strlen(prefix)) != 0)
            return false;
    }
    return true;
}

static const json_t *entries_of(const json_t *object)
{
    return json_object_get(json_object_get(object, "metadata"), "managedFields");
}

static const json_t *spec_of(const json_t *entry)
{
    return json_object_get(json_object_get(entry, "fieldsV1"), "f:spec");
}

/* Returns true when this entry owns only what an elector writes into a Lease. An entry of an apply counts as another client's, even if
 * it owns only these fields: the server needs it to find out what a later apply leaves out. */
static bool is_of_an_elector(const json_t *entry)
{
    static const char *const parts[] = { "f:metadata", "f:spec", NULL }, *const metadata[] = { "f:annotations", NULL };
    static const char *const spec[] = {
        ".", "f:holderIdentity", "f:leaseDurationSeconds", "f:acquireTime", RENEW_TIME, "f:leaseTransitions", NULL
    };

    if (!object_says(entry, "operation", "Update") || json_object_get(entry, "subresource"))
        return false;

    const json_t *fields = json_object_get(entry, "fieldsV1"), *owned = json_object_get(fields, "f:metadata");
    bool has_known_parts = json_is_object(fields) && has_only(fields, parts);
    bool has_known_metadata = has_only(owned, metadata) && has_only_our_annotations(json_object_get(owned, "f:annotations"));
    return has_known_parts && has_known_metadata && has_only(spec_of(entry), spec);
}

static bool is_short(const json_t *entries)
{
    const json_t *entry = json_array_get(entries, 0);
    return json_array_size(entries) == 1 && json_object_size(json_object_get(entry, "fieldsV1")) == 1 &&
           json_object_size(spec_of(entry)) == 1;
}

static uint64_t author_of(const char *name, size_t size)
{
    if (size == strlen(LEASEHOLD) && memcmp(name, LEASEHOLD, size) == 0)
        return RECORD_BY_LEASEHOLD;
    return digest_bytes(DIGEST_START, name, size);
}

void managers_read_author(const json_t *object, struct record_version *version)
{
    const json_t *entries = entries_of(object);
    version->author = version->authored = 0;
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);
        const char *manager = object_text(json_object_get(entry, "manager")), *time = object_text(json_object_get(entry, "time"));
        if (!json_object_get(spec_of(entry), RENEW_TIME))
            continue;
        if (!manager || version->author) { /* two owners: one has only repeated what the other wrote, and we cannot tell which */
            version->author = version->authored = 0;
            return;
        }
        version->author = author_of(manager, strlen(manager));
        if (version->author != RECORD_BY_LEASEHOLD && time)
            version->authored = digest_bytes(DIGEST_START, time, strlen(time));
    }

    const json_t *spec = json_object_get(object, "spec"); /* a ConfigMap has none */
    bool lacks_time = spec && !json_object_get(spec, "renewTime");
    if (version->author == 0 && json_array_size(entries) > 0 && lacks_time)
        version->author = RECORD_WITHOUT_TIME;
}

/* These times are cut to whole seconds. */
static int64_t latest_us(const json_t *parent, const char *key)
{
    const char *text = object_text(json_object_get(parent, key));
    int64_t us;
    return text && time_text_parse(text, &us) == 0 ? us + US_PER_S : INT64_MAX;
}

/* Returns the entry that owns spec.renewTime, or NULL. */
static json_t *owner_of_time(const json_t *entries)
{
    for (size_t i = 0; i < json_array_size(entries); i++)
        if (json_object_get(spec_of(json_array_get(entries, i)), RENEW_TIME))
            return json_array_get(entries, i);
    return NULL;
}

/* The time of creation counts, too, since a Lease that was created again from a backup can have the old list. */
int64_t managers_written_us(const json_t *object)
{
    const json_t *entry = owner_of_time(entries_of(object));
    return time_max(latest_us(entry, "time"), latest_us(json_object_get(object, "metadata"), "creationTimestamp"));
}

bool managers_can_be_short(const json_t *object)
{
    const json_t *entries = entries_of(object);
    struct record_version version;
    managers_read_author(object, &version);
    bool has_author = version.author != 0 && version.author != RECORD_WITHOUT_TIME;
    if (!object_is(object, LEASE_API, "Lease") || !has_author || is_short(entries))
        return false;

    for (size_t i = 0; i < json_array_size(entries); i++)
        if (!is_of_an_elector(json_array_get(entries, i)))
            return false;
    return true;
}

/* Returns the list with only the entry that owns spec.renewTime, and only this field in it. NULL when out of memory. */
static json_t *short_list(const json_t *entries)
{
    json_t *entry = json_copy(owner_of_time(entries));
    if (entry && json_object_set_new(entry, "fieldsV1", json_pack("{s:{s:{}}}", "f:spec", RENEW_TIME)) == 0)
        return json_pack("[o]", entry);
    json_decref(entry);
    return NULL;
}

/* A Lease that was created or replaced without any field has no list, and the server begins none until a write brings an entry
 * (k8s.io/apimachinery, skipNonAppliedManager). Ours owns nothing: a server that only stores it must not seem to name an author. */
static json_t *first_list(void)
{
    return json_pack("[{s:s, s:s, s:s, s:s, s:{}}]", "manager", LEASEHOLD, "operation", "Update", "apiVersion", LEASE_API, "fieldsType",
                     "FieldsV1", "fieldsV1");
}

/* Returns the list that the next write sends, or NULL. */
static json_t *next_list(const json_t *object)
{
    if (json_array_size(entries_of(object)) == 0)
        return object_is(object, LEASE_API, "Lease") ? first_list() : NULL;
    return managers_can_be_short(object) ? short_list(entries_of(object)) : NULL;
}

void managers_extract(json_t *object, struct record_version *version)
{
    json_t *list = next_list(object);
    managers_read_author(object, version);
    if (!list || json_object_set_new(json_object_get(object, "metadata"), "managedFields", list) < 0)
        object_drop_managed_fields(object);
}

uint64_t managers_author(const char *user_agent)
{
    const char *name = user_agent[0] ? user_agent : LEASEHOLD;
    size_t size = strcspn(name, "/");
    for (size_t i = 0; i < size; i++)
        if (name[i] < ' ' || name[i] > '~')
            return 0;
    return author_of(name, size < AUTHOR_MAX ? size : AUTHOR_MAX);
}

int managers_append_author(char *path, size_t size)
{
    static const char query[] = "?fieldManager=leasehold";
    size_t used = strlen(path);
    if (used + sizeof query > size)
        return LEASEHOLD_ERR_LIMIT;
    memcpy(path + used, query, sizeof query);
    return 0;
}
