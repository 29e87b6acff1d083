/* A group whose settings file also leads to the lock of an earlier release, or to Camel's Lease. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "camel/file.h"
#include "script.h"

#define KEY "quarkus.camel.cluster.kubernetes."
#define DEFAULTS KEY "resource-name=x"                 /* ConfigMap x; Camel has the Lease x-g */
#define LEASES DEFAULTS "\n" KEY "resource-type=Lease" /* Lease x-g, as Camel; formerly the Lease x */
#define PROFILE "%prod." DEFAULTS                      /* ConfigMap x; formerly the Lease g */

#define LABEL "\"labels\":{\"provider\":\"camel\"}"
#define NO_LABEL "\"labels\":{}"
#define MARK MARK_OF("b")
#define MARK_OF(holder)                                                                                                                    \
    "\"annotations\":{\"leasehold.dev/"                                                                                                    \
    "term\":\"{\\\"holder\\\":\\\"" holder                                                                                                 \
    "\\\",\\\"nonce\\\":\\\"00000000000b0000\\\",\\\"transitions\\\":0,\\\"leaseDurationMs\\\":15000,"                                     \
    "\\\"released\\\":false}\"}"

enum { STEP_MS = 100, OBJECTS = 5 };

static struct script *w;
static leasehold_group *g;
static char logged[16384];
static unsigned version;

/* A small server. It never answers a watch. */
static struct object {
    const char *resource, *name;
    int refusal, reads, writes;
    char text[2048]; /* "": it does not exist */
} objects[OBJECTS], *const configmap_x = &objects[0], *const lease_x = &objects[1], *const lease_xg = &objects[2],
                           *const lease_g = &objects[3];

static void put(struct object *o, const char *metadata)
{
    snprintf(o->text, sizeof o->text,
             "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"metadata\":{\"name\":\"%s\",\"namespace\":\"default\","
             "\"uid\":\"11111111-2222-3333-4444-555555555555\",\"resourceVersion\":\"%u\",%s},"
             "\"spec\":{\"holderIdentity\":\"b\",\"leaseDurationSeconds\":15}}",
             o->name, ++version, metadata);
}

static bool is_about(const struct call *c, const struct object *o)
{
    char name[64];
    snprintf(name, sizeof name, "\"name\":\"%s\"", o->name);
    return strstr(c->path, o->resource) && (c->body ? strstr(c->body, name) != NULL : strcmp(strrchr(c->path, '/') + 1, o->name) == 0);
}

static void answer(struct call *c, struct object *o)
{
    char status[256];
    int code = o->refusal ? o->refusal : 404;
    snprintf(
        status, sizeof status,
        "{\"apiVersion\":\"v1\",\"kind\":\"Status\",\"code\":%d,\"reason\":\"NotFound\",\"details\":{\"name\":\"%s\",\"kind\":\"%s\"}}",
        code, o->name, o->resource);
    o->reads += !c->body;
    o->writes += c->body != NULL;
    if (c->body && !o->refusal)
        snprintf(o->text, sizeof o->text, "%s", script_stored(c, ++version));
    if (o->refusal || !o->text[0])
        script_answer(w, c, code, status);
    else
        script_answer(w, c, 200, o->text);
}

static void pass(int ms)
{
    for (; ms > 0; ms -= STEP_MS) {
        script_advance(w, STEP_MS);
        for (size_t i = 0; i < w->count; i++)
            for (struct object *o = objects; o < objects + OBJECTS; o++)
                if (w->calls[i].waits && is_about(&w->calls[i], o))
                    answer(&w->calls[i], o);
    }
}

static void log_line(void *, int level, const char *line)
{
    if (level <= LEASEHOLD_LOG_WARNING)
        snprintf(logged + strlen(logged), sizeof logged - strlen(logged), "%s\n", line);
}

static void begins(const char *file, int role)
{
    w = script_open("confirm-stop", "no");
    assert_int_equal(options_parse(w->s->options, "f", file, strlen(file)), 0);
    leasehold_options_set_log(w->s->options, log_line, NULL);
    g = script_group(w, "g", role);
    pass(1000);
}

