#include "cli/daemon/status_file.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/time.h"
#include "base/content.h"
#include "base/system.h"
#include "cli/output/file.h"
#include "cli/output/file_writer.h"
#include "io/now.h"
#include "cli/output/document.h"
#include "cli/output/log.h"
#include "settings/options.h"
#include "wire/object.h"

/* How long the end of the process may be delayed by a hanging disk. */
constexpr int64_t LAST_WRITE_NS = 1 * NS_PER_S;

enum state { STARTING, STANDBY, LEADING, STOPPING, PAUSED, STOPPED };
static const char *const state_names[] = { "starting", "standby", "leading", "stopping", "paused", "stopped" };

struct entry {
    leasehold_group *group; /* borrowed */
    enum state state;
    int64_t begin_us;  /* when our own term began */
    uint64_t until_ns; /* CLOCK_BOOTTIME at which our own term ends if it is not renewed */
    char token[24];    /* fencing token of the newest term that is known, also if another candidate leads */
    char lock_uid[64];
};

struct status_file {
    struct file_writer *writer;
    pid_t pid;
    bool list, relied_on;
    size_t count;
    struct entry entries[];
};

/* ---- the content ---- */

/* Converts a time of CLOCK_BOOTTIME to wall-clock time. The result is for people only, since the wall clock can be changed. */
static int64_t wall_of(uint64_t boot_ns)
{
    return now_wall_us() + ((int64_t)boot_ns - now_ns()) / 1000;
}

static bool is_own_term(const struct entry *e)
{
    return e->state == LEADING || e->state == STOPPING || e->state == PAUSED;
}

static json_t *entry_json(const struct status_file *f, const struct entry *e)
{
    const leasehold_group *g = e->group;
    char holder[256] = "", address[64] = "";
    struct leasehold_record record = { .size = sizeof record };
    bool leads = e->state == LEADING && leasehold_group_is_leading(g), over = e->state == STOPPED;
    /* A program that looks for its own name, or for the end of the term, must not find them when it may begin no further step. */
    bool hides = f->relied_on && !leads, own = is_own_term(e) && !hides;
    leasehold_group_leader(g, holder, sizeof holder);
    if (hides && strcmp(holder, leasehold_group_identity(g)) == 0)
        holder[0] = '\0';
    leasehold_group_leader_address(g, address, sizeof address);
    leasehold_group_record(g, &record);
    bool known = holder[0] && !over;
    int64_t begin_us = own ? e->begin_us : known ? record.acquired_us : 0;
    json_t *json = json_pack("{s:s, s:s, s:s, s:s, s:s, s:s, s:b}", "group", leasehold_group_name(g), "identity",
                             leasehold_group_identity(g), "namespace", leasehold_group_namespace(g), "lock", leasehold_group_lock(g),
                             "lock_name", leasehold_group_lock_name(g), "state", state_names[e->state], "leading", leads);
    json_t *more = json_pack("{s:o, s:o, s:o, s:o, s:o, s:o}", "holder", object_text_or_null(known ? holder : ""), "address",
                             object_text_or_null(known ? address : ""), "fencing_token", object_text_or_null(own || known ? e->token : ""),
                             "lock_uid", object_text_or_null(e->lock_uid), "term_begin", object_time_or_null(begin_us), "valid_until",
                             object_time_or_null(own ? wall_of(e->until_ns) : 0));
    return document_join(json, more);
}

/* Returns all groups, and the one that this process leads. NULL when out of memory. */
static json_t *list_json(const struct status_file *f)
{
    json_t *groups = json_array(), *json = NULL;
    const char *led = NULL;
    for (size_t i = 0; i < f->count && groups; i++) {
        if (f->entries[i].state == LEADING && leasehold_group_is_leading(f->entries[i].group))
            led = leasehold_group_name(f->entries[i].group);
        if (json_array_append_new(groups, entry_json(f, &f->entries[i])) < 0) {
            json_decref(groups);
            groups = NULL;
        }
    }
    if (groups)
        json = json_pack("{s:s?, s:b, s:o}", "group", led, "leading", led != NULL, "groups", groups);
    return json;
}

/* Returns the content of the file, to be freed with free(3). NULL when out of memory. */
static char *text_of(const struct status_file *f)
{
    char *line = NULL;
    size_t size;
    json_t *json = f->list ? list_json(f) : entry_json(f, &f->entries[0]);
    json_t *more = json_pack("{s:o, s:i}", "observed", object_time_or_null(now_wall_us()), "pid", (int)f->pid);
    char *text = document_json(document_join(json, more), &size);
    if (text && asprintf(&line, "%s\n", text) < 0)
        line = NULL;
    free(text);
    return line;
}

