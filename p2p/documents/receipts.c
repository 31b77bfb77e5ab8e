#include "documents/receipts.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/minmax.h"
#include "documents/documents_int.h"
#include "store/doc_receipts.h"
#include "transfers/smalls.h"

#define GUESTS_MAX 16      /* authors of one value that are tracked at once */
#define REQUESTS_MAX 65536 /* in each direction */
#define STEP_RECEIPTS 1000 /* in one step of the store */

struct value_receipt {
    struct hash hash;
    struct node_id author;
};

struct receipt_request {
    struct doc *doc;
    struct hash hash;
    uint64_t size;
    struct author_list guests;
    bool is_fetching; /* the fetch holds the document */
};

void receipts_init(struct receipts *r)
{
    *r = (struct receipts){0};
    buf_init(&r->unwritten, SIZE_MAX);
    map_init(&r->requests, sizeof(struct hash), REQUESTS_MAX);
    buf_init(&r->unanswered, REQUESTS_MAX * sizeof(struct hash));
}

void receipts_clear(struct receipts *r)
{
    receipts_drop_requests(r);
    map_clear(&r->requests);
    buf_clear(&r->unwritten);
    buf_clear(&r->unanswered);
}

bool receipts_are_needed(const struct doc *doc, const struct node_id *author)
{
    /* Guests cannot write the cluster's documents. */
    return doc->shared == NULL && !value_index_is_member(doc->docs, author);
}

void receipts_note_author(const struct doc *doc, const struct node_id *author,
                          struct author_list *guests)
{
    for (size_t i = 0; i < guests->len; i++)
        if (node_id_equal(&guests->at[i], author))
            return;
    if (guests->len < GUESTS_MAX && receipts_are_needed(doc, author))
        (void)!author_list_add(guests, author);
}

bool doc_awaits_value(const struct doc *doc, const struct hash *h)
{
    /* Gossip forwards an entry before it is stored, so a guest can be ahead of this node. */
    return doc->receipts.is_writing || doc->intake.is_busy ||
           map_get(&doc->contents.by_hash, h) != NULL;
}

/* ---- writing -----------------------------------------------------------*/

struct receipt_batch {
    struct doc *doc;
    int64_t number;
    size_t len;
    struct value_receipt at[];
};

static void write_batch(struct doc *doc);

static enum err write_step(struct db *db, void *arg)
{
    const struct receipt_batch *b = arg;
    enum err e = ERR_OK;

    for (size_t i = 0; i < b->len && e == ERR_OK; i++)
        e = doc_add_receipt(db, b->number, &b->at[i].author, &b->at[i].hash);
    return e;
}

static void on_written(enum err e, void *arg)
{
    struct receipt_batch *b = arg;
    struct doc *doc = b->doc;

    if (e != ERR_OK)
        log_warn(LOG_DOCS, "record the received values of document %s: %s",
                 doc->row.name, err_text(e));
    for (size_t i = 0; i < b->len; i++)
        live_ready(doc, &b->at[i].hash,
                   e == ERR_OK ? LIVE_CONFIRMED : LIVE_NO_NOTE);
    free(b);
    doc->receipts.is_writing = false;
    write_batch(doc);
    doc_drop(doc);
}

static void write_batch(struct doc *doc)
{
    struct receipts *r = &doc->receipts;
    size_t bytes =
        min_u64(r->unwritten.len, STEP_RECEIPTS * sizeof(struct value_receipt));
    struct receipt_batch *b;

    if (r->is_writing || bytes == 0)
        return;
    b = malloc(sizeof *b + bytes);
    if (b == NULL)
        return;
    b->doc = doc;
    b->number = doc->row.number;
    b->len = bytes / sizeof *b->at;
    memcpy(b->at, r->unwritten.ptr, bytes);
    buf_drop_front(&r->unwritten, bytes);
    r->is_writing = true;
    doc_hold(doc);
    store_step(doc->docs->cfg.store, STORE_WRITE, write_step, on_written, b);
}

void receipts_add(struct doc *doc, const struct hash *h,
                  const struct author_list *guests)
{
    for (size_t i = 0; i < guests->len; i++) {
        const struct value_receipt receipt = {*h, guests->at[i]};

        (void)!buf_add(&doc->receipts.unwritten, &receipt, sizeof receipt);
    }
    write_batch(doc);
}

/* ---- requesting a confirmation -----------------------------------------*/

static void free_request(struct receipt_request *rq)
{
    map_remove(&rq->doc->receipts.requests, &rq->hash);
    free(rq->guests.at);
    free(rq);
}

void receipts_request(struct doc *doc, const struct hash *h, uint64_t size,
                      const struct node_id *author)
{
    struct map *requests = &doc->receipts.requests;
    struct receipt_request *rq = map_get(requests, h);

    if (!receipts_are_needed(doc, author))
        return;
    if (rq == NULL) {
        rq = malloc(sizeof *rq);
        if (rq == NULL || map_set(requests, h, rq) != ERR_OK) {
            free(rq);
            return;
        }
        *rq = (struct receipt_request){.doc = doc, .hash = *h, .size = size};
        live_ready(doc, h, LIVE_CONFIRM_REQUEST);
    }
    receipts_note_author(doc, author, &rq->guests);
}

