/* Compressed frames that this node has sent or received a moment ago. When many nodes
 * fetch a blob together, each part is then compressed once instead of once for each
 * node.
 *
 * A frame is an ITEM_ZSTD that holds exactly one subtree of SUBTREE_MAX_GROUPS groups
 * without omitted blocks, and whose content this process has verified. The cache keeps
 * a frame only if another peer is fetching the same blob, for at most FRAME_CACHE_MS,
 * and up to FRAME_CACHE_BYTES in all.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"

struct frame_cache;
struct loan;
struct loop;
struct node_id;

struct frame_key {
    struct hash hash;
    uint64_t first; /* group */
};

struct cached_frame {
    struct loan *item; /* with its head */
    uint64_t zeros;    /* bytes of the subtree that are zero blocks */
};

/* ERR_NOMEM */
ERR_RESULT enum err frame_cache_new(struct loop *loop,
                                    struct frame_cache **out);
void frame_cache_free(struct frame_cache *c); /* may be NULL */

/* Look up a frame that `peer` is fetching. The result is NULL, or borrowed until the
 * next call. */
const struct cached_frame *frame_cache_get(struct frame_cache *c,
                                           const struct frame_key *key,
                                           const struct node_id *peer);

/* Returns true if a peer other than `except` has looked up this blob recently. */
bool frame_cache_wants(const struct frame_cache *c, const struct hash *h,
                       const struct node_id *except);

/* Keep a frame, if there is memory. The cache takes its own reference to the item. */
void frame_cache_put(struct frame_cache *c, const struct frame_key *key,
                     const struct cached_frame *frame);
