#include "base/ascii.h"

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
