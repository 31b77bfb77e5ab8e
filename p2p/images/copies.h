/* The replicas of images: which ones this node holds, and which it should hold.
 *
 *     an image is added here      the node keeps it with a tag
 *     a policy is set             the nodes that placement.h chooses fetch and keep it
 *     a replica is surplus        it becomes a cached file when all chosen nodes report
 *                                 their replicas and one node confirms its replica
 *     there is no policy          every holder keeps its replica
 *     the image is deleted        the replica becomes a cached file at once
 *     the blob is damaged, or     the node does not count as a holder until it has
 *     its file is removed         fetched the blob again
 *     the node changes clusters   it keeps the replicas of the former cluster
 *
 * While the catalogue is guarded (catalogue.h), non-members can write it. Then:
 *
 *   - The node never releases the replica of an image that was added here, or a replica
 *     from a former cluster.
 *   - A replica that only another node has requested is a "guest". The node accepts a new
 *     guest only if all guests together use at most half of the available space.
 *
 * Each node decides for itself, based on the catalogue and on which nodes are online. A
 * node that stays offline for the grace period is replaced. A node that sees no majority
 * changes nothing, because it may be the one that is cut off.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "images/catalogue.h"
#include "images/placement.h"

struct copies;
struct copies_query;
struct loop;
struct store;
struct transfers;

struct copies_config {
    /* Borrowed, like all pointers here; must outlive the module. */
    struct loop *loop;
    struct catalogue *catalogue;
    struct store *store;
    struct transfers *transfers;
    struct node_id self;
    uint64_t grace_ms;  /* a node that is offline this long is replaced */
    const char *labels; /* of this node: "KEY=VALUE\n" for each */
    /* Is `node` connected to this node, directly or through a neighbour? */
    bool (*is_online)(const struct node_id *node, void *arg);
    /* Does `node` belong to the cluster? */
    bool (*is_member)(const struct node_id *node, void *arg);
    /* Query the connected members for the blobs that they have under this tag. Call
     * copies_end_query() once, within COPIES_CONFIRM_MS. */
    void (*find_tag)(const char *tag, struct copies_query *q, void *arg);
    /* Returns the number of members including this node, or 0 without a member list. */
    size_t (*count_members)(void *arg);
    void *arg;
};

/* ERR_NOMEM */
ERR_RESULT enum err copies_new(const struct copies_config *cfg,
                               struct copies **out);
/* Call it before catalogue_free(). `k` may be NULL. */
void copies_free(struct copies *k);

/* Change copies_config.grace_ms. */
void copies_set_grace(struct copies *k, uint64_t ms);

/* Schedule a pass over all images. Call it when the catalogue has changed. */
void copies_reconcile(struct copies *k);

/* Keep a local blob as the replica of a new image. ERR_NOT_FOUND: the blob is not
 * complete. ERR_BUSY: another call for this version is running. */
void copies_keep(struct copies *k, const char *name, const char *version,
                 const struct hash *hash, catalogue_done_fn *done, void *arg);

/* Set the placement policy of a version, or remove it if `policy` is NULL. The errors
 * are those of catalogue_write(). */
void copies_set_policy(struct copies *k, const struct image *im,
                       const struct placement_policy *policy,
                       catalogue_done_fn *done, void *arg);
/* Returns false if the version has no policy. The strings in `out` are valid until the
 * next loop iteration. */
bool copies_get_policy(const struct copies *k, const struct image *im,
                       struct placement_policy *out);

enum copies_state {
    COPY_KEPT,    /* the node has a replica and keeps it */
    COPY_WANTED,  /* the node is chosen and will fetch a replica */
    COPY_SURPLUS, /* the node has a replica but is not chosen */
    COPY_NONE     /* the node has no replica and is not chosen */
};

