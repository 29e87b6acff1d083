#include "sim/menu.h"

#include <string.h>

#include "base/time.h"
#include "base/bug.h"

enum { DRIFT_CHANCE = 120000, ODD_CHANCE = 150000, ODD_TRIES = 32, LONGEST_MS = 86400000 };
#define MS INT64_C(1000000)

static const char *const names[MENU_ITEMS] = {
    [MENU_DELAY] = "delay",
    [MENU_LOSS] = "loss",
    [MENU_LATE] = "late",
    [MENU_DUPLICATE] = "duplicate",
    [MENU_PARTITION] = "partition",
    [MENU_SERVER] = "server",
    [MENU_WATCH] = "watch",
    [MENU_FREEZE] = "freeze",
    [MENU_SUSPEND] = "suspend",
    [MENU_CRASH] = "crash",
    [MENU_TWIN] = "twin",
    [MENU_DELETE] = "delete",
    [MENU_EDIT] = "edit",
    [MENU_LABEL] = "label",
    [MENU_CLOCK] = "clock",
    [MENU_RESIGN] = "resign",
    [MENU_WORK] = "work",
    [MENU_MIXED] = "mixed",
    [MENU_FOREIGN] = "foreign",
    [MENU_NEIGHBOUR] = "neighbour",
    [MENU_CAMEL] = "camel",
    [MENU_DRIFT] = "drift",
    [MENU_RESTORE] = "restore",
    [MENU_PAUSE] = "pause",
    [MENU_DEPLOY] = "deploy",
    [MENU_LAG] = "lag",
    [MENU_GROWN] = "grown",
    [MENU_REBOOT] = "reboot",
    [MENU_UDP] = "udp",
    [MENU_ISOLATE] = "isolate",
    [MENU_CLONE] = "clone",
};

const char *menu_item_name(enum menu_item item)
{
    return names[item];
}

const char *menu_depth_name(enum menu_depth depth)
{
    static const char *const depths[] = { [DEPTH_CORE] = "core", [DEPTH_STORE] = "store", [DEPTH_BYTES] = "bytes" };
    return depths[depth];
}

const char *menu_policy_name(enum menu_policy policy)
{
    static const char *const policies[] = { [MENU_EQUAL] = "equal", [MENU_PRIORITIES] = "priorities", [MENU_SLOTS] = "slots" };
    return policies[policy];
}

void menu_draw(struct menu *m, const struct menu *allowed, struct prng *random)
{
    *m = *allowed;
    /* Usually about half of the faults, sometimes all of them. */
    struct prng apart = *random;
    bool all = prng_chance(random, 100000);
    for (int i = 0; i < MENU_USUAL; i++)
        m->has[i] = allowed->has[i] && (all || prng_chance(random, 500000));
    m->has[MENU_DRIFT] = allowed->has[MENU_DRIFT] && (prng_next(&apart), prng_chance(&apart, DRIFT_CHANCE));
    m->has[MENU_PAUSE] = allowed->has[MENU_PAUSE] && (all || prng_chance(&apart, 500000));
    m->has[MENU_DEPLOY] = allowed->has[MENU_DEPLOY] && (all || prng_chance(&apart, 500000));

    bool has_pod_rules = allowed->without_key_file && allowed->depth == DEPTH_BYTES;
    for (int i = MENU_REBOOT; i <= MENU_CLONE; i++)
        m->has[i] = has_pod_rules && allowed->has[i] && (all || prng_chance(&apart, 500000));
}

bool menu_strikes(struct menu *m)
{
    uint32_t number = m->struck++;
    return !m->kept || (number < m->kept_count && m->kept[number]);
}

static int find(const char *name, size_t size)
{
    for (int i = 0; i < MENU_ITEMS; i++)
        if (strlen(names[i]) == size && memcmp(names[i], name, size) == 0)
            return i;
    return -1;
}

int menu_parse(struct menu *m, const char *text)
{
    while (*text) {
        size_t size = strcspn(text, ",");
        bool has = *text != '-';
        const char *name = has ? text : text + 1;
        size_t name_size = has ? size : size - 1;
        int item = find(name, name_size);
        if (name_size == 3 && memcmp(name, "all", 3) == 0) {
            for (int i = 0; i < MENU_ITEMS; i++)
                m->has[i] = has && i < MENU_LAG;
        } else if (item < 0) {
            return -1;
        } else {
            m->has[item] = has;
        }
        text += size + (text[size] == ',');
    }
    return 0;
}

