/* The sentence about an error is that of the last call, not of an earlier one. */
#include <leasehold/cluster.h>
#include <leasehold/testing.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define SECOND UINT64_C(1000000000)

static char sentence[1024];

static const char *of_service(leasehold_service *s)
{
    assert_int_equal(leasehold_service_error(s, sentence, sizeof sentence), 0);
    return sentence;
}

static const char *of_cluster(leasehold_cluster *c)
{
    assert_int_equal(leasehold_cluster_error(c, sentence, sizeof sentence), 0);
    return sentence;
}

/* Expects that `text`, a sentence, contains `part`; "": that there is none. */
static void expect(const char *text, const char *part)
{
    if (part[0] ? !strstr(text, part) : text[0] != '\0')
        fail_msg("\"%s\" instead of \"%s\"", text, part);
}

/* Leaves a sentence about "Old_Name" behind. */
static void fail_once(leasehold_service *s)
{
    assert_int_equal(leasehold_group_open(NULL, s, "Old_Name", LEASEHOLD_CANDIDATE, NULL), LEASEHOLD_ERR_ARGUMENT);
    expect(of_service(s), "Old_Name");
}

static void a_success_removes_the_sentence(void **)
{
    leasehold_service *s = NULL;
    leasehold_group *g = NULL;
    leasehold_roster *r = NULL;
    assert_int_equal(leasehold_service_open(&s, NULL), 0);
    fail_once(s);
    assert_int_equal(leasehold_group_open(&g, s, "g", LEASEHOLD_CANDIDATE, NULL), 0);
    expect(of_service(s), "");
    fail_once(s);
    assert_int_equal(leasehold_group_check(s, "h", LEASEHOLD_CANDIDATE, NULL, NULL, 0), 0);
    expect(of_service(s), "");
    fail_once(s);
    assert_int_equal(leasehold_testing_make_leader(g), 0);
    expect(of_service(s), "");
    fail_once(s);
    assert_int_equal(leasehold_fence_guard(g), 0);
    expect(of_service(s), "");
    fail_once(s);
    assert_int_equal(leasehold_roster_open(&r, s, NULL), 0);
    expect(of_service(s), "");
    fail_once(s);
    assert_int_equal(leasehold_group_resign(g, 0), 0);
    expect(of_service(s), "");
    fail_once(s);
    assert_int_equal(leasehold_group_work_stopped(g, 1), 0);
    expect(of_service(s), "");
    fail_once(s);
    assert_int_equal(leasehold_service_start_thread(s), 0);
    expect(of_service(s), "");
    leasehold_roster_unref(r);
    leasehold_group_unref(g);
    leasehold_service_unref(s);
}

static void each_failure_has_its_own_sentence(void **)
{
    leasehold_service *s = NULL;
    leasehold_group *g = NULL, *observer = NULL;
    char small[2];
    assert_int_equal(leasehold_service_open(&s, NULL), 0);
    assert_int_equal(leasehold_group_open(&g, s, "g", LEASEHOLD_CANDIDATE, NULL), 0);
    assert_int_equal(leasehold_group_open(&observer, s, "seen", LEASEHOLD_OBSERVER, NULL), 0);
    fail_once(s);
    assert_int_equal(leasehold_group_resign(observer, 0), LEASEHOLD_ERR_STATE);
    expect(of_service(s), "seen is only observed");
    fail_once(s);
    assert_int_equal(leasehold_fence_guard(observer), LEASEHOLD_ERR_STATE);
    expect(of_service(s), "seen is only observed");
    fail_once(s);
    assert_int_equal(leasehold_group_work_stopped(g, 7), LEASEHOLD_ERR_ARGUMENT);
    expect(of_service(s), "term 7 of g has not begun");
    fail_once(s);
    assert_int_equal(leasehold_group_open(&g, s, NULL, LEASEHOLD_CANDIDATE, NULL), LEASEHOLD_ERR_ARGUMENT);
    expect(of_service(s), "an argument is missing, empty, too long or out of range: name");
    fail_once(s);
    assert_int_equal(leasehold_testing_make_leader(g), 0);
    assert_int_equal(leasehold_group_leader(g, small, sizeof small), LEASEHOLD_ERR_LIMIT);
    expect(of_service(s), "limit");
    fail_once(s);
    assert_int_equal(leasehold_testing_make_leader(observer), LEASEHOLD_ERR_STATE);
    expect(of_service(s), "seen is only observed");
    assert_int_equal(leasehold_testing_lose(g), 0);
    expect(of_service(s), "");
    assert_int_equal(leasehold_testing_make_leader(g), LEASEHOLD_ERR_STATE);
    expect(of_service(s), "report its end (work_stopped)");
    assert_int_equal(leasehold_service_start_thread(s), 0);
    assert_int_equal(leasehold_service_start_thread(s), LEASEHOLD_ERR_STATE);
    expect(of_service(s), "thread");
    leasehold_group_unref(g);
    leasehold_group_unref(observer);
    leasehold_service_unref(s);
}

static void *succeed(void *s)
{
    return leasehold_group_check(s, "h", LEASEHOLD_CANDIDATE, NULL, NULL, 0) == 0 ? s : NULL;
}

