/* The reasons for which the store keeps blobs: listing them, and taking over those of another node.
 *
 * Thread: the loop. Callbacks run there, once, and inside the call only if memory runs out. Queries
 * run as scans (store/scan.h). The errors are ERR_IO, ERR_NOMEM and ERR_CLOSED. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "store/store.h"

/* The numbers are part of /firn/drain/1. */
enum store_reason_kind {
    REASON_KEPT = 0, /* a user has requested the blob; `name` may be "" */
    REASON_NAME = 1, /* a user has added the blob here, under `name` */
    REASON_TAG = 2,  /* `name` is a tag of the blob */
    REASON_VALUE =
        3, /* an entry of the document `doc`, called `name`, names it */
    /* Only store_find_reasons() reports the remaining kinds. */
    REASON_CACHED = 4,
    REASON_FILE = 5 /* the row of the file `name` holds the blob */
};

struct store_reason {
    enum store_reason_kind kind;
    struct hash hash;
    char name[STORE_NAME_MAX + 1];
    struct node_id doc;
    struct node_id writer; /* of a file */
    char key[STORE_NAME_MAX +
             1];       /* of the entry; "" if it is longer, or not text */
    uint64_t set_ms;   /* of a name or tag; wall clock */
    uint64_t bytes;    /* allocated, including the files of a collection */
    uint64_t children; /* distinct files of a collection */
    bool is_sequence;
    /* Of a file: `name` is complete, and its current version is this content. */
    bool is_current;
    bool
        is_superseded; /* of a value (superseded.h); set only in the reasons of one blob */
    bool
        is_damaged; /* the blob or one of its files was complete, and no longer is */
};

/* The reasons of one blob are adjacent, tags first; those of files come last. `at` is borrowed for the call. */
typedef void store_reasons_fn(enum err e, const struct store_reason *at,
                              size_t len, void *arg);

/* A position in the inventory. A zeroed struct is the beginning. */
struct store_inventory {
    bool is_complete; /* the latest page was the last one */
    /* The remaining fields are private. */
    bool is_at_values;
    struct hash after;
    int64_t doc;
    struct buf place; /* author and key of the latest entry */
};

/* Read the next page, which may be empty: first the blobs that users and tags keep, then the values of
 * documents. Cached files and unfinished downloads are left out. `at` is borrowed until `done`. */
void store_read_inventory(struct store *s, struct store_inventory *at,
                          store_reasons_fn *done, void *arg);
void store_inventory_clear(struct store_inventory *at);

/* List the reasons of a blob, and those of the collections that contain it. A blob that a user keeps
 * has one such reason, however many names it has. The list is empty if the store lacks the blob.
 * The sizes, the children and the damage of blobs are not reported.
 * `is_cancelled` may be NULL; it is borrowed until `done`, and ends the search with ERR_CANCELLED. */
void store_find_reasons(struct store *s, const struct hash *h,
                        const atomic_bool *is_cancelled, store_reasons_fn *done,
                        void *arg);

/* Append to `out`, as a sorted array of struct hash: the blob itself, the collections that list it, and
 * the ids of the documents that have it as a value. `out` is borrowed until `done`. */
void store_find_containers(struct store *s, const struct hash *h,
                           struct buf *out, store_done_fn *done, void *arg);

/* How this store relates to a reason of another node. */
enum store_standing {
    STANDING_MISSING, /* store_take_reason() is needed, after a transfer */
    STANDING_HELD, /* the content is on disk, and is kept for such a reason */
    STANDING_COPY, /* a user keeps the content here, under the same name, as a download */
    STANDING_CONFLICT, /* the tag names other content here */
    STANDING_NO_DOCUMENT
};

/* Write the standing of each reason to `out`. If a later tag of this store names other content, the
 * reason is changed to REASON_KEPT, because its tag is outdated. Both arrays are borrowed until
 * `done`. Names and tags count as present if they are at most `slack_ms` older. */
void store_check_reasons(struct store *s, struct store_reason *at, size_t len,
                         uint64_t slack_ms, enum store_standing *out,
                         store_done_fn *done, void *arg);

/* Keep a complete blob for this reason, which is copied. A name or tag keeps its time. Further errors:
 *   ERR_MISMATCH   the tag names other content
 *   ERR_NOT_FOUND  the store lacks the blob, or the entry of the value */
void store_take_reason(struct store *s, const struct store_reason *r,
                       store_done_fn *done, void *arg);

/* [loop] Like store_tag_hold(), but ERR_MISMATCH if the tag names other content. */
void store_take_hold(struct store *s, const struct store_tag *tag,
                     store_done_fn *done, void *arg);
