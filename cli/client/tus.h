/* Uploads one regular file by the resumable uploads of the node (tus 1.0).
 *
 * The client keeps no state. An upload carries a fingerprint of the file and of the request as its
 * metadata, so a later command finds the upload in the node's list.
 *
 * Thread: as for struct infile. */
#pragma once

#include "base/err.h"
#include "cli/client/infile.h"

/* Returns the request whose body is the file from its current position. The body has at most
 * `max_bytes`, which is at least 32 KiB, and may end before the file does. */
typedef struct http_request tus_body_fn(void *arg, uint64_t max_bytes);

struct tus_file {
    struct infile *f;
    const char *path;   /* of the equivalent PUT of a blob or an image */
    uint64_t allocated; /* bytes that the content needs on the node */
    tus_body_fn *body;
    void *arg;
};

/* Send the file, and continue after interruptions. The node verifies its hash, if that is known.
 * `out` gets the response that the PUT would
 * have received. Results are those of infile_put(), and
 *   ERR_AGAIN  the node cannot take a resumable upload; the file is at its start, and `out` is empty */
ERR_RESULT enum err tus_upload(struct cli *c, const struct tus_file *file,
                               struct http_reply *out, struct errmsg *em);

/* Has a proxy, and not the node, refused a request for its size? tus_upload() then sends parts. */
bool tus_needs_parts(const struct http_reply *r);
