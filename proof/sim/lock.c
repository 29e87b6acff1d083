#include "sim/lock.h"

#include <stdio.h>
#include <string.h>

#include "base/time.h"
#include "sim/lock_store.h"

enum { RELEASED_MS = 1000 };

static const char *const names[LOCK_EDITS] = {
    [LOCK_DELETE] = "deletes the lock",
    [LOCK_EMPTY] = "empties the holder",
    [LOCK_WIPE] = "releases it by hand",
    [LOCK_CLEAR] = "clears the spec",
    [LOCK_DURATION] = "shortens the duration",
    [LOCK_NO_DURATION] = "removes the duration",
    [LOCK_LONGER] = "lengthens the duration",
    [LOCK_UNMARK] = "removes the mark",
    [LOCK_GARBAGE] = "writes garbage",
    [LOCK_GHOST] = "writes another holder",
    [LOCK_RECREATE] = "re-creates the lock",
    [LOCK_TOUCH] = "annotates the lock",
    [LOCK_LABEL] = "changes the label",
    [LOCK_RESTORE] = "puts an old record back",
    [LOCK_MISTYPE] = "mistypes the duration",
    [LOCK_MEND] = "mends the duration",
    [LOCK_REPLACE] = "replaces the lock",
    [LOCK_IMPORT] = "imports a backup",
    [LOCK_FORGE] = "imports a backup with its authors",
};

const char *lock_edit_name(enum lock_edit edit)
{
    return names[edit];
}

int lock_open(struct lock *l, bool bytes, uint64_t seed)
{
    memset(l, 0, sizeof *l);
    l->revision = 100 + seed % 1000;
    return bytes ? lock_store_open(l, seed) : 0;
}

void lock_close(struct lock *l)
{
    for (int i = 0; i < l->kept_count; i++)
        lock_object_drop(l->kept[i].object);
    l->kept_count = 0;
    if (l->store)
        lock_store_close(l);
}

/* ---- earlier records ---- */

static bool of_one_tenure(const struct record *a, const struct record *b)
{
    return a->mark.nonce == b->mark.nonce && a->acquire_us == b->acquire_us && strcmp(a->holder, b->holder) == 0;
}

void lock_kept_add(struct lock_kept kept[LOCK_KEPT_MAX], int *count, const struct lock_kept *now)
{
    if (now->record.kind != RECORD_HELD && !now->record.mark.released)
        return;
    int same = 0;
    while (same < *count && of_one_tenure(&kept[*count - 1 - same].record, &now->record))
        same++;
    if (same >= 2) {
        lock_object_drop(kept[--*count].object);
    } else if (*count == LOCK_KEPT_MAX) {
        lock_object_drop(kept[0].object);
        memmove(&kept[0], &kept[1], (LOCK_KEPT_MAX - 1) * sizeof *kept);
        --*count;
    }
    kept[*count] = *now;
    kept[(*count)++].object = lock_object_hold(now->object);
}

const struct lock_kept *lock_kept_pick(const struct lock_kept kept[LOCK_KEPT_MAX], int count, const char *holder, struct prng *random)
{
    const struct lock_kept *its[LOCK_KEPT_MAX];
    int found = 0;
    for (int i = count - 1; i >= 0; i--)
        if (strcmp(kept[i].record.holder, holder) == 0)
            its[found++] = &kept[i];
    if (found == 0)
        return count ? &kept[prng_index(random, count)] : NULL;
    return prng_chance(random, 500000) ? its[0] : its[prng_index(random, found)];
}

/* The present state, to be kept if it is replaced. */
static struct lock_kept present(const struct lock *l)
{
    struct lock_kept now = { .record = l->record, .version = l->version, .object = l->store ? lock_store_present(l) : NULL };
    memcpy(now.mark_holder, l->mark_holder, sizeof now.mark_holder);
    return now;
}

static void keep_replaced(struct lock *l, struct lock_kept *before)
{
    if (!record_equal(&before->record, &l->record))
        lock_kept_add(l->kept, &l->kept_count, before);
    lock_object_drop(before->object);
}

