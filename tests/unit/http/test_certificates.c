/* Certificates, keys and tokens that change under a client that runs. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kube/credential.h"
#include "tls_world.h"

static void copy(const char *from, const char *to)
{
    char command[300];
    snprintf(command, sizeof command, "cp '%s/%s' '%s/%s'", folder, from, folder, to);
    assert_int_equal(system(command), 0);
}

/* The outcome of one GET, which is ended without an answer `fails` times first. */
static void expect_served(unsigned fails)
{
    struct probe probe = {};
    for (unsigned i = 0; i <= fails; i++) {
        probe_clear(&probe);
        client_get(&client, &probe, "/x", PATIENCE_NS);
        client_finish(&client, &probe);
        if ((probe.status == 200) != (i == fails))
            fail_msg("request %u of %u: status %d, \"%s\"", i, fails, probe.status, probe.message);
    }
    probe_clear(&probe);
}

/* A whole new authority, for the server and for us, under a client that runs. */
static void a_cluster_may_change_its_authority(void **)
{
    struct front front = {};
    char authority[128], server[64];
    copy("ca.pem", "now-ca.pem");
    copy("client.pem", "now.pem");
    copy("client.key", "now.key");
    snprintf(authority, sizeof authority, "%s/now-ca.pem", folder);
    front_start(&front, "server", "--client-ca", authority);
    snprintf(server, sizeof server, "https://127.0.0.1:%u", front.port);
    open_config(server, ", certificate-authority: now-ca.pem", "client-certificate: now.pem, client-key: now.key");
    expect_served(0);
    front_stop(&front);
    copy("stranger-ca.pem", "now-ca.pem");
    copy("stranger-client.pem", "now.pem");
    copy("stranger-client.key", "now.key");
    front_start(&front, "stranger-server", "--client-ca", authority);
    expect_served(0);
    front_stop(&front);
    copy("client.pem", "now.pem");
    copy("client.key", "now.key");
    snprintf(authority, sizeof authority, "%s/ca.pem", folder);
    front_start(&front, "stranger-server", "--client-ca", authority);
    expect_served(1); /* by TLS 1.3 the request has left by the time that the server refuses our certificate */
    expect_served(0);
    close_config();
    front_stop(&front);
}

/* The server has a new authority, and our file of it was written in part. */
static void a_file_that_cannot_be_taken_is_blamed(void **)
{
    struct front front = {};
    struct probe probe = {};
    char server[64];
    put("half.pem", "-----BEGIN CERTIFICATE-----\nAAAA\n");
    copy("ca.pem", "now-ca.pem");
    front_start(&front, "server", NULL, NULL);
    snprintf(server, sizeof server, "https://127.0.0.1:%u", front.port);
    open_config(server, ", certificate-authority: now-ca.pem", "token: t");
    expect_served(0);
    front_stop(&front);
    copy("half.pem", "now-ca.pem");
    front_start(&front, "stranger-server", NULL, NULL);
    client_get(&client, &probe, "/x", PATIENCE_NS);
    client_finish(&client, &probe);
    assert_non_null(strstr(probe.message, "now-ca.pem cannot be used (it holds no whole PEM): continuing with its last good content"));
    probe_clear(&probe);
    close_config();
    front_stop(&front);
}

/* Files that are of no use, or not yet, are found when a token is refused; each time the connection that stands serves. */
static void what_is_of_no_use_costs_no_connection(void **)
{
    static const struct {
        const char *from, *to;
    } steps[] = {
        { "stranger-ca.pem", "now-ca.pem" }, { "half.pem", "now-ca.pem" }, { "ca.pem", "now-ca.pem" }, { "server.key", "now.key" }
    };
    char tokens[128], server[64], token[16];
    put("half.pem", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n-----BEGIN CERT");
    snprintf(tokens, sizeof tokens, "%s/tokens", folder);
    struct front front = {};
    copy("ca.pem", "now-ca.pem");
    copy("client.pem", "now.pem");
    copy("client.key", "now.key");
    put("tokens", "t\n");
    put("token", "t\n");
    front_start(&front, "server", "--tokens", tokens);
    snprintf(server, sizeof server, "https://127.0.0.1:%u", front.port);
    open_config(server, ", certificate-authority: now-ca.pem", "tokenFile: token, client-certificate: now.pem, client-key: now.key");
    expect_served(0);
    unsigned connections = atomic_load(&backend.connections);
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        copy(steps[i].from, steps[i].to);
        snprintf(token, sizeof token, "t%zu\n", i);
        put("tokens", token);
        put("token", token);
        expect_served(0);
        expect_served(0);
        assert_int_equal(atomic_load(&backend.connections), connections);
    }
    close_config();
    front_stop(&front);
}

