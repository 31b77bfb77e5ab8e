/* A caller waits until the loop has released its job, not only until the job has completed: a
 * stopping node completes jobs whose memory the store still uses. */
#include "server/api/folders/tar_files.h"

#include <assert.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "server/daemon.h"
#include "server/http/job.h"
#include "store/store.h"

#define ROOM_AHEAD ((size_t)256 << 10) /* the store writes this much at once */
#define DISCARDS_AT_ONCE 1024          /* they share commits */

struct stored_file {
    struct hash hash;
    uint64_t added_ms;
    bool is_new;
};

struct tar_files {
    struct daemon *daemon;
    struct store *store;
    int client_fd;

    struct store_add *add; /* of the current file, if it is large */
    struct store_added added;
    uint64_t room_bytes;

    struct buf batch; /* never moves, so that `items` can point into it */
    struct store_batch_item items[STORE_BATCH_BLOBS];
    size_t len;

    struct buf stored; /* of struct stored_file */
    size_t discarded;  /* elements of `stored` */
    size_t discarding; /* running calls of store_discard() */

    sem_t released;
    enum err err; /* of the latest job */
};

struct tar_files_job {
    struct http_job job;
    struct tar_files *files;
};

/* ---- on the loop ------------------------------------------------------------*/

static void room_run(void *arg)
{
    struct tar_files *f = ((struct tar_files_job *)arg)->files;

    store_make_room(f->store, f->room_bytes, job_done, arg);
}

static void batch_run(void *arg)
{
    struct tar_files *f = ((struct tar_files_job *)arg)->files;

    store_add_batch(f->store, f->items, f->len, STORE_KEEP_CACHE, job_done,
                    arg);
}

static void file_added(enum err e, const struct store_added *added, void *arg)
{
    if (e == ERR_OK)
        ((struct tar_files_job *)arg)->files->added = *added;
    job_finish(arg, e);
}

static void add_run(void *arg)
{
    struct tar_files *f = ((struct tar_files_job *)arg)->files;
    struct store_add *add = f->add;

    f->add = NULL;
    store_add_keep(add, STORE_KEEP_CACHE);
    store_add_cancel_on(add, job_watch_client(arg));
    store_add_finish(add, NULL, NULL, file_added, arg);
}

static void discard_run(void *arg);

/* A file that cannot be deleted remains a cached file. */
static void file_discarded(enum err e, void *arg)
{
    if (--((struct tar_files_job *)arg)->files->discarding == 0)
        discard_run(arg);
}

static void discard_run(void *arg)
{
    struct tar_files *f = ((struct tar_files_job *)arg)->files;
    const struct stored_file *at = (const void *)f->stored.ptr;
    size_t len = f->stored.len / sizeof *at;

    if (f->discarded == len || !job_is_open(arg)) {
        job_finish(arg, ERR_OK);
        return;
    }
    f->discarding = 1;
    for (size_t n = 0; n < DISCARDS_AT_ONCE && f->discarded < len; n++) {
        const struct stored_file *one = &at[f->discarded++];

        f->discarding++;
        store_discard(f->store, &one->hash, one->added_ms, file_discarded, arg);
    }
    file_discarded(ERR_OK, arg);
}

/* ---- jobs -------------------------------------------------------------------*/

static void ignore_completion(void *arg)
{
}

static void wake_caller(void *arg)
{
    struct tar_files_job *job = arg;

    job->files->err = job->job.err;
    sem_post(&job->files->released);
}

static bool post_job(struct tar_files *f, job_fn *run, job_fn *release)
{
    struct tar_files_job *job = job_new(sizeof *job, run, release);

    if (job == NULL)
        return false;
    job->files = f;
    job->job.client_fd = f->client_fd;
    job->job.done = ignore_completion;
    daemon_post(f->daemon, &job->job);
    job_unref(&job->job);
    return true;
}

static enum err run_job(struct tar_files *f, job_fn *run)
{
    if (!post_job(f, run, wake_caller))
        return ERR_NOMEM;
    while (sem_wait(&f->released) != 0)
        continue;
    return f->err;
}

/* ---- storing ----------------------------------------------------------------*/

static enum err make_room(struct tar_files *f, uint64_t bytes)
{
    f->room_bytes = bytes;
    return store_has_room(f->store, bytes) ? ERR_OK : run_job(f, room_run);
}

static enum err note_stored(struct tar_files *f, const struct hash *h,
                            bool is_new)
{
    const struct stored_file one = {*h, clock_wall_ms(), is_new};

    return buf_add(&f->stored, &one, sizeof one);
}