/* Otherwise a program with several threads would often find no sentence. */
static void a_success_on_another_thread_leaves_it(void **)
{
    leasehold_service *s = NULL;
    pthread_t thread;
    void *result;
    assert_int_equal(leasehold_service_open(&s, NULL), 0);
    fail_once(s);
    assert_int_equal(pthread_create(&thread, NULL, succeed, s), 0);
    pthread_join(thread, &result);
    assert_ptr_equal(result, s);
    expect(of_service(s), "Old_Name");
    leasehold_service_unref(s);
}

static void options_have_the_sentence_of_the_last_call(void **)
{
    leasehold_options *o = leasehold_options_new();
    leasehold_cluster *c = NULL;
    leasehold_service *s = NULL;
    assert_int_equal(leasehold_options_set(o, "jitter", "old"), LEASEHOLD_ERR_OPTION);
    expect(leasehold_options_error(o), "old");
    assert_int_equal(leasehold_options_set(o, NULL, "1"), LEASEHOLD_ERR_ARGUMENT);
    expect(leasehold_options_error(o), "an argument is missing, empty, too long or out of range: name");
    assert_int_equal(leasehold_options_set(o, "jitter", "old"), LEASEHOLD_ERR_OPTION);
    assert_int_equal(leasehold_options_load(o, NULL), LEASEHOLD_ERR_ARGUMENT);
    expect(leasehold_options_error(o), "an argument is missing, empty, too long or out of range: path");
    assert_int_equal(leasehold_options_set(o, "jitter", "old"), LEASEHOLD_ERR_OPTION);
    assert_int_equal(leasehold_service_open(NULL, o), LEASEHOLD_ERR_ARGUMENT);
    expect(leasehold_options_error(o), "an argument is missing, empty, too long or out of range: ret");
    assert_int_equal(leasehold_options_set(o, "jitter", "old"), LEASEHOLD_ERR_OPTION);
    assert_int_equal(leasehold_cluster_new(NULL, o), LEASEHOLD_ERR_ARGUMENT);
    expect(leasehold_options_error(o), "an argument is missing, empty, too long or out of range: ret");
    assert_int_equal(leasehold_options_set(o, "jitter", "old"), LEASEHOLD_ERR_OPTION);
    assert_int_equal(leasehold_testing_share(o, NULL), 0);
    expect(leasehold_options_error(o), "");
    assert_int_equal(leasehold_options_set(o, "jitter", "old"), LEASEHOLD_ERR_OPTION);
    assert_int_equal(leasehold_service_open(&s, o), 0);
    expect(leasehold_options_error(o), "");
    assert_int_equal(leasehold_options_set(o, "jitter", "old"), LEASEHOLD_ERR_OPTION);
    assert_int_equal(leasehold_cluster_new(&c, o), 0);
    expect(leasehold_options_error(o), "");
    leasehold_cluster_unref(c);
    leasehold_service_unref(s);
    leasehold_options_unref(o);
}

static void fail_cluster_once(leasehold_cluster *c)
{
    leasehold_view *v;
    assert_int_equal(leasehold_cluster_view(c, "Old_Name", &v), LEASEHOLD_ERR_ARGUMENT);
    expect(of_cluster(c), "Old_Name");
}

static void nothing(void *, leasehold_view *, const char *, bool)
{
}

static void a_cluster_has_the_sentence_of_the_last_call(void **)
{
    leasehold_cluster *c = NULL;
    leasehold_view *v = NULL;
    const struct leasehold_listener l = { .size = sizeof l, .on_leadership = nothing };
    uint64_t id;
    assert_int_equal(leasehold_cluster_new(&c, NULL), 0);
    fail_cluster_once(c);
    assert_int_equal(leasehold_cluster_view(c, "g", &v), 0);
    expect(of_cluster(c), "");
    fail_cluster_once(c);
    assert_int_equal(leasehold_cluster_view(c, NULL, &v), LEASEHOLD_ERR_ARGUMENT);
    expect(of_cluster(c), "an argument is missing, empty, too long or out of range: group");
    fail_cluster_once(c);
    assert_int_equal(leasehold_view_add_listener(v, &l, NULL, &id), 0);
    expect(of_cluster(c), "");
    fail_cluster_once(c);
    assert_int_equal(leasehold_view_remove_listener(v, id + 1), LEASEHOLD_ERR_STATE);
    expect(of_cluster(c), "listener");
    fail_cluster_once(c);
    assert_int_equal(leasehold_view_remove_listener(v, id), 0);
    expect(of_cluster(c), "");
    fail_cluster_once(c);
    assert_int_equal(leasehold_cluster_start(c), 0);
    expect(of_cluster(c), "");
    assert_int_equal(leasehold_cluster_wait(c, SECOND), LEASEHOLD_ERR_STATE);
    expect(of_cluster(c), "leasehold_cluster_stop()");
    assert_int_equal(leasehold_view_stop(v), 0);
    expect(of_cluster(c), "");
    fail_cluster_once(c);
    assert_int_equal(leasehold_cluster_stop(c), 0);
    assert_int_equal(leasehold_cluster_wait(c, 30 * SECOND), 0);
    expect(of_cluster(c), "");
    leasehold_view_unref(v);
    leasehold_cluster_unref(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_success_removes_the_sentence),
        cmocka_unit_test(each_failure_has_its_own_sentence),
        cmocka_unit_test(a_success_on_another_thread_leaves_it),
        cmocka_unit_test(options_have_the_sentence_of_the_last_call),
        cmocka_unit_test(a_cluster_has_the_sentence_of_the_last_call),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
