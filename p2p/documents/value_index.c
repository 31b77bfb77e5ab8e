#include "documents/value_index.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "documents/documents_int.h"
#include "store/doc_changes.h"
#include "store/doc_receipts.h"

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
        v->is_refreshing = false;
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

bool value_index_is_member(const struct docs *d, const struct node_id *author)
{
    return docs_has_author(d, author) ||
           map_get(&d->member_authors, author) != NULL;
}

/* ---- slots -------------------------------------------------------------*/

/* The record of one hash. No entry with that hash grants more than `value`, and one entry, the
 * witness, grants exactly that. The removal of another entry therefore changes nothing. */
struct slot {
    enum doc_value value;
    bool
        is_doubtful; /* the witness may be gone, so only a new scan can decide */
    bool awaits_scan; /* the running scan decides */
    /* The first bits of that entry's mark. If it had no receipt, those of its author instead, because
     * a receipt names only the author. */
    uintptr_t witness;
};

/* A slot is packed into the pointer of the map, because an index can have millions of them. */
#define SLOT_VALUE 0x07u
#define SLOT_DOUBTFUL 0x08u
#define SLOT_AWAITS_SCAN 0x10u
#define SLOT_WITNESS (~(uintptr_t)0x1f)

static_assert(DOC_VALUE_NONE > 0 && DOC_VALUE_OF_MEMBER <= SLOT_VALUE,
              "a slot holds every value and is never NULL");

static uintptr_t witness_of(const uint8_t *id)
{
    uintptr_t bits;

    memcpy(&bits, id, sizeof bits);
    return bits & SLOT_WITNESS;
}

static struct slot unpack_slot(const void *packed)
{
    uintptr_t bits = (uintptr_t)packed;

    return (struct slot){.value = bits != 0
                                      ? (enum doc_value)(bits & SLOT_VALUE)
                                      : DOC_VALUE_NONE,
                         .is_doubtful = (bits & SLOT_DOUBTFUL) != 0,
                         .awaits_scan = (bits & SLOT_AWAITS_SCAN) != 0,
                         .witness = bits & SLOT_WITNESS};
}

static struct slot get_slot(const struct value_index *v, const struct hash *h)
{
    return unpack_slot(map_get(&v->by_hash, h->b));
}

/* Replacing a slot neither fails nor moves another slot. ERR_NOMEM */
static enum err set_slot(struct value_index *v, const void *key,
                         struct slot slot)
{
    uintptr_t bits = slot.witness | (uintptr_t)slot.value |
                     (slot.is_doubtful ? SLOT_DOUBTFUL : 0) |
                     (slot.awaits_scan ? SLOT_AWAITS_SCAN : 0);

    return map_set(&v->by_hash, key, (void *)bits);
}

/* Returns the new state of a slot whose hash no entry has. */
static struct slot vacate_slot(struct slot slot)
{
    bool was_value =
        slot.value != DOC_VALUE_NONE && slot.value != DOC_VALUE_OF_GUEST;

    return (struct slot){.value =
                             was_value ? DOC_VALUE_DELETED : DOC_VALUE_NONE};
}

/* ---- changes -----------------------------------------------------------*/

static bool is_in_use(const struct value_index *v)
{
    return v->state == VALUES_LOADING || v->state == VALUES_READY;
}

/* The latest entry becomes the witness, because it probably stays longest. */
static enum err index_value(struct value_index *v, const struct hash *h,
                            const struct node_id *author,
                            const struct hash *mark, enum doc_value value)
{
    struct slot old = get_slot(v, h);

    if (value < old.value)
        return ERR_OK;
    return set_slot(
        v, h->b,
        (struct slot){
            .value = value,
            .awaits_scan = old.awaits_scan && value != DOC_VALUE_OF_MEMBER,
            .witness =
                witness_of(value == DOC_VALUE_OF_GUEST ? author->b : mark->b)});
}

static enum doc_value classify_stored(const struct docs *d,
                                      const struct doc_change *c)
{
    if (value_index_is_member(d, &c->author))
        return DOC_VALUE_OF_MEMBER;
    return c->has_receipt ? DOC_VALUE_RECEIVED : DOC_VALUE_OF_GUEST;
}

/* Returns the new state of a slot after the entry of `c` is superseded or removed. */
static struct slot release_slot(struct slot slot, const struct doc_change *c)
{
    bool is_removed = c->kind == DOC_CHANGE_REMOVED;

    if (c->is_sole)
        return is_removed ? vacate_slot(slot)
                          : (struct slot){.value = DOC_VALUE_SUPERSEDED};
    if (slot.value >= DOC_VALUE_OF_GUEST)
        slot.is_doubtful |= slot.witness == witness_of(c->mark.b) ||
                            slot.witness == witness_of(c->author.b);
    else if (!is_removed)
        slot.value = DOC_VALUE_SUPERSEDED;
    return slot;
}

