/* leasehold/asio.hpp over the test double: coroutines that run in terms. tests/consumer/boost.sh defines WITH_BOOST. */
#ifdef WITH_BOOST
#include <boost/asio.hpp>
#include <boost/asio/experimental/as_tuple.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/experimental/channel.hpp>
namespace asio = boost::asio;
using ErrorCode = boost::system::error_code;
using SystemError = boost::system::system_error;
#else
#include <asio.hpp>
#include <asio/experimental/as_tuple.hpp>
#include <asio/experimental/awaitable_operators.hpp>
#include <asio/experimental/channel.hpp>
using ErrorCode = std::error_code;
using SystemError = std::system_error;
#endif

#include <leasehold/asio.hpp>
#include <leasehold/testing.h>

#include <future>
#include <iostream>

using namespace std::chrono_literals;

namespace
{

std::atomic<int> failures = 0;

void expect(bool good, const char *what)
{
    if (good)
        return;
    std::cerr << "not so: " << what << std::endl;
    failures++;
}

struct Room {
    asio::io_context io;
    leasehold::Service service;
    leasehold::AsioLoop loop{ io, service };

    template <class Condition> void until(Condition condition, const char *what)
    {
        for (int tries = 0; !condition() && tries < 10000; tries++)
            io.run_for(1ms);
        expect(condition(), what);
    }
};

/* Another process on the same server. It outlives the service under test, which takes `options`. */
struct Rival {
    int warnings = 0;
    leasehold::Service service;
    leasehold::Options options;

    Rival()
    {
        leasehold_testing_share(options.handle(), service.handle());
        options.set("identity", "first").on_log([this](leasehold::LogLevel level, std::string_view line) {
            warnings += level == leasehold::LogLevel::warning && line.find("call service.stop()") != line.npos;
        });
    }

