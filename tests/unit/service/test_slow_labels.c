/* The label of --label-pod while patches of Pods are slow, as behind a webhook that hangs, in virtual time (../run/stage.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "../run/stage.h"
#include "service/group.h"
#include "wire/notice.h"

enum { S = 1000, AT_ONCE_MS = 4 * STAGE_STEP_MS, WEBHOOK_MS = 10 * S, LONG_MS = 100 * S, NEVER_MS = 1000 * S, PATCHES_MAX = 256 };

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define PLAIN "g --label-pod role=leader"

static struct stage stage;
static struct copy *const a = &stage.copies[0], *const b = &stage.copies[1];

struct patch {
    struct transport_call *call; /* it may have ended; NULL: a later call has its address */
    int64_t due_ms, limit_ms;
    bool is_repair;
};

/* It delays the patches that b sends. The server applies a patch at its due time, unless b has given it up. */
static struct webhook {
    const struct transport_operations *real;
    int label_ms, cost_ms;
    int dead_connections; /* so many further patches are never answered */
    struct patch patches[PATCHES_MAX];
    int count, warnings;
} webhook;

static struct patch *patch_of(const struct transport_call *call)
{
    for (int i = 0; i < webhook.count; i++)
        if (webhook.patches[i].call == call)
            return &webhook.patches[i];
    return NULL;
}

static int start_call(void *member, const struct transport_request *request, const struct transport_handler *handler, void *user,
                      struct transport_call **ret_call)
{
    assert_int_equal(webhook.real->start(member, request, handler, user, ret_call), 0);
    struct transport_call *call = *ret_call;
    struct patch *ended = patch_of(call);
    if (ended)
        ended->call = NULL;
    if (!strstr(call->path, "/pods/"))
        return 0;

    int delay_ms = strstr(call->body, NOTICE_COST) ? webhook.cost_ms : webhook.label_ms;
    if (webhook.dead_connections-- > 0 || b->is_cut_from_server)
        delay_ms = NEVER_MS;
    call->taken = delay_ms > 0;
    assert_true(webhook.count < PATCHES_MAX);
    webhook.patches[webhook.count++] = (struct patch){
        .call = call, .due_ms = stage.now_ms + delay_ms, .limit_ms = request->limit_ns / NS_PER_MS, .is_repair = call->body[0] == '['
    };
    return 0;
}

static void delay_patches(int ms)
{
    webhook.label_ms = webhook.cost_ms = ms;
}

static void pass(int ms)
{
    for (int passed = 0; passed < ms; passed += STAGE_STEP_MS) {
        stage_run(&stage, STAGE_STEP_MS);
        struct world *w = host_enter(stage.server);
        for (struct transport_call *call = w->calls; call; call = call->next) {
            const struct patch *patch = patch_of(call);
            if (patch && patch->due_ms <= stage.now_ms)
                call->taken = false;
        }
        host_leave(w);
    }
}

static void on_log(const char *line)
{
    webhook.warnings += strstr(line, "admission webhooks for Pods") != NULL;
}

static int open_stage(void **)
{
    stage = (struct stage){ .on_log = on_log };
    webhook = (struct webhook){ .count = 0 };
    stage_open(&stage);
    assert_int_equal(leasehold_testing_put_pod(stage.server, "a", "app=x", true), 0);
    assert_int_equal(leasehold_testing_put_pod(stage.server, "b", "app=x", true), 0);
    return 0;
}

static int close_stage(void **)
{
    stage_close(&stage);
    return 0;
}

static void start_a(const char *words)
{
    copy_start(&stage, a, "a", words);
    pass(S);
}

static void start_b(const char *words)
{
    static struct transport_operations operations;
    copy_start(&stage, b, "b", words);
    struct transport *transport = &b->elector.service->host.transport;
    webhook.real = transport->operations;
    operations = *webhook.real;
    operations.start = start_call;
    transport->operations = &operations;
    pass(S);
}

static bool b_has(const char *map, const char *key)
{
    struct world *w = host_enter(stage.server);
    const json_t *pod = store_peek(w->store, STORE_PODS, "default", "b");
    bool has = json_object_get(json_object_get(json_object_get(pod, "metadata"), map), key) != NULL;
    host_leave(w);
    return has;
}

static bool is_labelled(void)
{
    return b_has("labels", "role");
}

