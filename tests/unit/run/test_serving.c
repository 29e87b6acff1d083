/* A worker behind a Service serves as long as it can: while it drains, and until the kubelet could make its successor ready (stage.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "service/features/rollout.h"
#include "service/group.h"
#include "stage.h"

enum { S = 1000, AT_ONCE_MS = 4 * STAGE_STEP_MS, DRAIN_MS = 20 * S, TRIAL_MS = 10 * S };

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define PROBE " {\"exec\":{\"command\":[\"p\"]},\"periodSeconds\":1}"
#define READINESS " --readiness-probe" PROBE
#define LABEL " --label-pod role=leader --drain-timeout 60s"
#define PLAIN "g" LABEL
#define WAITS "until the kubelet reports"

#define OURS "{'name':'app','env':[{'name':'LEASEHOLD_POD_REVISION'}]}"
#define ON_NODE(containers) "{'spec':{'nodeName':'n','containers':[" containers "]}}"
#define REPORT(statuses) "{'status':{'containerStatuses':[" statuses "]}}"
#define RUNNING(name) "{'name':'" name "','ready':true,'state':{'running':{}}}"
#define WAITING(name) "{'name':'" name "','state':{'waiting':{}}}"

static struct stage stage;
static struct copy *const a = &stage.copies[0], *const b = &stage.copies[1];
static int waiting_lines;
static bool in_application;

static void on_log(const char *line)
{
    waiting_lines += strstr(line, WAITS) != NULL;
}

static int open_stage(void **)
{
    stage = (struct stage){ .on_log = on_log };
    waiting_lines = 0;
    in_application = true;
    stage_open(&stage);
    assert_int_equal(leasehold_testing_put_pod(stage.server, "a", "app=g", true), 0);
    assert_int_equal(leasehold_testing_put_pod(stage.server, "b", "app=g", true), 0);
    return 0;
}

static int close_stage(void **)
{
    stage_close(&stage);
    return 0;
}

static void pass(int ms)
{
    stage_run(&stage, ms);
}

static void start(struct copy *copy, const char *name, const char *words)
{
    copy_configure(&stage, copy, name, words);
    copy->line.config.supervisor.in_application = in_application;
    copy_launch(copy);
}

static bool works(const struct copy *copy)
{
    return fake_keeper_works(&copy->keeper);
}

static bool pod_has_label(const char *name)
{
    struct world *w = host_enter(stage.server);
    const json_t *metadata = json_object_get(store_peek(w->store, STORE_PODS, "default", name), "metadata");
    bool has = json_object_get(json_object_get(metadata, "labels"), "role") != NULL;
    host_leave(w);
    return has;
}

static bool has_label(const struct copy *copy)
{
    return pod_has_label(copy->name);
}

/* ---- the label of a worker that stops ---- */

static void lead(const char *words)
{
    a->program.stop_ms = DRAIN_MS;
    start(a, "a", words);
    pass(TRIAL_MS);
    EXPECT(works(a) && has_label(a));
}

static void await_stop_signal(void)
{
    for (int ms = 0; ms < 60 * S && a->elector.work != WORK_STOPPING; ms += STAGE_STEP_MS)
        pass(STAGE_STEP_MS);
    EXPECT(a->elector.work == WORK_STOPPING);
}

static void expect_drain_with_label(void)
{
    char why[MESSAGE_MAX];
    await_stop_signal();
    for (int ms = 0; ms < DRAIN_MS - S; ms += STAGE_STEP_MS) {
        EXPECT(works(a) && has_label(a) && rollout_is_ready(a->elector.elections[0], true, why));
        pass(STAGE_STEP_MS);
    }
    pass(S + AT_ONCE_MS);
    EXPECT(!works(a) && !has_label(a));
}

static void expect_label_to_go_first(void)
{
    await_stop_signal();
    pass(AT_ONCE_MS);
    EXPECT(works(a));
    for (int ms = 0; ms < DRAIN_MS + AT_ONCE_MS && a->elector.start.term == 1; ms += STAGE_STEP_MS) {
        EXPECT(!has_label(a));
        pass(STAGE_STEP_MS);
    }
}

static void the_label_stays_after_term(void **state)
{
    lead(*state);
    copy_terminate(a);
    expect_drain_with_label();
}

