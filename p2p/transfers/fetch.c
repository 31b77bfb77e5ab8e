/* The fetch of a blob or a sequence: carries out what the scheduler decides.
 *
 *     FETCH_DIAL  fetch_dial_source() in sources.c; then CONNECTED
 *     FETCH_ASK   the owner makes an order, a getter sends it; receipts come,
 *                 the owner reports what was got; on_ended(): ENDED
 *     FETCH_DONE  the owner is told, from the loop
 *
 * Events that arise while actions are carried out wait until these are done.
 *
 * What the failure of a source costs:
 *
 *     wrong bytes, hash or size   its place in this transfer, once the requests
 *                                 that it has are over
 *     resets, refuses             its place in this transfer
 *     stops early, gives nothing  it may hold a part: it is asked for something
 *                                 else, and again later
 *     lacks a child               that child, for a while
 *     connection lost             a new dial at once, then with growing pauses
 *                                 for SOURCE_PATIENCE_MS, each with the
 *                                 addresses known by then; its place after
 *                                 SOURCE_MAX_RECONNECTS dials without progress
 *     silent                      its place, after FIRST_BYTE_TIMEOUT_MS, or
 *                                 `stall_timeout_ms` between bytes; when PINGs
 *                                 were not answered either: connection lost
 *     does not answer a dial      the next is dialled after DIAL_STAGGER_MS
 *
 * Each failure is in the `error` of the source, in that of the transfer when it
 * ends it, in the log, and in `blobs_stats`. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "blobs/blobs_limits.h"
#include "blobs/getter.h"
#include "blobs/item_wire.h"
#include "crypto/tree.h"
#include "quic/conn.h"
#include "quic/overload.h"
#include "store/blob.h"
#include "transfers/fetch.h"
#include "transfers/transfer_int.h"

#define TINY_SEQUENCE_BYTES (64u << 10) /* what joining a swarm costs */
#define PROBES 4 /* of a silent connection before it counts as stalled */
#define BUSY_STALLS 3
#define YIELD_VALID_MS 3000 /* responses are rare at the lowest rate */
#define ALIVE_EVERY_MS 50   /* the scheduler hears of bytes at most so often */

struct loop *fetch_loop(const struct fetch *f)
{
    return f->cfg.transfers->cfg.loop;
}

/* ---- orders and requests ------------------------------------------------*/

static void order_clear(struct order *o)
{
    buf_clear(&o->request);
    for (size_t i = 0; i < o->parts_len; i++)
        blob_unref(o->parts[i].blob);
    for (size_t i = 0; i < o->sets_len; i++)
        ranges_clear(&o->sets[i]);
    free(o->parts);
    free(o->sets);
    free(o->units);
}

static void request_freed(void *arg)
{
    struct fetch_request *rq = arg;
    struct fetch *f = rq->fetch;
    uint32_t id = rq->id;

    list_remove(&rq->node);
    order_clear(&rq->order);
    ranges_clear(&rq->units);
    ranges_clear(&rq->omission.blocks);
    if (rq->omission.release != NULL)
        rq->omission.release(rq->omission.arg);
    free(rq);
    if (f != NULL && f->cfg.ops->over != NULL)
        f->cfg.ops->over(f, id, f->cfg.arg);
}

static void leave_source(struct fetch_request *rq)
{
    struct source *s = rq->fetch->cfg.sources->at[rq->source];

    if (!rq->is_open)
        return;
    rq->is_open = false;
    list_remove(&rq->source_node);
    if (--s->asked > 0)
        return;
    if (s->conn != NULL)
        conn_set_probe(s->conn, 0);
    if (s->info.state == SOURCE_ACTIVE)
        s->info.state = SOURCE_IDLE;
}

static void on_report(struct defer *d)
{
    struct fetch *f = LIST_ENTRY(d, struct fetch, report);

    provider_report(f->cfg.transfers->provider, &f->cfg.hash);
}

/* A request to this source has begun or ended, which changes the pending units of a shared fetch. */
static void report_pending(struct fetch *f, size_t source)
{
    if (f->is_shared && f->cfg.sources->at[source]->site == PEER_SITE_OTHER)
        loop_defer(fetch_loop(f), &f->report);
}

/* Stop it. It is freed when no worker has it any more. */
static void drop_request(struct fetch_request *rq)
{
    report_pending(rq->fetch, rq->source);
    if (scheduler_is_in_swarm(&rq->fetch->scheduler))
        loop_defer(fetch_loop(rq->fetch), &rq->fetch->report);
    leave_source(rq);
    list_remove(&rq->node);
    list_push_back(&rq->fetch->leaving, &rq->node);
    getter_free(rq->getter, request_freed, rq);
}

/* NULL: it is over. */
static struct fetch_request *find_request(struct fetch *f, uint32_t id)
{
    LIST_FOREACH (it, tmp, &f->requests) {
        struct fetch_request *rq = LIST_ENTRY(it, struct fetch_request, node);

        if (rq->id == id)
            return rq;
    }
    return NULL;
}

/* ---- answers ------------------------------------------------------------*/

static uint64_t unit_of(const struct fetch_request *rq, size_t part)
{
    return rq->order.units != NULL ? rq->order.units[part] : 0;
}

