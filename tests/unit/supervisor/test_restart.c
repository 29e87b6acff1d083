/* Signals during the pause before keeper and elector are restarted. The test is the reaper, and sends itself the signal when the log
 * announces the pause. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/supervisor.h"

struct script {
    int signal; /* for the first pause. The next one gets TERM */
    int pauses;
};

static void fail_at_once(void *, int)
{
}

static void on_log(void *user, const char *line)
{
    struct script *script = user;
    if (strstr(line, "restarting elector and keeper"))
        raise(script->pauses++ == 0 ? script->signal : SIGTERM);
}

/* The stop signal is USR1. */
static bool ends_the_run(int signal, bool in_application)
{
    static char command[] = "/bin/true";
    struct script script = { .signal = signal };
    struct supervisor_options options = supervisor_options_default();
    options.argv = (char *[]){ command, NULL };
    options.path = command;
    options.stop_signal = SIGUSR1;
    options.in_application = in_application;
    options.use_cgroup = false;
    options.restart_pause_ns = 200 * NS_PER_MS;
    options.log = on_log;
    options.log_user = &script;

    assert_int_equal(supervisor_run(&options, fail_at_once, NULL), SUPERVISOR_EXIT_STANDBY);
    assert_true(script.pauses > 0);
    return script.pauses == 1;
}

static void the_stop_signal_of_the_image_ends_the_run(void **)
{
    assert_true(ends_the_run(SIGUSR1, true));
}

static void an_interrupt_ends_the_run(void **)
{
    assert_true(ends_the_run(SIGINT, false));
}

static void a_signal_for_the_worker_does_not_end_the_run(void **)
{
    assert_false(ends_the_run(SIGUSR1, false));
    assert_false(ends_the_run(SIGUSR2, true));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_stop_signal_of_the_image_ends_the_run),
        cmocka_unit_test(an_interrupt_ends_the_run),
        cmocka_unit_test(a_signal_for_the_worker_does_not_end_the_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
