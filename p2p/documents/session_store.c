/* Parcels of a sync: from the stream into the store.
 *
 *     session_submit -> batch_check (workers, several at once) -> store_parcel
 *     (store thread, in the order of the stream) -> session_account
 *
 * Several parcels are at the store at a time and share a commit, while the
 * network fills the next ones. A parcel with deletions may take several steps,
 * and the parcels after it wait. */
#include <assert.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/loop.h"
#include "base/rng.h"
#include "documents/session_int.h"
#include "quic/stream.h"
#include "store/store.h"

/* ---- batches -----------------------------------------------------------*/

/* An entry has some 250 bytes. The buffer grows for larger ones. */
#define BYTES_FIRST (BATCH_PARTS * 256)
#define BYTES_FULL (64u << 10)

enum err batch_init(struct entry_batch *b)
{
    b->len = b->values = b->deletions = b->cleared = 0;
    b->room = (struct doc_room){.few = CLEAR_MAX};
    b->result = (struct batch_result){0};
    buf_init(&b->bytes, SIZE_MAX);
    return buf_reserve(&b->bytes, BYTES_FIRST);
}

void batch_clear(struct entry_batch *b)
{
    free(b->result.entries);
    free(b->result.puts);
    free(b->result.status);
    buf_clear(&b->bytes);
}

bool batch_is_full(const struct entry_batch *b)
{
    return b->len == BATCH_PARTS || b->bytes.len >= BYTES_FULL;
}

static enum err add_range(struct entry_batch *b, struct batch_part *bp,
                          const struct id_range *range)
{
    enum err e = buf_add(&b->bytes, range->x.ptr, range->x.len);

    if (e == ERR_OK)
        e = buf_add(&b->bytes, range->y.ptr, range->y.len);
    bp->x_len = range->x.len;
    return e;
}

enum err batch_add(struct entry_batch *b, const struct frame_part *p)
{
    struct batch_part *bp = &b->parts[b->len];
    enum err e = ERR_OK;

    *bp = (struct batch_part){.kind = p->kind, .at = b->bytes.len};
    if (p->kind == PART_VALUE) {
        bp->status = p->status;
        bp->fault = p->is_long ? ENTRY_LONG : ENTRY_GOOD;
        if (!p->is_long)
            e = buf_add(&b->bytes, p->raw.ptr, p->raw.len);
    } else if (p->kind == PART_ITEM_END) {
        bp->flag = p->have_local;
    } else {
        bp->flag = p->has_values;
        bp->hash = p->sum;
        e = add_range(b, bp, &p->range);
    }
    if (e != ERR_OK)
        return e;
    bp->len = b->bytes.len - bp->at;
    b->values += p->kind == PART_VALUE;
    b->len++;
    return ERR_OK;
}

/* This cannot fail: frame_reader_next() has read the same bytes. */
static struct node_id read_entry(const struct entry_batch *b,
                                 const struct batch_part *p,
                                 struct doc_entry *out)
{
    struct node_id doc = {0};
    struct cursor c;
    enum err e;

    cursor_init(&c, b->bytes.ptr + p->at, p->len);
    e = entry_read(&c, out, &doc);
    assert(e == ERR_OK);
    (void)e;
    return doc;
}

/* The entry of a VALUE without a fault; its key stays in the batch. */
static void batch_entry(const struct entry_batch *b, const struct batch_part *p,
                        struct doc_entry *out)
{
    read_entry(b, p, out);
    out->mark = p->hash;
}

/* It begins anywhere. If two nodes send the same entries at the same time, each
 * of two workers then checks a part of them (struct entry_proofs). */
enum err batch_check(struct entry_batch *b, const struct entry_rules *rules)
{
    size_t begin = b->len > 0 ? rng_below(b->len) : 0;

    for (size_t i = 0; i < b->len; i++) {
        struct batch_part *p = &b->parts[(begin + i) % b->len];
        struct doc_entry entry;
        struct node_id doc;
        enum err e;

        if (p->kind != PART_VALUE || p->fault != ENTRY_GOOD)
            continue;
        doc = read_entry(b, p, &entry);
        e = entry_check(&entry, &doc, rules, &p->fault);
        if (e != ERR_OK)
            return e;
        p->hash = entry.mark;
        b->deletions += p->fault == ENTRY_GOOD && entry.size == 0;
    }
    b->cleared = b->deletions == 0 ? b->len : 0;
    return ERR_OK;
}

