/* Joining a cluster with an invitation: `/firn/join/1`, see docs/protocol.md,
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
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/err.h"
#include "crypto/key.h"
#include "crypto/node_addr.h"
#include "peers/members.h"
#include "quic/endpoint.h"

#define JOIN_ALPN "/firn/join/1"

/* ---- codes --------------------------------------------------------------*/

#define JOIN_SEED_LEN 16
#define JOIN_ADDRS 3
#define JOIN_CODE_SIZE 256 /* including the NUL */

/* Addresses that a user has chosen for an invitation. Port 0 stands for the default port. */
struct join_addrs {
    struct addr at[JOIN_ADDRS];
    size_t len; /* 0: none were chosen */
};

struct join_code {
    struct node_id founder; /* the node that created the cluster */
    uint8_t seed[JOIN_SEED_LEN];
    struct addr addrs[JOIN_ADDRS]; /* addresses of members */
    size_t addrs_len;
};

void join_code_format(const struct join_code *c,
                      char out[static JOIN_CODE_SIZE]);
/* Parse a code, ignoring case and any white space added by pasting. Returns ERR_PARSE if the
 * code is malformed. */
ERR_RESULT enum err join_code_parse(const char *text, struct join_code *out,
                                    struct errmsg *em);
/* Derive the code's key pair. The public key is the code's id. */
void join_code_key(const struct join_code *c, struct key *out);

/* ---- the cluster --------------------------------------------------------*/

#define CLUSTER_NAME_MAX 63
#define CLUSTER_SECRET_MAX 255

struct join_cluster {
    char name[CLUSTER_NAME_MAX + 1]; /* printable text */
    char secret[CLUSTER_SECRET_MAX + 1];
    struct members *members; /* owned */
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
    /* Called after a node has been admitted. The records numbered `first` and higher are new. */
    void (*added)(const struct node_id *id, size_t first, void *arg);
    /* Called when an existing member presents the valid invitation `code`. May be NULL. */
    void (*reconnected)(const struct node_id *code, void *arg);
    void *arg;
};

ERR_RESULT enum err join_new(const struct join_config *cfg, struct join **out);
/* Before this call, all connections must be closed and every join_start() must have finished.
 * Accepts NULL. */
void join_free(struct join *j);
struct quic_protocol join_protocol(struct join *j);

/* Request admission from the members at the code's addresses. `done` is called once, possibly
 * before this function returns. On ERR_OK, `done` takes ownership of cluster->members, and
 * `from` is the member that responded. On failure, `cluster` is NULL and `em` contains the reason.
 * If a node refused, `from` is that node; otherwise `from` is NULL.
 *   ERR_ACCESS       a member refused
 *   ERR_AUTH         the responding node is not a member
 *   ERR_TIMEOUT, ERR_UNREACHABLE, ERR_CLOSED, ERR_PROTO, ERR_NOMEM */
typedef void join_done_fn(enum err e, const struct join_cluster *cluster,
                          const struct node_addr *from, const struct errmsg *em,
                          void *arg);
void join_start(struct join *j, struct quic *q, const struct join_code *code,
                const char *name, uint64_t timeout_ms, join_done_fn *done,
                void *arg);