enum err tar_files_flush(struct tar_files *f)
{
    enum err e = f->len > 0 ? make_room(f, f->batch.len) : ERR_OK;

    if (e == ERR_OK && f->len > 0)
        e = run_job(f, batch_run);
    /* A batch that fails may have stored some of its files. */
    for (size_t i = 0; i < f->len; i++)
        if (note_stored(f, &f->items[i].hash, f->items[i].created) != ERR_OK)
            e = ERR_NOMEM;
    f->len = f->batch.len = 0;
    return e;
}

enum err tar_files_begin(struct tar_files *f, uint64_t size)
{
    enum err e = ERR_OK;

    if (size > STORE_BATCH_BLOB_MAX)
        return store_add_begin(f->store, &f->add);
    if (f->len == STORE_BATCH_BLOBS || size > f->batch.max - f->batch.len)
        e = tar_files_flush(f);
    if (e == ERR_OK && f->batch.cap == 0)
        e = buf_reserve(&f->batch, f->batch.max);
    if (e == ERR_OK)
        f->items[f->len] =
            (struct store_batch_item){.bytes = f->batch.ptr + f->batch.len};
    return e;
}

enum err tar_files_write(struct tar_files *f, const void *bytes, uint64_t len)
{
    enum err e;

    if (f->add == NULL) {
        assert(len <= f->batch.cap - f->batch.len);
        if (bytes != NULL)
            memcpy(f->batch.ptr + f->batch.len, bytes, len);
        else
            memset(f->batch.ptr + f->batch.len, 0, len);
        f->batch.len += len;
        f->items[f->len].len += len;
        return ERR_OK;
    }
    if (bytes == NULL)
        return store_add_zeros(f->add, len);
    e = make_room(f, len + ROOM_AHEAD);
    return e == ERR_OK ? store_add_write(f->add, bytes, len) : e;
}

enum err tar_files_end(struct tar_files *f, struct hash *out)
{
    enum err e;

    if (f->add == NULL) {
        struct store_batch_item *item = &f->items[f->len++];

        hash_bytes(item->bytes, item->len, &item->hash);
        *out = item->hash;
        return ERR_OK;
    }
    e = run_job(f, add_run);
    *out = f->added.hash;
    return e == ERR_OK ? note_stored(f, out, f->added.created) : e;
}

/* ---- discarding -------------------------------------------------------------*/

static int compare_stored(const void *a, const void *b)
{
    return hash_compare(&((const struct stored_file *)a)->hash,
                        &((const struct stored_file *)b)->hash);
}

/* Reduce `stored` to the new files, each with the time of its latest add. Returns false if there
 * is none. */
static bool select_new(struct tar_files *f)
{
    struct stored_file *at = (void *)f->stored.ptr;
    size_t len = f->stored.len / sizeof *at, kept = 0;

    if (len > 0)
        qsort(at, len, sizeof *at, compare_stored);
    for (size_t i = 0; i < len; i++) {
        if (i + 1 < len && hash_equal(&at[i].hash, &at[i + 1].hash)) {
            at[i + 1].is_new |= at[i].is_new;
            if (at[i + 1].added_ms < at[i].added_ms)
                at[i + 1].added_ms = at[i].added_ms;
        } else if (at[i].is_new) {
            at[kept++] = at[i];
        }
    }
    f->stored.len = kept * sizeof *at;
    f->discarded = 0;
    return kept > 0;
}

enum err tar_files_discard(struct tar_files *f)
{
    enum err e;

    store_add_abort(f->add);
    f->add = NULL;
    e = select_new(f) ? run_job(f, discard_run) : ERR_OK;
    buf_clear(&f->stored);
    return e;
}

void tar_files_keep(struct tar_files *f)
{
    buf_clear(&f->stored);
}

struct tar_files *tar_files_new(struct daemon *d, int client_fd)
{
    struct tar_files *f = calloc(1, sizeof *f);

    if (f == NULL)
        return NULL;
    f->daemon = d;
    f->client_fd = client_fd;
    f->store = d->node->store;
    buf_init(&f->batch, STORE_BATCH_BYTES);
    buf_init(&f->stored, SIZE_MAX);
    sem_init(&f->released, 0, 0);
    return f;
}

static void free_files(struct tar_files *f)
{
    buf_clear(&f->stored);
    sem_destroy(&f->released);
    free(f);
}

static void free_with_job(void *arg)
{
    free_files(((struct tar_files_job *)arg)->files);
}

void tar_files_free(struct tar_files *f)
{
    if (f == NULL)
        return;
    store_add_abort(f->add);
    buf_clear(&f->batch);
    if (!select_new(f) || !post_job(f, discard_run, free_with_job))
        free_files(f);
}
