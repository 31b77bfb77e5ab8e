/* The verifier beside libsodium, also on signatures that no honest signer makes. */
#include "crypto/verifier.h"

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

static struct raw_key make_key(int torsion)
{
    struct raw_key k;

    CHECK(sodium_init() >= 0);
    crypto_core_ed25519_scalar_random(k.scalar);
    make_point(k.scalar, torsion, k.id.b);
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

/* The verdict, on which both must agree. */
static bool is_right(struct verifier *v, const struct raw_key *k,
                     const uint8_t sig[KEY_SIG_LEN])
{
    enum err e = key_verify(&k->id, "firn", 4, sig);

    CHECK_ERR(verifier_check(v, &k->id, "firn", 4, sig), e);
    return e == ERR_OK;
}

static void check_right_ones(struct verifier *v, const struct raw_key *k, int n)
{
    uint8_t sig[KEY_SIG_LEN];

    for (int i = 0; i < n; i++) {
        sign(k, 0, sig);
        CHECK(is_right(v, k, sig));
    }
}

static struct raw_key warm_up(struct verifier *v)
{
    struct raw_key k = make_key(0);

    verifier_init(v);
    check_right_ones(v, &k, VERIFIER_WARM_UP + 1);
    CHECK_EQ_U64(v->checks_by_table, 1);
    return k;
}

/* So many that each digit is likely to have had each value. */
TEST(verifier, right_signatures_pass)
{
    struct verifier v;
    struct raw_key k = warm_up(&v);

    check_right_ones(&v, &k, 1000);
    CHECK_EQ_U64(v.checks_by_table, 1001);
    verifier_clear(&v);
}

TEST(verifier, any_changed_bit_and_other_messages_fail)
{
    uint8_t sig[KEY_SIG_LEN];
    struct verifier v;
    struct raw_key k = warm_up(&v);

    sign(&k, 0, sig);
    for (int bit = 0; bit < 8 * KEY_SIG_LEN; bit++) {
        sig[bit / 8] ^= 1 << bit % 8;
        CHECK(!is_right(&v, &k, sig));
        sig[bit / 8] ^= 1 << bit % 8;
    }
    CHECK_ERR(verifier_check(&v, &k.id, "fern", 4, sig), ERR_AUTH);
    CHECK_ERR(verifier_check(&v, &k.id, "", 0, sig), ERR_AUTH);
    verifier_clear(&v);
}

TEST(verifier, s_above_the_order_fails)
{
    uint8_t sig[KEY_SIG_LEN], order[32] = {1};
    struct verifier v;
    struct raw_key k = warm_up(&v);

    crypto_core_ed25519_scalar_negate(order, order);
    sodium_increment(order, 32);
    sign(&k, 0, sig);
    for (int i = 0; i < 15; i++) {
        sodium_add(sig + 32, order, 32);
        CHECK(!is_right(&v, &k, sig));
    }
    verifier_clear(&v);
}

/* A check that multiplies by the cofactor would pass all of these. */
TEST(verifier, r_of_small_or_mixed_order_fails)
{
    uint8_t sig[KEY_SIG_LEN];
    struct verifier v;
    struct raw_key k = warm_up(&v);

    for (int torsion = 0; torsion <= 8; torsion++) {
        for (int sign_bit = 0; sign_bit < 2; sign_bit++) {
            make_point(zero, torsion, sig);
            sig[31] ^= sign_bit << 7;
            finish_sig(&k, zero, sig);
            CHECK(!is_right(&v, &k, sig));
        }
        sign(&k, torsion, sig);
        CHECK(is_right(&v, &k, sig) == (torsion % 8 == 0));
    }
    verifier_clear(&v);
}

/* The hash decides whether a signature of such a key is right: one of eight is. */
TEST(verifier, keys_of_mixed_order_get_no_table)
{
    uint8_t sig[KEY_SIG_LEN];
    struct verifier v;

    verifier_init(&v);
    for (int torsion = 1; torsion < 8; torsion++) {
        struct raw_key k = make_key(torsion);

        for (int i = 0, right = 0; right < VERIFIER_WARM_UP + 4; i++) {
            sign(&k, i % 8, sig);
            right += is_right(&v, &k, sig);
        }
    }
    CHECK_EQ_U64(v.checks_by_table, 0);
    verifier_clear(&v);
}

TEST(verifier, keys_of_small_order_sign_nothing)
{
    uint8_t sig[KEY_SIG_LEN];
    struct raw_key k = {0};
    struct verifier v;

    warm_up(&v);
    for (int torsion = 0; torsion < 8; torsion++) {
        make_point(zero, torsion, k.id.b);
        for (int i = 0; i < 2 * VERIFIER_WARM_UP; i++) {
            sign(&k, 0, sig);
            CHECK(!is_right(&v, &k, sig));
        }
    }
    verifier_clear(&v);
}

TEST(verifier, a_document_keeps_its_table_among_many_authors)
{
    struct verifier v;
    struct raw_key doc = warm_up(&v);

    for (int i = 0; i < 50; i++) {
        struct raw_key author = make_key(0);

        check_right_ones(&v, &author, 1);
        check_right_ones(&v, &doc, 1);
    }
    CHECK_EQ_U64(v.checks_by_table, 51);
    verifier_clear(&v);
}

static struct raw_key shared_key;

static void *check_on_thread(void *v)
{
    for (int i = 0; i < 3; i++) {
        struct raw_key k = make_key(0);

        check_right_ones(v, &shared_key, VERIFIER_WARM_UP);
        check_right_ones(v, &k, 2 * VERIFIER_WARM_UP);
    }
    return NULL;
}

TEST(verifier, more_threads_than_keys_share_it)
{
    pthread_t threads[VERIFIER_KEYS + 3];
    struct verifier v;

    shared_key = warm_up(&v);
    for (int i = 0; i < VERIFIER_KEYS + 3; i++)
        CHECK(pthread_create(&threads[i], NULL, check_on_thread, &v) == 0);
    for (int i = 0; i < VERIFIER_KEYS + 3; i++)
        pthread_join(threads[i], NULL);
    CHECK(v.checks_by_table > 1);
    verifier_clear(&v);
}
