/* Replacing the data of a stopped node with a copy of a backup.
 *
 *     lock -> copy and check the database and keys -> copy and check the blobs -> flush -> switch
 *
 * The former data moves into a subdirectory of the data directory; files that no node creates stay.
 * After a failure, it is in its place again. After a crash, the node either has its former data or refuses to start, until the
 * restore is repeated.
 *
 * Thread: any; blocks. */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/id.h"
#include "store/backup.h"

/* The data directory, and its subdirectories that can be on other file systems. */
#define RESTORE_PLACES_MAX 6
#define RESTORE_PATH_SIZE (PATH_MAX + 64)

enum restore_phase { RESTORE_COPYING, RESTORE_VERIFYING };

struct restore {
    const char
        *from;      /* a backup, or a copy of a stopped node's data directory */
    const char *to; /* a data directory; it is created if it is missing */
    bool accepts_damage;
    bool (*is_stopped)(void); /* called often */
    /* Called often, with bytes. `done` never exceeds `total`. */
    void (*on_progress)(void *arg, enum restore_phase phase, uint64_t done,
                        uint64_t total);
    void *arg;
    /* Checks a file with consistent keys, and returns ERR_MISMATCH if it is damaged. */
    enum err (*check_dump)(const char *path);

    /* results */
    struct node_id id;
    uint64_t backup_ms;    /* Unix time of the backup's database */
    uint64_t blobs, bytes; /* without those of documents */
    bool is_member;        /* of a cluster */
    bool is_created;       /* `to` did not exist */
    /* The directories with the former data; the first one is in `to`. */
    char former[RESTORE_PLACES_MAX][RESTORE_PATH_SIZE];
    size_t former_len;
    bool has_former_id;
    struct node_id former_id;
    uint64_t earlier; /* directories with the former data of earlier restores */
    /* Files and blobs that are damaged or missing in `from`. */
    struct backup_omissions damaged;
    /* Blobs that the node kept, but that were incomplete at the time of the backup. */
    struct backup_omissions incomplete;
    /* Other entries of `from` that are neither regular files nor directories, and are not restored. */
    struct backup_omissions skipped;
    /* Files of the operator in `from` that are not restored, because `to` has its own. */
    struct backup_omissions unlisted;
};

/* ERR_INVALID    `from` is no backup, `to` is no data directory, or one contains the other
 * ERR_MISMATCH   the backup is damaged. If `damaged` is not empty, `em` is, and `accepts_damage`
 *                would restore the backup.
 * ERR_BUSY       a node or another restore uses `to`, or a node or a backup writes to `from`
 * ERR_NEWER      a later version wrote `from`
 * ERR_CANCELLED  is_stopped()
 * ERR_ACCESS, ERR_NO_SPACE, ERR_IO, ERR_NOMEM, ...
 * `em` says what to do. */
ERR_RESULT enum err restore_run(struct restore *r, struct errmsg *em);
