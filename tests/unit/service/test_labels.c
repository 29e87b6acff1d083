/* The label of --label-pod when leaders are lost, in virtual time (../run/stage.h). The lease is 15 s. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "../run/stage.h"
#include "service/group.h"
#include "wire/notice.h"

enum { S = 1000, AT_ONCE_MS = 4 * STAGE_STEP_MS, RENEWAL_MS = 4 * S, REPEAT_MS = 5 * S + RENEWAL_MS, LEASE_MS = 15 * S, LONG_MS = 100 * S };

enum { POD_NAME_MAX = 253, LOST_MAX = 4 /* as in label_repair.c */ };

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define KEY "example.org/role"
#define LABEL " --label-pod " KEY "=leader"
#define PLAIN "g" LABEL
#define SLOTS "g --slots 2" LABEL

static struct stage stage;
static struct copy *const a = &stage.copies[0], *const b = &stage.copies[1], *const c = &stage.copies[2];

/* What happens to requests for Pods. */
static struct requests {
    const struct transport_operations *real;
    int patches, removals; /* of the own Pod, and of another one */
    int warnings;
    bool holds_removals;
    int status; /* answers the removals that are held; 0: none does */
    const char *message;
} requests;

static bool is_removal(const struct transport_call *call)
{
    return call->body[0] == '[';
}

static int start_call(void *member, const struct transport_request *request, const struct transport_handler *handler, void *user,
                      struct transport_call **ret_call)
{
    assert_int_equal(requests.real->start(member, request, handler, user, ret_call), 0);
    if (is_removal(*ret_call)) {
        assert_string_equal(request->content_type, "application/json-patch+json");
        requests.removals++;
        (*ret_call)->taken |= requests.holds_removals;
    } else if (strstr(request->path, "/pods/")) {
        requests.patches++;
    }
    return 0;
}

static struct transport_call *held_removal(void)
{
    struct world *w = host_enter(stage.server);
    struct transport_call *call = w->calls;
    while (call && !is_removal(call))
        call = call->next;
    host_leave(w);
    return call;
}

static void refuse_removal(struct transport_call *call)
{
    char body[256];
    struct world *w = host_enter(stage.server);
    snprintf(body, sizeof body, "{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"code\":%d,\"message\":\"%s\"}", requests.status,
             requests.message);
    world_answer(call, &(struct transport_answer){ .outcome = TRANSPORT_ANSWERED,
                                                   .status = requests.status,
                                                   .body = body,
                                                   .body_size = strlen(body),
                                                   .received = world_now(w),
                                                   .message = "" });
    host_leave(w);
}

static void on_log(const char *line)
{
    requests.warnings += strstr(line, "own-pod-policy.yaml") != NULL;
}

static int open_stage(void **)
{
    stage = (struct stage){ .on_log = on_log };
    requests = (struct requests){ .message = "" };
    stage_open(&stage);
    return 0;
}

static int close_stage(void **)
{
    stage_close(&stage);
    return 0;
}

static void pass(int ms)
{
    for (int passed = 0; passed < ms; passed += STAGE_STEP_MS) {
        stage_run(&stage, STAGE_STEP_MS);
        if (requests.status && held_removal())
            refuse_removal(held_removal());
    }
}

/* `identity` is the name of the Pod, perhaps with a suffix. The Pod is created if it is missing. */
static void start(struct copy *copy, const char *identity, const char *words)
{
    static struct transport_operations operations;
    char pod[32], with_lease[500];
    snprintf(with_lease, sizeof with_lease, "%s --stop-timeout 4s", words);
    snprintf(pod, sizeof pod, "%.*s", (int)strcspn(identity, "_"), identity);
    assert_int_equal(leasehold_testing_put_pod(stage.server, pod, "app=x", true), 0);
    copy_start(&stage, copy, identity, with_lease);

    struct transport *transport = &copy->elector.service->host.transport;
    requests.real = transport->operations;
    operations = *requests.real;
    operations.start = start_call;
    transport->operations = &operations;
    pass(S);
}

static bool pod_has(const char *name, const char *map, const char *key)
{
    struct world *w = host_enter(stage.server);
    const json_t *metadata = json_object_get(store_peek(w->store, STORE_PODS, "default", name), "metadata");
    bool has = json_object_get(json_object_get(metadata, map), key) != NULL;
    host_leave(w);
    return has;
}

