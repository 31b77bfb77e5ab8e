/* /blob-batch: many small blobs in one request, in the format of formats/batch.h.
 *
 *   POST  http  buffer the body, parse it, hash the items
 *         loop  evict cached files if necessary -> store the items with one flush
 *   GET   loop  look up the sizes -> read the blobs that fit into the response -> open
 *               those that the store could not read directly
 *         http  verify and copy the open blobs, and write the heads */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "formats/batch.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/hits.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/children.h"
#include "store/pack/read_batch.h"
#include "store/read/blob_read.h"
#include "store/store.h"

static_assert(BATCH_BLOB_MAX <= STORE_BATCH_BLOB_MAX,
              "the store accepts every item");

/* ---- upload ---------------------------------------------------------------*/

struct batch_put_job {
    struct http_job job;
    enum store_keep keep;
    struct buf body;
    struct store_batch_item *items; /* their bytes are in `body` */
    size_t len;
};

static void store_items(enum err e, void *arg)
{
    struct batch_put_job *put = arg;

    if (e == ERR_OK && job_is_open(&put->job))
        store_add_batch(put->job.node->store, put->items, put->len, put->keep,
                        job_done, put);
    else
        job_finish(&put->job, e);
}

static void batch_put_run(void *arg)
{
    struct batch_put_job *put = arg;
    struct store *s = put->job.node->store;

    if (store_has_room(s, put->body.len))
        store_items(ERR_OK, put);
    else
        store_make_room(s, put->body.len, store_items, put);
}

static void batch_put_release(void *arg)
{
    struct batch_put_job *put = arg;

    buf_clear(&put->body);
    free(put->items);
}

static json_t *json_item_hash(const struct store_batch_item *item)
{
    return json_hash(&item->hash);
}

static void batch_put_answered(struct call *c)
{
    const struct batch_put_job *put = c->job;

    reply_json(c, 200,
               json_pack("{s:o}", "hashes",
                         json_list(put->items, put->len, json_item_hash)));
}

static void reply_batch_error(struct call *c, enum err e)
{
    if (e == ERR_TOO_LARGE)
        reply_problem(c, PROBLEM_TOO_LARGE,
                      "a batch may have at most %u bytes and %d blobs, and "
                      "each blob at most %u bytes",
                      BATCH_BODY_MAX, BATCH_PUT_MAX, BATCH_BLOB_MAX);
    else if (e == ERR_PARSE)
        reply_invalid(c, "",
                      "the body must be one or more complete items of kind 1");
    else
        reply_err(c, e, SUBJECT_NODE, NULL);
}

/* False: replied. */
static bool hash_items(struct call *c, struct batch_put_job *put)
{
    struct batch_item items[BATCH_PUT_MAX];
    enum err e = batch_parse(put->body.ptr, put->body.len, items, BATCH_PUT_MAX,
                             &put->len);

    if (e == ERR_OK && put->len == 0)
        e = ERR_PARSE;
    if (e == ERR_OK &&
        (put->items = calloc(put->len, sizeof *put->items)) == NULL)
        e = ERR_NOMEM;
    for (size_t i = 0; e == ERR_OK && i < put->len; i++) {
        struct store_batch_item *item = &put->items[i];

        if (items[i].kind != BATCH_CONTENT) {
            e = ERR_PARSE;
            break;
        }
        if (!upload_fits(c, items[i].size))
            return false;
        item->bytes = items[i].bytes;
        item->len = (size_t)items[i].size;
        hash_bytes(item->bytes, item->len, &item->hash);
    }
    if (e != ERR_OK)
        reply_batch_error(c, e);
    return e == ERR_OK;
}

static size_t take_batch(struct call *c, const char *bytes, size_t len)
{
    struct batch_put_job *put = c->job;
    enum err e = buf_add(&put->body, bytes, len);

    if (e != ERR_OK)
        reply_batch_error(c, e);
    return len;
}

static void end_batch(struct call *c)
{
    if (hash_items(c, c->job))
        call_run(c, SUBJECT_NODE, batch_put_answered);
}

