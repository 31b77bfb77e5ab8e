/* A connection, when all goes well:
 *
 *   opened     the core gets UP, and sends HELLO
 *   accepted   wait for the control stream; dialled: open it
 *   data       frames, one by one, to the core
 *   closed     the core gets DOWN with the reason
 *
 * HELLO waits in `out` until the stream is open. What can go wrong: the stream
 * ends, a frame is malformed, or the peer does not read; each of these closes
 * the connection.
 *
 * A dial exists until QUIC answers it, also when it is cancelled. */
#include <stdlib.h>
#include <string.h>

#include "base/consumer_rules.h"
#include "base/log.h"
#include "peers/core_int.h"
#include "peers/membership/join.h"
#include "peers/peers_int.h"
#include "quic/conn.h"
#include "quic/dial_probe.h"
#include "quic/stream.h"

/* A whole frame with its length, and bytes that arrived with its end. */
#define IN_MAX (2 * NODE_FRAME_MAX)
/* Of so many dials from a leaf to a silent member, one does not depend on a ping. */
#define FULL_DIAL_EVERY 16
/* A close code of the other protocols. After any other code, Raft would dial again without a backoff. */
#define CLOSE_NOT_A_MEMBER 1

static const char too_slow[] = "it does not read the data sent to it";

struct peer_dial {
    struct list node;    /* peers.dials; unlinked when cancelled */
    struct peers *peers; /* NULL: cancelled */
    struct node_id id;
    struct dial *dial; /* NULL: it could not be started */
    bool is_node;
    bool is_temporary;  /* CORE_DO_REACH */
    struct defer defer; /* reports that */
    enum err err;
};

static struct link *find_link(const struct peers *p, const struct conn *c)
{
    return map_get(&p->link_of, &c);
}

struct link *link_find(const struct peers *p, uint64_t number)
{
    return map_get(&p->by_number, &number);
}

void link_close(struct link *l, uint64_t code, const char *text)
{
    l->is_over = true;
    conn_close(l->conn, code, text);
}

static void fail_link(struct link *l, enum node_close code, enum err e,
                      const char *why)
{
    if (l->is_over)
        return;
    l->err = e;
    l->why = why;
    link_close(l, code, why);
}

void link_set_ping(struct link *l, uint64_t ms)
{
    if (l->ping_ms == ms)
        return;
    l->ping_ms = ms;
    conn_set_keep_alive(l->conn, ms);
}

/* ---- frames -------------------------------------------------------------*/

static void refuse_consumer(const struct peers *p, const struct conn *c,
                            const char *what)
{
    if (p->cfg.consumer_refused != NULL)
        p->cfg.consumer_refused(conn_peer(c), conn_alpn(c), what,
                                p->cfg.may_arg);
}

/* A former member sends the records of the removal, and waits for this node to close the link. Report
 * the close to the core as a refusal, so that the next dial waits as long as after any other refusal. */
static void close_as_refused(struct link *l)
{
    struct core_event e = {.kind = CORE_DOWN,
                           .conn = l->number,
                           .by_peer = true,
                           .code = NODE_CLOSE_REMOVED,
                           .text = "this node has left the peer's cluster"};

    l->is_up = false;
    link_close(l, NODE_CLOSE_BYE, e.text);
    peers_step(l->peers, &e);
}

static void give_frame(struct link *l, const struct node_frame *f)
{
    struct core_event e = {.kind = CORE_FRAME, .conn = l->number, .frame = *f};

    core_count_received(l->peers->core, f);
    if (l->is_self) {
        clones_hear(l, f);
        return;
    }
    if (core_is_consumer(l->peers->core, &l->id) &&
        !consumer_may_send(MESSAGES_NODE, f->type)) {
        refuse_consumer(l->peers, l->conn,
                        message_type_name(MESSAGES_NODE, f->type));
        return;
    }
    pings_note_frame(&l->peers->pings, f);
    /* A member sends no HELLO to a node that was removed or has left, only the records of the removal. The
     * core would close the link for that. */
    l->has_heard_hello |= f->type == NODE_MSG_HELLO;
    if (l->has_heard_hello || f->type != NODE_MSG_MEMBERS)
        peers_step(l->peers, &e);
    else if (l->peers->cfg.members == NULL)
        close_as_refused(l);
    if (f->type == NODE_MSG_MEMBERS && !l->is_over)
        cluster_hear(l, f);
}

