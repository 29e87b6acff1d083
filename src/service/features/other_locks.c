/* Reads the other locks with which this group may be led: that of an earlier release, and Camel's (settings/locks.h).
 *
 * The election begins only when all of them are known. If the former lock was used, the group campaigns there, and the named lock becomes
 * one of the others. Afterwards a candidate reads them again and again. While one of them is used, the group is refused: it has no work,
 * and writes nothing but a release.
 *
 * Most groups have no other locks, and do not use this feature. */
#include <stdio.h>

#include "base/time.h"
#include "service_state/explain.h"
#include "roster/leader_pod.h"
#include "service/exchange.h"
#include "service/group.h"
#include "service/lock.h"
#include "service/lock_watch.h"
#include "settings/locks.h"
#include "wire/request.h"
#include "service_state/liveness_error.h"

enum { READS_IN_A_LEASE = 4 }; /* Camel begins its work one lease duration after it has acquired its Lease */
#define FORBIDDEN_PAUSE_NS (60 * NS_PER_S)

/* A server also forbids everything while a Role is being applied. So a first 403 counts only if it comes again after a read of the named
 * lock was allowed. */
enum knowledge { UNKNOWN = 0, TESTING_RIGHTS, RIGHTS_WORK, FORBIDDEN, UNUSED, USED };

struct other_lock {
    leasehold_group *group;
    bool is_read;
    enum lock_role role;
    struct lock_address address;
    enum knowledge knowledge;
    struct transport_call *call;
    struct timer timer;
};

struct other_locks {
    struct other_lock locks[LOCK_ROLES];
    /* While the group keeps its former lock: the last record of the named one, and when its lease has expired. */
    struct record named_record;
    leasehold_time named_until;
    bool has_begun;
    struct election_settings former_settings; /* they depend on the kind of lock */
    char former_error[MESSAGE_MAX];           /* "": they are valid */
    char refusal[MESSAGE_MAX];
};

static struct other_locks *locks_of(const leasehold_group *g)
{
    return g->states[FEATURE_OTHER_LOCKS];
}

static int64_t interval_of(const leasehold_group *g)
{
    return election_settings(&g->election)->lease_duration_ns / READS_IN_A_LEASE;
}

static void stop_reading(struct other_lock *other)
{
    other->is_read = false;
    service_cancel(other->group->service, &other->call);
    timers_set(&other->group->service->timers, &other->timer, LEASEHOLD_NEVER);
}

/* ---- what follows from the other locks ---- */

static void explain_use(const struct other_lock *other, char ret[MESSAGE_MAX])
{
    const struct lock_address *a = &other->address;
    const char *error = locks_of(other->group)->former_error;
    if (other->role >= LOCK_CAMELS)
        locks_explain_camel(a, ret);
    else if (other->role == LOCK_NAMED)
        snprintf(ret, MESSAGE_MAX, "another candidate holds %.9s %.63s/%.63s, which the settings name, so this process waits",
                 a->dialect->kind, a->namespace_, a->name);
    else
        snprintf(
            ret, MESSAGE_MAX,
            "an earlier Leasehold has used %.9s %.63s/%.63s for this group, so this process does not campaign: %.300s (docs/settings.md)",
            a->dialect->kind, a->namespace_, a->name, error[0] ? error : "restart it, and it uses that lock, too");
}

/* True if the group belongs on its former lock, but is not there. Once its election has begun, only a restart can move it. */
static bool should_keep_former(const leasehold_group *g)
{
    const struct other_locks *all = locks_of(g);
    return all->locks[LOCK_FORMER].knowledge == USED && !g->keeps_former_lock && !all->former_error[0];
}

static void update_refusal(leasehold_group *g)
{
    struct other_locks *all = locks_of(g);
    g->refusal = NULL;
    for (const struct other_lock *other = all->locks; other < all->locks + LOCK_ROLES; other++) {
        if (other->is_read && other->knowledge == USED) {
            explain_use(other, all->refusal);
            g->refusal = all->refusal;
        }
    }
    liveness_error_set(all, should_keep_former(g) ? g->refusal : NULL);
    if (!g->refusal)
        return;
    lock_warn_refused(g, g->refusal);
    group_step(g, &(struct election_event){ .kind = ELECTION_LED_ELSEWHERE });
}

/* Moves a group whose election has not begun. Returns 0, or an error of lock_watch_open(). */
static int move_group(leasehold_group *g, const struct lock_address *to)
{
    struct lock *lock;
    int error = lock_watch_open(g->service, to, &lock);
    if (error < 0)
        return error;

    exchange_leave(g->lock, g);
    lock_join(lock, g);
    g->namespace_ = to->namespace_; /* `to` is in the state of this feature, which lives as long as the group */
    g->lock_kind = to->dialect->name;
    g->lock_name = to->name;
    if (g->leader_pod)
        g->leader_pod->namespace_ = to->namespace_;
    return 0;
}

