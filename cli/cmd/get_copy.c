/* The pool runs two kinds of jobs, in this order:
 *
 *   1. A batch job requests up to BATCH_GET_MAX files at once. While the transfer
 *      runs, it repeats the request for the files that have not arrived.
 *   2. A file job writes one file that its batch has left, with a request of its
 *      own. Such a file is large or damaged, needs its own transfer, or comes from
 *      a node that does not accept batches. */
#include "cli/cmd/get_copy.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/io.h"
#include "cli/client/blob_batch.h"
#include "cli/cmd/get_list.h"

enum {
    BATCH_CONNECTIONS =
        4,            /* enough to overlap the node's reads and our writes */
    BATCHES_MIN = 16, /* so that a short list also keeps all threads busy */
    /* The interval between requests for files that have not arrived. The end of
     * the transfer interrupts the wait. */
    POLL_MIN_MS = 20,
    POLL_MAX_MS = 640,
};

enum arrival { ARRIVAL_RUNNING, ARRIVAL_COMPLETE, ARRIVAL_FAILED };

struct copier {
    const struct copy_config *config;
    struct pool_config pool;
    size_t batch_len; /* wanted files per batch */
    size_t batches;   /* 0 if batches are not used */

    pthread_mutex_t lock; /* protects the fields below */
    pthread_cond_t arrived, batch_ended;
    enum arrival arrival;
    bool *is_ended; /* per batch */
};

/* ---- the transfer ---- */

static enum err run_transfer(void *arg, const atomic_bool *stop,
                             struct errmsg *em)
{
    struct copier *k = arg;
    enum err e = k->config->transfer(k->config->arg, stop, em);

    k->pool.total = *k->config->total;
    pthread_mutex_lock(&k->lock);
    k->arrival = e == ERR_OK ? ARRIVAL_COMPLETE : ARRIVAL_FAILED;
    pthread_cond_broadcast(&k->arrived);
    pthread_mutex_unlock(&k->lock);
    return e;
}

/* Wait at most `ms`, which is below one second, for the end of the transfer. */
static enum arrival await_arrival(struct copier *k, long ms)
{
    struct timespec until;
    enum arrival arrival;

    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_nsec += ms * 1000000;
    until.tv_sec += until.tv_nsec / 1000000000;
    until.tv_nsec %= 1000000000;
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
    struct errmsg *em;
};

static enum err write_piece(void *arg, const void *bytes, size_t len)
{
    struct file_job *job = arg;
    enum err e = io_write(job->fd, bytes, len);

    if (e != ERR_OK)
        err_set(job->em, "%s", strerror(errno));
    atomic_fetch_add(job->worker->done, len);
    return e;
}

static enum err request_file(struct file_job *job, const char *hash,
                             struct errmsg *em)
{
    struct http_reply reply;
    struct http_request rq = {.method = "GET",
                              .write = write_piece,
                              .arg = job,
                              .accept = "*/*",
                              .stall_s = API_STALL_S,
                              .stop = job->worker->stop};
    struct path p;
    enum err e;

    path_start(&p, "/api/v1/blobs/");
    path_segment(&p, hash);
    rq.path = path_text(&p);
    e = http_send(job->worker->cli.http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    http_reply_clear(&reply);
    path_clear(&p);
    return e;
}

enum err copy_fill(void *arg, size_t i, int fd, struct errmsg *em)
{
    struct file_job *job = arg;
    const struct copy_config *config = job->k->config;
    const struct listed_blob *blob = &config->list->blobs[i];
    const struct slice *path = &config->list->entries[i].path;
    enum err e = ERR_OK;

    job->fd = fd;
    job->em = em;
    if (!blob->is_held && config->transfer == NULL)
        e = config->fetch(config->arg, &job->worker->cli, blob->hash, em);
    if (e != ERR_OK)
        return e;
    e = job->item != NULL
            ? write_piece(job, job->item->bytes, (size_t)job->item->size)
            : request_file(job, blob->hash, em);
    if (e != ERR_OK && e != ERR_CANCELLED)
        err_wrap(em, "%.*s", (int)path->len, (const char *)path->ptr);
    return e;
}

/* `i` is an index of `wanted`. */
static enum err copy_file(struct copier *k, struct pool_worker *w, size_t i,
                          struct errmsg *em)
{
    struct file_job job = {.k = k, .worker = w};
    size_t entry = k->config->wanted[i];
    enum arrival arrival;

