/* Each default argument of leasehold.hpp. */
#include <leasehold/leasehold.hpp>

#include "fixtures.h"

using leasehold::Error;
using leasehold::Group;
using leasehold::Role;
using leasehold::Service;

static std::atomic<std::uint64_t> last_term;

static void work(const leasehold::Term &term)
{
    last_term = term.number();
    term.wait();
}

/* Has the settings of options(), so a row can see that a call without overrides uses them. */
static Service open_service()
{
    leasehold::Options o;
    for (const char *name : { "identity", "lease-duration", "renew-interval", "retry-period" })
        o.set(name, leasehold_options_get(options(), name));
    return Service(o.set("selector", POD_LABEL).on_log({}));
}

static void check_works(Service &s, const Group &group)
{
    CHECK(group.identity() == POD_NAME);
    AWAIT(s.handle(), s.dispatch() && last_term == 1);
}

ROW(Service::Service, "without options")
{
    Service s;
    const Group group = s.open(group_name(), Role::observer);
    AWAIT(s.handle(), group.record());
}

ROW(Service::campaign, "any function, without overrides")
{
    Service s = open_service();
    check_works(s, s.campaign(group_name(), work));
}

ROW(Service::campaign, "any function and an Error, without overrides")
{
    Service s = open_service();
    Error error;
    check_works(s, s.campaign(group_name(), work, error));
    CHECK(!error);
}

ROW(Service::campaign, "a Work, without overrides")
{
    Service s = open_service();
    check_works(s, s.campaign(group_name(), Service::Work(work)));
}

ROW(Service::campaign, "a Work and an Error, without overrides")
{
    Service s = open_service();
    Error error;
    check_works(s, s.campaign(group_name(), Service::Work(work), error));
    CHECK(!error);
}

ROW(Service::open, "without a role, the group is a candidate")
{
    Service s = open_service();
    const Group group = s.open(group_name());
    CHECK(group.identity() == POD_NAME);
    AWAIT(s.handle(), group.is_leading());
}

ROW(Service::open, "a Role and an Error, without overrides")
{
    Error error;
    CHECK(open_service().open(group_name(), Role::candidate, error).identity() == POD_NAME);
    CHECK(!error);
}

ROW(Service::open, "a constant, without overrides")
{
    CHECK(open_service().open(group_name(), LEASEHOLD_CANDIDATE).identity() == POD_NAME);
}

ROW(Service::open, "a constant and an Error, without overrides")
{
    Error error;
    CHECK(open_service().open(group_name(), LEASEHOLD_CANDIDATE, error).identity() == POD_NAME);
    CHECK(!error);
}

ROW(Service::follow_members, "without overrides")
{
    CHECK_TEXT(leasehold_roster_selector(open_service().follow_members().handle()), POD_LABEL);
}

ROW(Service::follow_members, "an Error, without overrides")
{
    Error error;
    CHECK_TEXT(leasehold_roster_selector(open_service().follow_members(error).handle()), POD_LABEL);
    CHECK(!error);
}

ROW(Service::dispatch, "without a handler")
{
    Service s = open_service();
    CHECK(s.dispatch());
    s.stop();
    AWAIT(s.handle(), !s.dispatch());
}

ROW(Service::run, "without a handler")
{
    Service s = open_service();
    check_works(s, s.campaign(group_name(), work));
    s.stop();
    s.run();
    CHECK(!s.dispatch());
}

ROW(Group::resign, "without a pause, the group campaigns again")
{
    Service s = open_service();
    const Group group = s.campaign(group_name(), work);
    check_works(s, group);
    group.resign();
    AWAIT(s.handle(), s.dispatch() && last_term == 2);
}
