/* The functions of testing.h, and the cases of other functions that are cheap only with their help. */
#include <leasehold/testing.h>
#include <string.h>

#include "../fixtures.h"

/* ---- clocks ---- */

FAILS(leasehold_testing_share(NULL, service()), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_testing_share, "shares the clocks")
{
    CHECK_EQUAL(leasehold_testing_share(defaults(), service()), 0);
    CHECK_EQUAL(leasehold_service_open(&out.service, defaults()), 0);
    CHECK_EQUAL(leasehold_testing_advance(service(), SECOND_NS), 0);
    CHECK_EQUAL(leasehold_testing_now_ns(out.service), leasehold_testing_now_ns(service()));
}

ROW(leasehold_testing_share, "a NULL service ends the sharing")
{
    CHECK_EQUAL(leasehold_testing_share(defaults(), service()), 0);
    CHECK_EQUAL(leasehold_testing_share(defaults(), NULL), 0);
    CHECK_EQUAL(leasehold_service_open(&out.service, defaults()), 0);
    CHECK_EQUAL(leasehold_testing_advance(service(), SECOND_NS), 0);
    CHECK(leasehold_testing_now_ns(out.service) != leasehold_testing_now_ns(service()));
}

RETURNS(leasehold_testing_now_ns(service()), leasehold_service_now_ns(service()));
RETURNS(leasehold_testing_now_ns(NULL), 0);

RETURNS(leasehold_testing_advance(service(), 0), 0);
FAILS(leasehold_testing_advance(NULL, 1), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_testing_advance, "moves the clock")
{
    uint64_t before_ns = leasehold_testing_now_ns(service());
    CHECK_EQUAL(leasehold_testing_advance(service(), SECOND_NS), 0);
    CHECK_EQUAL(leasehold_testing_now_ns(service()), before_ns + SECOND_NS);
}

RETURNS(leasehold_testing_freeze(service(), 0), 0);
FAILS(leasehold_testing_freeze(NULL, 1), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_testing_freeze, "the leader misses its renewals")
{
    leader();
    CHECK_EQUAL(leasehold_testing_freeze(service(), LEASE_NS), 0);
    CHECK_EQUAL(leasehold_event_reason(await_event(LEASEHOLD_EVENT_STOP_WORK)), LEASEHOLD_REASON_RENEW_DEADLINE);
}

/* ---- leaders ---- */

