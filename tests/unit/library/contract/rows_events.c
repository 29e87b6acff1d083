/* The part "events" of leasehold.h. PAUSED, RESUMED and WARNING need a fault of the server, so their rows are in double/. */
#include <string.h>

#include "fixtures.h"

/* ---- an event of each kind ---- */

static const leasehold_event *event_of_candidate(int kind)
{
    candidate();
    return await_event(kind);
}

static const leasehold_event *started_leading(void)
{
    return event_of_candidate(LEASEHOLD_EVENT_STARTED_LEADING);
}

static const leasehold_event *stop_work(void)
{
    resigned_leader();
    return await_event(LEASEHOLD_EVENT_STOP_WORK);
}

static const leasehold_event *stopped_leading(void)
{
    CHECK_EQUAL(leasehold_group_work_stopped(resigned_leader(), 1), 0);
    return await_event(LEASEHOLD_EVENT_STOPPED_LEADING);
}

static const leasehold_event *new_leader(void)
{
    AWAIT(service(), leasehold_group_is_leading(candidate()));
    return await_event(LEASEHOLD_EVENT_LEADER_CHANGED);
}

static const leasehold_event *extended(void)
{
    options_with("extended-events", "yes");
    return event_of_candidate(LEASEHOLD_EVENT_EXTENDED);
}

static const leasehold_event *leader_address(void)
{
    options_with("leader-address", "yes");
    return event_of_candidate(LEASEHOLD_EVENT_LEADER_ADDRESS);
}

static const leasehold_event *first_members(void)
{
    roster();
    return await_event(LEASEHOLD_EVENT_MEMBERS_CHANGED);
}

static const leasehold_event *service_closed(void)
{
    stopping_service();
    return await_event(LEASEHOLD_EVENT_CLOSED);
}

/* ---- kinds that have the value ---- */

static bool is_decimal(const char *text)
{
    return has_text(text) && strspn(text, "0123456789") == strlen(text);
}

RETURNS(leasehold_event_kind(service_closed()), LEASEHOLD_EVENT_CLOSED);

RETURNS_TEXT(leasehold_event_name(started_leading()), "started_leading");
RETURNS_TEXT(leasehold_event_name(stop_work()), "stop_work");
RETURNS_TEXT(leasehold_event_name(stopped_leading()), "stopped_leading");
RETURNS_TEXT(leasehold_event_name(new_leader()), "new_leader");
RETURNS_TEXT(leasehold_event_name(extended()), "extended");
RETURNS_TEXT(leasehold_event_name(leader_address()), "leader_address");
RETURNS_TEXT(leasehold_event_name(first_members()), "members");
RETURNS_TEXT(leasehold_event_name(service_closed()), "closed");

SATISFIES(leasehold_event_text(started_leading()), has_text);
SATISFIES(leasehold_event_text(stop_work()), has_text);
SATISFIES(leasehold_event_text(stopped_leading()), has_text);
SATISFIES(leasehold_event_text(new_leader()), has_text);
SATISFIES(leasehold_event_text(extended()), has_text);
SATISFIES(leasehold_event_text(leader_address()), has_text);
SATISFIES(leasehold_event_text(first_members()), has_text);
SATISFIES(leasehold_event_text(service_closed()), has_text);

RETURNS(leasehold_event_term(started_leading()), 1);
RETURNS(leasehold_event_term(stop_work()), 1);
RETURNS(leasehold_event_term(stopped_leading()), 1);
RETURNS(leasehold_event_term(extended()), 1);

SATISFIES(leasehold_event_stop_by_ns(started_leading()), is_not_zero);
SATISFIES(leasehold_event_stop_by_ns(stop_work()), is_not_zero);
SATISFIES(leasehold_event_stop_by_ns(extended()), is_not_zero);

SATISFIES(leasehold_event_leading_until_ns(started_leading()), is_not_zero);
SATISFIES(leasehold_event_leading_until_ns(extended()), is_not_zero);

RETURNS(leasehold_event_reason(stop_work()), LEASEHOLD_REASON_RESIGNED);
RETURNS(leasehold_event_reason(stopped_leading()), LEASEHOLD_REASON_RESIGNED);

