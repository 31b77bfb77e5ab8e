/* Files that are sent to the node, files that are written, text in other
 * encodings, and standard output.
 *
 * Thread: main. */
#pragma once

#include <iconv.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/err.h"
#include "cli/client/http.h"
#include "cli/util/cli.h"
#include "cli/util/progress.h"

/* ---- input ---- */

/* A file, or standard input, that is sent to the node with a progress bar. Its
 * size does not matter: it is streamed.
 *
 * A regular file is sent with its length, so that the node can refuse it before
 * the first byte (libcurl waits for "100 Continue"); a pipe is sent in chunks
 * until its end. */
struct infile {
    const char *name; /* borrowed */
    int fd;
    uint64_t size; /* or HTTP_SIZE_UNKNOWN */
    uint64_t done; /* bytes read */
    struct progress bar;
    atomic_uint_fast64_t *count; /* NULL, or counts the bytes read: then there
                                  * is no bar, and any thread may send it */
    struct errmsg *em;           /* of what is running */
};

/* `name` "-" is standard input. Errors as reported by the system. */
ERR_RESULT enum err infile_open(struct infile *f, const char *name,
                                struct errmsg *em);
void infile_close(struct infile *f);

/* An http_read_fn. Of a file that grows only the length at the beginning is
 * read.
 *   ERR_TRUNCATED  the file became shorter
 *   ERR_CANCELLED  interrupt_seen() while waiting for a pipe or a terminal */
ERR_RESULT enum err infile_read(void *arg, void *out, size_t cap,
                                size_t *len_out);

/* PUT the file. Results as http_send(); the caller checks the answer with
 * api_problem(), and clears it in any case. */
ERR_RESULT enum err infile_put(struct cli *c, struct infile *f,
                               const char *path, struct http_reply *out,
                               struct errmsg *em);

/* ---- output ---- */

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

/* ---- text in other encodings ---- */

/* Text as editors and shells save it, read as UTF-8: a byte order mark is
 * skipped, UTF-16 and UTF-32 are decoded, also without a mark if the text
 * begins with an ASCII character. Other bytes are passed on unchanged.
 *
 * Half a character in UTF-16 becomes a byte 0xFF, which UTF-8 never has, so
 * that the reader of the text refuses it at the right place. */
struct text_in {
    http_read_fn *read; /* where the bytes come from */
    void *arg;

    /* private */
    uint8_t raw[16 * 1024]; /* read and not passed on */
    size_t len;
    size_t unit;  /* bytes of the smallest character; 0: not known yet */
    iconv_t conv; /* with `unit` above 1 */
    bool is_over;
};

void text_in_init(struct text_in *t, http_read_fn *read, void *arg);
void text_in_clear(struct text_in *t);

/* An http_read_fn; `cap` is at least 4. ERR_UNSUPPORTED: the system cannot
 * decode the text; else what `read` returned. */
ERR_RESULT enum err text_in_read(void *arg, void *out, size_t cap,
                                 size_t *len_out);

/* ---- standard output ---- */

/* Is standard output a pipe or a socket without a reader? A command ends then.
 * A write reports it by itself; a command that only waits for the node has to
 * ask. */
bool output_is_closed(void);

/* The error of a failed write to it, from errno: ERR_CLOSED when it has no
 * reader. */
enum err output_error(void);

/* Write the buffered output. ERR_CLOSED, ERR_NO_SPACE, ERR_IO, ... */
ERR_RESULT enum err output_flush(void);

/* End the program as the system ends a filter without a reader: by SIGPIPE.
 * Returns when that signal is ignored. */
void output_end(void);
