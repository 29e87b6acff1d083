/* Many lock requests and a slow server. test_window.c has the rules. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "harness.h"
#include "http/internal.h"

enum { WRITES = 700 };

static struct server server;
static struct client client;
static struct probe writes[WRITES];
static atomic_uint hanging; /* requests for /hang that have arrived */

static void serve_slowly(struct server *s, int fd, unsigned)
{
    char request[SERVER_REQUEST_MAX];
    while (server_read_text(s, fd, request)) {
        if (strstr(request, "/hang")) {
            atomic_fetch_add(&hanging, 1);
            server_wait_end(s, fd);
            return;
        }
        if (strstr(request, "/slow"))
            server_sleep(s, 150 * MS);
        server_answer(fd, 200, "{}");
    }
}

static void start_put(struct probe *probe, const char *path, int64_t limit_ns)
{
    *probe = (struct probe){};
    struct transport_request request = { .method = "PUT", .path = path, .body = "{}", .body_size = 2, .limit_ns = limit_ns };
    request.deadline = clock_now();
    client_start(&client, probe, &request);
}

static void start_writes(unsigned count, const char *path)
{
    for (unsigned i = 0; i < count; i++)
        start_put(&writes[i], path, 15 * S); /* four connections would need 26 s for all */
}

static void expect_served(struct probe *probe)
{
    client_finish(&client, probe);
    assert_int_equal(probe->status, 200);
    probe_clear(probe);
}

static void write_all(unsigned count, const char *path)
{
    start_writes(count, path);
    for (unsigned i = 0; i < count; i++)
        expect_served(&writes[i]);
}

static int open_world(void **)
{
    memset(&client, 0, sizeof client);
    atomic_store(&hanging, 0);
    server_start(&server, serve_slowly);
    client_open(&client, "127.0.0.1", server.port, NULL);
    return 0;
}

static int close_world(void **)
{
    client_close(&client);
    server_stop(&server);
    return 0;
}

static void the_pool_grows_keeps_its_connections_and_shrinks(void **)
{
    write_all(WRITES, "/slow");
    unsigned connections = atomic_load(&server.connections);
    write_all(HTTP_LATE_CONNECTIONS_MAX / 2, "/slow");
    assert_int_equal(atomic_load(&server.connections), connections);

    client.transport->lanes[HTTP_LANE_LOCK].window.closes_ns -= WINDOW_KEEP_NS;
    for (unsigned i = 0; i < connections; i++)
        write_all(1, "/quick");
    client_reach(&client, &server.ended, connections - HTTP_LOCK_CONNECTIONS_MAX);
}

/* Rule "unanswered writes": a write that was given up ends at once, and is not sent again. */
static void a_frozen_window_lets_others_pass_and_can_be_cancelled(void **)
{
    struct probe other;
    write_all(WRITES, "/slow");
    start_writes(HTTP_LATE_CONNECTIONS_MAX, "/hang");
    client_reach(&client, &hanging, HTTP_LATE_CONNECTIONS_MAX);
    start_put(&other, "/quick", 5 * S);
    expect_served(&other);

    for (unsigned i = 0; i < HTTP_LATE_CONNECTIONS_MAX; i++)
        client_cancel(&client, &writes[i]);
    assert_true(server_reaches(&server.resets, HTTP_LATE_CONNECTIONS_MAX)); /* without a turn of the loop */
    write_all(1, "/slow");
    assert_int_equal(atomic_load(&hanging), HTTP_LATE_CONNECTIONS_MAX);
}

/* This can fail only with libcurl 8.22 or later, see http_pool_distrust(). */
static void a_request_passes_any_number_of_closed_connections(void **)
{
    write_all(WRITES, "/slow");
    http_pool_distrust(&client.transport->pools[HTTP_POOL_LOCK], LEASEHOLD_NEVER);
    write_all(1, "/quick");
    assert_int_equal(atomic_load(&server.requests), WRITES + 1);
}

/* The time in the queue counts, so a renewal keeps the time for its second try. */
static void a_request_that_expires_in_the_queue_says_so(void **)
{
    struct probe last;
    start_writes(WRITES, "/slow");
    start_put(&last, "/hang", S);
    client_finish(&client, &last);
    assert_int_equal(last.outcome, TRANSPORT_NOT_SENT);
    assert_non_null(strstr(last.message, "PUT waited too long in the queue of this process: raise renew-deadline"));
    probe_clear(&last);
    for (unsigned i = 0; i < WRITES; i++)
        probe_clear(&writes[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_pool_grows_keeps_its_connections_and_shrinks, open_world, close_world),
        cmocka_unit_test_setup_teardown(a_frozen_window_lets_others_pass_and_can_be_cancelled, open_world, close_world),
        cmocka_unit_test_setup_teardown(a_request_passes_any_number_of_closed_connections, open_world, close_world),
        cmocka_unit_test_setup_teardown(a_request_that_expires_in_the_queue_says_so, open_world, close_world),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
