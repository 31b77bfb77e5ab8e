/* Doubtful bases. A move to another file system deletes the original file, so the deletion of an
 * overlay does not prove that its base is unneeded. The entry doubt/NAME/VERSION/HASH/ records this
 * doubt, once for all overlays of a base; leases.c creates it, and so does orphans.c.
 *
 * The entry does not keep the version. After the version is removed, its disk stays readable, and one
 * full member, the holder, keeps the blob as a spared file (store/eviction.h). The doubt ends when
 * the holder deletes the blob, or when a client releases it.
 *
 * Thread: the loop. A pointer to a doubt is valid until the next loop iteration. */
#pragma once

#include "base/map.h"
#include "images/overlays.h"
#include "images/survey.h"
#include "transfers/hold.h"

struct doubt {
    char id[OVERLAY_ID_SIZE]; /* hex digits, derived from the key */
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    struct hash hash;
    uint64_t size, allocated; /* bytes; 0 until there is a holder */
    struct node_id node;      /* that had the first of the overlays */
    struct node_id holder;    /* zero: none */
};

/* A zeroed filter matches the doubts of all removed versions. The pointers are borrowed. */
struct doubt_filter {
    const char *id, *name, *version;
    const struct hash *hash;
    bool includes_listed; /* versions that are still in the catalogue */
};

/* Start with *it = 0. Returns NULL at the end. */
const struct doubt *doubts_next(const struct catalogue *c,
                                const struct doubt_filter *f, size_t *it);
/* The only match, or NULL if there is none or the matches have different contents. */
const struct doubt *doubts_find(const struct catalogue *c,
                                const struct doubt_filter *f);

/* Write or delete the entry. `d` is copied. The errors are those of catalogue_write(). */
void doubt_write(struct catalogue *c, const struct doubt *d,
                 catalogue_done_fn *done, void *arg);
void doubt_release(struct catalogue *c, const struct doubt *d,
                   catalogue_done_fn *done, void *arg);
/* Write the entry with catalogue_create_dated(). */
void doubt_create(struct catalogue *c, const struct doubt *d, uint64_t date_ms,
                  catalogue_done_fn *done, void *arg);
/* The key of the entry. Thread: any. */
void doubt_format_key(const struct doubt *d, char *out, size_t size);

/* Is the holder still a member? */
bool doubt_has_holder(const struct survey *s, const struct doubt *d);
/* Must this node spare its copy? Until a permanent member is the holder, all full members do. */
bool doubt_needs_local_copy(const struct survey *s, const struct doubt *d);
/* The member that fetches the base if its holder leaves, as an index of the roster. An offline
 * member is chosen last. Returns ROSTER_NONE if none has space. Call survey_nodes() first. */
size_t doubt_choose_successor(struct survey *s, const struct doubt *d);

/* This node as a holder. */
struct doubts {
    /* Set by the owner. Borrowed; must outlive the module. */
    struct hold_table table; /* its loop, store and transfers */
    struct survey *survey;
    /* ---- */
    struct store_watcher watcher;
    struct map
        deleted; /* a set of the doubtful bases that this process has deleted */
    struct timer *timer;
    bool is_due;  /* a change has started the timer */
    size_t calls; /* to the catalogue */
};

/* ERR_NOMEM. Call doubts_close() even then. */
ERR_RESULT enum err doubts_open(struct doubts *all);
/* Waits for running writes. Like the next function, it accepts a module that is not open. */
void doubts_close(struct doubts *all);
/* Call this when the catalogue has changed. */
void doubts_reconcile(struct doubts *all);
