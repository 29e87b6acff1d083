/* Splits the byte stream of a watch into events. The stream may arrive in pieces of any size.
 *
 * Here: a sequence of JSON objects {"type","object"}, with or without newlines between them, or the same in protobuf, with the length
 * before each event. The first byte of an event shows which it is. Not here: resuming a watch, connections. */
#ifndef LEASEHOLD_WIRE_WATCH_H
#define LEASEHOLD_WIRE_WATCH_H

#include <jansson.h>
#include <stddef.h>

enum {
    WATCH_EVENT_MAX = 2 << 20,              /* bytes of one event */
    WATCH_BUFFER_MAX = 2 * WATCH_EVENT_MAX, /* bytes that were fed, but not yet taken as events */
};

enum watch_type { WATCH_ADDED = 0, WATCH_MODIFIED, WATCH_DELETED, WATCH_BOOKMARK, WATCH_ERROR };

struct watch_event {
    enum watch_type type;
    json_t *object; /* for WATCH_ERROR a Status */
};

struct watch_decoder {
    char *buffer;
    size_t size, capacity;
    size_t start;   /* where the next event begins; everything before it was taken */
    size_t scanned; /* everything before this index was looked at */
    size_t depth;   /* number of open brackets at `scanned` */
    bool in_string, escaped;
    int error; /* once set, the stream can no longer be used; 0: no error */
};

/* Frees the memory. Afterwards all fields are zero, as in a new decoder, and it can be used again. */
void watch_decoder_free(struct watch_decoder *d);

/* Adds bytes of the stream. The work grows only with the number of bytes, however they are cut into pieces.
 *
 * Returns 0, LEASEHOLD_ERR_MEMORY, or LEASEHOLD_ERR_LIMIT when more than WATCH_BUFFER_MAX bytes wait. The limit is
 * never reached if no piece is larger than WATCH_EVENT_MAX and watch_decoder_next() is called after each one until it
 * returns 0. After an error of this function or of watch_decoder_next(), both return that error until
 * watch_decoder_free(). */
int watch_decoder_feed(struct watch_decoder *d, const char *bytes, size_t size);

/* Takes the next complete event. Events of an unknown type are skipped.
 *
 * Returns 1 and the event in *ret; drop its object with json_decref(). Returns 0 when no event is complete yet.
 * Otherwise returns LEASEHOLD_ERR_PROTOCOL when the stream is not a sequence of events, LEASEHOLD_ERR_LIMIT when an
 * event is larger than WATCH_EVENT_MAX, or LEASEHOLD_ERR_MEMORY. */
int watch_decoder_next(struct watch_decoder *d, struct watch_event *ret);

/* Returns true when the next event is protobuf, complete or not. */
bool watch_decoder_is_protobuf(const struct watch_decoder *d);

#endif
