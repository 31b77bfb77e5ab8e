/* Escaping of untrusted bytes for JSON strings and for log lines.
 *
 * The result is valid UTF-8 without C0, DEL or C1 control characters, which could steer
 * a terminal.
 *
 * Thread: any; no state. */
#pragma once

#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"

enum escape_style {
    ESCAPE_JSON,       /* \u001b, \" and \\; an invalid byte becomes '?' */
    ESCAPE_JSON_BYTES, /* the same, but an invalid byte shows its value */
    ESCAPE_PLAIN,      /* \x1b and \\; an invalid byte shows its value */
};

/* Escape as many complete characters of `*in` as fit into `size` bytes, and advance `*in`
 * past them. Returns the number of bytes written; `out` is not terminated. */
size_t escape_text(enum escape_style style, struct slice *in, char *out,
                   size_t size);

/* Append `text` as a quoted JSON string, in the style ESCAPE_JSON.
 * ERR_TOO_LARGE, ERR_NOMEM: a part of the string may have been appended. */
ERR_RESULT enum err escape_json_string(struct buf *out, struct slice text);

/* The value of a hexadecimal digit of either case, or -1. */
int hex_value(int c);
