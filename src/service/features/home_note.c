/* With the setting in-application, a holder writes the note "home". Nothing in this version reads it. But a Pod of 0.1.14 reads the lock of
 * its name in the cluster of its application's kubeconfig, and stops its own work if a Leasehold without this note holds that lock. */
#include "service/group.h"
#include "service/lock.h"
#include "wire/note.h"

static bool is_used(const leasehold_group *g, const leasehold_options *o)
{
    (void)o;
    return g->service->options->traits.ignores_application;
}

static int note_home(const leasehold_group *g, json_t *object, const struct election_write *write)
{
    return note_put_holder(g->lock->dialect, object, g->name, "home", write->record.mark.nonce);
}

const struct feature home_note_feature = {
    .is_used = is_used,
    .before_write = note_home,
};
