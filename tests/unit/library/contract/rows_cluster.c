/* The parts "cluster" and "view" of cluster.h. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "fixtures.h"

enum { VIEWS_MAX = 1000 };

/* ---- cluster ---- */

RETURNS(leasehold_cluster_new(&out.cluster, NULL), 0);
FAILS(leasehold_cluster_new(NULL, NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_cluster_new(&out.cluster, contradicting_options()), LEASEHOLD_ERR_SETTINGS);

ROW(leasehold_cluster_new, "with NULL options, the cluster leads and stops")
{
    CHECK_EQUAL(leasehold_cluster_new(&out.cluster, NULL), 0);
    CHECK_EQUAL(leasehold_cluster_view(out.cluster, group_name(), &out.view), 0);
    CHECK_EQUAL(leasehold_cluster_start(out.cluster), 0);
    AWAIT(leasehold_cluster_service(out.cluster), leasehold_view_is_leading(out.view));

    CHECK_EQUAL(leasehold_cluster_stop(out.cluster), 0);
    CHECK_EQUAL(leasehold_cluster_wait(out.cluster, UINT64_MAX), 0);
}

ROW(leasehold_cluster_new, "explains an error in the options")
{
    CHECK_EQUAL(leasehold_cluster_new(NULL, options()), LEASEHOLD_ERR_ARGUMENT);
    CHECK(has_text(leasehold_options_error(options())));
}

RETURNS(leasehold_cluster_ref(NULL), NULL);
RETURNS(leasehold_cluster_unref(NULL), NULL);

ROW(leasehold_cluster_ref, "adds a reference")
{
    CHECK_EQUAL(leasehold_cluster_ref(cluster()), cluster());
    CHECK_EQUAL(leasehold_cluster_unref(cluster()), NULL);
    leading_view();
}

ROW(leasehold_cluster_unref, "a view keeps its cluster")
{
    leasehold_cluster *c = NULL;
    CHECK_EQUAL(leasehold_cluster_new(&c, options()), 0);
    CHECK_EQUAL(leasehold_cluster_view(c, group_name(), &out.view), 0);
    CHECK_EQUAL(leasehold_cluster_unref(c), NULL);
    CHECK_EQUAL(leasehold_view_stop(out.view), 0);
}

RETURNS(leasehold_cluster_start(cluster()), 0);
RETURNS(leasehold_cluster_start(started_cluster()), 0);
FAILS(leasehold_cluster_start(NULL), LEASEHOLD_ERR_ARGUMENT);

RETURNS(leasehold_cluster_stop(cluster()), 0);
FAILS(leasehold_cluster_stop(NULL), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_cluster_stop, "ends the term at once, keeps errno, and may be called again")
{
    leading_view();
    errno = EDOM;
    CHECK_EQUAL(leasehold_cluster_stop(cluster()), 0);
    CHECK_EQUAL(errno, EDOM);
    CHECK(!leasehold_view_is_leading(view()));
    CHECK_EQUAL(leasehold_cluster_stop(cluster()), 0);
}

FAILS(leasehold_cluster_wait(NULL, 0), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_cluster_wait(started_cluster(), 0), LEASEHOLD_ERR_STATE);

ROW(leasehold_cluster_wait, "needs no time once the cluster has stopped")
{
    CHECK_EQUAL(leasehold_cluster_stop(started_cluster()), 0);
    CHECK_EQUAL(leasehold_cluster_wait(cluster(), UINT64_MAX), 0);
    CHECK_EQUAL(leasehold_cluster_wait(cluster(), 0), 0);
}

FAILS(leasehold_cluster_view(NULL, group_name(), &out.view), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_cluster_view(cluster(), NULL, &out.view), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_cluster_view(cluster(), "?", &out.view), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_cluster_view(cluster(), group_name(), NULL), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_cluster_view, "all callers share the view of a name")
{
    CHECK_EQUAL(leasehold_cluster_view(cluster(), group_name(), &out.view), 0);
    CHECK_EQUAL(out.view, view());
}

ROW(leasehold_cluster_view, "rejects a second group in one Lease")
{
    options_with("lock-name", group_name());
    view();
    CHECK_EQUAL(leasehold_cluster_view(cluster(), "other", &out.view), LEASEHOLD_ERR_STATE);
}

ROW(leasehold_cluster_view, "limits the number of views")
{
    static leasehold_view *views[VIEWS_MAX];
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

FAILS(leasehold_cluster_error(NULL, out.text, sizeof out.text), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_cluster_error(cluster(), NULL, 9), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_cluster_error(cluster(), out.text, 0), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_cluster_error, "describes the last call, cut to the size")
{
    CHECK_EQUAL(leasehold_cluster_view(cluster(), "?", &out.view), LEASEHOLD_ERR_ARGUMENT);
    CHECK_EQUAL(leasehold_cluster_error(cluster(), out.text, 4), 0);
    CHECK_EQUAL(strlen(out.text), 3);

    view();
    CHECK_EQUAL(leasehold_cluster_error(cluster(), out.text, sizeof out.text), 0);
    CHECK_TEXT(out.text, "");
}

SATISFIES(leasehold_cluster_service(cluster()), is_not_null);
RETURNS(leasehold_cluster_service(NULL), NULL);

/* ---- view ---- */

RETURNS(leasehold_view_ref(NULL), NULL);
RETURNS(leasehold_view_unref(NULL), NULL);

ROW(leasehold_view_ref, "adds a reference")
{
    CHECK_EQUAL(leasehold_view_ref(leading_view()), view());
    CHECK_EQUAL(leasehold_view_unref(view()), NULL);
    CHECK(leasehold_view_is_leading(view()));
}

RETURNS(leasehold_view_start(view()), 0);
FAILS(leasehold_view_start(NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_view_stop(NULL), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_view_stop, "ends the term at once, and the next start continues the count")
{
    CHECK_EQUAL(leasehold_view_stop(leading_view()), 0);
    CHECK(!leasehold_view_is_leading(view()));

    CHECK_EQUAL(leasehold_view_start(view()), 0);
    AWAIT(service_of_cluster(), leasehold_view_term(view(), &out.term) == 1);
    CHECK_EQUAL(out.term.number, 2);
}

RETURNS_TEXT(leasehold_view_name(view()), group_name());
RETURNS_TEXT(leasehold_view_local_member(view()), POD_NAME);
RETURNS(leasehold_view_name(NULL), NULL);
RETURNS(leasehold_view_local_member(NULL), NULL);

static leasehold_view *view_with_known_leader(void)
{
    char identity[IDENTITY_SIZE];
    started_cluster();
    AWAIT(service_of_cluster(), leasehold_view_leader(view(), identity, sizeof identity) > 0);
    return view();
}

FAILS(leasehold_view_leader(NULL, out.text, IDENTITY_SIZE), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_view_leader(view(), NULL, IDENTITY_SIZE), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_view_leader(view_with_known_leader(), out.text, 0), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_view_leader(view_with_known_leader(), out.text, strlen(POD_NAME)), LEASEHOLD_ERR_LIMIT);

ROW(leasehold_view_leader, "copies the identity, or an empty text")
{
    CHECK_EQUAL(leasehold_view_leader(view(), out.text, IDENTITY_SIZE), 0);
    CHECK_TEXT(out.text, "");
    CHECK_EQUAL(leasehold_view_leader(view_with_known_leader(), out.text, sizeof POD_NAME), strlen(POD_NAME));
    CHECK_TEXT(out.text, POD_NAME);
}

RETURNS(leasehold_view_is_leading(leading_view()), true);
RETURNS(leasehold_view_is_leading(view()), false);
RETURNS(leasehold_view_is_leading(NULL), false);

FAILS(leasehold_view_term(NULL, &out.term), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_view_term(view(), NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_view_term(leading_view(), &(struct leasehold_term){ .size = 0 }), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_view_term, "a standby leaves the result unchanged")
{
    CHECK_EQUAL(leasehold_view_term(view(), &out.term), 0);
    CHECK(out_is_unchanged());
}

ROW(leasehold_view_term, "leaves out the fields beyond the size")
{
    out.term.size = offsetof(struct leasehold_term, token);
    CHECK_EQUAL(leasehold_view_term(leading_view(), &out.term), 1);
    CHECK_EQUAL(out.term.number, 1);
    CHECK_EQUAL(out.term.token[0], UNWRITTEN);
}

RETURNS(leasehold_view_stop_by_ns(leading_view()), 0);
RETURNS(leasehold_view_stop_by_ns(NULL), 0);

RETURNS(leasehold_view_members(view(), &out.members), 0);
FAILS(leasehold_view_members(NULL, &out.members), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_view_members(view(), NULL), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_view_members, "the first call begins to follow the members")
{
    started_cluster();
    AWAIT(service_of_cluster(), leasehold_view_members(view(), &out.members) == 1);
    CHECK_TEXT(leasehold_members_name(out.members, 0), POD_NAME);
}

RETURNS(leasehold_view_group(view()), NULL);
RETURNS(leasehold_view_group(NULL), NULL);

ROW(leasehold_view_group, "returns a reference to the group")
{
    out.group = leasehold_view_group(leading_view());
    CHECK(leasehold_group_is_leading(out.group));
}
