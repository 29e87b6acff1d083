/* The messages between a leader and its heirs, with `--outlive` (service/features/heirs.h). There is one form for both directions, in JSON:
 *
 *   {"to": "6b80427ea3c80000", "from": "91d0f25b0c440000", "identity": "b", "place": "…", "able": true, "time": [12, 12],
 *    "echo": [9, 9]}
 *
 * `able`: a standby could take over now. `time` is when it was sent, by CLOCK_BOOTTIME and CLOCK_MONOTONIC_RAW of the sender, in
 * nanoseconds. `echo` is the time of the message that it answers. Only the process that has sent a time understands it.
 *
 * `zone`, `priority`, `standbys`, `withdrawn` and `cutOff` are optional. */
#ifndef LEASEHOLD_WIRE_HEIR_H
#define LEASEHOLD_WIRE_HEIR_H

#include <jansson.h>
#include <stddef.h>

#include "base/time.h"
#include "election/withdrawal.h"

enum { HEIR_MESSAGE_MAX = 1024, HEIR_ADDRESS_MAX = 64, HEIR_STANDBYS_MAX = 8, HEIR_KEY_SIZE = 33 };

struct heir_standbys {
    char at[HEIR_STANDBYS_MAX][HEIR_ADDRESS_MAX]; /* the one that was heard last comes first; "": no more */
};

struct heir_message {
    uint64_t to, from; /* the leader's nonce, and a standby's seat */
    char identity[LEASEHOLD_IDENTITY_MAX + 1];
    uint64_t place; /* digest of the machine, so that the heirs can be on different ones */
    uint64_t zone;  /* digest of the option place; 0: it is not set */
    int32_t priority;
    bool is_able;
    bool is_cut_off; /* in a leader's answer: the server does not answer the leader */
    leasehold_time time, echo;
    struct heir_standbys standbys; /* in a leader's answer */
    struct withdrawals withdrawn;  /* if there are any, the message is for all candidates that know the leader `to`, and has no answer */
};

/* Returns the size, or 0 when out of memory. */
size_t heir_write(const struct heir_message *m, char ret[HEIR_MESSAGE_MAX]);
bool heir_parse(const char *text, size_t size, struct heir_message *ret);
/* Reads only `to` and `from`, with which heir_write() begins. They choose the key, so the text is not checked yet, and no JSON parser may
 * see it. */
bool heir_peek(const char *text, size_t size, uint64_t *ret_to, uint64_t *ret_from);

struct dialect;

/* The note `address` beside the record: where the leader receives these messages, and for people the identities of its heirs,
 * {"nonce": "…", "address": "10.1.2.9:4041", "heirs": ["b", "c"]}. `key`, `pod`, `place` and `oneMachine` are optional. */
#define HEIR_ADDRESS_NOTE "address"
#define HEIR_SPREAD_ADVICE "start a standby on another machine, for example by deleting the Pod of an heir while another node has room"
#define HEIR_UDP_ADVICE "allow UDP between the candidates on port %s, for example in their NetworkPolicy"

/* What that note says of the leader's process. */
struct heir_leader {
    uint64_t nonce;                 /* 0: there is no note */
    char address[HEIR_ADDRESS_MAX]; /* "": not known */
    char key[HEIR_KEY_SIZE];        /* signs the messages to it, from it and about it; "": it has a key file */
    uint64_t pod, place;            /* digests of its Pod's uid and of its machine's boot ID; 0: not known */
    bool is_on_one_machine;         /* with all its heirs */
};

/* `heirs`: NULL for those that are not known. */
int heir_put_leader(const struct dialect *d, json_t *object, const char *group, const struct heir_leader *leader,
                    const char *const heirs[RECORD_HEIRS_MAX]);
/* The note can be that of an earlier leader, so compare its nonce with the record's. */
struct heir_leader heir_read_leader(const struct dialect *d, const json_t *object, const char *group);
/* Returns the identities of the heirs of the leader with this nonce, or NULL. The caller owns the array. */
json_t *heir_read_names(const struct dialect *d, const json_t *object, const char *group, uint64_t nonce);
/* Returns the port in an address, for HEIR_UDP_ADVICE. */
const char *heir_port_of(const char *address);

/* The note `withdrawn`: {"ids": ["6b80427ea3c80000"]}, see election/withdrawal.h. */
#define HEIR_WITHDRAWN_NOTE "withdrawn"

void heir_read_withdrawals(const struct dialect *d, const json_t *object, const char *group, struct withdrawals *ret);
/* Adds those of `known` that the record needs, and `id` unless it is 0. `object` is as the server has sent it. If it names no author,
 * nothing is added: a new version would only start all waits again. Returns 1 if the object has changed, 0, or LEASEHOLD_ERR_MEMORY. */
int heir_put_withdrawals(const struct dialect *d, json_t *object, const char *group, const struct withdrawals *known, uint64_t id);

#endif
