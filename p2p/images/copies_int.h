/* Shared by the files that implement copies.h. Calls point only to the right:
 *
 *     copies.c -> copies_release.c -> copies_holds.c -> copies_own.c
 *              -> reviews/changes.c ------------------>
 *              -> reviews/shortage.c
 *
 * A review decides about one version. A pass reviews the versions that are ready in the queue, and a
 * complete pass first queues all versions. Whatever changes an input of a review must queue the version.
 *
 * Thread: the loop. */
#pragma once

#include <jansson.h>

#include "base/clock.h"
#include "images/catalogue_int.h"
#include "images/copies.h"
#include "images/pins.h"
#include "images/reviews/review_queue.h"
#include "store/named/hold_kinds.h"
#include "store/store.h"
#include "transfers/hold.h"

/* The delay of a review that follows up on unfinished work. */
#define TICK_MS 1000

/* This node's state for one version. */
struct own_copy {
    struct hold hold;
    struct copies *copies;
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    bool was_listed; /* the image was in the catalogue of this cluster */
    bool is_leaving; /* a query is checking that another node has a replica */
    uint64_t size;   /* allocated bytes of the complete replica */
    struct progress_carry carry; /* added to the transfer's figures */
    size_t sources;              /* online holders at the last review */
    size_t fetchers; /* nodes that were fetching at the last review */
    /* KEPT: when the replica became surplus; 0 if it is not surplus. */
    uint64_t surplus_ms;
    bool is_publishing;              /* its entry is being written */
    uint64_t counted, counted_bytes; /* its share of `kept` and `kept_bytes` */
};

struct copies {
    struct copies_config cfg;
    struct survey survey;
    struct timer *timer;
    uint64_t tick_ms; /* when the timer fires */
    struct defer defer;
    struct store_watcher watcher;
    /* The catalogue's document at the last pass; zero before the first pass. */
    struct node_id doc;
    struct hold_table own;     /* struct own_copy */
    struct list removals;      /* struct removal */
    uint64_t kept, kept_bytes; /* of the replicas in the state KEPT */
    struct review_queue queue;
    uint64_t reviews;         /* since the start */
    bool is_due;              /* a pass is scheduled or running */
    bool has_changed_cluster; /* since startup */
    bool is_waiting;          /* see is_newcomer() */
    uint64_t joined_ms;       /* the first pass in this cluster */
    uint64_t pass_ms;         /* the start of the last pass */
    uint64_t complete_ms;     /* the start of the last complete pass */
    /* When another pass and another complete pass must start; 0 if none is needed. */
    uint64_t surveyed_ms; /* when a tick last surveyed the nodes */
    uint64_t next_pass_ms, next_complete_ms;
    uint64_t fingerprint; /* of the survey at the last complete pass */
    uint64_t quiet_ms;    /* no entry is written before this time */
    struct backoff quiet;
    struct progress_reporter progress;
    struct pins pins;
    bool is_full, is_publishing, is_reporting;
    /* In allocated bytes: the smallest image that did not fit, and the smallest that the node
     * refuses. */
    uint64_t unfit, full_from;
    bool is_closing;
    size_t alive; /* running calls to the store and catalogue */
};

/* ---- copies_own.c ---------------------------------------------------------*/

/* Make the timer fire at `at_ms` or earlier. */
void copies_schedule_tick(struct copies *k, uint64_t at_ms);
/* Start a pass at `at_ms` or earlier. */
void copies_schedule_pass(struct copies *k, uint64_t at_ms);
void copies_start_pass(struct copies *k);
/* Start a complete pass at `at_ms` or earlier. */
void copies_schedule_complete(struct copies *k, uint64_t at_ms);
/* Start one as soon as its pace allows. Its cost grows with the number of images, and a large
 * cluster changes all the time. */
void copies_request_complete(struct copies *k);
/* The earliest time of a pass with `size` steps, if the previous one started at `previous_ms`. */
uint64_t copies_paced_ms(uint64_t previous_ms, size_t size);
/* Queue a version as review_queue_add() does. With a time, this also schedules the pass. If memory
 * runs out, a complete pass follows. */
void copies_queue(struct copies *k, const char *name, const char *version,
                  uint64_t at_ms);
