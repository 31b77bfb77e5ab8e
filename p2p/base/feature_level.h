/* Feature levels of a cluster.
 *
 * Released nodes reject member records and skip Raft commands that they do not
 * know, so a cluster of mixed versions would diverge. Each new record kind,
 * Raft command, key limit and snapshot format therefore belongs to a level, and
 * a node uses it only when members_level() has reached that level.
 * server/node/level.h describes when the level rises; it never falls.
 *
 * To add a level, append it to both lists here and to docs/reference/compatibility.md. A level
 * does not change once it has been released. */
#pragma once

enum feature_level {
    /* The release 0.2.0, which does not report a level. */
    FEATURE_LEVEL_BASE = 1,
    /* Raft snapshots must have a hash; the member list has LEVEL records. */
    FEATURE_LEVEL_SNAPSHOT_HASH,
    /* The member list has ephemeral members, expiries and checkpoints. The
     * keys have transactions and a reserve. */
    FEATURE_LEVEL_FLEET,
    /* The member list has consumers, and all members enforce their limits. */
    FEATURE_LEVEL_CONSUMERS,
    /* The leader records the outcome of each release, and hosts report only to
     * the full members. A consumer can replace an offline one. */
    FEATURE_LEVEL_RELEASES,
    /* Nodes compare digests of their keys. */
    FEATURE_LEVEL_DIGESTS,

    FEATURE_LEVEL_MAX = FEATURE_LEVEL_DIGESTS
};

/* The ALPN of Raft at each level, from FEATURE_LEVEL_BASE on. It keeps a member
 * that does not support the cluster's level away from the log. */
#define FEATURE_LEVEL_RAFT_ALPNS                                               \
    {"/firn/raft/1", "/firn/raft/2", "/firn/raft/3",                           \
     "/firn/raft/4", "/firn/raft/5", "/firn/raft/6"}
