/* Follow the consistent keys under a prefix: all of these keys are read again whenever one key
 * changes.
 *
 *     kv_follow_new() -> begin, take for each key, end -> a key changes -> begin, ...
 *
 * The reads use this node's own copy of the keys, so reading works even if a majority of the
 * voters is offline. A read that fails is repeated, and `end` runs only after a complete one.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"
#include "raft/kv.h"

struct kv_follow;
struct node_kv;

struct kv_follow_config {
    struct node_kv *kv; /* borrowed, like every pointer here */
    const char *prefix;
    /* If not NULL, only a change of a key that this function accepts starts a read. */
    bool (*is_relevant)(struct slice key, void *arg);
    void (*begin)(void *arg); /* may be NULL */
    /* Called in key order; `e` is borrowed. */
    void (*take)(const struct kv_entry *e, void *arg);
    /* Called after the last key. A node that is not in a cluster has no keys. */
    void (*end)(void *arg);
    void *arg;
};

/* The first read starts immediately. ERR_NOMEM */
ERR_RESULT enum err kv_follow_new(const struct kv_follow_config *cfg,
                                  struct kv_follow **out);
/* Call this before node_kv_free(). No callback runs afterwards. `f` may be NULL. */
void kv_follow_free(struct kv_follow *f);

/* Read the keys again, although none has changed. */
void kv_follow_reread(struct kv_follow *f);

/* Is a read running, so that the latest `end` may not reflect the local keys? */
bool kv_follow_is_reading(const struct kv_follow *f);
/* Does the latest `end` reflect the local keys, and are those current (node_kv_is_current())? */
bool kv_follow_is_current(const struct kv_follow *f);
