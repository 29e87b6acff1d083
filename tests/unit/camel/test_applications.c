/* The settings files of Spring Boot, Quarkus, Camel K and Camel Main: which locks they name, and what is said about them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/yaml_limits.h"
#include "camel/file.h"
#include "camel/flatten.h"
#include "camel/profiles.h"
#include "settings/locks.h"

#define SPRING "camel.cluster.kubernetes."
#define QUARKUS "quarkus." SPRING
#define NAME SPRING "config-map-name"

static leasehold_options *o;

static int ends(void **)
{
    o = leasehold_options_unref(o);
    return clearenv();
}

static int load(const char *file, const char *text)
{
    leasehold_options_unref(o);
    o = leasehold_options_new();
    return options_parse(o, file, text, strlen(text));
}

static void reads_as(const char *file, const char *text)
{
    if (load(file, text) < 0)
        fail_msg("%s", leasehold_options_error(o));
}

static void reads(const char *text)
{
    reads_as("f", text);
}

static void rejects(const char *text, const char *part)
{
    assert_int_equal(load("f", text), LEASEHOLD_ERR_OPTION);
    if (!strstr(leasehold_options_error(o), part))
        fail_msg("%s", leasehold_options_error(o));
}

/* Of the group g, for a client in the namespace home. */
static const char *lock(enum lock_role role)
{
    static char text[1024];
    struct lock_address a;
    if (!locks_find(o, role, "home", "g", &a))
        return "none";
    snprintf(text, sizeof text, "%s %s/%s", a.dialect->kind, a.namespace_, a.name);
    return text;
}

#define is(name, value) assert_string_equal(leasehold_options_get(o, name), value)
#define names(text, name) (reads(text), is("lock-name", name))

static void warns(const char *text, const char *part)
{
    reads(text);
    assert_int_equal(o->warning_count, 1);
    if (!strstr(o->warnings[0], part))
        fail_msg("%s", o->warnings[0]);
}

static void each_form_names_its_locks(void **)
{
    static const struct {
        const char *text, *named, *former, *camels;
    } cases[] = {
        { "lock-name=x", "Lease home/x", "none", "none" },
        { "configMapName=x", "ConfigMap home/x", "none", "none" },
        { "configMapName=x\nlock=lease", "Lease home/x", "none", "none" },
        { "lock=configmap\nlock.name=x", "ConfigMap home/x", "ConfigMap home/leaders", "none" },
        { "leasehold:\n  lockName: x\nserver:\n  port: 1", "Lease home/x", "none", "none" },
        { SPRING "enabled=true", "ConfigMap home/leaders", "none", "Lease home/leaders-g" },
        { NAME "=x", "ConfigMap home/x", "none", "Lease home/x-g" },
        { NAME "=My_App", "ConfigMap home/my-app", "none", "Lease home/my-app-g" },
        { NAME "=x\n" NAME, "ConfigMap home/leaders", "none", "Lease home/leaders-g" },
        { "Camel.Cluster.Kubernetes.CONFIG_MAP_NAME=x", "ConfigMap home/x", "Lease home/g", "Lease home/x-g" },
        { "a.note\na.lock=x\n" NAME "=${a.lock:y}", "ConfigMap home/x", "ConfigMap home/y", "Lease home/x-g" },
        { NAME "=x\n#---\nspring.config.activate.on-profile=dev\n" NAME "=y", "ConfigMap home/x", "ConfigMap home/y", "Lease home/x-g" },
        { QUARKUS "lease-resource-type=lease\nleasehold.jitter=2", "Lease home/leaders-g", "Lease home/g", "Lease home/leaders-g" },
        { QUARKUS "resource-type=Lease\n" QUARKUS "resource-name=x", "Lease home/x-g", "Lease home/x", "Lease home/x-g" },
        { QUARKUS "lease-resource-type=config-map", "ConfigMap home/leaders", "none", "none" },
        { "%prod." QUARKUS "namespace=n", "ConfigMap n/leaders", "Lease home/g", "Lease n/leaders-g" },
        { "quarkus.camel.cluster.kubernetes:\n  resource-name: x", "ConfigMap home/x", "Lease home/g", "Lease home/x-g" },
        { "camel:\n  cluster:\n    kubernetes:\n      config-map-name: x", "ConfigMap home/x", "none", "Lease home/x-g" },
        { "my.app:\n  namespace: n", "Lease home/g", "Lease n/g", "none" },
        { "customizer.master.configMapName=x", "ConfigMap home/x", "Lease home/g", "Lease home/x-g" },
        { "camel.k.master.resourceName=x\ncamel.k.master.resourceType=Lease", "Lease home/x-g", "Lease home/g", "Lease home/x-g" },
        { "camel.beans.s=#class:org.apache.camel.component.kubernetes.cluster.KubernetesClusterService\n"
          "camel.beans.s.kubernetesResourceName=x",
          "ConfigMap home/x", "Lease home/g", "Lease home/x-g" },
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *expected[] = { [LOCK_NAMED] = cases[i].named, [LOCK_FORMER] = cases[i].former, [LOCK_CAMELS] = cases[i].camels };
        reads(cases[i].text);
        for (enum lock_role role = LOCK_NAMED; role <= LOCK_CAMELS; role++)
            if (strcmp(lock(role), expected[role]) != 0)
                fail_msg("%s\nhas %s in place of %s", cases[i].text, lock(role), expected[role]);
    }
    assert_string_equal(lock(LOCK_CAMELS_AT_HOME), "none");
    reads(QUARKUS "namespace=n");
    assert_string_equal(lock(LOCK_CAMELS_AT_HOME), "Lease home/leaders-g");
}

