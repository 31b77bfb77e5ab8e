#include "cli/util/keyring.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "formats/openpgp.h"

#define FILE_MAX (256 << 10)
#define ARMOR_BEGIN "-----BEGIN PGP PUBLIC KEY BLOCK-----"

/* The first byte of a packet with the tag 6, in the old and the new format (RFC 9580, 4.2). A file
 * of secret keys begins with another tag, and so never reaches the node. */
static bool is_public_key(uint8_t first)
{
    return (first & 0xfc) == 0x98 || first == 0xc6;
}

/* Join the base64 lines of one block in place, and return their length. `*rest` begins after the
 * block's first line, and is moved behind its data. */
static size_t join_lines(char **rest)
{
    char *out = *rest, *line;
    size_t len = 0;

    /* The checksum begins with "=", and the last line with "-". */
    while ((line = strsep(rest, "\n")) != NULL && *line != '-' &&
           !(*line == '=' && strcspn(line, " \t\r") > 2)) {
        size_t n = strchr(line, ':') != NULL ? 0 : strcspn(line, " \t\r");

        memmove(out + len, line, n);
        len += n;
    }
    return len;
}

/* Decode all blocks in place, and keep the binary keys between them: either form may have been
 * appended to the other. `*end` is a NUL. Returns 0 if a block is damaged. */
static size_t remove_armor(char *text, const char *end)
{
    char *rest = text;
    size_t len = 0;

    while (rest != NULL && rest < end) {
        char *data = rest;
        size_t n = openpgp_keys_len(
            (struct slice){(uint8_t *)rest, (size_t)(end - rest)});

        if (n > 0) {
            rest += n;
        } else if (strncmp(rest, ARMOR_BEGIN, strlen(ARMOR_BEGIN)) == 0) {
            data = rest += strlen(ARMOR_BEGIN);
            n = join_lines(&rest);
            if (base64_parse(data, n, (uint8_t *)data, &n) != ERR_OK)
                return 0;
        } else {
            rest += strcspn(rest, "\n-");
            rest += rest == data || *rest != '-';
        }
        memmove(text + len, data, n);
        len += n;
    }
    return len;
}

static enum err read_keys(const char *path, char out[static FILE_MAX + 1],
                          size_t *len, struct errmsg *em)
{
    FILE *f = fopen(path, "re");
    int failure = f == NULL ? errno : 0;

    if (f != NULL) {
        *len = fread(out, 1, FILE_MAX, f);
        failure = ferror(f) ? errno : *len == FILE_MAX ? EFBIG : 0;
        fclose(f);
    }
    if (failure != 0) {
        err_set(em, "--keyring %s: %s", path, strerror(failure));
        return ERR_INVALID;
    }
    out[*len] = '\0';
    *len = remove_armor(out, out + *len);
    if (*len > 0 && is_public_key((uint8_t)*out))
        return ERR_OK;
    err_set(em,
            "--keyring %s: the file must contain OpenPGP public keys, as "
            "`gpg --export` writes them",
            path);
    return ERR_INVALID;
}

enum err keyring_read(const char *path, json_t **out, struct errmsg *em)
{
    char *keys = malloc(FILE_MAX + 1), *text = malloc(BASE64_SIZE(FILE_MAX));
    size_t len = 0;
    enum err e = keys != NULL && text != NULL ? read_keys(path, keys, &len, em)
                                              : ERR_NOMEM;

    if (e == ERR_OK) {
        *out = json_stringn(text, base64_format(keys, len, text));
        e = *out != NULL ? ERR_OK : ERR_NOMEM;
    }
    free(keys);
    free(text);
    return e;
}
