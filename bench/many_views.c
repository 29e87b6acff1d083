/* One cluster leads many views, and then stops them all. Prints the milliseconds until the last listener was called for that stop.
 *
 *     bench_many_views planned|outage VIEWS STOP_MS
 *
 * Each listener needs STOP_MS to stop its work. The first line is "leading". `planned` then stops the cluster, and counts from that call.
 * `outage` waits until the server has been cut off, and counts for each view from the end of its term. Settings come from LEASEHOLD_…
 * variables and KUBECONFIG. */
#include <leasehold/cluster.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { VIEWS_MAX = 1000, POLL_US = 20000 };

static struct shard {
    leasehold_view *view;
    bool works;
    uint64_t term_ends_ns;
    _Atomic uint64_t called_ns; /* for the first stop; 0: not yet */
} shards[VIEWS_MAX];

static size_t count;
static unsigned stop_ms;
static atomic_size_t started, stopping;

[[noreturn]] static void fail(const char *sentence)
{
    fprintf(stderr, "many_views: %s\n", sentence);
    exit(1);
}

static void check(leasehold_cluster *c, int result)
{
    char sentence[512] = "";
    if (result < 0 && leasehold_cluster_error(c, sentence, sizeof sentence) == 0)
        fail(sentence);
}

static uint64_t boot_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

static void on_leadership(void *user, leasehold_view *, const char *, bool local)
{
    struct shard *s = user;
    if (local == s->works || s->called_ns != 0)
        return;
    s->works = local;
    if (local) {
        started++;
        return;
    }
    s->called_ns = boot_ns();
    stopping++;
    usleep(stop_ms * 1000);
}

static leasehold_cluster *open_cluster(void)
{
    const struct leasehold_listener l = { .size = sizeof l, .on_leadership = on_leadership };
    leasehold_options *o = leasehold_options_new();
    leasehold_cluster *c = NULL;
    if (leasehold_options_load_environment(o) < 0 || leasehold_cluster_new(&c, o) < 0)
        fail(leasehold_options_error(o));
    leasehold_options_unref(o);
    check(c, leasehold_cluster_use_view_threads(c));

    for (size_t i = 0; i < count; i++) {
        char name[32];
        snprintf(name, sizeof name, "view-%zu", i);
        check(c, leasehold_cluster_view(c, name, &shards[i].view));
        check(c, leasehold_view_add_listener(shards[i].view, &l, &shards[i], NULL));
    }
    return c;
}

static void stop_as_planned(leasehold_cluster *c)
{
    uint64_t now_ns = boot_ns();
    check(c, leasehold_cluster_stop(c));
    for (size_t i = 0; i < count; i++)
        shards[i].term_ends_ns = now_ns;
    while (stopping < count)
        usleep(POLL_US);
}

/* Each renewal moves the end of a term, so the last value that a view shows is the true one. */
static void await_outage(void)
{
    while (stopping < count) {
        for (size_t i = 0; i < count; i++) {
            struct leasehold_term term = { .size = sizeof term };
            if (leasehold_view_term(shards[i].view, &term) > 0)
                shards[i].term_ends_ns = term.leading_until_ns;
        }
        usleep(POLL_US);
    }
}

static double longest_delay_ms(void)
{
    uint64_t longest_ns = 0;
    for (size_t i = 0; i < count; i++) {
        const struct shard *s = &shards[i];
        if (s->term_ends_ns == 0 || s->called_ns < s->term_ends_ns)
            fail("a term has ended too early: the machine is too busy");
        if (s->called_ns - s->term_ends_ns > longest_ns)
            longest_ns = s->called_ns - s->term_ends_ns;
    }
    return (double)longest_ns / 1e6;
}

int main(int argc, char **argv)
{
    if (argc != 4)
        fail("usage: bench_many_views planned|outage VIEWS STOP_MS");
    count = strtoul(argv[2], NULL, 10);
    stop_ms = (unsigned)strtoul(argv[3], NULL, 10);
    if (count == 0 || count > VIEWS_MAX)
        fail("VIEWS must be a number from 1 to 1000");

    leasehold_cluster *c = open_cluster();
    check(c, leasehold_cluster_start(c));
    while (started < count)
        usleep(POLL_US);
    printf("leading\n");
    fflush(stdout);

    if (strcmp(argv[1], "outage") == 0)
        await_outage();
    else
        stop_as_planned(c);
    printf("%.1f\n", longest_delay_ms());

    for (size_t i = 0; i < count; i++)
        leasehold_view_unref(shards[i].view);
    leasehold_cluster_unref(c);
    return 0;
}
