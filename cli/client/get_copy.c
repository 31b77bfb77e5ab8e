/* The wanted files are divided into batches of consecutive entries. The pool runs two
 * kinds of jobs, in this order:
 *
 *   1. The batch jobs share all batches, and request the files of one at a time.
 *   2. A file job writes one file that its batch has left, with a request of its
 *      own. Such a file is large or damaged, or needs its own transfer.
 *
 * A transfer delivers the files in no fixed order. While it runs, one batch job at a
 * time therefore looks up one file of each waiting batch:
 *
 *   WAITING --that file has arrived--> READY --a job takes it--> BUSY --> ENDED
 *   BUSY --some of its files have not arrived--> WAITING
 *
 * After the transfer, a waiting batch counts as ready. */
#include "cli/client/get_copy.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/holes.h"
#include "base/thread.h"
#include "cli/client/blob_batch.h"
#include "cli/client/download.h"
#include "cli/client/get_list.h"

enum {
    BATCH_JOBS = 4,   /* enough to overlap the node's reads and our writes */
    BATCHES_MIN = 16, /* so that a short list also keeps all threads busy */
    /* The interval between requests for files that have not arrived. The end of
     * the transfer interrupts the wait. */
    POLL_MIN_MS = 20,
    POLL_MAX_MS = 640,
    /* One batch job flushes after this many bytes, while the others continue. */
    FLUSH_BYTES = 64 << 20,
};

enum arrival { ARRIVAL_RUNNING, ARRIVAL_COMPLETE, ARRIVAL_FAILED };

enum batch_state { STATE_ENDED, STATE_WAITING, STATE_READY, STATE_BUSY };

/* `entries` and `len` belong to the job that has made the batch busy, and are constant
 * in the other states. */
struct file_batch {
    enum batch_state state;
    size_t *entries; /* those that the batch still has to write */
    size_t len;
};

struct copier {
    const struct copy_config *config;
    struct pool_config pool;
    size_t batch_len;   /* wanted files per batch */
    size_t batches_len; /* 0 if batches are not used */
    size_t batch_jobs;
    size_t *entries;         /* the memory of file_batch.entries */
    atomic_bool is_arriving; /* see struct download */
    atomic_bool is_counted;  /* the node has counted a hit or a miss, or will */
    atomic_bool is_flushing;
    atomic_uint_fast64_t
        unflushed; /* bytes of batches since the latest flush began */

    pthread_mutex_t lock; /* protects the fields below */
    pthread_cond_t arrived, changed;
    enum arrival arrival;
    struct file_batch *batches;
    size_t batch_jobs_ended;
    bool is_polling; /* the polling job owns the next two fields */
    size_t polled;   /* counts the batches that polls have visited */
    struct backoff poll;
};

/* ---- the transfer ---- */

static enum err run_transfer(void *arg, const atomic_bool *stop,
                             struct errmsg *em)
{
    struct copier *k = arg;
    enum err e = k->config->transfer(k->config->arg, stop, em);

    k->pool.total = *k->config->total;
    atomic_store(&k->is_arriving, e != ERR_OK);
    pthread_mutex_lock(&k->lock);
    k->arrival = e == ERR_OK ? ARRIVAL_COMPLETE : ARRIVAL_FAILED;
    pthread_cond_broadcast(&k->arrived);
    pthread_mutex_unlock(&k->lock);
    return e;
}

/* Wait at most `ms`, which is below one second, for the end of the transfer. */
static enum arrival await_arrival(struct copier *k, long ms)
{
    struct timespec until = thread_deadline(CLOCK_MONOTONIC, (uint64_t)ms);
    enum arrival arrival;

    pthread_mutex_lock(&k->lock);
    if (k->arrival == ARRIVAL_RUNNING && ms > 0)
        pthread_cond_clockwait(&k->arrived, &k->lock, CLOCK_MONOTONIC, &until);
    arrival = k->arrival;
    pthread_mutex_unlock(&k->lock);
    return arrival;
}

/* ---- one file ---- */

/* The argument of copy_fill(). */
struct file_job {
    struct copier *k;
    struct pool_worker *worker;
    const struct batch_item *item; /* the content, or NULL to request it */
    int fd;
};

