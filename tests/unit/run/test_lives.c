/* A Deployment with `leasehold run --revision` lives through random releases and faults (cluster.h), and must keep its promises
 * (promises.h). Then the faults end, and a good version must be rolled out and serve.
 *
 *   test_run_lives [LIVES [FIRST_SEED]]
 *
 * Seeds from WARM_SEEDS on have --warm, and more outages. Those from FLAKY_SEEDS on have a flaky server instead. Only those from
 * WRITABLE_SEEDS to WARM_SEEDS have containers that restart for their old files.
 * TRACE=SEED prints the story of that seed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "promises.h"

enum { LIVES_DEFAULT = 30, WARM_SEEDS = 1000000, FLAKY_SEEDS = 2000000, RELEASES_MAX = 4, FAULTS_AT_ONCE = 2, LIFE_MAX_MS = 1800 * SECOND };
enum { WRITABLE_SEEDS = 500000 };
enum { READY_MAX_MS = 3 * SECOND, STOP_MAX_MS = 600, LINGER_MS = 100 * SECOND, LINGER_ONE_IN = 12 };

enum fault { NO_FAULT = 0, CRASH, EVICTION, WORKER_IS_UNREADY, POWER_FAILS, CUT_FROM_ALL, CUT_FROM_SERVER, HANG, REFUSAL, FAULTS };

static const char *const fault_names[FAULTS] = {
    [CRASH] = "crashes",
    [EVICTION] = "is evicted",
    [WORKER_IS_UNREADY] = "fails its readiness probe",
    [POWER_FAILS] = "loses its node",
    [CUT_FROM_ALL] = "is cut off with its node",
    [CUT_FROM_SERVER] = "is cut from the server with its node",
    [HANG] = "finds that the server hangs",
    [REFUSAL] = "finds that the server is down",
};

static const char *const flaw_names[FLAWS] = {
    [NO_FLAW] = "works",
    [EXITS] = "exits",
    [NEVER_STARTS] = "never starts",
    [NEVER_READY] = "never gets ready",
    [OTHER_NEVER_READY] = "has another container that never gets ready",
    [OTHER_EXITS] = "has another container that exits",
};

struct strike {
    enum fault fault;
    struct pod *pod;
    unsigned number; /* of that Pod */
    struct node *node;
    int64_t change_ms; /* when it ends, or the next one begins */
};

static struct life {
    struct cluster cluster;
    struct promises promises;
    int plain_readyz_in_4;
    bool may_strike;
    struct strike strikes[FAULTS_AT_ONCE];
} life;

static struct cluster *const k = &life.cluster;
static unsigned lives, first_seed;
static long counts[COUNTS];

static int below(int limit)
{
    return cluster_random(k, limit);
}

static bool one_in(int count)
{
    return below(count) == 0;
}

/* Many times are short, so that events cross. */
static int some_ms(int longest_ms)
{
    return below(longest_ms >> below(4));
}

/* ---- faults ---- */

static void set_fault(const struct strike *s, bool is_on)
{
    switch (s->fault) {
    case CRASH:
        if (is_on)
            kubelet_crash(k, s->pod);
        break;
    case EVICTION:
        if (is_on && !k->is_server_down)
            deployment_delete_pod(k, s->pod);
        break;
    case WORKER_IS_UNREADY:
        if (s->pod->number == s->number && s->pod->version->flaw != NEVER_READY)
            s->pod->copy->program.fails_readiness = is_on;
        break;
    case POWER_FAILS:
        s->node->is_off = is_on;
        break;
    case CUT_FROM_ALL:
        s->node->is_cut_from_server = s->node->is_cut_from_peers = is_on;
        break;
    case CUT_FROM_SERVER:
        s->node->is_cut_from_server = is_on;
        break;
    default:
        k->is_server_down = is_on;
        stage_hang(&k->stage, is_on && s->fault == HANG);
        leasehold_testing_cut(k->stage.server, is_on && s->fault == REFUSAL);
        break;
    }
    promises_note_event(&life.promises);
}

