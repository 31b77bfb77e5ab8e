/* Keys and signatures in the formats of minisign: https://jedisct1.github.io/minisign/
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/key.h"

/* Sizes of strings, with the NUL. */
#define MINISIGN_ID_SIZE 17          /* a key id, as minisign prints it */
#define MINISIGN_PUBLIC_SIZE 57      /* "RW..." */
#define MINISIGN_SECRET_SIZE 320     /* a secret key file that Firn writes */
#define MINISIGN_SIGNATURE_SIZE 1024 /* the limit for a signature file */

/* ---- public keys ---- */

struct minisign_public {
    uint64_t id; /* chosen by the owner, so it proves nothing */
    struct node_id key;
};

/* ERR_PARSE: the string is not the base64 line of a public key, or the key is weak. */
ERR_RESULT enum err minisign_public_parse(const char *text,
                                          struct minisign_public *out);
void minisign_public_format(const struct minisign_public *key,
                            char out[static MINISIGN_PUBLIC_SIZE]);
/* 16 upper-case hex digits */
void minisign_id_format(uint64_t id, char out[static MINISIGN_ID_SIZE]);

/* ---- signatures ---- */

/* The id of the key that a signature file claims. Nothing is verified. A string that passes is
 * valid UTF-8, and shorter than MINISIGN_SIGNATURE_SIZE.
 *   ERR_PARSE  the string is not a signature file */
ERR_RESULT enum err minisign_signature_id(const char *signature, uint64_t *out);

/* Verify both signatures of the file: of the message, and of the trusted comment. Accepts the
 * prehashed and the legacy algorithm. The untrusted comment is not covered, so two different
 * strings can be the same signature.
 *   ERR_PARSE  as above
 *   ERR_AUTH   this key has not signed this message */
ERR_RESULT enum err minisign_verify(const struct minisign_public *key,
                                    struct slice message,
                                    const char *signature);

/* ---- secret keys ---- */

/* The owner calls minisign_secret_wipe(). */
struct minisign_secret {
    struct minisign_public public;
    struct key key;
};

/* A new key and key id, from the kernel's random numbers. */
void minisign_secret_generate(struct minisign_secret *out);
void minisign_secret_wipe(struct minisign_secret *key);

/* Parse a secret key file, or its base64 line alone. `password` may be NULL. Decryption takes
 * seconds and 1 GiB of memory.
 *   ERR_PARSE   the string is not a secret key, or the key is damaged
 *   ERR_ACCESS  the key is encrypted, and `password` is NULL
 *   ERR_AUTH    the password is wrong
 *   ERR_NOMEM */
ERR_RESULT enum err minisign_secret_parse(const char *text,
                                          const char *password,
                                          struct minisign_secret *out);
/* An unencrypted key file, as `minisign -G -W` writes it. Wipe `out` after use. */
void minisign_secret_format(const struct minisign_secret *key,
                            char out[static MINISIGN_SECRET_SIZE]);

/* Write a signature file. The same key and message always give the same string. */
void minisign_sign(const struct minisign_secret *key, struct slice message,
                   char out[static MINISIGN_SIGNATURE_SIZE]);
