/* Requests and responses of `/firn/logs/1`, in both directions, and the ranking of log holders.
 *
 * A stream carries one request and its response. Incoming requests go to held.h on a worker, one at
 * a time. A connection is closed soon after its last request, so that an idle node sends nothing.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "server/logs/log_wire.h"

struct log_exchanges;
struct node;

/* Start serving the protocol. `n` is borrowed. ERR_NOMEM */
ERR_RESULT enum err log_exchanges_new(struct node *n,
                                      struct log_exchanges **out);
/* End all requests with ERR_CLOSED, and refuse new ones. Runs the loop. May be NULL. */
void log_exchanges_close(struct log_exchanges *xs);
void log_exchanges_free(
    struct log_exchanges *xs); /* after closing; may be NULL */

/* Call this at least once a second. `held_max_bytes` is the setting. */
void log_exchanges_tick(struct log_exchanges *xs, uint64_t held_max_bytes);

/* Send a request to a member, which may be this node. `request` is copied. After ERR_OK, `done`
 * runs once, from the loop, and borrows `response`, which is NULL unless `e` is ERR_OK.
 * ERR_CLOSED, ERR_NOMEM, ERR_TOO_LARGE */
typedef void log_exchange_fn(enum err e, const struct node_id *peer,
                             const struct log_message *response, void *arg);
ERR_RESULT enum err log_exchange_start(struct log_exchanges *xs,
                                       const struct node_id *to,
                                       const struct log_message *request,
                                       log_exchange_fn *done, void *arg);

/* Is `id` another member that is online, not a consumer, and not known to lack the protocol? */
bool log_holder_is_available(struct node *n, const struct node_id *id);

/* Only so many of the highest members hold a sender's lines, and a search for its id asks no more. */
#define LOG_RANKS_MAX 32

/* List the available members other than `sender`, in the order in which they hold its lines. Every
 * member computes the same order (rendezvous hashing). The caller frees `*out`. ERR_NOMEM */
struct log_rank {
    uint64_t score;
    struct node_id id;
};
ERR_RESULT enum err log_holders_rank(struct node *n,
                                     const struct node_id *sender,
                                     struct log_rank **out, size_t *len);
