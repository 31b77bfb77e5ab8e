/* The changes that administrators have made to the labels of members, as consistent keys:
 *
 *     firn/labels/NODE    a list of changes, as in node/labels.h
 *
 * Each node applies its own key and publishes the resulting labels. The leader deletes the keys of
 * former members.
 *
 * Thread: the loop. */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "crypto/id.h"
#include "raft/kv.h"

struct label_keys;
struct node;
struct node_kv;

struct label_keys_config {
    struct node *node; /* borrowed, as is the next */
    struct node_kv *kv;
    void (*changed)(void *arg); /* the labels of this node have changed */
    void *arg;
};

/* ERR_NOMEM */
ERR_RESULT enum err label_keys_new(const struct label_keys_config *cfg,
                                   struct label_keys **out);
/* Call this before node_kv_free(). `k` may be NULL. */
void label_keys_free(struct label_keys *k);

/* Call this at least once a second. */
void label_keys_tick(struct label_keys *k);

/* [any] */
void label_keys_format(const struct node_id *node,
                       char out[static KV_KEY_MAX + 1]);

/* The changes for a member, or "". The member may not have applied them yet. The result is valid
 * until the next event of the loop. */
const char *label_keys_find(const struct label_keys *k,
                            const struct node_id *node);

/* Give the member `to` the changes of `from`, and the further `labels`. Its own changes take precedence.
 * Returns true once its key has them; until then, repeat the call. Labels that are invalid or do not fit are
 * omitted. */
bool label_keys_inherit(struct label_keys *k, const struct node_id *from,
                        const struct node_id *to, const char *labels);
