#include "documents/drop.h"

#include <stdlib.h>

#include "base/minmax.h"
#include "documents/documents_int.h"
#include "store/list.h"
#include "store/named/superseded.h"
#include "store/remove.h"

#define QUEUE_MAX (1u << 20) /* bytes */
#define REMOVALS_MAX 64      /* at once, so that they share a commit */
/* The pause after a retry, as a multiple of its duration. */
#define RETRY_FACTOR 200

#define BUSY_FIRST_MS 250
#define BUSY_LAST_MS 60000

struct drop_run {
    struct docs *docs; /* NULL once they are closed */
    bool is_retry, was_busy;
    uint64_t started_ms;
    size_t next_doc;

    struct doc *doc; /* being examined, and held */
    struct db *db;
    struct link_reader links;
    bool is_scan;
    struct buf place,
        next_place; /* of a scan: this step's start, and the next one's */
    struct buf keys;
    struct cursor unread; /* of `keys` */
    struct slice key;

    struct map
        marks; /* of the entries in `values`, which must count only once */
    struct map values; /* hash -> struct superseded_value */
    size_t next_value, removals;
};

/* ---- on the store thread -----------------------------------------------*/

static enum err add_replaced(struct drop_run *r, const struct doc_entry *e)
{
    struct superseded_value *v = map_get(&r->values, &e->hash);
    enum err err;

    if (map_get(&r->marks, &e->mark) != NULL)
        return ERR_OK;
    if (v == NULL) {
        v = calloc(1, sizeof *v);
        if (v == NULL || map_set(&r->values, &e->hash, v) != ERR_OK) {
            free(v);
            return ERR_NOMEM;
        }
        v->hash = e->hash;
        v->is_automatic = true;
        buf_init(&v->keys, SIZE_MAX);
    }
    err = map_set(&r->marks, &e->mark, r);
    return err == ERR_OK ? superseded_add_entry(v, r->links.doc, e) : err;
}

static enum err examine_entry(struct drop_run *r, const struct doc_entry *e)
{
    bool is_replaced, is_local = false;
    enum err err = link_is_replaced(r->db, &r->links, e, &is_replaced);

    if (err == ERR_OK && is_replaced)
        err = doc_has_content(r->db, &e->hash, &is_local);
    return is_local ? add_replaced(r, e) : err;
}

static enum err scan_entry(const struct doc_entry *e, void *arg)
{
    struct drop_run *r = arg;
    enum err err;

    if (r->links.cost < LINK_STEP_COST)
        return examine_entry(r, e);
    r->next_place.len = 0;
    err = buf_add(&r->next_place, e->author.b, NODE_ID_LEN);
    if (err == ERR_OK)
        err = buf_add(&r->next_place, e->key.ptr, e->key.len);
    return err == ERR_OK ? ERR_AGAIN : err;
}

/* ERR_NOT_FOUND: the document has no links. */
static enum err scan_entries(struct drop_run *r)
{
    const struct buf used = r->place;
    const struct doc_span span = {.begin = {used.ptr, used.len}};
    enum err e;

    r->next_place.len = 0;
    e = doc_previous_key(r->db, r->links.doc, slice_of_string(LINK_PREFIX),
                         &r->next_place);
    if (e == ERR_OK)
        e = doc_walk(r->db, r->links.doc, &span, scan_entry, r);
    r->place = r->next_place;
    r->next_place = used;
    return e;
}

/* ERR_LIMIT: the key has no further entry. */
static enum err examine_entry_of_key(const struct doc_entry *e, void *arg)
{
    struct drop_run *r = arg;

    if (!slice_equal(e->key, r->key))
        return ERR_LIMIT;
    /* Only a scan can pause between the authors of one key. */
    r->is_scan = r->links.cost > 2 * LINK_STEP_COST;
    return r->is_scan ? ERR_AGAIN : examine_entry(r, e);
}

/* ERR_AGAIN: another step follows. */
static enum err examine_step(struct db *db, void *arg)
{
    struct drop_run *r = arg;

    r->db = db;
    r->links.cost = 0;
    if (r->is_scan)
        return scan_entries(r);
    while (cursor_sized(&r->unread, DOC_KEY_MAX, &r->key)) {
        enum err e =
            doc_walk_keys(db, r->links.doc, r->key, examine_entry_of_key, r);

        if (e != ERR_OK && e != ERR_LIMIT)
            return e;
        if (++r->links.cost >= LINK_STEP_COST)
            return ERR_AGAIN;
    }
    return ERR_OK;
}

