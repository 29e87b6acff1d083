#include "service/features/rollout_rule.h"

#include <string.h>

#include "base/command_text.h"

enum {
    US_PER_MS = 1000,
    LONG_AGO_MS = 1,                 /* a Unix time before the creation of any Pod */
    LEARNED_STARTUP_MAX_MS = 600000, /* the default of progressDeadlineSeconds */
    UNREADY_MIN_MS = 4000,           /* the kubelet needs three failed probes, and `inject` sets one each second */
    KUBELET_MAX_MS = 60000,          /* its report may never come: a postStart hook can wait for the worker */
};

/* The order of the candidates by their files. */
enum { RANK_NEWEST_FILES = 0, RANK_NO_FILES, RANK_OLD_FILES };

static int trials_of(const struct revisions *note, const char *revision)
{
    const struct revision *tried = revisions_find(&note->tried, revision);
    return tried ? tried->trials : 0;
}

enum rollout_holder rollout_holder(const struct revisions *note, const struct record *record)
{
    if (!record_has_valid_mark(record))
        return ROLLOUT_FOREIGN;
    if (!note->nonce || note->nonce != record->mark.nonce)
        return ROLLOUT_WITHOUT_REVISION;
    if (revisions_find(&note->proven, note->revision))
        return ROLLOUT_PROVEN;
    return note->is_overdue ? ROLLOUT_OVERDUE : ROLLOUT_ON_TRIAL;
}

bool rollout_is_own_revision(const struct rollout *r, const struct rollout_lock *lock)
{
    bool has_revision = rollout_holder(&lock->note, &lock->record) > ROLLOUT_WITHOUT_REVISION;
    return has_revision && strcmp(lock->note.revision, r->settings.revision) == 0;
}

/* ---- what a candidate learns ---- */

/* A holder without a time of its own is healthy as of its record. A holder of an earlier release has dropped any other missing time. */
static void complete_times(struct revisions *note, const struct record *record, const struct revisions *before)
{
    for (struct revision *p = note->proven.items; p < note->proven.items + note->proven.count; p++) {
        const struct revision *known = revisions_find(&before->proven, p->name);
        bool holds = rollout_holder(note, record) == ROLLOUT_PROVEN && strcmp(p->name, note->revision) == 0;
        if (!p->at_ms && holds)
            p->at_ms = record->renew_us / US_PER_MS;
        else if (!p->at_ms)
            p->at_ms = known ? known->at_ms : LONG_AGO_MS;
    }
    for (struct revision *t = note->tried.items; t < note->tried.items + note->tried.count; t++) {
        const struct revision *known = revisions_find(&before->tried, t->name);
        if (!t->at_ms)
            t->at_ms = known && known->trials == t->trials ? known->at_ms : record->acquire_us / US_PER_MS;
    }
}

/* Call it before `lock` gets the record and the note. */
static void notice_events(struct rollout *r, struct rollout_lock *lock, const struct record *record, const struct revisions *note)
{
    const char *own = r->settings.revision;
    if (lock->record.kind == RECORD_ABSENT) /* it is the first record, and may be old */
        return;

    if (trials_of(note, own) > trials_of(&lock->note, own))
        lock->was_tried = true;

    bool is_renewed = record->kind == RECORD_HELD && record->renew_us != lock->record.renew_us;
    bool is_healthy = rollout_holder(note, record) == ROLLOUT_PROVEN && !revisions_find(&note->proven, note->revision)->at_ms;
    if (!is_renewed || !is_healthy)
        return;

    bool is_own = strcmp(note->revision, own) == 0;
    if (is_own)
        r->is_proven = true;

    bool was_unknown = !revisions_find(&lock->note.proven, note->revision); /* we may have missed its whole trial */
    if (trials_of(&lock->note, note->revision) > 0 || was_unknown)
        r->is_superseded = r->is_proven && !is_own;
}

/* A revision may have passed its trial while the container restarted. */
static void notice_missed_trial(struct rollout *r, const struct revision_list *proven)
{
    const char *last = proven->items[0].name;
    if (r->known.count > 0 && proven->count > 0 && !revisions_find(&r->known, last))
        r->is_superseded = r->is_proven && strcmp(last, r->settings.revision) != 0;
    r->known.count = 0;
}