/* The size of a sequence is unknown until its end. A light consumer would have to dial its swarm, which
 * costs more than a few small files. Only a shared fetch keeps to one copy per site. */
static bool may_be_tiny(const struct fetch *f)
{
    return transfers_is_light(f->cfg.transfers) && !f->scheduler.cfg.is_large &&
           f->cfg.sources->tally.wire < TINY_SEQUENCE_BYTES &&
           sources_count_outside(f->cfg.sources) == 0;
}

/* Its time limit begins again. */
static void note_activity(struct fetch_request *rq)
{
    struct fetch *f = rq->fetch;
    struct fetch_event ev = {
        .kind = FETCH_BYTES, .id = rq->id, .bytes = rq->unreported};

    rq->unreported = 0;
    rq->told_ms = loop_now_ms(fetch_loop(f));
    source_mark(f->cfg.sources->at[rq->source], loop_now_ms(fetch_loop(f)));
    if (f->cfg.is_sequence && !f->is_watching && !may_be_tiny(f))
        fetch_watch(f);
    fetch_feed(f, ev);
}

/* The latest round trip is now that of this request or a later one. */
static void measure_delay(const struct fetch_request *rq)
{
    struct fetch *f = rq->fetch;
    const struct conn *conn = f->cfg.sources->at[rq->source]->conn;
    uint64_t now_ms = loop_now_ms(fetch_loop(f));
    uint64_t waited_ns, rtt_ns;
    struct delay_sample d = {0};
    struct conn_stats st;

    if (f->scheduler.spare == NULL || conn == NULL)
        return;
    conn_get_stats(conn, &st);
    waited_ns = clock_mono_ns() - rq->sent_ns;
    /* The acknowledgement may follow the first byte. */
    rtt_ns = min_u64(st.rtt_latest_ns, waited_ns);
    d.id = rtt_ns;
    d.rtt_us = rtt_ns / 1000;
    if (f->scheduler.source[rq->source].background.path.base_us == 0)
        d.path_rtt_us = conn_find_path_rtt_ns(conn) / 1000;
    if (rq->is_alone)
        d.first_byte_us = waited_ns / 1000;
    if (d.rtt_us != 0 &&
        scheduler_note_delay(&f->scheduler, now_ms, rq->source, &d))
        f->cfg.sources->yields_until_ms = now_ms + YIELD_VALID_MS;
}

/* Called for every packet. */
static void on_bytes(struct getter *g, size_t len, void *arg)
{
    struct fetch_request *rq = arg;
    struct fetch *f = rq->fetch;
    size_t source = rq->source;
    uint64_t now_ms = loop_now_ms(fetch_loop(rq->fetch));

    tally_wire(rq->fetch->cfg.transfers, rq->fetch->cfg.sources, len);
    tally_site(rq->fetch->cfg.transfers,
               rq->fetch->cfg.sources->at[rq->source]->site, len);
    source_mark(rq->fetch->cfg.sources->at[rq->source], now_ms);
    if (!rq->has_bytes)
        measure_delay(rq);
    rq->has_bytes = true;
    rq->unreported += len;
    if (now_ms - rq->told_ms >= ALIVE_EVERY_MS)
        note_activity(rq); /* may end the request */
    /* Requests grow fast, so after any delay the first connection would have the longest ones. */
    fetch_add_parallel(f, source);
}

static uint64_t count_missing(const struct fetch *f, uint64_t begin,
                              uint64_t end)
{
    const struct ranges *m = &f->scheduler.missing;
    uint64_t n = 0;

    for (size_t i = 0; i < m->len && m->at[i].begin < end; i++) {
        uint64_t from = m->at[i].begin > begin ? m->at[i].begin : begin;
        uint64_t to = m->at[i].end < end ? m->at[i].end : end;

        n += to > from ? to - from : 0;
    }
    return n;
}

/* Bytes that had not come before. The last group may be a short one. */
static uint64_t fresh_bytes(const struct fetch *f, const struct receipt *r)
{
    uint64_t begin = r->kind == RECEIPT_SMALL ? 0 : r->begin;
    uint64_t end = r->kind == RECEIPT_SMALL ? 1 : r->end;
    uint64_t fresh;

    if (f->cfg.is_sequence || r->bytes == 0)
        return r->bytes;
    fresh = count_missing(f, begin, end);
    if (fresh == end - begin)
        return r->bytes;
    if (!ranges_has(&f->scheduler.missing, end - 1))
        return fresh * TREE_GROUP;
    return r->bytes - (end - begin - fresh) * TREE_GROUP;
}

static void count_wasted(struct fetch *f, size_t source, uint64_t bytes)
{
    f->cfg.transfers->stats.bytes_wasted += bytes;
    f->cfg.sources->at[source]->info.wasted += bytes;
}

static void take_receipt(struct fetch *f, struct fetch_request *rq,
                         const struct receipt *r)
{
    uint64_t fresh = fresh_bytes(f, r);
    struct tally_content content = {.bytes = r->bytes,
                                    .fresh = fresh,
                                    .zeros = r->zeros,
                                    .supplied = r->supplied,
                                    .compression = r->compression};
    uint64_t sent;

    rq->verified += r->bytes;
    tally_content(f->cfg.transfers, f->cfg.sources, rq->source, &content);
    /* Duplicate zeros and supplied blocks have not cost any traffic. */
    sent = r->bytes - r->zeros - r->supplied;
    count_wasted(f, rq->source,
                 r->bytes - fresh < sent ? r->bytes - fresh : sent);
    f->receipt_of = rq->id;
    f->cfg.ops->receipt(f, &rq->order, r, fresh, f->cfg.arg);
    f->receipt_of = 0;
}

