#include "base/base64.h"

#include <sodium.h>
#include <string.h>

#include "base/minmax.h"

/* ---- base64 ----------------------------------------------------------------*/

#define VARIANT sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define PIECE_LETTERS 1024

_Static_assert(PIECE_LETTERS % 4 == 0, "a piece ends between two bytes");

size_t base64_format(const void *bytes, size_t len, char *out)
{
    sodium_bin2base64(out, BASE64_SIZE(len), bytes, len, VARIANT);
    return BASE64_SIZE(len) - 1;
}

/* libsodium reads one alphabet at a time, and version 1.0.18 reads every byte above 127 as "_". */
static char url_letter(char c)
{
    return (char)(c == '+' ? '-' : c == '/' ? '_' : (uint8_t)c > 127 ? '?' : c);
}

enum err base64_parse(const char *text, size_t len, uint8_t *out,
                      size_t *out_len)
{
    char piece[PIECE_LETTERS];
    enum err e = ERR_OK;

    if (len % 4 == 0 && len > 0 && text[len - 1] == '=')
        len -= text[len - 2] == '=' ? 2 : 1;
    for (size_t at = 0; at < len && e == ERR_OK; at += sizeof piece) {
        size_t n = min_u64(len - at, sizeof piece);

        for (size_t i = 0; i < n; i++)
            piece[i] = url_letter(text[at + i]);
        if (sodium_base642bin(out + at / 4 * 3, n * 3 / 4, piece, n, NULL, NULL,
                              NULL, VARIANT) != 0)
            e = ERR_PARSE;
    }
    sodium_memzero(piece,
                   min_u64(len, sizeof piece)); /* the text may be a secret */
    if (e == ERR_OK)
        *out_len = len * 3 / 4;
    return e;
}

/* ---- base32 ----------------------------------------------------------------*/

static const char *base32_symbols(enum base32 alphabet)
{
    static const char *const all[] = {
        [BASE32_RFC4648] = "abcdefghijklmnopqrstuvwxyz234567",
        [BASE32_HEX] = "0123456789abcdefghijklmnopqrstuv",
        [BASE32_Z] = "ybndrfg8ejkmcpqxot1uwisza345h769",
    };

    return all[alphabet];
}

void base32_encode(enum base32 alphabet, const void *bytes, size_t len,
                   char *out)
{
    const char *sym = base32_symbols(alphabet);
    const uint8_t *in = bytes;
    unsigned bits = 0; /* the low `have` of them are still to be written */
    unsigned have = 0;

    for (size_t i = 0; i < len; i++) {
        bits = (bits << 8 | in[i]) & 0xfff;
        for (have += 8; have >= 5; have -= 5)
            *out++ = sym[bits >> (have - 5) & 31];
    }
    if (have > 0)
        *out++ = sym[bits << (5 - have) & 31];
    *out = '\0';
}

/* Value of a symbol, -1 when it has none. */
static int base32_value(const char *sym, char c)
{
    const char *at;

    if (c >= 'A' && c <= 'Z')
        c = (char)(c - 'A' + 'a');
    at = c == '\0' ? NULL : strchr(sym, c);
    return at == NULL ? -1 : (int)(at - sym);
}

enum err base32_decode(enum base32 alphabet, const char *text, size_t text_len,
                       void *out)
{
    const char *sym = base32_symbols(alphabet);
    uint8_t *to = out;
    unsigned bits = 0;
    unsigned have = 0;

    for (size_t i = 0; i < text_len; i++) {
        int v = base32_value(sym, text[i]);

        if (v < 0)
            return ERR_PARSE;
        bits = (bits << 5 | (unsigned)v) & 0xfff;
        have += 5;
        if (have >= 8) {
            have -= 8;
            *to++ = (uint8_t)(bits >> have);
        }
    }
    /* Five or more bits left over are a symbol that belongs to no byte. */
    if (have >= 5 || (bits & ((1u << have) - 1)) != 0)
        return ERR_PARSE;
    return ERR_OK;
}

void base32_explain(enum base32 alphabet, const char *text, size_t text_len,
                    struct errmsg *em)
{
    size_t at = 0;

    while (at < text_len &&
           base32_value(base32_symbols(alphabet), text[at]) >= 0)
        at++;
    if (at == text_len)
        err_set(em, "it is truncated: its last characters are missing");
    else if (text[at] > ' ' && text[at] <= '~')
        err_set(em, "it contains the invalid character \"%c\"", text[at]);
    else
        err_set(em, "it contains an invalid character (\\x%02X)",
                (unsigned char)text[at]);
}
