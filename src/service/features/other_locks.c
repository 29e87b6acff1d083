/* Reads the other locks with which this group may be led: that of an earlier release, and Camel's (settings/locks.h).
 *
 * The election begins only when all of them are known. Afterwards a candidate reads them again and again. While one of them is used, the
 * group is refused: it has no work, and writes nothing but a release. An observer reads only the former lock, once, and warns.
 *
 * Most groups have no other locks, and do not use this feature. */
#include "base/time.h"
#include "service_state/explain.h"
#include "service/group.h"
#include "service/lock.h"
#include "settings/locks.h"
#include "wire/request.h"

enum { READS_IN_A_LEASE = 4 }; /* Camel begins its work one lease duration after it has acquired its Lease */
constexpr int64_t FORBIDDEN_PAUSE_NS = 60 * NS_PER_S;

/* A server also forbids everything while a Role is being applied. So a first 403 counts only if it comes again after a read of the named
 * lock was allowed. */
enum knowledge {
    UNKNOWN = 0,
    TESTING_RIGHTS, /* after a first 403: the named lock is read next */
    RIGHTS_WORK,    /* that read was allowed: this lock is read again */
    FORBIDDEN,
    UNUSED,
    USED,
};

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
    bool has_begun;
    char refusal[MESSAGE_MAX];
};

static struct other_locks *locks_of(const leasehold_group *g)
{
    return g->states[FEATURE_OTHER_LOCKS];
}

static bool is_known(const struct other_lock *other)
{
    return other->knowledge == FORBIDDEN || other->knowledge == UNUSED || other->knowledge == USED;
}

static bool is_observer(const leasehold_group *g)
{
    return election_role(&g->election) == ELECTION_ROLE_OBSERVER;
}

static int64_t interval_of(const leasehold_group *g)
{
    return election_settings_usual_lease_ns(election_settings(&g->election)) / READS_IN_A_LEASE;
}

/* ---- what follows from the other locks ---- */

static void update_refusal(leasehold_group *g)
{
    struct other_locks *all = locks_of(g);
    g->refusal = NULL;
    for (const struct other_lock *other = all->locks; other < all->locks + LOCK_ROLES; other++) {
        if (other->knowledge == USED) {
            locks_explain_use(other->role, &other->address, g->name, all->refusal);
            g->refusal = all->refusal;
        }
    }
    g->has_used_former_lock = all->locks[LOCK_FORMER].knowledge == USED;
    if (!g->refusal)
        return;

    lock_warn_refused(g, g->refusal);
    group_step(g, &(struct election_event){ .kind = ELECTION_LED_ELSEWHERE });
}

/* ---- reading ---- */

static const struct lock_address *address_to_read(const struct other_lock *other)
{
    return other->knowledge == TESTING_RIGHTS ? &locks_of(other->group)->locks[LOCK_NAMED].address : &other->address;
}

static void learn(struct other_lock *other, enum knowledge knowledge)
{
    leasehold_group *g = other->group;
    char text[MESSAGE_MAX];
    if (knowledge == FORBIDDEN && other->knowledge != FORBIDDEN && other->role != LOCK_FORMER) {
        locks_explain_forbidden(&other->address, text);
        lock_warn_group(g->lock, g, text);
    }

    other->knowledge = knowledge;
    if (!is_known(other))
        group_set_timer(g, &other->timer, 0);
    else if (!is_observer(g))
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

static void on_answer(void *user, const struct transport_answer *answer)
{
    struct other_lock *other = user;
    leasehold_group *g = other->group;
    other->call = NULL;
    answer = service_screen(g->service, answer);

    int status = answer->outcome == TRANSPORT_ANSWERED ? answer->status : 0;
    enum lock_use use = locks_judge(other->role, address_to_read(other), g->name, status, answer->body, answer->body_size);
    bool is_readable = use == LOCK_USED || use == LOCK_UNUSED;

    if (is_readable && other->knowledge == TESTING_RIGHTS)
        learn(other, RIGHTS_WORK);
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

static bool must_read(const leasehold_group *g, const leasehold_options *o, enum lock_role role, struct lock_address *ret)
{
    bool exists = locks_find(o, role, g->service->namespace_, g->name, ret);
    return exists && role != LOCK_NAMED && (role == LOCK_FORMER || !is_observer(g));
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
    return 0;
}

/* Reads the locks that are not known yet. */
static bool may_begin(leasehold_group *g)
{
    struct other_locks *all = locks_of(g);
    bool are_known = true;
    for (struct other_lock *other = all->locks; other < all->locks + LOCK_ROLES; other++) {
        if (other->is_read && !all->has_begun)
            group_set_timer(g, &other->timer, 0);
        are_known &= !other->is_read || is_known(other);
    }
    all->has_begun = true;
    if (!are_known)
        return false;

    update_refusal(g);
    return true;
}

static void other_locks_close(leasehold_group *g)
{
    struct other_locks *all = locks_of(g);
    for (struct other_lock *other = all->locks; other < all->locks + LOCK_ROLES; other++) {
        service_cancel(g->service, &other->call);
        timers_set(&g->service->timers, &other->timer, LEASEHOLD_NEVER);
    }
}

static int note_named_lock(const leasehold_group *g, json_t *object, const struct election_write *write)
{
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