/* The source's map of zeros is wrong if a request for zeros brings data. */
static void check_zero_map(struct fetch *f, struct fetch_request *rq,
                           const struct receipt *r, size_t len)
{
    for (size_t i = 0; rq->is_zeros && i < len; i++)
        if (r[i].zeros < r[i].bytes) {
            rq->is_zeros = false;
            fetch_feed(f, (struct fetch_event){.kind = FETCH_ZEROS,
                                               .source = rq->source});
            return;
        }
}

static void on_zero_map(struct getter *g, const struct ranges *groups,
                        void *arg)
{
    struct fetch_request *rq = arg;
    struct fetch *f = rq->fetch;

    if (f->watch[rq->source].has_zero_map)
        return;
    f->watch[rq->source].has_zero_map = true;
    assert(!f->is_stepping);
    fetch_feed(f, (struct fetch_event){.kind = FETCH_ZEROS,
                                       .source = rq->source,
                                       .units = groups});
}

static void on_receipts(struct getter *g, const struct receipt *r, size_t len,
                        void *arg)
{
    struct fetch_request *rq = arg;
    struct fetch *f = rq->fetch;
    uint32_t id = rq->id;

    check_zero_map(f, rq, r, len);
    /* The last receipt ends the fetch, and so this request. */
    for (size_t i = 0; i < len && find_request(f, id) == rq; i++)
        take_receipt(f, rq, &r[i]);
}

static void on_need_blob(struct getter *g, size_t part, uint64_t size,
                         void *arg)
{
    struct fetch_request *rq = arg;
    struct fetch *f = rq->fetch;
    struct fetch_need need = {
        .id = rq->id,
        .unit = unit_of(rq, part),
        .hash = &rq->order.parts[part].hash,
        .size = size,
    };

    f->cfg.ops->need_blob(f, &need, f->cfg.arg);
}

/* The bytes of an answer that were not used. Hashes are 1/256 of the
 * content; the proof of a size comes on top. */
static void count_rest_wasted(struct fetch *f, const struct fetch_request *rq,
                              uint64_t bytes)
{
    uint64_t useful = rq->verified + rq->verified / 256 + 4096;

    if (bytes > useful)
        count_wasted(f, rq->source, bytes - useful);
}

/* For the reputation of the peer. Faults of the network or of this node do not
 * count, and neither does having nothing. */
/* A node that stalls does so on all its parallel connections, which must count as one failure. */
static void report_peer(struct fetch *f, size_t source, enum err did)
{
    const struct transfers_peers *p = &f->cfg.transfers->peers;
    const struct source *s = f->cfg.sources->at[source];

    if (p->did != NULL && (!s->is_parallel || did == ERR_MISMATCH))
        p->did(&s->node.id, did, p->arg);
}

static void report_ended(struct fetch *f, const struct fetch_request *rq,
                         enum err e)
{
    switch (e) {
    case ERR_TOO_LARGE: /* a size that is a lie */
    case ERR_CONFLICT:
    case ERR_MISMATCH:
        report_peer(f, rq->source, ERR_MISMATCH);
        break;
    case ERR_OK:
    case ERR_RESET:
    case ERR_PROTO:
        report_peer(f, rq->source, e);
        break;
    default:
        break;
    }
}

static void explain_failure(struct fetch *f, struct fetch_request *rq,
                            const struct getter_end *end)
{
    struct source *s = f->cfg.sources->at[rq->source];
    const struct blob_part *p = NULL;

    if (end->err == ERR_CLOSED && f->cfg.transfers->quic == NULL) {
        source_fail(s, ERR_CLOSED, "p2p is off");
        return;
    }
    if (f->cfg.is_sequence && end->fault.part < rq->order.parts_len)
        p = &rq->order.parts[end->fault.part];
    source_fail_answer(s, end, p != NULL ? &p->hash : NULL);
    /* In a swarm, many sources have not begun their own download yet. */
    if (end->err == ERR_NOT_FOUND)
        log_debug(LOG_BLOBS, "fetch: %s", s->info.error);
    else
        log_info(LOG_BLOBS, "fetch: %s", s->info.error);
}

/* A source that lacked something may still be used. Its error text stays
 * until it brings something. */
static void feed_ended(struct fetch *f, size_t source, struct fetch_event ev)
{
    struct source *s = f->cfg.sources->at[source];

    fetch_feed(f, ev);
    if (f->scheduler.source[source].state == FETCH_FAILED) {
        if (ev.err == ERR_TRUNCATED)
            report_peer(f, source, ev.err);
    } else if (s->info.state == SOURCE_FAILED && !f->scheduler.is_done &&
               !f->scheduler.source[source].is_liar) {
        s->info.state = s->asked > 0 ? SOURCE_ACTIVE : SOURCE_IDLE;
    }
}

/* The source does not hold everything: then it is worth to ask what it
 * holds. */
