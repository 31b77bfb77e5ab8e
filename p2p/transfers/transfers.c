/* The table of transfers, and their queue.
 *
 * At most `max_active` transfers run. The others wait, strictly by priority and
 * then by rank, so one with a low priority may wait as long as there are higher
 * ones. A transfer keeps its rank after a pause, between attempts and over a
 * restart. Without an endpoint only imports run.
 *
 * A transfer that has a reader waits only for those of priority high and above, so up to twice
 * `max_active` transfers can run.
 *
 * A transfer that waits for its next attempt is not in the queue. The timer `alarm` checks it, and
 * those with a deadline. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/rng.h"
#include "blobs/blobs_limits.h"
#include "blobs/frame_cache.h"
#include "blobs/provider.h"
#include "blobs/traffic.h"
#include "blobs/tree_provider.h"
#include "blobs/tree_wire.h"
#include "limits/limits.h"
#include "quic/conn.h"
#include "transfers/smalls_int.h"
#include "transfers/transfer_int.h"
#include "transfers/transfers.h"

/* ---- the queue ----------------------------------------------------------*/

/* Distance of two neighbours, so that others can be moved in between. */
#define RANK_STEP (INT64_C(1) << 20)

static struct queue_entry *queue_entry_of(struct list *node)
{
    return LIST_ENTRY(node, struct queue_entry, node);
}

void queue_init(struct transfer_queue *q)
{
    *q = (struct transfer_queue){.is_counted = true};
    for (size_t i = 0; i < PRIORITIES; i++)
        list_init(&q->lines[i]);
}

int64_t queue_new_rank(struct transfer_queue *q)
{
    q->last_rank += RANK_STEP;
    return q->last_rank;
}

static struct queue_entry *first_below(const struct transfer_queue *q,
                                       size_t priority)
{
    for (size_t i = priority; i-- > 0;) {
        if (!list_is_empty(&q->lines[i]))
            return queue_entry_of(q->lines[i].next);
    }
    return NULL;
}

/* The first node with a higher rank, or the head. The search runs from both ends, because new
 * transfers belong at the back, and those that return for another attempt near the front. */
static struct list *find_successor(struct list *line, int64_t rank)
{
    struct list *front = line->next, *back = line;

    while (back->prev != line && queue_entry_of(back->prev)->rank > rank) {
        if (queue_entry_of(front)->rank > rank)
            return front;
        front = front->next;
        back = back->prev;
    }
    return back;
}

void queue_add(struct transfer_queue *q, struct queue_entry *e)
{
    struct list *line = &q->lines[e->priority];
    struct list *at = find_successor(line, e->rank);

    assert(!list_is_linked(&e->node));
    list_insert_before(at, &e->node);
    q->len++;
    if (e->rank > q->last_rank)
        q->last_rank = e->rank;
    /* Most entries join at the end, which changes no other position. */
    e->position = q->len;
    q->is_counted &= at == line && first_below(q, e->priority) == NULL;
}

void queue_remove(struct transfer_queue *q, struct queue_entry *e)
{
    if (!list_is_linked(&e->node))
        return;
    list_remove(&e->node);
    q->len--;
    q->is_counted = false;
}

struct queue_entry *queue_first(const struct transfer_queue *q)
{
    return first_below(q, PRIORITIES);
}

static struct queue_entry *queue_next(const struct transfer_queue *q,
                                      const struct queue_entry *e)
{
    return e->node.next != &q->lines[e->priority] ? queue_entry_of(e->node.next)
                                                  : first_below(q, e->priority);
}

/* All at once, since usually many are asked for. */
static void count(struct transfer_queue *q)
{
    size_t n = 0;

    for (size_t i = PRIORITIES; i-- > 0;) {
        LIST_FOREACH (it, tmp, &q->lines[i])
            queue_entry_of(it)->position = ++n;
    }
    q->is_counted = true;
}

size_t queue_position(struct transfer_queue *q, const struct queue_entry *e)
{
    if (!list_is_linked(&e->node))
        return 0;
    if (!q->is_counted)
        count(q);
    return e->position;
}

static size_t ahead_by_priority(const struct transfer_queue *q, enum priority p)
{
    size_t n = 0;

    for (size_t i = PRIORITIES; i-- > (size_t)p + 1;) {
        LIST_FOREACH (it, tmp, &q->lines[i])
            n++;
    }
    return n;
}

