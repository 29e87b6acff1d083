/* The messages between a leader and its heirs, with `--outlive` (service/features/heirs.h). There is one form for both directions, in JSON:
 *
 *   {"to": "6b80427ea3c80000", "from": "91d0f25b0c440000", "identity": "b", "place": "…", "able": true, "time": [12, 12],
 *    "echo": [9, 9]}
 *
 * `able`: a standby could take over now. `time` is when it was sent, by CLOCK_BOOTTIME and CLOCK_MONOTONIC_RAW of the sender, in
 * nanoseconds. `echo` is the time of the message that it answers. Only the process that has sent a time understands it.
 *
 * `zone`, `standbys` and `withdrawn` are optional. */
#ifndef LEASEHOLD_WIRE_HEIR_H
#define LEASEHOLD_WIRE_HEIR_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/time.h"
#include "election/withdrawal.h"

enum { HEIR_MESSAGE_MAX = 1024, HEIR_ADDRESS_MAX = 64, HEIR_STANDBYS_MAX = 8 };

struct heir_standbys {
    char at[HEIR_STANDBYS_MAX][HEIR_ADDRESS_MAX]; /* the one that was heard last comes first; "": no more */
};

struct heir_message {
    uint64_t to, from; /* the leader's nonce, and a standby's seat */
    char identity[LEASEHOLD_IDENTITY_MAX + 1];
    uint64_t place; /* digest of the machine, so that the heirs can be on different ones */
    uint64_t zone;  /* digest of the option place; 0: it is not set */
    bool is_able;
    leasehold_time time, echo;
    struct heir_standbys standbys; /* in a leader's answer */
    struct withdrawals withdrawn;  /* if there are any, the message is for all candidates that know the leader `to`, and has no answer */
};

/* Returns the size, or 0 when out of memory. */
size_t heir_write(const struct heir_message *m, char ret[HEIR_MESSAGE_MAX]);
bool heir_parse(const char *text, size_t size, struct heir_message *ret);

struct dialect;

/* The note `address` beside the record: where the leader receives these messages, and for people the identities of its heirs,
 * {"nonce": "…", "address": "10.1.2.9:4041", "heirs": ["b", "c"]}. It has "oneMachine": true only while the leader and all its heirs run on
 * one machine. */
#define HEIR_ADDRESS_NOTE "address"
#define HEIR_SPREAD_ADVICE "start a standby on another machine, for example by deleting the Pod of an heir while another node has room"

/* `heirs`: NULL for those that are not known. */
int heir_put_address(const struct dialect *d, json_t *object, const char *group, uint64_t nonce, const char *address,
                     const char *const heirs[RECORD_HEIRS_MAX], bool is_on_one_machine);
/* Writes the address of the leader with this nonce, or "". */
void heir_read_address(const struct dialect *d, const json_t *object, const char *group, uint64_t nonce, char ret[HEIR_ADDRESS_MAX]);
/* Returns the identities of the heirs of the leader with this nonce, or NULL. The caller owns the array. */
json_t *heir_read_names(const struct dialect *d, const json_t *object, const char *group, uint64_t nonce);
/* Returns true if the leader with this nonce reports that all its heirs run on its machine. */
bool heir_read_one_machine(const struct dialect *d, const json_t *object, const char *group, uint64_t nonce);

/* The note `withdrawn`: {"ids": ["6b80427ea3c80000"]}, see election/withdrawal.h. */
#define HEIR_WITHDRAWN_NOTE "withdrawn"

void heir_read_withdrawals(const struct dialect *d, const json_t *object, const char *group, struct withdrawals *ret);
/* Adds those of `known` that the record needs, and `seat` unless it is 0. `object` is as the server has sent it. If it names no author,
 * nothing is added: a new version would only start all waits again. Returns 1 if the object has changed, 0, or LEASEHOLD_ERR_MEMORY. */
int heir_put_withdrawals(const struct dialect *d, json_t *object, const char *group, const struct withdrawals *known, uint64_t seat);

#endif
