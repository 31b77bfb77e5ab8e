/* API tokens and their scopes.
 *
 * A token is a random string that a client sends with each request. It has a name,
 * scopes, name rules and an optional expiry time. The file "tokens" in the data directory stores
 * only the hash of each token, so a token can be displayed only when it is created.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "server/auth/rules.h"

/* X(NAME, name in the API, what the scope allows). Each scope is one bit. */
#define SCOPE_LIST(X)                                                          \
    X(METRICS_READ, "metrics:read", "GET /metrics")                            \
    X(NODE_READ, "node:read", "read node status, log, peers and events")       \
    X(NODE_WRITE, "node:write", "manage peers, speed limits and p2p")          \
    X(BLOBS_READ, "blobs:read", "read blobs, collections, tags and transfers") \
    X(BLOBS_WRITE, "blobs:write",                                              \
      "add, fetch, change and delete blobs, collections, tags and transfers")  \
    X(DOCS_READ, "docs:read", "read documents")                                \
    X(DOCS_WRITE, "docs:write", "write, create, share and delete documents")   \
    X(IMAGES_READ, "images:read", "read images and their disks")               \
    X(IMAGES_WRITE, "images:write", "add, change and delete images and disks") \
    X(ADMIN, "admin", "everything, including tokens and secret keys")          \
    X(IMPORT, "import", "make the node download from any host")                \
    X(CONFIGS_READ, "configs:read", "read configurations and their status")    \
    X(CONFIGS_FOLLOW, "configs:follow", "follow configurations")               \
    X(CONFIGS_PUBLISH, "configs:publish", "publish and delete configurations") \
    X(SERVICES_CALL, "services:call", "call the services of all members")      \
    X(TRUST_READ, "trust:read", "read the cluster id and trusted publishers")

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
    /* No role contains these scopes: acl_check() derives them from the others. */
    SCOPE_DERIVED =
        SCOPE_IMPORT | SCOPE_CONFIGS_READ | SCOPE_CONFIGS_FOLLOW |
        SCOPE_CONFIGS_PUBLISH | SCOPE_SERVICES_CALL | SCOPE_TRUST_READ,
    /* The roles. */
    SCOPE_ALL = ((1 << SCOPES) - 1) & ~SCOPE_DERIVED,
    SCOPE_OPERATOR = SCOPE_ALL & ~SCOPE_ADMIN
};

/* The name of one scope, such as "blobs:read". */
const char *scope_text(enum scope one);

/* Convert the name of a scope or role to a bit mask of scopes. Returns 0 for an unknown name.
 * The role "viewer" may read, "operator" may also write, and "admin" may do everything.
 * The role "limited" has only node:read, which the dashboard needs; it is meant for name rules. */
unsigned scope_parse(const char *word);

#define ACCESS_NAME_SIZE 65

/* The creator of a token or an invitation is a user's name, USERS_OWNER or ACCESS_ANONYMOUS; "" if it
 * is unknown. A token passes its creator on to everything that is created with it. */
#define ACCESS_CREATOR_SIZE 33
#define ACCESS_ANONYMOUS "(anonymous)"
bool access_is_creator(const char *name);

struct access_token {
    char name[ACCESS_NAME_SIZE]; /* 1 to 64 bytes, no control characters */
    unsigned scopes;             /* enum scope */
    struct rules rules;
    uint64_t created_ms; /* wall clock */
    uint64_t expires_ms; /* 0: never */
    uint64_t used_ms;    /* 0: never used; saved lazily */
    bool is_login;       /* created by `firn login`; named USER@MACHINE */
    bool is_cluster;     /* from access_set_cluster() */
    bool is_from_here;   /* a token of the cluster that this node has created */
    /* A stored token may lack its creator. */
    enum { TOKEN_BY_UNKNOWN, TOKEN_BY_LOGIN, TOKEN_BY_ANONYMOUS } creator;
    char created_by[ACCESS_CREATOR_SIZE];
    bool is_provisional; /* see access_set_waiting() */
};

struct token_record {
    struct access_token token;
    struct hash hash; /* of the secret, including its prefix */
};

bool access_is_name(const char *name);

struct access;
struct addr;
struct attempts;
struct user_record;
struct users;

/* True if a token was ever created in this data directory. The result stays true after all
 * tokens are deleted. A restarted node therefore keeps its listening addresses and still requires a
 * login. */
bool access_has_tokens(const char *data_dir);

/* Load the tokens and the users. Returns ERR_CORRUPT if either file is malformed. Other
 * errors: ERR_IO, ERR_ACCESS, ERR_NOMEM */
ERR_RESULT enum err access_open(const char *data_dir, struct access **out,
                                struct errmsg *em);
void access_free(struct access *a); /* may be NULL */

/* The users of the node, and the counts of failed attempts. Both are borrowed. */
struct users *access_users(struct access *a);
struct attempts *access_attempts(struct access *a);

/* A secret consists of "firn_" or CLUSTER_TOKEN_PREFIX, and 43 characters. */
#define ACCESS_SECRET_SIZE 57

