/* A signature (R, S) by the key A is valid if R is the encoding of [S]B - [k]A, where B
 * is the base point and k the hash of R, A and the message (RFC 8032, 5.1.7). Tables for
 * A and B turn each product into at most DIGITS additions. libdecaf does the arithmetic,
 * since libsodium adds only encoded points.
 *
 * libdecaf computes in the subgroup of prime order. Keys outside of it get no table and
 * are left to libsodium. For all others the strict rules of iroh and libsodium come down
 * to two: S is below the order of the group, and R is not the neutral element.
 *
 * All inputs are public, so the time may depend on them. */
#include "crypto/verifier.h"

#include <decaf/ed255.h>
#include <sodium.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define POINT_LEN 32
#define SCALAR_LEN 32

/* ---- multiples of a point ----------------------------------------------*/

/* A scalar is written in signed digits, from -RADIX / 2 + 1 to RADIX / 2. */
#define DIGIT_BITS 6
#define RADIX (1 << DIGIT_BITS)
#define DIGITS (DECAF_255_SCALAR_BITS / DIGIT_BITS + 1)

/* at[i][j] is the point times (j + 1) * RADIX^i. */
struct multiples {
    decaf_255_point_t at[DIGITS][RADIX / 2];
};

/* Always false for the neutral element. */
static bool has_encoding(const decaf_255_point_t p,
                         const uint8_t bytes[static POINT_LEN])
{
    uint8_t encoded[POINT_LEN];

    if (decaf_255_point_eq(p, decaf_255_point_identity))
        return false;
    decaf_255_point_mul_by_ratio_and_encode_like_eddsa(encoded, p);
    return memcmp(encoded, bytes, POINT_LEN) == 0;
}

/* Decoding and encoding together multiply a point by the cofactor, which is divided
 * out here. That restores the same bytes only for a point of prime order. */
static bool decode_point(const uint8_t bytes[static POINT_LEN],
                         decaf_255_point_t out)
{
    decaf_255_scalar_t inverse;
    decaf_255_point_t p;

    if (decaf_255_point_decode_like_eddsa_and_mul_by_ratio(p, bytes) !=
        DECAF_SUCCESS)
        return false;
    decaf_255_scalar_copy(inverse, decaf_255_scalar_one);
    for (int n = 1; n < DECAF_255_REMOVED_COFACTOR; n *= 2)
        decaf_255_scalar_halve(inverse, inverse);
    decaf_255_point_scalarmul(out, p, inverse);
    return has_encoding(out, bytes);
}

/* Returns NULL if the point is not of prime order or memory runs out. */
static struct multiples *multiples_new(const uint8_t point[static POINT_LEN])
{
    decaf_255_point_t p;
    struct multiples *m;

    if (!decode_point(point, p))
        return NULL;
    m = aligned_alloc(_Alignof(struct multiples), sizeof *m);
    if (m == NULL)
        return NULL;
    for (int i = 0; i < DIGITS; i++) {
        decaf_255_point_copy(m->at[i][0], p);
        for (int j = 1; j < RADIX / 2; j++)
            decaf_255_point_add(m->at[i][j], m->at[i][j - 1], p);
        decaf_255_point_double(p, m->at[i][RADIX / 2 - 1]);
    }
    return m;
}

static int unsigned_digit(const uint8_t scalar[static SCALAR_LEN], int i)
{
    int byte = i * DIGIT_BITS / 8, shift = i * DIGIT_BITS % 8;
    int next = byte + 1 < SCALAR_LEN ? scalar[byte + 1] : 0;

    return ((scalar[byte] | next << 8) >> shift) % RADIX;
}

/* The scalar is below the order of the group, so its last digit leaves no carry. */
static void add_product(decaf_255_point_t sum, const struct multiples *m,
                        const uint8_t scalar[static SCALAR_LEN])
{
    int carry = 0;

    for (int i = 0; i < DIGITS; i++) {
        int digit = unsigned_digit(scalar, i) + carry;

        carry = digit > RADIX / 2;
        digit -= carry * RADIX;
        if (digit > 0)
            decaf_255_point_add(sum, sum, m->at[i][digit - 1]);
        else if (digit < 0)
            decaf_255_point_sub(sum, sum, m->at[i][-digit - 1]);
    }
}

/* ---- one signature -----------------------------------------------------*/

