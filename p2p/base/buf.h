/* Two ways to touch bytes: a growing buffer with a ceiling, and a bounded
 * reader over foreign bytes.
 *
 * Thread: none of its own. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/err.h"

/* Borrowed bytes. */
struct slice {
    const uint8_t *ptr;
    size_t len;
};

/* The bytes of a string, without its NUL. */
static inline struct slice slice_of_string(const char *text)
{
    return (struct slice){(const uint8_t *)text, strlen(text)};
}

/* In byte order, with the result of memcmp(); a prefix sorts first. */
int slice_compare(struct slice a, struct slice b);
bool slice_has_prefix(struct slice s, struct slice prefix);
bool slice_equal(struct slice a, struct slice b);

/* A buffer that grows up to `max` bytes: len <= cap <= max. */
struct buf {
    uint8_t *ptr;
    size_t len;
    size_t cap;
    size_t max; /* refuse to grow beyond; set by buf_init */
};

void buf_init(struct buf *b, size_t max);
void buf_clear(struct buf *b); /* frees; the buffer may be used again */

/* Each appends or fails without changing the buffer.
 *   ERR_TOO_LARGE  the ceiling would be passed
 *   ERR_NOMEM      out of memory */
ERR_RESULT enum err buf_reserve(struct buf *b, size_t more);
ERR_RESULT enum err buf_add(struct buf *b, const void *bytes, size_t len);
ERR_RESULT enum err buf_add_u8(struct buf *b, uint8_t v);
ERR_RESULT enum err buf_add_u64le(struct buf *b, uint64_t v);
ERR_RESULT enum err buf_printf(struct buf *b, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Remove `len` bytes from the front (len <= b->len). */
void buf_drop_front(struct buf *b, size_t len);

/* Write it to a file that only the owner may read, all of it or nothing. It is on disk
 * when this returns. ERR_IO, ERR_NO_SPACE, ERR_ACCESS */
ERR_RESULT enum err buf_save(const struct buf *b, const char *path);

/* A reader that cannot leave its bytes. After the first failed read every
 * further read fails as well, so a parser may check once at the end. */
struct cursor {
    const uint8_t *ptr;
    const uint8_t *end;
    bool failed;
};

/* The bytes are borrowed; NULL is fine for none. */
void cursor_init(struct cursor *c, const void *bytes, size_t len);
size_t cursor_left(const struct cursor *c);

/* Each false (and c->failed set, *out left alone) when too few bytes are
 * left or the encoding is wrong. */
bool cursor_u8(struct cursor *c, uint8_t *out);
bool cursor_u64le(struct cursor *c, uint64_t *out);
bool cursor_bytes(struct cursor *c, void *out, size_t len); /* copies */
bool cursor_slice(struct cursor *c, size_t len, struct slice *out);

/* LEB128 unsigned varint as postcard has it : at most 10 bytes,
 * refused when it overflows 64 bits. */
bool cursor_varint(struct cursor *c, uint64_t *out);
ERR_RESULT enum err buf_add_varint(struct buf *b, uint64_t v);
/* A postcard boolean or option, and a postcard u16. A value out of range does not set `failed`. */
bool cursor_bool(struct cursor *c, bool *out);
bool cursor_varint_u16(struct cursor *c, uint16_t *out);
/* So many in a row. */
bool cursor_varints(struct cursor *c, uint64_t *out, size_t len);
ERR_RESULT enum err buf_add_varints(struct buf *b, const uint64_t *v,
                                    size_t len);

/* A varint length, followed by that many bytes; at most `max` when reading. A failed append may
 * leave the length in the buffer. */
bool cursor_sized(struct cursor *c, size_t max, struct slice *out);
ERR_RESULT enum err buf_add_sized(struct buf *b, const void *bytes, size_t len);
