/* Converts Raft messages between libraft's structs and the wire format. docs/internals/protocol.md,
 * "Consensus", is the specification.
 *
 * libraft trusts its input, so the decoder performs every check that libraft omits. The decoder
 * also validates the server lists inside log entries.
 *
 * Thread: any; no state. */
#pragma once

#include <raft.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"

#define RAFT_ADDRESS_MAX 64 /* the id of a node in hex digits */
#define RAFT_MAX_SERVERS 1024
#define RAFT_MAX_ENTRIES 1024 /* per message */
#define RAFT_ENTRY_MAX (1u << 20)
#define RAFT_MESSAGE_MAX (96u << 20) /* a snapshot is the largest */

/* Append the encoded message to `out`, omitting `server_id` and `server_address`. ERR_TOO_LARGE,
 * ERR_NOMEM */
ERR_RESULT enum err raft_put_message(struct buf *out,
                                     const struct raft_message *m);

/* Decode a message, leaving `server_id` and `server_address` empty. Either give the message to
 * libraft, which takes ownership of its memory, or call raft_clear_message(). ERR_PROTO,
 * ERR_NOMEM */
ERR_RESULT enum err raft_read_message(const uint8_t *bytes, size_t len,
                                      struct raft_message *out);
void raft_clear_message(struct raft_message *m);

/* Make a decoded message begin after the entry with this index and term, by dropping the entries up
 * to that one. Has no effect on a message that begins later. */
void raft_skip_entries(struct raft_append_entries *a, raft_index index,
                       raft_term term);

/* Move the first `len` entries of a decoded message into `first`. Both are then valid messages that
 * own their memory. Asserts that neither becomes empty. ERR_NOMEM */
ERR_RESULT enum err raft_split_entries(struct raft_append_entries *a,
                                       unsigned len,
                                       struct raft_append_entries *first);

/* Does the encoded message have a type that only a leader sends? It need not be valid. */
static inline bool raft_message_is_from_leader(struct slice message)
{
    return message.len > 0 && (message.ptr[0] == RAFT_APPEND_ENTRIES ||
                               message.ptr[0] == RAFT_INSTALL_SNAPSHOT);
}
