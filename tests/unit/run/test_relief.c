/* Pods of `run` whose kubelet stops, in virtual time (stage.h). Their containers keep running. The lease is 15 s. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "service/features/rollout.h"
#include "stage.h"
#include "wire/handover.h"
#include "wire/note.h"

enum { S = 1000, STEP_MS = 250, PODS = 4, FORBIDDEN = 403 };
enum {
    START_MS = 20 * S, /* enough for a trial */
    SILENCE_MS = 30 * S,
    MARK_MS = 50 * S,   /* --node-monitor-grace-period */
    RELIEF_MS = 45 * S, /* requests may fail for this long */
    LONG_MS = 300 * S,  /* then Kubernetes evicts the Pod */
};

#define EXPECT(condition) STAGE_EXPECT(&stage, condition)
#define LABEL " --label-pod role=leader"
#define INJECTED "g --revision r --unready-if-stranded" LABEL
#define OUTLIVE " --outlive 10m --outlive-key-file /unused"
#define NOTE "unready"

/* A Pod with a kubelet of its own. Those of one node stop at the same time. */
struct pod {
    struct copy *copy;
    int64_t stopped_ms;   /* when its kubelet has stopped; 0: it runs */
    bool is_node_unready; /* although the kubelet probes, as after an outage of the API server */
    const char *verdict;  /* the kubelet reports this state, whatever /readyz says; NULL: none */
    const char *state;    /* of its condition Ready: READY, MARKED, or the kubelet's reason */
    bool worked;          /* in the last step */
};

static const char READY[] = "ready", MARKED[] = "marked by the node controller";

static struct stage stage;
static struct pod pods[PODS];
static struct pod *const a = &pods[0], *const b = &pods[1], *const c = &pods[2], *const d = &pods[3];
static int stops; /* of workers */
static int causes_logged, requests_logged;
static bool is_in_application;

/* ---- Kubernetes ---- */

static void write_condition(struct pod *pod, const char *state)
{
    if (state == pod->state)
        return;
    pod->state = state;

    const char *reason = state == READY || state == MARKED ? NULL : state;
    json_t *body = json_pack("{s:{s:[{s:s, s:s, s:s*}]}}", "status", "conditions", "type", "Ready", "status",
                             state == READY ? "True" : "False", "reason", reason);
    struct store_request request = {
        .verb = STORE_PATCH, .resource = STORE_PODS, .namespace_ = "default", .name = pod->copy->name, .status = true, .body = body
    };
    struct store_answer answer = { 0 };
    struct world *w = host_enter(stage.server);
    store_handle(w->store, &request, w->wall_ns / NS_PER_US, &answer);
    host_leave(w);

    EXPECT(answer.code == 200);
    store_answer_clear(&answer);
    json_decref(body);
}

static const char *probe(struct pod *pod)
{
    const struct elector *x = &pod->copy->elector;
    char why[MESSAGE_MAX];
    copy_probe(pod->copy);
    if (pod->verdict)
        return pod->verdict;
    return x->service && rollout_is_ready(x->elections[0], true, why) ? READY : "ContainersNotReady";
}

/* The node controller changes only the status of the condition, so a reason of the kubelet stays. */
static void run_kubernetes(struct pod *pod)
{
    const char *reported = pod->stopped_ms ? pod->state : probe(pod);
    bool is_overdue = pod->stopped_ms && stage.now_ms - pod->stopped_ms >= MARK_MS;
    write_condition(pod, reported == READY && (is_overdue || pod->is_node_unready) ? MARKED : reported);
}

static bool works(const struct pod *pod)
{
    return pod->copy && pod->copy->runs && fake_keeper_works(&pod->copy->keeper);
}

static void pass(int ms)
{
    for (; ms > 0; ms -= STEP_MS) {
        stage_run(&stage, STEP_MS);
        for (struct pod *pod = pods; pod < pods + PODS; pod++) {
            if (pod->copy && stage.now_ms % S == 0)
                run_kubernetes(pod);
            stops += pod->worked && !works(pod);
            pod->worked = works(pod);
        }
    }
}

