/* The arguments of the rows. A row has at most one object of each part below. The first function that needs the object makes it, and the
 * end of the row frees it. For example, leader() brings the group of candidate() into another state, and needs service() and options(). */
#ifndef TESTS_CONTRACT_FIXTURES_H
#define TESTS_CONTRACT_FIXTURES_H

#include <leasehold/cluster.h>
#include <leasehold/leasehold.h>

#include "row.h"
#include "server.h"

#ifdef __cplusplus
extern "C" {
#endif

#define SECOND_NS UINT64_C(1000000000)
#define LEASE_NS (600 * SECOND_NS) /* of options() */

/* The sizes that the headers call enough. */
enum { IDENTITY_SIZE = 256, ADDRESS_SIZE = 64 };

/* Runs the service `s` until the condition holds. */
#define AWAIT(s, condition)                                                                                                                \
    while (!(condition))                                                                                                                   \
    run_briefly(s)
void run_briefly(leasehold_service *s);

/* For row.c. Each row has another number. */
void fixtures_open(int row_number);
void fixtures_close(void);

/* ---- results ---- */

/* Places for the results of calls. At first the structs have their `size`, and the other bytes are UNWRITTEN. Fixtures never write here.
 * The end of the row frees the handles that a call has written. */
enum { UNWRITTEN = '#' };
extern struct results {
    leasehold_options *options;
    leasehold_service *service;
    leasehold_group *group;
    leasehold_roster *roster;
    leasehold_members *members;
    leasehold_cluster *cluster;
    leasehold_view *view;
    const leasehold_event *event;
    struct leasehold_term term;
    struct leasehold_record record;
    struct leasehold_statistics statistics;
    size_t index;
    uint64_t id;
    char text[32768];
} out;

bool out_is_unchanged(void);

/* Predicates for SATISFIES(). */
bool has_text(const char *text);
bool is_null_or_empty(const char *text);
bool is_not_null(const void *pointer);
bool is_not_zero(uint64_t number);

/* ---- names and files ---- */

const char *group_name(void); /* no other row uses it */
const char *repeated(char letter, size_t count);
const char *file_with(const char *content); /* returns the path */

/* ---- options of the service or cluster ---- */

leasehold_options *options(void); /* the identity is POD_NAME, and the lease is so long that it never expires in a row */
leasehold_options *options_with(const char *name, const char *value);

/* ---- other options, such as overrides ---- */

leasehold_options *defaults(void);
leasehold_options *defaults_with(const char *name, const char *value);
leasehold_options *contradicting_options(void);

/* ---- service ---- */

leasehold_service *service(void);
leasehold_service *threaded_service(void);
leasehold_service *stopping_service(void);
leasehold_service *closed_service(void);
void free_service(void);

/* Runs the service until an event of this kind comes, and drops the events before it. */
const leasehold_event *await_event(int kind);

/* ---- group ---- */

leasehold_group *candidate(void); /* has sent no request yet */
leasehold_group *observer(void);
leasehold_group *leader(void);          /* in term 1 */
leasehold_group *resigned_leader(void); /* its STOP_WORK is unread */
leasehold_group *closed_group(void);
leasehold_group *orphaned_group(void); /* led when its service was freed */

/* ---- roster and its members ---- */

leasehold_roster *roster(void);   /* has sent no request yet */
leasehold_members *members(void); /* only POD_NAME */

/* ---- cluster and its view ---- */

leasehold_cluster *cluster(void); /* not started */
leasehold_cluster *started_cluster(void);
leasehold_service *service_of_cluster(void);
leasehold_view *view(void);
leasehold_view *leading_view(void);

#ifdef __cplusplus
}
#endif

#endif
