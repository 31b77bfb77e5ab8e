/* The keys of the cluster: connects raft/consensus.h with the node, and keeps the last
 * changes for those who watch.
 *
 * Only in a cluster with a list of members: without one, nobody knows how many make a
 * majority.
 *
 * Thread: the loop, for everything here. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "base/replay.h"
#include "raft/consensus.h"

struct node;
struct node_kv;

ERR_RESULT enum err node_kv_new(struct node *n, struct node_kv **out);
/* Before the node is closed. May be NULL. */
void node_kv_free(struct node_kv *kv);

/* What the calls of the API use. */
struct consensus *node_kv_consensus(struct node_kv *kv);

/* ---- watching -------------------------------------------------------------*/

/* The last changes are kept: so many, as long as they fit into so many bytes. */
#define NODE_KV_CHANGES 4096
#define NODE_KV_CHANGES_BYTES (8u << 20)

struct kv_change {
    struct replay_record head; /* its number is the revision */
    uint64_t created;
    bool is_deleted;
    size_t key_len, value_len;
    uint8_t bytes[]; /* key and value */
};

/* The first change after a revision. NULL: there is none yet, or *is_lost: it is no longer
 * here. */
const struct kv_change *node_kv_after(const struct node_kv *kv,
                                      uint64_t revision, bool *is_lost);
/* NULL: no more. */
const struct kv_change *node_kv_next(const struct node_kv *kv,
                                     const struct kv_change *c);
uint64_t node_kv_revision(const struct node_kv *kv); /* of the last change */
/* How often all keys were replaced, as by a snapshot. The revision may have fallen: it is 0
 * after the node has left its cluster. */
uint64_t node_kv_resets(const struct node_kv *kv);

/* Lives in the caller's struct; `fn` runs after each change. */
struct kv_watcher {
    struct list node;
    void (*fn)(struct kv_watcher *w);
};
void node_kv_watch(struct node_kv *kv, struct kv_watcher *w);
void node_kv_unwatch(struct kv_watcher *w);
