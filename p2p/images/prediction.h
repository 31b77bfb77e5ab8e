/* Prefetch prediction: learns which image VMs usually start from after a given image.
 * It does no I/O and reads no clock.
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

/* Predict the image that has most often followed the last one, at least three times.
 * Returns false if there is none, or if it was already predicted and has not started
 * since. */
bool prediction_next(struct prediction *h, struct hash *out);
