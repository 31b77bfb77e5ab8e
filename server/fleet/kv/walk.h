/* Visits the consistent keys under a prefix in order, page by page, and deletes those that the
 * visitor rejects. A transaction cannot do that, because it may not touch the reserved keys.
 *
 * A walk ends with ERR_OK only after it has visited every key. A failed read never advances it.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

#include "base/clock.h"
#include "base/err.h"
#include "raft/kv.h"

struct consensus;
struct loop;

/* A reader that may use the local keys waits this long for the leader. */
#define KV_STALE_AFTER_MS 2000

enum kv_walk_source {
    KV_WALK_LOCAL,
    KV_WALK_LEADER,
    KV_WALK_FRESHEST /* the leader if it responds soon, otherwise the local keys */
};

/* In the caller's memory, until `done` runs. */
struct kv_walk {
    char prefix[KV_KEY_MAX + 1];
    enum kv_walk_source source;
    uint64_t timeout_ms; /* of each read and deletion; 0: 10 s */
    /* If the result is false, the key is deleted, unless it has changed in the meantime. */
    bool (*visit)(struct kv_walk *w, const struct kv_entry *entry);
    /* The errors are those of consensus_read() and consensus_write(), and ERR_CANCELLED. */
    void (*done)(struct kv_walk *w, enum err e);

    struct consensus *consensus; /* private, as are the following fields */
    struct timer *retry;
    struct backoff backoff;
    bool is_cancelled;
    uint8_t after[KV_KEY_MAX];
    size_t after_len;
};

/* From now on, a failed read is repeated with backoff, unless the node is stopping or is not in a
 * cluster. Use this when no client waits for the result. ERR_NOMEM */
ERR_RESULT enum err kv_walk_enable_retry(struct kv_walk *w, struct loop *loop);
/* Free what kv_walk_enable_retry() has allocated. */
void kv_walk_clear(struct kv_walk *w);

/* `done` may run inside either call. A cancelled walk visits no further key. */
void kv_walk_start(struct kv_walk *w, struct consensus *c);
void kv_walk_cancel(struct kv_walk *w);
