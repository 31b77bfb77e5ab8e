/* A pull joins the transfer of its blob, or starts one. It waits for one byte
 * at a time: when the group of that byte is held and the size is proven, the
 * wait ends, from a defer, since this happens in the middle of a fetch.
 *
 * The scheduler knows all that short reads wait for, and of the other pulls the
 * one that has waited longest, so these are served in turn. The transfer does not
 * wait for a reader, and does not end with it.
 *
 * A failed attempt ends the waits of the pulls that have had no byte yet; the others
 * wait for the next attempt, up to their time limit. So do patient ones, for which the
 * transfer makes more attempts than others: a virtual machine outlives its source.
 *
 * A pull gets no byte until the rest of the blob is known to fit in the store. Otherwise a
 * response would begin, and then be cut off when the transfer is refused.
 *
 * Short reads that follow each other are a run. What it will read next is
 * requested with it, a quarter of its length so far: a reader in order then seldom
 * waits for a round trip, and one that stops has cost little. */
#include "transfers/pull.h"

#include <assert.h>
#include <stdlib.h>

#include "base/loop.h"
#include "crypto/tree.h"
#include "store/blob.h"
#include "store/store.h"
#include "transfers/blob_fetch.h"
#include "transfers/transfer_int.h"

#define RUN_MIN (512u << 10) /* a shorter run may end at any time */
#define AHEAD_MAX (1u << 20)

struct pull {
    struct pull_config cfg;
    uint64_t ahead;       /* of a short read: bytes after its end */
    uint64_t started;     /* the id of its transfer; 0: it has joined one */
    struct list node;     /* transfers.pulls; the longest wait first */
    struct blob *blob;    /* own reference, once it is known */
    uint64_t at;          /* what is, or was last, waited for */
    bool has_byte;        /* one came */
    bool has_room;        /* the rest of the blob was found to fit */
    pull_ready_fn *ready; /* NULL: no wait */
    void *arg;
    struct timer *timer;
    struct defer tell;
    enum err err; /* no further wait will end well */
    struct errmsg em;
};

static bool is_for_blob(const struct pull *p, const struct hash *h)
{
    return hash_equal(&p->cfg.hash, h);
}

static bool waits_for_data(const struct pull *p)
{
    return p->at != PULL_SIZE || p->cfg.is_unordered;
}

static void check_room(struct pull *p)
{
    const struct transfers *ts = p->cfg.transfers;
    struct blob_fetch_progress fetch = {0};
    const struct transfer *t;
    bool is_proven = false;

    if (p->has_room || p->blob == NULL || p->err == ERR_NO_SPACE)
        return;
    t = map_get(&ts->owners, &p->cfg.hash);
    if (t != NULL && t->blob_fetch != NULL)
        blob_fetch_get_progress(t->blob_fetch, &fetch);
    (void)blob_size(p->blob, &is_proven);
    p->has_room = fetch.had_room || (is_proven && blob_fetch_fits(ts, p->blob));
}

static bool is_available(const struct pull *p)
{
    uint64_t group = p->at / TREE_GROUP;
    bool is_proven = false;
    uint64_t size;

    if (p->blob == NULL)
        return false;
    size = blob_size(p->blob, &is_proven);
    if (blob_is_complete(p->blob))
        return true;
    if (!is_proven || (waits_for_data(p) && !p->has_room))
        return false;
    return p->at == PULL_SIZE || p->at >= size ||
           blob_has_groups(p->blob, group, group + 1);
}

/* ---- short reads --------------------------------------------------------*/

static bool is_short(const struct pull *p)
{
    return p->cfg.end > p->cfg.begin && p->cfg.end - p->cfg.begin <= PULL_SHORT;
}

