/* Kubeconfigs against a TLS front (tests/tls_front.py), which passes requests on to a plain server of this process. Certificates are made
 * by the openssl command when the test starts. */
#ifndef TESTS_UNIT_IO_TLS_WORLD_H
#define TESTS_UNIT_IO_TLS_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <sys/types.h>

#include <cmocka.h>

#include "harness.h"

extern char folder[64];       /* with the certificates, see tests/tls_front.py */
extern struct server backend; /* behind the front */
extern struct client client;  /* between open_config() and close_config() */
extern struct kube_config *config;
extern struct kube_overrides overrides; /* of load_config() */

/* Makes the certificates, and starts the backend. For a group's setup; tls_world_remove() is its teardown. */
int tls_world_make(server_fn *serve);
int tls_world_remove(void **state);

struct front {
    pid_t pid;
    int input, output; /* its end comes when input is closed */
    unsigned port;
};

/* Starts a front on front->port, or on a free port if that is 0. `more` is an option with its value, or NULL. */
void front_start(struct front *front, const char *certificate, const char *more, const char *value);
/* Starts a front that requires a client certificate of this authority, and a token of this file. */
void front_start_strict(struct front *front, const char *authority, const char *tokens);
void front_stop(struct front *front);

/* Writes a file of the folder. */
void put(const char *name, const char *text);
/* The contents of a file of the folder as base64. */
const char *data_of(const char *name);

/* Loads a kubeconfig with these fields. */
void load_config(const char *server, const char *cluster, const char *user);
/* The same, and opens the client with it. */
void open_config(const char *server, const char *cluster, const char *user);
void close_config(void);

/* Makes one GET through the front, and compares the result. `words` is a part of the sentence, or NULL for an answer with `status`. */
void expect_by(const struct front *front, const char *host, const char *cluster, const char *user, enum transport_outcome outcome,
               int status, const char *words);
/* The same with the host 127.0.0.1. */
void expect(const struct front *front, const char *cluster, const char *user, enum transport_outcome outcome, int status,
            const char *words);

#endif
