/* The time of the stage, and the rules that it checks. */
#include "stage.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "wire/dialect.h"
#include "wire/handover.h"
#include "wire/note.h"

enum { ROUNDS_MAX = 200 }; /* at one time: more mean that a copy never comes to rest */

void stage_expect(const struct stage *s, bool holds, const char *text, int line)
{
    if (!holds)
        fail_msg("%s%sseed %u, at %lld ms, line %d: %s (TRACE=%u prints the history)", s->about ? s->about : "", s->about ? ": " : "",
                 s->seed, (long long)s->now_ms, line, text, s->seed);
}

void copy_expect_trace(struct copy *c, const char *words, int line)
{
    if (strcmp(c->trace, words) != 0)
        fail_msg("line %d: %s has the trace \"%s\", expected \"%s\"", line, c->name, c->trace, words);
    c->trace[0] = '\0';
}

void stage_open(struct stage *s)
{
    s->random = s->random ? s->random : s->seed;
    s->step_ms = s->step_ms ? s->step_ms : STAGE_STEP_MS;
    assert_int_equal(leasehold_service_open(&s->server, NULL), 0);
    struct world *w = host_enter(s->server);
    w->random += s->seed;
    host_leave(w);
}

void stage_close(struct stage *s)
{
    for (struct copy *c = s->copies; c < s->copies + STAGE_COPIES_MAX; c++)
        if (c->runs)
            copy_kill(c);
    s->server = leasehold_service_unref(s->server);
}

int stage_random(struct stage *s, int below)
{
    return rand_r(&s->random) % below;
}

int64_t stage_now_ns(const struct stage *s)
{
    return (int64_t)leasehold_testing_now_ns(s->server);
}

bool stage_is_traced(const struct stage *s)
{
    const char *seed = getenv("TRACE");
    return seed && strtoul(seed, NULL, 10) == s->seed;
}

void stage_hang(struct stage *s, bool hangs)
{
    struct world *w = host_enter(s->server);
    for (struct transport_call *call = w->calls; call && !hangs; call = call->next) {
        const struct copy *c = call->member->service->options->log_user;
        bool is_silent_watch = call->expires_ns == LEASEHOLD_NEVER;
        if (!c->is_cut_from_server && !c->is_elector_stalled && !is_silent_watch)
            call->taken = false;
    }
    w->hangs = hangs;
    host_leave(w);
}

/* Takes over the reference to the body. */
static void write_lease(struct stage *s, struct store_request request, json_t *body)
{
    struct store_answer answer = {};
    struct world *w = host_enter(s->server);
    request.resource = STORE_LEASES;
    request.namespace_ = "default";
    request.manager = "kubectl";
    request.body = body;
    store_handle(w->store, &request, w->wall_ns / NS_PER_US, &answer);
    STAGE_EXPECT(s, answer.code == 200 || answer.code == 201);
    store_answer_clear(&answer);
    json_decref(body);
    host_leave(w);
}

void stage_create_lease(struct stage *s, const char *name)
{
    write_lease(s, (struct store_request){ .verb = STORE_CREATE }, json_pack("{s:{s:s}}", "metadata", "name", name));
}

void stage_patch_lease(struct stage *s, const char *name, const char *patch)
{
    s->has_foreign_writes = true;
    write_lease(s, (struct store_request){ .verb = STORE_PATCH, .patch = STORE_PATCH_MERGE, .name = name }, json_loads(patch, 0, NULL));
}

void stage_delete_lease(struct stage *s, const char *name)
{
    s->has_foreign_writes = true;
    write_lease(s, (struct store_request){ .verb = STORE_DELETE, .name = name }, NULL);
}

static struct record read_record(const struct stage *s, const struct place *place)
{
    struct record record;
    struct world *w = host_enter(s->server);
    place->dialect->read(server_lock(w, place), place->group, &record);
    host_leave(w);
    return record;
}

struct record stage_lease_record(const struct stage *s, const char *name)
{
    struct place place = { .dialect = &dialect_lease, .namespace_ = "default" };
    snprintf(place.name, sizeof place.name, "%s", name);
    snprintf(place.group, sizeof place.group, "%s", name);
    return read_record(s, &place);
}

void stage_request_handover(struct stage *s, const char *name, const char *to)
{
    struct handover request = { .token = stage_lease_record(s, name).mark.token };
    snprintf(request.to, sizeof request.to, "%s", to);
    char *note = handover_format(&request);
    write_lease(s, (struct store_request){ .verb = STORE_PATCH, .patch = STORE_PATCH_MERGE, .name = name },
                note_patch(&dialect_lease, name, "handover", note));
    free(note);
}

struct record stage_record(const struct stage *s, const struct copy *c)
{
    return read_record(s, &c->places[0]);
}

int stage_workers(const struct stage *s)
{
    int count = 0;
    for (const struct copy *c = s->copies; c < s->copies + STAGE_COPIES_MAX; c++)
        if (c->runs)
            count += fake_keeper_works(&c->keeper);
    return count;
}

/* ---- the rules ---- */

