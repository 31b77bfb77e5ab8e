/* A lease guarantees that a VM can continue to read the disk that it started with.
 *
 * A VM reads its disk from an address, which consists of the image's name, its version and
 * optionally its hash. Each read starts or renews a lease that lasts at least LEASE_MS. While a
 * lease lasts:
 *
 *   - The address serves the same bytes, even if the version is removed, is
 *     added again with other content, or loses a conflict. The node saves its
 *     leases in a file, so this guarantee survives restarts and changes of cluster.
 *   - The catalogue lists the node as a reader of that content.
 *   - If the content is no longer in the catalogue, the nodes that had a replica keep it under a
 *     tag, because the reading node may still need to fetch parts of the blob. So does a node that
 *     uses the disk. Other copies get no tag, so that they are as easy to delete as before. The tag
 *     is "image-lease:" followed by the hash.
 *
 * A lease also records whether VMs use its disk now (disk_use.h). While a disk is in use, its lease
 * does not expire, and the store neither evicts nor prunes its blob, complete or not. usage.h reads
 * what the nodes have published about the use of their disks.
 *
 * The base of a registered overlay (overlays.h) is kept in the same ways without a read, for as
 * long as the registration counts. A doubtful base (lifecycle/doubts.h) stays readable too.
 *
 * Under a protected name, these guarantees apply only to content that signed_disks.h allows.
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
#include "images/disk_use.h"

#define LEASE_MS (UINT64_C(24) * 3600 * 1000)

struct leases;
struct loop;
struct overlays;
struct store;
struct survey;
struct transfers;
struct workers;

struct leases_config {
    /* Borrowed, like all pointers here; must outlive the module. */
    struct loop *loop;
    struct workers *workers;
    struct store *store;
    struct catalogue *catalogue;
    struct overlays *overlays;   /* may be NULL */
    struct transfers *transfers; /* required with `overlays` */
    struct survey *survey;       /* likewise */
    const char *data_dir;
    struct node_id self;
    /* See departure_fn in lifecycle/orphans.h. May be NULL. */
    uint64_t (*get_departure_ms)(const struct node_id *node, void *arg);
    void *arg;
};

/* Loads the leases of earlier runs. If the lease file cannot be read, a warning is logged. May
 * fail with ERR_NOMEM. */
ERR_RESULT enum err leases_new(const struct leases_config *cfg,
                               struct leases **out);
/* Waits for running writes. Call this before catalogue_free(). `l` may be NULL. */
void leases_free(struct leases *l);

/* Schedule a pass over the leases. Call this when the catalogue has changed. */
void leases_reconcile(struct leases *l);
/* The same after a change of the registered overlays. A consumer leases their bases at once. */
void leases_note_overlays(struct leases *l);
/* Call this as soon as the member list has changed. */
void leases_note_members(struct leases *l);

/* The address of a disk. */
struct disk_address {
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    bool has_hash;
    struct hash hash;
    bool keeps_name; /* the hash must not select an image of another name */
};

/* Resolves the address for a read, and starts or renews its lease. The caller must first wait
 * for catalogue_sync().
 *
 * If the result is ERR_OK, `a->hash` is the content to serve. `done` runs when the bytes may be
 * served, possibly inside this call. A new lease is saved before `done` runs. If saving fails,
 * the node logs the error, tries again later, and still serves the disk. If the result is one
 * of these errors, `done` does not run:
 *   ERR_NOT_FOUND  neither the catalogue, a lease nor an overlay has this content, or it is refused
 *   ERR_CONFLICT   the address has no hash and names a channel or "latest"
 *   ERR_NOMEM */
ERR_RESULT enum err leases_acquire(struct leases *l, struct disk_address *a,
                                   catalogue_done_fn *done, void *arg);

/* An overlay of this node was deleted, and may have been moved. The node remembers that, also across
 * restarts, until the catalogue has a doubt for the base. */
void leases_raise_doubt(struct leases *l, const char *name, const char *version,
                        const struct hash *hash);
/* Release the doubts of a version in the background. `hash` is NULL for any content. Returns whether
 * the catalogue had one. */
bool leases_release_doubts(struct leases *l, const char *name,
                           const char *version, const struct hash *hash);

/* May this content become the base of a new overlay, as far as signatures are concerned? */
bool leases_allow_overlay(const struct leases *l, const char *name,
                          const char *version, const struct hash *hash);

/* The next five functions report the use of a disk. `a` must be the result of a successful
 * leases_acquire(); only leases_release() also accepts any other address. */

/* A connection, such as one of NBD, begins or ends. The calls must be paired. */
void leases_open(struct leases *l, const struct disk_address *a);
void leases_close(struct leases *l, const struct disk_address *a);
/* Create or renew the handle of a client that has no connection; it lapses after USE_HANDLE_MS.
 * `client` is any string that identifies the client. */
void leases_renew(struct leases *l, const struct disk_address *a,
                  const char *client);
void leases_release(struct leases *l, const struct disk_address *a,
                    const char *client);
/* A client has read the disk over HTTP. */
void leases_note_read(struct leases *l, const struct disk_address *a);

/* Has a client created a handle since the latest leases_note_read()? */
bool leases_has_unread_handle(const struct leases *l,
                              const struct disk_address *a);

/* Call this when the node begins to stop. Connections that end afterwards were cut off by the
 * node, so their disks remain in use. `l` may be NULL. */
void leases_stop(struct leases *l);

/* The use of this content of this version on this node. `a->has_hash` is ignored. */
struct use_report leases_get_use(const struct leases *l,
                                 const struct disk_address *a);
/* Has the last VM closed this disk? The use is still reported for USE_CLOSE_MS. `a` is a result of
 * leases_next_use(). */
bool leases_use_has_ended(const struct leases *l, const struct disk_address *a);
/* Iterate, in no particular order, over the disks that are in use on this node. Each combination of
 * name, version and hash appears once. Start with *it = 0. Returns NULL at the end. */
const struct disk_address *leases_next_use(const struct leases *l, size_t *it,
                                           struct use_report *out);

/* Is this a recent replica of a removed version that a lease or an overlay needs? Its tag may be pending. */
bool leases_need_base(const struct leases *l, const struct hash *hash);

/* A node of the cluster that has a lease. */
struct lease_reader {
    struct node_id node;
    struct hash hash;
    /* Wall-clock time of a recent read; the latest read may be up to an hour later. */
    uint64_t read_ms;
    bool
        has_overlay; /* the node is a consumer, and the content is the base of one of its overlays */
};

/* Iterate, in no particular order, over the nodes that have a lease on this version, whichever
 * content they read. Start with *it = 0. Returns false at the end. The iteration must finish
 * within one loop callback. */
bool leases_next_reader(const struct leases *l, const char *name,
                        const char *version, size_t *it,
                        struct lease_reader *out);
