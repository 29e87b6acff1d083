#include "pods.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "election/release.h"
#include "fake/testing/host.h"
#include "service/features/heirs.h"
#include "service/group.h"
#include "wire/note.h"

static const char *const names[PODS_GROUPS_MAX] = { "g-0", "g-1", "g-2" };

void pods_expect(const struct pods *p, bool holds, const char *text, int line)
{
    if (!holds)
        fail_msg("seed %u, at %lld ms, line %d: %s (TRACE=%u prints the logs)", p->seed, (long long)p->now_ms, line, text, p->seed);
}

int pods_random(struct pods *p, int below)
{
    return rand_r(&p->random) % below;
}

/* Takes over the reference to the body. */
static void write_lease(struct pods *p, struct store_request request, json_t *body)
{
    struct store_answer answer = { 0 };
    struct world *w = host_enter(p->server);
    request.resource = STORE_LEASES;
    request.namespace_ = "default";
    request.manager = "kubectl";
    request.body = body;
    store_handle(w->store, &request, w->wall_ns / NS_PER_US, &answer);
    EXPECT(p, answer.code == 200 || answer.code == 201);
    store_answer_clear(&answer);
    json_decref(body);
    host_leave(w);
}

void pods_patch_lease(struct pods *p, const char *patch)
{
    write_lease(p, (struct store_request){ .verb = STORE_PATCH, .patch = STORE_PATCH_MERGE, .name = names[0] }, json_loads(patch, 0, NULL));
}

void pods_open(struct pods *p)
{
    p->random = p->seed;
    assert_int_equal(leasehold_service_open(&p->server, NULL), 0);
    for (int i = 0; p->outlives && i < PODS_GROUPS_MAX; i++)
        write_lease(p, (struct store_request){ .verb = STORE_CREATE }, json_pack("{s:{s:s}}", "metadata", "name", names[i]));
}

/* ---- messages of heirs ---- */

#define ADDRESS "10.0.0.1:4041" /* of all Pods: the nonce in a message says which one is meant */

static void send_datagram(void *data, const char *to, const char *text, size_t size)
{
    struct pods *p = data;
    (void)to;
    EXPECT(p, p->datagram_count < PODS_DATAGRAMS_MAX);
    struct datagram *d = &p->datagrams[p->datagram_count++];
    memcpy(d->text, text, size);
    d->size = size;
}

static void deliver_datagrams(struct pods *p)
{
    for (int i = 0; i < p->datagram_count; i++)
        for (struct pod *pod = p->all; pod < p->all + PODS_MAX; pod++)
            if (pod->service)
                heirs_receive(pod->service, ADDRESS, p->datagrams[i].text, p->datagrams[i].size);
    p->datagram_count = 0;
}

/* ---- a container ---- */

static void trace(void *user, int level, const char *line)
{
    const struct pods *p = user;
    const char *seed = getenv("TRACE");
    if (p->on_log)
        p->on_log(line);
    if (seed && strtoul(seed, NULL, 10) == p->seed && level <= LEASEHOLD_LOG_WARNING)
        printf("%8lld %s\n", (long long)p->now_ms, line);
}

static void set(leasehold_options *o, const char *name, const char *value)
{
    assert_int_equal(leasehold_options_set(o, name, value), 0);
}

static void start_container(struct pods *p, struct pod *pod)
{
    leasehold_options *o = leasehold_options_new();
    leasehold_testing_share(o, p->server);
    leasehold_options_set_log(o, trace, p);
    set(o, "identity", pod->name);
    set(o, "confirm-stop", "yes");
    set(o, "lock", p->has_configmap ? "configmap" : "lease");
    set(o, "lease-duration", "15s");
    set(o, "retry-period", "2s");
    set(o, "balance", p->group_count > 1 ? "one" : "no");
    set(o, "priority", pod->version->priority ? pod->version->priority : "0");
    if (p->has_selector)
        set(o, "selector", "app=g");
    if (p->outlives) {
        set(o, "outlive", "1h");
        set(o, "outlive-key-file", "/unused/here");
    }
    o->command.kills_work = o->command.always_reports = true;

    pod->rollout = (struct rollout){ .settings = { .startup_ns = PODS_STARTUP_MS * NS_PER_MS,
                                                   .healthy_after_ns = PODS_HEALTHY_MS * NS_PER_MS,
                                                   .lease_ns = 15 * NS_PER_S } };
    if (pod->version->revision) {
        snprintf(pod->rollout.settings.revision, sizeof pod->rollout.settings.revision, "%s", pod->version->revision);
        o->command.rollout = &pod->rollout;
    }

    assert_int_equal(leasehold_service_open(&pod->service, o), 0);
    pod->service->host.peers = (struct service_peers){ .send = send_datagram, .address = ADDRESS, .place = pod->machine, .data = p };
    for (int i = 0; i < p->group_count && i < PODS_GROUPS_MAX; i++)
        assert_int_equal(leasehold_group_open(&pod->groups[i], pod->service, names[i], LEASEHOLD_CANDIDATE, NULL), 0);
    leasehold_options_unref(o);
}

