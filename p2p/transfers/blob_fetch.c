/* The fetch of one blob: what to ask for, and where the answers go.
 *
 * A handle of the blob is made in the store only when its size is known to need
 * one: a source without the blob leaves nothing in the store, and a blob of one
 * group goes in as a whole.
 *
 * Until the size is proven each source claims one, and a claim gives the file
 * its length. So one claim at a time is written (struct claims). Sources with
 * another claim wait for the proof, for the end of the first, or
 * CLAIM_PATIENCE_MS, after which the first is refused.
 *
 * The last chunk proves the size, and comes for whatever is requested beyond
 * the end. When more than GROUPS_AT_ONCE groups are claimed the last group
 * becomes urgent: with it the part that is held can be served, and is
 * announced. Each source is then asked by Observe what it holds. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/loop.h"
#include "base/minmax.h"
#include "blobs/blob_wire.h"
#include "blobs/blobs_limits.h"
#include "crypto/tree.h"
#include "store/eviction.h"
#include "store/store.h"
#include "transfers/base_copy.h"
#include "transfers/blob_fetch.h"
#include "transfers/fetch.h"
#include "transfers/matching/matcher.h"
#include "transfers/transfer_int.h"

/* ---- questions to the store ---------------------------------------------*/

struct blob_want {
    store_blob_fn *done; /* NULL: cancelled */
    void *arg;
};

static void want_on_blob(enum err e, struct blob *b, void *arg)
{
    struct blob_want w = *(struct blob_want *)arg;

    free(arg);
    if (w.done != NULL)
        w.done(e, b, w.arg);
    else
        blob_unref(b);
}

static enum err want_new(store_blob_fn *done, void *arg, struct blob_want **out)
{
    struct blob_want *w = calloc(1, sizeof *w);

    if (w == NULL)
        return ERR_NOMEM;
    w->done = done;
    w->arg = arg;
    *out = w;
    return ERR_OK;
}

enum err want_start(struct store *s, const struct hash *h, bool is_cached,
                    store_blob_fn *done, void *arg, struct blob_want **out)
{
    enum err e = want_new(done, arg, out);

    if (e == ERR_OK && is_cached)
        store_want_cached(s, h, want_on_blob, *out);
    else if (e == ERR_OK)
        store_want(s, h, want_on_blob, *out);
    return e;
}

enum err want_look_up(struct store *s, const struct hash *h,
                      store_blob_fn *done, void *arg, struct blob_want **out)
{
    enum err e = want_new(done, arg, out);

    if (e == ERR_OK)
        store_get(s, h, want_on_blob, *out);
    return e;
}

static void want_on_room(enum err e, void *arg)
{
    want_on_blob(e, NULL, arg);
}

enum err want_room(struct store *s, uint64_t bytes, store_blob_fn *done,
                   void *arg, struct blob_want **out)
{
    enum err e = want_new(done, arg, out);

    if (e == ERR_OK)
        store_make_room(s, bytes, want_on_room, *out);
    return e;
}

void want_cancel(struct blob_want *w)
{
    if (w != NULL)
        w->done = NULL;
}

/* ---- small blobs on their way into the store ----------------------------*/

struct puts {
    struct store *store;
    bool is_cached;
    const struct puts_ops *ops;
    void *arg;
    size_t waiting;
    bool is_full;
    bool has_failed;
    bool is_dead; /* freed, but answers are still due */
};

enum err puts_new(struct store *store, bool is_cached,
                  const struct puts_ops *ops, void *arg, struct puts **out)
{
    struct puts *p = calloc(1, sizeof *p);

    if (p == NULL)
        return ERR_NOMEM;
    p->store = store;
    p->is_cached = is_cached;
    p->ops = ops;
    p->arg = arg;
    *out = p;
    return ERR_OK;
}

void puts_free(struct puts *p)
{
    if (p == NULL)
        return;
    p->is_dead = true;
    if (p->waiting == 0)
        free(p);
}

bool puts_is_empty(const struct puts *p)
{
    return p->waiting == 0;
}

static void set_full(struct puts *p, bool is_full)
{
    if (p->is_full == is_full)
        return;
    p->is_full = is_full;
    p->ops->full(is_full, p->arg);
}

