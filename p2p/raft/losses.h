/* The changes that a member loses when it replaces its keys with those of a recovered log.
 *
 * Each recovery writes a record: an own key whose name has the Raft id of the new log's creator, and
 * whose value is the revision from which that log continues. Two sets of keys have a common history
 * up to the lowest revision among the records that only one of them has.
 *
 * Thread: any; no state. No I/O. */
#pragma once

#include "raft/kv.h"

#define LOSSES_RECORD_PREFIX KV_OWN_PREFIX "recoveries/"

/* Does the loss of this key matter? The nodes write their other own keys again without an operator,
 * and a key with a ttl belongs to a running program. */
bool losses_is_lasting(const struct kv_entry *e);

/* The state of the former keys when the member gave them up. */
enum losses_hint {
    LOSSES_NO_HINT,
    LOSSES_AHEAD, /* they had changes that the leader lacked */
    LOSSES_SPLIT  /* their epoch had a second log */
};

/* Append one line for each lasting write or deletion in `former` that `current` lacks. Each line is
 * a JSON transaction that repeats the change. Nothing is lost without a recovery, or if `former` is
 * merely older. ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err losses_list(const struct kv *former,
                                const struct kv *current, enum losses_hint hint,
                                struct buf *out);
