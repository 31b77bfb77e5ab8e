/* The steps before a VM reads its disk, whichever protocol it uses:
 *
 *     wait for the catalogue -> lease the address -> choose a base among the local versions
 *
 * The caller then opens the blob, or pulls it with that base, and reports each read.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "images/catalogue.h"
#include "images/leases.h"
#include "store/store.h"

struct boot_profiles;

/* All pointers are borrowed. */
struct disk_modules {
    struct store *store;
    struct catalogue *catalogue;
    struct leases *leases;
    struct boot_profiles *profiles;
};

struct disk {
    /* Set by the caller; the other fields must be zero. */
    struct disk_modules modules;
    struct disk_address address;
    /* Called after each wait. If it returns false, the modules may have been freed, and
     * disk_resolve() ends with ERR_CLOSED. */
    bool (*is_wanted)(void *arg);
    catalogue_done_fn *done;
    void *arg;

    /* The results; `address.hash` is the content to serve. */
    bool is_listed; /* the catalogue has this content; `image` is its entry */
    /* The string pointers in `image` must not be used. After ERR_CONFLICT, `image` is the
     * version that the channel points to. */
    struct image image;
    bool is_local; /* the store has at least a part of the content */
    bool has_base;
    struct hash base; /* as transfer_request.base */
};

/* `d` must stay in place until `done` has run, which may happen inside this call. The errors are
 * ERR_CLOSED and those of leases_acquire() and store_look_up(). */
void disk_resolve(struct disk *d);

/* Record a read in the boot profile. If no part of the disk is local, start its transfer with the
 * ranges of the profile first. `len` may be 0. `is_start`: the read shows that a VM is starting. */
void disk_note_read(const struct disk *d, uint64_t offset, uint64_t len,
                    bool is_start);

/* [worker] Hash the held groups of [begin, end) that are holes, so that blob_find_run() reports
 * them as zeros. A hole alone proves nothing, because missing and lost groups are holes too. After
 * an error, fewer zeros are known. The first call takes up to 0.3 s for each GiB. */
void disk_verify_holes(struct blob *b, uint64_t begin, uint64_t end);
