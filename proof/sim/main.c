/* leasehold-sim: runs of the simulated world by seed. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "sim/crash.h"
#include "sim/replay.h"
#include "sim/scenario.h"
#include "sim/shrink.h"
#include "sim/switches.h"
#include "sim/trace.h"

struct choices {
    uint64_t seed;
    uint64_t runs;
    double seconds; /* how long to run, in wall time; 0: run `runs` seeds */
    uint64_t events_min;
    bool trace;
    bool keep_going;
    bool hash;
    const char *scenario, *replay, *shrink;
    struct menu menu;
};

static void usage(FILE *to)
{
    fputs("usage: leasehold-sim [--seed N] [--runs N | --time SECONDS] [--trace] [--hash] [--menu LIST] [--candidates N]\n"
          "                     [--span SECONDS] [--depth core|store|bytes] [--lock configmap|lease] [--keep-going]\n"
          "                     [--events-min N] [--shrink FILE]\n"
          "       leasehold-sim --scenario FILE [--depth store|bytes] [--lock configmap|lease] | --replay FILE [--trace]\n"
          "Runs the production election in a simulated world of faults and checks what must never happen.\n"
          "  --seed N         first seed (1); run i has seed N + i\n"
          "  --runs N         how many runs (1000; with --trace 1)\n"
          "  --time SECONDS   run for so long instead\n"
          "  --events-min N   end with 3 if there were fewer events in all the runs: a check that saw little proves little\n"
          "  --trace          print what happens, one line a fact\n"
          "  --hash           print the hash of each run's history\n"
          "  --menu LIST      faults to draw from, all by default; -name takes one away, as in all,-edit; all,lag adds a lagging server\n"
          "  --candidates N   2 to 5 (by seed)\n"
          "  --span SECONDS   simulated time of faults in a run (120)\n"
          "  --depth D        core (also: values): election and lock as values, fast; store: with the production store and dialect\n"
          "                   (default); bytes (also: service): these and the whole service of each process over its transport, with\n"
          "                   several groups, which share a ConfigMap\n"
          "  --shared         with the other depths: the election writes by turns and in whole seconds, as into a shared object\n"
          "  --authors        with --depth core: the server names the author of the record, as metadata.managedFields does\n"
          "  --outlive        work may outlive an outage by the promises of heirs; implies --authors and --lock lease\n"
          "  --rollouts       --outlive for an hour, in Pods that are rolled out, drained and scaled; bounds each gap in the work\n"
          "  --no-key-file    with one of these two: candidates create the lock, and a leader can be its own heir; with --depth bytes, a\n"
          "                   reboot or the age of the record shortens a wait\n"
          "  --strained       the server rejects most requests and answers the others after up to 4 s, for the whole time of faults\n"
          "  --lock KIND      with --depth service: configmap (default) or lease\n"
          "  --policy P       priorities: the candidates have different ones; slots: with --depth service, each leads one group\n"
          "  --scenario FILE  play FILE and print it with what came of it; see tests/scenario\n"
          "  --replay FILE    run what FILE says, as --shrink has written it\n"
          "  --shrink FILE    write the first failing run to FILE, made smaller: less time, fewer candidates, fewer faults\n"
          "  --keep-going     do not stop at the first failing seed\n"
          "  --combinations   print each allowed combination of the switches from --depth to --policy, with each menu, and exit\n"
          "Ends with 1 when a rule was broken.\n",
          to);
}

