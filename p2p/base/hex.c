#include "base/hex.h"

#include <sodium.h>

size_t hex_format(const void *bytes, size_t len, char *out)
{
    sodium_bin2hex(out, 2 * len + 1, bytes, len);
    return 2 * len;
}

enum err hex_parse(const char *text, size_t digits, void *out)
{
    /* Without an end pointer, libsodium fails unless it decodes the complete text. */
    return sodium_hex2bin(out, digits / 2, text, digits, NULL, NULL, NULL) == 0
               ? ERR_OK
               : ERR_PARSE;
}
