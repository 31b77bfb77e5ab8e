/* For each collection in turn:
 *
 *   loop: open the sequence and the metadata -> worker: verify and parse them
 *   -> store: look up the files -> add up their sizes
 *
 * Summaries are saved in batches. */
#include "server/api/files/summarize.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "blobs/blobs_limits.h"
#include "crypto/tree.h"
#include "formats/collection.h"
#include "store/named/named.h"
#include "store/read/blob_read.h"

#define BATCH 256
#define NAME_PART_MAX 100 /* bytes of each entry in a combined name */

struct summarizer {
    struct http_job *job;
    struct store *store;
    struct summarize_scope scope;
    job_fn *done;
    struct hash *pending;
    size_t len, next;

    struct blob *sequence, *metadata; /* own references; NULL: absent */
    struct hash *files; /* sorted; NULL: the collection is skipped */
    struct store_presence *held;
    bool
        has_names; /* the metadata is complete, or the sequence is no collection */

    size_t batch_len;
    struct store_summary
        batch[BATCH]; /* the current summary follows the batch */
};

/* ---- on a worker -----------------------------------------------------------*/

bool summarize_is_verified(struct blob *b)
{
    uint64_t size = blob_size(b, NULL), groups = tree_groups(size);

    return blob_is_complete(b) &&
           (size == 0 || blob_recheck(b, 0, groups) == ERR_OK);
}

/* "photos", "disk.qcow2, photos" or "a, b and more" */
static void name_by_entries(const struct collection *list,
                            char out[static STORE_NAME_MAX + 1])
{
    struct slice tops[3] = {{0}};
    size_t len = 0;

    for (size_t i = 0; i < list->len && len < 3; i++) {
        struct slice top;
        size_t at = 0;

        if (list->entries[i].fault != NULL)
            continue;
        top = manifest_top(&list->entries[i].path);
        while (at < len && manifest_compare(&tops[at], &top) != 0)
            at++;
        if (at == len)
            tops[len++] = top;
    }
    if (len == 1)
        snprintf(out, STORE_NAME_MAX + 1, "%.*s", (int)tops[0].len,
                 (const char *)tops[0].ptr);
    if (len > 1)
        snprintf(
            out, STORE_NAME_MAX + 1, "%.*s, %.*s%s",
            (int)(tops[0].len < NAME_PART_MAX ? tops[0].len : NAME_PART_MAX),
            (const char *)tops[0].ptr,
            (int)(tops[1].len < NAME_PART_MAX ? tops[1].len : NAME_PART_MAX),
            (const char *)tops[1].ptr, len > 2 ? " and more" : "");
}

enum err summarize_parse(struct blob *metadata, uint64_t children,
                         struct collection *out)
{
    if (metadata != NULL && blob_size(metadata, NULL) > COLLECTION_MAX_BYTES)
        return ERR_PARSE;
    if (metadata == NULL || !summarize_is_verified(metadata))
        return ERR_NOT_FOUND;
    if (blob_data(metadata) == NULL)
        return ERR_PARSE;
    return collection_parse(blob_data(metadata), blob_size(metadata, NULL),
                            children, out);
}

bool summarize_is_single(const struct collection *list)
{
    return list->len == 1 && list->files == 1 &&
           list->entries[0].fault == NULL &&
           manifest_top(&list->entries[0].path).len ==
               list->entries[0].path.len;
}

static enum err read_names(struct blob *metadata, uint64_t children,
                           struct store_summary *out)
{
    struct collection list;
    enum err e = summarize_parse(metadata, children, &list);

    if (e != ERR_OK)
        return e;
    name_by_entries(&list, out->name);
    out->is_single = summarize_is_single(&list);
    collection_clear(&list);
    return ERR_OK;
}

static void read_collection(void *arg)
{
    struct summarizer *s = arg;
    struct store_summary *f = &s->batch[s->batch_len];
    const struct hash *children = (const struct hash *)blob_data(s->sequence);
    uint64_t len = blob_size(s->sequence, NULL) / HASH_SIZE;
    enum err e;

    if (len == 0 || !summarize_is_verified(s->sequence))
        return;
    e = read_names(s->metadata, len, f);
    s->has_names = e == ERR_OK || e == ERR_PARSE;
    f->files = e == ERR_PARSE ? len : len - 1;
    if (f->files > 0)
        f->last = children[len - 1];
    s->held = calloc(len, sizeof *s->held);
    s->files = s->held != NULL ? calloc(len, sizeof *s->files) : NULL;
    if (s->files == NULL)
        return;
    /* The store looks up sorted hashes several times faster. */
    memcpy(s->files, children + (len - f->files), f->files * HASH_SIZE);
    qsort(s->files, f->files, HASH_SIZE, hash_order);
}