static void renumber_line(struct transfer_queue *q, struct list *line)
{
    int64_t rank = 0;

    LIST_FOREACH (it, tmp, line) {
        rank += RANK_STEP;
        queue_entry_of(it)->rank = rank;
    }
    if (rank > q->last_rank)
        q->last_rank = rank;
}

/* True: there was no room between its neighbours. */
static bool rank_between(struct transfer_queue *q, struct queue_entry *e)
{
    struct list *line = &q->lines[e->priority];
    bool has_prev = e->node.prev != line, has_next = e->node.next != line;
    int64_t before = has_prev ? queue_entry_of(e->node.prev)->rank : 0;
    int64_t after = has_next ? queue_entry_of(e->node.next)->rank : 0;

    if (!has_next)
        e->rank = has_prev ? queue_new_rank(q) : e->rank;
    else if (!has_prev)
        e->rank = after - RANK_STEP;
    else
        e->rank = before + (after - before) / 2;
    if (!has_prev || !has_next || e->rank > before)
        return false;
    renumber_line(q, line);
    return true;
}

bool queue_move(struct transfer_queue *q, struct queue_entry *e,
                size_t position)
{
    struct list *line = &q->lines[e->priority], *at;
    size_t ahead = ahead_by_priority(q, e->priority);

    assert(list_is_linked(&e->node));
    list_remove(&e->node);
    at = line->next;
    while (++ahead < position && at != line)
        at = at->next;
    list_insert_before(at, &e->node);
    q->is_counted = false;
    return rank_between(q, e);
}

/* ---- watches and the listener -------------------------------------------*/

static void run_watch(struct defer *d)
{
    struct transfer_watcher *w = LIST_ENTRY(d, struct transfer_watcher, defer);

    w->done(w, w->err);
}

static void attach_watch(struct transfer *t, struct transfer_watcher *w)
{
    assert(w->transfer == NULL && !list_is_linked(&w->defer.node));
    w->transfer = t;
    w->defer.fn = run_watch;
    t->watch = w;
}

void transfer_unwatch(struct transfer_watcher *w)
{
    if (w->transfer != NULL)
        w->transfer->watch = NULL;
    w->transfer = NULL;
    loop_defer_cancel(&w->defer);
}

static void notify_watch(struct transfer *t)
{
    struct transfer_watcher *w = t->watch;

    if (t->state >= TRANSFER_COMPLETED) {
        transfer_unwatch(w);
        w->err = t->err;
        loop_defer(t->transfers->cfg.loop, &w->defer);
    }
}

void transfers_notify(struct transfer *t)
{
    struct transfers *ts = t->transfers;
    struct transfer_info *info;

    if (t->watch != NULL)
        notify_watch(t);
    if (ts->listener == NULL)
        return;
    /* Too large for the stack. */
    info = malloc(sizeof *info);
    if (info == NULL)
        return;
    transfer_describe(t, info);
    ts->listener(info, ts->listener_arg);
    free(info);
}

static void on_tick(struct timer *timer, void *arg)
{
    struct transfers *ts = arg;

    cpu_meter_sample(&ts->cpu);
    transfers_update_background(ts, loop_now_ms(ts->cfg.loop));
    LIST_FOREACH (it, tmp, &ts->active) {
        struct transfer *t = LIST_ENTRY(it, struct transfer, active_node);
        uint64_t before = t->shown, children_before = t->child_counts.done;

        if (t->state != TRANSFER_RUNNING)
            continue;
        transfer_sample(t);
        if (transfer_sample_bottleneck(t) || t->shown != before ||
            t->child_counts.done != children_before || t->samples_len == 1 ||
            (t->import != NULL && t->import->phase >= IMPORT_UNPACKING))
            transfers_notify(t);
        else if (t->watch != NULL)
            notify_watch(t);
    }
}

/* ---- places -------------------------------------------------------------*/

static bool has_room(const struct transfers *ts)
{
    return ts->active_len < ts->cfg.max_active && !ts->is_closing;
}

/* The first transfer in the queue that can run. */
static struct transfer *first_waiting(const struct transfers *ts)
{
    for (struct queue_entry *e = queue_first(&ts->queue); e != NULL;
         e = queue_next(&ts->queue, e)) {
        struct transfer *t = LIST_ENTRY(e, struct transfer, turn);

        if (t->import != NULL ? t->importer != NULL : !ts->is_held)
            return t;
    }
    return NULL;
}

