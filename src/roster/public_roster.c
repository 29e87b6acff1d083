/* The public functions of rosters, members and their events. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/append.h"
#include "base/bug.h"
#include "roster/roster.h"

static_assert((int)MEMBER_PENDING == LEASEHOLD_POD_PENDING && (int)MEMBER_RUNNING == LEASEHOLD_POD_RUNNING &&
                  (int)MEMBER_SUCCEEDED == LEASEHOLD_POD_SUCCEEDED && (int)MEMBER_FAILED == LEASEHOLD_POD_FAILED && (int)MEMBER_PHASES == 5,
              "the public phases are those of the members");
static_assert((int)MEMBER_ADDED == LEASEHOLD_MEMBER_ADDED && (int)MEMBER_REMOVED == LEASEHOLD_MEMBER_REMOVED &&
                  (int)MEMBER_CHANGED == LEASEHOLD_MEMBER_CHANGED,
              "the public differences are those of the sets");

/* ---- opening and closing ---- */

static void *resize(void *, void *memory, size_t, size_t size)
{
    if (size > 0)
        return realloc(memory, size);
    free(memory);
    return NULL;
}

static leasehold_roster *release(leasehold_roster *r)
{
    if (r && atomic_fetch_sub(&r->references, 1) == 1) {
        BUG_UNLESS(!r->service);
        member_set_unref(r->reported);
        membership_clear(&r->membership);
        mutex_unref(r->mutex);
        free(r);
    }
    return NULL;
}

/* The values that follow from the options. */
struct plan {
    const char *namespace_, *selector;
    enum membership_rule rule;
    int64_t refresh_ns;
};

static struct plan make_plan(const leasehold_service *s, const leasehold_options *o)
{
    const char *namespace_ = options_value(o, SETTING_NAMESPACE);
    int64_t refresh_ns = options_number(o, SETTING_WATCH_REFRESH_INTERVAL);
    return (struct plan){
        .namespace_ = namespace_[0] ? namespace_ : s->namespace_,
        .selector = options_value(o, SETTING_SELECTOR),
        .rule = options_number(o, SETTING_MEMBER_PODS) ? MEMBERSHIP_READY : MEMBERSHIP_ALL,
        .refresh_ns = refresh_ns > 0 ? refresh_ns : LEASEHOLD_NEVER,
    };
}

static leasehold_roster *find(leasehold_service *s, const struct plan *plan)
{
    for (leasehold_roster *r = s->rosters; r; r = r->next)
        if (!r->abandon && r->rule == plan->rule && r->refresh_ns == plan->refresh_ns && strcmp(r->selector, plan->selector) == 0 &&
            strcmp(r->namespace_, plan->namespace_) == 0)
            return r;
    return NULL;
}

static leasehold_roster *new_roster(leasehold_service *s, const struct plan *plan)
{
    static const struct membership_memory memory = { resize, NULL };
    size_t namespace_size = strlen(plan->namespace_) + 1, selector_size = strlen(plan->selector) + 1;
    leasehold_roster *r = calloc(1, sizeof *r + namespace_size + selector_size);
    if (!r)
        return NULL;
    atomic_init(&r->references, 1);
    memcpy(r->namespace_, plan->namespace_, namespace_size);
    r->selector = memcpy(r->namespace_ + namespace_size, plan->selector, selector_size);
    r->rule = plan->rule;
    r->refresh_ns = plan->refresh_ns;
    r->mutex = mutex_ref(s->mutex);
    r->service = r->watch.service = s;
    r->changed = (struct event_node){ .kind = LEASEHOLD_EVENT_MEMBERS_CHANGED, .roster = r };
    membership_init(&r->membership, &memory, plan->rule);
    r->next = s->rosters;
    s->rosters = r;
    r->begin = true;
    s->host.wake(s->host.data);
    return r;
}

/* Removes the roster at this position from the service, and drops its unread event. */
static void forget(leasehold_roster **at)
{
    leasehold_roster *r = *at;
    roster_end(r);
    events_drop(&r->service->events, &r->changed);
    *at = r->next;
    r->next = NULL;
    r->service = NULL;
    release(r);
}

void rosters_run_posted(leasehold_service *s)
{
    for (leasehold_roster **at = &s->rosters; *at;) {
        leasehold_roster *r = *at;
        if (r->begin && !r->ended && !r->abandon)
            roster_begin(r);
        r->begin = false;
        if (r->abandon)
            forget(at);
        else
            at = &r->next;
    }
}

void rosters_end(leasehold_service *s)
{
    for (leasehold_roster *r = s->rosters; r; r = r->next)
        roster_end(r);
}