static void the_label_stays_in_a_handover(void **)
{
    lead(PLAIN READINESS " --revision old");
    start(b, "b", PLAIN READINESS " --revision new");
    expect_drain_with_label();
    pass(S);
    EXPECT(works(b) && has_label(b));
}

static void the_label_goes_at_term(void **state)
{
    lead(*state);
    copy_terminate(a);
    expect_label_to_go_first();
}

static void the_label_goes_at_term_outside_an_application(void **)
{
    in_application = false;
    lead(PLAIN);
    copy_terminate(a);
    expect_label_to_go_first();
}

/* The stage runs only copies of `run`. */
static void pass_with(leasehold_service *service)
{
    for (int ms = 0; ms < S; ms += STAGE_STEP_MS) {
        leasehold_testing_advance(service, STAGE_STEP_MS * NS_PER_MS);
        assert_true(leasehold_service_dispatch(service) >= 0);
    }
}

/* A worker that uses the library inherits the variable of `inject`. */
static void the_label_of_a_library_user_goes_first(void **)
{
    static const char *const settings[][2] = {
        { "identity", "a" }, { "label-pod", "role=leader" }, { "confirm-stop", "yes" }, { "in-application", "yes" }
    };
    leasehold_options *options = leasehold_options_new();
    leasehold_service *service = NULL;
    leasehold_group *g = NULL;
    leasehold_testing_share(options, stage.server);
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        assert_int_equal(leasehold_options_set(options, settings[i][0], settings[i][1]), 0);
    assert_int_equal(leasehold_service_open(&service, options), 0);
    assert_int_equal(leasehold_group_open(&g, service, "g", LEASEHOLD_CANDIDATE, NULL), 0);
    pass_with(service);
    EXPECT(pod_has_label("a"));

    leasehold_group_resign(g, LEASEHOLD_FOREVER);
    pass_with(service);
    EXPECT(!pod_has_label("a") && election_state(&g->election) == ELECTION_FINISHING);
    leasehold_group_unref(g);
    leasehold_service_unref(service);
    leasehold_options_unref(options);
}

static void the_label_goes_at_a_failure(void **state)
{
    lead(*state);
    a->program.fails_liveness = a->program.fails_check = true;
    expect_label_to_go_first();
}

static void an_unready_worker_gets_no_label_by_its_stop(void **)
{
    lead(PLAIN READINESS);
    a->program.fails_readiness = true;
    pass(5 * S);
    copy_terminate(a);
    expect_label_to_go_first();
}

/* The server answers requests for Pods, but not those for the lock. */
static void the_label_goes_when_the_lease_is_not_renewed(void **)
{
    lead(PLAIN);
    a->forbidden_lock = "g";
    expect_label_to_go_first();
}

static void the_label_goes_when_the_lease_ends_in_a_drain(void **)
{
    lead(PLAIN);
    copy_terminate(a);
    pass(S);
    EXPECT(has_label(a));

    a->forbidden_lock = "g";
    for (int ms = 0; ms < DRAIN_MS && has_label(a); ms += STAGE_STEP_MS)
        pass(STAGE_STEP_MS);
    EXPECT(works(a) && !has_label(a));
}

static void a_failed_patch_delays_no_release_and_is_retried(void **)
{
    lead(PLAIN " --revision old");
    start(b, "b", PLAIN " --revision new");
    await_stop_signal();
    pass(S);
    a->pod_status = 503;
    pass(DRAIN_MS);
    EXPECT(works(b) && has_label(a));

    a->pod_status = 0;
    pass(10 * S);
    EXPECT(!has_label(a));
}

static void a_failed_patch_delays_no_exit(void **)
{
    lead(PLAIN);
    a->pod_status = 503;
    copy_terminate(a);
    pass(DRAIN_MS + 2 * S);
    EXPECT(!a->runs && stage_record(&stage, a).mark.released);
}

/* ---- the trial and the kubelet ---- */

