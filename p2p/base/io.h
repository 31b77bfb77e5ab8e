/* Blocking writes that are complete or fail, and files that appear atomically.
 *
 * After a failed system call these functions return err_from_errno(errno) and
 * leave errno set, for callers that report the system's own message.
 *
 * Thread: any that may block. */
#pragma once

#include <dirent.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* Write all `len` bytes, continuing after short writes and signals. */
ERR_RESULT enum err io_write(int fd, const void *bytes, size_t len);

/* The same, but fail with EINTR if `should_stop` returns true after a signal. */
ERR_RESULT enum err io_write_until(int fd, const void *bytes, size_t len,
                                   bool (*should_stop)(void));

/* Like io_write(), at `offset`. The file position does not change. */
ERR_RESULT enum err io_write_at(int fd, const void *bytes, size_t len,
                                uint64_t offset);

/* Flush a folder. A new name in it is durable only after this call. */
ERR_RESULT enum err io_sync_folder(const char *path);

/* Returns the next entry of a folder, or NULL at its end. Unlike with readdir(), a failure cannot be
 * mistaken for the end: it sets `*e`. Returns NULL without reading if `*e` is an error already. */
const struct dirent *io_read_folder(DIR *folder, enum err *e);

/* Open a file without a name in the folder `path`, which is relative to `at` as for openat(). If the
 * file system lacks O_TMPFILE, as NFS does, the file has a name for a moment. The caller closes
 * `*fd`, which is -1 after a failure. */
ERR_RESULT enum err io_open_temp(int at, const char *path, int *fd);

enum io_save_mode {
    /* Mode 0600, flushed to disk. The path must have only one writer, because the
     * temporary name is fixed; that way crashes do not accumulate files. */
    IO_REPLACE,
    /* Mode 0600, flushed to disk. ERR_EXISTS if the path exists. */
    IO_CREATE,
    /* A file for the user: the umask sets its mode, and it is not flushed. */
    IO_EXPORT,
};

/* Writes the content to `fd` and does not close it. */
typedef enum err io_fill_fn(int fd, void *arg);

/* Fill a temporary file next to `path`, then rename it to `path`. If that fails,
 * the temporary file is removed. An error of `fill` is returned unchanged. */
ERR_RESULT enum err io_save(const char *path, enum io_save_mode mode,
                            io_fill_fn *fill, void *arg);

/* io_save() for content that is in memory. */
ERR_RESULT enum err io_save_bytes(const char *path, enum io_save_mode mode,
                                  const void *bytes, size_t len);
