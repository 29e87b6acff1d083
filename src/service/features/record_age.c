/* `--outlive` without a key file: a new candidate takes the age of the record off its wait for the long lease. So a Pod that starts long
 * after its predecessors have vanished waits only for the short lease (docs/internals/design.md, "The age of a record"). */
#include "base/time.h"
#include "service/features/heirs_state.h"
#include "service/features/list.h"
#include "service/group.h"
#include "service/lock.h"

struct record_age {
    bool has_read_lock;
};

static bool is_used(const leasehold_group *g, const leasehold_options *o)
{
    return heirs_are_used(g, o) && election_settings(&g->election)->without_key_file;
}

/* Two pairs of clocks must agree: those of the API servers, and ours and the leader's. */
static int64_t least_age_us(const leasehold_group *g)
{
    const struct answer_times *times = &g->lock->received_times;
    int64_t by_servers_us = times->answered_us - time_max(times->written_us, 0);
    int64_t by_candidates_us = service_now(g->service).wall_ns / NS_PER_US - time_max(election_record(&g->election)->renew_us, 0);
    return time_min(by_servers_us, by_candidates_us);
}

/* Only the first read counts. So a clock that is set later changes no wait. */
static void after_record(leasehold_group *g, const json_t *object)
{
    struct record_age *own = g->states[FEATURE_RECORD_AGE];
    if (!object || own->has_read_lock || g->lock->received_times.answered_us <= 0)
        return;

    own->has_read_lock = true;
    bool is_known_record = record_version_equal(election_version(&g->election), &g->lock->received_version);
    int64_t age_us = least_age_us(g);
    if (is_known_record && age_us > 0)
        group_step(g, &(struct election_event){ .kind = ELECTION_AGED, .age_ns = age_us * NS_PER_US });
}

const struct feature record_age_feature = {
    .size = sizeof(struct record_age),
    .is_used = is_used,
    .after_record = after_record,
};
