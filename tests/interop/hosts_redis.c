/* A Redis module for hosts.py. A timer of Redis runs the service. While it leads, it appends to the file `stamps`: time and token. */
#include <inttypes.h>
#include <leasehold/leasehold.h>
#include <stdio.h>

enum { API_VERSION = 1, TICK_MS = 100 };

/* Debian has no package with redismodule.h. A context begins with the function that finds all others. */
struct redis {
    int (*find)(const char *name, void *ret_function);
};
static void (*set_attributes)(struct redis *redis, const char *name, int version, int api_version);
static uint64_t (*create_timer)(struct redis *redis, long long ms, void (*fn)(struct redis *, void *), void *user);
static int (*create_command)(struct redis *redis, const char *name, int (*fn)(struct redis *), const char *flags, int, int, int);
static int (*stop_timer)(struct redis *redis, uint64_t id, void **ret_user);
static int (*reply)(struct redis *redis, const char *text);
int RedisModule_OnLoad(struct redis *redis);
int RedisModule_OnUnload(struct redis *redis);

static leasehold_service *service;
static leasehold_group *group;
static uint64_t timer;
static FILE *stamps;
static bool was_leading;

static void log_line(void *, int level, const char *line)
{
    if (level <= LEASEHOLD_LOG_INFO)
        fprintf(stderr, "%s\n", line);
}

static void tick(struct redis *redis, void *user)
{
    leasehold_service_idle(service, 0);

    uint64_t now = leasehold_service_now_ns(service);
    struct leasehold_term term = { .size = sizeof term };
    bool is_leading = leasehold_group_term(group, &term) > 0;
    if (was_leading && !is_leading)
        fputs("the term has ended\n", stderr);
    was_leading = is_leading;
    if (is_leading) {
        fprintf(stamps, "%" PRIu64 " %s\n", now, term.token);
        fflush(stamps);
    }
    timer = create_timer(redis, TICK_MS, tick, user);
}

/* Redis unloads no module that has a timer. The service closes when the timer ends. */
static int stop_ticks(struct redis *redis)
{
    stop_timer(redis, timer, NULL);
    leasehold_service_stop(service);
    return reply(redis, leasehold_service_idle(service, LEASEHOLD_FOREVER) == 0 ? "OK" : "not closed");
}

int RedisModule_OnLoad(struct redis *redis)
{
    redis->find("RedisModule_SetModuleAttribs", &set_attributes);
    redis->find("RedisModule_CreateTimer", &create_timer);
    redis->find("RedisModule_CreateCommand", &create_command);
    redis->find("RedisModule_StopTimer", &stop_timer);
    redis->find("RedisModule_ReplyWithSimpleString", &reply);
    set_attributes(redis, "reports", 1, API_VERSION);

    leasehold_options *o = leasehold_options_new();
    leasehold_options_set_log(o, log_line, NULL);
    bool is_open = leasehold_options_load_environment(o) == 0 && leasehold_service_open(&service, o) == 0;
    leasehold_options_unref(o);
    stamps = fopen("stamps", "ae");
    if (!is_open || !stamps || leasehold_group_open(&group, service, "reports", LEASEHOLD_CANDIDATE, NULL) < 0)
        return 1;

    tick(redis, NULL);
    return create_command(redis, "reports.stop", stop_ticks, "", 0, 0, 0);
}

int RedisModule_OnUnload(struct redis *)
{
    leasehold_group_unref(group);
    leasehold_service_unref(service);
    return fclose(stamps) != 0;
}
