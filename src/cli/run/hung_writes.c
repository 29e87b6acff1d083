#include "cli/run/hung_writes.h"

bool hung_writes_step(struct hung_writes *h, struct hung_writes_sample now)
{
    bool write_got_through = now.answered_writes > h->counted.answered_writes || now.renewed_us != h->counted.renewed_us;
    if (write_got_through) {
        *h = (struct hung_writes){ .counted = now };
        return false;
    }
    if (now.answered_reads == h->counted.answered_reads)
        return false;

    bool ends_round = now.unanswered_writes > h->counted.unanswered_writes;
    h->counted = now;
    h->rounds += ends_round;
    return ends_round && h->rounds >= HUNG_WRITES_ROUNDS;
}
