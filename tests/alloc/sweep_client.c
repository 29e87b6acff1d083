/* What a client does before it can ask, and its requests to a server on loopback, swept.
 *
 *     sweep_client [STRIDE [FIRST]] [all]     see sweep.h
 *
 * In every run: no crash, no block lost, an error is LEASEHOLD_ERR_MEMORY, every request that was started ends, and a write that reached
 * the server is never told as one that was not sent; with memory back, the server answers. */
#include <arpa/inet.h>
#include <curl/curl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>
#include <yaml.h>

#include "inject.h"
#include "io/clock.h"
#include "http/http.h"
#include "kube/exec.h"
#include "leasehold/errors.h"
#include "sweep.h"

#define MS INT64_C(1000000)
enum { REQUEST_MAX = 4096, LIMIT_MS = 10000, PATIENCE_MS = 30000 };

static const char kubeconfig[] = "current-context: plain\n"
                                 "clusters: [{name: c, cluster: {server: 'http://127.0.0.1:%u', certificate-authority-data: "
                                 "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCllRPT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo=}}]\n"
                                 "contexts:\n"
                                 "- {name: plain, context: {cluster: c, user: plain, namespace: n}}\n"
                                 "- {name: program, context: {cluster: c, user: program}}\n"
                                 "users:\n"
                                 "- {name: plain, user: {token: t}}\n"
                                 "- name: program\n"
                                 "  user:\n"
                                 "    exec:\n"
                                 "      apiVersion: client.authentication.k8s.io/v1\n"
                                 "      command: /bin/true\n"
                                 "      args: [a, b]\n"
                                 "      env: [{name: A, value: b}]\n"
                                 "      interactiveMode: Never\n"
                                 "      provideClusterInfo: true\n";
static const char printed[] = "{\"apiVersion\":\"client.authentication.k8s.io/v1\",\"kind\":\"ExecCredential\",\"status\":"
                              "{\"token\":\"t\",\"expirationTimestamp\":\"2026-01-01T00:00:00Z\"}}";
static char path[32]; /* of the kubeconfig */

/* libyaml loses a list where it cannot take up the node that was to own it: its loader has all the memory it wants. */
int __real_yaml_parser_load(yaml_parser_t *parser, yaml_document_t *document);
int __wrap_yaml_parser_load(yaml_parser_t *parser, yaml_document_t *document);

int __wrap_yaml_parser_load(yaml_parser_t *parser, yaml_document_t *document)
{
    inject_spare();
    int result = __real_yaml_parser_load(parser, document);
    inject_spare_no_more();
    return result;
}

/* What libcurl allocates while it transfers does not fail: 7.88 loses a block then, or divides by zero. What it calls back does. */
CURLMcode __real_curl_multi_socket_action(CURLM *multi, curl_socket_t fd, int mask, int *running);
CURLMcode __wrap_curl_multi_socket_action(CURLM *multi, curl_socket_t fd, int mask, int *running);

CURLMcode __wrap_curl_multi_socket_action(CURLM *multi, curl_socket_t fd, int mask, int *running)
{
    inject_spare_libraries();
    CURLMcode code = __real_curl_multi_socket_action(multi, fd, mask, running);
    inject_spare_libraries_no_more();
    return code;
}

/* ---- the server: processes of their own, whose memory does not run out ---- */

static atomic_uint *writes_seen;

/* One request; false at the end of the connection. */
static bool take(int fd, char text[REQUEST_MAX])
{
    size_t size = 0, whole = 0;
    while (whole == 0 || size < whole) {
        ssize_t n = read(fd, text + size, REQUEST_MAX - 1 - size);
        if (n <= 0)
            return false;
        size += (size_t)n;
        text[size] = '\0';
        const char *end = strstr(text, "\r\n\r\n");
        if (end)
            whole = (size_t)(end + 4 - text) + (text[0] == 'P' ? 2 : 0);
    }
    return true;
}

static void serve(int fd)
{
    static const char object[] = "HTTP/1.1 200 X\r\nContent-Length: 2\r\n\r\n{}";
    static const char stream[] = "HTTP/1.1 200 X\r\nTransfer-Encoding: chunked\r\n\r\n3\r\n{}\n\r\n0\r\n\r\n";
    char text[REQUEST_MAX];
    while (take(fd, text)) {
        bool watch = strstr(text, "watch") != NULL;
        if (text[0] == 'P')
            atomic_fetch_add(writes_seen, 1);
        if (write(fd, watch ? stream : object, watch ? sizeof stream - 1 : sizeof object - 1) < 0)
            return;
    }
}

/* True in a new process, which ends with this one. */
static bool fork_child(void)
{
    pid_t parent = getpid();
    if (fork() != 0)
        return false;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent)
        _exit(0);
    return true;
}

