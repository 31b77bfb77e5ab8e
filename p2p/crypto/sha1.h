/* SHA-1, only for protocols that prescribe it. It does not resist collisions.
 *
 * Thread: any. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define SHA1_LEN 20

/* ERR_REFUSED: GnuTLS does not provide the algorithm on this system. */
ERR_RESULT enum err sha1_bytes(const void *bytes, size_t len,
                               uint8_t out[static SHA1_LEN]);
