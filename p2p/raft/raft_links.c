/* The `/firn/raft/1` connections. This node has one connection to each member that it communicates
 * with.
 *
 *     messages   a unidirectional stream that lasts as long as the connection
 *     snapshot   a separate unidirectional stream, so that it does not delay heartbeats
 *     request    a bidirectional stream for each request of consensus.c
 *
 * Messages may be lost, because Raft retransmits them. A message is therefore dropped if there is
 * no connection. Any member is dialled on demand, whether or not it has a link to this node. A
 * connection is closed if it is idle, or if the member does not acknowledge what was sent. Only the
 * connections between voters are kept open, so that an election need not wait for a handshake. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/consumer_rules.h"
#include "base/feature_level.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "quic/conn.h"
#include "quic/dial_probe.h"
#include "quic/framing.h"
#include "quic/overload.h"
#include "quic/stream.h"
#include "raft/compression.h"
#include "raft/consensus_int.h"
#include "raft/raft_message.h"

/* The timeout of a dial, and of an acknowledgement. Voters must replace a broken connection
 * quickly. Other members wait longer, because new handshakes add to the load of a busy member. */
#define VOTER_TIMEOUT_ELECTIONS 3
#define TIMEOUT_MS 10000
/* A dial gets more time after each failure, or a slow voter could never be connected. */
#define DIAL_FACTOR_MAX 4
#define DIAL_AGAIN_FIRST_MS 50
#define DIAL_AGAIN_MAX_MS 1000
#define DIAL_OFFLINE_MS 300000 /* see awaits_member() */
#define MANY_CONSUMERS 64      /* see awaits_consumer() */
/* After a member has refused this node. The first waits are short, because a member refuses a new
 * node until it has received that node's record. */
#define REFUSED_FIRST_MS 100
#define REFUSED_MAX_MS 10000
#define BEATS_MAX 64
#define PROBE_MS 1000 /* between voters */
#define IDLE_MS 15000 /* longer than pacing_lost_ms() */
/* The most dials to non-voters in RAFT_TICK_MS. A new leader dials every server, and must keep
 * sending heartbeats meanwhile. */
#define DIALS_PER_TICK 16
#define UNSENT_MAX (4u << 20)
#define REQUEST_MAX (KV_COMMAND_MAX + 64)
#define RESPONSE_MAX (16u << 20)
/* A consumer sends only acknowledgements. These limit one message, and the bytes that arrive
 * together with the header of a stream. */
#define CONSUMER_MESSAGE_MAX 4096
#define CONSUMER_BUFFER_MAX (128u << 10)

enum raft_stream { STREAM_MESSAGES = 1, STREAM_SNAPSHOT = 2 };

/* Close codes. For OLD and FORGOT, the reason string is the Raft id of the member whose stream was
 * rejected. */
enum raft_close {
    RAFT_CLOSE_END = 0,
    RAFT_CLOSE_FOREIGN = 1, /* not a member of the cluster */
    RAFT_CLOSE_OLD = 2,     /* the sender is in an earlier epoch */
    RAFT_CLOSE_FORGOT = 3,  /* the sender has lost acknowledged entries */
    RAFT_CLOSE_PROTO = 4,
    RAFT_CLOSE_CONSUMER = 6 /* the stream is forbidden to a consumer */
};

struct raft_link {
    struct node_id node;
    struct consensus *c;
    struct conn *conn; /* a reference; NULL: none */
    struct dial *dial;
    struct backoff backoff;
    /* A refusal follows a successful dial, so only received data resets this backoff. */
    struct backoff refusals;
    uint64_t dial_ms; /* the earliest time of the next dial */
    bool is_dial_due; /* DIALS_PER_TICK has delayed a dial */
    bool is_probed;
    uint64_t used_ms; /* when data was last sent or received */
    uint64_t
        waiting_ms;     /* when the first data after the last packet was sent */
    struct stream *out; /* messages */
    uint64_t out_to;    /* the Raft id in the header of `out` */
    uint64_t out_run;   /* the run in that header */
    struct raft_dictionary dictionary; /* of `out` */
    struct list requests;              /* struct raft_request */
    /* How much of the log the member has acknowledged under this Raft id. This is used to detect
     * that the member has lost entries. */
    uint64_t id, run, term, last_index;
    /* The send times of unacknowledged AppendEntries messages, oldest first. Responses arrive in
     * the same order. */
    uint64_t sent_us[BEATS_MAX];
    unsigned first_sent, sent_len;
};

struct raft_request {
    struct list node;
    struct raft_link *link;
    struct buf request, response;
    struct stream *stream; /* NULL: waiting for the connection */
    uint64_t until_ms;
    raft_response_fn *done;
    void *arg;
};

/* A stream that another member has opened. */
struct raft_in {
    struct consensus *c;
    struct conn *conn; /* borrowed while the stream exists */
    struct buf bytes;  /* the head, a snapshot or a request */
    struct framing_reader messages;
    struct raft_dictionary dictionary;
    enum raft_stream kind; /* 0: the head has not arrived */
    uint64_t from, to;     /* Raft ids */
    uint64_t epoch;
};

/* The header that starts a message stream or a snapshot stream. */
struct raft_head {
    enum raft_stream kind;
    uint64_t epoch;
    uint64_t from, to; /* Raft ids */
    uint64_t run;
    uint64_t term, last_index; /* when the process of the sender started */
};

