/* A local file that is uploaded to the node.
 *
 * Thread: main, or one thread of a pool for each file. */
#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/client/http.h"
#include "cli/util/cli.h"
#include "cli/util/progress.h"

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