/* ---- removing ----------------------------------------------------------*/

static void request_run(struct docs *d)
{
    d->drops.is_due = true;
    if (!d->is_closing && d->drops.run == NULL)
        timer_start(d->drops.timer, 0);
}

static void request_retry(struct docs *d)
{
    d->drops.has_leftovers = false;
    d->drops.is_retry_due = true;
    request_run(d);
}

static void on_busy_time(struct timer *t, void *arg)
{
    (void)t;
    request_retry(arg);
}

static void plan_retries(struct drops *drops, const struct drop_run *r)
{
    uint64_t now = loop_now_ms(r->docs->cfg.loop);

    if (r->is_retry) {
        drops->scan_ms = now - r->started_ms;
        drops->retry_ms = now + RETRY_FACTOR * drops->scan_ms;
    }
    if (!r->was_busy || timer_is_active(drops->busy_timer))
        return;
    drops->busy_ms = min_u64(
        BUSY_LAST_MS, BUSY_FIRST_MS + (r->is_retry ? 2 * drops->busy_ms : 0));
    if (drops->busy_ms < BUSY_LAST_MS)
        timer_start(drops->busy_timer, drops->busy_ms + 4 * drops->scan_ms);
}

static void finish_run(struct drop_run *r)
{
    struct superseded_value *v;
    struct docs *d = r->docs;

    if (d != NULL) {
        plan_retries(&d->drops, r);
        d->drops.run = NULL;
        if (d->drops.is_due)
            request_run(d);
    }
    for (size_t it = 0; (v = map_next(&r->values, &it, NULL)) != NULL;) {
        buf_clear(&v->keys);
        free(v);
    }
    map_clear(&r->values);
    map_clear(&r->marks);
    buf_clear(&r->place);
    buf_clear(&r->next_place);
    free(r);
}

static void remove_values(struct drop_run *r);

static void on_removed(enum err e, void *arg)
{
    struct drop_run *r = arg;

    r->was_busy |= e == ERR_BUSY;
    if (e != ERR_OK && e != ERR_NOT_FOUND && r->docs != NULL)
        r->docs->drops.has_leftovers = true;
    if (--r->removals == 0)
        remove_values(r);
}

/* A pause of the store delays removals, so docs_free() does not wait for this part. */
static void remove_values(struct drop_run *r)
{
    struct superseded_value *v;

    r->removals = 1; /* a failure can be reported within the call */
    while (r->docs != NULL && r->removals <= REMOVALS_MAX &&
           (v = map_next(&r->values, &r->next_value, NULL)) != NULL) {
        r->removals++;
        remove_superseded(r->docs->cfg.store, v, on_removed, r);
    }
    if (--r->removals == 0)
        finish_run(r);
}

static bool is_guarded(const struct hash *h, void *arg)
{
    const struct drops *drops = arg;

    LIST_FOREACH (it, next, &drops->guards) {
        const struct drop_guard *g = LIST_ENTRY(it, struct drop_guard, node);

        for (size_t i = 0; i < g->len; i++)
            if (g->writes[i].content == DOC_HELD &&
                hash_equal(&g->writes[i].hash, h))
                return true;
    }
    return false;
}

/* Every removal searches the guards, so batches of small values are not listed. */
void drops_add_guard(struct docs *d, struct drop_guard *guard)
{
    for (size_t i = 0; i < guard->len; i++)
        if (guard->writes[i].content == DOC_HELD) {
            list_push_back(&d->drops.guards, &guard->node);
            return;
        }
}

/* ---- examining ---------------------------------------------------------*/

static void examine_next_doc(struct drop_run *r);

static void on_examined(enum err e, void *arg)
{
    struct drop_run *r = arg;
    struct doc *doc = r->doc;

    if (e == ERR_AGAIN && !doc->is_gone) {
        store_step(doc->docs->cfg.store, STORE_READ, examine_step, on_examined,
                   r);
        return;
    }
    if (e == ERR_NOT_FOUND)
        doc->drop.may_have_links = doc->drop.is_scan_due;
    else if (e != ERR_OK)
        doc->docs->drops.has_leftovers = true;
    link_reader_clear(&r->links);
    buf_clear(&r->keys);
    doc_drop(doc);
    if (r->docs != NULL)
        examine_next_doc(r);
    else
        finish_run(r);
}