static enum err apply_change(struct doc *doc, const struct doc_change *c)
{
    struct value_index *v = &doc->values;
    struct slot slot = get_slot(v, &c->hash);

    switch (c->kind) {
    case DOC_CHANGE_STORED:
        return index_value(v, &c->hash, &c->author, &c->mark,
                           classify_stored(doc->docs, c));
    case DOC_CHANGE_SUPERSEDED:
    case DOC_CHANGE_REMOVED:
        slot = release_slot(slot, c);
        break;
    case DOC_CHANGE_UNCOVERED:
        /* Only a scan recognizes the auxiliaries of local authors. */
        slot.is_doubtful |= slot.value != DOC_VALUE_OF_MEMBER;
        slot.value = DOC_VALUE_OF_MEMBER;
        break;
    case DOC_CHANGE_RECEIPT:
        if (slot.value != DOC_VALUE_OF_GUEST)
            return ERR_OK;
        slot.is_doubtful |= slot.witness != witness_of(c->author.b);
        slot.value = DOC_VALUE_RECEIVED;
        break;
    }
    return set_slot(v, c->hash.b, slot);
}

static void on_doc_changes(const struct doc_change *changes, size_t len,
                           void *arg)
{
    struct docs *d = arg;
    bool has_indexes = false;

    for (size_t at = 0; at < d->len; at++) {
        struct doc *doc = d->at[at];

        for (size_t i = 0; i < len && is_in_use(&doc->values); i++)
            if (changes[i].doc == doc->row.number &&
                apply_change(doc, &changes[i]) != ERR_OK)
                value_index_drop(&doc->values);
        has_indexes |= is_in_use(&doc->values);
    }
    if (!has_indexes)
        store_on_doc_changes(d->cfg.store, NULL, NULL);
}

/* The store has reported the entry, but a local auxiliary has passed for a guest there. */
static void credit_local_entry(struct value_index *v, const struct doc_entry *e)
{
    struct slot slot = get_slot(v, &e->hash);

    if (slot.value != DOC_VALUE_OF_GUEST ||
        slot.witness != witness_of(e->author.b))
        return;
    slot.value = DOC_VALUE_OF_MEMBER;
    (void)!set_slot(v, e->hash.b, slot);
}

void value_index_add(struct doc *doc, const struct doc_entry *e, bool is_local)
{
    if (doc->shared != NULL && add_member_author(doc->docs, &e->author))
        drop_all_indexes(doc->docs);
    if (is_local && is_in_use(&doc->values))
        credit_local_entry(&doc->values, e);
}

/* ---- loading -----------------------------------------------------------*/

struct scanned_entry {
    struct node_id author;
    struct hash hash, mark;
    uint64_t size; /* 0: a tombstone, which has no `value` */
    enum doc_value value;
    bool lacks_receipt; /* although the blob is local */
};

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
    struct map
        members; /* their authors, and the local ones: a copy for the store thread */
    /* The results of one step. */
    struct doc_head heads[VALUES_MAX_AUTHORS];
    size_t heads_len;
    struct scanned_entry entries[STEP_ENTRIES];
    size_t entries_len;
};

static enum err classify_entry(const struct value_scan *s,
                               const struct doc_entry *e, enum doc_value *out)
{
    bool is_current, has_receipt;
    enum err err = doc_is_current(s->db, s->number, e, &is_current);

    *out = is_current ? DOC_VALUE_OF_MEMBER : DOC_VALUE_SUPERSEDED;
    if (!is_current || map_get(&s->members, &e->author) != NULL)
        return err;
    err = doc_has_receipt(s->db, s->number, &e->author, &e->hash, &has_receipt);
    *out = has_receipt ? DOC_VALUE_RECEIVED : DOC_VALUE_OF_GUEST;
    return err;
}

/* ERR_AGAIN: this step is full. */
static enum err collect_entry(const struct doc_entry *e, void *arg)
{
    struct value_scan *s = arg;
    enum err err = ERR_OK;

