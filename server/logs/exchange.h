/* Requests and responses of `/firn/logs/1`, in both directions. Incoming requests go to held.h on a
 * worker, one at a time.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "server/logs/log_wire.h"
#include "server/node/exchange.h"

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

/* The members hold a sender's lines in the order of exchange_rank_members(). Only so many of the
 * highest members do, and a search for the sender's id asks no more. */
#define LOG_RANKS_MAX 32