static void an_option_overrides_both_readings(void **)
{
    reads(QUARKUS "resource-type=Lease\n" QUARKUS "resource-name=x");
    assert_false(locks_name_one_lease(o));
    assert_int_equal(leasehold_options_set(o, "namespace", "n"), 0);
    assert_string_equal(lock(LOCK_FORMER), "Lease n/x");
    assert_int_equal(leasehold_options_set(o, "lock-name", "mine"), 0);
    assert_string_equal(lock(LOCK_NAMED), "Lease n/mine");
    assert_string_equal(lock(LOCK_FORMER), "none");
    assert_string_equal(lock(LOCK_CAMELS), "Lease n/x-g");
}

static void a_label_of_camel_is_no_selector(void **)
{
    rejects("camel.cluster.kubernetes.cluster-labels[app] = a,b", "app=a,b is no valid label");
    reads("selector = tier in (a,b)\ncamel.cluster.kubernetes.cluster-labels[app] = a");
    is("selector", "tier in (a,b),app=a");
}

static void yaml_is_read_as_the_frameworks_do(void **)
{
    reads("base: &base\n  podName: hidden\n  jitter-factor: 1.5\ncamel.cluster:\n  kubernetes:\n    podName: 'it''s' # why\n    <<: "
          "[*base]\n"
          "    config-map-name: ~\n    cluster-labels:\n      app: a\n      \"[x.io/tier]\": b\nroutes:\n- id: 1\n  namespace: n\n---\n");
    is("identity", "it's");
    is("jitter", "1.5");
    is("lock-name", "leaders");
    is("namespace", "");
    is("selector", "app=a,x.io/tier=b");
    assert_string_equal(o->values[SETTING_IDENTITY].origin, "f:6");
    reads_as("f.yml", "camel: {cluster: {kubernetes: {config-map-name: x}}}");
    is("lock-name", "x");
    reads_as("f.yaml", "lock-name = x\nidentity: {{env:NONE:a}}");
    is("identity", "a");

    rejects("a:\n  b: 1\n c: 2", "f:3: this is not valid YAML");
    rejects("a:\n  b: @project.name@", "f:2: this is not valid YAML: use the file in which the build has replaced");
    rejects("a:\n  b: \xe4\n", "save it as UTF-8");
    rejects("a:\n\tb: 1", "not with tabs");
    rejects("---\n- a", "f:2: this YAML document has no lines");
    rejects("a: &a\n  b: *a", "an alias refers to itself");
}

