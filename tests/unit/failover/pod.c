#include "pod.h"

#include <stdio.h>
#include <string.h>

#include "base/bug.h"
#include "service/base_group.h"

#define NAMESPACE "default"
#define SELECTOR "app=x"

struct pods pods;

static bool has_base_group(const struct pod *p)
{
    return life.app.sharing == SHARING_SLOTS && !p->is_neighbour;
}

static bool has_revision(const struct pod *p)
{
    return life.app.has_revisions && !p->is_neighbour;
}

bool pod_campaigns(const struct pod *p)
{
    return p->service && p->is_listed;
}

bool pod_leads(const struct pod *p, int group)
{
    bool lacks_base = group == 0 && has_base_group(p) && !p->base.term;
    if (p->is_neighbour || lacks_base)
        return false;
    return p->work[group].term && p->work[group].stops_ns == LEASEHOLD_NEVER;
}

int pod_count_led(const struct pod *p)
{
    int count = 0;
    for (int group = 0; group < life.app.groups; group++)
        count += pod_leads(p, group);
    return count;
}

/* ---- the process ---- */

static void wake(void *pod)
{
    ((struct pod *)pod)->is_woken = true;
}

static void ignore_waiting(void *, bool)
{
}

static uint64_t draw_random(void *)
{
    return life_random(&life.other_random);
}

static void set(leasehold_options *o, const char *name, const char *value)
{
    BUG_UNLESS(leasehold_options_set(o, name, value) == 0);
}

static leasehold_options *options_for(const struct pod *p)
{
    const struct application *app = &life.app;
    char identity[LEASEHOLD_IDENTITY_MAX + 1];
    snprintf(identity, sizeof identity, "%s_%06x", p->name, (unsigned)life_draw(&life.plot_random, 1 << 24));

    leasehold_options *o = leasehold_options_new();
    set(o, "identity", identity);
    set(o, "confirm-stop", "yes");
    if (app->has_configmap) {
        set(o, "lock", "configmap");
        set(o, "lock-name", "locks");
    }
    if (p->is_neighbour)
        return o;

    if (app->sharing != SHARING_NONE)
        set(o, "balance", app->sharing == SHARING_EVEN ? "even" : "one");
    if (app->has_selector) {
        set(o, "selector", SELECTOR);
        set(o, "member-pods", app->members_are_ready ? "ready" : "all");
    }
    if (app->has_priorities && life_draw(&life.plot_random, 2))
        set(o, "priority", "5");
    return o;
}

static void open_service(struct pod *p)
{
    struct service_host host = { .transport = { &network_transport, &p->link },
                                 .clock = { world_now, life.world },
                                 .wake = wake,
                                 .waiting = ignore_waiting,
                                 .random = draw_random,
                                 .data = p };
    char message[MESSAGE_MAX];
    leasehold_options *o = options_for(p);
    BUG_UNLESS(leasehold_options_check(o) == 0);
    BUG_UNLESS(service_new(&host, o, NAMESPACE, &p->service, message) == 0);
    leasehold_options_unref(o);
}

static void open_group(struct pod *p, struct work *work, const char *name)
{
    BUG_UNLESS(leasehold_group_open(&work->group, p->service, name, LEASEHOLD_CANDIDATE, NULL) == 0);
    leasehold_group_set_user(work->group, work);
}

void pod_start(struct pod *p)
{
    life_say("%s starts, revision %d", p->name, p->revision);
    p->link = (struct network_link){ .pod = p->name };
    open_service(p);
    if (p->is_neighbour) {
        open_group(p, &p->work[0], "other");
        return;
    }

    if (has_revision(p)) {
        p->rollout = (struct rollout){ .settings = p->rollout.settings };
        service_attach_run(p->service, NULL, &p->rollout);
    }
    for (int group = 0; group < life.app.groups; group++) {
        char name[16];
        snprintf(name, sizeof name, "g-%d", group);
        open_group(p, &p->work[group], name);
    }
    if (has_base_group(p)) {
        open_group(p, &p->base, "g");
        group_need(p->work[0].group, p->base.group);
    }
}

