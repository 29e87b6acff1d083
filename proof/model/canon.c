/* Writes a state as bytes, with only those values that can make a difference in the future. Times are relative to now, and all times in
 * the far past are equal. Versions and stamps are written as they are.
 *
 * Candidates that differ only in their names are interchangeable, since names are only compared with each other. So the processes are
 * sorted by their parts without the names, and the names are replaced by numbers in the order in which they occur. */
#include "model/state.h"

#include <string.h>

#include "base/bug.h"

enum {
    OLD_MS = 120000, /* more than any duration of a search: times before that make no difference */
    NAMES_MAX = 96,  /* names in one part */
    PART_MAX = MODEL_CANON_MAX / (MODEL_CANDIDATES_MAX + 2),
};

/* The part of a state that belongs to one process, or to none. Names are not among the bytes, but in a list of their own. */
struct out {
    uint8_t bytes[PART_MAX];
    size_t size;
    int64_t now;
    uint64_t identity, nonce; /* of the process that this part belongs to */
    uint64_t names[NAMES_MAX];
    size_t name_count;
};

static void put(struct out *o, int64_t value)
{
    uint64_t v = ((uint64_t)value << 1) ^ (uint64_t)(value >> 63); /* small numbers need few bytes, also negative ones */
    BUG_UNLESS(o->size + 10 <= PART_MAX);
    for (; v >= 128; v >>= 7)
        o->bytes[o->size++] = (uint8_t)(v | 128);
    o->bytes[o->size++] = (uint8_t)v;
}

/* An identity or a nonce. `own` is that of the process that the part belongs to. */
static void put_name(struct out *o, uint64_t name, uint64_t own)
{
    put(o, name == 0 ? 0 : name == own ? 1 : 2);
    if (name == 0 || name == own)
        return;
    BUG_UNLESS(o->name_count < NAMES_MAX);
    o->names[o->name_count++] = name;
}

/* A time that matters only while it is in the future. */
static void put_end(struct out *o, int64_t ns)
{
    put(o, ns == LEASEHOLD_NEVER ? -1 : ns <= o->now ? 0 : ns - o->now);
}

/* A time in the past. */
static void put_past(struct out *o, int64_t ns)
{
    int64_t ago = o->now - ns, old = OLD_MS * INT64_C(1000000);
    put(o, ago < old ? ago : old);
}

static void put_record(struct out *o, const struct record *r)
{
    put(o, r->kind);
    if (r->kind == RECORD_ABSENT)
        return;
    put_name(o, (uint64_t)r->holder[0], o->identity);
    put(o, r->duration_ms);
    put(o, r->acquire_us);
    put(o, r->renew_us);
    put(o, r->transitions);
    put(o, r->mark.names_holder | r->mark.released << 1 | r->mark.present << 2);
    put_name(o, r->mark.nonce, o->nonce);
    put(o, r->mark.transitions);
    put(o, r->mark.duration_ms);
    put(o, (int64_t)r->mark.token);
    put(o, r->mark.heir_lease_ms);
    for (int i = 0; i < RECORD_HEIRS_MAX; i++)
        put_name(o, r->mark.heir[i], o->nonce);
}

static void put_version(struct out *o, const struct record_version *v)
{
    put(o, v->uid[0]);
    put(o, (int64_t)v->resource_version);
    put(o, (int64_t)v->author);
    put(o, (int64_t)v->authored);
}

static void put_request(struct out *o, const struct model_request *r)
{
    put(o, r->stage);
    if (r->stage == MODEL_NONE)
        return;
    put_end(o, r->give_up_ns);
    put(o, r->write.kind);
    if (r->stage == MODEL_SENT && r->write.kind != ELECTION_WRITE_NONE) {
        put(o, r->write.purpose);
        put_version(o, &r->write.base);
        put_record(o, &r->write.record);
    } else if (r->stage == MODEL_ANSWERED) {
        put(o, r->code);
        put_record(o, &r->record);
        put_version(o, &r->version);
    }
}

static void put_own(struct out *o, const struct election *e, const struct election_own_write *w)
{
    put(o, w->stamp_us);
    if (!w->stamp_us)
        return;
    put(o, w->purpose);
    put(o, w->lease_ms);
    put(o, w->epoch == e->writes.epoch);
    put_past(o, w->sent.boot_ns);
    put_version(o, &w->base);
}

static void put_known(struct out *o, const struct election *e)
{
    put(o, e->observed.knows | e->writes.ours << 1 | e->reported << 2 | e->observed.watch_up << 3);
    put_record(o, &e->observed.record);
    put_version(o, &e->observed.version);
    put(o, (int64_t)e->observed.newest);
    put_end(o, e->observed.wait_until.boot_ns);
    put(o, e->observed.edited_until.boot_ns != 0);
    put_end(o, e->observed.edited_until.boot_ns);
    put_name(o, e->observed.last_leader.nonce, o->nonce);
    put(o, (int64_t)e->observed.last_leader.author);
    put(o, e->observed.last_leader.stamp_us);
    put(o, e->observed.last_leader.lease_ns);
    put(o, e->observed.last_leader.long_lease_ns);
    put_end(o, e->observed.acquire_at.boot_ns);
    put_end(o, e->leaving.hold_until_ns);
}

