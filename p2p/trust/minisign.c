#include "trust/minisign.h"

#include <endian.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

#define UNTRUSTED "untrusted comment: "
#define TRUSTED "trusted comment: "
#define OWN_COMMENT "firn statement"
#define BASE64 sodium_base64_VARIANT_ORIGINAL
#define BASE64_TEXT_SIZE(type) sodium_base64_ENCODED_LEN(sizeof(type), BASE64)

/* The limits of scrypt that minisign chooses. A damaged file must not demand more. */
#define KDF_MAX_OPS crypto_pwhash_scryptsalsa208sha256_OPSLIMIT_SENSITIVE
#define KDF_MAX_BYTES crypto_pwhash_scryptsalsa208sha256_MEMLIMIT_SENSITIVE

/* ---- the base64 lines, decoded; numbers are little-endian ---- */

struct public_line {
    uint8_t algorithm[2]; /* "Ed" */
    uint8_t id[8];
    uint8_t key[NODE_ID_LEN];
};

struct signature_line {
    uint8_t algorithm
        [2]; /* "ED": of the message's BLAKE2b hash; "Ed": of the message */
    uint8_t id[8];
    uint8_t signature[KEY_SIG_LEN];
};

/* The part of a secret key that the password encrypts. */
struct secret_part {
    uint8_t id[8];
    uint8_t seed[KEY_SEED_LEN];
    uint8_t key[NODE_ID_LEN];
    uint8_t checksum[32]; /* `minisign -G -W` leaves it zero */
};

struct secret_line {
    uint8_t algorithm[2];          /* "Ed" */
    uint8_t kdf[2];                /* "Sc", or zeros: not encrypted */
    uint8_t checksum_algorithm[2]; /* "B2" */
    uint8_t salt[crypto_pwhash_scryptsalsa208sha256_SALTBYTES];
    uint8_t kdf_ops[8], kdf_bytes[8];
    struct secret_part part;
};

static uint64_t load_u64(const uint8_t bytes[static 8])
{
    uint64_t v;

    memcpy(&v, bytes, sizeof v);
    return le64toh(v);
}

static void store_u64(uint64_t v, uint8_t out[static 8])
{
    v = htole64(v);
    memcpy(out, &v, sizeof v);
}

/* The next line without its LF or CRLF; empty at the end of the string. */
static struct slice next_line(const char **text)
{
    struct slice line = {(const uint8_t *)*text, strcspn(*text, "\n")};

    *text += line.len + ((*text)[line.len] == '\n');
    if (line.len > 0 && line.ptr[line.len - 1] == '\r')
        line.len--;
    return line;
}

static bool is_blank(const char *text)
{
    return text[strspn(text, " \r\n")] == '\0';
}

static bool decode_line(struct slice line, void *out, size_t size)
{
    size_t len;

    /* libsodium 1.0.18 decodes bytes above 127 as if they were letters. */
    for (size_t i = 0; i < line.len; i++)
        if (line.ptr[i] > 127)
            return false;
    return sodium_base642bin(out, size, (const char *)line.ptr, line.len, NULL,
                             &len, NULL, BASE64) == 0 &&
           len == size;
}

/* ---- public keys ---- */

enum err minisign_public_parse(const char *text, struct minisign_public *out)
{
    struct public_line line;

    if (!decode_line(slice_of_string(text), &line, sizeof line) ||
        memcmp(line.algorithm, "Ed", 2) != 0 ||
        node_id_from_bytes(line.key, &out->key) != ERR_OK)
        return ERR_PARSE;
    out->id = load_u64(line.id);
    return ERR_OK;
}

void minisign_public_format(const struct minisign_public *key,
                            char out[static MINISIGN_PUBLIC_SIZE])
{
    struct public_line line = {.algorithm = {'E', 'd'}};

    store_u64(key->id, line.id);
    memcpy(line.key, key->key.b, sizeof line.key);
    sodium_bin2base64(out, MINISIGN_PUBLIC_SIZE, (const uint8_t *)&line,
                      sizeof line, BASE64);
}

void minisign_id_format(uint64_t id, char out[static MINISIGN_ID_SIZE])
{
    snprintf(out, MINISIGN_ID_SIZE, "%016" PRIX64, id);
}

/* ---- signatures ---- */

struct signature_file {
    struct signature_line line;
    struct slice comment; /* the trusted one, without its prefix */
    uint8_t comment_signature[KEY_SIG_LEN];
};

