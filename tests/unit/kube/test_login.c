/* A token that is rewritten in the kubeconfig: after a 401 it is taken, but only if it is meant for the same server. */
#include <sys/stat.h>
#include <unistd.h>

#include "kube/token.h"
#include "world.h"

#define CLUSTERS "clusters: [{name: c, cluster: {server: 'https://a.example'}}, {name: far, cluster: {server: 'https://b.example'}}]\n"
#define CONTEXT(name, cluster, user) "- {name: " name ", context: {cluster: " cluster ", user: " user "}}\n"
#define OURS "contexts:\n" CONTEXT("x", "c", "u")
#define USERS(token) "users: [{name: u, user: {token: " token "}}, {name: v, user: {token: other}}]\n"
#define FIRST CLUSTERS OURS "current-context: x\n"

static struct kube_config *config;
static struct kube_token *token;
static int64_t now_ns;

static int end(void **)
{
    token = kube_token_free(token);
    config = kube_config_free(config);
    return 0;
}

static void begin(struct kube_options options)
{
    end(NULL);
    if (!options.kubeconfig && !options.environment)
        options.kubeconfig = in_folder("config");
    config = load(&options);
    assert_int_equal(kube_token_new(config, &token), 0);
}

/* After a 401, requests have this token. They are tried again unless it is the first one. */
static void expect(const char *wanted)
{
    now_ns += KUBE_TOKEN_PAUSE_NS;
    bool retries = kube_token_refused(token, now_ns);
    assert_string_equal(kube_token_now(token, now_ns), wanted);
    assert_int_equal(retries, strcmp(wanted, "old") != 0);
}

static void a_new_token_is_taken_after_a_401(void **)
{
    put_config("config", "", "token: old", "");
    begin((struct kube_options){});
    expect("old");
    put_config("config", "", "token: new", "");
    assert_false(kube_token_refused(token, now_ns + KUBE_TOKEN_PAUSE_NS - 1));
    expect("new");
    assert_true(kube_token_refused(token, now_ns)); /* another request that had the old one */
    put_config("config", "", "auth-provider: {name: oidc, config: {id-token: third}}", "");
    expect("third");
}

static void a_token_for_another_purpose_is_ignored(void **)
{
    static const char *const cases[][2] = {
        { ", server: 'https://api.example:6443/q'", "token: new" },
        { ", proxy-url: 'http://proxy.example'", "token: new" },
        { ", tls-server-name: b.example", "token: new" },
        { ", certificate-authority: other.pem", "token: new" },
        { ", certificate-authority-data: " PEM64, "token: new" },
        { "", "token: new, as: reader" },
        { "", "token: 'two words'" },
        { "", "" },
    };
    put_config("config", "", "token: old", "");
    begin((struct kube_options){});
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        put_config("config", cases[i][0], cases[i][1], "");
        expect("old");
    }
}

static void the_current_context_changes(void **)
{
    static const struct {
        const char *option, *contexts, *wanted;
    } cases[] = {
        { NULL, OURS CONTEXT("z", "far", "v"), "new" },
        { NULL, OURS CONTEXT("z", "c", "v"), "new" },
        { NULL, OURS CONTEXT("z", "far", "u"), "old" },
        { "x", OURS CONTEXT("z", "far", "u"), "new" }, /* as kubectl --context x */
        { NULL, "contexts:\n" CONTEXT("x", "far", "u") CONTEXT("z", "c", "v"), "old" },
        { NULL, "contexts:\n" CONTEXT("z", "c", "u"), "new" },
        { NULL, "contexts:\n" CONTEXT("z", "far", "u"), "old" },
        { "x", "contexts:\n" CONTEXT("z", "c", "u"), "old" },
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char text[1024];
        put("config", FIRST USERS("old"));
        begin((struct kube_options){ .context = cases[i].option });
        snprintf(text, sizeof text, CLUSTERS USERS("new") "%scurrent-context: z\n", cases[i].contexts);
        put("config", text);
        expect(cases[i].wanted);
    }
}

static void a_file_is_half_written(void **)
{
    static const char whole[] = FIRST USERS("new");
    char list[400], part[sizeof whole];
    snprintf(list, sizeof list, "%s:%s", in_folder("config"), in_folder("second"));
    put("config", FIRST USERS("old"));
    put("second", USERS("hidden"));
    begin((struct kube_options){ .environment = look_up_list, .user = list });
    assert_int_equal(unlink(in_folder("config")), 0);
    expect("old");
    assert_int_equal(mkfifo(in_folder("config"), 0600), 0);
    expect("old");
    assert_int_equal(unlink(in_folder("config")), 0);
    for (int size = 0; whole[size + 1] != '\0'; size++) {
        snprintf(part, sizeof part, "%.*s", size, whole);
        put("config", part);
        expect("old");
    }
    put("config", whole);
    expect("new");
}

static void settings_keep_their_precedence(void **)
{
    put("config", FIRST USERS("new"));
    begin((struct kube_options){ .overrides.token = "old" });
    expect("old");

    begin((struct kube_options){ .overrides.server = "http://a.example" }); /* gets no token, since it has no TLS */
    assert_false(kube_token_refused(token, now_ns));
    assert_null(kube_token_now(token, now_ns));

    put_config("config", "", "token: old", "");
    begin((struct kube_options){ .overrides.server = "https://tunnel.example" });
    put("config", FIRST USERS("other"));
    expect("old");
    put_config("config", "", "token: new", "");
    expect("new");
}

static void the_working_directory_changes(void **)
{
    put("config", FIRST USERS("old"));
    assert_int_equal(chdir(folder), 0);
    begin((struct kube_options){ .kubeconfig = "config" });
    assert_int_equal(chdir("/"), 0);
    put("config", FIRST USERS("new"));
    expect("new");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_new_token_is_taken_after_a_401, end),
        cmocka_unit_test_teardown(a_token_for_another_purpose_is_ignored, end),
        cmocka_unit_test_teardown(the_current_context_changes, end),
        cmocka_unit_test_teardown(a_file_is_half_written, end),
        cmocka_unit_test_teardown(settings_keep_their_precedence, end),
        cmocka_unit_test_teardown(the_working_directory_changes, end),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
