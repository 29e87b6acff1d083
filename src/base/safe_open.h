/* Files in folders that all users may write, such as /tmp. Another user can put a file there before we do.
 *
 * The kernel has such protection as well (fs.protected_symlinks and fs.protected_regular in proc_sys_fs(5)), but not on each machine. */
#ifndef LEASEHOLD_BASE_SAFE_OPEN_H
#define LEASEHOLD_BASE_SAFE_OPEN_H

#include <limits.h>
#include <sys/stat.h>

/* Writes the folder of `path`. */
void safe_open_folder(const char *path, char ret[PATH_MAX]);

/* True if `path` is in a shared folder, and the file or link there belongs neither to us nor to the owner of the folder. `file` is what
 * lstat(2) or fstat(2) says about it. */
bool safe_open_is_strangers(const char *path, const struct stat *file);

/* Like open(2), but does not follow a link that safe_open_is_strangers() reports at the end of `path`. Then it fails with EPERM. */
int safe_open(const char *path, int flags, mode_t mode);

#endif