void handle_batch_put(struct call *c)
{
    const char *keep = uri_param(&c->uri, "keep");
    struct batch_put_job *put =
        call_job(c, sizeof *put, batch_put_run, batch_put_release);
    enum err e;

    if (put == NULL)
        return;
    put->job.timeout_ms = 0; /* a flush can take arbitrarily long */
    put->keep = keep != NULL ? STORE_KEEP_CACHE : STORE_KEEP;
    buf_init(&put->body, BATCH_BODY_MAX);
    c->take = take_batch;
    c->end = end_batch;
    e = c->body_len > BATCH_BODY_MAX
            ? ERR_TOO_LARGE
            : buf_reserve(&put->body, (size_t)c->body_len);
    if (e != ERR_OK)
        reply_batch_error(c, e);
    else if (keep != NULL && strcmp(keep, "cache") != 0)
        reply_invalid(c, "?keep", "the value of keep must be \"cache\"");
}

/* ---- download -------------------------------------------------------------*/

struct batch_slot {
    struct batch_get_job *owner;
    struct blob
        *blob; /* own reference; NULL: it is large or cannot be opened */
};

struct batch_get_job {
    struct http_job job;
    struct hash hashes[BATCH_GET_MAX];
    size_t len; /* is reduced to the items that fit into the response */
    bool omits_content;
    /* ---- */
    struct store_presence held[BATCH_GET_MAX];
    struct batch_slot slots[BATCH_GET_MAX];
    struct store_read_item reads[BATCH_GET_MAX]; /* into `body` */
    struct buf body;
    size_t waiting; /* calls of store_get() */
};

static bool is_included(const struct store_presence *held)
{
    return held->is_complete && held->size <= BATCH_BLOB_MAX;
}

/* A blob that cannot be opened is reported as absent. A request for that blob alone
 * then gives the reason. */
static void slot_opened(enum err e, struct blob *b, void *arg)
{
    struct batch_slot *slot = arg;
    struct batch_get_job *get = slot->owner;

    if (job_is_open(&get->job))
        slot->blob = b;
    else
        blob_unref(b);
    if (--get->waiting == 0)
        job_finish(&get->job, ERR_OK);
}

static void open_slots(enum err e, void *arg)
{
    struct batch_get_job *get = arg;

    for (size_t i = 0; e == ERR_OK && job_is_open(&get->job) && i < get->len;
         i++) {
        if (!is_included(&get->held[i]) || get->reads[i].is_read)
            continue;
        get->slots[i].owner = get;
        get->waiting++;
        store_get(get->job.node->store, &get->hashes[i], slot_opened,
                  &get->slots[i]);
    }
    if (get->waiting == 0)
        job_finish(&get->job, e);
}

static size_t item_bytes(const struct store_presence *held)
{
    return BATCH_HEAD_SIZE + (is_included(held) ? (size_t)held->size : 0);
}

/* Each content is read to the place that it has if all items are included. */
static enum err plan_body(struct batch_get_job *get)
{
    size_t bytes = 0, len = 0;
    enum err e;

    while (len < get->len &&
           item_bytes(&get->held[len]) <= BATCH_BODY_MAX - bytes)
        bytes += item_bytes(&get->held[len++]);
    get->len = len;
    buf_init(&get->body, bytes);
    if (get->omits_content)
        return ERR_OK;
    e = buf_reserve(&get->body, bytes);
    for (size_t i = 0, at = 0; e == ERR_OK && i < len; i++) {
        if (is_included(&get->held[i]))
            get->reads[i] = (struct store_read_item){
                .hash = get->hashes[i],
                .out = get->body.ptr + at + BATCH_HEAD_SIZE,
                .len = (size_t)get->held[i].size};
        at += item_bytes(&get->held[i]);
    }
    return e;
}

static void read_slots(enum err e, void *arg)
{
    struct batch_get_job *get = arg;

    if (e == ERR_OK)
        e = plan_body(get);
    if (e == ERR_OK && job_is_open(&get->job) && !get->omits_content)
        store_read_batch(get->job.node->store, get->reads, get->len, open_slots,
                         get);
    else
        open_slots(e, get);
}

