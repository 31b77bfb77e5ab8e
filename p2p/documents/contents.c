/* Fetching the contents that a document wants.
 *
 *     contents_entry, contents_ready, contents_scan -> want_get
 *     -> want_go: ask the next node -> want_ended -> contents_came, or again
 *
 * If there is no node left to ask, the content is in contents.missing until
 * contents_look() asks a random neighbour (probe). No node serves a superseded value to a
 * non-member, and all may have pruned it (store/named/superseded.h). A document therefore stops
 * wanting one that is missing. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hex.h"
#include "base/rng.h"
#include "documents/documents_int.h"
#include "documents/read.h"
#include "transfers/pull.h"
#include "transfers/smalls.h"
#include "transfers/transfer.h"

#define ASKED_AT_ONCE 8 /* partners, when a caller waits */
#define WANT_FROM 2
#define WANT_KEY_MAX 1024 /* bytes */
#define PROBE 256         /* contents that a random node is asked for */

/* From one random node to the next; the pause doubles while nothing new is
 * wanted. */
#define ASK_FIRST_MS 250
#define ASK_LAST_MS 10000

/* If a node sends nothing for this time, beyond the round trip, the next one is
 * asked. After the last one all are asked again, the silent one first, and the
 * time doubles, because each of them may be slow or may have gone on. */
#define PATIENCE_FIRST_MS 500
#define PATIENCE_LAST_MS 8000

/* One missing content. */
struct content_want {
    struct doc *doc;
    struct list node; /* in contents.missing */
    struct hash hash;
    uint64_t size;
    struct node_id
        from[WANT_FROM]; /* nodes that announced it and were not asked */
    size_t from_len;
    size_t tried;         /* partners that were asked without an announcement */
    uint64_t patience_ms; /* from PATIENCE_FIRST_MS to PATIENCE_LAST_MS */
    bool is_asked;
    bool was_silent; /* `silent` did not answer: it is asked again after all
                              others */
    struct node_id asked; /* the last one */
    struct node_id silent;
    bool is_probe;   /* counts in contents.probing */
    bool is_doubted; /* perhaps no entry names it any more */
    bool is_unseen; /* the running scan has found no current entry for it yet */
    bool is_obsolete; /* nor at its end */
    bool is_overdue;  /* counts in contents.overdue */
    struct author_list
        guests; /* the authors that need a receipt (receipts.h) */
    uint64_t
        guest_bytes; /* that the ended transfers have brought from non-members */
    uint64_t transfer; /* its number; 0: none */
    struct transfer_watcher watch;
    struct pull *pull; /* while a caller waits for the transfer; or NULL */
    struct list waits; /* struct content_wait */
    bool
        has_key; /* the content is wanted for this key alone, and only until it is superseded */
    size_t key_len;
    uint8_t key[];
};

/* A call of doc_fetch(). */
struct content_wait {
    struct defer begin; /* `done` must not run inside the call */
    struct content_want *want;
    struct list node;     /* in want->waits */
    struct list of_all;   /* in contents.waits */
    uint64_t deadline_ms; /* loop's time */
    doc_fetch_fn *done;
    void *arg;
};

void contents_init(struct contents *c)
{
    *c = (struct contents){.is_unsure = true};
    backoff_init(&c->backoff, ASK_FIRST_MS, ASK_LAST_MS);
    map_init(&c->by_hash, sizeof(struct hash), SIZE_MAX);
    list_init(&c->missing);
    list_init(&c->waits);
}

void contents_clear(struct contents *c)
{
    struct content_want *w;
    size_t it = 0;

    while ((w = map_next(&c->by_hash, &it, NULL)) != NULL) {
        assert(list_is_empty(&w->waits));
        transfer_unwatch(&w->watch);
        free(w->guests.at);
        free(w);
    }
    map_clear(&c->by_hash);
}

/* ---- one missing content -----------------------------------------------*/

static void mark_overdue(struct content_want *w)
{
    w->doc->contents.overdue += !w->is_overdue;
    w->is_overdue = true;
}

/* A purge can make a superseded entry current again. */
static bool wants_superseded(const struct doc *doc)
{
    return purge_has_node_keys(doc);
}

/* Find or add the want for the content of `e`, of which only the author, key, hash and size are
 * used. A caller that waits may exceed CONTENTS_MAX. NULL: no memory, or too many. */
