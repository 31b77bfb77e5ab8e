/* The feature level of the cluster (base/feature_level.h).
 *
 * Each node publishes, in its signed link record, the highest level that its
 * program supports and the limit of its setting cluster.max_feature_level. When
 * the records of all members allow a higher level, the member with the lowest
 * id adds a LEVEL record to the member list. An offline member has no record and
 * holds the level back, because its version is unknown.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/id.h"

struct node;

/* The reason why a member keeps the cluster below FEATURE_LEVEL_MAX. */
enum level_obstacle {
    LEVEL_NO_OBSTACLE,
    LEVEL_OFFLINE,
    LEVEL_SETTING,       /* its cluster.max_feature_level */
    LEVEL_OLDER_VERSION, /* its program supports no higher level */
    /* Its program does not support the current level: it was downgraded, or it
     * joined while the level rose. It takes no part in Raft. */
    LEVEL_UNSUPPORTED
};

/* Start the periodic check. ERR_NOMEM */
ERR_RESULT enum err node_level_open(struct node *n);
void node_level_close(struct node *n);

/* The highest level that the settings of this node allow. */
uint32_t node_level_limit(const struct node *n);

/* Is the node in a cluster that has at least this level? */
bool node_level_is_reached(const struct node *n, uint32_t level);

/* Has the member reported that its program does not support `level`? */
bool node_level_is_below(const struct node *n, const struct node_id *member,
                         uint32_t level);

/* Asserts that the node has a member list. */
enum level_obstacle node_level_obstacle(const struct node *n,
                                        const struct node_id *member);
