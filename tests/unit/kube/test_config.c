/* Which configuration is taken, what its files hold, and the sentence where it cannot be used. */
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "kube/exec.h"
#include "kube/internal.h"
#include "world.h"

static void files_and_data_are_read(void **)
{
    put("ca.pem", PEM);
    put("c.pem", "the certificate:\n" PEM);
    put("k.pem", KEY);
    put("t", "SECRET\n");
    put_config("config", ", certificate-authority: ca.pem, tls-server-name: other.example",
               "client-certificate: c.pem, client-key: k.pem, tokenFile: t, token: unused", ", namespace: ns");
    struct kube_options options = { .kubeconfig = in_folder("config") };
    struct kube_config *config = load(&options);
    assert_string_equal(config->server, "https://api.example:6443/p");
    assert_string_equal(config->host, "api.example");
    assert_int_equal(config->port, 6443);
    assert_string_equal(config->path_prefix, "/p");
    assert_true(config->tls);
    assert_string_equal(config->tls_server_name, "other.example");
    assert_string_equal((char *)config->ca.data, PEM); /* relative to the kubeconfig's folder */
    assert_int_equal(config->ca.size, strlen(PEM));
    assert_string_equal(config->ca_file, in_folder("ca.pem"));
    assert_string_equal(config->client_certificate_file, in_folder("c.pem"));
    assert_string_equal(config->client_key_file, in_folder("k.pem"));
    assert_string_equal((char *)config->client_key.data, KEY);
    assert_string_equal(config->token, "SECRET");
    assert_string_equal(config->token_file, in_folder("t"));
    assert_string_equal(config->namespace_name, "ns");
    assert_non_null(strstr(config->source, "context \"x\" of /tmp/"));
    assert_null(kube_config_free(config));

    put_config("config", ", certificate-authority: nowhere, certificate-authority-data: " PEM64, "token: SECRET", "");
    config = load(&options);
    assert_string_equal((char *)config->ca.data, PEM); /* data wins */
    assert_null(config->ca_file);
    assert_string_equal(config->namespace_name, "default");
    assert_string_equal(config->token, "SECRET");
    assert_null(config->token_file);
    kube_config_free(config);

    put_config("config", "", "tokenFile: nowhere, token: SECRET", "");
    config = load(&options);
    assert_string_equal(config->token, "SECRET"); /* until the file can be read */
    kube_config_free(config);
    assert_null(kube_config_free(NULL));
}

static void what_cannot_be_used_is_named(void **)
{
    put("text", "hello");
    put("k.pem", KEY);
    put("c.pem", PEM);
    put("locked.pem", "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAA==\n");
    refused_file(", certificate-authority: gone.pem", "", "", "certificate-authority of cluster \"c\"");
    refused_file(", certificate-authority: gone.pem", "", "", "gone.pem, cannot be read: No such file");
    refused_file(", certificate-authority: .", "", "", "it is a folder");
    refused_file(", certificate-authority: /dev/null", "", "", "not a regular file");
    refused_file(", certificate-authority: text", "", "", "holds no PEM CERTIFICATE");
    refused_file(", certificate-authority-data: '!!'", "", "", "certificate-authority of cluster \"c\", given as data, is not base64");
    refused_file(", certificate-authority: c.pem, insecure-skip-tls-verify: true", "", "", "both insecure-skip-tls-verify");
    refused_file(", tls-server-name: 'a b'", "", "", "tls-server-name of cluster \"c\" is \"a b\"");
    refused_file("", "client-key: k.pem", "", "client-key without a client-certificate");
    refused_file("", "client-certificate: c.pem", "", "client-certificate without a client-key");
    refused_file("", "client-certificate: c.pem, client-key: c.pem", "", "holds no PEM PRIVATE KEY");
    refused_file("", "client-certificate: c.pem, client-key: locked.pem", "", "is encrypted");
    refused_file("", "tokenFile: gone", "", "tokenFile of user \"u\"");
    refused_file("", "token: 'SECRET SECRET'", "",
                 "token of user \"u\" is too long for a token, or contains bytes that are not allowed in");
    refused_file("", "", ", namespace: No_Good", "the namespace \"No_Good\" is not valid");
    put("bad2", "clusters: [{name: c, cluster: {server: 'https://me:SECRET@h'}}]\ncontexts: [{name: x, context: {cluster: c}}]\n"
                "current-context: x\n");
    struct kube_options options = { .kubeconfig = in_folder("bad2") };
    refused(&options, LEASEHOLD_ERR_CONFIG, "must not hold a user");
    options.kubeconfig = in_folder("gone");
    refused(&options, LEASEHOLD_ERR_CONFIG, "gone cannot be read: No such file");
    put("unreadable", "x");
    chmod(in_folder("unreadable"), 0);
    if (geteuid() != 0) {
        options.kubeconfig = in_folder("unreadable");
        refused(&options, LEASEHOLD_ERR_CONFIG, "Permission denied");
    }
}

