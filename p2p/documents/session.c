/* One sync: beginning, messages in, answers out, end.
 *
 *     dialling side: READ_BEGIN -> first message -> ...
 *     on_data -> parts -> parcels (session_store.c) -> the message is complete
 *     -> session_read: answer from the store -> send_answer -> ...
 *     no answer needed: FIN -> both directions ended -> linger() -> ended
 *
 * Any error closes the connection, or only the stream if other syncs share the
 * connection. Everything asynchronous holds the session:
 * the stream, the connection, parcels and steps. The user is notified when the
 * last of them has returned. */
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/loop.h"
#include "documents/session_int.h"
#include "quic/conn.h"
#include "quic/stream.h"
#include "store/store.h"

#define CODE_FAILED 1 /* of our CONNECTION_CLOSE */

/* How long the peer may take to close the connection after an orderly end. The
 * accepting side waits longer, so that of two Firn nodes only one waits. */
#define LINGER_DIALLED_MS 500
#define LINGER_ACCEPTED_MS 2000

/* From one ping of a silent peer to the next, and the time after which it
 * counts as silent. A peer that was killed and has started again answers that
 * it does not know the connection, but only if it had accepted it. */
#define PROBE_MS 250
#define DOUBT_MS 1000

void session_config_defaults(struct session_config *cfg)
{
    *cfg = (struct session_config){.stall_ms = 60000,
                                   .max_drift_us = 600000000,
                                   .split = 16,
                                   .max_items = 8,
                                   .max_answer = 1 << 20,
                                   .max_frame = UINT64_C(1) << 30};
}

/* ---- the last moments of a connection ----------------------------------*/

struct lingering {
    struct conn *c;
    struct timer *timer;
};

static void on_linger_over(struct timer *t, void *arg)
{
    struct lingering *l = arg;

    (void)t;
    conn_close(l->c, 0, "");
}

static void on_linger_closed(struct conn *c, const struct conn_end *end,
                             void *arg)
{
    struct lingering *l = arg;

    (void)end;
    timer_free(l->timer);
    conn_unref(c);
    free(l);
}

static const struct conn_ops linger_ops = {.closed = on_linger_closed};

/* Only when the peer closes the connection has everything arrived. Close it
 * here if the peer does not. Owns the caller's reference. */
static void linger(struct loop *loop, struct conn *c, uint64_t ms)
{
    struct lingering *l = calloc(1, sizeof *l);

    if (l == NULL || !conn_is_open(c) ||
        timer_new(loop, on_linger_over, l, &l->timer) != ERR_OK) {
        free(l);
        conn_set_ops(c, NULL, NULL);
        conn_close(c, 0, "");
        conn_unref(c);
        return;
    }
    l->c = c;
    conn_set_ops(c, &linger_ops, l);
    timer_start(l->timer, ms);
}

/* ---- the end -----------------------------------------------------------*/

static void free_session(struct session *s)
{
    while (!list_is_empty(&s->parcels)) {
        struct list *node = list_pop_front(&s->parcels);
        struct parcel *p = LIST_ENTRY(node, struct parcel, node);

        batch_clear(&p->batch);
        free(p);
    }
    if (s->filling != NULL)
        batch_clear(&s->filling->batch);
    free(s->filling);
    for (size_t i = 0; i < s->ahead.len; i++)
        id_range_clear(&s->ahead.ranges[i]);
    frame_reader_clear(&s->reader);
    recon_free(s->recon);
    scope_free(s->scope);
    timer_free(s->timer);
    free(s);
}

void session_check_end(struct session *s)
{
    struct session_result *r = &s->result;

    if (s->conn != NULL || s->checking + s->storing > 0 || s->is_reading ||
        s->ahead.is_running)
        return;
    r->took_ms = loop_now_ms(s->cfg.loop) - s->started_ms;
    r->entries_tx = s->recon != NULL ? recon_sent(s->recon) : 0;
    heads_sort(r->heads, r->heads_len);
    s->cfg.ops->ended(s, r, s->cfg.arg);
    free_session(s);
}

/* The connection is shared, and stays open. May free `s`. */
static void release_conn(struct session *s)
{
    conn_set_probe(s->conn, 0);
    conn_unref(s->conn);
    s->conn = NULL;
    session_check_end(s);
}

/* The peer may be gone, so the session does not wait for the end of the stream. It ends
 * in on_timer(), because `ended` must not run inside a call. */
