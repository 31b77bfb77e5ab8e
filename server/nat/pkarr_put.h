/* Publishes a node's signed record at a pkarr server, which serves it by HTTP and DNS.
 *
 * Thread: any; no state. */
#pragma once

#include "base/err.h"
#include "crypto/id.h"
#include "discovery/pkarr.h"

/* ERR_INVALID: `url` is neither empty nor an http or https URL to which a key can be appended. */
ERR_RESULT enum err pkarr_check_url(const char *url, struct errmsg *em);

/* Send the item that `id` has signed. Blocks for up to five seconds. Errors, explained in `em`:
 *   ERR_UNREACHABLE  no response arrived
 *   ERR_REFUSED      the server did not store the item
 *   ERR_NOMEM */
ERR_RESULT enum err pkarr_put(const char *url, const struct node_id *id,
                              const struct dht_item *item, struct errmsg *em);
