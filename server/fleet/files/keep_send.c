/* Sending KEEP, with the content of small files:
 *
 *     read the blobs of the database and of packs -> open the others -> verify and copy those -> send
 *
 * Content that cannot be read or may not be sent is left to a transfer, which reports the reason. */
#include <stdlib.h>

#include "base/workers.h"
#include "crypto/tree.h"
#include "server/files/list_wire.h"
#include "server/fleet/files/file_copies_int.h"
#include "server/node/exchange.h"
#include "store/pack/read_batch.h"

_Static_assert(1 + KEEP_ITEMS_MAX * (FILE_ENTRY_MAX + 20) + KEEP_CONTENT_MAX <=
                   FILES_REQUEST_MAX,
               "the largest request must fit");

struct sent_item {
    struct keep_item item;
    struct keep_sending *sending;
    struct blob *blob; /* NULL: it is read already, or is not needed */
};

struct keep_sending {
    struct file_copies *copies;
    struct keep_request *request;
    struct node_id to;
    struct work work;
    uint8_t *content;
    struct store_read_item *reads; /* one for each item */
    size_t lookups;                /* running */
    size_t len;
    struct sent_item items[];
};

static void on_response(enum err e, const struct node_id *peer,
                        struct slice response, void *arg)
{
    struct keep_sending *s = arg;
    struct file_copies *k = s->copies;
    enum keep_answer answers[KEEP_ITEMS_MAX];

    if (e == ERR_UNSUPPORTED)
        (void)!map_set(&k->unsupported, peer, k);
    if (e == ERR_OK && !keep_answers_read(response, s->len, answers))
        e = ERR_PROTO;
    checks_end_request(k->checks, s->request, e, answers,
                       e == ERR_OK ? response.len : 0, copies_now_ms(k));
    copies_run_soon(k);
    k->pending--;
    free(s->content);
    free(s->reads);
    free(s);
}

static void send_items(struct keep_sending *s)
{
    struct buf request;
    enum err e;

    buf_init(&request, FILES_REQUEST_MAX);
    e = buf_add_u8(&request, FILES_KEEP);
    for (size_t i = 0; i < s->len; i++) {
        struct keep_item *item = &s->items[i].item;

        blob_unref(s->items[i].blob);
        if (item->mode == KEEP_CONTENT &&
            (s->reads == NULL || !s->reads[i].is_read))
            item->mode = KEEP_FETCH;
        if (e == ERR_OK)
            e = keep_item_write(item, &request);
    }
    free(s->content);
    s->content = NULL;
    if (e == ERR_OK)
        e = exchange_start(file_list_exchanges(s->copies->cfg.files), &s->to,
                           &request, on_response, s);
    buf_clear(&request);
    if (e != ERR_OK)
        on_response(e, &s->to, (struct slice){0}, s);
}

/* ---- content --------------------------------------------------------------------------*/

/* [worker] The check records any damage that it finds. */
static bool copy_blob(struct blob *b, const struct store_read_item *r)
{
    size_t done = 0;

    if (!blob_is_complete(b) || blob_size(b, NULL) != r->len ||
        blob_check(b, 0, tree_groups(r->len)) != ERR_OK)
        return false;
    while (done < r->len) {
        ssize_t len = blob_copy_out(b, done, r->out + done, r->len - done);

        if (len <= 0)
            return false;
        done += (size_t)len;
    }
    return true;
}

static void copy_blobs(struct work *w)
{
    struct keep_sending *s = LIST_ENTRY(w, struct keep_sending, work);

    for (size_t i = 0; i < s->len; i++)
        if (s->items[i].blob != NULL)
            s->reads[i].is_read = copy_blob(s->items[i].blob, &s->reads[i]);
}

static void on_copied(struct work *w)
{
    send_items(LIST_ENTRY(w, struct keep_sending, work));
}

static void end_lookup(struct keep_sending *s)
{
    if (--s->lookups > 0)
        return;
    s->work = (struct work){.run = copy_blobs, .done = on_copied};
    workers_submit(s->copies->cfg.node->workers, &s->work);
}

static void on_opened(enum err e, struct blob *b, void *arg)
{
    struct sent_item *it = arg;

    it->blob = b;
    end_lookup(it->sending);
}

static void open_unread(enum err unused, void *arg)
{
    struct keep_sending *s = arg;

    s->lookups = 1;
    for (size_t i = 0; i < s->len; i++) {
        if (s->reads[i].out == NULL || s->reads[i].is_read)
            continue;
        s->lookups++;
        store_get(s->copies->cfg.node->store, &s->reads[i].hash, on_opened,
                  &s->items[i]);
    }
    end_lookup(s);
}

/* Returns false if there is nothing to read, or no memory for it. */
static bool read_content(struct keep_sending *s, size_t bytes)
{
    struct node *n = s->copies->cfg.node;
    uint8_t *next;

    if (bytes == 0 || (s->reads = calloc(s->len, sizeof *s->reads)) == NULL ||
        (next = s->content = malloc(bytes)) == NULL)
        return false;
    for (size_t i = 0; i < s->len; i++) {
        struct keep_item *item = &s->items[i].item;

        if (item->mode != KEEP_CONTENT || item->entry.size == 0 ||
            node_may_read_blob(&s->to, &item->entry.hash, false, n) != ERR_OK)
            continue;
        s->reads[i] = (struct store_read_item){
            .hash = item->entry.hash, .out = next, .len = item->entry.size};
        item->content = next;
        next += item->entry.size;
    }
    store_read_batch(n->store, s->reads, s->len, open_unread, s);
    return true;
}

/* While a speed limit is used up, the content waits for a later attempt. */
void keep_send(struct keep_request *r, void *arg)
{
    struct file_copies *k = arg;
    struct keep_sending *s = calloc(1, sizeof *s + r->len * sizeof *s->items);
    size_t bytes = r->content_bytes;
    bool is_postponed;

    if (s == NULL) {
        checks_end_request(k->checks, r, ERR_NOMEM, NULL, 0, copies_now_ms(k));
        return;
    }
    k->pending++;
    s->copies = k;
    s->request = r;
    s->to = r->to;
    s->len = r->len;
    is_postponed =
        bytes > 0 && !copies_charge(k, &r->to, LIMIT_UP, bytes, true);
    for (size_t i = 0; i < r->len; i++) {
        const struct keep_question *q = &r->at[i];

        s->items[i].sending = s;
        s->items[i].item = (struct keep_item){
            .entry = *q->entry,
            .mode =
                is_postponed && q->mode == KEEP_CONTENT ? KEEP_ASK : q->mode,
            .allocated = q->allocated};
    }
    if (is_postponed || !read_content(s, bytes))
        send_items(s);
}
