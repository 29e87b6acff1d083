#include "base/bug_place.h"

#include <string.h>

#include "base/bug.h"

static struct bug_place *shared_place;

void bug_place_use(struct bug_place *place)
{
    shared_place = place;
}

void bug_leave_place(const char *file, int line)
{
    if (!shared_place || atomic_exchange(&shared_place->is_taken, true))
        return;

    for (const char *inner; (inner = strstr(file, "/src/"));)
        file = inner + 1;
    memcpy(shared_place->file, file, strnlen(file, BUG_FILE_MAX - 1));
    atomic_store(&shared_place->line, line);
}
