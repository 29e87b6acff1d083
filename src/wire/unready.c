#include "wire/unready.h"

#include <inttypes.h>
#include <stdio.h>

#include "wire/note.h"

struct unready unready_read(const struct dialect *d, const json_t *object, const char *group, const struct record *record)
{
    json_t *note = note_read_of_term(d, object, group, UNREADY_NOTE, record);
    struct unready unready = { note ? record->mark.token : 0, json_is_true(json_object_get(note, "probed")) };
    json_decref(note);
    return unready;
}

int unready_put(const struct dialect *d, json_t *object, const char *group, struct unready note)
{
    char text[sizeof "{\"token\":\"18446744073709551615\",\"probed\":true}"];
    snprintf(text, sizeof text, "{\"token\":\"%" PRIu64 "\"%s}", note.token, note.is_probed ? ",\"probed\":true" : "");
    return note_put(d, object, group, UNREADY_NOTE, note.token ? text : NULL);
}
