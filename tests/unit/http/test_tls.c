/* Trust, client certificates, names and passwords over TLS, and how failures are explained. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "newer_libcurl.h"
#include "tls_world.h"

static void a_server_is_trusted_by_its_authority(void **)
{
    struct front front = {};
    char inline_ca[5000];
    front_start(&front, "server", NULL, NULL);
    expect(&front, ", certificate-authority: ca.pem", "", TRANSPORT_ANSWERED, 200, NULL);
    snprintf(inline_ca, sizeof inline_ca, ", certificate-authority-data: %s", data_of("ca.pem"));
    expect(&front, inline_ca, "", TRANSPORT_ANSWERED, 200, NULL);
    expect_by(&front, "localhost", inline_ca, "", TRANSPORT_ANSWERED, 200, NULL);
    unsigned asked = atomic_load(&backend.requests);
    expect(&front, "", "", TRANSPORT_NOT_SENT, 0, "the server's certificate is not trusted");
    expect(&front, ", certificate-authority: stranger-ca.pem", "", TRANSPORT_NOT_SENT, 0, "check the certificate authority");
    put("broken.pem", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
    expect(&front, ", certificate-authority: broken.pem", "", TRANSPORT_NOT_SENT, 0, "certificate");
    assert_int_equal(atomic_load(&backend.requests), asked);
    expect(&front, ", insecure-skip-tls-verify: true", "", TRANSPORT_ANSWERED, 200, NULL);
    front_stop(&front);
}

/* The machine trusts another authority, too. It must not pose as the server of a cluster that names its own, or as the proxy there. */
static void an_authority_of_the_machine_does_not_count_beside_a_named_one(void **)
{
    struct front front = {};
    char machine[96], command[300], proxy[96];
    snprintf(machine, sizeof machine, "%s/machine", folder);
    snprintf(command, sizeof command, "cd '%s' && mkdir machine && cp stranger-ca.pem machine && openssl rehash machine", folder);
    assert_int_equal(system(command), 0);
    front_start(&front, "stranger-server", NULL, NULL);
    newer_libcurl_folder = machine;
    expect(&front, "", "", TRANSPORT_ANSWERED, 200, NULL);
    unsigned asked = atomic_load(&backend.requests);
    expect(&front, ", certificate-authority: ca.pem", "", TRANSPORT_NOT_SENT, 0, "the server's certificate is not trusted");
    snprintf(proxy, sizeof proxy, ", certificate-authority: ca.pem, proxy-url: 'https://127.0.0.1:%u'", front.port);
    expect(&front, proxy, "", TRANSPORT_NOT_SENT, 0, "certificate is not trusted");
    assert_int_equal(atomic_load(&backend.requests), asked);
    newer_libcurl_folder = NULL;
    front_stop(&front);
}

/* One client meets a server of the variable's authority, and then one of the machine's. */
static void a_variable_adds_to_the_authorities_of_the_machine(void **)
{
    char machine[96], command[300], server[64];
    snprintf(machine, sizeof machine, "%s/store", folder);
    snprintf(command, sizeof command, "cd '%s' && mkdir store && cp stranger-ca.pem store && openssl rehash store", folder);
    assert_int_equal(system(command), 0);
    newer_libcurl_folder = machine;
    struct front front = {};
    front_start(&front, "server", NULL, NULL);
    snprintf(server, sizeof server, "https://127.0.0.1:%u", front.port);
    open_config(server, "", "");
    assert_true(asprintf(&config->ssl_cert_file, "%s/ca.pem", folder) > 0);
    for (int second = 0; second < 2; second++) {
        struct probe probe = {};
        if (second)
            front_start(&front, "stranger-server", NULL, NULL);
        client_get(&client, &probe, "/x", 10 * S);
        client_finish(&client, &probe);
        assert_int_equal(probe.status, 200);
        probe_clear(&probe);
        front_stop(&front);
    }
    close_config();
    newer_libcurl_folder = NULL;
}

static void a_certificate_of_another_name_is_refused_unless_named(void **)
{
    struct front front = {};
    char request[SERVER_REQUEST_MAX], host[64];
    front_start(&front, "other", NULL, NULL);
    expect(&front, ", certificate-authority: ca.pem", "", TRANSPORT_NOT_SENT, 0, "tls-server-name");
    expect(&front, ", certificate-authority: ca.pem, tls-server-name: api.example", "", TRANSPORT_ANSWERED, 200, NULL);
    server_copy_last(&backend, request);
    snprintf(host, sizeof host, "\r\nHost: 127.0.0.1:%u\r\n", front.port);
    assert_non_null(strstr(request, host)); /* the name is for the certificate only */
    expect_by(&front, "localhost", ", certificate-authority: ca.pem, tls-server-name: api.example", "", TRANSPORT_ANSWERED, 200, NULL);
    expect(&front, ", certificate-authority: ca.pem, tls-server-name: wrong.example", "", TRANSPORT_NOT_SENT, 0, "not trusted");
    front_stop(&front);
}

