/* Pages of entries: made on the store thread in one buffer, passed on by the
 * loop. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "documents/documents_int.h"
#include "documents/read.h"

#define RESERVED_PREFIX "~firn/" /* of links and checkpoints */
#define MAX_LOOKS 4096           /* entries that a step looks at, for a page */
#define MAX_STEPS 256 /* of a page, so that a request ends before its timeout */

struct page {
    struct doc *doc;
    int64_t number;
    struct node_id id; /* of the document */
    struct buf text;   /* prefix or key, then `after` */
    size_t prefix_len;
    bool has_after, has_author, has_values, has_deleted, more;
    bool has_damage; /* an entry was omitted */
    struct node_id author;
    bool is_own; /* `author_key` is that of `author` */
    struct key author_key;
    struct author_list aliases; /* of `author` */
    uint64_t since;
    size_t limit, max_value_bytes;
    struct db *db;
    struct link_reader links; /* during history_step() */
    struct doc_item *items;
    struct buf keys;   /* of the items, one after the other */
    struct buf values; /* in the same way */
    size_t len, cap;
    struct buf next;
    size_t steps;
    const atomic_bool *is_abandoned;
    doc_page_fn *done;
    void *arg;
};

/* ---- on the store thread -----------------------------------------------*/

static enum err grow_items(struct page *p)
{
    size_t cap = p->cap * 2 + 1;
    struct doc_item *more;

    if (p->len < p->cap)
        return ERR_OK;
    cap = cap > p->limit ? p->limit : cap;
    more = reallocarray(p->items, cap, sizeof *more);
    if (more == NULL)
        return ERR_NOMEM;
    p->items = more;
    p->cap = cap;
    return ERR_OK;
}

static bool has_enough_values(const struct page *p)
{
    return p->max_value_bytes > 0 && p->values.len >= p->max_value_bytes;
}

static enum err add_item(const struct doc_entry *e, void *arg)
{
    struct page *p = arg;
    struct doc_item item = {.key = {.len = e->key.len},
                            .author = e->author,
                            .hash = e->hash,
                            .size = e->size,
                            .timestamp = e->timestamp};
    enum err err = ERR_OK;

    if (p->len == p->limit)
        return ERR_INTERNAL;
    if (has_enough_values(p))
        return ERR_LIMIT;
    if (!doc_entry_is_intact(e, &p->id)) {
        p->has_damage = true;
        return ERR_OK;
    }
    if (e->size > 0)
        err = doc_has_content(p->db, &e->hash, &item.is_here);
    if (err == ERR_OK && p->has_values && item.is_here &&
        e->size <= STORE_INLINE_MAX) {
        err = doc_get_content(p->db, &e->hash, (size_t)e->size, &p->values);
        item.value.len = err == ERR_OK ? (size_t)e->size : 0;
        /* It may be deleted, or in a file of its own. */
        err = err == ERR_NOT_FOUND ? ERR_OK : err;
    }
    if (err == ERR_OK)
        err = grow_items(p);
    if (err == ERR_OK)
        err = buf_add(&p->keys, e->key.ptr, e->key.len);
    if (err == ERR_OK)
        p->items[p->len++] = item;
    return err;
}

static enum err begin_step(struct db *db, struct page *p)
{
    struct link_reader links;
    enum err e;

    p->db = db;
    if (!p->has_author || p->steps > 0)
        return ERR_OK;
    if (p->is_own)
        return auxiliary_list(db, p->number, &p->author_key, &p->aliases);
    link_reader_init(&links, p->number);
    e = link_list(db, &links, &p->author, &p->aliases);
    link_reader_clear(&links);
    return e;
}

static enum err keep_newer(const struct doc_entry *e, void *arg)
{
    struct doc_entry *newest = arg;

    if (doc_entry_compare(e, newest) > 0)
        *newest = *e;
    return ERR_OK;
}

/* Replace p->author by the alias that has a newer entry of the key, if there is one. */
static enum err choose_alias(struct page *p, struct slice key)
{
    struct doc_entry newest = {.author = p->author};

    for (size_t i = 0; i <= p->aliases.len; i++) {
        enum err e = doc_newest(p->db, p->number, key,
                                i == 0 ? &p->author : &p->aliases.at[i - 1],
                                keep_newer, &newest);

        if (e != ERR_OK && e != ERR_NOT_FOUND)
            return e;
    }
    p->author = newest.author;
    return ERR_OK;
}

