/* The lines that this node holds for other nodes.
 *
 * A sender has the files CLUSTER-ID.log and CLUSTER-ID.audit (line_file.h) and CLUSTER-ID.name in
 * the folder "logs". CLUSTER is derived from the cluster's secret, so that a node which joins
 * another cluster does not serve the lines of the former one.
 *
 * Thread: any that may block; one at a time. */
#pragma once

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "server/logs/log_wire.h"

/* The owner sets the fields above the line before each call, and zeroes the others once. */
struct held_logs {
    const char *data_dir; /* borrowed */
    char cluster[HASH_SHORT_SIZE];
    uint64_t max_bytes; /* of all senders */
    /* If set, a batch is filed under `name` instead of the name that its sender claims. */
    bool has_name;
    char name[LOG_TEXT_SIZE];
    /* ---- */
    bool is_measured;
    uint64_t bytes; /* an upper bound of the space in use */
};

/* Carry out the request of the member `from`, and append the response to `out`. The lines of a
 * LOG_MSG_STORED response are on disk. A failure of the disk becomes LOG_MSG_FAILED.
 *   ERR_PROTO  the request is malformed
 *   ERR_NOMEM */
ERR_RESULT enum err held_serve(struct held_logs *h, const struct node_id *from,
                               struct slice request, struct buf *out);