static struct content_want *want_get(struct doc *doc, const struct doc_entry *e,
                                     bool is_awaited)
{
    bool has_key = e->key.len <= WANT_KEY_MAX && !wants_superseded(doc);
    struct contents *c = &doc->contents;
    struct content_want *w = map_get(&c->by_hash, &e->hash);

    if (w != NULL) {
        w->is_doubted = w->is_unseen = w->is_obsolete = false;
        if (slice_compare(e->key, (struct slice){w->key, w->key_len}) != 0)
            w->has_key = false;
        receipts_note_author(doc, &e->author, &w->guests);
        return w;
    }
    if (c->by_hash.len >= CONTENTS_MAX && !is_awaited) {
        c->is_unsure = true;
        return NULL;
    }
    w = calloc(1, sizeof *w + (has_key ? e->key.len : 0));
    if (w == NULL || map_set(&c->by_hash, &e->hash, w) != ERR_OK) {
        c->is_unsure = true;
        free(w);
        return NULL;
    }
    w->doc = doc;
    w->hash = e->hash;
    w->size = e->size;
    w->has_key = has_key;
    w->key_len = has_key ? e->key.len : 0;
    if (w->key_len > 0)
        memcpy(w->key, e->key.ptr, w->key_len);
    receipts_note_author(doc, &e->author, &w->guests);
    w->patience_ms = PATIENCE_FIRST_MS;
    list_init(&w->waits);
    doc->docs->stats.contents_missing++;
    /* The document has caught up only when the values of the delayed entries have arrived too. */
    if (doc->partners.lacks_entries)
        mark_overdue(w);
    return w;
}

static void want_drop(struct content_want *w)
{
    struct doc *doc = w->doc;

    assert(w->transfer == 0);
    list_remove(&w->node);
    map_remove(&doc->contents.by_hash, &w->hash);
    doc->docs->stats.contents_missing--;
    doc->contents.overdue -= w->is_overdue;
    free(w->guests.at);
    free(w);
}

static void on_pull_gone(void *arg)
{
    ((struct content_want *)arg)->pull = NULL;
}

/* A pull lets the transfer pass the download queue. If it cannot be opened, the transfer keeps its
 * place. For a paused or ended transfer, it would start a second one. */
static void open_pull(struct content_want *w)
{
    const struct pull_config cfg = {.transfers = w->doc->docs->cfg.transfers,
                                    .hash = w->hash,
                                    .is_unordered = true,
                                    .gone = on_pull_gone,
                                    .arg = w};
    struct transfer_info info;

    if (w->pull == NULL && w->transfer != 0 && !list_is_empty(&w->waits) &&
        transfer_get(cfg.transfers, w->transfer, &info) == ERR_OK &&
        info.state < TRANSFER_PAUSED)
        (void)!pull_open(&cfg, &w->pull);
}

static void close_pull(struct content_want *w)
{
    if (w->pull != NULL)
        pull_close(w->pull);
    w->pull = NULL;
}

static void content_wait_end(struct content_wait *cw, enum err e)
{
    loop_defer_cancel(&cw->begin);
    list_remove(&cw->node);
    list_remove(&cw->of_all);
    if (list_is_empty(&cw->want->waits))
        close_pull(cw->want);
    cw->done(e, cw->arg);
    free(cw);
}

static void want_answer(struct content_want *w, enum err e)
{
    while (!list_is_empty(&w->waits))
        content_wait_end(LIST_ENTRY(w->waits.next, struct content_wait, node),
                         e);
}

/* The node that is asked now is not the only one. */
static void want_hurry(const struct content_want *w)
{
    smalls_hurry(w->doc->docs->cfg.transfers, &w->hash, w->patience_ms);
}

/* This node has it. */
static void want_add_from(struct content_want *w, const struct node_id *from)
{
    if (w->is_asked && !node_id_equal(&w->asked, from))
        want_hurry(w);
    for (size_t i = 0; i < w->from_len; i++)
        if (node_id_equal(&w->from[i], from))
            return;
    if (w->from_len == WANT_FROM)
        w->from[0] = w->from[--w->from_len];
    w->from[w->from_len++] = *from;
}

static void want_ended(struct content_want *w, enum err e, bool is_from_guests);

static void on_small(enum err e, const struct hash *h, bool was_sent, void *arg)
{
    struct content_want *w = arg;
    struct doc *doc = w->doc;

    want_ended(w, e, was_sent && !docs_is_member(doc->docs, &w->asked));
    doc_drop(doc);
}