/* What `before` bytes of comment and the configuration come to through a pipe, written by another process with a pause in the middle. */
static int load_pipe(size_t before, char sentence[MESSAGE_MAX], struct kube_config **ret)
{
    static const char text[] = "\nclusters: [{name: c, cluster: {server: 'https://piped'}}]\ncontexts: [{name: x, context: {cluster: c}}]\n"
                               "current-context: x\n";
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    pid_t writer = fork();
    if (writer == 0) {
        close(ends[0]);
        bool good = true;
        char many[4096];
        memset(many, '#', sizeof many);
        for (size_t size = 0; before > 0 && good; before -= size) {
            size = before < sizeof many ? before : sizeof many;
            good = write(ends[1], many, size) == (ssize_t)size;
        }
        usleep(50000);
        _exit(good && write(ends[1], text, sizeof text - 1) > 0 ? 0 : 1);
    }
    close(ends[1]);
    char path[32];
    snprintf(path, sizeof path, "/dev/fd/%d", ends[0]);
    struct kube_options options = { .kubeconfig = path };
    int error = kube_config_load(&options, ret, sentence);
    close(ends[0]);
    assert_int_equal(waitpid(writer, NULL, 0), writer);
    return error;
}

static void a_kubeconfig_may_be_a_pipe(void **)
{
    char sentence[MESSAGE_MAX] = "";
    struct kube_config *config = NULL;
    if (load_pipe(100000, sentence, &config) != 0) /* more than a pipe holds */
        fail_msg("%s", sentence);
    assert_string_equal(config->host, "piped");
    kube_config_free(config);
    signal(SIGPIPE, SIG_IGN); /* of the writer */
    assert_int_equal(load_pipe(KUBE_KUBECONFIG_MAX, sentence, &config), LEASEHOLD_ERR_CONFIG);
    assert_non_null(strstr(sentence, "larger than 16777216 bytes"));
    signal(SIGPIPE, SIG_DFL);

    /* Nothing else may be one: whoever reads it again would wait for ever. */
    assert_int_equal(mkfifo(in_folder("fifo"), 0600), 0);
    refused_file("", "tokenFile: fifo", "", "not a regular file");
    struct kube_options options = { .kubeconfig = in_folder("fifo") };
    refused(&options, LEASEHOLD_ERR_CONFIG, "no process has written to it or closed it for 10 s");
}

#define EXEC "exec: {apiVersion: client.authentication.k8s.io/v1, command: ./get, interactiveMode: Never, provideClusterInfo: true}"

