/* What settings say otherwise than a kubeconfig, or without one. */
#include <sys/stat.h>

#include "world.h"

static void settings_say_otherwise_than_a_kubeconfig(void **)
{
    put("ca.pem", PEM);
    put("t", "SECRET-of-file\n");
    put_config("config", ", certificate-authority: nowhere.pem, tls-server-name: other.example", "token: SECRET", ", namespace: ns");
    struct kube_options options = { .kubeconfig = in_folder("config") };
    options.overrides =
        (struct kube_overrides){ .server = "http://127.0.0.1:8001", .ca_file = in_folder("ca.pem"), .token_file = in_folder("t") };
    struct kube_config *config = load(&options);
    assert_string_equal(config->server, "http://127.0.0.1:8001");
    assert_string_equal((char *)config->ca.data, PEM);
    assert_null(config->tls_server_name); /* that was the file's server */
    assert_string_equal(config->token, "SECRET-of-file");
    assert_string_equal(config->namespace_name, "ns");
    kube_config_free(config);

    /* Not to look at the certificate drops the authority; who names one again means it. */
    options.overrides = (struct kube_overrides){ .insecure_skip_tls_verify = "yes", .token = "SECRET2" };
    config = load(&options);
    assert_true(config->insecure_skip_tls_verify);
    assert_null(config->ca.data);
    assert_string_equal(config->token, "SECRET2");
    kube_config_free(config);
    options.overrides = (struct kube_overrides){ .insecure_skip_tls_verify = "yes", .ca_data = PEM };
    refused(&options, LEASEHOLD_ERR_CONFIG, "has both insecure-skip-tls-verify and a certificate-authority");
    put_config("config", ", insecure-skip-tls-verify: true", "", "");
    options.overrides = (struct kube_overrides){ .ca_data = PEM };
    config = load(&options);
    assert_false(config->insecure_skip_tls_verify);
    kube_config_free(config);
    options.overrides = (struct kube_overrides){ .ca_data = PEM64 };
    config = load(&options);
    assert_string_equal((char *)config->ca.data, PEM);
    kube_config_free(config);
}

static bool has_login(const struct kube_options *options)
{
    struct kube_config *c = load(options);
    bool has = c->token || c->token_file || c->password || c->client_key.data || c->exec || c->login;
    kube_config_free(c);
    return has;
}

static void a_doubtful_server_gets_no_login_of_the_kubeconfig(void **)
{
    static const char *const logins[] = {
        "token: SECRET",
        "tokenFile: t",
        "username: me, password: SECRET",
        "client-certificate: c.pem, client-key: k.pem",
        "auth-provider: {name: oidc, config: {id-token: SECRET}}",
        "exec: {apiVersion: client.authentication.k8s.io/v1, command: /bin/true, interactiveMode: Never}",
    };
    static const struct {
        const char *url;
        bool is_its_own;
    } servers[] = {
        { "https://api.example:6443/p", true },   { "https://api.example:6443/p/", true }, { "https://api.example:6443", false },
        { "https://api.example:6443/pq", false }, { "https://backend.example", false },    { "http://127.0.0.1:8080", false },
    };
    put("t", "SECRET\n");
    put("k.pem", KEY);
    put("c.pem", PEM);

    for (size_t i = 0; i < sizeof logins / sizeof *logins; i++) {
        put_config("config", ", certificate-authority: c.pem", logins[i], "");
        for (size_t j = 0; j < sizeof servers / sizeof *servers; j++) {
            struct kube_options options = { .kubeconfig = in_folder("config"),
                                            .plugins = KUBE_PLUGINS_YES,
                                            .overrides.server = servers[j].url };
            assert_true(has_login(&options));
            options.has_doubtful_server = true;
            assert_int_equal(has_login(&options), servers[j].is_its_own);
        }
    }

    struct kube_options options = { .kubeconfig = in_folder("config"), .has_doubtful_server = true };
    options.overrides = (struct kube_overrides){ .server = "https://backend.example", .token = "of-the-settings" };
    struct kube_config *config = load(&options);
    assert_string_equal(config->token, "of-the-settings");
    kube_config_free(config);
}