static void take_bytes(struct link *l, const uint8_t *bytes, size_t len)
{
    struct slice in = {bytes, len}, content;
    struct node_frame f;
    enum err e = ERR_AGAIN;

    while (!l->is_over &&
           (e = framing_reader_next(&l->frames, &in, &content)) == ERR_OK &&
           (e = node_frame_parse(content, &f)) == ERR_OK)
        give_frame(l, &f);
    if (l->is_over || e == ERR_AGAIN)
        return;
    if (e == ERR_NOMEM) {
        fail_link(l, NODE_CLOSE_PROTO, e, "out of memory for a frame");
        return;
    }
    peers_step(l->peers,
               &(struct core_event){.kind = CORE_BAD_FRAME, .conn = l->number});
    fail_link(l, NODE_CLOSE_PROTO, ERR_PROTO, "a frame is malformed");
}

/* ---- the control stream -------------------------------------------------*/

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct link *l = arg;

    if ((l->is_early || l->is_stranger) && !l->is_over &&
        buf_add(&l->in, bytes, len) != ERR_OK)
        fail_link(l, NODE_CLOSE_BYE, ERR_LIMIT,
                  "it sent too much data before this node was ready");
    else if (l->is_applicant && !l->is_over)
        cluster_hear_applicant(l);
    else if (l->is_stranger && !l->is_over)
        strangers_hear(l);
    else if (!l->is_over && l->is_up)
        take_bytes(l, bytes, len);
    stream_consume(s, len);
    if (fin)
        fail_link(l, NODE_CLOSE_PROTO, ERR_PROTO,
                  "it ended its control stream");
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    fail_link(arg, NODE_CLOSE_PROTO, ERR_PROTO, "it reset its control stream");
}

static void on_stopped(struct stream *s, uint64_t code, void *arg)
{
    fail_link(arg, NODE_CLOSE_PROTO, ERR_PROTO,
              "it stopped reading this node's control stream");
}

static void on_stream_closed(struct stream *s, enum err e, void *arg)
{
    struct link *l = arg;

    l->stream = NULL;
}

static const struct stream_ops control_ops = {.data = on_data,
                                              .reset = on_reset,
                                              .stopped = on_stopped,
                                              .closed = on_stream_closed};

static void send_now(struct link *l, const uint8_t *bytes, size_t len)
{
    if (stream_unsent(l->stream) + len > NODE_BACKLOG_MAX) {
        fail_link(l, NODE_CLOSE_PROTO, ERR_LIMIT, too_slow);
        return;
    }
    for (size_t at = 0; at < len && !l->is_over; at += STREAM_COPY_MAX) {
        size_t n = len - at < STREAM_COPY_MAX ? len - at : STREAM_COPY_MAX;
        enum err e = stream_send_copy(l->stream, bytes + at, n);

        if (e != ERR_OK)
            fail_link(l, NODE_CLOSE_BYE, e, "a frame could not be queued");
    }
}

void link_send(struct link *l, const uint8_t *bytes, size_t len)
{
    if (l->is_over)
        return;
    core_count_sent(l->peers->core, bytes, len);
    if (l->stream != NULL)
        send_now(l, bytes, len);
    else if (buf_add(&l->out, bytes, len) != ERR_OK)
        fail_link(l, NODE_CLOSE_PROTO, ERR_LIMIT, too_slow);
}

static void use_stream(struct link *l, struct stream *s)
{
    l->stream = s;
    if (l->out.len > 0)
        send_now(l, l->out.ptr, l->out.len);
    buf_clear(&l->out);
}

/* There is one stream, opened by the side that dialled. */
static void on_stream(struct conn *c, struct stream *s, void *arg)
{
    struct link *l = arg;

    if (l->stream != NULL || conn_was_dialled(c) || l->is_over) {
        stream_reset(s, 1);
        stream_stop(s, 1);
        return;
    }
    stream_set_ops(s, &control_ops, l);
    use_stream(l, s);
}