/* ---- links ----------------------------------------------------------------*/

static struct raft_link *get_link(struct consensus *c, const struct node_id *id)
{
    struct raft_link *l = map_get(&c->links, id);

    if (l != NULL || consensus_member_status(c, id) == NULL)
        return l;
    l = calloc(1, sizeof *l);
    if (l == NULL || map_set(&c->links, id, l) != ERR_OK) {
        free(l);
        return NULL;
    }
    l->c = c;
    l->node = *id;
    list_init(&l->requests);
    backoff_init(&l->refusals, REFUSED_FIRST_MS, REFUSED_MAX_MS);
    backoff_init(&l->backoff, DIAL_AGAIN_FIRST_MS, DIAL_AGAIN_MAX_MS);
    return l;
}

/* Returns the status of the node if it is a consumer, and otherwise NULL. */
static struct member_status *find_consumer(const struct consensus *c,
                                           const struct node_id *id)
{
    struct member_status *s = map_get(&c->statuses, id);

    return status_is_consumer(s) ? s : NULL;
}

static void finish_request(struct raft_request *a, enum err e,
                           const struct raft_response *got)
{
    raft_response_fn *done = a->done;
    void *arg = a->arg;

    a->done = NULL;
    if (e == ERR_TIMEOUT && !links_request_was_sent(a))
        e = ERR_UNREACHABLE;
    if (done != NULL)
        done(e, got, arg);
    links_request_cancel(a);
}

void links_request_cancel(struct raft_request *a)
{
    if (a == NULL)
        return;
    stream_abandon(&a->stream);
    list_remove(&a->node);
    buf_clear(&a->request);
    buf_clear(&a->response);
    free(a);
}

bool links_request_was_sent(const struct raft_request *a)
{
    return a != NULL && a->stream != NULL;
}

static void fail_requests(struct raft_link *l, enum err e)
{
    LIST_FOREACH (it, tmp, &l->requests)
        finish_request(LIST_ENTRY(it, struct raft_request, node), e, NULL);
}

static void release_conn(struct raft_link *l)
{
    struct conn *conn = l->conn;

    if (l->out != NULL)
        stream_set_ops(l->out, NULL, NULL);
    l->out = NULL;
    l->conn = NULL;
    raft_dictionary_clear(&l->dictionary);
    if (l->is_probed && conn_is_open(conn))
        conn_set_probe(conn, 0);
    l->is_probed = false;
    conn_unref(conn);
}

static void close_conn(struct raft_link *l, enum raft_close code,
                       const char *reason)
{
    if (l->conn != NULL)
        conn_close(l->conn, code, reason);
    release_conn(l);
}

/* Record that the member must acknowledge a packet. */
static void expect_packet(struct raft_link *l)
{
    if (l->waiting_ms <= conn_heard_ms(l->conn))
        l->waiting_ms = loop_now_ms(l->c->cfg.loop);
    l->used_ms = loop_now_ms(l->c->cfg.loop);
}

static void note_received(const struct raft_in *in)
{
    struct raft_link *l = map_get(&in->c->links, conn_peer(in->conn));

    if (l == NULL)
        return;
    l->used_ms = loop_now_ms(in->c->cfg.loop);
    backoff_reset(&l->refusals);
}

/* ---- incoming streams -----------------------------------------------------*/

static bool read_head(struct cursor *c, struct raft_head *out)
{
    struct raft_head h;
    uint8_t kind;

    if (!cursor_u8(c, &kind) || !cursor_varint(c, &h.epoch) ||
        !cursor_u64le(c, &h.from) || !cursor_u64le(c, &h.to) ||
        !cursor_u64le(c, &h.run) || !cursor_varint(c, &h.term) ||
        !cursor_varint(c, &h.last_index))
        return false;
    h.kind = (enum raft_stream)kind;
    *out = h;
    return true;
}

static enum err put_head(struct buf *out, const struct raft_head *h)
{
    enum err e = buf_add_u8(out, (uint8_t)h->kind);

    if (e == ERR_OK)
        e = buf_add_varint(out, h->epoch);
    if (e == ERR_OK)
        e = buf_add_u64le(out, h->from);
    if (e == ERR_OK)
        e = buf_add_u64le(out, h->to);
    if (e == ERR_OK)
        e = buf_add_u64le(out, h->run);
    if (e == ERR_OK)
        e = buf_add_varint(out, h->term);
    return e == ERR_OK ? buf_add_varint(out, h->last_index) : e;
}

/* A node that was restored from a disk or VM snapshot has an old log but the same Raft id. If that
 * node voted, an entry that the node has acknowledged could be lost. */
static bool has_lost_entries(struct raft_link *l, const struct raft_head *h)
{
    struct member_status *m = consensus_member_status(l->c, &l->node);

    if (l->id == h->from && l->run != h->run &&
        (h->term < l->term ||
         (h->term == l->term && h->last_index < l->last_index)))
        return true;
    if (l->id != h->from)
        l->term = l->last_index = 0;
    l->id = h->from;
    l->run = h->run;
    /* A leader would add an unlisted sender, which may lead another log (split.c). */
    if (m != NULL && !status_is_consumer(m) &&
        (!l->c->state.is_leader || h->from == m->server_id))
        m->id = h->from;
    return false;
}

