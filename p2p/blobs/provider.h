/* Answers the requests of other nodes for blobs, over all connections. There
 * are limits on the answers at once, in all and per peer; other requests wait
 * in order.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "blobs/item_wire.h"
#include "blobs/observe.h"
#include "crypto/hash.h"

struct conn;
struct frame_cache;
struct limits;
struct loop;
struct node_addr;
struct node_id;
struct provider;
struct store;
struct uploads;
struct workers;

/* Of this node since its start; the provider counts what it sends. */
struct blobs_stats {
    uint64_t requests_rx;  /* streams with a request that parsed */
    uint64_t requests_bad; /* that did not */
    uint64_t requests_not_found;
    uint64_t requests_limited; /* over a limit */
    uint64_t requests_refused; /* by provider_config.may_read */
    uint64_t serving;          /* gauge */
    uint64_t bytes_tx;         /* content bytes sent */
    uint64_t bytes_rx;         /* content bytes verified and kept */
    uint64_t bytes_wasted;     /* received and not kept */
    uint64_t bytes_copied; /* from the bases of blobs: transfers/base_copy.h */
    /* The sums of bytes_wire, saved_zeros and saved_compression of transfers. */
    uint64_t bytes_wire, bytes_zeros, bytes_compression;
    uint64_t bytes_wire_tx;    /* of responses, as they were sent */
    uint64_t bytes_cross_site; /* of bytes_wire, from outside the site */
    uint64_t verify_failures;  /* wrong bytes from peers */
    uint64_t local_hits;       /* transfers that needed no peer */
    uint64_t pulls;            /* see transfers/pull.h */
    uint64_t pulls_active;     /* gauge */
    uint64_t transfers_completed, transfers_failed, transfers_cancelled;
    uint64_t transfers_queued, transfers_running, transfers_paused; /* gauges */
    uint64_t imports_completed, imports_failed,
        imports_cancelled;      /* of these */
    uint64_t import_bytes;      /* received from origins */
    uint64_t transfers_retried; /* attempts that followed a failed one */
    /* Durations of completed transfers in seconds: counts per bucket with the
     * upper bounds of BLOBS_DURATION_BOUNDS, the last without bound. */
#define BLOBS_DURATION_BOUNDS {0.01, 0.1, 0.5, 1, 5, 15, 60, 300, 1800}
#define BLOBS_DURATION_BUCKETS 10
    uint64_t duration_count[BLOBS_DURATION_BUCKETS];
    double duration_sum_s;
};

/* A getter that is in no swarm wants other sources. The pointers are borrowed for the call. */
struct nearby_query {
    const struct node_id *getter;
    const struct hash *hash;
    uint64_t added_ms; /* when this node stored the blob; wall clock */
    size_t max;        /* 1 to GRANT_MAX_PEERS */
};
/* Write up to `q->max` probable holders near the getter to `out`, and return their number. */
typedef size_t nearby_fn(const struct nearby_query *q, struct node_id *out,
                         void *arg);

struct provider_config {
    struct loop *loop; /* all borrowed */
    struct workers *workers;
    struct store *store;
    struct blobs_stats *stats;
    struct traffic *traffic;
    struct limits *limits;
    struct uploads *uploads;
    struct frame_cache *frames;
    size_t *works; /* counts work items that workers have */
    /* May this peer read the blob, and `with_children` also the blobs that it lists? Must
     * not call back.
     *   ERR_NOT_FOUND  the response says that the blob is not local
     *   ERR_CLOSED     the same, but this is no refusal, and running responses continue
     *   ERR_ACCESS     the response is a refusal
     *   ERR_AGAIN      the request waits for provider_check_access() */
    enum err (*may_read)(const struct node_id *peer, const struct hash *h,
                         bool with_children, void *arg);
    void *may_read_arg;
    /* Each of these seven may be NULL, and gets `arg`. */
    observer_pending_fn *list_pending;
    observer_children_fn *list_children;
    observer_hide_fn *hide_groups;
    /* See struct ration_caller. 0: the peer takes no part in swarms. */
    unsigned (*circle_of)(const struct node_id *peer, void *arg);
    /* Add the addresses of `node` that a referral for `getter` must carry. */
    void (*locate)(const struct node_id *getter, struct node_addr *node,
                   void *arg);
    nearby_fn *find_nearby;
    /* The peer has begun to observe the blob, so it fetches it. */
    void (*observed)(struct conn *c, const struct hash *h, bool is_sequence,
                     void *arg);
    void *arg;
    size_t max_serving;
    size_t max_serving_per_peer;
    enum compression_mode compression;
};

/* ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err provider_new(const struct provider_config *cfg,
                                 struct provider **out);

/* From now on; what is answered already goes on. */
void provider_set_limits(struct provider *p, size_t max_serving,
                         size_t max_serving_per_peer);

/* Applies to later requests. */
void provider_set_compression(struct provider *p, enum compression_mode mode);

/* Call `may_read` again for every open request. A connection is closed if a response on it
 * is no longer allowed. */
void provider_check_access(struct provider *p);

/* The held or pending units of this blob have changed: notify its observers now. */
void provider_report(struct provider *p, const struct hash *h);

/* All connections must be gone, and no worker may have work of it. May be NULL. */
void provider_free(struct provider *p);

/* Answer the requests on this connection, dialled or accepted. No error if
 * it is served already. */
void provider_serve(struct provider *p, struct conn *c);