static void a_plugin_is_made_ready(void **)
{
    put("ca.pem", PEM);
    put_config("config", ", certificate-authority: ca.pem, tls-server-name: n, proxy-url: 'http://p:1'", EXEC, "");
    struct kube_options options = { .kubeconfig = in_folder("config") };
    refused(&options, LEASEHOLD_ERR_CONFIG,
            "config: user \"u\" gets its credentials from the program ./get (exec), which is not run unless the "
            "option exec-plugins is yes");
    options.plugins = KUBE_PLUGINS_YES;
    struct kube_config *config = load(&options);
    assert_string_equal(config->exec->command, in_folder("./get")); /* relative to the kubeconfig's folder */
    assert_string_equal(config->exec->owner, "user \"u\"");
    assert_false(config->exec->interactive);
    char *info = kube_exec_info(config->exec, config->exec->interactive);
    assert_string_equal(info,
                        "KUBERNETES_EXEC_INFO={\"kind\":\"ExecCredential\",\"apiVersion\":\"client.authentication.k8s.io/v1\",\"spec\":"
                        "{\"cluster\":{\"server\":\"https://api.example:6443/p\",\"tls-server-name\":\"n\","
                        "\"certificate-authority-data\":\"" PEM64 "\",\"proxy-url\":\"http://p:1\"},\"interactive\":false}}");
    free(info);
    kube_config_free(config);

    /* What the settings say otherwise is what it is told. */
    options.overrides = (struct kube_overrides){ .server = "https://other", .insecure_skip_tls_verify = "yes" };
    config = load(&options);
    assert_string_equal(config->exec->cluster, "{\"server\":\"https://other\",\"insecure-skip-tls-verify\":true,"
                                               "\"proxy-url\":\"http://p:1\"}");
    kube_config_free(config);

    /* Whatever else says who we are wins, and then nothing has to be run. */
    options = (struct kube_options){ .kubeconfig = in_folder("config"), .overrides = { .token = "SECRET" } };
    config = load(&options);
    assert_null(config->exec);
    assert_string_equal(config->token, "SECRET");
    kube_config_free(config);
    put_config("config", "", "username: me, password: SECRET, " EXEC, "");
    options = (struct kube_options){ .kubeconfig = in_folder("config") };
    config = load(&options);
    assert_null(config->exec);
    kube_config_free(config);
}

static void a_plugin_that_must_ask_wants_a_terminal(void **)
{
    put_config("config", "", "exec: {apiVersion: client.authentication.k8s.io/v1, command: get, interactiveMode: Always}", "");
    struct kube_options options = { .kubeconfig = in_folder("config"), .plugins = KUBE_PLUGINS_YES };
    refused(&options, LEASEHOLD_ERR_CONFIG, "needs a terminal (interactiveMode: Always), but there is none here");
    options.plugins = KUBE_PLUGINS_INTERACTIVE;
    int old = dup(0), null = open("/dev/null", O_RDONLY);
    dup2(null, 0);
    refused(&options, LEASEHOLD_ERR_CONFIG, "but standard input is not a terminal");
    int terminal = posix_openpt(O_RDWR | O_NOCTTY);
    if (terminal >= 0 && grantpt(terminal) == 0 && unlockpt(terminal) == 0) {
        int its = open(ptsname(terminal), O_RDWR | O_NOCTTY);
        assert_true(its >= 0);
        dup2(its, 0);
        struct kube_config *config = load(&options);
        assert_true(config->exec->interactive);
        assert_string_equal(config->exec->command, "get"); /* for PATH */
        kube_config_free(config);
        close(its);
    }
    close(terminal);
    dup2(old, 0);
    close(old);
    close(null);
}

static void what_a_plugin_is_told_of_the_cluster_fits_a_variable(void **)
{
    /* As base64 the authority takes four thirds. */
    for (int more = 0; more < 2; more++) {
        static char text[128 << 10];
        size_t size = (size_t)(more ? 72 : 71) << 10;
        memset(text, 'x', size);
        memcpy(text, PEM, strlen(PEM));
        text[size] = '\0';
        put("ca.pem", text);
        put_config("config", ", certificate-authority: ca.pem", EXEC, "");
        struct kube_options options = { .kubeconfig = in_folder("config"), .plugins = KUBE_PLUGINS_YES };
        if (more)
            refused(&options, LEASEHOLD_ERR_CONFIG, "is larger than 98304 bytes");
        else
            kube_config_free(load(&options));
    }
}

