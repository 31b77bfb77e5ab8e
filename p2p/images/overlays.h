/* The registrations of overlays: files that store the writes of a VM, and read everything else
 * from an image, their base.
 *
 * A registration belongs to the node that accepted it. That node saves it in a file, so that it
 * survives restarts and changes of cluster, and publishes it in the catalogue. It counts, also
 * while its node is offline, until:
 *
 *   - its node has proof that the file was deleted (overlay_file.h);
 *   - a client of any member unregisters it; or
 *   - its node is no longer a member.
 *
 * If the header of the file changes to another version, a new registration replaces the old one. If
 * it no longer needs any image, the registration is detached: it neither counts nor is published.
 *
 * leases.h keeps the base of a registered overlay readable after its version is removed.
 *
 * Thread: the loop. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "images/catalogue.h"

#define OVERLAYS_MAX 4096 /* registrations of one node */
#define OVERLAY_ID_SIZE 17
#define OVERLAY_HOST_SIZE 65
#define OVERLAY_PATH_SIZE 1024

struct overlays;
struct workers;

/* Whether the node of an overlay has the base of a removed version (removed_bases.h). */
enum base_state {
    BASE_PENDING, /* the version is not removed, or the node is fetching it */
    BASE_COMPLETE,
    BASE_STALLED,    /* the node has no space, or the transfer was cancelled */
    BASE_UNAVAILABLE /* no online node has supplied it */
};

struct registered_overlay {
    char id[OVERLAY_ID_SIZE]; /* random hex digits */
    struct node_id node;
    /* The base. */
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    struct hash hash;
    uint64_t size; /* bytes */
    /* The overlay's address of its base has no hash, so the version must not get other content. */
    bool is_by_name;
    enum base_state base;
    /* The file. Both strings are "" until the value of another node's entry has arrived. */
    char host[OVERLAY_HOST_SIZE], path[OVERLAY_PATH_SIZE];
    uint64_t registered_ms; /* wall clock */
    bool is_visible;        /* the node found the file at its latest check */
    bool is_detached;
    bool is_temporary; /* its deletion leaves no doubt (lifecycle/doubts.h) */
    bool is_ended;     /* private */
};

struct overlays_config {
    /* Borrowed, like all pointers here; must outlive the module. */
    struct loop *loop;
    struct workers *workers;
    struct catalogue *catalogue;
    const char *data_dir;
    struct node_id self;
    bool (*is_member)(const struct node_id *node, void *arg);
    bool (*is_online)(const struct node_id *node, void *arg);
    /* A file that is not temporary was deleted, perhaps by a move to another file system. */
    void (*may_have_moved)(const struct registered_overlay *r, void *arg);
    void (*changed)(void *arg); /* a registration of this node began or ended */
    void *arg;
};

/* Loads the registrations of earlier runs. If the file cannot be read, a warning is logged, and
 * they are restored from the catalogue. May fail with ERR_NOMEM. */
ERR_RESULT enum err overlays_new(const struct overlays_config *cfg,
                                 struct overlays **out);
/* Waits for running writes. Call this before catalogue_free(). `o` may be NULL. */
void overlays_free(struct overlays *o);

/* Call this when the catalogue has changed. */
void overlays_reconcile(struct overlays *o);

/* Check the files of this node now, as before a deletion. `done` may run inside the call, and waits only
 * a few seconds for a file system that hangs. The errors are ERR_NOMEM and ERR_CLOSED. */
void overlays_refresh(struct overlays *o, catalogue_done_fn *done, void *arg);

/* A zeroed filter matches all registrations. The pointers are borrowed. */
struct overlay_filter {
    const char *id, *name, *version, *path;
    const struct hash *hash;
    bool is_own; /* only those of this node */
    /* Include the ended registrations of this demoted node that still count on the members. */
    bool includes_stranded;
    bool includes_detached;
    /* Skip those of this node whose file is missing, if another online node has a replica of the base. */
    bool needs_local_copy;
};

/* Iterate over the registrations that count, those of this node first. Start with *it = 0. Returns
 * NULL at the end. The iteration and the use of its results must finish within one loop callback. */
const struct registered_overlay *overlays_next(const struct overlays *o,
                                               const struct overlay_filter *f,
                                               size_t *it);

/* `r` must be a registration of this node, from overlays_next(). The iteration may continue. */
void overlays_set_base(struct overlays *o, const struct registered_overlay *r,
                       enum base_state state);

/* Register the overlay that `r` describes from `name` to `path`, and set `r->id`. `file_id` is as
 * in overlay_file.h, or "". The call ends this node's earlier registrations of the same host, path
 * and base; with `replaces`, also those of another base. A temporary registration needs `replaces`
 * to end one that is not temporary. A registration whose file may have been
 * moved away is not ended: " (moved)" is appended to its path. It ends when that file is registered.
 *
 * `done` runs when the node has checked the file and saved the registration, possibly inside
 * this call. After an error of the file system, the registration counts, and the node tries again
 * to save it.
 *   ERR_LIMIT  the node has OVERLAYS_MAX registrations */
void overlays_register(struct overlays *o, struct registered_overlay *r,
                       const char *file_id, bool replaces,
                       catalogue_done_fn *done, void *arg);

/* End the matching registrations of all nodes. `done` may run inside the call. The errors are
 * those of catalogue_write(), and ERR_NOT_FOUND if none matches. */
void overlays_unregister(struct overlays *o, const struct overlay_filter *f,
                         catalogue_done_fn *done, void *arg);

/* Is this an absolute path that fits into a registration, and that is safe to print? Thread: any. */
bool overlay_path_is_valid(const char *path);