static void follow_files(struct rollout *r, const struct rollout_lock *lock, const struct revisions *note, uint64_t nonce)
{
    const struct record *record = &lock->record;
    bool is_ours = record_has_valid_mark(record) && record->mark.nonce == nonce;
    if (is_ours)
        own_files_see_own_record(&r->files, record->renew_us);
    else
        own_files_see_proofs(&r->files, &lock->note.proven);

    const struct revision *own = revisions_find(&note->proven, r->settings.revision);
    bool is_healthy = record->kind == RECORD_HELD && own && !own->at_ms;
    r->follows_own_revision = !is_ours && is_healthy && rollout_is_own_revision(r, lock);
}

static void count_overdue(struct rollout_lock *lock, const struct record *record, const struct revisions *note)
{
    if (rollout_holder(note, record) != ROLLOUT_OVERDUE)
        lock->overdue_records = 0;
    else if (!record_equal(record, &lock->record) && lock->overdue_records <= RANK_OLD_FILES)
        lock->overdue_records++;
}

static void compare_times(struct rollout *r, struct rollout_lock *lock)
{
    int64_t created_ms = r->settings.created_us / US_PER_MS;
    const struct revision *proven = revisions_find(&lock->note.proven, r->settings.revision);
    const struct revision *tried = revisions_find(&lock->note.tried, r->settings.revision);
    if (proven)
        r->healthy_at_ms = time_max(r->healthy_at_ms, proven->at_ms);
    if (created_ms && r->healthy_at_ms >= created_ms)
        r->is_proven = true;
    if (tried && tried->at_ms >= created_ms)
        lock->was_tried = true;
}

static void learn_start(struct rollout *r, const struct revision_list *proven)
{
    const struct revision *own = revisions_find(proven, r->settings.revision);
    if (own)
        r->start_ms = own->start_ms;
    else if (!r->start_ms && proven->count > 0)
        r->start_ms = proven->items[0].start_ms;
}

void rollout_see(struct rollout *r, struct rollout_lock *lock, const struct record *record, const struct revisions *note, uint64_t nonce)
{
    notice_events(r, lock, record, note);
    notice_missed_trial(r, &note->proven);
    count_overdue(lock, record, note);
    struct revisions before = lock->note;
    lock->record = *record;
    lock->note = *note;
    complete_times(&lock->note, record, &before);
    compare_times(r, lock);
    learn_start(r, &note->proven);
    follow_files(r, lock, note, nonce);

    /* Another trial in between does not show that the older candidates are gone, but one of our revision has looked for them. */
    enum rollout_holder holder = rollout_holder(note, record);
    bool another_holds = record->kind == RECORD_HELD && !record_is_held_by(record, nonce);
    bool has_looked = holder == ROLLOUT_OVERDUE && rollout_is_own_revision(r, lock);
    if (another_holds && holder <= ROLLOUT_WITHOUT_REVISION)
        lock->follows_without_revision = true;
    else if (another_holds && (holder == ROLLOUT_PROVEN || has_looked))
        lock->follows_without_revision = false;
    if (another_holds && holder == ROLLOUT_PROVEN)
        lock->follows_proven = !rollout_is_own_revision(r, lock);
}

static void follow(int64_t *since_ns, bool holds, int64_t now_ns)
{
    if (holds != (*since_ns != 0))
        *since_ns = holds ? now_ns : 0;
}

void rollout_see_worker(struct rollout *r, struct rollout_worker worker, int64_t now_ns)
{
    if (r->worker.passes && !worker.passes)
        r->unready_until_ns = now_ns + UNREADY_MIN_MS * NS_PER_MS;
    if (r->worker.runs && r->worker.loads)
        r->loading_ns = time_min(now_ns - r->term_began_ns, LEARNED_STARTUP_MAX_MS * NS_PER_MS);
    r->worker = worker;
    r->was_ready = worker.runs && (r->was_ready || worker.is_ready);
    if (worker.is_ready && !r->first_ready_ns)
        r->first_ready_ns = now_ns;
    follow(&r->started_since_ns, worker.has_started, now_ns);
    follow(&r->passes_since_ns, worker.passes, now_ns);
}