static void abort_stream(struct session *s)
{
    stream_reset(s->stream, CODE_FAILED);
    stream_stop(s->stream, CODE_FAILED);
    stream_set_ops(s->stream, NULL, NULL);
    s->stream = NULL;
    timer_start(s->timer, 0);
}

void session_fail(struct session *s, enum err e, const char *fmt, ...)
{
    va_list ap;

    if (s->is_decided)
        return;
    s->is_decided = true;
    s->result.err = e;
    va_start(ap, fmt);
    vsnprintf(s->result.error, sizeof s->result.error, fmt, ap);
    va_end(ap);
    if (s->shares_conn && s->stream != NULL)
        abort_stream(s);
    else if (!s->shares_conn && s->conn != NULL)
        conn_close(s->conn, CODE_FAILED, s->result.error);
}

static void on_conn_closed(struct conn *c, const struct conn_end *end,
                           void *arg)
{
    struct session *s = arg;
    /* The peer may close as soon as it has read our FIN. */
    bool is_over = s->turn == TURN_NOBODY && s->peer_ended && end->by_peer &&
                   end->err == ERR_CLOSED;

    if (!is_over)
        session_fail(s, end->err == ERR_TIMEOUT ? ERR_TIMEOUT : ERR_CLOSED,
                     "the connection ended: %s%s%s", err_text(end->err),
                     end->reason[0] != '\0' ? ": " : "", end->reason);
    s->is_decided = true;
    s->conn = NULL;
    conn_unref(c);
    session_check_end(s);
}

/* Both directions of the stream have ended. May free `s`. */
static void finish_stream(struct session *s)
{
    struct conn *c = s->conn;

    if (s->turn != TURN_NOBODY || !s->peer_ended)
        return; /* the connection will say why */
    s->is_decided = true;
    s->conn = NULL;
    linger(s->cfg.loop, c,
           s->result.was_dialled ? LINGER_DIALLED_MS : LINGER_ACCEPTED_MS);
    session_check_end(s);
}

/* ---- sending -----------------------------------------------------------*/

void session_finish(struct session *s)
{
    s->turn = TURN_NOBODY;
    if (s->stream != NULL)
        stream_finish(s->stream);
}

/* Not copied: the stream frees the body when the peer has it. */
static enum err send_body(struct session *s, struct frame *f)
{
    enum err e =
        stream_send(s->stream, f->body.ptr, f->body.len, free, f->body.ptr);

    if (e == ERR_OK)
        f->body = (struct buf){0};
    return e;
}

/* Owns the frame. */
static void send_frame(struct session *s, struct frame *f)
{
    uint8_t head[FRAME_HEAD_MAX];
    size_t len = frame_head(f, s->has_begun ? NULL : &s->doc_id, head);
    enum err e = ERR_CLOSED;

    s->has_begun = true;
    s->turn = TURN_PEER;
    /* Another sync may have ended, and switched the probes off. */
    if (s->shares_conn && s->conn != NULL)
        conn_set_probe(s->conn, PROBE_MS);
    s->result.bytes_tx += len + f->body.len;
    if (s->stream != NULL)
        e = stream_send_copy(s->stream, head, len);
    if (e == ERR_OK)
        e = send_body(s, f);
    frame_clear(f);
    if (e != ERR_OK)
        session_fail(s, e, "send a response: %s", err_text(e));
}

static bool is_idle_for_long(struct session *s)
{
    uint64_t entries = s->result.entries_rx + recon_sent(s->recon);

    s->idle_rounds = entries == s->entries_then ? s->idle_rounds + 1 : 0;
    s->entries_then = entries;
    return s->idle_rounds > IDLE_ROUNDS_MAX;
}

static void send_answer(struct session *s)
{
    struct frame f;

    recon_take(s->recon, &f);
    if (f.parts == 0) {
        frame_clear(&f);
        session_finish(s);
    } else if (is_idle_for_long(s)) {
        frame_clear(&f);
        session_fail(s, ERR_LIMIT, "the sync made no progress in %u messages",
                     IDLE_ROUNDS_MAX);
    } else {
        send_frame(s, &f);
    }
}

/* ---- answers -----------------------------------------------------------*/

/* Answers are made from committed entries, on the store thread, a few
 * milliseconds at a time so that other users of the store get their turn. */
#define STEP_NS (3 * CLOCK_NS_PER_MS)

