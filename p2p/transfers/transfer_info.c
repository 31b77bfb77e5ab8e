/* What is shown of a transfer: names of its states, progress and rates. */
#include <string.h>

#include "base/minmax.h"
#include "blobs/blobs_limits.h"
#include "store/blob.h"
#include "store/cache_stats.h"
#include "transfers/base_copy.h"
#include "transfers/blob_fetch.h"
#include "transfers/transfer.h"
#include "transfers/transfer_int.h"

#define SMOOTH_MS 3000 /* time constant of the rate for the remaining time */

const char *transfer_state_name(enum transfer_state s)
{
    static const char *const names[] = {"queued",    "running", "paused",
                                        "completed", "failed",  "cancelled"};

    return names[s];
}

static const char *const keep_names[] = {
    [TRANSFER_KEEP_BLOBS] = "",
    [TRANSFER_KEEP_COLLECTION] = "collection",
    [TRANSFER_KEEP_CACHE] = "cache",
};

const char *transfer_keep_name(enum transfer_keep k)
{
    return keep_names[k];
}

bool transfer_keep_parse(const char *name, enum transfer_keep *out)
{
    for (int k = TRANSFER_KEEP_BLOBS; k <= TRANSFER_KEEP_CACHE; k++) {
        if (strcmp(name, keep_names[k]) != 0)
            continue;
        *out = (enum transfer_keep)k;
        return true;
    }
    return false;
}

const char *source_state_name(enum source_state s)
{
    static const char *const names[] = {"idle", "connecting", "active", "done",
                                        "failed"};

    return names[s];
}

uint64_t transfer_copied(const struct transfer *t)
{
    struct base_copy_progress p = {0};

    if (t->base_copy != NULL)
        base_copy_get_progress(t->base_copy, &p);
    if (t->seq_fetch != NULL)
        p.copied += seq_fetch_copied(t->seq_fetch);
    return t->copied + p.copied;
}

uint64_t transfer_fetched(const struct transfer *t)
{
    struct blob_fetch_progress p = {0};
    struct base_copy_progress of_base = {0};

    if (t->blob_fetch != NULL)
        blob_fetch_get_progress(t->blob_fetch, &p);
    if (t->seq_fetch != NULL)
        p.fetched += seq_fetch_bytes(t->seq_fetch);
    if (t->base_copy != NULL)
        base_copy_get_progress(t->base_copy, &of_base);
    return t->fetched + p.fetched + of_base.fetched;
}

/* Bytes per second over the samples. */
static uint64_t rate(const struct transfer *t)
{
    uint64_t ms;

    if (t->state != TRANSFER_RUNNING || t->samples_len < 2)
        return 0;
    ms = (t->samples_len - 1) * PROGRESS_TICK_MS;
    return (t->samples[t->samples_len - 1] - t->samples[0]) * 1000 / ms;
}

/* The transfer that does the work of `t`: its owner, if `t` is a follower. */
static const struct transfer *worker_of(const struct transfer *t)
{
    const struct transfer *owner = NULL;

    if (list_is_linked(&t->follow_node))
        owner = map_get(&t->transfers->owners, &t->hash);
    return owner != NULL ? owner : t;
}

/* The bytes that the root blob occupies so far; 0 if the blob is not open. */
static uint64_t transfer_allocated(const struct transfer *t)
{
    struct blob *b = store_inspect(t->transfers->cfg.store, &t->hash);
    uint64_t allocated = b != NULL ? blob_allocated_bytes(b) : 0;

    blob_unref(b);
    return allocated;
}

/* The missing bytes that will take time. Missing zeros take none, but only a
 * source of the encoded stream reports how many there are. */
static uint64_t data_left(const struct transfer *t)
{
    struct blob *b = store_inspect(t->transfers->cfg.store, &t->hash);
    uint64_t missing = t->size - t->shown;
    uint64_t needed = b != NULL ? blob_space_needed(b) : UINT64_MAX;
    uint64_t allocated = b != NULL ? blob_allocated_bytes(b) : 0;

    blob_unref(b);
    if (needed < allocated) /* the source's report was wrong */
        return missing;
    return needed - allocated < missing ? needed - allocated : missing;
}

static uint64_t space_needed(const struct transfer *t)
{
    struct blob *b = t->size_known && !t->is_sequence
                         ? store_inspect(t->transfers->cfg.store, &t->hash)
                         : NULL;
    uint64_t bytes = b != NULL ? blob_space_minimum(b) : UINT64_MAX;

    blob_unref(b);
    return bytes;
}

static uint64_t expected_size(const struct transfer *t)
{
    return t->expected_size > 0 || t->size_known ? t->expected_size
                                                 : t->only_file_bytes;
}

static uint64_t remaining_s(const struct transfer *t)
{
    if (!t->size_known || rate(t) == 0 || t->data_rate < 1)
        return UINT64_MAX;
    return (uint64_t)((double)data_left(t) / t->data_rate);
}

