/* Finds out when an id-token expires, from the token itself. Pure. */
#include <jansson.h>
#include <string.h>

#include "base/base64.h"
#include "kube/internal.h"

/* Returns the second part of a JSON Web Token as a JSON value, or NULL if the token is not valid. That part is base64 with the alphabet for
 * URLs and without padding (RFC 7515). */
static json_t *read_claims(const char *token)
{
    const char *from = strchr(token, '.'), *end = from ? strchr(from + 1, '.') : NULL;
    if (!end)
        return NULL;

    from++;
    struct kube_bytes bytes;
    if (base64_decode_url(from, (size_t)(end - from), &bytes.data, &bytes.size) != 0)
        return NULL;
    json_t *claims = json_loadb((const char *)bytes.data, bytes.size, 0, NULL);
    kube_bytes_free(&bytes);
    return claims;
}

int64_t kube_oidc_expiry_s(const char *token)
{
    json_t *claims = read_claims(token);
    json_t *expiry = json_object_get(claims, "exp");
    double seconds = json_is_number(expiry) ? json_number_value(expiry) : 0;
    json_decref(claims);
    return seconds > 0 && seconds < 1e15 ? (int64_t)seconds : 0;
}