/* Most faults strike a leader. Returns NULL if no container runs. */
static struct pod *choose_victim(void)
{
    struct pod *victim = NULL;
    int weights = 0;
    EACH_POD (pod, k) {
        int weight = pod->copy->elector.leading ? 8 : 1;
        if (!pod->copy->runs)
            continue;
        weights += weight;
        victim = below(weights) < weight ? pod : victim;
    }
    return victim;
}

static void end_fault(struct strike *s)
{
    cluster_tell(k, "!!!! a fault ends");
    set_fault(s, false);
    *s = (struct strike){ .change_ms = k->stage.now_ms + below(60 * SECOND) };
}

static void begin_fault(struct strike *s)
{
    struct pod *pod = choose_victim();
    if (!pod)
        return;

    *s = (struct strike){
        .fault = one_in(4) ? EVICTION : (enum fault)(1 + below(FAULTS - 1)), .pod = pod, .number = pod->number, .node = pod->node
    };
    s->change_ms = k->stage.now_ms + (s->fault <= EVICTION ? 0 : some_ms(80 * SECOND));
    cluster_tell(k, "!!!! %s %s, until %lld", pod->name, fault_names[s->fault], (long long)s->change_ms);
    counts[FAULTS_BEGUN]++;
    set_fault(s, true);
}

static bool has_fault(void)
{
    for (int i = 0; i < FAULTS_AT_ONCE; i++)
        if (life.strikes[i].fault)
            return true;
    return k->stage.failing_percent > 0;
}

/* ---- time ---- */

/* The operator follows the advice of a rollout that waits. */
static void repeat_trial(void)
{
    EACH_POD (pod, k)
        if (pod->version == k->target && !pod->is_deleted && !pod->is_ready) {
            deployment_delete_pod(k, pod);
            return;
        }
}

/* Returns false if the life is over. */
static bool step(void)
{
    for (struct strike *s = life.strikes; s < life.strikes + FAULTS_AT_ONCE; s++)
        if (k->stage.now_ms >= s->change_ms && s->fault)
            end_fault(s);
        else if (k->stage.now_ms >= s->change_ms && life.may_strike)
            begin_fault(s);
    if (!has_fault() && promises_excuse_wait(&life.promises))
        repeat_trial();

    cluster_step(k);
    promises_check(&life.promises, has_fault());
    STAGE_EXPECT(&k->stage, k->stage.now_ms < LIFE_MAX_MS);
    return !life.promises.is_broken;
}

static void pass(int ms)
{
    for (int64_t end_ms = k->stage.now_ms + ms; k->stage.now_ms < end_ms && step();)
        continue;
}

static bool has_pods(const struct version *v)
{
    EACH_POD (pod, k)
        if (pod->version == v || !v)
            return true;
    return false;
}

/* ---- releases ---- */

static enum flaw some_flaw(void)
{
    return (enum flaw)(1 + below(k->has_other_container ? FLAWS - 1 : NEVER_READY));
}

static struct version *new_version(enum flaw flaw)
{
    struct version *v = &k->versions[k->version_count];
    *v = (struct version){ .name = { (char)('a' + k->version_count++) }, .flaw = flaw };
    v->ready_ms = below(READY_MAX_MS);
    v->stop_ms = below(STOP_MAX_MS);
    v->load_ms = k->is_warm ? below(LOAD_MAX_MS) : 0;
    v->lasts_ms = below(k->healthy_after_ms - 2 * CLUSTER_STEP_MS);
    v->is_ready_by_worker = k->replicas > 1 && below(4) >= life.plain_readyz_in_4;
    return v;
}

static void roll_out(struct version *v, const char *how)
{
    cluster_tell(k, "==== %s %s, which %s; %s", how, v->name, flaw_names[v->flaw], v->is_ready_by_worker ? "/readyz?worker" : "/readyz");
    counts[ROLLOUTS]++;
    counts[ROLLOUTS_WITHIN_ROLLOUTS] += k->target && !life.promises.is_complete;
    k->target = v;
    promises_begin_rollout(&life.promises);
}

/* As after a migration of its database. A proof within the skew of the clocks would count, so none is that recent. */
static void maybe_break(struct version *v)
{
    int64_t healthy_ms = life.promises.versions[v - k->versions].healthy_ms;
    bool is_past = healthy_ms > 0 && k->stage.now_ms - healthy_ms > life.promises.skew_ms + CLUSTER_STEP_MS;
    if (is_past && !has_pods(v) && one_in(2)) {
        v->flaw = some_flaw();
        counts[RETURNS_OF_BROKEN_VERSIONS]++;
    }
}

