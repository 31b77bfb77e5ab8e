/* Downloads one blob from the node into a file descriptor.
 *
 * For a regular file, the request accepts the sparse encoding (formats/sparse_stream.h), so zeros are neither sent
 * nor written. A new file is written in the order in which the node fetches its parts. If
 * the user may open the node's Unix socket, the kernel clones or copies the ranges that the
 * node has verified.
 *
 * Thread: main, or a thread with a connection of its own. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/client/api.h"

/* A revision of a configuration. Its routes serve its blobs without the scope blobs:read. */
struct blob_origin {
    const char *config;
    char revision[24];
};

/* Start `p` as the path of `route`, such as "/blobs/", followed by `hash` unless that is NULL. The
 * route is that of `origin`, or the general one if `origin` is NULL. */
void blob_origin_path(struct path *p, const struct blob_origin *origin,
                      const char *route, const char *hash);

struct download {
    const struct blob_origin *origin; /* may be NULL */
    const char *path; /* NULL, or the route that serves the blob instead */
    const char *hash;
    int fd;
    const char *name; /* of the output, for messages; NULL: none */
    /* `fd` is an empty regular file that gets its name only after a success. Any other
     * output is written in order, from its current position. */
    bool is_new_file;
    /* The caller will flush only this file, so the node should write its own copy later. */
    bool is_urgent;
    /* If not NULL, this receives the bytes instead of `fd`, in order. Zeros may be left out, and the
     * download may start again at offset 0. Errors are reported as in base/io.h. */
    enum err (*write_at)(void *arg, const void *bytes, size_t len,
                         uint64_t offset);

    bool fetches;      /* the node is to fetch missing parts from its peers */
    bool is_continued; /* see struct http_request */
    /* If not NULL, another request has started a transfer of the blob, and this flag is true
     * until that transfer has succeeded. If the transfer fails, its owner sets `stop`. */
    const atomic_bool *is_arriving;
    const atomic_bool *stop;    /* NULL, or ends the download when it is true */
    atomic_uint_fast64_t *done; /* NULL, or the written bytes are added here */

    /* Runs before the first byte is written, if the size is known. `allocated` estimates
     * the disk space that the file needs. An error ends the download. May be NULL. */
    enum err (*on_begin)(void *arg, uint64_t size, uint64_t allocated,
                         struct errmsg *em);
    /* Runs after each write. `zeros` is the number of its bytes that were not sent. May be NULL. */
    void (*on_progress)(void *arg, uint64_t zeros);
    void *arg;
};

/* The caller flushes and closes the file. Errors are those of http_send() and
 * api_problem(), those of writing, and:
 *   ERR_PROTO     the response is malformed
 *   ERR_MISMATCH  the node's copy is damaged, and the node could not repair it */
ERR_RESULT enum err download_blob(struct cli *c, const struct download *d,
                                  struct errmsg *em);

/* GET /blobs/{hash}/status. Results as api_call(). */
ERR_RESULT enum err blob_query_status(struct cli *c, const char *hash,
                                      json_t **out, struct errmsg *em);

/* Check whether the node has the complete blob. An unknown blob is not an
 * error, and neither is a proxy's 404 page. Use a negative result only to send or fetch the blob. */
ERR_RESULT enum err fetch_is_held(struct cli *c, const char *hash, bool *out,
                                  struct errmsg *em);

/* Returns the number of bytes that the node has of a blob, or 0 on error. */
uint64_t blob_hint_held_bytes(struct cli *c, const char *hash);
