/* A local lock proves nothing on a file system that several machines can mount. The test chooses the type that fstatfs() reports. */
#include "io/local_lock.h"

#include <leasehold/errors.h>
#include <linux/magic.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cmocka.h>

static char path[] = "/tmp/leasehold-remote-lock-XXXXXX";
static char message[MESSAGE_MAX];
static int type; /* 0: the call fails */

int __wrap_fstatfs(int fd, struct statfs *ret);

int __wrap_fstatfs(int, struct statfs *ret)
{
    *ret = (struct statfs){ .f_type = type };
    return type ? 0 : -1;
}

static int create_file(void **)
{
    int fd = mkstemp(path);
    return fd < 0 ? -1 : close(fd);
}

static int remove_file(void **)
{
    return unlink(path);
}

static void a_local_file_system_is_accepted(void **)
{
    int fd;
    type = TMPFS_MAGIC;
    assert_int_equal(local_lock_take(path, &fd, message), 1);
    close(fd);
}

static void candidate_and_releaser_reject_a_remote_or_unknown_one(void **)
{
    static const int types[] = { NFS_SUPER_MAGIC, (int)CIFS_SUPER_MAGIC, FUSE_SUPER_MAGIC, CEPH_SUPER_MAGIC, 0 };
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        struct local_lock_claims found;
        int fd;
        type = types[i];
        assert_int_equal(local_lock_take(path, &fd, message), LEASEHOLD_ERR_UNSUPPORTED);
        assert_non_null(strstr(message, "not on a local file system"));
        assert_int_equal(local_lock_look(path, false, &found, message), LEASEHOLD_ERR_UNSUPPORTED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_local_file_system_is_accepted),
        cmocka_unit_test(candidate_and_releaser_reject_a_remote_or_unknown_one),
    };
    return cmocka_run_group_tests(tests, create_file, remove_file);
}
