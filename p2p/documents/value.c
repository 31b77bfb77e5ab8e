/* Look up the entry -> fetch its value unless it is local -> open it. If the value is missing, the
 * lookup is repeated. */
#include "documents/value.h"

#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "documents/documents_int.h"
#include "store/blob.h"

/* After its deadline, a read stops following new entries once it has tried this many. */
#define ENTRIES_MAX 64

struct value_read {
    struct doc *doc;
    bool has_author;
    struct node_id author;
    uint64_t deadline_ms; /* loop's time */
    size_t entries;       /* tried so far */
    struct doc_item item; /* the latest of them */
    enum err fetch_err;   /* of `item`; ERR_OK: no fetch has ended */
    doc_value_fn *done;
    void *arg;
    size_t key_len;
    uint8_t key[];
};

static void look_up_entry(struct value_read *r);

static void finish_read(struct value_read *r, enum err e,
                        const struct doc_item *item, struct blob *b)
{
    r->done(e, item, b, r->arg);
    doc_drop(r->doc);
    free(r);
}

static void on_opened(enum err e, struct blob *b, void *arg)
{
    struct value_read *r = arg;

    if (e == ERR_NOT_FOUND || (e == ERR_OK && !blob_is_complete(b))) {
        blob_unref(b);
        look_up_entry(r);
        return;
    }
    r->item.is_here = true;
    finish_read(r, e, &r->item, b);
}

static void on_fetched(enum err e, void *arg)
{
    struct value_read *r = arg;

    /* Even a fetched value can be deleted before it is opened. */
    r->fetch_err = e == ERR_OK ? ERR_NOT_FOUND : e;
    if (e == ERR_OK)
        store_get(r->doc->docs->cfg.store, &r->item.hash, on_opened, r);
    else if (e == ERR_CLOSED)
        finish_read(r, e, &r->item, NULL);
    else
        look_up_entry(r);
}

/* False: this entry has been tried already. */
static bool adopt_entry(struct value_read *r, const struct doc_item *item)
{
    if (r->entries > 0 && item->timestamp == r->item.timestamp &&
        hash_equal(&item->hash, &r->item.hash))
        return false;
    r->entries++;
    r->item = *item;
    r->item.key = (struct slice){0};
    r->fetch_err = ERR_OK;
    return true;
}

static void on_entry(enum err e, const struct doc_page *page, void *arg)
{
    struct value_read *r = arg;
    const struct docs *d = r->doc->docs;
    uint64_t left_ms = sub_or_zero(r->deadline_ms, loop_now_ms(d->cfg.loop));

    if (e == ERR_OK && r->doc->is_gone)
        e = d->is_closing ? ERR_CLOSED : ERR_NOT_FOUND;
    if (e != ERR_OK)
        finish_read(r, e, NULL, NULL);
    else if (adopt_entry(r, &page->items[0]) && r->item.is_here &&
             (left_ms > 0 || r->entries <= ENTRIES_MAX))
        store_get(d->cfg.store, &r->item.hash, on_opened, r);
    else if (r->fetch_err != ERR_OK)
        finish_read(r, r->fetch_err, &r->item, NULL);
    else if (left_ms == 0)
        finish_read(r, ERR_TIMEOUT, &r->item, NULL);
    else
        doc_fetch(r->doc, (struct slice){r->key, r->key_len}, &r->item, left_ms,
                  on_fetched, r);
}

static void look_up_entry(struct value_read *r)
{
    doc_get(r->doc, (struct slice){r->key, r->key_len},
            r->has_author ? &r->author : NULL, on_entry, r);
}

void doc_open_value(struct doc *doc, struct slice key,
                    const struct node_id *author, uint64_t timeout_ms,
                    doc_value_fn *done, void *arg)
{
    struct value_read *r = calloc(1, sizeof *r + key.len);

    if (r == NULL) {
        done(ERR_NOMEM, NULL, NULL, arg);
        return;
    }
    r->doc = doc;
    r->has_author = author != NULL;
    if (author != NULL)
        r->author = *author;
    r->deadline_ms = loop_now_ms(doc->docs->cfg.loop) + timeout_ms;
    r->done = done;
    r->arg = arg;
    r->key_len = key.len;
    if (key.len > 0)
        memcpy(r->key, key.ptr, key.len);
    doc_hold(doc);
    look_up_entry(r);
}