/* The new key has been written, its certificate not yet. A connection that stands hides this until it ends. */
static void a_pair_that_works_is_kept_until_the_next_one_does(void **)
{
    char authority[128], tokens[128], server[64];
    snprintf(authority, sizeof authority, "%s/ca.pem", folder);
    snprintf(tokens, sizeof tokens, "%s/tokens", folder);
    struct front front = {};
    copy("client.pem", "now.pem");
    copy("client.key", "now.key");
    put("tokens", "first\n");
    put("token", "first\n");
    front_start_strict(&front, authority, tokens);
    snprintf(server, sizeof server, "https://127.0.0.1:%u", front.port);
    open_config(server, ", certificate-authority: ca.pem", "tokenFile: token, client-certificate: now.pem, client-key: now.key");
    expect_served(0);
    copy("server.key", "now.key");
    put("tokens", "second\n"); /* a 401 makes the client read all files again */
    put("token", "second\n");
    expect_served(0);
    front_stop(&front);
    put("tokens", "third\n");
    put("token", "third\n");
    front_start_strict(&front, authority, tokens);
    expect_served(0);
    close_config();
    front_stop(&front);
}

/* A program that prints the certificate and key of `name`; with `first` another's, which has expired, on its first run. */
static void put_plugin(const char *name, const char *first)
{
    char text[1024], path[128];
    snprintf(text, sizeof text,
             "#!/bin/sh\ncd '%s'; name=%s; first=%s; e=; if [ -n \"$first\" ] && ! [ -e ran ]; then name=$first; touch ran; "
             "e=',\"expirationTimestamp\":\"2020-01-01T00:00:00Z\"'; fi; one() { awk '{printf \"%%s\\\\n\", $0}' $name.$1; }\n"
             "printf '%%s\\n' "
             "'{\"apiVersion\":\"client.authentication.k8s.io/"
             "v1\",\"kind\":\"ExecCredential\",\"status\":{\"clientCertificateData\":\"'\"$(one pem)"
             "\"'\",\"clientKeyData\":\"'\"$(one key)\"'\"'\"$e\"'}}'\n",
             folder, name, first);
    put("plugin", text);
    snprintf(path, sizeof path, "%s/plugin", folder);
    assert_int_equal(chmod(path, 0700), 0);
    snprintf(path, sizeof path, "%s/ran", folder);
    unlink(path);
}

static void a_plugins_certificate_is_presented_and_replaced(void **)
{
    struct front front = {};
    char ca[128], server[64];
    static const char user[] = "exec: {apiVersion: client.authentication.k8s.io/v1, command: ./plugin, interactiveMode: Never}";
    static const char trust[] = ", certificate-authority: ca.pem";
    snprintf(ca, sizeof ca, "%s/ca.pem", folder);
    front_start(&front, "server", "--client-ca", ca);
    put_plugin("client", "''");
    expect(&front, trust, user, TRANSPORT_ANSWERED, 200, NULL);
    put_plugin("stranger-client", "''");
    expect(&front, trust, user, TRANSPORT_BROKEN, 0, "broke off");
    struct probe probe = {};
    const unsigned never = 0;
    put_plugin("client", "stranger-client");
    snprintf(server, sizeof server, "https://127.0.0.1:%u", front.port);
    open_config(server, trust, user);
    client_get(&client, &probe, "/x", PATIENCE_NS);
    client_finish(&client, &probe);
    assert_int_equal(probe.outcome, TRANSPORT_BROKEN);
    probe_clear(&probe);
    assert_false(client_turn(&client, &never, 1, KUBE_CREDENTIAL_PAUSE_NS));
    for (int i = 0; i < 3; i++) {
        client_get(&client, &probe, "/x", PATIENCE_NS);
        client_finish(&client, &probe);
        if (probe.status != 200)
            fail_msg("%s", probe.message);
        probe_clear(&probe);
    }
    close_config();
    front_stop(&front);
}

/* libcurl finds the old connection ended, and then cannot load the new key. */
static void an_ended_connection_is_not_the_reason_for_a_bad_key(void **)
{
    struct front front = {};
    struct probe probe = {};
    const unsigned never = 0;
    char server[64];
    copy("stranger-client.pem", "mixed.pem");
    copy("server.key", "mixed.key");
    put_plugin("mixed", "client");
    front_start(&front, "server", NULL, NULL);
    snprintf(server, sizeof server, "https://127.0.0.1:%u", front.port);
    open_config(server, ", certificate-authority: ca.pem",
                "exec: {apiVersion: client.authentication.k8s.io/v1, command: ./plugin, interactiveMode: Never}");
    expect_served(0);
    assert_false(client_turn(&client, &never, 1, KUBE_CREDENTIAL_PAUSE_NS));
    client_get(&client, &probe, "/x", PATIENCE_NS);
    client_finish(&client, &probe);
    assert_int_equal(probe.outcome, TRANSPORT_NOT_SENT);
    if (!strstr(probe.message, "the client certificate or key of context \"x\"") || strstr(probe.message, "Send failure"))
        fail_msg("%s", probe.message);
    probe_clear(&probe);
    close_config();
    front_stop(&front);
}

