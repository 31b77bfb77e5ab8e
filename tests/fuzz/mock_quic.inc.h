/* Connections, streams and dials without a network. The target plays the peer, and
 * the protocol modules run unchanged. All objects live until mock_quic_reset(). */
#pragma once

#include "base/clock.h"
#include "fuzz.h"
#include "quic/conn.h"
#include "quic/endpoint.h"
#include "quic/overload.h"
#include "quic/stream.h"

#define MOCK_MAX 16 /* objects of each kind, for one input */

struct mock_conn {
    struct node_id peer;
    const char *alpn;
    const struct conn_ops *ops;
    void *arg;
    unsigned refs; /* of the module */
    bool is_closed;
};

struct mock_stream {
    struct mock_conn *conn;
    const struct stream_ops *ops;
    void *arg;
    struct buf sent; /* by the module */
    size_t received, consumed;
    bool is_finished, is_reset, is_stopped;
};

struct mock_dial {
    struct node_id peer;
    const char *alpn;
    quic_dial_fn *done;
    void *arg;
    bool is_cancelled;
};

static struct mock_network {
    struct mock_conn conns[MOCK_MAX];
    struct mock_stream streams[MOCK_MAX];
    struct mock_dial dials[MOCK_MAX];
    size_t conns_len, streams_len, dials_len, dials_done;
} mock;

/* ---- the peer's side ------------------------------------------------------*/

static inline struct mock_conn *mock_conn_new(const struct node_id *peer,
                                              const char *alpn)
{
    REQUIRE(mock.conns_len < MOCK_MAX);
    mock.conns[mock.conns_len] =
        (struct mock_conn){.peer = *peer, .alpn = alpn};
    return &mock.conns[mock.conns_len++];
}

static inline struct mock_stream *mock_stream_new(struct mock_conn *c)
{
    struct mock_stream *s = &mock.streams[mock.streams_len];

    REQUIRE(mock.streams_len++ < MOCK_MAX);
    *s = (struct mock_stream){.conn = c};
    buf_init(&s->sent, SIZE_MAX);
    return s;
}

/* FUZZ_PEER connects and opens a stream. NULL: the module refused the connection. */
static inline struct mock_stream *mock_connect(struct quic_protocol p,
                                               bool is_uni)
{
    struct mock_conn *c = mock_conn_new(&fuzz_key(FUZZ_PEER)->id, p.alpn);
    struct mock_stream *s;

    p.accept((struct conn *)c, p.arg);
    if (c->ops == NULL || c->is_closed)
        return NULL;
    s = mock_stream_new(c);
    (is_uni ? c->ops->uni_stream : c->ops->stream)((struct conn *)c,
                                                   (struct stream *)s, c->arg);
    return s;
}

/* Complete the pending dials. Returns the last stream that the module opened on
 * them, or NULL. */
static inline struct mock_stream *mock_answer_dials(void)
{
    size_t before = mock.streams_len;

    while (mock.dials_done < mock.dials_len) {
        const struct mock_dial *d = &mock.dials[mock.dials_done++];
        struct mock_conn *c =
            d->is_cancelled ? NULL : mock_conn_new(&d->peer, d->alpn);

        if (c != NULL)
            c->refs = 1;
        d->done((struct conn *)c, c != NULL ? ERR_OK : ERR_CANCELLED,
                &(struct errmsg){0}, d->arg);
    }
    return mock.streams_len > before ? &mock.streams[mock.streams_len - 1]
                                     : NULL;
}

/* Deliver `bytes` in pieces of `piece` bytes (0: at once) while the module reads.
 * Each piece is a block of its own, so that the sanitizer knows its bounds. */
