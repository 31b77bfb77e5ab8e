/* A lease guarantees that a VM can continue to read the disk that it started with.
 *
 * Each read of an image's address starts or renews a lease that lasts at least
 * LEASE_MS. While a lease lasts:
 *
 *   - The address serves the same bytes, even if the version is removed, is
 *     added again with other content, or loses a conflict. The node saves its
 *     leases in a file, so this holds across restarts and changes of cluster.
 *   - The catalogue lists the node as a reader of that content.
 *   - If the content is no longer in the catalogue, every node that has the
 *     complete blob protects it with the tag LEASE_TAG HASH, because the reader
 *     may lack parts. Without a cluster, only the reader sets the tag.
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

#define LEASE_MS (UINT64_C(24) * 3600 * 1000)
#define LEASE_TAG "image-lease:"

struct leases;
struct loop;
struct store;
struct workers;

struct leases_config {
    /* Borrowed, like all pointers here; must outlive the module. */
    struct loop *loop;
    struct workers *workers;
    struct store *store;
    struct catalogue *catalogue;
    const char *data_dir;
    struct node_id self;
};

/* Loads the leases of earlier runs. A file that cannot be read is logged.
 * ERR_NOMEM */
ERR_RESULT enum err leases_new(const struct leases_config *cfg,
                               struct leases **out);
/* Waits for running writes. Call it before catalogue_free(). May be NULL. */
void leases_free(struct leases *l);

/* Schedule a pass over the leases. Call it when the catalogue has changed. */
void leases_reconcile(struct leases *l);

/* The address of a disk. */
struct disk_address {
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    bool has_hash;
    struct hash hash;
};

/* Resolves the address for a read, and starts or renews its lease. The caller
 * has waited for catalogue_sync().
 *
 * ERR_OK: `a->hash` is the content to serve. `done` runs, possibly inside this
 * call, when the bytes may be served: a new lease is saved first. If saving
 * fails, the node logs that, tries again later, and still serves the disk.
 * On any other result `done` does not run:
 *   ERR_NOT_FOUND  neither the catalogue nor a lease has this content
 *   ERR_CONFLICT   the address has no hash and names a channel or "latest"
 *   ERR_NOMEM */
ERR_RESULT enum err leases_acquire(struct leases *l, struct disk_address *a,
                                   catalogue_done_fn *done, void *arg);

/* A node of the cluster that has a lease. */
struct lease_reader {
    struct node_id node;
    struct hash hash;
    uint64_t read_ms; /* wall clock; the latest read is up to an hour later */
};

/* Iterate over the readers of any content of this version, in no particular order.
 * Start with *it = 0. Returns false at the end. The iteration must finish within one
 * loop callback. */
bool leases_next_reader(const struct leases *l, const char *name,
                        const char *version, size_t *it,
                        struct lease_reader *out);
