/* leasehold_service_metrics(): takes the values of all groups at one moment, and writes them without holding the mutex. */
#include <stdlib.h>
#include <string.h>

#include "service/group.h"
#include "service/metrics.h"
#include "settings/locks.h"

/* The values of the groups that have not finished, in the order in which they were opened. */
struct snapshot {
    size_t count;
    struct metrics_row *rows;
    leasehold_group **groups; /* one reference to each: the rows use their strings */
};

/* Returns `value`, or NULL if it is the one that the service gives to its groups. */
static const char *of_its_own(const char *value, const char *usual)
{
    return strcmp(value, usual) != 0 ? value : NULL;
}

/* Two groups of a service may have the same name if their locks differ. Then at least one of them differs from the service's options. */
static void label(const leasehold_service *s, const leasehold_group *g, struct metrics_row *ret)
{
    struct lock_address usual;
    locks_find(s->options, LOCK_NAMED, s->namespace_, g->name, &usual);
    ret->group = g->name;
    ret->namespace_ = of_its_own(g->namespace_, usual.namespace_);
    ret->lock = of_its_own(g->lock_kind, usual.dialect->name);
    ret->lock_name = of_its_own(g->lock_name, usual.name);
}

static void fill_row(const leasehold_service *s, const leasehold_group *g, struct metrics_row *ret)
{
    label(s, g, ret);
    ret->leading = leasehold_group_is_leading(g);
    ret->knows_leader = election_leader(&g->election)[0] != '\0';
    ret->started_s = s->opened_s;
    ret->uncounted = !g->statistics;
    group_fill_metrics(g, ret);
    if (g->statistics)
        ret->figures = *g->statistics;
}

static void snapshot_end(struct snapshot *shot)
{
    for (size_t i = 0; i < shot->count; i++)
        group_unref(shot->groups[i]);
    free(shot->groups);
    free(shot->rows);
}

/* Call this with the mutex held. Returns false when out of memory. */
static bool take_snapshot(leasehold_service *s, struct snapshot *ret)
{
    struct snapshot shot = { .rows = calloc(s->group_count + 1, sizeof *shot.rows),
                             .groups = calloc(s->group_count + 1, sizeof(leasehold_group *)) };
    bool made = shot.rows && shot.groups;
    leasehold_group *g = s->groups; /* the newest one is the first */
    while (made && g && g->next)
        g = g->next;
    for (; made && g && shot.count < s->group_count; g = g->previous) {
        if (!g->lock)
            continue;
        fill_row(s, g, &shot.rows[shot.count]);
        atomic_fetch_add(&g->references, 1);
        shot.groups[shot.count++] = g;
    }
    if (made)
        *ret = shot;
    else
        snapshot_end(&shot);
    return made;
}

/* A stream that keeps as much of the text as there is room for, and counts all of it. */
struct cut_text {
    char *text;
    size_t size, length;
};

static ssize_t put(void *cookie, const char *data, size_t size)
{
    struct cut_text *to = cookie;
    if (to->length < to->size) {
        size_t room = to->size - to->length;
        memcpy(to->text + to->length, data, size < room ? size : room);
    }
    to->length += size;
    return (ssize_t)size;
}

static size_t write_text(const struct snapshot *shot, char *ret, size_t size)
{
    struct cut_text text = { .text = ret, .size = size > 0 ? size - 1 : 0 };
    FILE *to = fopencookie(&text, "w", (cookie_io_functions_t){ .write = put });
    if (!to)
        return 0;
    metrics_write(to, shot->rows, shot->count, LEASEHOLD_VERSION_STRING);
    fclose(to); /* put() never fails */
    if (size > 0)
        ret[text.length < size ? text.length : size - 1] = '\0';
    return text.length;
}

size_t leasehold_service_metrics(leasehold_service *s, char *ret, size_t size)
{
    struct snapshot shot;
    if (size > 0 && ret)
        ret[0] = '\0';
    if (!s || (size > 0 && !ret) || mutex_lock(s->mutex) < 0)
        return 0;
    bool taken = take_snapshot(s, &shot);
    mutex_unlock(s->mutex);
    if (!taken)
        return 0;
    size_t length = write_text(&shot, ret, size);
    snapshot_end(&shot);
    return length;
}
