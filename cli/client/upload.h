/* Uploads one file as a blob, by the cheapest method that the node supports:
 *
 *   descriptor  the node reads or clones the file itself. The file must be on the file
 *               system of the store, and the user must be allowed to open the Unix socket.
 *   delta       a resumable upload to another machine that omits the blocks of an earlier
 *               version, and compresses the rest (delta_body.h).
 *   resumable   for a large regular file: like sparse, but it continues after an
 *               interruption (tus.h).
 *   sparse      holes and blocks of zeros are not sent (formats/sparse_stream.h).
 *   plain       for small files.
 *
 * The upload always uses the client's ordinary connection, so it needs the same rights, and
 * appears in the audit log, whatever the method.
 *
 * Thread: as for struct infile. */
#pragma once

#include "base/err.h"
#include "cli/client/infile.h"

/* PUT the file to `path`, which is /api/v1/blobs or the path of an image, with any query. `base` is the
 * route that lists an earlier version, or NULL for no delta. Results are those of infile_put(), and `c->problem` is set.
 * A file that changes is sent again, unless it has INFILE_REFUSE, as an image must. */
ERR_RESULT enum err upload_blob(struct cli *c, struct infile *f,
                                const char *path, const struct path *base,
                                struct http_reply *out, struct errmsg *em);

/* Start the `base` of a blob. `name` is its file name, or its path in a collection. `tag` may be
 * NULL. */
void upload_base_path(struct path *out, const char *name, const char *tag);

/* Is the node known to run on this machine, where a delta would only take longer? */
bool upload_is_local(struct cli *c);

/* Returns whether hashing the file may save its upload. That is not so if the node has no
 * blob of this size, or if the file consists mostly of zeros, which cost more to hash than
 * to send. */
bool upload_may_be_needless(struct cli *c, const struct infile *f);
