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
#include "peers/membership/join.h"
#include "server/node/acl.h"
#include "server/node/cluster_file.h"
#include "server/node/compaction.h"
#include "server/node/consumers.h"

struct doc_access;
struct node;
struct provision;
struct timer;

/* ---- members (membership.c) ----------------------------------------------*/

/* A cluster with a member list is created by cluster_new() and joined with an invitation. It
 * is stored in the file "cluster" of the data directory. A node without a member list belongs
 * to the cluster defined by its cluster.secret setting. If that setting is empty too, the node
 * belongs to the implicit cluster of all nodes that have no secret. A node that has both a list and
 * the setting uses the list only if it has the same secret. */
struct node_cluster {
    struct join_cluster *now; /* NULL if there is no member list */
    struct join *join;
    struct provision *provision; /* provision.c; NULL if it is not in use */
    bool is_changing;            /* a create, join or leave is running */
    bool is_superseded; /* the file already describes the next cluster */
    /* a cluster_leave() that waits for a link, or a cluster_join() that resolves host names */
    struct cluster_change *waiting;
    struct cluster_file file;
    struct node_compaction compaction;
    struct node_consumers consumers;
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
/* True if the node has a member list, and is on it. */
bool node_is_listed(const struct node *n);
/* If the cluster has a member list, returns true if `id` is on it. Otherwise returns true for
 * this node and for connected peers that have proved they know the secret. */
bool node_is_member(const struct node *n, const struct node_id *id);

/* True if `id` was refused because its version of Firn is too old. It has the rights of a non-member. */
bool node_is_outdated(const struct node *n, const struct node_id *id);

/* True if `id` is connected to this node, directly or through other nodes. This is the question of a
 * protocol that chooses a peer. The state of a host comes from hosts_presence(). */
bool node_is_online(struct node *n, const struct node_id *id);

/* members_get() and members_next() for the node's member list. Without a list, both return NULL. */
const struct cluster_member *node_find_member(const struct node *n,
                                              const struct node_id *id);
const struct cluster_member *node_next_member(const struct node *n, size_t *it);

/* hosts_name() for the layers below server/fleet/hosts. libfirn has no such view, and knows only the names
 * of its peers. "": unknown. Valid until the next event of the loop. */
const char *node_name_of(const struct node *n, const struct node_id *id);

/* Create a cluster with this node as its only member. The entries of the shared documents are
 * copied into the new cluster. With cluster.secret, the member list adopts that secret, and the
 * documents stay. On failure `em` explains the cause.
 *   ERR_EXISTS     the node already belongs to a cluster
 *   ERR_CONFLICT   the member list would not have the secret in cluster.secret
 *   ERR_BUSY       another change is running
 *   ERR_CLOSED     p2p is off */
typedef void cluster_done_fn(enum err e, const struct errmsg *em, void *arg);
void cluster_new(struct node *n, const char *name, cluster_done_fn *done,
                 void *arg);

/* As cluster_new(), with the name and the invitations of a founder secret. The cluster secret is
 * random, so founding twice creates two separate clusters, never two Raft logs of one cluster. */
void cluster_new_prepared(struct node *n, const struct founder_secret *f,
                          cluster_done_fn *done, void *arg);

/* Switch to the cluster that has admitted this node. `r` is a successful result of join_start();
 * this function takes ownership of its member list. The errors are those of cluster_new(). */
void cluster_enter(struct node *n, const struct join_result *r,
                   cluster_done_fn *done, void *arg);

/* Join a cluster with an invitation. If `chosen` contains addresses, they replace the invitation's
 * addresses. The default port for `chosen` is the port of the invitation's first address. Otherwise
 * the invitation's host names are resolved; ERR_PARSE if that yields no address. If this
 * node is already a member of the invitation's cluster, it only reconnects. In that case, the call
 * succeeds even if no node responds. The errors are those of cluster_new() and join_start(). */
void cluster_join(struct node *n, const char *code,
                  const struct join_addrs *chosen, cluster_done_fn *done,
                  void *arg);

/* Returns ERR_CONFLICT if the setting cluster.secret would keep this node in its cluster. */
ERR_RESULT enum err cluster_check_leave(const struct node *n,
                                        struct errmsg *em);
/* Leave the cluster and notify the members. Waits up to 3 s for a link to a member. Fails as
 * cluster_check_leave() does, with ERR_NOT_FOUND if the node has no member list, or with
 * ERR_ACCESS as described for cluster_remove(). */
void cluster_leave(struct node *n, cluster_done_fn *done, void *arg);

struct invitation_terms {
    uint64_t expires_ms; /* wall clock */
    bool is_reusable, is_ephemeral, is_consumer;
    bool replaces; /* only with `is_consumer` */
    char created_by[MEMBERS_CREATOR_MAX + 1];
};

/* Create an invitation. It contains the `chosen` addresses or, if there are none, this node's
 * best addresses.
 *   ERR_NOT_FOUND  the node has no member list
 *   ERR_ACCESS     the node was removed
 *   ERR_CLOSED     p2p is off */
ERR_RESULT enum err cluster_invite(struct node *n,
                                   const struct invitation_terms *terms,
                                   const struct join_addrs *chosen,
                                   char out[static JOIN_CODE_SIZE],
                                   struct errmsg *em);
/* Revoke the invitation with the id `code`. ERR_NOT_FOUND */
ERR_RESULT enum err cluster_revoke(struct node *n, const struct node_id *code,
                                   struct errmsg *em);
/* Remove a member. Unless `keeps_invitations` is set, also revoke all reusable invitations,
 * because the removed node may know them. `*revoked` receives their number.
 *   ERR_NOT_FOUND  `id` is not a member
 *   ERR_ACCESS     other members would be removed with it */
ERR_RESULT enum err cluster_remove(struct node *n, const struct node_id *id,
                                   bool keeps_invitations, size_t *revoked,
                                   struct errmsg *em);
/* Returns the error with which cluster_demote() would refuse `id`, or ERR_OK. */
ERR_RESULT enum err cluster_check_demotion(const struct node *n,
                                           const struct node_id *id,
                                           struct errmsg *em);
/* Make a member a consumer, unless it is one, and revoke the invitations with which it could return
 * with more rights.
 *   ERR_NOT_FOUND    `id` is not a member
 *   ERR_ACCESS       `id` is this node, or has admitted too many members */
ERR_RESULT enum err cluster_demote(struct node *n, const struct node_id *id,
                                   struct errmsg *em);
/* Remove ephemeral members without revoking any invitation. Fails if members_expire() fails or
 * the member list cannot be saved. The members before the failed one are still removed. */
ERR_RESULT enum err cluster_expire(struct node *n, const struct node_id *ids,
                                   size_t len);
/* Returns ERR_ACCESS if this node is an ephemeral member. `em` then says that the node cannot
 * perform `action`, such as "remove other members". */
ERR_RESULT enum err cluster_check_permanent(const struct node *n,
                                            const char *action,
                                            struct errmsg *em);
/* Save the member list after this node has changed it, send the new records to the members, and
 * apply the list to connections and Raft. Fails if the list cannot be saved. */
ERR_RESULT enum err cluster_publish(struct node *n);
/* Write to the audit log that the member `by` has removed `id`. */
void cluster_audit_removal(struct node *n, const struct node_id *id,
                           const struct node_id *by, bool is_expiry);

/* ---- access of peers (access.c) -----------------------------------------*/

#define ACCESS_MAX_NODES 1000
#define ACCESS_REFUSED 64
#define ACCESS_MAX_TICKETS 10000
/* Of the file names of all tickets. Further names are not recorded. */
#define ACCESS_MAX_NAME_BYTES (2u << 20)
#define ACCESS_TICKET_MS (UINT64_C(7) * 86400 * 1000) /* default lifetime */
#define ACCESS_TICKET_MAX_S (UINT64_C(3650) * 86400)
/* The expiry time of a share that lasts until it is revoked: the last second of the year 9999. */
#define ACCESS_NEVER_MS UINT64_C(253402300799000)

/* The blob or document that a ticket refers to. Any peer may read this object until the
 * ticket expires, and a blob is not evicted until then. */
struct access_ticket {
    struct hash id; /* a blob hash or a document id */
    bool is_doc;
    /* the ticket also covers the blobs that this blob lists */
    bool is_sequence;
    uint64_t made_ms, expires_ms; /* wall clock */
    /* The blob is held at least until this time. Under the rule "anyone", a ticket has only this
     * time, so that it grants nothing if the rule changes. */
    uint64_t held_ms;
    /* The files whose deletion revokes the ticket (server/files/shares.h). A NUL follows each name. */
    struct buf names;
    bool is_reading;       /* private: `children` is being read */
    struct hash *children; /* private; sorted; NULL: not read yet */
    size_t children_len;
};

struct node_access {
    enum access_rule rule;
    bool is_from_setting; /* `rule` comes from access.peers, and is not saved */
    struct node_id *nodes; /* the allowed nodes, for ACCESS_LIST */
    size_t nodes_len;
    struct access_ticket *tickets;
    size_t tickets_len;
    size_t name_bytes; /* of all tickets */
    bool follows_store;
    struct timer *expiry; /* fires when the next ticket expires */
    struct timer
        *proof_poll; /* runs while a request waits for a proof of membership */
    struct {         /* recent refusals, to avoid repeated reports */
        struct node_id peer;
        struct hash id;
        uint64_t reported_ms;
    } refused[ACCESS_REFUSED];
    size_t refused_next;
};

/* Load the file "access". If the file stores no rule, the setting access.peers applies.
 * Errors: ERR_INVALID, ERR_CORRUPT, ERR_IO */
ERR_RESULT enum err node_access_open(struct node *n, struct errmsg *em);
void node_access_close(struct node *n);

/* Start or stop revoking the shares of blobs that are no longer in the store. */
void node_access_follow_store(struct node *n, bool follows);

/* The rule that is in force, never ACCESS_DEFAULT. */
enum access_rule node_access_rule(const struct node *n);

/* Do the shares of documents and of libfirn last until they are revoked, unless they state a lifetime?
 * They do if the operator has set up neither a member list nor a rule. Shares are then the only way
 * in which nodes keep a document in sync. */
bool node_has_lasting_shares(const struct node *n);

/* Describe a peer for acl_check(). The result is valid during the current
 * callback only. */
struct acl_peer node_acl_peer(const struct node *n, const struct node_id *id);

/* Set and save the rule. The rule applies at once, including to existing connections. `nodes` is
 * copied. ERR_LIMIT, ERR_NOMEM, ERR_IO, ERR_NO_SPACE */
ERR_RESULT enum err node_access_set(struct node *n, enum access_rule rule,
                                    const struct node_id *nodes, size_t len);

/* Record or extend a ticket. If any peer may read its object anyway, only a hold is recorded, and only
 * if `t` has one. Errors are those of node_access_set(). */
ERR_RESULT enum err node_access_add_ticket(struct node *n,
                                           const struct access_ticket *t);
/* Record many tickets of documents with one write of the file, whatever the rule is. */
ERR_RESULT enum err node_access_add_tickets(struct node *n,
                                            const struct access_ticket *at,
                                            size_t len);
/* Add names to the ticket for `id`, if there is one. node_access_save() stores them, and logs a failure. */
void node_access_add_names(struct node *n, const struct hash *id,
                           struct slice names);
void node_access_save(const struct node *n);
bool ticket_has_name(const struct access_ticket *t, const char *name);
/* Does a ticket hold this blob? */
bool node_access_holds(const struct node *n, const struct hash *h);
/* Revoke the ticket for `id`. Returns ERR_NOT_FOUND if there is none. */
ERR_RESULT enum err node_access_revoke(struct node *n, const struct hash *id);
/* Revoke the share of a document that is about to be deleted, if there is one. The share would
 * otherwise apply again when the node joins the document again. */
void node_access_end_doc_share(struct node *n, const struct hash *id);
/* Does the document have a share that has not expired? */
bool node_shares_doc(const struct node *n, const struct node_id *doc);

/* Access checks for the peer protocols. Each one calls acl_check(). `arg` is the node. */

/* Implements transfers_peers.may_read. A refusal is written to the audit log. */
enum err node_may_read_blob(const struct node_id *peer, const struct hash *h,
                            bool with_children, void *arg);
/* These implement peers_config.may_see_blob, transfers_peers.may_see and peers_config.may. */
enum err node_may_see_blob(const struct node_id *peer, const struct hash *h,
                           void *arg);
bool node_may_see(const struct node_id *peer, enum peer_right right, void *arg);
/* Implements docs_config.may_access. A refused read is written to the audit log. */
bool node_may_access_doc(const struct doc_access *a, void *arg);
/* Implements join_config.may_join. */
bool node_may_join(const struct node_id *peer, uint64_t made_ms, void *arg);
/* True if the peer may use relays, Raft and forwarded calls. */
bool node_may_use_cluster(const struct node *n, const struct node_id *peer);
/* [loop] Return true if requests may be exchanged with the node. Both nodes must be members of
 * the same cluster. */
bool node_is_fellow_member(const struct node *n, const struct node_id *id);

/* Implements docs_config.values_indexed. Resumes the requests that were waiting for document
 * values to be indexed. */
void node_access_resume(void *arg);

/* Call this after the members, the rule or the tickets have changed. This function closes the
 * connections that are no longer allowed. */
void node_access_check(struct node *n);