/* `text` is a merge patch with single quotes. */
static void patch_new_pod(const char *text)
{
    char json[512] = "";
    for (size_t i = 0; text[i] && i < sizeof json - 1; i++)
        json[i] = (char)(text[i] == '\'' ? '"' : text[i]);
    json_t *body = json_loads(json, 0, NULL);
    struct store_request request = { .verb = STORE_PATCH, .resource = STORE_PODS, .namespace_ = "default", .name = "b", .body = body };
    struct store_answer answer = {};
    request.status = json_object_get(body, "status") != NULL;

    struct world *w = host_enter(stage.server);
    store_handle(w->store, &request, w->wall_ns / NS_PER_US, &answer);
    host_leave(w);
    assert_int_equal(answer.code, 200);
    store_answer_clear(&answer);
    json_decref(body);
}

static void start_rollout(const char *spec, const char *report)
{
    start(a, "a", PLAIN " --revision old");
    pass(TRIAL_MS);
    patch_new_pod(spec);
    patch_new_pod(report);
    start(b, "b", PLAIN " --revision new");
}

static void expect_wait(int ms)
{
    char why[MESSAGE_MAX];
    pass(ms);
    EXPECT(works(a) && a->keeper.starts == 1 && has_label(a));
    EXPECT(!rollout_is_ready(b->elector.elections[0], true, why) && strstr(why, WAITS) && waiting_lines == 1);
}

static void expect_trial(void)
{
    pass(TRIAL_MS);
    EXPECT(works(b));
}

static void a_trial_waits_for_the_kubelet(void **state)
{
    start_rollout(ON_NODE(OURS), *state);
    expect_wait(30 * S);
    patch_new_pod(REPORT(RUNNING("app")));
    expect_trial();
}

static void a_trial_waits_for_each_container(void **state)
{
    start_rollout(ON_NODE("{'name':'first'}," OURS ",{'name':'leasehold-release'}"), *state);
    expect_wait(30 * S);
    patch_new_pod(REPORT(RUNNING("first") "," RUNNING("app") "," RUNNING("leasehold-release")));
    expect_trial();
}

static void a_trial_waits_for_a_minute_at_most(void **)
{
    start_rollout(ON_NODE(OURS), REPORT(WAITING("app")));
    expect_wait(59 * S);
    expect_trial();
}

static void a_pod_that_may_not_read_its_status_gets_its_trial(void **)
{
    b->pod_status = 403;
    start_rollout(ON_NODE(OURS), REPORT(WAITING("app")));
    expect_trial();
}

static void a_pod_without_a_kubelet_gets_its_trial(void **)
{
    start_rollout("{'spec':{'containers':[" OURS "]}}", "{'status':{}}");
    expect_trial();
}

#define CASE(name, text) cmocka_unit_test_prestate_setup_teardown(name, open_stage, close_stage, (char[]){ text })
#define TEST(name) CASE(name, "")

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(the_label_stays_after_term, PLAIN),
        CASE(the_label_stays_after_term, PLAIN READINESS " --revision r"),
        TEST(the_label_stays_in_a_handover),
        TEST(the_label_goes_at_term_outside_an_application),
        CASE(the_label_goes_at_term, PLAIN " --slots 2"),
        CASE(the_label_goes_at_term, "--one-of g,h --selector app=g" LABEL),
        CASE(the_label_goes_at_a_failure, PLAIN " --liveness-probe" PROBE),
        CASE(the_label_goes_at_a_failure, PLAIN " --check c"),
        TEST(the_label_of_a_library_user_goes_first),
        TEST(an_unready_worker_gets_no_label_by_its_stop),
        TEST(the_label_goes_when_the_lease_is_not_renewed),
        TEST(the_label_goes_when_the_lease_ends_in_a_drain),
        TEST(a_failed_patch_delays_no_release_and_is_retried),
        TEST(a_failed_patch_delays_no_exit),
        CASE(a_trial_waits_for_the_kubelet, REPORT(WAITING("app"))),
        CASE(a_trial_waits_for_the_kubelet, "{'status':{}}"),
        CASE(a_trial_waits_for_each_container, REPORT(RUNNING("first") "," WAITING("app") "," RUNNING("leasehold-release"))),
        CASE(a_trial_waits_for_each_container, REPORT(RUNNING("first") "," RUNNING("app") "," WAITING("leasehold-release"))),
        TEST(a_trial_waits_for_a_minute_at_most),
        TEST(a_pod_that_may_not_read_its_status_gets_its_trial),
        TEST(a_pod_without_a_kubelet_gets_its_trial),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
