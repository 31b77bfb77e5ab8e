/* Peers: which nodes are known, which are connected, and how good the
 * connections are. This is the interface of the folder.
 *
 *     peers_new -> peers_protocol() into quic_open -> peers_attach(quic)
 *     discovery --seen--> peers --dial--> quic
 *
 * Nodes find each other through discovery and through connected peers. A peer
 * is dialled, watched, and dialled again with growing pauses. A stock iroh node
 * does not speak `/firn/node/1` and is connected with one of its own protocols.
 * Peers are saved in the store, so a restarted node finds them again.
 *
 * Thread: the loop, for every function and every callback. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "discovery/discovery.h"
#include "peers/core.h"
#include "peers/peer.h"
#include "peers/topology.h"
#include "quic/endpoint.h"

struct conn;
struct loop;
struct peers;
struct store;

struct peers_config {
    struct loop *loop; /* all borrowed; must outlive */
    const struct key *key;
    struct store *store;
    const char *name;           /* ours */
    const char *agent;          /* "firn/0.1.0" */
    const char *site;           /* where this machine stands. NULL: not told */
    const char *relay;          /* URL of our iroh relay; NULL or "": none */
    const char *cluster_secret; /* "": none; borrowed, as the next, until
                                   peers_set_cluster() */
    struct members
        *members; /* the list of the cluster. NULL: who knows the secret is
                                a member */
    /* Records of other members were added to the list. Runs from the loop, and must not
     * call peers functions. May be NULL. */
    void (*members_changed)(void *arg);
    /* Called before it, for each removal among the new records. May be NULL. */
    void (*member_removed)(const struct node_id *id, const struct node_id *by,
                           void *arg);
    /* As `member_removed`, for a member that has become a consumer. */
    void (*member_demoted)(const struct node_id *id, const struct node_id *by,
                           void *arg);
    /* The consumer `from` has sent member records that were refused. May be NULL. */
    void (*records_refused)(const struct node_id *from, void *arg);
    void *members_arg;
    /* A peer has become a member of the cluster (connected, and it knows the
     * secret), or is none; may repeat. A temporary link is not reported. Runs from the loop. May be NULL. */
    void (*member)(const struct peer *peer, bool is_there, void *arg);
    void *member_arg;
    /* For stock iroh: the protocol to dial with, and a function that gets the
     * connection, to serve the streams that the peer opens on it. */
    const char *iroh_alpn;
    void (*adopt)(struct conn *c, void *arg);
    void *adopt_arg;
    /* A peer announced blobs. Must not call peers functions. May be NULL. */
    void (*holds)(const struct node_id *peer, const struct node_have *haves,
                  size_t len, void *arg);
    void *holds_arg;
    peer_may_fn *may; /* as in core_config */
    /* May the peer learn that this node has the blob? ERR_AGAIN delays the response until
     * peers_resume_answers(). Must not call peers functions that change anything. NULL:
     * every peer may. */
    enum err (*may_see_blob)(const struct node_id *peer, const struct hash *h,
                             void *arg);
    /* The consumer `id` has opened a protocol, or sent a frame, that base/consumer_rules.h forbids.
     * `what` names the frame's type, or is "connect". May be NULL. */
    void (*consumer_refused)(const struct node_id *id, const char *alpn,
                             const char *what, void *arg);
    /* As core_config.has_relay. It may only read the peer table. */
    bool (*has_relay)(const struct peer *peer, void *arg);
    void *may_arg;
    size_t max_links;        /* 32 */
    uint64_t ping_ms;        /* 4000: a silent connection is pinged */
    uint64_t dead_ms;        /* 12000 */
    uint64_t retry_first_ms; /* 500 */
    uint64_t retry_max_ms;   /* 8000 */
    uint64_t dial_ms;        /* 5000 */
    uint64_t forget_ms;      /* 7 days */
    uint64_t links_ms;       /* 5000 */
    bool is_exchange_on;
    bool is_reconnect_on; /* dial automatically; else only on request */
};
void peers_config_defaults(struct peers_config *cfg);

