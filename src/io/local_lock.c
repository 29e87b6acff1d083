#include "io/local_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <leasehold/errors.h>
#include <limits.h>
#include <linux/magic.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "base/content.h"
#include "base/fd.h"
#include "base/safe_open.h"
#include "base/system.h"
#include "io/machine.h"

/* Every format of the file begins with these words. */
#define TITLE "leasehold local lock "

enum {
    TEXT_MAX = 512,
    OPEN_TRIES = 16,
    READER_TRIES = 100, /* one each millisecond, while only `leasehold release` reads the file */
    LOOK_MS = 1000,     /* pause between looks at the file where the kernel reports no changes */
    LOOK_RARELY_MS = 60000,
    AGAIN = 2,
};

static int __attribute__((format(printf, 3, 4))) refuse(char *message, int error, const char *format, ...)
{
    int reason = errno;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, MESSAGE_MAX, format, arguments);
    va_end(arguments);
    errno = reason;
    return error;
}

/* ---- the lock ---- */

/* False for a file system on which flock() is handled by a server or by a user's program. Two machines could hold the same lock there. */
static bool is_local(int fd)
{
    static const unsigned long remote[] = { NFS_SUPER_MAGIC, SMB_SUPER_MAGIC,  SMB2_SUPER_MAGIC, CIFS_SUPER_MAGIC, FUSE_SUPER_MAGIC,
                                            V9FS_MAGIC,      CEPH_SUPER_MAGIC, AFS_FS_MAGIC,     AFS_SUPER_MAGIC,  CODA_SUPER_MAGIC };
    struct statfs s;
    if (fstatfs(fd, &s) != 0)
        return false;
    for (size_t i = 0; i < sizeof remote / sizeof *remote; i++)
        if ((unsigned long)(s.f_type & 0xffffffff) == remote[i])
            return false;
    return true;
}

/* Returns 0, or an error as local_lock_take() does. */
static int check(const char *path, int fd, char *message)
{
    struct stat file;
    if (fstat(fd, &file) != 0)
        return refuse(message, LEASEHOLD_ERR_SYSTEM, "local lock %.200s is not an open file (%m)", path);
    if (!S_ISREG(file.st_mode)) {
        errno = EINVAL;
        return refuse(message, LEASEHOLD_ERR_SYSTEM, "local lock %.200s is not a regular file: name a new file", path);
    }
    if (!is_local(fd))
        return refuse(message, LEASEHOLD_ERR_UNSUPPORTED,
                      "local lock %.200s is not on a local file system, so another machine may not see it locked: name a file on a local "
                      "disk or a tmpfs",
                      path);
    return 0;
}

/* Takes the lock if no candidate holds it. A candidate's lock is exclusive. `leasehold release` holds a shared one while it reads the file,
 * which takes some microseconds; we wait for it. Returns 0, or -1 with errno. */
static int lock_alone(int fd)
{
    for (int i = 0; i < READER_TRIES; i++) {
        if (flock(fd, LOCK_EX | LOCK_NB) == 0)
            return 0;
        if (errno != EWOULDBLOCK || flock(fd, LOCK_SH | LOCK_NB) != 0)
            return -1;
        flock(fd, LOCK_UN);
        nanosleep(&(struct timespec){ .tv_nsec = 1000000 }, NULL);
    }
    errno = EWOULDBLOCK;
    return -1;
}

/* Returns 1, 0 or an error, as local_lock_take() does. */
static int lock(const char *path, int fd, char *message)
{
    int error = check(path, fd, message);
    if (error < 0)
        return error;
    if (lock_alone(fd) == 0)
        return 1;
    if (errno == EWOULDBLOCK)
        return refuse(message, 0,
                      "local lock %.200s is held: another candidate with this identity, or its work, still runs on this machine; waiting "
                      "for its lease to expire",
                      path);
    return refuse(message, LEASEHOLD_ERR_SYSTEM, "local lock %.200s cannot be locked by the system call flock (%m)", path);
}

static int take_descriptor(const char *path, int *ret_fd, char *message)
{
    char *end;
    errno = 0;
    long fd = strtol(path + 3, &end, 10);
    if (path[3] < '0' || path[3] > '9' || *end || errno || fd > INT_MAX) {
        errno = EINVAL;
        return refuse(message, LEASEHOLD_ERR_SYSTEM,
                      "local lock %.80s is not a descriptor; write fd:N with the N of a locked file, or a path", path);
    }
    int result = lock(path, (int)fd, message);
    *ret_fd = result == 1 ? (int)fd : -1;
    return result;
}

