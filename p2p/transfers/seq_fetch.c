/* The fetch of the children of a hash sequence, in two steps:
 *
 *   1. requests for many children at once (struct fetch). The size of a request
 *      follows from the mean size of a child so far. A child that a source
 *      lacks is asked of another; the source is still used for the others.
 *      Small and medium children are verified in memory and stored in batches.
 *   2. children above LARGE_CHILD, which step 1 leaves out where it meets them,
 *      and children that have a base, one after the other like blobs of their
 *      own (struct child_fetch), in pieces from all sources.
 *
 * The bases are chosen before step 1 (child_bases.h). If the node has an older
 * collection, child 0 is therefore fetched first, because it lists the paths. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/loop.h"
#include "base/map.h"
#include "base/minmax.h"
#include "blobs/blob_wire.h"
#include "blobs/blobs_limits.h"
#include "blobs/sender.h"
#include "crypto/tree.h"
#include "store/blob.h"
#include "store/named/predecessors.h"
#include "store/store.h"
#include "transfers/blob_fetch.h"
#include "transfers/child_bases.h"
#include "transfers/child_batches.h"
#include "transfers/child_fetch.h"
#include "transfers/fetch.h"
#include "transfers/transfer_int.h"

/* ---- which children are held --------------------------------------------*/

#define SLOTS 256 /* look-ups under way at once */
#define GROUP_HASHES (TREE_GROUP / HASH_SIZE)

struct child_slot {
    struct children *owner;
    uint64_t child;
    bool is_busy;
};

struct children {
    struct transfers *transfers;
    struct blob *root;
    uint64_t len;
    children_done_fn *done;
    void *arg;
    struct check_ahead check;
    struct ranges groups; /* of the sequence */
    struct defer wake;
    uint64_t next;   /* child to look at next */
    struct map seen; /* hash -> its element of `awaited` */
    struct ranges missing;
    struct blob **partial; /* of `len`; mostly NULL */
    /* Of `len`. At the first child with a hash, the number of children with that hash;
     * 0 once the store has the blob. */
    uint32_t *awaited;
    uint64_t held_len; /* complete children */
    uint64_t held_bytes;
    size_t busy; /* slots */
    bool is_over;
    bool is_dead;
    enum err failed;
    struct child_slot slot[SLOTS];
    /* The rows of the children in the current group of the sequence. */
    struct store_presence rows[GROUP_HASHES];
    uint64_t rows_end; /* the child after that group */
    bool is_reading_rows;
};

static void free_children(struct children *c)
{
    for (uint64_t i = 0; c->partial != NULL && i < c->len; i++)
        blob_unref(c->partial[i]);
    free(c->partial);
    free(c->awaited);
    map_clear(&c->seen);
    ranges_clear(&c->missing);
    ranges_clear(&c->groups);
    blob_unref(c->root);
    free(c);
}

void children_free(struct children *c)
{
    if (c == NULL)
        return;
    check_ahead_stop(&c->check);
    loop_defer_cancel(&c->wake);
    c->is_dead = true;
    if (c->busy == 0)
        free_children(c);
}

void children_hash(const struct children *c, uint64_t i, struct hash *out)
{
    memcpy(out->b, blob_data(c->root) + i * HASH_SIZE, HASH_SIZE);
}

const struct hash *children_hashes(const struct children *c, uint64_t *len)
{
    *len = c->len;
    return (const struct hash *)(const void *)blob_data(c->root);
}

const struct ranges *children_missing(const struct children *c)
{
    return &c->missing;
}

struct blob *children_partial(const struct children *c, uint64_t i)
{
    return c->partial[i];
}

void children_set_partial(struct children *c, uint64_t i, struct blob *b)
{
    struct blob *old = c->partial[i];

    c->partial[i] = blob_ref(b);
    blob_unref(old);
}

uint64_t children_held_bytes(const struct children *c)
{
    return c->held_bytes;
}

uint64_t children_held_len(const struct children *c)
{
    return c->held_len;
}

/* The store has child `i`, which is the first with its hash. A repeated call has no effect. */
static void count_held(struct children *c, uint64_t i)
{
    c->held_len += c->awaited[i];
    c->awaited[i] = 0;
    assert(c->held_len <= c->len);
}