static bool is_gap(enum err e)
{
    return e == ERR_NOT_FOUND || e == ERR_TRUNCATED;
}

static bool is_node_late(const struct fetch *f)
{
    const struct quic *quic = f->cfg.transfers->quic;

    return quic != NULL && quic_is_behind(quic) &&
           !overload_is_recovering(quic);
}

/* A late node would find healthy sources too slow, and their pauses would outlast the overload. */
static void check_pace(struct fetch *f)
{
    bool is_paced = is_node_late(f);

    LIST_FOREACH (it, tmp, &f->requests) {
        struct fetch_request *rq = LIST_ENTRY(it, struct fetch_request, node);

        if (rq->getter != NULL && getter_is_paced(rq->getter))
            is_paced = true;
    }
    if (is_paced == f->is_paced)
        return;
    f->is_paced = is_paced;
    fetch_feed(f, (struct fetch_event){.kind = FETCH_PACED, .begin = is_paced});
}

/* The source gets no further request. */
static void on_lied(struct getter *g, const struct receiver_fault *fault,
                    void *arg)
{
    struct fetch_request *rq = arg;
    struct fetch *f = rq->fetch;
    struct getter_end end = {.err = ERR_MISMATCH, .fault = *fault};

    rq->has_lied = true;
    explain_failure(f, rq, &end);
    report_ended(f, rq, ERR_MISMATCH);
    fetch_feed(f, (struct fetch_event){.kind = FETCH_LIED, .id = rq->id});
}

static void on_ended(struct getter *g, const struct getter_end *end, void *arg)
{
    struct fetch_request *rq = arg;
    struct fetch *f = rq->fetch;
    size_t source = rq->source;
    struct source *s = f->cfg.sources->at[source];
    struct fetch_event ev = {
        .kind = FETCH_ENDED, .id = rq->id, .err = end->err};

    /* That may have ended it. */
    check_pace(f);
    if (find_request(f, ev.id) != rq)
        return;
    if (rq->is_left)
        fetch_got(f, rq->left, rq->left + 1);
    if (find_request(f, ev.id) != rq)
        return;
    if (end->err != ERR_OK && end->fault.is_ours) {
        ev = (struct fetch_event){.kind = FETCH_BROKEN, .err = end->err};
    } else if (fetch_note_unmatched(f, end->unmatched) != ERR_OK) {
        ev = (struct fetch_event){.kind = FETCH_BROKEN, .err = ERR_NOMEM};
    } else if (end->err == ERR_OK && !ranges_is_empty(end->unmatched)) {
        /* The source does not lack the groups that are still missing. */
        ev.err = ERR_CANCELLED;
    } else if (end->err != ERR_OK && end->err != ERR_CANCELLED) {
        f->cfg.transfers->stats.verify_failures +=
            end->lies > 0 ? end->lies : end->err == ERR_MISMATCH;
        count_rest_wasted(f, rq, end->bytes);
        if (!rq->has_lied)
            explain_failure(f, rq, end);
    }
    if (!end->fault.is_ours && !rq->has_lied)
        report_ended(f, rq, end->err);
    if (end->err == ERR_NOT_FOUND)
        ev.begin = unit_of(rq, end->fault.part);
    if (is_gap(end->err))
        fetch_watch(f);
    if (end->err == ERR_CLOSED)
        source_clear(s);
    drop_request(rq);
    feed_ended(f, source, ev);
}

static const struct getter_ops getter_callbacks = {
    .bytes = on_bytes,
    .receipts = on_receipts,
    .zero_map = on_zero_map,
    .need_blob = on_need_blob,
    .lied = on_lied,
    .ended = on_ended,
};

/* ---- asking -------------------------------------------------------------*/

static enum err open_stream(struct fetch *f, struct fetch_request *rq)
{
    struct transfers *ts = f->cfg.transfers;
    struct source *s = f->cfg.sources->at[rq->source];
    uint64_t max = ts->cfg.max_blob_bytes;
    struct getter_config cfg = {
        .loop = ts->cfg.loop,
        .workers = ts->cfg.workers,
        .runs = &ts->runs,
        .works = &ts->works,
        .limits = ts->limits,
        .own = f->cfg.sources->own,
        .conn = s->conn,
        .request = &rq->order.request,
        .omission = &rq->omission,
        .frames = ts->frames,
        .parts = rq->order.parts,
        .parts_len = rq->order.parts_len,
        .max_size = max != 0 ? max : UINT64_MAX,
        .ops = &getter_callbacks,
        .arg = rq,
    };
    struct encoding encoding;
    enum err e;

    /* The scheduler may not know yet that another request has lost the connection. */
    if (s->conn == NULL)
        return ERR_CLOSED;
    if (conn_is_extended(s->conn)) {
        fetch_choose_encoding(f, rq, &encoding);
        cfg.encoding = &encoding;
    }
    e = getter_new(&cfg, &rq->getter);
    rq->is_refused = e == ERR_AGAIN;
    if (rq->is_refused)
        fetch_await_stream(f, rq->source);
    if (e == ERR_OK) {
        getter_hold(rq->getter, f->is_held);
        s->info.state = SOURCE_ACTIVE;
        rq->sent_ns = clock_mono_ns();
        rq->is_alone = s->asked == 0;
        s->asked++;
        list_push_back(&s->requests, &rq->source_node);
        rq->is_open = true;
        source_mark(s, loop_now_ms(fetch_loop(f)));
        conn_set_probe(s->conn, f->scheduler.cfg.first_byte_ms / PROBES);
    }
    return rq->is_refused ? ERR_OK : e;
}