static void on_put(enum err e, void *arg)
{
    struct puts *p = arg;

    p->waiting--;
    if (p->is_dead) {
        if (p->waiting == 0)
            free(p);
        return;
    }
    if (p->waiting < PUTS_MAX_WAITING / 2)
        set_full(p, false);
    if (e != ERR_OK && !p->has_failed) {
        p->has_failed = true;
        p->ops->failed(e, p->arg);
    } else if (p->waiting == 0) {
        p->ops->empty(p->arg);
    }
}

void puts_add(struct puts *p, const struct hash *h, const void *bytes,
              size_t len)
{
    p->waiting++;
    if (p->is_cached)
        store_put_small_cached(p->store, h, bytes, len, on_put, p);
    else
        store_put_small(p->store, h, bytes, len, on_put, p);
    if (p->waiting >= PUTS_MAX_WAITING)
        set_full(p, true);
}

/* ---- sizes that sources claim -------------------------------------------*/

static void remove_claim(struct claims *c, size_t i)
{
    c->len--;
    memmove(&c->at[i], &c->at[i + 1], sizeof c->at[0] * (c->len - i));
}

static size_t count_writing(const struct claims *c)
{
    size_t n = 0;

    for (size_t i = 0; i < c->len; i++)
        n += c->at[i].is_writing;
    return n;
}

void claims_add(struct claims *c, uint32_t id, uint64_t size)
{
    if (c->len < CLAIMS_MAX)
        c->at[c->len++] = (struct claim){.id = id, .size = size};
}

void claims_remove(struct claims *c, uint32_t id)
{
    for (size_t i = c->len; i-- > 0;)
        if (c->at[i].id == id)
            remove_claim(c, i);
}

void claims_prove(struct claims *c, uint64_t size)
{
    c->present = size;
    c->is_proven = true;
}

/* Does a request still write with another claim than the present one? */
static bool has_other_writer(const struct claims *c)
{
    for (size_t i = 0; i < c->len; i++)
        if (c->at[i].is_writing && c->at[i].size != c->present)
            return true;
    return false;
}

bool claims_next(struct claims *c, uint32_t *id)
{
    if (c->len > 0 && !c->is_proven && count_writing(c) == 0)
        c->present = c->at[0].size;
    if (has_other_writer(c)) {
        assert(c->is_proven); /* invariant 2 */
        return false;
    }
    for (size_t i = 0; i < c->len; i++) {
        if (c->at[i].is_writing || c->at[i].size != c->present)
            continue;
        c->at[i].is_writing = true;
        *id = c->at[i].id;
        return true;
    }
    return false;
}

size_t claims_in_conflict(const struct claims *c)
{
    return c->len - count_writing(c);
}

size_t claims_bad(const struct claims *c, struct claim out[static CLAIMS_MAX])
{
    bool is_stuck = claims_in_conflict(c) > 0;
    size_t n = 0;

    for (size_t i = 0; i < c->len; i++) {
        const struct claim *at = &c->at[i];

        if (c->is_proven ? at->size != c->present : is_stuck && at->is_writing)
            out[n++] = *at;
    }
    return n;
}

/* ---- the fetch ----------------------------------------------------------*/

/* Beyond any blob, and small enough that its bytes can be counted. */
#define CHUNKS_BEYOND (UINT64_C(1) << 53)

/* Groups that the first request brings. For larger blobs it is worth to ask the
 * sources what they hold, and to announce parts. */
#define GROUPS_AT_ONCE 64

/* Bytes that are reserved for the first answers if the space of a blob is unknown. */
#define ADVANCE_BYTES ((uint64_t)(GROUPS_AT_ONCE + 1) * TREE_GROUP)

struct blob_fetch {
    struct blob_fetch_config cfg;
    struct blob *blob; /* own reference; NULL: not yet */
    struct fetch *fetch;
    struct matcher *matcher; /* NULL: there is no base */
    struct puts *puts;
    struct blob_want *want;     /* asked of the store */
    struct blob_want *eviction; /* the fetch is held until it has ended */
    struct blob_want *advance;  /* the same, for reserve_advance() */
    uint64_t advance_end; /* allocated bytes that the advance covers; 0: none */
    bool has_asked_room;  /* by reserve_advance() or reserve_room() */
    struct defer tell;    /* reports that nothing was missing, or no room */
    struct claims claims;
    struct timer *patience; /* with a claim that others contradict */
    uint64_t held_before;
    uint64_t fetched;
    uint64_t promised; /* bytes that the store reserves */
    bool had_room, was_blocked;
    bool is_room_pending; /* it is reserved when the first groups arrive */
    uint64_t size;
    bool size_known;   /* proven */
    bool has_no_room;  /* on the disk */
    bool is_announced; /* a part is held that can be served */
    bool is_got;       /* all came; some may not be stored yet */
    bool is_over;      /* reported */
};

