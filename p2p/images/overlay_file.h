/* Checks whether the file of an overlay still exists.
 *
 * The service is confined, so a path that it cannot find proves nothing: the directory may be
 * private, hidden by the unit, or on a volume that is not mounted. A file counts as deleted only if:
 *
 *   1. an earlier check found the very file that the client described by its id; and
 *   2. the nearest directory above the path that still exists is the same directory as then, on the
 *      same mount as the file; and
 *   3. that directory can be listed, and does not have the file, or its directory, under a new name.
 *
 * A file's id is "INODE:SECONDS.NANOSECONDS" with its time of birth, as `stat -c %i:%.9W` prints it.
 * A client that does not know the id learns nothing about a path. No file is opened.
 *
 * Thread: any that may block, for as long as a network file system does. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "images/overlays.h"

#define OVERLAY_FILE_ID_SIZE 56
#define OVERLAY_FILE_DIRS 4

/* What is known about a file. The owner saves it between checks. */
struct overlay_file {
    char id[OVERLAY_FILE_ID_SIZE]; /* "": unknown */
    /* Fingerprints of the directories above the file, the nearest first; 0: unknown. Each is below
     * 2^63. */
    uint64_t dirs[OVERLAY_FILE_DIRS];
};

enum overlay_presence { OVERLAY_HIDDEN, OVERLAY_PRESENT, OVERLAY_DELETED };

/* Check the absolute `path`, and update `f`. If the file was renamed, `path` is updated too. */
enum overlay_presence overlay_file_check(char path[static OVERLAY_PATH_SIZE],
                                         struct overlay_file *f);