    bool leads_within(const leasehold::Group &group, std::chrono::nanoseconds time)
    {
        for (; !group.is_leading() && time > 0s; time -= 100ms)
            leasehold_testing_advance(service.handle(), std::chrono::nanoseconds(100ms).count());
        return group.is_leading();
    }
};

void a_coroutine_runs_in_each_term()
{
    int begun = 0, cancelled = 0;
    Room r;
    const auto work = [&](leasehold::Term term) -> asio::awaitable<void> {
        asio::steady_timer timer(co_await asio::this_coro::executor, 1h);
        begun++;
        expect(!term.stop_requested() && term.group().is_leading(), "it leads");
        try {
            co_await timer.async_wait(asio::use_awaitable);
        } catch (const SystemError &) {
            cancelled++;
            throw;
        }
    };
    const leasehold::Group group = r.loop.campaign("g", work);
    for (int term = 1; term <= 2; term++) {
        leasehold_testing_make_leader(group.handle());
        r.until([&] { return begun == term; }, "the work begins");
        leasehold_testing_lose(group.handle());
        r.until([&] { return cancelled == term; }, "the work is cancelled");
        r.until([&] { return group.leader() == "somebody-else"; }, "another one leads");
    }
    leasehold_testing_make_leader(group.handle());
    r.until([&] { return begun == 3; }, "the work begins");
    r.service.stop();
    r.io.restart();
    r.io.run();
    expect(cancelled == 3 && r.io.stopped(), "io_context::run() returns when the service has closed");
    char lock[4096];
    leasehold_testing_lock(group.handle(), lock, sizeof lock);
    expect(std::string_view(lock).find("\\\"released\\\":true") != std::string_view::npos, "the lock was released");
}

void the_lock_is_held_until_the_coroutine_ends()
{
    Room r;
    bool begun = false, ended = false, stopping = false;
    const leasehold::Group group = r.loop.campaign("g", [&](const leasehold::Term &term) -> asio::awaitable<void> {
        co_await asio::this_coro::reset_cancellation_state(asio::disable_cancellation());
        asio::steady_timer timer(co_await asio::this_coro::executor);
        begun = true;
        while (!ended) {
            stopping = term.stop_requested();
            timer.expires_after(1ms);
            co_await timer.async_wait(asio::use_awaitable);
        }
    });
    leasehold_testing_make_leader(group.handle());
    r.until([&] { return begun; }, "the work begins");
    r.service.stop();
    r.until([&] { return stopping; }, "the work is asked to stop");
    r.io.run_for(20ms);
    expect(!group.leader().empty(), "the lock is held");
    ended = true;
    r.io.run();
    expect(group.leader().empty(), "the lock was released");
}

void exceptions_leave_run()
{
    Room r;
    const leasehold::Group group = r.loop.campaign("g", [](leasehold::Term) -> asio::awaitable<void> {
        throw std::runtime_error("no disk");
        co_return;
    });
    leasehold_testing_make_leader(group.handle());
    try {
        r.io.run();
        expect(false, "run() throws");
    } catch (const std::runtime_error &e) {
        expect(std::string(e.what()) == "no disk", "the same exception");
    }
}

asio::awaitable<void> wait_long(int &waiting)
{
    asio::steady_timer timer(co_await asio::this_coro::executor, 1h);
    waiting++;
    co_await timer.async_wait(asio::use_awaitable);
}

/* Asio wraps the two cancellations in one multiple_exceptions. */
void two_cancelled_operations_are_no_failure()
{
    using namespace asio::experimental::awaitable_operators;
    Room r;
    int waiting = 0;
    const leasehold::Group group =
        r.loop.campaign("g", [&](leasehold::Term) -> asio::awaitable<void> { co_await (wait_long(waiting) && wait_long(waiting)); });
    leasehold_testing_make_leader(group.handle());
    r.until([&] { return waiting == 2; }, "both operations wait");

    r.service.stop();
    try {
        r.io.run();
    } catch (const std::exception &) {
        expect(false, "run() returns");
    }
}

/* The advice of docs/cpp.md. */
void the_second_operation_can_catch_its_own_error()
{
    using namespace asio::experimental::awaitable_operators;
    Room r;
    int waiting = 0;
    std::string caught;
    const auto fail = [&]() -> asio::awaitable<void> {
        co_await asio::post(co_await asio::this_coro::executor, asio::use_awaitable);
        throw std::runtime_error("no disk");
    };
    const auto catch_inside = [&]() -> asio::awaitable<void> {
        try {
            co_await fail();
        } catch (const std::runtime_error &e) {
            caught = e.what();
            throw;
        }
    };
    const leasehold::Group group =
        r.loop.campaign("g", [&](leasehold::Term) -> asio::awaitable<void> { co_await (wait_long(waiting) && catch_inside()); });
    leasehold_testing_make_leader(group.handle());
    try {
        r.io.run();
        expect(false, "run() throws");
    } catch (const asio::multiple_exceptions &e) {
        try {
            std::rethrow_exception(e.first_exception());
        } catch (const SystemError &first) {
            expect(first.code() == asio::error::operation_aborted, "Asio keeps only the cancellation of the first operation");
        }
    }
    expect(caught == "no disk", "the second operation sees its error");
}

/* The advice of docs/cpp.md. */
void a_clean_up_needs_a_reset(bool reset)
{
    Room r;
    int waiting = 0;
    bool saved = false;
    const leasehold::Group group = r.loop.campaign("g", [&](leasehold::Term term) -> asio::awaitable<void> {
        try {
            co_await wait_long(waiting);
        } catch (const SystemError &) {
        }
        if (reset)
            co_await asio::this_coro::reset_cancellation_state();
        asio::steady_timer save(r.io, 1ms);
        co_await save.async_wait(asio::use_awaitable);
        saved = !term.group().leader().empty();
    });
    leasehold_testing_make_leader(group.handle());
    r.until([&] { return waiting == 1; }, "the work waits");

    r.service.stop();
    r.io.run();
    expect(saved == reset, "the clean-up runs under the lock, but only after a reset");
}

void a_cancelled_channel_is_no_failure_but_a_closed_one_is()
{
    Room r;
    asio::experimental::channel<void(ErrorCode, int)> orders(r.io, 1);
    int begun = 0;
    const leasehold::Group group = r.loop.campaign("g", [&](leasehold::Term) -> asio::awaitable<void> {
        if (++begun == 2) {
            try {
                co_await orders.async_receive(asio::use_awaitable);
            } catch (const SystemError &) {
                throw SystemError(make_error_code(asio::experimental::error::channel_closed));
            }
        }
        co_await orders.async_receive(asio::use_awaitable);
    });
    try {
        leasehold_testing_make_leader(group.handle());
        r.until([&] { return begun == 1; }, "the work begins");
        group.resign();
        r.until([&] { return group.leader().empty(); }, "the lock is released");
        leasehold_testing_make_leader(group.handle());
        r.until([&] { return begun == 2; }, "the work begins again after a handover");
        r.service.stop();
        r.io.run();
        expect(false, "run() throws");
    } catch (const SystemError &e) {
        expect(e.code() == asio::experimental::error::channel_closed, "only the closed channel is a failure");
    }
}

void an_unfinished_coroutine_keeps_its_lock(bool by_exception)
{
    Rival rival;
    asio::io_context io;
    asio::thread_pool pool(1);
    std::promise<void> step_may_end;
    const std::future<void> may_end = step_may_end.get_future();
    const auto step = [&]() -> asio::awaitable<void> {
        asio::post(io, [&] { by_exception ? throw std::runtime_error("of another handler") : io.stop(); });
        may_end.wait();
        co_return;
    };
    try {
        leasehold::Service service(rival.options);
        leasehold::AsioLoop loop(io, service);
        const leasehold::Group busy = loop.campaign(
            "busy", [&](leasehold::Term) -> asio::awaitable<void> { co_await asio::co_spawn(pool, step(), asio::use_awaitable); });
        const leasehold::Group other = service.campaign("other", [](const leasehold::Term &term) { term.wait(); });
        leasehold_testing_make_leader(busy.handle());
        leasehold_testing_make_leader(other.handle());
        io.run();
        expect(!by_exception, "run() throws");
    } catch (const std::runtime_error &) {
    }

    const leasehold::Group busy = rival.service.open("busy");
    expect(rival.leads_within(rival.service.open("other"), 3s), "the lock of another group is released");
    expect(!rival.leads_within(busy, 8s), "no other process leads while the step runs");
    expect(rival.warnings == 1, "a warning names the quick way");
    step_may_end.set_value();
    pool.stop();
    pool.join();
    expect(rival.leads_within(busy, 30s), "the lease expires");
}

enum class Exit { orderly, work_stops_the_executor, work_ends_after_the_loop, work_has_not_begun };

void a_finished_coroutine_releases_its_lock(Exit exit)
{
    Rival rival;
    asio::io_context io;
    int waiting = 0;
    {
        leasehold::Service service(rival.options);
        std::optional<leasehold::AsioLoop> loop(std::in_place, io, service);
        const leasehold::Group group = loop->campaign("g", [&](leasehold::Term) -> asio::awaitable<void> {
            io.stop();
            if (exit != Exit::work_stops_the_executor)
                co_await wait_long(waiting);
        });
        leasehold_testing_make_leader(group.handle());
        if (exit != Exit::work_has_not_begun)
            io.run();

        if (exit == Exit::orderly)
            service.stop();
        if (exit == Exit::work_ends_after_the_loop)
            loop.reset();
        if (exit == Exit::orderly || exit == Exit::work_ends_after_the_loop) {
            io.restart();
            io.run();
        }
    }
    expect(rival.leads_within(rival.service.open("g"), 3s), "the next process leads at once");
    expect(rival.warnings == 0, "there is no warning");
}

void a_loop_can_end_before_its_work()
{
    bool begun = false, ended = false;
    asio::io_context io;
    {
        leasehold::Service service;
        leasehold::AsioLoop loop(io, service);
        const leasehold::Group group = loop.campaign("g", [&, own = std::make_unique<int>(7)](leasehold::Term) -> asio::awaitable<void> {
            asio::steady_timer timer(co_await asio::this_coro::executor, 1h);
            begun = true;
            const auto [error] = co_await timer.async_wait(asio::experimental::as_tuple(asio::use_awaitable));
            ended = error && *own == 7;
        });
        leasehold_testing_make_leader(group.handle());
        while (!begun)
            io.run_for(1ms);
    }
    io.restart();
    io.run();
    expect(ended, "what it waits for was cancelled, and its captures are still there");
}

void a_handler_may_throw()
{
    asio::io_context io;
    leasehold::Service service;
    const leasehold::Group group = service.campaign("g", [](const leasehold::Term &) { throw std::runtime_error("of the work"); });
    int thrown = 0;
    leasehold::AsioLoop loop(io, service, [&](const leasehold::Event &event) {
        if (event.kind() == leasehold::EventKind::started_leading)
            throw std::runtime_error("of the handler");
    });
    leasehold_testing_make_leader(group.handle());
    for (bool ended = false; !ended;)
        try {
            io.run();
            ended = true;
        } catch (const std::runtime_error &) {
            thrown++;
        }
    expect(thrown == 2, "both exceptions leave run(), which goes on when it is called again");
}

void events_go_to_the_handler()
{
    asio::io_context io;
    leasehold::Service service;
    leasehold::Group group = service.open("g");
    int terms = 0;
    leasehold::AsioLoop loop(io.get_executor(), service, [&](const leasehold::Event &event) {
        if (event.kind() == leasehold::EventKind::started_leading) {
            terms++;
            service.stop();
        }
        if (event.kind() == leasehold::EventKind::stop_work)
            event.group().work_stopped(event.term());
    });
    leasehold_testing_make_leader(group.handle());
    io.run();
    expect(terms == 1 && !group.is_leading(), "one term, which has ended");
}

} // namespace

int main()
{
    /* Each of these waits for Service::release_limit, so they run side by side. */
    std::jthread slow[] = { std::jthread(an_unfinished_coroutine_keeps_its_lock, false),
                            std::jthread(an_unfinished_coroutine_keeps_its_lock, true), std::jthread(a_loop_can_end_before_its_work) };
    a_coroutine_runs_in_each_term();
    the_lock_is_held_until_the_coroutine_ends();
    exceptions_leave_run();
    two_cancelled_operations_are_no_failure();
    the_second_operation_can_catch_its_own_error();
    a_clean_up_needs_a_reset(false);
    a_clean_up_needs_a_reset(true);
    a_cancelled_channel_is_no_failure_but_a_closed_one_is();
    for (Exit exit : { Exit::orderly, Exit::work_stops_the_executor, Exit::work_ends_after_the_loop, Exit::work_has_not_begun })
        a_finished_coroutine_releases_its_lock(exit);
    a_handler_may_throw();
    events_go_to_the_handler();
    for (std::jthread &thread : slow)
        thread.join();
    return failures;
}