static void close_work(struct work *work)
{
    leasehold_group_unref(work->group);
    *work = (struct work){};
}

void pod_kill(struct pod *p)
{
    life_say("%s is gone", p->name);
    p->service = service_free(p->service);
    for (int group = 0; group < life.app.groups; group++)
        close_work(&p->work[group]);
    close_work(&p->base);
}

/* ---- the program ---- */

static void confirm_stop(const struct pod *p, struct work *work)
{
    if (!work->term)
        return;
    life_say("%s stops %s", p->name, leasehold_group_name(work->group));
    leasehold_group_work_stopped(work->group, work->term);
    work->term = 0;
}

/* Slot 0 and its base group end together, as in src/cli/run/elector.c. */
static void end_work(struct pod *p, struct work *work)
{
    bool ends_both = has_base_group(p) && (work == &p->work[0] || work == &p->base);
    if (!ends_both) {
        confirm_stop(p, work);
        return;
    }
    confirm_stop(p, &p->work[0]);
    confirm_stop(p, &p->base);
    leasehold_group_resign(p->base.group, LEASEHOLD_FOREVER);
}

static void begin_work(struct pod *p, struct work *work, uint64_t term)
{
    life_say("%s leads %s", p->name, leasehold_group_name(work->group));
    work->term = term;
    work->stops_ns = LEASEHOLD_NEVER;

    if (has_base_group(p) && work == &p->work[0])
        leasehold_group_resign(p->base.group, 1); /* lets it campaign */
    if (work == &p->base && !p->work[0].term)
        end_work(p, work);
}

static bool is_base_group_taken(const struct pod *p)
{
    char leader[LEASEHOLD_IDENTITY_MAX + 1];
    if (p->base.term || leasehold_group_leader(p->base.group, leader, sizeof leader) <= 0)
        return false;
    return strcmp(leader, leasehold_group_identity(p->base.group)) != 0;
}

static void handle_event(struct pod *p, const leasehold_event *e)
{
    struct work *work = leasehold_group_user(leasehold_event_group(e));
    if (leasehold_event_kind(e) == LEASEHOLD_EVENT_STARTED_LEADING)
        begin_work(p, work, leasehold_event_term(e));
    if (leasehold_event_kind(e) == LEASEHOLD_EVENT_STOP_WORK && work->term == leasehold_event_term(e)) {
        int64_t takes_ns = leasehold_event_must_kill(e) ? 0 : life.app.stop_ms * NS_PER_MS;
        work->stops_ns = time_min(work->stops_ns, life_now() + takes_ns);
    }

    if (has_base_group(p) && p->work[0].term && is_base_group_taken(p))
        end_work(p, &p->work[0]);
}

static int64_t end_of(const struct work *work)
{
    return work->term ? work->stops_ns : LEASEHOLD_NEVER;
}

static void end_due_work(struct pod *p)
{
    for (int group = 0; group < life.app.groups; group++)
        if (life_now() >= end_of(&p->work[group]))
            end_work(p, &p->work[group]);
    if (life_now() >= end_of(&p->base))
        end_work(p, &p->base);
}

static void report_worker(struct pod *p)
{
    bool runs = pod_count_led(p) > 0;
    if (!has_revision(p) || runs == p->rollout.worker.runs)
        return;
    bool is_broken = life.app.has_broken_revision && p->revision == NEXT_REVISION;
    bool passes = runs && !is_broken;
    for (int group = 0; group < life.app.groups; group++)
        rollout_set_worker(p->work[group].group, (struct rollout_worker){ runs, passes, passes, passes, false, false });
}

