/* The nodes that take part in placement, as one node sees them: which are online, which have
 * exceeded the grace period, and whether a majority is reachable.
 *
 * The owner rebuilds the roster whenever it needs a current view:
 *
 *     roster_begin -> roster_add for each node, in the order of ids -> roster_end
 *
 * Only the times at which nodes went offline carry over to the next view, so a node that is not
 * added again leaves nothing behind.
 *
 * Thread: none of its own. No I/O and no clock. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/id.h"
#include "images/placement.h"

#define ROSTER_NONE SIZE_MAX
#define ROSTER_POOLS 8
/* An ephemeral member is unlikely to return, so its grace period is at most this long. */
#define ROSTER_EPHEMERAL_GRACE_MS 60000

struct roster_status {
    bool is_online;
    /* The node has no space for an image of `full_from` allocated bytes or more. */
    bool is_full;
    uint64_t full_from;
    bool is_past_grace; /* set by roster_end() */
};

/* A zeroed roster is empty. */
struct roster {
    struct placement_node *nodes; /* in the order of ids */
    struct roster_status *status; /* parallel to `nodes` */
    size_t len;
    /* More than half of the permanent members are online. Ephemeral members count only if the
     * roster has no permanent member. */
    bool has_majority;
    /* A node that had been online earlier has returned. The owner clears this flag. */
    bool has_returned;
    /* Changes when a node is added or removed, goes online or offline, exceeds the grace
     * period, or becomes or ceases to be full. */
    uint64_t fingerprint;

    /* The remaining fields are private. */
    size_t cap;
    struct roster_sighting *sightings, *spare;
    size_t sightings_len;
    struct {
        const char *where, *spread;
        struct placement_pool pool;
    } pools[ROSTER_POOLS];
    size_t pools_made;
};

void roster_clear(struct roster *r);

/* Empty the roster, and allocate space for `max` nodes. After ERR_NOMEM, no node may be added. */
ERR_RESULT enum err roster_begin(struct roster *r, size_t max);
/* The node's labels are borrowed until the next roster_begin(). */
void roster_add(struct roster *r, const struct placement_node *node,
                const struct roster_status *status);
/* Without a majority, the grace period of no node elapses, because the observer may itself be cut
 * off from the cluster. */
void roster_end(struct roster *r, uint64_t now_ms, uint64_t grace_ms);

/* The index of a node, or ROSTER_NONE. */
size_t roster_find(const struct roster *r, const struct node_id *id);

/* Treat a node as draining until the next roster_begin(). */
void roster_assume_draining(struct roster *r, size_t node);

/* The eligible nodes of a policy; the pool is empty if memory runs out. The result is valid until
 * the next call. The policy's strings are borrowed until the next roster_begin(). */
struct placement_pool *roster_pool(struct roster *r,
                                   const struct placement_policy *policy);
