#include "wire/request.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/ascii.h"
#include "leasehold/errors.h"

/* Writes the text with percent-encoding, without a NUL. Returns its length. `to` NULL: only returns the length. */
static size_t encode(const char *text, char *to)
{
    static const char digits[] = "0123456789ABCDEF";
    size_t length = 0;
    for (; *text; text++) {
        unsigned char c = (unsigned char)*text;
        bool plain = strchr(ASCII_ALPHANUMERIC "-._~", c) != NULL;
        if (to && plain)
            to[length] = (char)c;
        else if (to)
            memcpy(to + length, (const char[]){ '%', digits[c >> 4], digits[c & 15] }, 3);
        length += plain ? 1 : 3;
    }
    return length;
}

int request_path(const struct request_part *parts, char *ret, size_t size)
{
    size_t length = 0;
    for (const struct request_part *p = parts; p->text; p++)
        length += p->value ? strlen(p->text) + encode(p->value, NULL) : 0;
    if (length >= size)
        return LEASEHOLD_ERR_LIMIT;
    for (const struct request_part *p = parts; p->text; p++) {
        if (p->value) {
            ret = stpcpy(ret, p->text);
            ret += encode(p->value, ret);
        }
    }
    *ret = '\0';
    return (int)length;
}

int request_encode(const char *text, char *ret, size_t size)
{
    return request_path((const struct request_part[]){ { "", text }, { NULL, NULL } }, ret, size);
}

int request_lock_path(const struct dialect *d, const char *namespace_, const char *name, char *ret, size_t size)
{
    const struct request_part parts[] = {
        { d->path_prefix, "" }, { "/namespaces/", namespace_ }, { "/", d->resource }, { "/", name }, { NULL, NULL }
    };
    return request_path(parts, ret, size);
}

int request_collection_path(const struct dialect *d, const char *namespace_, char *ret, size_t size)
{
    return request_lock_path(d, namespace_, NULL, ret, size);
}

int request_watch_path(const struct dialect *d, const char *namespace_, const char *name, uint64_t resource_version, char *ret, size_t size)
{
    char version[24];
    bool any = resource_version == REQUEST_ANY_VERSION;
    snprintf(version, sizeof version, "%" PRIu64, any ? 0 : resource_version);
    const struct request_part parts[] = { { d->path_prefix, "" },
                                          { "/namespaces/", namespace_ },
                                          { "/", d->resource },
                                          { "?watch=true", "" },
                                          { "&allowWatchBookmarks=true", any ? NULL : "" },
                                          { "&fieldSelector=metadata.name%3D", name },
                                          { "&resourceVersion=", resource_version ? version : NULL },
                                          { NULL, NULL } };
    return request_path(parts, ret, size);
}