static void write_state(struct status_file *f)
{
    char *text = text_of(f);
    if (text) /* when out of memory, the next event tries again */
        file_writer_put(f->writer, text);
}

/* ---- events ---- */

static void copy_term(struct entry *to, const leasehold_event *e)
{
    snprintf(to->token, sizeof to->token, "%s", leasehold_event_token(e));
    snprintf(to->lock_uid, sizeof to->lock_uid, "%s", leasehold_event_lock_uid(e));
}

/* Updates an entry from an event. Returns true if the content of the file changes. */
static bool take(struct entry *to, const leasehold_event *e)
{
    switch (leasehold_event_kind(e)) {
    case LEASEHOLD_EVENT_STARTED_LEADING:
        to->state = LEADING;
        to->begin_us = leasehold_event_wall_us(e);
        to->until_ns = leasehold_event_leading_until_ns(e);
        copy_term(to, e);
        return true;
    case LEASEHOLD_EVENT_EXTENDED:
        to->until_ns = leasehold_event_leading_until_ns(e);
        return is_own_term(to);
    case LEASEHOLD_EVENT_STOP_WORK:
        to->state = STOPPING;
        return true;
    case LEASEHOLD_EVENT_PAUSED:
        to->state = PAUSED;
        return true;
    case LEASEHOLD_EVENT_RESUMED:
        to->state = LEADING;
        to->until_ns = leasehold_event_leading_until_ns(e);
        return true;
    case LEASEHOLD_EVENT_STOPPED_LEADING:
        to->state = STANDBY;
        return true;
    case LEASEHOLD_EVENT_LEADER_CHANGED:
        if (to->state == STARTING)
            to->state = STANDBY;
        if (!is_own_term(to))
            copy_term(to, e);
        return true;
    case LEASEHOLD_EVENT_LEADER_ADDRESS:
        return true;
    default:
        return false;
    }
}

void status_file_update(struct status_file *f, const leasehold_event *e)
{
    if (!f)
        return;
    leasehold_group *g = leasehold_event_group(e);
    bool changed = false, closed = leasehold_event_kind(e) == LEASEHOLD_EVENT_CLOSED;
    for (size_t i = 0; i < f->count; i++) {
        struct entry *entry = &f->entries[i];
        if (closed && (!g || g == entry->group)) {
            entry->state = STOPPED;
            changed = true;
        } else if (g == entry->group) {
            changed = take(entry, e) || changed;
        }
    }
    if (changed)
        write_state(f);
}

bool status_file_is_behind(struct status_file *f)
{
    return f && file_writer_is_behind(f->writer);
}

/* ---- begin and end ---- */

/* Also true for a first state that the user has written, so that readers find a file before this process starts. */
static bool is_status(const char *text)
{
    bool has_state = strstr(text, "\"leading\"") || strstr(text, "\"starting\"") || strstr(text, "\"standby\"");
    return strcmp(text, "{}") == 0 || (text[strspn(text, " \t\r\n")] == '{' && has_state);
}

bool status_file_check(const char *command, const char *path)
{
    char message[MESSAGE_MAX];
    if (file_check(path, message) != 0) {
        cli_log(command, "--status-file %s", message);
        return false;
    }

    int foreign = content_is_foreign(path, is_status);
    if (foreign < 0)
        cli_log(command, "--status-file '%s' exists and cannot be read: %m; name a new or empty file", path);
    else if (foreign > 0)
        cli_log(command, "--status-file '%s' has other content, which would be replaced; name a new or empty file", path);
    return foreign == 0;
}

void status_file_prepare(leasehold_options *o)
{
    leasehold_options_set(o, "leader-address", "yes");
    leasehold_options_set(o, "extended-events", "yes"); /* valid_until changes with each renewal */
}

static void complain(const char *path, int error)
{
    char text[128];
    const char *reason = system_error_text(error, text, sizeof text);
    cli_log(NULL, "--status-file '%s' cannot be written: %s; the election continues; writing will be retried", path, reason);
}

struct status_file *status_file_open(const char *command, const char *path, pid_t pid, leasehold_group *const *groups, size_t count,
                                     bool list, bool relied_on)
{
    struct status_file *f = calloc(1, sizeof *f + count * sizeof f->entries[0]);
    if (!f || file_writer_open(path, complain, &f->writer) < 0) {
        cli_log(command, "--status-file '%s': cannot start to write: %m", path);
        free(f);
        return NULL;
    }
    f->pid = pid;
    f->list = list;
    f->relied_on = relied_on;
    f->count = count;
    for (size_t i = 0; i < count; i++)
        f->entries[i].group = groups[i];
    write_state(f);
    return f;
}

struct status_file *status_file_close(struct status_file *f)
{
    if (f)
        file_writer_close(f->writer, LAST_WRITE_NS);
    free(f);
    return NULL;
}
