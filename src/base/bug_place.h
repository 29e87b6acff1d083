/* How a process with a broken invariant passes its place to another process, which logs it.
 *
 * The dying process must make no system call for this. A write to a blocked stderr would keep it alive, while its work still runs. */
#ifndef LEASEHOLD_BASE_BUG_PLACE_H
#define LEASEHOLD_BASE_BUG_PLACE_H

#include <stdatomic.h>

enum { BUG_FILE_MAX = 80 };

/* Lies in shared memory, and begins as zeros. It keeps only the first place, since that failure can cause the others. */
struct bug_place {
    atomic_bool is_taken;
    char file[BUG_FILE_MAX]; /* from "src/" on, without the folder of the build */
    atomic_int line;         /* is written last; 0: there is no place */
};

/* From now on, a broken invariant of this process leaves its place in `place`. Call it before any other thread starts. */
void bug_place_use(struct bug_place *place);

#endif