static void fail(struct children *c, enum err e)
{
    if (c->failed == ERR_OK)
        c->failed = e;
}

/* A child was looked up. Takes over the reference to `b`. */
static void note_child(struct children *c, uint64_t i, enum err e,
                       struct blob *b)
{
    if (e == ERR_OK) {
        c->held_bytes += blob_held_bytes(b);
        if (blob_is_complete(b)) {
            count_held(c, i);
            blob_unref(b);
            return;
        }
        c->partial[i] = b;
    } else if (e != ERR_NOT_FOUND) {
        fail(c, e);
        return;
    }
    e = ranges_add(&c->missing, i, i + 1);
    if (e != ERR_OK)
        fail(c, e);
}

static void children_on_blob(enum err e, struct blob *b, void *arg)
{
    struct child_slot *slot = arg;
    struct children *c = slot->owner;

    slot->is_busy = false;
    c->busy--;
    if (c->is_dead) {
        blob_unref(b);
        if (c->busy == 0)
            free_children(c);
        return;
    }
    note_child(c, slot->child, e, b);
    loop_defer(c->transfers->cfg.loop, &c->wake);
}

static struct child_slot *free_slot(struct children *c)
{
    for (size_t i = 0; i < SLOTS; i++)
        if (!c->slot[i].is_busy)
            return &c->slot[i];
    return NULL;
}

static void look_up(struct children *c, uint64_t i, const struct hash *h)
{
    struct blob *b = store_peek(c->transfers->cfg.store, h);
    struct child_slot *slot;

    if (b != NULL) {
        note_child(c, i, ERR_OK, b);
        return;
    }
    slot = free_slot(c);
    slot->owner = c;
    slot->child = i;
    slot->is_busy = true;
    c->busy++;
    store_get(c->transfers->cfg.store, h, children_on_blob, slot);
}

static void children_on_rows(enum err e, void *arg)
{
    struct children *c = arg;

    c->is_reading_rows = false;
    c->busy--;
    if (c->is_dead) {
        if (c->busy == 0)
            free_children(c);
        return;
    }
    if (e != ERR_OK)
        fail(c, e);
    loop_defer(c->transfers->cfg.loop, &c->wake);
}

/* Opening a small blob reads and hashes it. That finds damage early, but an update of a large
 * folder would read every unchanged file. */
static bool trusts_rows(const struct children *c)
{
    return c->len > SLOTS;
}

static void read_rows(struct children *c)
{
    uint64_t len;
    const struct hash *hashes = children_hashes(c, &len);

    c->rows_end = min_u64(c->next + GROUP_HASHES, len);
    c->is_reading_rows = true;
    c->busy++;
    store_look_up(c->transfers->cfg.store, hashes + c->next,
                  (size_t)(c->rows_end - c->next), c->rows, children_on_rows,
                  c);
}

/* A partial child needs its handle, and the files of a large child may be lost. */
static void judge_row(struct children *c, uint64_t i, const struct hash *h)
{
    const struct store_presence *row = &c->rows[i % GROUP_HASHES];

    if (row->is_complete && row->size <= STORE_BATCH_BLOB_MAX) {
        c->held_bytes += row->size;
        count_held(c, i);
    } else if (row->size == 0) {
        note_child(c, i, ERR_NOT_FOUND, NULL);
    } else {
        look_up(c, i, h);
    }
}

/* Look at the next child, unless its hash was seen before. */
static enum err look_up_next(struct children *c)
{
    struct hash h;
    uint32_t *awaited;
    enum err e = check_ahead_ready(&c->check, c->next * HASH_SIZE / TREE_GROUP);

    if (e != ERR_OK)
        return e;
    if (trusts_rows(c) && c->next == c->rows_end) {
        read_rows(c);
        return ERR_AGAIN;
    }
    children_hash(c, c->next, &h);
    awaited = map_get(&c->seen, &h);
    if (awaited == NULL) {
        e = map_set(&c->seen, &h, &c->awaited[c->next]);
        if (e != ERR_OK)
            return e;
        c->awaited[c->next] = 1;
        if (trusts_rows(c))
            judge_row(c, c->next, &h);
        else
            look_up(c, c->next, &h);
    } else if (*awaited > 0) {
        ++*awaited;
    } else {
        c->held_len++;
    }
    c->next++;
    return ERR_OK;
}

