/* Writes a zip file as a stream, without compression.
 *
 *     zip_init -> (zip_begin -> zip_write ... -> zip_end) ... -> zip_finish -> zip_clear
 *
 * The checksum of a file is known only after its data. Readers of streams, such
 * as Java's ZipInputStream, accept that only for deflated entries, whose end
 * they can find. Files are therefore written as deflate's uncompressed blocks.
 * libarchive cannot do that, and its fastest compression is slower than a LAN.
 *
 * Every function appends to the buffer given to zip_init(), and fails only as
 * buf_add() does. After a failure, only zip_clear() may follow.
 *
 * Thread: one at a time. */
#pragma once

#include <stdint.h>
#include <time.h>

#include "base/buf.h"
#include "base/err.h"
#include "formats/manifest.h"

struct zip_writer {
    struct buf *out;      /* private, like all members */
    struct buf directory; /* the central directory so far */
    uint64_t offset;      /* bytes written */
    uint64_t entries;
    enum err err; /* the first failure */

    /* The current entry, which the remaining fields describe. */
    const struct manifest_entry *entry;
    time_t time;
    uint64_t header_at, size, done;
    uint32_t crc;
};

/* `out` is borrowed; the caller may empty it between calls. */
void zip_init(struct zip_writer *z, struct buf *out);
/* Also accepts a zeroed struct. */
void zip_clear(struct zip_writer *z);

/* `entry` is borrowed until zip_end(). `size` is the number of bytes that
 * zip_write() will get: 0 for a folder or a link. */
ERR_RESULT enum err zip_begin(struct zip_writer *z,
                              const struct manifest_entry *entry, uint64_t size,
                              time_t time);
ERR_RESULT enum err zip_write(struct zip_writer *z, const uint8_t *bytes,
                              size_t len);
ERR_RESULT enum err zip_end(struct zip_writer *z);

/* Writes the central directory. */
ERR_RESULT enum err zip_finish(struct zip_writer *z);