/* Zero blocks become holes. A file that ends in one needs its length set. */
static enum err write_item(struct file_job *job, struct errmsg *em)
{
    size_t size = (size_t)job->item->size;
    size_t last = size > 0 ? (size - 1) / HOLES_BLOCK * HOLES_BLOCK : 0;
    enum err e = holes_write_at(job->fd, job->item->bytes, size, 0);

    if (e == ERR_OK && size > 0 &&
        holes_is_zero(job->item->bytes + last, size - last) &&
        ftruncate(job->fd, (off_t)size) != 0)
        e = err_from_errno(errno);
    if (e != ERR_OK)
        err_set(em, "%s", strerror(errno));
    return e;
}

static enum err request_file(struct file_job *job,
                             const struct listed_blob *blob, struct errmsg *em)
{
    const struct download d = {
        .origin = job->k->config->origin,
        .hash = blob->hash,
        .fd = job->fd,
        .is_new_file = true,
        .is_continued = atomic_exchange(&job->k->is_counted, true),
        .is_urgent = job->k->config->writer->flushes_each,
        .is_arriving = blob->is_held ? NULL : &job->k->is_arriving,
        .stop = job->worker->stop,
        .done = job->worker->done};

    return download_blob(&job->worker->cli, &d, em);
}

enum err copy_fill(void *arg, size_t i, int fd, struct errmsg *em)
{
    struct file_job *job = arg;
    const struct copy_config *config = job->k->config;
    const struct listed_blob *blob = &config->list->blobs[i];
    const struct slice *path = &config->list->entries[i].path;
    enum err e = ERR_OK;

    job->fd = fd;
    if (!blob->is_held && config->transfer == NULL)
        e = config->fetch(config->arg, &job->worker->cli, i, em);
    if (e != ERR_OK)
        return e;
    e = job->item != NULL ? write_item(job, em) : request_file(job, blob, em);
    /* A complete blob becomes partial only if the node finds damage. */
    if (e == ERR_CONFLICT && blob->is_held)
        err_set(em, "the node's copy is damaged\n"
                    "`firn verify` names all damaged files of a folder.");
    if (e != ERR_OK && e != ERR_CANCELLED)
        err_wrap(em, "%s", manifest_show(*path).text);
    return e;
}

/* Returns whether a batch can deliver the entry, as far as the list shows. */
static bool fits_batch(const struct copy_config *config, size_t entry)
{
    uint64_t size = config->list->entries[entry].size;

    return (config->transfer != NULL || config->list->blobs[entry].is_held) &&
           (size <= BATCH_BLOB_MAX || size == TREE_SIZE_UNKNOWN);
}

/* `i` is an index of `wanted`. */
static enum err copy_file(struct copier *k, struct pool_worker *w, size_t i,
                          struct errmsg *em)
{
    struct file_job job = {.k = k, .worker = w};
    size_t entry = k->config->wanted[i];

    pthread_mutex_lock(&k->lock);
    while (k->batch_jobs_ended < k->batch_jobs &&
           fits_batch(k->config, entry) &&
           k->batches[i / k->batch_len].state != STATE_ENDED)
        pthread_cond_wait(&k->changed, &k->lock);
    pthread_mutex_unlock(&k->lock);
    if (!tree_writer_wants(k->config->writer, entry))
        return ERR_OK;
    if (await_arrival(k, 0) == ARRIVAL_FAILED || atomic_load(w->stop))
        return ERR_CANCELLED;
    return tree_writer_fetch(k->config->writer, entry, &job, em);
}

/* ---- a batch ---- */

/* Write the files of a response, and keep the entries to request again. While the
 * transfer runs, a large file that is complete is written at once, because its file
 * job may start only much later. */
static enum err write_items(struct file_job *job, struct file_batch *batch,
                            const struct blob_batch *b, bool is_running,
                            struct errmsg *em)
{
    struct tree_cursor cursor = {0};
    size_t len = 0;
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < batch->len; i++) {
        const struct batch_item *item = &b->items[i];
        bool is_answered = i < b->items_len;

        if (is_answered && item->kind == BATCH_CONTENT) {
            job->item = item;
            e = tree_writer_put(job->k->config->writer, &cursor,
                                batch->entries[i], job, em);
            atomic_fetch_add(job->worker->done, item->size);
            atomic_fetch_add(&job->k->unflushed, item->size);
        } else if (is_answered && item->kind == BATCH_OMITTED && is_running) {
            job->item = NULL;
            e = tree_writer_fetch_at(job->k->config->writer, &cursor,
                                     batch->entries[i], job, em);
        } else if (!is_answered ||
                   (is_running && item->size <= BATCH_BLOB_MAX)) {
            batch->entries[len++] = batch->entries[i];
        }
    }
    batch->len = len;
    tree_cursor_clear(&cursor);
    return e;
}

