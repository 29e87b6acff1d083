/* Load for an API server: writes as electors make them, and watchers of one Lease.
 *
 *     bench_load put CLIENTS SECONDS URL [CA-FILE]       each client renews a Lease of its own, one write after the other
 *     bench_load watch WATCHERS CHANGES URL [CA-FILE]    from the sending of a change until the last watcher has it
 *
 * Prints numbers, one a line: milliseconds that a write took, or that a change took to reach all. TOKEN in the environment: a bearer
 * token. Each client and each watcher has a connection of its own, HTTP/1.1. */
#include <curl/curl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

#define LEASES "/apis/coordination.k8s.io/v1/namespaces/default/leases"

enum { ANSWER_MAX = 65536, WRITES_MAX = 1000000, PATIENCE_MS = 60000, EVENTS_A_TURN = 256, PAUSE_MS = 100 };

static const char *url, *authority;
static struct curl_slist *headers;

[[noreturn]] static void fail(const char *what, const char *why)
{
    fprintf(stderr, "load: %s: %s\n", what, why);
    exit(1);
}

static double now_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static CURL *client(const char *path, curl_write_callback on_data, void *user)
{
    char target[1024];
    CURL *c = curl_easy_init();
    snprintf(target, sizeof target, "%s%s", url, path);
    curl_easy_setopt(c, CURLOPT_URL, target);
    curl_easy_setopt(c, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(c, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(c, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, on_data);
    curl_easy_setopt(c, CURLOPT_WRITEDATA, user);
    if (authority)
        curl_easy_setopt(c, CURLOPT_CAINFO, authority);
    return c;
}

/* ---- writes ------------------------------------------------------------------------------------------------------- */

struct writer {
    char name[32], version[64], answer[ANSWER_MAX];
    size_t size;
    CURL *curl;
    pthread_t thread;
    double until_ms;
    float *took_ms;
    size_t count;
};

static size_t keep_answer(char *data, size_t one, size_t size, void *user)
{
    struct writer *w = user;
    if (w->size + size >= sizeof w->answer)
        return 0;
    memcpy(w->answer + w->size, data, size);
    w->size += size;
    w->answer[w->size] = '\0';
    return one * size;
}

/* Creates the Lease or renews it, from the version of the answer before. */
static void write_lease(struct writer *w, int number)
{
    static const char *const mark = "\"resourceVersion\":\"";
    char target[1024], body[1024], version[100] = "";
    long status = 0;
    bool create = !w->version[0];
    if (!create)
        snprintf(version, sizeof version, ",\"resourceVersion\":\"%s\"", w->version);
    snprintf(body, sizeof body,
             "{\"apiVersion\":\"coordination.k8s.io/"
             "v1\",\"kind\":\"Lease\",\"metadata\":{\"name\":\"%s\"%s},\"spec\":{\"holderIdentity\":\"load\","
             "\"leaseDurationSeconds\":15,\"leaseTransitions\":%d}}",
             w->name, version, number);
    snprintf(target, sizeof target, "%s" LEASES "%s%s", url, create ? "" : "/", create ? "" : w->name);
    curl_easy_setopt(w->curl, CURLOPT_URL, target);
    curl_easy_setopt(w->curl, CURLOPT_CUSTOMREQUEST, create ? "POST" : "PUT");
    curl_easy_setopt(w->curl, CURLOPT_POSTFIELDS, body);
    w->size = 0;
    CURLcode result = curl_easy_perform(w->curl);
    curl_easy_getinfo(w->curl, CURLINFO_RESPONSE_CODE, &status);
    if (result != CURLE_OK || status >= 300)
        fail(w->name, result != CURLE_OK ? curl_easy_strerror(result) : w->answer);
    const char *found = strstr(w->answer, mark);
    if (!found || sscanf(found + strlen(mark), "%63[0-9]", w->version) != 1)
        fail(w->name, "no resourceVersion in the answer");
}

static void writer_begin(struct writer *w, int number)
{
    snprintf(w->name, sizeof w->name, "load-%d-%d", (int)getpid(), number);
    w->curl = client(LEASES, keep_answer, w);
    write_lease(w, 0);
}

static void *write_on(void *data)
{
    struct writer *w = data;
    for (double began = now_ms(), ended; began < w->until_ms && w->count < WRITES_MAX; began = ended) {
        write_lease(w, (int)w->count + 1);
        ended = now_ms();
        w->took_ms[w->count++] = (float)(ended - began);
    }
    return NULL;
}

static void put(int clients, int seconds)
{
    struct writer *writers = calloc((size_t)clients, sizeof *writers);
    for (int i = 0; i < clients; i++) {
        writer_begin(&writers[i], i);
        writers[i].took_ms = calloc(WRITES_MAX, sizeof *writers->took_ms); /* pages come as they are used */
    }
    double until_ms = now_ms() + seconds * 1e3;
    for (int i = 0; i < clients; i++) {
        writers[i].until_ms = until_ms;
        if (pthread_create(&writers[i].thread, NULL, write_on, &writers[i]) != 0)
            fail("thread", "not started");
    }
    for (int i = 0; i < clients; i++) {
        pthread_join(writers[i].thread, NULL);
        for (size_t j = 0; j < writers[i].count; j++)
            printf("%.3f\n", (double)writers[i].took_ms[j]);
    }
}

/* ---- watchers ----------------------------------------------------------------------------------------------------- */

static struct crowd {
    CURLM *multi;
    int epoll, told;
    double timer_ms; /* < 0: none */
} crowd;

/* One event a write and a line an event: so many have it as there were ends of lines. */
static size_t count_events(char *data, size_t one, size_t size, void *)
{
    for (const char *at = data; (at = memchr(at, '\n', size - (size_t)(at - data))); at++)
        crowd.told++;
    return one * size;
}

static int on_socket(CURL *, curl_socket_t fd, int what, void *, void *known)
{
    struct epoll_event event = { .events = (what & CURL_POLL_IN ? EPOLLIN : 0U) | (what & CURL_POLL_OUT ? EPOLLOUT : 0U), .data.fd = fd };
    epoll_ctl(crowd.epoll, what == CURL_POLL_REMOVE ? EPOLL_CTL_DEL : known ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, fd, &event);
    curl_multi_assign(crowd.multi, fd, what == CURL_POLL_REMOVE ? NULL : &crowd);
    return 0;
}

static int on_timer(CURLM *, long timeout_ms, void *)
{
    crowd.timer_ms = timeout_ms < 0 ? -1 : now_ms() + (double)timeout_ms;
    return 0;
}

/* Until so many events were told. */
static void listen_for(int events)
{
    struct epoll_event ready[EVENTS_A_TURN];
    double until_ms = now_ms() + (double)PATIENCE_MS;
    int running;
    while (crowd.told < events) {
        double now = now_ms(), next = crowd.timer_ms >= 0 && crowd.timer_ms < until_ms ? crowd.timer_ms : until_ms;
        if (now >= until_ms)
            fail("watchers", "an event did not come");
        int count = epoll_wait(crowd.epoll, ready, EVENTS_A_TURN, next > now ? (int)(next - now) + 1 : 0);
        for (int i = 0; i < count; i++)
            curl_multi_socket_action(crowd.multi, ready[i].data.fd, 0, &running);
        if (crowd.timer_ms >= 0 && now_ms() >= crowd.timer_ms) {
            crowd.timer_ms = -1;
            curl_multi_socket_action(crowd.multi, CURL_SOCKET_TIMEOUT, 0, &running);
        }
    }
}

static void watch(int watchers, int changes)
{
    struct writer *w = calloc(1, sizeof *w);
    writer_begin(w, 0);
    crowd = (struct crowd){ .multi = curl_multi_init(), .epoll = epoll_create1(EPOLL_CLOEXEC), .timer_ms = -1 };
    curl_multi_setopt(crowd.multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl_multi_setopt(crowd.multi, CURLMOPT_TIMERFUNCTION, on_timer);
    char path[300];
    snprintf(path, sizeof path, LEASES "?watch=true&fieldSelector=metadata.name%%3D%s", w->name);
    for (int i = 1; i <= watchers; i++) {
        curl_multi_add_handle(crowd.multi, client(path, count_events, NULL));
        listen_for(i); /* the present state comes first */
    }
    for (int i = 0; i < changes; i++) {
        const struct timespec pause = { .tv_nsec = PAUSE_MS * 1000000L };
        nanosleep(&pause, NULL);
        crowd.told = 0;
        double began = now_ms();
        write_lease(w, i + 1);
        listen_for(watchers);
        printf("%.3f\n", now_ms() - began);
    }
}

int main(int argc, char **argv)
{
    if (argc < 5 || atoi(argv[2]) < 1 || atoi(argv[3]) < 1)
        fail("usage", "bench_load put|watch COUNT SECONDS|CHANGES URL [CA-FILE]");
    char bearer[4096];
    url = argv[4];
    authority = argv[5];
    curl_global_init(CURL_GLOBAL_DEFAULT);
    headers = curl_slist_append(NULL, "Content-Type: application/json");
    if (getenv("TOKEN")) {
        snprintf(bearer, sizeof bearer, "Authorization: Bearer %s", getenv("TOKEN"));
        headers = curl_slist_append(headers, bearer);
    }
    (strcmp(argv[1], "put") == 0 ? put : watch)(atoi(argv[2]), atoi(argv[3]));
    return 0;
}
