/* Converts bytes from and to base64 (RFC 4648). */
#ifndef LEASEHOLD_BASE_BASE64_H
#define LEASEHOLD_BASE_BASE64_H

#include <stddef.h>

/* Returns base64 with padding. The caller frees it. NULL when out of memory. */
char *base64_encode(const unsigned char *data, size_t size);

/* Decodes the standard alphabet with padding, and ignores white space. Returns 0 and the bytes, which the caller frees. A NUL follows them,
 * which *ret_size does not count. Otherwise returns LEASEHOLD_ERR_ARGUMENT if the text is not base64, or LEASEHOLD_ERR_MEMORY, and leaves
 * the results unchanged. */
int base64_decode(const char *text, size_t size, unsigned char **ret_data, size_t *ret_size);

/* The same, but also accepts the alphabet for URLs, and text without padding. */
int base64_decode_url(const char *text, size_t size, unsigned char **ret_data, size_t *ret_size);

/* True if the text is in the standard alphabet with padding, and has no white space. */
bool base64_is_valid(const char *text);

#endif
