/* Splits the URL of a server.
 *
 * libcurl's curl_url_set() cannot do this, because it repairs a URL and does not report that. If HOST is unset in https://$HOST/k8s, it
 * takes "k8s" for the host, which would then get the credentials. It also rewrites hosts, so that NO_PROXY would no longer match them. To
 * notice either, we would have to split the text ourselves anyway. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/ascii.h"
#include "kube/internal.h"
#include "leasehold/errors.h"

enum { KUBE_HOST_MAX = 253, KUBE_PREFIX_MAX = 1024 };

bool kube_host_good(const char *host)
{
    struct in6_addr address;
    if (strchr(host, ':'))
        return inet_pton(AF_INET6, host, &address) == 1;
    size_t size = strlen(host);
    if (size == 0 || size > KUBE_HOST_MAX)
        return false;
    bool has_empty_part = host[0] == '.' || strstr(host, "..");
    return !has_empty_part && host[0] != '-' && strspn(host, ASCII_ALPHANUMERIC "-._") == size;
}

bool kube_has_scheme(const char *text)
{
    return strstr(text, "://") != NULL;
}

const char *kube_authority(const char *host, uint16_t port, char ret[KUBE_AUTHORITY_MAX])
{
    bool bracket = strchr(host, ':') != NULL;
    snprintf(ret, KUBE_AUTHORITY_MAX, "%s%s%s:%u", bracket ? "[" : "", host, bracket ? "]" : "", (unsigned)port);
    return ret;
}

/* Parses ":8443", or "" for the default port. Returns false if the text is neither. */
static bool parse_port(const char *text, size_t size, bool tls, uint16_t *ret_port)
{
    unsigned port = 0;
    if (size == 0) {
        *ret_port = tls ? 443 : 80;
        return true;
    }
    if (text[0] != ':' || size < 2 || size > 6)
        return false;
    for (size_t i = 1; i < size; i++) {
        if (text[i] < '0' || text[i] > '9')
            return false;
        port = port * 10 + (unsigned)(text[i] - '0');
    }
    if (port == 0 || port > 65535)
        return false;
    *ret_port = (uint16_t)port;
    return true;
}

static const char *check_path(const char *path)
{
    if (strlen(path) > KUBE_PREFIX_MAX)
        return "its path is too long";
    for (const char *c = path; *c != '\0'; c++) {
        if (*c == '?' || *c == '#')
            return "it must not have a query or a fragment";
        if (*c < '!' || *c > '~')
            return "it must not hold spaces or characters that are not ASCII";
    }
    return NULL;
}

int kube_url_parse(const char *text, struct kube_url *ret, const char **ret_reason)
{
    struct kube_url url = {};
    if (strncasecmp(text, "https://", 8) == 0) {
        url.tls = true;
        text += 8;
    } else if (strncasecmp(text, "http://", 7) == 0) {
        text += 7;
    } else {
        *ret_reason = "write https://HOST:PORT";
        return LEASEHOLD_ERR_CONFIG;
    }
    size_t authority = strcspn(text, "/?#");
    const char *path = text + authority;
    size_t path_size = strlen(path);
    while (path_size > 0 && path[path_size - 1] == '/')
        path_size--;
    const char *bad_path = check_path(path);
    if (bad_path || memchr(text, '@', authority)) {
        *ret_reason = bad_path ? bad_path : "it must not hold a user: give credentials under users";
        return LEASEHOLD_ERR_CONFIG;
    }
    bool bracket = text[0] == '[';
    size_t host = strcspn(text, bracket ? "]/?#" : ":/?#");
    size_t after = bracket ? host + 1 : host; /* where the port starts */
    bool good = !bracket || text[host] == ']';
    good = good && parse_port(text + after, authority - after, url.tls, &url.port);
    url.host = good ? strndup(text + bracket, host - bracket) : NULL;
    url.path_prefix = good ? strndup(path, path_size) : NULL;
    if (good && (!url.host || !url.path_prefix)) {
        kube_url_free(&url);
        return LEASEHOLD_ERR_MEMORY;
    }
    if (!good || !kube_host_good(url.host) || bracket != (strchr(url.host, ':') != NULL)) {
        kube_url_free(&url);
        *ret_reason = "write https://HOST:PORT, an IPv6 address in brackets";
        return LEASEHOLD_ERR_CONFIG;
    }
    *ret = url;
    return 0;
}

void kube_url_free(struct kube_url *url)
{
    free(url->host);
    free(url->path_prefix);
    *url = (struct kube_url){};
}