static void end_container(struct pods *p, struct pod *pod)
{
    pod->service = leasehold_service_unref(pod->service);
    for (int i = 0; i < p->group_count; i++)
        pod->groups[i] = leasehold_group_unref(pod->groups[i]);
    pod->works_for = NULL;
    pod->starts_at_ms = p->now_ms + INT64_C(10000) * pod->restarts++;
}

void pods_close(struct pods *p)
{
    for (int i = 0; i < PODS_MAX; i++)
        end_container(p, &p->all[i]);
    leasehold_service_unref(p->server);
}

void pods_kill(struct pods *p, struct pod *pod)
{
    if (pod->works_for) {
        struct place place = server_place(pod->works_for);
        struct record released;
        struct world *w = host_enter(p->server);
        release_make(election_record(&pod->works_for->election), w->wall_ns / NS_PER_US, place.dialect->stamp_unit_us, &released);
        assert_int_equal(server_replace(w, &place, &released, pod->name), 0);
        host_leave(w);
    }
    end_container(p, pod);
}

void pods_lose(struct pods *p, struct pod *pod)
{
    pod->is_deleted = true;
    end_container(p, pod);
}

static void end_worker(struct pod *pod)
{
    rollout_set_passing(pod->works_for, false);
    leasehold_group_work_stopped(pod->works_for, pod->term);
    pod->works_for = NULL;
}

static void step_worker(struct pods *p, struct pod *pod)
{
    const struct version *v = pod->version;
    int64_t age_ms = p->now_ms - pod->works_since_ms;
    enum flaw flaw = age_ms >= v->ends_after_ms ? v->flaw : NO_FLAW;
    rollout_set_passing(pod->works_for, v->flaw != NEVER_READY && age_ms >= v->ready_after_ms && pod->stops_at_ms == INT64_MAX);

    if (p->now_ms >= pod->stops_at_ms) {
        end_worker(pod);
    } else if (flaw == EXITS) {
        leasehold_service_stop(pod->service);
        end_worker(pod);
    } else if (flaw == IS_KILLED) {
        pods_kill(p, pod);
    } else if (flaw == KILLS_ITS_NODE) {
        end_container(p, pod);
    }
}

static void on_event(struct pods *p, struct pod *pod, const leasehold_event *e)
{
    int kind = leasehold_event_kind(e);
    if (kind == LEASEHOLD_EVENT_STARTED_LEADING) {
        EXPECT(p, !pod->works_for);
        trace(p, LEASEHOLD_LOG_WARNING, pod->name);
        pod->works_for = leasehold_event_group(e);
        pod->term = leasehold_event_term(e);
        pod->works_since_ms = p->now_ms;
        pod->stops_at_ms = INT64_MAX;
        pod->version->starts++;
    } else if (kind == LEASEHOLD_EVENT_STOP_WORK) {
        pod->stops_at_ms = p->now_ms + (leasehold_event_must_kill(e) ? 0 : pod->version->stop_ms);
    } else if (kind == LEASEHOLD_EVENT_CLOSED && !leasehold_event_group(e)) {
        end_container(p, pod);
    }
}

static void step_pod(struct pods *p, struct pod *pod)
{
    const leasehold_event *e;
    if (!pod->service && pod->is_deleted) {
        leasehold_testing_delete_pod(p->server, pod->name);
        *pod = (struct pod){ .version = NULL };
        return;
    }

    if (!pod->service && p->now_ms >= pod->starts_at_ms)
        start_container(p, pod);
    while (pod->service && leasehold_service_next_event(pod->service, &e) == 1)
        on_event(p, pod, e);
    if (pod->works_for)
        step_worker(p, pod);
}

/* ---- all Pods ---- */

static bool is_ready(const struct pod *pod)
{
    char why[MESSAGE_MAX];
    return pod->service && !pod->is_deleted && rollout_is_ready(pod->groups[0], why);
}

