/* The option exit-if-late: which programs the library ends, and how. Each program is a child that loses its lock, and never reports the end
 * of its work. tests/unit/service/test_late_work_rule.c has the times, and tests/docs/handover.py the five languages and PID 1. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "service_state/state.h"
#include "settings/options.h"
#include "world.h"

enum { PATIENCE_MS = 60000, SURVIVAL_MS = 1500, EXIT_SPARED = 0, EXIT_WRONG = 3, EXIT_LATE = 75 };

static struct world *world;

static int open_world(void **)
{
    world = world_open_apart();
    return 0;
}

static int close_world(void **)
{
    world_close(world);
    return 0;
}

struct program {
    void (*begin)(leasehold_service *s); /* is called when the process leads */
    const char *option;                  /* is set to `no` */
    bool is_command;                     /* as `leasehold run` and `sidecar` */
    int status;
    char printed[1024];
};

static void await_leading(const leasehold_group *g, bool leads)
{
    for (int left_ms = PATIENCE_MS; leasehold_group_is_leading(g) != leads; left_ms -= 10) {
        assert_true(left_ms > 0);
        usleep(10000);
    }
}

[[noreturn]] static void play(const struct program *p)
{
    leasehold_service *s;
    leasehold_group *g;
    leasehold_options *o = world_options(world, "a");
    setenv("CMOCKA_TEST_ABORT", "1", 1); /* an assertion that fails here must not go on to the tests that follow */
    assert_int_equal(leasehold_options_set(o, "stop-timeout", "100ms"), 0);
    assert_true(!p->option || leasehold_options_set(o, p->option, "no") == 0);
    o->traits.always_reports = p->is_command;
    assert_int_equal(leasehold_service_open(&s, o), 0);
    assert_int_equal(leasehold_group_open(&g, s, "demo", LEASEHOLD_CANDIDATE, NULL), 0);
    assert_int_equal(leasehold_service_start_thread(s), 0);
    assert_true(s->has_thread); /* otherwise the time at a breakpoint would count */
    await_leading(g, true);
    p->begin(s);

    world_fault(world, "{\"action\": \"refuse\", \"code\": 403, \"verb\": \"create\"}");
    assert_int_equal(world_send(world, "DELETE", "/apis/coordination.k8s.io/v1/namespaces/default/leases/demo", ""), 200);
    await_leading(g, false);
    for (int left_ms = p->status == EXIT_LATE ? PATIENCE_MS : SURVIVAL_MS; left_ms > 0; left_ms -= 10)
        usleep(10000);
    _exit(EXIT_SPARED);
}

static void expect_status(struct program *p)
{
    int ends[2], status;
    assert_int_equal(pipe(ends), 0);
    fflush(NULL);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        dup2(ends[1], STDERR_FILENO);
        alarm(2 * PATIENCE_MS / 1000);
        play(p);
    }
    close(ends[1]);

    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(read(ends[0], p->printed, sizeof p->printed - 1) >= 0);
    close(ends[0]);
    if (!WIFEXITED(status) || WEXITSTATUS(status) != p->status)
        fail_msg("the wait status is %#x, after: %s", (unsigned)status, p->printed);
}

/* ---- how a program begins its work ---- */

static void reads_events(leasehold_service *s)
{
    const leasehold_event *e;
    while (leasehold_service_next_event(s, &e) > 0)
        continue;
}

static void reads_nothing(leasehold_service *)
{
}

static void polls(leasehold_service *s)
{
    assert_int_equal(leasehold_service_idle(s, 0), 1);
}

static void polls_and_then_waits(leasehold_service *s)
{
    polls(s);
    assert_int_equal(leasehold_service_idle(s, 1), 1);
}

static void waits_and_then_polls(leasehold_service *s)
{
    assert_int_equal(leasehold_service_idle(s, 1), 1);
    polls(s);
}

static void polls_and_then_reads_events(leasehold_service *s)
{
    polls(s);
    reads_events(s);
}

static int leave_loop(void *, const leasehold_event *)
{
    return 1;
}

static void polls_and_then_runs(leasehold_service *s)
{
    polls(s);
    assert_int_equal(leasehold_group_open(NULL, s, "other", LEASEHOLD_CANDIDATE, NULL), 0);
    assert_int_equal(leasehold_service_run(s, leave_loop, NULL), 1);
}

static void runs_and_then_polls(leasehold_service *s)
{
    assert_int_equal(leasehold_service_run(s, leave_loop, NULL), 1);
    polls(s);
}

static void exit_wrongly(void)
{
    _exit(EXIT_WRONG);
}

static void holds_stdio(leasehold_service *s)
{
    reads_events(s);
    assert_int_equal(atexit(exit_wrongly), 0);
#ifndef __SANITIZE_THREAD__ /* it replaces _exit(2) by a function that flushes stderr */
    flockfile(stderr);
#endif
}

static void fills_stderr(leasehold_service *s)
{
    static const char page[4096];
    reads_events(s);
    fcntl(STDERR_FILENO, F_SETFL, O_NONBLOCK);
    while (write(STDERR_FILENO, page, sizeof page) > 0)
        continue;
    fcntl(STDERR_FILENO, F_SETFL, 0);
}

/* ---- tests ---- */

static void late_work_ends_the_process_with_one_sentence(void **)
{
    struct program p = { .begin = holds_stdio, .status = EXIT_LATE };
    expect_status(&p);
    assert_string_equal(p.printed, "leasehold: demo: ending this process (exit-if-late), because its work has not stopped and another "
                                   "candidate may lead: let the work check its term more often, or raise stop-timeout (100ms); if your "
                                   "program reads the events itself, report the end (work_stopped)\n");
}

static void a_program(void **state)
{
    expect_status(*state);
}

#define PROGRAM(name, ...)                                                                                                                 \
    {                                                                                                                                      \
        name, a_program, open_world, close_world, &(struct program)                                                                        \
        {                                                                                                                                  \
            __VA_ARGS__                                                                                                                    \
        }                                                                                                                                  \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(late_work_ends_the_process_with_one_sentence, open_world, close_world),
        PROGRAM("a_full_stderr_does_not_prevent_the_exit", .begin = fills_stderr, .status = EXIT_LATE),
        PROGRAM("a_step_after_a_wait_is_work", .begin = polls_and_then_waits, .status = EXIT_LATE),
        PROGRAM("an_event_loop_ends_the_polling", .begin = polls_and_then_runs, .status = EXIT_LATE),
        PROGRAM("a_loop_that_skips_a_wait_is_no_plugin", .begin = waits_and_then_polls, .status = EXIT_LATE),
        PROGRAM("nor_is_one_that_has_run_the_service", .begin = runs_and_then_polls, .status = EXIT_LATE),
        PROGRAM("nor_is_one_with_its_own_event_loop", .begin = polls_and_then_reads_events, .status = EXIT_LATE),
        PROGRAM("a_plugin_that_polls_is_spared", .begin = polls, .status = EXIT_SPARED),
        PROGRAM("a_program_that_reads_no_events_is_spared", .begin = reads_nothing, .status = EXIT_SPARED),
        PROGRAM("a_command_is_spared", .begin = reads_events, .is_command = true, .status = EXIT_SPARED),
        PROGRAM("the_option_turns_it_off", .begin = reads_events, .option = "exit-if-late", .status = EXIT_SPARED),
        PROGRAM("a_program_that_need_not_report_is_spared", .begin = reads_events, .option = "confirm-stop", .status = EXIT_SPARED),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
