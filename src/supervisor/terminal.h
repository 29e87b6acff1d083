/* The controlling terminal, if stdin is one, and which process group is in its foreground. Callers must block or ignore SIGTTOU, because
 * tcsetpgrp(3) is also called from the background.
 *
 * Not here: what happens when CMD is stopped (reaper.c). */
#ifndef LEASEHOLD_SUPERVISOR_TERMINAL_H
#define LEASEHOLD_SUPERVISOR_TERMINAL_H

#include <sys/types.h>

struct terminal {
    bool ours;  /* stdin is the controlling terminal of our session */
    pid_t home; /* the process group of the reaper (see supervisor.h), which gets the terminal back */
};

struct terminal terminal_find(void);

/* Puts `group` into the foreground if the reaper's group is there now. Otherwise the shell uses the terminal, and nothing changes. */
void terminal_lend(const struct terminal *terminal, pid_t group);

/* True if the reaper's group is in the foreground. */
bool terminal_is_home(const struct terminal *terminal);

/* Puts the reaper's group into the foreground if `group` is there now, or a group without any process. */
void terminal_take_back(const struct terminal *terminal, pid_t group);

/* Discards what was typed and not read yet, if the reaper's group or `group` is in the foreground. Otherwise it is meant for the shell. */
void terminal_discard_input(const struct terminal *terminal, pid_t group);

/* True if a shell can continue us after a stop: our parent is another process of this session. Without a shell we would stay stopped for
 * ever. For the same reason the kernel does not stop such "orphaned" process groups from the keyboard, see setpgid(2) and
 * credentials(7). */
bool terminal_has_shell(void);

#endif
