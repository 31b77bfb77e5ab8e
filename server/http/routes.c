#include "server/http/routes.h"

#include <stdio.h>
#include <string.h>

/* Returns the end of the literal segment at `pattern` if it equals `segment`, and otherwise NULL.
 * Every request compares hundreds of segments, most of which differ in their first byte. */
static const char *skip_literal(const char *pattern, const char *segment)
{
    for (; *pattern != '\0' && *pattern != '/'; pattern++, segment++)
        if (*pattern != *segment)
            return NULL;
    return *segment == '\0' ? pattern : NULL;
}

/* If `spans` is set, "{*name}" takes the rest of the path instead of one segment. */
static bool matches(const struct route *r, const struct uri *u, bool spans,
                    const char *args[CALL_MAX_PATH_ARGS])
{
    const char *p = r->path + 1;
    size_t n = 0;

    for (size_t i = 0; i < u->segments_len; i++) {
        const char *s = u->segments[i];

        /* Neither a literal nor a path argument is empty. */
        if (*s == '\0')
            return false;
        if (*p == '{') {
            if (spans && p[1] == '*') {
                args[n] = uri_path_from(u, i);
                return args[n] != NULL;
            }
            args[n++] = s;
            p += strcspn(p, "/");
        } else {
            p = skip_literal(p, s);
            if (p == NULL)
                return false;
        }
        p += *p == '/';
    }
    if (*p == '\0' || u->rest == NULL)
        return *p == '\0' && u->rest == NULL;
    if (strncmp(p, "{+", 2) != 0)
        return strcmp(u->rest, p) == 0; /* a literal, such as "disk" */
    args[n] = u->rest;
    return u->rest != NULL;
}

/* A name spans slashes only if no route has the path otherwise. Thus a path denotes the same
 * resource for all methods. */
static bool needs_span(const struct route_table *t, const struct uri *u)
{
    const char *args[CALL_MAX_PATH_ARGS];

    for (size_t i = 0; i < t->len; i++)
        if (matches(&t->at[i], u, false, args))
            return false;
    return true;
}

static enum route_match search_table(const struct route_table *t,
                                     const struct uri *u, bool spans,
                                     const char *method,
                                     const struct route **out,
                                     const char *args[CALL_MAX_PATH_ARGS])
{
    enum route_match result = ROUTE_NO_PATH;

    for (size_t i = 0; i < t->len; i++) {
        if (!matches(&t->at[i], u, spans, args))
            continue;
        result = ROUTE_NO_METHOD;
        if (strcmp(t->at[i].method, method) == 0) {
            *out = &t->at[i];
            return ROUTE_FOUND;
        }
    }
    return result;
}

enum route_match route_find(const struct route_table *t, const struct uri *u,
                            const char *method, const struct route **out,
                            const char *args[CALL_MAX_PATH_ARGS])
{
    enum route_match result;

    if (strcmp(method, "HEAD") == 0)
        method = "GET";
    if (u->is_asterisk)
        return ROUTE_NO_PATH;
    result = search_table(t, u, false, method, out, args);
    return result != ROUTE_NO_PATH
               ? result
               : search_table(t, u, true, method, out, args);
}

void route_allow(const struct route_table *t, const struct uri *u,
                 char out[static ROUTE_ALLOW_SIZE])
{
    const char *args[CALL_MAX_PATH_ARGS];
    bool spans = needs_span(t, u);
    size_t len = 0;

    out[0] = '\0';
    for (size_t i = 0; i < t->len && !u->is_asterisk; i++) {
        if (!matches(&t->at[i], u, spans, args))
            continue;
        len += (size_t)snprintf(
            out + len, ROUTE_ALLOW_SIZE - len, "%s%s, ", t->at[i].method,
            strcmp(t->at[i].method, "GET") == 0 ? ", HEAD" : "");
    }
    if (len > 0 || u->is_asterisk)
        snprintf(out + len, ROUTE_ALLOW_SIZE - len, "OPTIONS");
}

bool route_takes(const struct route *r, const char *param)
{
    size_t len = strlen(param);
    const char *p = r->query;

    if (strcmp(p, "*") == 0)
        return true;
    while (*p != '\0') {
        size_t one = strcspn(p, " ");

        if (one == len && memcmp(p, param, len) == 0)
            return true;
        p += one;
        p += *p == ' ';
    }
    return false;
}