static void a_token_and_a_password_are_one_too_many(void **)
{
    put("k.pem", KEY);
    put("c.pem", PEM);
    put_config("config", "", "username: me, password: SECRET", "");
    struct kube_options options = { .kubeconfig = in_folder("config") };
    struct kube_config *config = load(&options);
    assert_string_equal(config->username, "me");
    assert_string_equal(config->password, "SECRET");
    assert_null(config->token);
    kube_config_free(config);
    options.overrides.token = "SECRET2";
    refused(&options, LEASEHOLD_ERR_CONFIG, "has both a token and a username");
    options.overrides = (struct kube_overrides){ .username = "you" };
    config = load(&options);
    assert_string_equal(config->username, "you");
    assert_string_equal(config->password, "SECRET");
    kube_config_free(config);
    options.overrides = (struct kube_overrides){ .username = "yo:u", .password = "SECRET" };
    refused(&options, LEASEHOLD_ERR_CONFIG, "colon");
    refused_file("", "password: SECRET", "", "no username");
    refused_file("", "token: SECRET, username: me, password: SECRET", "", "has both a token and a username");

    options.overrides = (struct kube_overrides){ .certificate_file = in_folder("c.pem"), .key_file = in_folder("k.pem") };
    config = load(&options);
    assert_string_equal((char *)config->client_key.data, KEY);
    assert_string_equal(config->username, "me");
    kube_config_free(config);
}

static void a_passphrase_opens_what_is_encrypted(void **)
{
    put("c.pem", PEM);
    put("k.pem", "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAA==\n-----END ENCRYPTED PRIVATE KEY-----\n");
    put_config("config", "", "client-certificate: c.pem, client-key: k.pem", "");
    struct kube_options options = { .kubeconfig = in_folder("config") };
    refused(&options, LEASEHOLD_ERR_CONFIG, "client-key-passphrase");
    options.overrides.key_passphrase = "SECRET";
    struct kube_config *config = load(&options);
    assert_string_equal(config->key_passphrase, "SECRET");
    kube_config_free(config);
}

static void clusters_and_users_can_be_chosen(void **)
{
    put("config", "clusters: [{name: c, cluster: {server: 'https://a'}}, {name: d, cluster: {server: 'https://b'}}]\n"
                  "users: [{name: u, user: {token: one}}, {name: v, user: {token: two}}]\n"
                  "contexts: [{name: x, context: {cluster: c, user: u}}]\ncurrent-context: x\n");
    struct kube_options options = { .kubeconfig = in_folder("config"), .overrides = { .cluster = "d", .user = "v" } };
    struct kube_config *config = load(&options);
    assert_string_equal(config->host, "b");
    assert_string_equal(config->token, "two");
    kube_config_free(config);
    options.overrides.user = "w";
    refused(&options, LEASEHOLD_ERR_CONFIG, "has no user \"w\", which --user names");
    options.overrides = (struct kube_overrides){ .cluster = "e", .server = "https://a" };
    refused(&options, LEASEHOLD_ERR_CONFIG, "has no cluster \"e\", which --cluster names");
}

static void whoever_names_a_server_needs_no_context(void **)
{
    put("config", "clusters: [{name: c, cluster: {server: 'https://a', tls-server-name: a}}]\nusers: [{name: u, user: {token: one}}]\n"
                  "contexts: [{name: x, context: {cluster: gone, user: u}}]\n");
    struct kube_options options = { .kubeconfig = in_folder("config"), .overrides = { .server = "https://b" } };
    struct kube_config *config = load(&options);
    assert_string_equal(config->host, "b");
    assert_null(config->token);
    assert_string_equal(config->source + strlen("--server and "), in_folder("config"));
    kube_config_free(config);
    options.context = "x";
    config = load(&options);
    assert_string_equal(config->token, "one");
    kube_config_free(config);
    options.context = "y";
    refused(&options, LEASEHOLD_ERR_CONFIG, "has no context \"y\"");

    /* The name that the certificate of one server has says nothing of another's. */
    options = (struct kube_options){ .kubeconfig = in_folder("config"), .overrides = { .cluster = "c" } };
    config = load(&options);
    assert_string_equal(config->tls_server_name, "a");
    kube_config_free(config);
    options.overrides.server = "https://b";
    config = load(&options);
    assert_null(config->tls_server_name);
    kube_config_free(config);

    put("empty", "");
    options = (struct kube_options){ .kubeconfig = in_folder("empty") };
    refused(&options, LEASEHOLD_ERR_CONFIG, "is empty");
    options.overrides.server = "https://b";
    kube_config_free(load(&options));
}

static void a_server_without_a_scheme_is_not_told_who_we_are(void **)
{
    put("ca.pem", PEM);
    put("config", "clusters: [{name: c, cluster: {server: 'h:8080', certificate-authority: ca.pem}}]\nusers: [{name: u, user: {token: "
                  "SECRET, as: x}}]\n"
                  "contexts: [{name: x, context: {cluster: c, user: u}}]\ncurrent-context: x\n");
    struct kube_options options = { .kubeconfig = in_folder("config") };
    struct kube_config *config = load(&options);
    assert_string_equal(config->server, "http://h:8080");
    assert_false(config->tls);
    assert_null(config->token);
    assert_string_equal(config->impersonation, "Impersonate-User: x\n");
    kube_config_free(config);
    options.overrides.server = "h:8080/prefix";
    refused(&options, LEASEHOLD_ERR_CONFIG, "--server is \"h:8080/prefix\": write https://HOST:PORT/PATH");
}

