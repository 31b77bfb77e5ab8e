/* Integrity checks for Raft snapshots. libraft's own checksum covers only a snapshot's metadata.
 *
 *     content   the index of the last command as u64 LE, then the bytes of kv_save()
 *     trailer   the BLAKE3 hash of the content, then an 8-byte mark
 *
 * Nodes of feature level 1 do not write the trailer, but they ignore a trailer when reading. This
 * version can therefore always write the trailer.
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
