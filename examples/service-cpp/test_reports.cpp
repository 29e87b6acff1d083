// Tests of the work, without a cluster. The clock of the election moves only when a test moves it.
#include "reports.hpp"

#include <leasehold/testing.h>

#include <iostream>

using namespace std::chrono_literals;

static void expect(bool good, const char *what)
{
    if (good)
        return;
    std::cerr << "not so: " << what << std::endl;
    std::exit(1);
}

// Handles events until the condition is true.
template <class Condition> static void until(leasehold::Service &service, Condition condition, const char *what)
{
    for (int tries = 0; !condition(); tries++) {
        expect(tries < 10000, what);
        service.dispatch();
        std::this_thread::sleep_for(1ms);
    }
}

int main()
{
    leasehold::Service service;
    std::string last_token;
    Reports reports([&](const std::string &token) { last_token = token; }, 1ms);
    leasehold::Group group = service.campaign("reports", [&](const leasehold::Term &term) { reports.run(term); });

    leasehold_testing_let_lead(group.handle(), "another");
    until(service, [&] { return group.leader() == "another"; }, "another process leads");
    expect(reports.written() == 0, "a standby writes nothing");
    leasehold_testing_make_leader(group.handle());
    const std::string token = group.term()->token;
    until(service, [&] { return reports.written() > 2; }, "the leader writes reports");

    leasehold_testing_lose(group.handle());
    until(service, [&] { return group.leader() == "somebody-else"; }, "another process leads");
    const int written = reports.written();
    std::this_thread::sleep_for(20ms);
    expect(reports.written() <= written + 1, "after the loss no further report begins");
    expect(last_token == token, "each report has the token of its term");

    until(service, [&] { return leasehold_testing_make_leader(group.handle()) == 0; }, "the work of the last term ends");
    until(service, [&] { return reports.written() > written + 2; }, "it leads again");

    // A second process with the same API server.
    leasehold::Options options;
    leasehold_testing_share(options.set("identity", "standby").handle(), service.handle());
    leasehold::Service other(options);
    leasehold::Group standby = other.open("reports");
    other.dispatch();
    service.stop();
    until(service, [&] { return !service.dispatch(); }, "the service closes");
    until(other, [&] { return standby.is_leading(); }, "the standby leads at once, since the lease was released");
    std::cout << "good" << std::endl;
}
