/* Compression of the Raft messages to a light consumer.
 *
 * Most of a large fleet's log consists of server lists and the reports of followers. Both repeat the
 * node ids of the previous list, and a report resembles the one before it. The two ends of a stream
 * therefore keep that list and the end of the previous message as a dictionary.
 *
 * The leader sends most consumers the same messages in the same order. It therefore keeps its recent
 * results, and its streams share equal dictionaries.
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
    struct dictionary_bytes *bytes; /* a counted reference, or NULL */
};

void raft_dictionary_clear(struct raft_dictionary *d);

#define RAFT_RECENT_RESULTS 16

struct compression_result {
    struct raft_dictionary before, after;
    struct buf message, compressed;
};

/* The state that all outgoing streams share. A zeroed compressor is empty. */
struct raft_compressor {
    struct ZSTD_CCtx_s *context;
    struct compression_result
        recent[RAFT_RECENT_RESULTS]; /* the last used first */
    uint64_t computed; /* results that were not among the recent ones */
};

/* Free the memory, which is a few megabytes. The compressor and all dictionaries stay usable. */
void raft_compressor_clear(struct raft_compressor *c);

/* Append the compressed form of `message` to `out`. The receiver must expand every result, in the
 * same order. An error changes neither `d` nor the content of `out`.
 *   ERR_RANGE  the length is outside the range above
 *   ERR_PROTO, ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err raft_compress(struct raft_compressor *c,
                                  struct raft_dictionary *d,
                                  struct slice message, struct buf *out);

/* The reverse, for untrusted input. ERR_PROTO, ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err raft_expand(struct raft_dictionary *d,
                                struct slice compressed, struct buf *out);
