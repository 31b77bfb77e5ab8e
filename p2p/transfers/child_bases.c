/* For each older collection in turn, until no file lacks a base:
 *
 *     open its sequence and both lists of paths -> pair equal paths, on a worker
 *         -> look up the older files -> accept those that are complete and large enough
 *
 * The only file of a collection first tries its namesake, which may have no collection. */
#include "transfers/child_bases.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/workers.h"
#include "blobs/blobs_limits.h"
#include "formats/collection.h"
#include "store/named/predecessors.h"
#include "transfers/blob_fetch.h"
#include "transfers/transfer_int.h"

enum opened { NEW_PATHS, OLD_SEQUENCE, OLD_PATHS, OPENED_LEN };

struct child_bases {
    struct child_bases_config cfg;
    struct hash older[PREDECESSORS_MAX + 1];
    size_t older_len, older_next;
    struct child_base *at;
    size_t len, cap;
    size_t medium; /* bases of at most LARGE_CHILD bytes */

    struct store_successor successor; /* points into the next three */
    char name[STORE_NAME_MAX + 1], tag[STORE_TAG_MAX + 1];
    struct hash children[SINGLE_CHILDREN];

    struct blob_want *want;
    struct defer next;
    bool is_matching;
    bool is_busy; /* the store or a worker has this struct */
    bool is_dead; /* freed meanwhile */

    /* These fields belong to the worker while it runs. */
    struct work work;
    struct blob *blobs[OPENED_LEN]; /* own references */
    size_t blobs_len;
    uint64_t children_len;
    struct ranges baseless; /* missing children */
    uint64_t *paired;       /* children whose path the older collection has */
    struct hash *old_files; /* for each of them, as is the next */
    struct store_presence *presence;
    size_t paired_len;
};

/* ---- pairing paths, on a worker -----------------------------------------*/

static enum err parse_paths(const struct blob *b, uint64_t children,
                            struct collection *out)
{
    uint64_t size = blob_size(b, NULL);

    if (size == 0 || size > COLLECTION_MAX_BYTES)
        return ERR_PARSE;
    return collection_parse(blob_data(b), (size_t)size, children, out);
}

static int compare_entries(const void *a, const void *b)
{
    const struct manifest_entry *const *x = a, *const *y = b;

    return manifest_compare(&(*x)->path, &(*y)->path);
}

/* File i of a collection is child i + 1. */
static void pair_paths(struct child_bases *cb, const struct collection *new,
                       const struct collection *old)
{
    const size_t size = sizeof(const struct manifest_entry *);
    const struct manifest_entry **wanted =
        calloc(ranges_count(&cb->baseless), size);
    const uint8_t *old_hashes = blob_data(cb->blobs[OLD_SEQUENCE]);
    size_t len = 0;

    if (wanted == NULL)
        return;
    for (size_t i = 0; i < cb->baseless.len; i++)
        for (uint64_t k = cb->baseless.at[i].begin; k < cb->baseless.at[i].end;
             k++)
            wanted[len++] = &new->entries[k - 1];
    qsort(wanted, len, size, compare_entries);
    for (size_t i = 0; i < old->files && cb->paired_len < len; i++) {
        const struct manifest_entry *entry = &old->entries[i];
        const struct manifest_entry **found =
            bsearch(&entry, wanted, len, size, compare_entries);

        if (found == NULL)
            continue;
        memcpy(cb->old_files[cb->paired_len].b,
               old_hashes + (i + 1) * HASH_SIZE, HASH_SIZE);
        cb->paired[cb->paired_len++] = (uint64_t)(*found - new->entries) + 1;
    }
    free(wanted);
}

static void run_pairing(struct work *w)
{
    struct child_bases *cb = LIST_ENTRY(w, struct child_bases, work);
    uint64_t old_len = blob_size(cb->blobs[OLD_SEQUENCE], NULL) / HASH_SIZE;
    struct collection new = {0}, old = {0};

    cb->paired_len = 0;
    if (parse_paths(cb->blobs[NEW_PATHS], cb->children_len, &new) == ERR_OK &&
        parse_paths(cb->blobs[OLD_PATHS], old_len, &old) == ERR_OK)
        pair_paths(cb, &new, &old);
    collection_clear(&new);
    collection_clear(&old);
}