/* If the message is an acknowledgement, record its term and the last index on the sender's disk. */
static void note_acknowledged(struct raft_link *l, struct slice message)
{
    uint64_t term, rejected, last_index;
    struct cursor c;
    uint8_t type;

    cursor_init(&c, message.ptr, message.len);
    if (!cursor_u8(&c, &type) || type != RAFT_APPEND_ENTRIES_RESULT ||
        !cursor_varint(&c, &term) || !cursor_varint(&c, &rejected) ||
        !cursor_varint(&c, &last_index) || rejected != 0)
        return;
    if (term > l->term)
        l->last_index = 0;
    l->term = term > l->term ? term : l->term;
    if (term == l->term && last_index > l->last_index)
        l->last_index = last_index;
}

static void note_sent(struct raft_link *l, struct slice message)
{
    if (message.len == 0 || message.ptr[0] != RAFT_APPEND_ENTRIES)
        return;
    if (l->sent_len == BEATS_MAX) {
        l->first_sent++;
        l->sent_len--;
    }
    l->sent_us[(l->first_sent + l->sent_len++) % BEATS_MAX] =
        clock_mono_ns() / 1000;
}

static void note_round_trip(struct raft_link *l, struct slice message)
{
    struct consensus_beats *b = &l->c->beats;
    static const double bounds[] = CONSENSUS_BEAT_BOUNDS;
    uint64_t now_us;
    double took_s;
    size_t i = 0;

    if (l->sent_len == 0 || message.len == 0 ||
        message.ptr[0] != RAFT_APPEND_ENTRIES_RESULT)
        return;
    now_us = clock_mono_ns() / 1000;
    took_s = (double)(now_us - l->sent_us[l->first_sent % BEATS_MAX]) / 1e6;
    l->first_sent++;
    l->sent_len--;
    while (i + 1 < CONSENSUS_BEAT_BUCKETS && took_s > bounds[i])
        i++;
    b->count[i]++;
    b->sum_s += took_s;
}

static void reject_sender(struct conn *conn, enum raft_close why, uint64_t id)
{
    char text[24];

    snprintf(text, sizeof text, "%" PRIu64, id);
    conn_close(conn, why, text);
}

/* A member would ignore a consumer's order to rejoin, and the consumer needs the connection. */
static bool may_end_epochs(const struct consensus *c)
{
    return !status_is_consumer(statuses_self(c));
}

static bool accepts_message(struct raft_in *in, struct member_status *sender,
                            struct slice message)
{
    enum consumer_verdict verdict =
        status_is_consumer(sender)
            ? consumers_check_message(in->c, sender, in->from, message)
            : CONSUMER_DELIVER;

    if (verdict == CONSUMER_MUST_REJOIN)
        reject_sender(in->conn, RAFT_CLOSE_FORGOT, in->from);
    return verdict == CONSUMER_DELIVER;
}

static void deliver_message(struct raft_in *in, struct slice message)
{
    struct consensus *c = in->c;
    struct raft_link *l = get_link(c, conn_peer(in->conn));
    struct member_status *m = map_get(&c->statuses, conn_peer(in->conn));
    uint8_t head[sizeof(uint64_t) + NODE_ID_LEN];

    assert(in->kind == STREAM_MESSAGES || in->kind == STREAM_SNAPSHOT);
    if (in->epoch < c->member.epoch) {
        if (may_end_epochs(c))
            reject_sender(in->conn, RAFT_CLOSE_OLD, in->from);
        return;
    }
    /* The link of a removed member outlives its status. */
    if (l == NULL || m == NULL || !accepts_message(in, m, message) ||
        c->frames == NULL || in->to != c->member.id ||
        frames_unsent(c->frames) > RAFT_MESSAGE_MAX ||
        !split_admits(c, m, in->from, message) ||
        !comparison_admits(c, &l->node, message))
        return;
    m->message_ms = loop_now_ms(c->cfg.loop);
    if (m->probed_ms != 0)
        consensus_wake(c);
    /* This saves the leader one datagram for each message to each consumer. */
    if (status_is_consumer(statuses_self(c)))
        conn_expect_response(in->conn);
    note_acknowledged(l, message);
    note_round_trip(l, message);
    memcpy(head, &in->from, sizeof in->from);
    memcpy(head + sizeof in->from, l->node.b, NODE_ID_LEN);
    (void)!frames_send(c->frames,
                       status_is_consumer(m) ? FRAME_LIGHT_ACK : FRAME_RECEIVE,
                       (struct slice){head, sizeof head}, message);
}

/* A consumer's compressed message stays as it is, and is refused for its type. Returns false if the
 * connection was closed. */
static bool receive_message(struct raft_in *in, struct slice message)
{
    enum err e = ERR_OK;
    struct buf plain;

    buf_init(&plain, RAFT_COMPRESS_MAX);
    if (message.len > 0 && message.ptr[0] == RAFT_COMPRESSED &&
        find_consumer(in->c, conn_peer(in->conn)) == NULL) {
        e = raft_expand(&in->dictionary, message, &plain);
        message = (struct slice){plain.ptr, plain.len};
    }
    if (e == ERR_OK)
        deliver_message(in, message);
    else
        conn_close(in->conn, RAFT_CLOSE_PROTO, "malformed");
    buf_clear(&plain);
    return e == ERR_OK;
}

