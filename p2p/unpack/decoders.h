/* The four compression libraries behind one interface, for unpack.c.
 *
 * Thread: one at a time for each state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* A step advances the pointers and reduces the lengths, which are below 2 GiB. */
struct decoder_io {
    uint8_t *in, *out;
    size_t in_len, out_len;
    bool is_last; /* no input follows `in` */
    bool
        has_ended; /* result: a stream is complete, and all its output was returned */
};

struct decoder {
    const char *name;
    /* Does a stream begin here? `head` has UNPACK_MAGIC_BYTES bytes. */
    bool (*matches)(const uint8_t *head);
    void *(*open)(void); /* NULL: out of memory */
    /* ERR_PARSE, ERR_TOO_LARGE (memory limit), ERR_NOMEM */
    enum err (*step)(void *state, struct decoder_io *io);
    void (*close)(void *state);
    /* The format's own tool ignores other data after the last stream. */
    bool allows_trailer;
};

/* Returns NULL if the `len` bytes do not begin a known stream. */
const struct decoder *decoder_find(const void *head, size_t len);
