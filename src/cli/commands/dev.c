/* `leasehold dev`: serves the embedded API until a signal, or for as long as CMD runs.
 *
 * The server runs in a thread of its own; this thread waits for signals and for CMD. */
#include "cli/commands/dev.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/environment.h"
#include "base/thread.h"
#include "cli/output/log.h"
#include "kube/yaml_json.h"
#include "supervisor/signals.h"
#include "supervisor/supervisor.h"

struct dev {
    struct dev_settings settings;
    struct devserver *server;
    char kubeconfig[PATH_MAX]; /* the temporary one for CMD */
    pid_t child;               /* CMD */
    sigset_t waited;           /* the signals that this thread waits for */
    sigset_t mask;             /* as we inherited it; CMD gets it back */
    struct rlimit files;       /* the same */
};

/* ---- CMD ---- */

/* Runs in the child, and executes CMD in an environment that names the server. If that fails, writes the reason to `report`. */
[[noreturn]] static void become_command(const struct dev *d, pid_t parent, int report)
{
    /* end CMD when this process is killed, since its API server is then gone */
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (getppid() != parent)
        _exit(EXIT_OWN_FAILURE);

    setrlimit(RLIMIT_NOFILE, &d->files);
    signal(SIGPIPE, SIG_DFL);
    sigprocmask(SIG_SETMASK, &d->mask, NULL);

    /* Leasehold's settings outrank KUBECONFIG, and a variable outranks a file of settings. The file of LEASEHOLD_CONFIG is not read here:
     * it may be a pipe, and CMD may read it with another profile, or in another folder. So it could name any of these settings. */
    const char *file = getenv("LEASEHOLD_CONFIG");
    bool has_file = file && file[0];

    char kubeconfig[PATH_MAX + 16], url[256], own_kubeconfig[PATH_MAX + 32] = "LEASEHOLD_KUBECONFIG", server[256] = "LEASEHOLD_SERVER";
    snprintf(kubeconfig, sizeof kubeconfig, "KUBECONFIG=%s", d->kubeconfig);
    snprintf(url, sizeof url, "LEASEHOLD_DEV_URL=http://%s", devserver_address(d->server));
    if (has_file || getenv(own_kubeconfig))
        snprintf(own_kubeconfig, sizeof own_kubeconfig, "LEASEHOLD_%s", kubeconfig);
    if (has_file || getenv(server))
        snprintf(server, sizeof server, "LEASEHOLD_SERVER=http://%s", devserver_address(d->server));
    char *context = has_file ? "LEASEHOLD_CONTEXT=" DEV_KUBECONFIG_NAME : "LEASEHOLD_CONTEXT";
    char *cluster = has_file ? "LEASEHOLD_CLUSTER=" DEV_KUBECONFIG_NAME : "LEASEHOLD_CLUSTER";
    char *user = has_file ? "LEASEHOLD_USER=" DEV_KUBECONFIG_NAME : "LEASEHOLD_USER";
    char **environment =
        environment_with((char *[]){ kubeconfig, url, own_kubeconfig, server, context, cluster, user, "LEASEHOLD_IN_APPLICATION", NULL });
    if (environment)
        execvpe(d->settings.command[0], d->settings.command, environment);

    int why = errno;
    (void)!write(report, &why, sizeof why);
    _exit(SUPERVISOR_EXIT_NOT_FOUND);
}

/* Returns 0, or an exit code after printing an error. */
static int start_command(struct dev *d)
{
    const char *program = d->settings.command[0];
    int report[2];
    cli_log_program_fault("dev", program);
    if (pipe2(report, O_CLOEXEC) < 0)
        return dev_complain("cannot make a pipe to start", program, NULL);

    pid_t parent = getpid();
    d->child = fork();
    if (d->child == 0)
        become_command(d, parent, report[1]);

    int why = 0;
    close(report[1]);
    ssize_t got;
    do {
        got = read(report[0], &why, sizeof why);
    } while (got < 0 && errno == EINTR);
    close(report[0]);
    if (d->child < 0)
        return dev_complain("cannot fork for", program, NULL);
    if (got == 0)
        return 0;

    waitpid(d->child, NULL, 0);
    errno = why;
    dev_complain("cannot run", program, NULL);
    return why == ENOENT ? SUPERVISOR_EXIT_NOT_FOUND : SUPERVISOR_EXIT_NOT_EXECUTABLE;
}