static void put_requests(struct out *o, const struct election *e)
{
    put(o, e->requests.reading ? 1 + (e->requests.read_sent.boot_ns < e->observed.known_at.boot_ns) : 0);
    put_past(o, e->requests.reading ? e->requests.read_sent.boot_ns : o->now);
    put(o, e->requests.reading);
    put(o, e->requests.need);
    put(o, e->requests.writing);
    put(o, e->requests.slow_writes);
    put(o, e->requests.writing ? e->requests.writing_slot : 0);
    put_end(o, e->requests.read_after_ns);
    put_end(o, e->requests.write_after_ns);
    put_end(o, e->requests.poll_at_ns);
    put_end(o, e->requests.failures ? e->requests.check_at_ns : 0);
    put(o, e->requests.failures);
    put(o, e->requests.failed_writes);
    put(o, e->requests.conflicts);
    put(o, e->requests.races);
    put(o, e->requests.round_trip_ns);
}

static void put_election(struct out *o, const struct election *e)
{
    put(o, e->state);
    for (int i = 0; i < ELECTION_PREDECESSORS_MAX; i++)
        put_name(o, e->predecessor[i], o->nonce);
    put_known(o, e);
    put_requests(o, e);
    /* The next renewal of a leader counts from acknowledged.sent. */
    put_own(o, e, &e->writes.acknowledged);
    for (int i = 0; i < ELECTION_UNANSWERED_MAX; i++)
        put_own(o, e, &e->writes.unanswered[i]);
    put(o, e->writes.last_stamp_us);
    put(o, e->writes.second_us);
    put_end(o, e->writes.second_sent_ns + NS_PER_S);
    put(o, (int64_t)e->term.number);
    put(o, (int64_t)e->term.token);
    put(o, e->term.acquired_us);
    put(o, e->term.transitions);
    put_end(o, e->term.stop_at.boot_ns);
    put_end(o, e->term.kill_at.boot_ns);
    put(o, e->term.reason);
    put(o, e->goal);
    put_end(o, e->term.restore_by_ns);
    put_end(o, e->term.renew_until_ns);
    put(o, e->leaving.hold_off_ns);
    put_end(o, e->leaving.settle_until_ns);
    put_name(o, (uint64_t)e->leader[0], o->identity);
    for (int i = 0; i < RECORD_HEIRS_MAX; i++) {
        put_name(o, e->outlive.wanted[i], o->nonce);
        put_name(o, e->outlive.named[i], o->nonce);
    }
    for (int i = 0; i < OUTLIVE_PROMISES_MAX; i++) {
        put_name(o, e->outlive.promises[i].nonce, o->nonce);
        /* Before the last renewal, a promise makes no difference. */
        put_past(o, time_max(e->outlive.promises[i].sent.boot_ns, e->writes.acknowledged.sent.boot_ns));
    }
}

/* Of a testimony only these comparisons count. */
static void put_testimony(struct out *o, const struct model_state *s, const struct testimony *t)
{
    bool is_news = t->changed_at > s->applied_tick * MODEL_TICK_NS;
    put(o, (t->decided_at < t->free_at) | (t->changed_at < t->free_at) << 1 | is_news << 2 | t->knew_a_holder << 3 | t->led_last << 4);
}

static void put_witness(struct out *o, const struct model_state *s, const struct model_process *p)
{
    const struct witness *w = &p->witness;
    int64_t now = s->tick * MODEL_TICK_NS;
    struct testimony knew = witness_testify(w, now);
    put_testimony(o, s, &knew);
    if (p->write.stage == MODEL_SENT)
        put_testimony(o, s, &p->write.knew);
    put(o, w->knows | w->had_conflict << 1 | (p->read.stage && p->read.knew.decided_at < w->received_at) << 2);
    put_record(o, &w->record);
    put_version(o, &w->version);
    put(o, (int64_t)w->newest);
    put_name(o, w->leader, o->nonce);
    put(o, w->leader_stamp_us);
    put(o, w->changed_at > w->wrote_at);
    put(o, time_max(w->wrote_at + w->lease_ns - now, 0));
    put(o, time_max(w->held_until - now, 0));
    put(o, time_max(w->edited_until - now, 0));
}

static void put_work(struct out *o, const struct model_work *w)
{
    put(o, w->running | w->stopping << 1 | w->must_report << 2);
    if (w->running || w->must_report)
        put(o, (int64_t)w->term);
    if (w->running)
        put_end(o, w->kill_ns);
}

static void begin(struct out *o, int64_t now, uint64_t identity, uint64_t nonce)
{
    o->size = 0;
    o->now = now;
    o->identity = identity;
    o->nonce = nonce;
    o->name_count = 0;
}

