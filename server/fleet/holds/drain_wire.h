/* The messages of `/firn/drain/1`, which docs/internals/protocol.md specifies. The readers trust nothing.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "server/fleet/holds/losses.h"

#define DRAIN_MESSAGE_MAX ((size_t)512 << 10) /* bytes */
#define DRAIN_REASONS_MAX 1000                /* of one request */
#define DRAIN_EXCHANGE_MS 8000

/* The first byte of a request. */
enum drain_request {
    DRAIN_ASK_LOSSES = 1, /* what would the cluster lose with you? */
    DRAIN_ASK_HELD = 2,   /* do you keep this content, for these reasons? */
    DRAIN_TAKE = 3        /* the same; and if not, fetch and keep it */
};

enum drain_answer {
    ANSWER_MISSING,
    ANSWER_HELD,
    ANSWER_FETCHING,
    ANSWER_NO_SPACE,
    ANSWER_FAILED,
    ANSWER_CONFLICT,
    ANSWER_NO_DOCUMENT,
    ANSWER_COPY, /* STANDING_COPY, and the sender is not known to be draining */
    ANSWER_NO_DRAIN, /* STANDING_MISSING, and the same */
    ANSWER_COUNT
};

/* DRAIN_ASK_HELD and DRAIN_TAKE are a head, followed by reasons. `now_ms` is the sender's wall clock.
 * All writers fail as buf_add() does. */
ERR_RESULT enum err drain_write_head(struct buf *b, enum drain_request type,
                                     uint64_t now_ms);
ERR_RESULT enum err drain_write_reason(struct buf *b,
                                       const struct store_reason *r);
bool drain_read_head(struct cursor *c, enum drain_request *type,
                     uint64_t *now_ms);
bool drain_read_reason(struct cursor *c, struct store_reason *out);

/* Their response has one answer for each reason. `copied` is in bytes. */
ERR_RESULT enum err drain_write_answer(struct buf *b, enum drain_answer answer,
                                       uint64_t copied);
bool drain_read_answer(struct cursor *c, enum drain_answer *answer,
                       uint64_t *copied);

/* The response to DRAIN_ASK_LOSSES is empty if the node has not finished its inventory. The reader
 * returns ERR_AGAIN for that, or ERR_PROTO or ERR_NOMEM. The caller clears `out` in any case. */
ERR_RESULT enum err drain_write_losses(struct buf *b,
                                       const struct loss_list *l);
ERR_RESULT enum err drain_read_losses(struct slice response,
                                      struct loss_list *out);
