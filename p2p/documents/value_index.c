#include "documents/value_index.h"

#include <stdlib.h>

#include "base/log.h"
#include "documents/documents_int.h"

#define HASH_PREFIX 16    /* bytes; too many to find a second preimage */
#define STEP_ENTRIES 1000 /* read in one step of the store */
#define RETRY_MS 1000

void value_index_init(struct value_index *v)
{
    *v = (struct value_index){.state = VALUES_ABSENT};
    map_init(&v->by_hash, HASH_PREFIX, SIZE_MAX);
}

void value_index_drop(struct value_index *v)
{
    if (v->state == VALUES_LOADING) {
        v->is_outdated = true;
        return;
    }
    map_clear(&v->by_hash);
    value_index_init(v);
}

/* ---- authors -----------------------------------------------------------*/

/* Only members write the cluster's documents, and each of them writes node-state. So the
 * authors in these documents are those of members. Without a cluster there are none. */

static void drop_all_indexes(struct docs *d)
{
    for (size_t i = 0; i < d->len; i++)
        value_index_drop(&d->at[i]->values);
}

void value_index_forget_authors(struct docs *d)
{
    map_clear(&d->member_authors);
    map_init(&d->member_authors, sizeof(struct node_id), VALUES_MAX_AUTHORS);
    drop_all_indexes(d);
}

/* False: nothing has changed. */
static bool add_member_author(struct docs *d, const struct node_id *author)
{
    return *d->cfg.cluster_secret != '\0' &&
           map_get(&d->member_authors, author) == NULL &&
           map_set(&d->member_authors, author, d) == ERR_OK;
}

/* ---- adding ------------------------------------------------------------*/

static enum doc_value look_up_value(const struct doc *doc, const struct hash *h)
{
    uintptr_t found = (uintptr_t)map_get(&doc->values.by_hash, h->b);

    return found != 0 ? (enum doc_value)found : DOC_VALUE_NONE;
}

static enum err index_value(struct doc *doc, const struct node_id *author,
                            const struct hash *h, bool is_local,
                            bool is_replaced)
{
    bool is_member = is_local || docs_has_author(doc->docs, author) ||
                     map_get(&doc->docs->member_authors, author) != NULL;
    uintptr_t value = is_member ? DOC_VALUE_OF_MEMBER : DOC_VALUE_OF_GUEST;

    if (is_replaced)
        value = DOC_VALUE_REPLACED;
    if (look_up_value(doc, h) >= value)
        return ERR_OK;
    return map_set(&doc->values.by_hash, h->b, (void *)value);
}

void value_index_add(struct doc *doc, const struct doc_entry *e, bool is_local)
{
    struct value_index *v = &doc->values;

    if (doc->shared != NULL && add_member_author(doc->docs, &e->author))
        drop_all_indexes(doc->docs);
    if (entry_is_link(e))
        value_index_drop(v);
    if (e->size > 0 &&
        (v->state == VALUES_LOADING || v->state == VALUES_READY) &&
        index_value(doc, &e->author, &e->hash, is_local, false) != ERR_OK)
        value_index_drop(v);
}

/* ---- loading -----------------------------------------------------------*/

struct value_scan {
    struct doc *doc;
    int64_t number;
    int64_t
        shared[DOCS_MAX_SHARED]; /* documents whose authors are not read yet */
    size_t shared_len;
    size_t next_author; /* for docs_next_author() */
    bool has_author;    /* this step lists the auxiliaries of `author` */
    struct key author;
    struct author_list auxiliaries; /* of the local authors */
    struct buf place, next_place; /* where this step begins, and the next one */
    struct db *db;
    struct link_reader links;
    /* The results of one step. */
    struct doc_head heads[VALUES_MAX_AUTHORS];
    size_t heads_len;
    struct {
        struct node_id author;
        struct hash hash;
        bool is_replaced;
    } entries[STEP_ENTRIES];
    size_t entries_len;
};

/* ERR_AGAIN: this step is full. */
static enum err collect_entry(const struct doc_entry *e, void *arg)
{
    struct value_scan *s = arg;
    enum err err;

    if (s->entries_len < STEP_ENTRIES && s->links.cost < LINK_STEP_COST) {
        s->entries[s->entries_len].author = e->author;
        s->entries[s->entries_len].hash = e->hash;
        return link_is_replaced(s->db, &s->links, e,
                                &s->entries[s->entries_len++].is_replaced);
    }
    s->next_place.len = 0;
    err = buf_add(&s->next_place, e->author.b, NODE_ID_LEN);
    if (err == ERR_OK)
        err = buf_add(&s->next_place, e->key.ptr, e->key.len);
    return err == ERR_OK ? ERR_AGAIN : err;
}

/* First the local authors and those of members, then the entries. ERR_AGAIN: another step follows. */
static enum err read_values_step(struct db *db, void *arg)
{
    struct value_scan *s = arg;
    struct doc_span span = {.begin = {s->place.ptr, s->place.len}};
    enum err e;

