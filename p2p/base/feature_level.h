/* The version of the formats that the members of a cluster share: the kinds of member records, the
 * Raft commands and the snapshots. Every node uses these formats, whatever its member list says.
 *
 * Nodes of 0.9.0 use only the formats of the level in their member list, so each list has a LEVEL
 * record (server/node/migrate), and each node reports its level. */
#pragma once

#define FEATURE_LEVEL 6
#define RAFT_ALPN "/firn/raft/6"

/* A node of an earlier release is refused as a member. */
#define NODE_OLDEST_RELEASE "0.9.0"
