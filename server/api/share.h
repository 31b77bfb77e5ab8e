/* Shares: what the ticket of a blob or document grants access to, and how API responses
 * report that access.
 *
 * A ticket contains only an address and a hash. It grants access only because the node
 * records a share for that hash (access.c). A ticket can therefore also be issued without a
 * share. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "server/node/membership.h"

struct http_job;

/* [loop] Are the job's changes to the access of peers provisional? See node/provisional.h. */
bool share_is_provisional(const struct http_job *job);

/* The peers that can read one blob or document from this node. */
struct share {
    enum access_rule rule;
    bool is_opened;      /* this request created or extended the share */
    uint64_t expires_ms; /* wall clock; 0 if there is no active share */
};

/* [loop] If `opens` is true, create or extend the share `t`. In either case, describe the
 * share of t->id in `out`. If any peer may read the object anyway, the share only holds
 * the blob. Returns the same errors as node_access_add_ticket(). */
ERR_RESULT enum err share_resolve(const struct http_job *job,
                                  const struct access_ticket *t, bool opens,
                                  struct share *out);

/* The hint for a blob that no peer has offered. A peer does not reveal what it withholds. */
#define SHARE_HINT_NOT_OFFERED                                                 \
    "A node outside the cluster provides a file only while it is shared. "     \
    "Share the file on a node that has it, or form a cluster with that node."

/* [any] Add the fields `opened`, `readers` and `expires` to `response`. Takes ownership of
 * `response` and returns it, or returns NULL if out of memory. */
json_t *json_with_share(json_t *response, const struct share *s);