static void ask_failed(struct fetch *f, struct fetch_request *rq, enum err e)
{
    struct source *s = f->cfg.sources->at[rq->source];
    struct fetch_event ev = {.kind =
                                 e == ERR_CLOSED ? FETCH_ENDED : FETCH_BROKEN,
                             .id = rq->id,
                             .err = e};

    if (e == ERR_CLOSED) {
        source_fail(s, e, "connection lost");
        source_clear(s);
    }
    drop_request(rq);
    fetch_feed(f, ev);
}

static bool must_wait(struct fetch *f, const struct fetch_request *rq)
{
    const struct conn *c = f->cfg.sources->at[rq->source]->conn;

    return f->cfg.ops->is_ready != NULL && !rq->is_zeros && c != NULL &&
           conn_is_extended(c) &&
           !f->cfg.ops->is_ready(f, rq->source, &rq->units, f->cfg.arg);
}

/* The time for the first byte of the response begins again. */
static void restart_timeout(struct fetch *f, uint32_t id)
{
    fetch_feed(f,
               (struct fetch_event){.kind = FETCH_BYTES, .id = id, .begin = 1});
}

void fetch_resume(struct fetch *f)
{
    uint32_t ids[FETCH_MAX_REQUESTS];
    size_t len = 0;

    /* Sending one request may end others. */
    LIST_FOREACH (it, tmp, &f->requests) {
        struct fetch_request *rq = LIST_ENTRY(it, struct fetch_request, node);

        if (rq->is_waiting && len < FETCH_MAX_REQUESTS)
            ids[len++] = rq->id;
    }
    for (size_t i = 0; i < len; i++) {
        struct fetch_request *rq = find_request(f, ids[i]);
        enum err e;

        if (rq == NULL || must_wait(f, rq))
            continue;
        rq->is_waiting = false;
        e = open_stream(f, rq);
        if (e == ERR_OK)
            restart_timeout(f, ids[i]);
        else
            ask_failed(f, rq, e);
    }
}

static void ask_source(struct fetch *f, const struct fetch_action *a)
{
    struct fetch_request *rq = calloc(1, sizeof *rq);
    enum err e;

    if (rq == NULL) {
        fetch_feed(
            f, (struct fetch_event){.kind = FETCH_BROKEN, .err = ERR_NOMEM});
        return;
    }
    rq->fetch = f;
    rq->id = a->id;
    rq->source = a->source;
    rq->is_read = a->is_read;
    rq->is_zeros = a->is_zeros;
    buf_init(&rq->order.request, REQUEST_MAX);
    list_push_back(&f->requests, &rq->node);
    e = ranges_copy(&rq->units, a->units);
    if (e == ERR_OK)
        e = f->cfg.ops->order(f, a->units, a->wants_last, &rq->order,
                              f->cfg.arg);
    rq->is_waiting = e == ERR_OK && must_wait(f, rq);
    if (e == ERR_OK && !rq->is_waiting)
        e = open_stream(f, rq);
    if (e != ERR_OK)
        ask_failed(f, rq, e);
}

static struct fetch_request *first_refused(struct fetch *f, size_t source)
{
    LIST_FOREACH (it, tmp, &f->requests) {
        struct fetch_request *rq = LIST_ENTRY(it, struct fetch_request, node);

        if (rq->is_refused && rq->source == source)
            return rq;
    }
    return NULL;
}

static void ask_refused(struct fetch *f, size_t source)
{
    struct fetch_request *rq;

    while ((rq = first_refused(f, source)) != NULL) {
        uint32_t id = rq->id;
        enum err e;

        note_activity(rq);
        /* That may have ended it. */
        if (find_request(f, id) != rq)
            continue;
        e = open_stream(f, rq);
        if (e != ERR_OK) {
            ask_failed(f, rq, e);
            return;
        }
        if (rq->is_refused)
            return;
    }
}

/* Nothing came for too long. If not even probes were answered, the
 * connection is dead, as when the peer was restarted or has moved, and
 * another is tried. */
/* A holder with many getters responds late. If they left it, each would dial it again, and would
 * meanwhile request the same units from everybody else. */
static bool may_be_busy(struct fetch_request *rq)
{
    const struct scheduler *c = &rq->fetch->scheduler;

    return rq->verified == 0 &&
           (scheduler_is_rationed(c, rq->source) ||
            scheduler_expects_rationing(c, rq->source)) &&
           rq->stalls++ < BUSY_STALLS;
}

