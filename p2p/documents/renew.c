/* Giving entries that are dated too far ahead a new date.
 *
 *     each author: newest date too far ahead? -> read some entries -> replace
 *     those that are -> ... -> set its newest date
 *
 * Entries are read in the order of keys, so that a shorter key is replaced
 * before the longer ones that it would remove: until then their dates are far
 * later, and they stay. */
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "documents/documents_int.h"
#include "documents/entry.h"

#define RENEW_LOOKS 4096 /* entries read in one step, */
#define RENEW_EACH 64    /* and replaced */

struct renewed_entry {
    struct doc_entry entry;
    uint8_t *key;
};

struct renewal {
    struct doc *doc;
    int64_t number;
    struct key doc_key, author; /* private copies */
    size_t at;                  /* of the keyring: the next author */
    struct key principal; /* `author` is this one, or one of its auxiliaries */
    size_t rank;
    bool has_written;     /* `author` has, so the next rank may have too */
    uint64_t now;         /* the clock in this step */
    struct buf from;      /* place of the next entry, or one before it */
    struct doc_head head; /* newest date of the entries so far */
    bool is_ahead;        /* the author has entries to be replaced */
    bool is_over;         /* no more of the author */
    size_t renewed;       /* of all authors */
    struct renewed_entry found[RENEW_EACH];
    size_t len, looks;
};

/* ---- finding entries ---------------------------------------------------*/

static void raise_head(struct renewal *r, uint64_t timestamp)
{
    if (r->head.timestamp < timestamp)
        r->head.timestamp = timestamp;
}

static enum err set_place(struct renewal *r, struct slice key)
{
    enum err e;

    r->from.len = 0;
    e = buf_add(&r->from, r->author.id.b, NODE_ID_LEN);
    return e == ERR_OK ? buf_add(&r->from, key.ptr, key.len) : e;
}

static enum err note_found(struct renewal *r, const struct doc_entry *e)
{
    struct renewed_entry *f = &r->found[r->len];

    f->key = malloc(e->key.len + 1);
    if (f->key == NULL)
        return ERR_NOMEM;
    if (e->key.len > 0)
        memcpy(f->key, e->key.ptr, e->key.len);
    f->entry = *e;
    f->entry.key.ptr = f->key;
    r->len++;
    return ERR_OK;
}

/* ERR_LIMIT: enough for one step. */
static enum err check_entry(const struct doc_entry *e, void *arg)
{
    struct renewal *r = arg;
    enum err err;

    if (!node_id_equal(&e->author, &r->author.id)) {
        r->is_over = true;
        return ERR_LIMIT;
    }
    if (r->len == RENEW_EACH || r->looks++ == RENEW_LOOKS) {
        err = set_place(r, e->key);
        return err == ERR_OK ? ERR_LIMIT : err;
    }
    if (e->timestamp > r->now + WRITE_DRIFT_MAX_US)
        return note_found(r, e);
    raise_head(r, e->timestamp);
    return ERR_OK;
}

/* ---- replacing entries -------------------------------------------------*/

/* Later than the entry that it replaces, unless that is from the future too. */
static enum err find_date(struct renewal *r, struct db *db,
                          const struct doc_entry *e, uint64_t *out)
{
    struct write_past past = {0};
    enum err err = doc_key_date(db, r->number, e->key, &past.key, NULL);

    if (err == ERR_OK)
        err = doc_above(db, r->number, &e->author, e->key, &past.above);
    past.author = past.above;
    if (err == ERR_OK && write_date(r->now, &past, out) != ERR_OK) {
        past.key = 0;
        if (write_date(r->now, &past, out) != ERR_OK)
            *out = past.above + 1;
    }
    return err;
}

static enum err replace_entry(struct renewal *r, struct db *db,
                              struct doc_entry *e)
{
    struct doc_put put;
    enum err err = doc_take_back(db, r->number, &e->author, e->key);

    if (err == ERR_OK)
        err = find_date(r, db, e, &e->timestamp);
    if (err == ERR_OK)
        err = entry_sign(e, &r->doc_key, &r->author);
    if (err == ERR_OK)
        err = doc_put(db, r->number, e, true, &put);
    if (err != ERR_OK)
        return err;
    raise_head(r, e->timestamp);
    r->now++;
    return put.outcome == DOC_STORED ? ERR_OK : ERR_INTERNAL;
}

static enum err renew_some(struct db *db, void *arg)
{
    struct renewal *r = arg;
    struct doc_span span = {.begin = {r->from.ptr, r->from.len}};
    enum err e;

    r->looks = 0;
    e = doc_walk(db, r->number, &span, check_entry, r);
    r->is_over |= e == ERR_OK;
    if (e == ERR_LIMIT)
        e = ERR_OK;
    for (size_t i = 0; i < r->len && e == ERR_OK; i++)
        e = replace_entry(r, db, &r->found[i].entry);
    if (e == ERR_OK && r->is_over)
        e = doc_head_set(db, r->number, &r->head);
    return e;
}

/* ---- author by author --------------------------------------------------*/

static enum err check_author(struct db *db, void *arg)
{
    struct renewal *r = arg;
    uint64_t newest = 0;
    enum err e = doc_head(db, r->number, &r->author.id, &newest);