/* A consumer never announces a recovery, and never sends a snapshot. */
static bool accepts_consumer_head(struct consensus *c, struct member_status *s,
                                  const struct raft_head *h)
{
    if (h->kind == STREAM_SNAPSHOT)
        consumers_refuse(
            c, s, message_type_name(MESSAGES_RAFT, RAFT_INSTALL_SNAPSHOT));
    else if (h->epoch > c->member.epoch)
        consumers_refuse(c, s, "higher_epoch");
    else
        return consumers_take_id(c, s, h->from);
    return false;
}

/* Returns false if the header was rejected and the connection closed. */
static bool take_head(struct raft_in *in, const struct raft_head *h)
{
    struct consensus *c = in->c;
    struct raft_link *l = get_link(c, conn_peer(in->conn));
    struct member_status *m = consensus_member_status(c, conn_peer(in->conn));
    enum raft_close why = RAFT_CLOSE_END;

    if (l == NULL || m == NULL)
        why = RAFT_CLOSE_FOREIGN;
    else if ((h->kind != STREAM_MESSAGES && h->kind != STREAM_SNAPSHOT) ||
             h->epoch >= RAFT_EPOCH_LIMIT)
        why = RAFT_CLOSE_PROTO;
    else if (h->epoch < c->member.epoch && may_end_epochs(c))
        why = RAFT_CLOSE_OLD;
    else if (status_is_consumer(m) && !accepts_consumer_head(c, m, h))
        why = RAFT_CLOSE_CONSUMER;
    else if (has_lost_entries(l, h))
        why = RAFT_CLOSE_FORGOT;
    if (why != RAFT_CLOSE_END) {
        reject_sender(in->conn, why, h->from);
        return false;
    }
    if (h->epoch > c->member.epoch && c->member.id != 0)
        consensus_retire(c, h->epoch, CONSENSUS_RECOVERED);
    in->kind = h->kind;
    in->epoch = h->epoch;
    in->from = h->from;
    in->to = h->to;
    return true;
}

static void read_messages(struct raft_in *in, struct slice bytes)
{
    struct slice message;
    enum err e;

    while ((e = framing_reader_next(&in->messages, &bytes, &message)) == ERR_OK)
        if (!receive_message(in, message))
            return;
    if (e != ERR_AGAIN)
        conn_close(in->conn, RAFT_CLOSE_PROTO, "malformed");
}

static void on_in_data(struct stream *s, const uint8_t *bytes, size_t len,
                       bool fin, void *arg)
{
    struct raft_in *in = arg;
    struct cursor c;
    struct raft_head h;

    stream_consume(s, len);
    note_received(in);
    if (in->kind == STREAM_MESSAGES) {
        read_messages(in, (struct slice){bytes, len});
        return;
    }
    if (buf_add(&in->bytes, bytes, len) != ERR_OK) {
        conn_close(in->conn, RAFT_CLOSE_PROTO, "malformed");
        return;
    }
    if (in->kind == 0) {
        cursor_init(&c, in->bytes.ptr, in->bytes.len);
        if (!read_head(&c, &h) || !take_head(in, &h))
            return;
        buf_drop_front(&in->bytes, in->bytes.len - cursor_left(&c));
    }
    if (in->kind == STREAM_MESSAGES) {
        read_messages(in, (struct slice){in->bytes.ptr, in->bytes.len});
        buf_clear(&in->bytes);
    } else if (fin) {
        (void)receive_message(in, (struct slice){in->bytes.ptr, in->bytes.len});
    }
}

static void on_in_closed(struct stream *s, enum err e, void *arg)
{
    struct raft_in *in = arg;

    buf_clear(&in->bytes);
    framing_reader_clear(&in->messages);
    raft_dictionary_clear(&in->dictionary);
    free(in);
}

static const struct stream_ops in_ops = {.data = on_in_data,
                                         .closed = on_in_closed};

static struct raft_in *new_in(struct conn *conn, void *arg, size_t max,
                              uint32_t message_max)
{
    struct raft_in *in = calloc(1, sizeof *in);

    if (in == NULL)
        return NULL;
    in->c = arg;
    in->conn = conn;
    buf_init(&in->bytes, max);
    framing_reader_init(&in->messages,
                        (struct framing){FRAMING_VARINT, message_max});
    return in;
}

static void on_uni_stream(struct conn *conn, struct stream *s, void *arg)
{
    struct raft_in *in =
        find_consumer(arg, conn_peer(conn)) != NULL
            ? new_in(conn, arg, CONSUMER_BUFFER_MAX, CONSUMER_MESSAGE_MAX)
            : new_in(conn, arg, RAFT_MESSAGE_MAX + (1u << 20),
                     RAFT_MESSAGE_MAX);

    if (in != NULL)
        stream_set_ops(s, &in_ops, in);
}

static void on_request_data(struct stream *s, const uint8_t *bytes, size_t len,
                            bool fin, void *arg)
{
    struct raft_in *in = arg;

    stream_consume(s, len);
    note_received(in);
    if (buf_add(&in->bytes, bytes, len) != ERR_OK) {
        stream_reset(s, 0);
        stream_stop(s, 0);
    } else if (fin) {
        struct buf request = in->bytes;
        struct consensus *c = in->c;

        stream_set_ops(s, NULL, NULL);
        consensus_handle_request(c, s, conn_peer(in->conn),
                                 (struct slice){request.ptr, request.len});
        buf_clear(&request);
        free(in);
    }
}