static void keys_of_the_application_are_neither_ours_nor_typos(void **)
{
    reads("spring:\n  datasource:\n    username: shop\n    password: secret\nlogging.level.root: INFO\npassword: secret\nserver:\n");
    for (size_t i = 0; i < SETTINGS; i++)
        assert_null(o->values[i].text);
    reads(NAME "=x\nserverUrl=a\nstock=12\nlocale=de\nuser.name=u\nclient.key=k\nuserName=u\nalone\n");
    is("username", "");
    is("client-key", "");
    assert_int_equal(o->warning_count, 0);
}

static void a_key_without_effect_gets_a_warning(void **)
{
    warns(NAME "=x\n" SPRING "config-mapp-name=y", "f:2: " SPRING "config-mapp-name is not used");
    warns(NAME "=x\ncamel.kubernetes.cluster.pod-name=y", "lists the prefixes");
    warns(NAME "=x\nlock.name=y", "write leasehold.lock-name");
    warns(NAME "=x\napp.leasehold.lock-name=y", "write leasehold.lock-name");
    warns("lock=lease\nretry.period=5000\n------ part", "write leasehold.retry-period");
    warns(NAME "=x\nidentiy=y", "write leasehold.identity");
    warns(NAME "=x\n%dev." NAME "=y", "its profile is not active (QUARKUS_PROFILE)");
    warns(NAME "=x\nspring.config.import=file:more", "imported");
    warns(NAME "=x\nspring.profiles.active=${NONE}", "no such profile is active");
    warns(QUARKUS "rebalancing=true", "balance");
    warns("a.b=c", "f has no settings");
    warns(NAME "=x\npassword=p", "f:2: password is not used: if it is meant for Leasehold, write leasehold.password");
    warns(NAME "=x\noauthToken=t", "f:2: oauthToken is not used: if it is meant for Leasehold, write leasehold.token");
}

/* Returns all credentials in one text. */
static const char *credentials(const leasehold_options *options)
{
    static char text[256];
    snprintf(text, sizeof text, "%s%s%s%s", options_value(options, SETTING_USERNAME), options_value(options, SETTING_PASSWORD),
             options_value(options, SETTING_TOKEN), options_value(options, SETTING_TOKEN_FILE));
    return text;
}

static void a_credential_without_a_prefix_needs_its_server_beside_it(void **)
{
    static const struct {
        const char *text, *credentials;
    } cases[] = {
        /* The application's. */
        { "a.b=c\nusername=u\npassword=p\ntoken=t", "" },
        { "a.b=c\ntoken-file=f\noauthToken=t\noauth-token=t\npassword[0]=p", "" },
        { "a.b: c\npassword: p", "" },
        { "a:\n  b: c\ntoken-file: f\noauthToken: t", "" },
        { "a:\n  b: c\nserver: https://a\ntoken: t\ntoken-file: f", "" },
        { "a.b=c\npassword='p' # it is not checked either\nusername=${NONE}", "" },
        { "%prod.password=p", "" },
        { "a.b=c\nleasehold.server=https://a\npassword=p", "" },
        { SPRING "master-url=https://a\npassword=p", "" },
        { "a.b=c\nserver=https://broker\npassword=p\nleasehold.server=https://a", "" },
        { "%dev.server=https://a\npassword=p", "" },
        { "a.b=c\nserver=\npassword=p", "" },
        { "a.b=c\nserver=${NONE:}\npassword=p", "" },
        { "a.b=c\nleasehold.token=ours\ntoken=t", "ours" },
        { "a.b=c\nserver=https://a\nleasehold.token=ours\ntoken=t", "ours" },
        { "leasehold.lock=lease\ntoken=t\ntoken-file=f\noauthToken=t", "" },
        { "username=u\npassword=p\nleasehold.server=https://a", "" },
        { "username: u\npassword: p\nleasehold:\n  server: https://a", "" },
        { "server=https://a\nusername=u\npassword=p\nleasehold.lock=lease", "" },
        { "a.b=c\nmasterUrl=https://a\npassword=p\nleasehold.lock=lease", "" },
        { "a.b=c\nserver=https://broker\npassword=p\nmasterUrl=https://a", "" },
        /* Ours. */
        { "username=u\npassword=p", "up" },
        { "server=https://a\nlock.name=x\nusername=u\npassword=p", "up" },
        { "masterUrl=https://a\noauthToken=t\nleasehold.lock=lease", "t" },
        { "a.b=c\nleasehold.username=u\n" SPRING "password=p", "up" },
        { "a.b=c\nserver=https://a\nusername=u\npassword=p", "up" },
        { "a.b=c\ntoken=old\ntoken=t\n%dev.token=dev\nserver=https://a", "t" },
        { "a.url=https://a\nserver=${a.url}\ntoken-file=f", "f" },
        { "a.b=c\nserver=https://a\n" SPRING "master-url=\ntoken=t", "t" },
        { "a.b=c\nmasterUrl=https://a\noauthToken=t", "t" },
        { "a:\n  b: c\nmasterUrl: https://a\noauthToken: t\npassword: p", "t" },
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        reads(cases[i].text);
        if (strcmp(credentials(o), cases[i].credentials) != 0)
            fail_msg("%s\ngives the credentials \"%s\"", cases[i].text, credentials(o));
    }

    /* A group must not move to another lock because a key is no longer used. */
    reads("a.b=c\noauthToken=t");
    assert_string_equal(lock(LOCK_NAMED), "ConfigMap home/leaders");
}