static int parse(int count, char **arguments, struct choices *c)
{
    static const struct option options[] = {
        { "seed", required_argument, NULL, 's' },
        { "runs", required_argument, NULL, 'r' },
        { "time", required_argument, NULL, 't' },
        { "events-min", required_argument, NULL, 'e' },
        { "trace", no_argument, NULL, 'T' },
        { "hash", no_argument, NULL, 'h' },
        { "menu", required_argument, NULL, 'm' },
        { "candidates", required_argument, NULL, 'c' },
        { "span", required_argument, NULL, 'S' },
        { "depth", required_argument, NULL, 'd' },
        { "lock", required_argument, NULL, 'l' },
        { "shared", no_argument, NULL, 'o' },
        { "authors", no_argument, NULL, 'a' },
        { "scenario", required_argument, NULL, 'f' },
        { "replay", required_argument, NULL, 'R' },
        { "shrink", required_argument, NULL, 'x' },
        { "keep-going", no_argument, NULL, 'k' },
        { "help", no_argument, NULL, 'H' },
        { "policy", required_argument, NULL, 'p' },
        { "strained", no_argument, NULL, 'b' },
        { "outlive", no_argument, NULL, 'O' },
        { "rollouts", no_argument, NULL, 'P' },
        { "no-key-file", no_argument, NULL, 'N' },
        { "combinations", no_argument, NULL, 'C' },
        { NULL, 0, NULL, 0 },
    };
    int option;
    while ((option = getopt_long(count, arguments, "", options, NULL)) != -1) {
        switch (option) {
        case 's':
            c->seed = strtoull(optarg, NULL, 10);
            break;
        case 'r':
            c->runs = strtoull(optarg, NULL, 10);
            break;
        case 't':
            c->seconds = strtod(optarg, NULL);
            break;
        case 'e':
            c->events_min = strtoull(optarg, NULL, 10);
            break;
        case 'T':
            c->trace = true;
            break;
        case 'h':
            c->hash = true;
            break;
        case 'm':
            memset(c->menu.has, 0, sizeof c->menu.has);
            if (menu_parse(&c->menu, optarg) < 0) {
                fprintf(stderr, "leasehold-sim: --menu %s: there are:", optarg);
                for (int i = 0; i < MENU_ITEMS; i++)
                    fprintf(stderr, " %s", menu_item_name((enum menu_item)i));
                fputc('\n', stderr);
                return -1;
            }
            break;
        case 'c':
            c->menu.candidates = (int)strtol(optarg, NULL, 10);
            if (c->menu.candidates < 1 || c->menu.candidates > SIM_NODES_MAX) {
                fprintf(stderr, "leasehold-sim: --candidates %s: 1 to %d\n", optarg, SIM_NODES_MAX);
                return -1;
            }
            break;
        case 'S':
            c->menu.time_ns = (int64_t)(strtod(optarg, NULL) * 1e9);
            break;
        case 'd':
            if (!replay_depth(optarg, &c->menu)) {
                fprintf(stderr, "leasehold-sim: --depth %s: core, store or bytes\n", optarg);
                return -1;
            }
            break;
        case 'o':
            c->menu.shared = true;
            break;
        case 'a':
            c->menu.authors = true;
            break;
        case 'P':
        case 'O':
            c->menu.rollouts = c->menu.rollouts || option == 'P';
            c->menu.outlive = c->menu.authors = true;
            c->menu.lock = MENU_LOCK_LEASE;
            break;
        case 'N':
            c->menu.without_key_file = true;
            break;
        case 'b':
            c->menu.strained = true;
            break;
        case 'l':
            c->menu.lock = strcmp(optarg, "lease") == 0 ? MENU_LOCK_LEASE : MENU_LOCK_CONFIGMAP;
            if (c->menu.lock == MENU_LOCK_CONFIGMAP && strcmp(optarg, "configmap") != 0) {
                fprintf(stderr, "leasehold-sim: --lock %s: configmap or lease\n", optarg);
                return -1;
            }
            break;
        case 'p':
            if (!replay_policy(optarg, &c->menu)) {
                fprintf(stderr, "leasehold-sim: --policy %s: priorities or slots\n", optarg);
                return -1;
            }
            break;
        case 'f':
            c->scenario = optarg;
            break;
        case 'R':
            c->replay = optarg;
            break;
        case 'x':
            c->shrink = optarg;
            break;
        case 'k':
            c->keep_going = true;
            break;
        case 'C':
            switches_list(stdout);
            exit(0);
        case 'H':
            usage(stdout);
            exit(0);
        default:
            usage(stderr);
            return -1;
        }
    }
    if (switches_conflict(&c->menu)) {
        fprintf(stderr, "leasehold-sim: %s\n", switches_conflict(&c->menu));
        return -1;
    }
    return optind == count ? 0 : (usage(stderr), -1);
}

static double seconds_since(const struct timespec *start)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)(now.tv_sec - start->tv_sec) + (double)(now.tv_nsec - start->tv_nsec) / 1e9;
}

struct tally {
    uint64_t runs, failed, events;
    double simulated, took;
};

static void report(const struct check_counts *c, const struct tally *t)
{
    double took = t->took;
    printf("%llu runs, %llu failed; %.0f s simulated in %.2f s\n", (unsigned long long)t->runs, (unsigned long long)t->failed, t->simulated,
           took);
    printf("%llu elections, %llu faults: %.2f million a minute; %llu events\n", (unsigned long long)c->elections,
           (unsigned long long)c->faults, (double)(c->elections + c->faults) / took * 60 / 1e6, (unsigned long long)t->events);
    printf("slowest healing %.3f s, at most %.1f %% of what is allowed\n", (double)c->worst_heal_ns / 1e9, (double)c->worst_heal_part / 10);
    for (int i = LIMIT_NONE + 1; i < LIMITS; i++)
        printf("limit %s: %llu excuses, %llu of them overlaps\n", limit_name((enum limit)i), (unsigned long long)c->excused[i],
               (unsigned long long)c->overlaps[i]);
    printf("two workers at the same time for %.3f s in all, %.3f s at most\n", (double)c->double_ns / 1e9,
           (double)c->longest_double_ns / 1e9);
    printf("a store that checks tokens took %llu writes of work and refused %llu late ones\n", (unsigned long long)c->stored,
           (unsigned long long)c->refused);
    if (c->lengthened)
        printf("leases lengthened for a slow server: %llu, shortened again within the term: %llu\n", (unsigned long long)c->lengthened,
               (unsigned long long)c->shortened);
    for (int i = 0; i < CHECK_NAMES; i++)
        if (c->violations[i])
            printf("broken: %s, %llu times\n", check_name((enum check_name)i), (unsigned long long)c->violations[i]);
}

