/* `--http`: opens the status server for the commands that campaign. */
#ifndef LEASEHOLD_CLI_DAEMON_HTTP_H
#define LEASEHOLD_CLI_DAEMON_HTTP_H

#include "cli/options/command.h"

#define HTTP_HELP "serve /livez, /readyz, /leader, /events and /metrics at this address"
#define HTTP_FLAG(help_text) { "http", 0, "ADDRESS:PORT", .help = (help_text) }

/* Opens a socket that listens on `address`. Returns the descriptor, or -1 after printing an error. */
int http_listen(const char *command, const char *address);
/* Sets the options that --http needs. */
void http_prepare(leasehold_options *o);
struct grants;
/* Serves the groups on `listening`, and owns that descriptor from now on. `grants` is that of status_server_open(). Returns NULL after
 * printing an error. */
struct status_server *http_serve(const char *command, int listening, leasehold_group *const *groups, size_t count, struct grants *grants);
/* Sends an event to the clients of /events. Accepts NULL. */
void http_report(struct status_server *p, const leasehold_event *e);

#endif
