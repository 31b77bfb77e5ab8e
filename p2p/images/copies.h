/* The copies of images: which this node has, and should have.
 *
 *     an image is added here      the node keeps it, by a tag
 *     copies are wanted           the nodes that placement.h chooses fetch and keep it
 *     a copy is not wanted here   it becomes a by-product, as soon as enough nodes that
 *                                 were chosen before this one say that they keep theirs
 *                                 and one node confirms it when it is asked
 *     there is no policy          every holder keeps its replica
 *     the image is deleted        the replica becomes a by-product at once
 *     the blob is damaged, or     the node no longer counts as a holder until it has
 *     its file is removed         fetched the blob again
 *     the node changes clusters   it keeps the replicas of the former one
 *
 * While the catalogue is guarded (catalogue.h), non-members write it. Then:
 *
 *   - The node never gives up the replica of an image that was added here, or one from a
 *     former cluster.
 *   - A replica that only another node has requested is a "guest". The node takes a new
 *     guest only if all guests then use at most half of the space that it could give them.
 *
 * Each node decides for itself, from the catalogue and from which nodes are there. A node
 * that was gone for the grace time is replaced. A node that sees half of the others or fewer
 * changes nothing, since it may be the one that is cut off.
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
    struct loop *loop; /* borrowed, as all here; must outlive */
    struct catalogue *catalogue;
    struct store *store;
    struct transfers *transfers;
    struct node_id self;
    uint64_t grace_ms;  /* a node that is gone for so long is replaced */
    const char *labels; /* of this node: "KEY=VALUE\n" for each */
    /* Is this node connected to that one, or to one that is? */
    bool (*is_there)(const struct node_id *node, void *arg);
    /* Does it belong to the cluster? */
    bool (*is_member)(const struct node_id *node, void *arg);
    /* Ask the connected members which blobs they have under this tag, and call
     * copies_end_query() once, within COPIES_CONFIRM_MS. */
    void (*find_tag)(const char *tag, struct copies_query *q, void *arg);
    /* Including this node; 0: there is no list of members. */
    size_t (*count_members)(void *arg);
    void *arg;
};

/* ERR_NOMEM */
ERR_RESULT enum err copies_new(const struct copies_config *cfg,
                               struct copies **out);
/* Before the catalogue. May be NULL. */
void copies_free(struct copies *k);

/* As copies_config.grace_ms, from now on. */
void copies_set_grace(struct copies *k, uint64_t ms);

/* The catalogue has changed. */
void copies_look(struct copies *k);

/* This node keeps a copy of a new image, whose blob it has. ERR_NOT_FOUND: not all of it */
void copies_keep(struct copies *k, const char *name, const char *version,
                 const struct hash *hash, catalogue_done_fn *done, void *arg);

/* So many copies are wanted from now on; NULL removes the policy. Errors of
 * catalogue_write(). */
void copies_wish(struct copies *k, const struct image *im,
                 const struct placement_wish *wish, catalogue_done_fn *done,
                 void *arg);
/* False: nothing was said. Borrowed until the loop turns. */
bool copies_get_wish(const struct copies *k, const struct image *im,
                     struct placement_wish *out);

enum copies_state {
    COPY_KEPT,    /* it has a copy, and keeps it */
    COPY_WANTED,  /* it will have one */
    COPY_SURPLUS, /* it has one, and lets it go as soon as others have theirs */
    COPY_NONE     /* it may have one when others are gone */
};

struct copies_place {
    struct node_id node;
    const char *labels; /* borrowed until the loop turns */
    enum copies_state state;
    bool is_there;
    bool is_full;     /* it has no room, and is passed over */
    bool is_origin;   /* the image was added there */
    bool is_excluded; /* it lacks the labels of the policy */
    bool is_damaged;  /* its replica is; known of this node only */
    bool is_guarded;  /* its replica is never surplus; likewise */
    bool is_refused;  /* it has no space for this guest; likewise */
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
    bool is_short; /* too few are online; without a policy: no node has one */
};
void copies_count(struct copies *k, const struct image *im,
                  struct copies_count *out);

/* For a count that `is_short`: "debian:12 has 2 of 3 replicas", with the cause if the policy
 * cannot be met. Any thread. */
#define COPIES_TEXT_SIZE (2 * IMAGE_NAME_SIZE + 320)
void copies_describe(const struct image *im, const struct copies_count *count,
                     char out[static COPIES_TEXT_SIZE]);

/* Versions that have too few replicas. */
struct copies_shortage {
    uint64_t underreplicated;
    uint64_t unsatisfiable; /* of these: too few nodes can hold a replica */
    char worst
        [COPIES_TEXT_SIZE]; /* describes the one with the fewest; "": none */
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

/* The result of copies_config.find_tag(); frees `q`. */
void copies_end_query(struct copies_query *q, const struct hash *found,
                      size_t len);
/* May a member that asks for this tag be told of it? False for a replica that is damaged or
 * about to be given up. */
bool copies_offers_tag(const struct copies *k, const char *tag);

/* Is this the tag "image:NAME:VERSION", by which a node keeps a replica? Only this module
 * may set such tags. Any thread. */
bool copies_parse_tag(const char *tag, char name[static IMAGE_NAME_SIZE],
                      char version[static IMAGE_NAME_SIZE]);
/* Does such a tag keep the replica of a version that is in the catalogue? */
bool copies_needs_tag(const struct copies *k, const char *tag);

struct copies_stats {
    uint64_t images;   /* versions in the catalogue */
    uint64_t kept;     /* of these, the copies that this node keeps */
    uint64_t fetching; /* and those that it fetches to keep them */
    struct copies_shortage shortage;
};
void copies_get_stats(const struct copies *k, struct copies_stats *out);

/* All nodes that may have copies, the first choice first; then those that have one without
 * the labels of the policy. Returns how many there are; at most `max` are filled in. */
size_t copies_places(struct copies *k, const struct image *im,
                     struct copies_place *out, size_t max);