/* Passes signals on to CMD until it has ended. Returns its exit code. */
static int wait_for_command(const struct dev *d)
{
    for (;;) {
        siginfo_t info;
        int status;
        int signal_number = sigwaitinfo(&d->waited, &info);
        if (signal_number == SIGCHLD) {
            if (waitpid(d->child, &status, WNOHANG) == d->child)
                return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
        } else if (signal_number > 0 && info.si_code != SI_KERNEL) {
            /* Ctrl-C at a terminal reaches CMD directly. A signal from another process reaches only us, so pass it on. */
            kill(d->child, signal_number);
        }
    }
}

/* ---- the server ---- */

static json_t *read_yaml(const char *text, size_t size, char *error, size_t error_size)
{
    char message[MESSAGE_MAX] = "";
    json_t *value = kube_yaml_to_json("the body", text, size, message);
    snprintf(error, error_size, "%s", message);
    return value;
}

static void *serve(void *user)
{
    struct devserver *server = user;
    if (devserver_run(server) < 0) {
        fputs("leasehold dev: the event loop failed\n", stderr);
        kill(getpid(), SIGTERM);
    }
    return NULL;
}

/* Without CMD: prints the URL, and waits for a signal. */
static int announce_and_wait(const struct dev *d)
{
    /* If the output is not being read, a signal must still be able to end the wait. */
    struct pollfd out = { .fd = STDOUT_FILENO, .events = POLLOUT };
    if (poll(&out, 1, 0) != 1)
        pthread_sigmask(SIG_SETMASK, &d->mask, NULL);
    printf("http://%s\n", devserver_address(d->server));
    fflush(stdout);
    pthread_sigmask(SIG_BLOCK, &d->waited, NULL);

    int signal_number;
    do {
        signal_number = sigwaitinfo(&d->waited, NULL);
    } while (signal_number < 0 || signal_number == SIGCHLD);
    return EXIT_OK;
}

static int run(struct dev *d)
{
    const struct dev_settings *s = &d->settings;
    const char *address = devserver_address(d->server);
    if (s->kubeconfig && dev_write_kubeconfig(s->kubeconfig, address) != 0)
        return EXIT_OWN_FAILURE;
    if (s->command && dev_temporary_kubeconfig(d->kubeconfig, address) < 0)
        return dev_complain("cannot write a temporary kubeconfig", d->kubeconfig, NULL);

    pthread_t thread;
    int result = s->command ? start_command(d) : 0;
    if (result == 0 && thread_start(serve, d->server, &thread) < 0)
        result = dev_complain("cannot start a thread for", address, "");
    if (result == 0) {
        result = s->command ? wait_for_command(d) : announce_and_wait(d);
        devserver_stop(d->server);
        pthread_join(thread, NULL);
    }

    if (s->command)
        unlink(d->kubeconfig);
    return result;
}

int cli_dev(struct arguments *a)
{
    static const int signals[] = { SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGWINCH, SIGCHLD };
    struct dev d = { .settings.server = { .version = LEASEHOLD_VERSION_STRING, .read_yaml = read_yaml } };
    int result = dev_read_settings(a->words_count, a->words, &d.settings);
    if (result != DEV_GO_ON)
        return result;

    sigemptyset(&d.waited);
    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++)
        if (d.settings.command || (signals[i] != SIGUSR1 && signals[i] != SIGUSR2 && signals[i] != SIGWINCH))
            sigaddset(&d.waited, signals[i]);
    if (signal_is_ignored(SIGHUP))
        sigdelset(&d.waited, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &d.waited, &d.mask);
    signal(SIGPIPE, SIG_IGN);

    /* Allow as many connections as the system permits. */
    if (getrlimit(RLIMIT_NOFILE, &d.files) == 0)
        setrlimit(RLIMIT_NOFILE, &(struct rlimit){ .rlim_cur = d.files.rlim_max, .rlim_max = d.files.rlim_max });

    char error[512];
    if (devserver_open(&d.settings.server, &d.server, error, sizeof error) < 0) {
        fprintf(stderr, "leasehold dev: %s\n", error);
        return EXIT_OWN_FAILURE;
    }
    result = run(&d);
    devserver_close(d.server);
    return result;
}
