#include "lookup.h"

#include <limits.h>
#include <netinet/in.h>
#include <pthread.h>
#include <resolv.h>
#include <semaphore.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/bug.h"

enum { FLAGS_AT = 2, IS_AUTHORITATIVE_ANSWER = 0x84, PATIENCE_S = 30 };

static struct sockaddr_in server;
static void (*after_lookup)(void);
static pthread_key_t key;
static sem_t is_ending;

/* The sanitizer forgets a thread in the last round of destructors. Its key is older, so its destructor comes before this one. */
static void stay(void *value)
{
    static int rounds;
    if (++rounds < PTHREAD_DESTRUCTOR_ITERATIONS) {
        pthread_setspecific(key, value);
        return;
    }

    sem_post(&is_ending);
    for (;;)
        pause();
}

/* Uses the thread's state of the resolver as getaddrinfo() does, but with our name server in place of the machine's. */
static void *ask(void *unused)
{
    unsigned char question[NS_HFIXEDSZ] = {}, answer[NS_PACKETSZ];
    _res = (struct __res_state){ .options = RES_INIT, .retrans = PATIENCE_S, .retry = 1, .nscount = 1, .nsaddr_list = { server } };
    _res._vcsock = -1;
    BUG_UNLESS(res_nsend(&_res, question, sizeof question, answer, sizeof answer) > 0);

    if (after_lookup)
        after_lookup();
    pthread_setspecific(key, &key);
    return unused;
}

static int open_server(void)
{
    socklen_t size = sizeof server;
    server = (struct sockaddr_in){ .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };

    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    BUG_UNLESS(fd >= 0);
    BUG_UNLESS(bind(fd, (struct sockaddr *)&server, size) == 0);
    BUG_UNLESS(getsockname(fd, (struct sockaddr *)&server, &size) == 0);
    return fd;
}

static void answer_once(int fd)
{
    unsigned char message[NS_HFIXEDSZ];
    struct sockaddr_in client;
    socklen_t size = sizeof client;
    BUG_UNLESS(recvfrom(fd, message, sizeof message, 0, (struct sockaddr *)&client, &size) > 0);

    message[FLAGS_AT] = IS_AUTHORITATIVE_ANSWER;
    BUG_UNLESS(sendto(fd, message, sizeof message, 0, (struct sockaddr *)&client, size) > 0);
}

void lookup_leave_ending(void (*work)(void))
{
    pthread_t thread;
    int fd = open_server();
    after_lookup = work;
    BUG_UNLESS(sem_init(&is_ending, 0, 0) == 0);
    BUG_UNLESS(pthread_key_create(&key, stay) == 0);
    BUG_UNLESS(pthread_create(&thread, NULL, ask, NULL) == 0);
    pthread_detach(thread);

    answer_once(fd);
    close(fd);
    BUG_UNLESS(sem_wait(&is_ending) == 0);
}