static bool is_labelled(const char *pod)
{
    return pod_has(pod, "labels", KEY);
}

static bool works(const struct copy *copy)
{
    return copy->runs && fake_keeper_works(&copy->keeper);
}

static void await_work(const struct copy *copy)
{
    for (int ms = 0; ms < LEASE_MS + 2 * S && !works(copy); ms += STAGE_STEP_MS)
        pass(STAGE_STEP_MS);
    pass(AT_ONCE_MS);
    EXPECT(works(copy));
}

/* a leads, and is lost. b stands by. */
static void lose_a(const char *words)
{
    start(a, "a_1", words);
    start(b, "b_1", words);
    EXPECT(is_labelled("a") && !is_labelled("b"));
    copy_kill(a);
}

/* ---- one lock ---- */

static void the_new_leader_takes_the_label(void **)
{
    lose_a(PLAIN);
    await_work(b);
    EXPECT(!is_labelled("a") && is_labelled("b") && pod_has("a", "labels", "app"));
    pass(LONG_MS);
    EXPECT(requests.removals == 1 && requests.warnings == 0);
}

static void also_with_a_configmap_and_after_a_late_start(void **)
{
    start(a, "a", PLAIN " --lock configmap");
    await_work(a);
    copy_kill(a);
    pass(LONG_MS);
    start(b, "b", PLAIN " --lock configmap");
    pass(LEASE_MS);
    await_work(b);
    EXPECT(!is_labelled("a") && is_labelled("b"));
}

static void also_with_the_longest_names(void **)
{
    char pod[POD_NAME_MAX + 1] = "", label[400], words[450];
    memset(pod, 'p', POD_NAME_MAX);
    snprintf(label, sizeof label, "%.253s/%.63s=v", pod, pod);
    snprintf(words, sizeof words, "g --label-pod %s", label);
    assert_int_equal(leasehold_testing_put_pod(stage.server, pod, label, true), 0);
    *strchr(label, '=') = '\0';

    start(b, "b", words);
    stage.has_foreign_writes = true;
    assert_int_equal(leasehold_testing_let_lead(b->elector.elections[0], pod), 0);
    pass(S);
    EXPECT(pod_has(pod, "labels", label));
    assert_int_equal(leasehold_testing_let_go(b->elector.elections[0], false), 0);
    pass(2 * LEASE_MS);
    EXPECT(pod_has("b", "labels", label) && !pod_has(pod, "labels", label));
}

static void a_release_needs_no_removal(void **)
{
    start(a, "a", PLAIN);
    start(b, "b", PLAIN);
    copy_terminate(a);
    await_work(b);
    pass(REPEAT_MS);
    int patches = requests.patches;
    pass(LONG_MS);
    EXPECT(!is_labelled("a") && is_labelled("b") && requests.removals == 0 && requests.patches == patches);
}

static void a_restarted_container_keeps_its_label(void **)
{
    start(a, "a_1", PLAIN);
    copy_kill(a);
    start(a, "a_2", PLAIN);
    await_work(a);
    pass(LONG_MS);
    EXPECT(is_labelled("a") && requests.removals == 0);
}

static void another_value_stays(void **)
{
    lose_a(PLAIN);
    assert_int_equal(leasehold_testing_put_pod(stage.server, "a", KEY "=other", true), 0);
    pass(LONG_MS);
    EXPECT(is_labelled("a") && requests.removals == 1 && requests.warnings == 0);
}

static void a_deleted_pod_is_asked_for_once(void **)
{
    lose_a(PLAIN);
    assert_int_equal(leasehold_testing_delete_pod(stage.server, "a"), 0);
    pass(LONG_MS);
    EXPECT(is_labelled("b") && requests.removals == 1 && requests.warnings == 0);
}

static void a_failed_removal_is_retried(void **)
{
    static const int statuses[] = { 0, 401, 409, 429, 500 };
    lose_a(PLAIN);
    requests.holds_removals = true;
    await_work(b);
    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++) {
        requests.status = statuses[i];
        pass(LEASE_MS);
    }
    EXPECT(is_labelled("a") && is_labelled("b") && requests.removals <= 5 * LEASE_MS / (2 * S));
    requests.holds_removals = false;
    pass(RENEWAL_MS);
    EXPECT(!is_labelled("a") && requests.warnings == 0);
}

