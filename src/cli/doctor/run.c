/* Finds the candidate that `doctor` examines: a process beside it, or else the `run` that its own arguments would start. In a Pod,
 * `kubectl exec` starts `doctor` with the environment of the container, but without the options of `run`. */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/append.h"
#include "base/fd.h"
#include "base/proc.h"
#include "base/time.h"
#include "cli/doctor/doctor.h"
#include "settings/lease_search.h"
#include "settings/stop_time.h"
#include "supervisor/user.h"

static_assert((int)DOCTOR_GROUPS_MAX >= (int)ONE_OF_MAX, "doctor examines all groups of --one-of");

enum { WORDS_MAX = 4096 }; /* longer command lines and environments are ignored */

/* ---- /proc ---- */

static char **free_words(char **words)
{
    for (size_t i = 0; words && words[i]; i++)
        free(words[i]);
    free(words);
    return NULL;
}

/* Reads a file of words that end with NUL. Returns a list that ends with NULL, or NULL if it cannot be read. */
static char **read_words(pid_t pid, const char *name, int *ret_count)
{
    char path[64], *word = NULL, **words = calloc(WORDS_MAX + 1, sizeof *words);
    size_t size = 0;
    int count = 0;
    snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    FILE *file = words ? fopen(path, "re") : NULL;
    while (file && count < WORDS_MAX && getdelim(&word, &size, '\0', file) > 0 && (words[count] = strdup(word)))
        count++;
    free(word);
    if (file)
        fclose(file);
    *ret_count = count;
    return count > 0 && count < WORDS_MAX ? words : free_words(words);
}

/* Becomes the user of the process, so that the files of its options are read with its rights. Otherwise the options of another user could
 * make root send its files to that user's server, or execute that user's credential plugin. Returns false if that user is neither root nor
 * us, and we may not change. */
static bool become_owner(pid_t pid)
{
    static struct user owner;
    char text[64], message[MESSAGE_MAX];
    uint64_t user, group;
    int proc_fd = open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_known = proc_read_status(proc_fd, pid, "\nUid:", 10, &user) && proc_read_status(proc_fd, pid, "\nGid:", 10, &group);
    fd_close(proc_fd);
    if (!is_known)
        return false;

    if (user == 0 || user == geteuid())
        return true;

    snprintf(text, sizeof text, "%u:%u", (unsigned)user, (unsigned)group);
    return geteuid() == 0 && user_find(text, &owner, message) == 0 && user_become(&owner) == 0;
}

/* The checks of this machine must find what that process finds. */
static void take_limits(pid_t pid)
{
    struct rlimit limit;
    if (prlimit(pid, RLIMIT_MEMLOCK, NULL, &limit) == 0)
        (void)setrlimit(RLIMIT_MEMLOCK, &limit);
    if (prlimit(pid, RLIMIT_NICE, NULL, &limit) == 0)
        (void)setrlimit(RLIMIT_NICE, &limit);
}

/* ---- the command line ---- */

/* Returns the command of a process that campaigns, or NULL. */
static const struct command *find_command(const struct command *commands, char *const *words)
{
    const char *slash = strrchr(words[0], '/'), *name = slash ? slash + 1 : words[0];
    bool is_ours = strcmp(name, "leasehold") == 0 || strcmp(name, program_invocation_short_name) == 0;
    for (const struct command *c = commands; is_ours && words[1] && c->name; c++)
        if (c->traits & COMMAND_RUNS_LONG && strcmp(words[1], c->name) == 0)
            return c;
    return NULL;
}

/* Takes these groups of a command line, or only `group` if that is one of them. */
static void take_groups(const struct arguments *a, const char *const *names, size_t count, const char *group, struct doctor_run *ret)
{
    char message[MESSAGE_MAX];
    bool all = !group || (a->operands_count > 0 && strcmp(group, a->operands[0]) == 0);
    for (size_t i = 0; i < count && ret->group_count < DOCTOR_GROUPS_MAX; i++)
        if ((all || strcmp(group, names[i]) == 0) && locks_group_is_good(a->options, names[i], message))
            snprintf(ret->groups[ret->group_count++], sizeof ret->groups[0], "%s", names[i]);
    ret->left_out = ret->group_count == DOCTOR_GROUPS_MAX ? count - ret->group_count : 0;
}

