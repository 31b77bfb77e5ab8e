#include "crypto/token_proof.h"

#include <string.h>

/* BLAKE3 has no length extension, so a secret in an input of fixed size makes it a MAC. */
static void derive_from_token(const char *purpose, const struct hash *token,
                              const char *text, struct hash *out)
{
    struct hash parts[3] = {[1] = *token};

    hash_bytes(purpose, strlen(purpose), &parts[0]);
    hash_bytes(text, strlen(text), &parts[2]);
    hash_bytes(parts, sizeof parts, out);
    explicit_bzero(parts, sizeof parts);
}

void token_proof_id(const struct hash *token, struct hash *out)
{
    derive_from_token("firn token id 1", token, "", out);
}

void token_proof_make(const struct hash *token, const char *fingerprint,
                      struct hash *out)
{
    derive_from_token("firn token proof 1", token, fingerprint, out);
}