/* Moves a descriptor of 0, 1 or 2 to a higher number. If the program was started without stdin, open() may return 0, and a child process
 * would use the file as its stdin. */
static int above_stdio(int fd)
{
    if (fd < 0 || fd > 2)
        return fd;
    int copy = fcntl(fd, F_DUPFD, 3);
    fd_close(fd);
    return copy;
}

/* True if `path` still names the open file, and no other one. */
static bool is_at(const char *path, int fd)
{
    struct stat file, there;
    return fstat(fd, &file) == 0 && stat(path, &there) == 0 && file.st_ino == there.st_ino && file.st_dev == there.st_dev;
}

/* Creates the file if necessary, and returns a descriptor that can only read it. The work inherits this descriptor, and must not change the
 * nonces. */
static int open_to_lock(const char *path)
{
    /* O_NONBLOCK: opening a FIFO must not block; lock() rejects it. */
    const int flags = O_NOFOLLOW | O_NOCTTY | O_NONBLOCK;
    int writable = open(path, O_RDWR | O_CREAT | O_CLOEXEC | flags, 0600);
    if (writable < 0)
        return -1;
    /* No O_CLOEXEC: programs that the candidate starts are part of its work, and must hold the lock, too. */
    int fd = above_stdio(open(path, O_RDONLY | flags));
    struct stat file;
    if (fd >= 0 && fstat(fd, &file) == 0 && safe_open_is_strangers(path, &file)) {
        fd = fd_close(fd);
        errno = EPERM;
    }
    fd_close(writable);
    return fd;
}

/* A full disk can have cut the text anywhere. */
static bool is_lock_text(const char *text)
{
    return strncmp(text, TITLE, strnlen(text, sizeof TITLE - 1)) == 0;
}

int local_lock_take(const char *path, int *ret_fd, char message[MESSAGE_MAX])
{
    *ret_fd = -1;
    if (strncmp(path, "fd:", 3) == 0)
        return take_descriptor(path, ret_fd, message);
    if (content_is_foreign(path, is_lock_text) > 0) {
        errno = EEXIST;
        return refuse(message, LEASEHOLD_ERR_SYSTEM,
                      "local lock %.200s has other content, which would be overwritten: name a new or empty file", path);
    }
    for (int i = 0; i < OPEN_TRIES; i++) {
        int fd = open_to_lock(path);
        if (fd < 0)
            return refuse(message, LEASEHOLD_ERR_SYSTEM, "local lock %.200s cannot be opened (%m): %s", path,
                          errno == EPERM ? "it belongs to another user; name a file in a folder of your own" : "its folder must exist");
        int result = lock(path, fd, message);
        /* The file may have been replaced before we locked it. Then other processes see the new file, and we have to lock that one. */
        if (result == 1 && is_at(path, fd)) {
            *ret_fd = fd;
            return 1;
        }
        fd_close(fd);
        if (result != 1)
            return result;
    }
    errno = EAGAIN;
    return refuse(message, LEASEHOLD_ERR_SYSTEM, "local lock %.200s is replaced again and again: no other program may write it", path);
}

/* ---- the nonces in the file ---- */

/* Writes the first lines of the file, which identify it, so that the nonces in a copy do not count. All three values are needed: a copy on
 * another file system may have the same inode number, and a copy on a cloned disk the same device, too. Returns -1 if they cannot be
 * read.
 *
 * If the work is elsewhere, the free lock does not prove its end. Then the first line is another one, so that only processes of this kind
 * find the nonces. */
static int head(int fd, bool elsewhere, char ret[TEXT_MAX])
{
    struct stat file;
    char boot_id[MACHINE_ID_SIZE + 1];
    if (fstat(fd, &file) != 0 || !machine_boot_id(boot_id))
        return -1;
    return snprintf(ret, TEXT_MAX, TITLE "%s\nboot %s\nfile %jx:%ju\n", elsewhere ? "of a sidecar" : "2", boot_id, (uintmax_t)file.st_dev,
                    (uintmax_t)file.st_ino);
}

