/* Routes, and how a request is matched against a table of them.
 *
 * Thread: any; constant. Handlers: the http thread of the call. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#include "server/auth/tokens.h"
#include "server/http/call.h"

enum route_body {
    BODY_NONE,          /* a body is thrown away */
    BODY_JSON,          /* gathered before the handler runs */
    BODY_JSON_LARGE,    /* the same, up to JSON_LARGE_MAX */
    BODY_JSON_OPTIONAL, /* the same, and there may be none */
    BODY_STREAM, /* the handler runs first, and sets c->take and c->end */
    BODY_UPLOAD /* the same, but nothing takes effect before c->end; see body.h */
};

struct route {
    const char *method;
    const char *path; /* "/api/v1/blobs/{hash}"; "{+key}" at the end is all
                          the rest, slashes included, not decoded;
                          "{*name}" at the end is decoded text that may have slashes */
    const char *id;   /* operationId */
    const char
        *query; /* names of its parameters, separated by spaces; "*": any */
    enum route_body body;
    enum scope
        scope; /* that the caller's token must have, where one is needed */
    call_fn *handle;
    bool checks_conditions; /* a write that evaluates them; see condition.h */
};

struct route_table {
    const struct route *at;
    size_t len;
};

enum route_match {
    ROUTE_FOUND,
    ROUTE_NO_PATH,
    ROUTE_NO_METHOD /* the path exists for other methods */
};

/* Find the route; HEAD finds that of GET. `args` gets the texts for {...}. */
enum route_match route_find(const struct route_table *t, const struct uri *u,
                            const char *method, const struct route **out,
                            const char *args[CALL_MAX_PATH_ARGS]);

/* "GET, HEAD, OPTIONS": the methods of a path; "" for an unknown path. */
#define ROUTE_ALLOW_SIZE 64
void route_allow(const struct route_table *t, const struct uri *u,
                 char out[static ROUTE_ALLOW_SIZE]);

/* Does the route have another method than GET? */
static inline bool route_is_write(const struct route *r)
{
    return strcmp(r->method, "GET") != 0;
}

/* Does the handler run before the body arrives? */
static inline bool route_streams(const struct route *r)
{
    return r->body == BODY_STREAM || r->body == BODY_UPLOAD;
}

/* Is this parameter in the route's list? */
bool route_takes(const struct route *r, const char *param);
