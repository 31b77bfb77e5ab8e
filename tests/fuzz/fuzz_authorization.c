/* links: firn_server_node */
/* The value of the Authorization header. It grants the scopes of a token if and only if
 * it contains that token in one of the documented forms. */
#include <strings.h>

#include "base/base64.h"
#include "crypto/hash.h"
#include "fuzz.h"
#include "server/auth/tokens.h"

#define VALID "firn_valid"
#define EXPIRED "firn_expired"
#define HEADER_MAX 252 /* a longer value has no token */

static void add_token(struct buf *file, const char *token, int expires_ms)
{
    char text[HASH_TEXT_SIZE];
    struct hash h;

    hash_bytes(token, strlen(token), &h);
    hash_format(&h, text);
    REQUIRE_OK(
        buf_printf(file, "%s node:read 1 %d 0 %s\n", text, expires_ms, token));
}

/* Each token is its own name. */
static struct access *open_tokens(void)
{
    char path[PATH_MAX];
    struct access *a;
    struct buf file;

    buf_init(&file, SIZE_MAX);
    REQUIRE_OK(buf_printf(&file, "firn-tokens 1\n"));
    add_token(&file, VALID, 0);
    add_token(&file, EXPIRED, 1);
    snprintf(path, sizeof path, "%s/tokens", fuzz_dir());
    fuzz_write_file(path, fuzz_bytes(&file));
    buf_clear(&file);
    REQUIRE_OK(access_open(fuzz_dir(), &a, NULL));
    REQUIRE_OK(access_open_owner(a, NULL, 0, ""));
    return a;
}

static bool has_token(const char *header, const char *token)
{
    struct slice given = {(const uint8_t *)header, strlen(header)};
    uint8_t decoded[HEADER_MAX];
    const uint8_t *colon;
    size_t len;

    if (given.len > HEADER_MAX)
        return false;
    if (strncasecmp(header, "Bearer ", 7) == 0)
        given = fuzz_after(given, 7);
    else if (strncasecmp(header, "Basic ", 6) == 0 &&
             base64_parse(header + 6, given.len - 6, decoded, &len) == ERR_OK &&
             (colon = memchr(decoded, ':', len)) != NULL)
        given = (struct slice){colon + 1, len - (size_t)(colon + 1 - decoded)};
    else
        return false;
    return fuzz_starts_with(given, token) &&
           (given.len == strlen(token) || given.ptr[strlen(token)] == '.');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static struct access *tokens;
    char *header = fuzz_string((struct slice){data, len});
    char name[ACCESS_NAME_SIZE];
    unsigned scopes;

    if (tokens == NULL)
        tokens = open_tokens();
    scopes = access_check(tokens, header, name, &(struct rules){0});
    REQUIRE(scopes == (has_token(header, VALID) ? SCOPE_NODE_READ : 0));
    REQUIRE(strcmp(name, has_token(header, VALID)     ? VALID
                         : has_token(header, EXPIRED) ? EXPIRED
                                                      : "") == 0);
    REQUIRE(!access_is_owner(tokens, header));
    free(header);
    return 0;
}
