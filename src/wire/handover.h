/* An operator can ask the holder of a lock to hand it over (`leasehold resign`, `transfer`). The request is written
 * beside the record. Before its request, `transfer` makes an offer to the next leader.
 *
 * A request names the term that is to end, by its fencing token. When that term is over, the request has no meaning any
 * more. So it cannot end a later term, even before the next leader has removed it. The same is true for an offer.
 *
 *   {"offer": {"token": "7", "id": "9c…", "to": "b"}}                        transfer asks b; the leader works on
 *   {"offer": {"token": "7", "id": "9c…", "to": "b", "accepted": "b_0f"}}    b would lead; "declined": it does not campaign
 *   {"token": "7", "to": "b"}                                                the leader of term 7 resigns
 *   {"token": "9", "exact": false}                                           the leader of the term in version 9 resigns
 *   {"token": "7", "to": "b", "share": true}                                 b leads less than its share of the groups
 *
 * The record contains the token only after the first renewal. Before that, the version of the object stands for it. It is
 * the token itself, unless the object has changed since the term began.
 *
 * When an offer is written, a request beside it stays. */
#ifndef LEASEHOLD_WIRE_HANDOVER_H
#define LEASEHOLD_WIRE_HANDOVER_H

#include <jansson.h>

#include "election/record.h"
#include "wire/dialect.h"

enum {
    HANDOVER_SIZE_MAX = 2048, /* longer texts are ignored */
    HANDOVER_ID_MAX = 32,     /* bytes */
};

/* How many retry periods a candidate holds back if the request names another one. If the named candidate has not acquired the lock by then,
 * it has ended. */
enum { HANDOVER_HOLD_BACK_RETRIES = 3 };
/* How many retry periods a leader holds back after it has handed over to a named candidate, so that the others campaign before it. */
enum { HANDOVER_STAY_AWAY_RETRIES = 6 };

enum handover_answer { HANDOVER_UNANSWERED = 0, HANDOVER_ACCEPTED, HANDOVER_DECLINED };

struct handover_offer {
    uint64_t token;                      /* the term during which the offer is valid; 0: no offer */
    bool inexact;                        /* as in struct handover */
    char id[HANDOVER_ID_MAX + 1];        /* different for every offer */
    char to[LEASEHOLD_IDENTITY_MAX + 1]; /* the candidate that is asked */
    enum handover_answer answer;
    char by[LEASEHOLD_IDENTITY_MAX + 1]; /* the candidate that has answered */
};

struct handover {
    uint64_t token;                      /* the term that is to end; 0: no request */
    bool inexact;                        /* `token` is a version of the object in which this term had the lock */
    char to[LEASEHOLD_IDENTITY_MAX + 1]; /* the candidate that is to lead next; "": any */
    bool for_share;                      /* a member asks, with `balance even` */
    struct handover_offer offer;
};

/* Reads a request, an offer, or both. Returns false when `text` has neither or is NULL, and leaves *ret unchanged. */
bool handover_parse(const char *text, struct handover *ret);
/* The same for the note in a lock object. */
bool handover_read(const struct dialect *d, const json_t *object, const char *group, struct handover *ret);
/* Returns the text, which the caller frees with free(3). NULL when out of memory. */
char *handover_format(const struct handover *h);
/* Writes the request and the offer into a lock object, or removes both if `h` is NULL. Returns 0 or
 * LEASEHOLD_ERR_MEMORY. After an error the object must not be used. */
int handover_put(const struct dialect *d, json_t *object, const char *group, const struct handover *h);

/* Returns true when a request or offer with these fields means the term whose fencing token is `term`. */
bool handover_is_about(uint64_t token, bool inexact, uint64_t term);
/* Returns true when `to` means the candidate with this identity: it is the identity, or the identity without `_` and
 * the hexadecimal digits at its end. */
bool handover_means(const char *to, const char *identity);

#endif