static void new_uid(struct lock *l)
{
    snprintf(l->version.uid, sizeof l->version.uid, "uid-%llu", (unsigned long long)l->revision + 1);
    l->bare = false;
}

/* Gives the object a new version. Every change does this. */
static void bump(struct lock *l)
{
    struct record *r = &l->record;
    l->version.resource_version = ++l->revision;
    r->mark.names_holder = r->mark.present && r->kind == RECORD_HELD && strcmp(l->mark_holder, r->holder) == 0;
}

/* Notes who changed the renew time. */
static void sign(struct lock *l, const struct record *before, bool is_new, enum lock_author author, int64_t wall_us)
{
    if (l->bare)
        l->version.author = l->version.authored = 0;
    if (!l->authors || l->bare || (!is_new && l->version.author && before->renew_us == l->record.renew_us))
        return;
    l->version.author = l->record.renew_us ? author : RECORD_WITHOUT_TIME;
    l->version.authored = l->version.author >= LOCK_BY_ELECTOR ? (uint64_t)wall_us / US_PER_S : 0;
}

static void fill(const struct lock *l, int code, struct lock_answer *ret)
{
    *ret = (struct lock_answer){ .code = code, .record = l->record, .version = l->version };
}

void lock_read(struct lock *l, struct lock_answer *ret)
{
    if (l->store) {
        lock_store_read(l, ret);
        return;
    }
    fill(l, l->record.kind == RECORD_ABSENT ? 404 : 200, ret);
}

static int refusal(const struct lock *l, const struct election_write *write)
{
    bool absent = l->version.resource_version == 0;
    if (write->kind == ELECTION_WRITE_CREATE)
        return absent ? 0 : 409;
    /* A PUT for a deleted Lease fails, since it has the uid of the deleted object. Without a uid it would create a new object. */
    if (absent)
        return 409;
    return record_version_equal(&write->base, &l->version) ? 0 : 409;
}

static void write_value(struct lock *l, const struct election_write *write, bool marks, const char *writer, int64_t wall_us,
                        struct lock_answer *ret)
{
    int code = refusal(l, write);
    if (code) {
        *ret = (struct lock_answer){ .code = code };
        return;
    }
    struct record before = l->record;
    if (write->kind == ELECTION_WRITE_CREATE) {
        new_uid(l);
        l->mark_holder[0] = '\0';
        before.mark = (struct record_mark){};
    }
    l->record = write->record;
    l->record.rest = 0;
    if (marks)
        snprintf(l->mark_holder, sizeof l->mark_holder, "%s", writer);
    else
        l->record.mark = before.mark;
    /* A write that changes nothing keeps the version, as on the real server. */
    if (write->kind == ELECTION_WRITE_CREATE || !record_equal(&before, &l->record))
        bump(l);
    sign(l, &before, write->kind == ELECTION_WRITE_CREATE, marks ? LOCK_BY_LEASEHOLD : LOCK_BY_ELECTOR, wall_us);
    fill(l, write->kind == ELECTION_WRITE_CREATE ? 201 : 200, ret);
}

void lock_write(struct lock *l, const struct election_write *write, const void *object, bool marks, const char *writer, int64_t wall_us,
                struct lock_answer *ret)
{
    struct lock_kept before = present(l);
    if (l->store)
        lock_store_write(l, write, object, marks, writer, wall_us, ret);
    else
        write_value(l, write, marks, writer, wall_us, ret);
    keep_replaced(l, &before);
}

static void remove_all(struct lock *l)
{
    memset(&l->record, 0, sizeof l->record);
    memset(&l->version, 0, sizeof l->version);
    l->mark_holder[0] = '\0';
    l->revision++;
}

