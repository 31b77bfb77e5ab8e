/* Shares: what a ticket of a blob or a document opens, and how responses report it.
 *
 * A ticket is only an address and a hash. It gives access because the node records a share
 * for that hash (access.c), so a ticket can also be issued without one. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "server/node/membership.h"

/* Who can read one blob or document from this node. */
struct share {
    enum access_rule rule;
    bool is_opened;      /* by this request */
    uint64_t expires_ms; /* wall clock; 0: no share is open */
};

/* [loop] Open or extend the share `t` if `opens`, and describe the share of t->id. Where
 * anyone may read, no share is needed and none is recorded. Errors as of
 * node_access_add_ticket(). */
ERR_RESULT enum err share_resolve(struct node *n, const struct access_ticket *t,
                                  bool opens, struct share *out);

/* [any] Add `opened`, `readers` and `expires` to `response`, which is taken and returned. NULL:
 * out of memory. */
json_t *json_with_share(json_t *response, const struct share *s);