/* Add a short read to the run that it continues, or begin one. */
static void note_run(struct pull *p)
{
    struct transfers *ts = p->cfg.transfers;
    uint64_t begin = p->cfg.begin, end = p->cfg.end;
    struct read_run *run = NULL;

    for (size_t i = 0; i < READ_RUNS && run == NULL; i++)
        if (is_for_blob(p, &ts->read_runs[i].hash) &&
            begin >= ts->read_runs[i].end &&
            begin <= ts->read_runs[i].ahead_end)
            run = &ts->read_runs[i];
    if (run == NULL) {
        run = &ts->read_runs[ts->next_read_run++ % READ_RUNS];
        *run = (struct read_run){.hash = p->cfg.hash, .begin = begin};
    }
    if (end - run->begin >= RUN_MIN)
        p->ahead = (end - run->begin) / 4;
    if (p->ahead > AHEAD_MAX)
        p->ahead = AHEAD_MAX;
    run->end = end;
    run->ahead_end = end + p->ahead;
}

/* The groups that it still needs, with those ahead. */
static enum err add_read(const struct pull *p, struct ranges *groups)
{
    uint64_t begin = p->at == PULL_SIZE ? p->cfg.begin : p->at;
    uint64_t end = p->cfg.end + p->ahead;

    /* The next of several ranges. */
    if (begin < p->cfg.begin || begin >= p->cfg.end)
        end = begin + 1;
    return ranges_add(groups, begin / TREE_GROUP, (end - 1) / TREE_GROUP + 1);
}

/* ---- what the transfer fetches next -------------------------------------*/

/* Without memory some are not among them, and wait for their turn. */
static void list_reads(const struct transfers *ts, const struct hash *h,
                       struct ranges *groups)
{
    enum err e = ERR_OK;

    LIST_FOREACH (it, tmp, &ts->pulls) {
        const struct pull *p = LIST_ENTRY(it, struct pull, node);

        if (e == ERR_OK && is_for_blob(p, h) && is_short(p))
            e = add_read(p, groups);
    }
}

static const struct pull *find_reader(const struct transfers *ts,
                                      const struct hash *h)
{
    const struct pull *any = NULL;

    LIST_FOREACH (it, tmp, &ts->pulls) {
        const struct pull *p = LIST_ENTRY(it, struct pull, node);

        if (!is_for_blob(p, h) || is_short(p) || p->cfg.is_unordered)
            continue;
        if (p->ready != NULL && !is_available(p))
            return p;
        any = p;
    }
    return any;
}

static void set_reader(struct transfer *t)
{
    const struct pull *p = find_reader(t->transfers, &t->hash);
    uint64_t at = UINT64_MAX;
    struct ranges reads;

    transfer_update_background(t);
    if (t->blob_fetch == NULL)
        return;
    if (p != NULL)
        at = (p->at == PULL_SIZE ? p->cfg.begin : p->at) / TREE_GROUP;
    ranges_init(&reads);
    list_reads(t->transfers, &t->hash, &reads);
    blob_fetch_read(t->blob_fetch, at, &reads);
    ranges_clear(&reads);
}

static void set_reader_of(struct transfers *ts, const struct hash *h)
{
    struct transfer *t = map_get(&ts->owners, h);

    if (t != NULL)
        set_reader(t);
}

void pulls_on_start(struct transfer *t)
{
    if (!list_is_empty(&t->transfers->pulls))
        set_reader(t);
}

bool pulls_include(const struct transfers *ts, const struct hash *h)
{
    LIST_FOREACH (it, tmp, &ts->pulls)
        if (is_for_blob(LIST_ENTRY(it, struct pull, node), h))
            return true;
    return false;
}

bool pulls_have_waiting_read(const struct transfers *ts)
{
    LIST_FOREACH (it, tmp, &ts->pulls) {
        const struct pull *p = LIST_ENTRY(it, struct pull, node);

        if (is_short(p) && p->ready != NULL && !is_available(p))
            return true;
    }
    return false;
}

uint64_t pulls_waited_for(const struct transfers *ts, const struct hash *h,
                          const struct ranges *groups)
{
    const struct pull *p;

    LIST_FOREACH (it, tmp, &ts->pulls) {
        p = LIST_ENTRY(it, struct pull, node);
        if (is_for_blob(p, h) && is_short(p) && p->ready != NULL &&
            ranges_has(groups, p->at / TREE_GROUP) && !is_available(p))
            return p->at / TREE_GROUP;
    }
    p = find_reader(ts, h);
    return p != NULL && p->ready != NULL && p->at != PULL_SIZE
               ? p->at / TREE_GROUP
               : UINT64_MAX;
}