static void a_file_has_a_limit(void **)
{
    put_config("config", "", "", "");
    FILE *file = fopen(in_folder("config"), "a");
    fseek(file, 0, SEEK_END);
    for (long at = ftell(file); at < KUBE_KUBECONFIG_MAX; at++)
        fputc('#', file);
    fclose(file);
    struct kube_options options = { .kubeconfig = in_folder("config") };
    kube_config_free(load(&options));
    file = fopen(in_folder("config"), "a");
    fputc('#', file);
    fclose(file);
    refused(&options, LEASEHOLD_ERR_CONFIG, "it is larger than 16777216 bytes");
}

static void the_first_place_that_has_one_wins(void **)
{
    mkdir(in_folder(".kube"), 0700);
    put_config("explicit", "", "token: explicit", "");
    put_config("listed", "", "token: listed", "");
    put_config(".kube/config", "", "token: home", "");
    struct variable environment[] = { { "KUBECONFIG", "" }, { "HOME", "" }, { "KUBERNETES_SERVICE_HOST", "10.0.0.1" }, { NULL, "" } };
    snprintf(environment[0].value, sizeof environment[0].value, "%s", in_folder("listed"));
    snprintf(environment[1].value, sizeof environment[1].value, "%s", folder);
    struct kube_options options = { .kubeconfig = in_folder("explicit"), .environment = look_up, .user = environment };
    struct kube_config *config = load(&options);
    assert_string_equal(config->token, "explicit");
    kube_config_free(config);
    options.kubeconfig = "";
    config = load(&options);
    assert_string_equal(config->token, "listed");
    kube_config_free(config);
    environment[0].value[0] = '\0';
    config = load(&options);
    assert_string_equal(config->token, "home");
    kube_config_free(config);
    unlink(in_folder(".kube/config"));
    options.service_account_folder = folder;
    refused(&options, LEASEHOLD_ERR_CONFIG, "KUBERNETES_SERVICE_HOST is set, but the token in");
    options.context = "dev";
    refused(&options, LEASEHOLD_ERR_CONFIG, "no kubeconfig to find the context \"dev\" in");
    options = (struct kube_options){};
    refused(&options, LEASEHOLD_ERR_CONFIG, "no Kubernetes configuration was found");
}

static void a_list_of_files_is_merged(void **)
{
    put_config("one", "", "token: one", "");
    put_config("two", "", "token: two", "");
    struct variable environment[] = { { "KUBECONFIG", "" }, { NULL, "" } };
    struct kube_options options = { .environment = look_up, .user = environment };
    snprintf(environment[0].value, sizeof environment[0].value, "%s/gone::%s/one:", folder, folder);
    struct kube_config *config = load(&options);
    assert_string_equal(config->token, "one");
    kube_config_free(config);
    snprintf(environment[0].value, sizeof environment[0].value, "%s/one:%s/gone:%s/two:%s/one", folder, folder, folder, folder);
    config = load(&options);
    assert_string_equal(config->token, "one");
    assert_non_null(strstr(config->source, "one:/tmp/"));
    kube_config_free(config);
    snprintf(environment[0].value, sizeof environment[0].value, "%s/gone:%s/lost", folder, folder);
    refused(&options, LEASEHOLD_ERR_CONFIG, "gone cannot be read");
    put("broken", "{");
    snprintf(environment[0].value, sizeof environment[0].value, "%s/one:%s/broken", folder, folder);
    refused(&options, LEASEHOLD_ERR_CONFIG, "broken: line 2 is not YAML");
    snprintf(environment[0].value, sizeof environment[0].value, "%s/one:%s", folder, folder);
    refused(&options, LEASEHOLD_ERR_CONFIG, "it is a folder");
    strcpy(environment[0].value, ":::");
    refused(&options, LEASEHOLD_ERR_CONFIG, "no Kubernetes configuration was found");
}

