#include "crypto/hash.h"

#include <pthread.h>
#include <sodium.h>
#include <string.h>

#include "base/base64.h"
#include "base/hex.h"
#include "base/rng.h"
#include "base/text.h"
#include "crypto/tree.h"

const struct hash HASH_EMPTY = {
    {0xaf, 0x13, 0x49, 0xb9, 0xf5, 0xf9, 0xa1, 0xa6, 0xa0, 0x40, 0x4d,
     0xea, 0x36, 0xdc, 0xc9, 0x49, 0x9b, 0xcb, 0x25, 0xc9, 0xad, 0xc1,
     0x12, 0xb7, 0xcc, 0x9a, 0x93, 0xca, 0xe4, 0x1f, 0x32, 0x62}};

bool hash_equal(const struct hash *a, const struct hash *b)
{
    return memcmp(a->b, b->b, HASH_SIZE) == 0;
}

bool hash_equal_secret(const struct hash *a, const struct hash *b)
{
    return sodium_memcmp(a->b, b->b, sizeof a->b) == 0;
}

int hash_compare(const struct hash *a, const struct hash *b)
{
    return memcmp(a->b, b->b, HASH_SIZE);
}

int hash_order(const void *a, const void *b)
{
    return hash_compare(a, b);
}

void hash_bytes(const void *bytes, size_t len, struct hash *out)
{
    tree_subtree(bytes, len, 0, true, out);
}

static uint8_t map_secret[crypto_shorthash_siphashx24_KEYBYTES];

static void draw_map_secret(void)
{
    rng_bytes(map_secret, sizeof map_secret);
}

void hash_map_key(const void *bytes, size_t len, struct hash *out)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, draw_map_secret);
    *out = (struct hash){0};
    (void)crypto_shorthash_siphashx24(out->b, bytes, len, map_secret);
}

void hash_format(const struct hash *h, char out[static HASH_TEXT_SIZE])
{
    hex_format(h->b, HASH_SIZE, out);
}

void hash_format_short(const struct hash *h, char out[static HASH_SHORT_SIZE])
{
    hex_format(h->b, (HASH_SHORT_SIZE - 1) / 2, out);
}

/* Lower case only, so that a hash has one hex form. */
static enum err parse_hex(const char *text, struct hash *out)
{
    for (size_t i = 0; i < 2 * HASH_SIZE; i++)
        if (text[i] >= 'A' && text[i] <= 'F')
            return ERR_PARSE;
    return hex_parse(text, 2 * HASH_SIZE, out->b);
}

enum err hash_parse_len(const char *text, size_t len, struct hash *out)
{
    enum err e = ERR_PARSE;
    struct hash h;

    if (len == 2 * HASH_SIZE)
        e = parse_hex(text, &h);
    else if (len == BASE32_TEXT_LEN(HASH_SIZE))
        e = base32_decode(BASE32_RFC4648, text, len, h.b);
    if (e == ERR_OK)
        *out = h;
    return e;
}

enum err hash_parse(const char *text, struct hash *out)
{
    char word[HASH_TEXT_SIZE];

    /* Nearly always there is nothing to clean. */
    if (hash_parse_len(text, strlen(text), out) == ERR_OK)
        return ERR_OK;
    if (pasted_clean(text, word, sizeof word) != ERR_OK)
        return ERR_PARSE;
    for (char *p = word; *p != '\0'; p++)
        if (*p >= 'A' && *p <= 'Z')
            *p = (char)(*p - 'A' + 'a');
    return hash_parse_len(word, strlen(word), out);
}
