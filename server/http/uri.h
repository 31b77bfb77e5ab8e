#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* The target of a request, taken apart and decoded strictly.
 *
 *     /api/v1/tags/a%2Fb?limit=10   segments "api" "v1" "tags" "a/b"
 *
 * Refused: a percent sign without two hex digits, a zero byte or a control
 * character, bytes that are no UTF-8, too many parts. Segments are split
 * before they are decoded, so an encoded slash stays inside its segment, and
 * "." and ".." are names like any other. What follows URI_MAX_SEGMENTS of them
 * is left as it came: it may stand for any bytes, see uri_bytes(). So are the path of a
 * file in a collection and the path of a call to another node, behind the fourth segment.
 * The same applies to the name after /api/v1/files/, and the parameters of /api/v1/files that are parts of
 * names may have any bytes but NUL.
 * The query of a call of a service is not parsed.
 *
 * Thread: any; no state. */
#define URI_MAX 8192
#define URI_MAX_SEGMENTS 5
#define URI_MAX_PARAMS 16

struct uri_param {
    const char *name;
    const char *value; /* "" when there was none */
};

struct uri {
    char *text;            /* owns what the others point into */
    const char *authority; /* of the absolute form; NULL for "/path" */
    bool is_asterisk;      /* "OPTIONS *" */
    size_t segments_len;   /* 0 for "/" */
    const char *segments[URI_MAX_SEGMENTS];
    const char *rest; /* behind their last slash, not decoded; NULL: nothing */
    const char *decoded; /* the path after its first slash; NULL: not text */
    bool has_query;
    size_t params_len;
    struct uri_param params[URI_MAX_PARAMS];
};

/* ERR_TOO_LARGE: longer than URI_MAX. ERR_PARSE: `em` says what is wrong.
 * ERR_NOMEM. On ERR_OK clear it with uri_clear(). */
ERR_RESULT enum err uri_parse(const char *target, struct uri *out,
                              struct errmsg *em);
void uri_clear(struct uri *u);

/* Decode percent signs into any bytes; `out` has room for strlen(text) of them
 * and may be `text` itself. ERR_PARSE: one without two hex digits. */
ERR_RESULT enum err uri_bytes(const char *text, uint8_t *out, size_t *len);

/* The decoded path from the segment `first` to its end, with all slashes. NULL if that is
 * not text. */
const char *uri_path_from(const struct uri *u, size_t first);

/* A generated client encodes a path that it passes as one segment: "a%2Fb%252Fc?q" for
 * "a/b%2Fc?q". Undo this in place, once. Only "%2F" and "%25" are decoded, so the result
 * is still a request target with the same query. */
void uri_unfold(char *target);

/* The value of a parameter, NULL when absent. */
const char *uri_param(const struct uri *u, const char *name);

/* Length of the UTF-8 character at `text`; 0 when there is none, or a control
 * character. */
size_t uri_char_len(const char *text);

/* Is this UTF-8 without control characters? */
bool uri_is_text(const char *s);

/* The headers Range and Content-Range (RFC 9110, section 14).
 *
 * Thread: any; no state. */
/* More ranges than this count as none: nobody needs them, and the answer
 * would cost more than the whole. */
#define BYTE_RANGES_MAX 32

struct byte_range {
    uint64_t begin;
    uint64_t end;
};

enum byte_ranges_kind {
    BYTE_RANGES_NONE,  /* no range, or not one to heed: answer the whole */
    BYTE_RANGES_SOME,  /* `len` of them, in the order asked, none empty */
    BYTE_RANGES_BEYOND /* well written, but nothing of it exists: 416 */
};

struct byte_ranges {
    size_t len;
    struct byte_range at[BYTE_RANGES_MAX];
};

/* Read a header's value for content of `size` bytes. */
enum byte_ranges_kind byte_ranges_parse(const char *header, uint64_t size,
                                        struct byte_ranges *out);

/* Does a request whose Content-Range has this value bring all of its content?
 * `len` is the length of its body, NULL when it is not known before. */
bool content_range_is_whole(const char *header, const uint64_t *len);
