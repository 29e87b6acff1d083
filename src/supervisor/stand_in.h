/* The kubelet's preStop hook is a *stand-in*, which asks `run` to run the real one. So the hook runs only beside a worker, as a child of
 * the keeper. The stand-in waits meanwhile, so that the kubelet's TERM can still cut the hook short.
 *
 *   stand-in --- STAND_IN_SIGNAL, again and again ---> reaper, PID 1 --- CONTROL_POD_ENDS ---> keeper
 *       ^------------------------- STAND_IN_SIGNAL, when no hook runs -------------------------+
 *
 * Not here: the hook itself (keeper_hook.c). */
#ifndef LEASEHOLD_SUPERVISOR_STAND_IN_H
#define LEASEHOLD_SUPERVISOR_STAND_IN_H

#include <signal.h>
#include <sys/signalfd.h>

/* A process ignores it by default, so an answer that comes too late does no harm. */
#define STAND_IN_SIGNAL SIGURG

/* Notifies `run` that its Pod ends, and waits for the answer. Returns false at once if PID 1 is another program, as in a Pod that shares
 * its processes. */
bool stand_in_ask(void);

/* True if stand_in_ask() has sent this signal. */
bool stand_in_has_sent(const struct signalfd_siginfo *info);

#endif
