/* A program that uses the library at random: busy_host SEED STEPS END. The seed fixes its steps, but not the timing of its threads.
 *
 * END is "frees", "exits" (with everything open), or "exits-late" (a handler of exit() still uses the library, as a C++ destructor does).
 * Each line on stdout tells busy_host.py how the server must behave from now on, and a byte on stdin confirms that it does. */
#include <dirent.h>
#include <err.h>
#include <leasehold/cluster.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define COUNT(array) ((unsigned)(sizeof(array) / sizeof *(array)))

enum { SERVICES = 3, NAMES = 3, FILES = 8, CHILDREN = 16, PATIENCE_S = 90, CHILD_PATIENCE_S = 30, STARVED_MS = 20000 };

static const char *const names[NAMES] = { "a", "b", "c" };

static struct slot {
    leasehold_service *service;
    leasehold_group *groups[NAMES];
    leasehold_roster *rosters[NAMES];
    bool is_stopped;
} slots[SERVICES];

static struct file {
    int fd; /* 0: closed */
    ino_t inode;
} files[FILES];

static leasehold_cluster *cluster;
static leasehold_view *views[NAMES];
static uint64_t listeners[NAMES];
static pid_t children[CHILDREN];
static atomic_bool *is_in_tls; /* for each child, in shared memory */
static unsigned dice, lateness_ms, terms;
static atomic_size_t members_seen, notifications;

#ifdef __SANITIZE_THREAD__
/* libcurl closes sockets without notice. These calls expect that, and so may get the number of another thread's file.
 * The library joins the thread of a view when the next view or the cluster ends, and the host may exit before that. */
const char *__tsan_default_suppressions(void);
__attribute__((visibility("default"))) const char *__tsan_default_suppressions(void)
{
    return "race:socket_is_gone\nrace:epoll_ctl\nthread:view_thread_start\n";
}
#endif

static unsigned draw(unsigned below)
{
    return (unsigned)rand_r(&dice) / 16 % below;
}