/* Transfers that wait for another one of the same blob use no bandwidth, and do not count. */
static bool may_pass_queue(const struct transfer *t)
{
    const struct transfers *ts = t->transfers;
    size_t urgent = 0;

    if (t->import != NULL || !pulls_include(ts, &t->hash))
        return false;
    LIST_FOREACH (it, tmp, &ts->active) {
        const struct transfer *other =
            LIST_ENTRY(it, struct transfer, active_node);

        if (hash_equal(&other->hash, &t->hash))
            return false;
        urgent += other->turn.priority >= PRIORITY_HIGH &&
                  !list_is_linked(&other->follow_node);
    }
    return urgent < ts->cfg.max_active;
}

/* NULL: no transfer in the queue may run now. */
static struct transfer *next_to_run(const struct transfers *ts)
{
    if (has_room(ts))
        return first_waiting(ts);
    if (ts->is_closing || ts->is_held || list_is_empty(&ts->pulls) ||
        ts->active_len / 2 >= ts->cfg.max_active)
        return NULL;
    for (struct queue_entry *e = queue_first(&ts->queue);
         e != NULL && e->priority >= PRIORITY_HIGH;
         e = queue_next(&ts->queue, e)) {
        struct transfer *t = LIST_ENTRY(e, struct transfer, turn);

        if (may_pass_queue(t))
            return t;
    }
    return NULL;
}

static void run_transfer(struct transfer *t)
{
    struct transfers *ts = t->transfers;

    queue_remove(&ts->queue, &t->turn);
    ts->active_len++;
    list_push_back(&ts->active, &t->active_node);
    if (!timer_is_active(ts->tick))
        timer_start_repeat(ts->tick, PROGRESS_TICK_MS);
    transfer_run(t);
}

void transfers_enqueue(struct transfer *t)
{
    struct transfers *ts = t->transfers;

    queue_add(&ts->queue, &t->turn);
    if (ts->is_closing || (ts->is_held && t->import == NULL))
        return;
    if (has_room(ts) && first_waiting(ts) == t)
        run_transfer(t);
    else
        loop_defer(ts->cfg.loop, &ts->tidy);
}

/* ---- attempts and deadlines ---------------------------------------------*/

/* The wall clock may be set, so it is read at least this often. */
#define ALARM_MAX_MS 60000

static void transfers_wake_at(struct transfers *ts, uint64_t at_ms)
{
    uint64_t now = loop_now_ms(ts->cfg.loop);

    if (at_ms > now + ALARM_MAX_MS)
        at_ms = now + ALARM_MAX_MS;
    if (at_ms >= ts->alarm_ms)
        return;
    ts->alarm_ms = at_ms;
    timer_start(ts->alarm, at_ms > now ? at_ms - now : 0);
}

static bool is_timed(const struct transfer *t)
{
    return t->state < TRANSFER_COMPLETED &&
           (t->retry_ms != 0 || t->deadline_ms != 0);
}

void transfers_watch_times(struct transfer *t)
{
    uint64_t now = loop_now_ms(t->transfers->cfg.loop);
    uint64_t wall = clock_wall_ms();

    if (!is_timed(t))
        return;
    if (!list_is_linked(&t->timed_node))
        list_push_back(&t->transfers->timed, &t->timed_node);
    if (t->retry_ms != 0)
        transfers_wake_at(t->transfers, t->retry_ms);
    if (t->deadline_ms != 0 && !transfer_is_publishing(t))
        transfers_wake_at(t->transfers, t->deadline_ms > wall
                                            ? now + (t->deadline_ms - wall)
                                            : now);
}

static void check_times(struct transfer *t, uint64_t now, uint64_t wall)
{
    struct errmsg em = {.text = "the deadline has passed"};

    if (t->deadline_ms != 0 && wall >= t->deadline_ms &&
        !transfer_is_publishing(t)) {
        if (t->error[0] != '\0')
            err_set(&em, "the deadline has passed; last error: %s", t->error);
        transfer_end(t, TRANSFER_FAILED, ERR_TIMEOUT, &em);
    } else if (t->retry_ms != 0 && now >= t->retry_ms) {
        t->transfers->retrying_len--;
        t->retry_ms = t->next_attempt_ms = 0;
        transfers_enqueue(t);
    }
}

