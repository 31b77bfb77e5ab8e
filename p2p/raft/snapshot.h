/* The integrity of a Raft snapshot. libraft has a checksum for a snapshot's metadata only.
 *
 *     content   the index of the last command as u64 LE, then the bytes of kv_save()
 *     trailer   the BLAKE3 hash of the content, then an 8-byte mark
 *
 * Nodes of feature level 1 write no trailer and ignore one, so every snapshot is written with
 * it.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"

/* Append the trailer to the content. ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err snapshot_add_hash(struct buf *content);

/* `bytes` without the trailer, if they have one. Nothing is checked. */
struct slice snapshot_content(struct slice bytes);

/* Verify the hash. A snapshot without a trailer is only checked for syntax. ERR_CORRUPT,
 * ERR_NOMEM */
ERR_RESULT enum err snapshot_check(struct slice bytes);
bool snapshot_has_hash(struct slice bytes);