/* ---- on the loop -----------------------------------------------------------*/

static void summarize_next(struct summarizer *s);

static void end_collection(struct summarizer *s)
{
    blob_unref(s->sequence);
    blob_unref(s->metadata);
    free(s->files);
    free(s->held);
    s->sequence = s->metadata = NULL;
    s->files = NULL;
    s->held = NULL;
    summarize_next(s);
}

static void add_file(struct store_summary *f, const struct store_presence *p)
{
    f->is_complete &= p->is_complete;
    f->is_sized &= p->is_complete || p->size > 0;
    f->held_bytes += p->is_complete ? p->size : p->allocated;
    f->allocated_bytes += p->allocated;
    /* The size of a partial file is a peer's claim. */
    if (p->size > INT64_MAX - f->bytes)
        f->is_sized = false;
    else
        f->bytes += p->size;
}

static void on_files(enum err e, void *arg)
{
    struct summarizer *s = arg;
    struct store_summary *f = &s->batch[s->batch_len];

    f->is_complete = s->has_names;
    f->is_sized = true;
    for (size_t i = 0; e == ERR_OK && i < f->files; i++)
        add_file(f, &s->held[i]);
    s->batch_len += e == ERR_OK;
    end_collection(s);
}

static void on_read(enum err e, void *arg)
{
    struct summarizer *s = arg;

    if (s->files != NULL && job_is_open(s->job))
        store_look_up(s->store, s->files, s->batch[s->batch_len].files, s->held,
                      on_files, s);
    else
        end_collection(s);
}

static void on_metadata(enum err e, struct blob *b, void *arg)
{
    struct summarizer *s = arg;

    s->metadata = b;
    if (job_is_open(s->job))
        store_work(s->store, read_collection, on_read, s);
    else
        end_collection(s);
}

static void on_sequence(enum err e, struct blob *b, void *arg)
{
    struct summarizer *s = arg;
    uint64_t size = e == ERR_OK ? blob_size(b, NULL) : 0;

    s->sequence = b;
    if (size == 0 || size % HASH_SIZE != 0 || size > SEQUENCE_MAX_BYTES ||
        !blob_is_complete(b))
        end_collection(s);
    else
        store_get(s->store, (const struct hash *)blob_data(b), on_metadata, s);
}

static void on_saved(enum err e, void *arg)
{
    struct summarizer *s = arg;

    s->batch_len = 0;
    if (e != ERR_OK)
        s->next = s->len;
    summarize_next(s);
}

static void summarize_next(struct summarizer *s)
{
    if (job_is_open(s->job) && s->next < s->len && s->batch_len < BATCH) {
        const struct hash *h = &s->pending[s->next++];

        s->batch[s->batch_len] = (struct store_summary){.hash = *h, .last = *h};
        store_get(s->store, h, on_sequence, s);
    } else if (s->batch_len > 0) {
        /* An abandoned request also saves its results, so that a repetition makes progress. */
        store_save_summaries(s->store, s->batch, s->batch_len, on_saved, s);
    } else {
        s->done(s->job);
        free(s->pending);
        free(s);
    }
}

static bool is_in_scope(const struct summarize_scope *scope,
                        const struct hash *h)
{
    for (size_t i = 0; i < scope->len; i++)
        if (hash_equal(&scope->hashes[i], h))
            return true;
    return scope->hashes == NULL;
}

static void on_pending(enum err e, const struct hash *hashes, size_t len,
                       void *arg)
{
    struct summarizer *s = arg;

    s->pending = calloc(len + 1, sizeof *s->pending);
    for (size_t i = 0; s->pending != NULL && i < len; i++)
        if (is_in_scope(&s->scope, &hashes[i]))
            s->pending[s->len++] = hashes[i];
    summarize_next(s);
}

void summarize_collections(struct http_job *job,
                           const struct summarize_scope *scope, job_fn *done)
{
    struct summarizer *s = calloc(1, sizeof *s);

    if (s == NULL) {
        done(job);
        return;
    }
    s->job = job;
    s->store = job->node->store;
    s->scope = *scope;
    s->done = done;
    store_find_unsummarized(job->node->store, scope->with_incomplete,
                            on_pending, s);
}
