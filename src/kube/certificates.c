#include "kube/certificates.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kube/internal.h"
#include "kube/token.h"
#include "leasehold/errors.h"

struct kube_certificates {
    const struct kube_config *config;
    struct kube_reading *latest; /* newest content of the files, or of the configuration */
    struct kube_reading *proven; /* the newest one with which the server has answered; NULL: none yet */
    bool doubted;                /* a request with `latest` has failed since the files were last read */
    bool widened;                /* see kube_certificates_widen() */
    const char *machine_file;
    bool was_read;
    int64_t read_ns;
    char message[MESSAGE_MAX];
};

/* ---- readings ---- */

static bool bytes_copy(const struct kube_bytes *from, struct kube_bytes *ret)
{
    if (!from->data)
        return true;
    ret->data = malloc(from->size + 1);
    if (!ret->data)
        return false;
    memcpy(ret->data, from->data, from->size);
    ret->data[from->size] = '\0';
    ret->size = from->size;
    return true;
}

struct kube_reading *kube_reading_unref(struct kube_reading *reading)
{
    if (!reading || --reading->references > 0)
        return NULL;
    kube_bytes_free(&reading->ca);
    kube_bytes_free(&reading->certificate);
    kube_bytes_free(&reading->key);
    free(reading);
    return NULL;
}

static struct kube_reading *reading_new(const struct kube_bytes *ca, const struct kube_bytes *certificate, const struct kube_bytes *key)
{
    struct kube_reading *reading = calloc(1, sizeof *reading);
    if (!reading)
        return NULL;
    reading->references = 1;
    if (bytes_copy(ca, &reading->ca) && bytes_copy(certificate, &reading->certificate) && bytes_copy(key, &reading->key))
        return reading;
    return kube_reading_unref(reading);
}

static bool reading_equal(const struct kube_reading *a, const struct kube_reading *b)
{
    return kube_bytes_equal(&a->ca, &b->ca) && kube_bytes_equal(&a->certificate, &b->certificate) && kube_bytes_equal(&a->key, &b->key);
}

/* ---- files ---- */

/* True if the text is complete PEM: each block has its end, no other block has begun after the last one, and there is a block of this kind.
 * A file may be read while it is being written. */
static bool pem_is_whole(const char *text, const char *kind)
{
    static const char begin[] = "-----BEGIN ", end[] = "-----END ";
    bool found = false;
    for (;;) {
        const char *block = strstr(text, begin);
        if (!block)
            break;
        const char *close = strstr(block, end);
        const char *next = strstr(block + 1, begin);
        const char *close_end = close ? strstr(close + sizeof end - 1, "-----") : NULL;
        if (!close_end || (next && next < close))
            return false;
        found = found || memmem(block, strcspn(block, "\r\n"), kind, strlen(kind));
        text = close_end + 5;
    }
    return found && !strstr(text, "\n-");
}

/* Reads the file `path`, or copies `present` if there is no path. Returns false if the file cannot be used now. */
static bool read_one(struct kube_certificates *c, const char *path, const char *kind, const struct kube_bytes *present,
                     struct kube_bytes *ret)
{
    char reason[KUBE_REASON_MAX] = "no memory is left";
    if (!path)
        return bytes_copy(present, ret);
    if (kube_file_read(path, KUBE_FILE_MAX, ret, reason) == 0) {
        if (pem_is_whole((const char *)ret->data, kind))
            return true;
        kube_bytes_free(ret);
        snprintf(reason, sizeof reason, "it holds no whole PEM");
    }
    kube_fail(c->message, 0, "%s cannot be used (%s): continuing with its last good content", path, reason);
    return false;
}

/* Reads the files again. A new authority is used even if the certificate or key cannot be read, and vice versa. A new certificate is used
 * only together with its key. Returns true if anything has changed. */