static int prepares(void **)
{
    static const char *const names[OBJECTS] = { "x", "x", "x-g", "g", "x-h" };
    for (int i = 0; i < OBJECTS; i++)
        objects[i] = (struct object){ .resource = i == 0 ? "configmaps" : "leases", .name = names[i] };
    logged[0] = '\0';
    w = NULL;
    return 0;
}

static int ends(void **)
{
    leasehold_group_unref(g);
    script_close(w);
    return 0;
}

#define leads() assert_true(leasehold_group_is_leading(g))
#define does_not_lead() assert_false(leasehold_group_is_leading(g))
#define says(part) assert_non_null(strstr(logged, part))

static void each_group_has_a_lease_of_its_own(void **)
{
    put(lease_x, NO_LABEL); /* of another elector */
    begins(LEASES, LEASEHOLD_CANDIDATE);
    leasehold_group *h = script_group(w, "h", LEASEHOLD_CANDIDATE);
    pass(1000);
    leads();
    assert_true(leasehold_group_is_leading(h));
    assert_string_equal(leasehold_group_lock_name(h), "x-h");
    assert_string_equal(logged, "");
    leasehold_group_unref(h);
}

static void nothing_is_written_until_camels_lease_is_deleted(void **)
{
    put(lease_xg, LABEL);
    begins(DEFAULTS, LEASEHOLD_CANDIDATE);
    pass(70000);
    lease_xg->refusal = 403;
    pass(20000);
    assert_int_equal(configmap_x->writes + lease_xg->writes, 0);
    says("Apache Camel leads this group with Lease default/x-g");
    lease_xg->refusal = 0;
    lease_xg->text[0] = '\0';
    pass(15000);
    leads();
}

static void a_camel_that_comes_later_stops_the_work(void **)
{
    begins(DEFAULTS, LEASEHOLD_CANDIDATE);
    leads();
    put(lease_xg, LABEL);
    pass(5000);
    does_not_lead();
    int writes = configmap_x->writes;
    pass(40000);
    assert_int_equal(configmap_x->writes, writes);
}

/* Camel's lease does not grow with ours. */
static void a_grown_lease_does_not_delay_that(void **)
{
    begins(DEFAULTS "\nleasehold.lock=lease\nleasehold.lock-name=g\nleasehold.stop-timeout=280s", LEASEHOLD_CANDIDATE);
    leads();
    put(lease_xg, LABEL);
    pass(5000);
    does_not_lead();
}

static void a_standby_does_not_take_over_beside_camel(void **)
{
    put(lease_g, MARK);
    begins(DEFAULTS "\nleasehold.lock=lease\nleasehold.lock-name=g", LEASEHOLD_CANDIDATE);
    for (size_t i = 0; i < w->count; i++)
        if (w->calls[i].request.stream)
            script_stream_open(w, &w->calls[i]);
    pass(10000);
    put(lease_xg, LABEL);
    pass(20000);
    assert_int_equal(lease_g->writes, 0);
}

static void camel_is_recognised_without_its_label(void **)
{
    put(lease_xg, MARK);
    begins(LEASES, LEASEHOLD_CANDIDATE);
    put(lease_xg, NO_LABEL);
    pass(70000);
    assert_int_equal(lease_xg->writes, 0);
    says("Apache Camel");
}

static void a_forbidden_lease_gets_one_warning(void **)
{
    lease_xg->refusal = 403;
    begins(DEFAULTS, LEASEHOLD_CANDIDATE);
    leads();
    says("it is forbidden to read Lease default/x-g");
    logged[0] = '\0';
    pass(70000);
    assert_string_equal(logged, "");
    assert_int_equal(lease_xg->reads, 3);
}

static void a_used_former_lock_refuses_the_group(void **)
{
    put(lease_g, MARK);
    begins(PROFILE, LEASEHOLD_CANDIDATE);
    says("set lock=lease, namespace=default and lock-name=g to stay there");
    pass(70000);
    does_not_lead();
    assert_int_equal(configmap_x->writes + lease_g->writes, 0);
    lease_g->text[0] = '\0';
    pass(15000);
    leads();
}

