/* Decompresses an untrusted stream: gzip, xz, zstd, bzip2, lzip or lzma, recognized by its
 * first bytes.
 *
 * A file may consist of several streams of one format. The checks that the format contains
 * are verified. A decoder gets about UNPACK_MEMORY_MAX bytes at most.
 *
 * Thread: any that may block. The callbacks run in the calling thread. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"

#define UNPACK_MEMORY_LOG 28
#define UNPACK_MEMORY_MAX (UINT64_C(1) << UNPACK_MEMORY_LOG)

/* Returns the format, such as "gzip"; NULL for other content. `head` has the first
 * UNPACK_MAGIC_BYTES of a file, or all of a shorter one. */
#define UNPACK_MAGIC_BYTES 6
const char *unpack_detect(const void *head, size_t len);

struct unpack_config {
    /* Read up to `max` bytes; `*got` is 0 at the end. */
    enum err (*read)(void *arg, void *out, size_t max, size_t *got);
    /* Take the next bytes of the result, which belong at `offset`. The first piece of copied
     * input is what `read` has returned; other pieces are large, except for the last. */
    enum err (*write)(void *arg, const void *bytes, size_t len,
                      uint64_t offset);
    void *arg;
    bool copies;        /* do not decompress, whatever the content is */
    uint64_t max_bytes; /* of the result */
};

struct unpack_result {
    const char
        *compression; /* as of unpack_detect(); NULL: the input was copied */
    uint64_t size;
};

/* Read the input to its end. Input that is not compressed is copied. An error of a callback
 * is returned as it is, and leaves `em` unchanged.
 *   ERR_TRUNCATED  the input ends inside a stream
 *   ERR_PARSE      the input is damaged
 *   ERR_TOO_LARGE  the result exceeds `max_bytes`, or the decoder needs too much memory
 *   ERR_NOMEM */
ERR_RESULT enum err unpack_run(const struct unpack_config *cfg,
                               struct unpack_result *out, struct errmsg *em);

/* The steps of unpack_run(), with its errors, for a caller that pulls the result and needs no
 * `write`. `cfg` and `em` are borrowed until unpack_close(). */
struct unpacking;
ERR_RESULT enum err unpack_open(const struct unpack_config *cfg,
                                struct unpacking **out, struct errmsg *em);
/* The next piece of the result, which is valid until the next call. It is empty at the end. */
ERR_RESULT enum err unpack_next(struct unpacking *u, struct slice *out);
void unpack_close(struct unpacking *u); /* may be NULL */

/* Open a file without a name in the folder `dir`, for a result. The caller closes `*fd`.
 * Errors are those of the file system, and errno is set. */
ERR_RESULT enum err unpack_open_temp(const char *dir, int *fd);
