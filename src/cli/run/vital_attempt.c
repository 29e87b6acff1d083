#include "cli/run/vital_attempt.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <curl/curl.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/environment.h"
#include "base/openssl.h"
#include "cli/daemon/check.h"
#include "io/now.h"
#include "cli/run/vitals.h"
#include "kube/config.h"
#include "supervisor/stand_in.h"

enum { BODY_MAX = 10 << 10, REQUESTS_MAX = 10 };                        /* those of the kubelet */
#define USER_AGENT "kube-probe/1.0 leasehold/" LEASEHOLD_VERSION_STRING /* applications recognise probes by its beginning */
#define HOOK_USER_AGENT "kube-lifecycle/1.0 leasehold/" LEASEHOLD_VERSION_STRING

/* ---- httpGet and tcpSocket ---- */

struct vital_request {
    const struct vital_spec *spec;
    int64_t end_ns;
    CURLM *multi;
    CURL *easy;
    char *url;
    struct curl_slist *headers;
    int count; /* of transfers; each redirect is one more */
    size_t body_size;
    char reason[64];
};

static bool needs_escape(const unsigned char *c, bool is_in_query)
{
    if (*c == '%')
        return !isxdigit(c[1]) || !isxdigit(c[2]);
    bool is_visible = *c > ' ' && *c <= '~';
    return !is_visible || (!is_in_query && strchr("\"<>\\^`{|}", *c));
}

/* The kubelet parses the path as a URL, and replaces its scheme and host. So it asks for "/" if the path is "//health". */
static const char *skip_host(const char *path)
{
    size_t size = strcspn(path, ":/?#");
    if (size > 0 && strncmp(path + size, ":/", 2) == 0)
        path += size + 1;
    else if (strncmp(path, "///", 3) == 0)
        return path;
    return strncmp(path, "//", 2) == 0 ? path + 2 + strcspn(path + 2, "/?#") : path;
}

/* Returns NULL without memory. */
static char *new_url(const struct vital_spec *s)
{
    char authority[KUBE_AUTHORITY_MAX], *url = NULL;
    size_t size;
    FILE *out = open_memstream(&url, &size);
    if (!out)
        return NULL;

    const char *path = skip_host(s->path), *query = path + strcspn(path, "?");
    fprintf(out, "%s://%s/", s->scheme, kube_authority(s->host, (uint16_t)s->port, authority));
    for (const char *c = path + (path[0] == '/'); *c; c++)
        fprintf(out, needs_escape((const unsigned char *)c, c > query) ? "%%%02X" : "%c", (unsigned char)*c);
    fclose(out);
    return url;
}

/* Returns false without memory. */
static bool add_header(struct curl_slist *list, const json_t *header)
{
    const char *name = json_string_value(json_object_get(header, "name")), *value = json_string_value(json_object_get(header, "value"));
    if (!value && strcasecmp(name, "Host") == 0)
        return true;

    /* For libcurl, "NAME:" removes its own header, and "NAME;" sends an empty one. */
    bool has_default = strcasecmp(name, "Accept") == 0 || strcasecmp(name, "User-Agent") == 0;
    char *line, empty = has_default ? ':' : ';';
    if ((value ? asprintf(&line, "%s: %s", name, value) : asprintf(&line, "%s%c", name, empty)) < 0)
        return false;
    bool is_added = curl_slist_append(list, line) != NULL;
    free(line);
    return is_added;
}

static size_t on_body(char *, size_t, size_t size, void *user)
{
    size_t *total = user;
    *total += size;
    return *total < BODY_MAX ? size : 0;
}

/* Returns false without memory. */
static bool begin_transfer(struct vital_request *r, const char *url)
{
    int64_t left_ms = time_max(r->end_ns - now_ns(), 0) / NS_PER_MS + 1;
    r->count++;
    r->body_size = 0;
    curl_easy_setopt(r->easy, CURLOPT_URL, url);
    curl_easy_setopt(r->easy, CURLOPT_TIMEOUT_MS, (long)time_min(left_ms, INT_MAX));
    return curl_multi_add_handle(r->multi, r->easy) == CURLM_OK;
}

static bool has_same_host(const char *one, const char *other)
{
    const char *urls[] = { one, other };
    char *hosts[] = { NULL, NULL };
    for (size_t i = 0; i < 2; i++) {
        CURLU *url = curl_url();
        if (curl_url_set(url, CURLUPART_URL, urls[i], 0) == CURLUE_OK)
            curl_url_get(url, CURLUPART_HOST, &hosts[i], 0);
        curl_url_cleanup(url);
    }

    bool is_same = hosts[0] && hosts[1] && strcmp(hosts[0], hosts[1]) == 0;
    curl_free(hosts[0]);
    curl_free(hosts[1]);
    return is_same;
}

