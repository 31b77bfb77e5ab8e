/* Batches of complete blobs from memory. */
#include <stdlib.h>

#include "store/store_int.h"

struct batch_op {
    struct job job;
    struct store_batch_item *items;
    size_t len, at;
    bool is_fetched;
    enum store_keep keep;
    store_done_fn *done;
    void *arg;
};

static void add_next(struct job *j);

static void item_added(enum err e, const struct store_added *added, void *arg)
{
    struct batch_op *op = arg;

    op->items[op->at++].created = added->created;
    op->job.err = e;
    add_next(&op->job);
}

static void add_next(struct job *j)
{
    struct batch_op *op = LIST_ENTRY(j, struct batch_op, job);
    struct store_add *a = NULL;

    if (j->err == ERR_OK && op->at < op->len)
        j->err = store_add_begin(j->store, &a);
    if (a == NULL) {
        op->done(j->err, op->arg);
        op_free(op);
        return;
    }
    store_add_keep(a, op->keep);
    if (op->is_fetched)
        store_add_for_docs(a);
    /* store_add_finish() reports the error. */
    (void)!store_add_write(a, op->items[op->at].bytes, op->items[op->at].len);
    store_add_finish(a, &op->items[op->at].hash, NULL, item_added, op);
}

static void start_batch(struct store *s, struct batch_op request)
{
    struct batch_op *op = op_new(s, sizeof *op);

    if (op == NULL) {
        request.done(ERR_NOMEM, request.arg);
        return;
    }
    request.job = op->job;
    *op = request;
    job_later(&op->job, add_next);
}

void store_add_batch(struct store *s, struct store_batch_item *items,
                     size_t len, enum store_keep keep, store_done_fn *done,
                     void *arg)
{
    start_batch(s, (struct batch_op){.items = items,
                                     .len = len,
                                     .keep = keep,
                                     .done = done,
                                     .arg = arg});
}

void store_put_batch(struct store *s, struct store_batch_item *items,
                     size_t len, store_done_fn *done, void *arg)
{
    start_batch(s, (struct batch_op){.items = items,
                                     .len = len,
                                     .is_fetched = true,
                                     .done = done,
                                     .arg = arg});
}