static void finish_fetch(struct blob_fetch *bf, enum err e,
                         const struct errmsg *em)
{
    const struct transfers_peers *peers = &bf->cfg.transfers->peers;

    if (bf->is_over)
        return;
    bf->is_over = true;
    if (e == ERR_OK && bf->is_announced && peers->holding != NULL &&
        blob_is_complete(bf->blob))
        peers->holding(&bf->cfg.hash, bf->size, true, peers->arg);
    bf->cfg.done(e, em, bf->cfg.arg);
}

static void finish_if_stored(struct blob_fetch *bf)
{
    if (bf->is_got && puts_is_empty(bf->puts))
        finish_fetch(bf, ERR_OK, NULL);
}

/* ---- room on the disk ---------------------------------------------------*/

static void release_room(struct blob_fetch *bf, uint64_t bytes)
{
    uint64_t n = bytes < bf->promised ? bytes : bf->promised;

    bf->promised -= n;
    store_promise(bf->cfg.transfers->cfg.store, -(int64_t)n);
}

/* Content that is missing, without its holes, and with its share of the tree. */
static uint64_t space_missing(uint64_t all, uint64_t held)
{
    uint64_t left = all > held ? all - held : 0;

    return left + left / (TREE_GROUP / TREE_PARENT);
}

static uint64_t blob_space_missing(const struct blob *b)
{
    return space_missing(blob_space_needed(b), blob_allocated_bytes(b));
}

static uint64_t bytes_to_come(const struct blob_fetch *bf)
{
    return bf->blob != NULL ? blob_space_missing(bf->blob)
                            : space_missing(bf->size, 0);
}

/* Release the room for what has been written, and for what has turned out to be zeros. */
static void shrink_room(struct blob_fetch *bf)
{
    uint64_t need;

    if (bf->promised == 0)
        return;
    need = bf->advance_end > 0
               ? sub_or_zero(bf->advance_end, blob_allocated_bytes(bf->blob))
               : bytes_to_come(bf);
    if (need < bf->promised)
        release_room(bf, bf->promised - need);
}

static void finish_without_room(struct blob_fetch *bf)
{
    struct store *s = bf->cfg.transfers->cfg.store;
    struct errmsg em = {0};

    release_room(bf, bf->promised);
    err_set(&em,
            "no space left on the device: %" PRIu64 " of %" PRIu64
            " bytes remain to be fetched, but the free space is only %" PRIu64
            "%s",
            min_u64(bytes_to_come(bf), bf->size), bf->size, store_room(s),
            store_is_limited_by_quota(s) ? " because of store.quota" : "");
    finish_fetch(bf, ERR_NO_SPACE, &em);
}

/* The plain stream does not announce the zeros of a blob, although they are stored as holes. */
static void expect_known_space(const struct transfers *ts, struct blob *b)
{
    uint64_t space = transfers_known_space(ts, blob_hash(b));

    if (space > 0)
        blob_expect_space(b, space);
}

static bool may_fit(const struct transfers *ts, struct blob *b)
{
    struct store *s = ts->cfg.store;

    if (store_has_room(s, blob_space_missing(b)))
        return true;
    expect_known_space(ts, b);
    /* store_may_fit() counts the held part of a cached blob as evictable. */
    return !store_exceeds_quota(s, blob_space_needed(b)) &&
           (store_may_fit(s, blob_space_missing(b)) ||
            (store_has_quota(s, blob_space_missing(b)) &&
             blob_is_repairable_in_place(b)));
}

bool blob_fetch_fits(const struct transfers *ts, struct blob *b)
{
    return may_fit(ts, b) &&
           store_has_quota(ts->cfg.store, blob_space_missing(b));
}

static void refuse_blob(struct blob_fetch *bf)
{
    release_room(bf, bf->promised);
    blob_set_unreserved(bf->blob, true);
    bf->has_no_room = true;
    fetch_hold(bf->fetch, true);
    loop_defer(bf->cfg.transfers->cfg.loop, &bf->tell);
}

