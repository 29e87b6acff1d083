/* Findings about CMD and the users of `run`, and the result of a preflight. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/program.h"
#include "cli/client/stop_signal.h"
#include "cli/doctor/doctor.h"
#include "inject/preflight.h"
#include "supervisor/supervisor.h"
#include "supervisor/user.h"

enum { LINKS_MAX = 40 }; /* symbolic links that Linux follows in one path */

/* Follows a path as the kernel does, but also where files are missing. */
struct walk {
    char place[PATH_MAX]; /* absolute, and without a slash at its end: the root is "" */
    const char *goal;     /* if set, the walk ends at this place */
    int links;
};

/* Copies the first item of *list, which may be empty, and moves *list behind it. Returns false after the last item. */
static bool next_part(const char **list, char separator, char ret[PATH_MAX])
{
    if (!*list)
        return false;
    const char *end = strchrnul(*list, separator);
    snprintf(ret, PATH_MAX, "%.*s", (int)(end - *list), *list);
    *list = *end ? end + 1 : NULL;
    return true;
}

/* Returns whether the walk has reached its goal. */
static bool follow(struct walk *w, const char *path)
{
    char name[PATH_MAX], target[PATH_MAX];
    if (path[0] == '/')
        w->place[0] = '\0';

    while (next_part(&path, '/', name)) {
        char *end = strchr(w->place, '\0'), *last_slash = strrchr(w->place, '/');
        if (strcmp(name, "..") == 0)
            *(last_slash ? last_slash : end) = '\0';
        else if (name[0] && strcmp(name, ".") != 0)
            snprintf(end, PATH_MAX - strlen(w->place), "/%s", name);
        if (w->goal && strcmp(w->place, w->goal) == 0)
            return true;

        ssize_t size = readlink(w->place, target, sizeof target - 1);
        if (size > 0 && w->links++ < LINKS_MAX) {
            target[size] = *end = '\0';
            if (follow(w, target))
                return true;
        }
    }
    return false;
}

static bool leads_to_volume(const char *folder, const char *command)
{
    char mount[PATH_MAX], here[PATH_MAX] = "";
    const char *start = folder[0] ? folder : command;
    if (start[0] != '/' && !getcwd(here, sizeof here))
        return false;

    for (const char *mounts = getenv(PREFLIGHT_FOLDERS_VARIABLE); next_part(&mounts, ':', mount) && mount[0];) {
        struct walk to_volume = {}, to_command = { .goal = to_volume.place };
        follow(&to_volume, mount);
        if (follow(&to_command, here) || follow(&to_command, folder) || follow(&to_command, command))
            return true;
    }
    return false;
}

static bool may_be_on_volume(const char *command)
{
    char folder[PATH_MAX];
    if (strchr(command, '/'))
        return leads_to_volume("", command);
    for (const char *path = getenv("PATH"); next_part(&path, ':', folder);)
        if (leads_to_volume(folder, command))
            return true;
    return false;
}

/* Elsewhere, `doctor` may run on another machine than `run` will. */
static enum doctor_grade grade_of_fault(const struct doctor_run *run)
{
    return run->is_preflight ? DOCTOR_FAIL : DOCTOR_WARN;
}

/* The user of this option must exist, and be able to execute `path`. */
static void examine_user(const struct doctor_run *run, const char *option, const char *name, const char *path, struct doctor_report *r)
{
    char message[MESSAGE_MAX];
    struct user user;
    if (name && (user_find(name, &user, message) != 0 || user_check(&user, path, message) != 0))
        doctor_find(r, grade_of_fault(run), "command", "%s: %s", option, message);
}

static bool worker_is_root(const struct doctor_run *run)
{
    char message[MESSAGE_MAX];
    struct user user;
    if (!run->config.run_as)
        return geteuid() == 0;
    return user_find(run->config.run_as, &user, message) == 0 && user.uid == 0;
}

/* With no_new_privs, a file gives a process only capabilities that it has already. The container runtime has them when it starts CMD, but
 * `run` has them only as root. */
static void examine_capabilities(const struct doctor_run *run, const char *path, struct doctor_report *r)
{
    bool container_forbids = prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == 1;
    bool run_allows = run_config_allows_new_privs(&run->config, doctor_run_pid(run) == 1);
    if ((run_allows && !container_forbids) || worker_is_root(run) || getxattr(path, "security.capability", NULL, 0) <= 0)
        return;

    doctor_find(r, DOCTOR_WARN, "command", "%s would lose its file capabilities", path);
    doctor_advise(r, "if it needs them, %s%s%s", run_allows ? "" : "give --allow-new-privs",
                  !run_allows && container_forbids ? ", and also " : "", container_forbids ? "set allowPrivilegeEscalation: true" : "");
}

/* Only here is it known whether a variable of the image, or of a Secret, sets the option. */
static void examine_stop_signal(const struct doctor_run *run, struct doctor_report *r)
{
    char text[MESSAGE_MAX];
    int signal = stop_signal_of_image(run->config.local_lock);
    if (run->arguments.values[FLAG_STOP_SIGNAL])
        return;

    if (signal != 0) {
        doctor_find(r, DOCTOR_OK, STOP_SIGNAL_CHECK, "%s", stop_signal_explain(signal, text));
        return;
    }
    doctor_find(r, DOCTOR_WARN, STOP_SIGNAL_CHECK, "the Pod has not learned the image's stop signal, so the worker would get TERM");
    doctor_advise(r, "give --stop-signal with the image's STOPSIGNAL, or with TERM if it has none");
}

void doctor_examine_hook(const struct doctor_run *run, struct doctor_report *r)
{
    const struct run_config *c = &run->config;
    char path[PATH_MAX], message[MESSAGE_MAX];
    const char *program = json_string_value(json_array_get(c->pre_stop.command, 0));
    if (c->pre_stop_fault[0])
        doctor_find(r, DOCTOR_WARN, "command", "%s", c->pre_stop_fault);
    else if (program && supervisor_check_command(program, path, sizeof path, message, sizeof message) != 0 && !may_be_on_volume(program))
        doctor_find(r, DOCTOR_WARN, "command", "the preStop hook would fail: %s", message);
}

void doctor_examine_command(const struct doctor_run *run, const char *command, struct doctor_report *r)
{
    char path[PATH_MAX], message[MESSAGE_MAX];
    bool is_found = supervisor_check_command(command, path, sizeof path, message, sizeof message) == 0;
    const char *fault = is_found ? program_fault(command, message) : message;

    if (run->is_preflight)
        examine_stop_signal(run, r);

    if (!is_found && may_be_on_volume(command))
        doctor_find(r, DOCTOR_WARN, "command", "%s is not checked: it may be on a volume whose files this Pod lacks", command);
    else if (fault)
        doctor_find(r, is_found ? DOCTOR_WARN : grade_of_fault(run), "command", "%s", fault);
    else
        doctor_find(r, DOCTOR_OK, "command", "%s can be executed", path);

    if (is_found && run->is_preflight)
        examine_capabilities(run, path, r);
    examine_user(run, "--run-as", run->config.run_as, is_found ? path : "/", r);
    examine_user(run, "--check-as", run->config.check_as, "/", r);
}

void doctor_judge_preflight(struct doctor_report *r)
{
    if (doctor_failed(r)) {
        doctor_find(r, DOCTOR_FAIL, "preflight", "the converted workload may not work");
        doctor_advise(r, "correct what has failed, and check again before you apply it");
    } else {
        doctor_find(r, DOCTOR_OK, "preflight", "no check has failed");
    }
}
