/* A leader that forks all the time: forking_host threads|signal|log|interpreter. Fails if a term ends, or if a fork takes long. */
#include <err.h>
#include <leasehold/leasehold.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { GROUPS = 4, FORKERS = 2, RUN_MS = 5000, FORK_MAX_MS = 800, PATIENCE_MS = 30000 };

static pthread_mutex_t interpreter = PTHREAD_MUTEX_INITIALIZER;
static atomic_long forks, slow_forks;
static atomic_bool is_over;
static const char *mode;

static bool mode_is(const char *name)
{
    return strcmp(mode, name) == 0;
}

static long now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Returns the child. The log function and the holder of the interpreter's lock do not wait for it, since that would block the service. */
static pid_t fork_once(void)
{
    long began_ms = now_ms();
    pid_t child = fork();
    if (child == 0)
        _exit(0);
    slow_forks += now_ms() - began_ms > FORK_MAX_MS;
    forks += child > 0;
    return child;
}

static void on_signal(int)
{
    fork_once();
}

static void on_log(void *, int level, const char *)
{
    if (mode_is("log") && level <= LEASEHOLD_LOG_INFO)
        fork_once();
    pthread_mutex_lock(&interpreter);
    pthread_mutex_unlock(&interpreter);
}

static void *fork_constantly(void *user)
{
    while (!is_over)
        waitpid(fork_once(), NULL, 0);
    return user;
}

static void *fork_as_interpreter(void *user)
{
    while (!is_over) {
        pthread_mutex_lock(&interpreter);
        pid_t child = fork_once();
        pthread_mutex_unlock(&interpreter);
        waitpid(child, NULL, 0);
        poll(NULL, 0, 1);
    }
    return user;
}

/* Returns the number of threads that it has started. */
static unsigned begin_forking(leasehold_service *service, pthread_t ret[FORKERS])
{
    if (mode_is("signal")) { /* with one thread, since fork() would otherwise wait for an interrupted malloc() */
        sigaction(SIGALRM, &(struct sigaction){ .sa_handler = on_signal, .sa_flags = SA_RESTART }, NULL);
        setitimer(ITIMER_REAL, &(struct itimerval){ { 0, 20000 }, { 0, 1000 } }, NULL);
        return 0;
    }

    if (leasehold_service_start_thread(service) < 0)
        errx(1, "no thread");
    unsigned count = mode_is("threads") ? FORKERS : mode_is("interpreter");
    for (unsigned i = 0; i < count; i++)
        if (pthread_create(&ret[i], NULL, mode_is("threads") ? fork_constantly : fork_as_interpreter, NULL) != 0)
            errx(1, "no thread");
    return count;
}

/* Returns how many terms have begun meanwhile. */
static unsigned run_briefly(leasehold_service *service)
{
    unsigned terms = 0;
    const leasehold_event *event;
    poll(&(struct pollfd){ .fd = leasehold_service_fd(service), .events = POLLIN }, 1, 20);
    leasehold_service_dispatch(service);
    while (leasehold_service_next_event(service, &event) > 0) {
        terms += leasehold_event_kind(event) == LEASEHOLD_EVENT_STARTED_LEADING;
        if (leasehold_event_kind(event) == LEASEHOLD_EVENT_STOP_WORK)
            errx(1, "a term has ended: %s", leasehold_event_text(event));
    }
    return terms;
}

int main(int argc, char **argv)
{
    if (argc != 2)
        errx(2, "usage: forking_host threads|signal|log|interpreter");
    mode = argv[1];
    signal(SIGCHLD, SIG_IGN); /* the kernel reaps the children */

    leasehold_service *service;
    leasehold_options *options = leasehold_options_new();
    leasehold_options_load_environment(options);
    leasehold_options_set(options, "lease-duration", "4s");
    leasehold_options_set(options, "retry-period", "500ms");
    leasehold_options_set_log(options, on_log, NULL);
    if (leasehold_service_open(&service, options) < 0)
        errx(1, "no service: %s", leasehold_options_error(options));
    leasehold_options_unref(options);

    pthread_t threads[FORKERS];
    unsigned thread_count = begin_forking(service, threads), terms = 0;
    for (unsigned i = 0; i < GROUPS; i++) {
        char name[16];
        snprintf(name, sizeof name, "group-%u", i);
        if (leasehold_group_open(NULL, service, name, LEASEHOLD_CANDIDATE, NULL) < 0)
            errx(1, "no group");
    }
    for (long end_ms = now_ms() + PATIENCE_MS; terms < GROUPS && now_ms() < end_ms;)
        terms += run_briefly(service);
    for (long end_ms = now_ms() + RUN_MS; now_ms() < end_ms;)
        terms += run_briefly(service);

    is_over = true;
    setitimer(ITIMER_REAL, &(struct itimerval){}, NULL);
    for (unsigned i = 0; i < thread_count; i++)
        pthread_join(threads[i], NULL);
    leasehold_service_unref(service);
    printf("%u terms, %ld forks, %ld of them slow\n", terms, (long)forks, (long)slow_forks);
    return terms != GROUPS || forks == 0 || slow_forks > 0;
}