/* Saved peers are read in the background; dialling begins with peers_attach().
 *   ERR_NOMEM, ERR_INVALID */
ERR_RESULT enum err peers_new(const struct peers_config *cfg,
                              struct peers **out);

/* Take the limits and times of `cfg` from now on: `max_links` to `links_ms`,
 * `is_reconnect_on`. */
void peers_configure(struct peers *p, const struct peers_config *cfg);

/* For quic_config: the protocol, and the watch over the connections of every
 * protocol. */
struct quic_protocol peers_protocol(struct peers *p);
struct quic_watch peers_watch(struct peers *p);

/* Set the endpoint and discovery, both borrowed. NULL: none; call it before the
 * endpoint is closed. */
void peers_attach(struct peers *p, struct quic *q, struct discovery *d);

/* The endpoint must be closed. Unsaved changes are saved. May be NULL. */
void peers_free(struct peers *p);

/* Results of discovery; for discovery_config.listener. */
void peers_seen(struct peers *p, const struct sighting *s,
                enum discovery_kind k);
void peers_unseen(struct peers *p, const struct node_id *id,
                  enum discovery_kind k);
/* Nodes of the cluster may be at these addresses. They are dialled, now and later,
 * and become peers if they are members. To be repeated from time to time, or the
 * addresses are forgotten. */
void peers_seen_at(struct peers *p, const struct addr *addrs, size_t len);
/* Call `fn` for each address that peers_seen_at() has reported and that is not forgotten. */
void peers_each_seen_at(const struct peers *p,
                        void (*fn)(const struct addr *a, void *arg), void *arg);
/* An invitation or another member has reported these addresses of a member. */
void peers_learn(struct peers *p, const struct node_addr *node,
                 enum peer_source source);
/* Give the addresses of an inviter to the store without delay, so that they are known at the next start.
 * This neither makes the node a peer nor dials it. */
void peers_save_addresses(struct peers *p, const struct node_addr *node);

/* ---- the cluster --------------------------------------------------------*/

/* This node belongs to another cluster from now on; both are borrowed. Who is no member
 * is disconnected, and forgotten unless an operator added it. */
void peers_set_cluster(struct peers *p, const char *secret,
                       struct members *members);

/* This node has changed the list. The new records are sent to all members, and the nodes that
 * are no longer members are disconnected. */
void peers_members_changed(struct peers *p);
/* Returns true if a listed member keeps refusing this node as a non-member. `out` then names that
 * member and the remedy. */
bool peers_describe_split(const struct peers *p, struct errmsg *out);

/* Close the connections of other protocols on which `may_stay` is false. */
typedef bool peers_may_stay_fn(const struct node_id *id, const char *alpn,
                               void *arg);
void peers_check_conns(struct peers *p, peers_may_stay_fn *may_stay, void *arg);

/* Continue the responses that peers_config.may_see_blob has delayed. */
void peers_resume_answers(struct peers *p);

/* ---- requests -----------------------------------------------------------*/

/* Connect now, and stay connected. `done` runs once, from the loop, after a
 * handshake or an error, which `em` explains:
 *   ERR_OK           connected, perhaps already before
 *   ERR_INVALID      the id is our own
 *   ERR_ACCESS       banned
 *   ERR_AUTH         the address answered with another identity
 *   ERR_REFUSED      it speaks none of our protocols, or closed at once
 *   ERR_UNREACHABLE  no address known, or no route
 *   ERR_TIMEOUT, ERR_LIMIT, ERR_NOMEM
 *   ERR_CLOSED       p2p is off, or stopping
 * The peer stays in the table, pinned, unless the error is ERR_INVALID or
 * ERR_ACCESS, or it was new and no handshake worked. */
typedef void peers_done_fn(enum err e, const struct errmsg *em, void *arg);
void peers_add(struct peers *p, const struct node_addr *node,
               enum peer_source source, uint64_t timeout_ms,
               peers_done_fn *done, void *arg);