static enum err continue_answer(struct session *s, const struct recon_set *set)
{
    uint64_t until = clock_mono_ns() + STEP_NS;
    enum err e = ERR_OK;

    while (e == ERR_OK && !s->is_answered && clock_mono_ns() < until)
        e = recon_answer(s->recon, set, &s->is_answered);
    return e;
}

static enum err read_step(struct db *db, void *arg)
{
    struct session *s = arg;
    struct db_set at = {
        .db = db, .doc = s->doc, .hides_superseded = s->hides_superseded};
    struct recon_set set = db_set_ops(&at);
    enum err e = ERR_OK;

    if (s->scope != NULL)
        set = scope_restrict(s->scope, set);
    if (s->reading == READ_BEGIN) {
        s->is_answered = true;
        return recon_begin(s->recon, &set);
    }
    if (s->forgets)
        recon_drop(s->recon);
    if (s->taken != NULL)
        e = batch_take(&s->taken->batch, s->recon, &set);
    if (e == ERR_OK && s->reading == READ_ANSWER)
        e = continue_answer(s, &set);
    return e;
}

static void on_read(enum err e, void *arg)
{
    struct session *s = arg;

    s->is_reading = false;
    if (e != ERR_OK)
        session_fail(s, e, "compare entries: %s", err_text(e));
    else if (s->taken != NULL)
        session_account(s, s->taken);
    s->taken = NULL;
    if (s->is_answered && !s->is_decided)
        send_answer(s);
    session_go_on(s);
    session_check_end(s);
}

void session_read(struct session *s, struct parcel *p)
{
    bool is_last = p == NULL || p->node.next == &s->parcels;

    s->reading = READ_PARTS;
    if (s->turn == TURN_OURS && is_last && !s->ahead.is_running)
        s->reading = s->has_begun ? READ_ANSWER : READ_BEGIN;
    s->forgets = p != NULL ? p->forgets : s->must_forget;
    if (p == NULL)
        s->must_forget = false;
    else
        p->state = PARCEL_STORING;
    s->hides_superseded = s->cfg.ops->hides_superseded != NULL &&
                          s->cfg.ops->hides_superseded(s->cfg.arg);
    s->taken = p;
    s->is_answered = false;
    s->is_reading = true;
    store_step(s->cfg.store, STORE_READ, read_step, on_read, s);
}

/* ---- asking ahead ------------------------------------------------------*/

/* A large document comes in many messages, each with some entries and the sum
 * of the rest. If this node waited until these entries are stored before it
 * asks for more, the network would be idle while signatures are checked, and
 * the workers while the peer makes its message. If this node has no entry in
 * the range of the sum, its answer does not depend on them, and is sent at
 * once. */

static void forget_ranges(struct ahead *a)
{
    for (size_t i = 0; i < a->len; i++)
        id_range_clear(&a->ranges[i]);
    *a = (struct ahead){0};
}

static void note_part(struct session *s, const struct frame_part *p)
{
    struct ahead *a = &s->ahead;

    /* The peer asks for what it lacks, so everything must be stored first. */
    if (p->kind == PART_ITEM_END && !p->have_local)
        a->is_off = true;
    if (p->kind != PART_FINGERPRINT || a->is_off)
        return;
    if (a->len == AHEAD_RANGES ||
        id_range_copy(&p->range, &a->ranges[a->len]) != ERR_OK)
        a->is_off = true;
    else
        a->len++;
}

static enum err check_ranges(struct db *db, void *arg)
{
    struct session *s = arg;
    struct db_set at = {.db = db, .doc = s->doc};
    struct recon_set set = db_set_ops(&at);
    struct ahead *a = &s->ahead;

    a->is_empty = true;
    for (size_t i = 0; i < a->len && a->is_empty; i++) {
        enum err e =
            recon_is_empty(&set, &s->doc_id, &a->ranges[i], &a->is_empty);

        if (e != ERR_OK)
            return e;
    }
    return ERR_OK;
}

/* An empty item for each range: the peer sends what it has there. */
static void ask_for_all(struct session *s)
{
    static const struct frame_values none;
    enum err e = ERR_OK;
    struct frame f;

    frame_init(&f);
    for (size_t i = 0; i < s->ahead.len && e == ERR_OK; i++)
        e = frame_add_item(&f, &s->ahead.ranges[i], &none, false);
    if (e != ERR_OK) {
        frame_clear(&f);
        session_fail(s, e, "%s", err_text(e));
        return;
    }
    s->must_forget = true;
    send_frame(s, &f);
}

