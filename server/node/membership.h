/* The cluster of this node: who belongs to it, and who may read what is here.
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

/* A cluster with a list of members is made by cluster_new(), and entered with a code. It
 * is in the file "cluster" of the data directory. Without one, a node belongs to the
 * cluster of its setting cluster.secret, or to that of all nodes that have no secret. */
struct node_cluster {
    struct join_cluster *now; /* NULL: none with a list */
    struct join *join;
    bool is_changing;   /* cluster_new(), _join() or _leave() runs */
    bool is_superseded; /* the file already describes the next cluster */
    struct cluster_change *leaving; /* waits for a link to a member */
    struct timer *level_timer;      /* level.c */
    /* Of node_is_there(): ids of connected nodes, and when that was read. */
    struct map around;
    uint64_t around_ms;
};

/* Before documents and peers. ERR_CORRUPT, ERR_NEWER, ERR_IO, ERR_NOMEM */
ERR_RESULT enum err node_cluster_open(struct node *n, struct errmsg *em);
void node_cluster_close(struct node *n);

/* "": it has none. Borrowed, until the cluster changes. */
const char *node_cluster_secret(const struct node *n);
/* What peers need to know of it. */
struct peers_config;
void node_cluster_configure(struct node *n, struct peers_config *cfg);

/* "none": that of nodes without a secret; "secret", "member", or "removed". */
const char *node_cluster_state(const struct node *n);

/* Is there a cluster that strangers cannot enter: with a list, or with a secret? */
bool node_has_cluster(const struct node *n);
/* Of the list; without one: connected, and it knows the secret. This node is one unless
 * it was removed. */
bool node_is_member(const struct node *n, const struct node_id *id);

/* Is this node connected to that one, or does another one say that it is? */
bool node_is_there(struct node *n, const struct node_id *id);

/* Make a cluster with this node as its only member. The entries of the shared documents
 * are taken along.
 *   ERR_EXISTS     it belongs to one already; `em` says what to do, as with the next
 *   ERR_CONFLICT   the setting cluster.secret says to which cluster it belongs
 *   ERR_BUSY       another change runs
 *   ERR_CLOSED     p2p is off */
typedef void cluster_done_fn(enum err e, const struct errmsg *em, void *arg);
void cluster_new(struct node *n, const char *name, cluster_done_fn *done,
                 void *arg);

/* Enter the cluster of a code. `chosen` addresses replace those of the code; their default
 * port is that of the code's first address. With a code of its own cluster a member only
 * reconnects, and succeeds even if nobody answers. Errors as of cluster_new() and
 * join_start(). */
void cluster_join(struct node *n, const char *code,
                  const struct join_addrs *chosen, cluster_done_fn *done,
                  void *arg);

/* Leave the cluster, and notify the members. Waits up to 3 s for a link to one of them.
 * ERR_NOT_FOUND; ERR_ACCESS as of cluster_remove() */
void cluster_leave(struct node *n, cluster_done_fn *done, void *arg);

/* A code with which others come in. It holds the `chosen` addresses, or else the best ones
 * of this node. ERR_NOT_FOUND: there is no cluster with a list;
 * ERR_ACCESS: this node was removed; ERR_CLOSED: p2p is off */
ERR_RESULT enum err cluster_invite(struct node *n, uint64_t expires_ms,
                                   bool is_reusable,
                                   const struct join_addrs *chosen,
                                   char out[static JOIN_CODE_SIZE],
                                   struct errmsg *em);
/* By the code's id. ERR_NOT_FOUND */
ERR_RESULT enum err cluster_withdraw(struct node *n, const struct node_id *code,
                                     struct errmsg *em);
/* Codes that the removed node may know are withdrawn; *withdrawn counts them.
 * ERR_NOT_FOUND: it is no member; ERR_ACCESS: others would be removed with it */
ERR_RESULT enum err cluster_remove(struct node *n, const struct node_id *id,
                                   size_t *withdrawn, struct errmsg *em);
/* For level.c, which has checked that all members support `level`. Errors as of
 * members_raise_level(), and those of saving the list. */
ERR_RESULT enum err cluster_raise_level(struct node *n, uint32_t level);

/* ---- who may read (access.c) ------------------------------------------*/

#define ACCESS_MAX_NODES 1000
#define ACCESS_REFUSED 64
#define ACCESS_MAX_TICKETS 10000
#define ACCESS_TICKET_MS (UINT64_C(7) * 86400 * 1000) /* unless it is said */
#define ACCESS_TICKET_MAX_S (UINT64_C(3650) * 86400)

/* What a ticket was made for: anybody may read it until its end. */
struct access_ticket {
    struct hash id; /* of a blob, or of a document */
    bool is_doc;
    bool is_sequence;             /* with the blobs that it lists */
    uint64_t made_ms, expires_ms; /* wall clock */
    bool is_reading;              /* private, as the next: of `children` */
    struct hash *children;        /* sorted; NULL: not read yet */
    size_t children_len;
};

struct node_access {
    enum access_rule rule;
    bool
        is_from_setting; /* then `rule` is not saved: it would override the setting */
    struct node_id *nodes; /* ACCESS_LIST */
    size_t nodes_len;
    struct access_ticket *tickets;
    size_t tickets_len;
    struct timer *expiry; /* of the next ticket */
    struct { /* the last ones, so that each is told once in a while */
        struct node_id peer;
        struct hash id;
        uint64_t told_ms;
    } refused[ACCESS_REFUSED];
    size_t refused_next;
};

/* The file "access", else the setting access.peers. ERR_INVALID, ERR_CORRUPT, ERR_IO */
ERR_RESULT enum err node_access_open(struct node *n, struct errmsg *em);
void node_access_close(struct node *n);

/* The rule that is in force, never DEFAULT or CLOSED. */
enum access_rule node_access_rule(const struct node *n);

/* The facts about a peer that acl_check() needs. They hold until the loop continues. */
struct acl_peer node_acl_peer(const struct node *n, const struct node_id *id);

/* Takes effect at once, also on open connections, and is saved. `nodes` is copied.
 * ERR_LIMIT, ERR_NOMEM, ERR_IO, ERR_NO_SPACE */
ERR_RESULT enum err node_access_set(struct node *n, enum access_rule rule,
                                    const struct node_id *nodes, size_t len);

/* A ticket is made. Where anyone may read its object, nothing is noted. Errors as above. */
ERR_RESULT enum err node_access_add_ticket(struct node *n,
                                           const struct access_ticket *t);
/* ERR_NOT_FOUND */
ERR_RESULT enum err node_access_withdraw(struct node *n, const struct hash *id);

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

/* docs_config.values_indexed: decide the requests that had to wait. */
void node_access_resume(void *arg);

/* The members, the rule or the tickets have changed: close the connections that are no
 * longer allowed. */
void node_access_check(struct node *n);