static void children_go_on(void *arg)
{
    struct children *c = arg;

    while (!c->is_over && c->failed == ERR_OK && c->next < c->len &&
           c->busy < SLOTS && !c->is_reading_rows) {
        enum err e = look_up_next(c);

        if (e == ERR_AGAIN)
            return;
        if (e != ERR_OK)
            fail(c, e);
    }
    if (c->is_over || c->busy > 0 || (c->failed == ERR_OK && c->next < c->len))
        return;
    c->is_over = true;
    map_clear(&c->seen);
    check_ahead_stop(&c->check);
    c->done(c->failed, c->arg);
}

static void children_on_wake(struct defer *d)
{
    children_go_on(LIST_ENTRY(d, struct children, wake));
}

static enum err children_prepare(struct children *c, uint64_t size)
{
    enum err e;

    c->len = size / HASH_SIZE;
    if (size % HASH_SIZE != 0)
        return ERR_PARSE;
    if (size > SEQUENCE_MAX_BYTES)
        return ERR_TOO_LARGE;
    if (c->len == 0)
        return ERR_OK;
    c->partial = calloc(c->len, sizeof(struct blob *));
    c->awaited = calloc(c->len, sizeof *c->awaited);
    if (c->partial == NULL || c->awaited == NULL)
        return ERR_NOMEM;
    e = ranges_add(&c->groups, 0, tree_groups(size));
    if (e == ERR_OK)
        check_ahead_start(&c->check, c->root, &c->groups);
    return e;
}

enum err children_look_up(struct transfers *ts, struct blob *root,
                          children_done_fn *done, void *arg,
                          struct children **out)
{
    struct children *c = calloc(1, sizeof *c);
    bool is_proven;

    if (c == NULL)
        return ERR_NOMEM;
    c->transfers = ts;
    c->root = blob_ref(root);
    c->done = done;
    c->arg = arg;
    c->wake.fn = children_on_wake;
    map_init(&c->seen, HASH_SIZE, SIZE_MAX);
    ranges_init(&c->missing);
    ranges_init(&c->groups);
    check_ahead_init(&c->check, ts->cfg.workers, &ts->works, children_go_on, c);
    c->failed = children_prepare(c, blob_size(root, &is_proven));
    *out = c;
    loop_defer(ts->cfg.loop, &c->wake);
    return ERR_OK;
}

/* ---- the fetch ----------------------------------------------------------*/

/* A child that a request needs a blob for, while the store is asked. */
struct need {
    struct list node;
    struct seq_fetch *sf;
    struct blob_want *want;
    uint32_t id;
    uint64_t unit;
    bool is_large;
};

enum seq_stage { SEQ_FINDING, SEQ_PATHS, SEQ_MATCHING, SEQ_FETCHING };

struct seq_fetch {
    struct seq_fetch_config cfg;
    enum seq_stage stage;
    struct child_bases *bases;
    size_t next_base; /* the bases before it belong to finished children */
    /* For observers: all but the missing children that are not stored yet. */
    struct ranges held;
    struct ranges others; /* missing children that are left for step 1 */
    struct fetch *fetch;  /* NULL: nothing is left for it */
    struct child_batches *batches;
    struct list needs;
    struct ranges large;       /* children that are left for step 2 */
    struct child_fetch *child; /* the first of them, being fetched */
    struct defer wake;         /* for the next */
    uint64_t fetched, copied;
    bool is_searching;
    bool is_over;
};

static void finish_fetch(struct seq_fetch *sf, enum err e,
                         const struct errmsg *em)
{
    if (sf->is_over)
        return;
    sf->is_over = true;
    sf->cfg.done(e, em, sf->cfg.arg);
}

static void note_stored(uint64_t child, void *arg)
{
    struct seq_fetch *sf = arg;

    count_held(sf->cfg.children, child);
    /* Without memory, other nodes do not learn of the child. */
    (void)!ranges_add(&sf->held, child, child + 1);
    if (sf->fetch != NULL && scheduler_is_in_swarm(&sf->fetch->scheduler))
        loop_defer(fetch_loop(sf->fetch), &sf->fetch->report);
}

