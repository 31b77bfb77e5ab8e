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

/* Text as editors and shells save it, read as UTF-8: a byte order mark is
 * skipped, UTF-16 and UTF-32 are decoded, also without a mark if the text
 * begins with an ASCII character. Other bytes are passed on unchanged.
 *
 * Half a character in UTF-16 becomes a byte 0xFF, which UTF-8 never has, so
 * that the reader of the text refuses it at the right place. */
struct text_in {
    http_read_fn *read; /* where the bytes come from */
    void *arg;

    /* private */
    uint8_t raw[16 * 1024]; /* read and not passed on */
    size_t len;
    size_t unit;  /* bytes of the smallest character; 0: not known yet */
    iconv_t conv; /* with `unit` above 1 */
    bool is_over;
};

void text_in_init(struct text_in *t, http_read_fn *read, void *arg);
void text_in_clear(struct text_in *t);

/* An http_read_fn; `cap` is at least 4. ERR_UNSUPPORTED: the system cannot
 * decode the text; else what `read` returned. */
ERR_RESULT enum err text_in_read(void *arg, void *out, size_t cap,
                                 size_t *len_out);