static void an_expired_certificate_is_refused(void **)
{
    struct front front = {};
    front_start(&front, "expired", NULL, NULL);
    expect(&front, ", certificate-authority: ca.pem", "", TRANSPORT_NOT_SENT, 0, "certificate has expired");
    front_stop(&front);
}

static void a_client_certificate_is_presented(void **)
{
    struct front front = {};
    char ca[128], user[10000];
    static const char trust[] = ", certificate-authority: ca.pem";
    snprintf(ca, sizeof ca, "%s/ca.pem", folder);
    front_start(&front, "server", "--client-ca", ca);
    expect(&front, trust, "client-certificate: client.pem, client-key: client.key", TRANSPORT_ANSWERED, 200, NULL);
    snprintf(user, sizeof user, "client-certificate-data: %s, client-key-data: %s", data_of("client.pem"), data_of("client.key"));
    expect(&front, trust, user, TRANSPORT_ANSWERED, 200, NULL);
    unsigned asked = atomic_load(&backend.requests);
    /* In TLS 1.3 the client has sent its request by the time it hears of the refusal. */
    expect(&front, trust, "", TRANSPORT_BROKEN, 0, "does the server require a client certificate?");
    expect(&front, trust, "client-certificate: stranger-client.pem, client-key: stranger-client.key", TRANSPORT_BROKEN, 0, "broke off");
    expect(&front, trust, "client-certificate: client.pem, client-key: server.key", TRANSPORT_NOT_SENT, 0,
           "the client certificate or key of context \"x\"");
    assert_int_equal(atomic_load(&backend.requests), asked);
    front_stop(&front);
}

/* src/kube refuses such a key, but nothing else may stand between it and libcurl 7.88, which crashes without a password. */
static void an_encrypted_key_does_not_crash(void **)
{
    struct front front = {};
    char command[300], server[64], path[128];
    snprintf(command, sizeof command, "openssl pkcs8 -topk8 -v2 aes-256-cbc -passout pass:x -in '%s/client.key' -out '%s/locked.key'",
             folder, folder);
    assert_int_equal(system(command), 0);
    snprintf(path, sizeof path, "%s/locked.key", folder);
    front_start(&front, "server", NULL, NULL);
    snprintf(server, sizeof server, "https://127.0.0.1:%u", front.port);
    struct probe probe = {};
    load_config(server, ", certificate-authority: ca.pem", "client-certificate: client.pem, client-key: client.key");
    FILE *file = fopen(path, "r");
    free(config->client_key.data);
    config->client_key.data = calloc(1, 8192);
    config->client_key.size = fread(config->client_key.data, 1, 8191, file);
    fclose(file);
    free(config->client_key_file);
    config->client_key_file = NULL;
    memset(&client, 0, sizeof client);
    client_open_config(&client, config, &(struct http_options){});
    client_get(&client, &probe, "/x", PATIENCE_NS);
    client_finish(&client, &probe);
    assert_int_equal(probe.outcome, TRANSPORT_NOT_SENT);
    assert_non_null(strstr(probe.message, "client certificate or key"));
    probe_clear(&probe);
    close_config();
    front_stop(&front);
}

static void an_encrypted_key_is_opened_by_its_passphrase(void **)
{
    struct front front = {};
    char command[300], ca[128];
    snprintf(command, sizeof command, "openssl pkcs8 -topk8 -v2 aes-256-cbc -passout pass:right -in '%s/client.key' -out '%s/locked.key'",
             folder, folder);
    assert_int_equal(system(command), 0);
    snprintf(ca, sizeof ca, "%s/ca.pem", folder);
    front_start(&front, "server", "--client-ca", ca);
    overrides = (struct kube_overrides){ .key_passphrase = "right" };
    expect(&front, ", certificate-authority: ca.pem", "client-certificate: client.pem, client-key: locked.key", TRANSPORT_ANSWERED, 200,
           NULL);
    overrides = (struct kube_overrides){ .key_passphrase = "wrong" };
    expect(&front, ", certificate-authority: ca.pem", "client-certificate: client.pem, client-key: locked.key", TRANSPORT_NOT_SENT, 0,
           "the client certificate or key");
    overrides = (struct kube_overrides){};
    front_stop(&front);
}

