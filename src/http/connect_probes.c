/* Connect probes: further connections beside that of an urgent request, to notice the end of an outage soon.
 *
 * If packets are lost, the kernel repeats a SYN only after a second, and then after longer and longer times. A request that began during
 * the outage would get its connection as late. So while it has none, a connect probe leaves every HTTP_CONNECT_PROBE_PERIOD_NS. When one of
 * them gets through, the request connects anew. The connect probe is closed without a byte.
 *
 * If the server has several addresses, all requests get connect probes, and a second one goes to each other address in turn. So an address
 * that drops packets delays a request by one period. */
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/fd.h"
#include "http/internal.h"

static void close_connect_probe(struct http_connect_probes *probes, struct http_connect_probe *probe)
{
    if (!probe->watch)
        return;
    probe->watch = loop_watch_free(probes->transport->loop, probe->watch);
    close(probe->fd);
}

void http_connect_probes_close(struct http_connect_probes *probes)
{
    for (unsigned i = 0; i < HTTP_CONNECT_PROBES; i++)
        close_connect_probe(probes, &probes->all[i]);
    probes->rounds = 0;
    loop_timer_set(probes->transport->loop, &probes->timer, LEASEHOLD_NEVER);
}

static void on_connect_probe(void *user, uint32_t, leasehold_time now)
{
    struct http_connect_probe *probe = user;
    struct http_connect_probes *probes = probe->connect_probes;
    int error = 0;
    socklen_t size = sizeof error;
    if (getsockopt(probe->fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0 || error != 0) {
        close_connect_probe(probes, probe);
        return;
    }
    addresses_choose(&probes->transport->route->addresses, probe->address);
    http_connect_probes_close(probes);
    probes->arrived(probes->transport, now);
}

/* Returns a socket that has begun to connect, or -1. */
static int begin_to_connect(const char *address, unsigned port)
{
    struct addrinfo hints = { .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM }, *to;
    char service[NI_MAXSERV];
    snprintf(service, sizeof service, "%u", port);
    if (getaddrinfo(address, service, &hints, &to) != 0)
        return -1;

    int fd = socket(to->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0 && connect(fd, to->ai_addr, to->ai_addrlen) != 0 && errno != EINPROGRESS)
        fd = fd_close(fd);
    freeaddrinfo(to);
    return fd;
}

static void send_connect_probe(struct http_connect_probes *probes, const char *address)
{
    const struct http_transport *transport = probes->transport;
    struct http_connect_probe *probe = &probes->all[probes->next++ % HTTP_CONNECT_PROBES];
    close_connect_probe(probes, probe); /* the oldest */
    probe->connect_probes = probes;
    snprintf(probe->address, sizeof probe->address, "%s", address);
    probe->fd = begin_to_connect(address, transport->route->port);
    if (probe->fd >= 0 && loop_watch_new(transport->loop, probe->fd, EPOLLOUT, on_connect_probe, probe, &probe->watch) != 0)
        close(probe->fd);
}

static void on_timer(void *user, leasehold_time now)
{
    struct http_connect_probes *probes = user;
    if (!probes->are_needed(probes->transport)) {
        http_connect_probes_close(probes);
        return;
    }

    const struct addresses *addresses = &probes->transport->route->addresses;
    if (addresses->count > 0)
        send_connect_probe(probes, addresses_after(addresses, 0));
    if (addresses->count > 1)
        send_connect_probe(probes, addresses_after(addresses, 1 + probes->rounds++ % (addresses->count - 1)));
    loop_timer_set(probes->transport->loop, &probes->timer, time_sum(now.boot_ns, HTTP_CONNECT_PROBE_PERIOD_NS));
}

void http_connect_probes_init(struct http_connect_probes *probes, struct http_transport *transport)
{
    probes->transport = transport;
    loop_timer_init(&probes->timer, on_timer, probes);
}

void http_connect_probes_begin(struct http_connect_probes *probes, leasehold_time now)
{
    if (!probes->timer.node.in_heap)
        loop_timer_set(probes->transport->loop, &probes->timer, time_sum(now.boot_ns, HTTP_CONNECT_PROBE_PERIOD_NS));
}
