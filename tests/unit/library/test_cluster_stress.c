/* Random calls from listeners and from other threads, in two clusters that compete for the same groups. Each round ends by dropping the
 * last references while listeners run. It checks that the calls of a view are serial, that a removed listener is never called, that no
 * group works in both clusters, and that all threads end. The sanitizers check the rest.
 *
 * SEED=N chooses other calls, and ROUNDS=N plays more rounds. The seed fixes the random numbers, but not which thread draws which. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "told.h"
#include "world.h"

enum { GROUPS = 6, SLOTS = 16, CALLERS = 4, TERMS_A_ROUND = 30, ROUNDS = 4, ROUNDS_MAX = 1000 };

enum work { IDLE, WORKING, REMOVED };

/* A listener with a reference to its view. */
struct user {
    struct side *side;
    leasehold_view *view;
    uint64_t id;
    unsigned group;
    bool local; /* not atomic, so that ThreadSanitizer reports a call after the removal */
    _Atomic(enum work) work;
    struct user *next_kept;
};

/* One cluster of one round. No thread joins a cluster that a listener has freed, so a side is never used again. */
static struct side {
    leasehold_cluster *cluster;
    struct side *rival;
    unsigned round;
    _Atomic(leasehold_cluster *) gift;   /* the program's reference, for a listener to drop */
    _Atomic(struct user *) slots[SLOTS]; /* any thread may take one out; &closed: the round is over */
    _Atomic(struct user *) kept;         /* those that may still be called, and so are never freed */
    atomic_int working[GROUPS];          /* users that work, or briefly fewer */
    int inside[GROUPS];                  /* not atomic, so that ThreadSanitizer reports two calls of one view at a time */
} all_sides[ROUNDS_MAX][2];

static struct user closed;
static atomic_bool is_ending;
static atomic_uint faults, calls, terms, rings, gifts;
static _Atomic uint64_t random_state;

/* The counters and the random numbers are relaxed. Otherwise they would order the threads, and hide their races. */
static void count(atomic_uint *counter, bool counts)
{
    atomic_fetch_add_explicit(counter, counts, memory_order_relaxed);
}

static unsigned draw(unsigned limit)
{
    uint64_t x = atomic_fetch_add_explicit(&random_state, UINT64_C(0x9e3779b97f4a7c15), memory_order_relaxed);
    x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    return (unsigned)((x ^ x >> 27) >> 16) % limit;
}

/* cmocka's assertions work only in the main thread. */
#define EXPECT(condition) count(&faults, !(condition) && fprintf(stderr, "line %d: %s\n", __LINE__, #condition))

/* ---- the work of a user ---- */

static void start_work(struct user *u)
{
    EXPECT(u->side->rival->working[u->group] <= 0);
    if (atomic_compare_exchange_strong(&u->work, &(enum work){ IDLE }, WORKING))
        u->side->working[u->group]++;
}

static void stop_work(struct user *u)
{
    if (atomic_compare_exchange_strong(&u->work, &(enum work){ WORKING }, IDLE))
        u->side->working[u->group]--;
}

/* Lowers the count first: as soon as the user is marked, its listener may return, and the rival may lead. */
static void stop_work_for_ever(struct user *u)
{
    u->side->working[u->group]--;
    if (atomic_exchange(&u->work, REMOVED) != WORKING)
        u->side->working[u->group]++;
}

/* ---- users come and go ---- */

/* Leaves the listener in its view. This may drop the last reference to the cluster. */
static void abandon_user(struct user *u)
{
    if (!u || u == &closed)
        return;
    u->next_kept = atomic_exchange(&u->side->kept, u);
    leasehold_view_unref(u->view);
}

/* `self` is the listener that calls, or NULL. This may drop the last reference to the cluster. */
static void remove_user(struct user *u, const struct user *self)
{
    if (!u)
        return;
    stop_work_for_ever(u);
    int result = leasehold_view_remove_listener(u->view, u->id);
    bool is_ring = result == LEASEHOLD_ERR_TIMEOUT && self;
    EXPECT(result == 0 || is_ring);
    count(&rings, is_ring);
    if (result != 0 || u == self) {
        abandon_user(u);
        return;
    }
    leasehold_view *v = u->view;
    free(u);
    leasehold_view_unref(v);
}

/* Puts `u` into a random slot. Returns the user that the caller now owns, which is `u` if that has failed. */
static struct user *swap(struct side *s, struct user *u)
{
    _Atomic(struct user *) *slot = &s->slots[draw(SLOTS)];
    struct user *before = *slot;
    return before != &closed && atomic_compare_exchange_strong(slot, &before, u) ? before : u;
}

/* ---- random calls ---- */

static void act(struct side *s, const struct user *self);

static void on_leadership(void *user, leasehold_view *v, const char *leader, bool local)
{
    struct user *u = user;
    struct side *s = u->side;
    EXPECT(s->inside[u->group]++ == 0 && v == u->view);
    EXPECT(!local || (!u->local && leader[0]));
    count(&calls, true);
    count(&terms, local);
    if (local)
        start_work(u);
    usleep(draw(3000));

    leasehold_cluster *gift = atomic_exchange(&s->gift, NULL);
    count(&gifts, gift != NULL);
    if (gift)
        leasehold_cluster_unref(gift);
    else
        act(s, u);

    if (!local)
        stop_work(u);
    u->local = local;
    s->inside[u->group]--;
}

