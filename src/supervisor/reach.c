#include "supervisor/reach.h"

#include <errno.h>
#include <linux/capability.h>
#include <signal.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/bug.h"
#include "base/proc.h"
#include "supervisor/filter.h"

enum reach reach_of(int proc_fd, pid_t pid)
{
    uint64_t capabilities;

    if (!proc_read_status(proc_fd, pid, "\nCapEff:", 16, &capabilities) || (capabilities & CAP_TO_MASK(CAP_KILL)))
        return REACH_ALL;
    return capabilities & CAP_TO_MASK(CAP_SETUID) ? REACH_BY_SETUID : REACH_OWN_USER;
}

static bool send_signal(int pidfd, pid_t pid, int signal)
{
    if (pidfd < 0)
        return kill(pid, signal) == 0;
    if (syscall(SYS_pidfd_send_signal, pidfd, signal, NULL, 0) == 0)
        return true;
    /* A seccomp profile that does not know the call may answer EPERM. */
    return (errno == ENOSYS || errno == EPERM) && kill(pid, signal) == 0;
}

/* Changes only the real user, and only of this thread, unlike setresuid() of the C library. So the process keeps its capabilities and its
 * parent-death signal. */
static bool set_real_user(uid_t user)
{
    return filter_allows(FILTER_SETRESUID) && syscall(FILTER_SYS_SETRESUID, user, (uid_t)-1, (uid_t)-1) == 0;
}

bool reach_signal(int proc_fd, int pidfd, pid_t pid, int signal)
{
    uint64_t owner;

    if (send_signal(pidfd, pid, signal))
        return true;
    if (errno == ESRCH)
        return false;

    /* Never as root: on the way back, a process that is not root would lose its capabilities. */
    uid_t own = getuid();
    bool has_changed = proc_read_status(proc_fd, pid, "\nUid:", 10, &owner) && owner != 0 && set_real_user((uid_t)owner);
    bool is_sent = send_signal(pidfd, pid, signal);
    int error = errno;
    BUG_UNLESS(!has_changed || set_real_user(own));
    errno = error;
    return is_sent;
}
