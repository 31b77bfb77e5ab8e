/* A local file that receives a download.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/client/api.h"
#include "cli/util/progress.h"

/* Standard output, or a file that gets its name only when it is complete.
 *
 * The data is written to ".NAME.XXXXXX.part" beside the target, flushed to disk
 * and renamed over the target. The new file gets the mode, owner and ACL of the
 * old one. A symbolic link is followed. The temporary file is locked while it is in
 * use, and unlocked ones of the same target and user are deleted.
 *
 * A rename cannot replace a file that has hard links, has an owner that cannot
 * be copied, is a mount point, or is in a read-only directory. Such a file is
 * overwritten in place once the download is complete. Its space is reserved
 * first, so that a full disk leaves it unchanged.
 *
 * Devices, pipes and the file behind standard output are written directly. A block device
 * must not be in use (device_claim()), and is flushed. No regular file is written in /dev. */
struct outfile {
    int fd;
    char *name; /* NULL: standard output or written directly */
    char *temp; /* NULL: `fd` has no temporary name */
    int old_fd; /* the file to overwrite in place, or -1 */
};

/* The path "-" means standard output. After a failure, `f` needs no cleanup.
 *   ERR_CANCELLED  interrupt_seen() while a pipe had no reader
 *   ERR_IO, ERR_ACCESS, ERR_NO_SPACE, ...  from errno */
ERR_RESULT enum err outfile_open(struct outfile *f, const char *path,
                                 struct errmsg *em);

/* As outfile_open(), but a new file gets `mode` under the umask instead of OUTFILE_MODE. A file that
 * exists keeps its own mode, as with cp(1). */
#define OUTFILE_MODE 0666u
ERR_RESULT enum err outfile_open_with_mode(struct outfile *f, const char *path,
                                           unsigned mode, struct errmsg *em);

/* Returns `mode` without the bits of the umask. No other thread may be creating a file. */
unsigned outfile_apply_umask(unsigned mode);

/* Is `path` "-", or another name of standard output, such as /dev/stdout? */
bool outfile_names_stdout(const char *path);

/* Returns whether the data goes to standard output. */
bool outfile_is_stdout(const struct outfile *f);

/* Write all `len` bytes.
 *   ERR_CLOSED     standard output has no reader
 *   ERR_CANCELLED  interrupt_seen() while the reader of a pipe was busy */
ERR_RESULT enum err outfile_write(struct outfile *f, const void *bytes,
                                  size_t len, struct errmsg *em);

/* Give the complete file its name. The file is closed even on failure. */
ERR_RESULT enum err outfile_commit(struct outfile *f, struct errmsg *em);

/* Delete the temporary file. An existing target is left unchanged. */
void outfile_abort(struct outfile *f);

/* An outfile that a request fills, with a progress bar:
 *
 *     sink_open(&s, c, path, em);
 *     sink_start(&s, has_bar, label, em);
 *     e = http_send(), with sink_write(), sink_size() and `arg` &s
 *     return sink_end(&s, e, em); */
struct sink {
    struct outfile out;
    struct progress bar;
    uint64_t done, size;
    struct errmsg *em;
};

/* Errors are those of outfile_open(). */
ERR_RESULT enum err sink_open(struct sink *s, struct cli *c, const char *path,
                              struct errmsg *em);
void sink_start(struct sink *s, bool has_bar, const char *label,
                struct errmsg *em);
http_size_fn sink_size;
http_write_fn sink_write;

/* Commit the file if `e` is ERR_OK; otherwise discard it and return `e`. */
ERR_RESULT enum err sink_end(struct sink *s, enum err e, struct errmsg *em);
