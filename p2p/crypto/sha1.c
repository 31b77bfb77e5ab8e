#include "crypto/sha1.h"

#include <gnutls/crypto.h>

enum err sha1_bytes(const void *bytes, size_t len, uint8_t out[static SHA1_LEN])
{
    return gnutls_hash_fast(GNUTLS_DIG_SHA1, bytes, len, out) == 0
               ? ERR_OK
               : ERR_REFUSED;
}
