/* `leasehold release`: its options, and a single release after the candidate has ended. */
#include <string.h>
#include <time.h>

#include "cli/commands/commands.h"
#include "cli/output/log.h"
#include "cli/client/slots.h"
#include "cli/release/internal.h"
#include "settings/locks.h"

static_assert((int)OPERANDS_MAX >= (int)SLOTS_MAX, "all slots of a candidate can be named");

const struct setting release_flags[FLAGS + 1] = {
    [FLAG_KEEP_RUNNING] = { "keep-running", 0, NULL,
                            .help = "run beside the candidate until TERM, and release its lease each time it dies; start this before the "
                                    "candidate" },
    [FLAG_CGROUP] = { "cgroup", 0, "DIRECTORY", .help = "release the lease only when no other process is left in this cgroup" },
    [FLAG_CHILDREN_HOLD_LOCK] = { "children-hold-lock", 0, NULL,
                                  .help = "declare that the candidate starts no processes, or only ones that keep its --local-lock file "
                                          "open; if this is wrong, two workers can run at once" },
    [FLAG_HOLDER_IS_DEAD] = { "holder-is-dead", 0, "HOLDER",
                              .help = "instead of --local-lock: declare that this holder and its work have ended, as when its machine is "
                                      "switched off; if you are wrong, two workers can run at once; give `unknown` as HOLDER if the record "
                                      "was edited" },
};

static int release_once(struct release *r, const char *path)
{
    char message[MESSAGE_MAX];
    int64_t give_up_ns = now_ns() + JUST_KILLED_NS;
    int result;
    while ((result = local_lock_look(path, false, &r->ended.claims, message)) == 0 && now_ns() < give_up_ns)
        nanosleep(&(struct timespec){ .tv_nsec = LOOK_NS }, NULL);
    r->ended.free_at = clock_now();
    if (result > 0)
        return release_all(r);
    if (result < 0)
        cli_log(r->command, "%s", message);
    else
        cli_log(r->command, "local lock %s is held: the candidate or its work still runs, so its lease is not released", path);
    return result < 0 ? EXIT_FAILED : EXIT_STILL_HELD;
}

static bool check_groups(const struct release *r)
{
    char message[MESSAGE_MAX];
    for (int i = 0; i < r->a->operands_count; i++) {
        if (!locks_group_is_good(r->a->options, r->a->operands[i], message)) {
            cli_log(r->command, "%s", message);
            return false;
        }
    }
    return true;
}

int cli_release(struct arguments *a)
{
    const char *path = options_value(a->options, SETTING_LOCAL_LOCK);
    struct release r = { .command = a->command->name, .a = a, .signal_fd = -1, .wake_fd = -1 };
    r.dialect = options_dialect(a->options);
    const char *dead = a->values[FLAG_HOLDER_IS_DEAD];
    if (!path[0] && !dead)
        return flags_refuse(a, "needs the --local-lock of a candidate that was killed (for a living leader, use `resign`)");
    if (!check_groups(&r))
        return EXIT_USAGE;
    if (dead) {
        r.ended.free_at = clock_now();
        return release_all(&r);
    }
    if (strncmp(path, "fd:", 3) == 0) {
        cli_log(r.command, "--local-lock %s: name the file itself", path);
        return EXIT_USAGE;
    }
    return a->values[FLAG_KEEP_RUNNING] ? release_keep_running(&r, path) : release_once(&r, path);
}
