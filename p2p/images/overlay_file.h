/* Checks whether the file of an overlay still exists.
 *
 * A file that is missing from its path proves nothing. It may have been moved, and the service is
 * confined: the directory may be private, hidden by the unit, or on a volume that is not mounted. A
 * file counts as deleted only if:
 *
 *   1. an earlier check found the very file that the client described by its id; and
 *   2. inotify has since reported the deletion, to a watch of the file or, if the file is not
 *      readable, of its directory; and
 *   3. no other file has taken its place, as a restored copy would; and
 *   4. the deletion did not directly follow a read, as it does in a move to another file system; and
 *   5. if the file was read within OVERLAY_COPY_MS and not written since, its directory has outlived it.
 *
 * A job that exports or inspects its overlay also reads and then deletes it. Conditions 4 and 5 therefore
 * do not apply to an overlay that is younger than OVERLAY_NEW_MS.
 *
 * Events have no time, so a read is recent until a check starts OVERLAY_MOVE_MS after the one that saw
 * it. A move of a directory copies all files before it deletes any, and deletes the directory last.
 * Deleting is faster than copying, so the directory must remain for as long as the time between the read
 * and the deletion, but at most for OVERLAY_REMOVE_MS.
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
#define OVERLAY_NEW_MS (UINT64_C(6) * 3600 * 1000)
#define OVERLAY_MOVE_MS 1000
#define OVERLAY_COPY_MS (UINT64_C(24) * 3600 * 1000)
#define OVERLAY_REMOVE_MS (UINT64_C(10) * 60 * 1000)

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
    bool awaits_own_close; /* inotify has yet to report that read */
    int watch; /* of inotify; 0: none. Several files may share it. */
    bool watches_directory;
    /* When a check saw a reader close the file, by the checks' clock; 0: no read counts. */
    uint64_t read_ms;
    bool is_read_recent;
    uint64_t
        proof_ms; /* when a reported deletion will count; 0: none is pending */
    /* The latest check neither found the file that an earlier one had found, nor had proof of its
     * deletion. Another file may be at the path. */
    bool may_be_elsewhere;
};

enum overlay_presence { OVERLAY_HIDDEN, OVERLAY_PRESENT, OVERLAY_DELETED };

struct checked_file {
    char
        path[OVERLAY_PATH_SIZE]; /* absolute; updated if the file was renamed */
    struct overlay_file file;
    bool is_new;                    /* see OVERLAY_NEW_MS */
    enum overlay_presence presence; /* the result */
    /* Set by the check that sees the deletion of a new overlay after a read. */
    bool may_have_moved;
};

/* Check and update the files. `inotify` is a non-blocking inotify descriptor, or -1. The call
 * consumes its events, so `files` must include every file that has a watch on it. `now_ms` is a
 * monotonic time, and not 0. */
void overlay_files_check(int inotify, struct checked_file *files, size_t len,
                         uint64_t now_ms);