static void start(struct pod *pod, const char *words, const char *more)
{
    char name[] = { (char)('a' + (pod - pods)), '\0' }, line[COMMAND_LINE_MAX];
    snprintf(line, sizeof line, "%s%s", words, more);
    assert_int_equal(leasehold_testing_put_pod(stage.server, name, "app=g", false), 0);
    pod->copy = &stage.copies[pod - pods];
    pod->copy->machine = 1 + (uint64_t)(pod - pods);
    copy_configure(&stage, pod->copy, name, line);
    pod->copy->line.config.supervisor.in_application = is_in_application;
    copy_launch(pod->copy);
    pass(START_MS);
}

/* `a` leads. */
static void start_two(const char *words)
{
    if (strstr(words, OUTLIVE))
        stage_create_lease(&stage, "g");
    start(a, words, "");
    start(b, words, "");
    EXPECT(works(a) && !works(b) && a->state == READY && b->state == READY);
}

static void stop_kubelet(struct pod *pod)
{
    pod->stopped_ms = stage.now_ms;
}

static void start_kubelet(struct pod *pod)
{
    pod->stopped_ms = 0;
    run_kubernetes(pod);
}

static bool lock_has(const char *note)
{
    const struct place *place = &a->copy->places[0];
    struct world *w = host_enter(stage.server);
    bool has = note_text(place->dialect, server_lock(w, place), place->group, note) != NULL;
    host_leave(w);
    return has;
}

static void count_lines(const char *line)
{
    causes_logged += strstr(line, "the kubelet of this node is silent") != NULL;
    requests_logged += strstr(line, "asking the leader to hand over") != NULL;
}

static int open_stage(void **state)
{
    (void)state;
    stage = (struct stage){ .step_ms = STEP_MS, .on_log = count_lines };
    memset(pods, 0, sizeof pods);
    stops = causes_logged = requests_logged = 0;
    is_in_application = true;
    stage_open(&stage);
    return 0;
}

static int close_stage(void **state)
{
    (void)state;
    stage_close(&stage);
    return 0;
}

static void begin_anew(void)
{
    close_stage(NULL);
    open_stage(NULL);
}

/* ---- no worker stops ---- */

static void expect_no_stop(void)
{
    pass(MARK_MS + 2 * RELIEF_MS);
    EXPECT(stops == 0 && works(a));
}

static void expect_no_request_and_no_note(void)
{
    int requests = a->copy->pod_requests + b->copy->pod_requests;
    expect_no_stop();
    EXPECT(a->copy->pod_requests + b->copy->pod_requests == requests && !lock_has(NOTE));
}

static void a_healthy_cluster_sees_no_request_and_no_note(void **state)
{
    start_two(*state);
    expect_no_request_and_no_note();
}

static void a_workload_without_a_service_ignores_the_kubelet(void **state)
{
    start_two(*state);
    stop_kubelet(a);
    expect_no_request_and_no_note();
}

static void a_workload_without_inject_ignores_the_kubelet(void **state)
{
    is_in_application = false;
    a_workload_without_a_service_ignores_the_kubelet(state);
}

static void a_pod_that_was_never_probed_is_not_read(void **state)
{
    stage_run(&stage, S);
    stop_kubelet(a);
    a->state = READY;
    start_two(*state);
    expect_no_request_and_no_note();
}

static void a_restart_of_the_kubelet_causes_no_request(void **state)
{
    start_two(*state);
    int requests = a->copy->pod_requests;
    stop_kubelet(a);
    pass(SILENCE_MS - 2 * S);
    a->verdict = "ContainersNotReady"; /* a new kubelet has no results yet */
    start_kubelet(a);
    pass(2 * S);
    a->verdict = NULL;
    expect_no_stop();
    EXPECT(a->copy->pod_requests == requests);
}

static void silence_alone_moves_nothing(void **state)
{
    start_two(*state);
    for (int ms = 0; ms < LONG_MS; ms += S) {
        stop_kubelet(a); /* anew, so the node controller never acts */
        pass(S);
    }
    EXPECT(stops == 0 && !lock_has(NOTE));
}