static void on_ranges_checked(enum err e, void *arg)
{
    struct session *s = arg;

    s->ahead.is_running = false;
    if (e != ERR_OK)
        session_fail(s, e, "find entries: %s", err_text(e));
    else if (s->ahead.is_empty && !s->is_decided)
        ask_for_all(s);
    forget_ranges(&s->ahead);
    session_go_on(s);
    session_check_end(s);
}

/* The whole message has come. */
static void look_ahead(struct session *s)
{
    struct ahead *a = &s->ahead;

    if (a->is_off || a->len == 0 || s->checking + s->storing == 0) {
        forget_ranges(a);
        return;
    }
    a->is_running = true;
    store_step(s->cfg.store, STORE_READ, check_ranges, on_ranges_checked, s);
}

/* ---- messages: what the peer may say, and when -------------------------*/

static enum err err_from_refusal(enum sync_refusal why)
{
    switch (why) {
    case SYNC_NOT_FOUND:
        return ERR_NOT_FOUND;
    case SYNC_ALREADY:
        return ERR_BUSY;
    default:
        return ERR_REFUSED;
    }
}

static const char *refusal_text(enum sync_refusal why)
{
    switch (why) {
    case SYNC_NOT_FOUND:
        return "the peer does not have the document, or does not share it "
               "with this node";
    case SYNC_ALREADY:
        return "a sync of the document with this peer is already running";
    default:
        return "the peer had an internal error";
    }
}

/* The result is a refusal, by the peer or by us; the stream ends in order. */
static void finish_refused(struct session *s, enum sync_refusal why)
{
    s->is_decided = true;
    s->result.refusal = why;
    s->result.err = err_from_refusal(why);
    snprintf(s->result.error, sizeof s->result.error, "%s", refusal_text(why));
    session_finish(s);
}

static void refuse(struct session *s, enum sync_refusal why)
{
    uint8_t bytes[FRAME_ABORT_LEN];

    frame_abort(why, bytes);
    if (stream_send_copy(s->stream, bytes, sizeof bytes) != ERR_OK) {
        session_fail(s, ERR_NOMEM, "out of memory");
        return;
    }
    s->result.bytes_tx += sizeof bytes;
    finish_refused(s, why);
}

/* The document is known. */
static enum err set_doc(struct session *s, int64_t doc,
                        const struct node_id *id)
{
    struct recon_config cfg = {.doc = *id,
                               .split = s->cfg.split,
                               .max_items = s->cfg.max_items,
                               .max_answer = s->cfg.max_answer};

    s->doc = doc;
    s->doc_id = *id;
    if (s->cfg.ops->scope != NULL)
        s->scope = s->cfg.ops->scope(s->cfg.arg);
    return recon_new(&cfg, &s->recon);
}

static void on_init(struct session *s, const struct node_id *id)
{
    enum sync_refusal why;
    int64_t doc = 0;

    if (s->result.was_dialled || s->has_begun) {
        session_fail(
            s, ERR_PROTO,
            "the peer started a sync on a stream that already has one");
        return;
    }
    s->has_begun = true;
    s->doc_id = *id;
    why = s->cfg.ops->asked(s, id, &doc, s->cfg.arg);
    if (why != SYNC_ACCEPTED)
        refuse(s, why);
    else if (set_doc(s, doc, id) != ERR_OK)
        session_fail(s, ERR_NOMEM, "out of memory");
}

static void on_message(struct session *s, const struct frame_part *p)
{
    if (s->turn != TURN_PEER)
        session_fail(s, ERR_PROTO, "the peer sent a message out of turn");
    else if (p->kind == PART_INIT)
        on_init(s, &p->doc);
    else if (!s->has_begun)
        session_fail(s, ERR_PROTO, "the peer did not name a document");
    else if (p->kind == PART_ABORT && !s->result.was_dialled)
        session_fail(s, ERR_PROTO,
                     "the peer refused a sync that it had started itself");
    else if (p->kind == PART_ABORT)
        finish_refused(s, p->refusal);
}

/* ---- messages: parts into parcels --------------------------------------*/

static enum err new_parcel(struct session *s)
{
    struct parcel *p = calloc(1, sizeof *p);
    enum err e;

    if (p == NULL)
        return ERR_NOMEM;
    e = batch_init(&p->batch);
    if (e != ERR_OK) {
        free(p);
        return e;
    }
    p->s = s;
    p->forgets = s->must_forget;
    s->must_forget = false;
    s->filling = p;
    return ERR_OK;
}