static void name_and_password_are_sent_at_once(void **)
{
    struct front front = {};
    char request[SERVER_REQUEST_MAX];
    front_start(&front, "server", NULL, NULL);
    expect(&front, ", certificate-authority: ca.pem", "username: Aladdin, password: 'open sesame'", TRANSPORT_ANSWERED, 200, NULL);
    server_copy_last(&backend, request);
    assert_non_null(strstr(request, "\r\nAuthorization: Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==\r\n")); /* as in RFC 7617 */
    overrides = (struct kube_overrides){ .token = "t" };
    expect(&front, ", certificate-authority: ca.pem", "token: old", TRANSPORT_ANSWERED, 200, NULL);
    server_copy_last(&backend, request);
    assert_non_null(strstr(request, "\r\nAuthorization: Bearer t\r\n"));
    assert_null(strstr(request, "Basic"));
    overrides = (struct kube_overrides){};
    front_stop(&front);
}

/* A server that requires a client certificate, and refuses it within the handshake, as with TLS 1.2. The front closes the connection
 * without an alert then. */
static void alerting_server_start(struct front *server)
{
    char text[512] = "", *at = NULL;
    int in[2], out[2];
    assert_int_equal(pipe2(in, O_CLOEXEC), 0);
    assert_int_equal(pipe2(out, O_CLOEXEC), 0);
    server->pid = fork();
    if (server->pid == 0) {
        dup2(in[0], 0);
        dup2(out[1], 1);
        dup2(out[1], 2);
        if (chdir(folder) == 0)
            execlp("openssl", "openssl", "s_server", "-accept", "127.0.0.1:0", "-cert", "server.pem", "-key", "server.key", "-CAfile",
                   "ca.pem", "-Verify", "1", "-verify_return_error", "-tls1_2", "-www", NULL);
        _exit(127);
    }
    close(in[0]);
    close(out[1]);
    server->input = in[1];
    server->output = out[0];
    for (size_t size = 0; !(at = strstr(text, "ACCEPT 127.0.0.1:")) || !strchr(at, '\n');) {
        ssize_t n = read(server->output, text + size, sizeof text - 1 - size);
        assert_true(n > 0 || (n < 0 && errno == EINTR));
        size += n > 0 ? (size_t)n : 0;
    }
    server->port = (unsigned)atoi(strchr(at, ':') + 1);
}

static void a_rejected_client_certificate_is_told(void **)
{
    struct front server = {};
    static const char trust[] = ", certificate-authority: ca.pem", words[] = "the server rejected the client certificate of context \"x\"";
    alerting_server_start(&server);
    expect(&server, trust, "client-certificate: client.pem, client-key: client.key", TRANSPORT_ANSWERED, 200, NULL);
    expect(&server, trust, "client-certificate: stranger-client.pem, client-key: stranger-client.key", TRANSPORT_NOT_SENT, 0, words);
    expect(&server, trust, "client-certificate: expired.pem, client-key: expired.key", TRANSPORT_NOT_SENT, 0, words);
    kill(server.pid, SIGKILL);
    front_stop(&server);
}

static void serve_a_broken_handshake(struct server *, int fd, unsigned)
{
    char byte;
    (void)!read(fd, &byte, 1); /* the rest is left unread, so that the connection ends with a reset */
}

static void a_broken_handshake_is_no_fault_of_a_certificate(void **)
{
    struct server breaking;
    server_start(&breaking, serve_a_broken_handshake);
    expect(&(struct front){ .port = breaking.port }, ", certificate-authority: ca.pem",
           "client-certificate: client.pem, client-key: client.key", TRANSPORT_NOT_SENT, 0, "TLS failed");
    server_stop(&breaking);
}

static void serve_by_path(struct server *s, int fd, unsigned)
{
    char request[SERVER_REQUEST_MAX];
    while (server_read_text(s, fd, request)) {
        if (strstr(request, "/never")) {
            server_wait_end(s, fd);
            return;
        }
        if (strstr(request, "/gone"))
            return;
        if (strstr(request, "/watch")) {
            server_write(fd, "HTTP/1.1 200 X\r\nTransfer-Encoding: chunked\r\n\r\n");
            for (int i = 0; i < 3 && server_sleep(s, 20 * MS); i++)
                server_write(fd, "5\r\nhello\r\n");
            server_write(fd, "0\r\n\r\n");
            continue;
        }
        server_answer(fd, 200, "{}");
    }
}