static void admit_blob(struct blob_fetch *bf)
{
    bf->had_room = true;
    blob_set_unreserved(bf->blob, false);
    fetch_hold(bf->fetch, false);
    pulls_on_progress(bf->cfg.transfers, bf->blob);
}

/* The obstacle may have been the reservation of another fetch, which the same eviction refused. */
static void confirm_refusal(struct blob_fetch *bf)
{
    struct store *s = bf->cfg.transfers->cfg.store;
    uint64_t need = bytes_to_come(bf);

    if (!store_has_room(s, need)) {
        finish_without_room(bf);
        return;
    }
    bf->has_no_room = false;
    bf->promised = need;
    store_promise(s, (int64_t)need);
    admit_blob(bf);
}

/* `e` also covers the disk, and reservations that have been released since. */
static void on_evicted(enum err e, struct blob *unused, void *arg)
{
    struct blob_fetch *bf = arg;

    bf->eviction = NULL;
    bf->was_blocked = !store_has_quota(bf->cfg.transfers->cfg.store, 0);
    if (bf->was_blocked)
        refuse_blob(bf);
    else
        admit_blob(bf);
}

/* Only for a proven size, since a wrong claim must not take room from others. A
 * failure is reported from the loop, since an answer is being handled here.
 *
 * A full disk stops a write, but the quota does not while cached files exist. Under the quota, the
 * fetch therefore waits until the eviction has shown that enough of them can be deleted. */
static void reserve_room(struct blob_fetch *bf)
{
    struct store *s = bf->cfg.transfers->cfg.store;

    bf->is_room_pending = false;
    bf->has_asked_room = true;
    bf->advance_end = 0;
    release_room(bf, bf->promised);
    if (bf->size <= TREE_GROUP)
        return;
    if (!may_fit(bf->cfg.transfers, bf->blob)) {
        refuse_blob(bf);
        return;
    }
    bf->promised = bytes_to_come(bf);
    store_promise(s, (int64_t)bf->promised);
    bf->had_room = bf->promised == 0 || store_has_quota(s, 0);
    if (bf->had_room) {
        blob_set_unreserved(bf->blob, false);
        return;
    }
    fetch_hold(bf->fetch, true);
    if (want_room(s, 0, on_evicted, bf, &bf->eviction) != ERR_OK)
        refuse_blob(bf);
}

static void admit_claims(struct blob_fetch *bf);

/* A blob without an advance is not refused yet, because its zeros may make it fit. */
static void settle_advance(struct blob_fetch *bf)
{
    const struct transfers *ts = bf->cfg.transfers;
    uint64_t known = transfers_known_space(ts, &bf->cfg.hash);
    bool is_granted = store_has_quota(ts->cfg.store, 0);
    bool is_reserved = is_granted && bf->advance_end >= known;

    bf->was_blocked = !is_granted;
    blob_set_unreserved(bf->blob, !is_reserved);
    if (!is_reserved)
        release_room(bf, bf->promised);
}

static void on_advance_evicted(enum err e, struct blob *unused, void *arg)
{
    struct blob_fetch *bf = arg;

    bf->advance = NULL;
    if (bf->advance_end > 0)
        settle_advance(bf);
    if (bf->eviction == NULL && !bf->has_no_room)
        fetch_hold(bf->fetch, false);
    admit_claims(bf);
}

/* Under a quota, reserve space for the writes that precede reserve_room(): the known space of the
 * blob if that may fit, else little, because `size` may be a wrong claim or mostly zeros. */
static void reserve_advance(struct blob_fetch *bf, uint64_t size)
{
    struct store *s = bf->cfg.transfers->cfg.store;
    uint64_t known = transfers_known_space(bf->cfg.transfers, &bf->cfg.hash);
    uint64_t held = blob_allocated_bytes(bf->blob);

    bf->has_asked_room = true;
    if (!store_exceeds_quota(s, UINT64_MAX)) {
        blob_set_unreserved(bf->blob, false);
        return;
    }
    bf->advance_end = known;
    if (known == 0 || store_exceeds_quota(s, known) ||
        !store_may_fit(s, sub_or_zero(known, held)))
        bf->advance_end = min_u64(size, held + ADVANCE_BYTES);
    bf->promised = sub_or_zero(bf->advance_end, held);
    store_promise(s, (int64_t)bf->promised);
    if (store_has_quota(s, 0) ||
        want_room(s, 0, on_advance_evicted, bf, &bf->advance) != ERR_OK) {
        settle_advance(bf);
        return;
    }
    /* Requests for a blob without a proven size wait in admit_claims(). */
    if (bf->size_known)
        fetch_hold(bf->fetch, true);
}

