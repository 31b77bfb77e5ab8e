/* The users and tokens of a cluster, as a set that members merge in any order.
 *
 * An entry has a random id, and its value never changes. Revoking an entry drops the value and keeps
 * the id forever. A new password revokes the old entry and adds another. An outdated copy can
 * therefore not undo a revocation, and no clock takes part in it.
 *
 * The exception is the expiry of a token, which a renewal postpones. A merge keeps the later time. The
 * entry keeps its id, so that a renewal cannot undo a concurrent revocation either.
 *
 * The removal of a user also adds a *mark*: a revoked entry whose id is derived from the name. A member
 * that was offline can thus distinguish a removal from a new password, even if the name is in use again.
 *
 * Thread: none of its own. */
#pragma once

#include "base/addr.h"
#include "base/buf.h"
#include "crypto/hash.h"
#include "server/auth/tokens.h"
#include "server/auth/users.h"

#define CREDENTIAL_ID_LEN 16
#define CREDENTIAL_TIME_MAX_MS                                                 \
    (UINT64_C(1) << 47)       /* has a year of four digits */
#define CREDENTIALS_MAX 20000 /* including the revoked ones */
#define CREDENTIALS_ENCODED_MAX (4u << 20)

enum credential_kind {
    CREDENTIAL_USER = 1,
    CREDENTIAL_TOKEN,
    CREDENTIAL_REMOTE /* remote access is enabled; its name is "" */
};

struct credential {
    enum credential_kind kind;
    union {
        struct user_record user;
        struct token_record token;
        struct addr listen; /* zeroed: each member's default address */
    };
    bool is_renewed; /* of a token */
};

struct credential_entry {
    uint8_t id[CREDENTIAL_ID_LEN];
    bool is_public;           /* a token that can read only metrics */
    struct credential *value; /* owned; NULL: revoked */
};

/* A zeroed struct is empty. */
struct credentials {
    struct hash cluster;         /* its id */
    bool requires_login;         /* set by the first user, and never reset */
    struct credential_entry *at; /* sorted by id */
    size_t len, valid;           /* `valid` counts those with a value */
};

/* Only full, permanent members may have more than the public entries. */
enum credential_view { VIEW_PUBLIC, VIEW_ALL, VIEWS };

void credentials_clear(struct credentials *s);

/* The result is borrowed from `c`. */
const char *credential_name(const struct credential *c);

/* Members that could not reach each other may have added the same name. All such tokens are valid.
 * Of other kinds, only the result of this function is. NULL: there is none. */
const struct credential *credentials_find(const struct credentials *s,
                                          enum credential_kind kind,
                                          const char *name);

/* Add a copy of `c`, and revoke the other entries of its kind and name. An error changes nothing.
 * ERR_INVALID, ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err credentials_put(struct credentials *s,
                                    const struct credential *c);

/* Returns false if no entry has that name. */
bool credentials_revoke(struct credentials *s, enum credential_kind kind,
                        const char *name);

/* Revoke a user, and add the mark.
 *   ERR_NOT_FOUND
 *   ERR_LIMIT, ERR_NOMEM  the user is revoked, but there is no mark */
ERR_RESULT enum err credentials_remove_user(struct credentials *s,
                                            const char *user);

/* The number of marks for this name. */
size_t credentials_count_removals(const struct credentials *s,
                                  const char *user);

/* Revoke the token with this hash, if it exists, but no other token of its name. */
void credentials_revoke_token(struct credentials *s, const struct hash *hash);

/* Postpone the expiry of the token with this hash, if it expires earlier. */
void credentials_renew_token(struct credentials *s, const struct hash *hash,
                             uint64_t expires_ms);

/* Forget the entries that are not public, without revoking them. */
void credentials_keep_public(struct credentials *s);

/* Equal for equal sets. Depends on no secret. */
uint64_t credentials_digest(const struct credentials *s,
                            enum credential_view view);

/* Append the set as docs/internals/protocol.md describes it. ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err credentials_write(const struct credentials *s,
                                      enum credential_view view,
                                      struct buf *out);

/* Merge the rest of `c`, except for entries outside `view`. An error keeps what was merged.
 *   ERR_PROTO  the input is malformed, or belongs to another cluster
 *   ERR_LIMIT, ERR_NOMEM  new entries were skipped; the revocations of known ones were not */
ERR_RESULT enum err credentials_merge(struct credentials *s,
                                      enum credential_view view,
                                      struct cursor *c);

/* Append a NULL-terminated list of strings, each with its length. ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err credentials_write_strings(struct buf *out,
                                              const char *const *strings);
/* Read one such string. These return false if it is malformed or too long. */
bool credentials_read_string(struct cursor *c, char *out, size_t size);
bool credentials_read_rules(struct cursor *c, struct rules *out);

/* Does the data directory contain the file "cluster-access"? */
bool credentials_exist(const char *data_dir);

/* Read the file "cluster-access", if it exists, into an empty set. Other errors as for
 * statefile_read(). */
ERR_RESULT enum err credentials_load(struct credentials *s,
                                     const char *data_dir, struct errmsg *em);
/* ERR_IO, ERR_NO_SPACE, ERR_ACCESS, ERR_NOMEM */
ERR_RESULT enum err credentials_save(const struct credentials *s,
                                     const char *data_dir);
