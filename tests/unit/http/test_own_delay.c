/* A process that serves its loop late, as under a CPU limit, must not take that for a slow server. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "harness.h"
#include "http/internal.h"

enum { IN_FLIGHT = HTTP_LOCK_CONNECTIONS_MAX, REQUESTS = WINDOW_LONG_QUEUE + IN_FLIGHT, TRIES = 100 };
#define AT_ONCE_NS (HTTP_PATIENCE_NS / 2)
#define OWN_DELAY_NS (HTTP_HANGING_NS + 100 * MS)

static struct server server;
static struct client client;
static struct probe probes[REQUESTS];
static atomic_uint held, allowed, answered; /* requests for /held that have arrived, that may be answered, and that were */

static void serve(struct server *s, int fd, unsigned)
{
    char request[SERVER_REQUEST_MAX];
    while (server_read_text(s, fd, request)) {
        if (strstr(request, "/drip")) {
            server_write(fd, "HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n");
            while (server_sleep(s, 20 * MS))
                server_write(fd, " ");
            return;
        }

        bool is_held = strstr(request, "/held");
        unsigned number = is_held ? atomic_fetch_add(&held, 1) : 0;
        while (is_held && number >= atomic_load(&allowed))
            if (!server_sleep(s, MS))
                return;
        server_answer(fd, 200, "{}");
        atomic_fetch_add(&answered, is_held);
    }
}

static void open_world(int64_t patience_ns)
{
    memset(&client, 0, sizeof client);
    atomic_store(&held, 0);
    atomic_store(&allowed, 0);
    atomic_store(&answered, 0);
    server_start(&server, serve);
    client_open(&client, "127.0.0.1", server.port, &(struct http_options){ .patience_ns = patience_ns });
}

static int close_world(void **)
{
    server_stop(&server); /* first: if it reuses the number of a socket that libcurl has just closed, ThreadSanitizer reports a race */
    client_close(&client);
    for (unsigned i = 0; i < REQUESTS; i++)
        probe_clear(&probes[i]);
    return 0;
}

static const struct http_lane *lane(void)
{
    return &client.transport->lanes[HTTP_LANE_LOCK];
}

static void start(unsigned index, const char *path, int64_t limit_ns)
{
    client_start(&client, &probes[index],
                 &(struct transport_request){ .method = "GET", .path = path, .limit_ns = limit_ns, .deadline = clock_now() });
}

static void turn_until_late(unsigned count)
{
    for (int64_t end_ns = clock_now().boot_ns + PATIENCE_NS; lane()->late_count < count;) {
        assert_true(clock_now().boot_ns < end_ns);
        http_pump_soon(client.transport);
        (void)client_turn(&client, &lane()->late_count, count, 5 * MS);
    }
}

/* The server answers the first `count` requests that `send` starts, and the loop stands still for OWN_DELAY_NS. If a busy machine has
 * made the server slow, the story does not apply, and begins again. */
static void answer_while_the_loop_stands(void (*send)(void), unsigned count, int64_t patience_ns)
{
    for (int i = 0; i < TRIES; i++) {
        if (i > 0)
            close_world(NULL);
        open_world(patience_ns);
        int64_t end_ns = clock_now().boot_ns + AT_ONCE_NS;
        send();
        while (atomic_load(&held) < count && clock_now().boot_ns < end_ns)
            (void)client_turn(&client, &probes[0].answers, 1, MS);

        atomic_store(&allowed, count);
        while (atomic_load(&answered) < count && clock_now().boot_ns < end_ns)
            server_sleep(&server, MS);
        if (clock_now().boot_ns < end_ns) {
            server_sleep(&server, OWN_DELAY_NS);
            return;
        }
    }
    fail_msg("the server never answered at once");
}

static void open_idle_connections(void)
{
    for (unsigned i = 0; i < IN_FLIGHT; i++)
        start(i, "/quick", PATIENCE_NS);
    for (unsigned i = 0; i < IN_FLIGHT; i++) {
        client_finish(&client, &probes[i]);
        probe_clear(&probes[i]);
    }
}

static void expect_no_new_connection(void)
{
    unsigned connections = atomic_load(&server.connections);
    start(IN_FLIGHT, "/quick", PATIENCE_NS);
    client_finish(&client, &probes[IN_FLIGHT]);
    assert_int_equal(atomic_load(&server.connections), connections);
}