void transfer_describe(struct transfer *t, struct transfer_info *out)
{
    const struct transfer_tally *tally = &t->sources.tally;

    transfer_refresh(t);
    *out = (struct transfer_info){
        .id = t->id,
        .hash = t->hash,
        .is_sequence = t->is_sequence,
        .state = t->state,
        .is_tentative = t->is_tentative,
        .size_known = t->size_known,
        .size = t->size,
        .bytes_done = t->shown,
        .bytes_fetched = transfer_fetched(t) - tally->to_copied,
        .bytes_copied = transfer_copied(t) + tally->to_copied,
        .bytes_wire = tally->wire,
        .saved_zeros = tally->zeros,
        .saved_compression = tally->compression,
        .children = t->child_counts,
        .has_base = t->has_base,
        .base = t->base,
        .rate_bps = rate(worker_of(t)),
        .expected_size = expected_size(t),
        .space_needed = space_needed(t),
        .remaining_s = remaining_s(worker_of(t)),
        .created_ms = t->created_ms,
        .started_ms = t->started_ms,
        .ended_ms = t->ended_ms,
        .tag = t->tag[0] != '\0' ? t->tag : NULL,
        .keep = t->keep,
        .err = t->err,
        .priority = t->turn.priority,
        .position = queue_position(&t->transfers->queue, &t->turn),
        .max_bps = t->own.bytes_per_s,
        .deadline_ms = t->deadline_ms,
        .attempts = t->attempts,
        .next_attempt_ms = t->next_attempt_ms,
        .import = t->import,
    };
    transfer_get_bottleneck(worker_of(t), &out->bottleneck);
    memcpy(out->name, t->name, sizeof out->name);
    memcpy(out->error, t->error, sizeof out->error);
    memcpy(out->request_id, t->request_id, sizeof out->request_id);
    for (size_t i = 0; i < t->sources.len; i++) {
        if (!t->sources.at[i]->is_second)
            source_total(&t->sources, i, &out->sources[out->sources_len++]);
        out->requests += t->sources.at[i]->asked;
    }
}

static uint64_t held_by_owner(struct transfer *t)
{
    struct blob *b = store_inspect(t->transfers->cfg.store, &t->hash);
    const struct transfer *owner = worker_of(t);
    uint64_t held = 0;
    bool is_proven;

    if (owner->size_known && !owner->is_sequence && !t->is_sequence) {
        t->size = owner->size;
        t->size_known = true;
    }
    if (b != NULL) {
        held = blob_held_bytes(b);
        if (!t->is_sequence && t->size == 0)
            t->size = blob_size(b, &is_proven);
    }
    blob_unref(b);
    return t->is_sequence && owner->is_sequence ? owner->shown : held;
}

/* `firn send` wraps even a single file in a collection, whose count of children stands still.
 * Like a ticket's size, this one may be only a claim, and is only reported. */
static void measure_only_file(struct transfer *t, const struct children *c)
{
    struct hash h;
    struct blob *b;

    children_hash(c, SINGLE_CHILDREN - 1, &h);
    b = store_inspect(t->transfers->cfg.store, &h);
    if (b != NULL)
        t->only_file_bytes = blob_space_needed(b);
    blob_unref(b);
}

/* A new attempt counts from zero again, so the highest count is kept. */
static void refresh_children(struct transfer *t)
{
    const struct transfer *worker = worker_of(t);
    struct transfer_children *counts = &t->child_counts;

    if (!t->is_sequence || !worker->child_counts.is_known ||
        worker->children == NULL)
        return;
    counts->is_known = true;
    counts->all = worker->child_counts.all;
    counts->done = max_u64(counts->done, children_held_len(worker->children));
    if (counts->all == SINGLE_CHILDREN)
        measure_only_file(t, worker->children);
}

void transfer_refresh(struct transfer *t)
{
    struct blob_fetch_progress p;
    struct base_copy_progress of_base;
    uint64_t now = t->held_before;

    if (t->state >= TRANSFER_COMPLETED)
        return;
    if (transfer_lacks_hash(t)) {
        transfer_poll_import(t);
        return;
    }
    if (t->blob_fetch != NULL) {
        blob_fetch_get_progress(t->blob_fetch, &p);
        now = p.held + transfer_copied(t) - t->copied_before;
        if (p.size_known && !t->is_sequence) {
            t->size = p.size;
            t->size_known = true;
        }
    } else if (t->base_copy != NULL) {
        base_copy_get_progress(t->base_copy, &of_base);
        if (of_base.size != 0) {
            t->size = of_base.size;
            t->size_known = true;
        }
    } else if (t->seq_fetch != NULL) {
        now += seq_fetch_bytes(t->seq_fetch) + seq_fetch_copied(t->seq_fetch);
    } else if (list_is_linked(&t->follow_node)) {
        now = held_by_owner(t);
    }
    refresh_children(t);
    if (now > t->shown)
        t->shown = now;
    if (t->size < t->shown)
        t->size = t->shown;
}

/* The first samples have equal weight; later ones form a moving average. */
static void sample_data_rate(struct transfer *t, uint64_t data)
{
    double weight = t->samples_len < TRANSFER_RATE_SAMPLES && t->samples_len > 0
                        ? 1.0 / (double)t->samples_len
                        : (double)PROGRESS_TICK_MS / SMOOTH_MS;
    uint64_t added = data > t->data_sample ? data - t->data_sample : 0;
    double now = (double)added * 1000 / PROGRESS_TICK_MS;

    if (t->samples_len > 0)
        t->data_rate += (now - t->data_rate) * weight;
    t->data_sample = data;
}

void transfer_sample(struct transfer *t)
{
    const struct transfer_tally *tally = &t->sources.tally;
    uint64_t fetched;

    transfer_refresh(t);
    fetched = transfer_fetched(t) - tally->to_copied;
    sample_data_rate(t,
                     transfer_lacks_hash(t) ? fetched : transfer_allocated(t));
    transfer_save_name(t);
    if (t->samples_len == TRANSFER_RATE_SAMPLES) {
        memmove(t->samples, t->samples + 1,
                sizeof t->samples[0] * (TRANSFER_RATE_SAMPLES - 1));
        t->samples_len--;
    }
    t->samples[t->samples_len++] = fetched - tally->zeros - tally->compression;
    for (size_t i = 0; i < t->sources.len; i++)
        source_sample(t->sources.at[i]);
}
