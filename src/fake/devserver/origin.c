/* Rejects requests that a web page has sent from a browser. They have an Origin header, or, after DNS rebinding, a Host header with a
 * foreign name. Pure. */
#include "fake/devserver/internal.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>

#include "base/words.h"

/* Parses "host", "host:port" or "[v6]:port". Returns 0, or -1 for anything else. */
static int read_host(const char *text, char *ret_host, size_t size)
{
    const char *end;
    const char *start = text;

    if (text[0] == '[') {
        start = text + 1;
        end = strchr(start, ']');
        if (!end)
            return -1;
        text = end + 1;
    } else {
        end = start + strcspn(start, ":");
        text = end;
    }
    if ((size_t)(end - start) >= size || end == start)
        return -1;
    memcpy(ret_host, start, (size_t)(end - start));
    ret_host[end - start] = '\0';
    if (*text == '\0')
        return 0;
    if (*text != ':' || text[1] == '\0' || strlen(text + 1) > 5 || strspn(text + 1, "0123456789") != strlen(text + 1))
        return -1;
    return 0;
}

static bool is_loopback(const char *host)
{
    struct in_addr v4;
    struct in6_addr v6;
    if (strcasecmp(host, "localhost") == 0 || strcasecmp(host, "localhost.") == 0)
        return true;
    if (inet_pton(AF_INET, host, &v4) == 1)
        return (ntohl(v4.s_addr) >> 24) == 127;
    return inet_pton(AF_INET6, host, &v6) == 1 && IN6_IS_ADDR_LOOPBACK(&v6);
}

static bool is_address(const char *host)
{
    unsigned char bytes[16];
    return inet_pton(AF_INET, host, bytes) == 1 || inet_pton(AF_INET6, host, bytes) == 1;
}

const char *devserver_check_origin(const struct httpd_request *request, const char *host, const char *const *allow_hosts)
{
    char name[256];
    const char *given = httpd_header_value(request, "Host");
    size_t hosts = 0;

    for (size_t i = 0; i < request->header_count; i++)
        hosts += strcasecmp(request->headers[i].name, "Host") == 0 ? 1 : 0;
    if (httpd_header_value(request, "Origin"))
        return "a request with an Origin header comes from a web page, which this server rejects";
    if (hosts != 1)
        return "the request needs one Host header";
    if (words_have_in_any_case(allow_hosts, given))
        return NULL;
    if (read_host(given, name, sizeof name) < 0)
        return "the Host header is not HOST:PORT; use this server's printed URL";
    /* Any port is accepted: with port forwarding, the client's port differs from ours. If the server does not listen on loopback,
     * literal addresses are accepted, too. They are safe, since no DNS is involved. */
    if (words_have_in_any_case(allow_hosts, name))
        return NULL;
    if (is_loopback(name) || (!is_loopback(host) && is_address(name)))
        return NULL;
    return "the Host header does not name a loopback address; use the server's printed URL, or allow the name with --allow-host";
}
