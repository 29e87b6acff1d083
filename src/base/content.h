/* Whether a file that the user has named may be overwritten. A wrong name must not cost a script or a kubeconfig. */
#ifndef LEASEHOLD_BASE_CONTENT_H
#define LEASEHOLD_BASE_CONTENT_H

enum { CONTENT_MAX = 4 << 20 }; /* a larger file is never ours; the largest is the status file of `run --slots` */

/* Returns true if the caller writes such texts. */
typedef bool content_is_own_fn(const char *text);

/* Returns 1 if `path` is a regular file with data that is_own() does not recognise, else 0. Returns -1 with errno if it cannot be read.
 *
 * White space and zero bytes at the end are no data, and is_own() does not get them: after a power failure, a file can have its new size
 * without the content. */
int content_is_foreign(const char *path, content_is_own_fn *is_own);

#endif
