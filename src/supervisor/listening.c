#include "supervisor/listening.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>

#include "base/fd.h"
#include "base/proc.h"
#include "base/program.h"

enum { FILE_NAME_MAX = 32, TEXT_MAX = 256 };

static const char *file_of(pid_t pid, const char *name, char ret[FILE_NAME_MAX])
{
    snprintf(ret, FILE_NAME_MAX, "%d/%s", (int)pid, name);
    return ret;
}

static bool has(uint64_t mask, int signal)
{
    return mask >> (signal - 1) & 1;
}

static uint64_t mask_of(int proc_fd, pid_t pid, const char *label)
{
    uint64_t mask = 0;
    proc_read_status(proc_fd, pid, label, 16, &mask);
    return mask;
}

bool listening_ignores(int proc_fd, pid_t pid, int signal)
{
    return has(mask_of(proc_fd, pid, "\nSigIgn:"), signal);
}

bool listening_is_pending(int proc_fd, pid_t pid, int signal)
{
    return has(mask_of(proc_fd, pid, "\nShdPnd:") | mask_of(proc_fd, pid, "\nSigPnd:"), signal);
}

bool listening_is_shell(int proc_fd, pid_t pid)
{
    char file[FILE_NAME_MAX], program[TEXT_MAX];

    proc_read(proc_fd, file_of(pid, "cmdline", file), program, sizeof program);
    return program_is_shell(program);
}

/* A shell catches INT even without a trap, and then only waits for its child. So a trap for TERM is taken as the sign of one for INT. With
 * a trap for EXIT, bash catches each fatal signal, even VTALRM, and that sign means nothing. */
static bool has_trap(uint64_t caught, int signal)
{
    if (signal != SIGINT)
        return has(caught, signal);
    return has(caught, SIGINT) && has(caught, SIGTERM) && !has(caught, SIGVTALRM);
}

static bool sleeps(int proc_fd, pid_t pid)
{
    char file[FILE_NAME_MAX], status[TEXT_MAX]; /* the state is in its first lines */
    proc_read(proc_fd, file_of(pid, "status", file), status, sizeof status);
    return strstr(status, "\nState:\tS") != NULL;
}

/* A program blocks all signals, even SEGV, for a moment while it starts a process or a thread. It does not sleep in that moment, unlike one
 * that leaves all signals to another thread. */
static bool blocks(int proc_fd, pid_t pid, int signal)
{
    uint64_t blocked = mask_of(proc_fd, pid, "\nSigBlk:");
    if (!has(blocked, signal))
        return false;
    return !has(blocked, SIGSEGV) || (sleeps(proc_fd, pid) && has(mask_of(proc_fd, pid, "\nSigBlk:"), signal));
}

/* While a program such as tini is in sigtimedwait(2), the signals that it waits for are unblocked. They are the call's first argument. */
static bool waits_for(int proc_fd, pid_t pid, int signal)
{
    char file[FILE_NAME_MAX], call[TEXT_MAX], *arguments;
    proc_read(proc_fd, file_of(pid, "syscall", file), call, sizeof call);
    if (strtol(call, &arguments, 10) != SYS_rt_sigtimedwait)
        return false;

    uint64_t awaited = 0;
    int fd = openat(proc_fd, file_of(pid, "mem", file), O_RDONLY | O_CLOEXEC);
    bool is_read = fd >= 0 && pread(fd, &awaited, sizeof awaited, (off_t)strtoull(arguments, NULL, 16)) == (ssize_t)sizeof awaited;
    fd_close(fd);
    return is_read && has(awaited, signal);
}

bool listening_for(int proc_fd, pid_t pid, int signal)
{
    uint64_t caught = mask_of(proc_fd, pid, "\nSigCgt:");
    if (listening_is_shell(proc_fd, pid))
        return has_trap(caught, signal);
    if (has(caught, signal))
        return true;

    /* The process can enter or leave its wait between two looks. */
    for (int look = 0; look < 2; look++)
        if (blocks(proc_fd, pid, signal) || waits_for(proc_fd, pid, signal))
            return true;
    return false;
}