/* The label changes after this time, and not before. */
static void expect_change_after(int ms)
{
    bool was_labelled = is_labelled();
    pass(ms - AT_ONCE_MS);
    EXPECT(is_labelled() == was_labelled);
    pass(2 * AT_ONCE_MS);
    EXPECT(is_labelled() != was_labelled);
}

static void expect_label_to_stay(bool is_shown)
{
    for (int ms = 0; ms < LONG_MS; ms += STAGE_STEP_MS) {
        EXPECT(is_labelled() == is_shown);
        pass(STAGE_STEP_MS);
    }
}

/* Waits for the next patch. */
static struct patch *expect_limit(int limit_ms)
{
    int count = webhook.count;
    for (int ms = 0; ms < LONG_MS && webhook.count == count; ms += STAGE_STEP_MS)
        pass(STAGE_STEP_MS);
    EXPECT(webhook.count > count);
    assert_in_range(webhook.patches[count].limit_ms, limit_ms - AT_ONCE_MS, limit_ms + AT_ONCE_MS);
    return &webhook.patches[count];
}

/* b takes over from a. Returns when b has sent its label. */
static void hand_over(int delay_ms, int dead_connections)
{
    start_a(PLAIN);
    start_b(PLAIN);
    delay_patches(delay_ms);
    webhook.dead_connections = dead_connections;
    copy_terminate(a);
    expect_limit(5 * S);
}

static void resign(void)
{
    assert_int_equal(leasehold_group_resign(b->elector.elections[0], NEVER_MS * NS_PER_MS), 0);
}

/* ---- time limits ---- */

static void the_label_and_the_cost_arrive(void **)
{
    hand_over(WEBHOOK_MS, 0);
    pass(17 * S + AT_ONCE_MS);
    EXPECT(is_labelled() && webhook.warnings == 1);
    pass(WEBHOOK_MS);
    EXPECT(b_has("annotations", NOTICE_COST));

    int count = webhook.count;
    expect_label_to_stay(true);
    EXPECT(webhook.count == count && fake_keeper_works(&b->keeper));
}

static void the_slowest_webhook_lets_the_label_pass(void **)
{
    hand_over(30 * S, 0);
    pass(60 * S);
    EXPECT(is_labelled());
}

static void a_restarted_standby_loses_its_label(void **)
{
    assert_int_equal(leasehold_testing_put_pod(stage.server, "b", "role=leader", true), 0);
    start_a(PLAIN);
    delay_patches(WEBHOOK_MS);
    start_b(PLAIN);
    expect_change_after(16 * S);
    expect_label_to_stay(false);
}

static void the_limit_grows_and_shrinks(void **)
{
    hand_over(NEVER_MS, 0);
    expect_limit(15 * S);
    expect_limit(35 * S);
    delay_patches(3 * S);
    expect_limit(35 * S);
    delay_patches(S);
    expect_limit(9 * S);
    pass(LONG_MS);
    resign();
    expect_limit(5 * S);
}

static void a_request_that_was_never_sent_earns_no_time(void **)
{
    hand_over(NEVER_MS, 0);
    struct transport_call *call = expect_limit(15 * S)->call;
    pass(4 * S);
    struct world *w = host_enter(stage.server);
    world_answer(call, &(struct transport_answer){ .outcome = TRANSPORT_NOT_SENT, .body = "", .received = world_now(w), .message = "" });
    host_leave(w);
    expect_limit(5 * S);
}

static void an_outage_earns_no_time(void **)
{
    hand_over(0, 0);
    pass(LONG_MS);
    b->is_cut_from_server = true;
    for (int i = 0; i < 4; i++)
        expect_limit(5 * S);
}

static void the_repair_of_a_lost_leader_earns_no_time(void **)
{
    start_a(PLAIN);
    start_b(PLAIN);
    delay_patches(WEBHOOK_MS);
    copy_kill(a);
    pass(LONG_MS);

    int repairs = 0;
    for (const struct patch *patch = webhook.patches; patch < webhook.patches + webhook.count; patch++) {
        repairs += patch->is_repair;
        EXPECT(!patch->is_repair || patch->limit_ms == 5000);
    }
    EXPECT(repairs > 2);
}

static void the_exit_waits_for_one_second(void **)
{
    hand_over(WEBHOOK_MS, 0);
    pass(8 * S);
    copy_terminate(b);
    pass(S + AT_ONCE_MS);
    EXPECT(!b->runs);
    expect_label_to_stay(false);
}