static void a_credential_without_a_prefix_goes_to_no_other_server(void **)
{
    const char *text = "a.b=c\nserver=https://broker\nusername=u\npassword=p";
    reads(text);
    assert_int_equal(leasehold_options_set(o, "server", "https://broker"), 0);
    assert_string_equal(credentials(o), "up");
    assert_int_equal(o->warning_count, 0);

    leasehold_options *copy = leasehold_options_copy(o);
    assert_int_equal(leasehold_options_set(copy, "server", NULL), 0);
    assert_string_equal(credentials(copy), "");
    leasehold_options_unref(copy);

    assert_int_equal(leasehold_options_set(o, "username", "ours"), 0);
    assert_int_equal(leasehold_options_set(o, "server", "https://a"), 0);
    assert_string_equal(credentials(o), "ours");
    assert_non_null(strstr(o->warnings[0], "password of the settings file is not used"));

    setenv("LEASEHOLD_SERVER", "https://a", 1);
    reads(text);
    assert_int_equal(leasehold_options_load_environment(o), 0);
    assert_string_equal(credentials(o), "");

    reads("server=https://b\ntoken=ours"); /* no application reads this file */
    assert_int_equal(leasehold_options_load_environment(o), 0);
    assert_string_equal(credentials(o), "ours");
}

static void a_server_without_a_prefix_is_doubtful_beside_an_application(void **)
{
    static const struct {
        const char *text, *server;
        bool is_doubtful;
    } cases[] = {
        { "a.b=c\nserver=https://b", "https://b", true },
        { "leasehold.lock=lease\nserver=https://b", "https://b", true },
        { "server: https://b\nleasehold:\n  lock: lease", "https://b", true },
        { "server=https://a\n%prod.server=https://b", "https://b", true },
        { "a.b=c\nserver=", "", false },
        { "server=https://a", "https://a", false },
        { "a.b=c\nmasterUrl=https://a", "https://a", false },
        /* Any other key wins. */
        { "server=https://b\nleasehold.server=https://a", "https://a", false },
        { "leasehold.server=https://a\nserver=https://b", "https://a", false },
        { "leasehold.server=\nserver=${NONE}", "", false },
        { SPRING "master-url=https://a\nserver=https://b", "https://a", false },
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        reads(cases[i].text);
        if (strcmp(options_value(o, SETTING_SERVER), cases[i].server) != 0 || o->has_doubtful_server != cases[i].is_doubtful)
            fail_msg("%s\ngives the server \"%s\", doubtful: %d", cases[i].text, options_value(o, SETTING_SERVER), o->has_doubtful_server);
    }
}

