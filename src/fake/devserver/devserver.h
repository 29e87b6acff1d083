/* The development API server: an object store (src/fake/store) behind HTTP/1.1, small enough to embed.
 *
 * Here: what kubectl and electors need of a kube-apiserver on a developer's machine, and faults on demand for tests. Not here: the rules
 * for objects and writes (src/fake/store), authentication (every client on the machine has all rights), persistence (objects live as long
 * as the process), TLS. docs/dev-server.md describes the server for users. */
#ifndef LEASEHOLD_FAKE_DEVSERVER_DEVSERVER_H
#define LEASEHOLD_FAKE_DEVSERVER_DEVSERVER_H

#include <stddef.h>
#include <stdint.h>

enum {
    DEVSERVER_CONNECTIONS_DEFAULT = 16384,     /* open connections; fewer if the limit of file descriptors is lower */
    DEVSERVER_BACKLOG = 4096,                  /* connections that wait to be accepted */
    DEVSERVER_WATCH_BUFFER_BYTES = 256 * 1024, /* a watch reads further events only while fewer bytes than this wait to be sent */
    DEVSERVER_WATCH_S = 1800,                  /* duration of a watch without timeoutSeconds; it is extended by up to as much again */
    DEVSERVER_WATCH_S_MAX = 86400,             /* longest timeoutSeconds */
    DEVSERVER_BOOKMARK_S = 60,                 /* between bookmarks */
    DEVSERVER_ALLOW_HOSTS_MAX = 16,            /* further Host headers */
    DEVSERVER_FAULT_RULES_MAX = 256,
    DEVSERVER_FAULT_MS_MAX = 3600 * 1000, /* the longest duration of a fault */
    DEVSERVER_HELD_MAX = 10000            /* requests that faults hold back at the same time; more get a 503 */
};

struct devserver;
struct json_t;

/* Parses a body of YAML. Returns a new value, or NULL with a message in error. */
typedef struct json_t *devserver_read_yaml(const char *text, size_t size, char *error, size_t error_size);

/* A field that is 0 means the default. Strings are borrowed until devserver_open() returns. */
struct devserver_options {
    const char *listen;             /* "127.0.0.1:0", "[::1]:8080"; NULL: 127.0.0.1 and any free port */
    bool enable_faults;             /* serve POST, GET and DELETE of /leasehold/faults; else they get a 404 */
    const char *const *allow_hosts; /* ends with NULL: Host headers to accept beside loopback ones; without a port, any port matches */
    size_t connections_max;
    size_t watches_max;
    size_t objects_max;
    size_t bytes_max;               /* memory of all objects together */
    size_t history_max;             /* changes kept for each kind */
    const char *version;            /* for /version; NULL: "unknown" */
    devserver_read_yaml *read_yaml; /* NULL: bodies are JSON or protobuf */
};

/* Opens the listening socket, and an empty store with the namespaces `default` and `kube-system`. Clients can connect from now on, but
 * get answers only once devserver_run() is called. Reads the wall clock once, for the first resourceVersion. Returns 0 and fills *ret,
 * or -1 with one message in error. */
int devserver_open(const struct devserver_options *options, struct devserver **ret, char *error, size_t error_size);

/* The address on which the server listens, such as "127.0.0.1:34567". Lives as long as the server. */
const char *devserver_address(const struct devserver *d);

/* Serves requests on the calling thread until devserver_stop(). Returns 0, or -1 when the event loop failed. */
int devserver_run(struct devserver *d);

/* Makes devserver_run() return. If it does not run, its next call returns at once. May be called from any thread and from a signal
 * handler. */
void devserver_stop(struct devserver *d);

/* Closes all connections and frees the server. d may be NULL. Returns NULL. */
struct devserver *devserver_close(struct devserver *d);

#endif