/* minisign separates the fields of its comments with tabs. */
static bool is_comment(struct slice line, const char *prefix)
{
    for (size_t at = 0, len; at < line.len; at += len) {
        len = utf8_len(line.ptr + at, line.len - at);
        if (line.ptr[at] != '\t' &&
            (len == 0 || !utf8_is_text(line.ptr + at, len)))
            return false;
    }
    return slice_has_prefix(line, slice_of_string(prefix));
}

static bool parse_signature(const char *text, struct signature_file *out)
{
    if (strnlen(text, MINISIGN_SIGNATURE_SIZE) == MINISIGN_SIGNATURE_SIZE ||
        !is_comment(next_line(&text), UNTRUSTED) ||
        !decode_line(next_line(&text), &out->line, sizeof out->line))
        return false;
    out->comment = next_line(&text);
    if (!is_comment(out->comment, TRUSTED))
        return false;
    out->comment.ptr += strlen(TRUSTED);
    out->comment.len -= strlen(TRUSTED);
    return decode_line(next_line(&text), out->comment_signature, KEY_SIG_LEN) &&
           is_blank(text) &&
           (memcmp(out->line.algorithm, "ED", 2) == 0 ||
            memcmp(out->line.algorithm, "Ed", 2) == 0);
}

enum err minisign_signature_id(const char *signature, uint64_t *out)
{
    struct signature_file file;

    if (!parse_signature(signature, &file))
        return ERR_PARSE;
    *out = load_u64(file.line.id);
    return ERR_OK;
}

/* The second signature of a file covers the first one and the trusted comment. */
#define COMMENT_MESSAGE_MAX (KEY_SIG_LEN + MINISIGN_SIGNATURE_SIZE)
static size_t comment_message(const struct signature_file *file,
                              uint8_t out[static COMMENT_MESSAGE_MAX])
{
    memcpy(out, file->line.signature, KEY_SIG_LEN);
    memcpy(out + KEY_SIG_LEN, file->comment.ptr, file->comment.len);
    return KEY_SIG_LEN + file->comment.len;
}

enum err minisign_verify(const struct minisign_public *key,
                         struct slice message, const char *signature)
{
    uint8_t digest[crypto_generichash_BYTES_MAX], covered[COMMENT_MESSAGE_MAX];
    struct signature_file file;

    if (!parse_signature(signature, &file))
        return ERR_PARSE;
    if (file.line.algorithm[1] == 'D') {
        crypto_generichash(digest, sizeof digest, message.ptr, message.len,
                           NULL, 0);
        message = (struct slice){digest, sizeof digest};
    }
    if (load_u64(file.line.id) != key->id ||
        key_verify(&key->key, message.ptr, message.len, file.line.signature) !=
            ERR_OK)
        return ERR_AUTH;
    return key_verify(&key->key, covered, comment_message(&file, covered),
                      file.comment_signature);
}

void minisign_sign(const struct minisign_secret *key, struct slice message,
                   char out[static MINISIGN_SIGNATURE_SIZE])
{
    uint8_t digest[crypto_generichash_BYTES_MAX], covered[COMMENT_MESSAGE_MAX];
    struct signature_file file = {.line.algorithm = {'E', 'D'},
                                  .comment = slice_of_string(OWN_COMMENT)};
    char first[BASE64_TEXT_SIZE(struct signature_line)], second[sizeof first];

    crypto_generichash(digest, sizeof digest, message.ptr, message.len, NULL,
                       0);
    store_u64(key->public.id, file.line.id);
    key_sign(&key->key, digest, sizeof digest, file.line.signature);
    key_sign(&key->key, covered, comment_message(&file, covered),
             file.comment_signature);
    sodium_bin2base64(first, sizeof first, (const uint8_t *)&file.line,
                      sizeof file.line, BASE64);
    sodium_bin2base64(second, sizeof second, file.comment_signature,
                      KEY_SIG_LEN, BASE64);
    snprintf(out, MINISIGN_SIGNATURE_SIZE,
             UNTRUSTED "firn\n%s\n" TRUSTED OWN_COMMENT "\n%s\n", first,
             second);
}

/* ---- secret keys ---- */

void minisign_secret_generate(struct minisign_secret *out)
{
    key_generate(&out->key);
    out->public.key = out->key.id;
    randombytes_buf(&out->public.id, sizeof out->public.id);
    /* minisign 0.11 prints an id without its leading zeros. */
    out->public.id |= UINT64_C(1) << 60;
}

