/* `leasehold install`: copies the running program. An initContainer uses it to put the program into a shared volume, since our image has no
 * cp. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fd.h"
#include "cli/commands/commands.h"
#include "cli/output/file.h"
#include "cli/output/log.h"

static int copy(int to, const void *content)
{
    const int *from = content;
    char piece[65536];
    ssize_t size;
    while ((size = read(*from, piece, sizeof piece)) != 0)
        if (size < 0 || file_write_all(to, piece, (size_t)size) != 0)
            return -1;
    return fchmod(to, 0755);
}

int cli_install(struct arguments *a)
{
    int code = EXIT_USAGE;
    int from = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
    if (file_is_special(a->operands[0])) {
        cli_log("install", "%s exists and is not a file: name the file to create, such as %s/leasehold", a->operands[0], a->operands[0]);
    } else if (from < 0) {
        cli_log("install", "cannot read this program by /proc/self/exe (%m): mount /proc");
        code = EXIT_FAILED;
    } else if (file_replace(a->operands[0], copy, &from) != 0) {
        cli_log("install", "cannot create %s (%m): its folder must exist and be writable, with free space", a->operands[0]);
        code = EXIT_FAILED;
    } else {
        code = EXIT_OK;
    }
    fd_close(from);
    return code;
}