static unsigned begin_server(void)
{
    struct sockaddr_in address = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    socklen_t size = sizeof address;
    int listening = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    writes_seen = mmap(NULL, sizeof *writes_seen, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (bind(listening, (struct sockaddr *)&address, size) != 0 || listen(listening, 16) != 0 ||
        getsockname(listening, (struct sockaddr *)&address, &size) != 0 || writes_seen == MAP_FAILED)
        sweep_fail("no server", "socket");
    if (fork_child()) {
        signal(SIGCHLD, SIG_IGN);
        for (int fd; (fd = accept(listening, NULL, NULL)) >= 0; close(fd))
            if (fork_child()) {
                serve(fd);
                _exit(0);
            }
        _exit(0);
    }
    close(listening);
    return ntohs(address.sin_port);
}

/* ---- one run ---- */

struct run {
    struct kube_config *config;
    struct loop *loop;
    struct http_transport *transport;
    unsigned under_way, answered;
    unsigned writes; /* that may have left */
};

static void on_answer(void *user, const struct transport_answer *answer)
{
    struct run *r = user;
    r->under_way--;
    r->answered += answer->outcome == TRANSPORT_ANSWERED && answer->status == 200;
}

static void on_written(void *user, const struct transport_answer *answer)
{
    struct run *r = user;
    r->writes -= answer->outcome == TRANSPORT_NOT_SENT;
    on_answer(user, answer);
}

static const struct transport_handler reading = { .on_answer = on_answer }, writing = { .on_answer = on_written };

static int start(struct run *r, const struct transport_request *request)
{
    struct transport transport = http_transport_interface(r->transport);
    struct transport_call *call;
    int result = transport.operations->start(transport.data, request, request->body ? &writing : &reading, r, &call);
    if (result == 0) {
        r->under_way++;
        r->writes += request->body != NULL;
    }
    return result;
}

static void finish(struct run *r)
{
    for (int64_t end = clock_now().boot_ns + PATIENCE_MS * MS; r->under_way > 0;) {
        if (clock_now().boot_ns > end)
            sweep_fail("a request never ends", "30 s");
        loop_wait(r->loop, LIMIT_MS * MS);
        loop_dispatch(r->loop);
    }
}

static int load(const char *context, struct kube_config **ret)
{
    char sentence[MESSAGE_MAX];
    const struct kube_options options = { .kubeconfig = path, .context = context, .plugins = KUBE_PLUGINS_YES };
    int result = kube_config_load(&options, ret, sentence);
    if (result < 0 && result != LEASEHOLD_ERR_MEMORY)
        sweep_fail("another error than the documented one", sentence);
    return result;
}

/* A kubeconfig with a program that says who we are, and what the program printed. */
static int learn_by_program(void)
{
    struct kube_config *config;
    struct kube_exec_answer answer;
    char reason[KUBE_EXEC_REASON_MAX];
    int result = load("program", &config);
    if (result < 0)
        return result;
    char *told = kube_exec_info(config->exec, false);
    result = told ? kube_exec_answer_parse("client.authentication.k8s.io/v1", printed, sizeof printed - 1, &answer, reason)
                  : LEASEHOLD_ERR_MEMORY;
    if (result == 0)
        kube_exec_answer_clear(&answer);
    free(told);
    kube_config_free(config);
    /* jansson's parser calls want of memory a syntax error at some places, and loses a byte of a string at others (its issue 362). */
    return result == LEASEHOLD_ERR_PROTOCOL ? LEASEHOLD_ERR_MEMORY : result;
}

/* All that is needed before a request can be made. Returns the first error. */
static int learn(struct run *r)
{
    int result = learn_by_program();
    if (result == 0)
        result = load("plain", &r->config);
    if (result == 0)
        result = loop_new(&r->loop);
    return result == 0 ? http_transport_new(r->loop, r->config, NULL, &r->transport) : result;
}

static unsigned long run_once(unsigned long n, bool all)
{
    static const struct transport_request get = { .method = "GET", .path = "/x", .limit_ns = LIMIT_MS * MS };
    static const struct transport_request put = {
        .method = "PUT", .path = "/x", .content_type = "application/json", .body = "{}", .body_size = 2, .limit_ns = LIMIT_MS * MS
    };
    static const struct transport_request watch = { .method = "GET", .path = "/x?watch=true", .limit_ns = LIMIT_MS * MS, .stream = true };
    struct run r = {};
    unsigned seen = atomic_load(writes_seen);
    inject_arm(n, all);
    int result = learn(&r);
    sweep_expect_memory(result, "another error than the documented one");
    if (result == 0) {
        sweep_expect_memory(start(&r, &get), "no read");
        sweep_expect_memory(start(&r, &put), "no write");
        sweep_expect_memory(start(&r, &watch), "no stream");
        finish(&r);
    }
    unsigned long counted = inject_disarm();
    if (result == 0) {
        r.answered = 0;
        if (start(&r, &put) == 0)
            finish(&r);
        if (r.answered != 1)
            sweep_fail("no answer though memory came back", "PUT");
        if (atomic_load(writes_seen) - seen > r.writes)
            sweep_fail("a write was told as not sent", "PUT");
    }
    http_transport_free(r.transport);
    loop_free(r.loop);
    kube_config_free(r.config);
    return counted;
}

int main(int argc, char **argv)
{
    int fd = memfd_create("kubeconfig", MFD_CLOEXEC);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    if (fd < 0 || dprintf(fd, kubeconfig, begin_server()) < 0)
        sweep_fail("no kubeconfig", path);
    return sweep_main("client", run_once, argc - 1, argv + 1);
}
