/* Sets libcurl's options for TLS and for the proxy, from the Kubernetes configuration. */
#include <dirent.h>
#include <string.h>
#include <time.h>

#include "http/internal.h"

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

void http_tls_widen(struct http_transport *transport)
{
    /* libcurl takes our authorities in the place of its file, but in addition to its folder. */
    const char *machine_file = transport->store_is_folder ? NULL : curl_version_info(CURLVERSION_NOW)->cainfo;
    kube_certificates_widen(transport->certificates, machine_file);
}

void http_tls_open(struct http_transport *transport)
{
    transport->store_is_folder = folder_is_hashed(curl_version_info(CURLVERSION_NOW)->capath);
}

/* Passes one certificate or key to libcurl. The call keeps its reading alive, so libcurl needs no copy. A plugin's certificate can be
 * replaced during the call, so it is copied. */
static CURLcode set_one(struct transport_call *call, const struct kube_bytes *bytes, CURLoption option)
{
    if (!bytes->data)
        return CURLE_OK;
    const struct kube_reading *held = call->certificates;
    bool stays = bytes == &held->ca || bytes == &held->certificate || bytes == &held->key;
    struct curl_blob blob = { bytes->data, bytes->size, stays ? CURL_BLOB_NOCOPY : CURL_BLOB_COPY };
    return curl_easy_setopt(call->easy, option, &blob);
}

/* Returns the value of CURLOPT_CAPATH and CURLOPT_PROXY_CAPATH that stands for no folder. Before libcurl 8.21 it is NULL, and an empty
 * string can be an error. From then on it is an empty string, and with NULL libcurl also trusts all authorities in the machine's folder.
 * The libcurl in use can be newer than the one that this file was compiled with. */
static const char *no_folder(void)
{
    return curl_version_info(CURLVERSION_NOW)->version_num >= 0x081500 ? "" : NULL;
}

/* Sets what the server, or the proxy, has to prove. */
static CURLcode set_verification(struct transport_call *call, CURLoption peer, CURLoption host, CURLoption version)
{
    bool skips = call->transport->config->insecure_skip_tls_verify;
    CURLcode code = CURLE_OK;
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
     * libcurl reads once for all connections. Here NULL is right for CAPATH with every libcurl: a newer one then uses both. */
    if (own || !keeps_folder)
        HTTP_SET(CURLOPT_CAPATH, own ? no_folder() : NULL);
    if (own || keeps_folder)
        HTTP_SET(CURLOPT_CAINFO, NULL);
    if (code == CURLE_OK)
        code = set_one(call, &reading->ca, CURLOPT_CAINFO_BLOB);
    if (code == CURLE_OK)
        code = set_one(call, by_plugin ? &answer->certificate : &reading->certificate, CURLOPT_SSLCERT_BLOB);
    if (code == CURLE_OK)
        code = set_one(call, by_plugin ? &answer->key : &reading->key, CURLOPT_SSLKEY_BLOB);
    /* Without a passphrase, libcurl 7.88 crashes if it gets an encrypted key as a blob. */
    HTTP_SET(CURLOPT_KEYPASSWD, config->key_passphrase ? config->key_passphrase : "");
    /* For how long libcurl keeps the contents of the machine's certificate file. Its default is a day, but the file can change. Not every
     * TLS library supports this, so ignore an error. */
    (void)curl_easy_setopt(call->easy, CURLOPT_CA_CACHE_TIMEOUT, (long)(KUBE_TOKEN_AGE_NS / 1000000000));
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
        code = set_one(call, &reading->ca, CURLOPT_PROXY_CAINFO_BLOB);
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
