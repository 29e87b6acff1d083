/* The functions and constants of OpenSSL that Leasehold needs. It uses TLS only through libcurl, which may have another TLS library, as in
 * the build with musl. So these symbols are weak: test the address of a function before you call it. It is NULL unless libcurl, or the
 * program, uses OpenSSL. */
#ifndef LEASEHOLD_BASE_OPENSSL_H
#define LEASEHOLD_BASE_OPENSSL_H

#include <stdint.h>

enum { OPENSSL_INIT_NO_LOAD_CONFIG = 0x80, OPENSSL_INIT_NO_ATEXIT = 0x80000 };
enum { SSL_OP_LEGACY_SERVER_CONNECT = 0x4, SSL_OP_IGNORE_UNEXPECTED_EOF = 0x80 };

int OPENSSL_init_crypto(uint64_t options, const void *settings) __attribute__((weak, visibility("default")));
void OPENSSL_thread_stop(void) __attribute__((weak, visibility("default")));
uint64_t SSL_CTX_set_options(void *context, uint64_t options) __attribute__((weak, visibility("default")));

#endif
