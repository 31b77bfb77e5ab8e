/* The header fields Content-Digest and Repr-Digest (RFC 9530).
 *
 * Thread: any; no shared state. */
#pragma once

#include <gnutls/crypto.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

enum digest_algorithm { DIGEST_SHA256, DIGEST_SHA512, DIGEST_ALGORITHMS };

#define DIGEST_MAX_BYTES 64
#define DIGEST_ALL ((1u << DIGEST_ALGORITHMS) - 1)

/* The value of Want-Content-Digest. */
#define DIGEST_PREFERENCES "sha-256=10, sha-512=10"

/* A zeroed struct has no digests. */
struct digests {
    unsigned algorithms; /* a bit for each digest in `at` */
    uint8_t at[DIGEST_ALGORITHMS][DIGEST_MAX_BYTES];
};

/* Add the digests of one field line, which is a dictionary of RFC 8941. Other algorithms are
 * skipped, and a repeated algorithm replaces the earlier digest.
 *   ERR_PARSE  with the reason in `em`; `out` may have gained digests */
ERR_RESULT enum err digests_parse(const char *text, struct digests *out,
                                  struct errmsg *em);

/* Returns false, with the difference in `em`, if an algorithm of both has different digests. */
bool digests_match(const struct digests *expected, const struct digests *actual,
                   struct errmsg *em);

/* Computes the digests of a stream. A zeroed struct computes none. */
struct digester {
    gnutls_hash_hd_t at[DIGEST_ALGORITHMS];
};

/* `algorithms` has a bit for each algorithm. After ERR_NOMEM, call digester_finish() too. */
ERR_RESULT enum err digester_init(struct digester *d, unsigned algorithms);
void digester_add(struct digester *d, const void *bytes, size_t len);

/* Release the state, and leave `d` zeroed. `out` may be NULL. */
void digester_finish(struct digester *d, struct digests *out);
