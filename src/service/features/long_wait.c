#include "service/features/long_wait.h"

#include <string.h>

#include "base/command_text.h"
#include "base/time_text.h"
#include "election/declared.h"
#include "service/features/heirs_state.h"
#include "service/group.h"
#include "service/lock.h"
#include "service/metrics.h"

/* ---- the command ---- */

void long_wait_command(const struct long_wait_lock *lock, char ret[MESSAGE_MAX])
{
    char lease[SETTING_DURATION_MAX] = "";
    if (!lock->record->mark.present && lock->lease_ns)
        setting_duration_text(lock->lease_ns, lease);

    ret[0] = '\0';
    command_text_add(ret, "leasehold release ", lock->group);
    command_text_add(ret, " --holder-is-dead ", declared_name(lock->record));
    command_text_add(ret, " -n ", lock->namespace_);
    command_text_add(ret, " --lock-name ", strcmp(lock->name, lock->group) != 0 ? lock->name : "");
    command_text_add(ret, " --lease-duration ", lease);
    if (!lock->server)
        return;
    command_text_add(ret, " --kubeconfig ", options_value(lock->server, SETTING_KUBECONFIG));
    command_text_add(ret, " --context ", options_value(lock->server, SETTING_CONTEXT));
    command_text_add(ret, " --server ", options_value(lock->server, SETTING_SERVER));
}

/* ---- a candidate ---- */

#define WAITING "%s: waiting for the long lease until %.19s UTC (%s), since the last leader may work without the API server"

struct long_wait {
    leasehold_group *group;
    struct timer timer;
    int64_t long_ns, short_ns; /* the leases of the last record with heirs; 0: none was seen */
    int64_t renew_us, end_ns;  /* of the record and of the wait, at the last step */
    int64_t silent_ns;         /* CLOCK_BOOTTIME since which the record has not changed */
    int64_t due_ns;            /* CLOCK_BOOTTIME from which the wait is reported; 0: it is a short one */
    bool has_holder;           /* of that record; without one, the command is another */
    bool has_seen_renewal;     /* so this candidate is not new */
    uint64_t leader;           /* the last one that had heirs */
    bool leader_lacks_key_file;
    bool is_logged;
};

static struct long_wait *wait_of(const leasehold_group *g)
{
    return g->states[FEATURE_LONG_WAIT];
}

static int64_t short_lease_ns(const leasehold_group *g)
{
    return wait_of(g)->short_ns ? wait_of(g)->short_ns : election_settings(&g->election)->lease_duration_ns;
}

/* A living heir has taken over this long after the last renewal. */
static int64_t takeover_ns(const leasehold_group *g)
{
    return time_sum(short_lease_ns(g), short_lease_ns(g) / 3);
}

/* A candidate that cannot read the lock does not know whether the leader renews. A lock that must stay missing has a warning of its
 * own. */
static bool is_waiting(const leasehold_group *g, int64_t now_ns)
{
    const struct election *e = &g->election;
    const struct long_wait *w = wait_of(g);
    bool is_due = w->due_ns && w->due_ns <= now_ns && now_ns < w->end_ns;
    bool must_stay_missing = election_record(e)->kind == RECORD_ABSENT && !election_settings_create_lock(election_settings(e));
    return is_due && !election_failures(e) && !must_stay_missing;
}

/* Returns the end of the wait in microseconds since 1970. The command is "" if none may be advised. */
static int64_t describe(const leasehold_group *g, char ret_command[MESSAGE_MAX])
{
    leasehold_time now = service_now(g->service);
    struct long_wait_lock lock = { .group = g->name,
                                   .namespace_ = g->namespace_,
                                   .name = g->lock_name,
                                   .record = election_record(&g->election),
                                   .lease_ns = short_lease_ns(g) };
    ret_command[0] = '\0';
    if (!election_settings(&g->election)->without_key_file && !wait_of(g)->leader_lacks_key_file)
        long_wait_command(&lock, ret_command);
    return time_sum(now.wall_ns, wait_of(g)->end_ns - now.boot_ns) / 1000;
}

static void log_once(leasehold_group *g, int64_t now_ns)
{
    char command[MESSAGE_MAX], left[SETTING_DURATION_MAX], until[TIME_TEXT_MICRO_SIZE];
    if (wait_of(g)->is_logged || !is_waiting(g, now_ns))
        return;

    wait_of(g)->is_logged = true;
    time_text_format(describe(g, command), until);
    setting_duration_text((wait_of(g)->end_ns - now_ns) / NS_PER_S * NS_PER_S, left);
    if (command[0])
        service_log(g->service, LEASEHOLD_LOG_WARNING, WAITING "; if it is dead, run `%s`", g->name, until, left, command);
    else
        service_log(g->service, LEASEHOLD_LOG_WARNING, WAITING "; " LONG_WAIT_PATIENCE, g->name, until, left);
}

static void on_timer(struct timer *timer)
{
    leasehold_group *g = HEAP_OWNER(timer, struct long_wait, timer)->group;
    log_once(g, service_now(g->service).boot_ns);
}

static void set_due(leasehold_group *g, int64_t due_ns)
{
    struct long_wait *w = wait_of(g);
    w->due_ns = due_ns;
    w->is_logged = false;
    w->group = g;
    w->timer.fn = on_timer;
    timers_set(&g->service->timers, &w->timer, due_ns ? due_ns : LEASEHOLD_NEVER);
}