struct copies_place {
    struct node_id node;
    const char *labels; /* valid until the next loop iteration */
    enum copies_state state;
    bool is_online;
    bool is_full;     /* it has no free space and is skipped */
    bool is_origin;   /* the image was added on this node */
    bool is_excluded; /* it lacks the labels of the policy */
    bool is_damaged;  /* this node only: its replica is damaged */
    bool is_guarded;  /* this node only: its replica is never surplus */
    bool is_refused;  /* this node only: it has no space for this guest */
};

/* The replicas of one version. With a policy, only nodes with its labels count. */
struct copies_count {
    size_t wanted;     /* 1 without a policy */
    size_t online;     /* replicas on nodes that are online */
    size_t possible;   /* nodes that can hold one; at most `wanted` */
    size_t excluded;   /* replicas on nodes without the labels */
    size_t unreported; /* members that have no entry in the catalogue */
    bool has_policy;
    bool has_no_match; /* no node has the labels of the policy */
    /* Too few replicas are online; without a policy, no node has one. */
    bool is_short;
};
void copies_count(struct copies *k, const struct image *im,
                  struct copies_count *out);

/* Describe a count that `is_short`, as in "debian:12 has 2 of 3 replicas", and add the
 * cause if the policy cannot be met. Thread: any. */
#define COPIES_TEXT_SIZE (2 * IMAGE_NAME_SIZE + 320)
void copies_describe(const struct image *im, const struct copies_count *count,
                     char out[static COPIES_TEXT_SIZE]);

/* Versions that have too few replicas. */
struct copies_shortage {
    uint64_t underreplicated;
    /* Those for which too few nodes can hold a replica. */
    uint64_t unsatisfiable;
    /* Describes the version with the fewest replicas; "": none. */
    char worst[COPIES_TEXT_SIZE];
    size_t worst_online;
};

/* Is this blob the replica of a version on this node? Then `ref` gets "NAME:VERSION". */
#define COPIES_REF_SIZE (2 * IMAGE_NAME_SIZE)
bool copies_find_replica(const struct copies *k, const struct hash *hash,
                         char ref[static COPIES_REF_SIZE]);

/* Delete a blob with its tags, as store_delete() does, unless it is the last replica of a
 * version. Other nodes have COPIES_CONFIRM_MS to confirm theirs. `done` may run inside the
 * call.
 *   ERR_CONFLICT  no node has confirmed a replica of the version `last_of` ("NAME:VERSION";
 *                 borrowed for the call, and "" with other results)
 *   ERR_BUSY      the node is still starting */
#define COPIES_CONFIRM_MS 3000
typedef void copies_deleted_fn(enum err e, const char *last_of, void *arg);
void copies_delete_blob(struct copies *k, const struct hash *hash,
                        copies_deleted_fn *done, void *arg);

/* Deliver the result of copies_config.find_tag(). Frees `q`. */
void copies_end_query(struct copies_query *q, const struct hash *found,
                      size_t len);
/* May the node confirm this tag to a member that queries it? Returns false for a
 * replica that is damaged or about to be released. */
bool copies_offers_tag(const struct copies *k, const char *tag);

/* Is this the tag "image:NAME:VERSION", by which a node keeps a replica? Only this module
 * may set such tags. Any thread. */
bool copies_parse_tag(const char *tag, char name[static IMAGE_NAME_SIZE],
                      char version[static IMAGE_NAME_SIZE]);
/* Does such a tag keep the replica of a version that is in the catalogue? */
bool copies_needs_tag(const struct copies *k, const char *tag);

struct copies_stats {
    uint64_t images;   /* versions in the catalogue */
    uint64_t kept;     /* replicas that this node keeps */
    uint64_t fetching; /* replicas that this node is fetching */
    struct copies_shortage shortage;
};
void copies_get_stats(const struct copies *k, struct copies_stats *out);

/* List the nodes that may hold a replica, in order of preference, followed by the
 * holders that lack the policy's labels. Fills in at most `max` and returns the total
 * number. */
size_t copies_places(struct copies *k, const struct image *im,
                     struct copies_place *out, size_t max);