/* ---- the end of a wait --------------------------------------------------*/

static void end_wait_soon(struct pull *p)
{
    loop_defer(p->cfg.transfers->cfg.loop, &p->tell);
}

static void on_tell(struct defer *d)
{
    struct pull *p = LIST_ENTRY(d, struct pull, tell);
    pull_ready_fn *ready = p->ready;
    enum err e = is_available(p) ? ERR_OK : p->err;

    if (ready == NULL)
        return;
    p->ready = NULL;
    timer_stop(p->timer);
    p->has_byte = p->has_byte || (e == ERR_OK && waits_for_data(p));
    set_reader_of(p->cfg.transfers, &p->cfg.hash);
    ready(e, &p->em, p->arg);
}

static void fail_pull(struct pull *p, enum err e, const char *why)
{
    p->err = e;
    err_set(&p->em, "%s", why);
    if (p->ready != NULL)
        end_wait_soon(p);
}

/* The transfer of the blob that waits or runs; not one that is paused. */
static const struct transfer *transfer_of(const struct pull *p)
{
    const struct transfers *ts = p->cfg.transfers;

    for (struct list *it = ts->transfers.prev; it != &ts->transfers;
         it = it->prev) {
        const struct transfer *t = LIST_ENTRY(it, struct transfer, node);

        if (t->state < TRANSFER_PAUSED && is_for_blob(p, &t->hash))
            return t;
    }
    return NULL;
}

static void on_timer(struct timer *timer, void *arg)
{
    struct pull *p = arg;
    const struct transfer *t = transfer_of(p);

    if (t != NULL && t->error[0] != '\0')
        fail_pull(p, ERR_TIMEOUT, t->error);
    else if (t != NULL && t->state == TRANSFER_QUEUED)
        fail_pull(p, ERR_TIMEOUT, "the transfer is still queued");
    else
        fail_pull(p, ERR_TIMEOUT, "no peer delivered the data in time");
}

void pulls_on_progress(struct transfers *ts, struct blob *blob)
{
    LIST_FOREACH (it, tmp, &ts->pulls) {
        struct pull *p = LIST_ENTRY(it, struct pull, node);

        if (!is_for_blob(p, blob_hash(blob)))
            continue;
        if (p->blob == NULL)
            p->blob = blob_ref(blob);
        check_room(p);
        if (p->ready != NULL && is_available(p))
            end_wait_soon(p);
    }
}

/* Does it wait for a peer to come back, after an attempt has failed with `e`? */
static bool is_patient(const struct pull *p, enum err e)
{
    bool is_proven = false;

    if (p->cfg.is_patient && p->cfg.has_holder &&
        (e == ERR_TIMEOUT || e == ERR_UNREACHABLE || e == ERR_CLOSED))
        return true;
    if (p->cfg.is_patient && p->blob != NULL)
        (void)blob_size(p->blob, &is_proven);
    return is_proven;
}

bool pulls_are_patient(const struct transfer *t, enum err e)
{
    LIST_FOREACH (it, tmp, &t->transfers->pulls) {
        const struct pull *p = LIST_ENTRY(it, struct pull, node);

        if (is_for_blob(p, &t->hash) && p->ready != NULL && is_patient(p, e))
            return true;
    }
    return false;
}

void pulls_on_failure(struct transfer *t)
{
    bool is_over = t->state >= TRANSFER_COMPLETED;

    LIST_FOREACH (it, tmp, &t->transfers->pulls) {
        struct pull *p = LIST_ENTRY(it, struct pull, node);

        if (is_for_blob(p, &t->hash) &&
            (is_over || !(p->has_byte || is_patient(p, t->err))) &&
            (!is_over || transfer_of(p) == NULL))
            fail_pull(p, t->err, t->error);
    }
}

/* ---- its transfer -------------------------------------------------------*/

