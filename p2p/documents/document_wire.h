/* The messages of a sync on the wire (docs/internals/protocol.md, "Documents"), and
 * ranges of entries in them.
 *
 * Thread: one at a time for frames and readers; the other functions have no
 * state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "documents/session.h"
#include "store/doc.h"

/* ---- ranges ------------------------------------------------------------*/

/* A range of entries: two identifiers (document, author, key) on a circle.
 *
 *     x = y   everything
 *     x < y   from x up to y, without y
 *     x > y   from x to the end, and from the beginning up to y
 *
 * A peer's bounds may lie outside the document; the selected entries never
 * do. */
struct id_range {
    struct slice x;
    struct slice y;
};

/* Bytes in order, the shorter first. */
int id_compare(const struct slice *a, const struct slice *b);

/* Is x < y? */
bool id_range_is_plain(const struct id_range *r);

/* The entries of the document in the range, in the order of the circle from x
 * on. Returns the number of spans, maybe 0; they borrow from the bounds. */
size_t id_range_spans(const struct id_range *r, const struct node_id *doc,
                      struct doc_span out[static 2]);

/* A copy with memory of its own, for id_range_clear(). ERR_NOMEM. */
ERR_RESULT enum err id_range_copy(const struct id_range *r,
                                  struct id_range *out);
void id_range_clear(struct id_range *r); /* zeroed is fine */

/* ---- writing a message -------------------------------------------------*/

/* A message, made part by part. Its head has the number of parts, so it is made
 * last. */
struct frame {
    struct buf body; /* the parts */
    uint64_t parts;
};

void frame_init(struct frame *f);
void frame_clear(struct frame *f);

/* Add our sum of a range. ERR_NOMEM, as for the next functions; then the frame
 * must not be used any more. */
ERR_RESULT enum err frame_add_sum(struct frame *f, const struct id_range *range,
                                  const struct hash *sum);

/* The entries of an item. */
struct frame_values {
    struct buf bytes;
    uint64_t len; /* entries */
};
ERR_RESULT enum err frame_value_add(struct frame_values *v,
                                    const struct doc_entry *e,
                                    const struct node_id *doc,
                                    enum content_status status);

/* `have_local`: the peer is not to answer with its entries of the range. */
ERR_RESULT enum err frame_add_item(struct frame *f,
                                   const struct id_range *range,
                                   const struct frame_values *v,
                                   bool have_local);

/* The bytes before the body: length, kind, number of parts; for an Init also
 * the document (else NULL). Returns their number. */
#define FRAME_HEAD_MAX (4 + 1 + NODE_ID_LEN + 10)
size_t frame_head(const struct frame *f, const struct node_id *init,
                  uint8_t out[static FRAME_HEAD_MAX]);

/* A complete message that refuses a sync. */
#define FRAME_ABORT_LEN 6
void frame_abort(enum sync_refusal why, uint8_t out[static FRAME_ABORT_LEN]);

/* ---- reading messages --------------------------------------------------*/

/* Reads messages part by part while their bytes come, because a peer may send a
 * whole document in one message.
 *
 *     INIT | SYNC | ABORT
 *        FINGERPRINT ...                      a range, and its sum at the peer
 *        ITEM  VALUE ...  ITEM_END ...        a range, and entries of it
 *     END
 *
 * Between calls it keeps at most one incomplete part. It allocates nothing by a
 * length or a count that a peer claims. */
enum part_kind {
    PART_INIT,        /* doc; the message in which the dialling side begins */
    PART_SYNC,        /* every other one */
    PART_ABORT,       /* refusal; no END follows */
    PART_FINGERPRINT, /* range, sum */
    PART_ITEM,        /* range, has_values; its values follow */
    PART_VALUE,       /* doc, entry, raw, status; or only is_long */
    PART_ITEM_END,    /* have_local */
    PART_END
};

/* Slices are borrowed until the next call. */
struct frame_part {
    enum part_kind kind;
    struct node_id doc;
    enum sync_refusal refusal;
    struct id_range range;
    struct hash sum;        /* as on the wire: with that of nothing mixed in */
    struct doc_entry entry; /* not checked; entry.h */
    struct slice raw;       /* the same as it came, for entry_read() */
    bool is_long;           /* its key was too long and has been skipped */
    enum content_status status;
    bool has_values; /* ITEM: as the peer claims */
    bool have_local; /* ITEM_END: the peer does not want our entries */
};

struct frame_reader {
    int state; /* private, all of it */
    uint64_t max_frame;
    uint64_t frame_left; /* bytes of the frame not yet used */
    uint64_t parts_left;
    uint64_t values_left;
    uint64_t skip_left;
    const uint8_t *in; /* fed and not used yet */
    size_t in_len;
    struct buf hold;   /* the beginning of a part that is not complete */
    bool is_hold_used; /* the last part was borrowed from it */
};

void frame_reader_init(struct frame_reader *r, uint64_t max_frame);
void frame_reader_clear(struct frame_reader *r);

/* The next bytes. To be called at first and after ERR_AGAIN; the bytes are
 * borrowed until the next ERR_AGAIN. */
void frame_reader_feed(struct frame_reader *r, const void *bytes, size_t len);

/* The next part.
 *   ERR_AGAIN      more bytes are needed
 *   ERR_TOO_LARGE  a message, a bound or the number of parts is above its limit
 *   ERR_PROTO      the message is malformed
 *   ERR_NOMEM      after these three the reader must not be used any more */
ERR_RESULT enum err frame_reader_next(struct frame_reader *r,
                                      struct frame_part *out);

/* Is it between two messages, where the stream may end? */
bool frame_reader_is_idle(const struct frame_reader *r);

/* ---- postcard ----------------------------------------------------------*/

/* These return ERR_TRUNCATED if the bytes end too early, because the rest may
 * come. */

/* ERR_PARSE: more than 64 bits. */
ERR_RESULT enum err postcard_varint(struct cursor *c, uint64_t *out);

/* Copy an array of fixed length. */
ERR_RESULT enum err postcard_array(struct cursor *c, void *out, size_t len);

/* A length and so many bytes, borrowed. ERR_TOO_LARGE: the length is above
 * `max`. */
ERR_RESULT enum err postcard_bytes(struct cursor *c, size_t max,
                                   struct slice *out);
