/* Collects the certificates that SSL_CERT_FILE and SSL_CERT_DIR name. libcurl cannot be given these paths: it finds a file in a folder only
 * by a hashed name, and rejects a whole file for one damaged block. kubectl has neither limit. */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/system.h"
#include "kube/internal.h"

static const char pem_begin[] = "-----BEGIN CERTIFICATE-----", pem_end[] = "-----END CERTIFICATE-----";

struct bundle {
    struct kube_bytes pem; /* has room for KUBE_FILE_MAX bytes */
    char *message;
};

/* True if the text is base64 of one DER sequence, which is as long as its first bytes say. */
static bool is_whole(const char *base64, size_t size)
{
    struct kube_bytes der;
    if (base64_decode(base64, size, &der.data, &der.size) != 0)
        return false;

    size_t stated = 0;
    if (der.size > 4 && memcmp(der.data, "\x30\x81", 2) == 0)
        stated = 3 + (size_t)der.data[2];
    else if (der.size > 4 && memcmp(der.data, "\x30\x82", 2) == 0)
        stated = 4 + 256 * (size_t)der.data[2] + der.data[3];
    bool whole = stated > 0 && stated == der.size;
    kube_bytes_free(&der);
    return whole;
}

/* A folder often has a certificate three times: by its name, by its hash, and in a bundle. It is added once. */
static void add_certificate(struct bundle *b, const char *block, size_t size)
{
    if (memmem(b->pem.data, b->pem.size, block, size))
        return;
    if (b->pem.size + size + 1 > KUBE_FILE_MAX) {
        kube_fail(b->message, 0, "the certificate authorities have more than %d bytes, and the rest is ignored", KUBE_FILE_MAX);
        return;
    }

    memcpy(b->pem.data + b->pem.size, block, size);
    b->pem.size += size;
    b->pem.data[b->pem.size++] = '\n';
}

/* Returns false and the reason if the file has no certificate to add. */
static bool add_file(struct bundle *b, const char *path, char reason[KUBE_REASON_MAX])
{
    struct kube_bytes text;
    if (kube_file_read(path, KUBE_FILE_MAX, &text, reason) != 0)
        return false;

    bool found = false;
    for (const char *block = (const char *)text.data; (block = strstr(block, pem_begin)); block++) {
        const char *body = block + strlen(pem_begin), *end = body + strcspn(body, "-");
        if (strncmp(end, pem_end, strlen(pem_end)) != 0 || !is_whole(body, (size_t)(end - body)))
            continue;
        add_certificate(b, block, (size_t)(end - block) + strlen(pem_end));
        found = true;
    }
    kube_bytes_free(&text);
    snprintf(reason, KUBE_REASON_MAX, "it holds no whole PEM certificate");
    return found;
}

/* Adds the files in the order of their names, so that the same files result in the same bytes. */
static void add_folder(struct bundle *b, const char *folder)
{
    char reason[KUBE_REASON_MAX];
    struct dirent **entries;
    int count = scandir(folder, &entries, NULL, alphasort);
    if (count < 0) {
        kube_fail(b->message, 0, "%s in SSL_CERT_DIR cannot be used (%s)", folder, system_error_text(errno, reason, sizeof reason));
        return;
    }

    bool found = false;
    for (int i = 0; i < count; i++) {
        char *path = kube_text_new("%s/%s", folder, entries[i]->d_name);
        if (path && add_file(b, path, reason))
            found = true;
        free(path);
        free(entries[i]);
    }
    free(entries);
    if (!found)
        kube_fail(b->message, 0, "%s in SSL_CERT_DIR has no readable file with a PEM certificate", folder);
}

bool kube_authorities_read(const struct kube_config *config, const char *machine_file, struct kube_bytes *ret, char message[MESSAGE_MAX])
{
    char reason[KUBE_REASON_MAX], *rest = NULL;
    char *folders = strdup(config->ssl_cert_dir ? config->ssl_cert_dir : "");
    struct bundle b = { .pem.data = folders ? calloc(1, KUBE_FILE_MAX + 1) : NULL, .message = message };
    if (!b.pem.data) {
        free(folders);
        kube_fail_memory(message);
        return false;
    }

    if (config->ssl_cert_file && !add_file(&b, config->ssl_cert_file, reason))
        kube_fail(message, 0, "%s in SSL_CERT_FILE cannot be used (%s)", config->ssl_cert_file, reason);
    for (const char *folder = strtok_r(folders, ":", &rest); folder; folder = strtok_r(NULL, ":", &rest))
        add_folder(&b, folder);
    free(folders);

    if (b.pem.size == 0)
        kube_bytes_free(&b.pem);
    else if (machine_file)
        (void)add_file(&b, machine_file, reason); /* a small image has no such file */
    *ret = b.pem;
    return true;
}

int kube_authorities_of_environment(struct kube_config *config, const struct kube_options *options, char message[MESSAGE_MAX])
{
    if (config->ca.data || config->insecure_skip_tls_verify)
        return 0;

    int error = kube_replace(&config->ssl_cert_file, kube_environment(options, "SSL_CERT_FILE"), NULL);
    if (error == 0)
        error = kube_replace(&config->ssl_cert_dir, kube_environment(options, "SSL_CERT_DIR"), NULL);
    return error == 0 ? 0 : kube_fail_memory(message);
}