static void on_alarm(struct timer *timer, void *arg)
{
    struct transfers *ts = arg;
    uint64_t now = loop_now_ms(ts->cfg.loop), wall = clock_wall_ms();

    ts->alarm_ms = UINT64_MAX;
    LIST_FOREACH (it, tmp, &ts->timed) {
        struct transfer *t = LIST_ENTRY(it, struct transfer, timed_node);

        if (is_timed(t))
            check_times(t, now, wall);
        if (is_timed(t))
            transfers_watch_times(t);
        else
            list_remove(it);
    }
}

/* ---- history ------------------------------------------------------------*/

static void delete_transfer(struct transfer *t)
{
    struct transfers *ts = t->transfers;

    list_remove(&t->node);
    list_remove(&t->import_node);
    list_remove(&t->timed_node);
    map_remove(&ts->by_id, &t->id);
    ts->ended_len--;
    transfer_delete_row(t);
    transfer_free(t);
}

/* The oldest go first. */
static void trim_history(struct transfers *ts)
{
    LIST_FOREACH (it, tmp, &ts->transfers) {
        struct transfer *t = LIST_ENTRY(it, struct transfer, node);

        if (ts->ended_len <= ts->cfg.max_history)
            return;
        if (t->state >= TRANSFER_COMPLETED)
            delete_transfer(t);
    }
}

void transfers_release_place(struct transfer *t)
{
    struct transfers *ts = t->transfers;

    queue_remove(&ts->queue, &t->turn);
    if (list_is_linked(&t->active_node))
        ts->active_len--;
    list_remove(&t->active_node);
    ts->ended_len += t->state >= TRANSFER_COMPLETED;
    if (ts->active_len == 0)
        timer_stop(ts->tick);
    /* Deferred, since the caller may be walking over the transfers. */
    loop_defer(ts->cfg.loop, &ts->tidy);
}

/* Run the next transfers, and delete the oldest ended ones. */
static void on_tidy(struct defer *d)
{
    struct transfers *ts = LIST_ENTRY(d, struct transfers, tidy);
    struct transfer *t;

    while ((t = next_to_run(ts)) != NULL)
        run_transfer(t);
    trim_history(ts);
}

/* ---- starting -----------------------------------------------------------*/

static struct transfer *find_transfer(struct transfers *ts, uint64_t id)
{
    return map_get(&ts->by_id, &id);
}

static enum err fill_sources(struct transfer *t,
                             const struct transfer_request *rq)
{
    enum err e = ERR_OK;

    if (rq->sources_len > TRANSFER_MAX_SOURCES)
        return ERR_INVALID;
    for (size_t i = 0; e == ERR_OK && i < rq->sources_len; i++)
        e = sources_add(&t->sources, &rq->sources[i]);
    return e;
}

static enum err fill_first(struct transfer *t,
                           const struct transfer_request *rq)
{
    enum err e = ERR_OK;

    if (rq->first_len > TRANSFER_MAX_FIRST)
        return ERR_INVALID;
    for (size_t i = 0; e == ERR_OK && i < rq->first_len; i++)
        e = ranges_add(&t->first, rq->first[i].begin, rq->first[i].end);
    return e;
}

static enum err fill_transfer(struct transfer *t,
                              const struct transfer_request *rq)
{
    enum priority p = rq->has_priority ? rq->priority : PRIORITY_NORMAL;
    enum err e;

    t->hash = rq->hash;
    t->is_sequence = rq->is_sequence;
    t->has_base = rq->base != NULL && !hash_equal(rq->base, &rq->hash);
    t->is_base_optional = rq->is_base_optional;
    t->checks_space = rq->checks_space;
    t->skips_search = rq->skips_search;
    t->is_tentative = rq->is_tentative;
    t->is_transient = rq->is_transient;
    t->is_bare_hash = rq->is_bare_hash && rq->sources_len == 0;
    if (t->has_base)
        t->base = *rq->base;
    t->keep = rq->keep;
    t->deadline_ms = rq->deadline_ms;
    memcpy(t->request_id, rq->request_id, sizeof t->request_id);
    t->turn.priority = p;
    limit_own_init(&t->own, p, rq->max_bps);
    if (rq->tag != NULL && strlen(rq->tag) > STORE_TAG_MAX)
        return ERR_INVALID;
    if (rq->tag != NULL)
        memcpy(t->tag, rq->tag, strlen(rq->tag));
    t->expected_size = rq->expected_size;
    t->is_name_due =
        rq->name != NULL && store_name_is_valid(rq->name, strlen(rq->name));
    if (t->is_name_due)
        memcpy(t->name, rq->name, strlen(rq->name));
    if (rq->versions_len > 0) {
        t->versions = calloc(rq->versions_len, sizeof *t->versions);
        if (t->versions == NULL)
            return ERR_NOMEM;
        t->versions_len = rq->versions_len;
        memcpy(t->versions, rq->versions,
               t->versions_len * sizeof *t->versions);
    }
    if (rq->import != NULL) {
        t->import = calloc(1, sizeof *t->import);
        if (t->import == NULL)
            return ERR_NOMEM;
        t->import->saved = *rq->import;
    }
    e = fill_sources(t, rq);
    return e == ERR_OK ? fill_first(t, rq) : e;
}