    r->has_written = e == ERR_OK;
    r->is_ahead = newest > r->now + WRITE_DRIFT_MAX_US;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static void finish_renewal(struct renewal *r, enum err e)
{
    struct doc *doc = r->doc;

    if (e != ERR_OK && e != ERR_CLOSED)
        log_error(LOG_DOCS,
                  "document %s: cannot correct entries that are dated in the "
                  "future: %s",
                  doc->row.name, err_text(e));
    if (r->renewed > 0) {
        log_warn(LOG_DOCS,
                 "document %s: %zu entries that were dated in the future now "
                 "have the current time",
                 doc->row.name, r->renewed);
        /* Only a scan recognises the renewed entries of local auxiliaries. */
        value_index_drop(&doc->values);
        live_sync(doc);
        feeds_fall_behind(doc);
    }
    key_wipe(&r->doc_key);
    key_wipe(&r->author);
    key_wipe(&r->principal);
    buf_clear(&r->from);
    free(r);
    doc->writer.has_renewed = e == ERR_OK;
    writer_renewed(doc, NULL);
    doc_drop(doc);
}

static bool next_principal(struct renewal *r)
{
    const struct keyring *k = &r->doc->docs->keys;
    const struct key *node_key =
        r->doc->shared != NULL ? r->doc->docs->cfg.node_key : NULL;

    while (r->at < k->len && k->is_doc[r->at])
        r->at++;
    if (r->at >= k->len + (node_key != NULL))
        return false;
    /* The node key comes last; see authors.h. */
    r->principal = r->at < k->len ? k->at[r->at] : *node_key;
    r->at++;
    r->rank = 0;
    return true;
}

/* A key's entry of a higher rank is the newer one, and remains so in this order. */
static bool next_author(struct renewal *r)
{
    if (r->doc->is_gone)
        return false;
    if (r->has_written && r->rank < AUXILIARY_MAX)
        r->rank++;
    else if (!next_principal(r))
        return false;
    auxiliary_derive(&r->principal, r->rank, &r->author);
    r->head = (struct doc_head){.author = r->author.id};
    r->is_ahead = r->is_over = false;
    r->from.len = 0;
    return true;
}

static void on_step(enum err e, void *arg);

static void continue_renewal(struct renewal *r)
{
    struct store *s = r->doc->docs->cfg.store;

    r->now = docs_now_us(r->doc->docs);
    if (r->is_ahead && !r->is_over)
        store_step(s, STORE_WRITE, renew_some, on_step, r);
    else if (next_author(r))
        store_step(s, STORE_READ, check_author, on_step, r);
    else
        finish_renewal(r, ERR_OK);
}

static void on_step(enum err e, void *arg)
{
    struct renewal *r = arg;

    for (size_t i = 0; i < r->len; i++)
        free(r->found[i].key);
    if (e == ERR_OK)
        r->renewed += r->len;
    r->len = 0;
    if (e == ERR_OK && r->is_over)
        writer_renewed(r->doc, &r->head);
    if (e == ERR_OK && r->is_ahead && r->from.len == 0)
        e = set_place(r, (struct slice){0});
    if (e == ERR_OK)
        continue_renewal(r);
    else
        finish_renewal(r, e);
}

bool renew_start(struct doc *doc)
{
    struct renewal *r = calloc(1, sizeof *r);

    if (r == NULL)
        return false;
    r->doc = doc;
    r->number = doc->row.number;
    r->doc_key = doc->key;
    buf_init(&r->from, NODE_ID_LEN + DOC_KEY_MAX);
    doc_hold(doc);
    continue_renewal(r);
    return true;
}

/* ---- the clock watch ---------------------------------------------------*/

#define SECOND INT64_C(1000000)
#define SET_BY (10 * SECOND) /* a smaller difference is drift */
#define SAME (60 * SECOND)   /* gossip may take half of that */
#define APART (600 * SECOND) /* from here on entries are refused */
#define LATELY ((uint64_t)(600 * SECOND))

static bool is_far(int64_t difference, int64_t from)
{
    return difference >= from || difference <= -from;
}

static enum clock_sign trust_clock(struct clock_watch *w, uint64_t wall)
{
    if (w->is_trusted || wall < CLOCK_WATCH_FIRST)
        return CLOCK_AS_EVER;
    w->is_trusted = true;
    return CLOCK_TRUSTED;
}

enum clock_sign clock_watch_look(struct clock_watch *w, uint64_t wall,
                                 uint64_t steady, int64_t *by)
{
    int64_t offset = (int64_t)(wall - steady);

    if (w->began == 0) {
        w->began = steady;
        w->offset = offset;
        return CLOCK_AS_EVER;
    }
    *by = offset - w->offset;
    if (is_far(*by, SET_BY)) {
        w->offset = offset;
        w->is_trusted = wall >= CLOCK_WATCH_FIRST;
        w->apart_at = 0;
        return CLOCK_SET;
    }
    if (steady - w->began < LATELY || clock_watch_is_apart(w, steady, NULL))
        return CLOCK_AS_EVER;
    return trust_clock(w, wall);
}

enum clock_sign clock_watch_compare(struct clock_watch *w, uint64_t wall,
                                    uint64_t steady, uint64_t date)
{
    int64_t apart = (int64_t)(date - wall);

    if (!is_far(apart, SAME))
        return trust_clock(w, wall);
    if (!is_far(apart, APART) || clock_watch_is_apart(w, steady, NULL))
        return CLOCK_AS_EVER;
    w->apart_at = steady;
    w->apart = apart;
    return CLOCK_APART;
}

bool clock_watch_is_apart(const struct clock_watch *w, uint64_t steady,
                          int64_t *apart)
{
    if (w->apart_at == 0 || steady - w->apart_at >= LATELY)
        return false;
    if (apart != NULL)
        *apart = w->apart;
    return true;
}
