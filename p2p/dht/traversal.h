/* One traversal of the DHT: find the nodes that are closest to a key, read the
 * key's item from them, and optionally store a new item there.
 *
 * The caller supplies the time and the socket:
 *
 * 1. Add the first nodes with traversal_add().
 * 2. Send what traversal_next() returns, and pass all received datagrams to
 *    traversal_receive(), until traversal_deadline() is TRAVERSAL_DONE.
 * 3. To store an item, call traversal_put() and repeat step 2.
 *
 * Thread: none of its own. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"
#include "dht/krpc.h"

#define TRAVERSAL_REPLICAS 8      /* closest nodes that hold an item */
#define TRAVERSAL_MAX_QUERIES 120 /* of a search; a put adds the replicas */
#define TRAVERSAL_QUERY_MS 2000   /* timeout of one query */
#define TRAVERSAL_SEARCH_MS 20000 /* a search sends no query after this time */

struct traversal;

/* ERR_NOMEM; ERR_REFUSED if the system lacks SHA-1. */
ERR_RESULT enum err traversal_new(const struct node_id *owner, uint64_t now_ms,
                                  struct traversal **out);
void traversal_free(struct traversal *t); /* may be NULL */

/* Add a node to query; `id` is NULL for an entry point. This may resume a search
 * that was done. Duplicates and addresses other than IPv4 unicast are ignored. */
void traversal_add(struct traversal *t, const struct addr *addr,
                   const uint8_t *id);

/* The next query that is due. Call this until it returns false. */
bool traversal_next(struct traversal *t, uint64_t now_ms, struct addr *to,
                    struct krpc_datagram *out);

/* When to call traversal_next() again, given that it has just returned false. */
#define TRAVERSAL_DONE UINT64_MAX
uint64_t traversal_deadline(const struct traversal *t, uint64_t now_ms);

/* Process an untrusted datagram. The result is only for statistics:
 *   ERR_NOT_FOUND  the datagram is not the response to a pending query
 *   ERR_PROTO      the datagram is malformed
 *   ERR_AUTH       the response contains a forged item; its sender is dropped */
ERR_RESULT enum err traversal_receive(struct traversal *t,
                                      const struct addr *from,
                                      struct slice datagram);

/* The verified item with the highest sequence number so far, or NULL. */
const struct dht_item *traversal_item(const struct traversal *t);

/* End the search, and send a signed item (copied) to the closest nodes. */
void traversal_put(struct traversal *t, const struct dht_item *item);

/* The closest nodes that have responded to the search or, after traversal_put(),
 * that have stored the item. Returns their number. */
size_t traversal_closest(const struct traversal *t,
                         struct dht_node out[static TRAVERSAL_REPLICAS]);
