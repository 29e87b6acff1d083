/* Three copies of `leasehold run` live through random faults (stage.h), with each pair of options that the tool allows. Then the faults
 * end, and the workers must come back in time. At last the copies get TERM, one worker after the other.
 *
 *   test_run_seeds [LIVES [FIRST_SEED]]
 *
 * The seed chooses the pair, and the faults. Without arguments each pair has one life. Later seeds add further options to it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <leasehold/testing.h>

#include "stage.h"

enum { S = 1000, COPIES = 3, FAULTS_MS = 70 * S, FAULT_MAX_MS = 22 * S, RESTART_MS = 2 * S, TICK_MS = 40 * S };
/* A drain, a dead leader's lease, and two failed checks or trials on the way. */
enum { RECOVERY_MS = 60 * S, CALM_MS = 12 * S, EXIT_MS = 20 * S };
enum { TAKEOVER_MS = 20 * S };

#define JOB "--once-every 40s"
#define CHECK "--check c"
#define PROBE " {\"exec\":{\"command\":[\"p\"]},\"periodSeconds\":2}"

/* An option with a value, and with the options without which it would have no effect. */
static const char *const samples[] = {
    "--once",
    JOB,
    "--rerun " JOB,
    "--force " JOB,
    "--skipped-status 9 " JOB,
    "--events fd:2",
    "--stop-signal INT",
    "--signal-group",
    "--drain-timeout 3s",
    "--pod-has-data",
    "--allow-new-privs",
    "--run-as nobody",
    "--on-outage pause",
    "--pause-limit 5s --on-outage pause",
    "--warm",
    "--warm-announces --warm",
    CHECK,
    "--check-as nobody " CHECK,
    "--check-interval 1s " CHECK,
    "--check-failures 1 " CHECK,
    "--startup-probe" PROBE,
    "--liveness-probe" PROBE,
    "--readiness-probe" PROBE,
    "--revision r",
    "--healthy-after 1s --revision r",
    "--trial-timeout 20s --revision r",
    "--unready-if-stranded",
    "--cleanup c",
    "--cleanup-timeout 500ms --cleanup c",
    "--http :0",
    "--status-file f",
    "--one-of g,h",
    "--slots 2",
    /* Settings that change the election. */
    "--lock configmap",
    "--lease-duration 8s",
    "--stop-timeout 1s",
    "--priority 5",
    "--outlive 30s --outlive-key-file /unused",
    "--selector app=g",
};
enum { SAMPLES = sizeof samples / sizeof *samples, WORDS_MAX = 768, MORE_OPTIONS_MAX = 8 };

static char pairs[SAMPLES * SAMPLES][WORDS_MAX];
static unsigned pair_count, lives, first_seed;

static void each_option_has_a_sample(void **)
{
    for (const struct setting *f = run_flags; f->name; f++) {
        size_t i = 0;
        while (i < SAMPLES && (strcspn(samples[i] + 2, " ") != strlen(f->name) || strncmp(samples[i] + 2, f->name, strlen(f->name)) != 0))
            i++;
        if (i == SAMPLES)
            fail_msg("add --%s to the samples", f->name);
    }
}

/* Adds a sample to the options in `words`, if the tool's own rules allow that. */
static bool add_option(char words[WORDS_MAX], const char *sample)
{
    static struct command_line line;
    char longer[WORDS_MAX];
    snprintf(longer, sizeof longer, "%s %s", words, sample);
    if (strstr(longer, "--one-of") && longer[0] == 'g')
        longer[0] = ' '; /* it takes the place of the group */

    bool is_allowed = command_line_read(&line, longer);
    command_line_free(&line);
    if (is_allowed)
        memcpy(words, longer, sizeof longer);
    return is_allowed;
}

/* An option with itself is the option alone. */
static int find_pairs(void **)
{
    for (size_t a = 0; a < SAMPLES; a++)
        for (size_t b = a; b < SAMPLES; b++) {
            snprintf(pairs[pair_count], WORDS_MAX, "g");
            if (!add_option(pairs[pair_count], samples[a]))
                return -1;
            pair_count += a == b || add_option(pairs[pair_count], samples[b]);
        }
    return 0;
}

/* ---- one life ---- */