static inline void mock_deliver(struct mock_stream *s, struct slice bytes,
                                size_t piece, bool fin)
{
    do {
        size_t len = piece > 0 && piece < bytes.len ? piece : bytes.len;
        uint8_t *copy;

        if (s->ops == NULL || s->is_stopped || s->conn->is_closed)
            return;
        copy = malloc(len > 0 ? len : 1);
        REQUIRE(copy != NULL);
        if (len > 0)
            memcpy(copy, bytes.ptr, len);
        bytes = fuzz_after(bytes, len);
        s->received += len;
        s->ops->data((struct stream *)s, copy, len, fin && bytes.len == 0,
                     s->arg);
        free(copy);
    } while (bytes.len > 0);
}

/* End all dials, streams and connections, as a lost network does. */
static inline void mock_quic_close(void)
{
    for (size_t i = 0; i < mock.conns_len; i++)
        mock.conns[i].is_closed = true;
    for (size_t i = 0; i < mock.streams_len; i++) {
        struct mock_stream *s = &mock.streams[i];

        if (s->ops != NULL && s->ops->closed != NULL)
            s->ops->closed((struct stream *)s, ERR_CLOSED, s->arg);
        s->ops = NULL;
    }
    for (size_t i = 0; i < mock.conns_len; i++) {
        struct mock_conn *c = &mock.conns[i];

        if (c->ops != NULL && c->ops->closed != NULL)
            c->ops->closed((struct conn *)c,
                           &(struct conn_end){.err = ERR_CLOSED}, c->arg);
        c->ops = NULL;
    }
}

/* The module must have cancelled its dials and released its connections. */
static inline void mock_quic_reset(void)
{
    REQUIRE(mock_answer_dials() == NULL);
    for (size_t i = 0; i < mock.conns_len; i++)
        REQUIRE(mock.conns[i].refs == 0);
    for (size_t i = 0; i < mock.streams_len; i++)
        buf_clear(&mock.streams[i].sent);
    mock = (struct mock_network){0};
}

/* ---- quic/stream.h --------------------------------------------------------*/

MOCK(stream_set_ops);
void __wrap_stream_set_ops(struct stream *s, const struct stream_ops *ops,
                           void *arg)
{
    ((struct mock_stream *)s)->ops = ops;
    ((struct mock_stream *)s)->arg = arg;
}

MOCK(stream_conn);
struct conn *__wrap_stream_conn(const struct stream *s)
{
    return (struct conn *)((const struct mock_stream *)s)->conn;
}

MOCK(stream_consume);
void __wrap_stream_consume(struct stream *s, size_t len)
{
    struct mock_stream *m = (struct mock_stream *)s;

    REQUIRE(len <= m->received - m->consumed);
    m->consumed += len;
}

MOCK(stream_keep);
void __wrap_stream_keep(struct stream *s, size_t len)
{
}

MOCK(stream_send);
enum err __wrap_stream_send(struct stream *s, const void *bytes, size_t len,
                            stream_release_fn *release, void *arg)
{
    struct mock_stream *m = (struct mock_stream *)s;

    if (m->is_finished || m->is_reset)
        return ERR_CLOSED;
    REQUIRE_OK(buf_add(&m->sent, bytes, len));
    if (release != NULL)
        release(arg);
    return ERR_OK;
}

MOCK(stream_send_copy);
enum err __wrap_stream_send_copy(struct stream *s, const void *bytes,
                                 size_t len)
{
    REQUIRE(len <= STREAM_COPY_MAX);
    return __wrap_stream_send(s, bytes, len, NULL, NULL);
}

MOCK(stream_unsent);
size_t __wrap_stream_unsent(const struct stream *s)
{
    return 0;
}

MOCK(stream_finish);
void __wrap_stream_finish(struct stream *s)
{
    ((struct mock_stream *)s)->is_finished = true;
}

MOCK(stream_reset);
void __wrap_stream_reset(struct stream *s, uint64_t code)
{
    ((struct mock_stream *)s)->is_reset = true;
}

MOCK(stream_stop);
void __wrap_stream_stop(struct stream *s, uint64_t code)
{
    ((struct mock_stream *)s)->is_stopped = true;
}