enum err transfers_list_children(const struct hash *h, struct ranges *out,
                                 void *transfers)
{
    const struct transfers *ts = transfers;
    const struct transfer *t = map_get(&ts->owners, h);

    if (t == NULL || !t->is_sequence || t->has_children)
        return ERR_NOT_FOUND;
    return t->seq_fetch != NULL ? ranges_copy(out, &t->seq_fetch->held)
                                : ERR_OK;
}

/* ---- large children -----------------------------------------------------*/

static void on_child_done(enum err e, const struct errmsg *em, void *arg)
{
    struct seq_fetch *sf = arg;
    uint64_t k = sf->large.at[0].begin;

    sf->fetched = seq_fetch_bytes(sf);
    sf->copied = seq_fetch_copied(sf);
    child_fetch_free(sf->child);
    sf->child = NULL;
    if (e == ERR_OK) {
        note_stored(k, sf);
        e = ranges_remove(&sf->large, k, k + 1);
    }
    if (e != ERR_OK)
        finish_fetch(sf, e, em);
    else
        loop_defer(sf->cfg.transfers->cfg.loop, &sf->wake);
}

/* Large children are fetched in ascending order. */
static const struct hash *find_base(struct seq_fetch *sf, uint64_t child)
{
    size_t len;
    const struct child_base *at = child_bases_get(sf->bases, &len);

    while (sf->next_base < len && at[sf->next_base].child < child)
        sf->next_base++;
    return sf->next_base < len && at[sf->next_base].child == child
               ? &at[sf->next_base].base
               : NULL;
}

static void fetch_large(struct seq_fetch *sf)
{
    uint64_t k = sf->large.at[0].begin;
    struct blob_fetch_config cfg = {
        .transfers = sf->cfg.transfers,
        .partial = children_partial(sf->cfg.children, k),
        .sources = sf->cfg.sources,
        .is_searching = sf->is_searching,
        .done = on_child_done,
        .arg = sf,
    };
    enum err e;

    children_hash(sf->cfg.children, k, &cfg.hash);
    e = child_fetch_start(&cfg, find_base(sf, k), &sf->child);
    if (e != ERR_OK)
        finish_fetch(sf, e, NULL);
}

static void fetch_next(struct seq_fetch *sf)
{
    if (sf->fetch != NULL || sf->is_over || !child_batches_flush(sf->batches))
        return;
    if (ranges_is_empty(&sf->large))
        finish_fetch(sf, ERR_OK, NULL);
    else if (sf->child == NULL)
        fetch_large(sf);
}

static void match_bases(struct seq_fetch *sf)
{
    sf->stage = SEQ_MATCHING;
    child_bases_match(sf->bases);
}

static void on_wake(struct defer *d)
{
    struct seq_fetch *sf = LIST_ENTRY(d, struct seq_fetch, wake);

    if (sf->stage == SEQ_PATHS)
        match_bases(sf);
    else
        fetch_next(sf);
}

/* ---- asking -------------------------------------------------------------*/

/* With the last group held the set needs no open end. A blob that was
 * completed since it was looked up is asked for its last group again, since
 * each part of a request needs an answer. */
static enum err end_chunks(const struct blob *b, const struct ranges *held,
                           struct ranges *out)
{
    bool is_proven = false;
    uint64_t groups = tree_groups(blob_size(b, &is_proven));
    enum err e;

    if (!is_proven || !ranges_has(held, groups - 1))
        return ERR_OK;
    e = ranges_remove(out, groups * TREE_GROUP_CHUNKS, UINT64_MAX);
    if (e == ERR_OK && ranges_is_empty(out))
        e = ranges_add(out, (groups - 1) * TREE_GROUP_CHUNKS, UINT64_MAX);
    return e;
}

/* The missing chunks of a child that is held in part; open-ended, as iroh asks,
 * while its last group is missing. */
static enum err lacking_chunks(const struct blob *b, struct ranges *out)
{
    struct ranges held;
    enum err e = ranges_add(out, 0, UINT64_MAX);