static void stop_stalled(struct fetch *f, uint32_t id)
{
    struct fetch_request *rq = find_request(f, id);
    struct fetch_event ev = {.kind = FETCH_ENDED, .id = id, .err = ERR_TIMEOUT};
    struct source *s;
    char what[80];

    if (rq == NULL)
        return;
    if (rq->is_waiting) {
        restart_timeout(f, id);
        return;
    }
    /* It waits for a stream, or its bytes wait for a worker, the disk or the
     * loop here. */
    if (rq->is_refused || (rq->getter != NULL && getter_is_busy(rq->getter)) ||
        is_node_late(f)) {
        note_activity(rq);
        return;
    }
    if (may_be_busy(rq)) {
        restart_timeout(f, id);
        return;
    }
    s = f->cfg.sources->at[rq->source];
    snprintf(what, sizeof what, "sent nothing for %" PRIu64 " s",
             rq->verified > 0 ? f->scheduler.cfg.stall_ms / 1000
                              : f->scheduler.cfg.first_byte_ms / 1000);
    if (!source_has_moved(s) && s->conn != NULL) {
        ev.err = ERR_CLOSED;
        conn_close(s->conn, 0, "");
    }
    /* Several requests to the source can expire in the same step. */
    if (ev.err == ERR_TIMEOUT &&
        (s->info.state != SOURCE_FAILED || s->info.err != ERR_TIMEOUT))
        report_peer(f, rq->source,
                    rq->verified > 0 ? ERR_TRUNCATED : ERR_TIMEOUT);
    source_fail(s, ERR_TIMEOUT, what);
    log_info(LOG_BLOBS, "fetch: %s", s->info.error);
    if (ev.err == ERR_CLOSED)
        source_clear(s);
    count_rest_wasted(f, rq, getter_bytes(rq->getter));
    drop_request(rq);
    fetch_feed(f, ev);
}

/* With the last bytes of the fetch, its source counts as good. */
static void drop_by_id(struct fetch *f, uint32_t id)
{
    struct fetch_request *rq = find_request(f, id);

    if (rq == NULL)
        return;
    if (rq->verified > 0 && f->scheduler.is_done &&
        f->scheduler.result == ERR_OK)
        report_peer(f, rq->source, ERR_OK);
    if (rq->getter != NULL)
        count_rest_wasted(f, rq, getter_bytes(rq->getter));
    drop_request(rq);
}

static void drop_all(struct fetch *f)
{
    struct list *node;

    LIST_FOREACH (it, tmp, &f->requests)
        drop_request(LIST_ENTRY(it, struct fetch_request, node));
    while ((node = list_pop_front(&f->leaving)) != NULL)
        LIST_ENTRY(node, struct fetch_request, node)->fetch = NULL;
}

/* ---- the scheduler ------------------------------------------------------*/

static void carry_out(struct fetch *f, const struct fetch_action *a)
{
    switch (a->kind) {
    case FETCH_DIAL:
        fetch_dial_source(f, a->source);
        break;
    case FETCH_HANG_UP:
        fetch_disconnect(f, a->source);
        break;
    case FETCH_ASK:
        ask_source(f, a);
        report_pending(f, a->source);
        break;
    case FETCH_STALLED:
        stop_stalled(f, a->id);
        break;
    case FETCH_DROP:
        drop_by_id(f, a->id);
        break;
    case FETCH_DEMAND:
        fetch_send_demand(f, a->source, a->demand);
        break;
    case FETCH_DONE:
        f->result = a->err;
        loop_defer(fetch_loop(f), &f->tell);
        break;
    }
}

static void arm_timer(struct fetch *f)
{
    uint64_t now = loop_now_ms(fetch_loop(f));
    uint64_t due = scheduler_due_ms(&f->scheduler);

    if (due == UINT64_MAX)
        timer_stop(f->timer);
    else
        timer_start(f->timer, due > now ? due - now : 0);
}

void fetch_feed(struct fetch *f, struct fetch_event ev)
{
    struct fetch_actions *acts = &f->actions;

    assert(f->events_len < FETCH_EVENTS);
    f->events[(f->events_begin + f->events_len++) % FETCH_EVENTS] = ev;
    if (f->is_stepping)
        return;
    f->is_stepping = true;
    scheduler_set_background(&f->scheduler, f->cfg.sources->is_background
                                                ? &f->cfg.transfers->spare
                                                : NULL);
    while (f->events_len > 0) {
        ev = f->events[f->events_begin];
        f->events_begin = (f->events_begin + 1) % FETCH_EVENTS;
        f->events_len--;
        scheduler_step(&f->scheduler, loop_now_ms(fetch_loop(f)), &ev, acts);
        for (size_t i = 0; i < acts->len; i++)
            carry_out(f, &acts->at[i]);
    }
    f->is_stepping = false;
    /* Bytes only move the deadline away; the timer finds that out. In the background, they
     * can make room for a request that is due later. */
    if ((ev.kind != FETCH_BYTES && ev.kind != FETCH_GOT) ||
        f->scheduler.spare != NULL)
        arm_timer(f);
}

/* Only a request would notice the loss, and a swarm sends none to a source until that source reports
 * new units. */
static void check_idle_sources(struct fetch *f)
{
    if (!scheduler_is_in_swarm(&f->scheduler))
        return;
    for (size_t i = 0; i < f->scheduler.sources; i++) {
        struct source *s = f->cfg.sources->at[i];

        if (f->scheduler.source[i].state != FETCH_READY || s->conn == NULL ||
            conn_is_open(s->conn))
            continue;
        source_fail(s, ERR_CLOSED, "connection lost");
        fetch_disconnect(f, i);
        source_clear(s);
        fetch_feed(f, (struct fetch_event){.kind = FETCH_NOT_CONNECTED,
                                           .source = i,
                                           .err = ERR_CLOSED});
    }
}

