/* The protection of packets: by GnuTLS, or by gcm.h where that is available.
 *
 * ngtcp2 makes the keys of the handshake itself, for GnuTLS. It calls this module
 * only for the keys that follow a key update (RFC 9001, section 6). So a connection
 * that has sent BULK_BYTES starts one, and from then on uses gcm.h in both
 * directions. The peer sees an ordinary key update. */
#include <assert.h>
#include <string.h>

#include "quic/conn_int.h"
#include "quic/gcm.h"

#define BULK_BYTES (256u << 10)
#define KEY_MAX 64 /* bytes that ngtcp2 may write */

/* The callbacks that encrypt get nothing but a key's handle. Handles of both libraries
 * are aligned, so an odd address marks one of gcm.h. */
static void *handle_from_key(struct gcm_key *k)
{
    return (char *)k + 1;
}

/* Returns NULL for a GnuTLS key. */
static struct gcm_key *key_from_handle(const ngtcp2_crypto_aead_ctx *ctx)
{
    char *handle = ctx->native_handle;

    return (uintptr_t)handle % 2 == 1 ? (void *)(handle - 1) : NULL;
}

int protect_encrypt(uint8_t *dest, const ngtcp2_crypto_aead *aead,
                    const ngtcp2_crypto_aead_ctx *ctx, const uint8_t *plain,
                    size_t len, const uint8_t *nonce, size_t nonce_len,
                    const uint8_t *aad, size_t aad_len)
{
    const struct gcm_key *k = key_from_handle(ctx);

    if (k == NULL)
        return ngtcp2_crypto_encrypt_cb(dest, aead, ctx, plain, len, nonce,
                                        nonce_len, aad, aad_len);
    assert(nonce_len == GCM_NONCE_LEN);
    gcm_encrypt(k, nonce, (struct slice){aad, aad_len},
                (struct slice){plain, len}, dest);
    return 0;
}

int protect_decrypt(uint8_t *dest, const ngtcp2_crypto_aead *aead,
                    const ngtcp2_crypto_aead_ctx *ctx, const uint8_t *sealed,
                    size_t len, const uint8_t *nonce, size_t nonce_len,
                    const uint8_t *aad, size_t aad_len)
{
    const struct gcm_key *k = key_from_handle(ctx);

    if (k == NULL)
        return ngtcp2_crypto_decrypt_cb(dest, aead, ctx, sealed, len, nonce,
                                        nonce_len, aad, aad_len);
    assert(nonce_len == GCM_NONCE_LEN);
    return gcm_decrypt(k, nonce, (struct slice){aad, aad_len},
                       (struct slice){sealed, len}, dest)
               ? 0
               : NGTCP2_ERR_DECRYPT;
}

void protect_delete_key(ngtcp2_conn *ng, ngtcp2_crypto_aead_ctx *ctx,
                        void *user)
{
    struct gcm_key *k = key_from_handle(ctx);

    if (k != NULL)
        gcm_key_free(k);
    else
        ngtcp2_crypto_delete_crypto_aead_ctx_cb(ng, ctx, user);
}

/* Returns false if the GnuTLS key remains in use. */
static bool replace_key(struct conn *c, ngtcp2_crypto_aead_ctx *ctx,
                        const uint8_t *key)
{
    gnutls_cipher_algorithm_t cipher = gnutls_cipher_get(c->tls);
    struct gcm_key *k;

    if (cipher != GNUTLS_CIPHER_AES_128_GCM &&
        cipher != GNUTLS_CIPHER_AES_256_GCM)
        return false;
    k = gcm_key_new(c->q->gcm, key, gnutls_cipher_get_key_size(cipher));
    if (k == NULL)
        return false;
    ngtcp2_crypto_aead_ctx_free(ctx);
    ctx->native_handle = handle_from_key(k);
    return true;
}

/* ngtcp2 requests the next keys in advance: after the handshake, and after each
 * update. */
int protect_next_keys(ngtcp2_conn *ng, uint8_t *rx_secret, uint8_t *tx_secret,
                      ngtcp2_crypto_aead_ctx *rx, uint8_t *rx_iv,
                      ngtcp2_crypto_aead_ctx *tx, uint8_t *tx_iv,
                      const uint8_t *current_rx_secret,
                      const uint8_t *current_tx_secret, size_t secret_len,
                      void *user)
{
    struct conn *c = conn_from_user(user);
    uint8_t rx_key[KEY_MAX], tx_key[KEY_MAX];
    int rc = ngtcp2_crypto_update_key(
        ng, rx_secret, tx_secret, rx, rx_key, rx_iv, tx, tx_key, tx_iv,
        current_rx_secret, current_tx_secret, secret_len);

    if (rc == 0 && replace_key(c, rx, rx_key) && replace_key(c, tx, tx_key))
        c->gcm_generations++;
    explicit_bzero(rx_key, sizeof rx_key);
    explicit_bzero(tx_key, sizeof tx_key);
    return rc == 0 ? 0 : NGTCP2_ERR_CALLBACK_FAILURE;
}

/* ngtcp2 refuses until the handshake or the previous update is confirmed, so
 * the next flush tries again. */
void protect_update_keys(struct conn *c, uint64_t now_ns)
{
    if (c->gcm_generations == 1 && c->bytes_tx >= BULK_BYTES)
        (void)ngtcp2_conn_initiate_key_update(c->ng, now_ns);
}
