/* Messages of Raft between members: structs of libraft to bytes and back.
 * docs/protocol.md, "Consensus", is the specification.
 *
 * libraft trusts what it is given. So everything that it would read without a check is
 * checked here, also the lists of members inside of log entries.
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
#define RAFT_MAX_ENTRIES 1024 /* of one message */
#define RAFT_ENTRY_MAX (1u << 20)
#define RAFT_MESSAGE_MAX (96u << 20) /* a snapshot is the largest */

/* Append it. `server_id` and `server_address` are not part of it.
 * ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err raft_put_message(struct buf *out,
                                     const struct raft_message *m);

/* What is allocated belongs to libraft when it receives the message, or to
 * raft_clear_message(). `server_id` and `server_address` are left empty.
 * ERR_PROTO, ERR_NOMEM */
ERR_RESULT enum err raft_read_message(const uint8_t *bytes, size_t len,
                                      struct raft_message *out);
void raft_clear_message(struct raft_message *m);