/* ---- quic/conn.h ----------------------------------------------------------*/

MOCK(conn_set_ops);
void __wrap_conn_set_ops(struct conn *c, const struct conn_ops *ops, void *arg)
{
    ((struct mock_conn *)c)->ops = ops;
    ((struct mock_conn *)c)->arg = arg;
}

MOCK(conn_ref);
struct conn *__wrap_conn_ref(struct conn *c)
{
    ((struct mock_conn *)c)->refs++;
    return c;
}

MOCK(conn_unref);
void __wrap_conn_unref(struct conn *c)
{
    REQUIRE(c == NULL || ((struct mock_conn *)c)->refs-- > 0);
}

MOCK(conn_peer);
const struct node_id *__wrap_conn_peer(const struct conn *c)
{
    return &((const struct mock_conn *)c)->peer;
}

MOCK(conn_remote);
void __wrap_conn_remote(const struct conn *c, struct addr *out)
{
    REQUIRE_OK(addr_parse("127.0.0.1:1", out, NULL));
}

MOCK(conn_alpn);
const char *__wrap_conn_alpn(const struct conn *c)
{
    return ((const struct mock_conn *)c)->alpn;
}

MOCK(conn_is_open);
bool __wrap_conn_is_open(const struct conn *c)
{
    return !((const struct mock_conn *)c)->is_closed;
}

MOCK(conn_close);
void __wrap_conn_close(struct conn *c, uint64_t code, const char *reason)
{
    ((struct mock_conn *)c)->is_closed = true;
}

MOCK(conn_set_probe);
void __wrap_conn_set_probe(struct conn *c, uint64_t ms)
{
}

MOCK(overload_prefer_peer);
void __wrap_overload_prefer_peer(struct conn *c)
{
}

MOCK(conn_set_keep_alive);
void __wrap_conn_set_keep_alive(struct conn *c, uint64_t ms)
{
}

MOCK(conn_heard_ms);
uint64_t __wrap_conn_heard_ms(const struct conn *c)
{
    return clock_mono_ms();
}

MOCK(conn_open_stream);
enum err __wrap_conn_open_stream(struct conn *c, const struct stream_ops *ops,
                                 void *arg, struct stream **out)
{
    if (!__wrap_conn_is_open(c))
        return ERR_CLOSED;
    *out = (struct stream *)mock_stream_new((struct mock_conn *)c);
    __wrap_stream_set_ops(*out, ops, arg);
    return ERR_OK;
}

/* ---- quic/endpoint.h ------------------------------------------------------*/

/* FUZZ_PEER answers a dial that names no peer. */
MOCK(quic_dial);
enum err __wrap_quic_dial(struct quic *q, const struct node_id *peer,
                          const struct addr *addrs, size_t addrs_len,
                          const char *alpn, uint64_t timeout_ms,
                          quic_dial_fn *done, void *arg, struct dial **out)
{
    struct mock_dial *d = &mock.dials[mock.dials_len];

    REQUIRE(mock.dials_len++ < MOCK_MAX);
    *d = (struct mock_dial){.peer =
                                peer != NULL ? *peer : fuzz_key(FUZZ_PEER)->id,
                            .alpn = alpn,
                            .done = done,
                            .arg = arg};
    if (out != NULL)
        *out = (struct dial *)d;
    return ERR_OK;
}

MOCK(quic_dial_fresh);
enum err __wrap_quic_dial_fresh(struct quic *q, const struct node_id *peer,
                                const struct addr *addrs, size_t addrs_len,
                                const char *alpn, uint64_t timeout_ms,
                                quic_dial_fn *done, void *arg,
                                struct dial **out)
{
    return __wrap_quic_dial(q, peer, addrs, addrs_len, alpn, timeout_ms, done,
                            arg, out);
}

MOCK(quic_dial_cancel);
void __wrap_quic_dial_cancel(struct dial *d)
{
    ((struct mock_dial *)d)->is_cancelled = true;
}