/* ---- asking -------------------------------------------------------------*/

/* Groups as chunks; a set that reaches the end is open-ended, as iroh asks. */
static enum err chunks_of(const struct blob_fetch *bf,
                          const struct ranges *groups, bool wants_last,
                          struct ranges *out)
{
    uint64_t end = bf->size_known ? tree_groups(bf->size) : UINT64_MAX;
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < groups->len; i++) {
        const struct range *r = &groups->at[i];

        e = ranges_add(out, r->begin * TREE_GROUP_CHUNKS,
                       r->end >= end ? UINT64_MAX : r->end * TREE_GROUP_CHUNKS);
    }
    if (e == ERR_OK && wants_last && !bf->size_known)
        e = ranges_add(out, CHUNKS_BEYOND, UINT64_MAX);
    return e;
}

static bool is_proven(const struct blob_fetch *bf)
{
    bool proven = false;

    if (bf->blob != NULL)
        (void)blob_size(bf->blob, &proven);
    return proven;
}

static enum err on_order(struct fetch *f, const struct ranges *units,
                         bool wants_last, struct order *o, void *arg)
{
    struct blob_fetch *bf = arg;
    enum err e;

    o->parts = calloc(1, sizeof *o->parts);
    o->sets = calloc(1, sizeof *o->sets);
    if (o->parts == NULL || o->sets == NULL)
        return ERR_NOMEM;
    ranges_init(&o->sets[0]);
    o->sets_len = 1;
    e = chunks_of(bf, units, wants_last, &o->sets[0]);
    if (e != ERR_OK)
        return e;
    o->parts[0] =
        (struct blob_part){.hash = bf->cfg.hash, .chunks = &o->sets[0]};
    if (is_proven(bf))
        o->parts[0].blob = blob_ref(bf->blob);
    o->parts_len = 1;
    return request_write_root(&o->request, &bf->cfg.hash, &o->sets[0]);
}

/* ---- blocks from the base -----------------------------------------------*/

static bool on_is_ready(struct fetch *f, size_t source,
                        const struct ranges *groups, void *arg)
{
    struct blob_fetch *bf = arg;

    return bf->matcher == NULL || matcher_is_ready(bf->matcher, source, groups);
}

static void on_omit(struct fetch *f, const struct ranges *groups,
                    struct omission *out, void *arg)
{
    struct blob_fetch *bf = arg;

    if (bf->matcher != NULL)
        matcher_omit(bf->matcher, groups, out);
}

static void on_match_progress(void *arg)
{
    struct blob_fetch *bf = arg;

    fetch_resume(bf->fetch);
}

static enum err prepare_match(struct blob_fetch *bf)
{
    const struct base_comparison *c = bf->cfg.compared;
    struct matcher_config cfg = {
        .transfers = bf->cfg.transfers,
        .sources = bf->cfg.sources,
        .hash = bf->cfg.hash,
        .progress = on_match_progress,
        .arg = bf,
    };

    if (c == NULL || c->base == NULL || bf->fetch == NULL)
        return ERR_OK;
    cfg.base = c->base;
    cfg.is_base_private = c->is_optional;
    cfg.same = c->same;
    cfg.missing = &bf->fetch->scheduler.missing;
    return matcher_new(&cfg, &bf->matcher);
}

/* ---- claims in conflict -------------------------------------------------*/

/* Let the requests with the present claim write. */
static void admit_claims(struct blob_fetch *bf)
{
    uint32_t id;

    if (!bf->has_asked_room && bf->claims.len > 0)
        reserve_advance(bf, bf->claims.at[0].size);
    if (bf->advance != NULL)
        return;
    while (claims_next(&bf->claims, &id))
        fetch_give(bf->fetch, id, blob_ref(bf->blob), ERR_OK);
    if (claims_in_conflict(&bf->claims) == 0)
        timer_stop(bf->patience);
    else if (!timer_is_active(bf->patience))
        timer_start(bf->patience, CLAIM_PATIENCE_MS);
}

/* The requests of sources that claim a wrong size, or that bring no proof while
 * others wait. */
