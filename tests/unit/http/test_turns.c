/* What one turn of the loop does at once, and what it leaves to the next. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "harness.h"

enum {
    FLOOD_SIZE = 64 << 20, /* many times what libcurl reads in one step */
    REPORTS_A_TURN = 2,    /* one after libcurl's timer, and one after the socket's event */
};

static struct server server;
static struct client client;
static struct probe probe;

static void serve_flood(struct server *s, int fd, unsigned)
{
    static const char block[1 << 20];
    if (!server_read(s, fd))
        return;

    server_write(fd, "HTTP/1.1 200 OK\r\n\r\n");
    for (size_t sent = 0; sent < FLOOD_SIZE; sent += sizeof block)
        server_write_all(fd, block, sizeof block);
    server_wait_end(s, fd);
}

static void open_world(server_fn *serve)
{
    server_start(&server, serve);
    client_open(&client, "127.0.0.1", server.port, NULL);
}

static int close_world(void **)
{
    client_close(&client);
    server_stop(&server);
    probe_clear(&probe);
    return 0;
}

static size_t received;

/* Meanwhile, the server fills the socket again. */
static void decode_slowly(struct probe *p)
{
    received += p->data_size;
    server_sleep(&server, (int64_t)p->data_size * 10);
    p->data_size = 0;
}

/* As long as a turn lasts, no answer to a renewal is read, and the program's own loop stands still. */
static void a_flooded_stream_ends_each_turn_and_loses_nothing(void **)
{
    open_world(serve_flood);
    probe.then = decode_slowly;
    client_watch(&client, &probe, "/flood", PATIENCE_NS, 0);

    while (received < FLOOD_SIZE) {
        probe.chunks = 0;
        assert_int_equal(loop_wait(client.loop, PATIENCE_NS), 1);
        assert_int_equal(loop_dispatch(client.loop), 0);
        assert_in_range(probe.chunks, 0, REPORTS_A_TURN);
    }
    assert_int_equal(received, FLOOD_SIZE);
}

static void a_request_leaves_in_its_first_turn(void **)
{
    open_world(serve_plainly);
    client_get(&client, &probe, "/connects", PATIENCE_NS);
    client_finish(&client, &probe);
    probe_clear(&probe);

    client_get(&client, &probe, "/renews", PATIENCE_NS);
    assert_int_equal(loop_dispatch(client.loop), 0);
    assert_true(server_reaches(&server.requests, 2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_flooded_stream_ends_each_turn_and_loses_nothing, close_world),
        cmocka_unit_test_teardown(a_request_leaves_in_its_first_turn, close_world),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
