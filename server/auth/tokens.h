/* Who may do what over HTTP, where a token is needed.
 *
 * A token is a random text that a program or a person sends with each request. It has a
 * name, scopes, and perhaps an end. The file "tokens" in the data directory has the hash
 * of each one, so that a token itself is shown once and never again.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* X(NAME, text, what it allows): a bit each. The text is that of the interface. */
#define SCOPE_LIST(X)                                                          \
    X(METRICS_READ, "metrics:read", "GET /metrics")                            \
    X(NODE_READ, "node:read", "the state of the node, its log, peers, events") \
    X(NODE_WRITE, "node:write", "peers, speed limits, p2p on and off")         \
    X(BLOBS_READ, "blobs:read", "blobs, collections, tags and transfers")      \
    X(BLOBS_WRITE, "blobs:write", "the same: add, fetch, change and delete")   \
    X(DOCS_READ, "docs:read", "documents")                                     \
    X(DOCS_WRITE, "docs:write", "the same: write, create, share and delete")   \
    X(IMAGES_READ, "images:read", "images and their disks")                    \
    X(IMAGES_WRITE, "images:write", "the same: add, change and delete")        \
    X(ADMIN, "admin", "everything, also tokens and secret keys")

enum scope_number {
#define SCOPE_ENUM(name, text, help) SCOPE_NUMBER_##name,
    SCOPE_LIST(SCOPE_ENUM)
#undef SCOPE_ENUM
        SCOPES
};

enum scope {
    SCOPE_NONE = 0, /* a route that needs no token */
#define SCOPE_ENUM(name, text, help) SCOPE_##name = 1 << SCOPE_NUMBER_##name,
    SCOPE_LIST(SCOPE_ENUM)
#undef SCOPE_ENUM
        SCOPE_ALL = (1 << SCOPES) - 1
};

/* "blobs:read" */
const char *scope_text(enum scope one);

/* The scopes that a word means: that of one, or a role. "viewer" may read everything,
 * "operator" write as well, and "admin" all. 0: it is none. */
unsigned scope_parse(const char *word);

#define ACCESS_NAME_SIZE 65

struct access_token {
    char name
        [ACCESS_NAME_SIZE]; /* 1 to 64 bytes of text without control characters */
    unsigned scopes;        /* enum scope */
    uint64_t created_ms;    /* wall clock */
    uint64_t expires_ms;    /* 0: never */
    uint64_t used_ms;       /* 0: not yet. Saved from time to time */
    bool is_login;          /* of `firn login`, named USER@MACHINE */
};

struct access;
struct addr;
struct attempts;
struct hash;
struct users;

/* Was a token ever made for the node with this directory? Also when all are deleted, so
 * that the next start opens the same addresses, and lets nobody in. */
bool access_has_tokens(const char *data_dir);

/* ERR_CORRUPT: a file is not one of tokens or users; ERR_IO, ERR_ACCESS, ERR_NOMEM */
ERR_RESULT enum err access_open(const char *data_dir, struct access **out,
                                struct errmsg *em);
void access_free(struct access *a); /* may be NULL */

/* Who may log in with a password, and how often that was tried. */
struct users *access_users(struct access *a);
struct attempts *access_attempts(struct access *a);

/* The text of a new token, "firn_" and 43 letters. */
#define ACCESS_SECRET_SIZE 49

/* `t` has the name, the scopes and the end. On disk when this returns.
 *   ERR_EXISTS  there is one of this name; that of a login is replaced by the next
 *   ERR_LIMIT   there are ACCESS_MAX_TOKENS
 *   ERR_INVALID the name
 *   ERR_IO, ERR_NO_SPACE, ERR_NOMEM */
#define ACCESS_MAX_TOKENS 1000
ERR_RESULT enum err access_add(struct access *a, const struct access_token *t,
                               char secret[static ACCESS_SECRET_SIZE]);

/* It is refused from now on. ERR_NOT_FOUND, ERR_IO, ERR_NO_SPACE */
ERR_RESULT enum err access_remove(struct access *a, const char *name);

/* End the logins of this user, or with `name` that one alone, if it is a login. */
ERR_RESULT enum err access_end_logins(struct access *a, const char *user,
                                      const char *name);

/* A copy of all, oldest first, for the caller to free. NULL: there is no memory. */
struct access_token *access_list(struct access *a, size_t *len);

/* What the value of an Authorization header allows: "Bearer TOKEN", or "Basic" with the
 * token as password and any user. NULL: there is none. 0: no valid token. `name` gets
 * that of the token, also of one that has expired. */
unsigned access_check(struct access *a, const char *authorization,
                      char name[static ACCESS_NAME_SIZE]);

/* The identity of the token in an Authorization header. Unlike its name, no later token has
 * it. False: `authorization` is NULL or too long. */
bool access_token_id(const char *authorization, struct hash *out);

/* Does this token still exist, and has it not expired? */
bool access_is_valid(struct access *a, const struct hash *id);

/* ---- the owner of the node ------------------------------------------------*/

/* The file "owner" in the data directory has a token that allows everything, new at each
 * start, and the addresses where it is valid. So the node knows root and its own user
 * without a login, and they know which node they talk to. */
#define ACCESS_OWNER_FILE "owner"
#define ACCESS_OWNER_HEAD "firn-owner 1\n"

/* `pin` as in tokens that people get, "": none. ERR_IO, ERR_NO_SPACE, ERR_ACCESS */
ERR_RESULT enum err access_open_owner(struct access *a, const struct addr *at,
                                      size_t len, const char *pin);

/* Does an Authorization header have it? */
bool access_is_owner(struct access *a, const char *authorization);