static enum err get_step(struct db *db, void *arg)
{
    struct page *p = arg;
    const struct slice key = {p->text.ptr, p->text.len};
    enum err e = begin_step(db, p);

    if (e == ERR_OK && p->aliases.len > 0)
        e = choose_alias(p, key);
    if (e == ERR_OK)
        e = doc_newest(db, p->number, key, p->has_author ? &p->author : NULL,
                       add_item, p);
    if (e == ERR_OK && p->has_damage)
        return ERR_CORRUPT;
    if (e == ERR_OK && p->items[0].size == 0)
        return ERR_NOT_FOUND;
    return e;
}

/* The node's own records have the form of tombstones, but are not deleted keys. */
static enum err add_listed(const struct doc_entry *e, void *arg)
{
    const size_t len = strlen(RESERVED_PREFIX);
    bool is_record = e->size == 0 && e->key.len >= len &&
                     memcmp(e->key.ptr, RESERVED_PREFIX, len) == 0;

    return is_record ? ERR_OK : add_item(e, arg);
}

static enum err find_step(struct db *db, void *arg)
{
    struct page *p = arg;
    struct doc_query q = {
        .prefix = {p->text.ptr, p->prefix_len},
        .after = {p->text.len > 0 ? p->text.ptr + p->prefix_len : NULL,
                  p->text.len - p->prefix_len},
        .has_after = p->has_after,
        .author = p->has_author ? &p->author : NULL,
        .since = p->since,
        .limit = p->limit - p->len,
        .max_looks = MAX_LOOKS,
        .has_deleted = p->has_deleted,
    };
    enum err e = begin_step(db, p);
    size_t key_len;

    if (e != ERR_OK)
        return e;
    q.aliases = p->aliases.at;
    q.aliases_len = p->aliases.len;
    e = doc_list(db, p->number, &q, add_listed, p, &p->next, &p->more);
    if (e != ERR_LIMIT || p->len == 0)
        return e;
    key_len = p->items[p->len - 1].key.len;
    p->more = true;
    p->next.len = 0;
    return key_len == 0 ? ERR_OK
                        : buf_add(&p->next, p->keys.ptr + p->keys.len - key_len,
                                  key_len);
}

/* ERR_LIMIT ends the walk. A value that its own writer has withdrawn through an auxiliary stays hidden. */
static enum err add_replaced(const struct doc_entry *e, void *arg)
{
    struct page *p = arg;
    bool is_withdrawn = false;
    enum err err;

    if (p->len == p->limit || p->links.cost > LINK_STEP_COST ||
        !slice_equal(e->key, (struct slice){p->text.ptr, p->text.len}))
        return ERR_LIMIT;
    if (node_id_equal(&e->author, &p->items[0].author))
        return ERR_OK;
    err = link_is_replaced(p->db, &p->links, e, &is_withdrawn);
    return err != ERR_OK || is_withdrawn ? err : add_item(e, p);
}

/* The walk does not order entries of the same timestamp, so the one that applies is read first. */
static enum err history_step(struct db *db, void *arg)
{
    struct page *p = arg;
    const struct slice key = {p->text.ptr, p->text.len};
    enum err e;

    p->db = db;
    e = doc_newest(db, p->number, key, NULL, add_item, p);
    if (e == ERR_NOT_FOUND)
        return ERR_OK;
    if (e == ERR_OK && p->has_damage)
        return ERR_CORRUPT;
    if (e != ERR_OK)
        return e;
    link_reader_init(&p->links, p->number);
    e = doc_walk_keys(db, p->number, key, add_replaced, p);
    link_reader_clear(&p->links);
    return e == ERR_LIMIT ? ERR_OK : e;
}

/* ---- on the loop -------------------------------------------------------*/

static void free_page(struct page *p)
{
    struct doc *doc = p->doc;

    buf_clear(&p->text);
    buf_clear(&p->keys);
    buf_clear(&p->values);
    buf_clear(&p->next);
    key_wipe(&p->author_key);
    free(p->aliases.at);
    free(p->items);
    free(p);
    doc_drop(doc);
}

static void finish_page(struct page *p, enum err e)
{
    struct doc_page page = {.items = p->items,
                            .len = p->len,
                            .next = {p->next.ptr, p->next.len},
                            .more = p->more};
    const uint8_t *key = p->keys.ptr, *value = p->values.ptr;

    /* Only now, because the buffers moved while they grew. */
    for (size_t i = 0; i < p->len; i++) {
        p->items[i].key.ptr = key;
        p->items[i].value.ptr = value;
        if (key != NULL)
            key += p->items[i].key.len;
        if (value != NULL)
            value += p->items[i].value.len;
    }
    if (p->has_damage)
        store_report_db_damage(p->doc->docs->cfg.store, DB_FAULT_ENTRY);
    if (e != ERR_OK)
        page = (struct doc_page){0};
    p->done(e, &page, p->arg);
    free_page(p);
}

