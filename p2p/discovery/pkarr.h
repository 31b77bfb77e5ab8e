/* A node's addresses in pkarr's format, which iroh uses: a DNS packet with TXT
 * records at _iroh.<id in z-base-32>, as the value of a DHT item.
 *
 * Thread: any; no state. */
#pragma once

#include <stddef.h>

#include "base/addr.h"
#include "base/err.h"
#include "crypto/id.h"
#include "dht/krpc.h"
#include "discovery/txt.h"

/* A peer keeps no more addresses of one source. */
#define PKARR_MAX_ADDRS 8

/* Set the value of `item`; `len` is at most PKARR_MAX_ADDRS. `relay` is the URL of the node's
 * iroh relay, or "". A URL that does not fit a TXT string is omitted. */
void pkarr_write(const struct node_id *id, const struct addr *addrs, size_t len,
                 const char *relay, struct dht_item *item);

/* Read the value of `item`, skipping invalid records.
 *   ERR_PROTO  the value is not a DNS packet */
ERR_RESULT enum err pkarr_read(const struct dht_item *item, struct txt *out);
