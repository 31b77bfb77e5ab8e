/* No gate is entered. A row may be outdated by the time its content is read, but the hash then
 * rejects the bytes. */
#include "store/pack/read_batch.h"

#include "store/list.h"
#include "store/pack/pack_file.h"
#include "store/store_int.h"

struct read_batch_op {
    struct job job;
    struct store_read_item *items;
    size_t len;
    store_done_fn *done;
    void *arg;
};

static bool read_item(struct store *s, struct db *db, struct pack_reader *packs,
                      const struct store_read_item *item)
{
    struct row row;
    struct hash h;

    if (row_get(db, &item->hash, &row) != ERR_OK || row.state != ROW_COMPLETE ||
        row.size != item->len || row.content == 0 || row.owner == ROW_CACHED)
        return false;
    if (row.content < 0
            ? !pack_read(s, packs, row.content, item->out, item->len)
            : row_get_content(db, row.content, item->out, item->len) != ERR_OK)
        return false;
    hash_bytes(item->out, item->len, &h);
    return hash_equal(&h, &item->hash);
}

/* job_look() repeats the step after a commit, so finished items are skipped. */
static enum err read_items(struct job *j, struct db *db)
{
    struct read_batch_op *op = LIST_ENTRY(j, struct read_batch_op, job);
    struct pack_reader packs = {0};

    for (size_t i = 0; i < op->len; i++) {
        struct store_read_item *item = &op->items[i];

        if (item->out != NULL && !item->is_read)
            item->is_read = read_item(j->store, db, &packs, item);
    }
    pack_reader_close(&packs);
    return ERR_OK;
}

static void answer_read(struct job *j)
{
    struct read_batch_op *op = LIST_ENTRY(j, struct read_batch_op, job);
    store_done_fn *done = op->done;
    void *arg = op->arg;
    enum err e = j->err;

    op_free(op);
    done(e, arg);
}

void store_read_batch(struct store *s, struct store_read_item *items,
                      size_t len, store_done_fn *done, void *arg)
{
    struct read_batch_op *op = op_new(s, sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    op->items = items;
    op->len = len;
    op->done = done;
    op->arg = arg;
    if (op->job.err != ERR_OK)
        job_later(&op->job, answer_read);
    else
        job_look(&op->job, read_items, answer_read);
}
