/* The elector raises its own priority, but not that of the programs which it executes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sched.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "supervisor/priority.h"

static int exit_code(pid_t child)
{
    int status = -1;
    return waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static void programs_of_a_raised_process_keep_a_low_priority(void **state)
{
    static const int policies[] = { SCHED_OTHER, SCHED_BATCH };
    (void)state;
    for (size_t i = 0; i < sizeof policies / sizeof policies[0]; i++) {
        pid_t elector = fork();
        if (elector == 0) {
            sched_setscheduler(0, policies[i], &(struct sched_param){ 0 });
            setpriority(PRIO_PROCESS, 0, 3);
            int low = getpriority(PRIO_PROCESS, 0); /* under `nice`, an ordinary user keeps the value that the test began with */
            priority_raise(true);
            pid_t program = fork();
            if (program == 0)
                _exit(getpriority(PRIO_PROCESS, 0) == low && sched_getscheduler(0) == policies[i] ? 7 : 8);
            _exit(exit_code(program));
        }
        assert_int_equal(exit_code(elector), 7);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(programs_of_a_raised_process_keep_a_low_priority),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
