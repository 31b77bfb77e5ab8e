/* Fetches the missing groups of one blob, from all sources at once, into the
 * store. Also the parts of that which the fetch of a sequence uses: questions
 * to the store, and small blobs on their way into it.
 *
 * Thread: the loop; the callbacks too. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "store/store.h"

struct base_comparison;
struct blob;
struct blob_fetch;
struct blob_want;
struct puts;
struct sources;
struct transfers;

/* The end, once. ERR_OK: the store holds all of it. */
typedef void blob_fetch_done_fn(enum err e, const struct errmsg *em, void *arg);

struct blob_fetch_config {
    struct transfers *transfers; /* borrowed */
    struct hash hash;
    struct blob *partial;    /* what is held already, or NULL; borrowed for the
                             call */
    struct sources *sources; /* borrowed */
    const struct ranges *first; /* bytes wanted before all others, or NULL;
                                   borrowed for the call */
    /* The comparison with the base, or NULL; borrowed for the call. */
    const struct base_comparison *compared;
    bool is_searching; /* more may be found: blob_fetch_searched() */
    bool is_cached;    /* a new blob is a by-product */
    blob_fetch_done_fn *done;
    void *arg;
};

/* Begin; `done` never runs inside. ERR_NOMEM, ERR_IO */
ERR_RESULT enum err blob_fetch_start(const struct blob_fetch_config *cfg,
                                     struct blob_fetch **out);

/* The source at this index was added, or found again. */
void blob_fetch_source(struct blob_fetch *bf, size_t source, bool is_new);

/* The search for sources is over. */
void blob_fetch_searched(struct blob_fetch *bf);

/* Groups were copied from the base. */
void blob_fetch_copied(struct blob_fetch *bf);

/* A reader is at this group, in order; UINT64_MAX: none. Short reads wait for the
 * groups `reads`; borrowed for the call. */
void blob_fetch_read(struct blob_fetch *bf, uint64_t group,
                     const struct ranges *reads);

/* Content held now, of which fetched by this; the size as far as known. */
struct blob_fetch_progress {
    uint64_t held;
    uint64_t fetched;
    uint64_t size;
    bool size_known;
    uint64_t reserved; /* bytes, in the store */
    bool had_room;     /* for all that was to come, when it began */
    bool was_blocked; /* it would have had room, but some cached files stayed */
};
void blob_fetch_get_progress(const struct blob_fetch *bf,
                             struct blob_fetch_progress *out);

/* Returns whether the store has space for the missing data of `b`, whose size is proven. That
 * space may depend on an eviction on the disk, but not under the quota. Space that a fetch has
 * reserved counts as used. */
bool blob_fetch_fits(const struct transfers *ts, struct blob *b);

/* Before or after the end. May be NULL. */
void blob_fetch_free(struct blob_fetch *bf);

/* ---- sizes that sources claim -------------------------------------------*/

/* The sizes that sources claim of one blob until one is proven. Requests
 * with the same claim may write together. Those with another claim wait
 * until the size is proven or no request writes. Pure. */
#define CLAIMS_MAX 64 /* requests at once; further ones are not seen */

struct claim {
    uint32_t id; /* of the request */
    uint64_t size;
    bool is_writing;
};

/* Zeroed is empty. */
struct claims {
    struct claim at[CLAIMS_MAX]; /* in order of arrival */
    size_t len;
    uint64_t present; /* the claim that is written */
    bool is_proven;   /* `present` is the size */
};

/* A request waits to write. */
void claims_add(struct claims *c, uint32_t id, uint64_t size);

/* A request is over and does not write; no error if it is not there. */
void claims_remove(struct claims *c, uint32_t id);

/* This is the size. */
void claims_prove(struct claims *c, uint64_t size);

/* The next request that may write now; false: there is none. */
bool claims_next(struct claims *c, uint32_t *id);

/* Number of requests that wait because of another claim. */
size_t claims_in_conflict(const struct claims *c);

/* The claims whose requests must end: with a proven size those of another
 * size; else, if some wait, those that write. They stay until
 * claims_remove(). Returns how many. */
size_t claims_bad(const struct claims *c, struct claim out[static CLAIMS_MAX]);

/* ---- small blobs on their way into the store ----------------------------*/

struct puts_ops {
    void (*full)(bool is_full, void *arg); /* pause receiving, or go on */
    void (*failed)(enum err e, void *arg); /* the first failure */
    void (*empty)(void *arg);              /* the last is stored */
};

/* `ops` is borrowed and must stay. With `is_cached` new blobs are by-products.
 * ERR_NOMEM */
ERR_RESULT enum err puts_new(struct store *store, bool is_cached,
                             const struct puts_ops *ops, void *arg,
                             struct puts **out);

/* No callback runs any more. May be NULL. */
void puts_free(struct puts *p);

/* Copies the bytes, which are verified. */
void puts_add(struct puts *p, const struct hash *h, const void *bytes,
              size_t len);

bool puts_is_empty(const struct puts *p);

/* ---- questions to the store ---------------------------------------------*/

/* store_get() and store_want() that can be cancelled. ERR_NOMEM */
ERR_RESULT enum err want_look_up(struct store *s, const struct hash *h,
                                 store_blob_fn *done, void *arg,
                                 struct blob_want **out);
ERR_RESULT enum err want_start(struct store *s, const struct hash *h,
                               bool is_cached, store_blob_fn *done, void *arg,
                               struct blob_want **out);

/* The same for store_make_room(). `done` gets no blob. */
ERR_RESULT enum err want_room(struct store *s, uint64_t bytes,
                              store_blob_fn *done, void *arg,
                              struct blob_want **out);

/* `done` will not run. Not after it has. May be NULL. */
void want_cancel(struct blob_want *w);
