/* Translates an HTTP/1.x response into the form of forward_wire.h: a head, then the body
 * without its framing.
 *
 * The response may come from a service, so it is untrusted. The result does not depend on how
 * its bytes are split. Interim responses (1xx) and trailers are dropped.
 *
 * Thread: any; one at a time for each parser. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"

/* Receives the head, or at most as many bytes of the body as were fed. The bytes are borrowed.
 * An error makes the response invalid. */
typedef enum err forward_output_fn(const uint8_t *bytes, size_t len, void *arg);

enum forward_parse_state {
    RESPONSE_HEAD,
    RESPONSE_BYTES,      /* `left` bytes of the body */
    RESPONSE_CHUNK_SIZE, /* a line with hex digits */
    RESPONSE_CHUNK,
    RESPONSE_CHUNK_END, /* the line end after a chunk */
    RESPONSE_TRAILER,   /* lines up to an empty one */
    RESPONSE_COMPLETE,  /* this state and the next ignore further bytes */
    RESPONSE_INVALID
};

struct forward_parser {
    enum forward_parse_state state;
    bool is_head; /* the request was HEAD; set by the owner */
    /* ---- */
    forward_output_fn *output;
    void *arg;
    struct buf text; /* the head, or one line of the framing */
    size_t line;     /* offset of the current line in `text` */
    size_t overhead; /* bytes since the last byte of the body */
    uint64_t left;   /* bytes of the body or chunk */
};

void forward_parser_init(struct forward_parser *p, forward_output_fn *output,
                         void *arg);
void forward_parser_clear(struct forward_parser *p);

/* More than FORWARD_HEAD_MAX consecutive bytes outside the body are invalid. */
void forward_parser_feed(struct forward_parser *p, const uint8_t *bytes,
                         size_t len);

/* The connection has ended in an orderly way. The state becomes one of the last two. */
void forward_parser_end(struct forward_parser *p);