    pthread_mutex_lock(&k->lock);
    while (k->batches > 0 && !k->is_ended[i / k->batch_len])
        pthread_cond_wait(&k->batch_ended, &k->lock);
    pthread_mutex_unlock(&k->lock);
    if (!tree_writer_wants(k->config->writer, entry))
        return ERR_OK;
    pthread_mutex_lock(&k->lock);
    while (k->arrival == ARRIVAL_RUNNING &&
           !k->config->list->blobs[entry].is_held)
        pthread_cond_wait(&k->arrived, &k->lock);
    arrival = k->arrival;
    pthread_mutex_unlock(&k->lock);
    if (arrival == ARRIVAL_FAILED || atomic_load(w->stop))
        return ERR_CANCELLED;
    return tree_writer_fetch(k->config->writer, entry, &job, em);
}

/* ---- a batch ---- */

struct batch_job {
    struct file_job file;
    struct tree_cursor cursor;
    size_t entries[BATCH_GET_MAX]; /* those that the batch still has to write */
    size_t len;
    bool is_waiting; /* one of them had not arrived at the latest request */
};

/* Returns whether a batch can deliver the entry, as far as the list shows. */
static bool fits_batch(const struct copy_config *config, size_t entry)
{
    uint64_t size = config->list->entries[entry].size;

    return (config->transfer != NULL || config->list->blobs[entry].is_held) &&
           (size <= BATCH_BLOB_MAX || size == TREE_SIZE_UNKNOWN);
}

/* Write the files of a response, and keep the entries to request again. While the
 * transfer runs, a large file that is complete is written at once, because its file
 * job may start only much later. */
static enum err take_batch(struct batch_job *job, const struct blob_batch *b,
                           bool is_running, struct errmsg *em)
{
    size_t len = 0;
    enum err e = ERR_OK;

    job->is_waiting = false;
    for (size_t i = 0; e == ERR_OK && i < job->len; i++) {
        const struct batch_item *item = &b->items[i];

        if (i >= b->items_len) {
            job->entries[len++] = job->entries[i];
        } else if (item->kind == BATCH_CONTENT ||
                   (item->kind == BATCH_OMITTED && is_running)) {
            job->file.item = item->kind == BATCH_CONTENT ? item : NULL;
            e = tree_writer_fetch_at(job->file.k->config->writer, &job->cursor,
                                     job->entries[i], &job->file, em);
            /* The file job repeats the request once the node is back. */
            if (e == ERR_RESET || e == ERR_UNREACHABLE) {
                err_set(em, "%s", "");
                e = ERR_OK;
            }
        } else if (is_running && item->size <= BATCH_BLOB_MAX) {
            job->entries[len++] = job->entries[i];
            job->is_waiting = true;
        }
    }
    job->len = len;
    return e;
}

/* The file jobs take over if the request fails. They wait for the transfer, which
 * survives a restart of the node, and their errors name a file. */
static enum err request_batch(struct batch_job *job, bool is_running,
                              struct errmsg *em)
{
    struct pool_worker *w = job->file.worker;
    struct blob_batch b = {.len = job->len};
    enum err e;

    for (size_t i = 0; i < job->len; i++)
        b.hashes[i] = job->file.k->config->list->blobs[job->entries[i]].hash;
    e = blob_batch_get(&w->cli, &b, w->stop, em);
    if (e == ERR_OK) {
        e = take_batch(job, &b, is_running, em);
    } else if (e != ERR_CANCELLED) {
        err_set(em, "%s", "");
        e = ERR_OK;
        job->is_waiting = is_running;
        job->len = is_running ? job->len : 0;
    }
    http_reply_clear(&b.reply);
    return e;
}

static enum err copy_batch(struct copier *k, struct pool_worker *w,
                           size_t batch, struct errmsg *em)
{
    struct batch_job job = {.file = {.k = k, .worker = w}};
    size_t begin = batch * k->batch_len;
    long wait_ms = POLL_MIN_MS;
    enum err e = ERR_OK;

    for (size_t i = begin; i < begin + k->batch_len && i < k->config->len; i++)
        if (fits_batch(k->config, k->config->wanted[i]))
            job.entries[job.len++] = k->config->wanted[i];
    while (e == ERR_OK && job.len > 0) {
        enum arrival arrival = await_arrival(k, job.is_waiting ? wait_ms : 0);
        size_t before = job.len;

        e = arrival == ARRIVAL_FAILED || atomic_load(w->stop)
                ? ERR_CANCELLED
                : request_batch(&job, arrival == ARRIVAL_RUNNING, em);
        if (job.len < before)
            wait_ms = POLL_MIN_MS;
        else if (wait_ms < POLL_MAX_MS)
            wait_ms *= 2;
    }
    tree_cursor_clear(&job.cursor);
    return e;
}

/* ---- all files ---- */

static enum err run_copy_job(struct pool_worker *w, void *arg, size_t i,
                             struct errmsg *em)
{
    struct copier *k = arg;
    enum err e;

    if (i >= k->batches)
        return copy_file(k, w, i - k->batches, em);
    e = copy_batch(k, w, i, em);
    pthread_mutex_lock(&k->lock);
    k->is_ended[i] = true;
    pthread_cond_broadcast(&k->batch_ended);
    pthread_mutex_unlock(&k->lock);
    return e;
}

static void plan_batches(struct copier *k, struct cli *c)
{
    const struct copy_config *config = k->config;
    size_t fitting = 0;

    for (size_t i = 0; i < config->len; i++)
        fitting += fits_batch(config, config->wanted[i]);
    if (fitting < 2 || !blob_batch_is_supported(c))
        return;
    k->batch_len = config->len / BATCHES_MIN + 1;
    if (k->batch_len > BATCH_GET_MAX)
        k->batch_len = BATCH_GET_MAX;
    k->batches = (config->len + k->batch_len - 1) / k->batch_len;
    if (config->len - fitting < BATCH_CONNECTIONS)
        k->pool.connections = BATCH_CONNECTIONS;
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
        .lock = PTHREAD_MUTEX_INITIALIZER,
        .arrived = PTHREAD_COND_INITIALIZER,
        .batch_ended = PTHREAD_COND_INITIALIZER,
        .arrival =
            config->transfer != NULL ? ARRIVAL_RUNNING : ARRIVAL_COMPLETE};
    enum err e;

    plan_batches(&k, c);
    k.pool.len = k.batches + config->len;
    k.is_ended = calloc(k.batches + 1, sizeof *k.is_ended);
    e = k.is_ended != NULL ? pool_run(c, &k.pool, em) : ERR_NOMEM;
    free(k.is_ended);
    return e;
}