/* Returns a writable descriptor of this open file, or an error as local_lock_claim() does. flock(2) does not exclude processes that share
 * one open file description. So we open the file again, and take a second lock on that. It is held until this process ends. */
static int claim_file(int fd)
{
    char path[32];
    struct flock whole = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    int foreign = content_is_foreign(path, is_lock_text);
    if (foreign != 0)
        return foreign < 0 ? LEASEHOLD_ERR_SYSTEM : LEASEHOLD_ERR_ARGUMENT;

    int own = open(path, O_RDWR | O_CLOEXEC);
    if (own >= 0 && fcntl(own, F_OFD_SETLK, &whole) == 0)
        return own;
    fd_close(own);
    return LEASEHOLD_ERR_STATE;
}

/* Reads the line "WORD NONCE" at *at, and moves *at behind it. Returns 0, and does not move *at, if there is no such line. A line may be
 * incomplete because the disk was full; it does not count. */
static uint64_t read_line(const char **at, const char *word)
{
    enum { DIGITS = 16 };
    size_t size = strlen(word);
    char *end = NULL;
    uint64_t nonce = strncmp(*at, word, size) == 0 ? strtoull(*at + size, &end, 16) : 0;
    if (!nonce || end != *at + size + DIGITS || *end != '\n')
        return 0;
    *at = end + 1;
    return nonce;
}

/* True if the process that claimed the file last still lives, see claim_file(). It may have closed the descriptor with the lock of
 * flock(2), which can be the program's own. */
static bool is_claimed(int fd)
{
    struct flock whole = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
    return fcntl(fd, F_OFD_GETLK, &whole) != 0 || whole.l_type != F_UNLCK;
}

static void read_claims(int fd, bool elsewhere, struct local_lock_claims *ret)
{
    char text[TEXT_MAX] = "", expected[TEXT_MAX];
    ssize_t size = pread(fd, text, sizeof text - 1, 0);
    *ret = (struct local_lock_claims){};
    int head_size = head(fd, elsewhere, expected);
    if (size <= 0 || head_size < 0 || strncmp(text, expected, (size_t)head_size) != 0)
        return;
    const char *at = text + head_size;
    for (int i = 0; i < LOCAL_LOCK_PREDECESSORS; i++)
        ret->nonces[i] = read_line(&at, "nonce ");
    for (uint64_t nonce; (nonce = read_line(&at, "init "));)
        for (int i = 0; i < LOCAL_LOCK_PREDECESSORS; i++)
            ret->ends_with_init[i] = ret->ends_with_init[i] || ret->nonces[i] == nonce;
}

/* Writes all of *claims as text behind the `used` bytes of its head. Returns the size. */
static int write_claims(const struct local_lock_claims *claims, char text[TEXT_MAX], int used)
{
    for (int i = 0; i < LOCAL_LOCK_PREDECESSORS && claims->nonces[i]; i++)
        used += snprintf(text + used, TEXT_MAX - (size_t)used, "nonce %016" PRIx64 "\n", claims->nonces[i]);
    for (int i = 0; i < LOCAL_LOCK_PREDECESSORS && claims->nonces[i]; i++)
        if (claims->ends_with_init[i])
            used += snprintf(text + used, TEXT_MAX - (size_t)used, "init %016" PRIx64 "\n", claims->nonces[i]);
    return used;
}

int local_lock_claim(int fd, uint64_t own, enum local_lock_work work, uint64_t ret_predecessors[LOCAL_LOCK_PREDECESSORS])
{
    struct local_lock_claims before, claims = { .nonces = { own }, .ends_with_init = { work == LOCAL_LOCK_WORK_ENDS_WITH_INIT } };
    bool elsewhere = work == LOCAL_LOCK_WORK_ELSEWHERE;
    char text[TEXT_MAX];
    memset(ret_predecessors, 0, LOCAL_LOCK_PREDECESSORS * sizeof *ret_predecessors);
    int writable = claim_file(fd);
    if (writable < 0)
        return writable;
    read_claims(fd, elsewhere, &before);
    memcpy(ret_predecessors, before.nonces, sizeof before.nonces);
    int used = head(fd, elsewhere, text);
    if (used < 0)
        return LEASEHOLD_ERR_SYSTEM;
    for (int i = 1; i < LOCAL_LOCK_PREDECESSORS; i++) {
        claims.nonces[i] = before.nonces[i - 1];
        claims.ends_with_init[i] = before.ends_with_init[i - 1];
    }
    used = write_claims(&claims, text, used);
    /* If the old text was longer, lines of it can remain. They belong to processes that have ended, so they do no harm. */
    if (pwrite(writable, text, (size_t)used, 0) != used || ftruncate(writable, used) != 0)
        return LEASEHOLD_ERR_SYSTEM;
    return 0;
}

