#include "plot.h"

#include "base/bug.h"
#include "network.h"
#include "pod.h"

#define PICK(...) LIFE_PICK(&life.plot_random, __VA_ARGS__)

enum { EPISODES_MAX = 4, DEATHS_MAX = 3 };
enum { REST_S = 5, PATIENCE_S = 400 }; /* see wait_for_rest() */

static int revision; /* of new Pods */

static int draw(int count)
{
    return life_draw(&life.plot_random, count);
}

/* ---- time ---- */

static void settle(void)
{
    bool is_busy = true;
    for (int turns = 0; is_busy; turns++) {
        BUG_UNLESS(turns < WORLD_TURNS_MAX);
        is_busy = false;
        EACH_POD (p)
            is_busy |= pod_run(p);
        judge_check_overlap();
        is_busy |= network_run();
    }
}

/* The clock moves in whole milliseconds. */
static void pass_ms(int ms)
{
    int64_t end_ns = life_now() + ms * NS_PER_MS;
    for (settle(); life_now() < end_ns; settle()) {
        int64_t next_ns = time_min(end_ns, network_deadline());
        EACH_POD (p)
            next_ns = time_min(next_ns, pod_deadline(p));

        int64_t step_ns = time_max(1, (next_ns - life_now() + NS_PER_MS - 1) / NS_PER_MS) * NS_PER_MS;
        judge_pass(step_ns);
        life.world->boot_ns += step_ns;
        life.world->wall_ns += step_ns;
    }
}

/* ---- choosing Pods ---- */

static int count_candidates(void)
{
    int count = 0;
    EACH_POD (p)
        count += pod_campaigns(p);
    return count;
}

static struct pod *any_candidate(void)
{
    int left = draw(count_candidates());
    struct pod *p = pods.all;
    while (!pod_campaigns(p) || left-- > 0)
        p++;
    return p;
}

/* Returns another candidate if none leads. */
static struct pod *any_leader(void)
{
    struct pod *first = any_candidate();
    for (int i = 0; i < pods.count; i++) {
        struct pod *p = &pods.all[(first - pods.all + i) % pods.count];
        if (pod_campaigns(p) && pod_count_led(p) > 0)
            return p;
    }
    return first;
}

/* ---- episodes ---- */

static void scale_up(void)
{
    int ready_after_ms = PICK(1, 300, 1000, 4000);
    pod_create(revision, (ready_after_ms + draw(400)) * NS_PER_MS);
}

static void scale_down(void)
{
    if (count_candidates() > 2)
        pod_delete(any_candidate());
}

static void replace_pod(void)
{
    struct pod *old = any_leader();
    scale_up();
    pod_delete(old);
}

static void restart_container(void)
{
    struct pod *p = any_candidate();
    pod_kill(p);
    pass_ms(draw(3000));
    pod_start(p);
}

static void return_from_work(void)
{
    struct pod *p = any_leader();
    life_say("some work of %s returns", p->name);
    for (int group = 0; group < life.app.groups; group++)
        if (draw(2))
            p->work[group].stops_ns = life_now();
}

static void resign_all(struct pod *p, uint64_t hold_off_ns)
{
    for (int group = 0; group < life.app.groups; group++)
        leasehold_group_resign(p->work[group].group, hold_off_ns);
}

static void fail_check(void)
{
    struct pod *p = any_candidate();
    life_say("%s fails its check", p->name);
    resign_all(p, LEASEHOLD_FOREVER);
    pass_ms(draw(12000));
    life_say("%s passes its check", p->name);
    resign_all(p, 0);
}

static void resign(void)
{
    struct pod *p = any_leader();
    int group = draw(life.app.groups);
    life_say("%s resigns from g-%d", p->name, group);
    leasehold_group_resign(p->work[group].group, 0);
}

static void become_unready(void)
{
    struct pod *p = any_candidate();
    p->ready_from_ns = life_now() + draw(1000) * NS_PER_MS;
}

static void do_nothing(void)
{
}

/* ---- faults ---- */

