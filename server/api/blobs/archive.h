/* Streams a collection as one tar or zip file, which is generated while the client
 * reads it.
 *
 *     for each file: open the next blobs (loop) -> header -> one piece of content
 *     whenever the socket accepts more
 *
 * No work is done while the client does not read. tar takes a stream that ends between two
 * entries for a complete archive, so a failed response always ends inside an entry.
 *
 * Thread: the http thread of the response. */
#pragma once

#include <microhttpd.h>
#include <stdbool.h>
#include <stdint.h>

#include "server/api/blobs/collection_open.h"

struct api;

enum archive_format { ARCHIVE_TAR, ARCHIVE_ZIP };

struct archive_options {
    enum archive_format format;
    bool keeps_links; /* also those that lead out of the folder */
};

/* Returns the reason why extracting this entry could write outside the folder, or NULL. An archive
 * omits such entries. */
const char *archive_entry_fault(const struct archive_options *o,
                                const struct manifest_entry *e);

/* All files must be complete on this node. Takes its own reference to `v`. `wall_ms` is
 * the default modification time. Returns NULL if memory runs out. */
struct MHD_Response *archive_response(struct api *api,
                                      struct MHD_Connection *conn,
                                      struct collection_view *v,
                                      const struct archive_options *o,
                                      uint64_t wall_ms);
