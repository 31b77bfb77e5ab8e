/* The parts of `firn token` and `firn user rm` that cover the tokens and invitations of all nodes.
 * Errors are as for api_call().
 *
 * Thread: main. */
#pragma once

#include "cli/cmd/cmd.h"

/* Get the list, with the schema Credentials. */
ERR_RESULT enum err credentials_get(struct cli *c, json_t **out,
                                    struct errmsg *em);

cmd_fn cmd_token_ls_cluster, cmd_token_rm_cluster, cmd_token_renew;

/* If the removal of `user` revokes items of `list`, which may be NULL, name them and ask. With
 * `is_by_name`, it revokes all items of a creator of that name. ERR_CANCELLED */
ERR_RESULT enum err credentials_confirm_removal(const json_t *list,
                                                const char *user,
                                                bool is_by_name,
                                                struct errmsg *em);

/* Name the items of `list`, which may be NULL, that have ended with `user`. */
void credentials_note_ended(const struct cli *c, const json_t *list,
                            const char *user);

/* Warn about the items of `list`, which may be NULL, that outlast the removal of `user`. */
void credentials_warn_remaining(const json_t *list, const char *user);

/* Warn about the items of `list`, which may be NULL, that any user may have created. */
void credentials_warn_unattributed(const json_t *list);

/* Revoke and name all that `user` has created. Fails if something may remain.
 * ERR_NOT_FOUND: the user has created nothing; `em` is unchanged. */
ERR_RESULT enum err credentials_revoke_created(struct cli *c, const char *user,
                                               struct errmsg *em);