/* ---- one older collection -----------------------------------------------*/

static void close_blobs(struct child_bases *cb)
{
    while (cb->blobs_len > 0)
        blob_unref(cb->blobs[--cb->blobs_len]);
}

static void free_bases(struct child_bases *cb)
{
    close_blobs(cb);
    ranges_clear(&cb->baseless);
    free(cb->paired);
    free(cb->old_files);
    free(cb->presence);
    free(cb->at);
    free(cb);
}

/* Returns false if the search was freed while it was busy. */
static bool resume_search(struct child_bases *cb)
{
    cb->is_busy = false;
    if (!cb->is_dead)
        return true;
    free_bases(cb);
    return false;
}

static void defer_next(struct child_bases *cb)
{
    close_blobs(cb);
    loop_defer(cb->cfg.transfers->cfg.loop, &cb->next);
}

/* Files with a base are fetched one after the other, and each takes several round trips. Files that
 * would otherwise share a request therefore get a base only if they are few. */
static enum err accept_base(struct child_bases *cb, size_t i)
{
    const struct store_presence *old = &cb->presence[i];
    uint64_t child = cb->paired[i];
    enum err e;

    if (!old->is_complete || !ranges_has(&cb->baseless, child))
        return ERR_OK;
    e = ranges_remove(&cb->baseless, child, child + 1);
    if (e != ERR_OK || old->size <= PREDECESSOR_MIN_BYTES ||
        (old->size <= LARGE_CHILD && cb->medium++ >= MEDIUM_BASES_MAX))
        return e;
    e = ARRAY_GROW(cb->at, cb->len, cb->cap);
    if (e == ERR_OK)
        cb->at[cb->len++] = (struct child_base){child, cb->old_files[i]};
    return e;
}

static void on_old_files(enum err e, void *arg)
{
    struct child_bases *cb = arg;

    if (!resume_search(cb))
        return;
    for (size_t i = 0; e == ERR_OK && i < cb->paired_len; i++)
        e = accept_base(cb, i);
    defer_next(cb);
}

static void on_paired(struct work *w)
{
    struct child_bases *cb = LIST_ENTRY(w, struct child_bases, work);

    cb->cfg.transfers->works--;
    if (!resume_search(cb))
        return;
    if (cb->paired_len == 0) {
        defer_next(cb);
        return;
    }
    close_blobs(cb);
    cb->is_busy = true;
    store_look_up(cb->cfg.transfers->cfg.store, cb->old_files, cb->paired_len,
                  cb->presence, on_old_files, cb);
}

static void open_next_blob(struct child_bases *cb);

static void on_opened(enum err e, struct blob *b, void *arg)
{
    struct child_bases *cb = arg;

    cb->want = NULL;
    if (e == ERR_OK)
        cb->blobs[cb->blobs_len++] = b;
    if (e != ERR_OK || !blob_is_complete(b) || blob_size(b, NULL) == 0 ||
        (cb->blobs_len == OLD_SEQUENCE + 1 &&
         blob_size(b, NULL) % HASH_SIZE != 0)) {
        defer_next(cb);
    } else if (cb->blobs_len < OPENED_LEN) {
        open_next_blob(cb);
    } else {
        cb->is_busy = true;
        cb->cfg.transfers->works++;
        workers_submit(cb->cfg.transfers->cfg.workers, &cb->work);
    }
}

static void open_next_blob(struct child_bases *cb)
{
    struct hash h;

    if (cb->blobs_len == NEW_PATHS)
        children_hash(cb->cfg.children, 0, &h);
    else if (cb->blobs_len == OLD_SEQUENCE)
        h = cb->older[cb->older_next - 1];
    else
        memcpy(h.b, blob_data(cb->blobs[OLD_SEQUENCE]), HASH_SIZE);
    if (want_look_up(cb->cfg.transfers->cfg.store, &h, on_opened, cb,
                     &cb->want) != ERR_OK)
        defer_next(cb);
}

/* ---- the steps ----------------------------------------------------------*/

static int compare_children(const void *a, const void *b)
{
    const struct child_base *x = a, *y = b;

    return (x->child > y->child) - (x->child < y->child);
}

