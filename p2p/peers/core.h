/* The core decides which peers to be connected to, and what to send them. Pure:
 * no I/O and no clock; an event goes in, and actions come out.
 * docs/internals/protocol.md, "Nodes", has the messages.
 *
 * Connections have unique numbers, not 0. The core knows the connections of
 * every protocol. Those of NODE_ALPN are control connections, of which each
 * peer keeps one: if two nodes dialled each other, the one that the lower id
 * dialled, else the newer one. This is decided when both have said HELLO, so
 * the peer stays connected during the change. A newer process of the peer
 * (session in HELLO) always replaces the connection of an older one.
 *
 * Thread: none of its own; core_step() has no callbacks. */
#pragma once

#include "crypto/key.h"
#include "peers/lookup.h"
#include "peers/membership/members.h"
#include "peers/peer.h"
#include "peers/peer_wire.h"
#include "peers/records.h"
#include "peers/topology.h"
#include "store/cache_stats.h"

struct core;

/* The information that a connected peer may receive by the node protocol. */
enum peer_right {
    PEER_SEES_GRAPH,
    PEER_SEES_HASHES, /* in our announcements and queries */
    PEER_SEES_NAMES,  /* in our queries, and in responses to its own */
    /* Every blob. The peer need not be connected: a member vouches for its membership. */
    PEER_READS_AS_MEMBER
};

/* Must have no side effects. It may read the table of peers. */
typedef bool peer_may_fn(const struct node_id *peer, enum peer_right right,
                         void *arg);

struct core_config {
    const struct key *key; /* borrowed */
    const char *name;      /* ours; borrowed, as the next */
    const char *agent;     /* "firn/0.1.0" */
    const char *site;      /* where we stand; borrowed. NULL: not told */
    const char *relay;     /* URL of our iroh relay; borrowed. May be NULL */
    struct hash cluster;   /* cluster_key(secret, "member", "") */
    bool is_open;          /* there is no secret */
    const struct members
        *members;     /* only these belong to it; borrowed. NULL: whoever
                                      knows the secret */
    uint64_t session; /* random; also the seed of the core's choices */
    size_t max_links; /* most connections besides pinned peers; if more are
                              known, mesh_choose() chooses */
    uint64_t dead_ms; /* a peer is lost after this time of silence */
    uint64_t retry_first_ms, retry_max_ms; /* between dials of a peer */
    uint64_t dial_ms;                      /* longest dial */
    uint64_t forget_ms;   /* forget peers that were not seen for this time */
    uint64_t links_ms;    /* longest time between our link records in a small
                              cluster; grows with its size */
    bool is_exchange_on;  /* pass on and use address records */
    bool is_reconnect_on; /* dial automatically; else once for CORE_WANT */
    peer_may_fn *may;     /* NULL: names for members, the rest for all peers */
    /* Can the peer be dialled through an iroh relay, without an address? May be NULL. */
    bool (*has_relay)(const struct peer *peer, void *arg);
    void *may_arg;
};

enum core_event_kind {
    CORE_TICK,        /* at least once a second, and at core_next_ms() */
    CORE_ROW,         /* `peer` as it was saved; before other events */
    CORE_ONLINE,      /* the endpoint is open; `addrs` are ours */
    CORE_OFFLINE,     /* it closes; all connections end without CORE_DOWN */
    CORE_OWN,         /* our `blobs` to `used`, `cache` and `addrs` */
    CORE_SEEN,        /* `node`, `source`, `name`, `agent` */
    CORE_WANT,        /* the same, and an operator wants it: pin, dial now */
    CORE_REMOVE,      /* `id`: disconnect and forget */
    CORE_BAN,         /* `id`: disconnect, refuse */
    CORE_UNBAN,       /* `id` */
    CORE_DIAL_FAILED, /* `id`, `err`, `text` */
    CORE_UP,          /* `conn`, `id`, `remote`, `was_dialled`, `is_node`;
                         `source` of the address that was dialled */
    CORE_DOWN,        /* `conn`, `err` (ERR_OK: closed on purpose), `by_peer`,
                         `code`, `text` */
    CORE_FRAME,       /* `conn`, `frame` */
    CORE_BAD_FRAME,   /* `conn`: the bytes are no frame */
    CORE_SAMPLE,      /* `conn`, `quality`, `heard_ms`: when the connection last
                         received anything */
    CORE_DEED,        /* `id`, `deed` */
    CORE_ASK_HAVE,    /* `conn` (0: all), `request`, `hashes`, `lookup` */
    CORE_ANNOUNCE,    /* `haves`: announce them to all */
    CORE_FIND, /* `request`, `file_name`, `lookup`: ask the linked members */
    CORE_END_LOOKUP,   /* `request`: its time is over */
    CORE_MATCHED,      /* `request`, one of `haves`; NULL: undecided */
    CORE_REACH,        /* `id`: open a temporary link, or keep it open */
    CORE_REACH_FAILED, /* `id` */
    CORE_CLUSTER /* `cluster`: this node belongs to another one. NULL: the members
                         have changed */
};

