#include "sim/shrink.h"

#include <stdio.h>
#include <string.h>

/* A run of whole services takes 25 to 100 times as long as the others. */
enum { NAME_SIZE = 32, RUNS_MAX = 3000, BYTES_RUNS_MAX = 100 };

struct shrinking {
    struct world *world;
    struct replay *r;
    struct shrunk *told;
    char name[NAME_SIZE]; /* of the broken rule */
};

/* Copies the name of the rule from a message such as "…at 1.5 s, exclusive: …". */
static void name_of(const char *message, char ret[NAME_SIZE])
{
    const char *at = strstr(message, " s, ");
    at = at ? at + 4 : message;
    snprintf(ret, NAME_SIZE, "%.*s", (int)strcspn(at, ":"), at);
}

static bool fails(struct shrinking *k)
{
    char name[NAME_SIZE];
    if (k->told->runs >= (k->r->menu.depth == DEPTH_BYTES ? BYTES_RUNS_MAX : RUNS_MAX))
        return false;
    k->told->runs++;
    if (world_run(k->world, k->r->seed, replay_menu(k->r)) == 0)
        return false;
    name_of(k->world->message, name);
    if (k->name[0] && strcmp(name, k->name) != 0)
        return false;
    snprintf(k->told->message, sizeof k->told->message, "%s", k->world->message);
    return true;
}

/* Keeps the first `count` faults. Later ones, which only a changed run would have, do not happen. */
static void keep_all(struct replay *r, uint32_t count)
{
    memset(r->kept, 0, sizeof r->kept);
    memset(r->kept, true, (count < REPLAY_FAULTS_MAX ? count : REPLAY_FAULTS_MAX) * sizeof r->kept[0]);
    r->some = true;
}

static void try_candidates(struct shrinking *k)
{
    int before = k->r->menu.candidates;
    for (int n = 2; n < (before ? before : 5); n++) {
        k->r->menu.candidates = n;
        if (fails(k))
            return;
    }
    k->r->menu.candidates = before;
}

/* Tries to end the faults earlier, so that there are fewer. If the rule is broken only after the end of all faults, a shorter time may
 * not fail. */
static void try_span(struct shrinking *k)
{
    int64_t before = k->r->menu.time_ns;
    for (int64_t span = before / 8; span < before; span += before / 8) {
        k->r->menu.time_ns = span;
        if (fails(k))
            return;
    }
    k->r->menu.time_ns = before;
}

static uint32_t list_kept(const struct replay *r, uint32_t *list)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < REPLAY_FAULTS_MAX; i++)
        if (r->kept[i])
            list[count++] = i;
    return count;
}

/* Tries to remove `size` faults at a time. Returns whether any could be removed. */
static bool try_without(struct shrinking *k, uint32_t size)
{
    static uint32_t list[REPLAY_FAULTS_MAX];
    bool any = false;
    uint32_t count = list_kept(k->r, list);
    for (uint32_t at = 0; at < count; at += size) {
        uint32_t end = at + size < count ? at + size : count;
        for (uint32_t i = at; i < end; i++)
            k->r->kept[list[i]] = false;
        if (fails(k)) {
            any = true;
            continue;
        }
        for (uint32_t i = at; i < end; i++)
            k->r->kept[list[i]] = true;
    }
    return any;
}

bool shrink(struct world *w, struct replay *r, struct shrunk *ret)
{
    static uint32_t list[REPLAY_FAULTS_MAX];
    struct shrinking k = { .world = w, .r = r, .told = ret };
    *ret = (struct shrunk){ .runs = 0 };
    if (!fails(&k))
        return false;
    name_of(w->message, k.name);
    try_span(&k);
    try_candidates(&k);
    if (!fails(&k))
        return false;
    ret->before = w->menu.struck; /* a run with fewer candidates may last longer, and have more faults */
    if (!r->some)
        keep_all(r, w->menu.struck);
    uint32_t size = list_kept(r, list);
    while (size > 0) {
        bool any = try_without(&k, size);
        uint32_t left = list_kept(r, list);
        if (!any || size > left)
            size = size > left ? left : size / 2;
        if (left == 0)
            break;
    }
    ret->after = list_kept(r, list);
    return true;
}
