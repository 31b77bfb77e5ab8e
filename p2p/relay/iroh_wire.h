/* The frames of iroh's relay protocol, versions 1 and 2. Each WebSocket message is one frame.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/key.h"

#define IROH_PATH "/relay"
#define IROH_PROTOCOLS "iroh-relay-v2, iroh-relay-v1"

#define IROH_CHALLENGE_LEN 16
#define IROH_PING_LEN 8
#define IROH_LOGIN_LEN (1 + NODE_ID_LEN + 1 + KEY_SIG_LEN)
#define IROH_SEND_HEAD_LEN (1 + NODE_ID_LEN + 1)
#define IROH_SEND_MAX 65536 /* bytes of a frame */
/* Larger than any frame that a server forwards, so that a peer cannot break the connection. */
#define IROH_RECEIVE_MAX (128u << 10)

enum iroh_frame_type {
    IROH_FRAME_CHALLENGE = 0x00,
    IROH_FRAME_LOGIN = 0x01,
    IROH_FRAME_ACCEPTED = 0x02,
    IROH_FRAME_REFUSED = 0x03,
    IROH_FRAME_SEND = 0x04,
    IROH_FRAME_DATAGRAM = 0x06,
    IROH_FRAME_BATCH = 0x07,
    IROH_FRAME_PEER_LEFT = 0x08,
    IROH_FRAME_PING = 0x09,
    IROH_FRAME_PONG = 0x0a,
    IROH_FRAME_HEALTH = 0x0b,
    IROH_FRAME_RESTART = 0x0c,
    IROH_FRAME_STATUS = 0x0d
};

/* The first byte in the body of IROH_FRAME_STATUS. */
enum { IROH_STATUS_HEALTHY, IROH_STATUS_DUPLICATE, IROH_STATUS_THROTTLED };

struct iroh_frame {
    enum iroh_frame_type type;
    struct node_id source; /* of datagrams; it need not be a valid key */
    size_t segment;        /* the size of each datagram except the last */
    struct slice body;     /* the datagrams, the text, or all after the type */
};

/* Decode a frame of a server. `out` borrows from `message`.
 *   ERR_PROTO  a server does not send this type, or the length is wrong */
ERR_RESULT enum err iroh_read_frame(struct slice message,
                                    struct iroh_frame *out);
/* Remove the first datagram from a frame. Returns false if none is left. */
bool iroh_take_datagram(struct iroh_frame *f, struct slice *out);

void iroh_put_login(const struct key *key,
                    const uint8_t challenge[static IROH_CHALLENGE_LEN],
                    uint8_t out[static IROH_LOGIN_LEN]);
/* Append a frame. ERR_TOO_LARGE, ERR_NOMEM: a part may have been appended. */
ERR_RESULT enum err iroh_put_datagram(struct buf *out, const struct node_id *to,
                                      struct slice datagram);
