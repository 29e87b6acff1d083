/* leasehold_cluster_use_view_threads(), and the cases of other functions that need it. */
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "fixtures.h"

enum { VIEWS_MAX = 1000 };

static leasehold_cluster *threaded_cluster(void)
{
    CHECK_EQUAL(leasehold_cluster_use_view_threads(cluster()), 0);
    return cluster();
}

RETURNS(leasehold_cluster_use_view_threads(cluster()), 0);
RETURNS(leasehold_cluster_use_view_threads(started_cluster()), 0);
FAILS(leasehold_cluster_use_view_threads(NULL), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_cluster_use_view_threads, "is too late after the first view, also if that is gone")
{
    leasehold_view *v = NULL;
    CHECK_EQUAL(leasehold_cluster_view(default_cluster(), group_name(), &v), 0);
    CHECK_EQUAL(leasehold_cluster_use_view_threads(cluster()), LEASEHOLD_ERR_STATE);
    CHECK_EQUAL(leasehold_cluster_error(cluster(), out.text, sizeof out.text), 0);
    CHECK(has_text(out.text));

    leasehold_view_unref(v);
    CHECK_EQUAL(leasehold_cluster_wait(cluster(), UINT64_MAX), 0);
    CHECK_EQUAL(leasehold_cluster_use_view_threads(cluster()), LEASEHOLD_ERR_STATE);
}

ROW(leasehold_cluster_use_view_threads, "a second call does nothing")
{
    threaded_cluster();
    leading_view();
    CHECK_EQUAL(leasehold_cluster_use_view_threads(cluster()), 0);
    CHECK(leasehold_view_is_leading(view()));
}

ROW(leasehold_cluster_view, "has a lower limit with view threads")
{
    static leasehold_view *views[VIEWS_MAX];
    threaded_cluster();
    for (int i = 0; i < VIEWS_MAX; i++) {
        char name[32];
        snprintf(name, sizeof name, "group-%d", i);
        CHECK_EQUAL(leasehold_cluster_view(cluster(), name, &views[i]), 0);
    }
    CHECK_EQUAL(leasehold_cluster_view(cluster(), group_name(), &out.view), LEASEHOLD_ERR_LIMIT);
    CHECK(out_is_unchanged());
    CHECK_EQUAL(leasehold_cluster_error(cluster(), out.text, sizeof out.text), 0);
    CHECK(strstr(out.text, "1000"));

    for (int i = 0; i < VIEWS_MAX; i++)
        views[i] = leasehold_view_unref(views[i]);
    CHECK_EQUAL(leasehold_cluster_wait(cluster(), UINT64_MAX), 0);
    view(); /* the views that are gone have made room */
}

ROW(leasehold_cluster_start, "a forked child cannot use a cluster with view threads")
{
    threaded_cluster();
    CHECK(!leasehold_view_is_leading(inherited(leading_view())));
    CHECK_EQUAL(leasehold_cluster_start(cluster()), LEASEHOLD_ERR_FORKED);
}

/* ---- two listeners that run at the same time ---- */

static struct peer {
    leasehold_view *view;
    uint64_t id;
    struct peer *other;
    int result;
} peers[2];

static atomic_bool ids_are_known;
static atomic_int arrived, returned;

static void remove_other(void *user, leasehold_view *v, const char *identity, bool local)
{
    struct peer *p = user;
    (void)v;
    (void)identity;
    (void)local;
    arrived++;
    while (arrived < 2 || !ids_are_known)
        usleep(1000);
    p->result = leasehold_view_remove_listener(p->other->view, p->other->id);
    returned++;
}

ROW(leasehold_view_remove_listener, "with view threads, one of two listeners that remove each other gets an error")
{
    const struct leasehold_listener l = { .size = sizeof l, .on_leadership = remove_other };
    CHECK_EQUAL(leasehold_cluster_view(threaded_cluster(), "other", &out.view), 0);
    peers[0] = (struct peer){ .view = view(), .other = &peers[1] };
    peers[1] = (struct peer){ .view = out.view, .other = &peers[0] };
    for (int i = 0; i < 2; i++)
        CHECK_EQUAL(leasehold_view_add_listener(peers[i].view, &l, &peers[i], &peers[i].id), 0);
    ids_are_known = true;

    AWAIT(service_of_cluster(), returned == 2);
    CHECK(peers[0].result == 0 || peers[1].result == 0);
    CHECK_EQUAL(peers[0].result + peers[1].result, LEASEHOLD_ERR_TIMEOUT);
}
