/* Prefetch prediction: learns which image is usually booted after a given image. It counts names,
 * so a sequence outlasts the versions that formed it. The module does no I/O and reads no clock.
 *
 * Thread: any, one at a time. */
#pragma once

#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "images/image_name.h"

/* A further sequence replaces the one that has not occurred for the longest time. */
#define PREDICTION_SEQUENCES_MAX 1024

struct image_sequence {
    char first[IMAGE_NAME_SIZE], next[IMAGE_NAME_SIZE];
    unsigned times;
    /* The caller maintains the fields below. */
    char selector
        [IMAGE_NAME_SIZE]; /* a version or channel of `next`; initially IMAGE_LATEST */
    struct hash prefetched; /* zero: none; not saved */
};

/* A zeroed struct is empty. A pointer to a sequence is valid until the next change. */
struct prediction {
    struct image_sequence *at; /* the most recent last */
    size_t len, cap;
    char last[IMAGE_NAME_SIZE]; /* the image of the latest boot, or "" */
    uint64_t last_ms;
};

void prediction_clear(struct prediction *p);

/* Record that a VM boots from the image with this valid name. Returns the sequence that the boot
 * completes, or NULL if there is none or memory runs out. */
struct image_sequence *prediction_record(struct prediction *p, uint64_t now_ms,
                                         const char *name);

/* The most frequent sequence that begins with the latest boot, or NULL unless it has occurred at
 * least three times. */
struct image_sequence *prediction_next(struct prediction *p);

/* Append a line "FIRST NEXT SELECTOR TIMES" for each sequence. The errors are those of buf_printf(). */
ERR_RESULT enum err prediction_format(const struct prediction *p,
                                      struct buf *out);
/* Add the sequence of one such line, which is untrusted and is modified. ERR_CORRUPT, ERR_NOMEM */
ERR_RESULT enum err prediction_parse_line(struct prediction *p, char *line);
