/* A collection as one tar or zip file, which is made while the client reads it.
 *
 *     file by file: open the next blobs (loop) -> header -> bytes, a piece each time
 *     that the socket takes more
 *
 * Nothing is done while the client does not read. What has a fault is left out, and
 * so are links that lead out of the folder: wherever the archive is unpacked,
 * nothing is written elsewhere.
 *
 * Thread: the http thread of the response. */
#pragma once

#include <microhttpd.h>
#include <stdbool.h>
#include <stdint.h>

#include "server/api/blobs/collection_open.h"

struct api;

enum archive_format { ARCHIVE_TAR, ARCHIVE_ZIP };

/* All files are held. Takes its own reference of `v`. Each file gets the time
 * `wall_ms`. NULL: out of memory. */
struct MHD_Response *archive_response(struct api *api,
                                      struct MHD_Connection *conn,
                                      struct collection_view *v,
                                      enum archive_format format,
                                      uint64_t wall_ms);