static void a_denial_is_logged_once(void **)
{
    lose_a(PLAIN);
    requests.holds_removals = true;
    requests.status = 422;
    requests.message = "pods a is forbidden: ValidatingAdmissionPolicy 'p' with binding 'p' denied request: no";
    pass(2 * LONG_MS);
    EXPECT(works(b) && is_labelled("b") && requests.removals == 1 && requests.warnings == 1);
}

/* Each leader is lost before its removals arrive. */
static void lose_in_a_row(int count)
{
    char name[16];
    requests.holds_removals = true;
    start(&stage.copies[0], "p0", PLAIN);
    start(&stage.copies[count], "last", PLAIN);
    for (int i = 1; i < count; i++) {
        snprintf(name, sizeof name, "p%d", i);
        start(&stage.copies[i], name, PLAIN);
        copy_kill(&stage.copies[i - 1]);
        stage.copies[count].is_cut_from_server = true;
        await_work(&stage.copies[i]);
        stage.copies[count].is_cut_from_server = false;
        pass(LEASE_MS);
    }
    copy_kill(&stage.copies[count - 1]);
    requests.holds_removals = false;
    await_work(&stage.copies[count]);
}

static void several_lost_leaders(void **)
{
    lose_in_a_row(LOST_MAX);
    EXPECT(!is_labelled("p0") && !is_labelled("p1") && !is_labelled("p2") && !is_labelled("p3") && is_labelled("last"));
}

static void one_lost_leader_too_many(void **)
{
    lose_in_a_row(LOST_MAX + 1);
    EXPECT(is_labelled("p0") && !is_labelled("p1") && !is_labelled("p4") && is_labelled("last"));
}

static void a_pod_that_was_cut_off_returns_without_the_label(void **)
{
    start(a, "a", PLAIN);
    start(b, "b", PLAIN);
    a->is_cut_from_server = true;
    await_work(b);
    pass(LONG_MS);
    a->is_cut_from_server = false;
    for (int ms = 0; ms < LEASE_MS; ms += STAGE_STEP_MS) {
        EXPECT(!is_labelled("a") && is_labelled("b"));
        pass(STAGE_STEP_MS);
    }
    EXPECT(!pod_has("a", "annotations", NOTICE_COST));
}

static void a_former_leader_retries_no_removal(void **)
{
    lose_a(PLAIN);
    requests.holds_removals = true;
    requests.status = 500;
    await_work(b);
    start(a, "a_2", PLAIN);
    b->program.stop_ms = 3 * RENEWAL_MS; /* it renews meanwhile */
    copy_terminate(b);
    pass(AT_ONCE_MS);
    int removals = requests.removals;
    await_work(a);
    EXPECT(is_labelled("a") && requests.removals == removals);
}

static void a_late_removal_is_undone(void **)
{
    lose_a(PLAIN);
    requests.holds_removals = true;
    await_work(b);
    start(a, "a_2", PLAIN);
    assert_int_equal(leasehold_group_resign(b->elector.elections[0], 60 * NS_PER_S), 0);
    await_work(a);
    held_removal()->taken = false;
    pass(AT_ONCE_MS);
    EXPECT(!is_labelled("a"));
    pass(REPEAT_MS);
    EXPECT(is_labelled("a") && !is_labelled("b"));
}

/* ---- several locks with one label ---- */

static void a_lost_slot_loses_its_label(void **)
{
    start(a, "a", SLOTS);
    start(b, "b", SLOTS);
    await_work(b);
    start(c, "c", SLOTS);
    copy_kill(a);
    await_work(c);
    EXPECT(!is_labelled("a") && is_labelled("b") && is_labelled("c"));
}

/* The container of a restarts and takes the free lock, while the other one still names it. */
static void move_a(const char *words)
{
    start(a, "a_1", words);
    await_work(a);
    copy_kill(a);
    start(a, "a_2", words);
    await_work(a);
}

static void keeps_label_of_other_lock(const char *words)
{
    move_a(words);
    start(b, "b", words);
    await_work(b);
    pass(LONG_MS);
    EXPECT(is_labelled("a") && is_labelled("b") && requests.removals == 0);
}

