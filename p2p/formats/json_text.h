/* JSON that is read as it arrives, without a tree and in constant memory.
 *
 * Thread: any. Both structs start zeroed. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"

/* ---- one value ---------------------------------------------------------------*/

#define JSON_SCAN_DEPTH 64

/* Validates one value byte by byte. The members are private. */
struct json_scan {
    int state;
    unsigned depth;
    uint64_t
        objects;  /* a bit for each open object or array; set for an object */
    bool is_name; /* the string is the name of a member */
    const char *word; /* the rest of true, false or null */
    uint8_t held[4];  /* a UTF-8 character so far */
    size_t count;     /* of `held`, or of the digits of a \u escape */
};

enum json_step {
    JSON_STEP_KEEP,   /* the byte is part of the value */
    JSON_STEP_SPACE,  /* it is white space between tokens */
    JSON_STEP_END,    /* the value ended before this byte */
    JSON_STEP_INVALID /* also for a value nested deeper than JSON_SCAN_DEPTH */
};

/* `c` is a byte, or negative at the end of the input. */
enum json_step json_scan_byte(struct json_scan *s, int c);

/* ---- many objects ------------------------------------------------------------*/

/* Converts a file of objects to one object per line. The input may have a byte order mark, and one
 * of these forms:
 *
 *   objects in a row, each on one or more lines   an object keeps the number of its first line
 *   lists: [...] or {"items":[...], ...}          element N is on line N
 *
 * The objects are not validated. A broken one ends where the next line begins another, so that it
 * costs only itself. */
struct json_lines {
    bool is_list; /* the input began with a list */

    /* private */
    int place;
    uint8_t head[3]; /* the first bytes, which may be a byte order mark */
    size_t head_len, head_at;
    size_t matched, replayed; /* bytes of the beginning of a page */
    uint64_t depth;
    bool is_page, is_in_string, is_escaped, is_line_start, is_indented;
    uint8_t last;      /* byte outside strings and white space */
    uint64_t blank;    /* line breaks before the first object */
    uint64_t deferred; /* line breaks that follow the current object */
    uint64_t owed;     /* line breaks that are written next */
};

/* Convert bytes from `*in`, and advance it. Returns the number of bytes in `out`, which is 0 only
 * if more input is needed. `is_last`: no input follows `*in`. */
size_t json_lines_convert(struct json_lines *j, struct slice *in, bool is_last,
                          uint8_t *out, size_t cap);

/* Is a list open? At the end of the input, this means that the input is truncated. */
bool json_lines_is_open(const struct json_lines *j);
