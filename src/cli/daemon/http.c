#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#include "cli/daemon/events.h"
#include "cli/daemon/http.h"
#include "cli/output/log.h"
#include "httpd/httpd.h"
#include "status_server/status_server.h"

/* Listens on all addresses for ":8080", as Go programs do: with IPv6, and also with IPv4 if the machine has both. */
static int listen_everywhere(const char *port, char *message, size_t size)
{
    static const char *const every[] = { "[::]", "0.0.0.0" };
    char address[32];
    int fd = -1;
    for (size_t i = 0; fd < 0 && i < sizeof every / sizeof *every; i++) {
        snprintf(address, sizeof address, "%s%s", every[i], port);
        fd = httpd_socket(address, STATUS_SERVER_BACKLOG, message, size);
        if (fd < 0 && errno != EAFNOSUPPORT && errno != EADDRNOTAVAIL)
            break;
    }
    return fd < 0 && errno == EINVAL ? httpd_socket(port, STATUS_SERVER_BACKLOG, message, size)
                                     : fd; /* fails again, but its error message shows the port as the user wrote it */
}

/* With port 0 the system chooses a free port. Print it, so that clients can find it. */
static void print_port(const char *command, int fd)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } bound = {};
    socklen_t size = sizeof bound;
    if (getsockname(fd, &bound.any, &size) == 0)
        cli_log(command, "--http: serving on port %d", ntohs(bound.any.sa_family == AF_INET6 ? bound.v6.sin6_port : bound.v4.sin_port));
}

int http_listen(const char *command, const char *address)
{
    char message[MESSAGE_MAX];
    int fd = address[0] == ':' ? listen_everywhere(address, message, sizeof message)
                               : httpd_socket(address, STATUS_SERVER_BACKLOG, message, sizeof message);
    if (fd < 0)
        cli_log(command, "--http: %s%s", message, errno == EINVAL ? ", or :8080 for all addresses" : "");
    else if (strcmp(address + strlen(address) - strlen(":0"), ":0") == 0)
        print_port(command, fd);
    return fd;
}

void http_prepare(leasehold_options *o)
{
    leasehold_options_set(o, "statistics", "yes");
    leasehold_options_set(o, "leader-address", "yes");
}

struct status_server *http_serve(const char *command, int listening, leasehold_group *const *groups, size_t count, struct grants *grants)
{
    char message[MESSAGE_MAX];
    struct status_server *p = NULL;
    if (status_server_open(listening, groups, count, grants, &p, message) < 0)
        cli_log(command, "%s", message);
    return p;
}

void http_report(struct status_server *p, const leasehold_event *e)
{
    size_t size = 0;
    char *line = p && events_has_line(e) ? events_json(e, &size) : NULL;
    if (line)
        status_server_send(p, leasehold_event_name(e), line, size - 1); /* without the newline */
    free(line);
}