static const struct stream_ops request_ops = {.data = on_request_data,
                                              .closed = on_in_closed};

static void on_stream(struct conn *conn, struct stream *s, void *arg)
{
    struct raft_in *in = new_in(conn, arg, REQUEST_MAX, RAFT_MESSAGE_MAX);

    if (in != NULL)
        stream_set_ops(s, &request_ops, in);
}

/* ---- connections ----------------------------------------------------------*/

static void on_conn_closed(struct conn *conn, const struct conn_end *end,
                           void *arg)
{
    struct consensus *c = arg;
    struct raft_link *l = map_get(&c->links, conn_peer(conn));
    const struct member_status *m = map_get(&c->statuses, conn_peer(conn));

    if (l != NULL && l->conn == conn) {
        if (end->by_peer && end->is_app && end->code == RAFT_CLOSE_FOREIGN)
            l->dial_ms = loop_now_ms(c->cfg.loop) +
                         backoff_fail(&l->refusals, rng_u64());
        release_conn(l);
    }
    /* Ignore a close reason that names an earlier Raft id of this node. This node has already
     * given up that id, for example because another member rejected the id first. */
    if (!end->by_peer || !end->is_app || m == NULL ||
        strtoull(end->reason, NULL, 10) != c->member.id ||
        (end->code != RAFT_CLOSE_FORGOT && end->code != RAFT_CLOSE_OLD))
        return;
    if (status_is_consumer(m))
        consumers_refuse(c, m, "rejoin_order");
    else if (end->code == RAFT_CLOSE_FORGOT)
        consensus_retire(c, c->member.epoch,
                         "its Raft log lacks acknowledged entries; was it "
                         "restored from a snapshot?");
    else
        consensus_retire(c, c->member.epoch + 1, CONSENSUS_RECOVERED);
}

static const struct conn_ops conn_ops = {
    .stream = on_stream, .closed = on_conn_closed, .uni_stream = on_uni_stream};

static void send_requests(struct raft_link *l);

static void use_conn(struct raft_link *l, struct conn *conn)
{
    struct member_status *s = map_get(&l->c->statuses, &l->node);

    /* The member may have been restored, and has then also forgotten this node's claim. */
    if (s != NULL) {
        comparison_forget(s);
        s->claim.send_ms = 0;
    }
    release_conn(l);
    l->conn = conn;
    /* A connection that a newer one replaces then ends by QUIC's idle timeout. */
    conn_set_keep_alive(conn, 0);
    l->used_ms = loop_now_ms(l->c->cfg.loop);
    l->waiting_ms = 0;
    l->is_dial_due = false;
    backoff_reset(&l->backoff);
    l->dial_ms = 0;
    send_requests(l);
    consensus_resume(l->c, s);
}

void consensus_accept(struct conn *conn, void *arg)
{
    struct consensus *c = arg;
    struct raft_link *l = c->is_in_cluster && !c->is_closing
                              ? get_link(c, conn_peer(conn))
                              : NULL;

    if (l == NULL) {
        conn_close(conn, RAFT_CLOSE_FOREIGN, "not a member");
        return;
    }
    conn_set_ops(conn, &conn_ops, c);
    /* The member may have restarted, in which case the older connection is dead. */
    use_conn(l, conn_ref(conn));
}

static void on_dialled(struct conn *conn, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct raft_link *l = arg;

    l->dial = NULL;
    if (e == ERR_OK) {
        conn_set_ops(conn, &conn_ops, l->c);
        use_conn(l, conn);
        return;
    }
    l->dial_ms =
        loop_now_ms(l->c->cfg.loop) + backoff_fail(&l->backoff, rng_u64());
    if (l->conn == NULL)
        fail_requests(l, ERR_UNREACHABLE);
}

static uint64_t timeout_of(const struct raft_link *l)
{
    return statuses_are_both_voters(l->c, map_get(&l->c->statuses, &l->node))
               ? VOTER_TIMEOUT_ELECTIONS * l->c->election_ms
               : TIMEOUT_MS;
}

static uint64_t dial_timeout_of(const struct raft_link *l)
{
    uint64_t factor =
        min_u64(l->backoff.failures + UINT64_C(1), DIAL_FACTOR_MAX);

    return min_u64(factor * timeout_of(l), max_u64(timeout_of(l), TIMEOUT_MS));
}

/* Has the member failed to acknowledge a packet for this long? */
static bool is_silent(const struct raft_link *l, uint64_t for_ms)
{
    return l->waiting_ms > conn_heard_ms(l->conn) &&
           loop_now_ms(l->c->cfg.loop) - l->waiting_ms > for_ms;
}

/* A light consumer leaves it to p2p/peers to detect the return of an offline member. */
static bool awaits_member(const struct raft_link *l)
{
    const struct consensus_members *m = &l->c->cfg.members;

    return status_is_consumer(statuses_self(l->c)) &&
           !m->is_online(&l->node, m->arg);
}

/* After an outage, many light consumers return in turns, which a new leader must not defeat. */
static bool awaits_consumer(const struct raft_link *l)
{
    const struct consensus_members *m = &l->c->cfg.members;

    return l->c->light_len > MANY_CONSUMERS &&
           find_consumer(l->c, &l->node) != NULL &&
           !m->is_online(&l->node, m->arg);
}

