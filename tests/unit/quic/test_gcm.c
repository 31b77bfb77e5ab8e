/* gcm.h, with GnuTLS as the judge. */
#include <gnutls/crypto.h>
#include <string.h>

#include "base/rng.h"
#include "quic/gcm.h"
#include "test.h"

#define PACKET_MAX 65527

static const size_t key_lens[] = {16, 32};

/* One key in both libraries, and a packet. */
struct both {
    struct gcm_key *ours;
    gnutls_aead_cipher_hd_t theirs;
    uint8_t nonce[GCM_NONCE_LEN];
    uint8_t header[25];
    uint8_t plain[PACKET_MAX];
    uint8_t sealed[PACKET_MAX + GCM_TAG_LEN];
};

static struct both b;
static uint8_t out[PACKET_MAX + GCM_TAG_LEN];

static bool is_expected_here(void)
{
#ifdef FIRN_IPSEC_MB
    return __builtin_cpu_supports("avx2") && __builtin_cpu_supports("aes");
#else
    return false;
#endif
}

/* false: this build or this processor has no keys. */
static bool both_open(size_t key_len)
{
    struct gcm *g = gcm_new();
    uint8_t key[32];
    gnutls_datum_t datum = {key, (unsigned)key_len};

    rng_bytes(key, sizeof key);
    b.ours = gcm_key_new(g, key, key_len);
    gcm_free(g);
    CHECK((b.ours != NULL) == is_expected_here());
    if (b.ours == NULL)
        return false;
    CHECK(gnutls_aead_cipher_init(&b.theirs,
                                  key_len == 16 ? GNUTLS_CIPHER_AES_128_GCM
                                                : GNUTLS_CIPHER_AES_256_GCM,
                                  &datum) == 0);
    rng_bytes(b.header, sizeof b.header);
    rng_bytes(b.plain, sizeof b.plain);
    return true;
}

static void both_close(void)
{
    gcm_key_free(b.ours);
    gnutls_aead_cipher_deinit(b.theirs);
}

static struct slice seal_by_gnutls(struct slice header, size_t len)
{
    size_t sealed_len = sizeof b.sealed;

    rng_bytes(b.nonce, sizeof b.nonce);
    CHECK(gnutls_aead_cipher_encrypt(b.theirs, b.nonce, sizeof b.nonce,
                                     header.ptr, header.len, GCM_TAG_LEN,
                                     b.plain, len, b.sealed, &sealed_len) == 0);
    return (struct slice){b.sealed, sealed_len};
}

/* ngtcp2 encrypts in place, and decrypts to another buffer. */
static void check_len(size_t len)
{
    struct slice header = {b.header, 1 + len % sizeof b.header};
    struct slice sealed = seal_by_gnutls(header, len);

    memcpy(out, b.plain, len);
    gcm_encrypt(b.ours, b.nonce, header, (struct slice){out, len}, out);
    CHECK_MEM(out, len + GCM_TAG_LEN, sealed.ptr, sealed.len);
    CHECK(gcm_decrypt(b.ours, b.nonce, header, sealed, out));
    CHECK_MEM(out, len, b.plain, len);
}

TEST(gcm, packets_of_all_lengths_are_those_of_gnutls)
{
    for (size_t k = 0; k < 2 && both_open(key_lens[k]); k++) {
        for (size_t len = 0; len < PACKET_MAX; len += len < 2100 ? 1 : 1009)
            check_len(len);
        check_len(PACKET_MAX);
        both_close();
    }
}

static void check_each_bit(uint8_t *bytes, size_t len, struct slice header,
                           struct slice sealed)
{
    for (size_t bit = 0; bit < 8 * len; bit++) {
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        CHECK(!gcm_decrypt(b.ours, b.nonce, header, sealed, out));
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
}

TEST(gcm, a_packet_with_any_wrong_bit_is_refused)
{
    static const size_t lens[] = {0, 1, 1420};
    const struct slice header = {b.header, sizeof b.header};

    for (size_t k = 0; k < 2 && both_open(key_lens[k]); k++) {
        for (size_t i = 0; i < sizeof lens / sizeof lens[0]; i++) {
            struct slice sealed = seal_by_gnutls(header, lens[i]);

            check_each_bit(b.sealed, sealed.len, header, sealed);
            check_each_bit(b.header, header.len, header, sealed);
            check_each_bit(b.nonce, sizeof b.nonce, header, sealed);
            CHECK(gcm_decrypt(b.ours, b.nonce, header, sealed, out));
        }
        both_close();
    }
}

TEST(gcm, a_packet_that_is_cut_short_is_refused)
{
    const struct slice header = {b.header, sizeof b.header};

    for (size_t k = 0; k < 2 && both_open(key_lens[k]); k++) {
        struct slice sealed = seal_by_gnutls(header, 40);

        while (sealed.len-- > 0)
            CHECK(!gcm_decrypt(b.ours, b.nonce, header, sealed, out));
        both_close();
    }
}

TEST(gcm, keys_of_other_lengths_are_left_to_gnutls)
{
    static const uint8_t key[64];
    struct gcm *g = gcm_new();

    CHECK(gcm_key_new(g, key, 24) == NULL);
    CHECK(gcm_key_new(g, key, 64) == NULL);
    CHECK(gcm_key_new(NULL, key, 16) == NULL);
    gcm_free(g);
}

#ifdef FIRN_IPSEC_MB
/* What __builtin_cpu_supports() reads: vendor, type, subtype, features. The
 * runtimes of GCC and Clang share this layout. */
extern volatile unsigned cpu_model[4] __asm__("__cpu_model");
#define CPU_MODEL_AVX2 (1u << 10)

/* As without XSAVE: CPUID names AVX2, and the kernel has not enabled it. */
TEST(gcm, avx2_that_the_kernel_has_not_enabled_is_not_used)
{
    unsigned features = cpu_model[3];
    struct gcm *g;

    cpu_model[3] = features & ~CPU_MODEL_AVX2;
    g = gcm_new();
    cpu_model[3] = features;
    CHECK(g == NULL);
}
#endif
