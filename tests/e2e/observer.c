/* observer FILE: writes to FILE what only a process itself can find out, as lines "NAME: VALUE", and last its PID. Then it waits until it
 * is killed. It ignores TERM, so that cli_inherited.py can see how much time it gets. A script would not do: interpreters change signals
 * and variables when they start. */
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { SCHED_ATTR_WORDS = 6 }; /* the first version of struct sched_attr: policy, flags, nice value, time slice */
enum { LIFE_S = 600 };         /* in case its test is killed */

int main(int argc, char **argv)
{
    FILE *report = argc == 2 ? fopen(argv[1], "we") : NULL;
    FILE *status = fopen("/proc/self/status", "re");
    uint64_t scheduling[SCHED_ATTR_WORDS] = {};
    int death_signal = 0, subreaper = 0;

    if (!report || !status || prctl(PR_GET_PDEATHSIG, &death_signal) != 0 || prctl(PR_GET_CHILD_SUBREAPER, &subreaper) != 0 ||
        syscall(SYS_sched_getattr, 0, scheduling, sizeof scheduling, 0) != 0) {
        perror("observer FILE");
        return 2;
    }

    for (char line[4096]; fgets(line, sizeof line, status);)
        fputs(line, report);
    fclose(status);
    fprintf(report, "parent-death signal: %d\nsubreaper: %d\npersonality: %d\n", death_signal, subreaper, personality(UINT32_MAX));
    fprintf(report, "dumpable: %d\ntimer slack: %d\npriority:", prctl(PR_GET_DUMPABLE), prctl(PR_GET_TIMERSLACK));
    for (int i = 0; i < SCHED_ATTR_WORDS; i++)
        fprintf(report, " %llx", (unsigned long long)scheduling[i]);

    signal(SIGTERM, SIG_IGN);
    alarm(LIFE_S);
    fprintf(report, "\nready: %d\n", (int)getpid());
    fclose(report);
    for (;;)
        pause();
}
