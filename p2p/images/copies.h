/* The replicas of images: which ones this node holds, and which it should hold.
 *
 *     an image is added here      the node keeps its blob by setting a tag on it
 *     replicas are missing        the nodes that assignment.h chooses fetch and keep the image
 *     a replica is surplus        it becomes a cached file when all chosen nodes report
 *                                 their replicas and another node, when queried, confirms
 *                                 that it has a replica
 *     the image is deleted        the replica becomes a cached file at once
 *     the blob is damaged, or     the node does not count as a holder until it has
 *     its file is removed         fetched the blob again
 *     the node changes clusters   it keeps the replicas of the former cluster
 *
 * Each node decides for itself, based on the catalogue and on which nodes are online;
 * assignment.h has the rules.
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
#include "images/progress.h"
#include "images/survey.h"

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
    uint64_t grace_ms; /* a node that is offline this long is replaced */
    /* This node's labels, one "KEY=VALUE\n" line per label. */
    const char *labels;
    struct survey_cluster cluster;
    /* Query the other members for the blobs that they have under this tag. The callback
     * must call copies_note_response() for each match, and then copies_end_query() exactly once,
     * within COPIES_CONFIRM_MS. */
    void (*find_tag)(const char *tag, struct copies_query *q, void *arg);
    /* Another node's last response to a query for its progress, or NULL. May be NULL. */
    const struct progress_report *(*find_progress)(const struct node_id *node,
                                                   const struct hash *hash,
                                                   void *arg);
    void *arg;
};

/* May fail with ERR_NOMEM. */
ERR_RESULT enum err copies_new(const struct copies_config *cfg,
                               struct copies **out);
/* Call this before catalogue_free(). `k` may be NULL. */
void copies_free(struct copies *k);

/* Change copies_config.grace_ms. */
void copies_set_grace(struct copies *k, uint64_t ms);

/* Change copies_config.labels. */
void copies_set_labels(struct copies *k, const char *labels);

/* Schedule a pass over the versions that the latest changes affect. Call this when the catalogue has
 * changed. */
void copies_reconcile(struct copies *k);
/* Call this when the member list has changed, or a member has connected or disconnected. Other
 * changes of the online nodes are noticed within a few seconds. */
void copies_note_members(struct copies *k);

/* The module's view of the nodes, for drain.h. Valid until copies_free(). */
struct survey *copies_survey(struct copies *k);

/* Keep a local blob as the replica of a new image. The result is ERR_NOT_FOUND if the blob is
 * not complete. */
void copies_keep(struct copies *k, const char *name, const char *version,
                 const struct hash *hash, catalogue_done_fn *done, void *arg);

/* Set the placement policy of a version, or remove it if `policy` is NULL. The errors
 * are those of catalogue_write(). */
void copies_set_policy(struct copies *k, const struct image *im,
                       const struct placement_policy *policy,
                       catalogue_done_fn *done, void *arg);
/* As survey_policy(). The strings in `out` are valid until the
 * next loop iteration. */
bool copies_get_policy(const struct copies *k, const struct image *im,
                       struct placement_policy *out);

/* Set the policy that the versions of `name` get when they are added from now on, or remove that
 * policy if `policy` is NULL. The errors are those of catalogue_write(). */
void copies_set_later_policy(struct copies *k, const char *name,
                             const struct placement_policy *policy,
                             catalogue_done_fn *done, void *arg);
/* Returns false if there is no such policy. The strings in `out` are valid until the next loop
 * iteration. */
bool copies_get_later_policy(const struct copies *k, const char *name,
                             struct placement_policy *out);

struct copies_place {
    struct node_id node;
    const char *labels; /* valid until the next loop iteration */
    enum copies_state state;
    bool is_online;
    bool is_full;     /* the node has no free space, so placement skips it */
    bool is_origin;   /* the image was added on this node */
    bool is_excluded; /* the node lacks the labels that the policy requires */
    bool is_pinned;   /* the node has a pinned copy (pins.h) */
    bool is_ephemeral, is_draining;
    enum demand demand;
    /* The download of a replica that the node wants or holds, as the node last reported it. */
    bool has_progress;
    struct progress_report progress;
    bool is_damaged; /* the replica is damaged; set only for the local node */
};

/* This node's running or latest download of this content. Returns false if there is none. */
bool copies_get_progress(const struct copies *k, const struct hash *hash,
                         struct progress_report *out);