static void apply_edit(struct lock *l, enum lock_edit edit, const char *ghost, struct prng *random, int64_t wall_us)
{
    struct record *r = &l->record;
    switch (edit) {
    case LOCK_EMPTY:
    case LOCK_WIPE:
    case LOCK_CLEAR:
        r->kind = RECORD_EMPTIED;
        memset(r->holder, 0, sizeof r->holder);
        r->rest = 0;
        if (edit == LOCK_WIPE) {
            r->duration_ms = RELEASED_MS;
            r->renew_us = r->acquire_us = wall_us;
        } else if (edit == LOCK_CLEAR) {
            r->duration_ms = r->renew_us = r->acquire_us = 0;
            r->transitions = 0;
        }
        break;
    case LOCK_DURATION:
        r->duration_ms = prng_chance(random, 500000) ? 1000 : 2000;
        break;
    case LOCK_NO_DURATION:
        r->duration_ms = 0;
        break;
    case LOCK_LONGER:
        r->duration_ms = 30000;
        break;
    case LOCK_MISTYPE:
        r->duration_ms = LOCK_MISTYPED_S * INT64_C(1000);
        break;
    case LOCK_MEND:
        if (r->mark.present && r->kind == RECORD_HELD)
            r->duration_ms = r->mark.duration_ms;
        break;
    case LOCK_UNMARK:
        r->mark = (struct record_mark){};
        l->mark_holder[0] = '\0';
        break;
    case LOCK_GARBAGE:
        r->kind = RECORD_UNREADABLE;
        memset(r->holder, 0, sizeof r->holder);
        r->rest = prng_next(random) | 1;
        break;
    case LOCK_GHOST:
        r->kind = RECORD_HELD;
        memset(r->holder, 0, sizeof r->holder);
        snprintf(r->holder, sizeof r->holder, "%s", ghost);
        r->rest = 0;
        break;
    case LOCK_RECREATE:
    case LOCK_REPLACE:
        *r = (struct record){ .kind = RECORD_EMPTIED };
        l->mark_holder[0] = '\0';
        l->bare = prng_chance(random, 500000) || l->bare;
        break;
    case LOCK_LABEL:
    case LOCK_DELETE:
    case LOCK_TOUCH:
    case LOCK_RESTORE:
    case LOCK_IMPORT:
    case LOCK_FORGE:
    case LOCK_EDITS:
        break;
    }
}

static void restore(struct lock *l, const struct lock_kept *old)
{
    l->record = old->record;
    memcpy(l->mark_holder, old->mark_holder, sizeof l->mark_holder);
}

static bool edit_value(struct lock *l, enum lock_edit edit, const char *ghost, const struct lock_kept *old, struct prng *random,
                       int64_t wall_us)
{
    struct record before = l->record;
    bool is_new = before.kind == RECORD_ABSENT || lock_edit_creates(edit);
    if (edit == LOCK_DELETE) {
        remove_all(l);
        return true;
    }
    if (is_new)
        new_uid(l);
    if (old)
        restore(l, old);
    else
        apply_edit(l, edit, ghost, random, wall_us);
    if (edit == LOCK_TOUCH || edit == LOCK_LABEL || edit == LOCK_REPLACE || is_new || !record_equal(&before, &l->record))
        bump(l);
    sign(l, &before, is_new, LOCK_BY_OPERATOR, wall_us);
    if (edit == LOCK_FORGE && old && old->version.author) {
        l->version.author = old->version.author;
        l->version.authored = old->version.authored;
    }
    return !record_equal(&before, &l->record) || is_new;
}

bool lock_edit(struct lock *l, enum lock_edit edit, const char *ghost, struct prng *random, int64_t wall_us)
{
    const struct lock_kept *old = lock_edit_restores(edit) ? lock_kept_pick(l->kept, l->kept_count, ghost, random) : NULL;
    if (lock_edit_restores(edit) ? !old : l->record.kind == RECORD_ABSENT && !lock_edit_creates(edit))
        return false;
    struct lock_kept before = present(l);
    bool changed = l->store ? lock_store_edit(l, edit, ghost, old ? old->object : NULL, random, wall_us)
                            : edit_value(l, edit, ghost, old, random, wall_us);
    keep_replaced(l, &before);
    return changed;
}

void lock_object_drop(void *object)
{
    if (object)
        lock_store_drop(object);
}

void *lock_object_hold(void *object)
{
    return object ? lock_store_hold(object) : NULL;
}
