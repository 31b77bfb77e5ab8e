/* The stored logins and the default node, in ~/.config/firn.
 *
 * login_find() in http.h uses the first of these logins that exists:
 *
 *     FIRN_TOKEN                 a token, for scripts
 *     FIRN_TOKEN_FILE            a file that contains a token
 *     ~/.config/firn/logins      from `firn login`; lines of "URL TOKEN"
 *     DATA_DIR/owner             for root and the user of a local node
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>

#include "base/err.h"

#define LOGIN_LINE_SIZE 2048

/* Get the stored token for the node at `base`. Returns false if there is none. */
bool logins_find(const char *base, char out[static LOGIN_LINE_SIZE]);

/* Replace the stored login for `base`. A NULL `token` removes the login.
 *   ERR_INVALID  HOME is not set
 * Other errors come from the file system. */
ERR_RESULT enum err logins_store(const char *base, const char *token,
                                 struct errmsg *em);

/* Get the MACHINE of the token USER@MACHINE for a login at `base`. A node replaces the login token of
 * the same name, so the name differs for each place in which a token is stored. */
#define LOGIN_MACHINE_SIZE 31
void logins_name_machine(const char *base, char out[static LOGIN_MACHINE_SIZE]);

/* Call `fn` with the URL of each stored login. */
void logins_each(void (*fn)(const char *base, void *arg), void *arg);

/* Get the URL that `firn login --default` has stored. Returns false if there is none. */
bool default_node_find(char out[static LOGIN_LINE_SIZE]);

/* Replace that URL; NULL removes it. Errors as for logins_store(). */
ERR_RESULT enum err default_node_store(const char *base, struct errmsg *em);

/* Add a line to a failed authentication if the variable for the token is set, but empty, as in a
 * CI job that lacks its secret. A token also identifies the node's certificate. `em` may be NULL. */
void login_mention_empty(struct errmsg *em);