    ranges_init(&held);
    if (e == ERR_OK)
        e = blob_held(b, &held);
    for (size_t i = 0; e == ERR_OK && i < held.len; i++)
        e = ranges_remove(out, held.at[i].begin * TREE_GROUP_CHUNKS,
                          held.at[i].end * TREE_GROUP_CHUNKS);
    if (e == ERR_OK)
        e = end_chunks(b, &held, out);
    ranges_clear(&held);
    return e;
}

static size_t count_partial(const struct seq_fetch *sf,
                            const struct ranges *units)
{
    size_t n = 0;

    for (size_t i = 0; i < units->len; i++)
        for (uint64_t k = units->at[i].begin; k < units->at[i].end; k++)
            n += children_partial(sf->cfg.children, k) != NULL;
    return n;
}

/* Room for `units`; set 0 is "everything". */
static enum err order_room(struct order *o, size_t parts, size_t sets)
{
    o->parts = calloc(parts, sizeof *o->parts);
    o->units = calloc(parts, sizeof *o->units);
    o->sets = calloc(sets + 1, sizeof *o->sets);
    if (o->parts == NULL || o->units == NULL || o->sets == NULL)
        return ERR_NOMEM;
    o->sets_len = 1;
    return ranges_add(&o->sets[0], 0, UINT64_MAX);
}

static enum err order_child(const struct seq_fetch *sf, struct order *o,
                            uint64_t k)
{
    struct blob_part *p = &o->parts[o->parts_len];
    struct blob *b = children_partial(sf->cfg.children, k);
    enum err e = ERR_OK;

    children_hash(sf->cfg.children, k, &p->hash);
    p->chunks = &o->sets[0];
    p->is_batched = b == NULL;
    o->units[o->parts_len++] = k;
    if (b != NULL) {
        p->blob = blob_ref(b);
        p->chunks = &o->sets[o->sets_len];
        e = lacking_chunks(b, &o->sets[o->sets_len++]);
    }
    return e;
}

static enum err order_children(const struct seq_fetch *sf, struct order *o,
                               const struct range *units, struct range_seq *seq)
{
    struct ranges none;
    enum err e = ERR_OK;

    ranges_init(&none);
    for (uint64_t k = units->begin; e == ERR_OK && k < units->end; k++) {
        e = order_child(sf, o, k);
        /* Position 0 is the root. */
        if (e == ERR_OK)
            e = range_seq_add(seq, k + 1, o->parts[o->parts_len - 1].chunks);
    }
    return e == ERR_OK ? range_seq_add(seq, units->end + 1, &none) : e;
}

static enum err on_order(struct fetch *f, const struct ranges *units,
                         bool wants_last, struct order *o, void *arg)
{
    struct seq_fetch *sf = arg;
    struct range_seq seq;
    enum err e = order_room(o, ranges_count(units), count_partial(sf, units));

    range_seq_init(&seq);
    for (size_t i = 0; e == ERR_OK && i < units->len; i++)
        e = order_children(sf, o, &units->at[i], &seq);
    if (e == ERR_OK)
        e = request_write_get(&o->request, &sf->cfg.root, &seq);
    range_seq_clear(&seq);
    return e;
}

/* ---- receiving ----------------------------------------------------------*/

static void on_receipt(struct fetch *f, const struct order *o,
                       const struct receipt *r, uint64_t fresh, void *arg)
{
    struct seq_fetch *sf = arg;
    uint64_t child = o->units[r->part];
    const struct blob *b = children_partial(sf->cfg.children, child);

    sf->fetched += fresh;
    if (r->kind == RECEIPT_SMALL)
        child_batches_add(sf->batches, child, &o->parts[r->part].hash, r->data,
                          (size_t)r->bytes);
    if (r->kind != RECEIPT_PART)
        return;
    if (b != NULL && blob_is_complete(b))
        note_stored(child, sf);
    fetch_got_child(f, child, r->size);
}

/* The other nodes of a swarm wait for these children. */
static void on_over(struct fetch *f, uint32_t id, void *arg)
{
    struct seq_fetch *sf = arg;

    if (scheduler_is_in_swarm(&f->scheduler))
        (void)child_batches_flush(sf->batches);
}

static void drop_need(struct need *n)
{
    list_remove(&n->node);
    free(n);
}