static void the_doubt_lasts_until_the_server_is_set_again(void **)
{
    reads("a.b=c\nserver=https://b");
    assert_int_equal(leasehold_options_load_environment(o), 0);
    leasehold_options *copy = leasehold_options_copy(o);
    assert_true(copy->has_doubtful_server);
    assert_int_equal(leasehold_options_set(copy, "server", "https://b"), 0);
    assert_false(copy->has_doubtful_server);
    leasehold_options_unref(copy);

    setenv("LEASEHOLD_SERVER", "https://a", 1);
    assert_int_equal(leasehold_options_load_environment(o), 0);
    assert_false(o->has_doubtful_server);
}

static void a_source_that_is_not_read_gets_a_warning(void **)
{
    static const char *const variables[] = { "SPRING_APPLICATION_JSON", "spring.application.json",          "SPRING_CONFIG_IMPORT",
                                             "SPRING_CONFIG_LOCATION",  "SPRING_CONFIG_ADDITIONALLOCATION", "SPRING_CONFIG_NAME",
                                             "spring_profiles_active",  "QUARKUS_CONFIG_LOCATIONS" };
    for (size_t i = 0; i < sizeof variables / sizeof *variables; i++) {
        setenv(variables[i], "secret", 1);
        warns(NAME "=x", variables[i]);
        assert_null(strstr(o->warnings[0], "secret"));
        reads("lock-name=x"); /* no application reads this file */
        assert_int_equal(o->warning_count, 0);
        setenv(variables[i], "", 1);
    }

    reads(NAME "=x\nspring.profiles.include[0]=a\nspring.profiles.include[1]=b");
    assert_int_equal(o->warning_count, 0);
    warns(NAME "=x\nspring.profiles.include=a\n#---\nspring.profiles.include=b", "more than one spring.profiles.include");
    setenv("SPRING_PROFILES_INCLUDE", "b", 1);
    warns(NAME "=x\nspring.profiles.include=a", "more than one spring.profiles.include");
    warns(NAME "=x\nquarkus.url=y", "beside settings of Quarkus");
    reads(NAME "=x");
    assert_int_equal(o->warning_count, 0);
}

static void a_file_of_variables_gets_a_warning(void **)
{
    char folder[] = "/tmp/leasehold-env-XXXXXX";
    assert_non_null(mkdtemp(folder));
    assert_int_equal(chdir(folder), 0);
    FILE *file = fopen(".env", "we");
    assert_non_null(file);
    fclose(file);
    warns(NAME "=x", "does not read the file .env");
    assert_int_equal(unlink(".env") + chdir("/") + rmdir(folder), 0);
}

static void only_the_application_may_have_a_nul(void **)
{
    names("csv.quote=\\u0000\n" NAME "=x", "x");
    rejects("identity=a\\u0000b", "control character");
}

static void camel_forms_the_name_of_its_lease(void **)
{
    static const char *const cases[][2] = {
        { "orderImport", "x-orderimport" },
        { "order_import", "x-order-import" },
        { "_A.b_-.", "x--a.b" },
        { "a.b--c", "x-a.b--c" },
        { "_", "x" },
    };
    struct lock_address a;
    char message[MESSAGE_MAX];
    reads(QUARKUS "resource-type=Lease\n" QUARKUS "resource-name=x");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_true(locks_group_is_good(o, cases[i][0], message));
        assert_true(locks_find(o, LOCK_NAMED, "home", cases[i][0], &a));
        assert_string_equal(a.name, cases[i][1]);
        assert_true(locks_find(o, LOCK_CAMELS, "home", cases[i][0], &a));
        assert_string_equal(a.name, cases[i][1]);
    }
    assert_false(locks_group_is_good(o, "a._b", message)); /* the server rejects Camel's name, too */
    assert_false(locks_group_is_good(o, "a b", message));
    assert_false(locks_group_is_good(o, "", message));
    assert_true(locks_find(o, LOCK_FORMER, "home", "a.b--c", &a));
    assert_false(locks_find(o, LOCK_FORMER, "home", "orderImport", &a));
}

static bool is_active(const char *expression)
{
    char text[256];
    snprintf(text, sizeof text, "spring.profiles:\n  active: [a]\n  group.a: b\n---\nspring.config.activate.on-profile: %s\n" NAME ": x",
             expression);
    reads(text);
    return o->values[SETTING_LOCK_NAME].text != NULL;
}

