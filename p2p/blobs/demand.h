/* Demand: a getter tells a complete holder which units it lacks, and the holder responds with a
 * grant (docs/internals/protocol.md, "Demand"). This file has the formats and the request; ration.h has the
 * holder's rules.
 *
 * Thread: the loop; the formats, any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/ranges.h"
#include "crypto/hash.h"
#include "crypto/id.h"

struct conn;
struct node_addr;
struct stream;

#define DEMAND_MAX_RANGES 1024 /* in each set */
#define GRANT_MAX_RANGES 256
#define GRANT_MAX_PEERS 8
#define GRANT_MAX_ADDRS 16 /* of each peer */

/* The units are groups, or the children of a sequence. The order is that of the wire. */
enum demand_set {
    DEMAND_FIRST, /* of the rare units, those that a reader needs soon */
    DEMAND_RARE,  /* no other source of the getter holds them */
    DEMAND_ANY,   /* all that the getter would request */
    DEMAND_TAKEN, /* received through the previous grant */
    DEMAND_SETS
};

/* A zeroed struct is empty. */
struct demand {
    bool is_sequence;
    bool is_first;    /* the holder responds at once */
    bool is_rationed; /* according to the previous grant */
    uint64_t peers;   /* referrals that the getter wants */
    uint64_t piece;   /* units that it wants at once */
    struct ranges sets[DEMAND_SETS];
};

/* A zeroed struct is empty. */
struct grant {
    bool is_rationed; /* if not, the getter requests whatever it needs */
    size_t peers_len;
    struct node_id
        peers[GRANT_MAX_PEERS]; /* other getters, or nearby holders */
    struct {
        size_t len;
        struct addr at[GRANT_MAX_ADDRS];
    } addrs[GRANT_MAX_PEERS]; /* of those nodes, for a light consumer */
    struct ranges units;
};

/* Set the addresses of referral `i`, or get its id and addresses. The address of a relayed path has
 * a meaning only on one node, and is left out. */
void grant_set_addrs(struct grant *g, size_t i, const struct node_addr *node);
void grant_get_peer(const struct grant *g, size_t i, struct node_addr *out);

void demand_clear(struct demand *d);

/* Append a complete request, or a response. ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err demand_write(struct buf *b, const struct hash *h,
                                 const struct demand *d);
ERR_RESULT enum err grant_write(struct buf *b, const struct grant *g);

/* Read what follows the hash of a request, or a response. `out` must be empty; the caller clears it,
 * also after an error. ERR_PARSE, ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err demand_read(struct cursor *c, struct demand *out);
ERR_RESULT enum err grant_read(struct cursor *c, struct grant *out);

/* Requests to one holder. The owner sets the first two fields and zeroes the others. */
struct demand_query {
    /* `g` is borrowed for the call. NULL: the holder has refused. The function does not run if
     * the connection is lost. */
    void (*granted)(const struct grant *g, void *arg);
    void *arg;
    struct stream *stream; /* NULL: no request is open */
    struct buf response;
};

/* Send a request, which replaces the open one.
 *   ERR_UNSUPPORTED  the peer has no encoded stream
 *   ERR_AGAIN        the peer allows no more streams now
 *   ERR_CLOSED, ERR_NOMEM */
ERR_RESULT enum err demand_query_send(struct demand_query *q, struct conn *c,
                                      const struct hash *h,
                                      const struct demand *d);
void demand_query_cancel(struct demand_query *q);
