/* The keeper's clock and both of its timers go on while the machine sleeps: work that was to be dead by then is dead when it wakes. */
#include "machine.h"

#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "supervisor/clock.h"

static void a_sleep_counts(void **)
{
    int64_t before = clock_boot_ns();
    machine_sleeps(MACHINE_HOUR_NS);
    assert_true(clock_boot_ns() - before >= MACHINE_HOUR_NS);
}

static void the_alarm_rings_for_what_became_due_in_a_sleep(void **)
{
    struct pollfd p = { .fd = alarm_create(), .events = POLLIN };
    assert_true(p.fd >= 0);
    assert_int_equal(alarm_set(p.fd, clock_boot_ns() + MACHINE_HOUR_NS), 0);
    assert_int_equal(poll(&p, 1, 0), 0);
    machine_sleeps(MACHINE_HOUR_NS);
    assert_int_equal(poll(&p, 1, 1000), 1);
    close(p.fd);
}

static void sleep_past_the_kill_timer(void)
{
    timer_t timer;
    struct itimerspec left;
    if (kill_timer_create(&timer) != 0 || kill_timer_arm(timer, clock_boot_ns() + MACHINE_HOUR_NS) != 0)
        _exit(2);
    machine_sleeps(MACHINE_HOUR_NS);
    /* Where it is still armed it stands for an hour more. */
    if (timer_gettime(timer, &left) != 0 || left.it_value.tv_sec > 0)
        _exit(1);
    for (;;)
        pause();
}

static void the_kill_timer_kills_who_slept_past_it(void **)
{
    int status;
    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0)
        sleep_past_the_kill_timer();
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFSIGNALED(status));
    assert_int_equal(WTERMSIG(status), SIGKILL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_sleep_counts),
        cmocka_unit_test(the_alarm_rings_for_what_became_due_in_a_sleep),
        cmocka_unit_test(the_kill_timer_kills_who_slept_past_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