static enum err ask_small(struct content_want *w, const struct node_id *from)
{
    struct node_addr at;
    enum err e;

    node_addr_init(&at, from);
    partners_find_addrs(w->doc, &at);
    e = smalls_get(w->doc->docs->cfg.transfers, &w->hash, &at,
                   w->doc->shared != NULL ? SMALLS_SYSTEM : SMALLS_ORDINARY,
                   on_small, w);
    if (e == ERR_OK)
        doc_hold(w->doc);
    return e;
}

/* Count the bytes of the transfer that has ended. Have non-members now sent all of the content? */
static bool add_guest_bytes(struct content_want *w)
{
    const struct docs *d = w->doc->docs;
    struct transfer_info info;

    if (transfer_get(d->cfg.transfers, w->transfer, &info) != ERR_OK ||
        info.has_base)
        return false;
    for (size_t i = 0; i < info.sources_len; i++)
        if (!docs_is_member(d, &info.sources[i].peer))
            w->guest_bytes += info.sources[i].bytes;
    return w->guest_bytes == info.size;
}

static void on_transfer_done(struct transfer_watcher *watch, enum err e)
{
    struct content_want *w = LIST_ENTRY(watch, struct content_want, watch);
    struct doc *doc = w->doc;
    bool is_from_guests = add_guest_bytes(w);

    doc->contents.transfers_len--;
    w->transfer = 0;
    close_pull(w);
    doc_hold(doc); /* a waiting caller may delete the document */
    want_ended(w, e, is_from_guests);
    docs_wake(doc->docs);
    doc_drop(doc);
}

/* Returns the number of nodes that remain. */
static size_t remove_members(const struct docs *d, struct node_addr *at,
                             size_t len)
{
    size_t kept = 0;

    for (size_t i = 0; i < len; i++)
        if (!docs_is_member(d, &at[i].id))
            at[kept++] = at[i];
    return kept;
}

static enum err ask_transfer(struct content_want *w, const struct node_id *from)
{
    struct contents *c = &w->doc->contents;
    struct node_addr at[ASKED_AT_ONCE + 1];
    struct transfer_request rq = {.hash = w->hash,
                                  .sources = at,
                                  .is_tentative = true,
                                  .watch = &w->watch};
    enum err e;

    if (c->transfers_len >= CONTENTS_TRANSFERS && list_is_empty(&w->waits))
        return ERR_LIMIT;
    node_addr_init(&at[0], from);
    rq.sources_len = 1 + partners_list(w->doc, at + 1, ASKED_AT_ONCE);
    /* If two members exchanged parts of a guest's value, neither would get a receipt. */
    if (w->guests.len > 0 && !docs_is_member(w->doc->docs, from)) {
        rq.sources_len = remove_members(w->doc->docs, at, rq.sources_len);
        rq.skips_search = true;
    }
    for (size_t i = 0; i < rq.sources_len; i++)
        partners_find_addrs(w->doc, &at[i]);
    w->watch.done = on_transfer_done;
    e = transfer_start(w->doc->docs->cfg.transfers, &rq, NULL, NULL,
                       &w->transfer);
    if (e == ERR_OK)
        c->transfers_len++;
    open_pull(w);
    return e;
}

/* Is there another node to ask than the one that is asked now? */
static bool has_others(const struct content_want *w)
{
    struct node_addr at[ASKED_AT_ONCE];
    size_t len;

    if (w->from_len > 0 || w->was_silent)
        return true;
    len = partners_list(w->doc, at, ASKED_AT_ONCE);
    for (size_t i = w->tried; i < len; i++)
        if (!node_id_equal(&at[i].id, &w->asked))
            return true;
    return false;
}

/* The next node to ask: one that announced the content; if a caller waits, any
 * partner; at last the one that did not answer. */
static bool next_from(struct content_want *w, struct node_id *out)
{
    struct node_addr at[ASKED_AT_ONCE];
    size_t len;

    if (w->from_len > 0) {
        *out = w->from[--w->from_len];
        return true;
    }
    if (list_is_empty(&w->waits) && !w->was_silent)
        return false;
    len = partners_list(w->doc, at, ASKED_AT_ONCE);
    while (w->tried < len) {
        *out = at[w->tried++].id;
        if (!w->was_silent || !node_id_equal(out, &w->silent))
            return true;
    }
    if (!w->was_silent)
        return false;
    *out = w->silent;
    w->was_silent = false;
    if (w->patience_ms < PATIENCE_LAST_MS) {
        w->patience_ms *= 2;
        w->tried = 0;
    }
    return true;
}

