/* Chooses the newest content of a name from the matches of all nodes. The first of these classes
 * that has a match decides:
 *
 *   1. the names that nodes have added themselves, and the copies whose owner is offline
 *   2. the copies whose owner has removed the name
 *   3. the copies whose owner is unknown
 *
 * The latest time wins within a class.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "store/name_version.h"

/* One match of one node. */
struct name_offer {
    struct node_id node;
    size_t place; /* in the node's list, which begins with its newest match */
    struct hash hash;
    bool is_sequence;
    uint64_t size;
    struct name_version version; /* with the time on this node's clock */
    bool is_owner_offline;       /* only for NAME_SEEN */
};

/* The newest version of the name that a node has added and then removed. */
struct name_removal {
    struct node_id node;
    struct hash hash;
    uint64_t added_ms; /* on this node's clock; 0: the node has removed none */
};

/* ERR_NOT_FOUND: `len` is 0 */
ERR_RESULT enum err newest_choose(const struct name_offer *at, size_t len,
                                  const struct name_offer **out);

/* Is `o` what another node has added under the name, rather than an outdated copy? */
bool newest_is_rival(const struct name_offer *o,
                     const struct name_offer *newest);

/* Convert `ms` from the wall clock of a peer to that of this node. The peer's clock showed
 * `peer_now_ms` at some moment between `asked_ms` and `received_ms`. The result is shifted only as
 * far as these times prove the clocks to differ, so synchronized clocks compare exactly. */
uint64_t newest_convert_time(uint64_t ms, uint64_t peer_now_ms,
                             uint64_t asked_ms, uint64_t received_ms);
