/* The front door of this folder: the module that fetches blobs from other nodes
 * (transfer.h), and serves them (blobs/provider.h).
 *
 *     transfers_new -> transfers_protocol() into quic_open
 *                   -> transfers_attach(quic) -> transfer_start() ...
 *
 * Thread: the loop, for everything here. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "blobs/provider.h"
#include "crypto/node_addr.h"
#include "limits/limits.h"
#include "quic/endpoint.h"

struct transfers;
struct conn;
struct hash;
struct traffic_view;
struct loop;
struct store;
struct limits;
struct uploads;
struct workers;

#define BLOBS_ALPN "/iroh-bytes/4"

struct transfers_config {
    struct loop *loop; /* all borrowed; must outlive the module */
    struct workers *workers;
    struct store *store;
    uint64_t max_blob_bytes; /* refuse larger claims when getting; 0: none */
    size_t max_serving;      /* requests answered at once, over all peers */
    size_t max_serving_per_peer;
    size_t max_active;           /* transfers running at once, others queue */
    size_t max_history;          /* ended transfers that stay in the list */
    uint64_t connect_timeout_ms; /* per source */
    uint64_t stall_timeout_ms;   /* a source that sends nothing for so
                                    long is given up */
    unsigned max_attempts;       /* of a transfer, from 1; see transfer.h */
    uint64_t retry_first_ms, retry_max_ms; /* pauses between them */
    enum compression_mode compression;     /* of blobs, in both directions */
};
void transfers_config_defaults(struct transfers_config *cfg);

/* ERR_NOMEM, ERR_LIMIT (too many open files) */
ERR_RESULT enum err transfers_new(const struct transfers_config *cfg,
                                  struct transfers **out);

/* Take the limits and times of `cfg` from now on. */
void transfers_configure(struct transfers *ts,
                         const struct transfers_config *cfg);

/* What to put into quic_config.protocols: blobs, and hash trees. */
struct quic_protocol transfers_protocol(struct transfers *ts);
struct quic_protocol transfers_trees_protocol(struct transfers *ts);

/* The endpoint to dial with. Call it before the first transfer; and with NULL
 * before the endpoint is closed: transfers then wait for the next one. */
void transfers_attach(struct transfers *ts, struct quic *q);

/* Ends every transfer with ERR_CLOSED. The endpoint must be closed before.
 * Runs the loop until no worker has work of this module, so do not call it
 * from a callback of the loop. May be NULL. */
void transfers_free(struct transfers *ts);

/* What is known of a peer about one blob. */
enum peer_has {
    PEER_HAS_NONE,           /* it said that it has nothing */
    PEER_HAS_PART,           /* it said so */
    PEER_HAS_ALL,            /* it said so */
    PEER_HAS_MAYBE,          /* it cannot be asked, as stock iroh: try it */
    PEER_HAS_NOT_ANSWERED,   /* it was asked and did not answer */
    PEER_HAS_NOT_BEEN_ASKED, /* another round may reach it */
    PEER_HAS_NO_CONNECTION   /* a member that could not be dialled */
};

/* Where a peer is, according to the labels `site`. */
enum peer_site {
    PEER_SITE_NONE, /* this node has no site */
    PEER_SITE_SAME,
    PEER_SITE_OTHER /* also if the peer's site is unknown */
};

/* Whom a round of the search asks if no linked peer has the blob. */
enum search_reach {
    SEARCH_LINKS,         /* nobody else */
    SEARCH_MEMBERS,       /* the other members */
    SEARCH_MEMBERS_CACHED /* the other members, unless they were asked recently */
};

/* The answers to transfers_peers.holders: `found` for each peer as soon as
 * it is known, then `done` once, in any case. From the loop, not inside the
 * call. */
struct holders_inquiry {
    void (*found)(const struct node_addr *peer, enum peer_has what, void *to);
    void (*done)(void *to);
    void *to;
    enum search_reach reach;
    bool is_bare_hash; /* see transfer_request */
};

/* Callbacks to the module that knows the peers. Each may be NULL. They run
 * from the loop and must not call functions of this module. */