static void examine_doc(struct drop_run *r, struct doc *doc)
{
    r->doc = doc;
    r->is_scan = doc->drop.is_scan_due;
    r->keys = doc->drop.keys;
    r->place.len = 0;
    cursor_init(&r->unread, r->keys.ptr, r->keys.len);
    link_reader_init(&r->links, doc->row.number);
    doc->drop.is_scan_due = false;
    buf_init(&doc->drop.keys, QUEUE_MAX);
    doc_hold(doc);
    store_step(r->docs->cfg.store, STORE_READ, examine_step, on_examined, r);
}

static bool has_work(const struct doc *doc)
{
    return (doc->drop.is_scan_due || doc->drop.keys.len > 0) &&
           !doc_is_internal(doc);
}

static void examine_next_doc(struct drop_run *r)
{
    struct docs *d = r->docs;
    struct doc *doc;

    while ((doc = docs_next(d, &r->next_doc)) != NULL)
        if (has_work(doc)) {
            examine_doc(r, doc);
            return;
        }
    /* A change of the table can have moved a document past this run. */
    for (size_t i = 0; i < d->len; i++)
        d->drops.is_due |= has_work(d->at[i]);
    remove_values(r);
}

static void start_run(struct docs *d, bool is_retry)
{
    struct drop_run *r = calloc(1, sizeof *r);

    if (r == NULL) {
        d->drops.has_leftovers = true;
        return;
    }
    r->docs = d;
    r->is_retry = is_retry;
    r->started_ms = loop_now_ms(d->cfg.loop);
    buf_init(&r->place, SIZE_MAX);
    buf_init(&r->next_place, SIZE_MAX);
    map_init(&r->marks, HASH_SIZE, SIZE_MAX);
    map_init(&r->values, HASH_SIZE, SIZE_MAX);
    d->drops.run = r;
    d->drops.is_due = false;
    examine_next_doc(r);
}

static void on_run_time(struct timer *t, void *arg)
{
    struct docs *d = arg;
    bool is_retry = d->drops.is_retry_due;

    (void)t;
    d->drops.is_retry_due = false;
    for (size_t i = 0; is_retry && i < d->len; i++)
        d->at[i]->drop.is_scan_due = d->at[i]->drop.may_have_links;
    start_run(d, is_retry);
}

/* ---- requests ----------------------------------------------------------*/

enum err drops_init(struct docs *d)
{
    enum err e = timer_new(d->cfg.loop, on_busy_time, d, &d->drops.busy_timer);

    list_init(&d->drops.guards);
    store_set_guard(d->cfg.store, is_guarded, &d->drops);
    d->drops.has_leftovers = true; /* of the previous process */
    return e == ERR_OK ? timer_new(d->cfg.loop, on_run_time, d, &d->drops.timer)
                       : e;
}

void drops_close(struct docs *d)
{
    timer_free(d->drops.timer);
    timer_free(d->drops.busy_timer);
    if (d->drops.run != NULL)
        d->drops.run->docs = NULL;
    d->drops.run = NULL;
}

void drops_retry(struct docs *d)
{
    if (d->drops.has_leftovers && loop_now_ms(d->cfg.loop) >= d->drops.retry_ms)
        request_retry(d);
}

void drop_queue_init(struct drop_queue *q)
{
    *q = (struct drop_queue){.may_have_links = true, .is_scan_due = true};
    buf_init(&q->keys, QUEUE_MAX);
}

static void queue_key(struct doc *doc, struct slice key)
{
    struct drop_queue *q = &doc->drop;

    if (!q->may_have_links)
        return;
    if (!q->is_scan_due && buf_add_sized(&q->keys, key.ptr, key.len) != ERR_OK)
        q->is_scan_due = true;
    if (has_work(doc))
        request_run(doc->docs);
}

void drop_note_entry(struct doc *doc, const struct doc_entry *e)
{
    if (entry_is_link(e))
        doc->drop.may_have_links = doc->drop.is_scan_due = true;
    queue_key(doc, e->key);
}

void drop_note_value(struct doc *doc, const struct slice *key)
{
    if (key != NULL)
        queue_key(doc, *key);
    else if (doc->drop.may_have_links && !doc_is_internal(doc))
        doc->docs->drops.has_leftovers = true;
}
