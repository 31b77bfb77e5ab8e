/* Keeps connected members from adding one version with different content.
 *
 * The catalogue accepts writes without coordination, and an entry takes a moment to reach the other
 * members. A member therefore claims a new version first, with a consistent key that has the hash and
 * expires after a minute. From then on, the entry itself refuses other content.
 *
 * A claim only ever refuses. Without a member list or a majority, the addition continues, and a
 * conflict is listed as catalogue.h describes.
 *
 * Thread: the loop. A callback may run inside the call. */
#pragma once

#include "crypto/hash.h"
#include "images/catalogue.h"
#include "raft/kv.h"

struct node_kv;

/* In the caller's memory until `done` has run. Zero it before its first use. */
struct version_claim {
    bool is_requested; /* version_claim_take() was called */
    /* The remaining fields are private. */
    struct node_kv *kv;
    char key[KV_KEY_MAX + 1], hash[HASH_TEXT_SIZE];
    uint64_t revision; /* of the key, if this claim has created it; else 0 */
    uint64_t deadline_ms;
    enum err result;
    catalogue_done_fn *done;
    void *arg;
};

/* A version that the catalogue has, with any content, needs no claim. */
bool version_claim_is_needed(const struct version_claim *v,
                             const struct catalogue *c, const char *name,
                             const char *version);

/* Without a majority, this takes up to two seconds. The only errors are:
 *   ERR_EXISTS  the version is claimed for other content
 *   ERR_CLOSED  the node is stopping */
void version_claim_take(struct version_claim *v, struct node_kv *kv,
                        const char *name, const char *version,
                        const struct hash *hash, catalogue_done_fn *done,
                        void *arg);

/* Give up the claim, if there is one, because the addition has failed with `cause`. `done` receives
 * `cause`. */
void version_claim_cancel(struct version_claim *v, enum err cause,
                          catalogue_done_fn *done, void *arg);

/* Delete any member's claim of a deleted version, so that it can be added again at once. The only
 * error is ERR_CLOSED, because a claim that remains soon expires. */
void version_claim_delete(struct version_claim *v, struct node_kv *kv,
                          const char *name, const char *version,
                          catalogue_done_fn *done, void *arg);
