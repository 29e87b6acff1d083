/* Several servers behind a balancer, of which one or all answer errors. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "harness.h"

static struct server server;
static struct client client;
static atomic_uint broken; /* connections below this number lead to a server that answers `error` */
static atomic_int error;

static void serve(struct server *s, int fd, unsigned index)
{
    char text[200];
    while (server_read(s, fd)) {
        /* In one piece, so that a watch has ended when its first event is reported. */
        bool fails = index < atomic_load(&broken);
        snprintf(text, sizeof text, "HTTP/1.1 %d X\r\nRetry-After: 3\r\nContent-Length: %s", fails ? atomic_load(&error) : 200,
                 fails ? "5\r\n\r\nerror" : "2\r\n\r\n{}");
        server_write(fd, text);
    }
}

static void open_world(unsigned broken_connections, int status)
{
    memset(&client, 0, sizeof client);
    atomic_store(&broken, broken_connections);
    atomic_store(&error, status);
    server_start(&server, serve);
    client_open(&client, "127.0.0.1", server.port, &(struct http_options){ .patience_ns = PATIENCE_NS });
}

static void close_world(void)
{
    client_close(&client);
    server_stop(&server);
}

static int status_of(enum transport_priority priority, bool stream)
{
    struct probe probe = {};
    client_start(
        &client, &probe,
        &(struct transport_request){ .method = "GET", .path = "/", .limit_ns = PATIENCE_NS, .priority = priority, .stream = stream });
    client_finish(&client, &probe);
    int status = probe.status;
    assert_int_equal(probe.retry_after_ns, 3 * S);
    probe_clear(&probe);
    return status;
}

static int get(void)
{
    return status_of(TRANSPORT_PRIORITY_LOCK, false);
}

static void get_together(size_t count)
{
    static struct probe probes[1000];
    memset(probes, 0, sizeof probes);
    for (size_t i = 0; i < count; i++)
        client_get(&client, &probes[i], "/", PATIENCE_NS);
    for (size_t i = 0; i < count; i++) {
        client_finish(&client, &probes[i]);
        assert_int_equal(probes[i].outcome, TRANSPORT_ANSWERED);
        probe_clear(&probes[i]);
    }
}

static void each_kind_of_request_leaves_a_server_that_fails(void **)
{
    for (int kind = 0; kind < 3; kind++) {
        enum transport_priority priority = kind == 0 ? TRANSPORT_PRIORITY_LOCK : TRANSPORT_PRIORITY_OTHER;
        open_world(2, 500);
        assert_int_equal(status_of(priority, kind == 2), 500);
        assert_int_equal(status_of(priority, kind == 2), 500); /* the balancer has chosen the same server */
        assert_int_equal(status_of(priority, kind == 2), 200);
        close_world();
    }
}

static void a_watch_that_ends_with_an_error_event_moves(void **)
{
    open_world(1, 200);
    assert_int_equal(status_of(TRANSPORT_PRIORITY_OTHER, true), 200);
    assert_int_equal(status_of(TRANSPORT_PRIORITY_OTHER, true), 200);
    assert_int_equal(atomic_load(&server.connections), 2);
    close_world();
}

static void idle_connections_are_left_too(void **)
{
    open_world(0, 503);
    get_together(HTTP_LOCK_CONNECTIONS_MAX);
    atomic_store(&broken, atomic_load(&server.connections));
    assert_int_equal(get(), 503);
    assert_int_equal(get(), 200);
    close_world();
}

static void is_left_only_after_a_row_of(int status)
{
    open_world(1, status);
    for (int i = 1; i < HTTP_REJECTIONS_MAX; i++)
        assert_int_equal(get(), status);
    atomic_store(&error, 409);
    assert_int_equal(get(), 409);
    atomic_store(&error, status);
    for (int i = 0; i < HTTP_REJECTIONS_MAX; i++)
        assert_int_equal(get(), status);
    assert_int_equal(get(), 200);
    close_world();
}

static void a_server_is_left_only_after_429_in_a_row(void **)
{
    is_left_only_after_a_row_of(429);
}

static void a_server_is_left_only_after_401_in_a_row(void **)
{
    is_left_only_after_a_row_of(401);
}

static void a_watch_leaves_a_server_that_answers_401(void **)
{
    open_world(1, 401);
    for (int i = 0; i < HTTP_REJECTIONS_MAX; i++)
        assert_int_equal(status_of(TRANSPORT_PRIORITY_OTHER, true), 401);
    assert_int_equal(status_of(TRANSPORT_PRIORITY_OTHER, true), 200);
    close_world();
}

static void a_thousand_groups_open_few_connections_if_all_servers_fail(void **)
{
    static const int statuses[] = { 401, 429, 500 };
    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++) {
        open_world(SERVER_CONNECTIONS_MAX, statuses[i]);
        int64_t began_ns = clock_now().boot_ns;
        get_together(1000);
        int64_t moves = HTTP_MOVES_MAX + (clock_now().boot_ns - began_ns) / HTTP_MOVE_PERIOD_NS;
        assert_in_range(atomic_load(&server.connections), HTTP_MOVES_MAX, (moves + 1) * HTTP_LOCK_CONNECTIONS_MAX);
        close_world();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_kind_of_request_leaves_a_server_that_fails),
        cmocka_unit_test(a_watch_that_ends_with_an_error_event_moves),
        cmocka_unit_test(idle_connections_are_left_too),
        cmocka_unit_test(a_server_is_left_only_after_429_in_a_row),
        cmocka_unit_test(a_server_is_left_only_after_401_in_a_row),
        cmocka_unit_test(a_watch_leaves_a_server_that_answers_401),
        cmocka_unit_test(a_thousand_groups_open_few_connections_if_all_servers_fail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
