/* A local file that is uploaded to the node.
 *
 * Thread: main, or one thread of a pool for each file. */
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include "base/err.h"
#include "cli/client/api.h"
#include "cli/util/progress.h"
#include "crypto/hash.h"
#include "crypto/tree.h"

/* How a file is kept from arriving torn, if a program writes to it while it is read. Two
 * passes that read the same bytes prove that the file had those bytes between the passes. */
enum infile_guard {
    /* After a change, read the same length again at the end, and accept equal bytes, as of a growing
     * log. The file must be read in order. */
    INFILE_COMPARE,
    INFILE_REFUSE, /* every change is an error */
    INFILE_MATCH, /* the bytes, read in order, must have `hash`; see infile_guard_device() */
    INFILE_SETTLED /* the node verifies `hash`; see infile_settle() */
};

/* A file or standard input that is streamed to the node with a progress bar.
 *
 * A regular file is sent with its length, so that the node can refuse it before
 * the first byte (libcurl waits for "100 Continue"). A pipe is sent in
 * chunks. */
struct infile {
    const char *name; /* borrowed */
    int fd;
    uint64_t size;             /* or HTTP_SIZE_UNKNOWN */
    uint64_t done;             /* bytes read */
    char hash[HASH_TEXT_SIZE]; /* see infile_hash(); "": not known */
    struct progress bar;
    /* If not NULL, the bytes read are added here instead of to a progress bar,
     * and any thread may send the file. */
    atomic_uint_fast64_t *count;
    const atomic_bool *stop; /* NULL, or ends the upload when it is true */
    bool is_unreadable; /* an error came from the file, not from the node */
    struct stat opened; /* zeroed once `fd` is a temporary copy */
    bool has_changed;   /* see infile_has_changed() */
    enum infile_guard guard; /* the caller may set it before it reads */
    struct hasher hasher;    /* of the bytes that were read in order */
    struct errmsg *em;       /* of the current operation */
};

/* The name "-" means standard input. Errors are those of open() and fstat(). */
ERR_RESULT enum err infile_open(struct infile *f, const char *name,
                                struct errmsg *em);
void infile_close(struct infile *f);

/* Can `name` be opened and read a second time? Only a regular file can. */
bool infile_is_repeatable(const char *name);

/* Has a program written to the regular file since infile_open()? After a temporary copy has replaced
 * the file, later changes do not count. */
bool infile_has_changed(struct infile *f);

/* Forget the changes so far, before the file is read again from its start. Returns false, and forgets
 * nothing, if the size has changed. */
bool infile_forget_changes(struct infile *f);

/* ERR_CONFLICT if the file has changed, unless it is settled. */
ERR_RESULT enum err infile_check(struct infile *f, struct errmsg *em);

/* Report a change as an error of the file. Returns ERR_CONFLICT. */
ERR_RESULT enum err infile_fail_changed(struct infile *f, struct errmsg *em);

/* Prepare another attempt with a regular file that has changed. Take its present size, and set `hash` to
 * that of a content that the file has had. The caller must let the node verify it. An empty file gets
 * INFILE_COMPARE instead.
 *   ERR_CONFLICT  the bytes have changed again
 * Other errors are those of infile_hash(). */
ERR_RESULT enum err infile_settle(const struct cli *c, struct infile *f,
                                  struct errmsg *em);

/* A device has no modification time. Hash its `size` bytes, so that the next reading fails if it differs.
 * Errors are those of infile_hash(). */
ERR_RESULT enum err infile_guard_device(const struct cli *c, struct infile *f,
                                        struct errmsg *em);

/* Read the start of a text into the empty buffer `out`, as UTF-8 without a byte order mark. The
 * result has at least `min` bytes, unless `*is_complete` is set; infile_read() returns the rest.
 * UTF-16 needs its mark, and is always read completely. `f->em` receives the message.
 *   ERR_PARSE  the text has another wide encoding, or is invalid UTF-16
 * Other errors are those of infile_read() and buf_add(). */
ERR_RESULT enum err infile_read_text(struct infile *f, size_t min,
                                     struct buf *out, bool *is_complete);

/* An http_read_fn. If the file grows, only its initial length is read.
 *   ERR_CONFLICT   the file has changed; the node then never receives the end of the file
 *   ERR_TRUNCATED  the file became shorter
 *   ERR_CANCELLED  interrupt_seen() while waiting for a pipe or a terminal */
ERR_RESULT enum err infile_read(void *arg, void *out, size_t cap,
                                size_t *len_out);

/* Read exactly `len` bytes at an offset of the struct infile `arg`. ERR_IO */
ERR_RESULT enum err infile_read_at(void *arg, uint64_t at, void *out,
                                   size_t len);

/* Count `len` bytes that this process need not read. The file position does not
 * change. */
void infile_skip(struct infile *f, uint64_t len, bool is_hole);

/* Continue at `offset` of a regular file that is sent from its first byte. */
void infile_seek(struct infile *f, uint64_t offset);

/* Set `hash` for such a file, and return to its start. `label` is that of the progress bar.
 * ERR_IO, ERR_NOMEM, ERR_CANCELLED */
ERR_RESULT enum err infile_hash(const struct cli *c, struct infile *f,
                                const char *label, struct errmsg *em);

/* Send `rq`, by default as a PUT, with a progress bar. Results are those of
 * infile_put(). */
ERR_RESULT enum err infile_send(struct cli *c, struct infile *f,
                                struct http_request *rq, struct http_reply *out,
                                struct errmsg *em);

#define INFILE_STALL_S 300 /* a node may be slow to flush gigabytes */

/* PUT the file unencoded; upload_blob() is better for a blob. Errors are those of http_send(). The caller checks the response
 * with api_problem() and always clears it. */
ERR_RESULT enum err infile_put(struct cli *c, struct infile *f,
                               const char *path, struct http_reply *out,
                               struct errmsg *em);
