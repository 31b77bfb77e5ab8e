/* Boot profiles: this module records which parts of an image the first VM reads while
 * it boots, and publishes them in the catalogue. Other nodes then fetch those parts
 * first. A disk that was read stays on the node for a day, because the VM may start
 * again.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "images/catalogue.h"

struct boots;
struct loop;
struct store;
struct transfer_request;
struct transfers;

struct boots_config {
    struct loop *loop; /* borrowed, like all pointers here */
    struct catalogue *catalogue;
    struct store *store;
    struct transfers *transfers;
    /* When a VM starts, prefetch the image that usually starts next (prediction.h). */
    bool fetches_ahead;
};

/* Make the transfer fetch the image's boot profile first, if there is one. `rq` borrows
 * the ranges until the next loop iteration. */
void boots_come_first(const struct catalogue *c, const struct hash *hash,
                      struct transfer_request *rq);

/* ERR_NOMEM */
ERR_RESULT enum err boots_new(const struct boots_config *cfg,
                              struct boots **out);
/* Change boots_config.fetches_ahead. */
void boots_set_ahead(struct boots *b, bool fetches_ahead);
/* Call it before catalogue_free(). `b` may be NULL. */
void boots_free(struct boots *b);

/* Counters since boots_new(). */
struct boots_stats {
    uint64_t here;       /* reads of disks that were at least partly local */
    uint64_t away;       /* reads of other disks */
    uint64_t ahead;      /* images that were prefetched */
    uint64_t ahead_used; /* prefetched images from which a VM then started */
};
void boots_get_stats(const struct boots *b, struct boots_stats *out);

/* Record that a VM reads `len` bytes of its disk. Unless some of the disk `is_local`,
 * start a transfer with `base` as in transfer.h; `base` may be NULL. */
void boots_read(struct boots *b, const struct image *im, uint64_t offset,
                uint64_t len, bool is_local, const struct hash *base);
