#include "election/record.h"

#include <string.h>

#include "base/time.h"

/* 9999-12-31T23:59:59 UTC, the last second that RFC 3339 can write. */
static const int64_t last_stamp_us = INT64_C(253402300799) * US_PER_S;

bool record_has_valid_mark(const struct record *r)
{
    if (r->kind == RECORD_HELD)
        return r->mark.present && r->mark.names_holder;
    return r->kind == RECORD_EMPTIED && r->mark.present && r->mark.transitions == r->transitions;
}

bool record_has_marked_holder(const struct record *r)
{
    return r->kind == RECORD_HELD && record_has_valid_mark(r);
}

bool record_is_held_by(const struct record *r, uint64_t nonce)
{
    return record_has_marked_holder(r) && r->mark.nonce == nonce;
}

int64_t record_short_lease_ms(const struct record *r)
{
    if (!record_has_valid_mark(r) || r->mark.duration_ms <= 0)
        return r->duration_ms;
    return r->mark.heir_lease_ms > 0 ? r->mark.heir_lease_ms : r->mark.duration_ms;
}

int64_t record_silence_ns(const struct record *r)
{
    return time_from_ms(record_short_lease_ms(r)) / 3 * 2;
}

bool record_mark_equal(const struct record_mark *a, const struct record_mark *b)
{
    if (a->present != b->present)
        return false;
    return !a->present || (a->names_holder == b->names_holder && a->released == b->released && a->transitions == b->transitions &&
                           a->nonce == b->nonce && a->duration_ms == b->duration_ms && a->token == b->token && a->priority == b->priority &&
                           a->heir_lease_ms == b->heir_lease_ms && memcmp(a->heir, b->heir, sizeof a->heir) == 0);
}

bool record_equal(const struct record *a, const struct record *b)
{
    return a->kind == b->kind && strcmp(a->holder, b->holder) == 0 && a->duration_ms == b->duration_ms && a->acquire_us == b->acquire_us &&
           a->renew_us == b->renew_us && a->transitions == b->transitions && a->rest == b->rest && record_mark_equal(&a->mark, &b->mark);
}

bool record_version_equal(const struct record_version *a, const struct record_version *b)
{
    return a->resource_version == b->resource_version && strcmp(a->uid, b->uid) == 0;
}

int64_t record_next_stamp(int64_t now_us, int64_t replaced, int64_t highest, int64_t unit)
{
    int64_t stamp = now_us;
    /* A stamp in the far future cannot grow any more. Then only the mark changes, which is enough. */
    if (replaced < last_stamp_us - unit && stamp < replaced + unit)
        stamp = replaced + unit;
    if (stamp < highest + unit && highest < last_stamp_us - unit)
        stamp = highest + unit;
    if (stamp < unit)
        stamp = unit;
    return (stamp + unit - 1) / unit * unit; /* round up, so that a peer never sees a stamp from before the write */
}

int64_t record_whole_second(int64_t stamp_us)
{
    return stamp_us < last_stamp_us ? stamp_us / US_PER_S * US_PER_S : 0;
}

bool record_is_ahead(const struct record *r, int64_t now_us, int64_t assumed_ns)
{
    int64_t lease_ns = r->kind == RECORD_HELD ? time_from_ms(record_short_lease_ms(r)) : 0;
    return r->renew_us > now_us + (lease_ns > 0 ? lease_ns : assumed_ns) / NS_PER_US;
}

void record_released(struct record *ret, const struct record *held, int64_t stamp_us, uint64_t nonce, int64_t duration_ms, uint64_t token)
{
    /* After so short a term the work may be unable to run there. So no candidate lets that one go first, else it could lead again and
     * again, and no work would ever run. */
    bool was_short = held->kind == RECORD_HELD && stamp_us - held->acquire_us < duration_ms * 1000;

    memset(ret, 0, sizeof *ret);
    ret->kind = RECORD_EMPTIED;
    ret->duration_ms = MS_PER_S;
    ret->acquire_us = ret->renew_us = stamp_us;
    ret->transitions = held->transitions;
    ret->mark = (struct record_mark){
        .present = true,
        .released = true,
        .transitions = held->transitions,
        .nonce = nonce,
        .duration_ms = duration_ms,
        .token = token,
        .priority = was_short ? 0 : held->mark.priority,
    };
}
