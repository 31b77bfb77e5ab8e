/* Orphans: the overlays of a permanent member that has left the cluster. Their files often survive, as
 * when a hypervisor is reinstalled, so each full member turns their bases into doubts (doubts.h).
 *
 * Thread: the loop. */
#pragma once

#include "base/map.h"
#include "images/catalogue.h"

/* An overlay that would outlast the membership of its node. The pointers are valid until the next loop
 * iteration. */
struct lasting_overlay {
    const struct node_id *node;
    const char *name, *version; /* of the base */
    const struct hash *hash;
    const char *path; /* "": unknown, as for all overlays of a consumer */
};

/* Iterate over those of all present and former members. A consumer reports one for each base, even if
 * its overlays are temporary. Start with *it = 0. Returns false at the end. */
bool lasting_overlays_next(const struct catalogue *c, size_t *it,
                           struct lasting_overlay *out);

/* The wall-clock time at which a permanent member left this node's cluster; 0 for any other node. */
typedef uint64_t departure_fn(const struct node_id *node, void *arg);

struct orphans {
    /* Set by the owner. Borrowed; must outlive the module. */
    struct catalogue *catalogue;
    struct store *store;
    departure_fn *get_departure_ms;
    void (*settled)(void *arg); /* a base is no longer pending */
    void *arg;
    /* ---- */
    struct map bases; /* struct orphaned_base */
    size_t calls;     /* to the store and the catalogue */
};

void orphans_init(struct orphans *all);
/* Waits for running writes. */
void orphans_close(struct orphans *all);

/* Find the orphans in the catalogue. Call this as soon as the member list has changed, because the
 * leases of a removed node are purged soon afterwards. Returns true if there are new ones. */
bool orphans_collect(struct orphans *all);

/* Write the pending doubts whose base `is_known` accepts. It gets only the name, version and hash. The
 * next call repeats a write that has failed. */
typedef bool known_base_fn(const struct image *base, const void *arg);
void orphans_record(struct orphans *all, known_base_fn *is_known,
                    const void *arg);

/* Is this a base whose doubt is not written yet? */
bool orphans_await_doubt(const struct orphans *all, const struct hash *hash);
