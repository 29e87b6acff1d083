#include "supervisor/tether.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include "base/fd.h"

/* Sets no owner yet, but shows whether the child will be allowed to. */
static bool prepare_end(int fd)
{
    return fcntl(fd, F_SETOWN, 0) == 0 && fcntl(fd, F_SETSIG, SIGKILL) == 0 && fcntl(fd, F_SETFL, O_ASYNC) == 0;
}

bool tether_open(struct tether *tether)
{
    tether_cut(tether);
    /* Both ends, since kernels close the files of a dead process in different orders. */
    if (pipe2(tether->fds, O_CLOEXEC) == 0 && prepare_end(tether->fds[0]) && prepare_end(tether->fds[1]))
        return true;
    tether_cut(tether);
    return false;
}

bool tether_tie(struct tether *tether, pid_t group)
{
    for (int i = 0; i < 2; i++)
        if (tether->fds[i] >= 0 && fcntl(tether->fds[i], F_SETOWN, -group) != 0)
            return false;
    tether_cut(tether);
    return true;
}

void tether_cut(struct tether *tether)
{
    fd_close(tether->fds[0]);
    fd_close(tether->fds[1]);
    *tether = TETHER_NONE;
}