static const struct conn_ops node_ops = {.stream = on_stream};

static void open_stream(struct link *l)
{
    struct stream *s;
    enum err e;

    conn_set_ops(l->conn, &node_ops, l);
    e = conn_open_stream(l->conn, &control_ops, l, &s);
    if (e == ERR_OK)
        use_stream(l, s);
    else
        fail_link(l, NODE_CLOSE_BYE, e, "no control stream could be opened");
}

/* ---- the watch ----------------------------------------------------------*/

static void send_up(struct link *l)
{
    struct core_event e = {.kind = CORE_UP,
                           .conn = l->number,
                           .id = l->id,
                           .was_dialled = conn_was_dialled(l->conn),
                           .is_node = l->is_node};

    if (conn_is_blind(l->conn))
        e.source = PEER_SOURCE_STATIC;

    conn_remote(l->conn, &l->remote);
    e.remote = l->remote;
    l->is_up = true;
    peers_step(l->peers, &e);
}

/* A peer moves its parallel connections to ports on which it does not listen. */
static bool is_private_port(const struct link *l, struct addr now)
{
    addr_set_port(&now, addr_port(&l->remote));
    return !l->is_node && !conn_was_dialled(l->conn) &&
           conn_is_extended(l->conn) && addr_equal(&now, &l->remote);
}

void link_check_address(struct link *l)
{
    struct addr now;

    conn_remote(l->conn, &now);
    if (l->is_up && !l->is_over && !addr_equal(&now, &l->remote) &&
        !is_private_port(l, now))
        send_up(l);
}

void link_moved(struct conn *c, void *arg)
{
    struct link *l = find_link(arg, c);

    if (l != NULL)
        link_check_address(l);
}

static void free_link(struct link *l)
{
    struct peers *p = l->peers;

    if (l->meter != NULL && --l->meter->links == 0 &&
        core_peer(p->core, &l->id) == NULL)
        meter_forget(p, &l->id);
    (void)map_remove(&p->link_of, &l->conn);
    (void)map_remove(&p->by_number, &l->number);
    list_remove(&l->node);
    buf_clear(&l->in);
    framing_reader_clear(&l->frames);
    buf_clear(&l->out);
    free(l);
}

static struct link *new_link(struct peers *p, struct conn *c)
{
    struct link *l = calloc(1, sizeof *l);

    if (l == NULL)
        return NULL;
    l->peers = p;
    l->conn = c;
    l->number = ++p->last_number;
    l->id = *conn_peer(c);
    l->is_node = strcmp(conn_alpn(c), NODE_ALPN) == 0;
    l->is_new = conn_was_dialled(c);
    l->up_ms = l->heard_ms = peers_now(p);
    buf_init(&l->in, IN_MAX);
    framing_reader_init(&l->frames, NODE_FRAMES);
    buf_init(&l->out, NODE_BACKLOG_MAX);
    list_push_back(&p->links, &l->node);
    if (map_set(&p->link_of, &c, l) != ERR_OK ||
        map_set(&p->by_number, &l->number, l) != ERR_OK) {
        free_link(l);
        return NULL;
    }
    l->meter = meter_take(p, &l->id);
    if (l->meter != NULL)
        l->meter->links++;
    return l;
}

static void begin(struct link *l)
{
    send_up(l);
    if (l->is_node && !l->is_over)
        cluster_greet(l);
}

void link_begin(struct link *l)
{
    l->is_early = l->is_stranger = l->is_applicant = false;
    if (core_is_banned(l->peers->core, &l->id)) {
        link_close(l, NODE_CLOSE_BANNED, node_close_text(NODE_CLOSE_BANNED));
        return;
    }
    begin(l);
    if (l->in.len > 0)
        take_bytes(l, l->in.ptr, l->in.len);
    buf_clear(&l->in);
}

