/* The part "listeners" of cluster.h, and the cases of its other functions that need a listener. */
#include <stdatomic.h>
#include <unistd.h>

#include "fixtures.h"

enum { LISTENERS_MAX = 1000 };

static atomic_bool works;       /* the listener knows of a term */
static atomic_bool delays_stop; /* the listener does not return from the end of the term */
static atomic_bool knows_members;
static atomic_int result_of_wait;

static void on_leadership(void *user, leasehold_view *v, const char *identity, bool local)
{
    (void)user;
    CHECK(v && identity);
    works = local;
    while (!local && delays_stop)
        usleep(1000);
}

static void on_members(void *user, leasehold_view *v, leasehold_members *set)
{
    (void)user;
    CHECK(v);
    knows_members = leasehold_members_find(set, POD_NAME, NULL);
}

/* `user` is the cluster. */
static void stop_and_wait(void *user, leasehold_view *v, const char *identity, bool local)
{
    (void)v;
    (void)identity;
    if (!local)
        return;
    CHECK_EQUAL(leasehold_cluster_stop(user), 0);
    result_of_wait = leasehold_cluster_wait(user, UINT64_MAX);
}

static const struct leasehold_listener for_leadership = { .size = sizeof for_leadership, .on_leadership = on_leadership };
static const struct leasehold_listener for_members = { .size = sizeof for_members, .on_members = on_members };
static const struct leasehold_listener waiting = { .size = sizeof waiting, .on_leadership = stop_and_wait };
static const struct leasehold_listener without_functions = { .size = sizeof without_functions };
static const struct leasehold_listener without_size = { .on_leadership = on_leadership };

/* ---- adding and removing ---- */

FAILS(leasehold_view_add_listener(NULL, &for_leadership, NULL, &out.id), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_view_add_listener(view(), NULL, NULL, &out.id), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_view_add_listener(view(), &without_functions, NULL, &out.id), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_view_add_listener(view(), &without_size, NULL, &out.id), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_view_add_listener, "either function and the id may be NULL")
{
    CHECK_EQUAL(leasehold_view_add_listener(view(), &for_leadership, NULL, NULL), 0);
    CHECK_EQUAL(leasehold_view_add_listener(view(), &for_members, NULL, NULL), 0);
    started_cluster();
    AWAIT(service_of_cluster(), works && knows_members);

    CHECK_EQUAL(leasehold_cluster_stop(cluster()), 0);
    CHECK_EQUAL(leasehold_cluster_wait(cluster(), UINT64_MAX), 0);
    CHECK(!works);
}

ROW(leasehold_view_add_listener, "limits the number of listeners")
{
    for (int i = 0; i < LISTENERS_MAX; i++)
        CHECK_EQUAL(leasehold_view_add_listener(view(), &for_leadership, NULL, NULL), 0);
    CHECK_EQUAL(leasehold_view_add_listener(view(), &for_leadership, NULL, NULL), LEASEHOLD_ERR_LIMIT);
}

FAILS(leasehold_view_remove_listener(NULL, 1), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_view_remove_listener(view(), 1), LEASEHOLD_ERR_STATE);

ROW(leasehold_view_remove_listener, "the id is never used again")
{
    CHECK_EQUAL(leasehold_view_add_listener(view(), &for_leadership, NULL, &out.id), 0);
    CHECK_EQUAL(leasehold_view_remove_listener(view(), out.id), 0);
    CHECK_EQUAL(leasehold_view_add_listener(view(), &for_leadership, NULL, NULL), 0);
    CHECK_EQUAL(leasehold_view_remove_listener(view(), out.id), LEASEHOLD_ERR_STATE);
}

/* ---- while a listener runs ---- */

/* The work does not end until the row clears `delays_stop`. */
static void begin_slow_stop(void)
{
    CHECK_EQUAL(leasehold_view_add_listener(leading_view(), &for_leadership, NULL, NULL), 0);
    AWAIT(service_of_cluster(), works);

    delays_stop = true;
    CHECK_EQUAL(leasehold_cluster_stop(cluster()), 0);
    AWAIT(service_of_cluster(), !works);
}

ROW(leasehold_cluster_wait, "times out while the work stops")
{
    begin_slow_stop();
    CHECK_EQUAL(leasehold_cluster_wait(cluster(), 0), LEASEHOLD_ERR_TIMEOUT);
    CHECK_EQUAL(leasehold_cluster_wait(cluster(), 1), LEASEHOLD_ERR_TIMEOUT);
    delays_stop = false;
    CHECK_EQUAL(leasehold_cluster_wait(cluster(), UINT64_MAX), 0);
}

ROW(leasehold_view_stop_by_ns, "has a time while the work stops")
{
    begin_slow_stop();
    CHECK(leasehold_view_stop_by_ns(view()) > 0);
    delays_stop = false;
}

ROW(leasehold_cluster_wait, "a listener cannot wait for itself")
{
    CHECK_EQUAL(leasehold_view_add_listener(leading_view(), &waiting, cluster(), NULL), 0);
    AWAIT(service_of_cluster(), result_of_wait != 0);
    CHECK_EQUAL(result_of_wait, LEASEHOLD_ERR_STATE);
}

/* ---- in a forked child ---- */

FAILS(leasehold_view_add_listener(inherited(view()), &for_leadership, NULL, &out.id), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_view_remove_listener(inherited(view()), 1), LEASEHOLD_ERR_FORKED);
