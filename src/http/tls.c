/* Sets libcurl's options for TLS and for the proxy, from the Kubernetes configuration. */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "base/fd.h"
#include "http/internal.h"
#include "leasehold/errors.h"

/* libcurl has CURLOPT_SSLCERT_BLOB and CURLOPT_SSLKEY_BLOB since 7.71, and CURLOPT_CAINFO_BLOB since 7.77. */
#define HTTP_TLS_HAS_BLOBS (LIBCURL_VERSION_NUM >= 0x074d00)

static int make_memfd(const struct kube_bytes *bytes, int *ret_fd)
{
    if (!bytes->data)
        return 0;
    int fd = memfd_create("leasehold-certificate", MFD_CLOEXEC);
    if (fd < 0)
        return LEASEHOLD_ERR_SYSTEM;
    for (size_t done = 0; done < bytes->size;) {
        ssize_t n = write(fd, bytes->data + done, bytes->size - done);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0) {
            fd_close(fd);
            return LEASEHOLD_ERR_SYSTEM;
        }
        done += (size_t)n;
    }
    *ret_fd = fd;
    return 0;
}

/* True if the folder contains names like "3513523f.0", by which OpenSSL finds a single certificate when it needs it. */
static bool folder_is_hashed(const char *path)
{
    DIR *folder = path ? opendir(path) : NULL;
    if (!folder)
        return false;
    bool hashed = false;
    struct dirent *entry;
    while (!hashed && (entry = readdir(folder)))
        hashed = strspn(entry->d_name, "0123456789abcdef") == 8 && strcmp(entry->d_name + 8, ".0") == 0;
    closedir(folder);
    return hashed;
}

/* True if the machine's certificate store is a folder with such names, and libcurl can use it alone, without the store's file. */
static bool has_folder(void)
{
#if LIBCURL_VERSION_NUM >= 0x074600
    const curl_version_info_data *info = curl_version_info(CURLVERSION_NOW);
    return info->age >= CURLVERSION_SEVENTH && folder_is_hashed(info->capath);
#else
    return false;
#endif
}

void http_tls_widen(struct http_transport *transport)
{
    const char *machine_file = NULL; /* libcurl takes our authorities in the place of its file, but in addition to its folder */
#if LIBCURL_VERSION_NUM >= 0x074600
    const curl_version_info_data *info = curl_version_info(CURLVERSION_NOW);
    if (info->age >= CURLVERSION_SEVENTH && !transport->store_is_folder)
        machine_file = info->cainfo;
#endif
    kube_certificates_widen(transport->certificates, machine_file);
}

void http_tls_open(struct http_transport *transport)
{
    transport->store_is_folder = has_folder();
    transport->by_files = transport->by_files || !HTTP_TLS_HAS_BLOBS;
}

/* Makes memfds of the certificates, if they are passed to libcurl as files. Returns 0, or LEASEHOLD_ERR_SYSTEM with errno. */
static int prepare(const struct http_transport *transport, struct kube_reading *reading)
{
    int error = 0;
    if (!transport->by_files)
        return 0;
    if (reading->ca_fd < 0)
        error = make_memfd(&reading->ca, &reading->ca_fd);
    if (error == 0 && reading->certificate_fd < 0)
        error = make_memfd(&reading->certificate, &reading->certificate_fd);
    if (error == 0 && reading->key_fd < 0)
        error = make_memfd(&reading->key, &reading->key_fd);
    return error;
}

void http_tls_close(struct http_transport *transport)
{
    transport->certificate_fd = fd_close(transport->certificate_fd);
    transport->key_fd = fd_close(transport->key_fd);
}

int http_tls_replace(struct http_transport *transport, const struct kube_bytes *certificate, const struct kube_bytes *key)
{
    int certificate_fd = -1, key_fd = -1;
    if (!transport->by_files)
        return 0;
    int error = make_memfd(certificate, &certificate_fd);
    if (error == 0)
        error = make_memfd(key, &key_fd);
    if (error != 0) {
        fd_close(certificate_fd);
        return error;
    }
    /* Open the new files before closing the old ones, so that their numbers differ. By these names libcurl distinguishes connections made
     * with the old certificate from new ones. */
    http_tls_close(transport);
    transport->certificate_fd = certificate_fd;
    transport->key_fd = key_fd;
    return 0;
}