static void add_missing(struct content_want *w)
{
    enum err e = w->tried > 0 ? ERR_NOT_FOUND : ERR_UNREACHABLE;

    w->tried = 0;
    w->patience_ms = PATIENCE_FIRST_MS;
    list_push_back(&w->doc->contents.missing, &w->node);
    want_answer(w, e);
    docs_wake(w->doc->docs);
}

/* Ask the next node, unless one is being asked. */
static void want_go(struct content_want *w)
{
    struct node_id from;
    enum err e;

    if (w->is_asked)
        return;
    list_remove(&w->node);
    if (!next_from(w, &from)) {
        add_missing(w);
        return;
    }
    e = w->size <= SMALLS_MAX_SIZE ? ask_small(w, &from)
                                   : ask_transfer(w, &from);
    w->is_asked = e == ERR_OK;
    w->asked = from;
    if (e == ERR_OK) {
        if (has_others(w))
            want_hurry(w);
        return;
    }
    /* Too many are being fetched: it is asked later. */
    want_add_from(w, &from);
    list_push_back(&w->doc->contents.missing, &w->node);
    docs_wake(w->doc->docs);
}

/* ---- news of contents --------------------------------------------------*/

static void ask_soon(struct doc *doc)
{
    struct contents *c = &doc->contents;
    uint64_t soon = loop_now_ms(doc->docs->cfg.loop) + ASK_FIRST_MS;

    backoff_reset(&c->backoff);
    if (c->next_ms > soon)
        c->next_ms = soon;
}

void contents_entry(struct doc *doc, const struct doc_entry *e,
                    const struct doc_put *put, const struct node_id *from,
                    enum content_status status)
{
    struct content_want *w;

    if (e->size == 0 || !policy_wants(&doc->policy, e->key))
        return;
    if (put->has_content) {
        receipts_request(doc, &e->hash, e->size, &e->author);
        return;
    }
    w = want_get(doc, e, false);
    if (w == NULL)
        return;
    if (status == CONTENT_COMPLETE)
        want_add_from(w, from);
    want_go(w);
    ask_soon(doc);
}

void contents_ready(struct doc *doc, const struct hash *h,
                    const struct node_id *from)
{
    struct content_want *w = map_get(&doc->contents.by_hash, h);

    if (w == NULL)
        return;
    want_add_from(w, from);
    want_go(w);
}

void contents_came(struct doc *doc, const struct hash *h)
{
    struct content_want *w = map_get(&doc->contents.by_hash, h);
    struct doc_event e = {
        .news = DOC_CONTENT_READY, .doc = &doc->row.id, .hash = h};

    doc->docs->stats.contents_fetched++;
    docs_notify(doc->docs, &e);
    /* If a node is asked for it, the answer ends it. */
    if (w == NULL || w->is_asked)
        return;
    want_answer(w, ERR_OK);
    want_drop(w);
}

bool contents_is_fetching(const struct doc *doc)
{
    const struct content_want *w;

    for (size_t it = 0;
         (w = map_next(&doc->contents.by_hash, &it, NULL)) != NULL;)
        if (w->is_asked)
            return true;
    return false;
}

/* ---- asking a random node ----------------------------------------------*/

static void probe(struct doc *doc, const struct node_id *id)
{
    struct contents *c = &doc->contents;
    struct content_want *at[PROBE];
    size_t len = 0;

    if (c->probing > 0)
        return;
    c->probed = *id;
    c->found = 0;
    while (len < PROBE && !list_is_empty(&c->missing))
        at[len++] =
            LIST_ENTRY(list_pop_front(&c->missing), struct content_want, node);
    for (size_t i = 0; i < len; i++) {
        at[i]->is_probe = true;
        want_add_from(at[i], id);
        want_go(at[i]);
        if (at[i]->is_asked)
            c->probing++;
        else
            at[i]->is_probe = false;
    }
}

/* A content that a random node was asked for. If it had any, ask it for
 * more. */
static void contents_probed(struct doc *doc, bool is_found)
{
    struct contents *c = &doc->contents;

    c->found += is_found;
    if (--c->probing == 0 && c->found > 0)
        probe(doc, &c->probed);
}

