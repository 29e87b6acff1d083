/* Finds the lock that release 11f9713e and earlier ones take with a settings file. They know neither YAML nor profiles, and use Camel's
 * prefix of a Lease as its name. A group that has used this lock is refused (service/features/other_locks.c).
 *
 * These rules describe released programs, mistakes included. Do not improve them. */
#ifndef LEASEHOLD_CAMEL_FORMER_H
#define LEASEHOLD_CAMEL_FORMER_H

#include "settings/options.h"

/* Sets namespace, lock and lock-name in `o`, which is empty but for other_names. Returns 0, LEASEHOLD_ERR_MEMORY, or LEASEHOLD_ERR_OPTION
 * if those releases reject the file. Only keys and these three values are checked, since other values may depend on the machine. */
int former_read(leasehold_options *o, const char *text, size_t size);

#endif
