/* With the option outlive, each gap in the work ends at most one short lease later than it must without the option. Without it, any
 * candidate leads that can reach the server, once the record has not changed for a lease, or at once after a release. A longer gap needs an
 * exception of gap.h. These depend on what has happened to the processes, never on what they have sent or concluded. */
#include "sim/check.h"

#include <string.h>

/* A poll with its jitter, and the delay by which candidates avoid a race. */
enum { SLACK_RETRIES = 2 };
/* The longest that an operator's record makes candidates wait without the option: see LOCK_LONGER, and foreign_lease_ns. */
enum { EDITED_LEASE_S = 30 };

const char *gap_exception_name(enum gap_exception exception)
{
    static const char *const names[GAP_EXCEPTIONS] = { "",       "cut-off",  "no-authors", "unheard",     "destroyed",
                                                       "edited", "restored", "no-lease",   "former-heirs" };
    return names[exception];
}

static uint64_t bit(int who)
{
    return UINT64_C(1) << who;
}

static bool lives(const struct judge *j, int who)
{
    return j->ledger[who].used && !j->ledger[who].gone;
}

static bool may_have_slow_lease(const struct gap_process *p, int64_t at)
{
    return p->hindered_at && at <= time_max(p->able_at, p->hindered_at + GAP_SLOW_LEASE_NS);
}

/* A candidate waits for its own lease when an empty Lease changes. Until it has recovered from a fault, that can be the lengthened one.
 * It also waits that much longer for a late answer. */
static bool may_wait_for_slow_lease(const struct gap *g, const struct gap_process *p)
{
    return g->is_empty && may_have_slow_lease(p, g->changed_at);
}

/* Returns true when all the time that the bound allows has passed since `since`. */
static bool is_long_ago(const struct judge *j, int who, int64_t since)
{
    const struct gap *g = &j->gap;
    const struct ledger_entry *l = &j->ledger[who];
    int64_t short_ns = time_max(l->lease_ns, time_min(time_from_ms(g->mark.heir_lease_ms), GAP_SLOW_LEASE_NS));
    int64_t plain_ns = g->mark.released && !g->is_edited ? 0 : time_max(short_ns, g->edited_lease_ns);
    if (may_wait_for_slow_lease(g, &g->process[who]))
        plain_ns = time_max(plain_ns, GAP_SLOW_LEASE_NS);

    int64_t bound_ns = plain_ns + short_ns + SLACK_RETRIES * l->retry_ns;
    return j->now > time_max(since, time_max(g->worked_at, g->changed_at)) + bound_ns + bound_ns / PPM * l->rate_error_ppm;
}

static bool is_overdue(const struct judge *j, int who)
{
    const struct gap_process *p = &j->gap.process[who];
    bool waits_for_edit = j->now <= p->waits_until + j->ledger[who].lease_ns;
    return lives(j, who) && !p->asked_at && !waits_for_edit && is_long_ago(j, who, p->able_at);
}

/* Returns a bit for the last leader, and for each of its heirs. */
static uint64_t the_three(const struct judge *j)
{
    uint64_t three = 0;
    for (int i = 0; i < SIM_PROCESSES_MAX && j->ledger[i].used; i++)
        if (j->ledger[i].witness.nonce == j->gap.mark.nonce || witness_is_heir(&j->ledger[i].witness, &j->gap.mark))
            three |= bit(i);
    return three;
}

/* A candidate that has seen each edit knows the last record of a leader. If that names heirs, only the three know when it ends. */
static uint64_t witnesses(const struct judge *j)
{
    return j->gap.watching & (j->gap.mark.heir[0] ? the_three(j) : UINT64_MAX);
}

/* After a deletion, these wait like the standbys that the record did not name. */
static uint64_t former_heirs(const struct judge *j)
{
    uint64_t former = 0;
    for (int i = 0; i < SIM_PROCESSES_MAX && j->gap.was_missing; i++)
        if (j->gap.process[i].is_former_heir)
            former |= bit(i);
    return former;
}

/* Returns true when one of these candidates is overdue, and has no doubts from an earlier edit. */
static bool one_must_lead(const struct judge *j, uint64_t candidates)
{
    for (int i = 0; i < SIM_PROCESSES_MAX; i++)
        if (candidates & bit(i) && is_overdue(j, i) && !j->gap.process[i].doubts)
            return true;
    return false;
}