static void on_timer(struct timer *t, void *arg)
{
    struct fetch *f = arg;

    check_pace(f);
    check_idle_sources(f);
    fetch_poll_site(f);
    fetch_feed(f, (struct fetch_event){.kind = FETCH_TIME});
    arm_timer(f); /* also if stop_stalled() has only moved a deadline */
}

static void on_room(struct conn_wait *w)
{
    struct fetch_watch *fw = LIST_ENTRY(w, struct fetch_watch, room);

    ask_refused(fw->fetch, fw->source);
    fetch_holds_again(fw->fetch, fw->source);
}

void fetch_await_stream(struct fetch *f, size_t source)
{
    conn_await_stream(f->cfg.sources->at[source]->conn, &f->watch[source].room);
}

/* ---- calls of the owner -------------------------------------------------*/

void fetch_got(struct fetch *f, uint64_t begin, uint64_t end)
{
    fetch_feed(f, (struct fetch_event){.kind = FETCH_GOT,
                                       .id = f->receipt_of,
                                       .begin = begin,
                                       .end = end});
}

void fetch_got_child(struct fetch *f, uint64_t child, uint64_t bytes)
{
    fetch_feed(f, (struct fetch_event){.kind = FETCH_GOT,
                                       .id = f->receipt_of,
                                       .begin = child,
                                       .end = child + 1,
                                       .bytes = bytes});
}

void fetch_count(struct fetch *f, uint64_t units)
{
    fetch_feed(f, (struct fetch_event){.kind = FETCH_COUNT, .end = units});
}

void fetch_source_added(struct fetch *f)
{
    const struct sources *all = f->cfg.sources;
    size_t source = all->len - 1;
    struct fetch_event ev = {.kind = FETCH_SOURCE,
                             .begin = all->at[source]->is_reserve};

    if (f->scheduler.is_done)
        return;
    fetch_feed(f, ev);
    fetch_place_source(f, source);
    fetch_invite_source(f, source);
}

void fetch_source_again(struct fetch *f, size_t source)
{
    if (source >= f->scheduler.sources)
        return;
    fetch_feed(f, (struct fetch_event){.kind = FETCH_RETRY, .source = source});
    fetch_invite_source(f, source);
}

void fetch_searched(struct fetch *f)
{
    fetch_feed(f, (struct fetch_event){.kind = FETCH_SEARCHED});
}

void fetch_urge(struct fetch *f, const struct ranges *units)
{
    assert(!f->is_stepping);
    fetch_feed(f, (struct fetch_event){.kind = FETCH_URGENT, .units = units});
}

void fetch_early(struct fetch *f, const struct ranges *units)
{
    assert(!f->is_stepping);
    fetch_feed(f, (struct fetch_event){.kind = FETCH_EARLY, .units = units});
}

void fetch_read(struct fetch *f, uint64_t unit, const struct ranges *reads)
{
    assert(!f->is_stepping);
    if (!f->scheduler.is_done)
        fetch_feed(f, (struct fetch_event){
                          .kind = FETCH_READER, .begin = unit, .units = reads});
}

void fetch_give(struct fetch *f, uint32_t id, struct blob *b, enum err e)
{
    struct fetch_request *rq = find_request(f, id);

    if (b == NULL)
        fetch_feed(f, (struct fetch_event){.kind = FETCH_BROKEN, .err = e});
    else if (rq != NULL && rq->getter != NULL && getter_waits(rq->getter))
        getter_give(rq->getter, b);
    else
        blob_unref(b);
}

void fetch_leave(struct fetch *f, uint32_t id, uint64_t unit)
{
    struct fetch_request *rq = find_request(f, id);

    if (rq == NULL || rq->getter == NULL)
        return;
    rq->is_left = true;
    rq->left = unit;
    getter_stop(rq->getter);
}

void fetch_refuse(struct fetch *f, uint32_t id, uint64_t size)
{
    struct fetch_request *rq = find_request(f, id);
    static const struct ranges none;
    struct getter_end end = {.err = ERR_CONFLICT, .unmatched = &none};

    if (rq == NULL || rq->getter == NULL)
        return;
    end.bytes = getter_bytes(rq->getter);
    end.fault.size = size;
    getter_callbacks.ended(rq->getter, &end, rq);
}

void fetch_hold(struct fetch *f, bool hold)
{
    f->is_held = hold;
    LIST_FOREACH (it, tmp, &f->requests) {
        struct fetch_request *rq = LIST_ENTRY(it, struct fetch_request, node);

        if (rq->getter != NULL)
            getter_hold(rq->getter, hold);
    }
}

/* ---- the end ------------------------------------------------------------*/

/* The scheduler gave it up. If its last answer said why, that text stays. */
static void explain_source(struct source *s, enum err e)
{
    if (s->info.error[0] == '\0')
        source_fail(s, e,
                    e == ERR_NOT_FOUND ? "does not have the missing parts"
                                       : err_text(e));
    s->info.state = SOURCE_FAILED;
    if (s->info.err == ERR_OK)
        s->info.err = e;
}

/* After a success a source that brought something is DONE, whatever it
 * lacked. */
