/* leasehold_cluster_use_view_threads(), and the cases of other functions that need it. */
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

#include "fixtures.h"

static leasehold_cluster *threaded_cluster(void)
{
    CHECK_EQUAL(leasehold_cluster_use_view_threads(cluster()), 0);
    return cluster();
}

RETURNS(leasehold_cluster_use_view_threads(cluster()), 0);
RETURNS(leasehold_cluster_use_view_threads(started_cluster()), 0);
FAILS(leasehold_cluster_use_view_threads(NULL), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_cluster_use_view_threads, "a second call does nothing")
{
    threaded_cluster();
    leading_view();
    CHECK_EQUAL(leasehold_cluster_use_view_threads(cluster()), 0);
    CHECK(leasehold_view_is_leading(view()));
}

/* ---- a listener on a second view ---- */

static void ignore(void *user, leasehold_view *v, const char *identity, bool local)
{
    (void)user;
    (void)v;
    (void)identity;
    (void)local;
}

static const struct leasehold_listener ignoring = { .size = sizeof ignoring, .on_leadership = ignore };

/* Returns a reference to another view than view(), with a listener. */
static leasehold_view *listened_view(void)
{
    leasehold_view *v = NULL;
    CHECK_EQUAL(leasehold_cluster_view(cluster(), "other", &v), 0);
    CHECK_EQUAL(leasehold_view_add_listener(v, &ignoring, NULL, NULL), 0);
    return v;
}

ROW(leasehold_view_add_listener, "refuses a second view until the listeners are declared thread-safe")
{
    leasehold_view *first = listened_view();
    CHECK_EQUAL(leasehold_view_add_listener(view(), &ignoring, NULL, &out.id), LEASEHOLD_ERR_STATE);
    CHECK(out_is_unchanged());
    CHECK_EQUAL(leasehold_cluster_error(cluster(), out.text, sizeof out.text), 0);
    CHECK(strstr(out.text, "leasehold_cluster_use_view_threads()"));

    threaded_cluster();
    CHECK_EQUAL(leasehold_view_add_listener(view(), &ignoring, NULL, NULL), 0);
    leading_view();
    leasehold_view_unref(first);
}

ROW(leasehold_view_add_listener, "a view that is gone still counts, and its name may come back")
{
    leasehold_view_unref(listened_view());
    CHECK_EQUAL(leasehold_cluster_wait(cluster(), UINT64_MAX), 0);
    CHECK_EQUAL(leasehold_view_add_listener(view(), &ignoring, NULL, NULL), LEASEHOLD_ERR_STATE);
    leasehold_view_unref(listened_view());
}

ROW(leasehold_cluster_view, "a view without listeners needs no declaration")
{
    leasehold_view *first = listened_view();
    leading_view();
    leasehold_view_unref(first);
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

ROW(leasehold_view_remove_listener, "one of two listeners that remove each other gets an error")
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