static void on_next(struct defer *d)
{
    struct child_bases *cb = LIST_ENTRY(d, struct child_bases, next);

    if (cb->is_matching && cb->older_next < cb->older_len &&
        !ranges_is_empty(&cb->baseless)) {
        cb->older_next++;
        open_next_blob(cb);
        return;
    }
    if (cb->len > 1)
        qsort(cb->at, cb->len, sizeof *cb->at, compare_children);
    cb->cfg.done(cb->cfg.arg);
}

static void on_older(enum err e, const struct hash *hashes, size_t len,
                     void *arg)
{
    struct child_bases *cb = arg;
    struct hash hint;

    if (!resume_search(cb))
        return;
    /* The hint counts only if the node has a collection with a large file at all. */
    hint = cb->older[0];
    if (len == 0)
        cb->older_len = 0;
    for (size_t i = 0; i < len; i++)
        if (!hash_equal(&hashes[i], &hint))
            cb->older[cb->older_len++] = hashes[i];
    defer_next(cb);
}

static void on_namesake(enum err e, const struct hash *hashes, size_t len,
                        void *arg)
{
    struct child_bases *cb = arg;

    if (!resume_search(cb))
        return;
    if (len > 0 && ranges_has(children_missing(cb->cfg.children), 1) &&
        ARRAY_GROW(cb->at, cb->len, cb->cap) == ERR_OK) {
        cb->at[cb->len++] = (struct child_base){1, hashes[0]};
        defer_next(cb);
        return;
    }
    cb->is_busy = true;
    store_find_older_collections(cb->cfg.transfers->cfg.store, &cb->successor,
                                 on_older, cb);
}

static void find_namesake(struct child_bases *cb,
                          const struct store_successor *of)
{
    snprintf(cb->name, sizeof cb->name, "%s", of->name != NULL ? of->name : "");
    snprintf(cb->tag, sizeof cb->tag, "%s", of->tag != NULL ? of->tag : "");
    memcpy(cb->children, of->children, sizeof cb->children);
    cb->successor = (struct store_successor){
        of->hash,        cb->name,     cb->tag,         cb->children,
        SINGLE_CHILDREN, of->versions, of->versions_len};
    store_find_older_blob(cb->cfg.transfers->cfg.store, &cb->successor,
                          on_namesake, cb);
}

enum err child_bases_start(const struct child_bases_config *cfg,
                           struct child_bases **out)
{
    struct child_bases *cb = calloc(1, sizeof *cb);

    if (cb == NULL)
        return ERR_NOMEM;
    cb->cfg = *cfg;
    cb->cfg.successor = NULL;
    cb->cfg.hint = NULL;
    if (cfg->hint != NULL)
        cb->older[cb->older_len++] = *cfg->hint;
    cb->next.fn = on_next;
    cb->work = (struct work){.run = run_pairing, .done = on_paired};
    cb->is_busy = true;
    *out = cb;
    if (cfg->hint == NULL && cfg->successor->children_len == SINGLE_CHILDREN)
        find_namesake(cb, cfg->successor);
    else
        store_find_older_collections(cfg->transfers->cfg.store, cfg->successor,
                                     on_older, cb);
    return ERR_OK;
}

bool child_bases_has_candidates(const struct child_bases *cb)
{
    return cb->older_len > 0;
}

void child_bases_match(struct child_bases *cb)
{
    const struct ranges *missing = children_missing(cb->cfg.children);
    size_t len = (size_t)ranges_count(missing);

    (void)children_hashes(cb->cfg.children, &cb->children_len);
    cb->paired = calloc(len, sizeof *cb->paired);
    cb->old_files = calloc(len, sizeof *cb->old_files);
    cb->presence = calloc(len, sizeof *cb->presence);
    cb->is_matching = cb->paired != NULL && cb->old_files != NULL &&
                      cb->presence != NULL &&
                      ranges_copy(&cb->baseless, missing) == ERR_OK &&
                      ranges_remove(&cb->baseless, 0, 1) == ERR_OK;
    defer_next(cb);
}

const struct child_base *child_bases_get(const struct child_bases *cb,
                                         size_t *len)
{
    *len = cb->len;
    return cb->at;
}

void child_bases_free(struct child_bases *cb)
{
    if (cb == NULL)
        return;
    want_cancel(cb->want);
    loop_defer_cancel(&cb->next);
    cb->is_dead = true;
    if (!cb->is_busy)
        free_bases(cb);
}