static void a_pod_in_another_slot_keeps_its_label(void **)
{
    keeps_label_of_other_lock(SLOTS);
}

static void a_pod_in_another_group_keeps_its_label(void **)
{
    keeps_label_of_other_lock("--one-of x,y" LABEL);
}

static void a_pod_that_two_slots_name_loses_its_label(void **)
{
    move_a(SLOTS);
    start(b, "b", SLOTS);
    pass(LEASE_MS / 2);
    copy_kill(a);
    await_work(b);
    EXPECT(is_labelled("a"));
    pass(LEASE_MS + RENEWAL_MS);
    EXPECT(!is_labelled("a") && is_labelled("b"));
}

static void a_lock_that_cannot_be_read_may_be_the_pods(void **)
{
    move_a("--one-of x,y" LABEL);
    b->forbidden_lock = copy_group(a) == 0 ? "x" : "y";
    start(b, "b", "--one-of x,y" LABEL);
    await_work(b);
    EXPECT(is_labelled("a") && requests.removals == 0);
}

static void a_pod_in_a_group_that_the_new_leader_lacks_restores_its_label(void **)
{
    move_a("--one-of x,y" LABEL);
    start(b, "b", copy_group(a) == 0 ? "y" LABEL : "x" LABEL);
    await_work(b);
    pass(REPEAT_MS);
    EXPECT(is_labelled("a") && is_labelled("b") && requests.removals == 1);
}

/* ---- after an outage ---- */

/* b cannot remove the label of a, so only a can. */
static void return_after(int outage_ms)
{
    start(a, "a", PLAIN);
    start(b, "b", "g");
    a->is_cut_from_server = true;
    pass(outage_ms);
    EXPECT(works(b) && is_labelled("a"));
    a->is_cut_from_server = false;
    for (int ms = 0; ms < LEASE_MS && election_failures(&a->elector.elections[0]->election) > 0; ms += STAGE_STEP_MS)
        pass(STAGE_STEP_MS);
    pass(AT_ONCE_MS);
    EXPECT(!is_labelled("a"));
}

/* The outage ends in a pause, or while a request hangs. */
static void the_pause_ends_when_the_server_is_back(void **state)
{
    for (int outage_ms = LEASE_MS + 5 * S; outage_ms < 2 * LONG_MS; outage_ms += 2 * S) {
        return_after(outage_ms);
        close_stage(state);
        open_stage(state);
    }
}

static void a_retry_for_one_slot_leaves_the_cost_of_another(void **)
{
    a->is_cut_from_server = true;
    start(a, "a", SLOTS);
    pass(LONG_MS);
    a->forbidden_lock = "g-1"; /* so its pause goes on */
    a->is_cut_from_server = false;
    pass(LONG_MS);
    EXPECT(works(a) && is_labelled("a") && pod_has("a", "annotations", NOTICE_COST));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_stage, close_stage)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_new_leader_takes_the_label),
        TEST(also_with_a_configmap_and_after_a_late_start),
        TEST(also_with_the_longest_names),
        TEST(a_release_needs_no_removal),
        TEST(a_restarted_container_keeps_its_label),
        TEST(another_value_stays),
        TEST(a_deleted_pod_is_asked_for_once),
        TEST(a_failed_removal_is_retried),
        TEST(a_denial_is_logged_once),
        TEST(several_lost_leaders),
        TEST(one_lost_leader_too_many),
        TEST(a_pod_that_was_cut_off_returns_without_the_label),
        TEST(a_former_leader_retries_no_removal),
        TEST(a_late_removal_is_undone),
        TEST(a_lost_slot_loses_its_label),
        TEST(a_pod_in_another_slot_keeps_its_label),
        TEST(a_pod_in_another_group_keeps_its_label),
        TEST(a_pod_that_two_slots_name_loses_its_label),
        TEST(a_lock_that_cannot_be_read_may_be_the_pods),
        TEST(a_pod_in_a_group_that_the_new_leader_lacks_restores_its_label),
        TEST(the_pause_ends_when_the_server_is_back),
        TEST(a_retry_for_one_slot_leaves_the_cost_of_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
