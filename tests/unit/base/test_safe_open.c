/* Links that another user has put into a folder for all. Needs root to make them. */
#include "base/safe_open.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "../../skip.h"

enum { STRANGER = 65534 };

static char folder[64], path[96], target[96];

static int open_folder(void **)
{
    snprintf(folder, sizeof folder, "/tmp/leasehold-shared-XXXXXX");
    if (!mkdtemp(folder))
        return -1;
    snprintf(path, sizeof path, "%.60s/events", folder);
    snprintf(target, sizeof target, "%.60s/target", folder);
    return symlink(target, path);
}

static int remove_folder(void **)
{
    unlink(path);
    unlink(target);
    return rmdir(folder);
}

static int opens(void)
{
    int fd = safe_open(path, O_WRONLY | O_CREAT, 0600);
    if (fd >= 0)
        close(fd);
    return fd >= 0 ? 0 : errno;
}

static void links_of_strangers_are_not_followed(void **)
{
    if (geteuid() != 0)
        skip_forced("needs root");
    assert_int_equal(lchown(path, STRANGER, STRANGER), 0);
    assert_int_equal(chmod(folder, 01777), 0);
    assert_int_equal(opens(), EPERM);
    assert_int_equal(access(target, F_OK), -1); /* the target was not created either */
    assert_int_equal(chown(folder, STRANGER, STRANGER), 0);
    assert_int_equal(opens(), 0); /* the folder is the stranger's own */
}

static void other_links_are_followed(void **)
{
    assert_int_equal(opens(), 0); /* our own folder */
    assert_int_equal(chmod(folder, 01777), 0);
    assert_int_equal(opens(), 0); /* our own link in a shared folder */
    assert_int_equal(access(target, F_OK), 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(opens(), 0); /* no link */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(links_of_strangers_are_not_followed, open_folder, remove_folder),
        cmocka_unit_test_setup_teardown(other_links_are_followed, open_folder, remove_folder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