static bool read_again(struct kube_certificates *c, int64_t boot_ns)
{
    const struct kube_config *config = c->config;
    struct kube_bytes ca = { NULL, 0 }, certificate = { NULL, 0 }, key = { NULL, 0 };
    c->was_read = true;
    c->read_ns = boot_ns;
    bool has_files = config->ca_file || config->client_certificate_file || config->client_key_file;
    if (!has_files && !c->widened)
        return false;

    c->message[0] = '\0';
    const struct kube_reading *old = c->latest;
    bool authority = c->widened ? kube_authorities_read(config, c->machine_file, &ca, c->message)
                                : read_one(c, config->ca_file, "CERTIFICATE", &old->ca, &ca);
    bool pair = read_one(c, config->client_certificate_file, "CERTIFICATE", &old->certificate, &certificate) &&
                read_one(c, config->client_key_file, "PRIVATE KEY", &old->key, &key);
    const struct kube_bytes *trusted = authority ? &ca : &old->ca;
    struct kube_reading *reading = pair ? reading_new(trusted, &certificate, &key) : reading_new(trusted, &old->certificate, &old->key);
    if (reading && reading_equal(reading, old))
        reading = kube_reading_unref(reading);
    kube_bytes_free(&ca);
    kube_bytes_free(&certificate);
    kube_bytes_free(&key);
    if (!reading)
        return false;

    if (c->proven && reading_equal(reading, c->proven)) { /* the same as the proven one: its connections can be used again */
        kube_reading_unref(reading);
        reading = c->proven;
        reading->references++;
    }
    kube_reading_unref(c->latest);
    c->latest = reading;
    return true;
}

/* ---- choosing a reading ---- */

int kube_certificates_new(const struct kube_config *config, struct kube_certificates **ret)
{
    struct kube_certificates *c = calloc(1, sizeof *c);
    if (!c)
        return LEASEHOLD_ERR_MEMORY;
    c->config = config;
    c->latest = reading_new(&config->ca, &config->client_certificate, &config->client_key);
    if (!c->latest) {
        free(c);
        return LEASEHOLD_ERR_MEMORY;
    }
    *ret = c;
    return 0;
}

struct kube_certificates *kube_certificates_free(struct kube_certificates *c)
{
    if (!c)
        return NULL;
    kube_reading_unref(c->latest);
    kube_reading_unref(c->proven);
    free(c);
    return NULL;
}

static struct kube_reading *chosen(struct kube_certificates *c)
{
    return c->doubted && c->proven ? c->proven : c->latest;
}

struct kube_reading *kube_certificates_now(struct kube_certificates *c, int64_t boot_ns, bool *ret_standing)
{
    if (!c->was_read || boot_ns - c->read_ns >= KUBE_TOKEN_AGE_NS) {
        read_again(c, boot_ns);
        c->doubted = false;
    }
    struct kube_reading *reading = chosen(c);
    reading->references++;
    *ret_standing = !kube_bytes_equal(&reading->ca, &c->latest->ca);
    return reading;
}

bool kube_certificates_served(struct kube_certificates *c, struct kube_reading *reading)
{
    if (reading != c->latest || reading == c->proven)
        return false;
    bool replaced = c->proven != NULL;
    kube_reading_unref(c->proven);
    c->proven = reading;
    reading->references++;
    c->doubted = false;
    return replaced;
}

bool kube_certificates_refused(struct kube_certificates *c, const struct kube_reading *reading, int64_t boot_ns)
{
    if (read_again(c, boot_ns))
        c->doubted = false;
    else
        c->doubted = reading == c->latest && c->proven && c->proven != reading;
    return chosen(c) != reading;
}

void kube_certificates_widen(struct kube_certificates *c, const char *machine_file)
{
    c->widened = c->config->ssl_cert_file || c->config->ssl_cert_dir;
    c->machine_file = machine_file;
}

const char *kube_certificates_message(const struct kube_certificates *c)
{
    return c->message;
}