enum fault {
    NO_FAULT = 0,
    SERVER_HANGS,
    SERVER_IS_DOWN,
    SERVER_REFUSES,
    CUT_FROM_SERVER,
    CUT_FROM_ALL,
    KEEPER_STALLS,
    ELECTOR_STALLS,
    RESIGNATION,
    LATE_HANDOVER,
    TERMINATION,
    CRASH,
    WORKER_EXITS,
    SLOW_STOP,
    SLOW_EXEC,
    PROBES_FAIL,
    CHECK_FAILS,
    CANNOT_FREEZE,
    OUT_OF_REACH,
    FAULTS
};

static const char *const fault_names[FAULTS] = {
    [SERVER_HANGS] = "server hangs",
    [SERVER_IS_DOWN] = "server is down",
    [SERVER_REFUSES] = "server refuses",
    [CUT_FROM_SERVER] = "cut from server",
    [CUT_FROM_ALL] = "cut from all",
    [KEEPER_STALLS] = "keeper stalls",
    [ELECTOR_STALLS] = "elector stalls",
    [RESIGNATION] = "resignation",
    [LATE_HANDOVER] = "late handover",
    [TERMINATION] = "termination",
    [CRASH] = "crash",
    [WORKER_EXITS] = "worker exits",
    [SLOW_STOP] = "slow stop",
    [SLOW_EXEC] = "slow exec",
    [PROBES_FAIL] = "probes fail",
    [CHECK_FAILS] = "check fails",
    [CANNOT_FREEZE] = "cannot freeze",
    [OUT_OF_REACH] = "out of reach",
};

enum { FAULTS_AT_ONCE = 3 };

struct life {
    struct stage stage;
    char words[WORDS_MAX];
    bool is_job, has_long_lease;
    int groups;
    struct {
        enum fault fault;
        struct copy *copy;
        int64_t ends_ms;
    } faults[FAULTS_AT_ONCE];
    int64_t starts_ms[COPIES];
    int counted_starts[COPIES];
    int starts; /* of workers */
};

static struct life life;

/* As after an operator's request, which only a leader follows. The call would also end the hold-off after a failed --check. */
static void resign(const struct copy *c)
{
    if (c->elector.service && c->elector.leading && c->health.state != HEALTH_UNFIT)
        leasehold_group_resign(c->elector.leading, 0);
}

static void set_fault(struct stage *s, struct copy *c, enum fault fault, bool is_on)
{
    struct program *p = &c->program;
    switch (fault) {
    case SERVER_HANGS:
        stage_hang(s, is_on);
        break;
    case SERVER_IS_DOWN:
        leasehold_testing_cut(s->server, is_on);
        break;
    case SERVER_REFUSES:
        leasehold_testing_refuse(s->server, is_on ? 503 : 0);
        break;
    case CUT_FROM_ALL:
        c->is_cut_from_peers = is_on;
        c->is_cut_from_server = is_on;
        break;
    case CUT_FROM_SERVER:
        c->is_cut_from_server = is_on;
        break;
    case KEEPER_STALLS:
        c->is_keeper_stalled = is_on;
        break;
    case ELECTOR_STALLS:
        c->is_elector_stalled = is_on;
        break;
    case RESIGNATION:
        if (is_on)
            resign(c);
        break;
    case LATE_HANDOVER:
        for (struct copy *other = s->copies; other < s->copies + COPIES; other++)
            other->is_keeper_stalled = is_on && other != c;
        if (is_on)
            resign(c);
        break;
    case TERMINATION:
        if (is_on && !c->is_keeper_stalled)
            copy_terminate(c);
        break;
    case CRASH:
        if (is_on)
            copy_kill(c);
        break;
    case WORKER_EXITS:
        p->exits = is_on || life.is_job;
        p->status = is_on ? stage_random(s, 2) : 0;
        break;
    case SLOW_STOP:
        p->stop_ms = stage_random(s, is_on ? 30 * S : S);
        p->descendants_ms = is_on ? stage_random(s, 6 * S) : 0;
        p->cleanup_ms = stage_random(s, is_on ? 4 * S : 300);
        break;
    case SLOW_EXEC:
        p->exec_ms = is_on ? stage_random(s, 12 * S) : 0;
        break;
    case PROBES_FAIL:
        p->is_never_ready = p->fails_liveness = is_on;
        break;
    case CHECK_FAILS:
        p->fails_check = is_on;
        break;
    case CANNOT_FREEZE:
        p->cannot_freeze = is_on;
        break;
    case OUT_OF_REACH:
        p->is_out_of_reach = is_on;
        break;
    default:
        break;
    }
}

