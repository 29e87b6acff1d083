/* `leasehold run`: opens the files and finds the programs of its configuration, and then starts the supervisor. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/fd.h"
#include "base/safe_open.h"
#include "base/time.h"
#include "cli/client/stop_signal.h"
#include "cli/daemon/events_log.h"
#include "cli/daemon/http.h"
#include "cli/run/run.h"
#include "cli/daemon/check.h"
#include "cli/run/environment.h"
#include "cli/run/once_every_log.h"
#include "cli/run/vital_attempt.h"
#include "io/now.h"
#include "cli/daemon/status_file.h"
#include "cli/output/log.h"
#include "io/local_lock.h"
#include "kube/config.h"
#include "settings/identity.h"
#include "settings/meaning.h"
#include "settings/stop_time.h"
#include "supervisor/supervisor.h"

enum { LOCAL_LOCK_TRIES = 50 };

/* Acquires the local lock. It is free when all processes of an earlier election have ended. This function is called in the process that the
 * user started, so that keeper, elector and CMD inherit the descriptor. */
static int hold_local_lock(void *user)
{
    struct run *r = user;
    const char *path = r->config.local_lock;
    char message[MESSAGE_MAX];
    int result;

    /* Processes that were just killed may hold it for a moment longer. */
    for (int tries = 0; (result = local_lock_take(path, &r->local_fd, message)) == 0 && tries < LOCAL_LOCK_TRIES; tries++)
        nanosleep(&(struct timespec){ .tv_nsec = 20 * NS_PER_MS }, NULL);
    if (result < 1)
        cli_log("run", "%s", message);
    return r->local_fd;
}

static bool check_local_lock(const char *path)
{
    char message[MESSAGE_MAX];
    int fd;
    if (strncmp(path, "fd:", 3) == 0) {
        cli_log("run", "--local-lock %s: a descriptor is for programs that link the library; name a file", path);
        return false;
    }

    int result = local_lock_take(path, &fd, message);
    if (result < 0)
        cli_log("run", "%s", message);
    fd_close(fd);
    return result >= 0;
}

/* Moves a descriptor to a number above 2. stdin and stdout belong to CMD, and stderr does too once CMD has been executed. */
static int take_descriptor(int fd)
{
    int copy = fcntl(fd, F_DUPFD_CLOEXEC, 3);
    if (fd > 2)
        fd_close(fd); /* CMD must not inherit it */
    return copy;
}

/* `where` is "fd:N". */
static bool take_events_descriptor(struct run *r, const char *where)
{
    char *end;
    errno = 0;
    long fd = strtol(where + 3, &end, 10);
    bool has_only_digits = where[3] >= '0' && where[3] <= '9' && !*end;
    bool is_number = has_only_digits && !errno && fd <= INT_MAX;
    if (is_number && fd < 2) {
        cli_log("run", "--events '%s': only CMD uses %s; write fd:2, or fd:3 with 3>FILE", where, fd ? "stdout" : "stdin");
        return false;
    }

    bool is_written = is_number && (fcntl((int)fd, F_GETFL) & O_ACCMODE) != O_RDONLY;
    r->events.fd = is_written ? take_descriptor((int)fd) : -1;
    if (r->events.fd < 0)
        cli_log("run", "--events '%s' is not open for writing; write fd:N with the N that your shell has opened (N>FILE)", where);
    return r->events.fd >= 0;
}

static bool open_events(struct run *r, const char *where)
{
    if (strncmp(where, "fd:", 3) == 0)
        return take_events_descriptor(r, where);

    /* With O_NONBLOCK, opening a FIFO without a reader fails at once. Without it, open() would block, and the election would never
     * begin. */
    int fd = safe_open(where, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOCTTY | O_NONBLOCK, 0644);
    r->events.fd = fd < 0 ? -1 : take_descriptor(fd);

    if (r->events.fd < 0 && errno == ENXIO)
        cli_log("run", "cannot open --events '%s': no process reads from this pipe; start the reader first", where);
    else if (r->events.fd < 0 && errno == EPERM)
        cli_log("run",
                "cannot open --events '%s': another user has put this link into a folder that all users may write; name a file "
                "in a folder of your own",
                where);
    else if (r->events.fd < 0)
        cli_log("run", "cannot open --events '%s': %m", where);
    return r->events.fd >= 0;
}

