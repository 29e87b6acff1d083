/* Reads and writes UTF-8 by RFC 3629: overlong forms, surrogates and characters above U+10FFFF are not valid. */
#ifndef LEASEHOLD_BASE_UTF8_H
#define LEASEHOLD_BASE_UTF8_H

#include <stddef.h>
#include <stdint.h>

/* Reads one character into *ret. Returns its size in bytes, or 0 if it is not valid. */
size_t utf8_decode(const char *text, uint32_t *ret);

/* Writes one character, without checking it. Returns its size: 1 to 4 bytes. */
size_t utf8_from_code_point(uint32_t c, char *ret);

/* JSON can hold only valid text. So check all text of our own before it is written into an object. */
bool utf8_is_valid(const char *text);

/* True for each byte of a character but the first. */
bool utf8_is_continuation(char byte);

/* Returns the largest size up to `size` at which `text` can be cut between two characters. `size` is at most the length of the text. */
size_t utf8_cut(const char *text, size_t size);

#endif
