/* Whether requests go through the proxy.
 *
 * Usually the configuration says so. But the proxy of an application may be the only way to the server, or may not reach it at all. Then
 * there are two routes. The direct one is first, they take turns after each failure, and the first answer decides for good. So an outage of
 * the server never sends requests to a proxy that was not needed. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>

#include "http/internal.h"
#include "leasehold/errors.h"

constexpr int64_t FIRST_ROUTE_NS = 2 * NS_PER_S; /* longest time to connect while another route can be tried */

static bool is_address(const char *host)
{
    unsigned char bytes[sizeof(struct in6_addr)];
    return inet_pton(AF_INET, host, bytes) == 1 || inet_pton(AF_INET6, host, bytes) == 1;
}

static int open_route(struct http_transport *transport, struct http_route *route, resolver_fn *on_resolved)
{
    const struct kube_config *config = transport->config;
    const struct kube_proxy *proxy = route->proxy;
    const char *scheme = config->tls ? "https" : "http", *first = proxy ? proxy->host : config->host;
    const char *by = config->ignores_application ? " directly, or by the proxy " : " by the proxy ";
    char server[KUBE_AUTHORITY_MAX];
    kube_authority(config->host, config->port, server);
    if (asprintf(&route->origin, "%s://%s%s%s", scheme, server, proxy ? by : "", proxy ? proxy->url : "") < 0) {
        route->origin = NULL;
        return LEASEHOLD_ERR_MEMORY;
    }
    route->port = proxy ? proxy->port : config->port;
    if (!is_address(first))
        return resolver_new(transport->loop, first, &route->addresses, on_resolved, transport, &route->resolver);
    addresses_add(&route->addresses, first);
    return 0;
}

int http_routes_open(struct http_transport *transport, resolver_fn *on_resolved)
{
    const struct kube_config *config = transport->config;
    struct http_route *direct = &transport->routes[0], *proxied = &transport->routes[1];
    bool has_both = config->proxy.url && config->ignores_application;
    *direct = (struct http_route){ .other = has_both ? proxied : NULL };
    *proxied = (struct http_route){ .proxy = &config->proxy, .other = has_both ? direct : NULL };
    transport->route = config->proxy.url && !has_both ? proxied : direct;

    int error = open_route(transport, transport->route, on_resolved);
    return error == 0 && has_both ? open_route(transport, proxied, on_resolved) : error;
}

void http_routes_close(struct http_transport *transport)
{
    for (size_t i = 0; i < sizeof transport->routes / sizeof *transport->routes; i++) {
        resolver_free(transport->routes[i].resolver);
        free(transport->routes[i].origin);
    }
}

void http_route_failed(const struct transport_call *call)
{
    if (!call->route->other)
        return;
    call->transport->route = call->route->other;
    http_pump_soon(call->transport);
}

void http_route_works(const struct transport_call *call)
{
    struct http_route *route = call->route;
    if (!route->other)
        return;
    call->transport->route = route;
    route->other->other = NULL;
    route->other = NULL;
}

int64_t http_route_connect_ns(const struct transport_call *call, int64_t left_ns)
{
    return call->route->other && !call->rerouted ? time_min(left_ns / 2, FIRST_ROUTE_NS) : left_ns;
}
