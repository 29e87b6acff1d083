#include "wire/unready.h"

#include <inttypes.h>
#include <stdio.h>

#include "wire/note.h"
#include "wire/object.h"

struct unready unready_read(const struct dialect *d, const json_t *object, const char *group, const struct record *record)
{
    uint64_t token = 0;
    json_t *note = note_read(d, object, group, UNREADY_NOTE);
    bool has_token = object_read_decimal(json_object_get(note, "token"), &token);
    bool is_probed = json_is_true(json_object_get(note, "probed"));
    json_decref(note);

    bool is_of_term = has_token && record_has_marked_holder(record) && token == record->mark.token;
    return is_of_term ? (struct unready){ token, is_probed } : (struct unready){ 0 };
}

int unready_put(const struct dialect *d, json_t *object, const char *group, struct unready note)
{
    char text[sizeof "{\"token\":\"18446744073709551615\",\"probed\":true}"];
    snprintf(text, sizeof text, "{\"token\":\"%" PRIu64 "\"%s}", note.token, note.is_probed ? ",\"probed\":true" : "");
    return note_put(d, object, group, UNREADY_NOTE, note.token ? text : NULL);
}