/* A first run finds the step of the request, if there is one. In the others, the kubelet returns in the steps before it. */
static void the_kubelet_returns_before_the_request(void **state)
{
    static const int earlier_ms[] = { STEP_MS, S, 2 * S, 3 * S, 10 * S, 20 * S };
    int request_ms = 0;
    start_two(*state);
    for (stop_kubelet(a); works(a) && request_ms < MARK_MS + RELIEF_MS; request_ms += STEP_MS)
        pass(STEP_MS);

    for (size_t i = 0; i < sizeof earlier_ms / sizeof *earlier_ms; i++) {
        begin_anew();
        start_two(*state);
        stop_kubelet(a);
        pass(request_ms - earlier_ms[i]);
        start_kubelet(a);
        pass(RELIEF_MS);
        EXPECT(stops == 0 && !lock_has(NOTE));
    }
}

static void a_lone_leader_works_on(void **state)
{
    start(a, *state, "");
    stop_kubelet(a);
    pass(LONG_MS);
    expect_no_stop();
}

static void all_pods_are_on_that_node(void **state)
{
    start_two(*state);
    stop_kubelet(a);
    stop_kubelet(b);
    pass(LONG_MS);
    expect_no_stop();
}

/* The standby's Pod still looks ready when the leader's is marked. */
static void the_kubelets_stop_one_after_the_other(void **state)
{
    for (int later_ms = 10 * S; later_ms <= MARK_MS + 10 * S; later_ms += 10 * S) {
        begin_anew();
        start_two(*state);
        stop_kubelet(a);
        pass(later_ms);
        stop_kubelet(b);
        expect_no_stop();
    }
}

static void all_kubelets_return_in_any_order(void **state)
{
    for (int later_ms = -25 * S; later_ms <= 25 * S; later_ms += 10 * S) {
        begin_anew();
        start_two(*state);
        stop_kubelet(a);
        stop_kubelet(b);
        pass(2 * MARK_MS);
        start_kubelet(later_ms < 0 ? a : b);
        pass(later_ms < 0 ? -later_ms : later_ms);
        start_kubelet(later_ms < 0 ? b : a);
        expect_no_stop();
    }
}

/* The kubelets probe all the time, but may reconnect minutes apart. */
static void all_nodes_are_unready_after_an_outage(void **state)
{
    start_two(*state);
    a->is_node_unready = b->is_node_unready = true;
    expect_no_request_and_no_note();
    b->is_node_unready = false;
    expect_no_request_and_no_note();
    a->is_node_unready = false;
    expect_no_request_and_no_note();
}

static void only_a_sidecar_or_a_gate_is_unready(void **state)
{
    start_two(INJECTED);
    a->verdict = *state;
    expect_no_request_and_no_note();
    stop_kubelet(a);
    expect_no_stop();
}

static void the_patch_is_denied_or_hangs(void **state)
{
    for (int i = 0; i < 4; i++) {
        begin_anew();
        start_two(*state);
        struct copy *copy = i % 2 ? a->copy : b->copy;
        copy->pod_status = i < 2 ? FORBIDDEN : 0;
        copy->pod_hangs = i >= 2;
        stop_kubelet(a);
        expect_no_stop();
    }
}

static void the_standby_is_unready(void **state)
{
    start_two(*state);
    b->verdict = "ReadinessGatesNotReady";
    stop_kubelet(a);
    expect_no_stop();
}

static void the_standby_is_held_back(void **state)
{
    start_two(*state);
    leasehold_group_resign(b->copy->elector.elections[0], LEASEHOLD_FOREVER);
    stop_kubelet(a);
    expect_no_stop();
}

static void the_standby_is_not_prepared(void **state)
{
    start(a, *state, "");
    stage.copies[1].program.is_silent = true;
    start(b, *state, "");
    b->verdict = READY; /* as with a probe of /livez */
    stop_kubelet(a);
    expect_no_stop();
}