FAILS(leasehold_testing_make_leader(NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_testing_make_leader(observer()), LEASEHOLD_ERR_STATE);
FAILS(leasehold_testing_make_leader(closed_group()), LEASEHOLD_ERR_STATE);
FAILS(leasehold_testing_make_leader(resigned_leader()), LEASEHOLD_ERR_STATE);

static leasehold_group *standby(void)
{
    CHECK_EQUAL(leasehold_testing_let_lead(candidate(), "other"), 0);
    return candidate();
}

static const char *leader_of(const leasehold_group *g)
{
    CHECK(leasehold_group_leader(g, out.text, sizeof out.text) >= 0);
    return out.text;
}

ROW(leasehold_testing_make_leader, "takes the lock from another holder")
{
    CHECK_EQUAL(leasehold_testing_make_leader(standby()), 0);
    CHECK(leasehold_group_is_leading(candidate()));
}

FAILS(leasehold_testing_let_lead(NULL, "other"), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_testing_let_lead(candidate(), ""), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_testing_let_lead, "a NULL identity is somebody-else")
{
    CHECK_EQUAL(leasehold_testing_let_lead(candidate(), NULL), 0);
    CHECK_TEXT(leader_of(candidate()), "somebody-else");
}

FAILS(leasehold_testing_lose(NULL), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_testing_lose, "the work must be killed")
{
    CHECK_EQUAL(leasehold_testing_lose(leader()), 0);
    const leasehold_event *event = await_event(LEASEHOLD_EVENT_STOP_WORK);
    CHECK(leasehold_event_must_kill(event));
    CHECK_EQUAL(leasehold_event_reason(event), LEASEHOLD_REASON_LOST);
}

FAILS(leasehold_testing_let_go(NULL, true), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_testing_let_go, "a release frees the lock")
{
    CHECK_EQUAL(leasehold_testing_let_go(standby(), true), 0);
    CHECK_EQUAL(leasehold_testing_advance(service(), 5 * SECOND_NS), 0);
    CHECK_TEXT(leader_of(candidate()), POD_NAME);
}

ROW(leasehold_testing_let_go, "after a crash, the lease must expire")
{
    CHECK_EQUAL(leasehold_testing_let_go(standby(), false), 0);
    CHECK_EQUAL(leasehold_testing_advance(service(), LEASE_NS / 2), 0);
    CHECK_TEXT(leader_of(candidate()), "other");
    CHECK_EQUAL(leasehold_testing_advance(service(), LEASE_NS), 0);
    CHECK_TEXT(leader_of(candidate()), POD_NAME);
}

/* ---- faults of the server ---- */

FAILS(leasehold_testing_hang(NULL, true), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_testing_cut(NULL, true), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_testing_refuse(NULL, 0), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_testing_refuse(service(), 299), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_testing_refuse(service(), 600), LEASEHOLD_ERR_ARGUMENT);
RETURNS(leasehold_testing_refuse(service(), 300), 0);

ROW(leasehold_testing_hang, "lasts until it is called with false")
{
    CHECK_EQUAL(leasehold_testing_hang(service(), true), 0);
    CHECK_EQUAL(leasehold_testing_make_leader(candidate()), LEASEHOLD_ERR_TIMEOUT);
    CHECK_EQUAL(leasehold_testing_hang(service(), false), 0);
    CHECK_EQUAL(leasehold_testing_make_leader(candidate()), 0);
}

ROW(leasehold_testing_cut, "lasts until it is called with false")
{
    CHECK_EQUAL(leasehold_testing_cut(service(), true), 0);
    CHECK_EQUAL(leasehold_testing_make_leader(candidate()), LEASEHOLD_ERR_TIMEOUT);
    CHECK_EQUAL(leasehold_testing_cut(service(), false), 0);
    CHECK_EQUAL(leasehold_testing_make_leader(candidate()), 0);
}

ROW(leasehold_testing_refuse, "lasts until it is called with 0")
{
    CHECK_EQUAL(leasehold_testing_refuse(service(), 599), 0);
    CHECK_EQUAL(leasehold_testing_make_leader(candidate()), LEASEHOLD_ERR_TIMEOUT);
    CHECK_EQUAL(leasehold_testing_refuse(service(), 0), 0);
    CHECK_EQUAL(leasehold_testing_make_leader(candidate()), 0);
}

ROW(leasehold_roster_open, "a missing permission gives a warning")
{
    CHECK_EQUAL(leasehold_testing_refuse(service(), 403), 0);
    CHECK_EQUAL(leasehold_roster_open(&out.roster, service(), NULL), 0);
    const leasehold_event *event = await_event(LEASEHOLD_EVENT_WARNING);
    CHECK_TEXT(leasehold_event_name(event), "warning");
    CHECK(has_text(leasehold_event_text(event)));
}

/* Checks an event against out.term. */
static void check_event_of_term(const leasehold_event *event, const char *name)
{
    CHECK_TEXT(leasehold_event_name(event), name);
    CHECK_EQUAL(leasehold_event_term(event), out.term.number);
    CHECK_TEXT(leasehold_event_token(event), out.term.token);
    CHECK_TEXT(leasehold_event_lock_uid(event), out.term.lock_uid);
    CHECK_TEXT(leasehold_event_holder(event), POD_NAME);
}

ROW(leasehold_group_work_paused, "the term continues after an outage")
{
    CHECK_EQUAL(leasehold_group_term(leader(), &out.term), 1);
    CHECK_EQUAL(leasehold_testing_cut(service(), true), 0);
    CHECK_EQUAL(leasehold_testing_advance(service(), out.term.leading_until_ns - leasehold_testing_now_ns(service())), 0);
    await_event(LEASEHOLD_EVENT_STOP_WORK);

    CHECK_EQUAL(leasehold_group_work_paused(leader(), 1), 0);
    check_event_of_term(await_event(LEASEHOLD_EVENT_PAUSED), "paused");

    CHECK_EQUAL(leasehold_testing_cut(service(), false), 0);
    check_event_of_term(await_event(LEASEHOLD_EVENT_RESUMED), "resumed");
    CHECK(leasehold_group_is_leading(leader()));
}

/* ---- objects of the server ---- */

RETURNS(leasehold_testing_put_pod(service(), "other", NULL, true), 0);
FAILS(leasehold_testing_put_pod(NULL, "other", NULL, true), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_testing_put_pod(service(), NULL, NULL, true), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_testing_put_pod(service(), "?", NULL, true), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_testing_put_pod(service(), "other", "?", true), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_testing_put_pod, "with NULL labels, the Pod keeps its labels")
{
    options_with("selector", POD_LABEL);
    CHECK_EQUAL(leasehold_testing_put_pod(service(), POD_NAME, NULL, true), 0);
    CHECK_EQUAL(leasehold_members_count(members()), 1);
}

FAILS(leasehold_testing_delete_pod(NULL, POD_NAME), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_testing_delete_pod(service(), NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_testing_delete_pod(service(), "other"), LEASEHOLD_ERR_STATE);

ROW(leasehold_testing_delete_pod, "a later Pod of that name is another member")
{
    roster();
    await_event(LEASEHOLD_EVENT_MEMBERS_CHANGED);
    CHECK_EQUAL(leasehold_testing_delete_pod(service(), POD_NAME), 0);
    server_provide_pod(service());

    const leasehold_event *event = await_event(LEASEHOLD_EVENT_MEMBERS_CHANGED);
    CHECK_EQUAL(leasehold_members_compare(leasehold_event_members_before(event), leasehold_event_members(event), NULL, NULL), 2);
}

FAILS(leasehold_testing_lock(NULL, out.text, sizeof out.text), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_testing_lock(leader(), NULL, 9), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_testing_lock(leader(), out.text, 0), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_testing_lock(orphaned_group(), out.text, sizeof out.text), LEASEHOLD_ERR_STATE);
FAILS(leasehold_testing_lock(inherited(leader()), out.text, sizeof out.text), LEASEHOLD_ERR_FORKED);

ROW(leasehold_testing_lock, "is empty without a lock")
{
    CHECK_EQUAL(leasehold_testing_lock(observer(), out.text, sizeof out.text), 0);
    CHECK_TEXT(out.text, "");
}

ROW(leasehold_testing_lock, "cuts the text to the size, also after the service has closed")
{
    leader();
    closed_service();
    CHECK(leasehold_testing_lock(leader(), out.text, 9) > 9);
    CHECK_EQUAL(strlen(out.text), 8);
}