static void refuse_claims(struct blob_fetch *bf)
{
    struct claim bad[CLAIMS_MAX];
    size_t n = claims_bad(&bf->claims, bad);

    for (size_t i = 0; i < n; i++)
        fetch_refuse(bf->fetch, bad[i].id, bad[i].size);
}

static void on_patience(struct timer *t, void *arg)
{
    refuse_claims(arg);
}

/* With a proven size the part that is held can be served to others. The nodes of a swarm learn that
 * from the holder. */
static void announce(struct blob_fetch *bf)
{
    const struct transfers_peers *p = &bf->cfg.transfers->peers;

    if (bf->is_announced || !is_proven(bf) ||
        tree_groups(bf->size) <= GROUPS_AT_ONCE)
        return;
    bf->is_announced = true;
    if (p->holding != NULL && !scheduler_is_in_swarm(&bf->fetch->scheduler))
        p->holding(&bf->cfg.hash, bf->size, false, p->arg);
}

static void on_size_proven(struct blob_fetch *bf, uint64_t size)
{
    if (bf->size_known)
        return;
    bf->size = size;
    bf->size_known = true;
    /* A proof can arrive before any group, and thus before the store knows the size and how
     * much of it is zeros. */
    bf->is_room_pending = !is_proven(bf);
    if (!bf->is_room_pending)
        reserve_room(bf);
    claims_prove(&bf->claims, size);
    fetch_count(bf->fetch, tree_groups(size));
    refuse_claims(bf);
    if (bf->blob != NULL)
        admit_claims(bf);
}

/* The last group has come. */
static void check_size(struct blob_fetch *bf)
{
    if (!bf->size_known && is_proven(bf))
        on_size_proven(bf, blob_size(bf->blob, NULL));
    announce(bf);
}

/* ---- receiving ----------------------------------------------------------*/

static void on_receipt(struct fetch *f, const struct order *o,
                       const struct receipt *r, uint64_t fresh, void *arg)
{
    struct blob_fetch *bf = arg;

    bf->fetched += fresh;
    shrink_room(bf);
    switch (r->kind) {
    case RECEIPT_GROUPS:
        fetch_got(f, r->begin, r->end);
        if (bf->is_room_pending && bf->blob != NULL)
            reserve_room(bf);
        check_size(bf);
        if (bf->blob != NULL)
            pulls_on_progress(bf->cfg.transfers, bf->blob);
        break;
    case RECEIPT_SMALL:
        if (fresh > 0 || r->bytes == 0)
            puts_add(bf->puts, &bf->cfg.hash, r->data, (size_t)r->bytes);
        fetch_got(f, 0, 1);
        break;
    case RECEIPT_PART:
        if (r->size_proven)
            on_size_proven(bf, r->size);
        break;
    }
}

static void on_blob(enum err e, struct blob *b, void *arg)
{
    struct blob_fetch *bf = arg;

    bf->want = NULL;
    if (e != ERR_OK) {
        fetch_give(bf->fetch, 0, NULL, e);
        return;
    }
    bf->blob = b;
    admit_claims(bf);
}

/* Observing and a swarm would cost more than a small update itself. */
static void watch_unless_small(struct fetch *f)
{
    if (ranges_count(&f->scheduler.missing) > FETCH_FEW_GROUPS)
        fetch_watch(f);
}

/* Make the last group urgent: it proves the size to the store. */
static void urge_last(struct blob_fetch *bf, uint64_t size)
{
    uint64_t groups = tree_groups(size);
    struct ranges last;

    if (groups <= GROUPS_AT_ONCE)
        return;
    watch_unless_small(bf->fetch);
    if (is_proven(bf))
        return;
    ranges_init(&last);
    if (ranges_add(&last, groups - 1, groups) == ERR_OK)
        fetch_urge(bf->fetch, &last);
    ranges_clear(&last);
}

static void on_need_blob(struct fetch *f, const struct fetch_need *n, void *arg)
{
    struct blob_fetch *bf = arg;
    enum err e = ERR_OK;

    if (bf->size_known && n->size != bf->size) {
        fetch_refuse(f, n->id, n->size);
        return;
    }
    claims_add(&bf->claims, n->id, n->size);
    if (bf->blob != NULL)
        admit_claims(bf);
    else if (bf->want == NULL)
        e = want_start(bf->cfg.transfers->cfg.store, &bf->cfg.hash,
                       bf->cfg.is_cached, on_blob, bf, &bf->want);
    if (e == ERR_OK)
        urge_last(bf, n->size);
    else
        fetch_give(f, n->id, NULL, e);
}