static bool names_other_heirs(const struct election *e)
{
    const struct record *r = election_record(e);
    return record_has_marked_holder(r) && r->mark.heir[0] && !outlive_names(r->mark.heir, election_seat(e));
}

static bool is_long(const leasehold_group *g, int64_t wait_ns)
{
    if (names_other_heirs(&g->election) && wait_ns > short_lease_ns(g)) /* also if the age of the record has shortened it */
        return true;

    int64_t own_ns = election_settings(&g->election)->outlive_ns, seen_ns = wait_of(g)->long_ns;
    bool is_own = own_ns && wait_ns >= own_ns;
    return is_own || (seen_ns && wait_ns >= seen_ns);
}

/* Returns how old the record was when this wait began. Only a new candidate can know that (record_age.c). */
static int64_t age_ns(const leasehold_group *g, int64_t wait_ns)
{
    return names_other_heirs(&g->election) ? time_max(wait_of(g)->long_ns - wait_ns, 0) : 0;
}

/* Returns from when a long wait is reported. Each standby that is no heir begins one at each renewal, so only silence shows a fault. */
static int64_t report_at(const leasehold_group *g)
{
    const struct long_wait *w = wait_of(g);
    bool knows_living_heirs = w->has_seen_renewal && !outlive_is_own_heir(&election_record(&g->election)->mark);
    return time_max(time_sum(w->silent_ns, knows_living_heirs ? takeover_ns(g) : heirs_silence_ns(g)), 1);
}

/* Every first start with a key file has this wait, so only a lease that has grown needs an explanation. */
static void log_wait_on_empty_lease(leasehold_group *g, int64_t wait_ns)
{
    const struct election_settings *s = election_settings(&g->election);
    char wait[SETTING_DURATION_MAX];
    if (!s->outlive_ns || !s->grown_lease_ns || wait_ns < s->lease_duration_ns || !declared_is_blank(election_record(&g->election)))
        return;

    setting_duration_text(wait_ns, wait);
    service_log(g->service, LEASEHOLD_LOG_WARNING,
                "%s: the Lease is empty: waiting for %s, since a former leader may still be stopping; a lower stop-timeout shortens this",
                g->name, wait);
}

/* This looks at the result of the election's rules, so it needs no list of the reasons for a long wait. */
static void long_wait_step(leasehold_group *g, const struct election_update *, int64_t now_ns)
{
    const struct election *e = &g->election;
    const struct record *r = election_record(e);
    struct long_wait *w = wait_of(g);
    if (r->mark.heir[0]) {
        w->long_ns = time_from_ms(r->mark.duration_ms);
        w->short_ns = time_from_ms(r->mark.heir_lease_ms);
    }

    bool is_standby = election_role(e) == ELECTION_ROLE_CANDIDATE && election_state(e) == ELECTION_CANDIDATE && !election_record_is_ours(e);
    int64_t end_ns = is_standby ? election_expires_at(e).boot_ns : 0;
    bool is_new_record = r->renew_us != w->renew_us || record_has_marked_holder(r) != w->has_holder;
    if (end_ns != w->end_ns || is_new_record) {
        bool waits_long = end_ns == w->end_ns ? w->due_ns != 0 : is_long(g, end_ns - now_ns);
        w->has_seen_renewal = w->has_seen_renewal || (w->has_holder && r->renew_us > w->renew_us);
        w->silent_ns = now_ns - age_ns(g, end_ns - now_ns);
        set_due(g, waits_long ? report_at(g) : 0);
        if (!waits_long)
            log_wait_on_empty_lease(g, end_ns - now_ns);
        w->end_ns = end_ns;
        w->renew_us = r->renew_us;
        w->has_holder = record_has_marked_holder(r);
    }
    log_once(g, now_ns);
}

static void long_wait_look(leasehold_group *g, json_t *object, const struct record *record)
{
    struct long_wait *w = wait_of(g);
    if (!record->mark.heir[0] || record->mark.nonce == w->leader)
        return;

    w->leader = record->mark.nonce;
    w->leader_lacks_key_file = heir_read_leader(g->lock->dialect, object, g->name).key[0] != '\0';
}

/* A new candidate cannot know whether the heirs live. An alert follows the metric, so that waits until they would have taken over. */
static bool heirs_have_time_left(const leasehold_group *g, int64_t now_ns)
{
    bool has_heirs = names_other_heirs(&g->election) && !outlive_is_own_heir(&election_record(&g->election)->mark);
    return has_heirs && now_ns - wait_of(g)->silent_ns < takeover_ns(g);
}

static void long_wait_count(const leasehold_group *g, struct metrics_row *row)
{
    int64_t now_ns = service_now(g->service).boot_ns;
    if (is_waiting(g, now_ns) && !heirs_have_time_left(g, now_ns))
        row->long_wait_end_s = describe(g, row->long_wait_command) / US_PER_S;
}

static void long_wait_close(leasehold_group *g)
{
    set_due(g, 0);
}

const struct feature long_wait_feature = {
    .size = sizeof(struct long_wait),
    .on_record = long_wait_look,
    .on_update = long_wait_step,
    .fill_metrics = long_wait_count,
    .close = long_wait_close,
};
