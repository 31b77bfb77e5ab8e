/* Boot profiles: this module records which parts of an image the first VM reads while it boots. It
 * publishes that list in the catalogue, so that other nodes can fetch those parts first.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "images/catalogue.h"

struct boot_profiles;
struct loop;
struct store;
struct transfer_request;
struct transfers;
struct workers;

struct boot_profiles_config {
    struct loop *loop; /* borrowed, like all pointers here */
    struct catalogue *catalogue;
    struct store *store;
    struct transfers *transfers;
    struct workers *workers;
    const char *data_dir;
    /* When a VM starts, prefetch the image that is usually booted next; see prediction.h. */
    bool prefetches;
};

/* If the image has a boot profile, make the transfer fetch the profile's byte ranges first.
 * `rq` borrows the ranges until the next loop iteration. */
void boot_profiles_prioritize(const struct catalogue *c,
                              const struct hash *hash,
                              struct transfer_request *rq);

/* The bytes of the image that its boot profile covers; 0 if it has no profile. */
uint64_t boot_profiles_size(const struct catalogue *c, const struct image *im);

/* May fail with ERR_NOMEM. */
ERR_RESULT enum err boot_profiles_new(const struct boot_profiles_config *cfg,
                                      struct boot_profiles **out);
/* Change boot_profiles_config.prefetches. */
void boot_profiles_set_prefetch(struct boot_profiles *b, bool prefetches);
/* Call this before catalogue_free(). `b` may be NULL. */
void boot_profiles_free(struct boot_profiles *b);

/* Counters since boot_profiles_new(). */
struct boot_profiles_stats {
    uint64_t hits;       /* reads of disks that were at least partly local */
    uint64_t misses;     /* reads of disks with no local data */
    uint64_t prefetched; /* images that were prefetched */
    uint64_t
        prefetches_used; /* prefetched images from which a VM then started */
};
void boot_profiles_get_stats(const struct boot_profiles *b,
                             struct boot_profiles_stats *out);

/* Record that a VM reads `len` bytes of its disk. Only a read with `is_start` counts as a boot for
 * prefetching, because running VMs read too. If `is_local` is false, this node has no part
 * of the disk, and the function starts a transfer. `base` becomes the transfer's base (see
 * transfer.h) and may be NULL. */
void boot_profiles_read(struct boot_profiles *b, const struct image *im,
                        uint64_t offset, uint64_t len, bool is_start,
                        bool is_local, const struct hash *base);
