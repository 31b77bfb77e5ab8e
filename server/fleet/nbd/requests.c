/* The requests of a connection with an open export.
 *
 *     wait until the range is held -> for each piece: verify and load it -> copy it to the output
 *
 * A piece that is in the page cache and matches its checksums is sent at once, on the loop. A
 * worker prepares any other piece.
 * Requests take turns piece by piece, and a request that waits is skipped. */
#include <assert.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/minmax.h"
#include "base/workers.h"
#include "crypto/tree.h"
#include "server/fleet/nbd/nbd_int.h"
#include "store/read/blob_read.h"

/* A worker verifies aligned windows of this size, so that neighbouring reads need no worker. */
#define WINDOW (UINT64_C(256) << 10)
#define PREPARE_MAX                                                            \
    (UINT64_C(1) << 20) /* bytes of a read for one worker call */
/* One reply to BLOCK_STATUS covers at most this much, because holes are hashed before they are
 * reported as zeros. The client requests the rest. */
#define STATUS_MAX (UINT64_C(256) << 20)
#define EXTENTS_MAX 1024
/* A piece fails if it is wrong this often directly after a worker has found it valid. */
#define MISMATCHES_MAX 8

struct nbd_task {
    struct list node;
    struct nbd_conn *conn;
    struct nbd_request rq;
    uint64_t at, end; /* the bytes that remain */
    enum nbd_error error;
    struct nbd_fetch fetch;

    struct work work;
    struct blob *blob;    /* own reference, while a worker uses the task */
    uint64_t prepared_to; /* the end of the bytes given to the worker */
    enum err work_err;
    unsigned mismatches; /* of the present piece */
};

/* Returns the end, at most `end`, of the bytes from `at` on that are all verified zeros, or all
 * not known to be. */
static uint64_t find_run(const struct blob *b, uint64_t at, uint64_t end,
                         bool *is_zero)
{
    uint64_t group = blob_find_run(b, at / TREE_GROUP, is_zero);

    return group < tree_groups(end) ? group * TREE_GROUP : end;
}

/* ---- the lists ----------------------------------------------------------*/

static void move_task(struct nbd_task *t, struct list *to)
{
    list_remove(&t->node);
    list_push_back(to, &t->node);
}

static void resume_task(struct nbd_task *t)
{
    list_remove(&t->node);
    if (t->conn->sender == t)
        list_push_front(&t->conn->ready, &t->node);
    else
        list_push_back(&t->conn->ready, &t->node);
    nbd_wake(t->conn);
}

static void free_task(struct nbd_task *t)
{
    assert(t->blob == NULL);
    if (t->conn->sender == t)
        t->conn->sender = NULL;
    t->conn->requests--;
    nbd_fetch_stop(&t->fetch);
    list_remove(&t->node);
    free(t);
}

/* `e` is the result of writing the end of the reply. */
static enum err finish_task(struct nbd_task *t, enum err e)
{
    struct nbd_stats *stats = &t->conn->server->stats;

    stats->requests += t->error == NBD_OK;
    stats->errors += t->error != NBD_OK;
    free_task(t);
    return e;
}

void nbd_requests_drop(struct nbd_conn *c)
{
    list_splice_back(&c->waiting, &c->ready);
    LIST_FOREACH (it, tmp, &c->waiting) {
        struct nbd_task *t = LIST_ENTRY(it, struct nbd_task, node);

        if (t->blob == NULL)
            free_task(t);
    }
}

/* ---- on a worker --------------------------------------------------------*/

static void prepare_read(struct work *w)
{
    struct nbd_task *t = LIST_ENTRY(w, struct nbd_task, work);
    uint64_t begin = t->at, end = t->prepared_to;

    if (!blob_has_checksum(t->blob, begin / TREE_GROUP)) {
        begin -= begin % WINDOW;
        end = min_u64((end + WINDOW - 1) / WINDOW * WINDOW,
                      blob_size(t->blob, NULL));
    }
    t->work_err = blob_recheck(t->blob, begin / TREE_GROUP, tree_groups(end));
}

