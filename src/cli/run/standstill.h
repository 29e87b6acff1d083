/* Notices that the lease has expired while a hypervisor had paused this machine. The kernel's clocks stand still in such a pause, but the
 * hardware clock (RTC) can go on.
 *
 * That clock can also be set, so it counts only while a renewal is overdue, and only its advance since the last renewal. It never prolongs
 * the work. On a machine without a hardware clock, nothing is noticed. */
#ifndef LEASEHOLD_CLI_RUN_STANDSTILL_H
#define LEASEHOLD_CLI_RUN_STANDSTILL_H

#include <stdint.h>

struct standstill {
    int fd;               /* of the hardware clock; -1: none */
    int64_t expires_s;    /* when the hardware clock shows this, kill_at has passed */
    int64_t next_look_ns; /* CLOCK_BOOTTIME at which to call standstill_has_expired(); INT64_MAX: never */
};

struct standstill standstill_open(void);
void standstill_close(struct standstill *s);

/* The lease was renewed, and covers the work until `kill_at_ns` (CLOCK_BOOTTIME). The next renewal is due in `interval_ns`. */
void standstill_renewed(struct standstill *s, int64_t kill_at_ns, int64_t interval_ns);

/* Returns true, once, if the renewal is overdue and kill_at has passed by the hardware clock. */
bool standstill_has_expired(struct standstill *s);

#endif
