/* Sends and receives packets between the processes. Each message is checked, and no call blocks. */
#include "supervisor/message.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>

int supervisor_exit_code(int wait_status)
{
    return WIFSIGNALED(wait_status) ? 128 + WTERMSIG(wait_status) : WEXITSTATUS(wait_status);
}

bool supervisor_ended_by_term(int wait_status)
{
    return WIFSIGNALED(wait_status) && WTERMSIG(wait_status) == SIGTERM;
}

int packet_send(int fd, const void *packet, size_t size)
{
    ssize_t sent;

    while ((sent = send(fd, packet, size, MSG_NOSIGNAL | MSG_DONTWAIT)) < 0 && errno == EINTR)
        ;
    return sent < 0 ? -errno : 0;
}

int packet_receive(int fd, void *packet, size_t size)
{
    for (;;) {
        /* With MSG_TRUNC recv() returns the real size of the packet, so that a longer one is detected. */
        ssize_t received = recv(fd, packet, size, MSG_DONTWAIT | MSG_TRUNC);
        if (received >= 0)
            return received == 0 ? -EPIPE : received == (ssize_t)size ? 1 : -EPROTO;
        if (errno == EAGAIN)
            return 0;
        /* If the other side closed its socket with unread data, recv() fails once with ECONNRESET (unix(7)). Its packets follow. */
        if (errno != EINTR && errno != ECONNRESET)
            return -errno;
    }
}

int supervisor_send(int fd, const struct supervisor_message *message)
{
    return packet_send(fd, message, sizeof *message);
}

static bool ends_within(const char *string, size_t size)
{
    return memchr(string, '\0', size) != NULL;
}

static bool is_message(const struct supervisor_message *m)
{
    const struct supervisor_start *s = &m->start;

    return m->kind > SUPERVISOR_MESSAGE_NONE && m->kind < SUPERVISOR_MESSAGE_KINDS && m->stop < SUPERVISOR_STOPS &&
           m->reason < SUPERVISOR_REASONS && m->outcome < SUPERVISOR_OUTCOMES && ends_within(s->group, sizeof s->group) &&
           ends_within(s->identity, sizeof s->identity) && ends_within(s->namespace_name, sizeof s->namespace_name) &&
           ends_within(s->lock_uid, sizeof s->lock_uid) && ends_within(s->slot, sizeof s->slot);
}

int supervisor_receive(int fd, struct supervisor_message *message)
{
    struct supervisor_message m;
    int result = packet_receive(fd, &m, sizeof m);

    if (result == 1 && !is_message(&m))
        return -EPROTO;
    if (result == 1)
        *message = m;
    return result;
}
