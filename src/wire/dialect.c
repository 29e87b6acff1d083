#include "wire/dialect.h"

#include <stdio.h>
#include <string.h>

#include "wire/fields.h"

static const struct dialect *const dialects[] = { &dialect_lease, &dialect_configmap, NULL };

const struct dialect *dialect_find(const char *name)
{
    for (const struct dialect *const *d = dialects; *d; d++)
        if (strcmp((*d)->name, name) == 0)
            return *d;
    return NULL;
}

bool dialect_may_refuse(const struct dialect *d, const json_t *object)
{
    return !d->shared || d->refuse(object, NULL, NULL, 0);
}

json_t *dialect_new_object(const struct dialect *d, const char *namespace_, const char *name)
{
    json_t *object = json_pack("{s:s, s:s, s:{s:s, s:s}}", "apiVersion", d->api_version, "kind", d->kind, "metadata", "name", name,
                               "namespace", namespace_);
    json_t *metadata = json_object_get(object, "metadata");
    for (int i = 0; object && i < DIALECT_LABELS && d->labels[i].name; i++) {
        json_t *labels = fields_child(metadata, "labels");
        if (!labels || fields_set(labels, d->labels[i].name, json_string(d->labels[i].value)) < 0) {
            json_decref(object);
            return NULL;
        }
    }
    return object;
}

bool dialect_is_large(size_t bytes, const char *kind, const char *name, char *message, size_t size)
{
    enum { KIB = 1024 };
    /* The message does not have the number of bytes, because that changes with every write. So the same fact always
     * gives the same message. */
    static const struct {
        const char *kind;
        size_t above_kib;
        const char *consequence;
    } bounds[] = {
        { "ConfigMap", DIALECT_FULL_KIB,
          "the API server refuses to store more than 1024, so there is no room for new groups: stop the candidates of some groups, then "
          "move these groups to other objects (option lock-name)" },
        { "ConfigMap", 256,
          "every candidate receives all of it with every renewal: spread the groups over several objects (option lock-name), but stop all "
          "candidates of a group before it moves" },
        { "Lease", 224, "the API server allows 256 KiB of annotations: remove some before it rejects a renewal" },
    };
    for (size_t i = 0; i < sizeof bounds / sizeof *bounds; i++) {
        if (strcmp(kind, bounds[i].kind) == 0 && bytes > bounds[i].above_kib * KIB) {
            snprintf(message, size, "%s %.80s has more than %zu KiB, and %s", kind, name, bounds[i].above_kib, bounds[i].consequence);
            return true;
        }
    }
    return false;
}