static void the_standby_has_failed_its_trial(void **state)
{
    static const char probe_words[] = " --readiness-probe {\"exec\":{\"command\":[\"p\"]},\"periodSeconds\":1}";
    start(a, *state, probe_words);
    stage.copies[1].program.is_never_ready = true;
    start(b, "g --revision new" LABEL, probe_words);
    pass(LONG_MS);
    EXPECT(stops == 2 && works(a));

    stops = 0;
    b->verdict = READY; /* as with a probe of /livez */
    stop_kubelet(a);
    expect_no_stop();
}

/* ---- a standby relieves the leader ---- */

static void expect_relief(const struct pod *by, int more_stops)
{
    int before = stops;
    pass(RELIEF_MS);
    EXPECT(works(by) && by->state == READY);
    pass(LONG_MS);
    EXPECT(works(by) && stops == before + more_stops && !lock_has(NOTE));
}

static void a_ready_standby_relieves_the_leader(void **state)
{
    start_two(*state);
    stop_kubelet(a);
    pass(MARK_MS);
    EXPECT(works(a) && !lock_has(NOTE));
    expect_relief(b, 1);
    EXPECT(causes_logged == 1);

    start_kubelet(a);
    pass(2 * SILENCE_MS);
    int requests = a->copy->pod_requests + b->copy->pod_requests;
    pass(LONG_MS);
    EXPECT(stops == 1 && a->copy->pod_requests + b->copy->pod_requests == requests);
}

static void a_kubelet_that_returns_soon_after_the_mark_costs_no_handover(void **state)
{
    start_two(*state);
    stop_kubelet(a);
    pass(MARK_MS + 15 * S);
    EXPECT(lock_has(NOTE));
    start_kubelet(a);
    expect_no_stop();
}

/* Only the node controller's mark of this silence counts. */
static void an_earlier_mark_does_not_count(void **state)
{
    start(a, *state, "");
    stop_kubelet(a);
    pass(2 * MARK_MS);
    start_kubelet(a);
    pass(START_MS);
    a->copy->pod_hangs = true;
    stop_kubelet(a);
    for (int ms = 0; ms < MARK_MS; ms += S) {
        pass(S);
        EXPECT(!lock_has(NOTE));
    }
}

static void a_failed_read_keeps_the_mark(void **state)
{
    start_two(*state);
    stop_kubelet(a);
    pass(MARK_MS + 10 * S);
    a->copy->pod_status = FORBIDDEN;
    expect_relief(b, 1);
}

static void the_standby_reads_its_pod_again_after_an_outage(void **state)
{
    start_two(*state);
    stop_kubelet(a);
    pass(MARK_MS + 15 * S);
    a->copy->is_cut_from_server = b->copy->is_cut_from_server = true;
    pass(2 * MARK_MS);
    b->verdict = "ContainersNotReady";
    a->copy->is_cut_from_server = false;
    pass(START_MS);
    b->copy->is_cut_from_server = false;
    expect_no_stop();
    EXPECT(requests_logged == 0);
}

static void a_standby_that_comes_later_relieves_the_leader(void **state)
{
    start(a, *state, "");
    stop_kubelet(a);
    pass(3 * LONG_MS);
    EXPECT(lock_has(NOTE) && causes_logged == 1);
    start(b, *state, "");
    expect_relief(b, !works(b));
}

static void a_standby_whose_kubelet_returns_relieves_the_leader(void **state)
{
    start_two(*state);
    stop_kubelet(a);
    stop_kubelet(b);
    pass(2 * MARK_MS);
    start_kubelet(b);
    expect_relief(b, 1);
}

static void a_standby_on_the_silent_node_is_relieved_too(void **state)
{
    start_two(*state);
    start(c, *state, "");
    stop_kubelet(a);
    stop_kubelet(b);
    c->verdict = "ContainersNotReady";
    leasehold_group_resign(c->copy->elector.elections[0], LEASEHOLD_FOREVER);
    pass(2 * MARK_MS);
    copy_terminate(a->copy);
    pass(5 * S);
    EXPECT(works(b));

    c->verdict = NULL;
    leasehold_group_resign(c->copy->elector.elections[0], 1);
    pass(RELIEF_MS);
    EXPECT(works(c));
    pass(LONG_MS);
    EXPECT(works(c) && stops == 2);
}