struct transfers_peers {
    /* Add the known addresses of a node that is about to be dialled. */
    void (*find)(struct node_addr *node, void *arg);
    /* Are two nodes with this id running? Then a source is dialled only at the
     * addresses that it was given with. */
    bool (*has_clones)(const struct node_id *peer, void *arg);
    /* How a peer answered a request: ERR_OK served, ERR_MISMATCH wrong data,
     * ERR_TRUNCATED or ERR_RESET stopped early, ERR_TIMEOUT no answer,
     * ERR_PROTO broke the protocol. */
    void (*did)(const struct node_id *peer, enum err what, void *arg);
    /* Which peers have this blob? Answer within `timeout_ms`; `to` is
     * copied. Called at the start of a transfer and every few seconds while it
     * runs. */
    void (*holders)(const struct hash *h, uint64_t timeout_ms,
                    const struct holders_inquiry *to, void *arg);
    /* Write up to SWARM_HOLDERS online members that are recorded to have the complete blob, and return
     * their number. May be NULL. */
    size_t (*recorded_holders)(const struct hash *h, struct node_id *out,
                               void *arg);
    /* Look up the blob's file name on the members. `found` runs once, from the loop, with a
     * valid name or NULL. The name of a collection is reported only if `is_sequence`: a raw
     * blob with that name would pass for the folder. May be NULL. */
    void (*name)(const struct hash *h, bool is_sequence,
                 void (*found)(const char *name, void *to), void *to,
                 void *arg);
    /* The name of the peer for error texts, or "". The caller copies it at once. */
    const char *(*label)(const struct node_id *peer, void *arg);
    /* Find the first node that forwards a connection with this remote address. Returns
     * false if the path is direct or unknown. */
    bool (*relay)(const struct addr *remote, struct node_id *out, void *arg);
    /* False: the peer has a bad reputation. It is asked only when no other
     * source has what is missing, or when the request names it. */
    bool (*is_trusted)(const struct node_id *peer, void *arg);
    /* Is the peer a member of this node's cluster? Only members form swarms. Requires `self`. */
    bool (*is_member)(const struct node_id *peer, void *arg);
    /* Is the node, which may be this one, a light consumer? Such a node does not know the others. */
    bool (*is_light)(const struct node_id *id, void *arg);
    nearby_fn *find_nearby; /* for a getter that is a light consumer */
    /* A large fetch needs `site` and `neighbours` for the next seconds. Returns true, for a few
     * seconds at most, while their data is on its way. */
    bool (*load_site)(void *arg);
    /* These three are set together. `neighbours` writes up to `max` other members of this
     * node's site that are online, and returns their number. `self` is borrowed. */
    enum peer_site (*site)(const struct node_id *peer, void *arg);
    size_t (*neighbours)(struct node_id *out, size_t max, void *arg);
    const struct node_id *self;
    /* As provider_config.may_read. */
    enum err (*may_read)(const struct node_id *peer, const struct hash *h,
                         bool with_children, void *arg);
    /* The same question for one blob that the peer has not requested, so a refusal is not
     * reported. NULL: every peer may. */
    enum err (*may_see)(const struct node_id *peer, const struct hash *h,
                        void *arg);
    /* The allocated bytes of the complete blob, for a source that cannot report them;
     * 0: unknown. The value is only an estimate. May be NULL. */
    uint64_t (*space_needed)(const struct hash *h, void *arg);
    /* This node can now serve a part of this blob, with a proven size, or all
     * of it. */
    void (*holding)(const struct hash *h, uint64_t size, bool is_whole,
                    void *arg);
    void *arg;
};
void transfers_set_peers(struct transfers *ts,
                         const struct transfers_peers *peers);
/* The results of `may_read` may have changed: see provider_check_access(). */
void transfers_check_access(struct transfers *ts);

/* A peer announced that it has some of this blob: a running transfer of it gets
 * another source. */
void transfers_announced(struct transfers *ts, const struct node_id *peer,
                         const struct hash *h);

/* Serve the streams that a peer opens on a connection of BLOBS_ALPN that
 * another module dialled. */
void transfers_adopt(struct transfers *ts, struct conn *c);

/* What peers download from here, and the speed limits; both borrowed. */
struct uploads *transfers_uploads(const struct transfers *ts);
struct limits *transfers_limits(const struct transfers *ts);

/* Load the transfers from the store, and keep them there from now on. They
 * go on with an endpoint. Call it before the first transfer, and not from a
 * callback of the loop, which it runs until the store has answered. Errors
 * of the store. */
ERR_RESULT enum err transfers_restore(struct transfers *ts);

/* The process ends: transfers are not saved any more, so they go on after
 * the next start. Call it before the endpoint is closed. */
void transfers_leave(struct transfers *ts);

/* Counted since transfers_new(). */
void transfers_get_stats(const struct transfers *ts, struct blobs_stats *out);

/* Call it about once a second, for the traffic rates and to free unused buffers. */
void transfers_tick(struct transfers *ts);
/* Bytes in and out since transfers_new(), on the clock of the loop. */
void transfers_get_traffic(const struct transfers *ts,
                           struct traffic_view *out);

/* ---- the queue ----------------------------------------------------------*/

/* Transfers that wait for a place: by priority, then by rank, which is the
 * order of arrival unless one is moved. An entry keeps its rank when it
 * leaves the queue. Pure. */
struct queue_entry {
    struct list node; /* private */
    enum priority priority;
    int64_t rank;    /* lower ones first */
    size_t position; /* private, see queue_position() */
};

struct transfer_queue {
    struct list lines[PRIORITIES];
    size_t len;
    int64_t last_rank; /* the largest so far */
    bool is_counted;   /* every `position` is right */
};

void queue_init(struct transfer_queue *q);

/* A rank after all others. */
int64_t queue_new_rank(struct transfer_queue *q);

/* `e` must not be in a queue. */
void queue_add(struct transfer_queue *q, struct queue_entry *e);

/* No error if it is not in the queue. */
void queue_remove(struct transfer_queue *q, struct queue_entry *e);

/* The next entry, which stays in the queue; NULL: the queue is empty. */
struct queue_entry *queue_first(const struct transfer_queue *q);

/* From 1; 0: not in the queue. */
size_t queue_position(struct transfer_queue *q, const struct queue_entry *e);

/* Move an entry of the queue to `position`, from 1, within its priority.
 * True: others have new ranks as well. */
bool queue_move(struct transfer_queue *q, struct queue_entry *e,
                size_t position);