static int read_config(const struct arguments *a, struct run_config *ret, char message[FLAGS_MESSAGE_MAX])
{
    return a->command->flags == run_flags ? run_config_read(a, ret, message) : options_election(a->options, &ret->election, message);
}

void doctor_run_read(struct doctor_run *run, const char *group)
{
    const struct arguments *a = &run->arguments;
    run_config_free(&run->config);
    run->error = read_config(a, &run->config, run->message);

    run->group_count = 0;
    if (run->config.group_count > 0)
        take_groups(a, run->config.groups, run->config.group_count, group, run);
    else if (a->operands_count > 0)
        take_groups(a, a->operands, 1, group, run);
}

struct latency_goal {
    const struct arguments *arguments; /* its options are a copy, in which each try sets `raised` */
    enum setting_id raised;
    const struct doctor_latency *latency;
};

static bool fits_latency(const void *user, int64_t duration_ns)
{
    const struct latency_goal *goal = user;
    char ignored[FLAGS_MESSAGE_MAX];
    struct run_config c = { .options = NULL };
    bool is_accepted =
        options_set_duration(goal->arguments->options, goal->raised, duration_ns) == 0 && read_config(goal->arguments, &c, ignored) == 0;
    bool fits = is_accepted && doctor_latency_fits(goal->latency, &c.election);
    run_config_free(&c);
    return fits;
}

void doctor_run_advise(const struct doctor_run *run, const struct doctor_latency *l, char ret[DOCTOR_TEXT_MAX])
{
    static const enum setting_id timings[] = { SETTING_LEASE_DURATION, SETTING_RENEW_DEADLINE, SETTING_RENEW_INTERVAL, SETTING_RETRY_PERIOD,
                                               SETTING_JITTER };
    char removed[DOCTOR_TEXT_MAX / 2] = "";
    struct arguments a = run->arguments;

    /* The default lease follows the renew deadline, and keeps the worker's time to stop. Beside other electors, only a chosen one is
     * longer. */
    bool lease_follows = !stop_time_peers_limit_lease(a.options);
    enum setting_id raised = lease_follows ? SETTING_RENEW_DEADLINE : SETTING_LEASE_DURATION;
    snprintf(ret, DOCTOR_TEXT_MAX, "a longer %s alone does not help: check the server's load, and whether peer-lease limits the lease",
             settings_table[raised].name);
    if (run->error || !(a.options = leasehold_options_copy(a.options)))
        return;
    for (size_t i = 0; i < sizeof timings / sizeof *timings; i++) {
        const char *name = settings_table[timings[i]].name;
        if (timings[i] != raised && a.options->values[timings[i]].text && leasehold_options_set(a.options, name, NULL) == 0)
            append_item(removed, sizeof removed, name);
    }

    const struct election_settings *now = &run->config.election;
    int64_t least_ns =
        lease_follows ? time_max(now->renew_deadline_ns, election_settings_default().renew_deadline_ns) : now->lease_duration_ns;
    struct latency_goal goal = { .arguments = &a, .raised = raised, .latency = l };
    struct lease_search search = { .least_s = least_ns / NS_PER_S, .steps = LEASE_STEPS_GROWING, .is_enough = fits_latency, .user = &goal };
    struct lease_advice advice = lease_search_run(a.options, &search);
    if (advice.seconds > 0) {
        snprintf(ret, DOCTOR_TEXT_MAX, "%s%sset %s to %ds", advice.condition ? advice.condition : "", advice.condition ? ", " : "",
                 settings_table[raised].name, advice.seconds);
        if (removed[0])
            append_text(ret, DOCTOR_TEXT_MAX, ", and leave out %s", removed);
    }
    leasehold_options_unref(a.options);
}

/* `run` overwrites the secrets in its command line with x. */
static void drop_overwritten(leasehold_options *o)
{
    for (size_t i = 0; i < SETTINGS; i++) {
        const char *text = o->values[i].text;
        if (settings_table[i].type == SETTING_SECRET && text && text[strspn(text, "x")] == '\0')
            leasehold_options_set(o, settings_table[i].name, NULL);
    }
}

