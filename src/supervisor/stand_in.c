#include "supervisor/stand_in.h"

#include <sys/stat.h>
#include <time.h>

#include "base/time.h"

enum { MARK = 0x4c48 }; /* tells our signal from that of another sender */
constexpr int64_t ASK_AGAIN_NS = 50 * NS_PER_MS;

static bool is_first_process_ours(void)
{
    struct stat first, own;
    if (stat("/proc/1/exe", &first) != 0 || stat("/proc/self/exe", &own) != 0)
        return false;
    return first.st_dev == own.st_dev && first.st_ino == own.st_ino;
}

/* The keeper may not run yet, and it answers only a question that comes when no hook runs. */
bool stand_in_ask(void)
{
    sigset_t all, before, answer;
    if (!is_first_process_ours())
        return false;

    sigfillset(&all); /* a hook that selects processes by their command line finds ours, too */
    sigprocmask(SIG_BLOCK, &all, &before);
    sigemptyset(&answer);
    sigaddset(&answer, STAND_IN_SIGNAL);
    while (sigqueue(1, STAND_IN_SIGNAL, (union sigval){ .sival_int = MARK }) == 0)
        if (sigtimedwait(&answer, NULL, &(struct timespec){ .tv_nsec = ASK_AGAIN_NS }) == STAND_IN_SIGNAL)
            return true;

    sigprocmask(SIG_SETMASK, &before, NULL);
    return false;
}

bool stand_in_has_sent(const struct signalfd_siginfo *info)
{
    return info->ssi_signo == STAND_IN_SIGNAL && info->ssi_code == SI_QUEUE && info->ssi_int == MARK;
}