/* Review the version of a replica at once, or after TICK_MS. */
void own_review_now(struct own_copy *o);
void own_review_soon(struct own_copy *o);
/* Write an entry. Takes over the caller's reference to `metadata`. */
void copies_write_entry(struct copies *k, const char *key, json_t *metadata,
                        catalogue_done_fn *done, void *arg);
/* Record that an image of `size` bytes did not fit. The node still accepts smaller images, unless
 * it is nearly full. */
void copies_note_full(struct copies *k, uint64_t size);
/* Set the full flag if no space is free. Clear it only when more than 5 % is free and the image
 * would fit with its hash tree, so that placement does not flap. */
void copies_check_full(struct copies *k);
void copies_publish_node(struct copies *k);
struct own_copy *own_find(const struct copies *k, const char *name,
                          const char *version);
struct own_copy *own_make(struct copies *k, const char *name,
                          const char *version, const struct hash *hash);
/* Update `kept` and `kept_bytes` after a change of the state or size. */
void own_count(struct own_copy *o);
/* Build a key for look-ups in the catalogue. */
struct image own_image(const struct own_copy *o);
/* Is the version in the catalogue, with the content that this node has? */
bool own_is_listed(const struct own_copy *o);
/* Is it listed, but refused? The node then keeps the replica, but neither fetches nor releases it. */
bool own_lacks_signature(const struct own_copy *o);
/* The entry that reports this node's replica. Returns NULL if there is none. */
const struct catalogue_record *own_find_report(const struct copies *k,
                                               const struct image *im);
bool own_is_published(const struct own_copy *o);
/* Was the image deleted? Images of a former cluster are also missing from the catalogue, but
 * their replicas must be kept. An entry for this node's replica shows that the image was in the
 * catalogue before the node started. In that case, the missing image has been deleted. That
 * inference does not hold after the node joins a cluster, because the replica's entry may arrive
 * before the image's entry. */
bool own_is_deleted(const struct own_copy *o);
/* Is the version missing, while its deletion is unsettled or a channel names it? Such a version does
 * not count as deleted; see lifecycle/removals.h. */
bool own_awaits_restoration(const struct own_copy *o);
/* Remember that such a version belongs to this cluster. After a restore, the deletion of the
 * replica's entry can arrive before the settlement. */
void own_note_waiting(struct own_copy *o);
/* Switch the version to different content. The version's tag will move to the new content. If
 * the old content is refused or from a former cluster, it is kept as an ordinary file, because this node
 * may have its only copy. */
void own_change_content(struct own_copy *o, const struct hash *hash);
/* Account for a finished call. Returns false if the module is closing. */
bool copies_end_call(struct copies *k);
/* Publish or delete the entry that reports this node's replica. */
void own_publish(struct own_copy *o, bool is_kept);

/* ---- copies_holds.c -------------------------------------------------------*/

/* Describe the replica's latest transfer. Returns false if the transfer is no longer known. */
bool own_get_progress(const struct own_copy *o, struct progress_report *out);
/* Open `own`. ERR_NOMEM */
ERR_RESULT enum err copies_open_holds(struct copies *k);
void copies_publish_progress(struct copies *k);

/* ---- copies_release.c -----------------------------------------------------*/

void own_release(struct own_copy *o);
/* Start to release a surplus replica once the chosen nodes have held their replicas for the
 * grace period. */
void copies_check_surplus(struct copies *k, struct own_copy *o,
                          const struct assignment *a);

/* ---- reviews/changes.c ----------------------------------------------------*/

/* For catalogue.touched: queue what the record affects. An empty version stands for
 * copies_queue_offered(), which cannot run during an update. */
void copies_note_record(const struct catalogue_record *r, void *arg);
/* Queue the versions of a name for which a node has, or may now have, DEMAND_NEXT. */
void copies_queue_offered(struct copies *k, const char *name);
/* Remember whether the last survey_image(), which was of `r`, found DEMAND_NEXT. */
void copies_note_demand(struct copies *k, struct catalogue_record *r);
void copies_queue_all(struct copies *k);

/* ---- reviews/shortage.c ---------------------------------------------------*/

/* Record the result of a review. `count` is NULL for the loser of a conflict. */
void shortage_note(struct catalogue *c, struct catalogue_record *r,
                   const struct copies_count *count);
/* Takes time in proportion to the versions that have too few replicas, and to the overlays. */
void shortage_sum(const struct survey *s, struct copies_shortage *out);