/* True if `word` is this name, or a list like "a,b" or "--one-of=a,b" that has it. */
static bool has_name(const char *word, const char *name)
{
    static const char option[] = "--one-of=";
    if (strncmp(word, option, sizeof option - 1) == 0)
        word += sizeof option - 1;
    for (size_t size = strlen(name);; word++) {
        size_t length = strcspn(word, ",");
        if (length == size && strncmp(word, name, size) == 0)
            return true;
        word += length;
        if (!*word)
            return false;
    }
}

/* True if the process may campaign for `group`, which can be one of its slots. */
static bool may_campaign(const struct command *commands, pid_t pid, const char *group)
{
    char base_group[SETTING_NAME_MAX + 1] = "";
    int count;
    char **words = read_words(pid, "cmdline", &count);
    bool found = words && find_command(commands, words);
    if (group && found) {
        const char *dash = strrchr(group, '-');
        if (dash && dash[1 + strspn(dash + 1, "0123456789")] == '\0')
            snprintf(base_group, sizeof base_group, "%.*s", (int)(dash - group), group);
        found = false;
        for (int i = 2; i < count && !found && strcmp(words[i], "--") != 0; i++)
            found = has_name(words[i], group) || (base_group[0] && strcmp(words[i], base_group) == 0);
    }
    free_words(words);
    return found;
}

/* ---- the process ---- */

/* Returns the process that init or the container runtime has started. 0: there is none, or more than one. */
static pid_t find_process(const struct command *commands, const char *group)
{
    DIR *folder = opendir("/proc");
    pid_t found = 0;
    int count = 0;
    for (const struct dirent *entry; folder && (entry = readdir(folder));) {
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        uint64_t parent;
        if (pid <= 0 || !proc_read_status(dirfd(folder), pid, "\nPPid:", 10, &parent))
            continue;

        /* Keeper and elector have the same command line as the process that has started them. */
        if (parent > 1 || (found && (pid_t)parent == found) || !may_campaign(commands, pid, group))
            continue;
        found = pid;
        count++;
    }
    if (folder)
        closedir(folder);
    return count == 1 ? found : 0;
}

bool doctor_run_find(const struct command *commands, pid_t pid, const char *group, struct doctor_run *ret)
{
    static char **theirs; /* used until this process ends */
    int count = 0, code;
    struct arguments *a = &ret->arguments;
    uid_t user = geteuid();
    if (!pid && !(pid = find_process(commands, group)))
        return false;
    char **words = read_words(pid, "cmdline", &count), **ours = environ;
    const struct command *command = words ? find_command(commands, words) : NULL;
    theirs = command ? read_words(pid, "environ", &code) : NULL;
    if (command)
        take_limits(pid);
    if (!command || !become_owner(pid)) {
        free_words(words);
        return false;
    }
    environ = theirs ? theirs : ours;
    *ret = (struct doctor_run){ .words = words, .has_environment = theirs != NULL, .has_changed_user = geteuid() != user };
    if (flags_parse(command, run_flags, false, count - 1, words + 1, a, &code)) {
        drop_overwritten(a->options);
        doctor_run_read(ret, group);
    }
    if (ret->group_count > 0) {
        ret->pid = pid;
        return true;
    }
    environ = ours;
    flags_free(a);
    return false;
}

bool doctor_run_assume(const struct command *command, const struct arguments *a, struct doctor_run *ret)
{
    struct arguments *of_run = &ret->arguments;
    *of_run = *a;
    of_run->command = command;
    of_run->has_output = false; /* ours is for the report */
    if (!flags_complete(of_run))
        return false;

    ret->may_be_library = !a->rest;
    for (size_t i = 0; i < FLAGS; i++)
        ret->may_be_library = ret->may_be_library && !of_run->values[i];

    bool has_group = a->operands_count > 0 || of_run->values[FLAG_ONE_OF];
    if (!has_group)
        of_run->operands[of_run->operands_count++] = "any";
    of_run->rest_count = 1;                      /* CMD is only counted */
    doctor_run_read(ret, has_group ? NULL : ""); /* no group has the name "" */
    return true;
}

void doctor_run_free(struct doctor_run *run)
{
    run_config_free(&run->config);
    if (run->pid)
        leasehold_options_unref(run->arguments.given);
    run->words = free_words(run->words);
}