/* As the fields of core_config. */
struct core_cluster {
    struct hash key;
    bool is_open;
    const struct members *members;
};

struct core_event {
    enum core_event_kind kind;
    uint64_t conn;
    struct node_id id;
    const struct peer *peer;
    const struct node_addr *node;
    enum peer_source source;
    const char *name, *agent; /* NULL: unknown */
    const struct addr *addrs;
    size_t addrs_len;
    uint64_t blobs, bytes, room, used, uptime_s;
    uint64_t
        allocated; /* disk space of all content; `bytes` omits partial blobs */
    struct cache_stats cache;
    struct addr remote;
    bool was_dialled, is_node, by_peer;
    uint64_t code; /* that the peer closed with: NODE_CLOSE_... if is_node */
    enum err err;
    const char *text;
    struct node_frame frame;
    const struct peer_quality *quality;
    uint64_t heard_ms;
    enum peer_deed deed;
    uint64_t request;
    const struct hash *hashes;
    const struct node_have *haves;
    size_t len;
    struct slice file_name;
    const struct core_cluster *cluster;
    /* Extends the query to a lookup, which ends in CORE_DO_LOOKED. May be NULL. */
    const struct lookup_options *lookup;
};

enum core_action_kind {
    CORE_DO_DIAL,   /* `id`, `addrs`, is_node: NODE_ALPN, else what iroh
                         speaks; ends in CORE_UP or CORE_DIAL_FAILED */
    CORE_DO_CANCEL, /* cancel the dial to `id`; neither UP nor DIAL_FAILED
                         follows */
    CORE_DO_CLOSE,  /* `conn`, `close`; ends in CORE_DOWN */
    CORE_DO_SEND,   /* `conn`, `bytes` */
    CORE_DO_SAVE,   /* the row of `id` changed */
    CORE_DO_FORGET, /* delete the row of `id`; its struct peer is gone */
    CORE_DO_TELL,   /* `id`: `news`, for listeners */
    CORE_DO_CHECK, /* `id`, `addrs`: open another connection of NODE_ALPN there,
                        to see which process answers; no event on failure */
    CORE_DO_RESOLVE, /* `id`: ask discovery for its addresses */
    CORE_DO_LOOK,    /* `is_looking`: turn the search of discovery on or off */
    CORE_DO_HAVE,    /* `conn`, `request`, `hashes`: check, and respond with
                         node_write_have() */
    CORE_DO_HEARD, /* `id`, `request`, `haves`: the answer of a peer. `conn` is 0 if
                         another member forwarded it */
    CORE_DO_REACH, /* `id`, `addrs`: dial with NODE_ALPN; ends in CORE_UP or
                         CORE_REACH_FAILED */
    CORE_DO_MATCH, /* `request`, `file_name` or else one of `hashes`: check what
                         `id` may see of it, and answer by CORE_MATCHED */
    CORE_DO_LOOKED, /* `request`, `bytes`: an array of struct lookup_missing */
    CORE_DO_HOLDS,  /* `id`, `haves`: an announcement of a peer */
    CORE_DO_PONG,   /* `conn`, `token` */
    CORE_DO_FIND, /* `conn`, `request`, `file_name`: a member's query; search, and
                         respond with node_write_found() */
    CORE_DO_FOUND /* `conn`, `id`, `request`, `matches`: the answer of a peer */
};

enum core_news {
    CORE_NEWS_DISCOVERED, /* a new peer */
    CORE_NEWS_STATE,      /* its state changed */
    CORE_NEWS_BANNED,     /* banned, or not any more */
    CORE_NEWS_ADDRESSES,  /* it has a new address */
    CORE_NEWS_MEMBER,     /* is_member changed */
    CORE_NEWS_CLONES,     /* two nodes with its key are running */
    CORE_NEWS_OUTDATED,   /* it is refused, because its version is too old */
    CORE_NEWS_FORGOTTEN
};

