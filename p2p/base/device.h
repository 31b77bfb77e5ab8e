/* Reading a file from its device instead of the page cache.
 *
 * After a failed write-back, Linux keeps the unwritten pages and marks them clean. They outlive the
 * process, so only the device shows what a file will contain after a reboot. O_DIRECT reads it, and
 * evicts nothing that VMs need. If the file system refuses or ignores O_DIRECT, the range is evicted
 * and then read. The kernel evicts no mapped page, so callers first release their maps of the range.
 * OpenZFS may respond from its own cache in either case.
 *
 * Thread: any but the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/ranges.h"

#define DEVICE_ALIGN 4096 /* bytes */

struct device_reader {
    int fd;
    uint8_t *window;     /* replaces the kernel's read-ahead */
    uint64_t begin, end; /* of the bytes in the window */
    uint64_t limit;      /* read-ahead stops here */
    uint64_t failed_end; /* of the latest window with a read error */
    bool ignores_direct; /* O_DIRECT may read the page cache */
};

/* Widen a range of bytes to the units in which the kernel may cache a file. */
struct range device_round_to_folios(uint64_t begin, uint64_t end);

/* Open `name` in the directory `dir`, for reads that end at byte `limit` or earlier. Call
 * device_close() even after an error. ERR_NOMEM, and the errors of openat(). */
ERR_RESULT enum err device_open(struct device_reader *r, int dir,
                                const char *name, uint64_t limit);
void device_close(struct device_reader *r);

/* Returns false if some of the bytes are unreadable or beyond the end of the file. */
bool device_read(struct device_reader *r, uint64_t offset, uint8_t *out,
                 size_t len);

/* Does the device have, in `name`, the bytes [begin, end) that a plain read of `fd` returns? The
 * holes of `fd` are skipped. False after any error. */
bool device_matches(int dir, const char *name, int fd, uint64_t begin,
                    uint64_t end);

/* Write the file back, and drop its pages unless they are mapped. Descriptors that are already open
 * still report a failed write at their next flush. */
void device_evict(int dir, const char *name);