/* Remove what deletions displace, as far as one step may. */
static enum err clear_displaced(struct entry_batch *b, struct db *db,
                                int64_t doc)
{
    enum err e = ERR_OK;

    b->room.step = CLEAR_MAX;
    for (; b->cleared < b->len; b->cleared++) {
        const struct batch_part *p = &b->parts[b->cleared];
        struct doc_entry entry;

        if (p->kind != PART_VALUE || p->fault != ENTRY_GOOD)
            continue;
        batch_entry(b, p, &entry);
        if (entry.size == 0)
            e = doc_make_room(db, doc, &entry, &b->room);
        if (e != ERR_OK || b->room.step == 0)
            break;
    }
    return e;
}

static enum err new_result(struct entry_batch *b)
{
    struct batch_result *r = &b->result;

    r->count = (struct author_count){0};
    if (b->values == 0)
        return ERR_OK;
    r->entries = calloc(b->values, sizeof *r->entries);
    r->puts = calloc(b->values, sizeof *r->puts);
    r->status = calloc(b->values, sizeof *r->status);
    return r->entries != NULL && r->puts != NULL && r->status != NULL
               ? ERR_OK
               : ERR_NOMEM;
}

static enum err take_value(struct entry_batch *b, struct batch_part *p,
                           struct recon *r, const struct recon_set *set)
{
    struct batch_result *to = &b->result;
    struct doc_entry *entry = &to->entries[to->stored];
    struct doc_put *put = &to->puts[to->stored];
    enum err e;

    if (p->fault != ENTRY_GOOD)
        return ERR_OK;
    batch_entry(b, p, entry);
    if (p->flag) {
        e = authors_check_quota(set, &to->count, entry, &p->fault);
        if (e != ERR_OK || p->fault != ENTRY_GOOD)
            return e;
    }
    e = recon_value(r, set, entry, put);
    if (e != ERR_OK)
        return e;
    to->status[to->stored] = p->status;
    to->stored += put->outcome == DOC_STORED;
    to->governed += put->outcome == DOC_GOVERNED;
    return ERR_OK;
}

static enum err take_part(struct entry_batch *b, struct batch_part *p,
                          struct recon *r, const struct recon_set *set)
{
    const uint8_t *at = b->bytes.ptr + p->at;
    struct id_range range = {{at, p->x_len},
                             {at + p->x_len, p->len - p->x_len}};

    switch (p->kind) {
    case PART_VALUE:
        return take_value(b, p, r, set);
    case PART_ITEM:
        return recon_item(r, set, &range, p->flag);
    case PART_ITEM_END:
        return recon_item_end(r, p->flag);
    default:
        return recon_compare(r, &range, &p->hash);
    }
}

enum err batch_take(struct entry_batch *b, struct recon *r,
                    const struct recon_set *set)
{
    enum err e = new_result(b);

    for (size_t i = 0; i < b->len && e == ERR_OK; i++)
        e = take_part(b, &b->parts[i], r, set);
    return e;
}

/* ---- heads -------------------------------------------------------------*/

static struct doc_head *find_head(struct doc_head *heads, size_t len,
                                  const struct node_id *author)
{
    for (size_t i = 0; i < len; i++)
        if (node_id_equal(&heads[i].author, author))
            return &heads[i];
    return NULL;
}

static struct doc_head *oldest_head(struct doc_head *heads, size_t len)
{
    struct doc_head *h = heads;

    for (size_t i = 1; i < len; i++)
        if (heads[i].timestamp < h->timestamp)
            h = &heads[i];
    return h;
}

void heads_add(struct doc_head *heads, size_t *len, const struct doc_entry *e)
{
    struct doc_head *h = find_head(heads, *len, &e->author);

    if (h == NULL && *len < SESSION_HEADS) {
        heads[(*len)++] = (struct doc_head){e->author, e->timestamp};
        return;
    }
    if (h == NULL)
        h = oldest_head(heads, *len);
    if (e->timestamp > h->timestamp)
        *h = (struct doc_head){e->author, e->timestamp};
}

static int compare_heads(const void *a, const void *b)
{
    uint64_t x = ((const struct doc_head *)a)->timestamp;
    uint64_t y = ((const struct doc_head *)b)->timestamp;

    return (x < y) - (x > y);
}

void heads_sort(struct doc_head *heads, size_t len)
{
    qsort(heads, len, sizeof *heads, compare_heads);
}

/* ---- the store's entries -----------------------------------------------*/

static enum err set_sum(void *at, const struct doc_span *span,
                        struct doc_sum *out)
{
    struct db_set *s = at;

    return doc_sum(s->db, s->doc, span, out);
}

static enum err set_places(void *at, const struct doc_span *span,
                           const uint64_t *pos, size_t len, struct buf *out,
                           size_t *lens)
{
    struct db_set *s = at;

    return doc_places(s->db, s->doc, span, pos, len, out, lens);
}