/* Most faults strike a leader. Many are short, so that messages cross. */
static void change_fault(int i, bool may_begin)
{
    static const int longest_ms[] = { 300, 8 * S, FAULT_MAX_MS, FAULT_MAX_MS };
    struct stage *s = &life.stage;
    char line[64];
    set_fault(s, life.faults[i].copy, life.faults[i].fault, false);

    struct copy *c = &s->copies[stage_random(s, COPIES)];
    if (!c->runs || !c->elector.leading)
        c = &s->copies[stage_random(s, COPIES)];
    life.faults[i].copy = c;
    life.faults[i].fault = may_begin && stage_random(s, 5) ? (enum fault)stage_random(s, FAULTS) : NO_FAULT;
    if (may_begin && c->runs && c->elector.answer_by_ns != INT64_MAX && stage_random(s, 2))
        life.faults[i].fault = CUT_FROM_SERVER; /* so that no renewal rescues a late start */
    life.faults[i].ends_ms = s->now_ms + stage_random(s, longest_ms[stage_random(s, 4)]);

    snprintf(line, sizeof line, "%s until %lld", fault_names[life.faults[i].fault], (long long)life.faults[i].ends_ms);
    if (c->stage && life.faults[i].fault)
        copy_log(c, line);
    set_fault(s, c, life.faults[i].fault, true);
    if (life.faults[i].fault == LATE_HANDOVER) /* the next fault strikes while the start is under way */
        life.faults[(i + 1) % FAULTS_AT_ONCE].ends_ms = s->now_ms + stage_random(s, S);
}

/* As the kubelet does, or cron for a job. */
static void restart_copies(void)
{
    static const char *const names[COPIES] = { "a", "b", "c" };
    struct stage *s = &life.stage;

    for (int i = 0; i < COPIES; i++) {
        struct copy *c = &s->copies[i];
        if (c->runs)
            life.starts_ms[i] = s->now_ms + RESTART_MS;
        bool is_due = life.is_job ? s->now_ms % TICK_MS == (int64_t)i * STAGE_STEP_MS : s->now_ms >= life.starts_ms[i];
        if (c->runs || !is_due)
            continue;
        life.counted_starts[i] = 0;
        copy_start(s, c, names[i], life.words);
    }
}

static void step(void)
{
    struct stage *s = &life.stage;
    restart_copies();
    stage_run(s, STAGE_STEP_MS);
    for (int i = 0; i < COPIES; i++) {
        life.starts += s->copies[i].keeper.starts - life.counted_starts[i];
        life.counted_starts[i] = s->copies[i].keeper.starts;
    }
}

static int healthy_workers(void)
{
    int count = 0;
    for (const struct copy *c = life.stage.copies; c < life.stage.copies + COPIES; c++) {
        bool stays = c->runs && c->keeper.state == KEEPER_RUNNING && c->elector.lease_set.urgency == LEASE_SET_NOT_AT_ALL;
        count += stays && fake_keeper_serves(&c->keeper) && vitals_pass(&c->elector.vitals) && !c->elector.withholds_label;
    }
    return count;
}

/* A copy that was terminated during the faults is no standby, and may give up a release that they have delayed. */
static void await_terminations(int64_t limit_ms)
{
    struct stage *s = &life.stage;
    for (const struct copy *c = s->copies; c < s->copies + COPIES; c++)
        while (c->runs && c->keeper.asked) {
            step();
            bool terminated_copy_exits = s->now_ms <= limit_ms;
            STAGE_EXPECT(s, terminated_copy_exits);
        }
}

/* The same workers must then work for CALM_MS. */
static void await_workers(int64_t limit_ms)
{
    struct stage *s = &life.stage;
    for (int64_t calm_since_ms = s->now_ms; s->now_ms < calm_since_ms + CALM_MS;) {
        int starts = life.starts;
        step();
        if (healthy_workers() < life.groups || life.starts != starts)
            calm_since_ms = s->now_ms;
        bool workers_are_back_in_time = calm_since_ms <= limit_ms;
        STAGE_EXPECT(s, workers_are_back_in_time);
    }
}

static void await_job(int64_t limit_ms)
{
    for (int starts = life.starts; life.starts == starts; step()) {
        bool job_runs_again_in_time = life.stage.now_ms <= limit_ms + TICK_MS;
        STAGE_EXPECT(&life.stage, job_runs_again_in_time);
    }
}

