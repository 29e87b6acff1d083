/* How `preflight --live` learns the STOPSIGNAL of the application's image, which the API does not show. The releaser has that image, and
 * the kubelet stops it when `doctor` has ended. The image can have the last release, which uses the same texts. */
#ifndef LEASEHOLD_CLI_CLIENT_STOP_SIGNAL_H
#define LEASEHOLD_CLI_CLIENT_STOP_SIGNAL_H

/* The name of the finding by which `doctor` says that no --stop-signal is set. */
#define STOP_SIGNAL_CHECK "stop"
/* With this variable, the releaser only waits for a signal. Then it prints a line with STOP_SIGNAL_ANSWER and the signal's number. */
#define STOP_SIGNAL_QUESTION "_LEASEHOLD_REPORT_STOP_SIGNAL"
#define STOP_SIGNAL_ANSWER "stopped by signal "

#endif
