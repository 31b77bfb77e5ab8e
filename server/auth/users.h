/* Users, who log in with a name and a password, and their browser sessions.
 *
 * The file "users" in the data directory stores the name, role, rules and password hash of each
 * user. Sessions are kept in memory, so a restart ends them.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/password.h"
#include "server/auth/rules.h"

#define USER_NAME_SIZE 33
#define USERS_MAX 100
#define USERS_FIRST "admin" /* the default user name */
/* The name of the node's owner in sessions and forwarded calls. No user can have it. */
#define USERS_OWNER "(owner)"
/* The role of a user who may use only what name rules allow. */
#define USERS_LIMITED "limited"

struct user {
    char name[USER_NAME_SIZE]; /* a-z, 0-9, ".", "_" and "-" */
    char role[12];             /* see scope_parse() */
    uint64_t changed_ms;       /* wall clock; of the latest change */
    struct rules rules;
    bool is_cluster; /* from users_set_cluster(); not in the file */
};

struct user_record {
    struct user user;
    char hash[PASSWORD_HASH_SIZE];
};

/* Do both have the same password hash, role and rules? */
bool user_records_match(const struct user_record *a,
                        const struct user_record *b);

struct users;

/* Does the data directory contain the file "users"? */
bool users_exist(const char *data_dir);

/* ERR_CORRUPT: the file is malformed. ERR_IO, ERR_ACCESS, ERR_NOMEM */
ERR_RESULT enum err users_open(const char *data_dir, struct users **out,
                               struct errmsg *em);
void users_free(struct users *u); /* may be NULL */

/* Does any user exist? Takes no lock. */
bool users_any(const struct users *u);

/* Has the cluster ever had a user? Takes no lock. */
bool users_cluster_requires_login(const struct users *u);
/* Is either of the above true? */
bool users_require_login(const struct users *u);

/* Does this node have one of the cluster's users? */
bool users_any_of_cluster(struct users *u);

bool users_is_name(const char *name);
bool users_is_role(const char *role);

/* Add a user, or change a user's password, role and rules, and save the file. A change ends all
 * sessions of that user.
 *   ERR_INVALID  the name or the role is invalid
 *   ERR_EXISTS   the cluster has a user of that name
 *   ERR_LIMIT    the node already has USERS_MAX users
 *   ERR_IO, ERR_NO_SPACE, ERR_NOMEM */
ERR_RESULT enum err users_set(struct users *u, const char *name,
                              const char *role, const struct rules *rules,
                              const char *password_hash);

/* Remove a local user and the user's sessions. ERR_NOT_FOUND, ERR_IO, ERR_NO_SPACE, ERR_NOMEM */
ERR_RESULT enum err users_remove(struct users *u, const char *name);

/* Replace the cluster's users by at most USERS_MAX others, which also replace local users of the same
 * names. `changed` runs under the lock for each user that is changed or removed. The change takes effect
 * even if the file cannot be saved. ERR_IO, ERR_NO_SPACE, ERR_NOMEM */
struct cluster_logins;
ERR_RESULT enum err
users_set_cluster(struct users *u, const struct cluster_logins *logins,
                  void (*changed)(const char *name, void *arg), void *arg);

/* If there is no user, add USERS_FIRST without a valid password, so that a login stays required.
 * Errors as for users_set(). */
ERR_RESULT enum err users_lock(struct users *u);

/* Returns false for an unknown user. In that case, `hash` receives a dummy hash that matches
 * no password, so that the password check takes the usual time. */
bool users_find(struct users *u, const char *name, struct user *out,
                char hash[static PASSWORD_HASH_SIZE]);

/* Limit the number of concurrent password checks, which cost memory and time.
 * users_begin_check() returns false when the limit is reached. */
bool users_begin_check(struct users *u);
void users_end_check(struct users *u);

/* Returns all users, sorted by name, or NULL if out of memory. The caller frees the array. */
struct user *users_list(struct users *u, size_t *len);

/* ---- the first password ---------------------------------------------------*/

/* The setup code lets anyone who can read the node's log set the first password in a
 * browser. The code is valid until a password is set or the node stops. */
#define USERS_CODE_SIZE 15 /* "abcd-efgh-ijkl" */
void users_make_code(struct users *u, char out[static USERS_CODE_SIZE]);
bool users_has_code(struct users *u);
bool users_code_matches(struct users *u, const char *code);

/* ---- sessions -------------------------------------------------------------*/

#define SESSION_ID_SIZE 44 /* 43 characters of base64url */

/* Start a session. `hash` is the hash that the password was checked against. Returns ERR_AUTH
 * if the password has changed since that check. If there are already 1000 sessions, the least
 * recently used one is ended. */
ERR_RESULT enum err session_new(struct users *u, const char *name,
                                const char *hash,
                                char id[static SESSION_ID_SIZE]);

/* Find the user of a session. Returns false if the session is unknown or has expired. A
 * session expires after `idle_ms` without use, and after 30 days at the latest. If `is_use`
 * is true, this call restarts the idle period. */
bool session_find(struct users *u, const char *id, uint64_t idle_ms,
                  bool is_use, struct user *out);
void session_end(struct users *u, const char *id);

/* ---- login links ----------------------------------------------------------*/

/* The code of a login link starts one session of USERS_OWNER, with the role admin. */
#define LINK_CODE_SIZE SESSION_ID_SIZE
#define LINK_VALID_MS 600000

/* Create a code. Only the 8 latest codes are valid. `now_ms` is monotonic. */
void login_link_new(struct users *u, uint64_t now_ms,
                    char code[static LINK_CODE_SIZE]);

/* Start the session. Returns false if the code is unknown, used or expired. */
bool login_link_redeem(struct users *u, const char *code, uint64_t now_ms,
                       char id[static SESSION_ID_SIZE]);
