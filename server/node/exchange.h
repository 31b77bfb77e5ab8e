/* Requests and responses between the members of a cluster, for one protocol, in both directions.
 *
 * A stream carries one request and its response. A connection is closed soon after its last
 * request, so that an idle node sends nothing.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/id.h"

struct exchange;
struct exchanges;
struct node;
struct node_calls;

struct exchange_protocol {
    const char *alpn;
    size_t request_max, response_max; /* bytes */
    uint64_t timeout_ms;              /* of an exchange, including the dial */
    uint64_t idle_ms; /* an unused connection stays open this long; 0: 2 s */
    /* Must lead to exactly one exchange_reply(), also while the module is closing. `peer` and
     * `request` are borrowed until then. */
    void (*serve)(struct exchange *x, const struct node_id *peer,
                  struct slice request, void *arg);
};

/* Start to serve the connections that the node hands to `calls`. The pointers are borrowed.
 * ERR_NOMEM */
ERR_RESULT enum err exchanges_new(struct node *n, struct node_calls *calls,
                                  const struct exchange_protocol *protocol,
                                  void *arg, struct exchanges **out);
/* End all requests with ERR_CLOSED, and refuse new ones. Runs the loop. May be NULL. */
void exchanges_close(struct exchanges *xs);
void exchanges_free(struct exchanges *xs); /* after closing; may be NULL */

/* Call this at least once a second. */
void exchanges_tick(struct exchanges *xs);

/* Send a request to a member, and take the bytes of `request`. After ERR_OK, `done` runs once and
 * borrows `response`. It runs from the loop, unless the member is this node and `serve` replies
 * at once. The call fails with ERR_CLOSED, ERR_NOMEM or ERR_ACCESS. The errors of `done` include:
 *   ERR_UNSUPPORTED  the member refused the connection, as a release without the protocol does
 *   ERR_REFUSED      the member refused the request
 *   ERR_TIMEOUT */
typedef void exchange_fn(enum err e, const struct node_id *peer,
                         struct slice response, void *arg);
ERR_RESULT enum err exchange_start(struct exchanges *xs,
                                   const struct node_id *to,
                                   struct buf *request, exchange_fn *done,
                                   void *arg);

/* Send the response, or refuse the request if `e` is an error. Takes the bytes of `response`, which
 * may be NULL after an error. `x` must not be used afterwards. */
void exchange_reply(struct exchange *x, enum err e, struct buf *response);
/* Would a response be discarded, because the sender no longer waits? */
bool exchange_has_ended(const struct exchange *x);

/* Is `id` another member that is online, and not a consumer? */
bool exchange_is_available(struct node *n, const struct node_id *id);

/* List the available members other than `sender`, in an order that depends on `sender`. Every member
 * computes the same order (rendezvous hashing). The caller frees `*out`. ERR_NOMEM */
struct member_rank {
    uint64_t score;
    struct node_id id;
};
ERR_RESULT enum err exchange_rank_members(struct node *n,
                                          const struct node_id *sender,
                                          struct member_rank **out,
                                          size_t *len);