static bool is_redirect(long status)
{
    bool keeps_method = status == 307 || status == 308;
    return keeps_method || (status >= 301 && status <= 303);
}

/* Returns what vital_request_step() does. A redirect to another host is not followed, and is a success. */
static const char *on_answer(struct vital_request *r)
{
    long status = 0;
    char *next = NULL;
    curl_easy_getinfo(r->easy, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(r->easy, CURLINFO_REDIRECT_URL, &next);

    if (status < 200 || status >= 400) {
        snprintf(r->reason, sizeof r->reason, "HTTP status %ld", status);
        return r->reason;
    }
    if (!is_redirect(status) || !next || !has_same_host(r->url, next))
        return "";
    if (strncasecmp(next, "http", 4) != 0)
        return "a redirect to another protocol";
    if (r->count == REQUESTS_MAX) {
        snprintf(r->reason, sizeof r->reason, "stopped after %d redirects", REQUESTS_MAX);
        return r->reason;
    }
    return begin_transfer(r, next) ? NULL : "out of memory";
}

/* Accepts what the kubelet accepts: an end without close_notify, and a server without secure renegotiation. */
static CURLcode relax_tls(CURL *, void *context, void *)
{
    SSL_CTX_set_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_LEGACY_SERVER_CONNECT);
    return CURLE_OK;
}

static void set_options(struct vital_request *r)
{
    CURL *easy = r->easy;
    curl_easy_setopt(easy, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(easy, CURLOPT_PROXY, "");
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, r->headers);
    curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L); /* libcurl ignores our "Connection: close" unless the server repeats it */
    curl_easy_setopt(easy, CURLOPT_USERAGENT, r->spec->is_hook ? HOOK_USER_AGENT : USER_AGENT);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
    curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    curl_easy_setopt(easy, CURLOPT_CAINFO, NULL);
    curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, SSL_CTX_set_options ? relax_tls : NULL);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, &r->body_size);
    curl_easy_setopt(easy, CURLOPT_CONNECT_ONLY, (long)(r->spec->action == VITAL_TCP));
}

bool vital_request_needs_lookup(const struct vital_spec *s)
{
    struct in6_addr bytes;
    if (strcmp(s->host, "localhost") == 0) /* libcurl knows it */
        return false;
    return inet_pton(AF_INET, s->host, &bytes) != 1 && inet_pton(AF_INET6, s->host, &bytes) != 1;
}

struct vital_request *vital_request_new(const struct vital_spec *s)
{
    struct vital_request *r = malloc(sizeof *r);
    if (!r)
        return NULL;

    *r = (struct vital_request){ .spec = s, .easy = curl_easy_init(), .multi = curl_multi_init(), .url = new_url(s) };
    r->headers = curl_slist_append(NULL, "Connection: close");
    bool is_prepared = r->easy && r->multi && r->url && r->headers;
    for (size_t i = 0; is_prepared && i < json_array_size(s->headers); i++)
        is_prepared = add_header(r->headers, json_array_get(s->headers, i));
    if (!is_prepared)
        return vital_request_free(r);

    set_options(r);
    r->end_ns = now_ns() + s->timeout_s * NS_PER_S;
    return begin_transfer(r, r->url) ? r : vital_request_free(r);
}

struct vital_request *vital_request_free(struct vital_request *r)
{
    if (!r)
        return NULL;
    curl_multi_remove_handle(r->multi, r->easy);
    curl_easy_cleanup(r->easy);
    curl_multi_cleanup(r->multi);
    curl_slist_free_all(r->headers);
    free(r->url);
    free(r);
    return NULL;
}

/* The kubelet repeats an HTTPS hook with HTTP if the server speaks that, and leaves out the credentials. Returns false without memory. */
static bool retry_without_tls(struct vital_request *r)
{
    struct curl_slist *kept = r->headers; /* the first one is ours */
    while (kept->next) {
        struct curl_slist *header = kept->next;
        if (strncasecmp(header->data, "Authorization:", strlen("Authorization:")) == 0) {
            kept->next = header->next;
            header->next = NULL;
            curl_slist_free_all(header);
        } else {
            kept = header;
        }
    }

    char *s = r->url + strlen("HTTP");
    memmove(s, s + 1, strlen(s));
    return begin_transfer(r, r->url);
}

static bool may_retry_without_tls(const struct vital_request *r)
{
    return r->spec->is_hook && r->count == 1 && strcmp(r->spec->scheme, "HTTPS") == 0;
}