/* A plugin prints the same certificate twice, first with a wrong key. */
static void a_plugins_key_is_replaced_alone(void **)
{
    struct front front = {};
    struct probe probe = {};
    const unsigned never = 0;
    char server[64];
    copy("client.pem", "mixed.pem");
    copy("server.key", "mixed.key");
    put_plugin("client", "mixed");
    front_start(&front, "server", NULL, NULL);
    snprintf(server, sizeof server, "https://127.0.0.1:%u", front.port);
    open_config(server, ", certificate-authority: ca.pem",
                "exec: {apiVersion: client.authentication.k8s.io/v1, command: ./plugin, interactiveMode: Never}");
    client_get(&client, &probe, "/x", PATIENCE_NS);
    client_finish(&client, &probe);
    assert_int_equal(probe.outcome, TRANSPORT_NOT_SENT);
    probe_clear(&probe);
    assert_false(client_turn(&client, &never, 1, KUBE_CREDENTIAL_PAUSE_NS));
    expect_served(0);
    close_config();
    front_stop(&front);
}

static void a_rotated_token_is_read_again_on_401(void **)
{
    struct front front = {};
    char tokens[128], server[64];
    snprintf(tokens, sizeof tokens, "%s/tokens", folder);
    put("tokens", "first\n");
    put("token", "first\n");
    front_start(&front, "server", "--tokens", tokens);
    snprintf(server, sizeof server, "https://127.0.0.1:%u", front.port);
    open_config(server, ", certificate-authority: ca.pem", "tokenFile: token");
    static const struct {
        const char *accepted, *held;
        int status;
    } steps[] = {
        { "first\n", "first\n", 200 }, { "second\n", "second\n", 200 }, { "third\n", "second\n", 401 }, { "third\n", "third\n", 200 }
    };
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        struct probe probe = {};
        put("tokens", steps[i].accepted);
        put("token", steps[i].held);
        client_get(&client, &probe, "/x", PATIENCE_NS);
        client_finish(&client, &probe);
        assert_int_equal(probe.outcome, TRANSPORT_ANSWERED);
        assert_int_equal(probe.status, steps[i].status);
        if (probe.status == 401)
            assert_non_null(strstr(probe.body, "Unauthorized"));
        probe_clear(&probe);
    }
    close_config();
    expect(&front, ", certificate-authority: ca.pem", "token: third", TRANSPORT_ANSWERED, 200, NULL);
    expect(&front, ", certificate-authority: ca.pem", "token: fourth", TRANSPORT_ANSWERED, 401, NULL);
    expect(&front, ", certificate-authority: ca.pem", "", TRANSPORT_ANSWERED, 401, NULL);
    front_stop(&front);
}

static void one_401_is_overcome_two_are_told(void **)
{
    struct front front = {};
    put("token", "t");
    front_start(&front, "server", "--refuse", "1");
    expect_by(&front, "127.0.0.1", ", certificate-authority: ca.pem", "tokenFile: token", TRANSPORT_ANSWERED, 200, NULL);
    front_stop(&front);
    front_start(&front, "server", "--refuse", "2");
    expect_by(&front, "127.0.0.1", ", certificate-authority: ca.pem", "tokenFile: token", TRANSPORT_ANSWERED, 401, NULL);
    front_stop(&front);
}

static int make_world(void **)
{
    return tls_world_make(serve_plainly);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_cluster_may_change_its_authority),
        cmocka_unit_test(a_file_that_cannot_be_taken_is_blamed),
        cmocka_unit_test(what_is_of_no_use_costs_no_connection),
        cmocka_unit_test(a_pair_that_works_is_kept_until_the_next_one_does),
        cmocka_unit_test(a_plugins_certificate_is_presented_and_replaced),
        cmocka_unit_test(an_ended_connection_is_not_the_reason_for_a_bad_key),
        cmocka_unit_test(a_plugins_key_is_replaced_alone),
        cmocka_unit_test(a_rotated_token_is_read_again_on_401),
        cmocka_unit_test(one_401_is_overcome_two_are_told),
    };
    return cmocka_run_group_tests(tests, make_world, tls_world_remove);
}