void links_begin(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->links) {
        struct link *l = LIST_ENTRY(it, struct link, node);

        if (l->is_early && !l->is_over)
            link_begin(l);
    }
}

static void greet_self(struct link *l)
{
    l->is_self = l->is_up = true;
    conn_remote(l->conn, &l->remote);
    clones_greet(l);
}

static bool carries_blobs(const char *alpn)
{
    return strstr(alpn, "/iroh-bytes/") == alpn ||
           strstr(alpn, "/firn/bytes/") == alpn ||
           strstr(alpn, "/firn/blobs/") == alpn;
}

/* A control connection is not affected, because it shows whether the member has been upgraded. */
static bool is_of_outdated_member(const struct peers *p, const struct conn *c)
{
    return p->cfg.members != NULL && strcmp(conn_alpn(c), NODE_ALPN) != 0 &&
           core_is_outdated(p->core, conn_peer(c));
}

/* Returns false if the connection was closed, or needs no link. */
static bool admit_conn(struct peers *p, struct conn *c)
{
    if (!p->is_online && p->is_loaded) {
        conn_close(c, NODE_CLOSE_BYE, "");
        return false;
    }
    if (core_is_banned(p->core, conn_peer(c))) {
        conn_close(c, NODE_CLOSE_BANNED, node_close_text(NODE_CLOSE_BANNED));
        return false;
    }
    if (!conn_was_dialled(c) && core_is_consumer(p->core, conn_peer(c)) &&
        !consumer_may_connect(conn_alpn(c))) {
        refuse_consumer(p, c, "connect");
        conn_close(c, CONSUMER_CLOSE_DENIED,
                   "a consumer may not use this protocol");
        return false;
    }
    /* join.c has its own rules, and the connection ends with the answer. */
    if (strcmp(conn_alpn(c), JOIN_ALPN) == 0)
        return false;
    if (strcmp(conn_alpn(c), NODE_ALPN) == 0 && !conn_was_dialled(c) &&
        strangers_is_refused(p, conn_peer(c))) {
        conn_close(c, NODE_CLOSE_REMOVED, strangers_reason(p));
        return false;
    }
    if (strcmp(conn_alpn(c), NODE_ALPN) == 0 && conn_was_dialled(c) &&
        cluster_is_foreign(p, conn_peer(c))) {
        conn_close(c, NODE_CLOSE_REMOVED, "it is not a member of this cluster");
        return false;
    }
    /* Tickets keep working. */
    if (is_of_outdated_member(p, c) && !carries_blobs(conn_alpn(c))) {
        conn_close(c, CLOSE_NOT_A_MEMBER, node_close_text(NODE_CLOSE_OUTDATED));
        return false;
    }
    return true;
}

void link_opened(struct conn *c, void *arg)
{
    struct peers *p = arg;
    bool is_self = node_id_equal(conn_peer(c), &p->cfg.key->id);
    struct link *l;

    if ((is_self && strcmp(conn_alpn(c), NODE_ALPN) != 0) || !admit_conn(p, c))
        return;
    l = new_link(p, c);
    if (l == NULL) {
        conn_close(c, NODE_CLOSE_BYE, err_text(ERR_NOMEM));
        return;
    }
    link_set_ping(l, p->cfg.ping_ms);
    if (is_self) {
        greet_self(l);
        return;
    }
    if (conn_is_blind(c)) {
        strangers_greet(l);
        return;
    }
    /* The other protocols have rules of their own, and the core need not know. */
    if (is_of_outdated_member(p, c) ||
        (cluster_is_foreign(p, &l->id) &&
         (l->is_node || core_peer(p->core, &l->id) == NULL))) {
        l->is_applicant = l->is_stranger = l->is_node;
        return;
    }
    l->is_early = !p->is_loaded;
    if (!l->is_early)
        begin(l);
}

void link_accepted(struct conn *c, void *arg)
{
    struct link *l = find_link(arg, c);

    if (l != NULL)
        conn_set_ops(c, &node_ops, l);
}

