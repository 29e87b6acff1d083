/* How long a command waits: until a signal ends it, or until --timeout is over. A credential plugin, the server's answers and further pages
 * of a list share this time. */
#ifndef LEASEHOLD_CLI_CLIENT_PATIENCE_H
#define LEASEHOLD_CLI_CLIENT_PATIENCE_H

#include "cli/options/command.h"
#include "io/now.h"

/* The time limit of a command. All times are CLOCK_BOOTTIME in ns. */
struct patience {
    int64_t timeout_ns;
    /* When the time is over. INT64_MAX: it has not begun, since the credential plugin may first prompt at the terminal. */
    int64_t until_ns;
    bool of_each_page; /* without --timeout: each page of a list may take timeout_ns */
};

/* Starts the time limit. `given` is true if the limit comes from --timeout. It then includes the time of a prompt. */
struct patience patience_begin(int64_t timeout_ns, bool given);
/* Starts the time limit with the value of a flag, or with `standard_ns` if the flag was not given. Returns false after printing an
 * error. */
bool patience_read(const struct arguments *a, int flag, int64_t standard_ns, struct patience *ret);
/* Returns the remaining time in ns. 0: the time is over. */
int64_t patience_left_ns(const struct patience *p);

/* Waits for the credential plugin of a connection. `fd` is the connection's descriptor. `dispatch` handles its events, and returns true
 * while the plugin is running. `p` NULL: waits without a limit.
 *
 * Returns 0 if the plugin has answered; the time of *p has then begun. Returns -1 if the time is over. Returns a signal if one arrived: the
 * caller must then close the connection, which ends the plugin, and call patience_end_by(). */
int patience_await_plugin(int fd, bool (*dispatch)(void *connection), void *connection, struct patience *p);
/* Blocks the signals that end a command, in a foreign image also the usual STOPSIGNALs. Returns a signalfd for them, or -1 with errno. */
int patience_signal_fd(bool has_foreign_image);
/* Ends this process with a signal that was blocked until now. */
[[noreturn]] void patience_end_by(int signal);

#endif
