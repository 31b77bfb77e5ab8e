#include "blobs/send_status.h"

#include <string.h>

#include "base/clock.h"
#include "quic/conn.h"
#include "quic/stream.h"

/* ---- the format ---------------------------------------------------------*/

enum err send_status_write(struct buf *b, const struct send_status *s)
{
    const uint64_t fields[] = {s->cause, s->limit.scope, s->limit.bytes_per_s,
                               s->loss_ppm};

    return buf_add_varints(b, fields, sizeof fields / sizeof *fields);
}

enum err send_status_read(const uint8_t *bytes, size_t len,
                          struct send_status *out)
{
    uint64_t cause = 0, scope = 0, rate = 0, loss = 0;
    struct cursor c;

    cursor_init(&c, bytes, len);
    if (!cursor_varint(&c, &cause) || !cursor_varint(&c, &scope) ||
        !cursor_varint(&c, &rate) || !cursor_varint(&c, &loss) ||
        rate > BUCKET_MAX_RATE || loss > SEND_STATUS_PPM ||
        (cause == SEND_LIMIT && rate == 0))
        return ERR_PARSE;
    *out = (struct send_status){.loss_ppm = (uint32_t)loss};
    if (cause >= SEND_CAUSES || scope >= LIMIT_SCOPES)
        return ERR_OK;
    out->cause = (enum send_cause)cause;
    if (cause == SEND_LIMIT)
        out->limit = (struct limit_binding){(enum limit_scope)scope, rate};
    return ERR_OK;
}

/* ---- the request --------------------------------------------------------*/

static void on_data(struct stream *s, const uint8_t *bytes, size_t len,
                    bool fin, void *arg)
{
    struct status_query *q = arg;

    stream_consume(s, len);
    if (len > sizeof q->bytes - q->len) {
        stream_abandon(&q->stream);
        return;
    }
    if (len > 0)
        memcpy(q->bytes + q->len, bytes, len);
    q->len += len;
    if (!fin)
        return;
    if (send_status_read(q->bytes, q->len, &q->latest) == ERR_OK)
        q->latest_ms = clock_mono_ms();
    stream_abandon(&q->stream);
}

static void on_reset(struct stream *s, uint64_t code, void *arg)
{
    stream_abandon(&((struct status_query *)arg)->stream);
}

static void on_closed(struct stream *s, enum err err, void *arg)
{
    struct status_query *q = arg;

    q->stream = NULL;
}

static const struct stream_ops status_ops = {
    .data = on_data,
    .reset = on_reset,
    .closed = on_closed,
};

void status_query_send(struct status_query *q, struct conn *c)
{
    const uint8_t request = SEND_STATUS_REQUEST;

    if (q->stream != NULL || !conn_is_extended(c) ||
        conn_open_stream(c, &status_ops, q, &q->stream) != ERR_OK)
        return;
    q->len = 0;
    if (stream_send_copy(q->stream, &request, 1) == ERR_OK)
        stream_finish(q->stream);
    else
        stream_abandon(&q->stream);
}

void status_query_clear(struct status_query *q)
{
    stream_abandon(&q->stream);
    q->latest_ms = 0;
}