void minisign_secret_wipe(struct minisign_secret *key)
{
    key_wipe(&key->key);
}

static void compute_checksum(const struct secret_line *line,
                             uint8_t out[static 32])
{
    crypto_generichash_state state;

    crypto_generichash_init(&state, NULL, 0, 32);
    crypto_generichash_update(&state, line->algorithm, sizeof line->algorithm);
    crypto_generichash_update(&state, (const uint8_t *)&line->part,
                              offsetof(struct secret_part, checksum));
    crypto_generichash_final(&state, out, 32);
    sodium_memzero(&state, sizeof state);
}

static bool has_valid_checksum(const struct secret_line *line)
{
    uint8_t expected[32];

    compute_checksum(line, expected);
    return sodium_memcmp(expected, line->part.checksum, sizeof expected) == 0;
}

static enum err decrypt_secret(struct secret_line *line, const char *password)
{
    uint64_t ops = load_u64(line->kdf_ops), bytes = load_u64(line->kdf_bytes);
    uint8_t stream[sizeof line->part], *part = (uint8_t *)&line->part;

    if (memcmp(line->kdf, "Sc", 2) != 0 || ops > KDF_MAX_OPS ||
        bytes > KDF_MAX_BYTES)
        return ERR_PARSE;
    if (password == NULL)
        return ERR_ACCESS;
    if (crypto_pwhash_scryptsalsa208sha256(stream, sizeof stream, password,
                                           strlen(password), line->salt, ops,
                                           bytes) != 0)
        return ERR_NOMEM;
    for (size_t i = 0; i < sizeof stream; i++)
        part[i] ^= stream[i];
    sodium_memzero(stream, sizeof stream);
    return has_valid_checksum(line) ? ERR_OK : ERR_AUTH;
}

static enum err open_secret(struct secret_line *line, const char *password,
                            struct minisign_secret *out)
{
    enum err e = ERR_OK;

    if (memcmp(line->algorithm, "Ed", 2) != 0 ||
        memcmp(line->checksum_algorithm, "B2", 2) != 0)
        return ERR_PARSE;
    if (!sodium_is_zero(line->kdf, sizeof line->kdf))
        e = decrypt_secret(line, password);
    else if (!sodium_is_zero(line->part.checksum, sizeof line->part.checksum) &&
             !has_valid_checksum(line))
        e = ERR_PARSE;
    if (e != ERR_OK)
        return e;
    key_from_seed(line->part.seed, &out->key);
    out->public =
        (struct minisign_public){load_u64(line->part.id), out->key.id};
    if (memcmp(out->key.id.b, line->part.key, NODE_ID_LEN) == 0)
        return ERR_OK;
    minisign_secret_wipe(out);
    return ERR_PARSE;
}

enum err minisign_secret_parse(const char *text, const char *password,
                               struct minisign_secret *out)
{
    struct slice encoded = next_line(&text);
    struct secret_line line;
    enum err e = ERR_PARSE;

    if (slice_has_prefix(encoded, slice_of_string(UNTRUSTED)))
        encoded = next_line(&text);
    if (is_blank(text) && decode_line(encoded, &line, sizeof line))
        e = open_secret(&line, password, out);
    sodium_memzero(&line, sizeof line);
    return e;
}

void minisign_secret_format(const struct minisign_secret *key,
                            char out[static MINISIGN_SECRET_SIZE])
{
    struct secret_line line = {.algorithm = {'E', 'd'},
                               .checksum_algorithm = {'B', '2'}};
    char encoded[BASE64_TEXT_SIZE(struct secret_line)], id[MINISIGN_ID_SIZE];

    store_u64(key->public.id, line.part.id);
    memcpy(line.part.seed, key->key.secret, KEY_SEED_LEN);
    memcpy(line.part.key, key->key.id.b, NODE_ID_LEN);
    compute_checksum(&line, line.part.checksum);
    sodium_bin2base64(encoded, sizeof encoded, (const uint8_t *)&line,
                      sizeof line, BASE64);
    minisign_id_format(key->public.id, id);
    snprintf(out, MINISIGN_SECRET_SIZE,
             UNTRUSTED "secret key of the Firn publisher %s\n%s\n", id,
             encoded);
    sodium_memzero(&line, sizeof line);
    sodium_memzero(encoded, sizeof encoded);
}
