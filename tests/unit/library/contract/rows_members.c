/* The part "members" of leasehold.h. */
#include "fixtures.h"

/* ---- rosters ---- */

FAILS(leasehold_roster_open(NULL, service(), NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_roster_open(&out.roster, NULL, NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_roster_open(&out.roster, service(), defaults_with("kubeconfig", "other")), LEASEHOLD_ERR_OPTION);
FAILS(leasehold_roster_open(&out.roster, stopping_service(), NULL), LEASEHOLD_ERR_STATE);
FAILS(leasehold_roster_open(&out.roster, closed_service(), NULL), LEASEHOLD_ERR_STATE);

ROW(leasehold_roster_open, "NULL overrides give the shared roster with the settings of the service")
{
    options_with("selector", POD_LABEL);
    CHECK_EQUAL(leasehold_roster_open(&out.roster, service(), NULL), 0);
    CHECK_TEXT(leasehold_roster_selector(out.roster), POD_LABEL);
    CHECK_EQUAL(out.roster, roster());
}

ROW(leasehold_roster_open, "overrides choose other Pods")
{
    CHECK_EQUAL(leasehold_roster_open(&out.roster, service(), defaults_with("selector", "app=other")), 0);
    CHECK_EQUAL(leasehold_members_count(leasehold_event_members(await_event(LEASEHOLD_EVENT_MEMBERS_CHANGED))), 0);
}

RETURNS(leasehold_roster_ref(NULL), NULL);
RETURNS(leasehold_roster_unref(NULL), NULL);

ROW(leasehold_roster_ref, "adds a reference")
{
    CHECK_EQUAL(leasehold_roster_ref(roster()), roster());
    CHECK_EQUAL(leasehold_roster_unref(roster()), NULL);
    await_event(LEASEHOLD_EVENT_MEMBERS_CHANGED);
}

RETURNS(leasehold_roster_members(roster(), &out.members), 0);
FAILS(leasehold_roster_members(NULL, &out.members), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_roster_members(roster(), NULL), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_roster_members, "keeps the members after the end of the service")
{
    members();
    closed_service();
    free_service();
    CHECK_EQUAL(leasehold_roster_members(roster(), &out.members), 1);
    CHECK_TEXT(leasehold_members_name(out.members, 0), POD_NAME);
}

RETURNS_TEXT(leasehold_roster_namespace(roster()), "default");
RETURNS_TEXT(leasehold_roster_selector(roster()), "");
RETURNS(leasehold_roster_namespace(NULL), NULL);
RETURNS(leasehold_roster_selector(NULL), NULL);

/* ---- sets of members ---- */

RETURNS(leasehold_members_ref(NULL), NULL);
RETURNS(leasehold_members_unref(NULL), NULL);

ROW(leasehold_members_ref, "adds a reference")
{
    CHECK_EQUAL(leasehold_members_ref(members()), members());
    CHECK_EQUAL(leasehold_members_unref(members()), NULL);
    CHECK_EQUAL(leasehold_members_count(members()), 1);
}

RETURNS(leasehold_members_count(members()), 1);
RETURNS(leasehold_members_count(NULL), 0);

RETURNS(leasehold_members_find(members(), POD_NAME, NULL), true);
RETURNS(leasehold_members_find(members(), NULL, &out.index), false);
RETURNS(leasehold_members_find(NULL, POD_NAME, &out.index), false);

ROW(leasehold_members_find, "sets the index only for a member")
{
    CHECK(!leasehold_members_find(members(), "other", &out.index));
    CHECK(out_is_unchanged());
    CHECK(leasehold_members_find(members(), POD_NAME, &out.index));
    CHECK_EQUAL(out.index, 0);
}

RETURNS(leasehold_members_compare(NULL, NULL, NULL, NULL), 0);
RETURNS(leasehold_members_compare(NULL, members(), NULL, NULL), 1);
RETURNS(leasehold_members_compare(members(), members(), NULL, NULL), 0);

static void keep_difference(void *user, int difference, const leasehold_members *set, size_t index)
{
    CHECK_TEXT(leasehold_members_name(set, index), POD_NAME);
    *(int *)user = difference;
}

ROW(leasehold_members_compare, "a NULL set has no members")
{
    int difference = 0;
    CHECK_EQUAL(leasehold_members_compare(NULL, members(), keep_difference, &difference), 1);
    CHECK_EQUAL(difference, LEASEHOLD_MEMBER_ADDED);
    CHECK_EQUAL(leasehold_members_compare(members(), NULL, keep_difference, &difference), 1);
    CHECK_EQUAL(difference, LEASEHOLD_MEMBER_REMOVED);
}

/* ---- one member ---- */

RETURNS_TEXT(leasehold_members_name(members(), 0), POD_NAME);
SATISFIES(leasehold_members_uid(members(), 0), has_text);
SATISFIES(leasehold_members_address(members(), 0), has_text);
SATISFIES(leasehold_members_node(members(), 0), is_not_null);
RETURNS(leasehold_members_phase(members(), 0), LEASEHOLD_POD_RUNNING);
RETURNS(leasehold_members_ready(members(), 0), true);
RETURNS(leasehold_members_terminating(members(), 0), false);

ROW(leasehold_members_since_us, "has the time of the server")
{
    CHECK(leasehold_members_since_us(members(), 0) > 0);
}

RETURNS(leasehold_members_name(members(), 1), NULL);
RETURNS(leasehold_members_uid(members(), 1), NULL);
RETURNS(leasehold_members_address(members(), 1), NULL);
RETURNS(leasehold_members_node(members(), 1), NULL);
RETURNS(leasehold_members_phase(members(), 1), 0);
RETURNS(leasehold_members_ready(members(), 1), false);
RETURNS(leasehold_members_terminating(members(), 1), false);
RETURNS(leasehold_members_since_us(members(), 1), 0);

RETURNS(leasehold_members_name(NULL, 0), NULL);
RETURNS(leasehold_members_uid(NULL, 0), NULL);
RETURNS(leasehold_members_address(NULL, 0), NULL);
RETURNS(leasehold_members_node(NULL, 0), NULL);
RETURNS(leasehold_members_phase(NULL, 0), 0);
RETURNS(leasehold_members_ready(NULL, 0), false);
RETURNS(leasehold_members_terminating(NULL, 0), false);
RETURNS(leasehold_members_since_us(NULL, 0), 0);
