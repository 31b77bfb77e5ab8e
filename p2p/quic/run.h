/* A run: consecutive received bytes of one stream, in a buffer that can change its owner.
 *
 * Thread: one at a time. */
#pragma once

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"

#define RUN_SIZE (1u << 20) /* the capacity of a run for bulk data */
#define RUN_PREFETCH 1536   /* bytes; one Ethernet packet */

struct run {
    struct list node;
    size_t cap, len;
    size_t at; /* bytes that the reader has taken */
    uint8_t bytes[];
};

/* Returns an empty run, or NULL without memory. Release it with free(). */
static inline struct run *run_new(size_t cap)
{
    struct run *r = malloc(sizeof *r + cap);

    if (r != NULL)
        *r = (struct run){.cap = cap};
    return r;
}

/* Returns the number of bytes that fitted. */
static inline size_t run_append(struct run *r, const uint8_t *bytes, size_t len)
{
    if (len > r->cap - r->len)
        len = r->cap - r->len;
    memcpy(r->bytes + r->len, bytes, len);
    r->len += len;
    /* Another core has read this buffer last. Its next lines arrive during the next decryption. */
    for (size_t at = r->len; at < r->len + RUN_PREFETCH && at < r->cap;
         at += 64)
        __builtin_prefetch(r->bytes + at, 1);
    return len;
}