RETURNS_TEXT(leasehold_event_holder(started_leading()), POD_NAME);
RETURNS_TEXT(leasehold_event_holder(stop_work()), POD_NAME);
RETURNS_TEXT(leasehold_event_holder(new_leader()), POD_NAME);
RETURNS_TEXT(leasehold_event_holder(extended()), POD_NAME);
RETURNS_TEXT(leasehold_event_holder(leader_address()), POD_NAME);

SATISFIES(leasehold_event_token(started_leading()), is_decimal);
SATISFIES(leasehold_event_token(stop_work()), is_decimal);
SATISFIES(leasehold_event_token(stopped_leading()), is_decimal);
SATISFIES(leasehold_event_token(extended()), is_decimal);

SATISFIES(leasehold_event_lock_uid(started_leading()), has_text);
SATISFIES(leasehold_event_lock_uid(stop_work()), has_text);
SATISFIES(leasehold_event_lock_uid(stopped_leading()), has_text);
SATISFIES(leasehold_event_lock_uid(new_leader()), has_text);
SATISFIES(leasehold_event_lock_uid(extended()), has_text);

RETURNS(leasehold_event_group(started_leading()), candidate());
RETURNS(leasehold_event_must_kill(stop_work()), false);
SATISFIES(leasehold_event_address(leader_address()), has_text);
RETURNS(leasehold_event_roster(first_members()), roster());
SATISFIES(leasehold_event_members(first_members()), is_not_null);
RETURNS(leasehold_event_members_before(first_members()), NULL);

ROW(leasehold_event_wall_us, "is after 1970")
{
    CHECK(leasehold_event_wall_us(service_closed()) > 0);
}

ROW(leasehold_event_boot_ns, "is on the clock of the service")
{
    uint64_t before_ns = leasehold_service_now_ns(service());
    uint64_t event_ns = leasehold_event_boot_ns(service_closed());
    CHECK(before_ns <= event_ns);
    CHECK(event_ns <= leasehold_service_now_ns(service()));
}

/* ---- other kinds ---- */

RETURNS(leasehold_event_group(service_closed()), NULL);
RETURNS(leasehold_event_term(new_leader()), 0);
RETURNS(leasehold_event_stop_by_ns(stopped_leading()), 0);
RETURNS(leasehold_event_leading_until_ns(stop_work()), 0);
RETURNS(leasehold_event_must_kill(started_leading()), false);
RETURNS(leasehold_event_reason(started_leading()), LEASEHOLD_REASON_NONE);
RETURNS(leasehold_event_roster(started_leading()), NULL);
RETURNS(leasehold_event_members(started_leading()), NULL);
RETURNS(leasehold_event_members_before(started_leading()), NULL);

/* leasehold.hpp makes a std::string_view of such texts, so they must not be NULL. */
RETURNS_TEXT(leasehold_event_holder(stopped_leading()), "");
RETURNS_TEXT(leasehold_event_address(started_leading()), "");
RETURNS_TEXT(leasehold_event_token(first_members()), "");
RETURNS_TEXT(leasehold_event_lock_uid(service_closed()), "");

/* ---- no event ---- */

RETURNS(leasehold_event_kind(NULL), 0);
RETURNS(leasehold_event_group(NULL), NULL);
RETURNS(leasehold_event_term(NULL), 0);
RETURNS(leasehold_event_stop_by_ns(NULL), 0);
RETURNS(leasehold_event_leading_until_ns(NULL), 0);
RETURNS(leasehold_event_must_kill(NULL), false);
RETURNS(leasehold_event_reason(NULL), 0);
RETURNS(leasehold_event_roster(NULL), NULL);
RETURNS(leasehold_event_members(NULL), NULL);
RETURNS(leasehold_event_members_before(NULL), NULL);
RETURNS(leasehold_event_wall_us(NULL), 0);
RETURNS(leasehold_event_boot_ns(NULL), 0);
SATISFIES(leasehold_event_name(NULL), is_null_or_empty);
SATISFIES(leasehold_event_holder(NULL), is_null_or_empty);
SATISFIES(leasehold_event_address(NULL), is_null_or_empty);
SATISFIES(leasehold_event_token(NULL), is_null_or_empty);
SATISFIES(leasehold_event_lock_uid(NULL), is_null_or_empty);
SATISFIES(leasehold_event_text(NULL), is_null_or_empty);