/* Returns the exception for the long wait if `member` were the only one of the three. */
static enum gap_exception exception_by(const struct judge *j, int member)
{
    const struct gap_process *p = &j->gap.process[member];
    if (lives(j, member) && !is_overdue(j, member))
        return GAP_CUT_OFF;
    if (lives(j, member) && p->doubts)
        return GAP_EDITED;

    /* To a leader that has missed the answer to its last write, only the author shows that this record is no backup. A withdrawal needs
     * the author, too. */
    bool is_leader = j->ledger[member].witness.nonce == j->gap.mark.nonce;
    if (lives(j, member))
        return (is_leader || p->is_former_heir) && !j->gap.version.author ? GAP_NO_AUTHORS : GAP_NONE;

    uint64_t end_known_to = p->end_known_to | (is_leader ? j->ledger[member].rebooted_as : 0);
    bool is_known = p->could_write, is_at_server = p->could_write;
    for (int i = 0; i < SIM_PROCESSES_MAX; i++)
        if (end_known_to & bit(i)) {
            is_known = is_known || lives(j, i);
            is_at_server = is_at_server || is_overdue(j, i);
        }
    if (!is_known)
        return p->closed_at || end_known_to ? GAP_UNHEARD : GAP_DESTROYED;
    if (!is_at_server || !is_long_ago(j, member, p->closed_at))
        return GAP_CUT_OFF;
    return j->gap.version.author ? GAP_NONE : GAP_NO_AUTHORS;
}

static enum gap_exception exception_of(const struct judge *j)
{
    const struct gap *g = &j->gap;
    if (g->is_missing && !j->ledger[0].witness.without_key_file)
        return GAP_NO_LEASE;
    if (g->is_restored)
        return GAP_RESTORED;
    if (!one_must_lead(j, g->is_edited ? witnesses(j) : UINT64_MAX))
        return GAP_EDITED;
    if (g->is_edited && !one_must_lead(j, witnesses(j) & ~former_heirs(j)))
        return GAP_FORMER_HEIRS;
    if (g->is_edited)
        return g->version.author ? GAP_NONE : GAP_NO_AUTHORS;
    if (g->mark.present && !g->version.author && g->newest > g->version.resource_version)
        return GAP_NO_AUTHORS;
    if (!g->mark.heir[0])
        return GAP_NONE;

    uint64_t three = the_three(j);
    enum gap_exception first = GAP_EDITED;
    for (int i = 0; i < SIM_PROCESSES_MAX; i++)
        if (three & bit(i) && exception_by(j, i) < first)
            first = exception_by(j, i);
    return first;
}

static void judge_gap(struct judge *j)
{
    struct gap *g = &j->gap;
    int who = 0;
    while (who < SIM_PROCESSES_MAX && !is_overdue(j, who))
        who++;
    if (who == SIM_PROCESSES_MAX)
        return;

    g->excused = exception_of(j);
    if (!g->excused)
        check_fail(j, CHECK_GAP, SIM_NOBODY, "no worker for %.3f s, although %s (process %d) could lead%s",
                   (double)(j->now - g->worked_at) / 1e9, j->ledger[who].identity, who, g->is_edited ? ", after an edit" : "");
    else if (!(g->counted >> g->excused & 1))
        j->counts.long_gaps[g->excused]++;
    g->counted |= 1U << g->excused;
}

/* A leader and the standbys that have been in touch with it for a while can know each other's addresses. */
static void note_peers(struct judge *j, int leader)
{
    struct gap_process *all = j->gap.process;
    uint64_t peers = 0;
    for (int i = 0; i < SIM_PROCESSES_MAX; i++) {
        int64_t since = time_max(all[i].follows_since, time_max(all[i].hears_at, all[leader].hears_at));
        if (lives(j, i) && all[i].follows == j->ledger[leader].witness.nonce && since + j->ledger[leader].renew_ns <= j->now)
            peers |= bit(i);
    }
    for (int i = 0; i < SIM_PROCESSES_MAX; i++)
        all[i].peers = peers & bit(i) ? peers : 0;
}

static void note_close(struct judge *j, int who)
{
    struct gap_process *p = &j->gap.process[who];
    p->closed_at = j->now;
    /* A withdrawal is about a leader's record. After an edit has removed that, a late write of the leader can still bring it back. */
    bool lacks_record = j->gap.is_edited && !j->gap.edit_kept_leader;
    if (lacks_record && !record_has_marked_holder(&j->ledger[who].witness.record))
        return;

    p->could_write = p->hindered_at < p->asked_at && !lacks_record;
    for (int i = 0; i < SIM_PROCESSES_MAX; i++) {
        const struct gap_process *other = &j->gap.process[i];
        if (p->peers & bit(i) && !other->asked_at && other->hears_at < p->asked_at)
            p->end_known_to |= bit(i);
    }
}

