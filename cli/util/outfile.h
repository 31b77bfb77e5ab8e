/* A local file that receives a download.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/client/http.h"
#include "cli/util/cli.h"
#include "cli/util/progress.h"

/* A file that gets its name only when it is complete, or standard output.
 *
 * The bytes are written to ".NAME.XXXXXX.part" beside the target, flushed to
 * the disk and renamed over it. The new file gets the mode, the owner and the
 * access list of the old one; a symbolic link is followed.
 *
 * Some files cannot be replaced by a rename: a file with hard links, one whose
 * owner cannot be copied, a mount point (a file mounted into a container), one
 * in a directory that is not writable. Such a file gets the new content when
 * all of it is here. Its space is reserved first, so that a full disk leaves it
 * as it was.
 *
 * A target that is not a regular file (a device, a pipe) is written directly,
 * and so is the file that standard output goes to. */
struct outfile {
    int fd;
    char *name; /* NULL: standard output or written directly */
    char *temp; /* NULL: nothing to rename; the file of `fd` has no name */
    int old_fd; /* of a file that stays and gets the content; -1: none */
};

/* `path` "-" is standard output.
 *   ERR_CANCELLED  interrupt_seen() while a pipe had no reader
 *   ERR_IO, ERR_ACCESS, ERR_NO_SPACE, ...  as the system says
 * On failure there is nothing to close. */
ERR_RESULT enum err outfile_open(struct outfile *f, const char *path,
                                 struct errmsg *em);

/* Do the bytes go to standard output? */
bool outfile_is_stdout(const struct outfile *f);

/*   ERR_CLOSED     nobody reads standard output any more
 *   ERR_CANCELLED  interrupt_seen() while the reader of a pipe was busy */
ERR_RESULT enum err outfile_write(struct outfile *f, const void *bytes,
                                  size_t len, struct errmsg *em);

/* Give the complete file its name. Closes it in any case. */
ERR_RESULT enum err outfile_commit(struct outfile *f, struct errmsg *em);

/* Delete the temporary file; an older file of the name stays. */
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

/* Results as outfile_open(). */
ERR_RESULT enum err sink_open(struct sink *s, struct cli *c, const char *path,
                              struct errmsg *em);
void sink_start(struct sink *s, bool has_bar, const char *label,
                struct errmsg *em);
http_size_fn sink_size;
http_write_fn sink_write;

/* Commit the file if `e` is ERR_OK, else drop it and return `e`. */
ERR_RESULT enum err sink_end(struct sink *s, enum err e, struct errmsg *em);
