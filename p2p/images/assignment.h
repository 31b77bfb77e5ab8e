/* Decides which nodes fetch, keep and release the replicas of one image.
 *
 * The replicas belong on the first nodes in the order of placement.h, with these exceptions:
 *
 *     the node is offline and     it is skipped at once, so that a new image does not wait for it
 *     has no replica
 *     the node is offline and     it keeps its place until its grace period ends. That period does
 *     has a replica               not elapse without a majority, so a site that is cut off does
 *                                 not re-create the replicas of the other sites
 *     the node has no space       it is skipped, unless it has the replica
 *     there is no majority        an image with enough replicas, online or not, stays where it is
 *
 * An image without a policy gets the default: DEFAULT_REPLICAS on permanent members, or as many as
 * there are permanent members that are not draining. Its holders come first, so the node that added
 * the image keeps it, and only the missing replica is placed, in another site if possible. The default
 * is no policy: a cluster of any size meets it, and a drain needs only one replica.
 *
 * An image with neither a policy nor the mark of the default stays on its holders. If those holders
 * are draining, one other node is chosen.
 *
 * Under placement by usage (usage.h), the nodes that have a demand for the image are chosen too.
 * They do not take the place of another node, so the ranked replicas never move when VMs start or
 * stop.
 *
 * Thread: none of its own. No I/O and no clock. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "crypto/hash.h"
#include "images/placement.h"
#include "images/roster.h"

#define DEFAULT_REPLICAS 2

enum copies_state {
    COPY_NONE,   /* the node has no replica and is not chosen */
    COPY_KEPT,   /* the node has a replica and keeps it */
    COPY_WANTED, /* the node is chosen and will fetch a replica */
    COPY_SURPLUS /* the node has a replica but is not chosen */
};

/* Why a node wants an image under placement by usage. */
enum demand {
    DEMAND_NONE,
    DEMAND_NEXT, /* its VMs use an earlier version */
    DEMAND_USED  /* its VMs use this version */
};

/* Replica counts for one version. If the version has a policy, only nodes with the required
 * labels are counted. */
struct copies_count {
    size_t wanted;     /* required by the policy or the default; else 1 */
    size_t online;     /* replicas on nodes that are online */
    size_t possible;   /* nodes that can hold a replica; at most `wanted` */
    size_t excluded;   /* replicas on nodes without the required labels */
    size_t full;       /* nodes that were skipped for lack of space */
    size_t unreported; /* members that have no entry in the catalogue */
    bool has_policy;
    /* The cluster adds and releases replicas to reach `wanted`, for a policy or for a default of more
     * than one replica. */
    bool is_managed;
    bool has_no_match; /* no node has the required labels */
    /* Too few replicas are online. Unless `is_managed`, this flag is set only when no node has a
     * replica. */
    bool is_short;
    /* No replica is online, with or without a policy or its labels. */
    bool is_unreadable;
};

struct assignment_image {
    const struct hash *hash;
    uint64_t size;                         /* allocated bytes */
    const struct placement_policy *policy; /* NULL if there is none */
    bool has_default;                      /* as in struct image */
    /* The nodes that report a replica, as distinct indexes into the roster. */
    const size_t *holders;
    size_t holders_len;
    /* A consumer reports a copy, as after its demotion. The copy is no replica, but a version that
     * has neither a policy nor a lasting holder gets a replica from it. */
    bool is_on_consumer;
    /* One enum demand for each node of the roster, or NULL. Requires a policy. */
    const uint8_t *demand;
};

/* Whether the draining nodes can be switched off, as far as one image is concerned. */
enum drain_state {
    DRAIN_SAFE,    /* enough other nodes are online and have a replica */
    DRAIN_COPYING, /* other nodes are fetching the missing replicas */
    /* In the remaining states, the drain cannot finish. */
    DRAIN_NO_SOURCE, /* no node with a replica is online */
    DRAIN_OFFLINE,   /* a chosen node is offline */
    DRAIN_NO_SPACE,  /* the remaining nodes are full */
    DRAIN_NO_NODE    /* too few nodes are eligible */
};

struct assignment {
    struct copies_count count; /* without `unreported` and `is_unreadable` */
    size_t sources;  /* online holders, with or without the required labels */
    size_t chosen;   /* nodes that should hold a replica, demand aside */
    size_t kept;     /* chosen nodes that are online and have a replica */
    size_t fetching; /* nodes that are online and will fetch a replica */
    /* The replicas that must be online on nodes that are not draining, and those that are. */
    size_t needed, safe;
};

/* Write the state of each node to `states`, which has one enum copies_state for each node of the
 * roster. */
struct assignment assignment_make(struct roster *r,
                                  const struct assignment_image *im,
                                  uint8_t *states);

/* Must the node `self` start to release its surplus replica now? The chosen nodes must have held
 * their replicas for the grace period, while a majority was reachable. `*since_ms` records when
 * that period began; it is 0 at first and while the conditions are not met. `self` may be
 * ROSTER_NONE. */
bool assignment_releases(const struct assignment *a, const struct roster *r,
                         size_t self, uint64_t now_ms, uint64_t grace_ms,
                         uint64_t *since_ms);

/* Meaningful only for an image that a draining node holds. */
enum drain_state assignment_drain_state(const struct assignment *a);
