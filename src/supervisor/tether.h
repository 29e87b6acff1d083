/* Makes the kernel kill a process group when the keeper dies. The parent-death signal reaches only one process, and is lost when
 * that process changes its user.
 *
 * The keeper holds both ends of a pipe. When one end is closed, the kernel signals the owner of the other one, see F_SETOWN and F_SETSIG in
 * fcntl(2). That owner is the group itself, and not its number, so a later group with the same number is safe. */
#ifndef LEASEHOLD_SUPERVISOR_TETHER_H
#define LEASEHOLD_SUPERVISOR_TETHER_H

#include <sys/types.h>

struct tether {
    int fds[2];
};

#define TETHER_NONE ((struct tether){ { -1, -1 } })

/* Before the fork: cuts the tether, and opens a new one. Returns false with errno; tether_tie() then does nothing. */
bool tether_open(struct tether *tether);

/* In the child: ties the tether to `group`, and closes the child's copy. The signal will reach processes of the child's present real and
 * effective users. It reaches others only if the effective user is the host's root: capabilities do not count. Returns false with errno. */
bool tether_tie(struct tether *tether, pid_t group);

/* Closes the pipe, which kills what is left of the group. */
void tether_cut(struct tether *tether);

#endif
