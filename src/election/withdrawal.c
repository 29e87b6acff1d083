#include "election/withdrawal.h"

#include <string.h>

#include "election/outlive.h"

uint64_t withdrawal_term(uint64_t nonce, uint64_t token)
{
    /* The factor is odd, so each token gives another id. It is large, so the id differs from the seats of the process. */
    return nonce + (token + 1) * UINT64_C(0x9e3779b97f4a7c15);
}

uint64_t withdrawal_objection(uint64_t nonce)
{
    return withdrawal_term(nonce, UINT64_MAX - 1); /* no term has this token */
}

static uint64_t term_of(const struct record *r)
{
    return withdrawal_term(r->mark.nonce, r->mark.token);
}

static bool is_needed(const struct record *r, uint64_t id)
{
    if (!id || !record_has_marked_holder(r) || !r->mark.heir[0])
        return false;
    return id == term_of(r) || outlive_names(r->mark.heir, id);
}

bool withdrawals_have(const struct withdrawals *w, uint64_t id)
{
    for (int i = 0; i < WITHDRAWALS_MAX; i++)
        if (id && w->ids[i] == id)
            return true;
    return false;
}

bool withdrawals_cover(const struct withdrawals *w, const struct record *r)
{
    for (int i = 0; i < WITHDRAWALS_MAX; i++)
        if (is_needed(r, w->ids[i]))
            return true;
    return false;
}

void withdrawals_add(struct withdrawals *w, const struct record *r, uint64_t id)
{
    if (!id || withdrawals_have(w, id))
        return;

    size_t dropped = WITHDRAWALS_MAX - 1;
    while (dropped > 0 && is_needed(r, w->ids[dropped]))
        dropped--;
    memmove(w->ids + 1, w->ids, dropped * sizeof *w->ids);
    w->ids[0] = id;
}

void withdrawals_add_needed(struct withdrawals *w, const struct record *r, const struct withdrawals *from)
{
    for (int i = 0; i < WITHDRAWALS_MAX; i++)
        if (is_needed(r, from->ids[i]))
            withdrawals_add(w, r, from->ids[i]);
}

static bool is_same_process(uint64_t ended, uint64_t nonce)
{
    return ended && (ended & RECORD_NONCE_OF_PROCESS) == (nonce & RECORD_NONCE_OF_PROCESS);
}

void withdrawals_add_ended(struct withdrawals *w, const struct record *r, const uint64_t *ended, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (is_same_process(ended[i], r->mark.nonce))
            withdrawals_add(w, r, term_of(r));
        for (int k = 0; k < RECORD_HEIRS_MAX; k++)
            if (is_same_process(ended[i], r->mark.heir[k]))
                withdrawals_add(w, r, r->mark.heir[k]);
    }
}
