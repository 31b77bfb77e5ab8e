/* Prefetch prediction: learns which image is usually booted after a given image. The module
 * does no I/O and reads no clock.
 *
 * Thread: any, one at a time. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/map.h"
#include "crypto/hash.h"

struct prediction {
    struct map pairs; /* pair of hashes -> struct image_sequence */
    struct hash last;
    uint64_t last_ms;
    bool has_last;
    uint64_t used; /* predictions that turned out correct */
};

void prediction_init(struct prediction *h);
void prediction_clear(struct prediction *h);

/* Record that a VM starts from this image. If memory runs out, the sequence is not
 * counted. */
void prediction_record(struct prediction *h, uint64_t now_ms,
                       const struct hash *image);

/* Predict the image that has most often followed the last recorded image. The sequence must
 * have occurred at least three times. Returns false if no image qualifies. Also returns false if
 * the image was already predicted and no VM has started from it since. */
bool prediction_next(struct prediction *h, struct hash *out);
