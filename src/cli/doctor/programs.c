/* Findings about CMD and the users of `run`, and the result of a preflight. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/program.h"
#include "cli/doctor/doctor.h"
#include "inject/preflight.h"
#include "supervisor/supervisor.h"
#include "supervisor/user.h"

/* Copies the first item of a list like PATH, and moves *list behind it. Returns false at its end. */
static bool next_folder(const char **list, char ret[PATH_MAX])
{
    *list += strspn(*list, ":");
    size_t size = strcspn(*list, ":");
    snprintf(ret, PATH_MAX, "%.*s", (int)size, *list);
    *list += size;
    return size > 0;
}

static bool is_in_one_of(const char *folders, const char *path)
{
    char folder[PATH_MAX], here[PATH_MAX] = "", whole[2 * PATH_MAX + 2];
    if (!folders || (path[0] != '/' && !getcwd(here, sizeof here)))
        return false;
    path += strncmp(path, "./", 2) == 0;
    snprintf(whole, sizeof whole, "%s/%s/", strcmp(here, "/") == 0 ? "" : here, path + strspn(path, "/"));

    bool may_be_anywhere = strstr(whole, "/../");
    while (next_folder(&folders, folder)) {
        size_t size = strlen(folder);
        if (may_be_anywhere || (strncmp(whole, folder, size) == 0 && (whole[size] == '/' || folder[size - 1] == '/')))
            return true;
    }
    return false;
}

static bool may_be_on_volume(const char *command)
{
    char folder[PATH_MAX];
    const char *folders = getenv(PREFLIGHT_FOLDERS_VARIABLE);
    if (strchr(command, '/'))
        return is_in_one_of(folders, command);
    for (const char *path = getenv("PATH"); path && next_folder(&path, folder);)
        if (is_in_one_of(folders, folder))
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

void doctor_examine_command(const struct doctor_run *run, const char *command, struct doctor_report *r)
{
    char path[PATH_MAX], message[MESSAGE_MAX];
    bool is_found = supervisor_check_command(command, path, sizeof path, message, sizeof message) == 0;
    const char *fault = is_found ? program_fault(command, message) : message;

    if (!is_found && may_be_on_volume(command))
        doctor_find(r, DOCTOR_WARN, "command", "%s is not checked: it may be on a volume whose files this Pod lacks", command);
    else if (fault)
        doctor_find(r, is_found ? DOCTOR_WARN : grade_of_fault(run), "command", "%s", fault);
    else
        doctor_find(r, DOCTOR_OK, "command", "%s can be executed", path);

    examine_user(run, "--run-as", run->config.run_as, is_found ? path : "/", r);
    examine_user(run, "--check-as", run->config.check_as, "/", r);
}

void doctor_judge_preflight(bool has_reached_server, struct doctor_report *r)
{
    if (doctor_failed(r)) {
        doctor_find(r, DOCTOR_FAIL, "preflight", "the converted workload would not work");
        doctor_advise(r, "correct what has failed, and check again before you apply it");
    } else if (has_reached_server) {
        doctor_find(r, DOCTOR_OK, "preflight", "no check has failed");
    } else {
        doctor_find(r, DOCTOR_WARN, "preflight", "the permissions and the lock are not checked");
        doctor_advise(r, "before you convert the workload, make sure that its Pods can reach the API server");
    }
}