    if (s->entries_len < STEP_ENTRIES) {
        struct scanned_entry *to = &s->entries[s->entries_len++];

        *to = (struct scanned_entry){.author = e->author,
                                     .hash = e->hash,
                                     .mark = e->mark,
                                     .size = e->size};
        if (e->size > 0)
            err = classify_entry(s, e, &to->value);
        if (err == ERR_OK && to->value == DOC_VALUE_OF_GUEST)
            err = doc_has_content(s->db, &e->hash, &to->lacks_receipt);
        return err;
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
    s->heads_len = s->entries_len = 0;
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

/* The scan rebuilds the doubtful slots. The others remain valid meanwhile. */
static void begin_refresh(struct value_index *v)
{
    const void *key, *packed;

    v->is_refreshing = true;
    for (size_t it = 0; (packed = map_next(&v->by_hash, &it, &key)) != NULL;) {
        struct slot slot = unpack_slot(packed);

        if (!slot.is_doubtful)
            continue;
        slot = vacate_slot(slot);
        slot.awaits_scan = true;
        (void)!set_slot(v, key, slot);
    }
}

static void end_refresh(struct value_index *v)
{
    const void *key, *packed;

    v->is_refreshing = false;
    for (size_t it = 0; (packed = map_next(&v->by_hash, &it, &key)) != NULL;) {
        struct slot slot = unpack_slot(packed);

        if (!slot.awaits_scan)
            continue;
        slot.awaits_scan = false;
        (void)!set_slot(v, key, slot);
    }
}

static void end_value_scan(struct value_scan *s, enum err e)
{
    struct doc *doc = s->doc;
    struct value_index *v = &doc->values;
    const struct docs_config *cfg = &doc->docs->cfg;

    v->state = VALUES_READY;
    if (v->is_refreshing)
        end_refresh(v);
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
    map_clear(&s->members);
    key_wipe(&s->author);
    free(s->auxiliaries.at);
    free(s);
    if (cfg->values_indexed != NULL && !doc->docs->is_closing)
        cfg->values_indexed(cfg->access_arg);
    doc_drop(doc);
}

/* Add the authors that the latest step has found. ERR_NOMEM */
static enum err add_scanned_authors(struct value_scan *s)
{
    struct docs *d = s->doc->docs;
    const void *author;
    enum err e =
        s->has_author ? map_set(&s->members, &s->author.id, s) : ERR_OK;

    for (size_t i = 0; i < s->auxiliaries.len && e == ERR_OK; i++)
        e = map_set(&s->members, &s->auxiliaries.at[i], s);
    s->auxiliaries.len = 0;
    for (size_t i = 0; i < s->heads_len; i++)
        (void)add_member_author(d, &s->heads[i].author);
    for (size_t it = 0; e == ERR_OK && s->entries_len == 0 &&
                        map_next(&d->member_authors, &it, &author) != NULL;)
        e = map_set(&s->members, author, s);
    return e;
}

static enum err add_scanned_entry(struct doc *doc,
                                  const struct scanned_entry *e)
{
    if (e->lacks_receipt)
        receipts_request(doc, &e->hash, e->size, &e->author);
    return e->size > 0 ? index_value(&doc->values, &e->hash, &e->author,
                                     &e->mark, e->value)
                       : ERR_OK;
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

    if (doc->is_gone || (e != ERR_OK && !has_more)) {
        end_value_scan(s, doc->is_gone ? ERR_CLOSED : e);
        return;
    }
    e = add_scanned_authors(s);
    for (size_t i = 0; i < s->entries_len && e == ERR_OK; i++)
        e = add_scanned_entry(doc, &s->entries[i]);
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
    struct docs *d = doc->docs;
    struct value_scan *s = calloc(1, sizeof *s);

    if (s == NULL)
        return false;
    s->doc = doc;
    s->number = doc->row.number;
    for (size_t i = 0; i < d->len && s->shared_len < DOCS_MAX_SHARED; i++)
        if (d->at[i]->shared != NULL)
            s->shared[s->shared_len++] = d->at[i]->row.number;
    map_init(&s->members, sizeof(struct node_id), SIZE_MAX);
    buf_init(&s->place, SIZE_MAX);
    buf_init(&s->next_place, SIZE_MAX);
    if (doc->values.state == VALUES_READY)
        begin_refresh(&doc->values);
    doc->values.state = VALUES_LOADING;
    store_on_doc_changes(d->cfg.store, on_doc_changes, d);
    doc_hold(doc);
    continue_value_scan(s);
    return true;
}

enum doc_value doc_find_value(struct doc *doc, const struct hash *h)
{
    struct value_index *v = &doc->values;
    struct slot slot;

    if (v->state == VALUES_FAILED &&
        loop_now_ms(doc->docs->cfg.loop) >= v->retry_ms)
        value_index_drop(v);
    if (v->state == VALUES_FAILED)
        return DOC_VALUE_UNKNOWN;
    slot = get_slot(v, h);
    if (v->state == VALUES_ABSENT ||
        (v->state == VALUES_READY && slot.is_doubtful))
        return start_value_scan(doc) ? DOC_VALUE_PENDING : DOC_VALUE_UNKNOWN;
    if (v->state == VALUES_LOADING &&
        (!v->is_refreshing || slot.is_doubtful || slot.awaits_scan))
        return DOC_VALUE_PENDING;
    return slot.value;
}
