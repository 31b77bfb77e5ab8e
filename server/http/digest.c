#include "server/http/digest.h"

#include <string.h>
#include <strings.h>

#include "base/base64.h"
#include "base/hex.h"

#define LOWER "abcdefghijklmnopqrstuvwxyz"
#define UPPER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"

#define TEXT_SIZE (BASE64_SIZE(DIGEST_MAX_BYTES) + 2) /* with padding */

static const struct {
    const char *name, *other_name;
    gnutls_digest_algorithm_t id;
    size_t len;
} known[DIGEST_ALGORITHMS] = {
    [DIGEST_SHA256] = {"sha-256", "sha256", GNUTLS_DIG_SHA256, 32},
    [DIGEST_SHA512] = {"sha-512", "sha512", GNUTLS_DIG_SHA512, 64},
    [DIGEST_SHA1] = {"sha", "sha1", GNUTLS_DIG_SHA1, 20},
    [DIGEST_MD5] = {"md5", "md5", GNUTLS_DIG_MD5, 16},
};

static const struct digest_field fields[] = {
    {"Content-Digest", DIGEST_DICTIONARY, NULL, false},
    {"Repr-Digest", DIGEST_DICTIONARY, NULL, true},
    {"Digest", DIGEST_LIST, NULL, true},
    {"Upload-Checksum", DIGEST_NAMED, NULL, false},
    {"Content-MD5", DIGEST_BASE64, "md5", false},
    {"X-Amz-Checksum-Sha256", DIGEST_BASE64, "sha256", false},
    {"X-Amz-Checksum-Sha1", DIGEST_BASE64, "sha1", false},
    {"X-Amz-Checksum-Sha512", DIGEST_BASE64, "sha512", false},
    {"X-Amz-Checksum-Md5", DIGEST_BASE64, "md5", false},
    {"X-Checksum-Sha256", DIGEST_HEX, "sha256", false},
    {"X-Checksum-Sha512", DIGEST_HEX, "sha512", false},
    {"X-Checksum-Sha1", DIGEST_HEX, "sha1", false},
    {"X-Checksum-Md5", DIGEST_HEX, "md5", false},
};

/* These stand for all further fields that begin with the name, whose algorithms are unknown. */
static const struct digest_field families[] = {
    {"X-Amz-Checksum-*", DIGEST_BASE64, "", false},
    {"X-Checksum-*", DIGEST_HEX, "", false},
};

/* Members of those families that state no checksum. */
static const char *const options[] = {"Algorithm", "Deploy", "Mode", "Type"};

/* ---- names ----------------------------------------------------------------*/

static bool is_named(const char *text, size_t len, const char *name)
{
    return strncasecmp(text, name, len) == 0 && name[len] == '\0';
}

/* DIGEST_ALGORITHMS: unknown. */
static enum digest_algorithm find_algorithm(const char *text, size_t len)
{
    enum digest_algorithm a = 0;

    while (a < DIGEST_ALGORITHMS && !is_named(text, len, known[a].name) &&
           !is_named(text, len, known[a].other_name))
        a++;
    return a;
}

static bool is_option(const char *text, size_t len)
{
    for (size_t i = 0; i < sizeof options / sizeof *options; i++)
        if (is_named(text, len, options[i]))
            return true;
    return false;
}

const struct digest_field *digest_field_find(const char *name, size_t len)
{
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        if (is_named(name, len, fields[i].name))
            return &fields[i];
    for (size_t i = 0; i < sizeof families / sizeof *families; i++) {
        size_t stem = strlen(families[i].name) - strlen("*");

        if (len > stem && strncasecmp(name, families[i].name, stem) == 0 &&
            !is_option(name + stem, len - stem))
            return &families[i];
    }
    return NULL;
}

unsigned digest_field_algorithms(const struct digest_field *f)
{
    if (f->algorithm != NULL)
        return 1u << find_algorithm(f->algorithm, strlen(f->algorithm)) &
               DIGEST_ALL;
    /* Each algorithm slows the upload, and RFC 9530 deprecates the others. */
    return f->syntax == DIGEST_DICTIONARY
               ? 1u << DIGEST_SHA256 | 1u << DIGEST_SHA512
               : DIGEST_ALL;
}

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