/* Nothing can stop a worker that is out of reach. It is safe only as long as its lease is renewed. */
static void excuse_survivors(struct stage *s)
{
    struct world *w = host_enter(s->server);
    bool is_server_down = w->cut || w->hangs || w->refuses;
    host_leave(w);

    for (struct copy *c = s->copies; c < s->copies + STAGE_COPIES_MAX; c++)
        if (c->runs) {
            bool cannot_renew = is_server_down || c->is_cut_from_server || c->is_elector_stalled || c->is_keeper_stalled;
            if (!c->keeper.process.exists)
                c->may_outrun_lease = false;
            else if (c->program.is_out_of_reach && (cannot_renew || c->elector.lease_set.urgency >= LEASE_SET_AFTER_LOSS))
                c->may_outrun_lease = true;
        }
}

static bool needs_lease(const struct copy *c)
{
    return fake_keeper_needs_lease(&c->keeper) && !c->may_outrun_lease;
}

static bool needs_base_group(const struct copy *c)
{
    return c->line.config.base_group && copy_group(c) == 0 && !c->forbidden_lock;
}

static bool takes_place_of(const struct copy *c, const struct copy *other)
{
    const char *group = other->keeper.start.group;
    return strcmp(c->keeper.start.group, group) == 0 || (needs_base_group(c) && strcmp(c->line.config.base_group, group) == 0);
}

static void check_one_worker(const struct stage *s, const struct copy *c)
{
    for (const struct copy *other = s->copies; other < s->copies + STAGE_COPIES_MAX; other++)
        if (other->runs) {
            bool is_second_worker = other != c && needs_lease(other) && takes_place_of(c, other);
            STAGE_EXPECT(s, !is_second_worker);
        }
}

static void check_lock(const struct stage *s, const struct copy *c, const struct place *place)
{
    struct record record = read_record(s, place);
    bool holds_lock_while_working = record.kind == RECORD_HELD && !record.mark.released && strcmp(record.holder, c->name) == 0;
    STAGE_EXPECT(s, holds_lock_while_working);
}

static void check_work(const struct stage *s)
{
    for (const struct copy *c = s->copies; c < s->copies + STAGE_COPIES_MAX; c++)
        if (c->runs) {
            if (!needs_lease(c))
                continue;
            check_one_worker(s, c);
            if (s->has_foreign_writes)
                continue;
            check_lock(s, c, &c->places[copy_group(c)]);
            if (needs_base_group(c))
                check_lock(s, c, &c->places[c->line.config.group_count]);
        }
}

/* What elector.h says about each state. */
static void check_work_state(const struct stage *s, const struct copy *c)
{
    const struct elector *x = &c->elector;
    if (!x->service)
        return;

    bool has_leases = x->leading && x->lease_set.state >= LEASE_SET_WORKING;
    bool has_no_work = x->work == WORK_IDLE || x->work == WORK_POSTPONED;
    bool has_probes = x->vitals.state == VITALS_RUNNING || x->vitals.state == VITALS_PAUSED;
    STAGE_EXPECT(s, has_leases == (x->work != WORK_IDLE));
    STAGE_EXPECT(s, !has_no_work || !fake_keeper_works(&c->keeper));
    STAGE_EXPECT(s, !has_probes || x->work == WORK_RUNNING);
    STAGE_EXPECT(s, x->work == WORK_STOPPING || (x->work == WORK_STARTING) == (x->answer_by_ns != INT64_MAX));
}

static void check_answers(const struct stage *s, const struct copy *c)
{
    const struct elector *x = &c->elector;
    if (!x->service || c->keeper.in.count > 0 || c->keeper.out.count > 0)
        return;

    bool awaits_end_of_work = x->work != WORK_IDLE && x->work != WORK_POSTPONED;
    STAGE_EXPECT(s, c->open_starts == c->keeper.process.exists);
    STAGE_EXPECT(s, !awaits_end_of_work || c->open_starts == 1);
}

/* ---- time ---- */

static bool has_store_changed(struct stage *s)
{
    uint64_t before = s->checked_version;
    struct world *w = host_enter(s->server);
    s->checked_version = store_version(w->store);
    host_leave(w);
    return s->checked_version != before;
}

static void step(struct stage *s)
{
    excuse_survivors(s);
    network_step(s);
    leasehold_testing_advance(s->server, (uint64_t)(s->step_ms * NS_PER_MS));
    s->now_ms += s->step_ms;
    for (struct copy *c = s->copies; c < s->copies + STAGE_COPIES_MAX; c++)
        if (c->runs)
            copy_advance(c);

    bool is_busy = true;
    for (int round = 0; is_busy; round++) {
        STAGE_EXPECT(s, round < ROUNDS_MAX);
        is_busy = false;
        for (struct copy *c = s->copies; c < s->copies + STAGE_COPIES_MAX; c++)
            if (c->runs)
                is_busy = copy_turn(c) || is_busy;
        if (has_store_changed(s) || is_busy)
            check_work(s);
    }

    for (struct copy *c = s->copies; c < s->copies + STAGE_COPIES_MAX; c++)
        if (c->runs) {
            check_work_state(s, c);
            check_answers(s, c);
        }
}

void stage_run(struct stage *s, int ms)
{
    for (int64_t end_ms = s->now_ms + ms; s->now_ms < end_ms;)
        step(s);
}