static void roll_back(struct version *v)
{
    counts[ROLLBACKS]++;
    roll_out(v, "rollback to");
}

static void reinstall(struct version *v)
{
    cluster_tell(k, "==== uninstall");
    k->target = NULL;
    while (has_pods(NULL) && step())
        continue;
    pass(some_ms(20 * SECOND));

    maybe_break(v);
    counts[REINSTALLS]++;
    roll_out(v, "reinstall of");
}

static void release(void)
{
    struct version *earlier = &k->versions[below(k->version_count)];
    if (one_in(8)) {
        reinstall(earlier);
    } else if (earlier != k->target) {
        maybe_break(earlier);
        roll_back(earlier);
    } else {
        roll_out(new_version(one_in(2) ? some_flaw() : NO_FLAW), "rollout of");
    }
}

/* ---- one life ---- */

static void choose_settings(void)
{
    static const int skews_ms[] = { 0, 0, 300, 3 * SECOND, 20 * SECOND }, healthy_after_ms[] = { 5 * SECOND, 5 * SECOND, 2500, 8 * SECOND };
    k->outlives = one_in(8);
    k->groups = one_in(8) ? 2 : 1;
    k->replicas = k->outlives || k->groups > 1 ? 3 : 1 + (int)time_min(below(5), 2);
    k->surge = one_in(3) ? 1 : k->replicas;
    k->has_label = !one_in(3);
    k->has_other_container = one_in(3);
    k->has_startup_probe = one_in(2);
    k->healthy_after_ms = healthy_after_ms[below(4)];
    k->is_warm = k->stage.seed >= WARM_SEEDS && k->stage.seed < FLAKY_SEEDS;
    k->has_writable_root = k->stage.seed >= WRITABLE_SEEDS && k->stage.seed < WARM_SEEDS;
    k->announces = k->is_warm && !one_in(4);
    life.plain_readyz_in_4 = below(3) * below(3);

    int skew_ms = skews_ms[below(5)];
    for (int i = 0; i < NODES; i++)
        k->nodes[i].offset_ms = below(skew_ms + 1) - skew_ms / 2;
    for (int i = 0; i < FAULTS_AT_ONCE; i++)
        life.strikes[i].change_ms = one_in(3) ? INT64_MAX : below(60 * SECOND);
}

static void pass_rollout(int longest_ms)
{
    for (int64_t end_ms = k->stage.now_ms + longest_ms; k->stage.now_ms < end_ms && !life.promises.is_complete && step();)
        continue;
}

/* The outage stops the worker, so its program may still load when the server is back. */
static void pass_outage(void)
{
    struct strike *s = life.strikes;
    if (s->fault)
        return;

    int ms = 15 * SECOND + below(LOAD_MAX_MS);
    *s = (struct strike){ .fault = one_in(4) ? HANG : REFUSAL, .change_ms = k->stage.now_ms + ms };
    cluster_tell(k, "!!!! each Pod %s, until %lld", fault_names[s->fault], (long long)s->change_ms);
    counts[FAULTS_BEGUN]++;
    set_fault(s, true);
    pass(ms + some_ms(20 * SECOND));
}

/* The server fails a share of the requests. The version that serves may lose its nodes, so that only Pods that yield are left. */
static void pass_flaky_server(void)
{
    struct stage *s = &k->stage;
    life.may_strike = false;
    while (has_fault() && step())
        continue;

    s->failing_percent = one_in(2) ? 40 : 5 + below(35);
    s->failing_status = one_in(2) ? 429 : 503;
    s->refuses_watches = !one_in(4);
    cluster_tell(k, "!!!! %d %% of the requests get %d%s", s->failing_percent, s->failing_status, s->refuses_watches ? ", no watch" : "");
    counts[FAULTS_BEGUN]++;

    bool loses_nodes = k->target->flaw && !one_in(4);
    EACH_POD (pod, k)
        if (loses_nodes && pod->version == life.promises.groups[0].serving)
            pod->node->is_off = true;
    life.may_strike = !loses_nodes;
    pass(loses_nodes ? (int)life.promises.bounds.flaky_ms + 5 * SECOND : some_ms(80 * SECOND));

    cluster_tell(k, "!!!! the server answers all requests again");
    for (int i = 0; loses_nodes && i < NODES; i++)
        k->nodes[i].is_off = false;
    s->failing_percent = 0;
    s->refuses_watches = false;
    life.may_strike = true;
}

