/* What a client can make the server hold: one head, one body where bodies are wanted, one answer, and its place only while nobody else
 * needs it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <errno.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "httpd/httpd.h"

enum { ANSWER_BYTES = 64 * 1024, PATIENCE_S = 60, CONNECTIONS = 4 };

static struct server {
    struct event_base *base;
    struct httpd *http;
    struct sockaddr_in address;
    size_t requests;
    size_t body_bytes; /* of the last request */
    char method[16];
    struct httpd_connection *held; /* a request for /wait that is not answered */
} server;

static size_t libevent_blocks; /* allocated, and not yet freed */

static void *counted_realloc(void *block, size_t size)
{
    libevent_blocks += !block;
    return realloc(block, size);
}

static void *counted_malloc(size_t size)
{
    return counted_realloc(NULL, size);
}

static void counted_free(void *block)
{
    libevent_blocks -= block != NULL;
    free(block);
}

static void answer(void *, struct httpd_connection *c, const struct httpd_request *request)
{
    static char text[ANSWER_BYTES];
    server.requests++;
    server.body_bytes = request->body_bytes;
    snprintf(server.method, sizeof server.method, "%s", request->method);
    memset(text, 'x', sizeof text);
    if (strcmp(request->target, "/wait") == 0)
        server.held = c;
    else
        httpd_reply(c, 200, "text/plain", NULL, text, sizeof text);
}

static int open_server(void **)
{
    char error[256] = "";
    socklen_t size = sizeof server.address;
    server = (struct server){ .base = event_base_new() };
    int fd = httpd_socket("127.0.0.1:0", 64, error, sizeof error);
    assert_true(fd >= 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&server.address, &size), 0);
    server.http = httpd_open(server.base, CONNECTIONS, answer, NULL);
    httpd_listen(server.http, fd);
    return 0;
}

static int close_server(void **)
{
    httpd_close(server.http);
    httpd_free_base(server.base);
    return 0;
}

static int64_t now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Lets the server do all that it can do now. */
static void settle(void)
{
    for (int quiet = 0; quiet < 20; quiet++) {
        size_t before = server.requests;
        event_base_loop(server.base, EVLOOP_NONBLOCK);
        if (server.requests != before)
            quiet = 0;
        usleep(1000);
    }
}

static int connect_client(void)
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), small = 4096;
    assert_true(fd >= 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof small), 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)&server.address, sizeof server.address), 0);
    settle();
    return fd;
}

static void say(int fd, const char *text)
{
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), strlen(text));
    settle();
}

/* Reads until the server has closed, or until so many bytes; returns how many. The first ones are in `start`. */
static size_t receive(int fd, size_t wanted, char start[256])
{
    char part[16384];
    size_t got = 0;
    int64_t end = now_ms() + PATIENCE_S * 1000;

    while (got < wanted && now_ms() < end) {
        event_base_loop(server.base, EVLOOP_NONBLOCK);
        ssize_t size = recv(fd, part, wanted - got < sizeof part ? wanted - got : sizeof part, MSG_DONTWAIT);
        if (size == 0 || (size < 0 && errno != EAGAIN))
            return got;
        for (ssize_t i = 0; i < size; i++, got++)
            if (got < 255)
                start[got] = part[i];
        start[got < 255 ? got : 255] = '\0';
    }
    return got;
}

static void a_body_is_refused_at_its_head(void **)
{
    static const char *const requests[] = {
        "POST / HTTP/1.1\r\nContent-Length: 1048576\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length: 1048576\r\nExpect: 100-continue\r\n\r\n",
        "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n10000\r\n",
    };
    char start[256] = "";
    for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
        int fd = connect_client();
        say(fd, requests[i]);
        assert_int_equal(server.requests, i + 1);
        assert_string_equal(server.method, "POST");
        assert_int_equal(server.body_bytes, 0);
        /* What belongs to the body is no request. */
        say(fd, "GET / HTTP/1.1\r\n\r\n");
        assert_true(receive(fd, SIZE_MAX, start) > ANSWER_BYTES);
        assert_memory_equal(start, "HTTP/1.1 200 OK\r\n", 17);
        assert_non_null(strstr(start, "\r\nConnection: close\r\n"));
        assert_int_equal(server.requests, i + 1);
        close(fd);
    }
}

static void a_get_may_have_a_small_body(void **)
{
    char start[256] = "";
    int fd = connect_client();
    say(fd, "GET / HTTP/1.1\r\nContent-Length: 1024\r\n\r\n");
    assert_int_equal(server.requests, 0);
    for (int i = 0; i < 64; i++)
        say(fd, "0123456789abcdef");
    assert_int_equal(server.requests, 1);
    say(fd, "GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n400\r\n");
    assert_true(receive(fd, ANSWER_BYTES, start) == ANSWER_BYTES);
    close(fd);
    static const char *const larger[] = { "GET / HTTP/1.1\r\nContent-Length: 1025\r\n\r\n",
                                          "GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n401\r\n" };
    for (size_t i = 0; i < sizeof larger / sizeof larger[0]; i++) {
        fd = connect_client();
        say(fd, larger[i]);
        receive(fd, SIZE_MAX, start);
        assert_memory_equal(start, "HTTP/1.1 413 ", 13);
        close(fd);
    }
    assert_int_equal(server.requests, 1);
}

