/* --holder-is-dead: the machine with the local lock is lost, and an operator declares the holder dead. */
#include <string.h>

#include "cli/output/log.h"
#include "cli/release/internal.h"
#include "election/declared.h"
#include "election/outlive.h"
#include "election/release.h"
#include "wire/handover.h"
#include "wire/object.h"

constexpr int64_t LONGEST_LOOK_NS = 10000 * NS_PER_MS; /* with a long lease, we do not wait for a renewal */
constexpr int64_t HEIRS_LEARN_NS = 1000 * NS_PER_MS;   /* until the heirs know of a request to hand over */

static int64_t look_ns(const struct record *held)
{
    return time_min(record_short_lease_ms(held) / RECORD_RENEWALS_IN_A_LEASE / 100 * 100 * NS_PER_MS, LONGEST_LOOK_NS);
}

/* With heirs, a leader that is cut off from the server may work by their promises. After a request to hand over, they promise nothing more
 * (service/features/heirs.h). An heir whose watch is silent learns of the request only when it notices the silence. */
static int64_t promises_ns(const struct record *held)
{
    return time_sum(record_silence_ns(held) + HEIRS_LEARN_NS, time_from_ms(record_short_lease_ms(held)));
}

/* Looks at the record for the first time, and warns. */
static int begin_declared(struct release *r, const char *group, const struct record *held, bool has_heirs)
{
    char text[SETTING_DURATION_MAX];
    int64_t wait_ns = time_sum(look_ns(held), has_heirs ? promises_ns(held) : 0);
    r->ended.free_at = clock_now();
    release_expect_end(r, time_sum(time_from_ms(held->mark.duration_ms), wait_ns));

    setting_duration_text(wait_ns, text);
    if (!r->optional)
        cli_log(r->command,
                "%s is declared dead: its lease of %s is released in %s, unless it renews; if its work still runs, two workers run at "
                "once",
                r->a->values[FLAG_HOLDER_IS_DEAD], group, text);
    if (outlive_is_own_heir(&held->mark))
        cli_log(r->command, "warning: it is its own heir, so nothing stops it if it is only cut off; to be safe, let the lease expire");
    release_rest(r, look_ns(held));
    return AGAIN;
}

/* Makes the heirs stop promising, and waits until their promises have ended. */
static int end_promises(struct release *r, const char *group, const char *path, json_t *object, const struct record *held)
{
    struct record_version version = {};
    struct handover handover = { .token = held->mark.token };
    if (!handover.token && object_version(object, &version) == 0)
        handover = (struct handover){ .token = version.resource_version, .inexact = true };

    /* Heirs promise nothing to a record without a holder. A candidate that distrusts a release ignores a second one, so we undo the first.
     */
    int code = EXIT_OK;
    if (r->declared.mark.released)
        code = release_replace(r, path, object, r->dialect->put(object, group, held, held->holder));
    else if (held->kind == RECORD_HELD)
        code = release_replace(r, path, object, handover_put(r->dialect, object, group, &handover));
    if (code != EXIT_OK)
        return code;

    r->dialect->read(object, group, &r->declared);
    r->has_asked = true;
    release_rest(r, promises_ns(held));
    return AGAIN;
}

/* The record has changed since the declaration. */
static int judge_change(const struct release *r, const char *group, const struct record *found)
{
    bool is_held = found->kind == RECORD_HELD;
    if (is_held && strcmp(found->holder, r->declared.holder) == 0) {
        cli_log(r->command, "nothing is released: %s has just renewed the lease of %s, so it lives; use `resign`", found->holder, group);
        return EXIT_STILL_HELD;
    }
    if (record_has_marked_holder(found) || found->mark.released) {
        cli_log(r->command, "nothing to release: %s holds %s now", is_held ? found->holder : "nobody", group);
        return EXIT_OK;
    }
    cli_log(r->command, "nothing is released: another client has changed the record of %s; run the command again", group);
    return EXIT_NOT_PROVEN;
}

int release_judge_declared(struct release *r, const char *group, const char *path, json_t *object, const struct record *found)
{
    const char *dead = r->a->values[FLAG_HOLDER_IS_DEAD];
    bool has_begun = r->declared.kind != RECORD_ABSENT, has_heirs = declared_may_have_heirs(found, dead);
    if (found->kind == RECORD_HELD && strcmp(found->holder, dead) != 0 && strcmp(dead, DECLARED_UNKNOWN) != 0) {
        if (!r->optional)
            cli_log(r->command, "nothing is released: %s holds %s, not %s", found->holder, group, dead);
        return has_begun ? EXIT_OK : EXIT_STILL_HELD; /* EXIT_OK: it has taken over meanwhile */
    }
    if (!has_heirs && !release_is_due(found, &found->mark.nonce, 1)) {
        cli_log(r->command, "the record of %s is not as a Leasehold has written it; its lease is left to expire", group);
        return EXIT_NOT_PROVEN;
    }

    struct record held = declared_record(found, release_assumed_lease_ns(r) / NS_PER_MS);
    if (!has_begun) {
        r->declared = *found;
        return begin_declared(r, group, &held, has_heirs);
    }
    if (!record_equal(&r->declared, found))
        return judge_change(r, group, found);
    if (has_heirs && !r->has_asked)
        return end_promises(r, group, path, object, &held);

    if (held.kind != RECORD_HELD)
        snprintf(held.holder, sizeof held.holder, "%s", dead);
    return release_write(r, group, path, object, &held);
}
