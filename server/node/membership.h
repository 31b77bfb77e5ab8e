/* This node's cluster membership, and the access of peers to its content.
 *
 * Thread: the loop, for everything here. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/map.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "peers/core.h"
#include "peers/join.h"
#include "server/node/acl.h"

struct doc_access;
struct node;
struct timer;

/* ---- members (membership.c) ----------------------------------------------*/

/* A cluster with a member list is created by cluster_new() and joined with an
 * invitation. It is stored in the file "cluster" of the data directory. A node
 * without a member list belongs to the cluster of its setting cluster.secret,
 * or to the implicit cluster of all nodes that have no secret. */
struct node_cluster {
    struct join_cluster *now; /* NULL: no member list */
    struct join *join;
    bool is_changing;   /* a create, join or leave is running */
    bool is_superseded; /* the file already describes the next cluster */
    struct cluster_change *leaving; /* waits for a link to a member */
    struct timer *level_timer;      /* level.c */
    /* Cache of node_is_online(): the ids of online nodes, and the time of the
     * scan. */
    struct map online;
    uint64_t online_ms;
};

/* Call this before documents and peers start. ERR_CORRUPT, ERR_NEWER, ERR_IO,
 * ERR_NOMEM */
ERR_RESULT enum err node_cluster_open(struct node *n, struct errmsg *em);
void node_cluster_close(struct node *n);

/* The secret, or "" if there is none. Valid until the cluster changes. */
const char *node_cluster_secret(const struct node *n);
/* Fill in the cluster fields of the peers configuration. */
struct peers_config;
void node_cluster_configure(struct node *n, struct peers_config *cfg);

/* Returns "none" (no list and no secret), "secret", "member" or "removed". */
const char *node_cluster_state(const struct node *n);

/* True if the node has a member list or a secret. */
bool node_has_cluster(const struct node *n);
/* With a member list, true if `id` is listed. Otherwise true for this node and
 * for connected peers that have proved the secret. */
bool node_is_member(const struct node *n, const struct node_id *id);

/* True if `id` is connected to this node, directly or through other nodes. */
bool node_is_online(struct node *n, const struct node_id *id);

/* Create a cluster with this node as its only member. The entries of the shared
 * documents are copied into it. On failure `em` explains the cause.
 *   ERR_EXISTS     the node already belongs to a cluster
 *   ERR_CONFLICT   the setting cluster.secret determines its cluster
 *   ERR_BUSY       another change is running
 *   ERR_CLOSED     p2p is off */
typedef void cluster_done_fn(enum err e, const struct errmsg *em, void *arg);
void cluster_new(struct node *n, const char *name, cluster_done_fn *done,
                 void *arg);

/* Join the cluster of an invitation. The `chosen` addresses replace those in
 * the invitation, and their port defaults to that of its first address. A
 * member that presents an invitation to its own cluster only reconnects, and
 * succeeds even if no node responds. Errors are those of cluster_new() and
 * join_start(). */
void cluster_join(struct node *n, const char *code,
                  const struct join_addrs *chosen, cluster_done_fn *done,
                  void *arg);

/* Leave the cluster, and notify the members. Waits up to 3 s for a link to one of them.
 * ERR_NOT_FOUND; ERR_ACCESS as for cluster_remove() */
void cluster_leave(struct node *n, cluster_done_fn *done, void *arg);

/* Create an invitation. It contains the `chosen` addresses, or else this node's
 * best addresses.
 *   ERR_NOT_FOUND  the node has no member list
 *   ERR_ACCESS     the node was removed
 *   ERR_CLOSED     p2p is off */
ERR_RESULT enum err cluster_invite(struct node *n, uint64_t expires_ms,
                                   bool is_reusable,
                                   const struct join_addrs *chosen,
                                   char out[static JOIN_CODE_SIZE],
                                   struct errmsg *em);
/* Revoke the invitation with the id `code`. ERR_NOT_FOUND */
ERR_RESULT enum err cluster_revoke(struct node *n, const struct node_id *code,
                                   struct errmsg *em);
