/* AES-GCM by intel-ipsec-mb, for the packets of connections with bulk traffic.
 *
 * The library uses the vector instructions for AES, which GnuTLS 3.7 and 3.8 do not.
 * It exists for x86-64 only. In a build without it, and on a processor without AVX2,
 * no key can be made.
 *
 * Thread: any; a key may be used by several at once. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"

#define GCM_NONCE_LEN 12
#define GCM_TAG_LEN 16

struct gcm; /* the functions that suit this processor */
struct gcm_key;

/* Returns NULL if the library is unavailable or memory runs out. */
struct gcm *gcm_new(void);
void gcm_free(struct gcm *g); /* may be NULL; its keys stay usable */

/* Returns NULL if `g` is NULL, `len` is neither 16 nor 32, or memory runs out. */
struct gcm_key *gcm_key_new(const struct gcm *g, const uint8_t *key,
                            size_t len);
void gcm_key_free(struct gcm_key *k); /* may be NULL; wipes it */

/* Writes plain.len + GCM_TAG_LEN bytes to `out`, which may be plain.ptr. */
void gcm_encrypt(const struct gcm_key *k,
                 const uint8_t nonce[static GCM_NONCE_LEN], struct slice aad,
                 struct slice plain, uint8_t *out);

/* Writes sealed.len - GCM_TAG_LEN bytes to `out`, which may be sealed.ptr.
 * Returns false if the input is forged or too short; `out` is then undefined. */
bool gcm_decrypt(const struct gcm_key *k,
                 const uint8_t nonce[static GCM_NONCE_LEN], struct slice aad,
                 struct slice sealed, uint8_t *out);
