/* The consistent keys of the cluster. This module connects raft/consensus.h to the node, and
 * retains recent changes for watchers.
 *
 * The keys exist only in a cluster with a member list, because a majority is undefined without a
 * member list.
 *
 * Thread: the loop. */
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
/* Call this before the node is closed. The argument may be NULL. */
void node_kv_free(struct node_kv *kv);

/* The consensus module, for reading and writing keys. The pointer is borrowed. */
struct consensus *node_kv_consensus(struct node_kv *kv);
struct loop *node_kv_loop(const struct node_kv *kv);

bool node_kv_is_leader(const struct node_kv *kv);

/* Have the local keys caught up with the leader since the node started or changed its cluster? Until
 * then they pass through earlier states. The first call queries the leader, so the caller must poll.
 * The result is true without a cluster. */
bool node_kv_is_current(struct node_kv *kv);

/* Has the cluster never reached `revision`, or undone it in a recovery? A revision beyond the local
 * one may just come from a faster member, so only a later query of the leader decides. The caller
 * must therefore poll, and keep `*check` between the calls; its first value is 0. */
bool node_kv_is_unknown_revision(struct node_kv *kv, uint64_t revision,
                                 uint64_t *check);

/* ---- watching -------------------------------------------------------------*/

/* Limits on the commands whose changes are retained. The changes of a transaction are retained
 * and dropped together. A deletion by prefix counts for at most half of the bytes, so that it
 * fits however many keys it deletes. */
#define NODE_KV_COMMANDS 4096
#define NODE_KV_CHANGES_BYTES (8u << 20)

struct kv_change {
    uint64_t revision;
    uint64_t
        txn_revision; /* of the command's last change; 0: its only change */
    uint64_t created;
    bool is_deleted;
    size_t key_len, value_len;
    uint8_t bytes[]; /* key and value */
};

/* The first change after `revision`, or NULL if there is none yet. If that change is no longer
 * retained, the result is NULL and *is_lost is set. */
const struct kv_change *node_kv_after(const struct node_kv *kv,
                                      uint64_t revision, bool *is_lost);
/* The change after `c`, or NULL. */
const struct kv_change *node_kv_next(const struct node_kv *kv,
                                     const struct kv_change *c);
uint64_t node_kv_revision(const struct node_kv *kv); /* of the latest change */
/* The number of times that all keys were replaced, for example by a snapshot. Replacing the keys
 * can lower the revision. For example, the revision is 0 after the node has left its cluster. */
uint64_t node_kv_resets(const struct node_kv *kv);

/* Embedded in the caller's struct; `fn` runs after the last change of each command. */
struct kv_watcher {
    struct list node;
    void (*fn)(struct kv_watcher *w);
};
void node_kv_watch(struct node_kv *kv, struct kv_watcher *w);
void node_kv_unwatch(struct kv_watcher *w);
