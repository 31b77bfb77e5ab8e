/* The packets of a binary OpenPGP keyring (RFC 9580, section 4). Nothing is verified here.
 *
 * Thread: any; no state. */
#pragma once

#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"

/* The length in bytes of the packets at the start of `bytes`. It is 0 unless the first packet is a
 * public key or a signature. */
size_t openpgp_keys_len(struct slice bytes);

/* Append `keyring` to `out`, with a copy of every revocation directly behind every key. gpgv reads
 * only the first copy of a key, and a revocation only in that position; it ignores the revocations
 * that do not belong to the key. Bytes that are not packets are copied unchanged.
 * ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err openpgp_attach_revocations(struct slice keyring,
                                               struct buf *out);
