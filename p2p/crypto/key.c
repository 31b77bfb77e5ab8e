#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/io.h"
#include "base/log.h"
#include "base/rng.h"
#include "base/shell.h"
#include "crypto/key.h"

_Static_assert(sizeof((struct key *)0)->secret == crypto_sign_SECRETKEYBYTES,
               "the secret is laid out as libsodium wants it");

void key_generate(struct key *out)
{
    uint8_t seed[KEY_SEED_LEN];

    rng_bytes(seed, sizeof seed);
    key_from_seed(seed, out);
    sodium_memzero(seed, sizeof seed);
}

void key_from_seed(const uint8_t seed[static KEY_SEED_LEN], struct key *out)
{
    /* Without it libsodium works as well, but with its slowest code. Every
     * process that seals or signs passes here first. */
    int ready = sodium_init();

    assert(ready >= 0);
    (void)ready;
    crypto_sign_seed_keypair(out->id.b, out->secret, seed);
}

void key_wipe(struct key *k)
{
    sodium_memzero(k, sizeof *k);
}

void key_sign(const struct key *k, const void *msg, size_t len,
              uint8_t sig[static KEY_SIG_LEN])
{
    crypto_sign_detached(sig, NULL, msg, len, k->secret);
}

enum err key_verify(const struct node_id *id, const void *msg, size_t len,
                    const uint8_t sig[static KEY_SIG_LEN])
{
    if (crypto_sign_verify_detached(sig, msg, len, id->b) != 0)
        return ERR_AUTH;
    return ERR_OK;
}

void key_to_pkcs8(const struct key *k, uint8_t out[static KEY_PKCS8_LEN])
{
    /* RFC 8410 section 7: version 0, id-Ed25519, the seed as an octet string
     * within an octet string. */
    static const uint8_t prefix[16] = {0x30, 0x2e, 0x02, 0x01, 0x00, 0x30,
                                       0x05, 0x06, 0x03, 0x2b, 0x65, 0x70,
                                       0x04, 0x22, 0x04, 0x20};

    memcpy(out, prefix, sizeof prefix);
    memcpy(out + sizeof prefix, k->secret, KEY_SEED_LEN);
}

/* The file that keeps a key.
 *
 * Saving: write NAME.XXXXXX (0600), flush it, give it its name unless the name
 * is taken, flush the folder. Whoever loses the race for the name uses the
 * winner's key. A crash leaves at worst a temporary file that nobody reads. */
#define HEX_LEN ((size_t)2 * KEY_SEED_LEN)

/* True: only the owner has access now. */
static bool restrict_mode(int fd, const struct stat *st, const char *path)
{
    if ((st->st_mode & 077) == 0)
        return true;
    if (st->st_uid != geteuid() || fchmod(fd, 0600) != 0)
        return false;
    log_warn(
        LOG_CRYPTO,
        "%s was accessible to other users (mode %04o); its mode is now 0600",
        path, (unsigned)(st->st_mode & 07777));
    return true;
}

void secret_file_restrict(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    struct stat st;

    if (fd < 0)
        return;
    if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode))
        (void)restrict_mode(fd, &st, path);
    close(fd);
}

static enum err check_mode(int fd, const char *path, struct errmsg *em)
{
    struct stat st;

    if (fstat(fd, &st) != 0) {
        err_set(em, "%s", strerror(errno));
        return ERR_IO;
    }
    if (!S_ISREG(st.st_mode)) {
        err_set(em, "it is not a regular file");
        return ERR_INVALID;
    }
    if (!restrict_mode(fd, &st, path)) {
        err_set(em,
                "users other than its owner have access (mode %04o); run: "
                "chmod 600 %s",
                (unsigned)(st.st_mode & 07777), shell_word(path).text);
        return ERR_ACCESS;
    }
    return ERR_OK;
}

/* Up to `size` bytes; *len_out is `size` only if the file has that many. */
static enum err read_up_to(int fd, char *out, size_t size, size_t *len_out,
                           struct errmsg *em)
{
    size_t len = 0;

    while (len < size) {
        ssize_t n = read(fd, out + len, size - len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0) {
            err_set(em, "%s", strerror(errno));
            return ERR_IO;
        }
        if (n == 0)
            break;
        len += (size_t)n;
    }
    *len_out = len;
    return ERR_OK;
}

static enum err parse_seed(const char *text, size_t len,
                           uint8_t seed[static KEY_SEED_LEN], struct errmsg *em)
{
    size_t digits = len;
    size_t got = 0;

    if (len == HEX_LEN + 1 && text[HEX_LEN] == '\n')
        digits = HEX_LEN;
    if (digits == HEX_LEN &&
        sodium_hex2bin(seed, KEY_SEED_LEN, text, digits, NULL, &got, NULL) ==
            0 &&
        got == KEY_SEED_LEN)
        return ERR_OK;

    err_set(em, "line 1: expected 64 hex digits and nothing else; restore the "
                "file from a backup, or move it away to get a new identity");
    return ERR_PARSE;
}

static enum err read_seed(int fd, const char *path,
                          uint8_t seed[static KEY_SEED_LEN], struct errmsg *em)
{
    char text[HEX_LEN + 2]; /* one more than fits, to see longer files */
    size_t len = 0;
    enum err e;

    e = check_mode(fd, path, em);
    if (e == ERR_OK)
        e = read_up_to(fd, text, sizeof text, &len, em);
    if (e == ERR_OK)
        e = parse_seed(text, len, seed, em);
    sodium_memzero(text, sizeof text);
    return e;
}

enum err key_load(const char *path, struct key *out, struct errmsg *em)
{
    uint8_t seed[KEY_SEED_LEN] = {0};
    enum err e;
    int fd;

    /* O_NONBLOCK: a FIFO of that name must not hang the start. */
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    if (fd < 0) {
        e = err_from_errno(errno);
        err_set(em, "%s", strerror(errno));
        goto out;
    }
    e = read_seed(fd, path, seed, em);
    close(fd);
    if (e == ERR_OK)
        key_from_seed(seed, out);
out:
    sodium_memzero(seed, sizeof seed);
    if (e != ERR_OK)
        err_wrap(em, "read key file %s", path);
    return e;
}

enum err key_save(const char *path, const struct key *k, struct errmsg *em)
{
    char text[HEX_LEN + 1];
    enum err e;

    sodium_bin2hex(text, sizeof text, k->secret, KEY_SEED_LEN);
    text[HEX_LEN] = '\n';
    e = io_save_bytes(path, IO_CREATE, text, sizeof text);
    if (e != ERR_OK)
        err_set(em, "write key file %s: %s", path, strerror(errno));
    sodium_memzero(text, sizeof text);
    return e;
}

enum err key_load_or_create(const char *path, struct key *out,
                            struct errmsg *em)
{
    struct key fresh;
    enum err e;

    e = key_load(path, out, em);
    if (e != ERR_NOT_FOUND)
        return e;

    key_generate(&fresh);
    e = key_save(path, &fresh, em);
    if (e == ERR_OK) {
        *out = fresh;
        err_set(em, "%s", "");
    }
    key_wipe(&fresh);
    if (e == ERR_EXISTS)
        return key_load(path, out, em);
    return e;
}
