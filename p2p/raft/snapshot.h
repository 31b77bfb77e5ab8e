/* Integrity checks for Raft snapshots. libraft's own checksum covers only a snapshot's metadata.
 *
 *     content   the index of the last command as u64 LE, then the bytes of kv_save()
 *     trailer   the BLAKE3 hash of the content, then an 8-byte mark
 *
 * A snapshot that 0.2.0 has stored lacks the trailer. It is loaded, but never sent or received.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"

/* Append the trailer to the content. ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err snapshot_add_hash(struct buf *content);

/* Return `bytes` without the trailer, if there is one. The hash is not verified. */
struct slice snapshot_content(struct slice bytes);

/* Verify the hash. A snapshot without a trailer is only checked for syntax. ERR_CORRUPT,
 * ERR_NOMEM */
ERR_RESULT enum err snapshot_check(struct slice bytes);
bool snapshot_has_hash(struct slice bytes);
