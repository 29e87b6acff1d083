/* `leasehold dev`: the development API server on the command line. */
#ifndef LEASEHOLD_CLI_COMMANDS_DEV_H
#define LEASEHOLD_CLI_COMMANDS_DEV_H

#include "cli/options/command.h"
#include "fake/devserver/devserver.h"

/* Returns the exit code. With `-- CMD` that is CMD's exit code, 128+n if signal n ended it, 126 if it cannot be executed, and 127 if it was
 * not found. Without CMD it is 0 after TERM or INT. A failure of `dev` itself returns 125. Blocks signals and starts a thread, so call it
 * only once, and before the process has other threads. */
int cli_dev(struct arguments *a);

/* ---- dev_flags.c ---- */

extern const struct setting dev_flags[];

struct dev_settings {
    struct devserver_options server;
    const char *allow_hosts[DEVSERVER_ALLOW_HOSTS_MAX + 1];
    size_t allow_host_count;
    const char *kubeconfig;
    char **command; /* NULL: none */
};

enum { DEV_GO_ON = -1 };

/* Returns DEV_GO_ON, or an exit code after printing an error or the help. */
int dev_read_settings(int argc, char **argv, struct dev_settings *s);

/* Prints one message. If `way_out` is NULL, it ends with the text of errno. Returns EXIT_OWN_FAILURE. */
int dev_complain(const char *what, const char *value, const char *way_out);

/* ---- dev_kubeconfig.c ---- */

/* The name of the only context, cluster and user. */
#define DEV_KUBECONFIG_NAME "leasehold-dev"

/* Returns 0, or an exit code after printing an error. */
int dev_write_kubeconfig(const char *path, const char *address);
/* Makes a new file, and writes its name to `path`. Returns 0, or -1 and errno. */
int dev_temporary_kubeconfig(char path[PATH_MAX], const char *address);

#endif
