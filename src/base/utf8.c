#include "base/utf8.h"

bool utf8_is_continuation(char byte)
{
    return ((unsigned char)byte & 0xc0) == 0x80;
}

size_t utf8_decode(const char *text, uint32_t *ret)
{
    static const uint32_t least[] = { [2] = 0x80, [3] = 0x800, [4] = 0x10000 };
    unsigned char first = (unsigned char)text[0];
    if (first < 0x80) {
        *ret = first;
        return 1;
    }

    /* The first byte begins with as many ones as the character has bytes. */
    size_t size = 1;
    while (first & (0x80U >> size))
        size++;
    if (size < 2 || size > 4)
        return 0;

    uint32_t c = first & (0x7fU >> size);
    for (size_t i = 1; i < size; i++) {
        if (!utf8_is_continuation(text[i]))
            return 0;
        c = c << 6 | ((unsigned char)text[i] & 0x3fU);
    }

    bool is_surrogate = c >= 0xd800 && c < 0xe000;
    if (c < least[size] || c > 0x10ffff || is_surrogate)
        return 0;

    *ret = c;
    return size;
}

size_t utf8_from_code_point(uint32_t c, char *ret)
{
    static const unsigned char first[] = { [2] = 0xc0, [3] = 0xe0, [4] = 0xf0 };
    size_t size = 1U + (c >= 0x80) + (c >= 0x800) + (c >= 0x10000);
    for (size_t i = size - 1; i > 0; i--, c >>= 6)
        ret[i] = (char)(0x80 | (c & 0x3f));
    ret[0] = (char)(first[size] | c);
    return size;
}

bool utf8_is_valid(const char *text)
{
    uint32_t c;
    while (*text) {
        size_t size = utf8_decode(text, &c);
        if (size == 0)
            return false;
        text += size;
    }
    return true;
}

size_t utf8_cut(const char *text, size_t size)
{
    while (size > 0 && utf8_is_continuation(text[size]))
        size--;
    return size;
}