/* A step can spend all its looks on tombstones. The next one continues after them. */
static void on_page(enum err e, void *arg)
{
    struct page *p = arg;

    if (e != ERR_OK || !p->more || p->len == p->limit || has_enough_values(p) ||
        ++p->steps == MAX_STEPS || p->doc->is_gone || doc_is_internal(p->doc)) {
        finish_page(p, e);
        return;
    }
    if (p->is_abandoned != NULL && atomic_load(p->is_abandoned)) {
        finish_page(p, ERR_CANCELLED);
        return;
    }
    p->has_after = true;
    p->text.len = p->prefix_len;
    e = buf_add(&p->text, p->next.ptr, p->next.len);
    if (e == ERR_OK)
        store_step(p->doc->docs->cfg.store, STORE_READ, find_step, on_page, p);
    else
        finish_page(p, e);
}

static struct page *new_page(struct doc *doc, const struct node_id *author,
                             doc_page_fn *done, void *arg)
{
    struct page *p = calloc(1, sizeof *p);

    if (p == NULL) {
        done(ERR_NOMEM, &(struct doc_page){0}, arg);
        return NULL;
    }
    p->doc = doc;
    p->number = doc->row.number;
    p->id = doc->row.id;
    p->limit = 1;
    p->has_author = author != NULL;
    if (author != NULL)
        p->author = *author;
    p->done = done;
    p->arg = arg;
    buf_init(&p->text, SIZE_MAX);
    buf_init(&p->keys, SIZE_MAX);
    buf_init(&p->values, SIZE_MAX);
    buf_init(&p->next, SIZE_MAX);
    doc_hold(doc);
    return p;
}

static enum err prepare_aliases(struct page *p)
{
    const struct docs *d = p->doc->docs;
    const struct key *key = keyring_get(&d->keys, KEYRING_AUTHOR, &p->author);

    if (key == NULL)
        return authors_list_aliases(d, &p->author, &p->aliases);
    p->is_own = true;
    p->author_key = *key;
    return ERR_OK;
}

static void start_page(struct page *p, enum err e, store_step_fn *step)
{
    if (e == ERR_OK && p->has_author)
        e = prepare_aliases(p);
    if (e == ERR_OK) {
        store_step(p->doc->docs->cfg.store, STORE_READ, step, on_page, p);
        return;
    }
    p->done(e, &(struct doc_page){0}, p->arg);
    free_page(p);
}

void doc_get(struct doc *doc, struct slice key, const struct node_id *author,
             doc_page_fn *done, void *arg)
{
    struct page *p = new_page(doc, author, done, arg);

    if (p != NULL)
        start_page(p, buf_add(&p->text, key.ptr, key.len), get_step);
}

void doc_find(struct doc *doc, const struct doc_find *f, doc_page_fn *done,
              void *arg)
{
    struct page *p = new_page(doc, f->author, done, arg);
    enum err e;

    assert(f->limit > 0 && f->limit <= 1000);
    if (p == NULL)
        return;
    p->limit = f->limit;
    p->since = f->since;
    p->is_abandoned = f->is_abandoned;
    p->prefix_len = f->prefix.len;
    p->has_after = f->has_after;
    p->has_values = f->has_values;
    p->has_deleted = f->has_deleted;
    p->max_value_bytes = f->max_value_bytes;
    e = buf_add(&p->text, f->prefix.ptr, f->prefix.len);
    if (e == ERR_OK && f->has_after)
        e = buf_add(&p->text, f->after.ptr, f->after.len);
    start_page(p, e, find_step);
}

void doc_history(struct doc *doc, const struct doc_find *f, doc_page_fn *done,
                 void *arg)
{
    struct page *p = new_page(doc, NULL, done, arg);

    assert(f->limit > 0 && f->limit <= 1000);
    if (p == NULL)
        return;
    p->limit = f->limit;
    p->has_values = f->has_values;
    p->max_value_bytes = f->max_value_bytes;
    start_page(p, buf_add(&p->text, f->prefix.ptr, f->prefix.len),
               history_step);
}
