/* Which start of the machine this is. */
#ifndef LEASEHOLD_IO_MACHINE_H
#define LEASEHOLD_IO_MACHINE_H

enum { MACHINE_ID_SIZE = 36 };

/* Reads the id of this start of the kernel, as in "3b6f…", see random(4). Returns false if /proc cannot be read. */
bool machine_boot_id(char ret[MACHINE_ID_SIZE + 1]);

#endif