static bool decode_digest(const char *text, size_t len, bool is_hex,
                          size_t size, uint8_t out[static TEXT_SIZE])
{
    size_t decoded;

    if (is_hex)
        return len == 2 * size && hex_parse(text, len, out) == ERR_OK;
    return len < TEXT_SIZE &&
           base64_parse(text, len, out, &decoded) == ERR_OK && decoded == size;
}

static enum err add_digest(enum digest_algorithm a, const char *text,
                           size_t len, bool is_hex, struct digests *out,
                           struct errmsg *em)
{
    uint8_t bytes[TEXT_SIZE];

    if (a == DIGEST_ALGORITHMS)
        return ERR_OK;
    if (!decode_digest(text, len, is_hex, known[a].len, bytes)) {
        err_set(em, "a digest with %s must be %zu bytes in %s", known[a].name,
                known[a].len,
                is_hex ? "hex, not in base64" : "base64, not in hex");
        return ERR_PARSE;
    }
    if ((out->algorithms & 1u << a) != 0 &&
        memcmp(out->at[a], bytes, known[a].len) != 0)
        out->conflicts |= 1u << a;
    memcpy(out->at[a], bytes, known[a].len);
    out->algorithms |= 1u << a;
    return ERR_OK;
}

/* The text before and after the digest in a member of a list. */
static const struct {
    const char *before, *after;
} marks[] = {
    [DIGEST_DICTIONARY] = {"=:", ":"},
    [DIGEST_LIST] = {"=", ""},
    [DIGEST_NAMED] = {" ", ""},
};

static enum err reject_syntax(enum digest_syntax s, struct errmsg *em)
{
    err_set(em, "the value must have the form sha-256%sBASE64%s",
            marks[s].before, marks[s].after);
    return ERR_PARSE;
}

static bool skip_mark(const char **at, const char *mark)
{
    if (strncmp(*at, mark, strlen(mark)) != 0)
        return false;
    *at += strlen(mark);
    return true;
}

/* Read an algorithm and its digest with their parameters, and advance `*at`. */
static enum err parse_member(enum digest_syntax s, const char **at,
                             struct digests *out, struct errmsg *em)
{
    size_t len = key_len(*at);
    enum digest_algorithm a = find_algorithm(*at, len);
    const char *value;

    *at += len;
    if (len == 0 || !skip_mark(at, marks[s].before))
        return reject_syntax(s, em);
    value = *at;
    len = strspn(value, LOWER UPPER DIGITS "+/=");
    *at += len;
    if (!skip_mark(at, marks[s].after))
        return reject_syntax(s, em);
    *at = skip_parameters(*at);
    return add_digest(a, value, len, false, out, em);
}

static enum err parse_list(enum digest_syntax s, const char *at,
                           struct digests *out, struct errmsg *em)
{
    for (;;) {
        enum err e = parse_member(s, &at, out, em);

        at += strspn(at, " \t");
        if (e != ERR_OK || *at == '\0')
            return e;
        if (!skip_mark(&at, ","))
            return reject_syntax(s, em);
        at += strspn(at, " \t");
    }
}

enum err digests_parse(const struct digest_field *f, const char *text,
                       struct digests *out, struct errmsg *em)
{
    size_t len;

    text += strspn(text, " \t");
    if (f->algorithm == NULL)
        return parse_list(f->syntax, text, out, em);
    for (len = strlen(text); len > 0 && strchr(" \t", text[len - 1]) != NULL;)
        len--;
    return add_digest(find_algorithm(f->algorithm, strlen(f->algorithm)), text,
                      len, f->syntax == DIGEST_HEX, out, em);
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
    char text[TEXT_SIZE], hex[2 * DIGEST_MAX_BYTES + 1];

    for (enum digest_algorithm a = 0; a < DIGEST_ALGORITHMS; a++) {
        if ((expected->algorithms & actual->algorithms & 1u << a) == 0 ||
            ((expected->conflicts & 1u << a) == 0 &&
             memcmp(expected->at[a], actual->at[a], known[a].len) == 0))
            continue;
        format_digest(actual->at[a], known[a].len, text);
        hex_format(actual->at[a], known[a].len, hex);
        err_set(em, "the received bytes have the digest %s=:%s: (hex %s)",
                known[a].name, text, hex);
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
