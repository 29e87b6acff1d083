#include "wire/tries.h"

#include <stdio.h>

#include "base/time_text.h"
#include "wire/note.h"
#include "wire/object.h"

enum { COUNT_MAX = 100 };

void tries_read(const struct dialect *d, const json_t *object, const char *group, struct tries *ret)
{
    json_t *note = note_read(d, object, group, TRIES_NOTE);
    const char *time = object_text(json_object_get(note, "acquireTime"));
    json_int_t count = json_integer_value(json_object_get(note, "count"));
    *ret = (struct tries){};
    if (time && count > 0 && time_text_parse(time, &ret->acquire_us) == 0)
        ret->count = count < COUNT_MAX ? (int)count : COUNT_MAX;
    json_decref(note);
}

int tries_put(const struct dialect *d, json_t *object, const char *group, const struct tries *tries)
{
    char time[TIME_TEXT_MICRO_SIZE], text[TIME_TEXT_MICRO_SIZE + 64];
    time_text_format(tries->acquire_us, time);
    snprintf(text, sizeof text, "{\"count\":%d,\"acquireTime\":\"%s\"}", tries->count, time);
    return note_put(d, object, group, TRIES_NOTE, text);
}
