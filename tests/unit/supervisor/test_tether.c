/* Kernels close the files of a dead keeper in different orders. A run shows only the order of this kernel, so these tests play both. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/fd.h"
#include "supervisor/tether.h"

/* Returns a stopped process that has tied the tether to its own group. It exits when it continues. */
static pid_t start_tied(struct tether *tether)
{
    int status;
    pid_t child = fork();
    if (child == 0) {
        if (setpgid(0, 0) == 0 && tether_tie(tether, getpid()))
            raise(SIGSTOP);
        _exit(0);
    }

    assert_true(child > 0);
    assert_int_equal(waitpid(child, &status, WUNTRACED), child);
    assert_true(WIFSTOPPED(status));
    return child;
}

static void assert_kills_if_closed_first(int end)
{
    int status;
    struct tether tether = TETHER_NONE;
    assert_true(tether_open(&tether));
    pid_t child = start_tied(&tether);

    tether.fds[end] = fd_close(tether.fds[end]);
    tether_cut(&tether);

    kill(child, SIGCONT);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

static void the_group_dies_if_the_read_end_closes_first(void **)
{
    assert_kills_if_closed_first(0);
}

static void the_group_dies_if_the_write_end_closes_first(void **)
{
    assert_kills_if_closed_first(1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_group_dies_if_the_read_end_closes_first),
        cmocka_unit_test(the_group_dies_if_the_write_end_closes_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