const char *vital_request_step(struct vital_request *r)
{
    int count;
    CURLMcode error = curl_multi_perform(r->multi, &count);
    if (error != CURLM_OK)
        return curl_multi_strerror(error);
    const CURLMsg *done = curl_multi_info_read(r->multi, &count);
    if (!done)
        return NULL;

    CURLcode code = done->data.result;
    curl_multi_remove_handle(r->multi, r->easy);
    if (code == CURLE_SSL_CONNECT_ERROR && may_retry_without_tls(r))
        return retry_without_tls(r) ? NULL : "out of memory";
    if (code != CURLE_OK && r->body_size < BODY_MAX)
        return curl_easy_strerror(code);
    return r->spec->action == VITAL_TCP ? "" : on_answer(r);
}

static enum vital_result use_network(const struct vital_spec *s)
{
    if (OPENSSL_init_crypto) /* the configuration is the worker's, and may need a provider that our binary lacks */
        OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
    struct vital_request *r = vital_request_new(s);
    if (!r) {
        fprintf(stderr, "out of memory\n");
        return VITAL_UNKNOWN;
    }

    const char *reason;
    while (!(reason = vital_request_step(r)))
        curl_multi_poll(r->multi, NULL, 0, now_ms_until(r->end_ns), NULL);
    enum vital_result result = reason[0] ? VITAL_FAILURE : VITAL_SUCCESS;
    if (result == VITAL_FAILURE)
        fprintf(stderr, "%s\n", reason);
    vital_request_free(r);
    return result;
}

/* ---- exec ---- */

/* Returns only after printing an error. */
static void execute(const struct vital_spec *s, const char *as)
{
    char message[FLAGS_MESSAGE_MAX] = "out of memory";
    size_t count = json_array_size(s->command);
    char **words = calloc(count + 1, sizeof *words);
    for (size_t i = 0; words && i < count; i++)
        words[i] = (char *)(uintptr_t)json_string_value(json_array_get(s->command, i)); /* execve(2) does not write to it */

    if (words)
        check_execute(as, words, message);
    fprintf(stderr, "%s\n", message);
    free(words);
}

void vital_attempt_main(char **words)
{
    const char *text = getenv(VITAL_ATTEMPT_VARIABLE);
    char message[FLAGS_MESSAGE_MAX];
    struct vital_spec spec = { .action = VITAL_NONE };
    for (enum vital_kind kind = 0; words[0] && kind < VITALS; kind++)
        if (strcmp(words[0], vital_spec_names[kind]) == 0 && !vital_spec_read(kind, text, &spec, message))
            _exit(EXIT_USAGE);
    if (spec.action == VITAL_NONE)
        _exit(EXIT_USAGE);

    int out = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3);
    dup2(STDERR_FILENO, STDOUT_FILENO);
    enum vital_result result = VITAL_UNKNOWN;
    if (spec.action == VITAL_EXEC)
        execute(&spec, words[1]);
    else
        result = use_network(&spec);

    if (result == VITAL_UNKNOWN)
        dprintf(out, "?");
    _exit(result == VITAL_SUCCESS ? EXIT_OK : EXIT_FAILED);
}

static void drop_hook_variable(void)
{
    char **variables = environment_with((char *[]){ PRE_STOP_VARIABLE, NULL });
    if (variables)
        environ = variables;
}

/* If `run` cannot run the hook, the stand-in does. It also does so if it is the hook of `run`, and so lacks the variable: the `inject` of
 * 0.1.15 copies the stand-in into the variable. */
[[noreturn]] static void stand_in(char **command, bool run_has_hook)
{
    char message[FLAGS_MESSAGE_MAX];
    if (run_has_hook && stand_in_ask())
        _exit(EXIT_OK);

    drop_hook_variable();
    check_execute(NULL, command, message);
    fprintf(stderr, "%s\n", message);
    _exit(EXIT_FAILED);
}

void vital_attempt_hook_main(char **words)
{
    const char *text = getenv(PRE_STOP_VARIABLE);
    char message[FLAGS_MESSAGE_MAX];
    struct vital_spec spec;
    bool has_hook = text && vital_spec_read_hook(text, &spec, message);
    if (words[0] && words[1])
        stand_in(words + 1, has_hook);
    if (!has_hook)
        _exit(EXIT_USAGE);
    drop_hook_variable();

    /* stdin and stdout belong to CMD. */
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (null >= 0) {
        dup2(null, STDIN_FILENO);
        dup2(null, STDOUT_FILENO);
    }

    if (spec.action == VITAL_HTTP)
        _exit(use_network(&spec) == VITAL_SUCCESS ? EXIT_OK : EXIT_FAILED);
    execute(&spec, NULL);
    _exit(EXIT_FAILED);
}
