/* Removes the packaging from an untrusted file: layers of compression, and the archive around
 * a disk image.
 *
 * No name of an archive is used as a path. Each layer is written to a temporary file, which
 * replaces that of the previous layer.
 *
 * Thread: any that may block. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define EXTRACT_NAME_SIZE 1024 /* bytes of the longest member, with its NUL */

struct extract_config {
    /* Open tar, zip, 7z and cpio archives. Otherwise only compression is removed. */
    bool opens_archives;
    const char *member; /* the path to extract; NULL: the only disk */
    bool
        needs_disk; /* refuse an archive with several disks instead of keeping it */
    /* Not NULL: the file is a layer of a container image, with the disk in this folder. */
    const char *folder;
    const char *temp_dir;
    uint64_t max_bytes; /* of each layer */
    /* Runs for each piece that is read or written. An error is returned, with `em` unchanged. */
    enum err (*poll)(void *arg);
    void *arg;
};

/* Could extract_run() change or refuse a file that begins with these bytes? `head` has at
 * least IMAGE_MAGIC_BYTES bytes, or all of a shorter file. */
bool extract_is_needed(const struct extract_config *cfg, const void *head,
                       size_t len);

struct extract_result {
    /* A sparse file without a name, which the caller closes. -1: the input has no packaging,
     * or is an archive without a single disk. */
    int fd;
    /* The file name of the innermost member, as valid text; "": no archive was opened. */
    char name[256];
    /* Sentences for the user, as valid text: the disks of an archive that was kept, the extracted
     * file, and the dropped ones. "": none of these. */
    char note[ERRMSG_MAX];
};

/* `in` is a regular file; its position may change.
 *   ERR_INVALID    the archive lacks `member`, or has several disks with `needs_disk` or `folder`;
 *                  `em` lists the disks
 *   ERR_NOT_FOUND  `folder` has no disk, or lacks `member`; `em` is unchanged
 *   ERR_PARSE, ERR_TRUNCATED  a layer is damaged, encrypted or not supported
 *   ERR_TOO_LARGE  a layer exceeds `max_bytes`, or there are too many layers
 *   ERR_NOMEM, and errors of the file system */
ERR_RESULT enum err extract_run(const struct extract_config *cfg, int in,
                                struct extract_result *out, struct errmsg *em);
