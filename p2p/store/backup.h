/* A copy of a data directory, also of one that a node is using.
 *
 * The backup runs in a process of its own, and the node continues to work. The copy has
 * the state of one moment, and opens like any other data directory. Partial blobs are
 * scanned when the copy is opened.
 *
 *     blobs   reflinks or hard links where the file systems allow, else copies;
 *             files that an earlier backup has are not copied again
 *     firn.db replaced last: an interrupted backup leaves the earlier one whole
 *
 * Root gives the copy to the owner of the data directory, but never to `nobody`.
 *
 * Thread: any; blocks. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

#define BACKUP_NAMED_MAX 5

/* Files that the backup or the node lacks, and the names of the first ones in UTF-8. */
struct backup_omissions {
    uint64_t count;
    char names[BACKUP_NAMED_MAX][128];
};

struct backup {
    const char *from;         /* a data directory */
    const char *to;           /* new, empty, or an earlier backup of it */
    bool (*is_stopped)(void); /* called often; may be NULL */
    bool is_running;          /* the node has responded to the caller */
    /* The backup waits until the node has saved this revision of the consistent keys. */
    uint64_t revision;

    /* results */
    bool may_lack_writes;  /* the Raft log may be ahead of the saved keys */
    bool is_db_damaged;    /* in `from`, and therefore in the backup */
    uint64_t blobs, bytes; /* without those of documents */
    uint64_t copied_bytes; /* that take up new space; without the database */
    uint64_t lost;         /* blobs whose files are missing in `from` */
    /* Damaged blobs of `from` that stay as in the earlier backup. */
    uint64_t kept;
    /* Keys and settings that `from` has lost, and that stay likewise. */
    struct backup_omissions kept_files;
    /* Blobs that the node keeps, but that are complete neither there nor in the backup. */
    struct backup_omissions incomplete;
    /* Files in `from` that are neither copied nor known to be disposable. */
    struct backup_omissions unlisted;
};

/* ERR_INVALID    `from` is no data directory, or `to` may not be written to
 *                because of what is in it, such as a later state than the node has
 * ERR_CORRUPT    firn.db is damaged, and the earlier backup has an intact one
 * ERR_BUSY       another backup is being written there, or a restore is reading it
 * ERR_CONFLICT   a restore into `from` is unfinished
 * ERR_NEWER      a later version wrote `from`
 * ERR_CANCELLED  is_stopped()
 * ERR_ACCESS, ERR_NO_SPACE, ERR_IO, ERR_NOMEM
 * `em` says what to do. */
ERR_RESULT enum err backup_make(struct backup *b, struct errmsg *em);
