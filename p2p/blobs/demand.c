#include "blobs/demand.h"

#include "base/minmax.h"
#include "blobs/blob_wire.h"
#include "blobs/blobs_limits.h"
#include "crypto/node_addr.h"
#include "quic/conn.h"
#include "quic/endpoint.h"
#include "quic/stream.h"

#define GRANT_MAX_BYTES (8u << 10)

/* ---- the formats --------------------------------------------------------*/

void demand_clear(struct demand *d)
{
    for (size_t i = 0; i < DEMAND_SETS; i++)
        ranges_clear(&d->sets[i]);
}

enum err demand_write(struct buf *b, const struct hash *h,
                      const struct demand *d)
{
    const uint64_t fields[] = {d->is_sequence, d->is_first, d->is_rationed,
                               d->peers, d->piece};
    enum err e = buf_add_u8(b, REQUEST_DEMAND);

    if (e == ERR_OK)
        e = buf_add(b, h->b, sizeof h->b);
    if (e == ERR_OK)
        e = buf_add_varints(b, fields, sizeof fields / sizeof *fields);
    for (size_t i = 0; e == ERR_OK && i < DEMAND_SETS; i++)
        e = range_spec_write(b, &d->sets[i]);
    return e;
}

static enum err read_set(struct cursor *c, size_t max_ranges,
                         struct ranges *out)
{
    enum err e = range_spec_read(c, out);

    return e == ERR_OK && out->len > max_ranges ? ERR_TOO_LARGE : e;
}

enum err demand_read(struct cursor *c, struct demand *out)
{
    enum err e = ERR_OK;

    if (!cursor_bool(c, &out->is_sequence) || !cursor_bool(c, &out->is_first) ||
        !cursor_bool(c, &out->is_rationed) || !cursor_varint(c, &out->peers) ||
        !cursor_varint(c, &out->piece))
        return ERR_PARSE;
    for (size_t i = 0; e == ERR_OK && i < DEMAND_SETS; i++)
        e = read_set(c, DEMAND_MAX_RANGES, &out->sets[i]);
    return e;
}

void grant_set_addrs(struct grant *g, size_t i, const struct node_addr *node)
{
    size_t len = 0;

    for (size_t k = 0; k < node->len && len < GRANT_MAX_ADDRS; k++)
        if (quic_detour_kind(&node->addrs[k]) == QUIC_NO_DETOUR)
            g->addrs[i].at[len++] = node->addrs[k];
    g->addrs[i].len = len;
}

void grant_get_peer(const struct grant *g, size_t i, struct node_addr *out)
{
    node_addr_init(out, &g->peers[i]);
    for (size_t k = 0; k < g->addrs[i].len; k++)
        (void)!node_addr_add(out, &g->addrs[i].at[k]);
}

static enum err write_addrs(struct buf *b, const struct grant *g)
{
    size_t len = g->peers_len;
    struct node_addr node;
    enum err e = ERR_OK;

    while (len > 0 && g->addrs[len - 1].len == 0)
        len--;
    for (size_t i = 0; e == ERR_OK && i < len; i++) {
        grant_get_peer(g, i, &node);
        e = node_addr_put_hints(b, NODE_ADDR_0_35, &node);
    }
    return e;
}

static enum err read_addrs(struct cursor *c, struct grant *g)
{
    struct node_addr node;
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < g->peers_len && cursor_left(c) > 0;
         i++) {
        node_addr_init(&node, &g->peers[i]);
        e = node_addr_take_hints(c, NODE_ADDR_0_35, &node);
        grant_set_addrs(g, i, &node);
    }
    return e;
}

enum err grant_write(struct buf *b, const struct grant *g)
{
    const uint64_t fields[] = {g->is_rationed, g->peers_len};
    enum err e = buf_add_varints(b, fields, sizeof fields / sizeof *fields);

    for (size_t i = 0; e == ERR_OK && i < g->peers_len; i++)
        e = buf_add(b, g->peers[i].b, NODE_ID_LEN);
    if (e == ERR_OK)
        e = range_spec_write(b, &g->units);
    return e == ERR_OK ? write_addrs(b, g) : e;
}

enum err grant_read(struct cursor *c, struct grant *out)
{
    uint64_t peers = 0;
    enum err e;

    if (!cursor_bool(c, &out->is_rationed) || !cursor_varint(c, &peers))
        return ERR_PARSE;
    if (peers > GRANT_MAX_PEERS)
        return ERR_TOO_LARGE;
    for (; out->peers_len < peers; out->peers_len++)
        if (!cursor_bytes(c, out->peers[out->peers_len].b, NODE_ID_LEN))
            return ERR_PARSE;
    e = read_set(c, GRANT_MAX_RANGES, &out->units);
    return e == ERR_OK ? read_addrs(c, out) : e;
}

/* ---- the request --------------------------------------------------------*/

void demand_query_cancel(struct demand_query *q)
{
    stream_abandon(&q->stream);
    buf_clear(&q->response);
}

static void finish_query(struct demand_query *q, enum err e)
{
    struct grant g = {0};
    struct cursor c;

    cursor_init(&c, q->response.ptr, q->response.len);
    if (e == ERR_OK)
        e = grant_read(&c, &g);
    demand_query_cancel(q);
    q->granted(e == ERR_OK ? &g : NULL, q->arg);
    ranges_clear(&g.units);
}

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct demand_query *q = arg;
    enum err e = len > 0 ? buf_add(&q->response, bytes, len) : ERR_OK;

    stream_consume(s, len);
    if (e != ERR_OK || fin)
        finish_query(q, e);
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    finish_query(arg, ERR_RESET);
}

static void on_closed(struct stream *s, enum err err, void *arg)
{
    struct demand_query *q = arg;

    q->stream = NULL;
}

static const struct stream_ops query_ops = {
    .data = on_data,
    .reset = on_reset,
    .closed = on_closed,
};

enum err demand_query_send(struct demand_query *q, struct conn *c,
                           const struct hash *h, const struct demand *d)
{
    struct buf request;
    enum err e;

    demand_query_cancel(q);
    if (!conn_is_extended(c))
        return ERR_UNSUPPORTED;
    buf_init(&q->response, GRANT_MAX_BYTES);
    buf_init(&request, REQUEST_MAX);
    e = demand_write(&request, h, d);
    if (e == ERR_OK)
        e = conn_open_stream(c, &query_ops, q, &q->stream);
    for (size_t at = 0; e == ERR_OK && at < request.len; at += STREAM_COPY_MAX)
        e = stream_send_copy(q->stream, request.ptr + at,
                             min_u64(request.len - at, STREAM_COPY_MAX));
    if (e == ERR_OK)
        stream_finish(q->stream);
    else
        demand_query_cancel(q);
    buf_clear(&request);
    return e;
}
