#include "base/base64.h"

#include <stdlib.h>
#include <string.h>

#include "base/ascii.h"
#include "leasehold/errors.h"

#define ALPHABET "ABCDEFGHIJKLMNOPQRSTUVWXYZ" ASCII_LOWER ASCII_DIGITS "+/"

char *base64_encode(const unsigned char *data, size_t size)
{
    static const char digits[] = ALPHABET "=";
    char *text = malloc((size + 2) / 3 * 4 + 1), *end = text;
    for (size_t i = 0; text && i < size; i += 3) {
        size_t left = size - i;
        unsigned bits = (unsigned)data[i] << 16 | (left > 1 ? (unsigned)data[i + 1] << 8 : 0) | (left > 2 ? data[i + 2] : 0);
        *end++ = digits[bits >> 18];
        *end++ = digits[bits >> 12 & 63];
        *end++ = digits[left > 1 ? bits >> 6 & 63 : 64];
        *end++ = digits[left > 2 ? bits & 63 : 64];
    }
    if (text)
        *end = '\0';
    return text;
}

/* Returns 0 to 63, or -1 if `c` is not a digit of base64. */
static int value_of(char c)
{
    static const char digits[] = ALPHABET;
    const char *at = memchr(digits, c, sizeof digits - 1);
    return at ? (int)(at - digits) : -1;
}

int base64_decode(const char *text, size_t size, unsigned char **ret_data, size_t *ret_size)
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
    *ret_data = data;
    *ret_size = used;
    return 0;
}

int base64_decode_url(const char *text, size_t size, unsigned char **ret_data, size_t *ret_size)
{
    char *standard = malloc(size + 4);
    if (!standard)
        return LEASEHOLD_ERR_MEMORY;
    for (size_t i = 0; i < size; i++)
        standard[i] = (char)(text[i] == '-' ? '+' : text[i] == '_' ? '/' : text[i]);
    while (size % 4 != 0)
        standard[size++] = '=';

    int error = base64_decode(standard, size, ret_data, ret_size);
    free(standard);
    return error;
}

bool base64_is_valid(const char *text)
{
    size_t digits = strspn(text, ALPHABET), padding = strspn(text + digits, "=");
    return text[digits + padding] == '\0' && padding <= 2 && (digits + padding) % 4 == 0;
}