static bool may_dial(struct raft_link *l)
{
    struct consensus *c = l->c;
    uint64_t now = loop_now_ms(c->cfg.loop);

    if (l->backoff.failures > 0 && now < l->dial_ms + DIAL_OFFLINE_MS &&
        awaits_member(l))
        return false;
    if (awaits_consumer(l))
        return false;
    if (now - c->dials_ms >= RAFT_TICK_MS) {
        c->dials_ms = now;
        c->dials = 0;
    }
    if (status_is_voter(map_get(&c->statuses, &l->node)) ||
        c->dials++ < DIALS_PER_TICK)
        return true;
    l->is_dial_due = c->are_links_busy = true;
    consensus_wake(c);
    return false;
}

/* Does the link have a live connection? If not, start a dial. */
static bool has_conn(struct raft_link *l)
{
    const struct consensus_members *m = &l->c->cfg.members;
    uint64_t now = loop_now_ms(l->c->cfg.loop);
    struct node_addr at;

    l->is_dial_due = false;
    if (l->conn != NULL && conn_is_open(l->conn) &&
        !is_silent(l,
                   timeout_of(l) + max_u64(l->c->grace_limit_ms,
                                           overload_grace_ms(m->quic(m->arg)))))
        return true;
    if (l->conn != NULL) {
        close_conn(l, RAFT_CLOSE_END, CLOSE_REASON_SILENT);
        fail_requests(l, ERR_TIMEOUT);
    }
    if (l->dial != NULL || m->quic(m->arg) == NULL || now < l->dial_ms ||
        !may_dial(l))
        return false;
    node_addr_init(&at, &l->node);
    m->find(&at, m->arg);
    if (quic_dial(m->quic(m->arg), &l->node, at.addrs, at.len, RAFT_ALPN,
                  dial_timeout_of(l), on_dialled, l, &l->dial) != ERR_OK) {
        l->dial_ms = now + DIAL_AGAIN_MAX_MS;
        return false;
    }
    if (awaits_member(l))
        quic_dial_probe_first(l->dial);
    /* No write waits for a consumer, so the probes for larger datagrams would not pay. */
    if (find_consumer(l->c, &l->node) != NULL ||
        status_is_consumer(statuses_self(l->c)))
        quic_dial_low_volume(l->dial);
    return false;
}

bool links_has_received(const struct consensus *c, const struct node_id *id,
                        uint64_t within_ms)
{
    const struct raft_link *l = map_get(&c->links, id);

    return l != NULL && l->conn != NULL && conn_is_open(l->conn) &&
           conn_heard_ms(l->conn) + within_ms >= loop_now_ms(c->cfg.loop);
}

bool links_voter_rtt_ms(const struct consensus *c, uint64_t *out)
{
    struct node_id voters[CONSENSUS_VOTERS_MAX];
    size_t len = consensus_get_voters(c, voters);
    uint64_t least_ns = UINT64_MAX;

    for (size_t i = 0; i < len; i++) {
        const struct raft_link *l = map_get(&c->links, &voters[i]);
        struct conn_stats stats;

        if (l == NULL || l->conn == NULL || !conn_is_open(l->conn))
            continue;
        conn_get_stats(l->conn, &stats);
        if (stats.rtt_ns < least_ns)
            least_ns = stats.rtt_ns;
    }
    *out = least_ns / CLOCK_NS_PER_MS;
    return least_ns != UINT64_MAX;
}

/* ---- messages to others ---------------------------------------------------*/

static void on_out_closed(struct stream *s, enum err e, void *arg)
{
    struct raft_link *l = arg;

    if (l->out == s)
        l->out = NULL;
}

static const struct stream_ops out_ops = {.closed = on_out_closed};

static enum err begin_stream(struct raft_link *l, enum raft_stream kind,
                             uint64_t to, struct buf *out)
{
    const struct consensus *c = l->c;

    return put_head(out,
                    &(struct raft_head){.kind = kind,
                                        .epoch = c->member.epoch,
                                        .from = c->member.id,
                                        .to = to,
                                        .run = c->run,
                                        .term = c->first_term,
                                        .last_index = c->state.last_index});
}

/* A snapshot in transit. The process sends no other snapshot to that member until it receives
 * FRAME_SENT. */
struct snapshot_send {
    struct consensus *c;
    uint64_t to;
    uint64_t run;
};

static void on_snapshot_closed(struct stream *s, enum err e, void *arg)
{
    struct snapshot_send *p = arg;

    if (p->c->frames != NULL && p->c->run == p->run)
        (void)!frames_send(p->c->frames, FRAME_SENT,
                           (struct slice){(uint8_t *)&p->to, sizeof p->to},
                           (struct slice){0});
    free(p);
}

static const struct stream_ops snapshot_ops = {.closed = on_snapshot_closed};

static bool send_bytes(struct stream *s, struct buf *b)
{
    if (stream_send(s, b->ptr, b->len, free, b->ptr) == ERR_OK)
        return true;
    buf_clear(b);
    return false;
}

/* Returns true if the message was appended to `out` in compressed form. */
static bool add_compressed(const struct raft_link *l, struct raft_dictionary *d,
                           struct slice message, struct buf *out)
{
    struct consensus *c = l->c;

    if (!status_is_consumer(map_get(&c->statuses, &l->node)) ||
        raft_compress(&c->compressor, d, message, out) != ERR_OK)
        return false;
    c->compressed_ms = loop_now_ms(c->cfg.loop);
    return true;
}

