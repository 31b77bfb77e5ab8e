#include "relay/iroh_wire.h"

#include <string.h>

#include "base/byte_order.h"
#include "base/minmax.h"
#include "crypto/blake3.h"

#define LOGIN_CONTEXT "iroh-relay handshake v1 challenge signature"
#define RESTART_LEN 8

static bool read_datagrams(struct cursor *c, struct iroh_frame *f)
{
    uint8_t ecn, segment[2] = {0};

    if (!cursor_bytes(c, f->source.b, NODE_ID_LEN) || !cursor_u8(c, &ecn) ||
        (f->type == IROH_FRAME_BATCH &&
         !cursor_bytes(c, segment, sizeof segment)))
        return false;
    f->segment = (size_t)get_be(segment, sizeof segment);
    if (f->segment == 0)
        f->segment = cursor_left(c);
    return cursor_slice(c, cursor_left(c), &f->body);
}

static bool read_body(struct iroh_frame *f)
{
    struct cursor c;

    cursor_init(&c, f->body.ptr, f->body.len);
    switch (f->type) {
    case IROH_FRAME_CHALLENGE:
        return f->body.len == IROH_CHALLENGE_LEN;
    case IROH_FRAME_ACCEPTED:
        return f->body.len == 0;
    case IROH_FRAME_REFUSED:
        return cursor_sized(&c, IROH_RECEIVE_MAX, &f->body);
    case IROH_FRAME_DATAGRAM:
    case IROH_FRAME_BATCH:
        return read_datagrams(&c, f);
    case IROH_FRAME_PEER_LEFT:
        return f->body.len == NODE_ID_LEN;
    case IROH_FRAME_PING:
    case IROH_FRAME_PONG:
        return f->body.len == IROH_PING_LEN;
    case IROH_FRAME_HEALTH:
        return true;
    case IROH_FRAME_RESTART:
        return f->body.len == RESTART_LEN;
    case IROH_FRAME_STATUS:
        return f->body.len > 0;
    default:
        return false;
    }
}

enum err iroh_read_frame(struct slice message, struct iroh_frame *out)
{
    if (message.len == 0)
        return ERR_PROTO;
    *out = (struct iroh_frame){.type = message.ptr[0],
                               .body = {message.ptr + 1, message.len - 1}};
    return read_body(out) ? ERR_OK : ERR_PROTO;
}

bool iroh_take_datagram(struct iroh_frame *f, struct slice *out)
{
    size_t len = (size_t)min_u64(f->segment, f->body.len);

    if (len == 0)
        return false;
    *out = (struct slice){f->body.ptr, len};
    f->body = (struct slice){f->body.ptr + len, f->body.len - len};
    return true;
}

/* The node signs a derived value, so that a server cannot choose the signed bytes. */
void iroh_put_login(const struct key *key,
                    const uint8_t challenge[static IROH_CHALLENGE_LEN],
                    uint8_t out[static IROH_LOGIN_LEN])
{
    struct hash derived;

    blake3_derive_key(LOGIN_CONTEXT, challenge, IROH_CHALLENGE_LEN, &derived);
    out[0] = IROH_FRAME_LOGIN;
    memcpy(out + 1, key->id.b, NODE_ID_LEN);
    out[1 + NODE_ID_LEN] = KEY_SIG_LEN;
    key_sign(key, derived.b, sizeof derived.b, out + 2 + NODE_ID_LEN);
}

enum err iroh_put_datagram(struct buf *out, const struct node_id *to,
                           struct slice datagram)
{
    uint8_t head[IROH_SEND_HEAD_LEN] = {IROH_FRAME_SEND}; /* without ECN */
    enum err e;

    memcpy(head + 1, to->b, NODE_ID_LEN);
    e = buf_add(out, head, sizeof head);
    return e == ERR_OK ? buf_add(out, datagram.ptr, datagram.len) : e;
}
