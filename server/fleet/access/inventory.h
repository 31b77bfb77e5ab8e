/* The inventory: tokens and invitations in one list. Each node applies a request to the items that it
 * has, and the node of the caller merges the results. The merged list is never stored.
 *
 * Thread: the loop. */
#pragma once

#include "server/fleet/access/inventory_wire.h"

struct api;
struct credentials;

/* A zeroed struct is empty. The owner frees `at`. */
struct inventory {
    struct inventory_item *at;
    size_t len, cap;
};

/* The origin of a request, and what it may change. */
struct inventory_context {
    struct api *api;
    const struct node_id
        *peer; /* the member that has sent it; NULL: a client */
    /* The cluster's set, which the caller commits afterwards. NULL: a client may not change the tokens
     * of the cluster, and a peer may change nothing. */
    struct credentials *set;
    bool has_majority; /* as for cluster_access_sync() */
};

/* Change the items that `r` selects, and append them to `out`, each with its obstacle. For a peer, only
 * the invitations that this node has announced count. ERR_NOMEM */
ERR_RESULT enum err inventory_apply(const struct inventory_context *x,
                                    const struct inventory_request *r,
                                    struct inventory *out);

/* Apply the request of `x->peer`, record its changes in the audit log, and append the response.
 * ERR_PROTO, ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err inventory_serve(const struct inventory_context *x,
                                    struct slice request, struct buf *response);

/* Merge the response of `peer`. Unless that node is a full, permanent member (`is_holder`), it can add
 * only tokens of its own, and times of use. An error keeps what was merged.
 * ERR_PROTO, ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err inventory_merge(struct inventory *all,
                                    const struct node_id *peer, bool is_holder,
                                    struct slice response);

/* Is the item valid on more than one node? */
bool inventory_is_shared(const struct inventory_item *item);
