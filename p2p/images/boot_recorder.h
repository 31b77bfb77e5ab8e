/* Records the boot profile of one disk: the parts that a VM reads while it boots.
 *
 *     boot_recorder_init -> boot_recorder_read ... -> boot_recorder_list -> clear
 *
 * Recording lasts BOOT_MS from the first read. A run of sequential reads is recorded only up to
 * BOOT_RUN_MAX bytes. A longer run means that the disk is being copied or checked. Ordinary
 * read-ahead handles that case.
 *
 * Thread: any, one at a time. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/ranges.h"

#define BOOT_MS 120000
#define BOOT_MAX_BYTES (256u << 20)
#define BOOT_RUN_MAX (8u << 20)
#define BOOT_RUNS 16 /* runs that are tracked concurrently */

struct boot_run {
    uint64_t begin, end; /* byte offsets; equal if the slot is unused */
    uint64_t last_read;  /* sequence number of the run's last read */
};

struct boot_recorder {
    /* The groups that were read, each of TREE_GROUP bytes. */
    struct ranges groups;
    uint64_t count; /* number of groups */
    uint64_t begin_ms;
    bool has_begun;
    struct boot_run runs[BOOT_RUNS];
    uint64_t reads; /* number of reads */
};

void boot_recorder_init(struct boot_recorder *b);
void boot_recorder_clear(struct boot_recorder *b);

/* Record a read of `len` bytes at `offset`. If this returns ERR_NOMEM, the read was not
 * recorded. */
ERR_RESULT enum err boot_recorder_read(struct boot_recorder *b, uint64_t now_ms,
                                       uint64_t offset, uint64_t len);

/* Has the recording reached its time or size limit? */
bool boot_recorder_is_over(const struct boot_recorder *b, uint64_t now_ms);

/* Store the profile in `out` as at most `max` sorted byte ranges; `max` must be at least 1. If more
 * than `max` ranges were recorded, the ranges with the smallest gaps between them are merged. Each
 * range ends at a multiple of TREE_GROUP, so the last one may extend past the end of the image. May
 * fail with ERR_NOMEM. */
ERR_RESULT enum err boot_recorder_list(const struct boot_recorder *b,
                                       size_t max, struct ranges *out);