static void two_dead_connections_cost_more(void **)
{
    hand_over(0, 2);
    pass(22 * S - AT_ONCE_MS);
    EXPECT(!is_labelled());
    pass(2 * S + 2 * AT_ONCE_MS);
    EXPECT(is_labelled());
}

/* ---- the wanted label changes ---- */

static void the_label_does_not_land_on_a_standby(void **)
{
    hand_over(WEBHOOK_MS, 0);
    pass(8 * S);
    resign();
    expect_label_to_stay(false);
}

static void a_new_leader_does_not_wait_for_its_slow_removal(void **)
{
    start_a(PLAIN);
    delay_patches(WEBHOOK_MS);
    start_b(PLAIN);
    expect_limit(15 * S);
    copy_terminate(a);
    expect_change_after(WEBHOOK_MS);
}

static void a_removal_does_not_wait_for_a_slow_cost(void **)
{
    hand_over(WEBHOOK_MS, 0);
    pass(18 * S);
    EXPECT(is_labelled() && !b_has("annotations", NOTICE_COST));
    resign();
    expect_change_after(WEBHOOK_MS);
}

static void requests_within_the_usual_limit_keep_their_order(void **)
{
    hand_over(4 * S, 0);
    pass(5 * S);
    int count = webhook.count;
    resign();
    pass(2 * S);
    EXPECT(webhook.count == count);
    pass(6 * S);
    expect_label_to_stay(false);
}

/* Both groups remove the label at the start. Then b leads x, and the webhook recovers while the removal of y still hangs. */
static void a_slow_removal_of_another_group_leaves_the_label(void **)
{
    start_a("x");
    copy_start(&stage, &stage.copies[2], "c", "y");
    pass(S);
    delay_patches(WEBHOOK_MS);
    start_b("--one-of x,y --label-pod role=leader");
    pass(6 * S + AT_ONCE_MS);
    delay_patches(0);
    copy_terminate(a);
    pass(8 * S);
    expect_label_to_stay(true);
}

/* ---- no warning ---- */

static void one_dead_connection_gives_no_warning(void **)
{
    hand_over(0, 1);
    pass(7 * S + AT_ONCE_MS);
    expect_label_to_stay(true);
    EXPECT(webhook.warnings == 0);
}

static void a_slow_cost_gives_no_warning(void **)
{
    hand_over(4 * S, 0);
    webhook.cost_ms = WEBHOOK_MS;
    pass(LONG_MS);
    EXPECT(is_labelled() && webhook.warnings == 0);
}

/* The outage begins while the label is on its way. With the long lease, the term survives it. */
static void an_outage_gives_no_warning(void **state)
{
    static const char *const lines[] = { PLAIN, PLAIN " --lease-duration 60s" };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++)
        for (int outage_ms = S; outage_ms < 30 * S; outage_ms += S) {
            start_a(lines[i]);
            start_b(lines[i]);
            webhook.dead_connections = 1;
            copy_terminate(a);
            expect_limit(5 * S);
            b->is_cut_from_server = true;
            pass(outage_ms);
            b->is_cut_from_server = false;
            pass(30 * S);
            EXPECT(is_labelled() && webhook.warnings == 0);
            close_stage(state);
            open_stage(state);
        }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_stage, close_stage)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_label_and_the_cost_arrive),
        TEST(the_slowest_webhook_lets_the_label_pass),
        TEST(a_restarted_standby_loses_its_label),
        TEST(the_limit_grows_and_shrinks),
        TEST(a_request_that_was_never_sent_earns_no_time),
        TEST(an_outage_earns_no_time),
        TEST(the_repair_of_a_lost_leader_earns_no_time),
        TEST(the_exit_waits_for_one_second),
        TEST(two_dead_connections_cost_more),
        TEST(the_label_does_not_land_on_a_standby),
        TEST(a_new_leader_does_not_wait_for_its_slow_removal),
        TEST(a_removal_does_not_wait_for_a_slow_cost),
        TEST(requests_within_the_usual_limit_keep_their_order),
        TEST(a_slow_removal_of_another_group_leaves_the_label),
        TEST(one_dead_connection_gives_no_warning),
        TEST(a_slow_cost_gives_no_warning),
        TEST(an_outage_gives_no_warning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