static enum err set_walk(void *at, const struct doc_span *span, doc_walk_fn *fn,
                         void *arg)
{
    struct db_set *s = at;

    return doc_walk(s->db, s->doc, span, fn, arg);
}

enum err db_set_put(const struct db_set *at, const struct doc_entry *e,
                    struct doc_put *out)
{
    enum err err = doc_put(at->db, at->doc, e, true, out);

    while (err == ERR_OK && out->outcome == DOC_GOVERNED &&
           out->by_timestamp > at->latest_us) {
        err = doc_take_back(at->db, at->doc, &e->author,
                            (struct slice){e->key.ptr, out->by_len});
        if (err == ERR_OK)
            err = doc_put(at->db, at->doc, e, true, out);
    }
    return err;
}

static enum err set_put(void *at, const struct doc_entry *e,
                        struct doc_put *out)
{
    return db_set_put(at, e, out);
}

static enum err set_has_content(void *at, const struct doc_entry *e, bool *out)
{
    struct db_set *s = at;
    enum err err = doc_has_content(s->db, &e->hash, out);

    return err == ERR_OK && *out && s->hides_superseded
               ? doc_is_current(s->db, s->doc, e, out)
               : err;
}

struct recon_set db_set_ops(struct db_set *at)
{
    return (struct recon_set){.sum = set_sum,
                              .places = set_places,
                              .walk = set_walk,
                              .put = set_put,
                              .has_content = set_has_content,
                              .at = at};
}

/* ---- parcels -----------------------------------------------------------*/

/* Parcels in the store at the same time: enough for the next commit while one
 * is being written. */
#define STORING_MAX 32

static void run_check(struct work *w)
{
    struct parcel *p = LIST_ENTRY(w, struct parcel, work);

    p->err = batch_check(&p->batch, &p->rules);
}

static void on_checked(struct work *w)
{
    struct parcel *p = LIST_ENTRY(w, struct parcel, work);
    struct session *s = p->s;

    s->checking--;
    p->state = PARCEL_CHECKED;
    if (p->err != ERR_OK)
        session_fail(s, p->err, "%s", err_text(p->err));
    session_submit(s, false);
    session_go_on(s);
    session_check_end(s);
}

static bool has_room(const struct session *s)
{
    return s->checking < 2 * workers_threads(s->cfg.workers);
}

static uint64_t now_us(const struct session *s)
{
    return s->cfg.ops->now_us != NULL ? s->cfg.ops->now_us(s->cfg.arg)
                                      : clock_wall_ms() * 1000;
}

/* Runs before the signatures are checked, which would be wasted work. */
static void screen_entries(const struct session *s, struct entry_batch *b)
{
    struct doc_entry entry;

    for (size_t i = 0; i < b->len; i++) {
        struct batch_part *p = &b->parts[i];

        if (p->kind != PART_VALUE || p->fault != ENTRY_GOOD)
            continue;
        read_entry(b, p, &entry);
        p->fault = s->cfg.ops->screen(&entry, &p->flag, s->cfg.arg);
    }
}

void session_submit(struct session *s, bool must)
{
    const struct session_ops *ops = s->cfg.ops;
    struct parcel *p = s->filling;

    if (p == NULL || s->is_decided || (!must && !has_room(s)))
        return;
    s->filling = NULL;
    p->raw = s->raw;
    s->raw = 0;
    list_push_back(&s->parcels, &p->node);
    if (p->batch.values == 0) {
        p->state = PARCEL_CHECKED;
        return;
    }
    if (ops->may_store != NULL && !ops->may_store(s->cfg.arg))
        for (size_t i = 0; i < p->batch.len; i++)
            p->batch.parts[i].fault = ENTRY_DENIED;
    if (ops->screen != NULL)
        screen_entries(s, &p->batch);
    p->state = PARCEL_CHECKING;
    p->rules = (struct entry_rules){.doc = s->doc_id,
                                    .now_us = now_us(s),
                                    .max_drift_us = s->cfg.max_drift_us,
                                    .proofs = s->cfg.proofs};
    p->latest_us = ops->yields != NULL && ops->yields(s->cfg.arg)
                       ? p->rules.now_us + p->rules.max_drift_us
                       : UINT64_MAX;
    p->work = (struct work){.run = run_check, .done = on_checked};
    s->checking++;
    workers_submit(s->cfg.workers, &p->work);
}

/* ---- storing parcels ---------------------------------------------------*/

