#include "base/program.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system.h"
#include "base/words.h"

enum { HEAD_MAX = 256 }; /* bytes of the #! line that Linux reads */

bool program_is_shell(const char *word)
{
    static const char *const shells[] = { "sh", "dash", "bash", "ash", "zsh", "ksh", "mksh", NULL };
    const char *slash = strrchr(word, '/');
    return words_have(shells, slash ? slash + 1 : word + (word[0] == '-'));
}

/* Returns 0 if the file can be executed, otherwise the reason as an errno value. */
static int check_file(const char *path)
{
    struct stat status;

    if (stat(path, &status) != 0)
        return errno;
    if (S_ISDIR(status.st_mode))
        return EISDIR;
    if (!S_ISREG(status.st_mode) || access(path, X_OK) != 0)
        return EACCES;
    return 0;
}

/* Finds the first executable file with this name in the directories of PATH. Returns 0, or an errno value. Like execvp(3), it skips a file
 * without execute permission, and returns EACCES if it finds no other. */
static int search_path(const char *command, char *path, size_t path_size)
{
    const char *list = getenv("PATH");
    int found = ENOENT;

    if (!list)
        list = "/bin:/usr/bin";
    for (const char *entry = list; entry;) {
        size_t length = strcspn(entry, ":");
        /* An empty entry is the current directory. */
        int size =
            length == 0 ? snprintf(path, path_size, "./%s", command) : snprintf(path, path_size, "%.*s/%s", (int)length, entry, command);
        if (size > 0 && (size_t)size < path_size) {
            int error = check_file(path);
            if (error == 0)
                return 0;
            if (error == EACCES)
                found = EACCES;
        }
        entry = entry[length] == ':' ? entry + length + 1 : NULL;
    }
    return found;
}

int program_find(const char *command, char *path, size_t path_size)
{
    if (!strchr(command, '/'))
        return search_path(command, path, path_size);
    return (size_t)snprintf(path, path_size, "%s", command) < path_size ? check_file(path) : ENAMETOOLONG;
}

static const char *script_fault(int fd, char ret[MESSAGE_MAX])
{
    char head[HEAD_MAX + 1] = "", name[HEAD_MAX];
    if (pread(fd, head, HEAD_MAX, 0) < 0)
        return NULL;
    head[strcspn(head, "\n")] = '\0';

    if (strncmp(head, "\xef\xbb\xbf#!", 5) == 0)
        return "it begins with a byte order mark, which hides its #! line; save it without one";
    if (sscanf(head, "#!%255s", name) != 1)
        return NULL;
    if (strchr(head, '\r'))
        return "it has Windows line endings (CRLF); convert them to LF";
    if (check_file(name) != ENOENT)
        return NULL;
    snprintf(ret, MESSAGE_MAX, "it needs the interpreter %s, which is missing; install that, or correct the #! line", name);
    return ret;
}

static const char *binary_fault(int fd, char ret[MESSAGE_MAX])
{
    ElfW(Ehdr) file;
    ElfW(Phdr) part = { .p_type = PT_NULL };
    char name[HEAD_MAX + 1] = "";
    if (pread(fd, &file, sizeof file, 0) != sizeof file || memcmp(file.e_ident, ELFMAG, SELFMAG) != 0 || file.e_phentsize != sizeof part)
        return NULL;

    for (size_t i = 0; part.p_type != PT_INTERP; i++)
        if (i == file.e_phnum || pread(fd, &part, sizeof part, (off_t)(file.e_phoff + i * sizeof part)) != sizeof part)
            return NULL;
    if (pread(fd, name, HEAD_MAX, (off_t)part.p_offset) <= 0 || check_file(name) != ENOENT)
        return NULL;
    snprintf(ret, MESSAGE_MAX, "it needs the loader %s, which is missing; build it for this system, or link it statically", name);
    return ret;
}

const char *program_fault(const char *command, char ret[MESSAGE_MAX])
{
    char path[PATH_MAX];
    int fd = program_find(command, path, sizeof path) == 0 ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;
    if (fd < 0)
        return NULL;

    const char *fault = script_fault(fd, ret);
    if (!fault)
        fault = binary_fault(fd, ret);
    close(fd);
    return fault;
}

const char *program_error_text(const char *command, int error, char buffer[MESSAGE_MAX])
{
    char path[PATH_MAX];
    if (error != ENOENT || program_find(command, path, sizeof path) != 0)
        return system_error_text(error, buffer, MESSAGE_MAX);

    const char *fault = program_fault(command, buffer);
    return fault ? fault : "it exists, but its interpreter or loader cannot start";
}