/* List the online nodes whose progress with this version must be queried, because the catalogue
 * does not have it. Returns their number, which is at most `max`. */
size_t copies_list_queried(struct copies *k, const struct image *im,
                           struct node_id *out, size_t max);

/* Count the replicas of one version, with the current view of the nodes. */
void copies_count(struct copies *k, const struct image *im,
                  struct copies_count *out);

/* Did the last review find that this entry of the catalogue has its replicas, that no node must fetch
 * it, and that it has no conflict? This is much cheaper than copies_count(). */
bool copies_is_settled(const struct image *im);

/* Describe a shortage of replicas, as in "debian:12 has 2 of 3 replicas". `count->is_short`
 * must be set. If the policy cannot be met, the text also gives the cause. Thread: any. */
#define COPIES_TEXT_SIZE (2 * IMAGE_NAME_SIZE + 400)
void copies_describe(const struct image *im, const struct copies_count *count,
                     char out[static COPIES_TEXT_SIZE]);

#define COPIES_NAMED_MAX 3

/* Versions that have too few replicas. */
struct copies_shortage {
    /* Versions without an online replica, and the first COPIES_NAMED_MAX of them, as in
     * "debian:12, debian:13". */
    uint64_t unreadable;
    char unreadable_names[COPIES_NAMED_MAX * (2 * IMAGE_NAME_SIZE + 2)];
    uint64_t underreplicated;
    /* Underreplicated versions for which too few nodes can hold a replica. */
    uint64_t unsatisfiable;
    uint64_t missing; /* replicas, summed over the underreplicated versions */
    /* Describes the version with the fewest replicas; "" if no version has too few. */
    char worst[COPIES_TEXT_SIZE];
};

/* Is this blob the replica of a version on this node? If so, `ref` is set to "NAME:VERSION". */
#define COPIES_REF_SIZE (2 * IMAGE_NAME_SIZE)
bool copies_find_replica(const struct copies *k, const struct hash *hash,
                         char ref[static COPIES_REF_SIZE]);

/* Delete a blob with its tags, as store_delete() does, unless it is the last replica of a
 * version. Other nodes have COPIES_CONFIRM_MS to confirm that they have a replica. `done` may
 * run inside the call. Unless `naming` is NULL, store_delete_name() replaces the deletion, and
 * borrows it.
 *   ERR_CONFLICT  no node has confirmed a replica of the version `last_of`
 *   ERR_BUSY      the node is still starting
 * `last_of` has the form "NAME:VERSION" and is valid only during the callback. It is "" unless
 * the result is ERR_CONFLICT. */
#define COPIES_CONFIRM_MS 3000
struct name_deletion;
typedef void copies_deleted_fn(enum err e, const char *last_of, void *arg);
void copies_delete_blob(struct copies *k, const struct hash *hash,
                        const struct name_deletion *naming,
                        copies_deleted_fn *done, void *arg);

/* For copies_config.find_tag(): `node` has responded that it has the blob `found` under the tag. */
void copies_note_response(struct copies_query *q, const struct node_id *node,
                          const struct hash *found);
/* All responses have been noted. Frees `q`. */
void copies_end_query(struct copies_query *q);
/* When a member queries this tag, may the node confirm that it has the blob? Returns false for
 * a replica that is damaged or about to be released, and for the copy of a consumer. */
bool copies_offers_tag(const struct copies *k, const char *tag);

/* Does this "image:" tag keep the replica of a version that is in the catalogue? */
bool copies_needs_tag(const struct copies *k, const char *tag);

struct copies_stats {
    uint64_t images;     /* versions in the catalogue */
    uint64_t kept;       /* replicas that this node keeps */
    uint64_t fetching;   /* replicas that this node is fetching */
    uint64_t kept_bytes; /* that the kept replicas occupy, without holes */
    uint64_t reviews;    /* of single versions, since the start */
    struct copies_shortage shortage;
};
void copies_get_stats(const struct copies *k, struct copies_stats *out);

/* List the nodes that may hold a replica, in order of preference, followed by the draining
 * nodes and the holders that lack the policy's labels. Fills in at most `max` elements and returns the total number of
 * nodes. */
size_t copies_places(struct copies *k, const struct image *im,
                     struct copies_place *out, size_t max);
