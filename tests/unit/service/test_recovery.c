/* A candidate whose writes were refused at its start becomes a standby. Later it must act like any other, also if its watch never falls
 * silent. In virtual time (../run/stage.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "../run/stage.h"
#include "service/group.h"

enum { S = 1000, LEASE_MS = 15 * S, RETRY_MS = 2 * S, TOO_MANY_REQUESTS = 429 };

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define KEY "example.org/role"

static struct stage stage;
static struct copy *const standby = &stage.copies[0], *const a = &stage.copies[1], *const b = &stage.copies[2];
static struct copy *const neighbour = &stage.copies[3];

/* What happens to the requests of the standby. */
static struct requests {
    const struct transport_operations *real;
    bool refuses_writes;
    int sent, refused; /* for locks, without watches */
} requests;

static bool is_for_lock(const struct transport_call *call)
{
    return !call->stream && (strstr(call->path, "/leases") || strstr(call->path, "/configmaps"));
}

static bool is_refused(const struct transport_call *call)
{
    bool writes_lock = is_for_lock(call) && strcmp(call->method, "GET") != 0;
    return requests.refuses_writes && writes_lock && call->member->service == standby->elector.service;
}

static int start_call(void *member, const struct transport_request *request, const struct transport_handler *handler, void *user,
                      struct transport_call **ret_call)
{
    assert_int_equal(requests.real->start(member, request, handler, user, ret_call), 0);
    (*ret_call)->taken |= is_refused(*ret_call);
    requests.sent += is_for_lock(*ret_call);
    return 0;
}

static void refuse_a_write(void)
{
    struct world *w = host_enter(stage.server);
    struct transport_answer answer = {
        .outcome = TRANSPORT_ANSWERED, .status = TOO_MANY_REQUESTS, .body = "", .received = world_now(w), .message = ""
    };
    struct transport_call *call = w->calls;
    while (call && !is_refused(call))
        call = call->next;

    if (call) {
        world_answer(call, &answer);
        requests.refused++;
    }
    host_leave(w);
}

static void pass(int ms)
{
    for (int passed = 0; passed < ms; passed += STAGE_STEP_MS) {
        stage_run(&stage, STAGE_STEP_MS);
        refuse_a_write();
    }
}

static void start(struct copy *copy, const char *name, const char *words)
{
    char line[COMMAND_LINE_MAX];
    snprintf(line, sizeof line, "%s --lease-duration %dms --retry-period %dms", words, LEASE_MS, RETRY_MS);
    assert_int_equal(leasehold_testing_put_pod(stage.server, name, "app=x", true), 0);
    copy_start(&stage, copy, name, line);
}

static bool works(const struct copy *copy)
{
    return copy->runs && fake_keeper_works(&copy->keeper);
}

static void await_work(const struct copy *copy, int limit_ms)
{
    for (int ms = 0; ms < limit_ms && !works(copy); ms += STAGE_STEP_MS)
        pass(STAGE_STEP_MS);
    EXPECT(works(copy));
}

static void open_stage(void)
{
    stage = (struct stage){};
    stage_open(&stage);
}

static void start_refused_standby(const char *words)
{
    static struct transport_operations operations;
    start(standby, "standby", words);

    struct transport *transport = &standby->elector.service->host.transport;
    requests = (struct requests){ .real = transport->operations, .refuses_writes = true };
    operations = *requests.real;
    operations.start = start_call;
    transport->operations = &operations;

    pass(LEASE_MS);
    EXPECT(requests.refused > 0);
}

static void end_refusals(void)
{
    pass(S);
    requests.refuses_writes = false;
    pass(LEASE_MS);
    EXPECT(!works(standby));
}

/* a and b lead the two slots. */
static void fill_slots(const char *words)
{
    open_stage();
    start_refused_standby(words);
    start(a, "a", words);
    await_work(a, 4 * LEASE_MS);
    start(b, "b", words);
    await_work(b, 4 * LEASE_MS);
    end_refusals();
}

static bool is_labelled(const char *pod)
{
    struct world *w = host_enter(stage.server);
    const json_t *metadata = json_object_get(store_peek(w->store, STORE_PODS, "default", pod), "metadata");
    bool has_label = json_object_get(json_object_get(metadata, "labels"), KEY) != NULL;
    host_leave(w);
    return has_label;
}

/* ---- stories ---- */

static void the_spare_takes_the_slot_of_a_dead_pod_that_stays_listed(void **)
{
    for (struct copy *dead = a; dead <= b; dead++) {
        fill_slots("g --slots 2 --selector app=x --lock configmap");
        copy_kill(dead);
        await_work(standby, LEASE_MS + 3 * RETRY_MS);
        stage_close(&stage);
    }
}

static void lose_a_labelled_pod(const char *words)
{
    for (struct copy *lost = a; lost <= b; lost++) {
        fill_slots(words);
        EXPECT(is_labelled(lost->name));
        copy_kill(lost);
        await_work(standby, LEASE_MS + RETRY_MS);
        pass(S);
        EXPECT(!is_labelled(lost->name));
        stage_close(&stage);
    }
}

static void a_lost_pod_loses_its_label_with_two_leases(void **)
{
    lose_a_labelled_pod("g --slots 2 --label-pod " KEY "=leader");
}

static void a_lost_pod_loses_its_label_with_a_configmap(void **)
{
    lose_a_labelled_pod("g --slots 2 --lock configmap --label-pod " KEY "=leader");
}

/* Each renewal of the neighbour shows the record of the dead leader once more. */
static void a_revision_that_goes_last_leads_in_a_shared_configmap(void **)
{
    open_stage();
    start(neighbour, "neighbour", "other --lock configmap");
    start_refused_standby("g --lock configmap --revision old");
    start(a, "a", "g --lock configmap --revision old");
    await_work(a, LEASE_MS);
    end_refusals();

    start(b, "b", "g --lock configmap --revision new");
    await_work(b, 2 * LEASE_MS);
    copy_terminate(a);
    pass(4 * LEASE_MS);

    copy_kill(b);
    await_work(standby, LEASE_MS + 3 * RETRY_MS);
    stage_close(&stage);
}

static void a_standby_that_has_recovered_sends_no_requests_for_its_locks(void **)
{
    static const char *const lines[] = { "g --slots 2", "g --slots 2 --selector app=x --lock configmap" };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        fill_slots(lines[i]);
        requests.sent = 0;
        pass(10 * LEASE_MS);
        EXPECT(requests.sent == 0);
        stage_close(&stage);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_spare_takes_the_slot_of_a_dead_pod_that_stays_listed),
        cmocka_unit_test(a_lost_pod_loses_its_label_with_two_leases),
        cmocka_unit_test(a_lost_pod_loses_its_label_with_a_configmap),
        cmocka_unit_test(a_revision_that_goes_last_leads_in_a_shared_configmap),
        cmocka_unit_test(a_standby_that_has_recovered_sends_no_requests_for_its_locks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