/* ---- looking at it from outside ---- */

static int open_to_read(const char *path)
{
    return open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NOCTTY | O_NONBLOCK);
}

static int refuse_to_open(const char *path, char *message)
{
    char folder[PATH_MAX];
    safe_open_folder(path, folder);
    if (errno != ENOENT)
        return refuse(message, LEASEHOLD_ERR_SYSTEM, "local lock %.200s cannot be opened (%m)", path);
    if (access(folder, F_OK) == 0) {
        errno = ENOENT;
        return refuse(message, LEASEHOLD_ERR_SYSTEM, "local lock %.200s does not exist: no candidate has used it yet", path);
    }
    errno = ENOTDIR;
    return refuse(message, LEASEHOLD_ERR_SYSTEM, "local lock %.200s cannot be opened: its folder must exist", path);
}

/* One look, as local_lock_look() does it. Returns AGAIN if the file was replaced, or its lock is free but not its claim. */
static int look(const char *path, bool waits, struct local_lock_claims *ret, char *message)
{
    int fd = open_to_read(path), locked = -1;
    if (fd < 0)
        return refuse_to_open(path, message);
    int result = check(path, fd, message);
    while (result == 0 && (locked = flock(fd, waits ? LOCK_SH : LOCK_SH | LOCK_NB)) != 0 && errno == EINTR)
        continue;
    if (result == 0 && locked != 0 && errno != EWOULDBLOCK)
        result = refuse(message, LEASEHOLD_ERR_SYSTEM, "local lock %.200s cannot be locked by the system call flock (%m)", path);
    else if (result == 0 && locked == 0)
        result = !is_at(path, fd) || is_claimed(fd) ? AGAIN : 1;
    if (result == 1) {
        struct local_lock_claims others;
        read_claims(fd, true, &others);
        read_claims(fd, false, ret);
        ret->had_work_elsewhere = others.nonces[0] != 0;
    }
    fd_close(fd);
    return result;
}

int local_lock_look(const char *path, bool waits, struct local_lock_claims *ret, char message[MESSAGE_MAX])
{
    *ret = (struct local_lock_claims){};
    int result;
    for (int pause_ms = 1; (result = look(path, waits, ret, message)) == AGAIN && waits;
         pause_ms = pause_ms < LOOK_MS ? 2 * pause_ms : LOOK_MS)
        poll(NULL, 0, pause_ms);
    return result == AGAIN ? 0 : result;
}

static uint64_t newest_claim(const char *path)
{
    struct local_lock_claims claims = {};
    int fd = open_to_read(path);
    if (fd < 0)
        return 0;
    read_claims(fd, false, &claims);
    close(fd);
    return claims.nonces[0];
}

/* Returns a descriptor that is readable when the file may have changed, or -1. */
static int watch_file(const char *path)
{
    char folder[PATH_MAX];
    int fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    safe_open_folder(path, folder);
    if (fd < 0 || inotify_add_watch(fd, path, IN_MODIFY | IN_ATTRIB | IN_MOVE_SELF | IN_DELETE_SELF) >= 0 ||
        inotify_add_watch(fd, folder, IN_CREATE | IN_MOVED_TO) >= 0)
        return fd;
    return fd_close(fd);
}

void local_lock_await_claim(const char *path, uint64_t known)
{
    for (;;) {
        /* Watch first, so that no change is missed between the look and the wait. */
        struct pollfd change = { .fd = watch_file(path), .events = POLLIN };
        uint64_t newest = newest_claim(path);
        if (!newest || newest == known)
            poll(&change, 1, change.fd < 0 ? LOOK_MS : LOOK_RARELY_MS);
        fd_close(change.fd);
        if (newest && newest != known)
            return;
    }
}