static void keep_former(leasehold_group *g)
{
    struct other_locks *all = locks_of(g);
    struct other_lock *former = &all->locks[LOCK_FORMER];
    char text[MESSAGE_MAX];
    int error = move_group(g, &former->address);
    if (error < 0) {
        snprintf(all->former_error, sizeof all->former_error, "%s",
                 error == LEASEHOLD_ERR_STATE ? "it has another group there; stop all candidates, and delete that Lease"
                                              : leasehold_strerror(error));
        return;
    }

    stop_reading(former);
    g->keeps_former_lock = true;
    election_set_settings(&g->election, &all->former_settings);
    locks_explain_kept(&former->address, &all->locks[LOCK_NAMED].address, g->name, text);
    if (election_role(&g->election) == ELECTION_ROLE_OBSERVER)
        return;
    lock_warn_group(g->lock, g, text);
    all->locks[LOCK_NAMED].is_read = true;
    group_set_timer(g, &all->locks[LOCK_NAMED].timer, 0);
}

/* ---- reading ---- */

static const struct lock_address *address_to_read(const struct other_lock *other)
{
    const struct other_lock *all = locks_of(other->group)->locks;
    if (other->knowledge != TESTING_RIGHTS)
        return &other->address;
    return &all[all[LOCK_FORMER].knowledge == USED ? LOCK_FORMER : LOCK_NAMED].address;
}

static void learn(struct other_lock *other, enum knowledge knowledge)
{
    leasehold_group *g = other->group;
    char text[MESSAGE_MAX];
    if (knowledge == FORBIDDEN && other->knowledge != FORBIDDEN && other->role >= LOCK_CAMELS) {
        locks_explain_forbidden(&other->address, text);
        lock_warn_group(g->lock, g, text);
    }

    other->knowledge = knowledge;
    if (knowledge < FORBIDDEN)
        group_set_timer(g, &other->timer, 0);
    else if (election_role(&g->election) == ELECTION_ROLE_CANDIDATE)
        group_set_timer(g, &other->timer, knowledge == FORBIDDEN ? FORBIDDEN_PAUSE_NS : interval_of(g));

    if (g->begin)
        group_line_up(g);
    else
        update_refusal(g);
}

/* What was known before still counts. */
static void retry(struct other_lock *other, const struct transport_answer *answer)
{
    leasehold_group *g = other->group;
    const struct lock_address *a = address_to_read(other);
    const struct right right = {
        .verb = "get", .api_group = a->dialect->api_group, .resource = a->dialect->resource, .namespace_ = a->namespace_
    };
    char text[MESSAGE_MAX];
    explain_answer(answer, &right, a->name, a->dialect->kind, text);
    lock_warn(g->lock, answer, text);
    if (g->statistics && g->begin)
        g->statistics->failed_reads++;

    if (other->knowledge == TESTING_RIGHTS) {
        other->knowledge = UNKNOWN;
        g->lock->forbidden_ns = answer->status == 403 ? service_now(g->service).boot_ns : 0;
    }

    int64_t pause_ns = time_min(interval_of(g), election_settings(&g->election)->retry_period_ns);
    group_set_timer(g, &other->timer, time_max(pause_ns, answer->retry_after_ns));
}

/* Returns true until the holder of the named lock has not renewed it for a lease duration. */
static bool follow_holder(leasehold_group *g, const struct record *record)
{
    struct other_locks *all = locks_of(g);
    leasehold_time now = service_now(g->service);
    int64_t lease_ns = time_from_ms(time_max(record->duration_ms, record->mark.duration_ms));
    if (!record_equal(record, &all->named_record))
        all->named_until = time_after(now, lease_ns ? lease_ns : election_settings(&g->election)->foreign_lease_ns);
    all->named_record = *record;
    return !time_reached_by_all(now, all->named_until);
}

static void on_answer(void *user, const struct transport_answer *answer)
{
    struct other_lock *other = user;
    leasehold_group *g = other->group;
    struct record record;
    other->call = NULL;
    answer = service_screen(g->service, answer);

    int status = answer->outcome == TRANSPORT_ANSWERED ? answer->status : 0;
    enum lock_use use = locks_judge(other->role, address_to_read(other), g->name, status, answer->body, answer->body_size, &record);
    bool is_readable = use == LOCK_USED || use == LOCK_UNUSED;

    if (is_readable && other->knowledge == TESTING_RIGHTS)
        learn(other, RIGHTS_WORK);
    else if (use == LOCK_USED && other->role == LOCK_NAMED)
        learn(other, follow_holder(g, &record) ? USED : UNUSED);
    else if (is_readable)
        learn(other, use == LOCK_USED ? USED : UNUSED);
    else if (use == LOCK_USE_UNKNOWN || other->knowledge == TESTING_RIGHTS || other->knowledge == USED)
        retry(other, answer);
    else
        learn(other, other->knowledge == UNKNOWN ? TESTING_RIGHTS : FORBIDDEN);
}