bool link_dialled(struct peers *p, struct conn *c)
{
    struct link *l = find_link(p, c);
    bool is_new;

    if (l == NULL || l->is_over)
        return false;
    is_new = l->is_new;
    l->is_new = false;
    if (is_new && l->is_node)
        open_stream(l);
    else
        send_up(l);
    if (!l->is_node && !l->is_over && p->cfg.adopt != NULL)
        p->cfg.adopt(c, p->cfg.adopt_arg);
    return true;
}

/* The reason ends with the address of the other node that has our key. */
static void look_for_clone(struct link *l, const struct conn_end *end)
{
    const char *text = strrchr(end->reason, ' ');
    struct addr at;

    if (l->is_node && end->by_peer && end->is_app &&
        end->code == NODE_CLOSE_CLONE && text != NULL &&
        addr_parse(text + 1, &at, NULL) == ERR_OK)
        (void)clones_suspect(l->peers, &at, 1, false);
}

/* Tell the core how the connection ended. */
static void send_down(struct link *l, const struct conn_end *end)
{
    struct core_event e = {.kind = CORE_DOWN,
                           .conn = l->number,
                           .by_peer = end->by_peer && end->is_app,
                           .code = end->code,
                           .err = end->err,
                           .text = end->reason};
    const struct core_conn *conn;

    if (l->err != ERR_OK) {
        e.err = l->err;
        e.text = l->why;
        e.by_peer = false;
    } else if (end->err == ERR_CLOSED && !end->by_peer) {
        e.err = ERR_OK;
    }
    l->is_up = false;
    if (l->is_self) {
        adds_know_self(l->peers);
        return;
    }
    look_for_clone(l, end);
    conn = core_conn(l->peers->core, l->number);
    if (l->is_node && e.by_peer && e.code == NODE_CLOSE_REMOVED &&
        conn != NULL && !conn->has_hello)
        cluster_note_refusal(l->peers, &l->id);
    peers_step(l->peers, &e);
}

void link_closed(struct conn *c, const struct conn_end *end, void *arg)
{
    struct peers *p = arg;
    struct link *l = find_link(p, c);
    struct conn_stats st;

    if (l == NULL)
        return;
    conn_get_stats(c, &st);
    if (l->meter != NULL)
        meter_keep(l->meter, &st);
    link_count_content(l, &st);
    l->is_over = true;
    if (l->is_up)
        send_down(l, end);
    pings_link_gone(&p->pings, l->number);
    questions_link_gone(p, l->number);
    free_link(l);
}

static bool is_node(const struct peers *p, const struct node_id *id)
{
    LIST_FOREACH (it, tmp, &p->links) {
        const struct link *l = LIST_ENTRY(it, struct link, node);

        if (l->is_node && l->is_up && node_id_equal(&l->id, id))
            return true;
    }
    return false;
}

void link_part(struct link *l)
{
    struct conn_end end = {.err = ERR_CLOSED};

    if (l->is_up)
        send_down(l, &end);
}

/* A node of ours that fetches blobs connects again and goes on where it was. Stock
 * iroh would fail, so its connection stays. Which of them it is, is known when the node
 * has connected as well. */
bool link_lossy(struct conn *c, void *arg)
{
    struct peers *p = arg;

    if (strcmp(conn_alpn(c), p->cfg.iroh_alpn) != 0)
        return true;
    if (!is_node(p, conn_peer(c)))
        return false;
    conn_close(c, 0, QUIC_CLOSE_LOSSY);
    return true;
}

void links_detach(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->links) {
        struct link *l = LIST_ENTRY(it, struct link, node);

        l->is_up = false;
        l->is_early = false;
        l->is_over = true;
    }
}

/* ---- dials --------------------------------------------------------------*/

static void log_dial_failure(const struct peer_dial *d, enum err e,
                             const char *text)
{
    char id[NODE_ID_SHORT_SIZE];

    if (!log_enabled(LOG_DEBUG))
        return;
    node_id_short(&d->id, id);
    log_debug(LOG_PEERS, "peer %s: cannot connect: %s: %s", id, err_text(e),
              text);
}