/* Each copy must still be able to lead: workers end for good until no standby is left. */
static void use_up_standbys(void)
{
    struct stage *s = &life.stage;
    for (int standbys = COPIES - life.groups; standbys > 0; standbys--) {
        struct copy *c = s->copies;
        while (!fake_keeper_works(&c->keeper))
            c++;
        copy_terminate(c);

        for (int64_t limit_ms = s->now_ms + TAKEOVER_MS; c->runs || healthy_workers() < life.groups; stage_run(s, STAGE_STEP_MS)) {
            bool standby_takes_over_in_time = s->now_ms <= limit_ms;
            STAGE_EXPECT(s, standby_takes_over_in_time);
        }
    }
}

static void end_all(void)
{
    struct stage *s = &life.stage;
    for (int i = 0; i < COPIES; i++)
        copy_terminate(&s->copies[i]);

    int64_t limit_ms = s->now_ms + EXIT_MS;
    for (const struct copy *c = s->copies; c < s->copies + COPIES; c++)
        while (c->runs) {
            stage_run(s, STAGE_STEP_MS);
            bool exits_in_time = c->runs ? s->now_ms <= limit_ms : c->keeper.elector_done;
            STAGE_EXPECT(s, exits_in_time);
        }
}

static void live(unsigned seed)
{
    static const char *const leases[] = { "g", "h", "g-0", "g-1" };
    struct stage *s = &life.stage;
    life = (struct life){ .stage = { .seed = seed, .about = life.words } };
    stage_open(s);
    memcpy(life.words, pairs[seed % pair_count], WORDS_MAX);
    for (int more = seed < pair_count ? 0 : stage_random(s, MORE_OPTIONS_MAX + 1); more > 0; more--)
        add_option(life.words, samples[stage_random(s, SAMPLES)]);

    life.is_job = strstr(life.words, JOB);
    life.has_long_lease = strstr(life.words, "--outlive");
    life.groups = strstr(life.words, "--slots") || strstr(life.words, "--one-of") ? 2 : 1;
    for (size_t i = 0; life.has_long_lease && i < sizeof leases / sizeof *leases; i++)
        stage_create_lease(s, leases[i]);

    for (int i = 0; i < COPIES; i++) {
        leasehold_testing_put_pod(s->server, (char[]){ (char)('a' + i), '\0' }, "app=g", true);
        s->copies[i].machine = 1 + (uint64_t)i;
        s->copies[i].program =
            (struct program){ .exits = life.is_job, .work_ms = stage_random(s, 15 * S), .ready_ms = stage_random(s, 3 * S) };
        if (strstr(life.words, "--warm")) {
            s->copies[i].program.load_ms = stage_random(s, 12 * S);
            s->copies[i].program.is_silent = !strstr(life.words, "--warm-announces") && stage_random(s, 2);
        }
    }
    for (int i = 0; i < FAULTS_AT_ONCE; i++)
        life.faults[i].copy = s->copies;

    while (s->now_ms < FAULTS_MS) {
        for (int i = 0; i < FAULTS_AT_ONCE; i++)
            if (s->now_ms >= life.faults[i].ends_ms)
                change_fault(i, true);
        step();
    }
    for (int i = 0; i < FAULTS_AT_ONCE; i++)
        change_fault(i, false);

    int64_t limit_ms = FAULTS_MS + RECOVERY_MS + (life.has_long_lease ? 50 * S : 0);
    await_terminations(limit_ms);
    if (life.is_job) {
        await_job(limit_ms);
    } else {
        await_workers(limit_ms);
        use_up_standbys();
    }
    end_all();
    stage_close(s);
}

static void each_pair_of_options_survives_faults(void **)
{
    unsigned count = lives ? lives : pair_count;
    long starts = 0;
    for (unsigned seed = first_seed; seed < first_seed + count; seed++) {
        live(seed);
        starts += life.starts;
    }
    printf("%u lives with %u pairs of options, %ld starts of a worker\n", count, pair_count, starts);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_option_has_a_sample),
        cmocka_unit_test(each_pair_of_options_survives_faults),
    };
    lives = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : 0;
    first_seed = argc > 2 ? (unsigned)strtoul(argv[2], NULL, 10) : 0;
    return cmocka_run_group_tests(tests, find_pairs, NULL);
}
