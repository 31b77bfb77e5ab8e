/* The header fields that state a checksum of the request's body: those of RFC 9530, and those that
 * the clients of object stores, artifact stores and tus send.
 *
 * Thread: any; no shared state. */
#pragma once

#include <gnutls/crypto.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

enum digest_algorithm {
    DIGEST_SHA256,
    DIGEST_SHA512,
    DIGEST_SHA1,
    DIGEST_MD5,
    DIGEST_ALGORITHMS
};

#define DIGEST_MAX_BYTES 64
#define DIGEST_ALL ((1u << DIGEST_ALGORITHMS) - 1)

/* The value of Want-Content-Digest. */
#define DIGEST_PREFERENCES "sha-256=10, sha-512=10"

enum digest_syntax {
    DIGEST_DICTIONARY, /* "sha-256=:BASE64:, ..." (RFC 9530) */
    DIGEST_LIST,       /* "sha-256=BASE64, ..." (RFC 3230) */
    DIGEST_NAMED,      /* "sha256 BASE64" (tus) */
    DIGEST_BASE64,
    DIGEST_HEX
};

struct digest_field {
    const char *name;
    enum digest_syntax syntax;
    const char *algorithm; /* NULL: the value names it */
    /* Without a body, the field describes something else. With one, it covers the same bytes as
     * the other fields, because a request never has a part of a representation. */
    bool is_about_representation;
};

/* A zeroed struct has no digests. */
struct digests {
    unsigned algorithms; /* a bit for each digest in `at` */
    unsigned
        conflicts; /* a bit for each algorithm that got different digests */
    uint8_t at[DIGEST_ALGORITHMS][DIGEST_MAX_BYTES];
};

/* The field with this name in any case, or NULL. */
const struct digest_field *digest_field_find(const char *name, size_t len);

/* The bits of the algorithms to compute before the value of `f` arrives in a trailer. */
unsigned digest_field_algorithms(const struct digest_field *f);

/* Add the digests of one field line. Unknown algorithms are skipped.
 *   ERR_PARSE  with the reason in `em`; `out` may have gained digests */
ERR_RESULT enum err digests_parse(const struct digest_field *f,
                                  const char *text, struct digests *out,
                                  struct errmsg *em);

/* Returns false, with the actual digest in `em`, if an algorithm of both has different digests,
 * or has a conflict in `expected`. */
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