static void a_server_makes_do_without_a_kubeconfig(void **)
{
    struct variable environment[] = { { "KUBERNETES_SERVICE_HOST", "10.0.0.1" }, { NULL, "" } };
    struct kube_options options = { .environment = look_up, .user = environment, .service_account_folder = in_folder("none") };
    options.overrides.server = "https://api.example";
    struct kube_config *config = load(&options);
    assert_string_equal(config->host, "api.example");
    assert_string_equal(config->source, "the settings");
    assert_string_equal(config->namespace_name, "default");
    assert_null(config->token);
    kube_config_free(config);
    options.overrides.server = "ftp://x";
    refused(&options, LEASEHOLD_ERR_CONFIG, "--server is \"ftp://x\": write https://HOST:PORT");
    options.overrides.server = "https://me:SECRET@x";
    refused(&options, LEASEHOLD_ERR_CONFIG, "--server is \"…@…\": it must not hold a user");
    options.overrides = (struct kube_overrides){ .server = "https://x", .user = "u" };
    refused(&options, LEASEHOLD_ERR_CONFIG, "no kubeconfig to find the user \"u\" in");
}

static void a_pod_can_be_told_otherwise(void **)
{
    char account[128];
    struct variable environment[] = { { "KUBERNETES_SERVICE_HOST", "10.0.0.1" }, { NULL, "" } };
    snprintf(account, sizeof account, "%s/account", folder);
    assert_int_equal(mkdir(account, 0700), 0);
    put("account/token", "SECRET");
    put("account/ca.crt", PEM);
    put("account/namespace", "ns");
    struct kube_options options = { .environment = look_up, .user = environment, .service_account_folder = account };
    options.overrides = (struct kube_overrides){ .token = "SECRET2", .tls_server_name = "kubernetes.default" };
    struct kube_config *config = load(&options);
    assert_string_equal(config->host, "10.0.0.1");
    assert_string_equal(config->token, "SECRET2");
    assert_null(config->token_file);
    assert_string_equal(config->tls_server_name, "kubernetes.default");
    assert_string_equal((char *)config->ca.data, PEM);
    assert_string_equal(config->namespace_name, "ns");
    kube_config_free(config);
    options.overrides = (struct kube_overrides){ .insecure_skip_tls_verify = "yes" };
    config = load(&options);
    assert_null(config->ca.data);
    assert_string_equal(config->token, "SECRET");
    kube_config_free(config);
    options.overrides = (struct kube_overrides){ .as = "x", .as_extra = "k=v" };
    config = load(&options);
    assert_string_equal(config->token, "SECRET");
    assert_string_equal(config->impersonation, "Impersonate-User: x\nImpersonate-Extra-k: v\n");
    kube_config_free(config);
}

static void extras_replace_those_of_their_key(void **)
{
    put_config("config", "", "as: x, as-user-extra: {example.com/a: [p, q], k: [r, s], K: [t]}", "");
    struct kube_options options = { .kubeconfig = in_folder("config"), .overrides = { .as_extra = "k=1\n\nnew=a=b\nk=2" } };
    struct kube_config *config = load(&options);
    assert_string_equal(config->impersonation,
                        "Impersonate-User: x\nImpersonate-Extra-example.com%2Fa: p\nImpersonate-Extra-example.com%2Fa: q\n"
                        "Impersonate-Extra-K: t\nImpersonate-Extra-k: 1\nImpersonate-Extra-new: a=b\nImpersonate-Extra-k: 2\n");
    kube_config_free(config);
    static const char *const wrong[] = { "k", "=v", "k=", "k=v\nk" };
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        options.overrides.as_extra = wrong[i];
        refused(&options, LEASEHOLD_ERR_CONFIG, "write KEY=VALUE");
    }
    put_config("config", "", "token: SECRET", "");
    options.overrides.as_extra = "k=v";
    refused(&options, LEASEHOLD_ERR_CONFIG, "but no user");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(settings_say_otherwise_than_a_kubeconfig, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_doubtful_server_gets_no_login_of_the_kubeconfig, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_token_and_a_password_are_one_too_many, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_passphrase_opens_what_is_encrypted, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(clusters_and_users_can_be_chosen, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(whoever_names_a_server_needs_no_context, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_server_without_a_scheme_is_not_told_who_we_are, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_server_makes_do_without_a_kubeconfig, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_pod_can_be_told_otherwise, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(extras_replace_those_of_their_key, make_folder, remove_folder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