uint64_t transfers_known_space(const struct transfers *ts, const struct hash *h)
{
    const struct transfers_peers *p = &ts->peers;

    return p->space_needed != NULL ? p->space_needed(h, p->arg) : 0;
}

bool transfers_was_refused(const struct transfers *ts, const struct hash *hash)
{
    for (const struct list *it = ts->transfers.prev; it != &ts->transfers;
         it = it->prev) {
        const struct transfer *t = LIST_ENTRY(it, struct transfer, node);

        if (t->state >= TRANSFER_COMPLETED && hash_equal(&t->hash, hash))
            return t->state == TRANSFER_FAILED && t->err == ERR_NO_SPACE;
    }
    return false;
}

struct transfer *transfer_new(struct transfers *ts)
{
    struct transfer *t = calloc(1, sizeof *t);

    if (t == NULL)
        return NULL;
    t->transfers = ts;
    list_init(&t->followers);
    ranges_init(&t->first);
    limit_own_init(&t->own, PRIORITY_NORMAL, 0);
    t->sources.own = &t->own;
    backoff_init(&t->backoff, ts->cfg.retry_first_ms, ts->cfg.retry_max_ms);
    return t;
}

enum err transfers_add(struct transfer *t)
{
    enum err e = map_set(&t->transfers->by_id, &t->id, t);

    if (e != ERR_OK)
        return e;
    list_push_back(&t->transfers->transfers, &t->node);
    if (t->import != NULL)
        list_push_back(&t->transfers->imports, &t->import_node);
    return ERR_OK;
}

enum err transfer_start(struct transfers *ts, const struct transfer_request *rq,
                        transfer_ready_fn *ready, void *arg, uint64_t *id_out)
{
    struct transfer *t;
    enum err e;

    if (ts->is_closing)
        return ERR_CLOSED;
    if (ts->queue.len + ts->retrying_len + ts->paused_len >=
        TRANSFERS_MAX_QUEUED)
        return ERR_LIMIT;
    t = transfer_new(ts);
    if (t == NULL)
        return ERR_NOMEM;
    t->id = ts->last_id + 1;
    t->ready = ready;
    t->ready_arg = arg;
    t->created_ms = clock_wall_ms();
    e = fill_transfer(t, rq);
    if (e == ERR_OK)
        e = transfers_add(t);
    if (e != ERR_OK) {
        transfer_free(t);
        return e;
    }
    ts->last_id = t->id;
    t->turn.rank = queue_new_rank(&ts->queue);
    *id_out = t->id;
    if (rq->watch != NULL)
        attach_watch(t, rq->watch);
    transfers_watch_times(t);
    if (t->import == NULL) {
        transfer_look_up(t);
        return ERR_OK;
    }
    transfer_save(t);
    transfers_enqueue(t);
    transfer_call_ready(t);
    return ERR_OK;
}

enum err transfer_watch(struct transfers *ts, uint64_t id,
                        struct transfer_watcher *w)
{
    struct transfer *t = find_transfer(ts, id);

    if (t == NULL)
        return ERR_NOT_FOUND;
    if (t->state >= TRANSFER_COMPLETED || t->watch != NULL)
        return ERR_CONFLICT;
    attach_watch(t, w);
    return ERR_OK;
}

/* ---- changing and showing -----------------------------------------------*/

static void set_priority(struct transfer *t, enum priority p)
{
    bool is_waiting = list_is_linked(&t->turn.node);

    queue_remove(&t->transfers->queue, &t->turn);
    t->turn.priority = p;
    if (is_waiting)
        queue_add(&t->transfers->queue, &t->turn);
}

