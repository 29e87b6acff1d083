#include "pods.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "election/release.h"
#include "fake/testing/host.h"
#include "service/group.h"
#include "wire/note.h"

static const char *const names[STAGE_GROUPS_MAX] = { "g-0", "g-1", "g-2" };

int pods_random(struct pods *p, int below)
{
    return stage_random(&p->stage, below);
}

void pods_patch_lease(struct pods *p, const char *patch)
{
    stage_patch_lease(&p->stage, names[0], patch);
}

void pods_open(struct pods *p)
{
    p->stage.seed = p->seed;
    p->stage.on_log = p->on_log;
    stage_open(&p->stage);
    p->server = p->stage.server;
    for (int i = 0; p->outlives && i < STAGE_GROUPS_MAX; i++)
        stage_create_lease(&p->stage, names[i]);
}

/* ---- a container ---- */

static void start_container(struct pods *p, struct pod *pod)
{
    static const char *const groups[STAGE_GROUPS_MAX] = { "g-0", "--one-of g-0,g-1", "--one-of g-0,g-1,g-2" };
    const struct version *v = pod->version;
    char words[COMMAND_LINE_MAX];
    snprintf(words, sizeof words,
             "%s --lock %s --lease-duration 15s --retry-period 2s --drain-timeout 2m --priority %s %s %s %s %s "
             "--readiness-probe {\"exec\":{\"command\":[\"p\"]},\"periodSeconds\":1}",
             groups[p->group_count - 1], p->has_configmap ? "configmap" : "lease", v->priority ? v->priority : "0",
             p->has_selector ? "--selector app=g" : "", p->outlives ? "--outlive 1h --outlive-key-file /unused/here" : "",
             v->revision ? "--revision" : "", v->revision ? v->revision : "");

    copy_configure(&p->stage, pod->copy, pod->name, words);
    pod->copy->line.config.rollout.startup_ns = PODS_STARTUP_MS * NS_PER_MS;
    pod->copy->line.config.rollout.trial_timeout_ns = PODS_STARTUP_MS * NS_PER_MS;
    pod->copy->line.config.rollout.created_us = pod->created_us;
    pod->copy->machine = pod->machine;
    copy_launch(pod->copy);
    pod->has_container = true;
    pod->counted_starts = 0;
}

static void end_container(struct pods *p, struct pod *pod)
{
    copy_kill(pod->copy);
    pod->has_container = false;
    pod->works_for = NULL;
    pod->starts_at_ms = p->stage.now_ms + INT64_C(10000) * pod->restarts++;
}

void pods_close(struct pods *p)
{
    stage_close(&p->stage);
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

/* Comes before a step of the stage. */
static void prepare_pod(struct pods *p, struct pod *pod)
{
    const struct version *v = pod->version;
    pod->copy->program = (struct program){ .ready_ms = v->ready_after_ms,
                                           .stop_ms = v->stop_ms,
                                           .exits = v->flaw == EXITS,
                                           .work_ms = v->ends_after_ms,
                                           .status = 1,
                                           .is_never_ready = v->flaw == NEVER_READY };

    if (!pod->has_container && pod->is_deleted) {
        leasehold_testing_delete_pod(p->server, pod->name);
        *pod = (struct pod){ .version = NULL };
    } else if (!pod->has_container && p->stage.now_ms >= pod->starts_at_ms) {
        start_container(p, pod);
    }
}

/* Comes after it. */
static void follow_pod(struct pods *p, struct pod *pod)
{
    struct version *v = pod->version;
    const struct fake_keeper *k = &pod->copy->keeper;
    v->starts += k->starts - pod->counted_starts;
    pod->counted_starts = k->starts;
    pod->works_for = fake_keeper_works(k) ? pod->copy->elector.leading : NULL;

    bool is_time_up = pod->works_for && k->now_ns >= k->works_since_ns + v->ends_after_ms * NS_PER_MS;
    if (is_time_up && v->flaw == IS_KILLED)
        pods_kill(p, pod);
    else if (!pod->copy->runs || (is_time_up && v->flaw == KILLS_ITS_NODE))
        end_container(p, pod);
}

/* ---- all Pods ---- */

static bool is_ready(const struct pod *pod)
{
    char why[MESSAGE_MAX];
    return pod->has_container && !pod->is_deleted && pod->copy->elector.service &&
           rollout_is_ready(pod->copy->elector.elections[0], false, why);
}

static void check(struct pods *p)
{
    int busy = 0, trials = 0;
    for (const struct pod *pod = p->all; pod < p->all + PODS_MAX; pod++) {
        if (!pod->has_container)
            continue;
        bool is_proven = pod->copy->elector.rollout.is_proven;
        EXPECT(p, !pod->version->flaw || !is_proven);
        busy += pod->works_for != NULL;
        trials += pod->works_for && pod->version->revision && !is_proven;
    }
    p->idle_ms = busy < p->group_count ? p->idle_ms + PODS_STEP_MS : 0;
    p->longest_idle_ms = (int)time_max(p->longest_idle_ms, p->idle_ms);
    p->most_trials = (int)time_max(p->most_trials, trials);
}

void pods_run(struct pods *p, int ms)
{
    for (int64_t end_ms = p->stage.now_ms + ms; p->stage.now_ms < end_ms;) {
        for (int i = 0; i < PODS_MAX; i++)
            if (p->all[i].version)
                prepare_pod(p, &p->all[i]);
        stage_run(&p->stage, PODS_STEP_MS);
        for (int i = 0; i < PODS_MAX; i++)
            if (p->all[i].has_container)
                follow_pod(p, &p->all[i]);
        check(p);
    }
}

void pods_hang(struct pods *p, int ms)
{
    stage_hang(&p->stage, true);
    pods_run(p, ms);
    stage_hang(&p->stage, false);
}

void pods_add(struct pods *p, struct version *v, int count)
{
    for (struct pod *pod = p->all; pod < p->all + PODS_MAX && count > 0; pod++) {
        if (pod->version)
            continue;
        *pod = (struct pod){ .version = v, .copy = &p->stage.copies[pod - p->all], .starts_at_ms = p->stage.now_ms + pods_random(p, 2000) };
        snprintf(pod->name, sizeof pod->name, "%c-%.3s-%u", 'a' + pods_random(p, 26), v->revision ? v->revision : "x", p->created++ % 1000);
        struct world *w = host_enter(p->server);
        pod->created_us = w->wall_ns / NS_PER_US;
        host_leave(w);
        pod->machine = (uint64_t)pod->name[0] % 2;
        leasehold_testing_put_pod(p->server, pod->name, "app=g", true);
        count--;
    }
    EXPECT(p, count <= 0);
}

void pods_delete(struct pod *pod)
{
    if (!pod->is_deleted)
        copy_terminate(pod->copy);
    pod->is_deleted = true;
}

bool pods_roll(struct pods *p, struct version *v, int replicas, int surge, int limit_ms)
{
    for (int64_t end_ms = p->stage.now_ms + limit_ms; p->stage.now_ms < end_ms; pods_run(p, 500)) {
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
    p->stage.has_foreign_writes = true;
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
    struct store_answer answer = {};
    store_handle(w->store, &request, w->wall_ns / NS_PER_US, &answer);
    assert_int_equal(answer.code, 200);
    store_answer_clear(&answer);
    json_decref(object);
    host_leave(w);
}