/* Disconnect and forget a peer, which discovery may find again. ERR_NOT_FOUND
 */
ERR_RESULT enum err peers_remove(struct peers *p, const struct node_id *id);
/* Also for an unknown id. ERR_INVALID: our own; ERR_LIMIT */
ERR_RESULT enum err peers_ban(struct peers *p, const struct node_id *id,
                              bool is_banned);

/* Send `count` pings, one after the other, each with `size` bytes of payload.
 * Stock iroh has no ping: then the RTT is that of QUIC, and `is_quic` is set.
 * If core_links_on_demand() applies, a missing link is opened first.
 *   ERR_NOT_FOUND    no such peer
 *   ERR_UNREACHABLE  it is not connected
 *   ERR_TIMEOUT, ERR_CLOSED  *r has the answers so far */
struct peers_pings {
    uint32_t sent, received;
    bool is_in_order, is_quic;
    uint64_t min_us, mean_us, max_us;
};
typedef void peers_ping_fn(enum err e, const struct peers_pings *r, void *arg);
void peers_ping(struct peers *p, const struct node_id *id, uint32_t count,
                size_t size, uint64_t timeout_ms, peers_ping_fn *done,
                void *arg);

/* Open a temporary link to a known peer, or keep the existing one open for a few more seconds. The
 * link proves membership to both ends. peers_get() shows the result. */
void peers_reach(struct peers *p, const struct node_id *id);

/* How far a query goes beyond the links; see lookup.h. A query for several hashes goes only to the
 * links.
 *
 * `missing` runs once, just before `done` and with the same argument, unless memory is short. It
 * receives the linked peers that did not respond. Unless a member has the blob and the reach is
 * less than LOOKUP_ALL, it also receives the members that were not asked. It may be NULL. */
typedef void peers_missing_fn(const struct lookup_missing *at, size_t len,
                              void *arg);
struct peers_search {
    struct lookup_options options;
    peers_missing_fn *missing;
};

/* Ask every connected Firn peer which of these blobs it has. To a question about one, a
 * peer without it answers NODE_HAVE_NOT; of many, only those that it has are told. Both callbacks run from the loop, never inside the
 * call:
 *   heard  new answers, soon after they arrived; may be NULL
 *   done   once, with all answers: when every peer has answered or is gone, or
 *          at the timeout */
typedef void peers_holders_fn(const struct holder *at, size_t len, void *arg);
struct peers_question {
    const struct hash *hashes; /* borrowed for the call */
    size_t len;                /* 1 to NODE_LIST_MAX */
    uint64_t timeout_ms;
    struct peers_search search;
    peers_holders_fn *heard, *done;
    void *arg;
};
void peers_ask_holders(struct peers *p, const struct peers_question *question);

/* Query the connected members of the cluster for the blob with this reserved tag, or with this hash in
 * hex. `done` runs once, from the loop, never inside the call, unless memory is short: when every member
 * has responded or is offline, or at the timeout. A query for a hash also ends when a member has reported
 * the blob with a file name, or as a collection.
 * Matches of one hash are merged. The first match of each peer comes before the
 * second one of any, so no peer can displace the others.
 *
 * `name` must be valid for store_name_is_valid(). */
#define PEERS_MATCH_MAX_PEERS 16
struct peers_match {
    struct hash hash;
    bool is_sequence;
    uint64_t size;
    char name[NODE_FILE_NAME_MAX + 1]; /* the newest file name; "": none */
    size_t peers_len;
    struct {
        struct node_id id;
        struct addr at; /* port 0: it is not connected any more */
    } peers[PEERS_MATCH_MAX_PEERS];
};
typedef void peers_matches_fn(const struct peers_match *at, size_t len,
                              void *arg); /* at most NODE_MATCHES_MAX */
void peers_find_name(struct peers *p, const char *name, uint64_t timeout_ms,
                     peers_matches_fn *done, void *arg);
/* The same, extended to unlinked members. */
void peers_search_name(struct peers *p, const char *name,
                       const struct peers_search *search, uint64_t timeout_ms,
                       peers_matches_fn *done, void *arg);