static void verify_holes(struct work *w)
{
    struct nbd_task *t = LIST_ENTRY(w, struct nbd_task, work);

    disk_verify_holes(t->blob, t->at / TREE_GROUP, tree_groups(t->end));
}

static void fail_read(struct nbd_task *t, const char *why)
{
    const struct disk_address *a = &t->conn->export.disk.address;

    t->error = NBD_EIO;
    if (nbd_may_warn(t->conn->server))
        log_warn(LOG_IMAGES, "NBD: cannot read %s:%s: %s", a->name, a->version,
                 why);
}

/* After ERR_CORRUPT the damaged groups are missing, so the read fetches them. */
static void on_prepared(struct work *w)
{
    struct nbd_task *t = LIST_ENTRY(w, struct nbd_task, work);

    if (t->work_err != ERR_OK)
        t->prepared_to = 0;
    if (t->work_err != ERR_OK && t->work_err != ERR_CORRUPT)
        fail_read(t, err_text(t->work_err));
    blob_unref(t->blob);
    t->blob = NULL;
    t->conn->calls--;
    resume_task(t);
}

static enum err start_worker(struct nbd_task *t, struct blob *b,
                             void (*run)(struct work *w), uint64_t end)
{
    t->blob = blob_ref(b);
    t->prepared_to = end;
    t->work = (struct work){.run = run, .done = on_prepared};
    t->conn->calls++;
    move_task(t, &t->conn->waiting);
    workers_submit(t->conn->server->node->workers, &t->work);
    return ERR_OK;
}

/* ---- replies ------------------------------------------------------------*/

static enum err reply_error(struct nbd_task *t)
{
    struct nbd_conn *c = t->conn;
    const char *text = t->error == NBD_EPERM ? "Images are read-only."
                       : t->error == NBD_EINVAL
                           ? "The request is invalid."
                           : "The node cannot read or fetch this part of the "
                             "image. See `firn logs`.";

    /* A simple reply cannot report an error once it has begun. */
    if (c->sender == t)
        return finish_task(t, ERR_IO);
    return finish_task(
        t, c->is_structured
               ? nbd_put_error(&c->out, t->rq.cookie, t->error, text)
               : nbd_put_simple(&c->out, t->rq.cookie, t->error));
}

static enum err reply_status(struct nbd_task *t)
{
    struct blob *b = nbd_export_blob(&t->conn->export);
    size_t max = t->rq.flags & NBD_CMD_FLAG_REQ_ONE ? 1 : EXTENTS_MAX, len = 0;
    struct nbd_extent extents[EXTENTS_MAX];

    t->end = min_u64(t->end, t->at / TREE_GROUP * TREE_GROUP + STATUS_MAX);
    if (b != NULL && t->prepared_to == 0 &&
        !blob_is_checked(b, t->at / TREE_GROUP, tree_groups(t->end)))
        return start_worker(t, b, verify_holes, t->end);
    while (t->at < t->end && len < max) {
        bool is_zero = false;
        uint64_t to = b != NULL ? find_run(b, t->at, t->end, &is_zero) : t->end;

        extents[len++] = (struct nbd_extent){(uint32_t)(to - t->at), is_zero};
        t->at = to;
    }
    return finish_task(
        t, nbd_put_extents(&t->conn->out, t->rq.cookie, extents, len));
}

/* Append the bytes up to `end` with their header. After ERR_MISMATCH the output is unchanged. */
static enum err put_piece(struct nbd_task *t, struct blob *b, uint64_t end)
{
    struct nbd_conn *c = t->conn;
    size_t before = c->out.len, len = (size_t)(end - t->at);
    enum err e = buf_reserve(&c->out, NBD_DATA_HEADER + len);

    if (e == ERR_OK && c->is_structured)
        e = nbd_put_data(&c->out, t->rq.cookie, t->at, (uint32_t)len,
                         end == t->end);
    else if (e == ERR_OK && c->sender == NULL)
        e = nbd_put_simple(&c->out, t->rq.cookie, NBD_OK);
    if (e != ERR_OK)
        return e;
    if (!blob_try_read(b, t->at, c->out.ptr + c->out.len, len)) {
        c->out.len = before;
        return ERR_MISMATCH;
    }
    c->out.len += len;
    return ERR_OK;
}

