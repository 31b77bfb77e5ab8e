/* Functions that these commands share.
 *
 * Thread: main. */
#pragma once

#include "cli/cmd/cmd.h"

struct table;

/* Read a new password from the terminal or standard input, and set it for `user`. `role` and
 * `rules` may be NULL; a role alone removes the rules. If `cluster_reply` is not NULL, the user belongs
 * to the cluster, and the caller frees that response. ERR_INVALID: no valid password was given. Other
 * errors as for api_call(). */
ERR_RESULT enum err password_set(struct cli *c, const char *user,
                                 const char *role, const char *rules,
                                 json_t **cluster_reply, struct errmsg *em);

/* Returns ERR_INVALID if --rule is given, but is empty or not text. `alternative` names the option
 * that grants access without rules. */
ERR_RESULT enum err login_check_rules(const struct opts *o,
                                      const char *alternative,
                                      struct errmsg *em);

/* Set the field "rules" to the comma-separated `list`, which is UTF-8. NULL adds no field. ERR_NOMEM */
ERR_RESULT enum err login_add_rules(json_t *body, const char *list);

/* Does the node report that the login lacks blobs:read? Asking first keeps a refusal out of the
 * audit log. */
ERR_RESULT enum err login_check_blobs(struct cli *c, bool *lacks_scope,
                                      struct errmsg *em);

/* Add a cell with the role or the scopes of a user or token, followed by its rules. */
void login_put_rights(struct table *t, const json_t *holder);

cmd_fn cmd_use;