static void send_on_all_connections(void)
{
    open_idle_connections();
    for (unsigned i = 0; i < IN_FLIGHT; i++)
        start(i, "/held", PATIENCE_NS);
}

static void unread_answers_allow_no_further_connection(void **)
{
    answer_while_the_loop_stands(send_on_all_connections, IN_FLIGHT, 0);
    expect_no_new_connection();
}

static void send_a_long_queue(void)
{
    for (unsigned i = 0; i < REQUESTS; i++)
        start(i, "/held", PATIENCE_NS);
}

/* Reads the answers, as if the requests had been queued for `queued_ns`, and the window had this size. Returns its answer_ns. */
static int64_t answer_ns_after(bool has_tls, int64_t queued_ns, unsigned extra)
{
    answer_while_the_loop_stands(send_a_long_queue, IN_FLIGHT, PATIENCE_NS);
    client.config.tls = has_tls; /* the answers that wait stay plain */
    assert_int_equal(kube_certificates_new(&client.config, &client.transport->certificates), 0);
    client.transport->lanes[HTTP_LANE_LOCK].window = (struct window){ .extra = extra, .closes_ns = LEASEHOLD_NEVER };
    for (struct transport_call *call = client.transport->calls; call; call = call->next)
        call->started_ns = call->left_ns - queued_ns;
    for (unsigned i = 0; i < IN_FLIGHT; i++)
        client_finish(&client, &probes[i]);
    return lane()->window.answer_ns;
}

static void unread_answers_cost_no_handshake_while_there_is_time(void **)
{
    assert_int_equal(answer_ns_after(true, WINDOW_URGENT_NS, 0), 0);
}

static void unread_answers_open_the_window_if_the_queue_is_old(void **)
{
    assert_true(answer_ns_after(true, WINDOW_URGENT_NS + 1, 0) >= OWN_DELAY_NS);
}

static void unread_answers_always_widen_the_window_without_tls(void **)
{
    assert_true(answer_ns_after(false, 0, WINDOW_URGENT_MAX) >= OWN_DELAY_NS);
}

static void unread_answers_do_not_widen_a_larger_window(void **)
{
    assert_int_equal(answer_ns_after(true, WINDOW_URGENT_NS + 1, WINDOW_URGENT_MAX), 0);
}

static void send_one_that_gets_late(void)
{
    open_idle_connections();
    start(0, "/held", PATIENCE_NS);
    turn_until_late(1);
}

static void a_late_request_with_an_unread_answer_does_not_hang(void **)
{
    answer_while_the_loop_stands(send_one_that_gets_late, 1, MS);
    expect_no_new_connection();
}

static void send_one_that_expires(void)
{
    open_idle_connections();
    start(0, "/held", OWN_DELAY_NS);
}

static void a_timeout_with_an_unread_answer_keeps_idle_connections(void **)
{
    answer_while_the_loop_stands(send_one_that_expires, 1, 0);
    http_on_expiry(client.transport, clock_now()); /* before a timer of libcurl can read the answer */
    client_finish(&client, &probes[0]);
    assert_true(probes[0].timed_out);
    expect_no_new_connection();
}

static void a_silent_server_is_noticed_in_the_first_turn_after_a_delay(void **)
{
    open_world(0);
    start(0, "/held", PATIENCE_NS);
    client_reach(&client, &held, 1);
    server_sleep(&server, OWN_DELAY_NS);
    http_pump_soon(client.transport);
    assert_int_equal(loop_dispatch(client.loop), 0);
    assert_int_equal(lane()->late_count, 1);
}

static void the_pauses_of_a_server_add_up(void **)
{
    open_world(0);
    start(0, "/drip", PATIENCE_NS);
    turn_until_late(1);
}

#define STORY(name) cmocka_unit_test_teardown(name, close_world)

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORY(unread_answers_allow_no_further_connection),
        STORY(unread_answers_cost_no_handshake_while_there_is_time),
        STORY(unread_answers_open_the_window_if_the_queue_is_old),
        STORY(unread_answers_always_widen_the_window_without_tls),
        STORY(unread_answers_do_not_widen_a_larger_window),
        STORY(a_late_request_with_an_unread_answer_does_not_hang),
        STORY(a_timeout_with_an_unread_answer_keeps_idle_connections),
        STORY(a_silent_server_is_noticed_in_the_first_turn_after_a_delay),
        STORY(the_pauses_of_a_server_add_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
