/* Flows: the rates at which nodes send content to each other, with or without a link.
 *
 * Every node measures its own flows, but publishes them as a record only while a client of some
 * node watches the topology. See docs/internals/protocol.md, "Flows".
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/id.h"

struct core;
struct peers;
struct record;
struct records;

#define RECORD_FLOWS 4 /* a kind of record */
#define RECORD_MAX_FLOWS 256
#define FLOW_BPS_MAX (UINT64_C(1) << 40)
#define FLOW_TTL_MAX_S 120
#define FLOWS_MAX 32768 /* in the result of flows_collect() */

/* Three bits among the capabilities of HELLO: the sender requests the flow records, and the request
 * may cross this many links. */
#define NODE_CAP_FLOW_HOPS_SHIFT 12
#define FLOW_HOPS_MAX 7u

#define FLOWS_WATCH_MS 30000

/* ---- flows.c: the records -----------------------------------------------*/

/* The content that the origin of a record exchanges with one peer, in bytes per second. */
struct record_flow {
    struct node_id peer; /* only shown, so not checked to be a key */
    uint64_t rx_bps, tx_bps;
};

struct record_flows {
    size_t len;
    struct record_flow at[RECORD_MAX_FLOWS]; /* in ascending order of peers */
};

/* Append a body, or nothing on failure. ERR_NOMEM, ERR_TOO_LARGE (of `b`) */
ERR_RESULT enum err record_write_flows(struct buf *b,
                                       const struct record_flows *flows);
/* ERR_PROTO: the record is malformed, and `*out` may have changed. */
ERR_RESULT enum err record_read_flows(const struct record *r,
                                      struct record_flows *out);

struct topology_flow {
    struct node_id from, to;
    uint64_t bps; /* bytes of UDP payload per second; not 0 */
};

/* Starts zeroed. The owner frees `at`. */
struct flow_list {
    struct topology_flow *at;
    size_t len, cap;
};

/* List the flows of all records in the order of `from` and `to`, each direction of a pair once. The
 * receiver's record decides; the sender's counts only if the receiver has none. ERR_NOMEM */
ERR_RESULT enum err flows_collect(const struct records *rs,
                                  struct flow_list *out);

/* ---- core_flows.c: measuring and watching -------------------------------*/

/* Add bytes of content to the current period. They are dropped if memory runs out. */
void core_count_content(struct core *c, const struct node_id *peer,
                        uint64_t rx_bytes, uint64_t tx_bytes);
/* All connections have been counted up to `now`. Call this about once a second. */
void core_measure_flows(struct core *c, uint64_t now);

/* Receive the flow records of all nodes for the next FLOWS_WATCH_MS. The core acts in its next step. */
void core_watch_flows(struct core *c, uint64_t now);
void peers_watch_flows(struct peers *p);
/* May the first records still be on their way? This is true for 1.5 seconds at most. */
bool core_awaits_flows(const struct core *c, uint64_t now);