/* An earlier release leaves the note in the lock. So does a candidate without the label. */
static void the_note_counts_only_for_its_term(void **state)
{
    start(a, *state, "");
    start(b, "g --revision r", "");
    stop_kubelet(a);
    pass(2 * MARK_MS);
    a->copy->is_cut_from_server = true;
    pass(START_MS);
    start(c, *state, "");
    pass(LONG_MS);
    EXPECT(works(b) && lock_has(NOTE) && stops == 1);
}

/* The worker of `b` exits, and its container restarts. */
static void the_lease_stays_if_successors_fail(void **state)
{
    start_two(*state);
    b->copy->program = (struct program){ .exits = true, .work_ms = 2 * S, .status = 1 };
    stop_kubelet(a);
    for (int ms = 0; ms < 2 * LONG_MS; ms += 10 * S) {
        if (!b->copy->runs)
            start(b, *state, "");
        pass(10 * S);
    }
    EXPECT(works(a) && stops == 4 && !lock_has(NOTE) && causes_logged == 3);

    b->copy->program.exits = false;
    start_kubelet(a);
    stop_kubelet(a);
    pass(MARK_MS);
    expect_relief(b, 1);
}

/* ---- slots ---- */

static void start_slots(int standbys, int stop_ms)
{
    for (struct pod *pod = pods; pod < pods + 2 + standbys; pod++)
        start(pod, INJECTED " --slots 2", " --drain-timeout 30s");
    EXPECT(works(a) && works(b));
    a->copy->program.stop_ms = b->copy->program.stop_ms = stop_ms;
    stop_kubelet(a);
    stop_kubelet(b);
    pass(MARK_MS + RELIEF_MS + stop_ms);
    EXPECT(works(c) || works(d));
    pass(LONG_MS);
}

static void one_standby_stops_only_one_of_two_workers(void **state)
{
    (void)state;
    for (int stop_ms = 0; stop_ms <= 28 * S; stop_ms += 28 * S) {
        begin_anew();
        start_slots(1, stop_ms);
        EXPECT(works(c) && stage_workers(&stage) == 2 && stops == 1);
    }
}

static void two_standbys_relieve_both_slots(void **state)
{
    (void)state;
    start_slots(2, 0);
    EXPECT(works(c) && works(d) && stops == 2);
}

static void the_worker_of_another_slot_is_no_standby(void **state)
{
    start(a, *state, "");
    start(b, *state, "");
    stop_kubelet(a);
    expect_no_stop();
}

/* ---- priorities ---- */

static void no_higher_priority_takes_the_lease_back(void **state)
{
    start(a, *state, " --priority 5");
    start(b, *state, "");
    start(c, *state, " --priority 5");
    stop_kubelet(a);
    stop_kubelet(c);
    pass(MARK_MS);
    expect_relief(b, 1);

    start_kubelet(c);
    pass(LONG_MS);
    EXPECT(works(c) && stops == 2);
}

/* As `leasehold transfer` does. */
static void transfer(const struct pod *to)
{
    struct handover request = { .token = stage_record(&stage, to->copy).mark.token };
    snprintf(request.to, sizeof request.to, "%s", to->copy->name);
    char *note = handover_format(&request);
    json_t *patch = note_patch(&dialect_lease, "g", "handover", note);
    char *text = json_dumps(patch, 0);
    stage_patch_lease(&stage, "g", text);
    free(text);
    json_decref(patch);
    free(note);
}

static void the_former_leader_yields_only_to_its_successor(void **state)
{
    start(a, *state, " --priority 5");
    start(b, *state, "");
    stop_kubelet(a);
    pass(MARK_MS + RELIEF_MS);
    start(c, *state, "");
    transfer(c);
    pass(START_MS);
    EXPECT(works(c));

    start_kubelet(a);
    pass(LONG_MS);
    EXPECT(works(a));
}

static void a_higher_priority_takes_over(void **state)
{
    start(a, *state, "");
    start(b, *state, " --priority 5");
    pass(START_MS);
    EXPECT(works(b));
}

