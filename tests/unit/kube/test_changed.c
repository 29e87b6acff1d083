/* A kubeconfig that was replaced since it was read: what of it a restart would use. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "kube/changed.h"
#include "kube/internal.h"

static char path[64], ca_path[64];
static struct kube_options options = { .kubeconfig = path };
static struct kube_config *config;

static void put(const char *name, const char *text)
{
    FILE *file = fopen(name, "w");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

static void put_config(const char *server, const char *cluster, const char *user)
{
    char text[1024];
    snprintf(
        text, sizeof text,
        "{current-context: x, contexts: [{name: x, context: {cluster: c, user: u}}], clusters: [{name: c, cluster: {server: '%s'%s}}], "
        "users: [{name: u, user: {%s}}]}",
        server, cluster, user);
    put(path, text);
}

static void load(void)
{
    char sentence[MESSAGE_MAX] = "";
    config = kube_config_free(config);
    if (kube_config_load(&options, &config, sentence) != 0)
        fail_msg("%s", sentence);
}

static int make_paths(void **)
{
    snprintf(path, sizeof path, "/tmp/leasehold-changed-%d", (int)getpid());
    snprintf(ca_path, sizeof ca_path, "/tmp/leasehold-changed-ca-%d", (int)getpid());
    return 0;
}

static int remove_paths(void **)
{
    config = kube_config_free(config);
    unlink(path);
    unlink(ca_path);
    return 0;
}

static void what_a_restart_would_read_otherwise(void **)
{
    static const struct {
        const char *server, *cluster, *user;
        enum kube_change change;
    } cases[] = {
        { "https://a:1", "", "token: t", KUBE_UNCHANGED },
        { "https://a:1", "", "token: t2", KUBE_UNCHANGED }, /* taken after a 401 */
        { "https://a:1", "", "", KUBE_CHANGED_USER },
        { "https://a:1", "", "username: u, password: p", KUBE_CHANGED_USER },
        { "https://a:1", "", "token: t, as: other", KUBE_CHANGED_USER },
        { "https://a:1", ", tls-server-name: b", "token: t", KUBE_CHANGED_USER },
        { "https://a:1", ", insecure-skip-tls-verify: true", "token: t", KUBE_CHANGED_USER },
        { "https://a:1", ", proxy-url: 'http://p:1'", "token: t", KUBE_CHANGED_ADDRESS },
        { "https://a:2", "", "token: t2", KUBE_CHANGED_ADDRESS },
        { "nonsense://", "", "token: t", KUBE_UNCHANGED }, /* a restart would only fail */
    };
    put_config("https://a:1", "", "token: t");
    load();
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        put_config(cases[i].server, cases[i].cluster, cases[i].user);
        if (kube_config_changed(&options, config) != cases[i].change)
            fail_msg("case %zu", i);
    }
    unlink(path);
    assert_int_equal(kube_config_changed(&options, config), KUBE_UNCHANGED);
}

static void files_of_their_own_do_not_count(void **)
{
    char cluster[128];
    snprintf(cluster, sizeof cluster, ", certificate-authority: %s", ca_path);
    put(ca_path, "-----BEGIN CERTIFICATE-----\nQQ==\n-----END CERTIFICATE-----\n");
    put_config("https://a:1", cluster, "");
    load();
    put(ca_path, "-----BEGIN CERTIFICATE-----\nQg==\n-----END CERTIFICATE-----\n");
    assert_int_equal(kube_config_changed(&options, config), KUBE_UNCHANGED);
    put_config("https://a:1", ", certificate-authority-data: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0t", "");
    assert_int_equal(kube_config_changed(&options, config), KUBE_CHANGED_USER);
}

static void a_pipe_is_not_read_again(void **)
{
    put_config("https://a:1", "", "");
    load();
    unlink(path);
    assert_int_equal(mkfifo(path, 0600), 0); /* reading it would take KUBE_PIPE_LIMIT_MS, and the test's own time limit */
    alarm(KUBE_PIPE_LIMIT_MS / 2000);
    assert_int_equal(kube_config_changed(&options, config), KUBE_UNCHANGED);
    alarm(0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_a_restart_would_read_otherwise),
        cmocka_unit_test(files_of_their_own_do_not_count),
        cmocka_unit_test(a_pipe_is_not_read_again),
    };
    return cmocka_run_group_tests(tests, make_paths, remove_paths);
}