static void spring_has_profiles(void **)
{
    assert_true(is_active("a") && is_active("b") && is_active("c, a") && is_active("[c, a]") && is_active("a & (c | !d)"));
    assert_false(is_active("c") || is_active("default") || is_active("'!a'") || is_active("a & c"));
    names("#---\nspring.profiles=default\n" NAME "=x", "x");
    names(NAME "=x\n#----\nspring.config.activate.on-profile=c", "");
    rejects("spring.config.activate.on-profile=(a", "f:1: (a is not a list of profiles");
    setenv("SPRING_PROFILES_ACTIVE", "c", 1);
    assert_true(is_active("c") && !is_active("a"));

    const char *in_a_pod = NAME "=x\r\n!---\r\nspring.config.activate.on-cloud-platform=kubernetes\r\n" NAME "=y";
    names(in_a_pod, "x");
    setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1", 1);
    setenv("KUBERNETES_SERVICE_PORT", "1", 1);
    names(in_a_pod, "y");
}

static void quarkus_has_profiles(void **)
{
    const char *text = "%prod." NAME "=prod\n%prod,eu." NAME "=both\n%dev." NAME "=${NONE}\n" NAME "=plain";
    names(text, "prod");
    names("\"%prod\":\n  " NAME ": x", "x");
    names("quarkus.profile=a\nquarkus.config.profile.parent=b\n%b." NAME "=x", "x");
    setenv("QUARKUS_PROFILE", "prod,eu", 1);
    names(text, "both");
    setenv("QUARKUS_PROFILE", "other", 1);
    names(text, "plain");
}

static void files_of_profiles_and_variables_override(void **)
{
    char folder[] = "/tmp/leasehold-profiles-XXXXXX", main_file[64], profiles_file[64];
    assert_non_null(mkdtemp(folder));
    snprintf(main_file, sizeof main_file, "%s/application.properties", folder);
    snprintf(profiles_file, sizeof profiles_file, "%s/application-prod.yml", folder);
    FILE *file = fopen(profiles_file, "we");
    assert_non_null(file);
    fputs("camel.cluster.kubernetes:\n  configMapName: y\n  cluster-labels.app: b\n", file);
    fclose(file);

    const char *text = "spring.profiles.active=prod\n" NAME "=x\n" SPRING "cluster-labels[app]=a";
    reads_as(main_file, text);
    is("lock-name", "y");
    is("selector", "app=b");
    setenv("CAMEL_CLUSTER_KUBERNETES_CONFIGMAPNAME", "z", 1);
    reads_as(main_file, text);
    is("lock-name", "z");
    assert_string_equal(lock(LOCK_FORMER), "ConfigMap home/x");
    assert_string_equal(o->values[SETTING_LOCK_NAME].origin, "variable CAMEL_CLUSTER_KUBERNETES_CONFIGMAPNAME");
    assert_int_equal(unlink(profiles_file) + rmdir(folder), 0);
}

static void placeholders_need_a_value_only_where_it_counts(void **)
{
    names(SPRING "id=${random.uuid}\n" NAME "=${NONE}\n" NAME "=x", "x");
    names("a.lockName=x\n" NAME "=${a.lock-name:${NONE}}", "x");
    names("a.which=b\na.b=x\n" NAME "=${a.${a.which}}", "x");
    rejects(NAME "={{configmap:names}}", "{{configmap:names}} is neither");
    rejects(SPRING "pod-name=${NONE}", "${NONE} is neither");
    o->is_needless[SETTING_IDENTITY] = true;
    assert_int_equal(options_parse(o, "f", "podName=${NONE}", strlen("podName=${NONE}")), 0);
    reads("customizer.master.labelKey=camel.apache.org/integration\ncustomizer.master.labelValue=${NONE:shop}");
    is("selector", "camel.apache.org/integration=shop");
}

/* Returns `begin`, then `count` times `before` and `after` with a number between them, then `count` times `end`. */
static const char *repeated(const char *begin, const char *before, const char *after, const char *end, int count)
{
    static char text[256 << 10];
    int size = snprintf(text, sizeof text, "%s", begin);
    for (int i = 0; i < count; i++)
        size += snprintf(text + size, sizeof text - (size_t)size, "%s%d%s", before, i, after);
    for (int i = 0; i < count; i++)
        size += snprintf(text + size, sizeof text - (size_t)size, "%s", end);
    return text;
}