/* True if Camel's Lease is the group's own lock, and the election sees a Leasehold in it. */
static bool needs_no_read(const struct other_lock *other)
{
    const leasehold_group *g = other->group;
    const struct lock_address *a = &other->address;
    bool is_own_lock = lock_find(g->service, a->dialect, a->namespace_, a->name) == g->lock;
    return is_own_lock && other->knowledge == UNUSED && record_has_valid_mark(election_record(&g->election));
}

static void on_timer(struct timer *timer)
{
    static const struct transport_handler handler = { .on_answer = on_answer };
    struct other_lock *other = HEAP_OWNER(timer, struct other_lock, timer);
    leasehold_group *g = other->group;
    const struct lock_address *a = address_to_read(other);
    char path[REQUEST_PATH_MAX]; /* has room for names of any length */
    request_lock_path(a->dialect, a->namespace_, a->name, path, sizeof path);

    const struct transport_request request = { .method = "GET",
                                               .path = path,
                                               .limit_ns = 2 * interval_of(g),
                                               .priority = TRANSPORT_PRIORITY_OTHER,
                                               .deadline = time_after(service_now(g->service), interval_of(g)) };
    if (needs_no_read(other) || service_start(g->service, &request, &handler, other, &other->call) < 0)
        group_set_timer(g, &other->timer, interval_of(g));
}

/* ---- the life of a group ---- */

static int find_former_settings(leasehold_group *g, const leasehold_options *o)
{
    struct other_locks *all = locks_of(g);
    leasehold_options *former = leasehold_options_copy(o);
    int error = former ? leasehold_options_set(former, "lock", all->locks[LOCK_FORMER].address.dialect->name) : LEASEHOLD_ERR_MEMORY;
    if (error == 0 && options_election(former, &all->former_settings, all->former_error) == 0) {
        all->former_settings.author = election_settings(&g->election)->author;
        all->former_settings.outlive_ns = election_settings(&g->election)->outlive_ns;
    }
    if (o->traits.pauses_work && all->former_settings.shared_object)
        snprintf(all->former_error, sizeof all->former_error, "--on-outage=pause needs a Lease, so move the group first");
    leasehold_options_unref(former);
    return error;
}

static bool must_read(const leasehold_group *g, const leasehold_options *o, enum lock_role role, struct lock_address *ret)
{
    if (!locks_find(o, role, g->service->namespace_, g->name, ret) || role == LOCK_NAMED)
        return false;
    return role == LOCK_FORMER || election_role(&g->election) != ELECTION_ROLE_OBSERVER;
}

static bool is_used(const leasehold_group *g, const leasehold_options *o)
{
    struct lock_address address;
    for (enum lock_role role = LOCK_NAMED; role < LOCK_ROLES; role++)
        if (must_read(g, o, role, &address))
            return true;
    return false;
}

static int other_locks_open(leasehold_group *g, const leasehold_options *o)
{
    struct other_locks *all = locks_of(g);
    for (enum lock_role role = LOCK_NAMED; role < LOCK_ROLES; role++) {
        struct other_lock *other = &all->locks[role];
        *other = (struct other_lock){ .group = g, .role = role, .timer.fn = on_timer };
        other->is_read = must_read(g, o, role, &other->address);
    }

    g->may_move = true;
    return all->locks[LOCK_FORMER].is_read ? find_former_settings(g, o) : 0;
}

/* Reads the locks that are not known yet, and may move the group to its former lock. */
static bool may_begin(leasehold_group *g)
{
    struct other_locks *all = locks_of(g);
    bool are_known = true;
    if (should_keep_former(g))
        keep_former(g);

    for (struct other_lock *other = all->locks; other < all->locks + LOCK_ROLES; other++) {
        if (other->is_read && !all->has_begun)
            group_set_timer(g, &other->timer, 0);
        are_known &= !other->is_read || other->knowledge >= FORBIDDEN;
    }
    all->has_begun = true;
    if (!are_known)
        return false;

    update_refusal(g);
    return true;
}

static void other_locks_close(leasehold_group *g)
{
    liveness_error_set(locks_of(g), NULL);
    for (size_t i = 0; i < LOCK_ROLES; i++)
        stop_reading(&locks_of(g)->locks[i]);
}

static int note_named_lock(const leasehold_group *g, json_t *object, const struct election_write *write)
{
    if (g->keeps_former_lock)
        return 0;
    return locks_put_named(g->lock->dialect, object, g->name, election_record(&g->election), write->record.mark.nonce);
}

const struct feature other_locks_feature = {
    .size = sizeof(struct other_locks),
    .is_used = is_used,
    .open = other_locks_open,
    .may_begin = may_begin,
    .before_write = note_named_lock,
    .close = other_locks_close,
};
