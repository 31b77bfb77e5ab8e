#include "quic/gcm.h"

#include <stdlib.h>
#include <string.h>

#ifdef FIRN_IPSEC_MB

#include <intel-ipsec-mb.h>
#include <sodium.h>

/* The functions for one key length. */
struct gcm_functions {
    aes_gcm_pre_t expand;
    aes_gcm_enc_dec_t encrypt, decrypt;
};

struct gcm {
    struct gcm_functions aes128, aes256;
};

struct gcm_key {
    _Alignas(64) struct gcm_key_data data;
    struct gcm_functions fn;
};

/* The library's manager only selects the functions. It has 200 KB of queues for other
 * algorithms, so it is not kept.
 *
 * The library trusts CPUID alone. The compiler's test also requires that the kernel has
 * enabled the registers (XSAVE); without that, the instructions raise SIGILL. */
struct gcm *gcm_new(void)
{
    IMB_MGR *m = alloc_mb_mgr(0);
    struct gcm *g = NULL;

    if (m == NULL)
        return NULL;
    if ((m->features & IMB_CPUFLAGS_AVX2) == IMB_CPUFLAGS_AVX2 &&
        __builtin_cpu_supports("avx2")) {
        if (__builtin_cpu_supports("avx512f"))
            init_mb_mgr_auto(m, NULL);
        else
            init_mb_mgr_avx2(m);
        if (imb_get_errno(m) == 0)
            g = malloc(sizeof *g);
    }
    if (g != NULL)
        *g = (struct gcm){
            .aes128 = {m->gcm128_pre, m->gcm128_enc, m->gcm128_dec},
            .aes256 = {m->gcm256_pre, m->gcm256_enc, m->gcm256_dec}};
    free_mb_mgr(m);
    return g;
}

struct gcm_key *gcm_key_new(const struct gcm *g, const uint8_t *key, size_t len)
{
    struct gcm_key *k;

    if (g == NULL || (len != 16 && len != 32))
        return NULL;
    k = aligned_alloc(_Alignof(struct gcm_key), sizeof *k);
    if (k == NULL)
        return NULL;
    k->fn = len == 16 ? g->aes128 : g->aes256;
    k->fn.expand(key, &k->data);
    return k;
}

void gcm_key_free(struct gcm_key *k)
{
    if (k != NULL)
        explicit_bzero(k, sizeof *k);
    free(k);
}

void gcm_encrypt(const struct gcm_key *k,
                 const uint8_t nonce[static GCM_NONCE_LEN], struct slice aad,
                 struct slice plain, uint8_t *out)
{
    struct gcm_context_data context;

    k->fn.encrypt(&k->data, &context, out, plain.ptr, plain.len, nonce, aad.ptr,
                  aad.len, out + plain.len, GCM_TAG_LEN);
}

bool gcm_decrypt(const struct gcm_key *k,
                 const uint8_t nonce[static GCM_NONCE_LEN], struct slice aad,
                 struct slice sealed, uint8_t *out)
{
    struct gcm_context_data context;
    uint8_t tag[GCM_TAG_LEN];
    size_t len;

    if (sealed.len < GCM_TAG_LEN)
        return false;
    len = sealed.len - GCM_TAG_LEN;
    k->fn.decrypt(&k->data, &context, out, sealed.ptr, len, nonce, aad.ptr,
                  aad.len, tag, GCM_TAG_LEN);
    return crypto_verify_16(tag, sealed.ptr + len) == 0;
}

#else /* There are no keys, so nothing is encrypted here. */

struct gcm *gcm_new(void)
{
    return NULL;
}

struct gcm_key *gcm_key_new(const struct gcm *g, const uint8_t *key, size_t len)
{
    return NULL;
}

void gcm_key_free(struct gcm_key *k)
{
}

void gcm_encrypt(const struct gcm_key *k,
                 const uint8_t nonce[static GCM_NONCE_LEN], struct slice aad,
                 struct slice plain, uint8_t *out)
{
    abort();
}

bool gcm_decrypt(const struct gcm_key *k,
                 const uint8_t nonce[static GCM_NONCE_LEN], struct slice aad,
                 struct slice sealed, uint8_t *out)
{
    return false;
}

#endif

void gcm_free(struct gcm *g)
{
    free(g);
}
