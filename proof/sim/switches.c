#include "sim/switches.h"

enum { DEPTHS = DEPTH_BYTES + 1, POLICIES = MENU_SLOTS + 1 };
enum { LEASE = 1, SHARED = 2, AUTHORS = 4, OUTLIVE = 8, ROLLOUTS = 16, STRAINED = 32, NO_KEY_FILE = 64, FLAG_SETS = 128 };

const char *switches_conflict(const struct menu *m)
{
    bool is_bytes = m->depth == DEPTH_BYTES;
    bool shares_object = m->shared || (is_bytes && m->lock == MENU_LOCK_CONFIGMAP);
    if (m->shared && is_bytes)
        return "--shared needs --depth core or store";
    if (m->outlive && shares_object)
        return "--outlive and --rollouts need a Lease, so they exclude --shared and --lock configmap";
    if (m->without_key_file && !m->outlive)
        return "--no-key-file needs --outlive or --rollouts";
    if (m->authors && !m->outlive && m->depth != DEPTH_CORE)
        return "--authors needs --depth core";
    if (m->authors && m->shared)
        return "--authors excludes --shared, since a shared object has no authors";
    if (m->policy == MENU_SLOTS && !is_bytes)
        return "--policy slots needs --depth bytes";
    return NULL;
}

/* Returns false if the same runs have another spelling: a switch implies others, and only --depth bytes has a choice of locks. */
static bool is_canonical(const struct menu *m)
{
    bool is_lease = m->lock == MENU_LOCK_LEASE;
    if (m->outlive)
        return m->authors && is_lease;
    return !m->rollouts && (!is_lease || m->depth == DEPTH_BYTES);
}

static void print(FILE *to, const struct menu *m, const char *faults)
{
    fprintf(to, "--depth %s", menu_depth_name(m->depth));
    if (m->outlive)
        fputs(m->rollouts ? " --rollouts" : " --outlive", to);
    else if (m->authors)
        fputs(" --authors", to);
    else if (m->lock == MENU_LOCK_LEASE)
        fputs(" --lock lease", to);

    if (m->without_key_file)
        fputs(" --no-key-file", to);
    if (m->shared)
        fputs(" --shared", to);
    if (m->strained)
        fputs(" --strained", to);
    if (m->policy != MENU_EQUAL)
        fprintf(to, " --policy %s", menu_policy_name(m->policy));
    if (faults)
        fprintf(to, " --menu %s", faults);
    fputc('\n', to);
}

/* The menu `all` lacks two items. `grown` has no effect on whole services or in a shared object. */
static void print_with_menus(FILE *to, const struct menu *m)
{
    print(to, m, NULL);
    print(to, m, "all,lag");
    if (m->depth != DEPTH_BYTES && !m->shared)
        print(to, m, "all,grown");
}

void switches_list(FILE *to)
{
    for (int depth = 0; depth < DEPTHS; depth++)
        for (int policy = 0; policy < POLICIES; policy++)
            for (int flags = 0; flags < FLAG_SETS; flags++) {
                struct menu m = { .depth = (enum menu_depth)depth,
                                  .policy = (enum menu_policy)policy,
                                  .lock = flags & LEASE ? MENU_LOCK_LEASE : MENU_LOCK_CONFIGMAP,
                                  .shared = flags & SHARED,
                                  .authors = flags & AUTHORS,
                                  .outlive = flags & OUTLIVE,
                                  .rollouts = flags & ROLLOUTS,
                                  .without_key_file = flags & NO_KEY_FILE,
                                  .strained = flags & STRAINED };
                if (is_canonical(&m) && !switches_conflict(&m))
                    print_with_menus(to, &m);
            }
}
