/* Joining a cluster with an invitation: `/firn/join/1`, see docs/internals/protocol.md,
 * "Clusters". A "code" is the invitation as a string.
 *
 *     member   creates a code (members_invite), which a user copies to the joiner
 *     joiner   dials an address in the code and signs with the code's key
 *     member   checks the code, adds the node, sends the secret and all records
 *     joiner   checks that the responding node is itself a member
 *
 * The signature covers the ids of both nodes, so neither an eavesdropper nor a
 * node that poses as a member can reuse the signature.
 *
 * A member admits the nodes that arrive within a short interval as one batch, so that the member
 * list is saved and published once for all of them.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/err.h"
#include "crypto/invitation.h"
#include "crypto/key.h"
#include "crypto/node_addr.h"
#include "peers/membership/join_hints.h"
#include "peers/membership/members.h"
#include "quic/endpoint.h"

#define JOIN_ALPN "/firn/join/1"

/* Addresses that a user has chosen for an invitation. Port 0 stands for the default port. */
struct join_addrs {
    struct addr at[JOIN_ADDRS];
    size_t len; /* 0: none were chosen */
};

/* ---- the cluster --------------------------------------------------------*/

#define CLUSTER_SECRET_MAX 255

struct join_cluster {
    char name[CLUSTER_NAME_MAX + 1]; /* printable text */
    char secret[CLUSTER_SECRET_MAX + 1];
    struct members *members; /* owned */
    bool requires_login;     /* from the local accounts of every node */
};

/* Shorten and clean a node name for a record; see utf8_copy_text(). */
void join_short_name(const char *name, char out[static NODE_NAME_MAX + 1]);

/* Compute the cluster id: the hash that identifies the cluster in its members' signatures. */
void join_cluster_id(const char *secret, struct hash *out);

/* ---- the protocol -------------------------------------------------------*/

struct join;

struct join_config {
    struct loop *loop;     /* borrowed */
    const struct key *key; /* borrowed; this node's key */
    /* Returns this node's cluster (borrowed), or NULL if it has no member list. */
    const struct join_cluster *(*cluster)(void *arg);
    /* Returns true if node `id` may join with a valid invitation that was created at
     * `made_ms` (wall clock). */
    bool (*may_join)(const struct node_id *id, uint64_t made_ms, void *arg);
    /* Called after a node has been admitted. */
    void (*added)(const struct node_id *id, void *arg);
    /* Called once for a batch of added nodes, before they receive their responses. May be
     * NULL. */
    void (*publish)(void *arg);
    /* Fills in the hints for a response; `out` is empty. May be NULL. */
    void (*hints)(struct join_hints *out, void *arg);
    /* Called when an existing member presents the valid invitation `code`. May be NULL. */
    void (*reconnected)(const struct node_id *code, void *arg);
    void *arg;
};

ERR_RESULT enum err join_new(const struct join_config *cfg, struct join **out);
/* Before this call, all connections must be closed and every join_start() must have finished.
 * Accepts NULL. */
void join_free(struct join *j);
struct quic_protocol join_protocol(struct join *j);

/* Why a node refused a join request. The numbers are part of the protocol. A higher number says
 * more about the invitation, so it is reported in preference to a lower one. */
enum join_refusal {
    JOIN_NOT_REFUSED,
    JOIN_NO_CLUSTER,    /* the node is not in a cluster */
    JOIN_OTHER_CLUSTER, /* its cluster has another founder */
    JOIN_UNEXPLAINED,   /* the reason is unknown to this version */
    /* The following reasons come from members of the invitation's cluster. */
    JOIN_CANNOT_ADMIT, /* the member is ephemeral or a consumer */
    JOIN_REFUSED,      /* the invitation or the request is not acceptable */
    JOIN_EXPELLED      /* the joining node was removed by an operator */
};

/* `err` is one of:
 *   ERR_OK
 *   ERR_ACCESS       a node refused
 *   ERR_AUTH         the responding node is not a member
 *   ERR_TIMEOUT, ERR_UNREACHABLE, ERR_CLOSED, ERR_PROTO, ERR_NOMEM
 * The pointers are valid during the callback. */
struct join_result {
    enum err err;
    struct errmsg em;
    enum join_refusal refusal;
    /* NULL on failure. The callback takes ownership of cluster->members. */
    const struct join_cluster *cluster;
    const struct join_hints *hints; /* NULL on failure */
    const struct node_addr *from;   /* the node that responded, or NULL */
};

/* Request admission from the nodes at `addrs`; the code's own addresses are not used. All
 * addresses are dialled at once. After a refusal, the remaining ones are dialled again. `len` is
 * at most JOIN_DIAL_ADDRS. `done` is called once, possibly before this function returns.
 *
 * If the code has a relay, the inviter is dialled first, with a timeout of its own. */
#define JOIN_DIAL_ADDRS 8
typedef void join_done_fn(const struct join_result *r, void *arg);
void join_start(struct join *j, struct quic *q, const struct join_code *code,
                const struct addr *addrs, size_t len, const char *name,
                uint64_t timeout_ms, join_done_fn *done, void *arg);