/* Passes one certificate or key to libcurl, from memory or as a file. */
static CURLcode set_one(struct transport_call *call, const struct kube_bytes *bytes, CURLoption blob_option, CURLoption file_option, int fd)
{
    char path[32];
    if (!bytes->data)
        return CURLE_OK;
#if HTTP_TLS_HAS_BLOBS
    if (!call->transport->by_files) {
        /* The call keeps its reading alive, so libcurl needs no copy. A plugin's certificate can be replaced during the call, so it is
         * copied. */
        const struct kube_reading *held = call->certificates;
        bool stays = bytes == &held->ca || bytes == &held->certificate || bytes == &held->key;
        struct curl_blob blob = { bytes->data, bytes->size, stays ? CURL_BLOB_NOCOPY : CURL_BLOB_COPY };
        return curl_easy_setopt(call->easy, blob_option, &blob);
    }
#else
    (void)blob_option;
#endif
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    return curl_easy_setopt(call->easy, file_option, path); /* libcurl copies the path */
}

#if HTTP_TLS_HAS_BLOBS
#define HTTP_TLS_BLOB(option) option
#else
#define HTTP_TLS_BLOB(option) CURLOPT_LASTENTRY
#endif

/* Returns the value of CURLOPT_CAPATH and CURLOPT_PROXY_CAPATH that stands for no folder. Before libcurl 8.21 it is NULL, and an empty
 * string can be an error. From then on it is an empty string, and with NULL libcurl also trusts all authorities in the machine's folder.
 * The libcurl in use can be newer than the one that this file was compiled with. */
static const char *no_folder(void)
{
    return curl_version_info(CURLVERSION_NOW)->version_num >= 0x081500 ? "" : NULL;
}

/* Prepares the certificates, and sets what the server, or the proxy, has to prove. */
static CURLcode set_verification(struct transport_call *call, CURLoption peer, CURLoption host, CURLoption version)
{
    bool skips = call->transport->config->insecure_skip_tls_verify;
    CURLcode code = prepare(call->transport, call->certificates) == 0 ? CURLE_OK : CURLE_OUT_OF_MEMORY;
    HTTP_SET(peer, skips ? 0L : 1L);
    HTTP_SET(host, skips ? 0L : 2L);
    HTTP_SET(version, (long)CURL_SSLVERSION_TLSv1_2);
    return code;
}

