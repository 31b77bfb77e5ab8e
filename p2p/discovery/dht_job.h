/* One lookup or publication in the DHT, on the loop.
 *
 * A job runs a traversal (dht/traversal.h) over a UDP socket of its own, so the
 * node has no DHT socket between jobs.
 *
 * Thread: the loop. */
#pragma once

#include <stddef.h>

#include "base/err.h"
#include "dht/traversal.h"
#include "discovery/discovery.h"

struct dht_job;

/* The shared state of the jobs of one source. Zero the other fields at first. */
struct dht_client {
    struct source_host *host;           /* counts malformed responses */
    const struct discovery_config *cfg; /* borrowed */
    /* The nodes that responded to the latest job. A lookup starts with them, and
     * needs the entry points only if none of them responds. */
    struct dht_node recent[TRAVERSAL_REPLICAS];
    size_t recent_len;
    int64_t published_seq;
};

/* The end of a job, called from the loop; the callee must free the job. `item` is
 * the newest verified item or NULL, and is valid until then. `status`:
 *   ERR_OK         the lookup has ended, or at least one node has stored the item
 *   ERR_NOT_FOUND  no entry point has an IPv4 address
 *   ERR_TIMEOUT    no node has responded
 *   ERR_REFUSED    nodes have responded, but none has stored the item */
typedef void dht_job_done_fn(enum err status, const struct dht_item *item,
                             void *arg);

/* Look up the item of `owner`. If `publish` is not NULL, then sign its value with
 * the node's key and store it; `owner` must be this node.
 *   ERR_NOMEM, ERR_LIMIT, ERR_REFUSED and the errors of socket() */
ERR_RESULT enum err dht_job_start(struct dht_client *client,
                                  const struct node_id *owner,
                                  const struct dht_item *publish,
                                  dht_job_done_fn *done, void *arg,
                                  struct dht_job **out);

/* `done` is not called after this. May be NULL. */
void dht_job_free(struct dht_job *j);
