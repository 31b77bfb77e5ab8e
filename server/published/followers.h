/* The states of the followers on this node, for the metrics. The module keeps a copy of this node's
 * reports, so that a scrape reads no keys.
 *
 * Thread: the loop. */
#pragma once

#include <stdint.h>

#include "base/err.h"

struct config_followers;
struct configs;
struct node_id;
struct node_kv;

/* With regard to the current revision of each follower's configuration. */
struct config_follower_counts {
    uint64_t applied, failed;
    uint64_t pending;      /* without those that run with --once */
    uint64_t pending_once; /* these apply the revision at their next run */
};

/* `kv` and `configs` are borrowed. ERR_NOMEM */
ERR_RESULT enum err config_followers_new(struct node_kv *kv,
                                         const struct configs *configs,
                                         const struct node_id *self,
                                         struct config_followers **out);
/* Call this before node_kv_free(). `f` may be NULL. */
void config_followers_free(struct config_followers *f);

/* Followers of deleted configurations are omitted. */
struct config_follower_counts
config_followers_count(const struct config_followers *f);