static void add_part(struct session *s, const struct frame_part *part)
{
    enum err e = ERR_OK;

    if (s->filling == NULL)
        e = new_parcel(s);
    if (e == ERR_OK)
        e = batch_add(&s->filling->batch, part);
    if (e != ERR_OK) {
        session_fail(s, e, "%s", err_text(e));
        return;
    }
    s->result.entries_rx += part->kind == PART_VALUE;
    note_part(s, part);
    if (batch_is_full(&s->filling->batch))
        session_submit(s, true);
}

static void end_message(struct session *s)
{
    s->turn = TURN_OURS;
    s->result.rounds++;
    if (s->result.rounds > SYNC_ROUNDS_MAX) {
        session_fail(s, ERR_LIMIT, "the sync did not finish within %u messages",
                     SYNC_ROUNDS_MAX);
        return;
    }
    session_submit(s, true);
    look_ahead(s);
}

static void on_part(struct session *s, const struct frame_part *p)
{
    switch (p->kind) {
    case PART_INIT:
    case PART_SYNC:
    case PART_ABORT:
        on_message(s, p);
        break;
    case PART_END:
        end_message(s);
        break;
    default:
        add_part(s, p);
    }
}

/* ---- the stream --------------------------------------------------------*/

/* Parcels hold the stream's window until they are stored. So QUIC slows down a
 * peer that sends faster than this node stores, and memory is limited. */

static void read_parts(struct session *s, const uint8_t *bytes, size_t len)
{
    struct frame_part p = {0};
    enum err e = ERR_OK;

    frame_reader_feed(&s->reader, bytes, len);
    while (!s->is_decided && (e = frame_reader_next(&s->reader, &p)) == ERR_OK)
        on_part(s, &p);
    if (e != ERR_OK && e != ERR_AGAIN)
        session_fail(s, e, "message %llu: %s",
                     (unsigned long long)s->result.rounds + 1, err_text(e));
}

static void on_end(struct session *s)
{
    s->peer_ended = true;
    if (!s->is_decided && !frame_reader_is_idle(&s->reader))
        session_fail(s, ERR_TRUNCATED, "the stream ended within a message");
    else if (!s->is_decided && !s->has_begun)
        session_fail(s, ERR_PROTO, "the peer did not name a document");
}

static void on_data(struct stream *stream, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct session *s = arg;

    s->progress_ms = loop_now_ms(s->cfg.loop);
    s->result.bytes_rx += len;
    s->raw += len;
    if (len > 0 && s->turn == TURN_NOBODY)
        session_fail(s, ERR_PROTO,
                     "the peer sent data after the sync had ended");
    if (len > 0 && !s->is_decided)
        read_parts(s, bytes, len);
    if (fin)
        on_end(s);
    /* Bytes of a parcel are given back when it is stored. */
    if (s->filling == NULL || s->is_decided) {
        stream_consume(stream, s->raw);
        s->raw = 0;
    }
    session_submit(s, false);
    session_go_on(s);
}

static void on_reset(struct stream *stream, uint64_t code, void *arg)
{
    (void)stream;
    session_fail(arg, ERR_CLOSED, "the peer aborted the sync (code %llu)",
                 (unsigned long long)code);
}

static void on_stopped(struct stream *stream, uint64_t code, void *arg)
{
    (void)stream;
    (void)code;
    session_fail(arg, ERR_CLOSED, "the peer stopped reading");
}

static void on_stream_closed(struct stream *stream, enum err err, void *arg)
{
    struct session *s = arg;

    (void)stream;
    s->stream = NULL;
    if (!s->shares_conn) {
        finish_stream(s);
        return;
    }
    if (s->turn != TURN_NOBODY || !s->peer_ended)
        session_fail(s, err == ERR_TIMEOUT ? ERR_TIMEOUT : ERR_CLOSED,
                     "the connection ended: %s", err_text(err));
    s->is_decided = true;
    release_conn(s);
}

static const struct stream_ops stream_ops = {.data = on_data,
                                             .reset = on_reset,
                                             .stopped = on_stopped,
                                             .closed = on_stream_closed};

/* ---- the beginning -----------------------------------------------------*/

