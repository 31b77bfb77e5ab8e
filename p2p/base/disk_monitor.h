/* Detects that a disk of the data directory has stopped responding. A process has one monitor.
 *
 * One thread probes the disks in turn, and a second one samples the first, so the verdict depends neither
 * on the loop nor on the store. Time is counted in samples: a process that was stopped or starved
 * of CPU time takes none. A probe that waits behind other requests is not a stall while the
 * block device completes requests of the same direction.
 *
 * Thread: any, except for starting and stopping. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

#define DISK_FOLDERS_MAX 5

/* `file` names a small existing file in `dir`. Only its timestamps change. `folders` ends with NULL,
 * and names folders of `dir`. One that is on another file system gets the file ".probe".
 * ERR_LIMIT, and the errors of open(). */
ERR_RESULT enum err disk_monitor_start(const char *dir, const char *file,
                                       const char *const *folders);
/* Waits for the current probe. Does nothing unless the monitor runs. */
void disk_monitor_stop(void);

#define DISK_SLOW_S 4
#define DISK_STALLED_S 14 /* longer than a snapshot freezes a file system */

/* Seconds for which the disk has made no progress; 0 without a monitor. Never blocks. */
unsigned disk_wait_s(void);

static inline bool disk_is_stalled(void)
{
    return disk_wait_s() >= DISK_STALLED_S;
}

struct disk_sample {
    uint64_t call; /* number of the probe's pending system call; 0: none */
    bool is_read;  /* of that call */
    uint64_t reads, writes; /* that the device has completed; 0: unknown */
};

/* Has the probe waited from one sample to the next without any progress? */
bool disk_has_waited(const struct disk_sample *before,
                     const struct disk_sample *now);
