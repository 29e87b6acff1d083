/* Who is found in a cgroup. Folders stand in for cgroups: they have the two files that are read. */
#include "supervisor/cgroup.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char root[64];
static pid_t pid;

FILE *__real_fopen(const char *path, const char *mode);
FILE *__wrap_fopen(const char *path, const char *mode);

/* The hierarchy is mounted on `root`, and this process is at its top. */
FILE *__wrap_fopen(const char *path, const char *mode)
{
    static char text[128];
    if (strcmp(path, "/proc/self/mountinfo") == 0)
        snprintf(text, sizeof text, "30 20 0:25 / %s rw - cgroup2 cgroup2 rw\n", root);
    else if (strcmp(path, "/proc/self/cgroup") == 0)
        snprintf(text, sizeof text, "0::/\n");
    else
        return __real_fopen(path, mode);
    return fmemopen(text, strlen(text), "r");
}

static int open_root(void **)
{
    snprintf(root, sizeof root, "/tmp/leasehold-cgroup-XXXXXX");
    return mkdtemp(root) ? 0 : -1;
}

static int remove_root(void **)
{
    char command[128];
    snprintf(command, sizeof command, "rm -r %s", root);
    return system(command);
}

static void write_file(const char *folder, const char *name, const char *text)
{
    char path[256];
    snprintf(path, sizeof path, "%s%s/%s", root, folder, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

/* `folder` is "" or begins with a slash. `processes` has a PID in each line. */
static void cgroup(const char *folder, bool populated, const char *processes)
{
    char path[256];
    snprintf(path, sizeof path, "%s%s", root, folder);
    mkdir(path, 0700);
    write_file(folder, "cgroup.events", populated ? "populated 1\nfrozen 0\n" : "populated 0\nfrozen 0\n");
    write_file(folder, "cgroup.procs", processes);
}

static const char *own(void)
{
    static char text[32];
    snprintf(text, sizeof text, "%d\n", (int)getpid());
    return text;
}

static void nobody_is_found_in_an_empty_cgroup(void **)
{
    cgroup("", false, "");
    cgroup("/below", false, "");
    assert_int_equal(cgroup_find_process(root, &pid), 0);
}

/* As ExecStopPost= in the unit's cgroup. */
static void caller_does_not_count(void **)
{
    cgroup("", true, own());
    assert_int_equal(cgroup_find_process(root, &pid), 0);
    cgroup("", true, "");
    cgroup("/.control", true, own());
    cgroup("/other", false, "");
    assert_int_equal(cgroup_find_process(root, &pid), 0);
}

static void another_process_is_found_at_any_depth(void **)
{
    cgroup("", true, "1\n");
    assert_int_equal(cgroup_find_process(root, &pid), 1);
    assert_int_equal(pid, 1);
    char both[64];
    snprintf(both, sizeof both, "%s2\n", own());
    cgroup("", true, both);
    assert_int_equal(cgroup_find_process(root, &pid), 1);
    assert_int_equal(pid, 2);
    cgroup("", true, own());
    cgroup("/a", true, "");
    cgroup("/a/b", true, "3\n");
    assert_int_equal(cgroup_find_process(root, &pid), 1);
    assert_int_equal(pid, 3);
}

/* It was moved between the two looks, or is in another PID namespace. */
static void process_that_no_list_shows_is_found(void **)
{
    cgroup("", true, "");
    assert_int_equal(cgroup_find_process(root, &pid), 1);
    cgroup("", true, own());
    cgroup("/a", true, "");
    assert_int_equal(cgroup_find_process(root, &pid), 1);
    cgroup("/a", true, "0\n");
    assert_int_equal(cgroup_find_process(root, &pid), 1);
    assert_int_equal(pid, 0);
}

static void what_is_no_cgroup_proves_nothing(void **)
{
    assert_int_equal(cgroup_find_process(root, &pid), -1);
    assert_int_equal(errno, ENOTSUP);
    write_file("", "cgroup.events", "something else\n");
    assert_int_equal(cgroup_find_process(root, &pid), -1);
    assert_int_equal(errno, ENOTSUP);
    assert_int_equal(cgroup_find_process("/no/such/folder", &pid), -1);
    assert_int_equal(errno, ENOENT);
}

/* Leaves a frozen cgroup, starts a run beside it, and returns whether that has killed its processes. */
static bool is_killed_by_a_new_run(const char *folder)
{
    char path[256];
    struct stat kill_file;
    struct cgroup own_cgroup;
    cgroup(folder, true, "1\n");
    write_file(folder, "cgroup.events", "populated 1\nfrozen 1\n");
    write_file(folder, "cgroup.kill", "");

    cgroup_create(&own_cgroup);
    cgroup_remove(&own_cgroup);
    snprintf(path, sizeof path, "%s%s/cgroup.kill", root, folder);
    assert_int_equal(stat(path, &kill_file), 0);
    return kill_file.st_size > 0;
}

static void only_frozen_work_of_a_dead_run_is_killed(void **)
{
    assert_true(is_killed_by_a_new_run("/leasehold-run-7-1"));
    assert_false(is_killed_by_a_new_run("/paused-container"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_root, remove_root)
    const struct CMUnitTest tests[] = {
        TEST(nobody_is_found_in_an_empty_cgroup),    TEST(caller_does_not_count),
        TEST(another_process_is_found_at_any_depth), TEST(process_that_no_list_shows_is_found),
        TEST(what_is_no_cgroup_proves_nothing),      TEST(only_frozen_work_of_a_dead_run_is_killed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