static enum err prepare_piece(struct nbd_task *t, struct blob *b, uint64_t end)
{
    if (end > t->prepared_to || ++t->mismatches < MISMATCHES_MAX)
        return start_worker(t, b, prepare_read,
                            min_u64(t->end, t->at + PREPARE_MAX));
    fail_read(t, "the disk returns different results for the same block");
    return ERR_OK;
}

static enum err reply_piece(struct nbd_task *t, struct blob *b)
{
    struct nbd_conn *c = t->conn;
    bool is_zero;
    uint64_t end = find_run(b, t->at, t->end, &is_zero);
    bool is_hole = is_zero && c->is_structured;
    enum err e;

    if (!is_hole)
        end = min_u64(end, t->at + NBD_PIECE);
    if (!is_zero && end > t->prepared_to &&
        !blob_is_resident(b, t->at / TREE_GROUP, tree_groups(end)))
        return prepare_piece(t, b, end);
    e = is_hole ? nbd_put_hole(&c->out, t->rq.cookie, t->at,
                               (uint32_t)(end - t->at), end == t->end)
                : put_piece(t, b, end);
    if (e == ERR_MISMATCH)
        return prepare_piece(t, b, end);
    t->mismatches = 0;
    c->server->stats.bytes += end - t->at;
    t->at = end;
    if (t->at == t->end)
        return finish_task(t, e);
    if (c->is_structured)
        move_task(t, &c->ready);
    else
        c->sender = t;
    return e;
}

/* ---- requests -----------------------------------------------------------*/

static void on_fetched(struct nbd_fetch *f)
{
    struct nbd_task *t = LIST_ENTRY(f, struct nbd_task, fetch);

    if (f->err != ERR_OK)
        t->error = NBD_EIO;
    resume_task(t);
}

static enum err continue_task(struct nbd_task *t)
{
    struct nbd_conn *c = t->conn;
    struct blob *b = nbd_export_blob(&c->export);
    uint64_t missing = t->at;

    if (t->error != NBD_OK)
        return reply_error(t);
    if (t->rq.type == NBD_CMD_BLOCK_STATUS)
        return reply_status(t);
    if (b != NULL)
        missing += blob_held_from(b, t->at, t->end - t->at);
    if (t->rq.type == NBD_CMD_CACHE)
        t->at = missing;
    if (missing < t->end) {
        t->prepared_to = 0;
        move_task(t, &c->waiting);
        return nbd_fetch_wait(&t->fetch, missing, t->end);
    }
    nbd_fetch_stop(&t->fetch);
    if (t->rq.type == NBD_CMD_CACHE)
        return finish_task(t, nbd_put_simple(&c->out, t->rq.cookie, NBD_OK));
    return reply_piece(t, b);
}

enum err nbd_request_continue(struct nbd_conn *c)
{
    struct nbd_task *t;

    if (list_is_empty(&c->ready))
        return ERR_AGAIN;
    t = LIST_ENTRY(c->ready.next, struct nbd_task, node);
    return c->sender == NULL || c->sender == t ? continue_task(t) : ERR_AGAIN;
}

enum err nbd_request_start(struct nbd_conn *c, const struct nbd_request *rq)
{
    struct nbd_task *t;

    if (rq->type == NBD_CMD_DISC) {
        c->is_ending = true;
        return ERR_OK;
    }
    t = malloc(sizeof *t);
    if (t == NULL)
        return ERR_NOMEM;
    *t = (struct nbd_task){
        .conn = c,
        .rq = *rq,
        .at = rq->offset,
        .end = rq->offset + rq->len,
        .error = nbd_check_request(rq, c->export.size, c->has_allocation),
        .fetch = {.conn = c, .done = on_fetched},
    };
    list_push_back(&c->ready, &t->node);
    c->requests++;
    if (rq->type == NBD_CMD_READ && t->error == NBD_OK) {
        disk_note_read(&c->export.disk, rq->offset, rq->len,
                       !c->export.was_read);
        c->export.was_read = true;
    }
    return ERR_OK;
}