static void on_over(struct fetch *f, uint32_t id, void *arg)
{
    struct blob_fetch *bf = arg;

    claims_remove(&bf->claims, id);
    if (bf->blob != NULL)
        admit_claims(bf);
}

static void on_done(struct fetch *f, enum err e, const struct errmsg *em,
                    void *arg)
{
    struct blob_fetch *bf = arg;

    if (e == ERR_NO_SPACE && !bf->size_known && bf->blob != NULL)
        bf->size = blob_size(bf->blob, NULL);
    if (e == ERR_NO_SPACE && bf->size > 0) {
        finish_without_room(bf);
        return;
    }
    if (e != ERR_OK) {
        finish_fetch(bf, e, em);
        return;
    }
    bf->is_got = true;
    finish_if_stored(bf);
}

static const struct fetch_ops blob_fetch_ops = {
    .order = on_order,
    .is_ready = on_is_ready,
    .omit = on_omit,
    .receipt = on_receipt,
    .need_blob = on_need_blob,
    .over = on_over,
    .done = on_done,
};

/* ---- blobs of one group -------------------------------------------------*/

static void on_full(bool is_full, void *arg)
{
    struct blob_fetch *bf = arg;

    fetch_hold(bf->fetch, is_full);
}

static void on_put_failed(enum err e, void *arg)
{
    struct errmsg em = {0};

    err_set(&em, "store the blob: %s", err_text(e));
    finish_fetch(arg, e, &em);
}

static void on_puts_empty(void *arg)
{
    finish_if_stored(arg);
}

static const struct puts_ops blob_puts_ops = {
    .full = on_full,
    .failed = on_put_failed,
    .empty = on_puts_empty,
};

/* ---- life ---------------------------------------------------------------*/

/* Groups that are not held: all of them when nothing is. */
static enum err find_missing(struct blob_fetch *bf, struct ranges *out)
{
    struct ranges held;
    bool proven = false;
    enum err e = ranges_add(out, 0, UINT64_MAX);

    if (e != ERR_OK || bf->blob == NULL)
        return e;
    ranges_init(&held);
    bf->size = blob_size(bf->blob, &proven);
    bf->size_known = proven;
    if (!proven)
        bf->size = 0;
    bf->held_before = blob_held_bytes(bf->blob);
    e = blob_held(bf->blob, &held);
    if (e == ERR_OK)
        e = ranges_subtract(out, &held);
    if (e == ERR_OK && bf->cfg.compared != NULL)
        e = ranges_subtract(out, bf->cfg.compared->copied);
    if (e == ERR_OK && proven)
        e = ranges_clip(out, 0, tree_groups(bf->size));
    ranges_clear(&held);
    return e;
}

static enum err prepare_fetch(struct blob_fetch *bf)
{
    struct ranges missing;
    struct fetch_config cfg = {
        .transfers = bf->cfg.transfers,
        .sources = bf->cfg.sources,
        .missing = &missing,
        .hash = bf->cfg.hash,
        .is_searching = bf->cfg.is_searching,
        .ops = &blob_fetch_ops,
        .arg = bf,
    };
    enum err e;

    ranges_init(&missing);
    e = puts_new(bf->cfg.transfers->cfg.store, bf->cfg.is_cached,
                 &blob_puts_ops, bf, &bf->puts);
    if (e == ERR_OK)
        e = timer_new(bf->cfg.transfers->cfg.loop, on_patience, bf,
                      &bf->patience);
    if (e == ERR_OK)
        e = find_missing(bf, &missing);
    /* It was completed since it was looked up. */
    if (e == ERR_OK && ranges_is_empty(&missing))
        bf->is_got = true;
    else if (e == ERR_OK)
        e = fetch_new(&cfg, &bf->fetch);
    ranges_clear(&missing);
    return e;
}

static void on_tell(struct defer *d)
{
    struct blob_fetch *bf = LIST_ENTRY(d, struct blob_fetch, tell);

    if (bf->has_no_room)
        confirm_refusal(bf);
    else
        finish_if_stored(bf);
}

/* Bytes as groups; not urgent, since nobody can read them before the size is proven.
 * Without memory they come in their turn. */
