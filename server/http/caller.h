/* The caller of a request, and what it may do.
 *
 * These functions prepare the input of acl_check(), which decides. A route is checked
 * before its handler runs. If a handler can reach a different kind of object than its
 * route serves, the handler must check that object as well.
 *
 * Thread: any, unless a function says otherwise. */
#pragma once

#include <stdbool.h>

#include "crypto/hash.h"
#include "crypto/id.h"
#include "server/auth/tokens.h"
#include "server/auth/users.h"
#include "server/node/acl.h"

struct call;

struct caller {
    enum {
        CALLER_HERE,    /* needs no login, and has presented none */
        CALLER_OWNER,   /* has the owner token, or uses the Unix socket */
        CALLER_TOKEN,   /* `name` is the token's name */
        CALLER_SESSION, /* a browser; `name` is the user's name */
        CALLER_MEMBER,  /* logged in at another node, as `name` */
        CALLER_ACCOUNT, /* another local account, at a route that is open to it */
        CALLER_NOBODY   /* no valid login */
    } kind;
    char name[ACCESS_NAME_SIZE];   /* TOKEN, SESSION and MEMBER; else "" */
    unsigned scopes;               /* enum scope; for all names */
    struct rules rules;            /* TOKEN and SESSION; never forwarded */
    struct hash token;             /* TOKEN: see access_token_id() */
    char session[SESSION_ID_SIZE]; /* SESSION */
    char node[NODE_ID_HEX_SIZE];   /* MEMBER: the id of the forwarding node */
    struct acl_peer peer;          /* MEMBER: that node, when the call began */
};

/* Does the caller have any scope or rule? */
bool caller_has_rights(const struct caller *who);

/* Is the caller the node's owner, directly or in a browser session from a login link? */
bool caller_is_owner(const struct caller *who);

/* A verdict of acl_check(). A zeroed struct means "allowed". */
struct decision {
    enum acl_verdict verdict;
    enum scope scope; /* that the action requires */
};

/* May the caller perform the action on objects of this kind? */
struct decision caller_decide(const struct caller *who, enum acl_action action,
                              enum acl_kind kind);

/* May the caller perform the action on this object? */
struct decision caller_decide_object(const struct caller *who,
                                     enum acl_action action,
                                     const struct acl_object *object);

/* For lists and streams, which omit what their caller may not read. */
bool caller_may_read(const struct caller *who, enum acl_kind kind);

/* Does the caller have `scope` for the image or configuration `name`, in general or by a rule? */
bool caller_may_name(const struct caller *who, enum scope scope,
                     const char *name);

/* [http] Reply with status 403. `d` must be a refusal. */
void reply_denied(struct call *c, struct decision d);
