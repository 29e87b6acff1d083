/* The endpoints over real sockets, beside an election whose requests are played by hand. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <arpa/inet.h>
#include <cmocka.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "httpd/httpd.h"
#include "status_server/status_server.h"
#include "script.h"
#include "service_state/liveness_error.h"

enum { PATIENCE_MS = 20000 };

static struct sockaddr_in address;
static char answer[1 << 16];
static size_t answer_size;

static int connect_and_send(const char *request)
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(write(fd, request, strlen(request)), (ssize_t)strlen(request));
    answer_size = 0;
    answer[0] = '\0';
    return fd;
}

/* Reads until `wanted` is there, or until the end where it is NULL. Returns whether it came; the loop's side is played meanwhile if
 * `p` is given. */
static bool receive(int fd, const char *wanted, struct status_server *p)
{
    for (;;) {
        struct pollfd fds[] = { { .fd = fd, .events = POLLIN }, { .fd = p ? status_server_fd(p) : -1, .events = POLLIN } };
        assert_true(poll(fds, 2, PATIENCE_MS) > 0);
        if (fds[1].revents)
            status_server_turned(p);
        if (!fds[0].revents)
            continue;
        ssize_t got = read(fd, answer + answer_size, sizeof answer - 1 - answer_size);
        if (got <= 0)
            return !wanted;
        answer_size += (size_t)got;
        answer[answer_size] = '\0';
        if (wanted && strstr(answer, wanted))
            return true;
    }
}

static void get(struct status_server *p, const char *path)
{
    char request[256];
    snprintf(request, sizeof request, "GET %s HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n", path);
    int fd = connect_and_send(request);
    receive(fd, NULL, p);
    close(fd);
}

static void is(const char *status, const char *part)
{
    if (strncmp(answer, status, strlen(status)) != 0 || !strstr(answer, part))
        fail_msg("wanted %s … %s, not:\n%s", status, part, answer);
}