static void report_gaps(const struct check_counts *c)
{
    printf("%llu gaps in the work\n", (unsigned long long)c->gaps);
    for (int i = GAP_NONE + 1; i < GAP_EXCEPTIONS; i++)
        printf("exception %s: %llu gaps\n", gap_exception_name((enum gap_exception)i), (unsigned long long)c->long_gaps[i]);
}

static void report_cases(const struct check_counts *c)
{
    for (int i = 0; i < CHECK_CASES; i++)
        printf("case %s: %llu times\n", check_case_name((enum check_case)i), (unsigned long long)c->cases[i]);
}

/* Shrinks the first failing run, and writes it to a file. Returns -1 if the file cannot be written. */
static int write_shrunk(struct world *w, uint64_t seed, const struct choices *c)
{
    static struct replay r;
    struct shrunk shrunk;
    r = (struct replay){ .seed = seed, .menu = c->menu };
    if (!shrink(w, &r, &shrunk))
        return 0;
    FILE *file = fopen(c->shrink, "we");
    if (!file) {
        fprintf(stderr, "leasehold-sim: %s cannot be written: %m\n", c->shrink);
        return -1;
    }
    replay_write(file, &r, shrunk.message);
    int result = fclose(file);
    printf("%s: %u of %u faults are enough, found in %u runs: %s\n", c->shrink, shrunk.after, shrunk.before, shrunk.runs, shrunk.message);
    return result;
}

static int run_all(struct world *w, const struct choices *c)
{
    struct timespec start;
    struct tally t = {};
    uint64_t first = 0;
    clock_gettime(CLOCK_MONOTONIC, &start);
    while (c->runs ? t.runs < c->runs : seconds_since(&start) < c->seconds) {
        uint64_t seed = c->seed + t.runs++;
        bool broken = world_run(w, seed, &c->menu) < 0;
        t.simulated += (double)w->now / 1e9;
        if (c->hash)
            printf("seed %llu history %016llx\n", (unsigned long long)seed, (unsigned long long)w->hash);
        if (!broken)
            continue;
        first = t.failed ? first : seed;
        if (t.failed++ == 0 || c->keep_going)
            printf("seed %llu fails: %s\n", (unsigned long long)seed, w->message);
        if (!c->keep_going)
            break;
    }
    t.took = seconds_since(&start);
    t.events = w->events;
    report(&w->counts, &t);
    if (c->menu.rollouts)
        report_gaps(&w->counts);
    if (c->menu.without_key_file)
        report_cases(&w->counts);
    if (t.failed && c->shrink && write_shrunk(w, first, c) < 0)
        return 2;
    if (!t.failed && t.events < c->events_min) {
        fprintf(stderr, "leasehold-sim: %llu events are fewer than --events-min %llu: give more --runs\n", (unsigned long long)t.events,
                (unsigned long long)c->events_min);
        return 3;
    }
    return t.failed ? 1 : 0;
}

static int replay(struct world *w, const char *path)
{
    static struct replay r;
    if (replay_read(path, &r) < 0)
        return 2;
    bool broken = world_run(w, r.seed, replay_menu(&r)) < 0;
    printf("%s: %s%s\n", path, broken ? "fails: " : "passes", broken ? w->message : "");
    return broken ? 1 : 0;
}

int main(int count, char **arguments)
{
    struct choices c = { .seed = 1, .menu = { .time_ns = 120 * SIM_S, .depth = DEPTH_STORE } };
    int result;
    crash_install();
    menu_parse(&c.menu, "all");
    if (parse(count, arguments, &c) < 0)
        return 2;
    if (c.runs == 0 && c.seconds <= 0)
        c.runs = c.trace ? 1 : 1000;
    for (int i = MENU_OF_BYTES; i < MENU_USUAL && c.menu.depth != DEPTH_BYTES; i++)
        c.menu.has[i] = false;
    struct world *w = calloc(1, sizeof *w);
    if (!w)
        return 2;
    w->on_fact = c.trace ? trace_fact : NULL;
    if (c.scenario)
        result = scenario_play(w, &c.menu, c.scenario, stdout);
    else if (c.replay)
        result = replay(w, c.replay);
    else
        result = run_all(w, &c);
    free(w);
    return result < 0 ? 2 : result;
}
