/* Writes content as a delta, in one pass.
 *
 *     delta_encoder_new -> for each body: delta_encoder_begin -> delta_encode ...
 *
 * The time between two calls of delta_encode() counts as waiting for the link. The slower the link,
 * the higher is the level of compression.
 *
 * Thread: one at a time. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define DELTA_BODY_MIN 8192 /* the lowest limit for the bytes of a body */

struct base_index;
struct delta_encoder;

struct delta_source {
    /* Read up to `cap` bytes; *len = 0 at the end. */
    enum err (*read)(void *arg, void *out, size_t cap, size_t *len);
    /* Move behind the hole at the current position, and return its length, or 0. If this is NULL,
     * the source is a stream: it becomes a single body, which ends with its hash. */
    uint64_t (*skip_hole)(void *arg);
    void (*rewind)(void *arg); /* of a stream; runs before each body */
    void *arg;
};

/* Bytes of all bodies so far. */
struct delta_totals {
    uint64_t data; /* of content, without zeros and repetitions */
    uint64_t sent;
};

/* `source` is copied. ERR_NOMEM */
ERR_RESULT enum err delta_encoder_new(const struct delta_source *source,
                                      struct delta_encoder **out);
void delta_encoder_free(struct delta_encoder *enc); /* may be NULL */

/* Begin a body of at most `max_bytes`, with the source at `offset` of the content. `base` is
 * borrowed, and may be NULL. The body may end before the content does, and the source is then
 * ahead of it. */
void delta_encoder_begin(struct delta_encoder *enc,
                         const struct base_index *base, uint64_t offset,
                         uint64_t max_bytes);

/* Write the next bytes of the body; *len = 0 at its end. ERR_NOMEM, and the errors of the source. */
ERR_RESULT enum err delta_encode(struct delta_encoder *enc, void *out,
                                 size_t cap, size_t *len);

/* The amount of encoded content, and its cost. */
struct delta_totals delta_encoder_totals(const struct delta_encoder *enc);