static struct status_server *serve(leasehold_group *g)
{
    char sentence[MESSAGE_MAX] = "";
    struct status_server *p = NULL;
    socklen_t size = sizeof address;
    int fd = httpd_socket("127.0.0.1:0", STATUS_SERVER_BACKLOG, sentence, sizeof sentence);
    assert_true(fd >= 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    assert_int_equal(status_server_open(fd, &g, 1, NULL, &p, sentence), 0);
    return p;
}

/* Writes zeros over the start time: it is the wall clock's here, and the script's there. */
static const char *without_start_time(char *text)
{
    char *at = strstr(text, "\nleasehold_start_time_seconds{name=\"g\"} ");
    assert_non_null(at);
    for (at = strchr(at, '}') + 2; *at != '\n'; at++)
        *at = '0';
    return text;
}

static void programs_get_the_same_metrics(void **)
{
    static char text[1 << 16];
    struct script *w = script_open("statistics", "yes");
    leasehold_group *g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct status_server *p = serve(g);
    script_lead(w);
    get(p, "/metrics");
    char *body = strstr(answer, "\r\n\r\n");
    assert_non_null(body);
    assert_int_equal(leasehold_service_metrics(w->s, text, sizeof text), strlen(body + 4));
    assert_string_equal(without_start_time(text), without_start_time(body + 4));
    status_server_close(p);
    leasehold_group_unref(g);
    script_close(w);
}

static void answers_follow_the_election(void **)
{
    struct script *w = script_open("statistics", "yes");
    leasehold_group *g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct status_server *p = serve(g);
    get(p, "/livez");
    is("HTTP/1.1 200", "ok");
    get(p, "/readyz");
    is("HTTP/1.1 503", "not been read");
    get(p, "/leader");
    is("HTTP/1.1 503", "\"holder\":null");
    script_lead(w);
    get(p, "/readyz");
    is("HTTP/1.1 200", "ok");
    get(p, "/leader");
    is("HTTP/1.1 200", "\"leading\":true,\"holder\":\"a\",\"address\":null,\"fencing_token\":\"10\"");
    get(p, "/leader?group=g");
    is("HTTP/1.1 200", "\"group\":\"g\"");
    get(p, "/leader?group=h");
    is("HTTP/1.1 404", "no such group");
    get(p, "/");
    is("HTTP/1.1 200", "{\"name\":\"a\"}");
    get(p, "/metrics");
    is("HTTP/1.1 200", "\nleader_election_master_status{name=\"g\"} 1\n");
    get(p, "/nothing");
    is("HTTP/1.1 404", "/livez");
    get(p, "/livezz");
    is("HTTP/1.1 404", "/livez");
    status_server_close(p);
    leasehold_group_unref(g);
    script_close(w);
}

static void a_renewed_stop_is_not_leading(void **)
{
    struct script *w = script_open("statistics", "yes");
    leasehold_group *g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct status_server *p = serve(g);
    script_lead(w);
    script_end_term(w, g);

    for (int seconds = 0; seconds < 20; seconds++) {
        script_serve(w, true);
        get(p, "/leader");
        is("HTTP/1.1 503", "\"leading\":false");
        get(p, "/metrics");
        is("HTTP/1.1 200", "\nleader_election_master_status{name=\"g\"} 0\n");
        script_advance(w, 1000);
    }
    assert_true(w->version > 12); /* it was renewed several times */
    status_server_close(p);
    leasehold_group_unref(g);
    script_close(w);
}

static void a_metric_shows_failing_requests_until_one_is_answered(void **)
{
    struct script *w = script_open("statistics", "no");
    leasehold_group *g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct status_server *p = serve(g);
    struct call *read = script_take(w, "GET", "/leases/g");
    script_stream_open(w, script_take_watch(w, "watch="));
    script_fail(w, read, TRANSPORT_NOT_SENT, "cannot connect");
    get(p, "/metrics");
    is("HTTP/1.1 200", "\nleasehold_requests_failing{name=\"g\"} 1\n");

    script_advance(w, 1000);
    script_answer(w, script_take(w, "GET", "/leases/g"), 200, script_lease("b", 10, 37));
    get(p, "/metrics");
    is("HTTP/1.1 200", "\nleasehold_requests_failing{name=\"g\"} 0\n");
    status_server_close(p);
    leasehold_group_unref(g);
    script_close(w);
}

static bool counts_as_probe(struct status_server *p, const char *path, const char *agent)
{
    char request[256];
    int64_t before_ns = status_server_probed_ns(p);
    snprintf(request, sizeof request, "GET %s HTTP/1.1\r\nHost: h\r\nUser-Agent: %s\r\nConnection: close\r\n\r\n", path, agent);
    int fd = connect_and_send(request);
    receive(fd, NULL, p);
    close(fd);
    return status_server_probed_ns(p) > before_ns;
}

static void only_probes_show_that_the_kubelet_runs(void **)
{
    struct script *w = script_open("statistics", "yes");
    leasehold_group *g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct status_server *p = serve(g);
    assert_false(counts_as_probe(p, "/metrics", "Prometheus/3.5.0"));
    assert_false(counts_as_probe(p, "/leader", "curl/7.88.1"));
    assert_int_equal(status_server_probed_ns(p), 0);

    assert_true(counts_as_probe(p, "/readyz", "a-proxy"));
    assert_true(counts_as_probe(p, "/readyz?worker", "kube-probe/1.34"));
    assert_true(counts_as_probe(p, "/livez", "kube-probe/1.34"));
    assert_true(counts_as_probe(p, "/healthz", "kube-probe/1.34"));
    assert_false(counts_as_probe(p, "/readyz", "a-monitor"));
    status_server_close(p);
    leasehold_group_unref(g);
    script_close(w);
}

static void what_a_restart_cures_is_shown(void **)
{
    int one = 0, two = 0;
    struct script *w = script_open(NULL, NULL);
    leasehold_group *g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct status_server *p = serve(g);
    liveness_error_set(&one, "the configuration has changed: restart it");
    liveness_error_set(&two, NULL); /* that one is well */
    get(p, "/livez");
    is("HTTP/1.1 503", "\r\n\r\nthe configuration has changed: restart it\n");
    liveness_error_set(&one, NULL);
    get(p, "/healthz");
    is("HTTP/1.1 200", "ok");
    status_server_close(p);
    leasehold_group_unref(g);
    script_close(w);
}

static void only_get_and_head(void **)
{
    struct script *w = script_open(NULL, NULL);
    leasehold_group *g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct status_server *p = serve(g);
    int fd = connect_and_send("POST /leader HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
    receive(fd, NULL, p);
    is("HTTP/1.1 405", "Allow: GET, HEAD");
    close(fd);
    fd = connect_and_send("HEAD / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");
    receive(fd, NULL, p);
    is("HTTP/1.1 200", "Content-Length: ");
    assert_string_equal(strstr(answer, "\r\n\r\n"), "\r\n\r\n");
    close(fd);
    status_server_close(p);
    leasehold_group_unref(g);
    script_close(w);
}

/* Until `fd` has data, sends a probe and connects a new reader ten times a second. */
static void disturb_until_readable(int fd)
{
    enum { EVERY_MS = 100 };
    for (int ms = 0; poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, EVERY_MS) == 0; ms += EVERY_MS) {
        assert_true(ms < PATIENCE_MS);
        close(connect_and_send("GET /livez HTTP/1.1\r\nHost: h\r\n\r\n"));
        close(connect_and_send("GET /events HTTP/1.1\r\nHost: h\r\n\r\n"));
    }
}

static void a_loop_that_does_not_turn_is_not_alive(void **)
{
    struct script *w = script_open(NULL, NULL);
    leasehold_group *g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct status_server *p = serve(g);
    get(NULL, "/livez");
    is("HTTP/1.1 503", "has not responded");

    int fd = connect_and_send("GET /livez HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");
    disturb_until_readable(fd);
    receive(fd, NULL, NULL);
    close(fd);
    is("HTTP/1.1 503", "has not responded");

    get(p, "/livez");
    is("HTTP/1.1 200", "ok");
    status_server_close(p);
    leasehold_group_unref(g);
    script_close(w);
}

static void events_begin_with_the_present(void **)
{
    struct script *w = script_open(NULL, NULL);
    leasehold_group *g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    script_lead(w);
    struct status_server *p = serve(g);
    status_server_send(p, "warning", "{\"too\":\"early\"}", strlen("{\"too\":\"early\"}"));
    int fd = connect_and_send("GET /events HTTP/1.1\r\nHost: h\r\n\r\n");
    assert_true(receive(fd, "event: present\ndata: {\"group\":\"g\"", p));
    status_server_send(p, "new_leader", "{\"n\":1}", 7);
    status_server_send(p, "stop_work", "{\"n\":2}", 7);
    assert_true(receive(fd, "event: stop_work\ndata: {\"n\":2}\n\n", p));
    assert_non_null(strstr(answer, "event: new_leader\ndata: {\"n\":1}\n\n"));
    assert_null(strstr(answer, "early"));
    close(fd);
    /* It left; what is told from now on goes to nobody, and the end is clean with a reader still there. */
    fd = connect_and_send("GET /events HTTP/1.1\r\nHost: h\r\n\r\n");
    assert_true(receive(fd, "event: present", p));
    status_server_close(p);
    assert_true(receive(fd, NULL, NULL));
    close(fd);
    leasehold_group_unref(g);
    script_close(w);
}

static void a_reader_that_takes_nothing_is_cut(void **)
{
    struct script *w = script_open(NULL, NULL);
    leasehold_group *g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct status_server *p = serve(g);
    static char line[100000];
    memset(line, 'x', sizeof line);
    int fd = connect_and_send("GET /events HTTP/1.1\r\nHost: h\r\n\r\n");
    assert_true(receive(fd, "event: present", p));
    /* The kernel takes some megabytes; then it is cut, and that is a reset or an end for who reads at last. */
    bool cut = false;
    for (int i = 0; i < 2000 && !cut; i++) {
        struct pollfd hung = { .fd = fd, .events = POLLRDHUP };
        status_server_send(p, "warning", line, sizeof line);
        cut = poll(&hung, 1, 5) > 0 && (hung.revents & (POLLHUP | POLLRDHUP | POLLERR));
    }
    assert_true(cut);
    close(fd);
    get(p, "/livez");
    is("HTTP/1.1 200", "ok");
    status_server_close(p);
    leasehold_group_unref(g);
    script_close(w);
}

/* A kubelet that is refused restarts the Pod, whoever else is connected. */
static void probes_get_through_beside_readers_and_idlers(void **)
{
    struct script *w = script_open(NULL, NULL);
    leasehold_group *g = script_group(w, "g", LEASEHOLD_CANDIDATE);
    struct status_server *p = serve(g);
    int fds[STATUS_SERVER_READERS_MAX + STATUS_SERVER_CONNECTIONS_MAX];
    size_t count = 0;
    for (; count < STATUS_SERVER_READERS_MAX; count++) {
        fds[count] = connect_and_send("GET /events HTTP/1.1\r\nHost: h\r\n\r\n");
        assert_true(receive(fds[count], "event: present", p));
    }
    get(p, "/events");
    is("HTTP/1.1 503", "32 readers already");
    for (; count < sizeof fds / sizeof fds[0]; count++)
        fds[count] = connect_and_send(count % 2 ? "GET /li" : "GET /leader HTTP/1.1\r\nHost: h\r\n\r\n");
    get(p, "/livez");
    is("HTTP/1.1 200", "ok");
    close(fds[0]); /* a reader that left makes room for another */
    fds[0] = connect_and_send("GET /events HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");
    while (!receive(fds[0], "event: present", p)) { /* not seen to have left yet */
        close(fds[0]);
        fds[0] = connect_and_send("GET /events HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");
    }
    while (count > 0)
        close(fds[--count]);
    status_server_close(p);
    leasehold_group_unref(g);
    script_close(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(answers_follow_the_election),
        cmocka_unit_test(a_renewed_stop_is_not_leading),
        cmocka_unit_test(a_metric_shows_failing_requests_until_one_is_answered),
        cmocka_unit_test(only_probes_show_that_the_kubelet_runs),
        cmocka_unit_test(programs_get_the_same_metrics),
        cmocka_unit_test(what_a_restart_cures_is_shown),
        cmocka_unit_test(only_get_and_head),
        cmocka_unit_test(a_loop_that_does_not_turn_is_not_alive),
        cmocka_unit_test(events_begin_with_the_present),
        cmocka_unit_test(a_reader_that_takes_nothing_is_cut),
        cmocka_unit_test(probes_get_through_beside_readers_and_idlers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