static void report_readiness(struct pod *p)
{
    bool waits_to_lead = life.app.only_leaders_are_ready && pod_count_led(p) == 0;
    bool is_ready = life_now() >= p->ready_from_ns && !waits_to_lead;
    if (!p->is_listed || is_ready == p->is_ready)
        return;
    life_say("%s is %s", p->name, is_ready ? "ready" : "unready");
    p->is_ready = is_ready;
    BUG_UNLESS(server_put_pod(life.world, NAMESPACE, p->name, SELECTOR, is_ready) == 0);
}

bool pod_run(struct pod *p)
{
    if (!p->service)
        return false;
    bool is_due = p->is_woken || life_now() >= service_deadline(p->service);
    p->is_woken = false;
    if (is_due)
        service_run(p->service);

    const leasehold_event *e;
    while (leasehold_service_next_event(p->service, &e) > 0) {
        if (leasehold_event_group(e)) {
            handle_event(p, e);
        } else if (leasehold_event_kind(e) == LEASEHOLD_EVENT_CLOSED) {
            pod_kill(p);
            return true;
        }
    }
    end_due_work(p);
    report_worker(p);
    report_readiness(p);
    return is_due || p->is_woken;
}

int64_t pod_deadline(const struct pod *p)
{
    if (!p->service)
        return LEASEHOLD_NEVER;
    int64_t deadline_ns = time_min(service_deadline(p->service), end_of(&p->base));
    for (int group = 0; group < life.app.groups; group++)
        deadline_ns = time_min(deadline_ns, end_of(&p->work[group]));
    return p->ready_from_ns > life_now() ? time_min(deadline_ns, p->ready_from_ns) : deadline_ns;
}

/* ---- the object ---- */

static struct pod *add_pod(void)
{
    BUG_UNLESS(pods.count < PODS_MAX);
    return &pods.all[pods.count++];
}

/* The balancer takes members in the order of their names, so the names begin with a random letter. */
static char draw_letter(void)
{
    return (char)('a' + life_draw(&life.plot_random, 26));
}

void pod_create(int revision, int64_t ready_after_ns)
{
    struct pod *p = add_pod();
    *p = (struct pod){ .revision = revision,
                       .is_listed = true,
                       .ready_from_ns = life_now() + ready_after_ns,
                       .rollout.settings = { .created_us = life.world->wall_ns / 1000,
                                             .startup_ns = 5 * NS_PER_S,
                                             .after_startup_ns = 5 * NS_PER_S,
                                             .healthy_after_ns = 5 * NS_PER_S,
                                             .lease_ns = 15 * NS_PER_S,
                                             .renew_interval_ns = 3 * NS_PER_S } };
    snprintf(p->name, sizeof p->name, "%c-%d", draw_letter(), pods.count);
    snprintf(p->rollout.settings.revision, sizeof p->rollout.settings.revision, "v%d", revision);
    BUG_UNLESS(server_put_pod(life.world, NAMESPACE, p->name, SELECTOR, false) == 0);
    pod_start(p);
}

void pod_create_neighbour(void)
{
    struct pod *p = add_pod();
    *p = (struct pod){ .name = "neighbour", .is_neighbour = true };
    pod_start(p);
}

void pod_create_pending(int number)
{
    char name[24];
    snprintf(name, sizeof name, "%c-pending-%d", draw_letter(), number);
    life_say("%s is created", name);

    json_t *object =
        json_pack("{s:s, s:s, s:{s:s, s:{s:s}}}", "apiVersion", "v1", "kind", "Pod", "metadata", "name", name, "labels", "app", "x");
    struct store_request request = { .verb = STORE_CREATE, .resource = STORE_PODS, .namespace_ = NAMESPACE, .body = object };
    struct store_answer answer = {};
    store_handle(life.world->store, &request, life.world->wall_ns / 1000, &answer);
    BUG_UNLESS(answer.code == 201);
    store_answer_clear(&answer);
    json_decref(object);
}

void pod_delete(struct pod *p)
{
    life_say("%s is deleted", p->name);
    p->is_listed = false;
    BUG_UNLESS(server_delete_pod(life.world, NAMESPACE, p->name) == 0);
    leasehold_service_stop(p->service);
}
