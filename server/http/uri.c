#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/escape.h"
#include "server/http/uri.h"

/* /api/v1/collections/{hash}/, /api/v1/nodes/{node}/ */
#define REST_BEHIND 4
#define FILES_SEGMENTS 3

size_t uri_char_len(const char *text)
{
    const uint8_t *s = (const uint8_t *)text;
    size_t len = s[0] < 0x80   ? 1
                 : s[0] < 0xc2 ? 0
                 : s[0] < 0xe0 ? 2
                 : s[0] < 0xf0 ? 3
                 : s[0] < 0xf5 ? 4
                               : 0;

    for (size_t i = 1; i < len; i++) {
        if ((s[i] & 0xc0) != 0x80)
            return 0;
    }
    if (s[0] < 0x20 || s[0] == 0x7f || (s[0] == 0xc2 && s[1] < 0xa0) ||
        (s[0] == 0xe0 && s[1] < 0xa0) || (s[0] == 0xed && s[1] > 0x9f) ||
        (s[0] == 0xf0 && s[1] < 0x90) || (s[0] == 0xf4 && s[1] > 0x8f))
        return 0;
    return len;
}

bool uri_is_text(const char *text)
{
    while (*text != '\0') {
        size_t len = uri_char_len(text);

        if (len == 0)
            return false;
        text += len;
    }
    return true;
}

enum err uri_bytes(const char *text, uint8_t *out, size_t *len)
{
    size_t n = 0;

    for (; *text != '\0'; text++) {
        if (*text == '%') {
            int high = hex_value(text[1]);
            int low = high < 0 ? -1 : hex_value(text[2]);

            if (low < 0)
                return ERR_PARSE;
            out[n++] = (uint8_t)(high * 16 + low);
            text += 2;
        } else {
            out[n++] = (uint8_t)*text;
        }
    }
    *len = n;
    return ERR_OK;
}

/* Decode in place: the text only gets shorter. */
static enum err decode_bytes(char *s, bool plus_is_space, struct errmsg *em)
{
    size_t len;

    for (char *p = s; plus_is_space && *p != '\0'; p++) {
        if (*p == '+')
            *p = ' ';
    }
    if (uri_bytes(s, (uint8_t *)s, &len) != ERR_OK) {
        err_set(em,
                "the request URL has a percent sign without two hex digits");
        return ERR_PARSE;
    }
    s[len] = '\0';
    if (strlen(s) != len) {
        err_set(em, "the request URL contains a zero byte");
        return ERR_PARSE;
    }
    return ERR_OK;
}

static enum err decode(char *s, bool plus_is_space, struct errmsg *em)
{
    enum err e = decode_bytes(s, plus_is_space, em);

    if (e == ERR_OK && !uri_is_text(s)) {
        err_set(em, "the request URL is not UTF-8, or has control characters");
        return ERR_PARSE;
    }
    return e;
}

/* /api/v1/files, whose names are bytes. */
static bool is_about_files(const struct uri *u)
{
    return u->segments_len == FILES_SEGMENTS &&
           strcmp(u->segments[FILES_SEGMENTS - 1], "files") == 0;
}

static bool takes_bytes(const struct uri *u, const char *param)
{
    return is_about_files(u) &&
           (strcmp(param, "prefix") == 0 || strcmp(param, "q") == 0 ||
            strcmp(param, "file_name") == 0);
}

/* How many segments there are at most before the rest, whose bytes may be no text, or
 * are for another node to read. */
static size_t max_segments(const struct uri *u)
{
    const char *noun =
        u->segments_len >= REST_BEHIND - 1 ? u->segments[REST_BEHIND - 2] : "";
    bool has_rest =
        strcmp(noun, "collections") == 0 || strcmp(noun, "nodes") == 0;

    if (is_about_files(u))
        return FILES_SEGMENTS;
    return has_rest ? REST_BEHIND : URI_MAX_SEGMENTS;
}

/* `copy` has space for a copy of `path`. */
static enum err split_path(struct uri *u, char *path, char *copy,
                           struct errmsg *em)
{
    char *rest = path + 1;

    if (*rest == '\0')
        return ERR_OK;
    memcpy(copy, rest, strlen(rest) + 1);
    if (decode(copy, false, NULL) == ERR_OK)
        u->decoded = copy;
    while (rest != NULL && u->segments_len < max_segments(u)) {
        char *segment = strsep(&rest, "/");
        enum err e = decode(segment, false, em);

        if (e != ERR_OK)
            return e;
        u->segments[u->segments_len++] = segment;
    }
    u->rest = rest;
    return ERR_OK;
}

static enum err split_query(struct uri *u, char *query, struct errmsg *em)
{
    while (query != NULL && *query != '\0') {
        char *value = strsep(&query, "&");
        char *name = strsep(&value, "=");
        enum err e = decode(name, true, em);

        if (e == ERR_OK && value != NULL)
            e = takes_bytes(u, name) ? decode_bytes(value, true, em)
                                     : decode(value, true, em);
        if (e != ERR_OK)
            return e;
        if (u->params_len == URI_MAX_PARAMS) {
            err_set(em, "the request URL has more than %d query parameters",
                    URI_MAX_PARAMS);
            return ERR_PARSE;
        }
        u->params[u->params_len++] =
            (struct uri_param){name, value != NULL ? value : ""};
    }
    return ERR_OK;
}

/* "http://host:port/path" is how proxies ask, and HTTP wants it understood.
 * The authority is moved to the front of its slashes, so that it can be ended
 * without overwriting the path's first byte. */