static void end_well(void)
{
    life.may_strike = false;
    while (has_fault() && step())
        continue;

    if (k->target->flaw) {
        pass(one_in(LINGER_ONE_IN) ? LINGER_MS : 0); /* for a trial that would repeat, or never end */
        struct version *earlier = &k->versions[below(k->version_count)];
        if (earlier->flaw)
            roll_out(new_version(NO_FLAW), "fix");
        else
            roll_back(earlier);
    }
    while (!(life.promises.is_complete && promises_is_served(&life.promises)) && step())
        continue;
}

static void live(unsigned seed, bool has_short_lease)
{
    unsigned random = seed * 2654435761U; /* rand_r() begins alike for similar seeds */
    life = (struct life){ .cluster.stage = { .seed = seed, .random = random }, .may_strike = true };
    k->has_short_lease = has_short_lease;
    choose_settings();
    cluster_open(k);
    promises_open(&life.promises, k, counts);
    cluster_tell(k, "%d replicas, maxSurge %d, skew %d ms: %s", k->replicas, k->surge, life.promises.skew_ms, k->words);

    roll_out(new_version(one_in(16) ? some_flaw() : NO_FLAW), "install of");
    pass_rollout(40 * SECOND);
    for (int count = 1 + below(RELEASES_MAX); count > 0 && !life.promises.is_broken; count--) {
        release();
        pass_rollout(one_in(3) ? below(12 * SECOND) : below(60 * SECOND));
        if (k->is_warm && one_in(2))
            pass_outage();
        if (seed >= FLAKY_SEEDS && one_in(2))
            pass_flaky_server();
    }
    if (!life.promises.is_broken)
        end_well();
    stage_close(&k->stage);
}

static void live_from(unsigned first)
{
    long broken = 0, seconds = 0;
    memset(counts, 0, sizeof counts);
    for (unsigned seed = first; seed < first + lives; seed++) {
        live(seed, false);
        broken += life.promises.is_broken;
        seconds += k->stage.now_ms / SECOND;
    }

    printf("%8u lives, %ld s of virtual time\n", lives, seconds);
    for (enum count i = 0; i < COUNTS; i++)
        if (counts[i] || i < AVAILABLE_WITHOUT_HEALTH)
            printf("%8ld %s\n", counts[i], count_names[i]);
    fflush(stdout);

    unsigned usual_lives = first >= WARM_SEEDS ? 2 * lives : lives; /* with as many faults */
    for (enum count i = EXCUSED_NEW_POD; i < AVAILABLE_WITHOUT_HEALTH; i++)
        if (counts[i] > excuse_bound(i, usual_lives))
            fail_msg("%ld times, but at most %ld are allowed: %s", counts[i], excuse_bound(i, usual_lives), count_names[i]);
    assert_int_equal(broken, 0);
}

static void rollouts_keep_their_promises(void **)
{
    live_from(first_seed);
}

static void warm_rollouts_keep_them_too(void **)
{
    live_from(WARM_SEEDS);
}

static void restarts_for_old_files_break_no_promise(void **)
{
    live_from(WRITABLE_SEEDS);
}

static void a_flaky_server_breaks_no_promise(void **)
{
    live_from(FLAKY_SEEDS);
}

