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

/* How a name rule (server/auth/rules.h) can allow a route. A route may admit rules only if it neither
 * shows nor changes anything but the objects of the checked names. */
enum rule_use {
    RULE_NEVER,   /* the route needs its scope without a limit */
    RULE_BY_PATH, /* the first argument of the path is the name */
    /* Any rule for the scope admits the call. The handler then checks each name with
     * call_check_name(), or omits what caller_may_name() denies. */
    RULE_BY_HANDLER
};

/* Whether another member may forward a write to a node with trust.publishers.
 *
 * Such a node assumes that any member may be compromised, and the forwarding member chooses the
 * caller's role. No forwarded request may therefore run a program, name a local path, or weaken the
 * check of signatures. Reads change nothing but the cache, and need no decision. */
enum forwarded_write {
    WRITE_UNDECIDED, /* denied; a test fails if acl_check() lets a member forward the route */
    WRITE_ALLOWED,
    WRITE_DENIED
};

/* The parameter that takes the id of a node, and therefore also its name. */
struct node_param {
    enum { NODE_NOWHERE, NODE_IN_PATH, NODE_IN_QUERY, NODE_IN_BODY } place;
    /* Any node chooses its own name. A route that grants or removes rights therefore accepts only
     * the names of members, and elsewhere a member takes precedence. */
    enum name_scope { NAMES_OF_MEMBERS, NAMES_OF_PEERS } scope;
    const char *
        name; /* NULL in the path; in the body, a string or a list of strings */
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
    enum rule_use rule;
    unsigned rule_scopes; /* whose rules admit the route; 0: `scope` */
    enum forwarded_write forwarded;
    /* Completes "it cannot ..." if a consumer refuses the route; otherwise NULL. The refusal only
     * provides a clear error: the other members enforce the limits themselves. */
    const char *consumer_cannot;
    bool
        consumer_may_name_self; /* in the first argument of the path, despite `consumer_cannot` */
    struct node_param node;
    bool shows_fleet; /* its jobs wait for server/node/fleet_view.h */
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
