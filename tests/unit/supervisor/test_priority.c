/* The elector raises its own priority, but not that of the programs which it executes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../../skip.h"
#include "supervisor/priority.h"

enum { NOBODY = 65534 };

static int exit_code(pid_t child)
{
    int status = -1;
    return waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static void programs_of_a_raised_process_keep_a_low_priority(void **)
{
    static const int policies[] = { SCHED_OTHER, SCHED_BATCH };
    for (size_t i = 0; i < sizeof policies / sizeof policies[0]; i++) {
        pid_t elector = fork();
        if (elector == 0) {
            sched_setscheduler(0, policies[i], &(struct sched_param){});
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

/* Returns 0 before Linux 6.12. */
static uint64_t time_slice_ns(void)
{
    struct priority priority = {};
    syscall(SYS_sched_getattr, 0, &priority, sizeof priority, 0);
    return priority.runtime_ns;
}

static void a_user_without_privileges_gets_a_shorter_time_slice(void **)
{
    uint64_t usual_ns = time_slice_ns();
    if (usual_ns == 0 || sched_getscheduler(0) == SCHED_IDLE)
        skip_forced("the kernel does not let this process choose its time slice");

    pid_t elector = fork();
    if (elector == 0) {
        bool has_no_privileges = setrlimit(RLIMIT_NICE, &(struct rlimit){}) == 0 && (getuid() != 0 || setuid(NOBODY) == 0);
        priority_raise(true);
        _exit(has_no_privileges && time_slice_ns() < usual_ns ? EXIT_SUCCESS : EXIT_FAILURE);
    }
    assert_int_equal(exit_code(elector), EXIT_SUCCESS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(programs_of_a_raised_process_keep_a_low_priority),
        cmocka_unit_test(a_user_without_privileges_gets_a_shorter_time_slice),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