static void ask_for_missing(struct doc *doc, const struct node_id *id)
{
    struct contents *c = &doc->contents;

    if (c->is_unsure && c->by_hash.len < CONTENTS_MAX / 2)
        contents_scan(doc);
    probe(doc, id);
}

/* Guests are told of a guest's value only when this node serves it to them. */
static void announce_fetched(const struct content_want *w, bool is_from_guests)
{
    if (is_from_guests && w->guests.len > 0) {
        receipts_add(w->doc, &w->hash, &w->guests);
        return;
    }
    live_ready(w->doc, &w->hash, LIVE_NO_NOTE);
    for (size_t i = 0; i < w->guests.len; i++)
        receipts_request(w->doc, &w->hash, w->size, &w->guests.at[i]);
}

/* An attempt is over. Frees `w` if the content is here. `is_from_guests`: non-members have sent all
 * of it. */
static void want_ended(struct content_want *w, enum err e, bool is_from_guests)
{
    struct doc *doc = w->doc;
    bool was_probe = w->is_probe;

    w->is_asked = false;
    w->is_probe = false;
    if (e == ERR_OK)
        store_fetched(doc->docs->cfg.store, &w->hash);
    if (doc->is_gone) {
        want_answer(w, ERR_CLOSED);
        want_drop(w);
        return;
    }
    if (e == ERR_OK) {
        drop_note_value(doc, w->has_key ? &(struct slice){w->key, w->key_len}
                                        : NULL);
        announce_fetched(w, is_from_guests);
        contents_came(doc, &w->hash);
    } else if (e == ERR_AGAIN) {
        w->silent = w->asked;
        w->was_silent = true;
        want_go(w);
    } else {
        doc->docs->stats.contents_failed++;
        if (e == ERR_NO_SPACE)
            mark_overdue(w);
        /* Another peer cannot help if the store fails. */
        if (e == ERR_NO_SPACE || e == ERR_IO || e == ERR_READ_ONLY)
            want_answer(w, e);
        want_go(w);
    }
    if (was_probe)
        contents_probed(doc, e == ERR_OK);
}

/* Ask the partner of the latest sync, or else a random one. */
static void ask_partner(struct doc *doc)
{
    struct contents *c = &doc->contents;
    struct node_addr at[8];
    size_t len = partners_list(doc, at, sizeof at / sizeof *at);
    bool has_synced = c->has_synced;

    c->has_synced = false;
    if (has_synced)
        ask_for_missing(doc, &c->synced);
    else if (len > 0)
        ask_for_missing(doc, &at[rng_below(len)].id);
}

/* ---- searching the entries ---------------------------------------------*/

#define SCAN_LOOKS 1000 /* entries in a step */

struct content_scan {
    struct doc *doc;
    int64_t number;
    bool wants_superseded;
    struct buf place; /* begin here */
    size_t looks;
    struct buf lacking; /* struct lack and its key; one after the other */
    struct db *db;
};

struct lack {
    struct node_id author;
    struct hash hash;
    uint64_t size;
    size_t key_len;
};

static enum err check_content(const struct doc_entry *e, void *arg)
{
    struct content_scan *s = arg;
    struct lack lack = {e->author, e->hash, e->size, e->key.len};
    bool is_skipped = true;
    enum err err = ERR_OK;

    if (e->size > 0)
        err = doc_has_content(s->db, &e->hash, &is_skipped);
    if (err == ERR_OK && !is_skipped && !s->wants_superseded)
        err =
            doc_is_superseded(s->db, s->number, e->key, &e->hash, &is_skipped);
    if (err == ERR_OK && !is_skipped)
        err = buf_add(&s->lacking, &lack, sizeof lack);
    if (err == ERR_OK && !is_skipped)
        err = buf_add(&s->lacking, e->key.ptr, e->key.len);
    if (err != ERR_OK || ++s->looks < SCAN_LOOKS)
        return err;
    /* The next place is this one and a zero byte. */
    s->place.len = 0;
    err = buf_add(&s->place, e->author.b, NODE_ID_LEN);
    if (err == ERR_OK)
        err = buf_add(&s->place, e->key.ptr, e->key.len);
    if (err == ERR_OK)
        err = buf_add_u8(&s->place, 0);
    return err == ERR_OK ? ERR_AGAIN : err;
}

static enum err scan_step(struct db *db, void *arg)
{
    struct content_scan *s = arg;
    struct doc_span span = {.begin = {s->place.ptr, s->place.len}};