    s->db = db;
    s->heads_len = s->entries_len = s->links.cost = 0;
    if (s->has_author) {
        e = auxiliary_list(db, s->number, &s->author, &s->auxiliaries);
        return e == ERR_OK ? ERR_AGAIN : e;
    }
    if (s->shared_len == 0)
        return doc_walk(db, s->number, &span, collect_entry, s);
    e = doc_heads(db, s->shared[--s->shared_len], s->heads, VALUES_MAX_AUTHORS,
                  &s->heads_len);
    return e == ERR_OK ? ERR_AGAIN : e;
}

static void end_value_scan(struct value_scan *s, enum err e)
{
    struct doc *doc = s->doc;
    struct value_index *v = &doc->values;
    const struct docs_config *cfg = &doc->docs->cfg;

    v->state = VALUES_READY;
    if (e != ERR_OK || v->is_outdated)
        value_index_drop(v);
    if (e != ERR_OK && !doc->is_gone) {
        log_warn(LOG_DOCS, "read the values of document %s: %s", doc->row.name,
                 err_text(e));
        v->state = VALUES_FAILED;
        v->retry_ms = loop_now_ms(cfg->loop) + RETRY_MS;
    }
    buf_clear(&s->place);
    buf_clear(&s->next_place);
    link_reader_clear(&s->links);
    key_wipe(&s->author);
    free(s->auxiliaries.at);
    free(s);
    if (cfg->values_indexed != NULL && !doc->docs->is_closing)
        cfg->values_indexed(cfg->access_arg);
    doc_drop(doc);
}

static bool is_auxiliary(const struct value_scan *s,
                         const struct node_id *author)
{
    for (size_t i = 0; i < s->auxiliaries.len; i++)
        if (node_id_equal(&s->auxiliaries.at[i], author))
            return true;
    return false;
}

static void on_values_read(enum err e, void *arg);

static void continue_value_scan(struct value_scan *s)
{
    const struct docs *d = s->doc->docs;
    const struct node_id *author = docs_next_author(d, &s->next_author);

    s->has_author = author != NULL;
    if (author != NULL)
        s->author = *keyring_get(&d->keys, KEYRING_AUTHOR, author);
    store_step(d->cfg.store, STORE_READ, read_values_step, on_values_read, s);
}

static void on_values_read(enum err e, void *arg)
{
    struct value_scan *s = arg;
    struct doc *doc = s->doc;
    struct buf used = s->place;
    bool has_more = e == ERR_AGAIN;
    struct hash tombstone;

    if (doc->is_gone || (e != ERR_OK && !has_more)) {
        end_value_scan(s, doc->is_gone ? ERR_CLOSED : e);
        return;
    }
    for (size_t i = 0; i < s->heads_len; i++)
        (void)add_member_author(doc->docs, &s->heads[i].author);
    hash_bytes("", 0, &tombstone);
    e = ERR_OK;
    for (size_t i = 0; i < s->entries_len && e == ERR_OK; i++)
        if (!hash_equal(&s->entries[i].hash, &tombstone))
            e = index_value(doc, &s->entries[i].author, &s->entries[i].hash,
                            is_auxiliary(s, &s->entries[i].author),
                            s->entries[i].is_replaced);
    if (e != ERR_OK || !has_more) {
        end_value_scan(s, e);
        return;
    }
    if (s->entries_len > 0) {
        s->place = s->next_place;
        s->next_place = used;
    }
    continue_value_scan(s);
}

/* False: out of memory. */
static bool start_value_scan(struct doc *doc)
{
    const struct docs *d = doc->docs;
    struct value_scan *s = calloc(1, sizeof *s);

    if (s == NULL)
        return false;
    s->doc = doc;
    s->number = doc->row.number;
    for (size_t i = 0; i < d->len && s->shared_len < DOCS_MAX_SHARED; i++)
        if (d->at[i]->shared != NULL)
            s->shared[s->shared_len++] = d->at[i]->row.number;
    link_reader_init(&s->links, s->number);
    buf_init(&s->place, SIZE_MAX);
    buf_init(&s->next_place, SIZE_MAX);
    doc->values.state = VALUES_LOADING;
    doc_hold(doc);
    continue_value_scan(s);
    return true;
}

enum doc_value doc_find_value(struct doc *doc, const struct hash *h)
{
    struct value_index *v = &doc->values;

    if (v->state == VALUES_FAILED &&
        loop_now_ms(doc->docs->cfg.loop) >= v->retry_ms)
        value_index_drop(v);
    if (v->state == VALUES_FAILED ||
        (v->state == VALUES_ABSENT && !start_value_scan(doc)))
        return DOC_VALUE_UNKNOWN;
    return v->state == VALUES_READY ? look_up_value(doc, h) : DOC_VALUE_PENDING;
}