/* Without authors, each new version may be a restore, and begins the wait anew also without the option. */
static void note_version(struct gap *g, const struct fact *f)
{
    if (f->version.author || f->version.resource_version <= g->newest)
        return;
    g->newest = f->version.resource_version;
    g->changed_at = f->at;
}

static bool names_withdrawn_seat(const struct judge *j, int who, const struct record_mark *mark)
{
    uint64_t seat = j->gap.process[who].seat;
    return seat && witness_is_heir(&j->ledger[who].witness, mark) && !outlive_names(mark->heir, seat);
}

static void note_leader(struct judge *j, const struct fact *f)
{
    struct gap_process *p = &j->gap.process[f->who];
    if (f->after->kind != RECORD_HELD || f->version.resource_version <= p->followed_version)
        return;

    bool is_new_record = p->follows != f->after->mark.nonce || p->followed_stamp_us != f->after->renew_us;
    if (p->follows != f->after->mark.nonce)
        p->follows_since = f->at;
    if (is_new_record)
        p->is_former_heir = names_withdrawn_seat(j, f->who, &f->after->mark);
    p->follows = f->after->mark.nonce;
    p->followed_version = f->version.resource_version;
    p->followed_stamp_us = f->after->renew_us;
    if (p->doubts && is_new_record && p->followed_version > j->gap.edited_version)
        p->doubts--;
}

/* A watch can begin with an old state. Then a candidate meets an edit from before its start, and is no witness of it. */
static void note_old_edit(struct judge *j, int who)
{
    const struct ledger_entry *l = &j->ledger[who];
    bool is_behind = l->witness.newest && l->witness.newest <= j->gap.edited_version;
    if (is_behind && l->began_at > j->gap.edited_at)
        j->gap.process[who].doubts = 2;
}

/* The wait for an edit goes on if another candidate leads and releases meanwhile, also without the option. A candidate that has
 * missed the edit meets it with the next record, or with the first one of a new object. */
static void note_met_edit(struct gap *g, const struct fact *f)
{
    struct gap_process *p = &g->process[f->who];
    uint64_t shown = f->version.resource_version;
    bool has_missed_it = p->newest && p->newest < g->edited_version && shown > g->edited_version;
    bool is_other_object = p->newest && strcmp(p->uid, f->version.uid) != 0;
    if (shown <= p->newest)
        return;

    p->newest = shown;
    memcpy(p->uid, f->version.uid, sizeof p->uid);
    if ((shown == g->edited_version || has_missed_it || is_other_object) && may_have_slow_lease(p, f->at))
        p->waits_until = f->at + GAP_SLOW_LEASE_NS;
}

static void note_process(struct judge *j, const struct fact *f)
{
    struct gap_process *p = &j->gap.process[f->who];
    const struct ledger_entry *l = &j->ledger[f->who];
    switch (f->kind) {
    case FACT_PROCESS:
        p->able_at = f->at;
        break;
    case FACT_STARTED:
    case FACT_RESUMED:
        p->led_at = f->at;
        break;
    case FACT_HINDERED: /* within a lease, a request times out, and a silent watch is noticed */
        p->hindered_at = f->at;
        if (j->gap.is_edited && l->witness.newest < j->gap.edited_version)
            j->gap.watching &= ~bit(f->who);
        p->able_at = time_max(p->able_at, f->sent + l->lease_ns);
        break;
    case FACT_CONFLICT: /* it has missed a version, and a record without a time cannot show that no term was in between */
        if (l->witness.version.author != RECORD_WITHOUT_TIME)
            break;
        p->able_at = time_max(p->able_at, f->at);
        j->gap.watching &= ~bit(f->who);
        break;
    case FACT_DEAF:
        p->hears_at = time_max(p->hears_at, f->sent);
        break;
    case FACT_RECEIVED:
        note_version(&j->gap, f);
        note_leader(j, f);
        note_old_edit(j, f->who);
        note_met_edit(&j->gap, f);
        break;
    case FACT_SUCCEEDS:
        j->gap.process[f->other].end_known_to |= bit(f->who);
        break;
    case FACT_RESEATED:
        p->seat = f->nonce;
        break;
    case FACT_CLOSES:
        p->asked_at = p->asked_at ? p->asked_at : f->at;
        break;
    case FACT_CLOSED:
        note_close(j, f->who);
        break;
    default:
        break;
    }
}