/* Others are saved only when their ranks had to change. */
static void set_position(struct transfer *t, size_t position)
{
    struct transfers *ts = t->transfers;

    if (!queue_move(&ts->queue, &t->turn, position))
        return;
    LIST_FOREACH (it, tmp, &ts->queue.lines[t->turn.priority])
        transfer_save(LIST_ENTRY(it, struct transfer, turn.node));
}

static void set_paused(struct transfer *t, bool is_paused)
{
    if (is_paused && t->state != TRANSFER_PAUSED) {
        transfer_pause(t);
    } else if (!is_paused && t->state == TRANSFER_PAUSED) {
        t->transfers->paused_len--;
        t->state = TRANSFER_QUEUED;
        transfers_enqueue(t);
    } else if (!is_paused && t->retry_ms != 0) {
        t->transfers->retrying_len--;
        t->retry_ms = t->next_attempt_ms = 0;
        transfers_enqueue(t);
    }
}

enum err transfer_patch(struct transfers *ts, uint64_t id,
                        const struct transfer_patch *p)
{
    struct transfer *t = find_transfer(ts, id);
    enum priority priority;

    if (t == NULL)
        return ERR_NOT_FOUND;
    if (t->state >= TRANSFER_COMPLETED || transfer_is_publishing(t))
        return ERR_CONFLICT;
    if (p->position > 0 && !list_is_linked(&t->turn.node))
        return ERR_CONFLICT;
    priority = p->has_priority ? p->priority : t->turn.priority;
    limit_own_set(ts->limits, &t->own, priority,
                  p->has_max_bps ? p->max_bps : t->own.bytes_per_s);
    if (t->importer != NULL)
        t->importer->limit(t->importer, &t->own);
    if (priority != t->turn.priority)
        set_priority(t, priority);
    if (p->position > 0)
        set_position(t, p->position);
    if (p->has_paused)
        set_paused(t, p->is_paused);
    /* A new reader, or another priority, can let a transfer pass the queue. */
    loop_defer(ts->cfg.loop, &ts->tidy);
    transfer_save(t);
    transfers_notify(t);
    return ERR_OK;
}

enum err transfer_cancel(struct transfers *ts, uint64_t id)
{
    struct transfer *t = find_transfer(ts, id);

    if (t == NULL)
        return ERR_NOT_FOUND;
    if (t->state >= TRANSFER_COMPLETED || transfer_is_publishing(t))
        return ERR_CONFLICT;
    transfer_end(t, TRANSFER_CANCELLED, ERR_CANCELLED, NULL);
    return ERR_OK;
}

enum err transfer_get(struct transfers *ts, uint64_t id,
                      struct transfer_info *out)
{
    struct transfer *t = find_transfer(ts, id);

    if (t == NULL)
        return ERR_NOT_FOUND;
    transfer_describe(t, out);
    return ERR_OK;
}

static bool matches_filter(const struct transfer *t,
                           const struct transfer_filter *f)
{
    char hex[NODE_ID_HEX_SIZE];

    if (f->has_state && t->state != f->state)
        return false;
    for (size_t i = 0; f->peer[0] != '\0' && i < t->sources.len; i++) {
        node_id_hex(&t->sources.at[i]->info.peer, hex);
        if (strncmp(hex, f->peer, strlen(f->peer)) == 0)
            return true;
    }
    return f->peer[0] == '\0';
}

size_t transfer_list(struct transfers *ts, uint64_t before,
                     const struct transfer_filter *filter,
                     struct transfer_info *out, size_t max)
{
    /* The transfer of a client's cursor may have left the history. */
    const struct transfer *last = find_transfer(ts, before);
    size_t n = 0;

    for (struct list *it = last != NULL ? last->node.prev : ts->transfers.prev;
         it != &ts->transfers && n < max; it = it->prev) {
        struct transfer *t = LIST_ENTRY(it, struct transfer, node);

        if ((before == 0 || t->id < before) &&
            (filter == NULL || matches_filter(t, filter)))
            transfer_describe(t, &out[n++]);
    }
    return n;
}

/* A queued transfer is not in the queue while the store looks its blob up. */
struct transfer_counts transfer_count(const struct transfers *ts)
{
    size_t others = ts->active_len + ts->paused_len + ts->ended_len;

    assert(others <= ts->by_id.len);
    return (struct transfer_counts){.queued = ts->by_id.len - others,
                                    .running = ts->active_len,
                                    .paused = ts->paused_len};
}