static void send_snapshot(struct raft_link *l, uint64_t to,
                          struct slice message)
{
    struct snapshot_send *p = calloc(1, sizeof *p);
    struct raft_dictionary dictionary = {0};
    struct stream *s = NULL;
    struct buf out;
    enum err e = p == NULL ? ERR_NOMEM : ERR_OK;

    buf_init(&out, SIZE_MAX);
    if (e == ERR_OK) {
        *p = (struct snapshot_send){.c = l->c, .to = to, .run = l->c->run};
        e = begin_stream(l, STREAM_SNAPSHOT, to, &out);
    }
    if (e == ERR_OK && !add_compressed(l, &dictionary, message, &out))
        e = buf_add(&out, message.ptr, message.len);
    raft_dictionary_clear(&dictionary);
    if (e == ERR_OK)
        e = conn_open_uni_stream(l->conn, &snapshot_ops, p, &s);
    if (e != ERR_OK) {
        buf_clear(&out);
        if (p != NULL)
            on_snapshot_closed(NULL, e, p);
        return;
    }
    if (send_bytes(s, &out))
        stream_finish(s);
    else
        stream_reset(s, 0);
}

static bool open_messages(struct raft_link *l, uint64_t to, struct buf *out)
{
    if (l->out != NULL && l->out_to == to && l->out_run == l->c->run)
        return true;
    if (l->out != NULL) {
        stream_set_ops(l->out, NULL, NULL);
        stream_finish(l->out);
        l->out = NULL;
    }
    l->out_to = to;
    l->out_run = l->c->run;
    l->sent_len = 0;
    raft_dictionary_clear(&l->dictionary);
    return begin_stream(l, STREAM_MESSAGES, to, out) == ERR_OK &&
           conn_open_uni_stream(l->conn, &out_ops, l, &l->out) == ERR_OK;
}

/* If a compressed message is then lost for lack of memory, the receiver's checksum fails, and the
 * receiver closes the connection. */
static enum err add_message(struct raft_link *l, struct slice message,
                            struct buf *out)
{
    struct buf compressed;
    enum err e;

    buf_init(&compressed, SIZE_MAX);
    if (add_compressed(l, &l->dictionary, message, &compressed))
        message = (struct slice){compressed.ptr, compressed.len};
    e = buf_add_sized(out, message.ptr, message.len);
    buf_clear(&compressed);
    return e;
}

void links_send(struct consensus *c, const struct node_id *to, uint64_t id,
                struct slice message)
{
    struct raft_link *l = get_link(c, to);
    bool is_snapshot =
        message.len > 0 && message.ptr[0] == RAFT_INSTALL_SNAPSHOT;
    struct buf out;

    /* The process of a demoted voter campaigns until it receives the new server list. */
    if (status_is_consumer(statuses_self(c)) &&
        (message.len == 0 || !consumer_may_send(MESSAGES_RAFT, message.ptr[0])))
        l = NULL;
    if (l == NULL || comparison_has_diverged(c) || !has_conn(l)) {
        if (is_snapshot && c->frames != NULL)
            (void)!frames_send(c->frames, FRAME_SENT,
                               (struct slice){(uint8_t *)&id, sizeof id},
                               (struct slice){0});
        return;
    }
    expect_packet(l);
    if (is_snapshot) {
        send_snapshot(l, id, message);
        return;
    }
    if (l->out != NULL && stream_unsent(l->out) > UNSENT_MAX)
        return;
    buf_init(&out, SIZE_MAX);
    if (!open_messages(l, id, &out) || add_message(l, message, &out) != ERR_OK)
        buf_clear(&out);
    else if (send_bytes(l->out, &out))
        note_sent(l, message);
}

/* ---- requests to others ---------------------------------------------------*/

static void on_response_data(struct stream *s, const uint8_t *bytes, size_t len,
                             bool fin, void *arg)
{
    struct raft_request *a = arg;
    struct raft_response got;
    enum err e = buf_add(&a->response, bytes, len);

    stream_consume(s, len);
    if (e == ERR_OK && !fin)
        return;
    /* The member was demoted after it had received the request. */
    if (find_consumer(a->link->c, &a->link->node) != NULL)
        e = ERR_RESET;
    if (e == ERR_OK)
        e = raft_read_response((struct slice){a->response.ptr, a->response.len},
                               &got);
    finish_request(a, e, e == ERR_OK ? &got : NULL);
}

static void on_response_reset(struct stream *s, uint64_t code, void *arg)
{
    finish_request(arg, ERR_RESET, NULL);
}

static void on_response_closed(struct stream *s, enum err e, void *arg)
{
    struct raft_request *a = arg;

    a->stream = NULL;
    finish_request(a, ERR_RESET, NULL);
}

static const struct stream_ops response_ops = {.data = on_response_data,
                                               .reset = on_response_reset,
                                               .closed = on_response_closed};

static void send_requests(struct raft_link *l)
{
    /* A write that is held back is known not to be applied if the member turns out to be dead. */
    if (is_silent(l, VOTER_TIMEOUT_ELECTIONS * l->c->election_ms))
        return;
    LIST_FOREACH (it, tmp, &l->requests) {
        struct raft_request *a = LIST_ENTRY(it, struct raft_request, node);

        if (a->stream != NULL)
            continue;
        if (conn_open_stream(l->conn, &response_ops, a, &a->stream) != ERR_OK)
            return; /* links_tick() tries again */
        expect_packet(l);
        if (send_bytes(a->stream, &a->request))
            stream_finish(a->stream);
        buf_init(&a->request, SIZE_MAX);
    }
}