/* Opens or checks the address and the files of the options. Returns false after printing an error. */
static bool open_files(struct run *r)
{
    const struct run_config *c = &r->config;
    if (c->http && (r->http_fd = http_listen("run", c->http)) < 0)
        return false;
    if (c->local_lock && !check_local_lock(c->local_lock))
        return false;
    if (c->status_file && !status_file_check("run", c->status_file))
        return false;
    return !c->events || open_events(r, c->events);
}

/* Finds the command of --cleanup. Returns 0 or an exit code. */
static int find_cleanup(const char *command, struct supervisor_options *s)
{
    static char path[PATH_MAX], *program[] = { path, NULL, NULL, NULL }; /* live as long as the process */
    char message[MESSAGE_MAX];
    if (!command)
        return 0;

    bool shell = access(SHELL, X_OK) == 0;
    int code = supervisor_check_command(shell ? SHELL : command, path, sizeof path, message, sizeof message);
    if (code != 0)
        cli_log("run", "--cleanup: %s", message);
    check_warn("run", "--cleanup", command);

    if (shell) {
        program[1] = "-c";
        program[2] = (char *)(uintptr_t)command; /* execve(2) does not write to it */
    }
    s->cleanup = program;
    return code;
}

/* Finds the user of an option, who must be able to execute `path`. Returns 0 or an exit code. */
static int find_user(const char *option, const char *name, const char *path, struct user *ret)
{
    char message[MESSAGE_MAX];
    int result = user_find(name, ret, message);
    if (result == 0)
        result = user_check(ret, path, message);
    if (result != 0)
        cli_log("run", "%s: %s", option, message);
    return result < 0 ? EXIT_USAGE : result;
}

/* Finds CMD, the command of --cleanup, and the users. Returns 0 or an exit code. */
static int find_programs(const struct run_config *c, struct supervisor_options *s, char path[PATH_MAX])
{
    char message[MESSAGE_MAX];
    int code = find_cleanup(c->cleanup, s);
    if (code != 0)
        return code;

    s->path = path;
    code = supervisor_check_command(s->argv[0], path, PATH_MAX, message, sizeof message);
    if (code != 0)
        cli_log("run", "%s", message);
    cli_log_program_fault("run", s->argv[0]);
    for (enum vital_kind kind = 0; kind < VITALS; kind++)
        if (c->vitals[kind].action == VITAL_EXEC)
            cli_log_program_fault("run", json_string_value(json_array_get(c->vitals[kind].command, 0)));

    if (code == 0 && c->run_as) {
        static struct user worker; /* lives as long as the process */
        s->as = &worker;
        code = find_user("--run-as", c->run_as, path, &worker);
    }
    if (code == 0 && c->check_as) {
        struct user checker;
        code = find_user("--check-as", c->check_as, "/", &checker);
    }
    return code;
}

/* Returns false after printing an error. */
static bool prepare_hook(const struct run_config *c, struct supervisor_options *s)
{
    static char *const program[] = { "/proc/self/exe", VITAL_HOOK_COMMAND, NULL };
    static char *variable; /* lives as long as the process */
    if (c->pre_stop_fault[0])
        cli_log("run", "%s", c->pre_stop_fault);
    if (c->pre_stop.action == VITAL_NONE)
        return true;

    if (asprintf(&variable, PRE_STOP_VARIABLE "=%s", c->pre_stop.text) < 0) {
        cli_log("run", "out of memory");
        return false;
    }
    s->hook = program;
    s->hook_variable = variable;
    return true;
}

/* The next two functions run in the process that the user started. */
static void log_message(void *, const char *message)
{
    cli_log("run", "%s", message);
}

static void print_log_event(void *user, const struct log_event *log_event)
{
    const struct run *r = user;
    if (!job_log_hides(&r->config, log_event))
        events_log_event(log_event, NULL);
}

static void log_meaning(const struct election_settings *s)
{
    char text[MEANING_TEXT_MAX];
    const struct meaning m = meaning_of(s, 0, true);
    for (enum meaning_topic topic = 0; topic < MEANING_TOPICS; topic++) {
        meaning_text(&m, topic, text);
        cli_log("run", "%s", text);
    }
}