static void paths_belong_to_the_file_that_has_them(void **)
{
    assert_int_equal(mkdir(in_folder("a"), 0700), 0);
    assert_int_equal(mkdir(in_folder("b"), 0700), 0);
    put("a/ca.pem", "of a\n" PEM);
    put("b/ca.pem", "of b\n" PEM);
    put("a/t", "SECRET-a");
    put("b/t", "SECRET-b");
    put("a/config", "contexts: [{name: x, context: {cluster: c, user: u}}]\nusers: [{name: u, user: {tokenFile: t}}]\n");
    put("b/config", "current-context: x\nclusters: [{name: c, cluster: {server: 'https://h', certificate-authority: ca.pem}}]\n"
                    "users: [{name: u, user: {tokenFile: gone}}]\n");
    struct variable environment[] = { { "KUBECONFIG", "" }, { NULL, "" } };
    struct kube_options options = { .environment = look_up, .user = environment };
    snprintf(environment[0].value, sizeof environment[0].value, "%s/a/config:%s/b/config", folder, folder);
    struct kube_config *config = load(&options);
    assert_string_equal((char *)config->ca.data, "of b\n" PEM);
    assert_string_equal(config->token, "SECRET-a");
    kube_config_free(config);
    snprintf(environment[0].value, sizeof environment[0].value, "%s/b/config:%s/a/config", folder, folder);
    refused(&options, LEASEHOLD_ERR_CONFIG, "b/gone, cannot be used");
    options.context = "y";
    refused(&options, LEASEHOLD_ERR_CONFIG, "a/config has no context \"y\""); /* all of them are named */
}

static void a_list_has_a_limit(void **)
{
    static char list[KUBE_FILES_MAX * 64];
    char text[16];
    char *end = list;
    put_config("0", "", "token: t", "");
    for (int i = 0; i <= KUBE_FILES_MAX; i++) {
        snprintf(text, sizeof text, "%d", i);
        if (i > 0)
            put(text, "");
        end += sprintf(end, "%s/%d:", folder, i);
        struct kube_files files;
        char sentence[MESSAGE_MAX];
        struct kube_options options = { .environment = look_up_list, .user = list };
        int error = kube_files_read(&options, &files, sentence);
        assert_int_equal(error, i < KUBE_FILES_MAX ? 0 : LEASEHOLD_ERR_CONFIG);
        if (error == 0) {
            assert_int_equal(files.count, i + 1);
            kube_files_free(&files);
        } else {
            assert_non_null(strstr(sentence, "more than 64 files"));
        }
    }
}

static void a_pod_finds_its_service_account(void **)
{
    struct variable environment[] = { { "KUBERNETES_SERVICE_HOST", "10.96.0.1" }, { "KUBERNETES_SERVICE_PORT", "6443" }, { NULL, "" } };
    struct kube_options options = { .environment = look_up, .user = environment, .service_account_folder = folder };
    put("token", "SECRET");
    refused(&options, LEASEHOLD_ERR_CONFIG, "ca.crt cannot be read");
    put("ca.crt", "no certificate");
    refused(&options, LEASEHOLD_ERR_CONFIG, "holds no PEM CERTIFICATE");
    put("ca.crt", PEM);
    struct kube_config *config = load(&options);
    assert_string_equal(config->server, "https://10.96.0.1:6443");
    assert_string_equal(config->namespace_name, "default");
    assert_string_equal(config->token, "SECRET");
    assert_string_equal(config->token_file, in_folder("token"));
    kube_config_free(config);
    put("namespace", "team-a\n");
    strcpy(environment[0].value, "fd00::1");
    environment[1].value[0] = '\0';
    config = load(&options);
    assert_string_equal(config->server, "https://[fd00::1]:443");
    assert_string_equal(config->host, "fd00::1");
    assert_string_equal(config->namespace_name, "team-a");
    kube_config_free(config);
    put("namespace", "Not Good");
    refused(&options, LEASEHOLD_ERR_CONFIG, "the namespace \"Not\" is not valid");
    put("namespace", "ok");
    strcpy(environment[0].value, "a/b?c");
    refused(&options, LEASEHOLD_ERR_CONFIG, "KUBERNETES_SERVICE_HOST");
    strcpy(environment[0].value, "10.96.0.1");
    put("token", "");
    refused(&options, LEASEHOLD_ERR_CONFIG, "it is empty");
}

/* What the loader tells of its decisions. */
static char told[MESSAGE_MAX];

static void note(const void *user, bool is_warning, const char *sentence)
{
    assert_ptr_equal(user, told);
    assert_true(is_warning);
    snprintf(told, sizeof told, "%s", sentence);
}