void receipts_repeat_requests(struct doc *doc)
{
    const struct receipt_request *rq;

    for (size_t it = 0;
         (rq = map_next(&doc->receipts.requests, &it, NULL)) != NULL;)
        live_ready(doc, &rq->hash, LIVE_CONFIRM_REQUEST);
}

void receipts_drop_requests(struct receipts *r)
{
    struct receipt_request *rq;

    for (size_t it = 0; (rq = map_next(&r->requests, &it, NULL)) != NULL;)
        if (!rq->is_fetching)
            free_request(rq);
}

static void grant_request(struct receipt_request *rq)
{
    receipts_add(rq->doc, &rq->hash, &rq->guests);
    free_request(rq);
}

static void on_fetched(enum err e, const struct hash *h, bool was_sent,
                       void *arg)
{
    struct receipt_request *rq = arg;
    struct doc *doc = rq->doc;

    rq->is_fetching = false;
    if (e == ERR_OK)
        store_fetched(doc->docs->cfg.store, h);
    if (e == ERR_OK && was_sent && !doc->is_gone)
        grant_request(rq);
    doc_drop(doc);
}

void receipts_confirm(struct doc *doc, const struct hash *h,
                      const struct node_id *from)
{
    struct receipt_request *rq = map_get(&doc->receipts.requests, h);
    struct node_addr at;

    if (rq == NULL || rq->is_fetching)
        return;
    if (docs_is_member(doc->docs, from)) {
        grant_request(rq);
        return;
    }
    if (rq->size > SMALLS_MAX_SIZE)
        return;
    node_addr_init(&at, from);
    partners_find_addrs(doc, &at);
    rq->is_fetching = smalls_get(doc->docs->cfg.transfers, h, &at,
                                 SMALLS_EVEN_IF_HELD, on_fetched, rq) == ERR_OK;
    if (rq->is_fetching)
        doc_hold(doc);
}

/* ---- answering ---------------------------------------------------------*/

void receipts_answer(struct doc *doc, const struct hash *h)
{
    enum doc_value value = doc_find_value(doc, h);

    if (value >= DOC_VALUE_RECEIVED)
        live_ready(doc, h, LIVE_CONFIRMED);
    else if (value == DOC_VALUE_PENDING &&
             buf_add(&doc->receipts.unanswered, h, sizeof *h) == ERR_OK)
        docs_wake(doc->docs);
}

bool receipts_poll(struct doc *doc)
{
    struct buf *unanswered = &doc->receipts.unanswered;
    struct buf hashes = *unanswered;

    buf_init(unanswered, hashes.max);
    for (size_t at = 0; at < hashes.len; at += sizeof(struct hash)) {
        struct hash h;

        memcpy(&h, hashes.ptr + at, sizeof h);
        receipts_answer(doc, &h);
    }
    buf_clear(&hashes);
    return unanswered->len > 0;
}

/* ---- adopting the stored values ----------------------------------------*/

struct value_adoption {
    struct db *db;
    int64_t number;
    struct buf place, next_place; /* where this step begins, and the next one */
    size_t count;                 /* of the entries in this step */
    bool has_more, is_done;
    enum err err;
};

/* ERR_AGAIN: this step is full. */
static enum err adopt_entry(const struct doc_entry *e, void *arg)
{
    struct value_adoption *a = arg;
    bool is_held = false;
    enum err err;

    if (a->count++ < STEP_RECEIPTS) {
        err = e->size > 0 ? doc_has_content(a->db, &e->hash, &is_held) : ERR_OK;
        return err == ERR_OK && is_held
                   ? doc_add_receipt(a->db, a->number, &e->author, &e->hash)
                   : err;
    }
    a->next_place.len = 0;
    err = buf_add(&a->next_place, e->author.b, NODE_ID_LEN);
    if (err == ERR_OK)
        err = buf_add(&a->next_place, e->key.ptr, e->key.len);
    return err == ERR_OK ? ERR_AGAIN : err;
}

static enum err adopt_step(struct db *db, void *arg)
{
    struct value_adoption *a = arg;
    struct doc_span span = {.begin = {a->place.ptr, a->place.len}};
    enum err e;

    a->db = db;
    a->count = 0;
    e = doc_walk(db, a->number, &span, adopt_entry, a);
    a->has_more = e == ERR_AGAIN;
    return a->has_more ? ERR_OK : e;
}

static void on_adopted(enum err e, void *arg)
{
    struct value_adoption *a = arg;
    struct buf used = a->place;

    a->place = a->next_place;
    a->next_place = used;
    a->err = e;
    a->is_done = true;
}

enum err doc_adopt_values(struct doc *doc)
{
    const struct docs_config *cfg = &doc->docs->cfg;
    struct value_adoption a = {.number = doc->row.number};

    buf_init(&a.place, SIZE_MAX);
    buf_init(&a.next_place, SIZE_MAX);
    do {
        a.is_done = false;
        store_step(cfg->store, STORE_WRITE, adopt_step, on_adopted, &a);
        while (!a.is_done)
            loop_run_once(cfg->loop, 100);
    } while (a.err == ERR_OK && a.has_more);
    buf_clear(&a.place);
    buf_clear(&a.next_place);
    return a.err;
}