enum err links_request(struct consensus *c, const struct node_id *to,
                       enum raft_request_kind kind, struct slice content,
                       uint64_t timeout_ms, raft_response_fn *done, void *arg,
                       struct raft_request **out)
{
    struct raft_link *l = status_is_consumer(consensus_member_status(c, to))
                              ? NULL
                              : get_link(c, to);
    struct raft_request *a = l != NULL ? calloc(1, sizeof *a) : NULL;
    enum err e;

    if (a == NULL)
        return l == NULL ? ERR_UNREACHABLE : ERR_NOMEM;
    buf_init(&a->request, SIZE_MAX);
    buf_init(&a->response, RESPONSE_MAX);
    e = buf_add_u8(&a->request, (uint8_t)kind);
    if (e == ERR_OK)
        e = buf_add(&a->request, content.ptr, content.len);
    if (e != ERR_OK) {
        links_request_cancel(a);
        return e;
    }
    a->link = l;
    a->until_ms = loop_now_ms(c->cfg.loop) + timeout_ms;
    a->done = done;
    a->arg = arg;
    list_push_back(&l->requests, &a->node);
    if (out != NULL)
        *out = a;
    c->are_links_busy = true;
    consensus_wake(c);
    if (has_conn(l))
        send_requests(l);
    return ERR_OK;
}

/* ---- periodic work --------------------------------------------------------*/

static void retry_requests(struct raft_link *l)
{
    uint64_t now = loop_now_ms(l->c->cfg.loop);

    LIST_FOREACH (it, tmp, &l->requests) {
        struct raft_request *a = LIST_ENTRY(it, struct raft_request, node);

        if (now >= a->until_ms)
            finish_request(a, ERR_TIMEOUT, NULL);
    }
    if ((l->is_dial_due || !list_is_empty(&l->requests)) && has_conn(l))
        send_requests(l);
}

/* Probe the connection if both ends are voters. Otherwise close the connection once it is idle. */
static void check_conn(struct raft_link *l, bool is_kept)
{
    uint64_t now = loop_now_ms(l->c->cfg.loop);

    if (l->conn == NULL || !conn_is_open(l->conn))
        return;
    if (l->is_probed != is_kept)
        conn_set_probe(l->conn, is_kept ? PROBE_MS : 0);
    if (is_kept && !l->is_probed)
        overload_prefer_peer(l->conn);
    l->is_probed = is_kept;
    if (is_kept && conn_heard_ms(l->conn) + PROBE_MS < now)
        expect_packet(l);
    if (!is_kept && now - l->used_ms > IDLE_MS && list_is_empty(&l->requests))
        close_conn(l, RAFT_CLOSE_END, "idle");
}

static void connect_voters(struct consensus *c)
{
    for (size_t i = 0; i < c->state.servers_len; i++) {
        const struct consensus_server *server = &c->servers[i];
        const struct member_status *s =
            server->role == CONSENSUS_VOTER
                ? map_get(&c->statuses, &server->node)
                : NULL;
        struct raft_link *l;

        if (s == NULL || s == statuses_self(c) ||
            !statuses_are_both_voters(c, s))
            continue;
        l = get_link(c, &s->node);
        if (l != NULL && (s->is_online || l->conn != NULL))
            (void)has_conn(l);
    }
}

/* Forget a node that is no longer a member. The link stays until its dial has ended. */
static void drop_link(struct raft_link *l)
{
    fail_requests(l, ERR_UNREACHABLE);
    close_conn(l, RAFT_CLOSE_FOREIGN, "not a member");
    if (l->dial != NULL)
        return;
    map_remove(&l->c->links, &l->node);
    free(l);
}

bool links_tick(struct consensus *c)
{
    bool is_busy = false;
    struct raft_link *l;

    connect_voters(c);
    if (loop_now_ms(c->cfg.loop) - c->compressed_ms >= IDLE_MS)
        raft_compressor_clear(&c->compressor);
    for (size_t it = 0; (l = map_next(&c->links, &it, NULL)) != NULL;) {
        const struct member_status *s = map_get(&c->statuses, &l->node);

        if (s == NULL) {
            drop_link(l);
            continue;
        }
        retry_requests(l);
        check_conn(l, statuses_are_both_voters(c, s));
        is_busy |= l->is_dial_due || !list_is_empty(&l->requests);
    }
    return is_busy;
}

/* ---- shutdown -------------------------------------------------------------*/

static void detach_conn(struct conn *conn, void *arg)
{
    if (strcmp(conn_alpn(conn), RAFT_ALPN) != 0)
        return;
    conn_set_ops(conn, NULL, NULL);
    conn_close(conn, RAFT_CLOSE_END, "");
}

void links_close(struct consensus *c)
{
    struct quic *q = c->cfg.members.quic(c->cfg.members.arg);
    struct raft_link *l;
    size_t it = 0;

    while ((l = map_next(&c->links, &it, NULL)) != NULL) {
        fail_requests(l, ERR_CLOSED);
        release_conn(l);
        if (l->dial != NULL)
            quic_dial_cancel(l->dial);
    }
    if (q != NULL)
        quic_each_conn(q, detach_conn, c);
}
