#include "base/redact.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>
#include <strings.h>

#include "base/minmax.h"

#define MASK "***"
#define MASK_LEN (sizeof MASK - 1)

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define BASE32 LETTERS "234567"
#define BASE64 LETTERS "0123456789-_"
#define SPACES " \t\r\n"
#define END_OF_URL SPACES "\"<>"
#define SERVICES "/api/v1/services/"
#define CALL "/call"

/* A credential inside a string: `len` bytes after `skip`. `len` 0: there is none. */
struct url_secret {
    size_t skip, len;
};

/* A password may contain an unencoded '/', '?' or '#'. Its beginning then looks like an
 * invalid port. */
size_t redact_login_len(const char *start, size_t len)
{
    size_t authority = strcspn(start, "/?#"), host = strcspn(start, ":/?#");
    const char *at = memchr(start, '@', len);
    bool has_bad_port =
        *start != '[' && host < authority &&
        (host + 1 == authority ||
         host + 1 + strspn(start + host + 1, "0123456789") < authority);

    if (at == NULL || (at > start + authority && !has_bad_port))
        return 0;
    len -= (size_t)(at - start);
    at = memrchr(at, '@', min_u64(len, strcspn(at, "/?#")));
    return (size_t)(at - start) + 1;
}

static struct url_secret match_userinfo(const char *p)
{
    size_t len;

    if (strncmp(p, "://", 3) != 0)
        return (struct url_secret){0};
    p += 3;
    len = redact_login_len(p, strcspn(p, END_OF_URL));
    return (struct url_secret){3, len > 0 ? len - 1 : 0};
}

static bool ends_with(const char *name, size_t len, const char *end)
{
    return len >= strlen(end) &&
           strncasecmp(name + len - strlen(end), end, strlen(end)) == 0;
}

static struct url_secret match_parameter(const char *p)
{
    static const char *const names[] = {"token",  "password", "secret",
                                        "ticket", "code",     "api_key"};
    size_t name_len, len;
    const char *value;

    if (*p != '?' && *p != '&')
        return (struct url_secret){0};
    name_len = strspn(p + 1, BASE64);
    if (p[1 + name_len] != '=')
        return (struct url_secret){0};
    value = p + name_len + 2;
    len = strcspn(value, "&" END_OF_URL);
    /* "?secret=true" requests a secret, and the audit log must show that. */
    if (strncmp(value, "true", 4) == 0 &&
        (len == 4 || (len == 5 && value[4] == ':')))
        return (struct url_secret){0};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (ends_with(p + 1, name_len, names[i]))
            return (struct url_secret){name_len + 2, len};
    return (struct url_secret){0};
}

/* Only a service knows which of its parameters are credentials. */
static struct url_secret match_service_query(const char *text, const char *p)
{
    const char *path = p, *service;

    if (*p != '?')
        return (struct url_secret){0};
    while (path > text && strchr("?" SPACES, path[-1]) == NULL)
        path--;
    service = memmem(path, (size_t)(p - path), SERVICES, strlen(SERVICES));
    if (service == NULL ||
        memmem(service, (size_t)(p - service), CALL, strlen(CALL)) == NULL)
        return (struct url_secret){0};
    return (struct url_secret){1, strcspn(p + 1, SPACES)};
}

static bool begins_word(const char *text, const char *p)
{
    return p == text || !isalnum((unsigned char)p[-1]) ||
           (p - text >= 3 && p[-3] == '%');
}

/* The lengths are those of a key of 32 bytes. A node id in base32 has 52 characters,
 * so one that begins with "doc" is too short to match. */
static struct url_secret match_word(const char *p)
{
    static const struct {
        const char *prefix, *alphabet;
        size_t min_len;
    } kinds[] = {
        {"firn_", BASE64, 43}, {"join", BASE32, 52}, {"doc", BASE32, 52}};

    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        size_t skip = strlen(kinds[i].prefix), len;

        if (strncasecmp(p, kinds[i].prefix, skip) != 0)
            continue;
        len = strspn(p + skip, kinds[i].alphabet);
        if (len >= kinds[i].min_len)
            return (struct url_secret){skip, len};
    }
    return (struct url_secret){0};
}

/* Replaces `len` bytes at `p`, which has `capacity` bytes up to the end of the buffer.
 * Returns the position after the mask. */
static char *put_mask(char *p, size_t len, size_t capacity)
{
    size_t rest;

    if (capacity <= MASK_LEN) {
        *p = '\0';
        return p;
    }
    rest = strnlen(p + len, capacity - MASK_LEN - 1);
    memmove(p + MASK_LEN, p + len, rest);
    p[MASK_LEN + rest] = '\0';
    memset(p, MASK[0], MASK_LEN);
    return p + MASK_LEN;
}

void redact_logins(char *text, size_t size)
{
    for (char *p = text; (p = strstr(p, "://")) != NULL;) {
        struct url_secret c = match_userinfo(p);

        p += c.skip;
        if (c.len > 0)
            p = put_mask(p, c.len, size - (size_t)(p - text));
    }
}

void redact(char *text, size_t size)
{
    char *p = text;

    while (*p != '\0') {
        struct url_secret c = match_userinfo(p);

        if (c.len == 0)
            c = match_service_query(text, p);
        if (c.len == 0)
            c = match_parameter(p);
        if (c.len == 0 && begins_word(text, p))
            c = match_word(p);
        if (c.len == 0) {
            p++;
            continue;
        }
        p += c.skip;
        p = put_mask(p, c.len, size - (size_t)(p - text));
    }
}