void rollout_see_others(struct rollout *r, struct pod_others others, int64_t now_ns)
{
    if (!others.awaits_kubelet)
        r->awaits_kubelet_until_ns = 0;
    else if (!r->awaits_kubelet_until_ns)
        r->awaits_kubelet_until_ns = now_ns + KUBELET_MAX_MS * NS_PER_MS;

    bool were_ready = !r->awaits_pod && r->others_fit_at_ns != INT64_MAX;
    bool stay_ready = others.are_ready && others.restarts == r->other_restarts;
    r->other_restarts = others.restarts;
    r->awaits_pod = false;
    if (!others.exist || (were_ready && stay_ready))
        return;

    r->have_others_failed = r->have_others_failed || were_ready;
    r->others_fit_at_ns = others.are_ready ? time_sum(now_ns, r->settings.healthy_after_ns) : INT64_MAX;
}

void rollout_begin_term(struct rollout *r, int64_t now_ns)
{
    r->term_began_ns = now_ns;
    r->loading_ns = 0;
    r->first_ready_ns = 0;
    r->have_others_failed = false;
}

/* ---- standbys ---- */

/* If no Pod is available, Kubernetes keeps those on trial until a Pod of the repair or the rollback is ready. But a Pod that only replaces
 * one of an earlier revision, as in a drain, must not stop a migration. */
static bool may_cut_trial_short(const struct rollout *r, const struct revisions *note)
{
    bool was_interrupted = note->interrupts && revisions_find(&note->proven, r->settings.revision);
    return note->prolonged_to_s > 0 && !was_interrupted && !revisions_find(&note->tried, r->settings.revision);
}

enum rollout_obstacle rollout_obstacle(const struct rollout *r, const struct rollout_lock *lock, int64_t now_ns)
{
    enum rollout_holder holder = rollout_holder(&lock->note, &lock->record);
    bool is_own = rollout_is_own_revision(r, lock), is_held = lock->record.kind == RECORD_HELD;
    bool is_on_trial = is_held && holder == ROLLOUT_ON_TRIAL;
    if (is_on_trial && is_own)
        return lock->note.prolonged_to_s > 0 ? ROLLOUT_OWN_TRIAL_IS_PROLONGED : ROLLOUT_OWN_TRIAL;
    if (is_on_trial && !may_cut_trial_short(r, &lock->note))
        return ROLLOUT_OTHER_TRIAL;
    if (is_held && is_own)
        return holder == ROLLOUT_OVERDUE ? ROLLOUT_OWN_TRIAL_IS_OVERDUE : ROLLOUT_OWN_REVISION_LEADS;

    if (r->worker.is_held_back)
        return ROLLOUT_IS_HELD_BACK;
    if (!is_held)
        return ROLLOUT_LOCK_IS_FREE;
    if (holder == ROLLOUT_FOREIGN)
        return ROLLOUT_LEADER_IS_FOREIGN;
    if (lock->was_tried)
        return ROLLOUT_HAS_FAILED;

    bool needs_read = r->awaits_pod || r->others_fit_at_ns == INT64_MAX;
    if (needs_read && r->has_read_failed)
        return ROLLOUT_POD_IS_UNREADABLE;
    if (r->awaits_pod)
        return ROLLOUT_POD_IS_UNKNOWN;
    if (now_ns < r->others_fit_at_ns)
        return ROLLOUT_POD_IS_UNFIT;
    return now_ns < r->awaits_kubelet_until_ns ? ROLLOUT_KUBELET_IS_LATE : ROLLOUT_NO_OBSTACLE;
}

bool rollout_steps_back(const struct rollout *r, const struct rollout_lock *lock)
{
    enum rollout_holder holder = rollout_holder(&lock->note, &lock->record);
    bool is_own = rollout_is_own_revision(r, lock);
    if (!r->is_proven)
        return lock->was_tried;

    const struct revision *tried = revisions_find(&lock->note.tried, r->settings.revision);
    bool is_in_doubt = tried && tried->at_ms > r->healthy_at_ms;
    bool another_revision_leads = holder == ROLLOUT_PROVEN && !is_own;
    return is_in_doubt || (r->is_superseded && another_revision_leads);
}

