/* Streams a collection as one tar or zip file, which is generated while the client
 * reads it.
 *
 *     for each file: open the next blobs (loop) -> header -> one piece of content
 *     whenever the socket accepts more
 *
 * No work is done while the client does not read. Invalid entries and links that lead
 * out of the folder are omitted, so unpacking the archive never writes elsewhere.
 *
 * Thread: the http thread of the response. */
#pragma once

#include <microhttpd.h>
#include <stdbool.h>
#include <stdint.h>

#include "server/api/blobs/collection_open.h"

struct api;

enum archive_format { ARCHIVE_TAR, ARCHIVE_ZIP };

/* All files must be complete on this node. Takes its own reference to `v`. `wall_ms` is
 * the default modification time. Returns NULL if memory runs out. */
struct MHD_Response *archive_response(struct api *api,
                                      struct MHD_Connection *conn,
                                      struct collection_view *v,
                                      enum archive_format format,
                                      uint64_t wall_ms);