/* A change of the model or of the timing gives these seeds other lives. The mutations show whether they still have their effect. */
static void rare_lives_keep_them_too(void **)
{
    static const unsigned seeds[] = {
        142,   /* another container never gets ready */
        589,   /* the Pod that has requested a trial is deleted during the handover */
        1347,  /* with --outlive, a leader is cut from the server before it has heirs */
        3467,  /* with --slots, a worker on trial gets TERM just before it would be healthy */
        6960,  /* with --slots, a revision is proven while the leader of the other slot is lost */
        8503,  /* with --slots, the other slot becomes free during a trial */
        22059, /* a worker on trial fails its probe for less time than the kubelet needs to notice */
        26011, /* the same with --outlive */
        30694, /* the same with clocks that differ */
        31967, /* the same with a startup probe */
        34034, /* the same with a startup probe and the label */
        22791, /* with --slots, a standby reaches the server again only after the last record of a lost leader */
        30062, /* the same without --slots */
        23421, /* a Pod is deleted as it acquires the lock for a trial */
        32926, /* a trial ends just before the Pod becomes available by a clock that is behind */
        39483, /* a late Pod of the working version is lost in its trial, while Pods of a failed one linger */
        41228, /* each Pod becomes available in its trial: one by its clock, and one on a silent node */
        41661, /* with --outlive, a leader on trial is cut from the server for the whole long lease */
        45888, /* with --slots, the Pod that has requested a trial is deleted during the handover */
        51113, /* an old Pod is cut off during the whole trial */

        WARM_SEEDS + 32,  /* a superseded Pod is prepared after an outage, and the leader's program still loads */
        WARM_SEEDS + 282, /* the same with a Pod that has failed its trial */
    };
    for (size_t i = 0; i < sizeof seeds / sizeof *seeds; i++) {
        live(seeds[i], true);
        assert_false(life.promises.is_broken);
    }
}

/* The trial is long, so that the checker counts on the new standbys. */
static void old_pods_do_not_follow_an_evicted_new_leader(void **)
{
    life = (struct life){ .cluster = { .stage.seed = 1, .replicas = 3, .surge = 3, .groups = 1, .healthy_after_ms = 18 * SECOND } };
    cluster_open(k);
    promises_open(&life.promises, k, counts);
    roll_out(new_version(NO_FLAW), "install of");
    pass_rollout(90 * SECOND);
    roll_out(new_version(NO_FLAW), "rollout of");
    while (life.promises.groups[0].serving != k->target && step())
        continue;
    pass(2 * SECOND);

    EACH_POD (pod, k)
        if (pod->copy->elector.leading)
            deployment_delete_pod(k, pod);
    pass(5 * SECOND);
    stage_close(&k->stage);
    assert_false(life.promises.is_broken);
}

/* The lock of a lost leader sends no record, so the new Pods must learn at the other slot that they have had their trial. */
static void a_tried_version_leaves_the_slot_of_a_lost_leader(void **)
{
    for (unsigned seed = 1; seed <= 4; seed++) {
        life = (struct life){ .cluster = { .stage.seed = seed, .replicas = 3, .surge = 3, .groups = 2, .healthy_after_ms = 18 * SECOND } };
        k->has_short_lease = true;
        k->has_label = k->has_other_container = true; /* so the new Pods watch for a while before their trial */
        cluster_open(k);
        promises_open(&life.promises, k, counts);
        roll_out(new_version(NO_FLAW), "install of");
        pass_rollout(90 * SECOND);
        roll_out(new_version(EXITS), "rollout of");
        k->target->lasts_ms = 0;
        pass(2 * SECOND);

        /* On the stage, the oldest process wins a race. */
        EACH_POD (pod, k)
            if (pod->version != k->target && !pod->copy->elector.leading)
                deployment_delete_pod(k, pod);
        pass(16 * SECOND);

        EACH_POD (pod, k)
            pod->node->is_off = pod->node->is_off || (pod->copy->elector.leading && copy_group(pod->copy) == 0);
        pass(25 * SECOND);
        stage_close(&k->stage);
        assert_false(life.promises.is_broken);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rollouts_keep_their_promises),
        cmocka_unit_test(warm_rollouts_keep_them_too),
        cmocka_unit_test(rare_lives_keep_them_too),
        cmocka_unit_test(old_pods_do_not_follow_an_evicted_new_leader),
        cmocka_unit_test(a_tried_version_leaves_the_slot_of_a_lost_leader),
        cmocka_unit_test(restarts_for_old_files_break_no_promise),
        cmocka_unit_test(a_flaky_server_breaks_no_promise),
    };
    lives = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : LIVES_DEFAULT;
    first_seed = argc > 2 ? (unsigned)strtoul(argv[2], NULL, 10) : 0;
    if (argc > 1)
        cmocka_set_test_filter("rollouts_*");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
