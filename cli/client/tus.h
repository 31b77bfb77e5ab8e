/* Uploads one regular file by the resumable uploads of the node (tus 1.0).
 *
 * The client keeps no state. An upload carries a fingerprint of the file and of the request as its
 * metadata, so a later command finds the upload in the node's list.
 *
 * Thread: as for struct infile. */
#pragma once

#include "base/err.h"
#include "cli/client/infile.h"

/* Returns the request whose body is the file from its current position. */
typedef struct http_request tus_body_fn(void *arg);

struct tus_file {
    struct infile *f;
    const char *path;   /* of the equivalent PUT of a blob or an image */
    uint64_t allocated; /* bytes that the content needs on the node */
    tus_body_fn *body;
    void *arg;
};

/* Send the file, and continue after interruptions. `out` gets the response that the PUT would
 * have received. Results are those of infile_put(), and
 *   ERR_AGAIN  the node cannot take a resumable upload; nothing was read, and `out` is empty */
ERR_RESULT enum err tus_upload(struct cli *c, const struct tus_file *file,
                               struct http_reply *out, struct errmsg *em);