static void a_body_is_taken_where_it_is_wanted(void **)
{
    char start[256] = "";
    httpd_take_bodies(server.http);
    int fd = connect_client();
    say(fd, "POST / HTTP/1.1\r\nContent-Length: 4\r\nExpect: 100-continue\r\n\r\n");
    assert_int_equal(server.requests, 0);
    assert_int_equal(receive(fd, 25, start), 25);
    assert_memory_equal(start, "HTTP/1.1 100 Continue\r\n", 23);
    say(fd, "body");
    assert_int_equal(server.requests, 1);
    assert_int_equal(server.body_bytes, 4);
    close(fd);
}

static void a_client_is_owed_one_answer_at_a_time(void **)
{
    enum { REQUESTS = 500 };
    static const char request[] = "GET / HTTP/1.1\r\n\r\n";
    char all[REQUESTS * sizeof request] = "", start[256] = "";

    int fd = connect_client();
    for (size_t i = 0; i < REQUESTS; i++)
        strcat(all, request);
    say(fd, all);
    /* Some answers are in the kernel's buffers, which are its own affair; each of ours is 64 KiB. */
    size_t handled = server.requests;
    if (handled == 0 || handled > REQUESTS / 2)
        fail_msg("%zu of %d requests were answered to a client that reads nothing", handled, (int)REQUESTS);
    /* Whoever says no more gets all of its answers still. */
    assert_int_equal(shutdown(fd, SHUT_WR), 0);
    assert_true(receive(fd, SIZE_MAX, start) > (size_t)REQUESTS * ANSWER_BYTES);
    assert_int_equal(server.requests, REQUESTS);
    close(fd);
}

static void a_new_client_takes_the_place_that_matters_least(void **)
{
    char start[256] = "";
    int fds[CONNECTIONS];

    /* One waits for its answer, the others: one does not read it, one is to be closed and sends on, one sends half a request. */
    fds[0] = connect_client();
    say(fds[0], "GET /wait HTTP/1.1\r\n\r\n");
    fds[1] = connect_client();
    for (int i = 0; i < 100; i++)
        say(fds[1], "GET / HTTP/1.1\r\n\r\n");
    fds[2] = connect_client();
    say(fds[2], "nonsense\r\n\r\n");
    fds[3] = connect_client();
    say(fds[3], "GET /ha");
    assert_int_equal(httpd_connection_count(server.http), CONNECTIONS);
    for (int i = 0; i < CONNECTIONS; i++) {
        int fd = connect_client();
        say(fd, "GET / HTTP/1.1\r\n\r\n");
        assert_true(receive(fd, ANSWER_BYTES, start) == ANSWER_BYTES);
        assert_memory_equal(start, "HTTP/1.1 200 OK\r\n", 17);
        assert_int_equal(httpd_connection_count(server.http), CONNECTIONS);
        close(fd);
        if (i == 0) { /* the refused one had nothing to lose */
            say(fds[3], "lf HTTP/1.1\r\n\r\n");
            assert_int_equal(receive(fds[3], ANSWER_BYTES, start), ANSWER_BYTES);
        }
    }
    httpd_reply(server.held, 200, "text/plain", NULL, "ok", 2);
    assert_true(receive(fds[0], 17, start) == 17);
    assert_memory_equal(start, "HTTP/1.1 200 OK\r\n", 17);
    for (int i = 0; i < CONNECTIONS; i++)
        close(fds[i]);
}

static void a_server_that_closes_before_the_next_request_frees_its_buffers(void **state)
{
    size_t blocks_before = libevent_blocks;
    open_server(state);
    int fd = connect_client();
    say(fd, "GET /wait HTTP/1.1\r\n\r\nGET / HTTP/1.1\r\n\r\n");
    assert_non_null(server.held);
    assert_true(libevent_blocks > blocks_before);

    httpd_reply(server.held, 200, "text/plain", NULL, "ok", 2); /* defers a callback for the second request */
    close_server(state);
    close(fd);
    assert_int_equal(server.requests, 1);
    assert_int_equal(libevent_blocks, blocks_before);
}

/* ---- clients that stall ---- */

enum { PADDED_BYTES = 1024, PIPELINED = 400 }; /* more answers than the kernel buffers, and then more requests than the input holds */

