#include "wire/unready.h"

#include <inttypes.h>
#include <stdio.h>

#include "wire/note.h"
#include "wire/object.h"

bool unready_is_noted(const struct dialect *d, const json_t *object, const char *group, const struct record *record)
{
    uint64_t token = 0;
    json_t *note = note_read(d, object, group, UNREADY_NOTE);
    bool has_token = object_read_decimal(json_object_get(note, "token"), &token);
    json_decref(note);
    return has_token && record_has_marked_holder(record) && token == record->mark.token;
}

int unready_put(const struct dialect *d, json_t *object, const char *group, uint64_t token)
{
    char text[sizeof "{\"token\":\"18446744073709551615\"}"];
    snprintf(text, sizeof text, "{\"token\":\"%" PRIu64 "\"}", token);
    return note_put(d, object, group, UNREADY_NOTE, token ? text : NULL);
}