struct core_action {
    enum core_action_kind kind;
    struct node_id id;
    uint64_t conn;
    bool is_node, is_looking;
    enum node_close close;
    enum core_news news;
    struct addr addrs[PEER_MAX_ADDRS];
    size_t addrs_len;
    uint64_t request, token;
    size_t begin, end;         /* SEND, LOOKED: in core_actions.bytes */
    const struct hash *hashes; /* borrowed until the next step */
    const struct node_have *haves;
    const struct node_match *matches; /* names are borrowed from the frame, as
                                         `file_name` */
    size_t len;
    struct slice file_name;
};

/* The actions of one step, in order. The memory is reused by the next step. */
struct core_actions {
    struct core_action *at;
    size_t len, cap;
    struct buf bytes;
    bool is_short; /* memory ran out, and some are missing */
};
void core_actions_init(struct core_actions *a);
void core_actions_clear(struct core_actions *a);

/* ERR_NOMEM, ERR_INVALID */
ERR_RESULT enum err core_new(const struct core_config *cfg, struct core **out);
void core_free(struct core *c);

/* Take its limits and times from now on: `max_links` to `links_ms`, `is_reconnect_on`. */
void core_configure(struct core *c, const struct core_config *cfg);

/* Change only the timeout of dials and greetings. */
void core_set_dial_ms(struct core *c, uint64_t ms);

/* See peers_set_site(). A change may advance core_next_ms(). */
void core_set_site(struct core *c, const char *site);

/* See peers_set_services(). Returns true after a change, which may advance core_next_ms(). */
bool core_set_services(struct core *c, struct slice names);

/* `now`: monotonic milliseconds; `wall`: wall clock, for people. Removes the
 * actions of the last step first. */
void core_step(struct core *c, uint64_t now, uint64_t wall,
               const struct core_event *e, struct core_actions *out);

/* When the next CORE_TICK is due at the latest. */
uint64_t core_next_ms(const struct core *c);

/* Count the frames of a connection for core_get_stats(). The caller counts, because some frames
 * never pass through the core. `bytes` are complete frames that this node has written. */
void core_count_sent(struct core *c, const uint8_t *bytes, size_t len);
void core_count_received(struct core *c, const struct node_frame *f);

/* ---- reading; borrowed until the next step ------------------------------*/

const struct peer *core_peer(const struct core *c, const struct node_id *id);
/* Walk; *it = 0 first; NULL at the end. In no order. */
const struct peer *core_next_peer(const struct core *c, size_t *it);
const struct records *core_records(const struct core *c);
const struct holders *core_holders(const struct core *c);
/* Is the node connected, or does a path of links lead to it? Follows the link records
 * with a delay of up to about a second. */
bool core_is_reachable(const struct core *c, const struct node_id *id);
bool core_is_banned(const struct core *c, const struct node_id *id);
/* See peer.is_outdated. */
bool core_is_outdated(const struct core *c, const struct node_id *id);
/* Is this another member? With cluster.secret: has it not been shown to be a non-member? */
bool core_may_be_member(const struct core *c, const struct node_id *id);
/* With cluster.secret and more peers than links: is this a node that may be a member, but that has
 * no link to prove it? */
bool core_is_unproven(const struct core *c, const struct node_id *id);
/* The same, and no temporary link to the node has failed to deliver the proof. */
bool core_awaits_proof(const struct core *c, const struct node_id *id);

struct core_stats {
    uint64_t peers[PEER_STATES]; /* gauges, as `banned` */
    uint64_t banned;
    uint64_t discovered[PEER_SOURCE_COUNT];
    uint64_t dials, dials_failed, reconnects, duplicates, dead;
    uint64_t frames_rx[NODE_MSG_TYPE_END], frames_tx[NODE_MSG_TYPE_END];
    uint64_t frames_unknown, frames_malformed, frames_limited;
    uint64_t bytes_rx, bytes_tx;              /* frames of the node protocol */
    uint64_t records, records_bytes, holders; /* gauges */
    uint64_t records_refused;
    uint64_t limits_hit;
};
void core_get_stats(const struct core *c, struct core_stats *out);

/* Memory of the table: peers, connections, offers and requests. */
size_t core_table_bytes(const struct core *c);

/* Asserts the invariants of the README. In builds without optimisation
 * core_step() does this from time to time. */
void core_check(const struct core *c);