/* A large child is left to step 2; what has come of it is kept. */
static void on_blob(enum err e, struct blob *b, void *arg)
{
    struct need need = *(struct need *)arg;
    struct seq_fetch *sf = need.sf;

    drop_need(arg);
    if (sf->fetch == NULL) {
        blob_unref(b);
        return;
    }
    if (b != NULL)
        children_set_partial(sf->cfg.children, need.unit, b);
    if (b != NULL && need.is_large)
        e = ranges_add(&sf->large, need.unit, need.unit + 1);
    if (e != ERR_OK) {
        blob_unref(b);
        b = NULL;
    }
    fetch_give(sf->fetch, need.id, b, e);
    if (b != NULL && need.is_large)
        fetch_leave(sf->fetch, need.id, need.unit);
}

static void on_need_blob(struct fetch *f, const struct fetch_need *n, void *arg)
{
    struct seq_fetch *sf = arg;
    struct need *need = calloc(1, sizeof *need);
    enum err e = ERR_NOMEM;

    if (need != NULL) {
        *need = (struct need){.sf = sf,
                              .id = n->id,
                              .unit = n->unit,
                              .is_large = n->size > LARGE_CHILD};
        list_push_back(&sf->needs, &need->node);
        e = want_start(sf->cfg.transfers->cfg.store, n->hash, false, on_blob,
                       need, &need->want);
    }
    if (e == ERR_OK)
        return;
    if (need != NULL)
        drop_need(need);
    fetch_give(f, n->id, NULL, e);
}

static void on_done(struct fetch *f, enum err e, const struct errmsg *em,
                    void *arg)
{
    struct seq_fetch *sf = arg;

    if (e != ERR_OK) {
        finish_fetch(sf, e, em);
        return;
    }
    fetch_free(f);
    sf->fetch = NULL;
    fetch_next(sf);
}

static const struct fetch_ops seq_fetch_ops = {
    .order = on_order,
    .receipt = on_receipt,
    .need_blob = on_need_blob,
    .over = on_over,
    .done = on_done,
};

/* ---- children in batches ------------------------------------------------*/

static void on_full(bool is_full, void *arg)
{
    struct seq_fetch *sf = arg;

    if (sf->fetch != NULL)
        fetch_hold(sf->fetch, is_full);
}

static void on_put_failed(enum err e, void *arg)
{
    struct errmsg em = {0};

    err_set(&em, "store a child: %s", err_text(e));
    finish_fetch(arg, e, &em);
}

static void on_puts_empty(void *arg)
{
    fetch_next(arg);
}

static const struct puts_ops seq_puts_ops = {
    .full = on_full,
    .failed = on_put_failed,
    .empty = on_puts_empty,
};

/* ---- life ---------------------------------------------------------------*/

/* Separate the children that have a base, and those that are known to be large, since a part is
 * held. */
static enum err find_large(struct seq_fetch *sf)
{
    size_t len;
    const struct child_base *bases = child_bases_get(sf->bases, &len);
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < len; i++)
        e = ranges_add(&sf->large, bases[i].child, bases[i].child + 1);
    for (size_t i = 0; e == ERR_OK && i < sf->others.len; i++)
        for (uint64_t k = sf->others.at[i].begin;
             e == ERR_OK && k < sf->others.at[i].end; k++) {
            struct blob *b = children_partial(sf->cfg.children, k);

            if (b != NULL && blob_size(b, NULL) > LARGE_CHILD)
                e = ranges_add(&sf->large, k, k + 1);
        }
    return e == ERR_OK ? ranges_subtract(&sf->others, &sf->large) : e;
}

static void start_fetch(struct seq_fetch *sf)
{
    uint64_t len;

    (void)children_hashes(sf->cfg.children, &len);
    fetch_count(sf->fetch, len);
    fetch_start(sf->fetch);
}

static void fetch_others(struct seq_fetch *sf)
{
    struct fetch_config fc = {
        .transfers = sf->cfg.transfers,
        .sources = sf->cfg.sources,
        .missing = &sf->others,
        .is_sequence = true,
        .hash = sf->cfg.root,
        .is_searching = sf->is_searching,
        .ops = &seq_fetch_ops,
        .arg = sf,
    };
    enum err e = find_large(sf);

    sf->stage = SEQ_FETCHING;
    if (e == ERR_OK && !ranges_is_empty(&sf->others))
        e = fetch_new(&fc, &sf->fetch);
    if (e != ERR_OK)
        finish_fetch(sf, e, NULL);
    else if (sf->fetch != NULL)
        start_fetch(sf);
    else
        fetch_next(sf);
}

