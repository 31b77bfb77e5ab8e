/* The parts of passwd, remote and token that --cluster adds.
 *
 * Thread: main. */
#pragma once

#include "cli/cmd/cmd.h"

/* Get the state of remote access with its field "cluster". Call this before reading a password: it
 * fails on a node that may not have one of the cluster. Errors as for api_call(). */
ERR_RESULT enum err cluster_logins_get(struct cli *c, json_t **out,
                                       struct errmsg *em);

/* In the following functions, `reply` is a response that may have the field "cluster", or NULL. */

/* Is this field of "cluster" true? */
bool cluster_logins_have(const json_t *reply, const char *field);

/* Say what the cluster's first user changes, unless a login is required already. */
void cluster_logins_announce(const struct cli *c, const json_t *reply);

/* Warn about the nodes that have not confirmed a change. */
void cluster_logins_warn(const json_t *reply);

/* Say how to use a new token with all members. */
void cluster_logins_note_urls(const struct cli *c, const json_t *reply);

/* Print the table of all nodes. Errors as for table_print(). */
ERR_RESULT enum err cluster_logins_print(const json_t *reply);