void menu_odd_durations(struct prng *random, bool shared, struct election_settings *s)
{
    int64_t least = shared ? 5000 : 2000, part = prng_range(random, 100, 990);
    s->lease_duration_ns = prng_span(random, least, LONGEST_MS) / 1000 * 1000 * MS;
    s->renew_deadline_ns = s->lease_duration_ns / MS * part / 1000 * MS;
    s->retry_period_ns = prng_span(random, shared ? 1000 : 100, s->renew_deadline_ns / MS) * MS;
}

/* Unusual settings that pass the check: short request limits, a retry period that is nearly the deadline, clocks off by 10 %. */
static bool odd_settings(struct prng *random, bool shared, struct election_settings *ret)
{
    for (int tries = 0; tries < ODD_TRIES; tries++) {
        struct election_settings s = *ret;
        menu_odd_durations(random, shared, &s);
        s.renew_interval_ns = prng_chance(random, 500000) ? 0 : s.renew_deadline_ns / MS * prng_range(random, 50, 980) / 1000 * MS;
        s.stop_timeout_ns = 0;
        s.kill_margin_ns = prng_range(random, 250, 1000) * MS;
        s.jitter_percent = (int32_t)prng_range(random, 100, 300);
        s.rate_error_ppm = prng_chance(random, 700000) ? s.rate_error_ppm : (int32_t)prng_range(random, 0, 100000);
        election_settings_complete(&s);
        if (election_settings_check(&s, NULL) == 0) {
            *ret = s;
            return true;
        }
    }
    return false;
}

struct election_settings menu_settings(struct prng *random, bool shared)
{
    static const struct {
        int64_t lease_ms, deadline_ms, retry_ms, stop_ms;
    } sets[] = {
        { 15000, 10000, 2000, 0 }, { 15000, 10000, 2000, 4000 }, { 5000, 3000, 1000, 0 },
        { 20000, 15000, 6000, 0 }, { 3000, 1500, 500, 0 },       { 4000, 2000, 1000, 500 },
    };
    enum { SLOW_SETS = 4 }; /* the first sets renew at most once a second, which is the unit of stamps in a shared object */
    int i = prng_index(random, shared ? SLOW_SETS : (int)(sizeof sets / sizeof *sets));
    struct election_settings s = election_settings_default();
    s.lease_duration_ns = sets[i].lease_ms * 1000000;
    s.renew_deadline_ns = sets[i].deadline_ms * 1000000;
    s.retry_period_ns = sets[i].retry_ms * 1000000;
    s.stop_timeout_ns = sets[i].stop_ms * 1000000;
    s.foreign_lease_ns = INT64_C(25000000000);
    (void)prng_chance(random, 500000); /* the recorded seeds depend on the number of draws */
    if (shared) {
        s.shared_object = true;
        s.stamp_unit_us = US_PER_S;
    }
    if (prng_chance(random, ODD_CHANCE) && odd_settings(random, shared, &s))
        return s;
    election_settings_complete(&s);
    s.work_is_killed = sets[i].stop_ms == 0; /* as in `leasehold run` */
    BUG_UNLESS(election_settings_check(&s, NULL) == 0);
    return s;
}

struct election_settings menu_grown_settings(struct prng *random)
{
    static const int64_t grown_s[] = { 22, 27, 58 }; /* for 25, 30 and 60 s to stop */
    struct election_settings s = election_settings_default();
    s.foreign_lease_ns = INT64_C(25000000000);
    s.renew_interval_ns = s.retry_period_ns;
    s.work_is_killed = true;
    election_settings_complete(&s);

    int64_t term_ns = election_settings_term_ns(&s);
    s.grown_lease_ns = grown_s[prng_index(random, sizeof grown_s / sizeof *grown_s)] * NS_PER_S;
    s.judged_lease_ns = s.lease_duration_ns += s.grown_lease_ns;
    s.stop_timeout_ns = election_settings_kill_ns(&s) - term_ns;
    s.work_is_loading = prng_chance(random, 500000);
    BUG_UNLESS(election_settings_check(&s, NULL) == 0);
    return s;
}