void transfer_listen(struct transfers *ts, transfer_listener_fn *fn, void *arg)
{
    ts->listener = fn;
    ts->listener_arg = arg;
}

const char *transfer_tag(const struct transfers *ts)
{
    return ts->tag;
}

/* ---- the module ---------------------------------------------------------*/

void transfers_config_defaults(struct transfers_config *cfg)
{
    *cfg = (struct transfers_config){
        .max_serving = 256,
        .max_serving_per_peer = 32,
        .max_active = 16,
        .max_history = 1000,
        .connect_timeout_ms = 4000,
        .stall_timeout_ms = 10000,
        .max_attempts = 1,
        .retry_first_ms = 1000,
        .retry_max_ms = 60000,
    };
}

static enum err init_table(struct transfers *ts)
{
    enum err e;

    list_init(&ts->transfers);
    list_init(&ts->imports);
    list_init(&ts->active);
    list_init(&ts->timed);
    queue_init(&ts->queue);
    map_init(&ts->by_id, sizeof(uint64_t), SIZE_MAX);
    map_init(&ts->owners, HASH_SIZE, SIZE_MAX);
    ts->tidy.fn = on_tidy;
    ts->alarm_ms = UINT64_MAX;
    snprintf(ts->tag, sizeof ts->tag, "%06x", (unsigned)rng_below(1u << 24));
    e = timer_new(ts->cfg.loop, on_tick, ts, &ts->tick);
    return e == ERR_OK ? timer_new(ts->cfg.loop, on_alarm, ts, &ts->alarm) : e;
}

static void clear_table(struct transfers *ts)
{
    struct list *node;

    LIST_FOREACH (it, tmp, &ts->transfers) {
        struct transfer *t = LIST_ENTRY(it, struct transfer, node);

        if (t->state < TRANSFER_COMPLETED)
            transfer_end(t, TRANSFER_FAILED, ERR_CLOSED, NULL);
    }
    while ((node = list_pop_front(&ts->transfers)) != NULL)
        transfer_free(LIST_ENTRY(node, struct transfer, node));
    assert(ts->active_len == 0 && ts->queue.len == 0 && ts->owners.len == 0);
    loop_defer_cancel(&ts->tidy);
    timer_free(ts->tick);
    timer_free(ts->alarm);
    map_clear(&ts->by_id);
    map_clear(&ts->owners);
}

static enum err may_read(const struct node_id *peer, const struct hash *h,
                         bool with_children, void *arg)
{
    const struct transfers *ts = arg;

    return ts->peers.may_read != NULL
               ? ts->peers.may_read(peer, h, with_children, ts->peers.arg)
               : ERR_OK;
}

void transfers_check_access(struct transfers *ts)
{
    provider_check_access(ts->provider);
    tree_provider_resume(ts->trees);
}

void transfers_configure(struct transfers *ts,
                         const struct transfers_config *cfg)
{
    ts->cfg.max_active = cfg->max_active;
    ts->cfg.max_history = cfg->max_history;
    ts->cfg.max_attempts = cfg->max_attempts;
    ts->cfg.connect_timeout_ms = cfg->connect_timeout_ms;
    ts->cfg.stall_timeout_ms = cfg->stall_timeout_ms;
    ts->cfg.compression = cfg->compression;
    provider_set_compression(ts->provider, cfg->compression);
    provider_set_limits(ts->provider, cfg->max_serving,
                        cfg->max_serving_per_peer);
    loop_defer(ts->cfg.loop, &ts->tidy);
}

enum err transfers_new(const struct transfers_config *cfg,
                       struct transfers **out)
{
    struct transfers *ts = calloc(1, sizeof *ts);
    struct provider_config pc = {
        .loop = cfg->loop,
        .workers = cfg->workers,
        .store = cfg->store,
        .max_serving = cfg->max_serving,
        .max_serving_per_peer = cfg->max_serving_per_peer,
        .compression = cfg->compression,
        .may_read = may_read,
        .may_read_arg = ts,
        .list_pending = transfers_list_pending,
        .list_children = transfers_list_children,
        .hide_groups = transfers_hide_groups,
        .circle_of = transfers_circle_of,
        .locate = transfers_locate,
        .find_nearby = transfers_find_nearby,
        .observed = transfers_note_observer,
        .arg = ts,
    };
    enum err e;

