#include "wire/stopping.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/time_text.h"
#include "wire/note.h"
#include "wire/object.h"

int64_t stopping_read(const struct dialect *d, const json_t *object, const char *group, const struct record *record)
{
    json_t *note = note_read_of_term(d, object, group, STOPPING_NOTE, record);
    int64_t since_us = object_time(json_object_get(note, "since"));
    json_decref(note);
    return since_us;
}

int stopping_put(const struct dialect *d, json_t *object, const char *group, uint64_t token, int64_t since_us)
{
    char since[TIME_TEXT_MICRO_SIZE], text[sizeof "{\"token\":\"18446744073709551615\",\"since\":\"\"}" + sizeof since];
    time_text_format(since_us, since);
    snprintf(text, sizeof text, "{\"token\":\"%" PRIu64 "\",\"since\":\"%s\"}", token, since);
    return note_put(d, object, group, STOPPING_NOTE, text);
}
