/* The tokens and invitations that end with the user who has created them.
 *
 * A user of the cluster is the same person on all members. Another member's local user of the same name
 * is not, so the removal of a local user covers only what was created on that user's node.
 *
 * Thread: the loop. */
#pragma once

#include "server/fleet/access/inventory_wire.h"

struct api;
struct credentials;
struct node;

enum created_reach { CREATED_HERE, CREATED_ANYWHERE };

/* Would the item end if this node removed the item's creator? */
bool created_ends_with_user(struct api *api, const struct inventory_item *item);

/* Revoke the invitations of `user`. The caller then calls cluster_publish(). Errors as for
 * members_revoke(). */
ERR_RESULT enum err created_revoke_invitations(struct node *n, const char *user,
                                               enum created_reach reach);

/* Revoke the cluster's tokens of `user` in `set`, which the caller commits afterwards. Only the tokens
 * count that this node already accepts. ERR_NOMEM */
ERR_RESULT enum err created_revoke_tokens(struct api *api,
                                          struct credentials *set,
                                          const char *user,
                                          enum created_reach reach);
