/* An Event is stored once, in its v1 form. events.k8s.io/v1 shows the same object with other names for some members. */
#include "fake/store/internal.h"
#include "wire/object.h"

#include <string.h>

static const char *rename_member(const char *name, bool to_newer)
{
    for (const struct schema_field *f = schema_event_k8s.fields; f->name; f++)
        if (f->stored && strcmp(name, to_newer ? f->stored : f->name) == 0)
            return to_newer ? f->name : f->stored;
    return name;
}

static json_t *convert(const json_t *object, bool to_newer)
{
    const char *name;
    json_t *value;
    json_t *converted = store_must(object_new());

    json_object_foreach((json_t *)(uintptr_t)object, name, value)
    {
        const char *wanted = rename_member(name, to_newer);
        if (strcmp(name, "apiVersion") == 0)
            store_set(converted, name, json_string(to_newer ? "events.k8s.io/v1" : "v1"));
        else
            store_set(converted, wanted, json_incref(value));
    }
    return converted;
}

json_t *store_event_stored(const json_t *event)
{
    return convert(event, false);
}

json_t *store_view(const struct store_type *t, json_t *object)
{
    return t->is_other_form ? convert(object, true) : json_incref(object);
}