static long now_ms(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void order(const char *behaviour)
{
    char answer;
    dprintf(STDOUT_FILENO, "%s\n", behaviour);
    if (read(STDIN_FILENO, &answer, 1) != 1)
        errx(1, "the server is gone");
}

/* The alarm ends the program if this takes too long. */
static void begin(const char *what)
{
    dprintf(STDERR_FILENO, "%s\n", what);
    alarm(PATIENCE_S);
}

/* ---- the host's event loop ---- */

static void handle_events(leasehold_service *service)
{
    const leasehold_event *event;
    leasehold_service_dispatch(service);
    while (leasehold_service_next_event(service, &event) > 0) {
        terms += leasehold_event_kind(event) == LEASEHOLD_EVENT_STARTED_LEADING;
        if (leasehold_event_kind(event) == LEASEHOLD_EVENT_WARNING)
            dprintf(STDERR_FILENO, "  %s\n", leasehold_event_text(event));
        if (leasehold_event_kind(event) == LEASEHOLD_EVENT_STOP_WORK)
            leasehold_group_work_stopped(leasehold_event_group(event), leasehold_event_term(event));
    }
}

static void run_for(long ms)
{
    for (long end = now_ms(CLOCK_MONOTONIC) + ms; ms > 0; ms = end - now_ms(CLOCK_MONOTONIC)) {
        struct pollfd fds[SERVICES];
        for (unsigned i = 0; i < SERVICES; i++)
            fds[i] = (struct pollfd){ .fd = leasehold_service_fd(slots[i].service), .events = POLLIN };
        poll(fds, SERVICES, (int)ms);
        poll(NULL, 0, (int)lateness_ms);
        for (unsigned i = 0; i < SERVICES; i++)
            handle_events(slots[i].service);
    }
}

static void on_leadership(void *, leasehold_view *view, const char *leader, bool local)
{
    size_t number = notifications++;
    poll(NULL, 0, (int)((number + strlen(leader)) % 20));
    if (local && number % 5 == 0) {
        leasehold_view_stop(view);
        leasehold_view_start(view);
    }
}

static void on_members(void *, leasehold_view *, leasehold_members *members)
{
    members_seen += leasehold_members_count(members);
}

/* ---- steps ---- */

/* What a step works on. It is drawn before the step, so that the timing changes no later draw. */
struct choice {
    struct slot *slot;
    unsigned name, number;
};

static void open_what_is_missing(struct choice c)
{
    leasehold_options *options = leasehold_options_new();
    bool uses_configmap = c.number % 4 == 0;
    leasehold_options_load_environment(options);
    leasehold_options_set(options, "exec-plugins", "yes");
    leasehold_options_set(options, "exit-if-late", "no"); /* a step of this host can leave the events unread for longer than its lease */
    leasehold_options_set(options, "statistics", "yes");
    leasehold_options_set(options, "lock", uses_configmap ? "configmap" : "lease");
    leasehold_options_set(options, "lease-duration", uses_configmap ? "6s" : "2s");
    leasehold_options_set(options, "retry-period", uses_configmap ? "1s" : "300ms");
    if (!c.slot->service && leasehold_service_open(&c.slot->service, options) < 0)
        errx(1, "no service: %s", leasehold_options_error(options));
    if (!cluster && (leasehold_cluster_new(&cluster, options) < 0 || leasehold_cluster_use_view_threads(cluster) < 0 ||
                     leasehold_cluster_start(cluster) < 0))
        errx(1, "no cluster: %s", leasehold_options_error(options));
    leasehold_options_unref(options);
}

static void change_server(struct choice c)
{
    static const char *const behaviours[] = { "works", "works", "works", "hangs", "resets", "refuses", "drops", "drops" };
    order(behaviours[c.number % COUNT(behaviours)]);
}

/* Writes the first message of a handshake. A sanitizer's malloc() may hang in a forked child, so that build leaves it out. */
static void use_tls(void)
{
#ifndef BUSY_HOST_SANITIZED
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    SSL *connection = context ? SSL_new(context) : NULL;
    if (!connection)
        _exit(1);
    SSL_set_bio(connection, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    if (SSL_get_error(connection, SSL_connect(connection)) != SSL_ERROR_WANT_READ)
        _exit(1);
#endif
}

static void wait_for_tls(const pid_t *child)
{
    int status = 0;
    while (is_in_tls[child - children]) {
        if (waitpid(*child, &status, WNOHANG) != 0)
            errx(1, "a child %s in its first use of TLS", WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM ? "hangs" : "fails");
        poll(NULL, 0, 1);
    }
}

static void end_child(pid_t *child)
{
    int status = 0;
    if (*child <= 0)
        return;
    wait_for_tls(child);
    kill(*child, SIGKILL);
    if (waitpid(*child, &status, 0) != *child || !WIFSIGNALED(status) || WTERMSIG(status) != SIGKILL)
        errx(1, "a child has ended with status %d, or the library has reaped it", status);
    *child = 0;
}

/* The child keeps its copies of the library's sockets, as that of Redis does. */
static void fork_child(struct choice c)
{
    pid_t *child = &children[c.number % CHILDREN], parent = getpid();
    end_child(child);
    is_in_tls[child - children] = true;
    *child = fork();
    if (*child < 0)
        err(1, "fork");
    if (*child != 0)
        return;

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    alarm(CHILD_PATIENCE_S);
    use_tls();
    alarm(0);
    is_in_tls[child - children] = false;

    bool leads = leasehold_group_is_leading(c.slot->groups[c.name]) || leasehold_view_is_leading(views[c.name]);
    leasehold_group_unref(c.slot->groups[c.name]);
    leasehold_roster_unref(c.slot->rosters[c.name]);
    leasehold_service_unref(c.slot->service);
    leasehold_view_unref(views[c.name]);
    leasehold_cluster_unref(cluster);
    if (!leads && getppid() == parent)
        pause();
    _exit(1);
}

static void open_group(struct choice c)
{
    if (!c.slot->groups[c.name])
        leasehold_group_open(&c.slot->groups[c.name], c.slot->service, names[c.name],
                             c.number % 5 ? LEASEHOLD_CANDIDATE : LEASEHOLD_OBSERVER, NULL);
}

static void free_group(struct choice c)
{
    if (c.number % 2)
        leasehold_group_close(c.slot->groups[c.name]);
    c.slot->groups[c.name] = leasehold_group_unref(c.slot->groups[c.name]);
}

static void resign(struct choice c)
{
    leasehold_group_resign(c.slot->groups[c.name], 0);
}

static void open_roster(struct choice c)
{
    leasehold_options *options = leasehold_options_new();
    leasehold_options_set(options, "selector", names[c.name]);
    if (!c.slot->rosters[c.name])
        leasehold_roster_open(&c.slot->rosters[c.name], c.slot->service, options);
    leasehold_options_unref(options);
}

static void free_roster(struct choice c)
{
    c.slot->rosters[c.name] = leasehold_roster_unref(c.slot->rosters[c.name]);
}

static void change_pod(struct choice c)
{
    dprintf(STDOUT_FILENO, "pod %s-%u\n", names[c.name], c.number % 3);
}

static void start_thread(struct choice c)
{
    leasehold_service_start_thread(c.slot->service);
}

/* As a server does: it opens the service, and forks its workers while the library's thread connects. */
static void start_workers(struct choice c)
{
    open_group(c);
    start_thread(c);
    for (unsigned i = 0; i < CHILDREN / 2; i++, c.number++) {
        fork_child(c);
        poll(NULL, 0, 1);
    }
}

static void stop_service(struct choice c)
{
    leasehold_service_stop(c.slot->service);
    c.slot->is_stopped = true;
}

static void free_service(struct choice c)
{
    c.slot->service = leasehold_service_unref(c.slot->service);
    c.slot->is_stopped = false;
}

static void read_metrics(struct choice c)
{
    char text[4096];
    leasehold_service_metrics(c.slot->service, text, sizeof text);
}

static void add_listener(struct choice c)
{
    static const struct leasehold_listener listener = { sizeof listener, on_leadership, on_members };
    if (views[c.name] || leasehold_cluster_view(cluster, names[c.name], &views[c.name]) == 0)
        leasehold_view_add_listener(views[c.name], &listener, NULL, &listeners[c.name]);
}

static void remove_listener(struct choice c)
{
    leasehold_view_remove_listener(views[c.name], listeners[c.name]);
}

static void start_or_stop_view(struct choice c)
{
    if (c.number % 2)
        leasehold_view_start(views[c.name]);
    else
        leasehold_view_stop(views[c.name]);
}

static void free_view(struct choice c)
{
    views[c.name] = leasehold_view_unref(views[c.name]);
}

static void restart_cluster(struct choice c)
{
    leasehold_cluster_stop(cluster);
    leasehold_cluster_wait(cluster, c.number * UINT64_C(1000));
    leasehold_cluster_start(cluster);
}

static void free_cluster(struct choice)
{
    cluster = leasehold_cluster_unref(cluster);
}

static void close_file(struct file *file)
{
    struct stat status;
    if (file->fd == 0)
        return;
    if (fstat(file->fd, &status) != 0 || status.st_ino != file->inode || status.st_size != 0)
        errx(1, "the library has closed a descriptor of the host, or written to it");
    close(file->fd);
    file->fd = 0;
}

/* The file often gets a number that the library has just closed. */
static void open_file(struct choice c)
{
    struct stat status;
    int fd = memfd_create("host", 0);
    if (fstat(fd, &status) != 0)
        err(1, "no file");
    close_file(&files[c.number % FILES]);
    files[c.number % FILES] = (struct file){ fd, status.st_ino };
}

#define STEP(run, percent) { run, #run, percent }
static const struct step {
    void (*run)(struct choice c);
    const char *name;
    unsigned percent;
} steps[] = {
    STEP(change_server, 8), STEP(fork_child, 12),     STEP(start_workers, 2),   STEP(open_group, 18),
    STEP(free_group, 7),    STEP(resign, 3),          STEP(open_roster, 6),     STEP(free_roster, 4),
    STEP(change_pod, 6),    STEP(start_thread, 3),    STEP(stop_service, 1),    STEP(free_service, 3),
    STEP(read_metrics, 2),  STEP(add_listener, 7),    STEP(remove_listener, 2), STEP(start_or_stop_view, 3),
    STEP(free_view, 3),     STEP(restart_cluster, 2), STEP(free_cluster, 1),    STEP(open_file, 7),
};

static const struct step first_step = STEP(start_workers, 0);

static void take_step(bool is_first)
{
    struct choice c = { .slot = &slots[draw(SERVICES)] };
    c.name = draw(NAMES);
    c.number = draw(10000);
    const struct step *step = steps;
    for (unsigned drawn = draw(100); drawn >= step->percent; step++)
        drawn -= step->percent;
    if (is_first && c.number % 2) /* OpenSSL takes most locks in the first connection of a process */
        step = &first_step;

    begin(step->name);
    open_what_is_missing(c);
    step->run(c);
}

/* ---- the end ---- */

/* On a starved machine their handshakes never finish in time, and the retries use up the processor. */
static void close_short_leases(void)
{
    begin("each service leads without the groups with short leases");
    for (unsigned i = 0; i < SERVICES * NAMES; i++)
        free_group((struct choice){ .slot = &slots[i / NAMES], .name = i % NAMES });
    leasehold_cluster_stop(cluster);
}

static void lead_a_new_group(unsigned slot)
{
    char name[16];
    leasehold_group *group;
    snprintf(name, sizeof name, "last-%u", slot);
    open_what_is_missing((struct choice){ .slot = &slots[slot], .number = 1 });

    leasehold_options *options = leasehold_options_new();
    leasehold_options_set(options, "lease-duration", "10m"); /* a busy machine answers too late for a short one */
    if (leasehold_group_open(&group, slots[slot].service, name, LEASEHOLD_CANDIDATE, options) < 0)
        errx(1, "no group: %s", leasehold_options_error(options));
    leasehold_options_unref(options);

    long starved_at_ms = now_ms(CLOCK_MONOTONIC) + STARVED_MS;
    while (!leasehold_group_is_leading(group) && now_ms(CLOCK_MONOTONIC) < starved_at_ms)
        run_for(20);
    if (!leasehold_group_is_leading(group))
        close_short_leases();
    while (!leasehold_group_is_leading(group))
        run_for(20);
    leasehold_group_unref(group);
}

static void recover(void)
{
    begin("each service leads when the server has returned");
    lateness_ms = 0;
    order("resets");
    for (unsigned i = 0; i < SERVICES; i++)
        if (!slots[i].is_stopped)
            lead_a_new_group(i);

    begin("no thread spins");
    long before;
    do {
        before = now_ms(CLOCK_PROCESS_CPUTIME_ID);
        run_for(300);
    } while (now_ms(CLOCK_PROCESS_CPUTIME_ID) - before > 60);
}

static unsigned count_descriptors(void)
{
    unsigned count = 0;
    DIR *folder = opendir("/proc/self/fd");
    if (!folder)
        err(1, "/proc/self/fd");
    while (readdir(folder))
        count++;
    closedir(folder);
    return count;
}

static void free_all(void)
{
    for (unsigned i = 0; i < SERVICES * NAMES; i++) {
        struct choice c = { .slot = &slots[i / NAMES], .name = i % NAMES };
        free_group(c);
        free_roster(c);
        free_service(c);
        free_view(c);
        free_cluster(c);
    }
    for (unsigned i = 0; i < FILES; i++)
        close_file(&files[i]);
    for (unsigned i = 0; i < CHILDREN; i++)
        end_child(&children[i]);
}

int main(int argc, char **argv)
{
    if (argc != 4)
        errx(2, "usage: busy_host SEED STEPS frees|exits|exits-late");
    if (strcmp(argv[3], "exits-late") == 0 && atexit(recover) != 0)
        errx(1, "no handler for exit()");
    dice = (unsigned)strtoul(argv[1], NULL, 10) * 2654435761U;
    lateness_ms = draw(2) ? draw(40) : 0;
    unsigned descriptors = count_descriptors(), longest_pause_ms = draw(4) ? 120 : 10;

    is_in_tls = mmap(NULL, CHILDREN * sizeof *is_in_tls, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (is_in_tls == MAP_FAILED)
        err(1, "mmap");

    for (long i = 0, count = strtol(argv[2], NULL, 10); i < count; i++) {
        run_for(draw(longest_pause_ms));
        take_step(i == 0);
    }
    for (unsigned i = 0; i < CHILDREN; i++)
        wait_for_tls(&children[i]);

    if (strcmp(argv[3], "frees") == 0) {
        recover();
        begin("the library closes its descriptors");
        free_all();
        while (count_descriptors() != descriptors)
            run_for(20);
    }
    dprintf(STDERR_FILENO, "%u terms, %zu members\n", terms, (size_t)members_seen);
    return 0;
}