/* Progress: bytes received or sent, and work on this node. */
static void on_timer(struct timer *t, void *arg)
{
    struct session *s = arg;
    size_t unsent = s->stream != NULL ? stream_unsent(s->stream) : 0;
    uint64_t now = loop_now_ms(s->cfg.loop);

    (void)t;
    if (s->shares_conn && s->stream == NULL) {
        if (s->conn != NULL)
            release_conn(s);
        return;
    }
    /* A refusal is decided, but the peer has not finished its side of the stream. */
    if (s->shares_conn && s->is_decided) {
        abort_stream(s);
        return;
    }
    if (unsent != s->unsent || s->checking + s->storing > 0 || s->is_reading)
        s->progress_ms = now;
    s->unsent = unsent;
    if (now - s->progress_ms >= s->cfg.stall_ms)
        session_fail(s, ERR_TIMEOUT, "the peer sent nothing for %llu ms",
                     (unsigned long long)s->cfg.stall_ms);
}

static void on_stream(struct conn *c, struct stream *stream, void *arg)
{
    struct session *s = arg;

    (void)c;
    if (s->stream != NULL || s->has_begun)
        return; /* one sync, one stream: it is reset */
    s->stream = stream;
    stream_set_ops(stream, &stream_ops, s);
}

static const struct conn_ops conn_ops = {.stream = on_stream,
                                         .closed = on_conn_closed};

static enum err new_session(const struct session_config *cfg, struct conn *c,
                            struct session **out)
{
    struct session *s = calloc(1, sizeof *s);
    enum err e;

    if (s == NULL)
        return ERR_NOMEM;
    e = timer_new(cfg->loop, on_timer, s, &s->timer);
    if (e != ERR_OK) {
        free(s);
        return e;
    }
    s->cfg = *cfg;
    s->conn = conn_ref(c);
    s->shares_conn = strcmp(conn_alpn(c), SYNC_STREAMS_ALPN) == 0;
    s->peer = *conn_peer(c);
    s->started_ms = s->progress_ms = loop_now_ms(cfg->loop);
    s->result.refusal = SYNC_ACCEPTED;
    s->result.was_dialled = conn_was_dialled(c);
    list_init(&s->parcels);
    frame_reader_init(&s->reader, cfg->max_frame);
    *out = s;
    return ERR_OK;
}

static void begin_session(struct session *s)
{
    if (!s->shares_conn)
        conn_set_ops(s->conn, &conn_ops, s);
    conn_set_probe(s->conn, PROBE_MS);
    timer_start_repeat(s->timer, s->cfg.stall_ms / 8 + 1);
}

enum err session_dial(const struct session_config *cfg, struct conn *c,
                      int64_t doc, const struct node_id *doc_id,
                      struct session **out)
{
    struct session *s;
    enum err e = new_session(cfg, c, &s);

    if (e != ERR_OK)
        return e;
    e = set_doc(s, doc, doc_id);
    if (e == ERR_OK)
        e = conn_open_stream(c, &stream_ops, s, &s->stream);
    if (e != ERR_OK) {
        conn_unref(c);
        free_session(s);
        return e;
    }
    begin_session(s);
    s->turn = TURN_OURS;
    session_go_on(s);
    *out = s;
    return ERR_OK;
}

enum err session_accept(const struct session_config *cfg, struct conn *c,
                        struct session **out)
{
    struct session *s;
    enum err e = new_session(cfg, c, &s);

    if (e != ERR_OK)
        return e;
    begin_session(s);
    *out = s;
    return ERR_OK;
}

enum err session_accept_stream(const struct session_config *cfg,
                               struct stream *stream, struct session **out)
{
    struct conn *c = stream_conn(stream);
    enum err e = session_accept(cfg, c, out);

    if (e == ERR_OK)
        on_stream(c, stream, *out);
    return e;
}

void session_cancel(struct session *s)
{
    session_fail(s, ERR_CANCELLED, "cancelled");
}

bool session_is_ending(const struct session *s)
{
    return s->turn == TURN_NOBODY;
}

bool session_is_silent(const struct session *s)
{
    return s->conn != NULL &&
           clock_mono_ms() - conn_heard_ms(s->conn) > DOUBT_MS;
}

void session_doubt(struct session *s)
{
    if (session_is_silent(s))
        session_fail(s, ERR_CLOSED, "the peer has started a new sync");
}

const struct node_id *session_peer(const struct session *s)
{
    return &s->peer;
}

void session_remote(const struct session *s, struct addr *out)
{
    conn_remote(s->conn, out);
}
