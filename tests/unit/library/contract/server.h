/* The API server of a row: real/server.c uses the one of run.py, and double/server.c the one in libleasehold-testing. */
#ifndef TESTS_CONTRACT_SERVER_H
#define TESTS_CONTRACT_SERVER_H

#include <leasehold/leasehold.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The only Pod. It runs, is ready, and has an address. run.py has the same values. */
#define POD_NAME "pod-a"
#define POD_LABEL "app=contract"

/* Lets all services of this process use the server, also those without options. */
void server_prepare(void);

/* After this call, the server of `s` has the Pod. */
void server_provide_pod(leasehold_service *s);

/* Lets a moment pass, on the clock of `s` and for other threads. */
void server_pass_time(leasehold_service *s);

#ifdef __cplusplus
}
#endif

#endif
