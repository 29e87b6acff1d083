#include "service_state/terms.h"

#include <string.h>

static const uint64_t ended = 1;

/* All fields are stored with release order and loaded with acquire order. If a reader gets a part of publication n + TERMS_SLOTS, it also
 * sees that head has reached n + TERMS_SLOTS - 1. So it knows that its copy is torn. */
static void fill(struct term_slot *slot, const struct term_snapshot *term)
{
    uint64_t uid[TERMS_UID_WORDS] = {};
    memcpy(uid, term->uid, sizeof uid);
    atomic_store_explicit(&slot->number, term->number, memory_order_release);
    atomic_store_explicit(&slot->token, term->token, memory_order_release);
    atomic_store_explicit(&slot->boot_ns, term->stop_at.boot_ns, memory_order_release);
    atomic_store_explicit(&slot->raw_ns, term->stop_at.raw_ns, memory_order_release);
    for (int i = 0; i < TERMS_UID_WORDS; i++)
        atomic_store_explicit(&slot->uid[i], uid[i], memory_order_release);
}

static void take(struct term_slot *slot, struct term_snapshot *ret)
{
    uint64_t uid[TERMS_UID_WORDS];
    ret->number = atomic_load_explicit(&slot->number, memory_order_acquire);
    ret->token = atomic_load_explicit(&slot->token, memory_order_acquire);
    ret->stop_at.boot_ns = atomic_load_explicit(&slot->boot_ns, memory_order_acquire);
    ret->stop_at.raw_ns = atomic_load_explicit(&slot->raw_ns, memory_order_acquire);
    ret->stop_at.wall_ns = 0;
    for (int i = 0; i < TERMS_UID_WORDS; i++)
        uid[i] = atomic_load_explicit(&slot->uid[i], memory_order_acquire);
    memcpy(ret->uid, uid, sizeof uid);
    ret->uid[sizeof ret->uid - 1] = '\0';
}

/* Fills the next slot and makes it the newest one. Returns false if head is no longer `head`. */
static bool publish(struct terms *t, uint64_t head, const struct term_snapshot *term)
{
    uint64_t next = (head >> 1) + 1;
    fill(&t->slot[next % TERMS_SLOTS], term);
    return atomic_compare_exchange_strong(&t->head, &head, next << 1);
}

void terms_begin(struct terms *t, const struct term_snapshot *term)
{
    /* Repeated at most once: a reader may mark the last term as ended between the load and the exchange. */
    while (!publish(t, atomic_load(&t->head), term))
        ;
}

bool terms_extend(struct terms *t, leasehold_time stop_at)
{
    uint64_t head = atomic_load(&t->head);
    if (head & ended)
        return false;
    struct term_snapshot term;
    take(&t->slot[(head >> 1) % TERMS_SLOTS], &term);
    term.stop_at = stop_at;
    return publish(t, head, &term);
}

void terms_end(struct terms *t)
{
    atomic_fetch_or(&t->head, ended);
}

bool terms_read(struct terms *t, const struct terms_clock *clock, struct term_snapshot *ret)
{
    uint64_t head = atomic_load(&t->head);
    for (;;) {
        if (head == 0 || (head & ended))
            return false;
        struct term_snapshot term;
        take(&t->slot[(head >> 1) % TERMS_SLOTS], &term);
        uint64_t seen = atomic_load(&t->head);
        if ((seen >> 1) - (head >> 1) >= TERMS_SLOTS - 1) {
            head = seen;
            continue;
        }
        /* Read the clock only now, after the end of the term was loaded (safety rule "one snapshot"). */
        if (!time_reached_by_any(clock->now(clock->data), term.stop_at)) {
            if (ret)
                *ret = term;
            return true;
        }
        /* The term has ended. Mark that for all threads, so that it cannot be extended any more. This fails if the term has just been
         * extended: then check again. */
        if (atomic_compare_exchange_strong(&t->head, &head, head | ended))
            return false;
    }
}