/* A failed request is repeated while the transfer runs, because the transfer survives
 * a restart of the node. Afterwards the file jobs take over; their errors name a file. */
static enum err copy_batch(struct copier *k, struct pool_worker *w,
                           struct file_batch *batch, struct errmsg *em)
{
    bool is_running = await_arrival(k, 0) == ARRIVAL_RUNNING;
    struct file_job job = {.k = k, .worker = w};
    struct blob_batch b = {.origin = k->config->origin,
                           .len = batch->len,
                           .is_continued =
                               atomic_exchange(&k->is_counted, true)};
    enum err e;

    for (size_t i = 0; i < batch->len; i++)
        b.hashes[i] = k->config->list->blobs[batch->entries[i]].hash;
    e = blob_batch_get(&w->cli, &b, w->stop, em);
    if (e == ERR_OK) {
        e = write_items(&job, batch, &b, is_running, em);
    } else if (e != ERR_CANCELLED) {
        err_set(em, "%s", "");
        e = ERR_OK;
        batch->len = is_running ? batch->len : 0;
    }
    http_reply_clear(&b.reply);
    return e;
}

/* Without this, the disk would be idle until the last file is written. */
static enum err flush_batches(struct copier *k, struct errmsg *em)
{
    enum err e;

    if (atomic_load(&k->unflushed) < FLUSH_BYTES ||
        atomic_exchange(&k->is_flushing, true))
        return ERR_OK;
    atomic_store(&k->unflushed, 0);
    e = tree_writer_flush(k->config->writer, em);
    atomic_store(&k->is_flushing, false);
    return e;
}

/* ---- the batch jobs: these functions hold the lock, except while they wait ---- */

/* Each pass over the batches samples another of their files, so that a late file does
 * not delay the others. */
static void choose_samples(struct copier *k, struct blob_batch *b,
                           struct file_batch **sampled)
{
    for (size_t n = 0; n < k->batches_len && b->len < BATCH_GET_MAX; n++) {
        size_t pass = k->polled / k->batches_len;
        struct file_batch *batch = &k->batches[k->polled++ % k->batches_len];

        if (batch->state != STATE_WAITING)
            continue;
        sampled[b->len] = batch;
        b->hashes[b->len++] =
            k->config->list
                ->blobs[batch->entries[batch->len - 1 - pass % batch->len]]
                .hash;
    }
}

static void poll_batch_hints(struct copier *k, struct pool_worker *w)
{
    struct blob_batch b = {.omits_content = true};
    struct file_batch *sampled[BATCH_GET_MAX];
    struct errmsg ignored = {0};
    long wait_ms = (long)backoff_fail(&k->poll, 0);

    k->is_polling = true;
    choose_samples(k, &b, sampled);
    pthread_mutex_unlock(&k->lock);
    if (await_arrival(k, wait_ms) != ARRIVAL_RUNNING ||
        blob_batch_get(&w->cli, &b, w->stop, &ignored) != ERR_OK)
        b.items_len = 0;
    http_reply_clear(&b.reply);
    pthread_mutex_lock(&k->lock);
    for (size_t i = 0; i < b.items_len; i++) {
        if (sampled[i]->state == STATE_WAITING &&
            (b.items[i].kind == BATCH_OMITTED ||
             b.items[i].size > BATCH_BLOB_MAX)) {
            sampled[i]->state = STATE_READY;
            backoff_reset(&k->poll);
        }
    }
    k->is_polling = false;
    pthread_cond_broadcast(&k->changed);
}

/* Returns a batch that is ready, or NULL if none is left for this job. */
static struct file_batch *await_batch(struct copier *k, struct pool_worker *w)
{
    while (k->arrival != ARRIVAL_FAILED && !atomic_load(w->stop)) {
        bool is_waiting = false;

        for (size_t i = 0; i < k->batches_len; i++) {
            enum batch_state state = k->batches[i].state;

            if (state == STATE_READY ||
                (state == STATE_WAITING && k->arrival == ARRIVAL_COMPLETE))
                return &k->batches[i];
            is_waiting |= state == STATE_WAITING;
        }
        if (!is_waiting)
            break;
        if (k->is_polling)
            pthread_cond_wait(&k->changed, &k->lock);
        else
            poll_batch_hints(k, w);
    }
    return NULL;
}

