/* Signatures on which implementations of Ed25519 disagree. Nodes of all releases must
 * accept the same ones, or their documents would not converge. */
#include "crypto/key.h"

#include <sodium.h>
#include <string.h>

#include "test.h"

/* A key whose secret scalar is at hand. */
struct raw_key {
    uint8_t scalar[32];
    struct node_id id;
};

static const uint8_t zero[32];

/* [scalar]B + [torsion]T, where T has the order 8. */
static void make_point(const uint8_t scalar[32], int torsion, uint8_t out[32])
{
    static const char hex[] =
        "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05";
    uint8_t t[32];

    CHECK(sodium_hex2bin(t, 32, hex, 64, NULL, NULL, NULL) == 0);
    memset(out, 0, 32);
    out[0] = 1;
    if (!sodium_is_zero(scalar, 32))
        CHECK(crypto_scalarmult_ed25519_base_noclamp(out, scalar) == 0);
    for (int i = 0; i < torsion; i++)
        CHECK(crypto_core_ed25519_add(out, out, t) == 0);
}

static struct raw_key make_key(void)
{
    struct raw_key k;

    CHECK(sodium_init() >= 0);
    crypto_core_ed25519_scalar_random(k.scalar);
    make_point(k.scalar, 0, k.id.b);
    return k;
}

/* S for the R that is in `sig`. */
static void finish_sig(const struct raw_key *k, const uint8_t nonce[32],
                       uint8_t sig[KEY_SIG_LEN])
{
    uint8_t text[68] = {[64] = 'f', 'i', 'r', 'n'}, h[64];

    memcpy(text, sig, 32);
    memcpy(text + 32, k->id.b, 32);
    crypto_hash_sha512(h, text, sizeof text);
    crypto_core_ed25519_scalar_reduce(h, h);
    crypto_core_ed25519_scalar_mul(h, h, k->scalar);
    crypto_core_ed25519_scalar_add(sig + 32, h, nonce);
}

static void sign(const struct raw_key *k, int torsion, uint8_t sig[KEY_SIG_LEN])
{
    uint8_t nonce[32];

    crypto_core_ed25519_scalar_random(nonce);
    make_point(nonce, torsion, sig);
    finish_sig(k, nonce, sig);
}

static bool is_valid(const struct raw_key *k, const uint8_t sig[KEY_SIG_LEN])
{
    return key_verify(&k->id, "firn", 4, sig) == ERR_OK;
}

TEST(signature, s_above_the_order_fails)
{
    uint8_t sig[KEY_SIG_LEN], order[32] = {1};
    struct raw_key k = make_key();

    crypto_core_ed25519_scalar_negate(order, order);
    sodium_increment(order, 32);
    sign(&k, 0, sig);
    for (int i = 0; i < 15; i++) {
        sodium_add(sig + 32, order, 32);
        CHECK(!is_valid(&k, sig));
    }
}

/* A check that multiplies by the cofactor would pass all of these. */
TEST(signature, r_of_small_or_mixed_order_fails)
{
    uint8_t sig[KEY_SIG_LEN];
    struct raw_key k = make_key();

    for (int torsion = 0; torsion <= 8; torsion++) {
        for (int sign_bit = 0; sign_bit < 2; sign_bit++) {
            make_point(zero, torsion, sig);
            sig[31] ^= sign_bit << 7;
            finish_sig(&k, zero, sig);
            CHECK(!is_valid(&k, sig));
        }
        sign(&k, torsion, sig);
        CHECK(is_valid(&k, sig) == (torsion % 8 == 0));
    }
}

TEST(signature, keys_of_small_order_sign_nothing)
{
    uint8_t sig[KEY_SIG_LEN];
    struct raw_key k = {0};

    CHECK(sodium_init() >= 0);
    for (int torsion = 0; torsion < 8; torsion++) {
        make_point(zero, torsion, k.id.b);
        for (int i = 0; i < 64; i++) {
            sign(&k, 0, sig);
            CHECK(!is_valid(&k, sig));
        }
    }
}
