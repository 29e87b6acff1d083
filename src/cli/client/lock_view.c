#include "cli/client/lock_view.h"

#include "base/time.h"
#include "io/now.h"
#include "service/group.h"

static bool looks_expired(const struct leasehold_record *r, int64_t lease_ns)
{
    return r->renewed_us && lease_ns && now_wall_us() - r->renewed_us >= lease_ns / 1000;
}

bool lock_view_read(const leasehold_group *g, struct lock_view *v)
{
    struct leasehold_record *r = &v->record, *first = &v->first;
    r->size = sizeof *r;
    if (leasehold_group_record(g, r) != 1 || leasehold_group_leader(g, v->leader, sizeof v->leader) < 0)
        return false;

    if (v->leader[0] && !first->size)
        *first = *r;

    const struct record_mark *mark = &election_record(&g->election)->mark;
    v->short_lease_ns = mark->heir[0] ? time_from_ms(mark->heir_lease_ms) : (int64_t)r->lease_duration_ns;

    bool is_unchanged = v->leader[0] && r->renewed_us == first->renewed_us && r->transitions == first->transitions;
    v->doubted = is_unchanged && looks_expired(r, (int64_t)r->lease_duration_ns);
    v->is_silent = is_unchanged && looks_expired(r, v->short_lease_ns);
    return true;
}
