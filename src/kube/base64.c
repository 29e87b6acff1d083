#include <stdlib.h>
#include <string.h>

#include "base/ascii.h"
#include "kube/internal.h"
#include "leasehold/errors.h"

/* Returns 0 to 63, or -1 if `c` is not a digit of base64. */
static int value_of(char c)
{
    static const char digits[] = ASCII_BASE64;
    const char *at = memchr(digits, c, sizeof digits - 1);
    return at ? (int)(at - digits) : -1;
}

int kube_base64_decode(const char *text, size_t size, struct kube_bytes *ret)
{
    unsigned char *data = malloc(size / 4 * 3 + 4);
    if (!data)
        return LEASEHOLD_ERR_MEMORY;
    size_t used = 0, digits = 0, padding = 0;
    unsigned bits = 0;
    bool good = true;
    for (size_t i = 0; i < size && good; i++) {
        char c = text[i];
        if (c != '\0' && strchr(" \n\r\t", c))
            continue;

        int value = value_of(c);
        bool may_be_padded = digits % 4 != 0 && digits % 4 + padding >= 2 && padding < 2;
        if (c == '=' && may_be_padded) {
            padding++;
        } else if (value >= 0 && padding == 0) {
            bits = bits << 6 | (unsigned)value;
            digits++;
            if (digits % 4 != 1)
                data[used++] = (unsigned char)(bits >> (6 - 2 * ((digits - 1) % 4)) & 0xff);
        } else {
            good = false;
        }
    }

    if (!good || (digits + padding) % 4 != 0) {
        explicit_bzero(data, used);
        free(data);
        return LEASEHOLD_ERR_ARGUMENT;
    }
    data[used] = '\0';
    *ret = (struct kube_bytes){ data, used };
    return 0;
}
