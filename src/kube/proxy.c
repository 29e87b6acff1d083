/* Chooses the proxy for the server: proxy-url of the cluster, or the one of the environment. The rules are those of Go, and so of
 * kubectl. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/ascii.h"
#include "kube/internal.h"
#include "leasehold/errors.h"

enum { PROXY_TEXT_MAX = 2048, PROXY_SOCKS_PORT = 1080 };

void kube_proxy_clear(struct kube_proxy *proxy)
{
    kube_text_free(proxy->url);
    kube_text_free(proxy->host);
    kube_text_free(proxy->username);
    kube_text_free(proxy->password);
    *proxy = (struct kube_proxy){};
}

/* ---- the URL of a proxy ---- */

/* Decodes %XX in a username or password. Returns NULL if the text is not valid, or when out of memory. */
static char *decode(const char *text, size_t size)
{
    char *decoded = malloc(size + 1);
    if (!decoded || !ascii_percent_decode(text, size, decoded) || !kube_line_good(decoded))
        return kube_text_free(decoded);
    return decoded;
}

/* Parses "name:password". People do not always escape a password, so it may contain '@', '#', '?' and spaces. libcurl's curl_url_set()
 * rejects such a URL, or takes the name for the host. */
static bool set_user(struct kube_proxy *proxy, const char *text, size_t size)
{
    const char *colon = memchr(text, ':', size);
    size_t name = colon ? (size_t)(colon - text) : size;
    proxy->username = decode(text, name);
    proxy->password = colon ? decode(colon + 1, size - name - 1) : strdup("");
    return proxy->username && proxy->password;
}

static const struct {
    const char *prefix, *scheme; /* `scheme` is for libcurl: with socks5h the proxy resolves names, as Go does for socks5 */
} proxy_schemes[] = { { "http://", "http" }, { "https://", "https" }, { "socks5://", "socks5h" }, { "socks5h://", "socks5h" } };

/* Parses HOST:PORT. `text` begins after the scheme and the user. */
static int set_server(struct kube_proxy *proxy, const char *scheme, const char *text, const char **ret_reason)
{
    char address[PROXY_TEXT_MAX + 16];
    struct kube_url url;
    const char *bracket = text[0] == '[' ? strchr(text, ']') : NULL;
    bool socks = scheme[0] == 's', has_port = strchr(bracket ? bracket : text, ':') != NULL;
    size_t size = strcspn(text, "/");
    if (text[size] != '\0' && text[size + 1] != '\0') {
        *ret_reason = "it must not have a path";
        return LEASEHOLD_ERR_CONFIG;
    }
    snprintf(address, sizeof address, "%s://%.*s", strcmp(scheme, "https") == 0 ? "https" : "http", (int)size, text);
    int error = kube_url_parse(address, &url, ret_reason);
    if (error != 0)
        return error;
    proxy->host = url.host;
    proxy->port = socks && !has_port ? PROXY_SOCKS_PORT : url.port;
    free(url.path_prefix);
    char authority[KUBE_AUTHORITY_MAX];
    proxy->url = kube_text_new("%s://%s", scheme, kube_authority(proxy->host, proxy->port, authority));
    return proxy->url ? 0 : LEASEHOLD_ERR_MEMORY;
}

int kube_proxy_parse(const char *text, struct kube_proxy *ret, const char **ret_reason)
{
    const char *scheme = NULL;
    for (size_t i = 0; i < sizeof proxy_schemes / sizeof proxy_schemes[0] && !scheme; i++) {
        size_t size = strlen(proxy_schemes[i].prefix);
        if (strncasecmp(text, proxy_schemes[i].prefix, size) == 0) {
            scheme = proxy_schemes[i].scheme;
            text += size;
        }
    }
    *ret_reason = "write http://HOST:PORT, https://… or socks5://…";
    if (!scheme || strlen(text) > PROXY_TEXT_MAX)
        return LEASEHOLD_ERR_CONFIG;
    struct kube_proxy proxy = {};
    const char *at = memrchr(text, '@', strcspn(text, "/"));
    if (at && !set_user(&proxy, text, (size_t)(at - text))) {
        kube_proxy_clear(&proxy);
        *ret_reason = "its user or password is not spelled as in a URL (%XX)";
        return LEASEHOLD_ERR_CONFIG;
    }
    int error = set_server(&proxy, scheme, at ? at + 1 : text, ret_reason);
    if (error != 0) {
        kube_proxy_clear(&proxy);
        return error;
    }
    *ret = proxy;
    return 0;
}

/* ---- NO_PROXY ---- */

/* Converts an address to 16 bytes; IPv4 is mapped into IPv6. */
static bool parse_address(const char *text, unsigned char ret[16])
{
    memset(ret, 0, 10);
    memset(ret + 10, 0xff, 2);
    return inet_pton(AF_INET, text, ret + 12) == 1 || inet_pton(AF_INET6, text, ret) == 1;
}

