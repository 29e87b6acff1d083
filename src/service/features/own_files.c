#include "service/features/own_files.h"

#include "base/time.h"

enum { US_PER_MS = 1000 };

void own_files_begin_work(struct own_files *f, bool ends_with_hook)
{
    f->age = ends_with_hook ? OWN_FILES_OLD : OWN_FILES_NEWEST;
}

void own_files_see_own_record(struct own_files *f, int64_t renew_us)
{
    f->led_until_us = time_max(f->led_until_us, renew_us);
}

void own_files_see_proofs(struct own_files *f, const struct revision_list *proven)
{
    for (size_t i = 0; i < proven->count; i++)
        if (f->age == OWN_FILES_NEWEST && proven->items[i].at_ms > f->led_until_us / US_PER_MS)
            f->age = OWN_FILES_OLD;
}