static void on_members(void *user, leasehold_view *v, leasehold_members *members)
{
    struct user *u = user;
    EXPECT(u->side->inside[u->group]++ == 0 && v == u->view && members);
    u->side->inside[u->group]--;
}

static leasehold_view *get_view(struct side *s, unsigned group)
{
    leasehold_view *v = NULL;
    char name[32];
    snprintf(name, sizeof name, "r%u-g%u", s->round, group); /* a round does not release its locks */
    EXPECT(leasehold_cluster_view(s->cluster, name, &v) == 0);
    return v;
}

static void add_user(struct side *s, const struct user *self)
{
    static const struct leasehold_listener l = { sizeof l, on_leadership, on_members };
    struct user *u = calloc(1, sizeof *u);
    if (!u)
        abort();
    u->side = s;
    u->group = draw(GROUPS);
    u->view = get_view(s, u->group);
    EXPECT(leasehold_view_add_listener(u->view, &l, u, &u->id) == 0);
    remove_user(swap(s, u), self);
}

static void start_or_stop(struct side *s, const struct user *self)
{
    leasehold_view *v = get_view(s, draw(GROUPS));
    unsigned percent = draw(100);
    if (percent < 10)
        EXPECT(leasehold_view_stop(v) == 0);
    else if (percent < 50)
        EXPECT(leasehold_view_start(v) == 0);
    else if (percent < 52)
        EXPECT(leasehold_cluster_stop(s->cluster) == 0);
    else if (percent < 85)
        EXPECT(leasehold_cluster_start(s->cluster) == 0);
    else
        EXPECT(leasehold_cluster_wait(s->cluster, 1000000) == LEASEHOLD_ERR_STATE || !self);
    leasehold_view_unref(v);
}

static void act(struct side *s, const struct user *self)
{
    unsigned percent = draw(100);
    if (percent < 3)
        abandon_user(swap(s, NULL));
    else if (percent < 25)
        remove_user(swap(s, NULL), self);
    else if (percent < 65)
        add_user(s, self);
    else
        start_or_stop(s, self);
}

static void *keep_acting(void *side)
{
    while (!is_ending) {
        act(side, NULL);
        usleep(draw(4000));
    }
    return NULL;
}

/* ---- rounds ---- */

static leasehold_cluster *open_cluster(struct world *w, const char *identity)
{
    leasehold_options *o = world_options(w, identity);
    leasehold_cluster *c = NULL;
    assert_int_equal(leasehold_cluster_new(&c, o), 0);
    assert_int_equal(leasehold_cluster_use_view_threads(c), 0);
    leasehold_options_unref(o);
    return c;
}

/* With `offers_gift`, a listener gets some time to drop the program's reference. */
static void abandon_side(struct side *s, bool offers_gift)
{
    for (int i = 0; i < SLOTS; i++)
        abandon_user(atomic_exchange(&s->slots[i], &closed));
    if (offers_gift) {
        s->gift = s->cluster;
        usleep(20000);
    }
    leasehold_cluster_unref(offers_gift ? atomic_exchange(&s->gift, NULL) : s->cluster);
}

static void play_round(struct world *w, unsigned round)
{
    struct side *sides = all_sides[round];
    pthread_t callers[CALLERS];
    int threads = world_thread_count();
    unsigned goal = terms + TERMS_A_ROUND;
    is_ending = false;
    sides[0] = (struct side){ .cluster = open_cluster(w, "a"), .rival = &sides[1], .round = round };
    sides[1] = (struct side){ .cluster = open_cluster(w, "b"), .rival = &sides[0], .round = round };
    for (int i = 0; i < CALLERS; i++)
        assert_int_equal(pthread_create(&callers[i], NULL, keep_acting, &sides[i % 2]), 0);
    UNTIL(terms >= goal);

    is_ending = true;
    for (int i = 0; i < CALLERS; i++)
        pthread_join(callers[i], NULL);
    abandon_side(&sides[0], true);
    abandon_side(&sides[1], false);
    UNTIL(world_thread_count() <= threads);
}

static unsigned long setting(const char *name, unsigned long usual)
{
    const char *text = getenv(name);
    return text ? strtoul(text, NULL, 10) : usual;
}

static void random_calls_keep_the_promises(void **)
{
    unsigned long seed = setting("SEED", 1), rounds = setting("ROUNDS", ROUNDS);
    assert_in_range(rounds, 1, ROUNDS_MAX);
    random_state = seed;
    struct world *w = world_open();
    for (unsigned round = 0; round < rounds; round++)
        play_round(w, round);
    print_message("seed %lu: %u calls, %u with a term, %u rings of removals, %u references dropped by listeners\n", seed, calls, terms,
                  rings, gifts);
    assert_int_equal(faults, 0);
    world_close(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_calls_keep_the_promises),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