static void on_dial_failed(struct peers *p, const struct peer_dial *d,
                           enum err e, const char *text)
{
    struct core_event ev = {.kind = d->is_temporary ? CORE_REACH_FAILED
                                                    : CORE_DIAL_FAILED,
                            .id = d->id,
                            .err = e,
                            .text = text != NULL ? text : err_text(e)};

    log_dial_failure(d, e, ev.text);
    peers_task_ran(p, PEERS_TASK_DIAL, e, ev.text);
    peers_step(p, &ev);
}

static void note_path(struct peers *p, const struct conn *c, bool has_fallback)
{
    struct addr remote;

    conn_remote(c, &remote);
    p->path_selected[record_path_of(&remote)]++;
    p->path_fallbacks += has_fallback;
}

static void on_dialled(struct conn *c, enum err status, const struct errmsg *em,
                       void *arg)
{
    struct peer_dial *d = arg;
    struct peers *p = d->peers;

    list_remove(&d->node);
    if (p != NULL && status == ERR_OK) {
        note_path(p, c, em->text[0] != '\0');
        peers_task_ran(p, PEERS_TASK_DIAL, ERR_OK, NULL);
        if (!link_dialled(p, c))
            on_dial_failed(p, d, ERR_CLOSED,
                           "it closed the connection immediately");
    } else if (p != NULL) {
        on_dial_failed(p, d, status, em->text);
    }
    conn_unref(c);
    free(d);
}

static void on_not_started(struct defer *defer)
{
    struct peer_dial *d = LIST_ENTRY(defer, struct peer_dial, defer);
    struct peers *p = d->peers;

    list_remove(&d->node);
    on_dial_failed(p, d, d->err, NULL);
    free(d);
}

/* All leaves keep dialling the same members for as long as those are offline. */
static bool should_probe(const struct peers *p, const struct core_action *a)
{
    const struct peer *peer = core_peer(p->core, &a->id);

    return a->kind == CORE_DO_DIAL && core_is_leaf(p->core, &p->cfg.key->id) &&
           peer != NULL && !peer->is_pinned && peer->last_err == ERR_TIMEOUT &&
           peer->failures % FULL_DIAL_EVERY != 0;
}

static enum err begin_dial(struct peers *p, struct peer_dial *d,
                           const struct core_action *a)
{
    const char *alpn = a->is_node ? NODE_ALPN : p->cfg.iroh_alpn;
    enum err e;

    if (p->quic == NULL)
        return ERR_CLOSED;
    if (alpn == NULL)
        return ERR_REFUSED;
    e = quic_dial(p->quic, &a->id, a->addrs, a->addrs_len, alpn, p->cfg.dial_ms,
                  on_dialled, d, &d->dial);
    if (e == ERR_OK && should_probe(p, a))
        quic_dial_probe_first(d->dial);
    return e;
}

/* Without memory, the core ends the dial when its time is over. */
void dial_start(struct peers *p, const struct core_action *a)
{
    struct peer_dial *d = calloc(1, sizeof *d);

    if (d == NULL)
        return;
    d->peers = p;
    d->id = a->id;
    d->is_node = a->is_node;
    d->is_temporary = a->kind == CORE_DO_REACH;
    list_push_back(&p->dials, &d->node);
    d->err = begin_dial(p, d, a);
    if (d->err == ERR_OK)
        return;
    d->dial = NULL;
    d->defer.fn = on_not_started;
    loop_defer(p->cfg.loop, &d->defer);
}

static void drop_dial(struct peers *p, struct peer_dial *d)
{
    list_remove(&d->node);
    if (d->dial == NULL) {
        loop_defer_cancel(&d->defer);
        free(d);
        return;
    }
    d->peers = NULL;
    quic_dial_cancel(d->dial);
}

void dial_stop(struct peers *p, const struct node_id *id)
{
    LIST_FOREACH (it, tmp, &p->dials) {
        struct peer_dial *d = LIST_ENTRY(it, struct peer_dial, node);

        if (!d->is_temporary && node_id_equal(&d->id, id))
            drop_dial(p, d);
    }
}

void dials_drop(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->dials) {
        drop_dial(p, LIST_ENTRY(it, struct peer_dial, node));
    }
}
