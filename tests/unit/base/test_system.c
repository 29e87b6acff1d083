#include "base/system.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

enum { INHERITED = 40 }; /* a descriptor that is not close-on-exec */

static void an_error_has_a_text(void **)
{
    char buffer[64];
    assert_string_equal(system_error_text(ENOENT, buffer, sizeof buffer), strerror(ENOENT));
}

/* Starts a program that ends with 0 if it has the descriptor INHERITED. `close_from` may be NULL. */
static int has_inherited(int (*close_from)(posix_spawn_file_actions_t *, int))
{
    char *arguments[] = { (char[]){ "sh" }, (char[]){ "-c" }, (char[]){ "test -e /proc/self/fd/40 && test -e /proc/self/fd/2" }, NULL };
    posix_spawn_file_actions_t actions;
    pid_t child;
    int status;
    assert_int_equal(posix_spawn_file_actions_init(&actions), 0);
    if (close_from)
        assert_int_equal(close_from(&actions, 3), 0);
    assert_int_equal(posix_spawn(&child, "/bin/sh", &actions, NULL, arguments, environ), 0);
    posix_spawn_file_actions_destroy(&actions);
    assert_int_equal(waitpid(child, &status, 0), child);
    return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

static void a_program_inherits_no_descriptor(void **)
{
    int fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    assert_int_equal(dup2(fd, INHERITED), INHERITED);
    assert_true(has_inherited(NULL));
    assert_false(has_inherited(system_spawn_closefrom));
    assert_false(has_inherited(system_spawn_close_each));
    close(INHERITED);
    close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_error_has_a_text),
        cmocka_unit_test(a_program_inherits_no_descriptor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
