/* The part "groups" of leasehold.h. */
#include <stdio.h>
#include <string.h>

#include "fixtures.h"

enum { GROUPS_MAX = 10000 };

static leasehold_options *in_configmap(void)
{
    /* The timestamps of a ConfigMap have whole seconds. */
    defaults_with("renew-interval", "1s");
    defaults_with("retry-period", "1s");
    return defaults_with("lock", "configmap");
}

static leasehold_options *for_other_server(void)
{
    return defaults_with("kubeconfig", "other");
}

/* ---- opening and freeing ---- */

RETURNS(leasehold_group_open(&out.group, service(), group_name(), LEASEHOLD_CANDIDATE, NULL), 0);
RETURNS(leasehold_group_open(&out.group, service(), group_name(), LEASEHOLD_OBSERVER, defaults()), 0);
RETURNS(leasehold_group_open(&out.group, service(), repeated('a', 253), LEASEHOLD_OBSERVER, NULL), 0);
RETURNS(leasehold_group_open(&out.group, service(), repeated('A', 236), LEASEHOLD_OBSERVER, in_configmap()), 0);
RETURNS(leasehold_group_open(&out.group, service(), "A_b", LEASEHOLD_OBSERVER, defaults_with("lock-name", "other")), 0);
FAILS(leasehold_group_open(&out.group, service(), repeated('a', 254), LEASEHOLD_OBSERVER, NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_open(&out.group, service(), repeated('A', 237), LEASEHOLD_OBSERVER, in_configmap()), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_open(&out.group, service(), "A_b", LEASEHOLD_OBSERVER, NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_open(&out.group, NULL, group_name(), LEASEHOLD_CANDIDATE, NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_open(&out.group, service(), NULL, LEASEHOLD_CANDIDATE, NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_open(&out.group, service(), "", LEASEHOLD_CANDIDATE, NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_open(&out.group, service(), group_name(), -1, NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_open(&out.group, service(), group_name(), LEASEHOLD_CANDIDATE, for_other_server()), LEASEHOLD_ERR_OPTION);
FAILS(leasehold_group_open(&out.group, service(), group_name(), LEASEHOLD_CANDIDATE, contradicting_options()), LEASEHOLD_ERR_SETTINGS);
FAILS(leasehold_group_open(&out.group, stopping_service(), group_name(), LEASEHOLD_CANDIDATE, NULL), LEASEHOLD_ERR_STATE);
FAILS(leasehold_group_open(&out.group, closed_service(), group_name(), LEASEHOLD_CANDIDATE, NULL), LEASEHOLD_ERR_STATE);

ROW(leasehold_group_open, "rejects a lock that another group uses")
{
    candidate();
    CHECK_EQUAL(leasehold_group_open(&out.group, service(), group_name(), LEASEHOLD_CANDIDATE, NULL), LEASEHOLD_ERR_STATE);
}

ROW(leasehold_group_open, "with a NULL result, the service keeps the group")
{
    CHECK_EQUAL(leasehold_group_open(NULL, service(), group_name(), LEASEHOLD_CANDIDATE, NULL), 0);
    leasehold_group *g = leasehold_event_group(await_event(LEASEHOLD_EVENT_STARTED_LEADING));
    leasehold_group_unref(leasehold_group_ref(g));
    CHECK(leasehold_group_is_leading(g));
}

ROW(leasehold_group_open, "overrides replace only the settings that they name")
{
    CHECK_EQUAL(leasehold_group_open(&out.group, service(), group_name(), LEASEHOLD_CANDIDATE, in_configmap()), 0);
    CHECK_TEXT(leasehold_group_lock(out.group), "configmap");
    CHECK_TEXT(leasehold_group_identity(out.group), POD_NAME);
}

ROW(leasehold_group_open, "with balance=one, a candidate needs no selector")
{
    options_with("balance", "one");
    CHECK(leasehold_group_is_leading(leader()));
}

ROW(leasehold_group_open, "with balance=even, the only member leads")
{
    options_with("balance", "even");
    options_with("selector", POD_LABEL);
    CHECK(leasehold_group_is_leading(leader()));
}

ROW(leasehold_group_open, "limits the number of groups")
{
    for (int i = 0; i < GROUPS_MAX; i++) {
        char name[32];
        snprintf(name, sizeof name, "group-%d", i);
        CHECK_EQUAL(leasehold_group_open(NULL, service(), name, LEASEHOLD_OBSERVER, NULL), 0);
    }
    CHECK_EQUAL(leasehold_group_open(NULL, service(), group_name(), LEASEHOLD_OBSERVER, NULL), LEASEHOLD_ERR_LIMIT);
    CHECK_EQUAL(leasehold_group_check(service(), group_name(), LEASEHOLD_OBSERVER, NULL, NULL, 0), 0);
}

RETURNS(leasehold_group_check(service(), group_name(), LEASEHOLD_CANDIDATE, NULL, NULL, 0), 0);
RETURNS(leasehold_group_check(closed_service(), group_name(), LEASEHOLD_CANDIDATE, NULL, NULL, 0), 0);
FAILS(leasehold_group_check(NULL, group_name(), LEASEHOLD_CANDIDATE, NULL, NULL, 0), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_check(service(), NULL, LEASEHOLD_CANDIDATE, NULL, NULL, 0), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_check(service(), "?", LEASEHOLD_CANDIDATE, NULL, out.text, IDENTITY_SIZE), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_check(service(), group_name(), -1, NULL, NULL, 0), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_check(service(), group_name(), LEASEHOLD_CANDIDATE, NULL, out.text, 0), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_check(service(), group_name(), LEASEHOLD_CANDIDATE, NULL, out.text, 64), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_check(service(), group_name(), LEASEHOLD_CANDIDATE, for_other_server(), NULL, 0), LEASEHOLD_ERR_OPTION);
FAILS(leasehold_group_check(service(), group_name(), LEASEHOLD_CANDIDATE, contradicting_options(), NULL, 0), LEASEHOLD_ERR_SETTINGS);

ROW(leasehold_group_check, "copies the identity, also if another group uses the lock")
{
    candidate();
    CHECK_EQUAL(leasehold_group_check(service(), group_name(), LEASEHOLD_CANDIDATE, NULL, out.text, IDENTITY_SIZE), 0);
    CHECK_TEXT(out.text, POD_NAME);
    CHECK_EQUAL(leasehold_group_check(service(), group_name(), LEASEHOLD_OBSERVER, NULL, out.text, IDENTITY_SIZE), 0);
    CHECK_TEXT(out.text, "");
}

RETURNS(leasehold_group_ref(NULL), NULL);
RETURNS(leasehold_group_unref(NULL), NULL);

ROW(leasehold_group_ref, "adds a reference")
{
    CHECK_EQUAL(leasehold_group_ref(leader()), leader());
    CHECK_EQUAL(leasehold_group_unref(leader()), NULL);
    CHECK(leasehold_group_is_leading(leader()));
}

/* ---- ending a term ---- */

RETURNS(leasehold_group_resign(candidate(), 0), 0);
RETURNS(leasehold_group_resign(leader(), LEASEHOLD_FOREVER), 0);
RETURNS(leasehold_group_resign(leader(), LEASEHOLD_FOREVER - 1), 0);
FAILS(leasehold_group_resign(NULL, 0), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_resign(observer(), 0), LEASEHOLD_ERR_STATE);
FAILS(leasehold_group_resign(closed_group(), 0), LEASEHOLD_ERR_STATE);
FAILS(leasehold_group_resign(orphaned_group(), 0), LEASEHOLD_ERR_STATE);

ROW(leasehold_group_resign, "with 0, the group campaigns again")
{
    CHECK_EQUAL(leasehold_group_resign(leader(), 0), 0);
    await_event(LEASEHOLD_EVENT_STOP_WORK);
    CHECK_EQUAL(leasehold_group_work_stopped(leader(), 1), 0);
    CHECK_EQUAL(leasehold_event_term(await_event(LEASEHOLD_EVENT_STARTED_LEADING)), 2);
}

ROW(leasehold_group_resign, "with confirm-stop=no, the term ends without a report")
{
    options_with("confirm-stop", "no");
    CHECK_EQUAL(leasehold_group_resign(leader(), LEASEHOLD_FOREVER), 0);
    await_event(LEASEHOLD_EVENT_STOPPED_LEADING);
}

RETURNS(leasehold_group_close(observer()), 0);
RETURNS(leasehold_group_close(closed_group()), 0);
RETURNS(leasehold_group_close(orphaned_group()), 0);
FAILS(leasehold_group_close(NULL), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_group_close, "a leader stops its work first")
{
    CHECK_EQUAL(leasehold_group_close(leader()), 0);
    CHECK_EQUAL(leasehold_event_reason(await_event(LEASEHOLD_EVENT_STOP_WORK)), LEASEHOLD_REASON_CLOSED);
    CHECK_EQUAL(leasehold_group_work_stopped(leader(), 1), 0);
    CHECK_EQUAL(leasehold_event_group(await_event(LEASEHOLD_EVENT_CLOSED)), leader());
}

RETURNS(leasehold_group_work_stopped(orphaned_group(), 1), 0);
FAILS(leasehold_group_work_stopped(NULL, 1), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_work_stopped(candidate(), 1), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_work_stopped(leader(), 2), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_group_work_stopped, "ends the term, and ignores a term that is over")
{
    CHECK_EQUAL(leasehold_group_work_stopped(leader(), 1), 0);
    CHECK_EQUAL(leasehold_event_reason(await_event(LEASEHOLD_EVENT_STOPPED_LEADING)), LEASEHOLD_REASON_WORK_ENDED);
    CHECK_EQUAL(leasehold_group_work_stopped(leader(), 1), 0);
}

/* A whole pause needs a lease to expire, so its row is in double/. */
RETURNS(leasehold_group_work_paused(leader(), 1), 0);
RETURNS(leasehold_group_work_paused(orphaned_group(), 1), 0);
FAILS(leasehold_group_work_paused(NULL, 1), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_work_paused(candidate(), 1), LEASEHOLD_ERR_ARGUMENT);

/* tests/e2e/python_ends.py shows the effect. */
RETURNS(leasehold_group_work_unknown(leader(), 1), 0);
RETURNS(leasehold_group_work_unknown(orphaned_group(), 1), 0);
FAILS(leasehold_group_work_unknown(NULL, 1), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_work_unknown(candidate(), 1), LEASEHOLD_ERR_ARGUMENT);

FAILS(leasehold_fence_guard(NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_fence_guard(observer()), LEASEHOLD_ERR_STATE);
FAILS(leasehold_fence_guard(closed_group()), LEASEHOLD_ERR_STATE);
FAILS(leasehold_fence_guard(orphaned_group()), LEASEHOLD_ERR_STATE);

ROW(leasehold_fence_guard, "may be called again")
{
    CHECK_EQUAL(leasehold_fence_guard(candidate()), 0);
    CHECK_EQUAL(leasehold_fence_guard(leader()), 0);
}

/* ---- the term and the leader ---- */

RETURNS(leasehold_group_is_leading(leader()), true);
RETURNS(leasehold_group_is_leading(candidate()), false);
RETURNS(leasehold_group_is_leading(orphaned_group()), false);
RETURNS(leasehold_group_is_leading(NULL), false);

RETURNS(leasehold_group_term(orphaned_group(), &out.term), 0);
FAILS(leasehold_group_term(NULL, &out.term), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_term(leader(), NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_term(leader(), &(struct leasehold_term){ .size = 0 }), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_group_term, "a standby leaves the result unchanged")
{
    CHECK_EQUAL(leasehold_group_term(candidate(), &out.term), 0);
    CHECK(out_is_unchanged());
}

ROW(leasehold_group_term, "has the values of the event")
{
    candidate();
    const leasehold_event *event = await_event(LEASEHOLD_EVENT_STARTED_LEADING);
    CHECK_EQUAL(leasehold_group_term(candidate(), &out.term), 1);
    CHECK_EQUAL(out.term.number, 1);
    CHECK(out.term.leading_until_ns >= leasehold_event_leading_until_ns(event));
    CHECK_TEXT(out.term.token, leasehold_event_token(event));
    CHECK_TEXT(out.term.lock_uid, leasehold_event_lock_uid(event));
}

ROW(leasehold_group_term, "leaves out the fields beyond the size")
{
    out.term.size = offsetof(struct leasehold_term, token);
    CHECK_EQUAL(leasehold_group_term(leader(), &out.term), 1);
    CHECK_EQUAL(out.term.number, 1);
    CHECK_EQUAL(out.term.token[0], UNWRITTEN);
}

ROW(leasehold_group_term, "accepts the larger struct of a later header")
{
    struct leasehold_term larger[2] = { { .size = sizeof larger } };
    CHECK_EQUAL(leasehold_group_term(leader(), larger), 1);
    CHECK_EQUAL(larger[0].number, 1);
}

FAILS(leasehold_group_leader(NULL, out.text, IDENTITY_SIZE), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_leader(leader(), NULL, IDENTITY_SIZE), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_leader(leader(), out.text, 0), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_leader(leader(), out.text, strlen(POD_NAME)), LEASEHOLD_ERR_LIMIT);

ROW(leasehold_group_leader, "copies the identity, or an empty text")
{
    CHECK_EQUAL(leasehold_group_leader(candidate(), out.text, IDENTITY_SIZE), 0);
    CHECK_TEXT(out.text, "");
    CHECK_EQUAL(leasehold_group_leader(leader(), out.text, sizeof POD_NAME), strlen(POD_NAME));
    CHECK_TEXT(out.text, POD_NAME);
}

static leasehold_group *leader_with_address(void)
{
    options_with("leader-address", "yes");
    candidate();
    await_event(LEASEHOLD_EVENT_LEADER_ADDRESS);
    return candidate();
}

FAILS(leasehold_group_leader_address(NULL, out.text, ADDRESS_SIZE), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_leader_address(candidate(), NULL, ADDRESS_SIZE), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_leader_address(leader_with_address(), out.text, 0), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_leader_address(leader_with_address(), out.text, 2), LEASEHOLD_ERR_LIMIT);

ROW(leasehold_group_leader_address, "is empty without its option")
{
    CHECK_EQUAL(leasehold_group_leader_address(leader(), out.text, ADDRESS_SIZE), 0);
    CHECK_TEXT(out.text, "");
}

ROW(leasehold_group_leader_address, "copies the address of the Pod")
{
    int length = leasehold_group_leader_address(leader_with_address(), out.text, ADDRESS_SIZE);
    CHECK_EQUAL(length, strlen(out.text));
    CHECK_TEXT(out.text, leasehold_members_address(members(), 0));
}

/* ---- the record and the statistics ---- */

FAILS(leasehold_group_record(NULL, &out.record), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_record(candidate(), NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_record(candidate(), &(struct leasehold_record){ .size = 0 }), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_group_record, "is unknown until the server has answered")
{
    CHECK_EQUAL(leasehold_group_record(observer(), &out.record), 0);
    CHECK_EQUAL(out.record.state, LEASEHOLD_RECORD_UNKNOWN);
    AWAIT(service(), leasehold_group_record(observer(), &out.record) == 1);
    CHECK_EQUAL(out.record.state, LEASEHOLD_RECORD_ABSENT);
    CHECK_TEXT(out.record.holder, "");
}

ROW(leasehold_group_record, "names the holder")
{
    CHECK_EQUAL(leasehold_group_record(leader(), &out.record), 1);
    CHECK_EQUAL(out.record.state, LEASEHOLD_RECORD_HELD);
    CHECK_EQUAL(out.record.is_leasehold, 1);
    CHECK_TEXT(out.record.holder, POD_NAME);
}

ROW(leasehold_group_record, "leaves out the fields beyond the size")
{
    out.record.size = offsetof(struct leasehold_record, token);
    CHECK_EQUAL(leasehold_group_record(leader(), &out.record), 1);
    CHECK_EQUAL(out.record.state, LEASEHOLD_RECORD_HELD);
    CHECK_EQUAL(out.record.token[0], UNWRITTEN);
}

FAILS(leasehold_group_statistics(NULL, &out.statistics), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_statistics(candidate(), NULL), LEASEHOLD_ERR_ARGUMENT);
FAILS(leasehold_group_statistics(candidate(), &(struct leasehold_statistics){ .size = 0 }), LEASEHOLD_ERR_ARGUMENT);

ROW(leasehold_group_statistics, "gives zeroes without its option")
{
    CHECK_EQUAL(leasehold_group_statistics(leader(), &out.statistics), 0);
    CHECK_EQUAL(out.statistics.terms, 0);
}

ROW(leasehold_group_statistics, "has no slack before the first renewal")
{
    options_with("statistics", "yes");
    CHECK_EQUAL(leasehold_group_statistics(candidate(), &out.statistics), 1);
    CHECK_EQUAL(out.statistics.slack_ns, 0);
    CHECK_EQUAL(out.statistics.least_slack_ns, UINT64_MAX);
}

ROW(leasehold_group_statistics, "leaves out the fields beyond the size")
{
    options_with("statistics", "yes");
    struct leasehold_statistics statistics = { .size = offsetof(struct leasehold_statistics, losses), .losses = 7 };
    CHECK_EQUAL(leasehold_group_statistics(leader(), &statistics), 1);
    CHECK_EQUAL(statistics.terms, 1);
    CHECK_EQUAL(statistics.losses, 7);
}

ROW(leasehold_service_unref, "its groups can still be read")
{
    leasehold_group *g = orphaned_group();
    CHECK(leasehold_group_leader(g, out.text, IDENTITY_SIZE) >= 0);
    CHECK(leasehold_group_leader_address(g, out.text, ADDRESS_SIZE) >= 0);
    CHECK(leasehold_group_record(g, &out.record) >= 0);
    CHECK(leasehold_group_statistics(g, &out.statistics) >= 0);
    CHECK_TEXT(leasehold_group_name(g), group_name());
    CHECK_TEXT(leasehold_group_lock_name(g), group_name());
}

/* ---- properties ---- */

RETURNS_TEXT(leasehold_group_name(candidate()), group_name());
RETURNS_TEXT(leasehold_group_identity(candidate()), POD_NAME);
RETURNS_TEXT(leasehold_group_identity(observer()), "");
RETURNS_TEXT(leasehold_group_namespace(candidate()), "default");
RETURNS_TEXT(leasehold_group_lock(candidate()), "lease");
RETURNS_TEXT(leasehold_group_lock_name(candidate()), group_name());
RETURNS(leasehold_group_user(candidate()), NULL);

RETURNS(leasehold_group_name(NULL), NULL);
RETURNS(leasehold_group_identity(NULL), NULL);
RETURNS(leasehold_group_namespace(NULL), NULL);
RETURNS(leasehold_group_lock(NULL), NULL);
RETURNS(leasehold_group_lock_name(NULL), NULL);
RETURNS(leasehold_group_user(NULL), NULL);

ROW(leasehold_group_set_user, "keeps the pointer")
{
    leasehold_group_set_user(candidate(), &out);
    CHECK_EQUAL(leasehold_group_user(candidate()), &out);
}

ROW(leasehold_group_set_user, "ignores a NULL group")
{
    leasehold_group_set_user(NULL, &out);
}
