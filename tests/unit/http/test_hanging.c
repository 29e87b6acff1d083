/* Requests that hang, and what others do meanwhile: a read or a release must get through while a write stands open. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "harness.h"

static struct server server;
static struct client client;
static atomic_uint frozen; /* connections below this number answer nothing any more */

static void open_world(server_fn *serve)
{
    memset(&client, 0, sizeof client);
    atomic_store(&frozen, 0);
    server_start(&server, serve);
    client_open(&client, "127.0.0.1", server.port, NULL);
}

static void close_world(void)
{
    client_close(&client);
    server_stop(&server);
}

/* Answers after a moment, so that requests made together take a connection each. */
static void serve_unless_frozen(struct server *s, int fd, unsigned index)
{
    while (server_read(s, fd)) {
        server_sleep(s, 20 * MS);
        if (index < atomic_load(&frozen)) {
            server_wait_end(s, fd);
            return;
        }
        server_answer(fd, 200, "{}");
    }
}

static void start_put(struct probe *probe, int64_t limit_ns)
{
    client_start(
        &client, probe,
        &(struct transport_request){
            .method = "PUT", .path = "/lock", .body = "{}", .body_size = 2, .content_type = "application/json", .limit_ns = limit_ns });
}

/* Turns the loop for this long; nothing is awaited. */
static void let_pass(int64_t ns)
{
    const unsigned never = 0;
    assert_false(client_turn(&client, &never, 1, ns));
}

static int64_t time_of_get(void)
{
    struct probe probe = {};
    int64_t before = clock_now().boot_ns;
    client_get(&client, &probe, "/lock", 3 * S);
    client_finish(&client, &probe);
    assert_int_equal(probe.status, 200);
    probe_clear(&probe);
    return clock_now().boot_ns - before;
}

/* The network drops what it knew of connections: all that stand are dead, and nobody is told. */
static void a_read_goes_round_a_write_that_hangs(void **)
{
    struct probe first[3], write = {}, release = {};
    memset(first, 0, sizeof first);
    open_world(serve_unless_frozen);
    for (int i = 0; i < 3; i++)
        client_get(&client, &first[i], "/lock", 3 * S);
    for (int i = 0; i < 3; i++) {
        client_finish(&client, &first[i]);
        probe_clear(&first[i]);
    }
    assert_int_equal(atomic_load(&server.connections), 3);
    atomic_store(&frozen, 3);
    start_put(&write, 30 * S);
    client_reach(&client, &server.requests, 4); /* it hangs from when it has left */
    let_pass(HTTP_HANGING_NS);
    assert_int_equal(atomic_load(&server.connections), 3);
    assert_true(time_of_get() < S);
    assert_int_equal(atomic_load(&server.connections), 4);
    assert_true(time_of_get() < S);
    assert_int_equal(atomic_load(&server.connections), 4); /* that one has proved itself */
    start_put(&release, 3 * S);
    client_finish(&client, &release);
    assert_int_equal(release.status, 200);
    assert_int_equal(write.answers, 0);
    client_cancel(&client, &write);
    probe_clear(&release);
    close_world();
}

static void serve_reads(struct server *s, int fd, unsigned)
{
    char request[SERVER_REQUEST_MAX];
    while (server_read_text(s, fd, request)) {
        if (strncmp(request, "PUT", 3) == 0) {
            server_wait_end(s, fd);
            return;
        }
        server_answer(fd, 200, "{}");
    }
}

static void no_number_of_hanging_writes_keeps_a_read_waiting(void **)
{
    enum { N = 20 };
    struct probe writes[N];
    memset(writes, 0, sizeof writes);
    open_world(serve_reads);
    for (int i = 0; i < N; i++)
        start_put(&writes[i], 30 * S);
    client_reach(&client, &server.requests, N);
    assert_int_equal(atomic_load(&server.requests), N); /* as many again at each step: 4, 8, 16, 32 */
    assert_true(time_of_get() < S);
    assert_int_equal(atomic_load(&server.connections), N + 1);
    for (int i = 0; i < N; i++)
        client_cancel(&client, &writes[i]);
    close_world();
}

static void hanging_requests_have_a_limit(void **)
{
    enum { N = HTTP_LATE_CONNECTIONS_MAX + 5 };
    struct probe writes[N];
    memset(writes, 0, sizeof writes);
    open_world(serve_reads);
    for (int i = 0; i < N; i++)
        start_put(&writes[i], 30 * S);
    client_reach(&client, &server.requests, HTTP_LATE_CONNECTIONS_MAX);
    let_pass(2 * HTTP_PATIENCE_NS);
    assert_int_equal(atomic_load(&server.requests), HTTP_LATE_CONNECTIONS_MAX);
    for (int i = 0; i < N; i++)
        client_cancel(&client, &writes[i]);
    assert_true(time_of_get() < S);
    close_world();
}

/* While the queue of a listening socket is full, the kernel drops SYNs, as a broken network does. Returns how many connections the server
 * has got when the request is answered. */
static unsigned connections_of_get_after_lost_packets(bool urgent)
{
    struct probe probe = {};
    open_world(serve_plainly);
    atomic_store(&server.deaf, true);
    assert_int_equal(listen(server.listen_fd, 0), 0);
    int filler = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_in address = { .sin_family = AF_INET, .sin_port = htons(server.port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    assert_int_equal(connect(filler, (struct sockaddr *)&address, sizeof address), 0);
    client_start(&client, &probe, &(struct transport_request){ .method = "GET", .path = "/lock", .limit_ns = 20 * S, .urgent = urgent });
    let_pass(600 * MS);
    assert_int_equal(listen(server.listen_fd, 128), 0);
    atomic_store(&server.deaf, false);
    client_finish(&client, &probe);
    assert_int_equal(probe.status, 200);
    probe_clear(&probe);
    unsigned connections = atomic_load(&server.connections);
    close(filler);
    close_world();
    return connections;
}

static void an_urgent_request_sends_connect_probes(void **)
{
    assert_int_equal(connections_of_get_after_lost_packets(false), 2);
    unsigned connections = 0;
    for (int i = 0; i < 10 && connections < 3; i++) /* on a busy machine the first connection can be faster than a scout */
        connections = connections_of_get_after_lost_packets(true);
    assert_true(connections >= 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_read_goes_round_a_write_that_hangs),
        cmocka_unit_test(no_number_of_hanging_writes_keeps_a_read_waiting),
        cmocka_unit_test(hanging_requests_have_a_limit),
        cmocka_unit_test(an_urgent_request_sends_connect_probes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