    if (ts == NULL)
        return ERR_NOMEM;
    ts->cfg = *cfg;
    pc.stats = &ts->stats;
    pc.works = &ts->works;
    run_pool_init(&ts->runs);
    list_init(&ts->pulls);
    list_init(&ts->watching);
    list_init(&ts->parallel);
    e = init_table(ts);
    if (e == ERR_OK)
        e = limits_new(cfg->loop, &ts->limits);
    pc.limits = ts->limits;
    if (e == ERR_OK)
        e = traffic_new(loop_now_ms(cfg->loop), &ts->traffic);
    pc.traffic = ts->traffic;
    if (e == ERR_OK)
        e = uploads_new(cfg->loop, &ts->uploads);
    pc.uploads = ts->uploads;
    if (e == ERR_OK)
        e = frame_cache_new(cfg->loop, &ts->frames);
    pc.frames = ts->frames;
    if (e == ERR_OK)
        e = provider_new(&pc, &ts->provider);
    if (e == ERR_OK)
        e = tree_provider_new(&pc, &ts->trees);
    if (e == ERR_OK)
        e = smalls_new(ts, &ts->smalls);
    if (e != ERR_OK) {
        transfers_free(ts);
        return e;
    }
    *out = ts;
    return ERR_OK;
}

void transfers_free(struct transfers *ts)
{
    if (ts == NULL)
        return;
    ts->is_closing = true;
    pulls_clear(ts);
    clear_table(ts);
    smalls_free(ts->smalls);
    /* Work that is not done yet points into the runs. */
    while (ts->works > 0)
        loop_run_once(ts->cfg.loop, 10);
    provider_free(ts->provider);
    tree_provider_free(ts->trees);
    frame_cache_free(ts->frames);
    uploads_free(ts->uploads);
    traffic_free(ts->traffic);
    limits_free(ts->limits);
    run_pool_clear(&ts->runs);
    free(ts);
}

static void on_accept(struct conn *c, void *arg)
{
    struct transfers *ts = arg;

    provider_serve(ts->provider, c);
}

struct quic_protocol transfers_protocol(struct transfers *ts)
{
    return (struct quic_protocol){.alpn = BLOBS_ALPN,
                                  .extended_alpn = ENCODED_ALPN,
                                  .accept = on_accept,
                                  .arg = ts,
                                  .is_bulk = true,
                                  .is_background = true};
}

static void on_accept_trees(struct conn *c, void *arg)
{
    struct transfers *ts = arg;

    tree_provider_serve(ts->trees, c);
}

struct quic_protocol transfers_trees_protocol(struct transfers *ts)
{
    return (struct quic_protocol){.alpn = TREES_ALPN,
                                  .accept = on_accept_trees,
                                  .arg = ts,
                                  .is_background = true,
                                  .is_low_volume = true};
}

void transfers_attach(struct transfers *ts, struct quic *q)
{
    ts->quic = q;
    ts->is_held = q == NULL;
    if (q != NULL)
        loop_defer(ts->cfg.loop, &ts->tidy);
}

void transfers_set_peers(struct transfers *ts,
                         const struct transfers_peers *peers)
{
    ts->peers = *peers;
}

void transfers_announced(struct transfers *ts, const struct node_id *peer,
                         const struct hash *h)
{
    struct transfer *t = map_get(&ts->owners, h);

    if (t != NULL)
        search_heard(t->search, peer);
}

void transfers_adopt(struct transfers *ts, struct conn *c)
{
    provider_serve(ts->provider, c);
}

struct uploads *transfers_uploads(const struct transfers *ts)
{
    return ts->uploads;
}

struct limits *transfers_limits(const struct transfers *ts)
{
    return ts->limits;
}

void transfers_get_stats(const struct transfers *ts, struct blobs_stats *out)
{
    *out = ts->stats;
    out->transfers_queued = ts->queue.len + ts->retrying_len;
    out->transfers_running = ts->active_len;
    out->transfers_paused = ts->paused_len;
}

void transfers_tick(struct transfers *ts)
{
    traffic_tick(ts->traffic, loop_now_ms(ts->cfg.loop));
    /* Otherwise an idle node would keep the buffers of its last download. */
    if (ts->runs.out == 0)
        run_pool_clear(&ts->runs);
}

void transfers_get_traffic(const struct transfers *ts, struct traffic_view *out)
{
    traffic_view(ts->traffic, out);
}