void rosters_forget(leasehold_service *s)
{
    while (s->rosters)
        forget(&s->rosters);
}

/* Call this with the mutex held. */
static int open_roster(leasehold_service *s, const leasehold_options *overrides, leasehold_roster **ret)
{
    leasehold_options *merged = NULL;
    if (atomic_load(&s->stop_asked)) {
        snprintf(s->error, sizeof s->error, "cannot follow members: the service is stopping");
        return LEASEHOLD_ERR_STATE;
    }
    int error = options_merge(s->options, overrides, &merged, s->error);
    if (error < 0)
        return error;
    struct plan plan = make_plan(s, merged);
    leasehold_roster *r = find(s, &plan);
    if (!r)
        r = new_roster(s, &plan);
    leasehold_options_unref(merged);
    if (!r)
        return LEASEHOLD_ERR_MEMORY;
    *ret = r;
    return 0;
}

int roster_follow(leasehold_service *s, struct timer *follower, leasehold_roster **ret)
{
    int error = open_roster(s, NULL, ret);
    if (error == 0) {
        atomic_fetch_add(&(*ret)->references, 1);
        (*ret)->follower = follower;
    }
    return error;
}

void roster_unfollow(leasehold_roster *r)
{
    r->follower = NULL;
    release(r);
}

int leasehold_roster_open(leasehold_roster **ret, leasehold_service *s, const leasehold_options *overrides)
{
    leasehold_roster *r = NULL;
    if (!ret || !s)
        return service_refuse(s, "ret");
    int error = mutex_lock(s->mutex);
    if (error < 0)
        return error;
    error = open_roster(s, overrides, &r);
    if (error == 0) {
        BUG_UNLESS(r);
        atomic_fetch_add(&r->references, 1);
        if (atomic_fetch_add(&r->user_references, 1) == 0 && r->membership.version > 0)
            /* The first user of a roster that only the balancer has followed so far: report the members that are already known. */
            service_report(s, &r->changed);
        *ret = r;
    }
    service_result(s, error);
    mutex_unlock(s->mutex);
    return error;
}

leasehold_roster *leasehold_roster_ref(leasehold_roster *r)
{
    if (r && !mutex_forked(r->mutex)) {
        atomic_fetch_add(&r->references, 1);
        atomic_fetch_add(&r->user_references, 1);
    }
    return r;
}

leasehold_roster *leasehold_roster_unref(leasehold_roster *r)
{
    if (!r || mutex_forked(r->mutex))
        return NULL;
    BUG_UNLESS(mutex_lock(r->mutex) == 0);
    /* This needs the mutex. Another thread that opens the same roster must find either one that is in use or one that is marked as
     * abandoned. */
    if (atomic_fetch_sub(&r->user_references, 1) == 1 && r->service && !r->follower) {
        r->abandon = true;
        r->service->host.wake(r->service->host.data);
    }
    mutex_unlock(r->mutex);
    return release(r);
}

int leasehold_roster_members(leasehold_roster *r, leasehold_members **ret)
{
    if (!r || !ret)
        return LEASEHOLD_ERR_ARGUMENT;
    int error = mutex_lock(r->mutex);
    if (error < 0)
        return error;
    bool known = r->membership.version > 0;
    struct member_set *set = known ? membership_set(&r->membership) : NULL;
    if (known && !set)
        service_result(r->service, LEASEHOLD_ERR_MEMORY);
    mutex_unlock(r->mutex);
    if (!known)
        return 0;
    if (!set)
        return LEASEHOLD_ERR_MEMORY;
    *ret = (leasehold_members *)(void *)set;
    return 1;
}

const char *leasehold_roster_namespace(const leasehold_roster *r)
{
    return r ? r->namespace_ : NULL;
}

const char *leasehold_roster_selector(const leasehold_roster *r)
{
    return r ? r->selector : NULL;
}

/* ---- events ---- */

/* Writes a message like "3 members in namespace default with app=x: a-2 came, a-0 went". */
static void describe(const leasehold_roster *r, struct leasehold_event *e)
{
    enum { NAMED_MAX = 6 };
    static const char *const words[] = { "", "came", "went", "changed" };
    size_t i = 0, j = 0, count = 0;
    const struct member *m;
    int difference;
    snprintf(e->text, sizeof e->text, "%zu members in namespace %s%s%.200s", e->members->count, r->namespace_,
             r->selector[0] ? " with " : "", r->selector);
    for (; (difference = member_set_next_difference(e->before, e->members, &i, &j, &m)) != 0; count++)
        if (count < NAMED_MAX)
            append_text(e->text, sizeof e->text, "%s %.80s %s", count ? "," : ":", member_name(m), words[difference]);
    if (count > NAMED_MAX)
        append_text(e->text, sizeof e->text, ", and %zu changes more", count - NAMED_MAX);
}

