/* Judges an answer of the API server: what it means to the election, and the message that explains a refusal to people.
 *
 * Here: from outcome, status and body to a verdict. Not here: acting on the verdict. */
#ifndef LEASEHOLD_SERVICE_ANSWER_H
#define LEASEHOLD_SERVICE_ANSWER_H

#include <jansson.h>

#include "election/election.h"
#include "settings/options.h"
#include "service_state/transport.h"

struct lock;

/* What the server's clock says of a received object, in microseconds since 1970. */
struct answer_times {
    int64_t written_us;  /* see managers_written_us() */
    int64_t answered_us; /* rounded down; 0: not known, as in the event of a watch */
};

struct verdict {
    enum election_event_kind kind;
    enum election_failure failure;
    int64_t retry_after_ns;
    /* READ, WRITTEN: the lock object, owned by the caller. NULL with READ: the lock does not exist. */
    json_t *object;
    struct record_version version; /* of `object` */
    struct answer_times times;     /* of `object` */
    char message[MESSAGE_MAX];     /* the warning to log; "": none */
};

/* Judges the answer to a GET of the lock. */
void answer_judge_read(const struct lock *lock, const struct transport_answer *answer, struct verdict *ret);

/* Judges the answer to a write of the lock. */
void answer_judge_write(const struct lock *lock, const struct transport_answer *answer, struct verdict *ret);

/* Explains an answer that does not contain the requested object. `verb` is the RBAC verb of the request. */
void answer_explain(const struct lock *lock, const char *verb, const struct transport_answer *answer, char ret[MESSAGE_MAX]);

#endif