/* It gets priority high at least, and does not wait for its next attempt. */
static enum err join_transfer(struct transfers *ts, const struct transfer *t)
{
    struct transfer_patch patch = {
        .has_paused = true,
        .has_priority = t->turn.priority < PRIORITY_HIGH,
        .priority = PRIORITY_HIGH,
    };

    return transfer_patch(ts, t->id, &patch);
}

/* A transfer that an operator paused stays paused, and another is started. */
static enum err join_or_start(struct pull *p)
{
    struct transfer_request rq = {.hash = p->cfg.hash,
                                  .keep = TRANSFER_KEEP_CACHE,
                                  .base = p->cfg.base,
                                  .is_bare_hash = p->cfg.is_bare_hash,
                                  .has_priority = true,
                                  .priority = PRIORITY_HIGH};
    const struct transfer *t = transfer_of(p);

    if (t != NULL)
        return join_transfer(p->cfg.transfers, t);
    return transfer_start(p->cfg.transfers, &rq, NULL, NULL, &p->started);
}

/* ---- life ---------------------------------------------------------------*/

enum err pull_open(const struct pull_config *cfg, struct pull **out)
{
    struct pull *p = calloc(1, sizeof *p);
    enum err e = ERR_NOMEM;

    if (p == NULL)
        return e;
    p->cfg = *cfg;
    p->at = PULL_SIZE;
    p->tell.fn = on_tell;
    list_push_back(&cfg->transfers->pulls, &p->node);
    cfg->transfers->stats.pulls_active++;
    if (is_short(p))
        note_run(p);
    p->blob = store_peek(cfg->transfers->cfg.store, &cfg->hash);
    e = timer_new(cfg->transfers->cfg.loop, on_timer, p, &p->timer);
    if (e == ERR_OK)
        e = join_or_start(p);
    p->cfg.base = NULL;
    if (e != ERR_OK) {
        pull_close(p);
        return e;
    }
    cfg->transfers->stats.pulls++;
    set_reader_of(cfg->transfers, &cfg->hash);
    *out = p;
    return ERR_OK;
}

void pull_wait(struct pull *p, uint64_t at, pull_ready_fn *ready, void *arg)
{
    assert(p->ready == NULL);
    p->at = at;
    p->ready = ready;
    p->arg = arg;
    check_room(p);
    if (p->err != ERR_OK || is_available(p)) {
        end_wait_soon(p);
        return;
    }
    list_remove(&p->node);
    list_push_back(&p->cfg.transfers->pulls, &p->node);
    timer_start(p->timer, p->cfg.timeout_ms);
    if (is_short(p))
        transfers_yield_to_read(p->cfg.transfers);
    set_reader_of(p->cfg.transfers, &p->cfg.hash);
}

enum err pull_error(const struct pull *p)
{
    return p->err;
}

struct blob *pull_blob(const struct pull *p)
{
    return p->blob;
}

void pull_close(struct pull *p)
{
    struct transfers *ts = p->cfg.transfers;
    struct hash hash = p->cfg.hash;

    list_remove(&p->node);
    loop_defer_cancel(&p->tell);
    timer_free(p->timer);
    blob_unref(p->blob);
    free(p);
    ts->stats.pulls_active--;
    set_reader_of(ts, &hash);
}

void pull_abandon(struct pull *p)
{
    struct transfers *ts = p->cfg.transfers;
    struct hash hash = p->cfg.hash;
    uint64_t started = p->started;

    pull_close(p);
    if (started != 0 && !pulls_include(ts, &hash))
        (void)!transfer_cancel(ts, started);
}

void pulls_clear(struct transfers *ts)
{
    struct errmsg em = {.text = "the node is shutting down"};

    while (!list_is_empty(&ts->pulls)) {
        struct pull *p = LIST_ENTRY(ts->pulls.next, struct pull, node);
        pull_ready_fn *ready = p->ready;

        p->ready = NULL;
        /* That may close it. */
        if (ready != NULL) {
            ready(ERR_CLOSED, &em, p->arg);
            continue;
        }
        p->cfg.gone(p->cfg.arg);
        pull_close(p);
    }
}