bool kube_host_is_loopback(const char *host)
{
    unsigned char a[16];
    if (strcasecmp(host, "localhost") == 0)
        return true;
    if (!parse_address(host, a))
        return false;
    struct in6_addr six;
    memcpy(&six, a, sizeof six);
    return IN6_IS_ADDR_LOOPBACK(&six) || (IN6_IS_ADDR_V4MAPPED(&six) && a[12] == 127);
}

/* True if `host` is an address in the network "ADDRESS/BITS", such as 10.0.0.0/8. */
static bool is_in_network(const char *address, const char *bits_text, const char *host)
{
    unsigned char network[16], a[16];
    char *end;
    bool four = !strchr(address, ':'), is_same_family = four == !strchr(host, ':');
    if (!parse_address(address, network) || !parse_address(host, a) || !is_same_family)
        return false;

    unsigned long bits = strtoul(bits_text, &end, 10);
    bool is_number = bits_text[0] >= '0' && bits_text[0] <= '9' && *end == '\0';
    if (!is_number || bits > (four ? 32 : 128))
        return false;

    bits += four ? 96 : 0;
    for (unsigned long i = 0; i < bits; i++)
        if (((network[i / 8] ^ a[i / 8]) >> (7 - i % 8)) & 1)
            return false;
    return true;
}

/* Compares the host with one entry of NO_PROXY: "*", NETWORK/BITS, or NAME, .NAME, *.NAME or ADDRESS, each also with :PORT. Changes
 * `entry`. */
static bool matches(char *entry, const char *host, uint16_t port)
{
    unsigned char one[16], other[16];
    if (strcmp(entry, "*") == 0)
        return true;
    char *slash = strchr(entry, '/');
    if (slash) {
        *slash = '\0';
        return is_in_network(entry, slash + 1, host);
    }

    char *colon = strrchr(entry, ':'), *bracket = strrchr(entry, ']');
    bool is_only_colon = colon && strchr(entry, ':') == colon;
    bool follows_bracket = bracket && colon == bracket + 1;
    if (is_only_colon || follows_bracket) {
        if (colon[1] != '\0' && strtoul(colon + 1, NULL, 10) != port)
            return false;
        *colon = '\0';
    }
    if (entry[0] == '[' && bracket) {
        *bracket = '\0';
        entry++;
    }
    if (parse_address(entry, one))
        return parse_address(host, other) && memcmp(one, other, sizeof one) == 0;

    entry += strncmp(entry, "*.", 2) == 0;
    size_t size = strlen(entry), host_size = strlen(host);
    if (size == 0 || host_size < size || strcasecmp(host + host_size - size, entry) != 0)
        return false;
    return entry[0] == '.' ? host_size > size : host_size == size || host[host_size - size - 1] == '.';
}

bool kube_proxy_is_bypassed(const char *list, const char *host, uint16_t port)
{
    if (kube_host_is_loopback(host))
        return true;
    for (size_t size; list && *list != '\0'; list += size + (list[size] == ',')) {
        char entry[PROXY_TEXT_MAX];
        size = strcspn(list, ",");
        size_t start = strspn(list, " \t"), end = size;
        while (end > start && (list[end - 1] == ' ' || list[end - 1] == '\t'))
            end--;
        if (start >= end || end - start >= sizeof entry)
            continue;
        memcpy(entry, list + start, end - start);
        entry[end - start] = '\0';
        if (matches(entry, host, port))
            return true;
    }
    return false;
}

/* ---- the environment ---- */

static const char *find_variable(const struct kube_options *options, const char *upper, const char *lower, const char **ret_name)
{
    const char *value = kube_environment(options, upper);
    *ret_name = value ? upper : lower;
    return value ? value : kube_environment(options, lower);
}

int kube_proxy_of_environment(struct kube_config *c, const struct kube_options *options, char message[MESSAGE_MAX])
{
    const char *name, *ignored, *reason = "";
    if (!c->tls && kube_environment(options, "REQUEST_METHOD"))
        return 0;
    const char *text =
        c->tls ? find_variable(options, "HTTPS_PROXY", "https_proxy", &name) : find_variable(options, "HTTP_PROXY", "http_proxy", &name);
    if (!text || kube_proxy_is_bypassed(find_variable(options, "NO_PROXY", "no_proxy", &ignored), c->host, c->port))
        return 0;
    char *whole = kube_text_new("%s%s", kube_has_scheme(text) ? "" : "http://", text);
    if (!whole)
        return kube_fail_memory(message);
    int error = kube_proxy_parse(whole, &c->proxy, &reason);
    kube_text_free(whole);
    if (error == LEASEHOLD_ERR_MEMORY)
        return kube_fail_memory(message);
    if (error != 0 && !c->ignores_application) /* an application may understand proxies that we do not */
        return kube_fail(message, error, "the proxy of %s, \"%.*s\", cannot be used: %s", name, KUBE_SHOW(strchr(text, '@') ? "…@…" : text),
                         reason);
    return 0;
}