/* Its probes come once a minute. */
static void a_higher_priority_takes_over_between_rare_probes(void **state)
{
    start(a, *state, "");
    start(b, *state, " --priority 5 --lease-duration 30s");
    for (int s = 0; s < 120; s++) {
        if (s % 60 == 0)
            start_kubelet(b);
        stop_kubelet(b);
        pass(S);
    }
    EXPECT(works(b));
}

/* It has only a startup probe. */
static void a_higher_priority_takes_over_without_further_probes(void **state)
{
    start(a, *state, "");
    start(b, *state, " --priority 5 --lease-duration 30s");
    for (int ms = 0; ms < 3 * LONG_MS; ms += S) {
        stop_kubelet(b);
        pass(S);
    }
    EXPECT(works(b));

    int requests = b->copy->pod_requests;
    pass(MARK_MS - S);
    EXPECT(b->copy->pod_requests == requests);
}

#define CASE(name, text) cmocka_unit_test_prestate_setup_teardown(name, open_stage, close_stage, (char[]){ text })
#define TEST(name) CASE(name, INJECTED)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_healthy_cluster_sees_no_request_and_no_note),
        CASE(a_healthy_cluster_sees_no_request_and_no_note, INJECTED OUTLIVE),
        CASE(a_workload_without_a_service_ignores_the_kubelet, "g --revision r"),
        TEST(a_workload_without_inject_ignores_the_kubelet),
        TEST(a_pod_that_was_never_probed_is_not_read),
        TEST(a_restart_of_the_kubelet_causes_no_request),
        TEST(silence_alone_moves_nothing),
        TEST(the_kubelet_returns_before_the_request),
        TEST(a_lone_leader_works_on),
        TEST(all_pods_are_on_that_node),
        TEST(the_kubelets_stop_one_after_the_other),
        TEST(all_kubelets_return_in_any_order),
        CASE(all_nodes_are_unready_after_an_outage, INJECTED OUTLIVE),
        CASE(only_a_sidecar_or_a_gate_is_unready, "ContainersNotReady"),
        CASE(only_a_sidecar_or_a_gate_is_unready, "ReadinessGatesNotReady"),
        TEST(the_patch_is_denied_or_hangs),
        TEST(the_standby_is_unready),
        TEST(the_standby_is_held_back),
        CASE(the_standby_is_not_prepared, INJECTED " --warm --warm-announces"),
        TEST(the_standby_has_failed_its_trial),
        TEST(a_ready_standby_relieves_the_leader),
        CASE(a_ready_standby_relieves_the_leader, INJECTED OUTLIVE),
        CASE(a_ready_standby_relieves_the_leader, INJECTED " --lock configmap --lease-duration 15s"),
        CASE(a_ready_standby_relieves_the_leader, INJECTED " --slots 1"),
        CASE(a_ready_standby_relieves_the_leader, INJECTED " --warm --warm-announces"),
        CASE(a_ready_standby_relieves_the_leader, INJECTED " --on-outage pause"),
        TEST(a_kubelet_that_returns_soon_after_the_mark_costs_no_handover),
        TEST(an_earlier_mark_does_not_count),
        TEST(a_failed_read_keeps_the_mark),
        CASE(the_standby_reads_its_pod_again_after_an_outage, INJECTED OUTLIVE),
        TEST(a_standby_that_comes_later_relieves_the_leader),
        TEST(a_standby_whose_kubelet_returns_relieves_the_leader),
        TEST(a_standby_on_the_silent_node_is_relieved_too),
        CASE(a_standby_on_the_silent_node_is_relieved_too, INJECTED OUTLIVE),
        TEST(the_note_counts_only_for_its_term),
        TEST(the_lease_stays_if_successors_fail),
        TEST(one_standby_stops_only_one_of_two_workers),
        TEST(two_standbys_relieve_both_slots),
        CASE(the_worker_of_another_slot_is_no_standby, INJECTED " --slots 2"),
        TEST(no_higher_priority_takes_the_lease_back),
        TEST(the_former_leader_yields_only_to_its_successor),
        TEST(a_higher_priority_takes_over),
        TEST(a_higher_priority_takes_over_between_rare_probes),
        TEST(a_higher_priority_takes_over_without_further_probes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
