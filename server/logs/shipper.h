/* Ships this node's log lines and audit lines to its log holders.
 *
 * The holders are the two highest available members of log_holders_rank(). Each has a cursor, which
 * advances when it acknowledges a batch. A batch has the newest lines above the cursor, up to
 * LOG_BATCH_BYTES of each kind; older lines are dropped and counted. A new holder starts at 0, and
 * so receives the recent past. A holder that fails is passed over, with backoff.
 *
 * The module has no timer and no queue: a worker reads each batch from the logs.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/log.h"
#include "crypto/id.h"

#define SHIPPER_HOLDERS 2

struct log_exchanges;
struct node;
struct own_log;
struct shipper;

/* All arguments are borrowed. ERR_NOMEM */
ERR_RESULT enum err shipper_new(struct node *n, const struct own_log *log,
                                struct log_exchanges *xs, struct shipper **out);
/* Call this after log_exchanges_close(). Runs the loop. May be NULL. */
void shipper_free(struct shipper *s);

/* Call this on every tick. `level` is log.ship_level; LOG_OFF also stops audit lines. The settings
 * access.calls and access.peers can restrict shipping further. */
void shipper_tick(struct shipper *s, enum log_level level);

/* Ship the pending lines before the node stops; they may say why it stops. Runs the loop for at most
 * one second. May be NULL. */
void shipper_flush(struct shipper *s);

struct shipper_status {
    enum log_level level; /* in effect */
    struct {
        struct node_id id;
        bool is_current;        /* it has acknowledged every line */
    } holders[SHIPPER_HOLDERS]; /* those that have acknowledged a batch */
    size_t holders_len;
    uint64_t shipped; /* lines, counted for each holder */
    uint64_t dropped; /* lines that did not fit into their batch */
    /* Why no holder has the latest lines, or "". Valid until the next event of the loop. */
    const char *error;
};
void shipper_get_status(const struct shipper *s, struct shipper_status *out);
