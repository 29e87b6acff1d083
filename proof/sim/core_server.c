/* The server of --depth core and --depth store. It has one lock, which requests and operators change. The last states of the lock are kept
 * for watches. */
#include "sim/core.h"

static void changed(struct world *w)
{
    struct lock_answer now;
    lock_read(&w->lock, &now);
    if (w->history_count == SIM_HISTORY_MAX) {
        lock_object_drop(w->history[0].object);
        for (int i = 1; i < SIM_HISTORY_MAX; i++)
            w->history[i - 1] = w->history[i];
        w->history_count--;
    }
    w->history[w->history_count++] = now;
    core_watch_broadcast(w);
    w->existed = now.code == 200;
}

bool core_serve(struct world *w, struct transport_call *call, struct reply *ret)
{
    const struct election_write *write = &call->election_write;
    if (!call->write) {
        lock_read(&w->lock, &ret->lock);
        return true;
    }
    struct record before = w->lock.record;
    lock_write(&w->lock, write, call->object, call->knows_marks, w->process[call->who].name, w->now / 1000, &ret->lock);
    if (ret->lock.code != 200 && ret->lock.code != 201)
        return true;
    world_report(w, 0,
                 &(struct fact){ .kind = FACT_APPLIED,
                                 .who = call->who,
                                 .sent = call->decided_at[0],
                                 .purpose = write->purpose,
                                 .write = write->kind,
                                 .before = &before,
                                 .after = &ret->lock.record,
                                 .base = write->base,
                                 .version = ret->lock.version });
    changed(w);
    return true;
}

void core_operate(struct world *w, enum lock_edit edit, int group, const char *name)
{
    if (w->lock.record.kind == RECORD_ABSENT && !lock_edit_restores(edit) && !lock_edit_creates(edit))
        return;
    struct record before = w->lock.record;
    uint64_t old = w->lock.revision, authored = w->lock.version.authored;
    bool altered = lock_edit(&w->lock, edit, name, &w->random, w->now / 1000);
    world_fault(w, SIM_NOBODY, lock_edit_name(edit), false);
    /* The server notes only when an author has last changed any field, so its annotation looks like another restore. */
    bool is_written_again = w->menu.rollouts && w->lock.version.authored != authored;
    if (altered || is_written_again)
        world_report(w, group,
                     &(struct fact){ .kind = FACT_OPERATED,
                                     .who = SIM_NOBODY,
                                     .before = &before,
                                     .after = &w->lock.record,
                                     .version = w->lock.version,
                                     .note = lock_edit_name(edit) });
    world_note_duration(w, &w->lock.record);
    if (w->lock.revision != old)
        changed(w);
}
