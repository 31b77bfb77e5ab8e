#include "transfers/child_batches.h"

#include <stdlib.h>
#include <string.h>

#include "base/loop.h"
#include "store/store.h"
#include "transfers/blob_fetch.h"

/* On a slow link this decides the size of packs, and what a crash costs. */
#define BATCH_DELAY_MS 200
#define BATCHES_MAX 3 /* in the store at once, beyond which no more is read */

struct child_batch {
    struct child_batches *owner;
    struct child_batch *next; /* among the spare ones */
    size_t len, used;
    struct store_batch_item items[STORE_BATCH_BLOBS];
    uint64_t children[STORE_BATCH_BLOBS]; /* the numbers of the items */
    uint8_t bytes[STORE_BATCH_BYTES];
};

struct child_batches {
    struct loop *loop;
    struct store *store;
    const struct puts_ops *ops;
    child_stored_fn *stored;
    void *arg;
    struct timer *timer;
    struct child_batch *open;  /* being filled; or NULL */
    struct child_batch *spare; /* a list; kept, since new pages are slow */
    size_t storing;            /* batches in the store */
    enum err failure;          /* the first one */
    struct defer
        report;   /* of the failure, since the owner may then free this */
    bool is_dead; /* freed, but batches are still in the store */
};

static void report_failure(struct defer *d)
{
    const struct child_batches *cb =
        LIST_ENTRY(d, struct child_batches, report);

    cb->ops->failed(cb->failure, cb->arg);
}

static void note_failure(struct child_batches *cb, enum err e)
{
    if (cb->failure != ERR_OK)
        return;
    cb->failure = e;
    loop_defer(cb->loop, &cb->report);
}

static void batch_stored(enum err e, void *arg)
{
    struct child_batch *batch = arg;
    struct child_batches *cb = batch->owner;

    cb->storing--;
    if (cb->is_dead) {
        free(batch);
        if (cb->storing == 0)
            free(cb);
        return;
    }
    for (size_t i = 0; e == ERR_OK && i < batch->len; i++)
        cb->stored(batch->children[i], cb->arg);
    batch->next = cb->spare;
    cb->spare = batch;
    if (cb->storing == BATCHES_MAX - 1)
        cb->ops->full(false, cb->arg);
    if (e != ERR_OK)
        note_failure(cb, e);
    else if (cb->storing == 0 && cb->open == NULL)
        cb->ops->empty(cb->arg);
}

static void store_open_batch(struct child_batches *cb)
{
    struct child_batch *batch = cb->open;

    if (batch == NULL)
        return;
    cb->open = NULL;
    timer_stop(cb->timer);
    if (++cb->storing == BATCHES_MAX && !cb->is_dead)
        cb->ops->full(true, cb->arg);
    store_put_batch(cb->store, batch->items, batch->len, batch_stored, batch);
}

static void on_timer(struct timer *t, void *arg)
{
    store_open_batch(arg);
}

static enum err open_batch(struct child_batches *cb)
{
    cb->open = cb->spare;
    if (cb->open != NULL)
        cb->spare = cb->open->next;
    else
        cb->open = malloc(sizeof *cb->open);
    if (cb->open == NULL)
        return ERR_NOMEM;
    cb->open->owner = cb;
    cb->open->len = cb->open->used = 0;
    timer_start(cb->timer, BATCH_DELAY_MS);
    return ERR_OK;
}

void child_batches_add(struct child_batches *cb, uint64_t child,
                       const struct hash *h, const void *bytes, size_t len)
{
    struct child_batch *batch = cb->open;

    if (batch != NULL && (batch->len == STORE_BATCH_BLOBS ||
                          len > sizeof batch->bytes - batch->used))
        store_open_batch(cb);
    if (cb->open == NULL && open_batch(cb) != ERR_OK) {
        note_failure(cb, ERR_NOMEM);
        return;
    }
    batch = cb->open;
    batch->children[batch->len] = child;
    batch->items[batch->len++] = (struct store_batch_item){
        .hash = *h, .bytes = batch->bytes + batch->used, .len = len};
    memcpy(batch->bytes + batch->used, bytes, len);
    batch->used += len;
}

bool child_batches_flush(struct child_batches *cb)
{
    bool is_empty = cb->open == NULL && cb->storing == 0;

    store_open_batch(cb);
    return is_empty && cb->failure == ERR_OK;
}

enum err child_batches_new(struct loop *loop, struct store *store,
                           const struct puts_ops *ops, child_stored_fn *stored,
                           void *arg, struct child_batches **out)
{
    struct child_batches *cb = calloc(1, sizeof *cb);
    enum err e;

    if (cb == NULL)
        return ERR_NOMEM;
    cb->loop = loop;
    cb->report.fn = report_failure;
    cb->store = store;
    cb->ops = ops;
    cb->stored = stored;
    cb->arg = arg;
    e = timer_new(loop, on_timer, cb, &cb->timer);
    if (e == ERR_OK)
        *out = cb;
    else
        free(cb);
    return e;
}

void child_batches_free(struct child_batches *cb)
{
    if (cb == NULL)
        return;
    cb->is_dead = true;
    cb->storing++; /* the store may answer from within the call */
    store_open_batch(cb);
    timer_free(cb->timer);
    loop_defer_cancel(&cb->report);
    while (cb->spare != NULL) {
        struct child_batch *batch = cb->spare;

        cb->spare = batch->next;
        free(batch);
    }
    if (--cb->storing == 0)
        free(cb);
}