/* tests/interop/kubeconfig_written.py compares with kubectl outside of Pods. */
static void in_a_pod_a_kubeconfig_without_a_cluster_is_passed_over(void **)
{
    put("token", "SECRET");
    put("ca.crt", PEM);
    put("namespace", "pods");
    put("empty", "");
    put("no-cluster", "apiVersion: v1\nkind: Config\nclusters: []\n");
    put("namespace-only", "contexts: [{name: x, context: {namespace: other}}]\ncurrent-context: x\n");
    put("lost", "contexts: [{name: x, context: {cluster: gone}}]\ncurrent-context: x\n");
    static const struct {
        const char *file, *namespace_name, *words;
    } cases[] = { { "missing", "pods", "no file that KUBECONFIG names exists" },
                  { "empty", "pods", "is empty" },
                  { "no-cluster", "pods", "has no current-context" },
                  { "namespace-only", "other", "context \"x\" names no cluster" } };
    struct variable environment[] = { { "KUBECONFIG", "" }, { "HOME", "" }, { "KUBERNETES_SERVICE_HOST", "10.96.0.1" }, { NULL, "" } };
    struct kube_options options = {
        .environment = look_up, .user = environment, .service_account_folder = folder, .log = note, .log_user = told
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        snprintf(environment[0].value, sizeof environment[0].value, "%s", in_folder(cases[i].file));
        struct kube_config *config = load(&options);
        assert_string_equal(config->server, "https://10.96.0.1:443");
        assert_string_equal(config->token, "SECRET");
        assert_string_equal(config->namespace_name, cases[i].namespace_name);
        kube_config_free(config);
        if (!strstr(told, cases[i].words) || !strstr(told, "the API server of this Pod, https://10.96.0.1:443"))
            fail_msg("\"%s\" and not \"%s\"", told, cases[i].words);

        /* The same file, named: a Secret that is not mounted yet must not lead to another cluster. */
        struct kube_options named = options;
        named.kubeconfig = in_folder(cases[i].file);
        refused(&named, LEASEHOLD_ERR_CONFIG, i == 0 ? "cannot be read: No such file" : cases[i].words);
    }
    /* A name that leads nowhere is a mistake. */
    snprintf(environment[0].value, sizeof environment[0].value, "%s", in_folder("lost"));
    refused(&options, LEASEHOLD_ERR_CONFIG, "names cluster \"gone\", which clusters does not have");
    /* So is any of this outside of a Pod. */
    environment[2].name = "OTHER";
    snprintf(environment[0].value, sizeof environment[0].value, "%s", in_folder("missing"));
    refused(&options, LEASEHOLD_ERR_CONFIG, "cannot be read: No such file");
    snprintf(environment[0].value, sizeof environment[0].value, "%s", in_folder("empty"));
    refused(&options, LEASEHOLD_ERR_CONFIG, "is empty");
}