    s->db = db;
    s->looks = 0;
    s->lacking.len = 0;
    return doc_walk(db, s->number, &span, check_content, s);
}

static void add_lacking(const struct content_scan *s)
{
    for (size_t offset = 0; offset < s->lacking.len;) {
        const uint8_t *at = s->lacking.ptr + offset;
        struct lack lack;
        struct slice key;
        struct content_want *w = NULL;

        memcpy(&lack, at, sizeof lack);
        key = (struct slice){at + sizeof lack, lack.key_len};
        offset += sizeof lack + key.len;
        if (policy_wants(&s->doc->policy, key))
            w = want_get(s->doc,
                         &(struct doc_entry){.author = lack.author,
                                             .key = key,
                                             .hash = lack.hash,
                                             .size = lack.size},
                         false);
        if (w != NULL && !list_is_linked(&w->node))
            want_go(w);
    }
}

/* A complete scan has not found these contents, so no current entry names them. */
static void mark_obsolete(struct contents *c, bool is_complete)
{
    struct content_want *w;

    for (size_t it = 0; (w = map_next(&c->by_hash, &it, NULL)) != NULL;) {
        w->is_obsolete |= w->is_unseen && is_complete;
        w->is_unseen = false;
    }
}

static void on_scanned(enum err e, void *arg)
{
    struct content_scan *s = arg;
    struct doc *doc = s->doc;

    if (!doc->is_gone && (e == ERR_OK || e == ERR_AGAIN))
        add_lacking(s);
    if (e == ERR_AGAIN && !doc->is_gone) {
        store_step(doc->docs->cfg.store, STORE_READ, scan_step, on_scanned, s);
        return;
    }
    mark_obsolete(&doc->contents, e == ERR_OK);
    doc->contents.is_scanning = false;
    doc->contents.is_unsure |= e != ERR_OK;
    buf_clear(&s->place);
    buf_clear(&s->lacking);
    free(s);
    doc_drop(doc);
}

void contents_scan(struct doc *doc)
{
    struct content_scan *s;

    if (doc->contents.is_scanning || doc->is_gone)
        return;
    s = calloc(1, sizeof *s);
    if (s == NULL)
        return;
    s->doc = doc;
    s->number = doc->row.number;
    s->wants_superseded = wants_superseded(doc);
    buf_init(&s->place, SIZE_MAX);
    buf_init(&s->lacking, SIZE_MAX);
    doc->contents.is_scanning = true;
    doc->contents.is_unsure = false;
    doc_hold(doc);
    store_step(doc->docs->cfg.store, STORE_READ, scan_step, on_scanned, s);
}

/* ---- dropping contents that no entry names -----------------------------*/

#define REVIEWED 256 /* at once */
#define RECOUNT_MS 10000

struct reviewed {
    struct hash hash;
    bool is_named;
    bool has_key;
    size_t key_len;
    uint8_t key[WANT_KEY_MAX];
};

struct review {
    struct doc *doc;
    int64_t number;
    size_t len;
    struct reviewed at[REVIEWED];
};

static enum err check_named(struct db *db, void *arg)
{
    struct review *r = arg;
    enum err e = ERR_OK;

    for (struct reviewed *v = r->at; v < r->at + r->len && e == ERR_OK; v++) {
        bool is_superseded = false;

        e = doc_is_named(db, &v->hash, &v->is_named);
        if (e == ERR_OK && v->is_named && v->has_key)
            e = doc_is_superseded(db, r->number,
                                  (struct slice){v->key, v->key_len}, &v->hash,
                                  &is_superseded);
        v->is_named = v->is_named && !is_superseded;
    }
    return e;
}

/* Meanwhile an entry may have named it again, or a node may have been asked. */
static void finish_review(struct doc *doc, const struct hash *h, bool is_named)
{
    struct content_want *w = map_get(&doc->contents.by_hash, h);

    if (w == NULL)
        return;
    if (w->is_doubted && (!is_named || w->is_obsolete) && !w->is_asked &&
        list_is_empty(&w->waits))
        want_drop(w);
    else
        w->is_doubted = false;
}

static void review_missing(struct doc *doc);

static void on_reviewed(enum err e, void *arg)
{
    struct review *r = arg;
    struct doc *doc = r->doc;
    size_t before = doc->contents.by_hash.len;

    for (size_t i = 0; i < r->len && e == ERR_OK && !doc->is_gone; i++)
        finish_review(doc, &r->at[i].hash, r->at[i].is_named);
    doc->contents.is_reviewing = false;
    if (!doc->is_gone && doc->contents.by_hash.len < before)
        review_missing(doc);
    else if (!doc->is_gone)
        ask_partner(doc);
    free(r);
    doc_drop(doc);
}