static void maybe_begin_outage(void)
{
    static const char *const names[] = { "none", "no connection", "no answers", "429", "429 for writes" };
    if (draw(4) != 0)
        return;
    struct network_faults *faults = &network.faults;
    faults->outage = (enum outage)PICK(OUTAGE_CUT, OUTAGE_HANG, OUTAGE_BUSY, OUTAGE_BUSY_FOR_WRITES);
    faults->outage_of = count_candidates() > 0 && draw(3) == 0 ? any_candidate()->name : NULL;
    life_say("outage for %s: %s", faults->outage_of ? faults->outage_of : "all", names[faults->outage]);
}

static void end_outage(void)
{
    if (network.faults.outage == OUTAGE_NONE)
        return;
    life_say("the outage ends");
    network.faults.outage = OUTAGE_NONE;
    pass_ms(draw(15000));
}

static void play_episode(void (*episode)(void))
{
    maybe_begin_outage();
    episode();
    int lasts_ms = PICK(1000, 3000, 6000, 12000, 20000);
    pass_ms(lasts_ms + draw(1000));
    end_outage();
}

static void deploy(void)
{
    if (life.app.has_neighbour)
        pod_create_neighbour();
    for (int i = 0; i < life.app.replicas; i++) {
        scale_up();
        pass_ms(draw(600));
    }
}

static void begin_rollout(void)
{
    pass_ms(15000); /* the first revision needs its proof */
    revision = NEXT_REVISION;
    scale_up();
}

static void create_pending_pods(void)
{
    for (int i = 0; i < life.app.pending_pods; i++)
        pod_create_pending(i);
}

static void play_faults(void)
{
    static void (*const episodes[])(void) = { scale_up,   scale_down, replace_pod,    restart_container, return_from_work,
                                              fail_check, resign,     become_unready, do_nothing };
    network.faults.latency_ms = PICK(10, 50, 150, 400, 800);
    network.faults.fail_percent = PICK(0, 0, 3, 10, 30);
    life_say("requests take up to %d ms, and %d %% fail", network.faults.latency_ms, network.faults.fail_percent);

    network.refusal = life.app.refusal_is_late ? 0 : life.app.refusal;

    bool pending_come_first = draw(2);
    if (pending_come_first)
        create_pending_pods();
    play_episode(deploy);
    if (life.app.has_revisions)
        play_episode(begin_rollout);
    for (int left = draw(EPISODES_MAX + 1); left > 0; left--)
        play_episode(episodes[draw(sizeof episodes / sizeof *episodes)]);
    if (!pending_come_first)
        create_pending_pods();

    life_say("the faults end");
    network.faults = (struct network_faults){};
    judge_note_end_of_faults();
}

/* ---- deaths ---- */

/* Waits until `is_good` has held for REST_S, but at most for PATIENCE_S. Returns false in that case. */
static bool wait_for_rest(bool (*is_good)(void))
{
    int good_s = 0;
    for (int s = 0; s < PATIENCE_S && good_s < REST_S; s++) {
        pass_ms(1000);
        good_s = is_good() ? good_s + 1 : 0;
    }
    return good_s == REST_S;
}

static bool is_led_and_even(void)
{
    return judge_all_are_led() && judge_shares_are_even();
}

static void begin_late_refusal(void)
{
    pass_ms(20000); /* every write of the time with faults is settled */
    life_say("the server refuses " REFUSED_GROUP);
    network.refusal = life.app.refusal;
    pass_ms(20000); /* its lease expires */
}

/* A bound holds for one death, so each waits until all groups are led. The first one may still come before the services have recovered. */
static void play_deaths(void)
{
    pass_ms(PICK(0, 5000, 20000, 45000));
    if (life.app.refusal_is_late)
        begin_late_refusal();
    if (!judge_all_are_led() && !wait_for_rest(judge_all_are_led))
        return;

    for (int deaths = 0; deaths < DEATHS_MAX && count_candidates() > 1; deaths++) {
        judge_note_death();
        pod_kill(any_leader());
        if (!wait_for_rest(is_led_and_even))
            return;
    }
}

struct verdict plot_play(void)
{
    revision = FIRST_REVISION;
    judge_begin();
    play_faults();
    play_deaths();
    struct verdict verdict = judge_verdict();

    life_say("the life ends");
    EACH_POD (p)
        if (p->service)
            pod_kill(p);
    pods.count = 0;
    network_reset();
    return verdict;
}
