/* A leader on a machine that sleeps past its lease: it does not lead when it wakes, and where it is guarded the kernel ends it. */
#include "machine.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "service/kill_timer.h"
#include "world.h"

enum { PATIENCE_MS = 30000 };

static void who_slept_past_the_lease_leads_no_more(void **)
{
    struct world *w = world_open_apart();
    leasehold_options *o = world_options(w, "a");
    leasehold_service *s;
    leasehold_group *g;
    const leasehold_event *e;
    assert_int_equal(leasehold_service_open(&s, o), 0);
    assert_int_equal(leasehold_group_open(&g, s, "demo", LEASEHOLD_CANDIDATE, NULL), 0);
    world_await(s, g, LEASEHOLD_EVENT_STARTED_LEADING, PATIENCE_MS, &e);
    assert_true(leasehold_group_is_leading(g));
    machine_sleeps(MACHINE_HOUR_NS);
    assert_false(leasehold_group_is_leading(g)); /* before anything was dispatched */
    world_await(s, g, LEASEHOLD_EVENT_STOP_WORK, PATIENCE_MS, &e);
    assert_int_equal(leasehold_event_reason(e), LEASEHOLD_REASON_RENEW_DEADLINE);
    leasehold_group_unref(g);
    leasehold_service_unref(s);
    leasehold_options_unref(o);
    world_close(w);
}

static void sleep_past_the_fence(void)
{
    struct kill_timer fence = { .guards = false };
    struct itimerspec left;
    char sentence[MESSAGE_MAX];
    kill_timer_set(&fence, (int64_t)world_boot_ns() + MACHINE_HOUR_NS);
    if (kill_timer_begin(&fence, true, sentence) != 0)
        _exit(2);
    machine_sleeps(MACHINE_HOUR_NS);
    /* Where it is still armed it stands for an hour more. */
    if (timer_gettime(fence.timer, &left) != 0 || left.it_value.tv_sec > 0)
        _exit(1);
    for (;;)
        pause();
}

static void the_fence_kills_who_slept_past_it(void **)
{
    int status;
    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0)
        sleep_past_the_fence();
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFSIGNALED(status));
    assert_int_equal(WTERMSIG(status), SIGKILL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_fence_kills_who_slept_past_it),
        cmocka_unit_test(who_slept_past_the_lease_leads_no_more),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
