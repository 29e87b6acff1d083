/* What a forked child can do with the handles of its parent. */
#include "fixtures.h"

/* ---- leasehold.h ---- */

FAILS(leasehold_service_fd(inherited(service())), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_service_dispatch(inherited(service())), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_service_next_event(inherited(service()), &out.event), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_service_run(inherited(service()), NULL, NULL), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_service_idle(inherited(service()), 0), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_service_start_thread(inherited(service())), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_service_stop(inherited(service())), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_service_error(inherited(service()), out.text, sizeof out.text), LEASEHOLD_ERR_FORKED);
RETURNS(leasehold_service_unref(inherited(threaded_service())), NULL);

ROW(leasehold_service_metrics, "a forked child gets an empty text")
{
    CHECK_EQUAL(leasehold_service_metrics(inherited(service()), out.text, sizeof out.text), 0);
    CHECK_TEXT(out.text, "");
}

ROW(leasehold_service_open, "a forked child can open its own service")
{
    inherited(service());
    CHECK_EQUAL(leasehold_service_open(&out.service, options()), 0);
    CHECK_EQUAL(leasehold_service_dispatch(out.service), 0);
}

FAILS(leasehold_group_open(&out.group, inherited(service()), group_name(), LEASEHOLD_CANDIDATE, NULL), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_group_check(inherited(service()), group_name(), LEASEHOLD_CANDIDATE, NULL, NULL, 0), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_group_resign(inherited(candidate()), 0), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_group_close(inherited(candidate())), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_group_work_stopped(inherited(leader()), 1), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_group_work_paused(inherited(leader()), 1), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_group_work_unknown(inherited(leader()), 1), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_fence_guard(inherited(candidate())), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_group_term(inherited(leader()), &out.term), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_group_leader(inherited(candidate()), out.text, IDENTITY_SIZE), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_group_leader_address(inherited(candidate()), out.text, ADDRESS_SIZE), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_group_record(inherited(candidate()), &out.record), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_group_statistics(inherited(candidate()), &out.statistics), LEASEHOLD_ERR_FORKED);
RETURNS(leasehold_group_is_leading(inherited(leader())), false);
RETURNS(leasehold_group_unref(inherited(leader())), NULL);

FAILS(leasehold_roster_open(&out.roster, inherited(service()), NULL), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_roster_members(inherited(roster()), &out.members), LEASEHOLD_ERR_FORKED);
RETURNS(leasehold_roster_unref(inherited(roster())), NULL);
RETURNS_TEXT(leasehold_members_name(inherited(members()), 0), POD_NAME);
RETURNS(leasehold_members_unref(inherited(members())), NULL);

/* ---- cluster.h ---- */

FAILS(leasehold_cluster_use_view_threads(inherited(cluster())), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_cluster_start(inherited(cluster())), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_cluster_stop(inherited(cluster())), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_cluster_wait(inherited(cluster()), 0), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_cluster_view(inherited(cluster()), group_name(), &out.view), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_cluster_error(inherited(cluster()), out.text, sizeof out.text), LEASEHOLD_ERR_FORKED);
RETURNS(leasehold_cluster_unref(inherited(cluster())), NULL);

FAILS(leasehold_view_start(inherited(view())), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_view_stop(inherited(view())), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_view_leader(inherited(view()), out.text, IDENTITY_SIZE), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_view_members(inherited(view()), &out.members), LEASEHOLD_ERR_FORKED);
FAILS(leasehold_view_term(inherited(leading_view()), &out.term), LEASEHOLD_ERR_FORKED);
RETURNS(leasehold_view_term(inherited(view()), &out.term), 0);
RETURNS(leasehold_view_is_leading(inherited(leading_view())), false);
RETURNS(leasehold_view_group(inherited(leading_view())), NULL);
RETURNS(leasehold_view_unref(inherited(leading_view())), NULL);