/* Sends the rest of PIPELINED requests, as far as the socket takes them. The last one closes the connection. */
static void send_pipelined(int fd, size_t *sent)
{
    while (*sent < (size_t)PIPELINED * PADDED_BYTES) {
        char request[PADDED_BYTES + 1];
        bool is_last = *sent / PADDED_BYTES == PIPELINED - 1;
        snprintf(request, sizeof request, "%-*s\r\n\r\n", PADDED_BYTES - 4,
                 is_last ? "GET / HTTP/1.1\r\nConnection: close\r\nPadding:" : "GET / HTTP/1.1\r\nPadding:");
        ssize_t size = send(fd, request + *sent % PADDED_BYTES, PADDED_BYTES - *sent % PADDED_BYTES, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (size <= 0)
            return;
        *sent += (size_t)size;
    }
}

/* A server that does not rest has another callback to run after each turn, so its loop never returns. Then the alarm ends the test. */
static void assert_rests(void)
{
    alarm(PATIENCE_S);
    settle();
    alarm(0);
    assert_int_equal(event_base_get_num_events(server.base, EVENT_BASE_COUNT_ACTIVE), 0);
}

static size_t fill_input(int fd)
{
    size_t sent = 0;
    for (int i = 0; i < 4; i++) {
        send_pipelined(fd, &sent);
        assert_rests();
    }
    assert_true(sent > (server.requests + 2) * PADDED_BYTES + HTTPD_HEAD_BYTES_MAX);
    return sent;
}

static void assert_all_are_answered(int fd, size_t sent)
{
    char start[256];
    size_t total = 0, got;
    do {
        send_pipelined(fd, &sent);
        got = receive(fd, ANSWER_BYTES, start);
        total += got;
    } while (got == ANSWER_BYTES);
    assert_true(total > (size_t)PIPELINED * ANSWER_BYTES);
    close(fd);
}

static int connect_and_wait(void)
{
    int fd = connect_client();
    say(fd, "GET /wait HTTP/1.1\r\n\r\n");
    assert_non_null(server.held);
    return fd;
}

static void a_full_input_rests_behind_unread_answers(void **)
{
    int fd = connect_client();
    assert_all_are_answered(fd, fill_input(fd));
}

static void a_full_input_rests_behind_a_held_request(void **)
{
    int fd = connect_and_wait();
    size_t sent = fill_input(fd);
    httpd_freeze(server.http, true);
    assert_rests();
    httpd_freeze(server.http, false);
    assert_rests();

    httpd_reply(server.held, 200, "text/plain", NULL, "ok", 2);
    assert_all_are_answered(fd, sent);
}

static void a_full_input_rests_behind_a_stream(void **)
{
    int fd = connect_and_wait();
    httpd_stream(server.held, "text/plain");
    size_t sent = fill_input(fd);
    httpd_stream_end(server.held);
    assert_all_are_answered(fd, sent);
}

static void a_stream_ends_if_its_client_has_left_a_full_input(void **)
{
    int fd = connect_and_wait();
    httpd_stream(server.held, "text/plain");
    fill_input(fd);
    close(fd);
    assert_rests();

    for (int64_t end = now_ms() + PATIENCE_S * 1000; httpd_connection_count(server.http) > 0; assert_rests()) {
        assert_true(now_ms() < end);
        httpd_chunk(server.held, ":", 1);
    }
}

static void the_last_answer_waits_for_a_client_that_pauses(void **)
{
    enum { LARGE_BYTES = 16 * 1024 * 1024, PAUSE_MS = 2500 };
    static char large[LARGE_BYTES];
    char start[256];
    int fd = connect_client();
    say(fd, "GET /wait HTTP/1.1\r\nConnection: close\r\n\r\n");
    httpd_reply(server.held, 200, "text/plain", NULL, large, sizeof large);
    for (int64_t end = now_ms() + PAUSE_MS; now_ms() < end;)
        settle();
    assert_true(receive(fd, SIZE_MAX, start) > LARGE_BYTES);

    /* A client that never closes its side is still disconnected. */
    for (int64_t end = now_ms() + PATIENCE_S * 1000; httpd_connection_count(server.http) > 0; settle())
        assert_true(now_ms() < end);
    close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_body_is_refused_at_its_head, open_server, close_server),
        cmocka_unit_test_setup_teardown(a_get_may_have_a_small_body, open_server, close_server),
        cmocka_unit_test_setup_teardown(a_body_is_taken_where_it_is_wanted, open_server, close_server),
        cmocka_unit_test_setup_teardown(a_client_is_owed_one_answer_at_a_time, open_server, close_server),
        cmocka_unit_test_setup_teardown(a_new_client_takes_the_place_that_matters_least, open_server, close_server),
        cmocka_unit_test(a_server_that_closes_before_the_next_request_frees_its_buffers),
        cmocka_unit_test_setup_teardown(a_full_input_rests_behind_unread_answers, open_server, close_server),
        cmocka_unit_test_setup_teardown(a_full_input_rests_behind_a_held_request, open_server, close_server),
        cmocka_unit_test_setup_teardown(a_full_input_rests_behind_a_stream, open_server, close_server),
        cmocka_unit_test_setup_teardown(a_stream_ends_if_its_client_has_left_a_full_input, open_server, close_server),
        cmocka_unit_test_setup_teardown(the_last_answer_waits_for_a_client_that_pauses, open_server, close_server),
    };
    signal(SIGPIPE, SIG_IGN);
    event_set_mem_functions(counted_malloc, counted_realloc, counted_free);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