/* A content of several keys may be superseded in all of them. Only a scan shows that. */
static void recount_shared(struct doc *doc)
{
    struct contents *c = &doc->contents;
    uint64_t now = loop_now_ms(doc->docs->cfg.loop);
    bool is_needed = false;
    struct content_want *w;

    if (doc_is_internal(doc) || c->is_scanning || now < c->recount_ms ||
        c->recount_changes == doc->partners.changes)
        return;
    LIST_FOREACH (it, next, &c->missing)
        is_needed |= !LIST_ENTRY(it, struct content_want, node)->has_key;
    if (!is_needed)
        return;
    c->recount_ms = now + RECOUNT_MS;
    c->recount_changes = doc->partners.changes;
    for (size_t it = 0; (w = map_next(&c->by_hash, &it, NULL)) != NULL;)
        w->is_unseen = !w->has_key;
    contents_scan(doc);
}

/* Drop missing contents that no current entry names, the oldest first; then ask a
 * partner for the others. */
static void review_missing(struct doc *doc)
{
    struct contents *c = &doc->contents;
    struct review *r;

    if (c->is_reviewing)
        return;
    r = list_is_empty(&c->missing) ? NULL : malloc(sizeof *r);
    if (r == NULL) {
        ask_partner(doc);
        return;
    }
    r->doc = doc;
    r->number = doc->row.number;
    r->len = 0;
    LIST_FOREACH (it, next, &c->missing) {
        struct content_want *w = LIST_ENTRY(it, struct content_want, node);

        if (r->len == REVIEWED)
            break;
        w->is_doubted = true;
        r->at[r->len].hash = w->hash;
        r->at[r->len].has_key = w->has_key;
        r->at[r->len].key_len = w->key_len;
        memcpy(r->at[r->len++].key, w->key, w->key_len);
    }
    c->is_reviewing = true;
    doc_hold(doc);
    store_step(doc->docs->cfg.store, STORE_WRITE, check_named, on_reviewed, r);
}

void contents_peer(struct doc *doc, const struct node_id *id)
{
    doc->contents.has_synced = true;
    doc->contents.synced = *id;
    review_missing(doc);
}

/* ---- delayed work ------------------------------------------------------*/

static void check_deadlines(struct doc *doc)
{
    uint64_t now = loop_now_ms(doc->docs->cfg.loop);

    LIST_FOREACH (it, next, &doc->contents.waits) {
        struct content_wait *cw = LIST_ENTRY(it, struct content_wait, of_all);

        if (cw->deadline_ms <= now)
            content_wait_end(cw, ERR_TIMEOUT);
    }
}

static void look_for_missing(struct doc *doc)
{
    struct contents *c = &doc->contents;
    uint64_t now = loop_now_ms(doc->docs->cfg.loop);

    if (now < c->next_ms)
        return;
    c->next_ms = now + backoff_fail(&c->backoff, 0);
    recount_shared(doc);
    review_missing(doc);
}

bool contents_look(struct doc *doc)
{
    struct contents *c = &doc->contents;

    check_deadlines(doc);
    if (!list_is_empty(&c->missing) || c->is_unsure)
        look_for_missing(doc);
    return !list_is_empty(&c->waits) || !list_is_empty(&c->missing);
}

void contents_close(struct doc *doc, bool is_deleted)
{
    struct contents *c = &doc->contents;
    const struct content_want *w;
    size_t it = 0;

    while (is_deleted && (w = map_next(&c->by_hash, &it, NULL)) != NULL)
        if (w->transfer != 0) /* it may have ended already */
            (void)!transfer_cancel(doc->docs->cfg.transfers, w->transfer);
    while (!list_is_empty(&c->waits))
        content_wait_end(LIST_ENTRY(c->waits.next, struct content_wait, of_all),
                         ERR_CLOSED);
}

/* ---- calls that wait for a content -------------------------------------*/

static void on_fetch(struct defer *d)
{
    struct content_want *w = LIST_ENTRY(d, struct content_wait, begin)->want;

    open_pull(w);
    want_go(w);
}