static void close_source(struct fetch *f, size_t i)
{
    struct source *s = f->cfg.sources->at[i];
    const struct scheduler_source *cs = &f->scheduler.source[i];

    if (i < f->scheduler.sources && cs->state == FETCH_FAILED)
        explain_source(s, cs->err);
    if (f->result != ERR_OK || s->info.bytes == 0 ||
        (s->info.state == SOURCE_FAILED && s->info.err != ERR_NOT_FOUND))
        return;
    s->info.state = SOURCE_DONE;
    s->info.err = ERR_OK;
    s->info.error[0] = '\0';
}

static void on_end(struct defer *d)
{
    struct fetch *f = LIST_ENTRY(d, struct fetch, tell);
    struct errmsg em = {0};

    timer_stop(f->timer);
    for (size_t i = 0; i < f->cfg.sources->len; i++)
        close_source(f, i);
    if (f->result != ERR_OK)
        sources_describe_errors(f->cfg.sources, f->result, &em);
    f->cfg.ops->done(f, f->result, &em, f->cfg.arg);
}

/* ---- life ---------------------------------------------------------------*/

static bool is_large(const struct fetch_config *cfg)
{
    if (cfg->is_sequence)
        return ranges_count(cfg->missing) > SWARM_MIN_CHILDREN;
    return ranges_count(cfg->missing) > FETCH_FEW_GROUPS &&
           transfers_known_space(cfg->transfers, &cfg->hash) > PLAN_PIECE_FIRST;
}

enum err fetch_new(const struct fetch_config *cfg, struct fetch **out)
{
    const struct transfers_config *bc = &cfg->transfers->cfg;
    struct scheduler_config cc = {
        .sources = cfg->sources->len,
        .max_requests = FETCH_MAX_REQUESTS,
        .max_ranges = ORDER_MAX_RANGES,
        .max_reconnects = SOURCE_MAX_RECONNECTS,
        .patience_ms = SOURCE_PATIENCE_MS,
        .redial_first_ms = SOURCE_REDIAL_FIRST_MS,
        .redial_max_ms = SOURCE_REDIAL_MAX_MS,
        .seed = rng_u64(),
        .dial_stagger_ms = DIAL_STAGGER_MS,
        .first_byte_ms = FIRST_BYTE_TIMEOUT_MS,
        .stall_ms = bc->stall_timeout_ms,
        .is_sequence = cfg->is_sequence,
        .unit_bytes = cfg->is_sequence ? CHILD_GUESS : TREE_GROUP,
        .frame_bytes = cfg->is_sequence ? 0 : SUBTREE_MAX_GROUPS * TREE_GROUP,
        .want_sources = SWARM_SOURCES,
        .max_dials = SWARM_DIALS,
        .wait_ms = cfg->is_searching ? SWARM_WAIT_MS : 0,
        .may_swarm = true,
        .is_large = is_large(cfg),
        .starve_ms = SWARM_STARVE_MS,
    };
    struct fetch *f = calloc(1, sizeof *f);
    enum err e;

    if (f == NULL)
        return ERR_NOMEM;
    if (cc.first_byte_ms > cc.stall_ms)
        cc.first_byte_ms = cc.stall_ms;
    f->cfg = *cfg;
    f->tell.fn = on_end;
    f->report.fn = on_report;
    list_init(&f->requests);
    list_init(&f->leaving);
    for (size_t i = 0; i < FETCH_MAX_SOURCES; i++)
        f->watch[i] = (struct fetch_watch){
            .fetch = f, .source = i, .room = {.fn = on_room}};
    e = scheduler_init(&f->scheduler, &cc, cfg->missing);
    if (e == ERR_OK)
        e = timer_new(bc->loop, on_timer, f, &f->timer);
    if (e != ERR_OK) {
        fetch_free(f);
        return e;
    }
    f->cfg.missing = NULL;
    *out = f;
    return ERR_OK;
}

/* A source that sent wrong data earlier in the same attempt stays excluded. */
static void restore_sources(struct fetch *f)
{
    for (size_t i = 0; i < f->scheduler.sources; i++) {
        const struct source *s = f->cfg.sources->at[i];

        if (s->is_reserve)
            scheduler_reserve(&f->scheduler, i);
        if (s->info.state == SOURCE_FAILED && s->info.err == ERR_MISMATCH)
            scheduler_exclude(&f->scheduler, i);
        fetch_place_source(f, i);
        fetch_invite_source(f, i);
    }
}

void fetch_start(struct fetch *f)
{
    if (f->cfg.is_sequence)
        fetch_invite_first_source(f);
    restore_sources(f);
    if (f->cfg.is_sequence && !may_be_tiny(f))
        fetch_watch(f);
    fetch_feed(f, (struct fetch_event){.kind = FETCH_START});
}

void fetch_free(struct fetch *f)
{
    if (f == NULL)
        return;
    assert(!f->is_stepping);
    drop_all(f);
    list_remove(&f->watching_node);
    loop_defer_cancel(&f->report);
    for (size_t i = 0; i < f->cfg.sources->len; i++)
        fetch_disconnect(f, i);
    loop_defer_cancel(&f->tell);
    timer_free(f->timer);
    scheduler_clear(&f->scheduler);
    ranges_clear(&f->unmatched);
    free(f);
}