static void credentials_go_to_https_and_to_this_machine_only(void **)
{
    static const struct {
        const char *server, *more, *user;
        const char *withheld; /* what the log says; NULL: it is sent */
    } cases[] = {
        { "https://api.example", "", "token: SECRET", NULL },
        { "http://127.0.0.1:8001", "", "token: SECRET", NULL },
        { "http://localhost:8001", "", "token: SECRET", NULL },
        { "http://[::1]:8001", "", "token: SECRET", NULL },
        { "http://127.0.0.1:8001", ", proxy-url: 'http://proxy:1'", "token: SECRET", "the token of context \"x\"" },
        { "http://api.example", "", "token: SECRET", "the token of context \"x\"" },
        { "http://10.0.0.1:8080", "", "username: u, password: SECRET", "the password of context \"x\"" },
        { "http://127.example", "", "tokenFile: gone", "the token of context \"x\"" },
        { "http://api.example", "", "exec: {apiVersion: client.authentication.k8s.io/v1, command: get, interactiveMode: Never}",
          "the credential program of context \"x\"" },
        { "http://api.example", "", "as: somebody", "" },
    };
    struct kube_options options = { .kubeconfig = in_folder("config"), .log = note, .log_user = told, .plugins = KUBE_PLUGINS_YES };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char text[1024];
        snprintf(text, sizeof text,
                 "clusters: [{name: c, cluster: {server: '%s'%s}}]\nusers: [{name: u, user: {%s}}]\n"
                 "contexts: [{name: x, context: {cluster: c, user: u}}]\ncurrent-context: x\n",
                 cases[i].server, cases[i].more, cases[i].user);
        put("config", text);
        told[0] = '\0';
        struct kube_config *config = load(&options);
        bool sent = config->token || config->username || config->exec;
        assert_int_equal(sent, !cases[i].withheld);
        assert_int_equal(told[0] != '\0', cases[i].withheld && cases[i].withheld[0] != '\0');
        assert_non_null(strstr(told, cases[i].withheld ? cases[i].withheld : ""));
        assert_null(strstr(told, "SECRET"));
        assert_true(told[0] == '\0' || strstr(told, "credentials-over-http"));
        kube_config_free(config);
    }
    put("config", "clusters: [{name: c, cluster: {server: 'http://api.example'}}]\nusers: [{name: u, user: {token: SECRET}}]\n"
                  "contexts: [{name: x, context: {cluster: c, user: u}}]\ncurrent-context: x\n");
    options.credentials_over_http = true;
    struct kube_config *config = load(&options);
    assert_string_equal(config->token, "SECRET");
    kube_config_free(config);
}

/* {"exp": 1000}, {"exp": 4102444800} and {"a": 1} */
#define EXPIRED "e30.eyJleHAiOiAxMDAwfQ.SECRET"
#define FRESH "e30.eyJleHAiOiA0MTAyNDQ0ODAwfQ.SECRET"
#define ENDLESS "e30.eyJhIjogMX0.SECRET"
#define OIDC(token, more) more "auth-provider: {name: oidc, config: {id-token: " token "}}"

static void an_id_token_is_taken_while_it_is_good(void **)
{
    assert_int_equal(kube_oidc_expiry_s(EXPIRED), 1000);
    assert_int_equal(kube_oidc_expiry_s(FRESH), 4102444800);
    static const char *const without[] = { ENDLESS, "", "a.b", "a.b.c", "..", "e30.W10.x", "e30.eyJleHAiOiAxZTMwMH0.x" };
    for (size_t i = 0; i < sizeof without / sizeof without[0]; i++)
        assert_int_equal(kube_oidc_expiry_s(without[i]), 0);
    put_config("config", "", OIDC(FRESH, ""), "");
    struct kube_options options = { .kubeconfig = in_folder("config") };
    struct kube_config *config = load(&options);
    assert_string_equal(config->token, FRESH);
    kube_config_free(config);
    options.overrides.token = "other";
    config = load(&options);
    assert_string_equal(config->token, "other");
    kube_config_free(config);
    refused_file("", OIDC(EXPIRED, ""), "", "the id-token of user \"u\" expired at 1970-01-01T00:16:40Z");
    put_config("config", "", OIDC(EXPIRED, "username: a, password: SECRET, "), "");
    options = (struct kube_options){ .kubeconfig = in_folder("config") };
    config = load(&options);
    assert_null(config->token);
    assert_string_equal(config->username, "a");
    kube_config_free(config);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(files_and_data_are_read, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(in_a_pod_a_kubeconfig_without_a_cluster_is_passed_over, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(credentials_go_to_https_and_to_this_machine_only, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(an_id_token_is_taken_while_it_is_good, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(what_cannot_be_used_is_named, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_kubeconfig_may_be_a_pipe, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_plugin_is_made_ready, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_plugin_that_must_ask_wants_a_terminal, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(what_a_plugin_is_told_of_the_cluster_fits_a_variable, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_file_has_a_limit, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(the_first_place_that_has_one_wins, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_list_of_files_is_merged, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(paths_belong_to_the_file_that_has_them, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_list_has_a_limit, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_pod_finds_its_service_account, make_folder, remove_folder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