static void connections_and_streams_work_as_without_tls(void **)
{
    struct front front = {};
    char server[64];
    front_start(&front, "server", NULL, NULL);
    snprintf(server, sizeof server, "https://127.0.0.1:%u", front.port);
    open_config(server, ", certificate-authority: ca.pem", "");
    unsigned before = atomic_load(&backend.connections), ended = atomic_load(&backend.ended);
    for (int i = 0; i < 10; i++) {
        struct probe probe = {};
        client_get(&client, &probe, "/x", PATIENCE_NS);
        client_finish(&client, &probe);
        assert_int_equal(probe.status, 200);
        probe_clear(&probe);
    }
    assert_int_equal(atomic_load(&backend.connections), before + 1);
    struct probe watch = {}, never = {}, next = {};
    client_watch(&client, &watch, "/watch", 3 * S, S);
    client_finish(&client, &watch);
    assert_string_equal(watch.data, "hellohellohello");
    client_get(&client, &never, "/never", 200 * MS);
    client_finish(&client, &never);
    assert_int_equal(never.outcome, TRANSPORT_TIMED_OUT);
    assert_true(server_reaches(&backend.ended, ended + 1)); /* the front saw it go */
    client_get(&client, &next, "/x", PATIENCE_NS);
    client_finish(&client, &next);
    assert_int_equal(next.status, 200);
    assert_true(client.longest_ns < 50 * MS);
    probe_clear(&watch);
    probe_clear(&never);
    probe_clear(&next);
    close_config();
    front_stop(&front);
}

static void who_was_served_needs_no_client_certificate(void **)
{
    struct front front = {};
    char server[64];
    front_start(&front, "server", NULL, NULL);
    snprintf(server, sizeof server, "https://127.0.0.1:%u", front.port);
    for (int served = 0; served < 2; served++) {
        struct probe probe = {};
        open_config(server, ", certificate-authority: ca.pem", "");
        if (served) {
            client_get(&client, &probe, "/x", PATIENCE_NS);
            client_finish(&client, &probe);
            assert_int_equal(probe.status, 200);
            probe_clear(&probe);
        }
        client_get(&client, &probe, "/gone", PATIENCE_NS);
        client_finish(&client, &probe);
        assert_int_equal(probe.outcome, TRANSPORT_BROKEN);
        assert_int_equal(!strstr(probe.message, "client certificate"), served);
        probe_clear(&probe);
        close_config();
    }
    front_stop(&front);
}

static void speaking_past_each_other_is_told(void **)
{
    struct front front = { .port = backend.port };
    char server[64];
    struct probe probe = {};
    expect_by(&front, "127.0.0.1", ", certificate-authority: ca.pem", "", TRANSPORT_NOT_SENT, 0, NULL); /* TLS to HTTP */
    front.port = 0;
    front_start(&front, "server", NULL, NULL);
    snprintf(server, sizeof server, "http://127.0.0.1:%u", front.port); /* HTTP to TLS */
    open_config(server, "", "");
    client_get(&client, &probe, "/x", PATIENCE_NS);
    client_finish(&client, &probe);
    assert_int_equal(probe.outcome, TRANSPORT_BROKEN);
    probe_clear(&probe);
    close_config();
    front_stop(&front);
}

static int make_world(void **)
{
    return tls_world_make(serve_by_path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_server_is_trusted_by_its_authority),
        cmocka_unit_test(an_authority_of_the_machine_does_not_count_beside_a_named_one),
        cmocka_unit_test(a_variable_adds_to_the_authorities_of_the_machine),
        cmocka_unit_test(a_certificate_of_another_name_is_refused_unless_named),
        cmocka_unit_test(an_expired_certificate_is_refused),
        cmocka_unit_test(a_client_certificate_is_presented),
        cmocka_unit_test(an_encrypted_key_does_not_crash),
        cmocka_unit_test(an_encrypted_key_is_opened_by_its_passphrase),
        cmocka_unit_test(name_and_password_are_sent_at_once),
        cmocka_unit_test(a_rejected_client_certificate_is_told),
        cmocka_unit_test(a_broken_handshake_is_no_fault_of_a_certificate),
        cmocka_unit_test(connections_and_streams_work_as_without_tls),
        cmocka_unit_test(who_was_served_needs_no_client_certificate),
        cmocka_unit_test(speaking_past_each_other_is_told),
    };
    return cmocka_run_group_tests(tests, make_world, tls_world_remove);
}
