#include "crypto/password.h"

#include <sodium.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define PASSES 3
#define MEMORY (32u << 20)

_Static_assert(PASSWORD_HASH_SIZE >= crypto_pwhash_argon2id_STRBYTES,
               "the text form fits");

enum err password_hash(const char *password,
                       char out[static PASSWORD_HASH_SIZE])
{
    if (sodium_init() < 0)
        return ERR_INTERNAL;
    return crypto_pwhash_str_alg(out, password, strlen(password), PASSES,
                                 MEMORY, crypto_pwhash_ALG_ARGON2ID13) == 0
               ? ERR_OK
               : ERR_NOMEM;
}

/* The text form of a hash, decoded. */
struct argon2_hash {
    unsigned memory_kib, passes;
    uint8_t salt[crypto_pwhash_argon2id_SALTBYTES];
    uint8_t digest[32];
};

static bool decode_exactly(const char *text, uint8_t *out, size_t size)
{
    size_t len;

    return sodium_base642bin(out, size, text, strlen(text), NULL, &len, NULL,
                             sodium_base64_VARIANT_ORIGINAL_NO_PADDING) == 0 &&
           len == size;
}

/* Returns false unless `text` has the form that password_hash() writes. */
static bool parse_hash(const char *text, struct argon2_hash *out)
{
    char salt[PASSWORD_HASH_SIZE], digest[PASSWORD_HASH_SIZE];

    return sscanf(text, "$argon2id$v=19$m=%7u,t=%3u,p=1$%127[^$]$%127s",
                  &out->memory_kib, &out->passes, salt, digest) == 4 &&
           out->memory_kib >= crypto_pwhash_argon2id_MEMLIMIT_MIN / 1024 &&
           out->passes > 0 &&
           decode_exactly(salt, out->salt, sizeof out->salt) &&
           decode_exactly(digest, out->digest, sizeof out->digest);
}

/* crypto_pwhash_str_verify() reports a failed allocation as a mismatch, even in errno.
 * So the digest is computed and compared in two steps. */
enum err password_check(const char *password, const char *hash)
{
    struct argon2_hash stored;
    uint8_t digest[sizeof stored.digest];
    bool is_equal;

    if (sodium_init() < 0)
        return ERR_INTERNAL;
    if (!parse_hash(hash, &stored))
        return ERR_AUTH;
    if (crypto_pwhash(digest, sizeof digest, password, strlen(password),
                      stored.salt, stored.passes,
                      (size_t)stored.memory_kib * 1024,
                      crypto_pwhash_ALG_ARGON2ID13) != 0)
        return ERR_NOMEM;
    is_equal = sodium_memcmp(digest, stored.digest, sizeof digest) == 0;
    sodium_memzero(digest, sizeof digest);
    return is_equal ? ERR_OK : ERR_AUTH;
}
