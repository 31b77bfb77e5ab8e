/* The encodings of this folder: a log line in a file, and the messages of `/firn/logs/1`.
 * docs/internals/protocol.md is the specification.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/log_ring.h"
#include "crypto/id.h"
#include "server/node/line_file.h"

/* Write the line with its newline, and return its length. Invalid UTF-8 becomes question marks. A
 * string that does not fit loses its end. */
size_t log_entry_encode(const struct log_entry *e,
                        char out[static LINE_FILE_LINE_MAX]);

/* Read a line without its newline. Returns false if it is malformed, or below `min_level`. The
 * subject of a later version becomes LOG_SUBJECT_COUNT. `out->index` is 0. */
bool log_entry_decode(struct slice line, enum log_level min_level,
                      struct log_entry *out);

/* The two logs of a node. */
enum log_kind { LOG_KIND_LOG, LOG_KIND_AUDIT, LOG_KINDS };

/* Bytes of one kind of lines: in a batch, and of one sender at a holder. */
#define LOG_BATCH_BYTES (256u << 10)
#define LOG_HELD_BYTES (1u << 20)

#define LOG_TEXT_SIZE 256
#define LOG_REQUEST_MAX (LOG_KINDS * LOG_BATCH_BYTES + 1024)
#define LOG_RESPONSE_MAX (LOG_HELD_BYTES + 1024)

enum log_message_type {
    /* Requests */
    LOG_MSG_SHIP = 1,    /* `text` is the sender's name */
    LOG_MSG_QUERY_LOG,   /* `text` is a name, or 8 to 64 hex digits of an id */
    LOG_MSG_QUERY_AUDIT, /* likewise */
    /* Responses */
    LOG_MSG_STORED,
    LOG_MSG_LINES, /* of the node `id`, whose name is `text` */
    LOG_MSG_NONE,  /* the holder has nothing of that node */
    LOG_MSG_FAILED /* `text` is the reason */
};

/* Each message has all fields; those that its type does not use are zero or empty. */
struct log_message {
    enum log_message_type type;
    struct node_id id;
    char text[LOG_TEXT_SIZE];
    struct slice lines[LOG_KINDS]; /* each with its newline */
};

/* ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err log_message_write(struct buf *out,
                                      const struct log_message *m);

/* `out` borrows from `in`. Returns false if the message is malformed, or line_id() rejects one of
 * its lines. */
bool log_message_read(struct slice in, struct log_message *out);
