#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "cli/client/http.h"
#include "formats/json_text.h"

/* Base64 in pieces of any size, both ways, for what is too long to be held:
 * base/base64.h does the work.
 *
 * Thread: none of its own. A plain value, zeroed at the beginning; for one
 * direction only. */
struct base64_stream {
    uint8_t held[4]; /* bytes, or letters, that wait for others */
    size_t held_len;
    bool is_over; /* nothing may follow */
};

/* Append the letters of `bytes`. Errors as buf_add(). */
ERR_RESULT enum err base64_stream_put(struct base64_stream *s,
                                      struct slice bytes, struct buf *text);

/* The letters of what waits: the end of the text. */
ERR_RESULT enum err base64_stream_end(struct base64_stream *s,
                                      struct buf *text);

/* Take one letter; every fourth gives bytes. ERR_PARSE: it cannot stand
 * there. */
ERR_RESULT enum err base64_stream_take(struct base64_stream *s, char letter,
                                       uint8_t out[static 3], size_t *len_out);

/* The text is over: the last bytes. ERR_PARSE: in the middle of one. */
ERR_RESULT enum err base64_stream_finish(struct base64_stream *s,
                                         uint8_t out[static 3],
                                         size_t *len_out);

/* The letters of all `bytes`, appended to `text`. */
ERR_RESULT enum err base64_stream_all(struct slice bytes, struct buf *text);

/* Reader of the lines that `firn docs export` writes, or somebody else by the
 * same rule: an object on each line,
 *
 *     {"key":"a","value":"text"}      {"key_b64":"_wA","value_b64":"AAEC"}
 *     {"key":"a","delete":true}       any of them with "prefix":true
 *
 * A value that is not a string stands for its JSON text.
 *
 * Text is UTF-8; a byte that is none is refused with its line, as its encoding
 * can only be guessed.
 *
 * Of a value that is long only the beginning is read with its line; the rest
 * comes in pieces, so that no value needs memory.
 *
 * Thread: none of its own. */
#define DOC_LINE_VALUE ((size_t)16 * 1024) /* longer ones come in pieces */

struct entry_line {
    struct buf key;
    struct buf value;
    bool has_key, has_value;
    bool is_delete; /* no value: the key goes */
    bool is_prefix; /* and longer ones that begin so */
    bool is_long;   /* `value` is its beginning; see doc_lines_more() */
    bool is_empty;  /* nothing on the line */
};

struct doc_lines {
    http_read_fn *read; /* where the lines come from */
    void *arg;
    uint64_t number; /* of the line last read, from 1 on */

    /* private */
    uint8_t bytes[64 * 1024];
    size_t at, len;
    bool is_over;
    enum err failed; /* what `read` returned */
    bool is_open;    /* a long value is being read */
    bool is_base64;  /* and how it is written */
    struct base64_stream base64;
    bool is_json; /* it is not a string */
    struct json_scan json;
};

void doc_lines_init(struct doc_lines *r, http_read_fn *read, void *arg);
void doc_line_init(struct entry_line *l);
void doc_line_clear(struct entry_line *l);

/* The next line. What is left of a long value must have been read.
 *   ERR_NOT_FOUND  there is no more
 *   ERR_PARSE      it is not as above, `em` says why; the next one may be
 * or what `read` returned. */
ERR_RESULT enum err doc_lines_next(struct doc_lines *r, struct entry_line *l,
                                   struct errmsg *em);

/* More of a long value; *len_out = 0 at its end. ERR_PARSE as above. */
ERR_RESULT enum err doc_lines_more(struct doc_lines *r, void *out, size_t cap,
                                   size_t *len_out, struct errmsg *em);