static void count_faults(struct session *s, const struct entry_batch *b)
{
    struct session_result *r = &s->result;
    struct doc_entry entry;

    for (size_t i = 0; i < b->len; i++) {
        const struct batch_part *p = &b->parts[i];

        if (p->kind != PART_VALUE || p->fault == ENTRY_OBSOLETE ||
            p->fault == ENTRY_UNBOUND)
            continue;
        if (p->fault == ENTRY_GOOD) {
            batch_entry(b, p, &entry);
            heads_add(r->heads, &r->heads_len, &entry);
        } else {
            r->refused++;
            r->refused_for[p->fault]++;
        }
    }
    if (r->refused_for[ENTRY_FORGED] + r->refused_for[ENTRY_FOREIGN] >
        FORGED_MAX)
        session_fail(
            s, ERR_PROTO,
            "too many entries are forged or belong to another document");
}

void session_account(struct session *s, struct parcel *p)
{
    const struct batch_result *r = &p->batch.result;

    s->progress_ms = loop_now_ms(s->cfg.loop);
    s->result.stored += r->stored;
    s->result.conflicts += r->governed;
    if (r->stored > 0)
        s->cfg.ops->stored(s, r->entries, r->puts, r->status, r->stored,
                           s->cfg.arg);
    count_faults(s, &p->batch);
    if (s->stream != NULL)
        stream_consume(s->stream, p->raw);
    list_remove(&p->node);
    batch_clear(&p->batch);
    free(p);
}

static enum err store_parcel(struct db *db, void *arg)
{
    struct parcel *p = arg;
    struct db_set at = {
        .db = db,
        .doc = p->s->doc,
        .latest_us = p->latest_us,
    };
    struct recon_set set = db_set_ops(&at);

    enum err e = clear_displaced(&p->batch, db, p->s->doc);

    if (e != ERR_OK || p->batch.cleared < p->batch.len)
        return e;
    if (p->forgets)
        recon_drop(p->s->recon);
    /* A quota counts all entries of an author, so `set` is not restricted to the scope. */
    e = batch_take(&p->batch, p->s->recon, &set);
    for (size_t i = 0;
         e == ERR_OK && p->s->scope != NULL && i < p->batch.result.stored; i++)
        e = scope_add(p->s->scope, &p->batch.result.entries[i].author);
    return e;
}

static void on_stored(enum err e, void *arg)
{
    struct parcel *p = arg;
    struct session *s = p->s;

    s->storing--;
    if (e != ERR_OK) {
        /* The session frees the parcel. */
        session_fail(s, e, "store entries: %s", err_text(e));
    } else if (p->batch.cleared < p->batch.len) {
        s->progress_ms = loop_now_ms(s->cfg.loop);
        p->state = PARCEL_CHECKED;
    } else {
        session_account(s, p);
    }
    session_go_on(s);
    session_check_end(s);
}

/* ---- what happens next -------------------------------------------------*/

/* The first parcel that needs a step of its own, or the next one. */
static struct parcel *next_parcel(const struct session *s)
{
    LIST_FOREACH (it, tmp, &s->parcels) {
        struct parcel *p = LIST_ENTRY(it, struct parcel, node);

        if (p->state != PARCEL_STORING)
            return p;
    }
    return NULL;
}

/* Parcels that are ready wait for others that are being checked: a commit of
 * some hundred entries takes little longer than one of a single parcel. */
#define TOGETHER 12

static bool is_gathering(const struct session *s)
{
    size_t ready = 0;

    if (s->checking == 0)
        return false;
    LIST_FOREACH (it, tmp, &s->parcels) {
        const struct parcel *p = LIST_ENTRY(it, struct parcel, node);

        if (p->state == PARCEL_CHECKING)
            break;
        ready += p->state == PARCEL_CHECKED;
    }
    return ready < TOGETHER;
}

/* Returns the next parcel that cannot be submitted now; NULL: none. */
static struct parcel *submit_writes(struct session *s)
{
    struct parcel *p = next_parcel(s);

    while (p != NULL && p->state == PARCEL_CHECKED && p->batch.values > 0 &&
           s->storing < STORING_MAX) {
        s->storing++;
        p->state = p->batch.deletions > 0 ? PARCEL_CLEARING : PARCEL_STORING;
        store_step(s->cfg.store, STORE_WRITE, store_parcel, on_stored, p);
        p = next_parcel(s);
    }
    return p;
}

void session_go_on(struct session *s)
{
    struct parcel *next;

    if (s->is_decided || s->is_reading || is_gathering(s))
        return;
    next = submit_writes(s);
    if (s->storing > 0)
        return;
    if (next != NULL) {
        if (next->state == PARCEL_CHECKED)
            session_read(s, next);
    } else if (s->turn == TURN_OURS && !s->ahead.is_running) {
        session_read(s, NULL);
    } else if (s->turn == TURN_PEER && s->peer_ended) {
        session_finish(s);
    }
}
