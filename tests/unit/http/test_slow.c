/* Servers that are slow, but alive: a request goes on as long as its connection moves on and the answer is useful. */
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tls_world.h"

enum { CHUNK = 16384 };

/* The answers are much later than a busy machine, but earlier than the time limit. A handshake and an answer together take longer than the
 * limit. */
#define LATE_NS (1500 * MS)
#define LIMIT_NS (2500 * MS)

static struct front front;
static struct server server;
static struct client plain;

static int connect_to_front(void)
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_in address = { .sin_family = AF_INET,
                                   .sin_port = htons((uint16_t)front.port),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    return fd;
}

/* Passes on what is there to read, after `late_ns`. Returns false at the end of the connection. */
static bool pass_on(struct server *s, int from, int to, int64_t late_ns)
{
    char data[CHUNK];
    if (!server_sleep(s, late_ns))
        return false;
    ssize_t size = read(from, data, sizeof data);
    return size > 0 && send(to, data, (size_t)size, MSG_NOSIGNAL) == size;
}

/* A line to the TLS front on which all that the server sends is late, the handshake included. */
static void serve_late(struct server *s, int fd, unsigned)
{
    int to = connect_to_front();
    bool open = true;
    while (open && !atomic_load(&s->stopping)) {
        struct pollfd both[] = { { .fd = fd, .events = POLLIN }, { .fd = to, .events = POLLIN } };
        (void)poll(both, 2, 10);
        if (both[0].revents != 0)
            open = pass_on(s, fd, to, 0);
        if (open && both[1].revents != 0)
            open = pass_on(s, to, fd, LATE_NS);
    }
    close(to);
}

static void a_slow_handshake_leaves_time_for_the_answer(void **)
{
    char address[64];
    struct probe probe = {};
    front_start(&front, "server", NULL, NULL);
    server_start(&server, serve_late);
    snprintf(address, sizeof address, "https://127.0.0.1:%u", (unsigned)server.port);
    open_config(address, ", certificate-authority: ca.pem", "");
    client_start(&client, &probe,
                 &(struct transport_request){ .method = "GET", .path = "/lock", .limit_ns = LIMIT_NS, .useful_ns = 60 * S });
    client_turn(&client, &probe.answers, 1, 60 * S);
    client_finish(&client, &probe);
    assert_int_equal(probe.status, 200);
    assert_int_equal(atomic_load(&server.connections), 1);
    probe_clear(&probe);
    close_config();
    server_stop(&server);
    front_stop(&front);
}

/* Sends an answer byte by byte, which takes 3 s in all. */
static void serve_bytes(struct server *s, int fd, unsigned)
{
    static const char answer[] = "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n{  }";
    if (!server_read(s, fd))
        return;
    for (size_t i = 0; i < sizeof answer - 1 && server_sleep(s, 70 * MS); i++)
        server_write_all(fd, &answer[i], 1);
    server_wait_end(s, fd);
}

static void start_plain(struct probe *probe, int64_t limit_ns, int64_t useful_ns)
{
    memset(&plain, 0, sizeof plain);
    server_start(&server, serve_bytes);
    client_open(&plain, "127.0.0.1", server.port, NULL);
    client_start(&plain, probe,
                 &(struct transport_request){ .method = "GET", .path = "/lock", .limit_ns = limit_ns, .useful_ns = useful_ns });
}

static void an_answer_may_come_byte_by_byte(void **)
{
    struct probe probe = {};
    int64_t began_ns = clock_now().boot_ns;
    start_plain(&probe, 2 * S, 60 * S);
    client_turn(&plain, &probe.answers, 1, 60 * S);
    client_finish(&plain, &probe);
    assert_int_equal(probe.status, 200);
    assert_string_equal(probe.body, "{  }");
    assert_in_range(probe.progress, 2, (clock_now().boot_ns - began_ns) / TRANSPORT_PROGRESS_NS);
    probe_clear(&probe);
    client_close(&plain);
    server_stop(&server);
}

static void a_quick_answer_reports_no_progress(void **)
{
    struct probe probe = {};
    memset(&plain, 0, sizeof plain);
    server_start(&server, serve_plainly);
    client_open(&plain, "127.0.0.1", server.port, NULL);
    int64_t began_ns = clock_now().boot_ns;
    client_get(&plain, &probe, "/lock", 60 * S);
    client_finish(&plain, &probe);
    assert_int_equal(probe.status, 200);
    assert_true(probe.progress <= (clock_now().boot_ns - began_ns) / TRANSPORT_PROGRESS_NS); /* 0, unless the machine stalls */
    probe_clear(&probe);
    client_close(&plain);
    server_stop(&server);
}

static void but_only_while_it_is_useful(void **)
{
    struct probe probe = {};
    int64_t began_ns = clock_now().boot_ns;
    start_plain(&probe, 600 * MS, S);
    client_finish(&plain, &probe);
    assert_true(clock_now().boot_ns - began_ns >= S);
    assert_int_equal(probe.outcome, TRANSPORT_TIMED_OUT);
    assert_non_null(strstr(probe.message, "did not answer GET within 1s"));
    probe_clear(&probe);
    client_close(&plain);
    server_stop(&server);
}

static int make_world(void **)
{
    return tls_world_make(serve_plainly);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slow_handshake_leaves_time_for_the_answer),
        cmocka_unit_test(an_answer_may_come_byte_by_byte),
        cmocka_unit_test(a_quick_answer_reports_no_progress),
        cmocka_unit_test(but_only_while_it_is_useful),
    };
    return cmocka_run_group_tests(tests, make_world, tls_world_remove);
}
