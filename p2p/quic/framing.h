/* Length-prefixed frames in the bytes of a stream.
 *
 * framing_split() takes a frame from bytes that the caller keeps. A framing_reader takes the pieces
 * that a stream delivers, and copies only a frame that spans several pieces. Neither touches the
 * stream, so flow control (stream_consume) stays with the caller.
 *
 * Thread: any; a reader belongs to one thread. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"

struct framing {
    enum {
        FRAMING_VARINT,
        FRAMING_U32BE
    } prefix;         /* the encoding of the length */
    size_t max_bytes; /* of a frame without its prefix */
};

/* Take the first frame from `in`. `out` borrows from `in` and excludes the prefix. On an error,
 * `in` is unchanged.
 *   ERR_AGAIN      the frame is incomplete
 *   ERR_TOO_LARGE  the length exceeds max_bytes
 *   ERR_PROTO      the length is malformed */
ERR_RESULT enum err framing_split(struct framing format, struct slice *in,
                                  struct slice *out);

/* The members are private. */
struct framing_reader {
    struct framing format;
    struct buf partial; /* at most one frame, with its prefix */
    bool
        is_returned; /* the caller has borrowed `partial` as a complete frame */
};

void framing_reader_init(struct framing_reader *r, struct framing format);
/* Free the buffer. The reader is then ready for another stream. */
void framing_reader_clear(struct framing_reader *r);

/* Take the next frame, and advance `in` past the bytes used. `out` is valid until the next call,
 * and no longer than the bytes of `in`.
 *   ERR_AGAIN  `in` is used up
 *   ERR_TOO_LARGE, ERR_PROTO, ERR_NOMEM  the stream cannot be read any further */
ERR_RESULT enum err framing_reader_next(struct framing_reader *r,
                                        struct slice *in, struct slice *out);

/* Has the reader received only a part of a frame? */
bool framing_reader_is_partial(const struct framing_reader *r);