static enum err copy_batches(struct copier *k, struct pool_worker *w,
                             struct errmsg *em)
{
    struct file_batch *batch;
    enum err e = ERR_OK;

    while (e == ERR_OK && (batch = await_batch(k, w)) != NULL) {
        batch->state = STATE_BUSY;
        pthread_mutex_unlock(&k->lock);
        e = copy_batch(k, w, batch, em);
        if (e == ERR_OK)
            e = flush_batches(k, em);
        pthread_mutex_lock(&k->lock);
        batch->state = batch->len > 0 ? STATE_WAITING : STATE_ENDED;
        pthread_cond_broadcast(&k->changed);
    }
    k->batch_jobs_ended++;
    pthread_cond_broadcast(&k->changed);
    return e;
}

/* ---- all files ---- */

static enum err run_copy_job(struct pool_worker *w, void *arg, size_t i,
                             struct errmsg *em)
{
    struct copier *k = arg;
    enum err e;

    while (!atomic_load(k->config->may_write) &&
           await_arrival(k, POLL_MIN_MS) == ARRIVAL_RUNNING)
        continue;
    if (i >= k->batch_jobs)
        return copy_file(k, w, i - k->batch_jobs, em);
    pthread_mutex_lock(&k->lock);
    e = copy_batches(k, w, em);
    pthread_mutex_unlock(&k->lock);
    return e;
}

static enum err plan_batches(struct copier *k)
{
    const struct copy_config *config = k->config;
    size_t fitting = 0;

    for (size_t i = 0; i < config->len; i++)
        fitting += fits_batch(config, config->wanted[i]);
    if (fitting < 2)
        return ERR_OK;
    k->batch_len = config->len / BATCHES_MIN + 1;
    if (k->batch_len > BATCH_GET_MAX)
        k->batch_len = BATCH_GET_MAX;
    k->batches_len = (config->len + k->batch_len - 1) / k->batch_len;
    k->batches = calloc(k->batches_len, sizeof *k->batches);
    k->entries = calloc(config->len, sizeof *k->entries);
    if (k->batches == NULL || k->entries == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < config->len; i++) {
        struct file_batch *batch = &k->batches[i / k->batch_len];

        if (!fits_batch(config, config->wanted[i]))
            continue;
        batch->state = STATE_WAITING;
        batch->entries = k->entries + (i - i % k->batch_len);
        batch->entries[batch->len++] = config->wanted[i];
    }
    k->batch_jobs = BATCH_JOBS;
    if (config->len - fitting < BATCH_JOBS)
        k->pool.connections = BATCH_JOBS;
    return ERR_OK;
}

/* A transfer counts as the miss, so the downloads of its files must not count as hits. */
static bool starts_transfer(const struct copy_config *config)
{
    for (size_t i = 0; i < config->len; i++)
        if (!config->list->blobs[config->wanted[i]].is_held)
            return true;
    return config->transfer != NULL;
}

enum err copy_files(struct cli *c, const struct copy_config *config,
                    struct errmsg *em)
{
    struct copier k = {
        .config = config,
        .pool = {.fn = run_copy_job,
                 .main = config->transfer != NULL ? run_transfer : NULL,
                 .arg = &k,
                 .label = config->label,
                 .total = *config->total},
        .is_arriving = config->transfer != NULL,
        .is_counted = starts_transfer(config),
        .lock = PTHREAD_MUTEX_INITIALIZER,
        .arrived = PTHREAD_COND_INITIALIZER,
        .changed = PTHREAD_COND_INITIALIZER,
        .poll = {.first_ms = POLL_MIN_MS, .max_ms = POLL_MAX_MS},
        .arrival =
            config->transfer != NULL ? ARRIVAL_RUNNING : ARRIVAL_COMPLETE};
    enum err e;

    e = plan_batches(&k);
    k.pool.len = k.batch_jobs + config->len;
    if (e == ERR_OK)
        e = pool_run(c, &k.pool, em);
    free(k.batches);
    free(k.entries);
    return e;
}