bool rosters_show(struct leasehold_event *e)
{
    leasehold_roster *r = e->roster;
    struct member_set *now = membership_set(&r->membership);
    const struct member *m;
    size_t i = 0, j = 0;
    if (!now || (r->reported && member_set_next_difference(r->reported, now, &i, &j, &m) == 0)) {
        /* The set is the same as in the last event, or there is no memory for it. In the second case the next event contains this change,
         * too. */
        member_set_unref(now);
        e->roster = NULL;
        return false;
    }
    e->before = r->reported;
    e->members = now;
    r->reported = member_set_ref(now);
    atomic_fetch_add(&r->references, 1);
    describe(r, e);
    return true;
}

void rosters_release(struct leasehold_event *e)
{
    e->members = member_set_unref(e->members);
    e->before = member_set_unref(e->before);
    e->roster = release(e->roster);
}

leasehold_roster *leasehold_event_roster(const leasehold_event *e)
{
    return e ? e->roster : NULL;
}

leasehold_members *leasehold_event_members(const leasehold_event *e)
{
    return e ? (leasehold_members *)(void *)e->members : NULL;
}

leasehold_members *leasehold_event_members_before(const leasehold_event *e)
{
    return e ? (leasehold_members *)(void *)e->before : NULL;
}

/* ---- members ---- */

static const struct member_set *set_of(const leasehold_members *m)
{
    return (const struct member_set *)(const void *)m;
}

static const struct member *member_at(const leasehold_members *m, size_t index)
{
    return m && index < set_of(m)->count ? set_of(m)->members[index] : NULL;
}

leasehold_members *leasehold_members_ref(leasehold_members *m)
{
    if (m)
        member_set_ref((struct member_set *)(void *)m);
    return m;
}

leasehold_members *leasehold_members_unref(leasehold_members *m)
{
    member_set_unref((struct member_set *)(void *)m);
    return NULL;
}

size_t leasehold_members_count(const leasehold_members *m)
{
    return m ? set_of(m)->count : 0;
}

bool leasehold_members_find(const leasehold_members *m, const char *name, size_t *ret_index)
{
    if (!m || !name)
        return false;
    return member_set_place(set_of(m), name, ret_index);
}

const char *leasehold_members_name(const leasehold_members *m, size_t index)
{
    const struct member *member = member_at(m, index);
    return member ? member_name(member) : NULL;
}

const char *leasehold_members_uid(const leasehold_members *m, size_t index)
{
    const struct member *member = member_at(m, index);
    return member ? member_uid(member) : NULL;
}

const char *leasehold_members_address(const leasehold_members *m, size_t index)
{
    const struct member *member = member_at(m, index);
    return member ? member_address(member) : NULL;
}

const char *leasehold_members_node(const leasehold_members *m, size_t index)
{
    const struct member *member = member_at(m, index);
    return member ? member_node(member) : NULL;
}

int leasehold_members_phase(const leasehold_members *m, size_t index)
{
    const struct member *member = member_at(m, index);
    return member ? member->phase : LEASEHOLD_POD_UNKNOWN;
}

const char *leasehold_pod_phase_name(int phase)
{
    static const char *const names[MEMBER_PHASES] = { "Unknown", "Pending", "Running", "Succeeded", "Failed" };
    return phase >= 0 && phase < MEMBER_PHASES ? names[phase] : names[LEASEHOLD_POD_UNKNOWN];
}

bool leasehold_members_ready(const leasehold_members *m, size_t index)
{
    const struct member *member = member_at(m, index);
    return member && member->ready;
}

bool leasehold_members_terminating(const leasehold_members *m, size_t index)
{
    const struct member *member = member_at(m, index);
    return member && member->terminating;
}

int64_t leasehold_members_since_us(const leasehold_members *m, size_t index)
{
    const struct member *member = member_at(m, index);
    return member ? member->since_us : 0;
}

int leasehold_members_compare(const leasehold_members *before, const leasehold_members *after, leasehold_members_compare_fn *fn, void *user)
{
    size_t i = 0, j = 0;
    int count = 0, difference;
    const struct member *m;
    while ((difference = member_set_next_difference(before ? set_of(before) : NULL, after ? set_of(after) : NULL, &i, &j, &m)) != 0) {
        bool removed = difference == MEMBER_REMOVED;
        if (fn)
            fn(user, difference, removed ? before : after, (removed ? i : j) - 1);
        count++;
    }
    return count;
}
