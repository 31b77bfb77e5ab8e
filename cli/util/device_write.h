/* Overwrites the start of a block device with sparse content.
 *
 * Whatever the caller skips, and every block of zeros, is zeroed with the device's own commands.
 * Long runs are zeroed last, because they can take minutes, during which a download would time
 * out. Bytes beyond the content are not changed.
 *
 * Errors are reported as in base/io.h.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/ranges.h"

/* Set `fd`, and zero the rest. */
struct device_writer {
    int fd;           /* borrowed */
    bool has_written; /* the previous content is no longer complete */

    uint8_t *run; /* gathers adjacent bytes; NULL: none yet */
    uint64_t run_at;
    size_t run_len;
    uint64_t end;        /* earlier bytes are written, or are in `zeros` */
    struct ranges zeros; /* for device_finish() */
    uint64_t unflushed;
};

/* Write `len` bytes at `offset`. Offsets must ascend, but the caller may start again with the
 * same content. */
ERR_RESULT enum err device_write(struct device_writer *w, const void *bytes,
                                 size_t len, uint64_t offset);

/* Zero what was skipped of the first `size` bytes, and flush the device.
 *   ERR_CANCELLED  interrupt_seen(); errno is not set */
ERR_RESULT enum err device_finish(struct device_writer *w, uint64_t size,
                                  bool has_bar);

void device_writer_clear(struct device_writer *w);