CURLcode http_tls_set(struct transport_call *call)
{
    const struct http_transport *transport = call->transport;
    const struct kube_config *config = transport->config;
    const struct kube_reading *reading = call->certificates;
    const struct kube_exec_answer *answer = transport->answer;
    bool by_plugin = answer && answer->certificate.data;
    bool own = config->ca.data || config->insecure_skip_tls_verify;
    bool keeps_folder = transport->store_is_folder || reading->ca.data;
    CURLcode code = set_verification(call, CURLOPT_SSL_VERIFYPEER, CURLOPT_SSL_VERIFYHOST, CURLOPT_SSLVERSION);
    /* Debian's libcurl always trusts the machine's certificate store, too, unless both options are cleared. It also reads the whole store
     * for each connection: some hundred certificates in 40 ms, even if nothing is verified. So clear both if the configuration has its own
     * authority. Otherwise keep only one of them: the folder, from which only the needed certificates are read, or else the file, which
     * libcurl reads once for all connections (since 7.87). Here NULL is right for CAPATH with every libcurl: a newer one then uses both. */
    if (own || !keeps_folder)
        HTTP_SET(CURLOPT_CAPATH, own ? no_folder() : NULL);
    if (own || keeps_folder)
        HTTP_SET(CURLOPT_CAINFO, NULL);
    if (code == CURLE_OK)
        code = set_one(call, &reading->ca, HTTP_TLS_BLOB(CURLOPT_CAINFO_BLOB), CURLOPT_CAINFO, reading->ca_fd);
    if (code == CURLE_OK)
        code = set_one(call, by_plugin ? &answer->certificate : &reading->certificate, HTTP_TLS_BLOB(CURLOPT_SSLCERT_BLOB), CURLOPT_SSLCERT,
                       by_plugin ? transport->certificate_fd : reading->certificate_fd);
    if (code == CURLE_OK)
        code = set_one(call, by_plugin ? &answer->key : &reading->key, HTTP_TLS_BLOB(CURLOPT_SSLKEY_BLOB), CURLOPT_SSLKEY,
                       by_plugin ? transport->key_fd : reading->key_fd);
    /* Without a passphrase, libcurl 7.88 crashes if it gets an encrypted key as a blob. */
    HTTP_SET(CURLOPT_KEYPASSWD, config->key_passphrase ? config->key_passphrase : "");
#if LIBCURL_VERSION_NUM >= 0x075700
    /* For how long libcurl keeps the contents of the machine's certificate file. Its default is a day, but the file can change. Not every
     * TLS library supports this, so ignore an error. */
    (void)curl_easy_setopt(call->easy, CURLOPT_CA_CACHE_TIMEOUT, transport->by_files ? 0L : (long)(KUBE_TOKEN_AGE_NS / 1000000000));
#endif
    if (transport->report_certificate)
        HTTP_SET(CURLOPT_CERTINFO, 1L);
    return code;
}

/* For a proxy that speaks TLS, the same authorities are trusted as for the server. Go does the same. */
static CURLcode set_proxy(struct transport_call *call)
{
    const struct kube_reading *reading = call->certificates;
    CURLcode code = set_verification(call, CURLOPT_PROXY_SSL_VERIFYPEER, CURLOPT_PROXY_SSL_VERIFYHOST, CURLOPT_PROXY_SSLVERSION);
    if (!reading->ca.data || code != CURLE_OK)
        return code;
    if (call->transport->config->ca.data)
        HTTP_SET(CURLOPT_PROXY_CAPATH, no_folder());
    HTTP_SET(CURLOPT_PROXY_CAINFO, NULL);
    if (code == CURLE_OK)
        code = set_one(call, &reading->ca, HTTP_TLS_BLOB(CURLOPT_PROXY_CAINFO_BLOB), CURLOPT_PROXY_CAINFO, reading->ca_fd);
    return code;
}

CURLcode http_proxy_set(struct transport_call *call)
{
    const struct kube_proxy *proxy = call->route->proxy;
    CURLcode code = CURLE_OK;
    HTTP_SET(CURLOPT_PROXY, proxy ? proxy->url : "");
    HTTP_SET(CURLOPT_NOPROXY, ""); /* src/kube has already applied the environment */
    if (!proxy)
        return code;
    HTTP_SET(CURLOPT_HEADEROPT, (long)CURLHEADER_SEPARATE);
    if (proxy->username) {
        HTTP_SET(CURLOPT_PROXYAUTH, (long)CURLAUTH_BASIC);
        HTTP_SET(CURLOPT_PROXYUSERNAME, proxy->username);
        HTTP_SET(CURLOPT_PROXYPASSWORD, proxy->password);
    }
    return strncmp(proxy->url, "https:", 6) == 0 && code == CURLE_OK ? set_proxy(call) : code;
}

int64_t http_tls_certificate_us(struct transport_call *call)
{
    static const char name[] = "Expire date:";
    struct curl_certinfo *chain = NULL;
    if (!call->transport->report_certificate || curl_easy_getinfo(call->easy, CURLINFO_CERTINFO, &chain) != CURLE_OK || !chain ||
        chain->num_of_certs < 1)
        return 0;
    for (const struct curl_slist *line = chain->certinfo[0]; line; line = line->next) {
        time_t at = strncmp(line->data, name, sizeof name - 1) == 0 ? curl_getdate(line->data + sizeof name - 1, NULL) : -1;
        if (at > 0)
            return (int64_t)at * 1000000;
    }
    return 0;
}