/* A member that asks for a tag gets its blob only if `offers` returns true at the moment of
 * the response. There is one such function; NULL removes it. */
typedef bool peers_offers_fn(const char *tag, void *arg);
void peers_filter_tags(struct peers *p, peers_offers_fn *offers, void *arg);

/* Change a peer's reputation. Unknown ids are ignored. */
void peers_deed(struct peers *p, const struct node_id *id, enum peer_deed d);

/* All known addresses of a peer, including those that it dialled from. False:
 * none. */
bool peers_find(struct peers *p, const struct node_id *id,
                struct node_addr *out);

/* We got a blob, or deleted one. Connected peers hear of it soon, together with
 * other blobs. */
void peers_have(struct peers *p, const struct hash *h, uint64_t size,
                enum node_have_state state);

/* Replace peers_config.site, which may be NULL, and publish a new link record soon. */
void peers_set_site(struct peers *p, const char *site);

/* Announce these bytes, at most RECORD_SERVICES_MAX, in our link record. They are copied, and a
 * change publishes a new record soon. Without memory, the previous bytes remain. */
void peers_set_services(struct peers *p, struct slice names);

/* ---- reading ------------------------------------------------------------*/

/* Borrowed until the next round of the loop. NULL: unknown. */
const struct peer *peers_get(const struct peers *p, const struct node_id *id);
const struct peer *peers_next(const struct peers *p, size_t *it);
const struct core *peers_core(const struct peers *p);

/* The last minute of a connected peer, one sample a second, oldest first. */
struct peers_sample {
    uint64_t wall_ms;
    uint64_t rtt_us;
    double loss;
    uint64_t rx_bps, tx_bps;
};
#define PEERS_MAX_SAMPLES 60
size_t peers_samples(const struct peers *p, const struct node_id *id,
                     struct peers_sample *out, size_t max);

/* ERR_NOMEM */
ERR_RESULT enum err peers_topology(struct peers *p, struct topology **out);

/* Our addresses as peers see them, the most frequent first. */
size_t peers_observed(const struct peers *p, struct addr *out, size_t max);

/* The address of another running node with our key. False: none is known. */
bool peers_clone(const struct peers *p, struct addr *out);
/* Likewise for the key of a connected peer. Unlike peer_has_clones(), the result turns false within seconds
 * of a repair. */
bool peers_running_clone(const struct peers *p, const struct node_id *id,
                         struct addr *out);

/* Discovery found our own id at these addresses, which may be ours. */
void peers_seen_self(struct peers *p, const struct node_addr *node);

/* Set the one listener for changes; NULL removes it. `peer` is in its present
 * state; for CORE_NEWS_FORGOTTEN it has only the id. */
typedef void peers_listener_fn(enum core_news news, const struct peer *peer,
                               void *arg);
void peers_listen(struct peers *p, peers_listener_fn *fn, void *arg);

/* Periodic tasks. X(NAME, text) */
#define PEERS_TASKS(X)                                                         \
    X(SWEEP, "peers.sweep") /* measure and check connections */                \
    X(DIAL, "peers.dial")                                                      \
    X(SAVE, "peers.save")                                                      \
    X(RECORDS, "peers.records") /* publish our records */
enum peers_task {
#define PEERS_TASK_ENUM(name, text) PEERS_TASK_##name,
    PEERS_TASKS(PEERS_TASK_ENUM)
#undef PEERS_TASK_ENUM
        PEERS_TASK_COUNT
};
struct peers_task_state {
    uint64_t runs, errors;
    uint64_t last_run_ms, last_error_ms; /* wall clock; 0: never */
    char last_error[256];
};

struct peers_stats {
    struct core_stats core;
    struct peers_task_state tasks[PEERS_TASK_COUNT];
    uint64_t path_selected[RECORD_PATHS];
    uint64_t path_fallbacks; /* an address failed, another one worked */
};
void peers_get_stats(const struct peers *p, struct peers_stats *out);