static void an_observer_reads_the_former_lock_once_and_warns(void **)
{
    put(lease_g, MARK);
    begins(PROFILE, LEASEHOLD_OBSERVER);
    says("lock-name=g to stay there");
    pass(70000);
    assert_int_equal(lease_g->reads, 1);
    assert_int_equal(lease_xg->reads, 0);
}

static void no_lock_is_chosen_while_the_former_one_is_unknown(void **)
{
    put(lease_x, MARK);
    lease_x->refusal = 503;
    begins(LEASES, LEASEHOLD_CANDIDATE);
    pass(10000);
    says("503");
    lease_x->refusal = lease_xg->refusal = 403; /* the Role is not there yet */
    pass(10000);
    lease_x->refusal = lease_xg->refusal = 0;
    pass(5000);
    assert_int_equal(lease_xg->writes, 0);
}

static void a_role_for_only_the_named_lock_is_enough(void **)
{
    lease_x->refusal = 403;
    begins(LEASES, LEASEHOLD_CANDIDATE);
    leads();
    assert_string_equal(logged, "");
}

static void an_earlier_release_that_comes_later_stops_the_work(void **)
{
    begins(LEASES, LEASEHOLD_CANDIDATE);
    leads();
    put(lease_x, MARK);
    pass(4000);
    does_not_lead();
    says("has used another lock");
    assert_int_equal(leasehold_group_close(g), 0);
    pass(500);
    assert_int_equal(w->s->group_count, 0);
}

static void the_lock_of_another_profile_is_no_former_one(void **state)
{
    for (int holders = 0; holders < 2; holders++) {
        begins(DEFAULTS, LEASEHOLD_CANDIDATE);
        leads();
        assert_int_equal(leasehold_group_close(g), 0);
        pass(500);
        ends(state);
    }
    begins(DEFAULTS "\n%prod." KEY "resource-type=Lease", LEASEHOLD_CANDIDATE);
    assert_string_equal(leasehold_group_lock_name(g), "x-g");
    leads();
}

static void calls_before_the_choice_are_not_lost(void **)
{
    lease_x->refusal = 503;
    begins(LEASES, LEASEHOLD_CANDIDATE);
    leasehold_group *h = script_group(w, "h", LEASEHOLD_CANDIDATE);
    assert_int_equal(leasehold_group_resign(g, LEASEHOLD_FOREVER) + leasehold_group_close(h), 0);
    pass(STEP_MS);
    assert_int_equal(w->s->group_count, 1);
    lease_x->refusal = 0;
    pass(10000);
    assert_int_equal(lease_xg->writes, 0);
    leasehold_group_unref(h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_group_has_a_lease_of_its_own, prepares, ends),
        cmocka_unit_test_setup_teardown(nothing_is_written_until_camels_lease_is_deleted, prepares, ends),
        cmocka_unit_test_setup_teardown(a_camel_that_comes_later_stops_the_work, prepares, ends),
        cmocka_unit_test_setup_teardown(a_grown_lease_does_not_delay_that, prepares, ends),
        cmocka_unit_test_setup_teardown(a_standby_does_not_take_over_beside_camel, prepares, ends),
        cmocka_unit_test_setup_teardown(camel_is_recognised_without_its_label, prepares, ends),
        cmocka_unit_test_setup_teardown(a_forbidden_lease_gets_one_warning, prepares, ends),
        cmocka_unit_test_setup_teardown(a_used_former_lock_refuses_the_group, prepares, ends),
        cmocka_unit_test_setup_teardown(an_observer_reads_the_former_lock_once_and_warns, prepares, ends),
        cmocka_unit_test_setup_teardown(no_lock_is_chosen_while_the_former_one_is_unknown, prepares, ends),
        cmocka_unit_test_setup_teardown(a_role_for_only_the_named_lock_is_enough, prepares, ends),
        cmocka_unit_test_setup_teardown(an_earlier_release_that_comes_later_stops_the_work, prepares, ends),
        cmocka_unit_test_setup_teardown(the_lock_of_another_profile_is_no_former_one, prepares, ends),
        cmocka_unit_test_setup_teardown(calls_before_the_choice_are_not_lost, prepares, ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
