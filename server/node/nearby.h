/* Finds the consumers that probably hold a blob, and are near another consumer. Light consumers do not
 * know each other, so a full member refers them (docs/internals/protocol.md, "Demand").
 *
 * Thread: the loop. */
#pragma once

#include "blobs/provider.h"

struct peer;

/* As seen from this node, by the addresses of two peers. */
enum proximity {
    PROXIMITY_NONE,
    /* The same /16 or IPv6 /48, and this node's own address is no closer to the getter's. */
    PROXIMITY_NETWORK,
    PROXIMITY_SUBNET /* the same /24 or IPv6 /64, which includes the same NAT */
};

/* Both peers must be connected. */
enum proximity peer_proximity(const struct peer *getter,
                              const struct peer *other);

/* For transfers_peers.find_nearby; `arg` is the node. It sends no message. */
nearby_fn node_find_nearby;
