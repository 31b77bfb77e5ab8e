/* People who log in with a name and a password, and their sessions in browsers.
 *
 * The file "users" in the data directory has the name, the role and the hash of the
 * password of each. Sessions are kept in memory: a restart ends them.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/password.h"

#define USER_NAME_SIZE 33
#define USERS_MAX 100
#define USERS_FIRST "admin" /* the name where none is given */

struct user {
    char name[USER_NAME_SIZE]; /* of a-z, 0-9, ".", "_", "-" */
    char role[12];             /* a role of scope_parse() */
    uint64_t changed_ms;       /* wall clock, of the password or the role */
};

struct users;

/* Had anybody a password when the node last ran? */
bool users_exist(const char *data_dir);

/* ERR_CORRUPT: the file is not one of users; ERR_IO, ERR_ACCESS, ERR_NOMEM */
ERR_RESULT enum err users_open(const char *data_dir, struct users **out,
                               struct errmsg *em);
void users_free(struct users *u); /* may be NULL */

/* Has anybody a password? Cheap. */
bool users_any(const struct users *u);

/* Add a user, or change the password and the role of one, which ends all sessions of
 * that user. On disk when this returns.
 *   ERR_INVALID  the name or the role
 *   ERR_LIMIT    there are USERS_MAX
 *   ERR_IO, ERR_NO_SPACE, ERR_NOMEM */
ERR_RESULT enum err users_set(struct users *u, const char *name,
                              const char *role, const char *password_hash);

/* ERR_NOT_FOUND; the others as above */
ERR_RESULT enum err users_remove(struct users *u, const char *name);

/* False: there is no such user. Then `hash` gets one that no password has, so that the
 * check takes as long. */
bool users_find(struct users *u, const char *name, struct user *out,
                char hash[static PASSWORD_HASH_SIZE]);

/* Few passwords may be compared at once, since each takes memory and time. False: others
 * are; try again soon. */
bool users_begin_check(struct users *u);
void users_end_check(struct users *u);

/* By name, allocated; NULL: out of memory. */
struct user *users_list(struct users *u, size_t *len);

/* ---- the first password ---------------------------------------------------*/

/* Whoever reads the log of the node may set the first password in a browser. The code
 * is valid until there is a password, or until the node stops. */
#define USERS_CODE_SIZE 15 /* "abcd-efgh-ijkl" */
void users_make_code(struct users *u, char out[static USERS_CODE_SIZE]);
bool users_has_code(struct users *u);
bool users_code_matches(struct users *u, const char *code);

/* ---- sessions -------------------------------------------------------------*/

#define SESSION_ID_SIZE 44 /* 43 letters of base64 for URLs */

/* `hash` is what the password was compared with: ERR_AUTH when another one was set
 * meanwhile. Above 1000 sessions the one ends that was not used for the longest time. */
ERR_RESULT enum err session_new(struct users *u, const char *name,
                                const char *hash,
                                char id[static SESSION_ID_SIZE]);

/* Whose session is it? False: it is none, or has ended: after `idle_ms` without a use,
 * and after 30 days. `is_use`: this is one. */
bool session_find(struct users *u, const char *id, uint64_t idle_ms,
                  bool is_use, struct user *out);
void session_end(struct users *u, const char *id);
