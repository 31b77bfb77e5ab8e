#pragma once

#include <stddef.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"
#include "crypto/id.h"

/* Where a node may be found: its id and hints. Only the id is sure; the TLS
 * handshake proves it whatever the hints were worth.
 *
 * Text: "ID@192.0.2.7:8421", "ID@[2001:db8::1]:8421", or "ID" alone.
 *
 * Thread: none of its own. A plain value; copying it is fine. */
/* More hints than this are dropped: trying them all would outlast any
 * deadline. */
#define NODE_ADDR_MAX 32
#define NODE_ADDR_RELAY_SIZE 512 /* with the NUL */
#define NODE_ADDR_TEXT_SIZE (NODE_ID_HEX_SIZE + ADDR_TEXT_SIZE)

struct node_addr {
    struct node_id id;
    size_t len;                       /* addresses held */
    struct addr addrs[NODE_ADDR_MAX]; /* in addr_compare order, no duplicates */
    char relay[NODE_ADDR_RELAY_SIZE]; /* URL as it was given; "" for none */
};

/* An id without hints. */
void node_addr_init(struct node_addr *na, const struct node_id *id);

/* Known already: nothing changes. ERR_LIMIT: NODE_ADDR_MAX are held. */
ERR_RESULT enum err node_addr_add(struct node_addr *na, const struct addr *a);

/* `url` may be NULL or "", for none. */
void node_addr_set_relay(struct node_addr *na, const char *url);

/* Is there an address or a relay to dial? */
bool node_addr_has_hints(const struct node_addr *na);

/* Read the text form, as pasted_clean() takes it.
 *   ERR_PARSE    id, address or port missing or wrong; `em` says which
 *   ERR_INVALID  the id is not a key, or port 0 or a wildcard was given,
 *                where nobody can be reached */
ERR_RESULT enum err node_addr_parse(const char *text, struct node_addr *out,
                                    struct errmsg *em);

/* The id and one of the addresses; `at` >= na->len gives the id alone. */
void node_addr_format(const struct node_addr *na, size_t at,
                      char out[static NODE_ADDR_TEXT_SIZE]);

/* Explains a dial that failed with `e` and `dial_error` (may be NULL), if the node has an iroh
 * relay that the dial did not try. False: there is nothing to explain, and `em` is unchanged. */
bool node_addr_explain_relay(const struct node_addr *na, enum err e,
                             const char *dial_error, struct errmsg *em);

/* Where a node may be found, as tickets of iroh have it: what follows the
 * node's id. docs/internals/protocol.md, "Tickets", has the bytes.
 *
 * Thread: any; no state. */
enum node_addr_layout {
    NODE_ADDR_0_35, /* optional relay, then a set of addresses */
    NODE_ADDR_1_X   /* one set, in which the relay comes first */
};

/* The longest that is written. */
#define NODE_ADDR_HINTS_MAX                                                    \
    (4 + NODE_ADDR_RELAY_SIZE + 2 + NODE_ADDR_MAX * (2 + 16 + 3))

/* Append relay and addresses, in iroh's order. ERR_TOO_LARGE, ERR_NOMEM. */
ERR_RESULT enum err node_addr_put_hints(struct buf *b,
                                        enum node_addr_layout layout,
                                        const struct node_addr *na);

/* Add what stands there to `na`. Of more than NODE_ADDR_MAX addresses the first
 * are kept, of several relays the first, of addresses that are neither IP nor
 * relay none.
 *   ERR_PARSE      damaged, or of the other layout
 *   ERR_TOO_LARGE  a relay's URL is too long */
ERR_RESULT enum err node_addr_take_hints(struct cursor *c,
                                         enum node_addr_layout layout,
                                         struct node_addr *na);
