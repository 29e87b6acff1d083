/* A program that is linked with both libraries: test_both real_first|double_first. */
#include <leasehold/cluster.h>
#include <leasehold/testing.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

/* Opens a service or a cluster, and returns what was printed on stderr meanwhile. */
static const char *printed_by(int (*open)(leasehold_options *o), leasehold_options *o, int *ret)
{
    static char text[1024];
    FILE *file = tmpfile();
    int before = dup(STDERR_FILENO);
    assert_non_null(file);
    assert_true(before >= 0 && dup2(fileno(file), STDERR_FILENO) >= 0);
    *ret = open(o);
    assert_true(dup2(before, STDERR_FILENO) >= 0);
    close(before);
    rewind(file);
    text[fread(text, 1, sizeof text - 1, file)] = '\0';
    fclose(file);
    return text;
}

static int open_service(leasehold_options *o)
{
    leasehold_service *s = NULL;
    return leasehold_service_open(&s, o);
}

static int open_cluster(leasehold_options *o)
{
    leasehold_cluster *c = NULL;
    return leasehold_cluster_new(&c, o);
}

static void the_first_call_says_what_is_wrong(void **)
{
    static const char sentence[] = "this program is linked with both libleasehold and libleasehold-testing: link only one of them";
    int (*const open[])(leasehold_options *) = { open_service, open_cluster };
    for (size_t i = 0; i < 2; i++) {
        int result;
        leasehold_options *o = leasehold_options_new();
        assert_non_null(strstr(printed_by(open[i], NULL, &result), sentence));
        assert_int_equal(result, LEASEHOLD_ERR_UNSUPPORTED);
        assert_non_null(strstr(printed_by(open[i], o, &result), sentence));
        assert_int_equal(result, LEASEHOLD_ERR_UNSUPPORTED);
        assert_string_equal(leasehold_options_error(o), sentence);
        leasehold_options_unref(o);
    }
}

/* So a test can use the double although a library that it tests is linked with the real one. */
static void the_double_replaces_the_other_one(void **)
{
    leasehold_service *s = NULL;
    leasehold_group *g = NULL;
    assert_int_equal(leasehold_service_open(&s, NULL), 0);
    assert_int_equal(leasehold_group_open(&g, s, "g", LEASEHOLD_CANDIDATE, NULL), 0);
    assert_int_equal(leasehold_testing_make_leader(g), 0);
    assert_true(leasehold_group_is_leading(g));
    leasehold_group_unref(g);
    leasehold_service_unref(s);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest real_first[] = { cmocka_unit_test(the_first_call_says_what_is_wrong) };
    const struct CMUnitTest double_first[] = { cmocka_unit_test(the_double_replaces_the_other_one) };
    if (argc == 2 && strcmp(argv[1], "real_first") == 0)
        return cmocka_run_group_tests(real_first, NULL, NULL);
    return argc == 2 && strcmp(argv[1], "double_first") == 0 ? cmocka_run_group_tests(double_first, NULL, NULL) : 2;
}