static void check(struct pods *p)
{
    int workers[PODS_GROUPS_MAX] = { 0 }, busy = 0, trials = 0;
    for (const struct pod *pod = p->all; pod < p->all + PODS_MAX; pod++) {
        if (!pod->version)
            continue;
        EXPECT(p, !pod->version->flaw || !pod->rollout.is_proven);
        for (int i = 0; i < p->group_count && pod->works_for; i++)
            EXPECT(p, pod->works_for != pod->groups[i] || ++workers[i] == 1);
        busy += pod->works_for != NULL;
        trials += pod->works_for && pod->version->revision && !pod->rollout.is_proven;
    }
    p->idle_ms = busy < p->group_count ? p->idle_ms + PODS_STEP_MS : 0;
    p->longest_idle_ms = (int)time_max(p->longest_idle_ms, p->idle_ms);
    p->most_trials = (int)time_max(p->most_trials, trials);
}

void pods_run(struct pods *p, int ms)
{
    for (int64_t end_ms = p->now_ms + ms; p->now_ms < end_ms;) {
        deliver_datagrams(p);
        leasehold_testing_advance(p->server, PODS_STEP_MS * NS_PER_MS);
        p->now_ms += PODS_STEP_MS;
        for (int i = 0; i < PODS_MAX; i++)
            if (p->all[i].version)
                step_pod(p, &p->all[i]);
        check(p);
    }
}

void pods_hang(struct pods *p, int ms)
{
    leasehold_testing_hang(p->server, true);
    pods_run(p, ms);

    struct world *w = host_enter(p->server);
    for (struct transport_call *call = w->calls; call; call = call->next)
        call->taken = false;
    w->hangs = false;
    host_leave(w);
}

void pods_add(struct pods *p, struct version *v, int count)
{
    for (struct pod *pod = p->all; pod < p->all + PODS_MAX && count > 0; pod++) {
        if (pod->version)
            continue;
        *pod = (struct pod){ .version = v, .starts_at_ms = p->now_ms + pods_random(p, 2000) };
        snprintf(pod->name, sizeof pod->name, "%c-%.3s-%u", 'a' + pods_random(p, 26), v->revision ? v->revision : "x", p->created++ % 1000);
        pod->machine = (uint64_t)pod->name[0] % 2;
        leasehold_testing_put_pod(p->server, pod->name, "app=g", true);
        count--;
    }
    EXPECT(p, count <= 0);
}

void pods_delete(struct pod *pod)
{
    pod->is_deleted = true;
    leasehold_service_stop(pod->service);
}

bool pods_roll(struct pods *p, struct version *v, int replicas, int surge, int limit_ms)
{
    for (int64_t end_ms = p->now_ms + limit_ms; p->now_ms < end_ms; pods_run(p, 500)) {
        int all = 0, updated = 0, ready = 0, first = pods_random(p, PODS_MAX);
        struct pod *old = NULL;
        for (int i = 0; i < PODS_MAX; i++) {
            struct pod *pod = &p->all[(first + i) % PODS_MAX];
            all += pod->version != NULL;
            updated += pod->version == v;
            ready += is_ready(pod);
            if (pod->version && pod->version != v && (!old || !is_ready(pod)))
                old = pod;
        }

        if (!old && ready == replicas)
            return true;
        if (old && (ready > replicas || !is_ready(old)))
            pods_delete(old);
        pods_add(p, v, (int)time_min(replicas - updated, replicas + surge - all));
    }
    return false;
}

int pods_ready(struct pods *p, const struct version *v)
{
    int count = 0;
    for (int i = 0; i < PODS_MAX; i++)
        count += p->all[i].version == v && is_ready(&p->all[i]);
    return count;
}

int pods_working(const struct pods *p, const struct version *v)
{
    int count = 0;
    for (int i = 0; i < PODS_MAX; i++)
        count += p->all[i].version == v && p->all[i].works_for;
    return count;
}

struct pod *pods_leader(struct pods *p)
{
    struct pod *pod = p->all;
    while (pod < p->all + PODS_MAX - 1 && !pod->works_for)
        pod++;
    EXPECT(p, pod->works_for);
    return pod;
}

void pods_edit_lock(struct pods *p, const char *note)
{
    struct place place = server_place(pods_leader(p)->works_for);
    struct world *w = host_enter(p->server);
    json_t *object = note ? json_deep_copy(server_lock(w, &place)) : NULL;
    if (note)
        assert_int_equal(note_put(place.dialect, object, place.group, REVISIONS_NOTE, note), 0);

    struct store_request request = { .verb = note ? STORE_UPDATE : STORE_DELETE,
                                     .resource = p->has_configmap ? STORE_CONFIGMAPS : STORE_LEASES,
                                     .namespace_ = place.namespace_,
                                     .name = place.name,
                                     .manager = "kubectl",
                                     .body = object };
    struct store_answer answer = { 0 };
    store_handle(w->store, &request, w->wall_ns / NS_PER_US, &answer);
    assert_int_equal(answer.code, 200);
    store_answer_clear(&answer);
    json_decref(object);
    host_leave(w);
}
