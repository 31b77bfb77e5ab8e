/* A reader that converts text to UTF-8.
 *
 * Thread: any. */
#pragma once

#include <iconv.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/client/http.h"

/* Reads text as UTF-8, in whichever encoding an editor or shell saved it. A
 * byte order mark is skipped. UTF-16 and UTF-32 are decoded, even without a
 * mark if the text begins with an ASCII character. Other input passes through
 * unchanged.
 *
 * An invalid UTF-16 sequence becomes the byte 0xFF, which is never valid in
 * UTF-8, so the consumer reports the error at the right position. */
struct text_in {
    http_read_fn *read; /* the source of the bytes */
    void *arg;

    /* private */
    uint8_t raw[16 * 1024]; /* buffered input */
    size_t len;
    size_t unit;  /* bytes per code unit; 0: not known yet */
    iconv_t conv; /* valid if `unit` is greater than 1 */
    bool is_over;
};

void text_in_init(struct text_in *t, http_read_fn *read, void *arg);
void text_in_clear(struct text_in *t);

/* An http_read_fn; `cap` must be at least 4. Errors are those of `read`, and
 * ERR_UNSUPPORTED if the system cannot decode the encoding. */
ERR_RESULT enum err text_in_read(void *arg, void *out, size_t cap,
                                 size_t *len_out);
