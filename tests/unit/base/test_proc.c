#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>
#include <cmocka.h>

#include "base/proc.h"

static void a_file_is_always_a_string(void **)
{
    char text[6];
    assert_int_equal(proc_read(AT_FDCWD, "/proc/self/status", text, sizeof text), 5);
    assert_string_equal(text, "Name:");
    assert_int_equal(proc_read(AT_FDCWD, "/proc/self/missing", text, sizeof text), -1);
    assert_int_equal(errno, ENOENT);
    assert_string_equal(text, "");
}

static void numbers_of_the_status_are_found_by_label(void **)
{
    uint64_t value = 0;
    int proc_fd = open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_true(proc_read_status(proc_fd, getpid(), "\nPid:", 10, &value));
    assert_int_equal(value, getpid());
    assert_false(proc_read_status(proc_fd, getpid(), "\nMissing:", 10, &value));
    assert_false(proc_read_status(proc_fd, 0, "\nPid:", 10, &value));
    close(proc_fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_is_always_a_string),
        cmocka_unit_test(numbers_of_the_status_are_found_by_label),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
