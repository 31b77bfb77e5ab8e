#include "server/http/digest.h"

#include <string.h>
#include <strings.h>

#include "base/base64.h"

#define LOWER "abcdefghijklmnopqrstuvwxyz"
#define UPPER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"

#define TEXT_SIZE (BASE64_SIZE(DIGEST_MAX_BYTES) + 2) /* with padding */

static const struct {
    const char *name;
    gnutls_digest_algorithm_t id;
    size_t len;
} known[DIGEST_ALGORITHMS] = {
    [DIGEST_SHA256] = {"sha-256", GNUTLS_DIG_SHA256, 32},
    [DIGEST_SHA512] = {"sha-512", GNUTLS_DIG_SHA512, 64},
};

/* ---- parsing --------------------------------------------------------------*/

/* RFC 8941 allows only lower case. "SHA-256" is accepted too, because the obsolete header Digest
 * has taught people that spelling. */
static size_t key_len(const char *at)
{
    return strspn(at, LOWER UPPER DIGITS "_-.*");
}

/* Returns the end of the parameters of a member, which have no meaning for digests. */
static const char *skip_parameters(const char *at)
{
    bool is_quoted = false;

    if (*at != ';')
        return at;
    for (; *at != '\0' && (is_quoted || *at != ','); at++) {
        if (*at == '"')
            is_quoted = !is_quoted;
        else if (is_quoted && *at == '\\' && at[1] != '\0')
            at++;
    }
    return at;
}

static enum err decode_digest(enum digest_algorithm a, const char *text,
                              size_t len, struct digests *out,
                              struct errmsg *em)
{
    uint8_t bytes[TEXT_SIZE];
    size_t bytes_len;

    if (len >= TEXT_SIZE ||
        base64_parse(text, len, bytes, &bytes_len) != ERR_OK ||
        bytes_len != known[a].len) {
        err_set(em, "a %s digest must be %zu bytes in base64, not in hex",
                known[a].name, known[a].len);
        return ERR_PARSE;
    }
    memcpy(out->at[a], bytes, bytes_len);
    out->algorithms |= 1u << a;
    return ERR_OK;
}

static enum err reject_syntax(struct errmsg *em)
{
    err_set(em, "the value must be a list such as sha-256=:BASE64:");
    return ERR_PARSE;
}

/* Read "KEY=:BASE64:" with its parameters, and advance `*at`. */
static enum err parse_member(const char **at, struct digests *out,
                             struct errmsg *em)
{
    const char *key = *at, *value;
    size_t len = key_len(key), value_len;

    if (len == 0 || strncmp(key + len, "=:", 2) != 0)
        return reject_syntax(em);
    value = key + len + 2;
    value_len = strspn(value, LOWER UPPER DIGITS "+/=");
    if (value[value_len] != ':')
        return reject_syntax(em);
    *at = skip_parameters(value + value_len + 1);
    for (enum digest_algorithm a = 0; a < DIGEST_ALGORITHMS; a++)
        if (strlen(known[a].name) == len &&
            strncasecmp(key, known[a].name, len) == 0)
            return decode_digest(a, value, value_len, out, em);
    return ERR_OK;
}

enum err digests_parse(const char *text, struct digests *out, struct errmsg *em)
{
    const char *at = text + strspn(text, " \t");

    while (*at != '\0') {
        enum err e = parse_member(&at, out, em);

        if (e != ERR_OK)
            return e;
        at += strspn(at, " \t");
        if (*at == '\0')
            break;
        if (*at != ',')
            return reject_syntax(em);
        at += 1 + strspn(at + 1, " \t");
        if (*at == '\0')
            return reject_syntax(em);
    }
    return ERR_OK;
}

/* RFC 8941 uses the standard alphabet, with padding. */
static void format_digest(const uint8_t *bytes, size_t len,
                          char out[static TEXT_SIZE])
{
    size_t end = base64_format(bytes, len, out);

    for (char *at = out; (at = strpbrk(at, "-_")) != NULL;)
        *at = *at == '-' ? '+' : '/';
    while (end % 4 != 0)
        out[end++] = '=';
    out[end] = '\0';
}

bool digests_match(const struct digests *expected, const struct digests *actual,
                   struct errmsg *em)
{
    char text[TEXT_SIZE];

    for (enum digest_algorithm a = 0; a < DIGEST_ALGORITHMS; a++) {
        if ((expected->algorithms & actual->algorithms & 1u << a) == 0 ||
            memcmp(expected->at[a], actual->at[a], known[a].len) == 0)
            continue;
        format_digest(actual->at[a], known[a].len, text);
        err_set(em, "the received bytes have the digest %s=:%s:", known[a].name,
                text);
        return false;
    }
    return true;
}

/* ---- computing ------------------------------------------------------------*/

enum err digester_init(struct digester *d, unsigned algorithms)
{
    *d = (struct digester){0};
    for (enum digest_algorithm a = 0; a < DIGEST_ALGORITHMS; a++) {
        gnutls_hash_hd_t hash;

        if ((algorithms & 1u << a) == 0)
            continue;
        if (gnutls_hash_init(&hash, known[a].id) != 0)
            return ERR_NOMEM;
        d->at[a] = hash;
    }
    return ERR_OK;
}

/* A failure of GnuTLS shows as a mismatch. */
void digester_add(struct digester *d, const void *bytes, size_t len)
{
    for (enum digest_algorithm a = 0; a < DIGEST_ALGORITHMS; a++)
        if (d->at[a] != NULL)
            (void)gnutls_hash(d->at[a], bytes, len);
}

void digester_finish(struct digester *d, struct digests *out)
{
    struct digests result = {0};

    for (enum digest_algorithm a = 0; a < DIGEST_ALGORITHMS; a++) {
        if (d->at[a] == NULL)
            continue;
        gnutls_hash_deinit(d->at[a], result.at[a]);
        result.algorithms |= 1u << a;
    }
    *d = (struct digester){0};
    if (out != NULL)
        *out = result;
}
