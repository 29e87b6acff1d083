#include "witness/limit.h"

enum { ROUNDING_NS = 1000 };

enum limit limit_of(const struct early_write *write)
{
    const struct testimony *knew = &write->knew;
    const struct record *replaced = write->replaced;
    bool had_to_wait = knew->decided_at + ROUNDING_NS < knew->free_at;
    bool renews = write->written->kind == RECORD_HELD && write->written->mark.token != 0;
    /* Only a leader need not wait: it restores its record, unless it knows of a later holder. */
    if (had_to_wait)
        return renews && knew->led_last ? LIMIT_SECOND_EDIT : LIMIT_NONE;

    bool is_missing = replaced->kind == RECORD_ABSENT, looks_released = witness_looks_released(replaced);
    bool has_waited = knew->free_at > knew->changed_at;
    if (write->by_promises && has_waited)
        return LIMIT_UNINFORMED_HEIRS;
    if (!knew->knew_a_holder && (is_missing || looks_released))
        return LIMIT_NEWCOMER;

    /* The lock looks as it did before the holder's last write. */
    bool is_own = replaced->kind == RECORD_HELD && replaced->mark.nonce == write->written->mark.nonce;
    if (knew->changed_at <= write->renewed_at || is_own)
        return is_missing ? LIMIT_SECOND_EDIT : LIMIT_SAME_RECORD;
    if (looks_released && (!has_waited || replaced->kind == RECORD_HELD))
        return LIMIT_FALSE_RELEASE;
    return has_waited ? LIMIT_LONGER_LEASE : LIMIT_NONE;
}

const char *limit_name(enum limit limit)
{
    static const char *const names[LIMITS] = {
        [LIMIT_NONE] = "none",
        [LIMIT_NEWCOMER] = "newcomer",
        [LIMIT_SECOND_EDIT] = "second-edit",
        [LIMIT_FALSE_RELEASE] = "false-release",
        [LIMIT_SAME_RECORD] = "same-record",
        [LIMIT_LONGER_LEASE] = "longer-lease",
        [LIMIT_UNINFORMED_HEIRS] = "uninformed-heirs",
        [LIMIT_OTHER_ELECTOR] = "other-elector",
        [LIMIT_WRONG_CLOCK] = "wrong-clock",
        [LIMIT_WRONG_TIME] = "wrong-time",
        [LIMIT_CLONED_NODE] = "cloned-node",
    };
    return names[limit];
}
