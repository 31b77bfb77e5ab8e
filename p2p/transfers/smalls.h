/* Fetches small blobs, many at a time: the contents of document entries, which
 * are thousands of blobs of a few hundred bytes. They are no transfers, do not
 * wait behind large ones, and many are stored in one commit.
 *
 * As many are asked of a peer at once as its streams allow; the others wait in
 * order. A hash that is wanted several times is asked for once.
 *
 * Thread: the loop, for every function and every callback. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/node_addr.h"

struct transfers;

#define SMALLS_MAX_SIZE 16384 /* larger ones are transfers */
#define SMALLS_MAX_WAITING 262144

/* The end, once, never inside the call:
 *   ERR_OK         held, on disk
 *   ERR_NOT_FOUND  the peer lacks it
 *   ERR_MISMATCH   it sent something else
 *   ERR_TOO_LARGE  it is larger than SMALLS_MAX_SIZE
 *   ERR_AGAIN      it does not answer: see smalls_hurry()
 *   ERR_UNREACHABLE, ERR_TIMEOUT, ERR_REFUSED, ERR_PROTO: it could not be asked
 *   ERR_CLOSED     p2p is off, or ends; others of the store
 * `was_sent`: the peer has sent the blob for this very call. */
typedef void smalls_done_fn(enum err e, const struct hash *h, bool was_sent,
                            void *arg);

enum smalls_mode {
    SMALLS_ORDINARY,
    SMALLS_SYSTEM,      /* see store_put_small_system() */
    SMALLS_EVEN_IF_HELD /* to learn whether the peer has the blob */
};

/* Fetch a blob from a peer, unless it is held. `from` is copied; more of its
 * addresses are found as for transfers (transfers_peers.find). ERR_LIMIT:
 * SMALLS_MAX_WAITING wait already; ERR_CLOSED: transfers_free() is under
 * way; ERR_NOMEM: `done` will not run. */
ERR_RESULT enum err smalls_get(struct transfers *ts, const struct hash *h,
                               const struct node_addr *from,
                               enum smalls_mode mode, smalls_done_fn *done,
                               void *arg);

/* Other peers may have this blob: its fetch ends with ERR_AGAIN when its peer
 * sends nothing for so long, which must not be 0. No error without such a
 * fetch. */
void smalls_hurry(struct transfers *ts, const struct hash *h,
                  uint64_t patience_ms);

struct smalls_stats {
    uint64_t waiting, running; /* gauges */
    uint64_t fetched, failed, bytes;
};
void smalls_get_stats(const struct transfers *ts, struct smalls_stats *out);