static char *strip_authority(struct uri *u, char *text)
{
    char *authority = NULL, *path;
    size_t len;

    if (strncasecmp(text, "http://", 7) == 0)
        authority = text + 7;
    else if (strncasecmp(text, "https://", 8) == 0)
        authority = text + 8;
    if (authority == NULL)
        return text;
    len = strcspn(authority, "/?");
    path = authority + len;
    memmove(text, authority, len);
    text[len] = '\0';
    u->authority = text;
    return path;
}

/* The query of /api/v1/services/{name}/call/ is for the service to read. */
static bool has_foreign_query(const struct uri *u)
{
    return u->rest != NULL && u->segments_len == URI_MAX_SEGMENTS &&
           strcmp(u->segments[2], "services") == 0 &&
           strcmp(u->segments[4], "call") == 0;
}

static enum err parse(struct uri *u, char *copy, struct errmsg *em)
{
    static char root[] = "/";
    char *path = strip_authority(u, u->text), *query;
    enum err e;

    if (strcmp(path, "*") == 0) {
        u->is_asterisk = true;
        return ERR_OK;
    }
    query = strchr(path, '?');
    if (query != NULL) {
        *query++ = '\0';
        u->has_query = true;
    }
    if (*path == '\0' && u->authority != NULL)
        path = root;
    if (*path != '/') {
        err_set(em, "the request path must begin with a slash");
        return ERR_PARSE;
    }
    e = split_path(u, path, copy, em);
    return e == ERR_OK && !has_foreign_query(u) ? split_query(u, query, em) : e;
}

enum err uri_parse(const char *target, struct uri *out, struct errmsg *em)
{
    size_t size = strlen(target) + 1;
    struct uri u = {0};
    enum err e;

    if (size - 1 > URI_MAX) {
        err_set(em, "the request URL is longer than %d bytes", URI_MAX);
        return ERR_TOO_LARGE;
    }
    u.text = malloc(2 * size);
    if (u.text == NULL)
        return ERR_NOMEM;
    memcpy(u.text, target, size);
    e = parse(&u, u.text + size, em);
    if (e != ERR_OK) {
        uri_clear(&u);
        return e;
    }
    *out = u;
    return ERR_OK;
}

void uri_clear(struct uri *u)
{
    free(u->text);
    u->text = NULL;
}

const char *uri_path_from(const struct uri *u, size_t first)
{
    const char *at = u->decoded;

    for (size_t i = 0; i < first && at != NULL; i++)
        at += strlen(u->segments[i]) + 1;
    return at;
}

void uri_unfold(char *target)
{
    const char *from = target;

    while (*from != '\0' && *from != '?') {
        if (strncasecmp(from, "%2F", 3) == 0 || strncmp(from, "%25", 3) == 0) {
            *target++ = from[2] == '5' ? '%' : '/';
            from += 3;
        } else {
            *target++ = *from++;
        }
    }
    memmove(target, from, strlen(from) + 1);
}

const char *uri_param(const struct uri *u, const char *name)
{
    for (size_t i = 0; i < u->params_len; i++) {
        if (strcmp(u->params[i].name, name) == 0)
            return u->params[i].value;
    }
    return NULL;
}

static void skip_space(const char **p)
{
    *p += strspn(*p, " \t");
}

/* Digits; a number beyond 64 bits is as good as the largest. */
static bool read_number(const char **p, uint64_t *out)
{
    uint64_t v = 0;
    const char *s = *p;

    for (; *s >= '0' && *s <= '9'; s++) {
        if (__builtin_mul_overflow(v, (uint64_t)10, &v) ||
            __builtin_add_overflow(v, (uint64_t)(*s - '0'), &v))
            v = UINT64_MAX;
    }
    if (s == *p)
        return false;
    *p = s;
    *out = v;
    return true;
}

/* One of "5-9", "5-", "-9". False: malformed. An empty range: beyond. */
static bool read_range(const char **p, uint64_t size, struct byte_range *out)
{
    uint64_t first = 0, last = 0;
    bool has_first = read_number(p, &first);
    bool has_last;

    if (*(*p)++ != '-')
        return false;
    has_last = read_number(p, &last);
    if (!has_first && !has_last)
        return false;
    if (!has_first) {
        out->begin = last > size ? 0 : size - last;
        out->end = size;
        return true;
    }
    if (has_last && last < first)
        return false;
    out->begin = first > size ? size : first;
    out->end = !has_last || last >= size ? size : last + 1;
    return true;
}

static bool read_all(const char *p, uint64_t size, struct byte_ranges *out)
{
    size_t asked = 0;

    out->len = 0;
    for (;;) {
        struct byte_range r;

        skip_space(&p);
        if (*p == ',') { /* an empty element is allowed in lists */
            p++;
            continue;
        }
        if (*p == '\0')
            return asked > 0;
        if (asked++ == BYTE_RANGES_MAX || !read_range(&p, size, &r))
            return false;
        if (r.begin < r.end)
            out->at[out->len++] = r;
        skip_space(&p);
        if (*p != ',' && *p != '\0')
            return false;
    }
}

enum byte_ranges_kind byte_ranges_parse(const char *header, uint64_t size,
                                        struct byte_ranges *out)
{
    if (header == NULL || strncasecmp(header, "bytes=", 6) != 0 ||
        !read_all(header + 6, size, out))
        return BYTE_RANGES_NONE;
    return out->len > 0 ? BYTE_RANGES_SOME : BYTE_RANGES_BEYOND;
}

/* "bytes 0-99/100" */
bool content_range_is_whole(const char *header, const uint64_t *len)
{
    uint64_t first, last, size;
    const char *p = header + 6;

    return strncasecmp(header, "bytes ", 6) == 0 && read_number(&p, &first) &&
           *p++ == '-' && read_number(&p, &last) && *p++ == '/' &&
           read_number(&p, &size) && *p == '\0' && first == 0 &&
           last < UINT64_MAX && last + 1 == size &&
           (len == NULL || *len == size);
}
