#include "sim/trace.h"

#include <stdio.h>

#define STAMP_SHOWN INT64_C(1000000000000)
enum { AUTHOR_SHOWN = 1000 };

static const char *purpose_name(enum election_purpose purpose)
{
    static const char *const names[] = { "acquires", "renews", "releases" };
    return names[purpose];
}

static void say_record(const struct record *r)
{
    static const char *const kinds[] = { "absent", "emptied", "unreadable", "held" };
    printf(" %s%s%s for %lld ms, transitions %d", kinds[r->kind], r->kind == RECORD_HELD ? " by " : "", r->holder,
           (long long)r->duration_ms, r->transitions);
    if (r->mark.present)
        printf(", mark(%snonce %04llx, %lld ms, transitions %d, token %llu%s)", r->mark.names_holder ? "holder, " : "",
               (unsigned long long)(r->mark.nonce & 0xffff), (long long)r->mark.duration_ms, r->mark.transitions,
               (unsigned long long)r->mark.token, r->mark.released ? ", released" : "");
}

/* Timestamps and authors are only compared, so their last digits suffice. */
static void say_state(const struct fact *f)
{
    say_record(f->after);
    if (f->after->kind != RECORD_ABSENT)
        printf(", time %lld, author %llu, uid %.8s", (long long)(f->after->renew_us % STAMP_SHOWN),
               (unsigned long long)(f->version.author % AUTHOR_SHOWN), f->version.uid);
}

static void say_lock(const struct fact *f)
{
    switch (f->kind) {
    case FACT_RECEIVED:
        printf("is shown rv=%llu:", (unsigned long long)f->version.resource_version);
        say_state(f);
        break;
    case FACT_APPLIED:
        printf("%s%s rv=%llu (decided at %.6f):", purpose_name(f->purpose), f->write == ELECTION_WRITE_CREATE ? " by creating it" : "",
               (unsigned long long)f->version.resource_version, (double)f->sent / 1e9);
        say_state(f);
        break;
    case FACT_ANSWERED:
        printf("has rv=%llu acknowledged", (unsigned long long)f->version.resource_version);
        break;
    default:
        printf("an operator %s, rv=%llu:", f->note, (unsigned long long)f->version.resource_version);
        say_state(f);
        break;
    }
}

static void say_term(const struct fact *f)
{
    switch (f->kind) {
    case FACT_STARTED:
        printf("leads, term %llu token %llu, work dead by %.6f", (unsigned long long)f->term, (unsigned long long)f->token,
               (double)f->sent / 1e9);
        break;
    case FACT_RESUMED:
        printf("continues term %llu after a pause, work dead by %.6f", (unsigned long long)f->term, (double)f->sent / 1e9);
        break;
    case FACT_EXTENDED:
        printf("extends term %llu, work dead by %.6f", (unsigned long long)f->term, (double)f->sent / 1e9);
        break;
    case FACT_STOP:
        printf("stops term %llu: %s%s", (unsigned long long)f->term, election_reason_name(f->reason), f->flag ? ", kills" : "");
        break;
    case FACT_STOPPED:
        printf("has stopped term %llu", (unsigned long long)f->term);
        break;
    case FACT_WORK_BEGINS:
        printf("works in term %llu", (unsigned long long)f->term);
        break;
    case FACT_TOLD:
        printf("is told that %s leads", f->identity[0] ? f->identity : "nobody");
        break;
    case FACT_STORED:
        printf("writes to the store of its work in term %llu, token %llu: %s", (unsigned long long)f->term, (unsigned long long)f->token,
               f->flag ? "taken" : "refused");
        break;
    default:
        printf("works no more in term %llu", (unsigned long long)f->term);
        break;
    }
}

static bool is_bookkeeping(const struct fact *f)
{
    if (f->kind == FACT_TIME || f->kind == FACT_HINDERED || f->kind == FACT_DEAF || f->kind == FACT_FROZEN)
        return true;
    return f->kind == FACT_SAMPLE || f->kind == FACT_SENT || f->kind == FACT_SPINS || (f->kind == FACT_TOLD && !f->identity) ||
           f->kind == FACT_ADRIFT || f->kind == FACT_JOINED || f->kind == FACT_PROMISED || (f->kind == FACT_STORED && f->flag);
}

static void say(const struct fact *f, int node)
{
    switch (f->kind) {
    case FACT_PROCESS:
        printf("begins on node %c, lease %.1f s, renews every %.3f s, retries every %.3f s", 'a' + node, (double)f->lease_ns / 1e9,
               (double)f->renew_ns / 1e9, (double)f->retry_ns / 1e9);
        break;
    case FACT_SUCCEEDS:
        printf("has the local lock of #%d", f->other);
        break;
    case FACT_REBOOTED:
        printf("runs in the Pod of #%d after a reboot", f->other);
        break;
    case FACT_CLONED:
        printf("runs in a copy of the Pod of #%d", f->other);
        break;
    case FACT_DATED:
        printf("is shown an age of %.3f s by the server's clock, and %.3f s by its own", (double)f->server_age_ns / 1e9,
               (double)f->age_ns / 1e9);
        break;
    case FACT_NOTED:
        printf("changes the note `withdrawn`%s", withdrawals_cover(f->withdrawn, f->after) ? ", which covers the record" : "");
        break;
    case FACT_WITHDRAWS:
        printf("withdraws");
        break;
    case FACT_RESEATED:
        printf("takes a new seat");
        break;
    case FACT_CLOSES:
        printf("begins to close");
        break;
    case FACT_CLOSED:
        printf("has closed");
        break;
    case FACT_GONE:
        printf("is gone");
        break;
    case FACT_RECEIVED:
    case FACT_APPLIED:
    case FACT_ANSWERED:
    case FACT_OPERATED:
        say_lock(f);
        break;
    case FACT_CONFLICT:
        printf("is told that its write came too late");
        break;
    case FACT_FAULT:
        printf("! %s", f->note);
        break;
    case FACT_HEALED:
        printf("all faults are over; somebody has to lead by %.3f", (double)f->sent / 1e9);
        break;
    case FACT_END:
        printf("the end");
        break;
    case FACT_KINDS:
        printf("BROKEN %s", f->note);
        break;
    default:
        say_term(f);
        break;
    }
}

void trace_fact(struct world *w, int group, const struct fact *f)
{
    const struct process *p = f->who == SIM_NOBODY ? NULL : &w->process[f->who];
    if (is_bookkeeping(f))
        return;
    printf("%11.6f ", (double)f->at / 1e9);
    if (group >= 0 && w->group[group].name[0])
        printf("[%s] ", w->group[group].name);
    if (p)
        printf("%s#%d ", p->name, f->who);
    say(f, p ? p->node : 0);
    for (int i = 0; p && f->kind == FACT_APPLIED && i < w->process_count; i++)
        if (witness_is_heir(&w->group[group].judge.ledger[i].witness, &f->after->mark))
            printf(", heir #%d", i);
    putchar('\n');
}
