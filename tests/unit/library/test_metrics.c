/* leasehold_service_metrics() and leasehold_service_now_ns(), as a program that is linked with the test double sees them. */
#include <leasehold/testing.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define SECOND UINT64_C(1000000000)

static leasehold_service *open_service(const char *name, const char *value)
{
    leasehold_options *o = leasehold_options_new();
    leasehold_service *s = NULL;
    assert_int_equal(leasehold_options_set(o, name, value), 0);
    if (leasehold_service_open(&s, o) < 0)
        fail_msg("%s", leasehold_options_error(o));
    leasehold_options_unref(o);
    return s;
}

/* Opens a group whose option `name`, if it is not NULL, has another value than that of the service. */
static leasehold_group *stand(leasehold_service *s, const char *group, const char *name, const char *value)
{
    leasehold_options *o = leasehold_options_new();
    leasehold_group *g = NULL;
    assert_int_equal(name ? leasehold_options_set(o, name, value) : 0, 0);
    assert_int_equal(leasehold_group_open(&g, s, group, LEASEHOLD_CANDIDATE, o), 0);
    leasehold_options_unref(o);
    return g;
}

/* The whole text, to be freed by the caller. */
static char *metrics(leasehold_service *s)
{
    size_t length = leasehold_service_metrics(s, NULL, 0);
    char *text = malloc(length + 1);
    assert_non_null(text);
    assert_true(length > 0);
    assert_int_equal(leasehold_service_metrics(s, text, length + 1), length);
    assert_int_equal(strlen(text), length);
    return text;
}

static bool has(const char *text, const char *line)
{
    const char *at = strstr(text, line);
    return at && at != text && at[-1] == '\n';
}

static void a_leader_and_its_renewals_are_shown(void **)
{
    leasehold_service *s = open_service("statistics", "yes");
    leasehold_group *g = stand(s, "reports", NULL, NULL), *other = stand(s, "mail", NULL, NULL);
    assert_int_equal(leasehold_testing_let_lead(other, NULL), 0);
    assert_int_equal(leasehold_testing_make_leader(g), 0);
    leasehold_testing_advance(s, 20 * SECOND);
    struct leasehold_statistics figures = { .size = sizeof figures };
    assert_int_equal(leasehold_group_statistics(g, &figures), 1);
    char *text = metrics(s), line[128];
    assert_true(has(text, "leader_election_master_status{name=\"reports\"} 1\nleader_election_master_status{name=\"mail\"} 0\n"));
    assert_true(has(text, "leasehold_terms_total{name=\"reports\"} 1\nleasehold_terms_total{name=\"mail\"} 0\n"));
    assert_true(figures.renewals >= 2);
    snprintf(line, sizeof line, "leasehold_renewals_total{name=\"reports\"} %d\n", (int)figures.renewals);
    assert_true(has(text, line));
    free(text);
    leasehold_group_unref(g);
    leasehold_group_unref(other);
    assert_int_equal(leasehold_service_dispatch(s), 0);
    text = metrics(s); /* groups that are gone have no samples */
    assert_null(strstr(text, "{name="));
    free(text);
    leasehold_service_unref(s);
}

static void text_is_cut_as_by_snprintf(void **)
{
    leasehold_service *s = open_service("statistics", "yes");
    leasehold_group *g = stand(s, "reports", NULL, NULL);
    char *text = metrics(s), *cut = malloc(strlen(text) + 16);
    size_t length = strlen(text);
    assert_non_null(cut);
    for (size_t size = 1; size <= length + 2; size++) {
        size_t kept = size <= length ? size - 1 : length;
        memset(cut, '#', length + 16);
        assert_int_equal(leasehold_service_metrics(s, cut, size), length);
        assert_memory_equal(cut, text, kept);
        assert_int_equal(cut[kept], '\0');
        assert_int_equal(cut[size], '#'); /* nothing is written behind the buffer */
    }
    free(cut);
    free(text);
    assert_int_equal(leasehold_service_metrics(NULL, NULL, 0), 0);
    assert_int_equal(leasehold_service_metrics(s, NULL, 8), 0);
    leasehold_group_unref(g);
    leasehold_service_unref(s);
}

/* Prometheus rejects a scrape in which a sample comes twice. */
static void groups_of_one_name_differ_in_a_label(void **)
{
    leasehold_service *s = open_service("statistics", "yes");
    leasehold_group *g[] = { stand(s, "g", NULL, NULL), stand(s, "g", "namespace", "other"), stand(s, "g", "lock", "configmap"),
                             stand(s, "g", "lock-name", "x") };
    char *text = metrics(s);
    assert_true(has(text, "leader_election_master_status{name=\"g\"} 0\n"));
    assert_true(has(text, "leader_election_master_status{name=\"g\",namespace=\"other\"} 0\n"));
    assert_true(has(text, "leader_election_master_status{name=\"g\",lock=\"configmap\",lock_name=\"leaders\"} 0\n"));
    assert_true(has(text, "leader_election_master_status{name=\"g\",lock_name=\"x\"} 0\n"));
    assert_true(has(text, "leasehold_renew_duration_seconds_bucket{name=\"g\",lock_name=\"x\",le=\"0.001\"} 0\n"));
    free(text);
    for (size_t i = 0; i < sizeof g / sizeof *g; i++)
        leasehold_group_unref(g[i]);
    leasehold_service_unref(s);
}

static void without_statistics_nothing_is_counted(void **)
{
    leasehold_service *s = open_service("statistics", "no");
    leasehold_group *g = stand(s, "g", NULL, NULL);
    assert_int_equal(leasehold_testing_make_leader(g), 0);
    char *text = metrics(s);
    assert_true(has(text, "leader_election_master_status{name=\"g\"} 1\n"));
    assert_null(strstr(text, "_total{"));
    assert_null(strstr(text, "_bucket{"));
    free(text);
    leasehold_group_unref(g);
    leasehold_service_unref(s);
}

static void now_is_on_the_clock_of_the_events(void **)
{
    leasehold_service *s = open_service("stop-timeout", "2s");
    leasehold_group *g = stand(s, "g", NULL, NULL);
    const leasehold_event *e;
    assert_int_equal(leasehold_testing_make_leader(g), 0);
    assert_int_equal(leasehold_service_next_event(s, &e), 1);
    assert_int_equal(leasehold_event_kind(e), LEASEHOLD_EVENT_STARTED_LEADING);
    uint64_t until_ns = leasehold_event_leading_until_ns(e);
    assert_int_equal(leasehold_service_now_ns(s), leasehold_event_boot_ns(e));
    leasehold_testing_cut(s, true);
    leasehold_testing_advance(s, until_ns - leasehold_service_now_ns(s) - 1);
    assert_true(leasehold_group_is_leading(g));
    leasehold_testing_advance(s, 1);
    assert_int_equal(leasehold_service_now_ns(s), until_ns);
    assert_false(leasehold_group_is_leading(g));
    assert_int_equal(leasehold_service_now_ns(NULL), 0);
    leasehold_group_unref(g);
    leasehold_service_unref(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_and_its_renewals_are_shown),  cmocka_unit_test(text_is_cut_as_by_snprintf),
        cmocka_unit_test(groups_of_one_name_differ_in_a_label), cmocka_unit_test(without_statistics_nothing_is_counted),
        cmocka_unit_test(now_is_on_the_clock_of_the_events),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