static void fetch_paths(struct seq_fetch *sf)
{
    enum err e = ranges_add(&sf->large, 0, 1);

    sf->stage = SEQ_PATHS;
    if (e == ERR_OK)
        e = ranges_remove(&sf->others, 0, 1);
    if (e == ERR_OK)
        fetch_large(sf);
    else
        finish_fetch(sf, e, NULL);
}

static void on_bases(void *arg)
{
    struct seq_fetch *sf = arg;

    if (sf->stage == SEQ_MATCHING || !child_bases_has_candidates(sf->bases))
        fetch_others(sf);
    else if (ranges_has(&sf->others, 0))
        fetch_paths(sf);
    else
        match_bases(sf);
}

static enum err find_bases(struct seq_fetch *sf,
                           const struct seq_fetch_config *cfg)
{
    uint64_t len;
    struct store_successor successor = {
        .hash = cfg->root,
        .name = cfg->name,
        .tag = cfg->tag,
        .versions = cfg->versions,
        .versions_len = cfg->versions_len,
        .children = children_hashes(cfg->children, &len)};
    struct child_bases_config bc = {.transfers = cfg->transfers,
                                    .children = cfg->children,
                                    .successor = &successor,
                                    .hint = cfg->base,
                                    .done = on_bases,
                                    .arg = sf};

    successor.children_len = (size_t)len;
    return child_bases_start(&bc, &sf->bases);
}

enum err seq_fetch_start(const struct seq_fetch_config *cfg,
                         struct seq_fetch **out)
{
    struct seq_fetch *sf = calloc(1, sizeof *sf);
    enum err e;

    if (sf == NULL)
        return ERR_NOMEM;
    sf->cfg = *cfg;
    sf->is_searching = cfg->is_searching;
    sf->wake.fn = on_wake;
    list_init(&sf->needs);
    e = child_batches_new(cfg->transfers->cfg.loop, cfg->transfers->cfg.store,
                          &seq_puts_ops, note_stored, sf, &sf->batches);
    if (e == ERR_OK)
        e = ranges_copy(&sf->others, children_missing(cfg->children));
    if (e == ERR_OK)
        e = ranges_add(&sf->held, 0, UINT64_MAX);
    if (e == ERR_OK)
        e = ranges_subtract(&sf->held, &sf->others);
    if (e == ERR_OK)
        e = find_bases(sf, cfg);
    if (e == ERR_OK)
        *out = sf;
    else
        seq_fetch_free(sf);
    return e;
}

void seq_fetch_free(struct seq_fetch *sf)
{
    if (sf == NULL)
        return;
    fetch_free(sf->fetch);
    child_fetch_free(sf->child);
    child_bases_free(sf->bases);
    LIST_FOREACH (it, tmp, &sf->needs) {
        struct need *n = LIST_ENTRY(it, struct need, node);

        want_cancel(n->want);
        drop_need(n);
    }
    child_batches_free(sf->batches);
    loop_defer_cancel(&sf->wake);
    ranges_clear(&sf->large);
    ranges_clear(&sf->others);
    ranges_clear(&sf->held);
    free(sf);
}

void seq_fetch_source(struct seq_fetch *sf, size_t source, bool is_new)
{
    if (sf->child != NULL)
        child_fetch_source(sf->child, source, is_new);
    else if (sf->fetch != NULL && is_new)
        fetch_source_added(sf->fetch);
    else if (sf->fetch != NULL)
        fetch_source_again(sf->fetch, source);
}

void seq_fetch_searched(struct seq_fetch *sf)
{
    sf->is_searching = false;
    if (sf->child != NULL)
        child_fetch_searched(sf->child);
    else if (sf->fetch != NULL)
        fetch_searched(sf->fetch);
}

uint64_t seq_fetch_bytes(const struct seq_fetch *sf)
{
    return sf->fetched + child_fetch_fetched(sf->child);
}

uint64_t seq_fetch_copied(const struct seq_fetch *sf)
{
    return sf->copied + child_fetch_copied(sf->child);
}
