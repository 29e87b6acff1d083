/* Connects with the API server that the settings name. */
#ifndef LEASEHOLD_LIBRARY_CONNECTION_H
#define LEASEHOLD_LIBRARY_CONNECTION_H

#include "http/http.h"
#include "io/loop.h"
#include "kube/config.h"
#include "settings/options.h"

/* Returns the options for kube_config_load(). `o` may be NULL: defaults. The strings belong to `o` and to the environment. */
struct kube_options connection_options(const leasehold_options *o);

struct connection {
    struct kube_config *config;
    struct loop *loop;
    struct http_transport *http;
};

/* Loads the configuration, and prepares requests. Sends none yet. `report_certificate`: see struct http_options. Returns 0, or a negative
 * error, for which `message` may be "". Call connection_close() in both cases. */
int connection_open(const leasehold_options *o, bool report_certificate, struct connection *ret, char message[MESSAGE_MAX]);
void connection_close(struct connection *c);

/* Returns true while requests wait for the credential plugin of the kubeconfig. Starts the plugin if it has not run yet. Commands whose
 * requests have short time limits dispatch the service until this returns false. Do not call it for a service with a thread. */
bool connection_asks_plugin(leasehold_service *s);

#endif
