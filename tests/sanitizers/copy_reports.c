/* Copies all that a sanitizer prints to REPORTS_FILE, if that file exists. Each program of a sanitized build is linked with this.
 *
 * The option log_path would not be enough: some tests clear the environment, and beside ASan, gcc's UBSan ignores it. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The sanitizers look for these two symbols in the program. */
__attribute__((visibility("default"))) const char *default_options(void) __asm__("__asan_default_options");
__attribute__((visibility("default"))) void copy_output(const char *text) __asm__("__sanitizer_on_print");

/* With these, ASan also reports abort() and BUG_UNLESS(). */
const char *default_options(void)
{
    return "handle_abort=1:handle_sigill=1:handle_sigtrap=1";
}

/* The sanitizers intercept strlen(), open() and write(), and must not be entered again while they report. */
static void put(long fd, const char *text)
{
    size_t size = 0;
    while (text[size] != '\0')
        size++;
    syscall(SYS_write, fd, text, size);
}

static void put_origin(long fd)
{
    const char *test = getenv("PYTEST_CURRENT_TEST");
    put(fd, "\n---- ");
    put(fd, program_invocation_name);
    put(fd, " ");
    put(fd, test ? test : "");
    put(fd, "\n");
}

void copy_output(const char *text)
{
    static bool has_named_origin;
    int error = errno;

    long fd = syscall(SYS_openat, AT_FDCWD, REPORTS_FILE, O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0) {
        if (!has_named_origin)
            put_origin(fd);
        has_named_origin = true;
        put(fd, text);
        syscall(SYS_close, fd);
    }
    errno = error;
}
