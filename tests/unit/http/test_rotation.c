/* A 401 for a token that was rotated, and one from a server that rejects every token. The token comes from a file or from a plugin. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "harness.h"
#include "http/window.h"
#include "kube/credential.h"

/* A longer queue would get further connections whenever the machine delays the server. */
enum { REQUESTS = WINDOW_LONG_QUEUE, CONNECTIONS = HTTP_LOCK_CONNECTIONS_MAX };

static struct server server;
static struct client client;
static char token_file[64];
static atomic_uint valid;  /* the number of the token that the server accepts */
static atomic_uint broken; /* connections below this number lead to a server that accepts none */
static atomic_uint held;   /* the server answers only when it has received so many requests */

static void serve(struct server *s, int fd, unsigned index)
{
    char request[SERVER_REQUEST_MAX], line[64];
    while (server_read_text(s, fd, request) && server_reaches(&s->requests, atomic_load(&held))) {
        snprintf(line, sizeof line, "\r\nAuthorization: Bearer t%u\r\n", atomic_load(&valid));
        bool accepts = index >= atomic_load(&broken) && strstr(request, line);
        server_answer(fd, accepts ? 200 : 401, "{}");
    }
}

static void rotate(void)
{
    FILE *file = fopen(token_file, "w");
    assert_non_null(file);
    fprintf(file, "t%u\n", atomic_fetch_add(&valid, 1) + 1);
    assert_int_equal(fclose(file), 0);
}

static int open_world(const struct kube_config *config)
{
    strcpy(token_file, "/tmp/leasehold-token-XXXXXX");
    int fd = mkstemp(token_file);
    assert_true(fd >= 0);
    close(fd);
    rotate();

    atomic_store(&broken, 0);
    atomic_store(&held, 0);
    server_start(&server, serve);
    client = (struct client){ .config = *config };
    client_open(&client, "127.0.0.1", server.port, &(struct http_options){ .patience_ns = PATIENCE_NS });
    return 0;
}

static int with_a_file(void **)
{
    return open_world(&(struct kube_config){ .token_file = token_file });
}

static int with_a_plugin(void **)
{
    static char version[] = "client.authentication.k8s.io/v1", shell[] = "/bin/sh", option[] = "-c", owner[] = "user \"dev\"";
    static char script[] = "printf '{\"apiVersion\":\"%s\",\"kind\":\"ExecCredential\",\"status\":{\"token\":\"%s\"}}' $0 $(cat $1)";
    static char *arguments[] = { option, script, version, token_file, NULL }, *environment[] = { NULL };
    static struct kube_exec plugin = { .api_version = version,
                                       .command = shell,
                                       .arguments = arguments,
                                       .environment = environment,
                                       .mode = KUBE_EXEC_NEVER,
                                       .owner = owner };
    return open_world(&(struct kube_config){ .exec = &plugin });
}

static int close_world(void **)
{
    client_close(&client);
    server_stop(&server);
    return unlink(token_file);
}

static void expect(size_t count, int status)
{
    static struct probe probes[REQUESTS];
    memset(probes, 0, sizeof probes);
    for (size_t i = 0; i < count; i++)
        client_get(&client, &probes[i], "/", PATIENCE_NS);
    for (size_t i = 0; i < count; i++) {
        client_finish(&client, &probes[i]);
        assert_int_equal(probes[i].status, status);
        probe_clear(&probes[i]);
    }
}

/* The first requests are in flight together, one on each connection. */
static void expect_all_served(void)
{
    atomic_store(&held, atomic_load(&server.requests) + CONNECTIONS);
    expect(REQUESTS, 200);
}

static void wait_until_the_plugin_may_run(void)
{
    const unsigned never = 0;
    if (client.config.exec)
        assert_false(client_turn(&client, &never, 1, KUBE_CREDENTIAL_PAUSE_NS));
}

/* No request fails, so the service has no reason to pause. Only the requests in flight are repeated. */
static void rotations_cost_no_connection_and_fail_no_request(void **)
{
    expect_all_served();
    for (int i = 0; i < HTTP_REJECTIONS_MAX; i++) {
        unsigned before = atomic_load(&server.requests);
        wait_until_the_plugin_may_run();
        rotate();
        expect_all_served();
        assert_int_equal(atomic_load(&server.requests) - before, REQUESTS + CONNECTIONS);
        assert_int_equal(atomic_load(&server.connections), CONNECTIONS);
    }
}

static void a_server_that_also_rejects_the_second_try_is_left(void **)
{
    expect(1, 200);
    wait_until_the_plugin_may_run();
    atomic_store(&broken, 1);
    expect(1, 401);
    assert_int_equal(atomic_load(&server.requests), 3);
    expect(1, 200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(rotations_cost_no_connection_and_fail_no_request, with_a_file, close_world),
        cmocka_unit_test_setup_teardown(rotations_cost_no_connection_and_fail_no_request, with_a_plugin, close_world),
        cmocka_unit_test_setup_teardown(a_server_that_also_rejects_the_second_try_is_left, with_a_file, close_world),
        cmocka_unit_test_setup_teardown(a_server_that_also_rejects_the_second_try_is_left, with_a_plugin, close_world),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
