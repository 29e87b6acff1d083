/* A kubeconfig: any bytes are read or refused, with one sentence of one line; what is read has a server and a context, and its
 * fields are taken apart without surprises. */
#include "base/base64.h"
#include "fuzz.h"
#include "kube/internal.h"
#include "kube/kubeconfig.h"
#include "kube/yaml_json.h"
#include "leasehold/errors.h"

static void check_url(const char *text)
{
    struct kube_url url;
    const char *reason = NULL;
    int result = kube_url_parse(text, &url, &reason);
    MUST(result == 0 || (result == LEASEHOLD_ERR_CONFIG && reason && reason[0]));
    if (result != 0)
        return;
    MUST(url.port > 0 && kube_host_good(url.host));
    MUST(url.path_prefix[0] == 0 || url.path_prefix[0] == '/');
    MUST(!strpbrk(url.path_prefix, " ?#\r\n"));
    kube_url_free(&url);
}

static void check_proxy(const char *text)
{
    struct kube_proxy proxy;
    const char *reason = NULL;
    if (!text || kube_proxy_parse(text, &proxy, &reason) != 0)
        return;
    MUST(proxy.url && proxy.port > 0 && kube_host_good(proxy.host) && !proxy.username == !proxy.password);
    (void)kube_proxy_is_bypassed(text, proxy.host, proxy.port);
    kube_proxy_clear(&proxy);
}

static void check_data(const char *text)
{
    struct kube_bytes bytes;
    int result = text ? base64_decode(text, strlen(text), &bytes.data, &bytes.size) : -1;
    MUST(result == 0 || result == LEASEHOLD_ERR_ARGUMENT || !text);
    if (result != 0)
        return;
    MUST(bytes.size <= strlen(text) / 4 * 3 + 3 && bytes.data[bytes.size] == 0);
    kube_bytes_free(&bytes);
}

/* Whatever the names are, a line is a header of this kind. */
/* Any document of YAML is a value that JSON can say, too. */
static void check_document(const char *text, size_t size)
{
    char sentence[MESSAGE_MAX] = "";
    json_t *value = kube_yaml_to_json("the body", text, size, sentence);
    MUST((!value) == (sentence[0] != '\0'));
    char *dump = value ? json_dumps(value, JSON_ENCODE_ANY) : NULL;
    MUST(!value || dump);
    free(dump);
    json_decref(value);
}

static void check_impersonation(const struct kubeconfig *k)
{
    char sentence[MESSAGE_MAX], *lines = NULL;
    if (kube_impersonate(k, "FILE", &lines, sentence) != 0)
        return;
    for (const char *line = lines; line && *line; line += strcspn(line, "\n") + 1)
        MUST(strncmp(line, "Impersonate-", 12) == 0 && strcspn(line, ":") < strcspn(line, " \n") && strcspn(line, "\r\t") == strlen(line));
    free(lines);
}

static void check_extras(const char *text)
{
    char sentence[MESSAGE_MAX] = "", *extra = strdup("k: old");
    int result = kube_override_extra(&extra, text, sentence);
    MUST(extra && (result == 0 ? sentence[0] == 0 : result == LEASEHOLD_ERR_CONFIG && sentence[0] && strcmp(extra, "k: old") == 0));
    for (const char *line = extra; *line; line += strcspn(line, "\n"), line += *line == '\n')
        MUST(line[0] != ':' && strcspn(line, ":") < strcspn(line, " \n"));
    free(extra);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct kubeconfig_choice choices[] = {
        { .context = NULL }, { .context = "x" }, { "x", "c", "u", NULL }, { .server = "https://h" }
    };
    char *text = fuzz_text(data, size);
    /* Alone; and as two files, where "\n---" parts it. */
    const char *parting = memmem(text, size, "\n---", 4);
    size_t half = parting ? (size_t)(parting - text) + 1 : size / 2;
    for (unsigned i = 0; i < 5; i++) {
        char sentence[MESSAGE_MAX] = "";
        struct kubeconfig k = {};
        const struct kubeconfig_source sources[] = { { "FILE1", text, half }, { "FILE2", text + half, size - half } };
        const struct kubeconfig_source whole = { "FILE", text, size };
        int result = kubeconfig_parse("FILES", i < 4 ? &whole : sources, i < 4 ? 1 : 2, &choices[i % 4], &k, sentence);
        if (result != 0) {
            MUST(result == LEASEHOLD_ERR_CONFIG || result == LEASEHOLD_ERR_UNSUPPORTED || result == KUBECONFIG_NAMES_NO_CLUSTER);
            MUST(strncmp(sentence, "FILE", 4) == 0 && strlen(sentence) > 8 && !strpbrk(sentence, "\n\r\x1b"));
            MUST(!k.server);
            kubeconfig_clear(&k); /* may hold a namespace */
            continue;
        }
        MUST(sentence[0] == 0 && (i == 3 || (k.server && k.server[0])));
        if (k.server)
            check_url(k.server);
        check_impersonation(&k);
        check_proxy(k.proxy_url);
        check_data(k.ca_data);
        check_data(k.certificate_data);
        check_data(k.key_data);
        if (k.token)
            (void)kube_token_good(k.token);
        if (k.id_token)
            MUST(kube_oidc_expiry_s(k.id_token) >= 0);
        kubeconfig_clear(&k);
        MUST(!k.server);
    }
    check_document(text, size);
    check_url(text);
    check_proxy(text);
    (void)kube_proxy_is_bypassed(text, "api.example", 443);
    (void)kube_proxy_is_bypassed(text, "10.0.0.1", 443);
    check_data(text);
    check_extras(text);
    MUST(kube_oidc_expiry_s(text) >= 0);
    free(text);
    return 0;
}
