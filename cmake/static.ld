/* Gathers the code of libcurl and OpenSSL in the static program, so that src/supervisor/memory.c can leave it unlocked. */
SECTIONS
{
  .text.network : {
    memory_unused_begin = .;
    */libcurl.a:*(.text .text.*)
    */libssl.a:*(.text .text.*)
    */libcrypto.a:*(.text .text.*)
    memory_unused_end = .;
  }
}
INSERT AFTER .text;