/* After further edits, the long lease may be left only in the mark. */
static bool is_long_backup(const struct gap *g, const struct fact *f)
{
    const struct record *r = f->after;
    bool is_backup = r->renew_us != f->before->renew_us || r->renew_us != g->stamp_us;
    int64_t marked_ms = r->kind == RECORD_HELD && !r->mark.released ? r->mark.duration_ms : 0;
    return is_backup && time_max(r->duration_ms, marked_ms) * NS_PER_MS > g->edited_lease_ns;
}

/* Nothing orders the records of two objects. In one object, an earlier time and the author give a backup away. But a further edit can
 * remove these signs, while candidates remember the backup's long lease. */
static bool looks_like_a_later_term(const struct gap *g, const struct fact *f)
{
    const struct record *r = f->after;
    if (g->had_long_backup && r->kind != RECORD_HELD)
        return true;
    if (strcmp(f->version.uid, g->version.uid) != 0)
        return r->kind == RECORD_HELD;

    bool is_older = g->version.author && r->renew_us < f->before->renew_us;
    bool is_evident = record_has_marked_holder(r) && (is_older || r->renew_us == f->before->renew_us);
    return is_long_backup(g, f) && !is_evident;
}

static void note_edit(struct judge *j, const struct fact *f)
{
    struct gap *g = &j->gap;
    g->is_empty = f->after->kind == RECORD_EMPTIED;
    if (f->at == 0) /* the Lease is installed */
        return;

    g->changed_at = g->edited_at = f->at;
    g->edited_version = f->version.resource_version;
    g->edited_lease_ns = EDITED_LEASE_S * NS_PER_S;
    g->is_missing = f->after->kind == RECORD_ABSENT;
    g->was_missing = g->was_missing || g->is_missing;
    g->edit_kept_leader = record_has_marked_holder(f->after);
    g->is_edited = true;
    g->is_restored = g->is_restored || looks_like_a_later_term(g, f);
    g->had_long_backup = g->had_long_backup || is_long_backup(g, f);
    for (int i = 0; i < SIM_PROCESSES_MAX; i++)
        if (!lives(j, i) || !j->ledger[i].witness.knows || g->process[i].able_at > f->at)
            g->watching &= ~bit(i);
}

/* To a candidate that was no witness of an edit, the next record can be a backup, too. Only its renewal shows a leader. */
static void note_write(struct judge *j, const struct fact *f)
{
    struct gap *g = &j->gap;
    for (int i = 0; i < SIM_PROCESSES_MAX && g->is_edited; i++)
        if (lives(j, i) && (g->is_restored || !(witnesses(j) & ~former_heirs(j) & bit(i))))
            g->process[i].doubts = 2;

    g->mark = f->after->mark;
    g->stamp_us = f->after->renew_us;
    g->version = f->version;
    g->changed_at = f->at;
    g->is_missing = g->was_missing = g->is_empty = g->is_edited = g->is_restored = g->had_long_backup = false;
    g->watching = UINT64_MAX;
}

/* The bound follows the lease in the record. So a leader must return to its own lease soon after its last fault. */
static void judge_slow_lease(struct judge *j, int who)
{
    const struct gap_process *p = &j->gap.process[who];
    int64_t well_ns = j->ledger[who].applied_at - time_max(p->able_at, p->led_at);
    if (j->ledger[who].slow_lease_ns && well_ns > GAP_SLOW_LEASE_NS)
        check_fail(j, CHECK_GAP, who, "process %d still writes the lease for a slow server after %.3f s", who, (double)well_ns / 1e9);
}

void check_gap(struct judge *j, const struct fact *f)
{
    struct gap *g = &j->gap;
    switch (f->kind) {
    case FACT_APPLIED:
        note_write(j, f);
        break;
    case FACT_OPERATED:
        note_edit(j, f);
        break;
    case FACT_WORK_ENDS:
        g->worked_at = f->at;
        g->counted = 0;
        g->edited_lease_ns = f->at < g->edited_at + g->edited_lease_ns ? g->edited_lease_ns : 0;
        j->counts.gaps += j->work_count == 0;
        break;
    case FACT_TIME:
        g->excused = GAP_NONE;
        for (int i = 0; i < j->work_count; i++)
            if (j->leads[j->work[i].who]) {
                note_peers(j, j->work[i].who);
                judge_slow_lease(j, j->work[i].who);
            }
        if (j->work_count == 0)
            judge_gap(j);
        break;
    default:
        if (f->who != SIM_NOBODY)
            note_process(j, f);
        break;
    }
}