static void hash_challenge(const uint8_t r[static POINT_LEN],
                           const struct node_id *id, const void *msg,
                           size_t len, uint8_t out[static SCALAR_LEN])
{
    uint8_t hash[crypto_hash_sha512_BYTES];
    crypto_hash_sha512_state st;

    crypto_hash_sha512_init(&st);
    crypto_hash_sha512_update(&st, r, POINT_LEN);
    crypto_hash_sha512_update(&st, id->b, NODE_ID_LEN);
    crypto_hash_sha512_update(&st, msg, len);
    crypto_hash_sha512_final(&st, hash);
    crypto_core_ed25519_scalar_reduce(out, hash);
}

static enum err check_by_table(const struct multiples *base,
                               const struct verifier_key *key, const void *msg,
                               size_t len,
                               const uint8_t sig[static KEY_SIG_LEN])
{
    const uint8_t *r = sig, *s = sig + POINT_LEN;
    uint8_t k[SCALAR_LEN];
    decaf_255_scalar_t reduced;
    decaf_255_point_t sum;

    if (decaf_255_scalar_decode(reduced, s) != DECAF_SUCCESS)
        return ERR_AUTH;
    hash_challenge(r, &key->id, msg, len, k);
    decaf_255_point_copy(sum, decaf_255_point_identity);
    add_product(sum, key->table, k);
    decaf_255_point_negate(sum, sum);
    add_product(sum, base, s);
    return has_encoding(sum, r) ? ERR_OK : ERR_AUTH;
}

/* ---- keys --------------------------------------------------------------*/

void verifier_init(struct verifier *v)
{
    *v = (struct verifier){0};
    pthread_mutex_init(&v->lock, NULL);
}

void verifier_clear(struct verifier *v)
{
    for (size_t i = 0; i < VERIFIER_KEYS; i++)
        free(v->keys[i].table);
    free(v->base);
    pthread_mutex_destroy(&v->lock);
}

/* A new key replaces the least recently used one. Returns NULL if all are in
 * use. The lock must be held. */
static struct verifier_key *find_key(struct verifier *v,
                                     const struct node_id *id)
{
    struct verifier_key *oldest = NULL;

    for (size_t i = 0; i < VERIFIER_KEYS; i++) {
        struct verifier_key *key = &v->keys[i];

        if (node_id_equal(&key->id, id))
            return key;
        if (key->users == 0 &&
            (oldest == NULL || key->last_check < oldest->last_check))
            oldest = key;
    }
    if (oldest != NULL) {
        free(oldest->table);
        *oldest = (struct verifier_key){.id = *id};
    }
    return oldest;
}

static struct verifier_key *hold_key(struct verifier *v,
                                     const struct node_id *id, bool *has_table)
{
    struct verifier_key *key;

    pthread_mutex_lock(&v->lock);
    key = find_key(v, id);
    *has_table = key != NULL && key->table != NULL;
    v->checks++;
    v->checks_by_table += *has_table;
    if (key != NULL) {
        key->users++;
        key->last_check = v->checks;
    }
    pthread_mutex_unlock(&v->lock);
    return key;
}

/* Runs for half a millisecond with the lock held; the waiting threads usually
 * need this same table. */
static void make_table(struct verifier *v, struct verifier_key *key)
{
    static const uint8_t one[SCALAR_LEN] = {1};
    uint8_t base[POINT_LEN];

    if (v->base == NULL &&
        crypto_scalarmult_ed25519_base_noclamp(base, one) == 0)
        v->base = multiples_new(base);
    if (v->base != NULL)
        key->table = multiples_new(key->id.b);
}

static void release_key(struct verifier *v, struct verifier_key *key,
                        bool was_right)
{
    pthread_mutex_lock(&v->lock);
    key->users--;
    if (was_right && ++key->right == VERIFIER_WARM_UP)
        make_table(v, key);
    pthread_mutex_unlock(&v->lock);
}

enum err verifier_check(struct verifier *v, const struct node_id *id,
                        const void *msg, size_t len,
                        const uint8_t sig[static KEY_SIG_LEN])
{
    bool has_table;
    struct verifier_key *key = hold_key(v, id, &has_table);
    enum err e = has_table ? check_by_table(v->base, key, msg, len, sig)
                           : key_verify(id, msg, len, sig);

    if (key != NULL)
        release_key(v, key, e == ERR_OK);
    return e;
}