static void fetch_bytes_early(struct blob_fetch *bf, const struct ranges *first)
{
    struct ranges groups;
    enum err e = ERR_OK;

    ranges_init(&groups);
    for (size_t i = 0; e == ERR_OK && i < first->len; i++)
        e = ranges_add(&groups, first->at[i].begin / TREE_GROUP,
                       (first->at[i].end - 1) / TREE_GROUP + 1);
    if (e == ERR_OK)
        fetch_early(bf->fetch, &groups);
    ranges_clear(&groups);
}

static void start_fetch(struct blob_fetch *bf, const struct ranges *first)
{
    const struct transfers *ts = bf->cfg.transfers;

    if (first != NULL && !ranges_is_empty(first))
        fetch_bytes_early(bf, first);
    fetch_start(bf->fetch);
    if (!bf->size_known)
        return;
    /* Only a source can tell how much of the rest is zeros. A VM repeats a refused read, however,
     * and each answer of a source would add to a blob that cannot be completed. */
    bf->is_room_pending = !store_has_room(ts->cfg.store, bytes_to_come(bf)) &&
                          (transfers_known_space(ts, &bf->cfg.hash) == 0 ||
                           !transfers_was_refused(ts, &bf->cfg.hash));
    if (bf->is_room_pending)
        reserve_advance(bf, bf->size);
    else
        reserve_room(bf);
    fetch_count(bf->fetch, tree_groups(bf->size));
    if (tree_groups(bf->size) > GROUPS_AT_ONCE)
        watch_unless_small(bf->fetch);
    announce(bf);
}

enum err blob_fetch_start(const struct blob_fetch_config *cfg,
                          struct blob_fetch **out)
{
    struct blob_fetch *bf = calloc(1, sizeof *bf);
    enum err e;

    if (bf == NULL)
        return ERR_NOMEM;
    bf->cfg = *cfg;
    bf->cfg.partial = NULL;
    bf->cfg.first = NULL;
    bf->tell.fn = on_tell;
    if (cfg->partial != NULL)
        bf->blob = blob_ref(cfg->partial);
    e = prepare_fetch(bf);
    if (e == ERR_OK)
        e = prepare_match(bf);
    bf->cfg.compared = NULL;
    if (e != ERR_OK) {
        blob_fetch_free(bf);
        return e;
    }
    *out = bf;
    if (bf->fetch != NULL)
        start_fetch(bf, cfg->first);
    else
        loop_defer(cfg->transfers->cfg.loop, &bf->tell);
    return ERR_OK;
}

void blob_fetch_free(struct blob_fetch *bf)
{
    if (bf == NULL)
        return;
    release_room(bf, bf->promised);
    matcher_free(bf->matcher);
    fetch_free(bf->fetch);
    puts_free(bf->puts);
    want_cancel(bf->want);
    want_cancel(bf->eviction);
    want_cancel(bf->advance);
    timer_free(bf->patience);
    loop_defer_cancel(&bf->tell);
    blob_unref(bf->blob);
    free(bf);
}

void blob_fetch_source(struct blob_fetch *bf, size_t source, bool is_new)
{
    if (bf->fetch == NULL)
        return;
    if (is_new)
        fetch_source_added(bf->fetch);
    else
        fetch_source_again(bf->fetch, source);
}

void blob_fetch_searched(struct blob_fetch *bf)
{
    if (bf->fetch != NULL)
        fetch_searched(bf->fetch);
}

void blob_fetch_copied(struct blob_fetch *bf)
{
    shrink_room(bf);
}

void blob_fetch_read(struct blob_fetch *bf, uint64_t group,
                     const struct ranges *reads)
{
    if (bf->matcher != NULL)
        matcher_set_reads(bf->matcher, reads, group != UINT64_MAX);
    if (bf->fetch != NULL)
        fetch_read(bf->fetch, group, reads);
}

void blob_fetch_get_progress(const struct blob_fetch *bf,
                             struct blob_fetch_progress *out)
{
    out->fetched = bf->fetched;
    out->held = bf->held_before + bf->fetched;
    out->size = bf->size;
    if (bf->blob != NULL && !bf->size_known)
        out->size = blob_size(bf->blob, NULL);
    out->size_known = out->size != 0;
    out->reserved = bf->promised;
    out->had_room = bf->had_room;
    out->was_blocked = bf->was_blocked;
}