enum rollout_turn rollout_turn(const struct rollout *r, const struct rollout_lock *lock, bool steps_back)
{
    if (steps_back || r->others_fit_at_ns == INT64_MAX)
        return ROLLOUT_LAST;
    return r->is_proven && rollout_holder(&lock->note, &lock->record) >= ROLLOUT_ON_TRIAL ? ROLLOUT_FIRST : ROLLOUT_AS_USUAL;
}

bool rollout_needs_restart(const struct rollout *r)
{
    return r->settings.drops_old_files && r->files.age == OWN_FILES_OLD;
}

bool rollout_restarts_first(struct rollout *r)
{
    if (!r || !rollout_needs_restart(r))
        return false;
    r->would_lead = true;
    return true;
}

int rollout_files_rank(const struct rollout *r, const struct rollout_lock *lock)
{
    if (rollout_needs_restart(r))
        return RANK_OLD_FILES;

    /* Only a trial interrupts a leader that is then likely to be there still. Other failovers must not wait for one. */
    bool follows_trial = rollout_holder(&lock->note, &lock->record) >= ROLLOUT_ON_TRIAL && lock->note.proven.count > 0;
    bool is_previous_leader = r->is_proven && r->files.age == OWN_FILES_NEWEST;
    return follows_trial && !is_previous_leader ? RANK_NO_FILES : RANK_NEWEST_FILES;
}

bool rollout_may_end_trial(const struct rollout *r, const struct rollout_lock *lock)
{
    return lock->overdue_records > rollout_files_rank(r, lock);
}

/* ---- the holder ---- */

/* Returns how long after the beginning of its term our worker should pass its probes, without the time for loading. */
static int64_t usual_start_ns(const struct rollout *r)
{
    int64_t startup_ns = r->settings.startup_ns;
    if (r->started_since_ns) /* the unused time of the startup probe lapses */
        startup_ns = time_min(startup_ns, r->started_since_ns - r->term_began_ns + r->settings.after_startup_ns);

    int64_t learned_ns = time_min(INT64_C(2) * r->start_ms, LEARNED_STARTUP_MAX_MS) * NS_PER_MS;
    return time_max(startup_ns, learned_ns);
}

/* The same for a trial that is prolonged. Its unused time lapses at the first readiness. */
static int64_t prolonged_start_ns(const struct rollout *r)
{
    if (r->is_proven)
        return 0;
    if (!r->first_ready_ns)
        return r->settings.trial_timeout_ns;

    int64_t needed_ns = r->first_ready_ns - r->term_began_ns - r->loading_ns;
    return time_min(r->settings.trial_timeout_ns, needed_ns + r->settings.after_startup_ns);
}

static int64_t deadline_after(const struct rollout *r, int64_t start_ns)
{
    return time_sum(start_ns, time_sum(r->loading_ns, r->settings.healthy_after_ns));
}

int64_t rollout_deadline_ns(const struct rollout *r)
{
    return deadline_after(r, time_max(usual_start_ns(r), prolonged_start_ns(r)));
}

static bool is_prolonged(const struct rollout *r, int64_t now_ns)
{
    bool is_slow = now_ns - r->term_began_ns >= time_sum(usual_start_ns(r), r->loading_ns);
    return is_slow && !r->first_ready_ns && prolonged_start_ns(r) > usual_start_ns(r);
}

static bool is_late(const struct rollout *r, int64_t now_ns)
{
    return now_ns - r->term_began_ns >= rollout_deadline_ns(r);
}

bool rollout_serves(const struct rollout *r, int64_t now_ns)
{
    /* A failure restarts the time until the proof. The kubelet must notice it, so that minReadySeconds restarts, too. */
    if (!r->is_proven)
        return r->worker.passes && now_ns >= r->unready_until_ns;

    /* While its worker starts, the missing label keeps requests away. An unready Pod would be the first that a rollout deletes. */
    bool starts = !r->was_ready && !is_late(r, now_ns);
    return !r->worker.runs || r->worker.is_ready || starts;
}