static void batch_get_run(void *arg)
{
    struct batch_get_job *get = arg;

    store_look_up_batch(get->job.node->store, get->hashes, get->len, get->held,
                        read_slots, get);
}

static void batch_get_release(void *arg)
{
    struct batch_get_job *get = arg;

    for (size_t i = 0; i < get->len; i++)
        blob_unref(get->slots[i].blob);
    buf_clear(&get->body);
}

static bool is_intact(struct blob *b, uint64_t size)
{
    uint64_t checked_to = 0;

    return b != NULL && blob_is_complete(b) && blob_size(b, NULL) == size &&
           blob_check_ahead(b, 0, size, size, &checked_to) == ERR_OK;
}

/* `out` has space for the item. Returns false, with `out` unchanged, if the disk
 * fails. */
static bool add_content(struct buf *out, struct blob *b, size_t size)
{
    size_t before = out->len;
    bool ok = batch_add_head(out, BATCH_CONTENT, size) == ERR_OK;

    assert(size <= out->cap - out->len);
    ok = ok && blob_read(b, 0, out->ptr + out->len, size) == ERR_OK;
    out->len = ok ? out->len + size : before;
    return ok;
}

/* The content moves only if an earlier item had to be omitted. */
static enum err add_read(struct buf *out, const struct store_read_item *item)
{
    enum err e = batch_add_head(out, BATCH_CONTENT, item->len);

    if (e != ERR_OK)
        return e;
    if (out->ptr + out->len != item->out)
        memmove(out->ptr + out->len, item->out, item->len);
    out->len += item->len;
    return ERR_OK;
}

static enum err add_slot(struct buf *out, const struct batch_get_job *get,
                         size_t i)
{
    const struct store_presence *held = &get->held[i];
    struct blob *b = get->slots[i].blob;

    if (get->reads[i].is_read)
        return add_read(out, &get->reads[i]);
    if (!held->is_complete)
        return batch_add_head(
            out, held->size > 0 ? BATCH_PARTIAL : BATCH_ABSENT, held->size);
    if (is_included(held) && !is_intact(b, held->size))
        return batch_add_head(out, BATCH_ABSENT, 0);
    if (is_included(held) && !get->omits_content &&
        add_content(out, b, (size_t)held->size))
        return ERR_OK;
    return batch_add_head(out, BATCH_OMITTED, held->size);
}

static bool holds_all(const struct batch_get_job *get)
{
    for (size_t i = 0; i < get->len; i++)
        if (!get->held[i].is_complete)
            return false;
    return true;
}

static void batch_get_answered(struct call *c)
{
    struct batch_get_job *get = c->job;
    struct MHD_Response *response = NULL;
    struct buf out = get->body;
    enum err e = ERR_OK;

    if (!get->omits_content)
        hits_count(c, &get->hashes[0], holds_all(get));
    buf_init(&get->body, 0);
    for (size_t i = 0; e == ERR_OK && i < get->len; i++)
        e = add_slot(&out, get, i);
    if (e == ERR_OK)
        response = MHD_create_response_from_buffer(out.len, out.ptr,
                                                   MHD_RESPMEM_MUST_FREE);
    if (response == NULL)
        buf_clear(&out);
    reply_response(c, 200, response);
    if (response == NULL)
        return;
    reply_header(c, "Content-Type", "application/octet-stream");
    reply_header(c, "Content-Security-Policy", "default-src 'none'; sandbox");
    reply_header(c, "Cache-Control", "no-store");
}

void handle_batch_get(struct call *c)
{
    struct batch_get_job *get =
        call_job(c, sizeof *get, batch_get_run, batch_get_release);

    if (get == NULL ||
        !read_hashes_param(c, get->hashes, BATCH_GET_MAX, &get->len) ||
        !read_flag(c, "sizes", &get->omits_content))
        return;
    get->job.timeout_ms = 0; /* a blob may have to be scanned after a crash */
    call_run(c, SUBJECT_NODE, batch_get_answered);
}
