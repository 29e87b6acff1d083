/* Tries what `run` needs from the kernel. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/fd.h"
#include "cli/doctor/examination.h"
#include "supervisor/memory.h"
#include "supervisor/priority.h"

/* Looks for the freezer of cgroup v1 among the lines "NUMBER:CONTROLLERS:PATH" of /proc/self/cgroup. */
static bool has_old_freezer(void)
{
    char line[PATH_MAX];
    bool found = false;
    FILE *file = fopen("/proc/self/cgroup", "re");
    while (file && !found && fgets(line, sizeof line, file)) {
        char *rest = NULL;
        strtok_r(line, ":", &rest);
        for (char *name = strtok_r(NULL, ",:", &rest); name && name[0] != '/'; name = strtok_r(NULL, ",:", &rest))
            found = found || strcmp(name, "freezer") == 0;
    }
    if (file)
        fclose(file);
    return found;
}

/* A call that only an option of `run` needs is no failure. Nor is one that the examined process does without. */
void gather_missing_call(void *context, enum platform_use use, const char *message)
{
    const struct examination *x = context;
    unsigned needed = x->run->pid ? PLATFORM_ELECTION : PLATFORM_ELECTION | PLATFORM_RUN | PLATFORM_TIMER;
    doctor_find(x->report, use & needed ? DOCTOR_FAIL : DOCTOR_WARN, use == PLATFORM_TIMER ? "timer" : "platform", "%s", message);
}

/* Returns 0 or an errno value. */
static int try_timer(void)
{
    struct sigevent silent = { .sigev_notify = SIGEV_NONE };
    timer_t timer;
    if (timer_create(CLOCK_BOOTTIME, &silent, &timer) < 0)
        return errno;
    timer_delete(timer);
    return 0;
}

/* Returns the errno value of a signal for our own child, or 0. Signal 0 would not do: AppArmor can allow it and deny the others. The child
 * has ended by then, so it runs none of our handlers. The kernel checks the permission all the same. */
static int try_signal(void)
{
    siginfo_t end;
    pid_t child = fork();
    if (child == 0)
        _exit(0);
    if (child < 0)
        return 0;

    waitid(P_PID, (id_t)child, &end, WEXITED | WNOWAIT);
    int error = kill(child, SIGTERM) == 0 || errno == ESRCH ? 0 : errno;
    waitpid(child, NULL, 0);
    return error;
}

/* Without a running candidate, `run` would have our own capabilities. Other commands start no worker. */
static void examine_reach(const struct doctor_run *run, struct doctor_machine *m)
{
    if (run->arguments.command->flags != run_flags)
        return;

    int proc_fd = open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    m->reach = reach_of(proc_fd, doctor_run_pid(run));
    m->signal_error = try_signal();
    m->allows_new_privs = run->arguments.values[FLAG_ALLOW_NEW_PRIVS] && doctor_run_pid(run) != 1;
    fd_close(proc_fd);
}

void gather_machine(const struct doctor_run *run, bool lacks_timer, struct doctor_report *r)
{
    struct doctor_machine m = { .first = getpid() == 1, .lacks_timer = lacks_timer, .timer_error = lacks_timer ? 0 : try_timer() };
    struct rlimit limit = { 0, 0 };
    if (memory_lock() < 0) /* the keeper locks its memory in the same way */
        m.memory_error = errno;
    else
        munlockall();
    getrlimit(RLIMIT_MEMLOCK, &limit);
    m.memory_limit = limit.rlim_cur == RLIM_INFINITY ? UINT64_MAX : limit.rlim_cur;
    m.proc = access("/proc/self/stat", R_OK) == 0;
    const struct priority before = priority_get();
    m.low_priority = !priority_raise(false);
    priority_set(&before);
    m.old_freezer = has_old_freezer();
    examine_reach(run, &m);
    doctor_judge_machine(&m, r);
}
