/* The cluster's lock on one import: a consistent key under IMPORT_KEY_PREFIX.
 *
 *     absent --a node starts to download--> {node} --it succeeds--> {node, hash, ...}
 *     {node} --the node fails, or does not renew its lease--> absent
 *
 * The lock only saves downloads. If the cluster has no majority, the node downloads
 * without the lock. The owner is a node, so a node may have only one lock object for a key.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "store/store.h"

#define IMPORT_KEY_PREFIX "firn/imports/"

struct import_lock;
struct loop;
struct node_kv;

/* The value of the key. */
struct import_claim {
    struct node_id node;
    bool is_complete; /* `node` has the result, and the next three are valid */
    struct hash hash;
    struct store_import origin; /* only `url`, `checksum` and `etag` */
    char note[ERRMSG_MAX];      /* as in struct transfer_import */
    uint64_t revision;          /* of the key */
};

/* [any] Parse the untrusted value of a key. Returns false if it is malformed. */
bool import_claim_parse(struct slice value, struct import_claim *out);

/* `claim` is NULL if this node must download. Otherwise it is the result of a download, or
 * the lock of another node; only in the last case do further calls follow. The callback
 * never runs inside a function of this header, and may free the lock. */
typedef void import_lock_fn(const struct import_claim *claim, void *arg);

struct import_lock_config {
    struct loop *loop; /* borrowed, like `kv` */
    struct node_kv *kv;
    struct node_id self;
    const char *key; /* without the prefix; copied */
    uint64_t lease_ms;
    /* Accept a result that existed before this node waited for it. */
    bool accepts_earlier;
    uint64_t rejected_revision; /* a result to ignore; 0: none */
    import_lock_fn *changed;
    void *arg;
};

/* ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err import_lock_new(const struct import_lock_config *cfg,
                                    struct import_lock **out);

/* The next three free the lock, which may be NULL. Their writes run in the background. */
void import_lock_release(struct import_lock *l);
/* Replace the lock with the result of the download, which stays for `ttl_ms`. */
void import_lock_complete(struct import_lock *l, const struct hash *hash,
                          const struct store_import *origin, const char *note,
                          uint64_t ttl_ms);
/* Leave the key until its lease ends, since this node expects to continue. */
void import_lock_suspend(struct import_lock *l);
