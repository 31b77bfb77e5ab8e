/* The URL of an iroh relay. Tickets contain such URLs, so they are untrusted.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "crypto/node_addr.h"

/* Write the canonical form, "https://HOST[:PORT]/" or "http://HOST[:PORT]/", in lower case and
 * without a default port. A path is dropped, because the protocol has a fixed one.
 *   ERR_INVALID  another scheme, a malformed host or port, a user name, or a query. `em` does not
 *                repeat the URL. */
ERR_RESULT enum err iroh_url_parse(const char *text,
                                   char out[static NODE_ADDR_RELAY_SIZE],
                                   struct errmsg *em);

/* Do two canonical URLs name the same server? A dot at the end of the host does not count. */
bool iroh_url_equal(const char *a, const char *b);
/* Remove that dot from a canonical URL. */
void iroh_url_drop_dot(char *url);

/* The part "HOST[:PORT]" of a canonical URL. */
struct slice iroh_url_authority(const char *url);