static void drop(struct revision_list *list, const char *name)
{
    size_t kept = 0;
    for (size_t i = 0; i < list->count; i++)
        if (strcmp(list->items[i].name, name) != 0)
            list->items[kept++] = list->items[i];
    list->count = kept;
}

static void put_first(struct revision_list *list, const struct revision *revision)
{
    drop(list, revision->name);
    memmove(&list->items[1], &list->items[0], (REVISIONS_MAX - 1) * sizeof *list->items);
    list->items[0] = *revision;
    list->count += list->count < REVISIONS_MAX;
}

static bool is_healthy(const struct rollout *r, int64_t now_ns)
{
    bool has_passed = r->passes_since_ns && now_ns - r->passes_since_ns >= r->settings.healthy_after_ns;
    return has_passed && (r->is_proven || now_ns >= r->others_fit_at_ns);
}

/* The first renewal after the deadline can still bring the proof, so the worker has up to one renew interval more. */
static bool is_hopeless(const struct rollout *r, int64_t now_ns)
{
    int64_t from_now_ns = time_sum(now_ns, r->settings.healthy_after_ns);
    int64_t worker_ns = r->passes_since_ns ? time_sum(r->passes_since_ns, r->settings.healthy_after_ns) : from_now_ns;
    int64_t soonest_ns = time_max(worker_ns, time_min(r->others_fit_at_ns, from_now_ns));
    return is_late(r, soonest_ns - r->settings.renew_interval_ns);
}

static void write_proof(const struct rollout *r, struct revision own, int64_t now_ns, struct revisions *note)
{
    int64_t start_ms = time_max(r->passes_since_ns - r->term_began_ns, 0) / NS_PER_MS;
    own.start_ms = r->is_proven ? r->start_ms : (int)time_min(start_ms, REVISIONS_NUMBER_MAX);
    if (is_healthy(r, now_ns))
        drop(&note->tried, own.name);
    else
        own.at_ms = time_max(r->healthy_at_ms, LONG_AGO_MS);
    put_first(&note->proven, &own);
}

void rollout_write(const struct rollout *r, const struct rollout_lock *lock, uint64_t nonce, const struct election_write *write,
                   int64_t now_ns, struct revisions *note)
{
    struct revision own = { .at_ms = 0 };
    memcpy(own.name, r->settings.revision, sizeof own.name);
    memcpy(note->revision, own.name, sizeof own.name);
    note->nonce = nonce;
    note->is_overdue = note->interrupts = false;
    note->prolonged_to_s = 0;
    if (r->is_proven || is_healthy(r, now_ns)) {
        write_proof(r, own, now_ns, note);
        return;
    }

    /* If the record is still ours, an outage has ended the term. That is no further trial. */
    const struct revision *tried = revisions_find(&note->tried, own.name);
    if (tried)
        own = *tried;
    bool begins_trial = write->purpose == ELECTION_ACQUIRE && !record_is_held_by(&lock->record, nonce);
    if (begins_trial || !tried) {
        own.trials++;
        own.at_ms = write->record.renew_us / US_PER_MS;
    }
    put_first(&note->tried, &own);
    drop(&note->proven, own.name); /* after a rollback, the other candidates must see a trial, too */

    bool has_failed = r->have_others_failed || is_late(r, now_ns) || is_hopeless(r, now_ns);
    note->is_overdue = write->purpose == ELECTION_RENEW && has_failed;
    if (write->purpose == ELECTION_RENEW && !has_failed && is_prolonged(r, now_ns)) {
        note->prolonged_to_s = (int)time_min(rollout_deadline_ns(r) / NS_PER_S, REVISIONS_NUMBER_MAX);
        note->interrupts = lock->follows_proven;
    }
}

void rollout_add_transfer(char command[MESSAGE_MAX], const char *group, const char *to, const char *namespace_, const struct dialect *d,
                          const char *lock_name)
{
    command_text_add(command, "transfer ", group);
    command_text_add(command, " --to ", to);
    command_text_add(command, " -n ", namespace_);
    command_text_add(command, " --lock ", d->shared ? d->name : "");
    command_text_add(command, " --lock-name ", strcmp(lock_name, group) != 0 ? lock_name : "");
}