static void limits_are_named(void **)
{
    reads(repeated("spring.profiles.active=", "p", ",", "", PROFILES_MAX));
    rejects(repeated("spring.profiles.active=", "p", ",", "", PROFILES_MAX + 1), "at most 32 profiles");
    reads(repeated("---\n", "{k", ": ", "}", FLATTEN_DEPTH_MAX));
    rejects(repeated("---\n", "{k", ": ", "}", FLATTEN_DEPTH_MAX + 1), "too deep");
    reads(repeated("", SPRING "k", "=1\n", "", OPTIONS_WARNINGS_MAX + 1));
    assert_int_equal(o->warning_count, OPTIONS_WARNINGS_MAX);
    assert_non_null(strstr(o->warnings[OPTIONS_WARNINGS_MAX - 1], "further warnings"));
}

/* Without these limits, libyaml needs seconds for a file of this size. */
static void yaml_has_the_limits_of_all_readers(void **)
{
    reads(repeated("---\nspring.routes: ", "[", ", ", "]", YAML_DEPTH_MAX - 1));
    rejects(repeated("---\nspring.routes: ", "[", ", ", "]", YAML_DEPTH_MAX), "f:2: the YAML is too deep: it may have 100 levels");
    rejects(repeated("---\na: b\n---\nspring.routes: ", "[", ", ", "", 20000), "f:4: the YAML is too deep");
    reads(repeated("---\nspring.routes:\n", "- [", "]\n", "", 2 * YAML_DEPTH_MAX));

    reads(repeated("---\nspring.routes:\n", "- &a", " b\n", "", YAML_ANCHORS_MAX));
    rejects(repeated("---\nspring.routes:\n", "- &a", " b\n", "", YAML_ANCHORS_MAX + 1), "f:1003: the YAML has more than 1000 anchors");

    reads(repeated("", "%TAG !a", "! b\n", "---\n", YAML_TAGS_MAX));
    rejects(repeated("", "%TAG !a", "! b\n", "---\n", YAML_TAGS_MAX + 1), "more than 10 lines of %TAG");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(each_form_names_its_locks, ends),
        cmocka_unit_test_teardown(an_option_overrides_both_readings, ends),
        cmocka_unit_test_teardown(a_label_of_camel_is_no_selector, ends),
        cmocka_unit_test_teardown(yaml_is_read_as_the_frameworks_do, ends),
        cmocka_unit_test_teardown(keys_of_the_application_are_neither_ours_nor_typos, ends),
        cmocka_unit_test_teardown(a_key_without_effect_gets_a_warning, ends),
        cmocka_unit_test_teardown(a_credential_without_a_prefix_needs_its_server_beside_it, ends),
        cmocka_unit_test_teardown(a_credential_without_a_prefix_goes_to_no_other_server, ends),
        cmocka_unit_test_teardown(a_server_without_a_prefix_is_doubtful_beside_an_application, ends),
        cmocka_unit_test_teardown(the_doubt_lasts_until_the_server_is_set_again, ends),
        cmocka_unit_test_teardown(a_source_that_is_not_read_gets_a_warning, ends),
        cmocka_unit_test_teardown(a_file_of_variables_gets_a_warning, ends),
        cmocka_unit_test_teardown(only_the_application_may_have_a_nul, ends),
        cmocka_unit_test_teardown(camel_forms_the_name_of_its_lease, ends),
        cmocka_unit_test_teardown(spring_has_profiles, ends),
        cmocka_unit_test_teardown(quarkus_has_profiles, ends),
        cmocka_unit_test_teardown(files_of_profiles_and_variables_override, ends),
        cmocka_unit_test_teardown(placeholders_need_a_value_only_where_it_counts, ends),
        cmocka_unit_test_teardown(limits_are_named, ends),
        cmocka_unit_test_teardown(yaml_has_the_limits_of_all_readers, ends),
    };
    return cmocka_run_group_tests(tests, ends, NULL);
}
