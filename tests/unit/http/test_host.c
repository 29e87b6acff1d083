/* The transport in a program that forbids threads, or that forks. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/fork_gate.h"
#include "harness.h"

static struct server server;
static struct client client;
static atomic_int thread_error;

int __real_thread_start_detached(void *(*work)(void *user), void *user, size_t stack);
int __wrap_thread_start_detached(void *(*work)(void *user), void *user, size_t stack);
int __wrap_thread_start_detached(void *(*work)(void *user), void *user, size_t stack)
{
    if (thread_error == 0)
        return __real_thread_start_detached(work, user, stack);
    errno = thread_error;
    return -1;
}

static void expect_failure(int error, const char *advice)
{
    struct probe probe = {};
    thread_error = error;
    client_get(&client, &probe, "/x", PATIENCE_NS / 2);
    client_finish(&client, &probe);
    thread_error = 0;
    print_message("%s\n", probe.message);
    assert_int_equal(probe.outcome, TRANSPORT_NOT_SENT);
    assert_false(probe.timed_out);
    assert_non_null(strstr(probe.message, "the lookup of its name needs a thread, which this process cannot start"));
    assert_non_null(strstr(probe.message, advice));
    assert_null(strstr(probe.message, "check the server"));
    probe_clear(&probe);
}

static void expect_answer(void)
{
    struct probe probe = {};
    client_get(&client, &probe, "/x", PATIENCE_NS);
    client_finish(&client, &probe);
    assert_int_equal(probe.status, 200);
    probe_clear(&probe);
}

static void a_lookup_without_a_thread_names_the_cause_and_is_retried(void **)
{
    client_open(&client, "localhost", server.port, NULL);
    expect_failure(EAGAIN, "ulimit -u");
    expect_failure(EPERM, "clone");
    expect_answer();
    client_close(&client);
}

static void note_if_outside(void *user, const char *address)
{
    bool *is_outside = user;
    struct fork_gate_pass pass = fork_gate_enter();
    *is_outside = pass.is_counted && strcmp(address, "127.0.0.1") == 0;
    fork_gate_leave(pass);
}

/* Its receiver may log, and the log function may need a lock of the thread that forks. */
static void the_local_address_is_reported_outside_the_fork_gate(void **)
{
    bool is_outside = false;
    memset(&client, 0, sizeof client);
    client_open(&client, "127.0.0.1", server.port, NULL);
    http_transport_on_address(client.transport, note_if_outside, &is_outside);
    expect_answer();
    client_close(&client);
    assert_true(is_outside);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lookup_without_a_thread_names_the_cause_and_is_retried),
        cmocka_unit_test(the_local_address_is_reported_outside_the_fork_gate),
    };
    server_start(&server, serve_plainly);
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    server_stop(&server);
    return failed;
}
