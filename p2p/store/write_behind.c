#include "store/write_behind.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/holes.h"
#include "base/io.h"
#include "base/list.h"
#include "base/workers.h"
#include "store/files.h"

/* The worker and the owner each hold a reference, because a submitted item cannot be
 * taken back from the pool. */
struct write_behind {
    struct work work;
    atomic_uint refs;
    pthread_mutex_t lock; /* held during the write; guards what follows */
    struct file_write write;
    bool is_done;
    enum err err;
};

/* Skipping zeros is not enough: a clone may contain them, and XFS allocates blocks ahead
 * of a growing file. */
enum err file_write_run(const struct file_write *w)
{
    const uint8_t *bytes = w->bytes;
    enum err e = ERR_OK;

    if (w->gap > 0)
        (void)holes_punch(w->fd, w->offset - w->gap, w->offset);
    for (size_t at = 0, n; at < w->len && e == ERR_OK; at += n) {
        uint64_t offset = w->offset + at;
        bool is_zero;

        n = holes_find_run(bytes + at, w->len - at, offset, &is_zero);
        if (is_zero)
            (void)holes_punch(w->fd, offset, offset + n);
        else if (!w->is_cloned)
            e = io_write_at(w->fd, bytes + at, n, offset);
    }
    /* Only a hint: errors are found by the flush. */
    if (e == ERR_OK && w->starts_write_back)
        (void)sync_file_range(w->fd, 0, 0, SYNC_FILE_RANGE_WRITE);
    return e;
}

/* The worker and the owner each call this once. The first call does the write, and the
 * second one frees `b`. */
static enum err write_once(struct write_behind *b)
{
    enum err e;

    pthread_mutex_lock(&b->lock);
    if (!b->is_done)
        b->err = file_write_run(&b->write);
    b->is_done = true;
    e = b->err;
    pthread_mutex_unlock(&b->lock);
    if (atomic_fetch_sub(&b->refs, 1) == 1) {
        pthread_mutex_destroy(&b->lock);
        free(b);
    }
    return e;
}

static void run_write(struct work *w)
{
    (void)write_once(LIST_ENTRY(w, struct write_behind, work));
}

struct write_behind *write_behind_start(struct workers *ws,
                                        const struct file_write *w)
{
    struct write_behind *b = malloc(sizeof *b);

    if (b == NULL)
        return NULL;
    *b = (struct write_behind){.work.run = run_write, .refs = 2, .write = *w};
    pthread_mutex_init(&b->lock, NULL);
    workers_submit(ws, &b->work);
    return b;
}

enum err write_behind_finish(struct write_behind *b)
{
    return write_once(b);
}
