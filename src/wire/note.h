/* A note about a group that its candidates keep beside the record: the annotation `leasehold.dev/NAME`, or in a shared object the key
 * `leasehold.NAME.GROUP`. Its text is a JSON object. Leaders of any version keep it when they renew. */
#ifndef LEASEHOLD_WIRE_NOTE_H
#define LEASEHOLD_WIRE_NOTE_H

#include <jansson.h>

#include "wire/dialect.h"

#define NOTE_PREFIX "leasehold.dev/"

/* Returns the text of the note, which is part of the object, or NULL. */
const char *note_text(const struct dialect *d, const json_t *object, const char *group, const char *name);

/* Returns the note, or NULL if there is none that can be read. The caller owns it. */
json_t *note_read(const struct dialect *d, const json_t *object, const char *group, const char *name);
/* The same, but NULL also if the note's "token" is not that of the term in `record`. */
json_t *note_read_of_term(const struct dialect *d, const json_t *object, const char *group, const char *name, const struct record *record);

/* Removes the note if `text` is NULL. Returns 0 or LEASEHOLD_ERR_MEMORY. After an error the object must not be used. */
int note_put(const struct dialect *d, json_t *object, const char *group, const char *name, const char *text);
/* Writes a value, whose reference it takes over. `json` may be NULL when creating it has failed. */
int note_put_json(const struct dialect *d, json_t *object, const char *group, const char *name, json_t *json);
/* Returns a merge patch that does what note_put() does. The caller owns it. NULL when out of memory. */
json_t *note_patch(const struct dialect *d, const char *group, const char *name, const char *text);

/* A note that counts only for the election that has written it. It has that one's nonce. */
int note_put_holder(const struct dialect *d, json_t *object, const char *group, const char *name, uint64_t nonce);
bool note_is_of_holder(const struct dialect *d, const json_t *object, const char *group, const char *name, const struct record *record);

#endif
