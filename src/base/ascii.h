/* Sets of characters for strspn() and strchr(), which do not depend on the locale as isalnum() does, and bytes as ASCII text. */
#ifndef LEASEHOLD_BASE_ASCII_H
#define LEASEHOLD_BASE_ASCII_H

#include <stddef.h>

#define ASCII_DIGITS "0123456789"
#define ASCII_LOWER "abcdefghijklmnopqrstuvwxyz"
#define ASCII_ALPHANUMERIC ASCII_LOWER "ABCDEFGHIJKLMNOPQRSTUVWXYZ" ASCII_DIGITS

/* Returns the value of a hexadecimal digit, or -1. */
int ascii_hex_digit(char c);

/* Decodes %XX in `size` bytes of a URL. `ret` needs size + 1 bytes, and may be `text`. Returns false for an invalid escape or a NUL byte;
 * `ret` is then the string before it. */
bool ascii_percent_decode(const char *text, size_t size, char *ret);

#endif
