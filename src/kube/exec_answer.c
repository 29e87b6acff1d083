/* Parses what a credential plugin has printed. */
#include <jansson.h>
#include <string.h>

#include "kube/exec.h"
#include "kube/internal.h"
#include "kube/yaml_json.h"
#include "leasehold/errors.h"
#include "wire/fields.h"
#include "base/time_text.h"

void kube_exec_answer_clear(struct kube_exec_answer *answer)
{
    kube_text_free(answer->token);
    kube_bytes_free(&answer->certificate);
    kube_bytes_free(&answer->key);
    *answer = (struct kube_exec_answer){};
}

/* Reads a member that must be text without NULs. Returns 0 and *ret, which is NULL if the member is absent, null or empty. */
static int read_text(const json_t *object, const char *key, const char **ret, char reason[KUBE_EXEC_REASON_MAX])
{
    const json_t *value = fields_get(object, key);
    *ret = NULL;
    if (!value)
        return 0;
    if (!json_is_string(value) || strlen(json_string_value(value)) != json_string_length(value))
        return kube_fail(reason, LEASEHOLD_ERR_PROTOCOL, "its %s is not text", key);
    *ret = json_string_length(value) > 0 ? json_string_value(value) : NULL;
    return 0;
}

static int read_pem(const json_t *status, const char *key, const char *kind, struct kube_bytes *ret, char reason[KUBE_EXEC_REASON_MAX])
{
    const char *text;
    int error = read_text(status, key, &text, reason);
    if (error != 0 || !text)
        return error;
    const char *begin = strstr(text, "-----BEGIN ");
    if (!begin || !strstr(begin, kind))
        return kube_fail(reason, LEASEHOLD_ERR_PROTOCOL, "its %s holds no PEM %s", key, kind);
    if (strstr(begin, "ENCRYPTED"))
        return kube_fail(reason, LEASEHOLD_ERR_PROTOCOL, "its %s is encrypted, and nobody can be asked for the passphrase", key);
    ret->data = (unsigned char *)strdup(text);
    ret->size = ret->data ? strlen(text) : 0;
    return ret->data ? 0 : LEASEHOLD_ERR_MEMORY;
}

static int read_token(const json_t *status, char **ret, char reason[KUBE_EXEC_REASON_MAX])
{
    const char *token;
    int error = read_text(status, "token", &token, reason);
    if (error != 0 || !token)
        return error;
    if (!kube_token_good(token))
        return kube_fail(reason, LEASEHOLD_ERR_PROTOCOL, "its token has more than %d bytes, or bytes that are not allowed in a token",
                         KUBE_TOKEN_MAX);
    *ret = strdup(token);
    return *ret ? 0 : LEASEHOLD_ERR_MEMORY;
}

static int read_expiry(const json_t *status, struct kube_exec_answer *answer, char reason[KUBE_EXEC_REASON_MAX])
{
    const char *stamp;
    int error = read_text(status, "expirationTimestamp", &stamp, reason);
    if (error != 0 || !stamp)
        return error;
    if (time_text_parse(stamp, &answer->expires_us) != 0)
        return kube_fail(reason, LEASEHOLD_ERR_PROTOCOL,
                         "its expirationTimestamp %.60s is not valid: write it as 2026-01-02T15:04:05Z (RFC 3339)", stamp);
    answer->expires = true;
    return 0;
}

static int read_status(const json_t *status, struct kube_exec_answer *answer, char reason[KUBE_EXEC_REASON_MAX])
{
    if (!status || !json_is_object(status))
        return kube_fail(reason, LEASEHOLD_ERR_PROTOCOL, "it has no status");
    int error = read_token(status, &answer->token, reason);
    if (error == 0)
        error = read_pem(status, "clientCertificateData", "CERTIFICATE", &answer->certificate, reason);
    if (error == 0)
        error = read_pem(status, "clientKeyData", "PRIVATE KEY", &answer->key, reason);
    if (error == 0)
        error = read_expiry(status, answer, reason);
    if (error != 0)
        return error;
    if ((!answer->certificate.data) != (!answer->key.data))
        return kube_fail(reason, LEASEHOLD_ERR_PROTOCOL, "its status has %s",
                         !answer->key.data ? "a clientCertificateData without a clientKeyData"
                                           : "a clientKeyData without a clientCertificateData");
    if (!answer->token && !answer->certificate.data)
        return kube_fail(reason, LEASEHOLD_ERR_PROTOCOL, "its status has neither a token nor a clientCertificateData with clientKeyData");
    return 0;
}

/* Checks the kind, and that the version is exactly the one in the kubeconfig. kubectl checks the same. */
static int check_kind(const json_t *root, const char *api_version, char reason[KUBE_EXEC_REASON_MAX])
{
    const char *kind, *version;
    if (!json_is_object(root))
        return kube_fail(reason, LEASEHOLD_ERR_PROTOCOL, "it is not a JSON object or a YAML mapping");
    int error = read_text(root, "kind", &kind, reason);
    if (error == 0)
        error = read_text(root, "apiVersion", &version, reason);
    if (error != 0)
        return error;
    if (!kind || strcmp(kind, "ExecCredential") != 0)
        return kube_fail(reason, LEASEHOLD_ERR_PROTOCOL, "its kind is %.60s and not ExecCredential", kind ? kind : "missing");
    if (!version || strcmp(version, api_version) != 0)
        return kube_fail(reason, LEASEHOLD_ERR_PROTOCOL, "its apiVersion is %.80s, while the kubeconfig says %s: make both the same",
                         version ? version : "missing", api_version);
    return 0;
}

/* As with kubectl, a text that begins with a brace is JSON, and any other text is YAML. */
static int parse(const char *text, size_t size, json_t **ret, char reason[KUBE_EXEC_REASON_MAX])
{
    size_t start = strspn(text, " \t\r\n");
    if (start == size)
        return kube_fail(reason, LEASEHOLD_ERR_PROTOCOL, "nothing");
    if (text[start] != '{') {
        *ret = kube_yaml_first_to_json("its output", text, size, reason);
        return *ret ? 0 : LEASEHOLD_ERR_PROTOCOL;
    }

    json_error_t where = {};
    *ret = json_loadb(text, size, JSON_REJECT_DUPLICATES, &where);
    if (*ret)
        return 0;
    /* If jansson cannot allocate its first buffer, the error code is "unknown". */
    if (json_error_code(&where) == json_error_out_of_memory || json_error_code(&where) == json_error_unknown)
        return LEASEHOLD_ERR_MEMORY;
    /* jansson's own message would show what it has read, perhaps a part of the token. */
    return kube_fail(reason, LEASEHOLD_ERR_PROTOCOL, "line %d is not JSON", where.line);
}

int kube_exec_answer_parse(const char *api_version, const char *text, size_t size, struct kube_exec_answer *ret,
                           char reason[KUBE_EXEC_REASON_MAX])
{
    struct kube_exec_answer answer = {};
    json_t *root = NULL;
    int error = parse(text, size, &root, reason);
    if (error == 0)
        error = check_kind(root, api_version, reason);
    if (error == 0)
        error = read_status(fields_get(root, "status"), &answer, reason);
    json_decref(root);
    if (error != 0) {
        kube_exec_answer_clear(&answer);
        return error;
    }
    *ret = answer;
    return 0;
}