/* Create a token with the name, scopes, rules and expiry time in `t`, and save it.
 *   ERR_EXISTS   the name is in use (but a login token replaces an earlier one)
 *   ERR_LIMIT    the node already has ACCESS_MAX_TOKENS
 *   ERR_INVALID  the name is invalid
 *   ERR_IO, ERR_NO_SPACE, ERR_NOMEM */
#define ACCESS_MAX_TOKENS 1000
ERR_RESULT enum err access_add(struct access *a, const struct access_token *t,
                               char secret[static ACCESS_SECRET_SIZE]);

/* Revoke a local token at once. ERR_NOT_FOUND, ERR_IO, ERR_NO_SPACE */
ERR_RESULT enum err access_remove(struct access *a, const char *name);

/* Set the expiry of a local token. ERR_NOT_FOUND, ERR_IO, ERR_NO_SPACE */
ERR_RESULT enum err access_set_expiry(struct access *a, const char *name,
                                      uint64_t expires_ms);

/* Revoke all login tokens of `user`. If `name` is not NULL, revoke only the login token
 * with that name. */
ERR_RESULT enum err access_end_logins(struct access *a, const char *user,
                                      const char *name);

/* Revoke the logins of `user`, and the local tokens that the user has created. The user must have no
 * session left. The revocation takes effect even after an error. ERR_IO, ERR_NO_SPACE, ERR_NOMEM */
ERR_RESULT enum err access_revoke_created(struct access *a, const char *user);

/* The same for a local user, who is then removed as by users_remove(). After an error or a crash, the
 * user still exists, so that the removal can be repeated. */
ERR_RESULT enum err access_remove_user(struct access *a, const char *user);

/* Returns a copy of all tokens, oldest first, or NULL if out of memory. The caller frees the
 * array. */
struct access_token *access_list(struct access *a, size_t *len);
/* The same with the hashes. */
struct token_record *access_list_records(struct access *a, size_t *len);

/* Returns the scopes and the rules that an Authorization header grants: none if the header is NULL or
 * has no valid token. The header is either "Bearer TOKEN", or "Basic" with any user name and the
 * token as the password. `name` receives the token's name, even if the token has expired. */
unsigned access_check(struct access *a, const char *authorization,
                      char name[static ACCESS_NAME_SIZE], struct rules *rules);

/* The id of the token in an Authorization header. Unlike a name, an id is never reused.
 * Returns false if `authorization` is NULL or too long. */
bool access_token_id(const char *authorization, struct hash *out);

/* Copy the token with this id. Returns false if there is none. */
bool access_find(struct access *a, const struct hash *id,
                 struct access_token *out);

/* Returns false once the token is revoked or has expired. */
bool access_is_valid(struct access *a, const struct hash *id);

/* ---- the cluster ----------------------------------------------------------*/

/* Members that add tokens concurrently can exceed ACCESS_MAX_TOKENS. */
#define ACCESS_MAX_MERGED_TOKENS 2000

struct cluster_logins {
    const struct user_record *const *users;
    const struct token_record *const *tokens;
    size_t users_len, tokens_len;
    bool requires_login;
    bool is_saved; /* the caller has all of this on disk */
};

/* Replace the cluster's users and tokens by copies of these, and end the logins of changed users.
 * Revocations take effect even after an error. ERR_IO, ERR_NO_SPACE, ERR_NOMEM */
ERR_RESULT enum err access_set_cluster(struct access *a,
                                       const struct cluster_logins *logins);

/* While the node waits to join, it cannot know whether its cluster requires a login. New tokens of
 * ACCESS_ANONYMOUS are then provisional: access_set_cluster() ends them once a login is required. */
void access_set_waiting(struct access *a, bool is_waiting);

/* Does the cluster, or else this node itself, have a token of that name? */
bool access_has_name(struct access *a, const char *name, bool is_cluster);

/* Create the secret of a token for the cluster. Stores nothing. */
void access_make_cluster_secret(char out[static ACCESS_SECRET_SIZE],
                                struct hash *hash);

/* See crypto/token_proof.h. Returns false if no token of the cluster has this id. */
bool access_prove(struct access *a, const struct hash *id,
                  const char *fingerprint, struct hash *out);

/* ---- the owner of the node ------------------------------------------------*/

/* The file "owner" in the data directory holds the owner token and the addresses at which it
 * is valid. This token has all scopes and is replaced each time the node starts. The file is
 * readable by root and by the Unix user that runs the node. These users need no login, and they can
 * verify which node they are connecting to. */
#define ACCESS_OWNER_FILE "owner"
#define ACCESS_OWNER_HEAD "firn-owner 1\n"

/* Create the owner token and write the file. `pin` is the certificate pin, or "".
 * ERR_IO, ERR_NO_SPACE, ERR_ACCESS */
ERR_RESULT enum err access_open_owner(struct access *a, const struct addr *at,
                                      size_t len, const char *pin);

/* Does the Authorization header contain the owner token? */
bool access_is_owner(struct access *a, const char *authorization);
