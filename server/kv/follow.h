/* Keys of the cluster that begin with a prefix, read again whenever one of them has
 * changed.
 *
 *     kv_follow_new() -> begin, take for each key, end -> a key changes -> begin, ...
 *
 * What is read is what this node has, so it works without a majority too.
 *
 * Thread: the loop, for everything here. */
#pragma once

#include "base/err.h"
#include "raft/kv.h"

struct kv_follow;
struct node_kv;

struct kv_follow_config {
    struct node_kv *kv; /* borrowed, as all here */
    const char *prefix;
    void (*begin)(void *arg);
    void (*take)(const struct kv_entry *e, void *arg); /* by key; borrowed */
    /* All were taken. Also when the node is in no cluster any more: then there were none. */
    void (*end)(void *arg);
    void *arg;
};

/* Reading begins at once. ERR_NOMEM */
ERR_RESULT enum err kv_follow_new(const struct kv_follow_config *cfg,
                                  struct kv_follow **out);
/* Nothing is called any more. Before the keys are closed. May be NULL. */
void kv_follow_free(struct kv_follow *f);