static void warn_of_short_stop(const struct run_config *c)
{
    char text[MESSAGE_MAX];
    if (stop_time_warning(c->options, &c->election, text))
        cli_log("run", "warning: %s", text);
}

/* Sets what the outputs need from the library. */
static void prepare_options(struct run *r)
{
    leasehold_options *o = r->config.options;
    if (r->config.http)
        http_prepare(o);
    if (r->config.status_file)
        status_file_prepare(o);

    leasehold_options_set(o, "statistics", "yes");
    leasehold_options_set_log(o, run_log_line, &r->log);
    o->traits.log_request = run_log_request;
}

/* Returns 0 outside a Pod. The kubelet makes this link once, before it pulls the images. Only the file behind it is replaced later. */
static int64_t pod_created_us(void)
{
    struct stat link;
    if (lstat(KUBE_SERVICE_ACCOUNT_FOLDER "/namespace", &link) < 0)
        return 0;
    return (link.st_mtim.tv_sec * NS_PER_S + link.st_mtim.tv_nsec) / NS_PER_US;
}

/* Returns "" outside a Pod, where the names of machines can look like those of one Job's Pods. */
static const char *pod_name(char ret[LEASEHOLD_IDENTITY_MAX + 1])
{
    char message[MESSAGE_MAX];
    const char *name = getenv("POD_NAME");
    bool is_in_pod = (name && name[0]) || getenv("KUBERNETES_SERVICE_HOST");
    return is_in_pod && identity_find(NULL, false, 0, ret, message, sizeof message) == 0 ? ret : "";
}

static bool is_root_read_only(void)
{
    struct statvfs root;
    return statvfs("/", &root) == 0 && (root.f_flag & ST_RDONLY);
}

/* Returns false after printing an error. */
static bool prepare_restart(struct run *r)
{
    struct run_config *c = &r->config;
    c->rollout.drops_old_files = run_config_has_own_container(c) && !is_root_read_only();
    if (!c->rollout.drops_old_files)
        return true;

    r->kept = mmap(NULL, sizeof *r->kept, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0); /* lives as long as the process */
    if (r->kept == MAP_FAILED) {
        cli_log("run", "out of memory");
        return false;
    }
    if (c->local_lock)
        *r->kept = restart_file_take(c->local_lock);
    return true;
}

static int run(struct run *r)
{
    const struct run_config *c = &r->config;
    struct supervisor_options s = c->supervisor;
    char path[PATH_MAX], pod[LEASEHOLD_IDENTITY_MAX + 1];

    job_log_outlive(c);
    r->config.rollout.created_us = pod_created_us();
    r->job = job_begin(c, pod_name(pod), now_ns(), now_wall_us());
    if (!open_files(r))
        return EXIT_USAGE;
    int code = find_programs(c, &s, path);
    if (code != 0)
        return code;

    /* From here on stderr is used as a log. */
    cli_log_set_style(c->json ? CLI_LOG_JSON : CLI_LOG_DATED);
    r->log.level = LEASEHOLD_LOG_WARNING + c->verbose;
    r->events.json = c->json;
    if (c->verbose)
        log_meaning(&c->election);
    warn_of_short_stop(c);

    if (!prepare_hook(c, &s) || !run_environment_prepare(&s))
        return SUPERVISOR_EXIT_FAILURE;
    if (!prepare_restart(r))
        return SUPERVISOR_EXIT_FAILURE;
    prepare_options(r);

    s.allow_new_privs = run_config_allows_new_privs(c, r->pid == 1);
    s.in_container = s.in_application || r->pid == 1 || getenv("KUBERNETES_SERVICE_HOST");
    s.image_signal = s.in_application ? stop_signal_of_image(c->local_lock) : 0;
    s.hold = c->local_lock ? hold_local_lock : NULL;
    s.log = log_message;
    s.log_event = print_log_event;
    s.log_user = r;
    return supervisor_run(&s, run_elect, r);
}

int cli_run(struct arguments *a)
{
    struct run r = { .http_fd = -1, .local_fd = -1, .pid = getpid(), .events = { .fd = -1, .never_waits = true } };
    char message[FLAGS_MESSAGE_MAX];
    int code = EXIT_USAGE;

    if (run_config_read(a, &r.config, message) == 0)
        code = run(&r);
    else
        cli_log("run", "%s", message);

    run_config_free(&r.config);
    return code;
}
