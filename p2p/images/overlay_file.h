/* Checks whether the file of an overlay still exists.
 *
 * A file that is missing from its path proves nothing. It may have been moved, and the service is
 * confined: the directory may be private, hidden by the unit, or on a volume that is not mounted. A
 * file counts as deleted only if:
 *
 *   1. an earlier check found the very file that the client described by its id; and
 *   2. inotify has since reported the deletion, to a watch of the file or, if the file is not
 *      readable, of its directory; and
 *   3. no other file has taken its place, as a restored copy would.
 *
 * A move to another file system is such a deletion too; see lifecycle/doubts.h.
 *
 * A file or a directory that is renamed within a directory that can be listed is found under its new
 * name.
 *
 * A file's id is "INODE:SECONDS.NANOSECONDS" with its time of birth, as `stat -c %i:%.9W` prints it.
 * A client that does not know the id learns nothing about a path.
 *
 * Thread: any that may block, for as long as a network file system does. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "images/overlay_header.h"
#include "images/overlays.h"

#define OVERLAY_FILE_ID_SIZE 56
#define OVERLAY_FILE_DIRS 4

/* The state of a file. The owner keeps the state between checks, and saves the first four fields. */
struct overlay_file {
    char id[OVERLAY_FILE_ID_SIZE]; /* "": unknown */
    /* Fingerprints of the directories above the file, the nearest first; 0: unknown. Each is below
     * 2^63. */
    uint64_t dirs[OVERLAY_FILE_DIRS];
    bool was_deleted; /* as inotify reported */
    uint64_t
        followed; /* for the owner: the header's fingerprint that it has applied, or 0 */
    struct overlay_header header;
    uint64_t
        header_ns; /* the file's ctime when `header` was read; 0: a read is due */
    int watch;     /* of inotify; 0: none. Several files may share it. */
    bool watches_directory;
    /* The latest check neither found the file that an earlier one had found, nor had proof of its
     * deletion. Another file may be at the path. */
    bool may_be_elsewhere;
};

enum overlay_presence { OVERLAY_HIDDEN, OVERLAY_PRESENT, OVERLAY_DELETED };

struct checked_file {
    char
        path[OVERLAY_PATH_SIZE]; /* absolute; updated if the file was renamed */
    struct overlay_file file;
    enum overlay_presence presence; /* the result */
    /* Set by the check that sees the deletion, even if another file has taken the path. */
    bool saw_deletion;
};

/* Check and update the files. `inotify` is a non-blocking inotify descriptor, or -1. The call
 * consumes its events, so `files` must include every file that has a watch on it. */
void overlay_files_check(int inotify, struct checked_file *files, size_t len);