static void put_world(struct out *o, const struct model_state *s)
{
    begin(o, 0, 0, 0);
    put(o, s->faults);
    for (int i = 0; i < MODEL_FAULTS; i++)
        put(o, s->left[i]);
    put(o, (int64_t)s->revision);
    put(o, (int64_t)s->nonces);
    /* model_write() looks back by a lease duration at most, which is less than 30 ticks. */
    put(o, s->writer != 0 && s->tick - s->applied_tick < 30 ? s->tick - s->applied_tick : 30);
    put_name(o, s->writer, 0);
    put(o, s->writer_ms);
    for (int i = 0; i < RECORD_HEIRS_MAX; i++)
        put_name(o, s->altered ? s->hidden_heirs[i] : 0, 0);
    put(o, s->altered | s->ever_altered << 1);
    put(o, s->excused);
    for (int i = 0; i < WITHDRAWALS_MAX && s->withdrawn.ids[i]; i++)
        put(o, (int64_t)s->withdrawn.ids[i]);
    put(o, 0);
    put_record(o, &s->record);
    put_record(o, &s->kept);
    put_version(o, &s->version);
    for (int i = 0; i < MODEL_ORPHANS_MAX; i++) {
        put_request(o, &s->orphan[i]);
        put_testimony(o, s, &s->orphan[i].knew);
    }
}

/* Seats are written as they are, like withdrawals. */
static void put_seats(struct out *o, const struct model_process *p)
{
    put(o, (int64_t)p->e.seat);
    put_name(o, p->e.seat, o->nonce);
    put_end(o, p->e.observed.firm_until.boot_ns);
    for (int i = 0; i < MODEL_CANDIDATES_MAX; i++)
        put(o, p->promise_ns[i] ? (int64_t)p->promise_seat[i] : 0);
}

static void put_process(struct out *o, const struct model_settings *set, const struct model_state *s, int who)
{
    const struct model_process *p = &s->process[who];
    begin(o, model_clock(set, s, who), p->alive ? (uint64_t)p->e.identity[0] : (uint64_t)('a' + who), p->e.nonce);
    o->names[o->name_count++] = o->identity;
    o->names[o->name_count++] = o->nonce;
    put(o, p->alive | p->frozen << 1 | p->resets << 2 | p->cut << 3);
    for (int i = 0; set->outlive && i < set->candidates; i++)
        put_past(o, p->promise_ns[i]);
    put_request(o, &p->read);
    put_request(o, &p->write);
    put_work(o, &p->work);
    put_work(o, &p->old);
    put(o, p->locks | p->work.locks << 1 | p->old.locks << 2);
    for (int n = 0; n < ELECTION_PREDECESSORS_MAX; n++)
        put_name(o, p->named[n], o->nonce);
    if (p->alive)
        put_election(o, &p->e);
    if (set->lengthen) {
        put(o, p->e.settings.added_lease_ns);
        put(o, p->e.requests.was_late);
    }
    if (set->evidence)
        put_seats(o, p);
    if (p->alive && operator_is_present(set))
        put_witness(o, s, p);
}

static bool is_before(const struct out *a, const struct out *b)
{
    int order = memcmp(a->bytes, b->bytes, a->size < b->size ? a->size : b->size);
    return order != 0 ? order < 0 : a->size < b->size;
}

static size_t join(const struct out *const parts[], int count, uint8_t bytes[MODEL_CANON_MAX])
{
    uint64_t known[NAMES_MAX];
    size_t size = 0, known_count = 0;
    for (int i = 0; i < count; i++) {
        BUG_UNLESS(size + parts[i]->size + parts[i]->name_count <= MODEL_CANON_MAX);
        memcpy(bytes + size, parts[i]->bytes, parts[i]->size);
        size += parts[i]->size;
        for (size_t n = 0; n < parts[i]->name_count; n++) {
            size_t number = 0;
            while (number < known_count && known[number] != parts[i]->names[n])
                number++;
            if (number == known_count)
                known[known_count++] = parts[i]->names[n];
            BUG_UNLESS(known_count < NAMES_MAX);
            bytes[size++] = (uint8_t)number;
        }
    }
    return size;
}

size_t model_canon(const struct model_settings *set, const struct model_state *s, uint8_t bytes[MODEL_CANON_MAX])
{
    struct out world, process[MODEL_CANDIDATES_MAX];
    const struct out *parts[MODEL_CANDIDATES_MAX + 1];
    bool alike = !set->skew && !set->mixed && !set->same_identity && !set->distinct && !set->outlive;
    for (int i = 0; i < set->candidates; i++) {
        put_process(&process[i], set, s, i);
        int at = i;
        for (; alike && at > 0 && is_before(&process[i], parts[at - 1]); at--)
            parts[at] = parts[at - 1];
        parts[at] = &process[i];
    }
    put_world(&world, s);
    parts[set->candidates] = &world;
    return join(parts, set->candidates + 1, bytes);
}