void doc_fetch(struct doc *doc, struct slice key, const struct doc_item *item,
               uint64_t timeout_ms, doc_fetch_fn *done, void *arg)
{
    const struct doc_entry e = {.author = item->author,
                                .key = key,
                                .hash = item->hash,
                                .size = item->size};
    struct content_wait *cw = calloc(1, sizeof *cw);
    struct content_want *w = cw != NULL ? want_get(doc, &e, true) : NULL;

    if (w == NULL) {
        free(cw);
        done(ERR_NOMEM, arg);
        return;
    }
    cw->begin.fn = on_fetch;
    cw->want = w;
    cw->deadline_ms = loop_now_ms(doc->docs->cfg.loop) + timeout_ms;
    cw->done = done;
    cw->arg = arg;
    list_push_back(&w->waits, &cw->node);
    list_push_back(&doc->contents.waits, &cw->of_all);
    docs_wake(doc->docs);
    loop_defer(doc->docs->cfg.loop, &cw->begin);
}

/* ---- the policy --------------------------------------------------------*/

enum err policy_add(struct policy *p, bool is_exact, struct slice key)
{
    if (p->len == POLICY_MAX_RULES || key.len > POLICY_KEYS_MAX - p->keys_len)
        return ERR_LIMIT;
    p->rules[p->len++] = (struct policy_rule){.is_exact = is_exact,
                                              .begin = (uint16_t)p->keys_len,
                                              .len = (uint16_t)key.len};
    if (key.len > 0)
        memcpy(p->keys + p->keys_len, key.ptr, key.len);
    p->keys_len += key.len;
    return ERR_OK;
}

struct slice policy_rule_key(const struct policy *p, size_t rule)
{
    return (struct slice){p->keys + p->rules[rule].begin, p->rules[rule].len};
}

static bool rule_matches(const struct policy *p, size_t rule, struct slice key)
{
    struct slice want = policy_rule_key(p, rule);

    if (key.len < want.len || (p->rules[rule].is_exact && key.len != want.len))
        return false;
    return want.len == 0 || memcmp(key.ptr, want.ptr, want.len) == 0;
}

bool policy_wants(const struct policy *p, struct slice key)
{
    for (size_t i = 0; i < p->len; i++)
        if (rule_matches(p, i, key))
            return p->is_nothing;
    return !p->is_nothing;
}

_Static_assert(POLICY_TEXT_SIZE > 2 * POLICY_KEYS_MAX +
                                      POLICY_MAX_RULES * sizeof " prefix " + 16,
               "a policy's text always fits");

void policy_format(const struct policy *p, char out[static POLICY_TEXT_SIZE])
{
    size_t at = (size_t)snprintf(out, POLICY_TEXT_SIZE, "%s",
                                 p->is_nothing ? "nothing" : "everything");

    for (size_t i = 0; i < p->len; i++) {
        struct slice key = policy_rule_key(p, i);

        at += (size_t)snprintf(out + at, POLICY_TEXT_SIZE - at, " %s ",
                               p->rules[i].is_exact ? "exact" : "prefix");
        at += hex_format(key.ptr, key.len, out + at);
    }
}

/* Skip `word` and the space after it. */
static bool take_word(const char **text, const char *word)
{
    size_t len = strlen(word);

    if (strncmp(*text, word, len) != 0 ||
        ((*text)[len] != ' ' && (*text)[len] != '\0'))
        return false;
    *text += len + ((*text)[len] == ' ');
    return true;
}

static enum err take_rule(const char **text, struct policy *p)
{
    bool is_exact = take_word(text, "exact");
    uint8_t key[POLICY_KEYS_MAX];
    size_t digits;

    if (!is_exact && !take_word(text, "prefix"))
        return ERR_PARSE;
    digits = strcspn(*text, " ");
    if (digits > 2 * sizeof key || hex_parse(*text, digits, key) != ERR_OK)
        return ERR_PARSE;
    *text += digits;
    *text += **text == ' ';
    return policy_add(p, is_exact, (struct slice){key, digits / 2}) == ERR_OK
               ? ERR_OK
               : ERR_PARSE;
}

enum err policy_parse(const char *text, struct policy *out)
{
    struct policy p = {0};

    p.is_nothing = take_word(&text, "nothing");
    if (!p.is_nothing && *text != '\0' && !take_word(&text, "everything"))
        return ERR_PARSE;
    while (*text != '\0')
        if (take_rule(&text, &p) != ERR_OK)
            return ERR_PARSE;
    *out = p;
    return ERR_OK;
}
