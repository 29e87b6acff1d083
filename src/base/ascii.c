#include "base/ascii.h"

#include <stdlib.h>

char *ascii_base64(const unsigned char *data, size_t size)
{
    static const char digits[] = ASCII_BASE64 "=";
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

int ascii_hex_digit(char c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    if (c >= 'a' && c <= 'f')
        return c - 'a' + 10;
    if (c >= 'A' && c <= 'F')
        return c - 'A' + 10;
    return -1;
}

bool ascii_percent_decode(const char *text, size_t size, char *ret)
{
    for (size_t i = 0; i < size; i++) {
        char c = text[i];
        if (c == '%') {
            bool has_digits = size - i > 2 && ascii_hex_digit(text[i + 1]) >= 0 && ascii_hex_digit(text[i + 2]) >= 0;
            c = (char)(has_digits ? ascii_hex_digit(text[i + 1]) * 16 + ascii_hex_digit(text[i + 2]) : 0);
            i += 2;
        }
        *ret++ = c;
        if (c == '\0')
            return false;
    }
    *ret = '\0';
    return true;
}
