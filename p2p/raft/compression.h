/* Compression of the Raft messages to a light consumer.
 *
 * Most of a large fleet's log consists of server lists and the reports of followers. Both repeat the
 * node ids of the previous list, and a report resembles the one before it. The two ends of a stream
 * therefore keep that list and the end of the previous message as a dictionary.
 *
 * Thread: none of its own. No I/O and no clock. */
#pragma once

#include "base/buf.h"
#include "base/err.h"

#define RAFT_COMPRESSED 128 /* the type byte */
/* The range of the lengths of messages that are compressed, in bytes. */
#define RAFT_COMPRESS_MIN 128
#define RAFT_COMPRESS_MAX (1u << 20)

/* The state of one end of a stream. A zeroed dictionary is empty. */
struct raft_dictionary {
    struct buf bytes;
    size_t list_len; /* `bytes` begins with the server list */
};

void raft_dictionary_clear(struct raft_dictionary *d);

/* Append the compressed form of `message` to `out`. The receiver must expand every result, in the
 * same order. An error changes neither `d` nor the content of `out`.
 *   ERR_RANGE  the length is outside the range above
 *   ERR_PROTO, ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err raft_compress(struct raft_dictionary *d,
                                  struct slice message, struct buf *out);

/* The reverse, for untrusted input. ERR_PROTO, ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err raft_expand(struct raft_dictionary *d,
                                struct slice compressed, struct buf *out);