/* Remove a member and revoke the reusable invitations, which it may know.
 * `*revoked` receives their number.
 *   ERR_NOT_FOUND  `id` is not a member
 *   ERR_ACCESS     other members would be removed with it */
ERR_RESULT enum err cluster_remove(struct node *n, const struct node_id *id,
                                   size_t *revoked, struct errmsg *em);
/* For level.c, which has checked that all members support `level`. Errors are those of
 * members_raise_level(), and of saving the list. */
ERR_RESULT enum err cluster_raise_level(struct node *n, uint32_t level);

/* ---- access of peers (access.c) -----------------------------------------*/

#define ACCESS_MAX_NODES 1000
#define ACCESS_REFUSED 64
#define ACCESS_MAX_TICKETS 10000
#define ACCESS_TICKET_MS (UINT64_C(7) * 86400 * 1000) /* default lifetime */
#define ACCESS_TICKET_MAX_S (UINT64_C(3650) * 86400)

/* The object of a ticket. Any peer may read it until the ticket expires. */
struct access_ticket {
    struct hash id; /* of a blob, or of a document */
    bool is_doc;
    bool is_sequence;             /* includes the blobs that it lists */
    uint64_t made_ms, expires_ms; /* wall clock */
    bool is_reading;              /* private: `children` is being read */
    struct hash *children;        /* private; sorted; NULL: not read yet */
    size_t children_len;
};

struct node_access {
    enum access_rule rule;
    bool is_from_setting;  /* if so, `rule` is not saved */
    struct node_id *nodes; /* ACCESS_LIST */
    size_t nodes_len;
    struct access_ticket *tickets;
    size_t tickets_len;
    struct timer *expiry; /* fires when the next ticket expires */
    struct {              /* recent refusals, to avoid repeated reports */
        struct node_id peer;
        struct hash id;
        uint64_t reported_ms;
    } refused[ACCESS_REFUSED];
    size_t refused_next;
};

/* Load the file "access". Without a stored rule, access.peers applies.
 * ERR_INVALID, ERR_CORRUPT, ERR_IO */
ERR_RESULT enum err node_access_open(struct node *n, struct errmsg *em);
void node_access_close(struct node *n);

/* The rule that is in force, never DEFAULT or CLOSED. */
enum access_rule node_access_rule(const struct node *n);

/* Describe a peer for acl_check(). The result is valid during the current
 * callback only. */
struct acl_peer node_acl_peer(const struct node *n, const struct node_id *id);

/* Set and save the rule. It applies at once, also to open connections. `nodes`
 * is copied. ERR_LIMIT, ERR_NOMEM, ERR_IO, ERR_NO_SPACE */
ERR_RESULT enum err node_access_set(struct node *n, enum access_rule rule,
                                    const struct node_id *nodes, size_t len);

/* Record a new ticket, unless any peer may read its object anyway. Errors are
 * those of node_access_set(). */
ERR_RESULT enum err node_access_add_ticket(struct node *n,
                                           const struct access_ticket *t);
/* ERR_NOT_FOUND */
ERR_RESULT enum err node_access_revoke(struct node *n, const struct hash *id);

/* The decisions of the peer protocols; each comes from acl_check(). `arg` is the node. */

/* transfers_peers.may_read. A refusal is audited. */
enum err node_may_read_blob(const struct node_id *peer, const struct hash *h,
                            bool with_children, void *arg);
/* peers_config.may_see_blob and .may */
enum err node_may_see_blob(const struct node_id *peer, const struct hash *h,
                           void *arg);
bool node_may_see(const struct node_id *peer, enum peer_right right, void *arg);
/* docs_config.may_access. A refused read is audited. */
bool node_may_access_doc(const struct doc_access *a, void *arg);
/* join_config.may_join */
bool node_may_join(const struct node_id *peer, uint64_t made_ms, void *arg);
/* Relays, Raft and forwarded calls. */
bool node_may_use_cluster(const struct node *n, const struct node_id *peer);

/* docs_config.values_indexed: decide the requests that waited for the index. */
void node_access_resume(void *arg);

/* Call this after the members, the rule or the tickets have changed. It closes
 * the connections that are no longer allowed. */
void node_access_check(struct node *n);
