/* Verifies an OpenPGP signature with the installed gpgv.
 *
 * gpgv receives everything as files in memory, and consults no other keyring.
 *
 * Thread: any that may block. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"

#define GPGV_FINGERPRINT_SIZE                                                  \
    65 /* 40 or 64 upper-case hex digits, with the NUL */

struct gpgv_config {
    struct slice keyring; /* binary public keys */
    struct slice
        signature; /* a detached signature; empty: the text is clear-signed */
    const atomic_bool *must_stop;
};

/* Verify `text`, and replace it with the part that is signed. Every signature must be valid, and
 * by a key of the keyring that is neither expired nor revoked. `fingerprint` receives the primary
 * key of the first signature. `em` explains the first two errors.
 *   ERR_MISMATCH     the verification has failed
 *   ERR_UNSUPPORTED  gpgv is not in PATH
 *   ERR_CANCELLED, ERR_TIMEOUT, ERR_TOO_LARGE, ERR_NOMEM, ERR_LIMIT, ERR_IO */
ERR_RESULT enum err gpgv_verify(const struct gpgv_config *cfg, struct buf *text,
                                char fingerprint[static GPGV_FINGERPRINT_SIZE],
                                struct errmsg *em);

/* The verdict of gpgv_verify() on the status lines of gpgv, which this function overwrites.
 * `has_succeeded`: gpgv has exited with 0. ERR_MISMATCH */
ERR_RESULT enum err gpgv_read_status(char *status, bool has_succeeded,
                                     char signer[static GPGV_FINGERPRINT_SIZE],
                                     struct errmsg *em);
