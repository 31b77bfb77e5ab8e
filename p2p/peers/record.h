/* Records: what a node says of itself, passed on by others. The origin signs
 * them, so nobody else can change them.
 *
 *     origin (32)  kind u8  seq varint  ttl_s varint  body (varint length)
 *     signature (64), Ed25519 over "firn-record-1" and all before it
 *
 * Of each origin and kind only the record with the highest `seq` counts. A node
 * begins with the wall clock in milliseconds and adds 1 for each record. If it
 * receives a record of its own with a higher number, it continues from there.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"
#include "crypto/id.h"
#include "crypto/key.h"
#include "crypto/node_addr.h"
#include "peers/peers_limits.h"
#include "store/cache_stats.h"

enum record_kind {
    RECORD_ADDRESSES = 1, /* where the node can be reached: peer exchange */
    RECORD_LINKS = 2      /* what it is connected to: topology */
};

struct record_key {
    struct node_id origin;
    uint8_t kind;
};

/* The body is borrowed from the bytes it was read from. */
struct record {
    struct record_key key;
    uint64_t seq;
    uint32_t ttl_s;
    const uint8_t *body;
    size_t body_len;
};

/* Longest record in bytes. */
#define RECORD_MAX (RECORD_BODY_MAX + 160)

/* Highest `seq`; a higher one is malformed. So a node can always exceed a
 * number of its own that it receives. */
#define RECORD_SEQ_MAX (UINT64_MAX >> 1)

/* Sign and append, or nothing on failure. `seq` at most RECORD_SEQ_MAX, `ttl_s`
 * 1 to RECORD_TTL_MAX_S: asserted. ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err record_write(struct buf *b, const struct key *key,
                                 uint8_t kind, uint64_t seq, uint32_t ttl_s,
                                 const void *body, size_t len);

/* Parse a record, without checking the signature.
 *   ERR_PROTO  malformed, too long, a ttl of 0 or above RECORD_TTL_MAX_S, a
 *              number above RECORD_SEQ_MAX, or bytes after its end */
ERR_RESULT enum err record_read(const uint8_t *bytes, size_t len,
                                struct record *out);

/* Check the signature of bytes that record_read() accepted. ERR_AUTH: not
 * signed by its origin. */
ERR_RESULT enum err record_verify(const uint8_t *bytes, size_t len);

/* ---- bodies -------------------------------------------------------------*/

/* RECORD_ADDRESSES. Addresses that cannot be dialled are left out by writer and
 * reader; at most RECORD_MAX_ADDRS are written. */
struct record_addresses {
    char name[NODE_NAME_MAX + 1];
    char agent[NODE_NAME_MAX + 1];
    struct node_addr node; /* of the origin */
};

/* RECORD_LINKS */
struct record_link {
    struct node_id
        to; /* not the origin; only shown, so not checked to be a key */
    uint64_t rtt_us;
    uint32_t loss_ppm; /* of what the origin sends on it; at most 1,000,000 */
    uint64_t rx_bps, tx_bps;
    uint64_t since_s; /* for how long it has been up */
    uint8_t path;     /* enum record_path */
};
enum record_path {
    RECORD_PATH_UNKNOWN,
    RECORD_PATH_IPV4,
    RECORD_PATH_IPV6,
    RECORD_PATH_RELAY, /* through other nodes */
    RECORD_PATH_HTTPS, /* where UDP does not get through */
    RECORD_PATH_IROH,  /* through an iroh relay */
    RECORD_PATHS
};
/* Of a connection to this address. */
enum record_path record_path_of(const struct addr *remote);
const char *record_path_name(enum record_path p); /* "ipv4", "unknown" */

struct record_links {
    char name[NODE_NAME_MAX + 1];
    char agent[NODE_NAME_MAX + 1];
    uint64_t uptime_s;
    uint64_t blobs, bytes;
    uint32_t interval_s; /* longest time until the next record; 1 to
                            RECORD_TTL_MAX_S */
    size_t len;          /* at most RECORD_MAX_LINKS */
    struct record_link links[RECORD_MAX_LINKS];
    uint64_t room; /* bytes that it can still take */
    char site[NODE_NAME_MAX +
              1];  /* where it stands, by its labels; "": not told */
    uint64_t used; /* bytes, as store_used() */
    /* The names of its services, which this folder does not interpret. At most
     * RECORD_SERVICES_MAX bytes, borrowed from the body. */
    struct slice services;
    struct cache_stats cache;
};

/* Append a body, or nothing on failure. Arguments must keep to the limits:
 * asserted. ERR_NOMEM, ERR_TOO_LARGE (of `b`) */
ERR_RESULT enum err record_write_addresses(struct buf *b,
                                           const struct record_addresses *a);
ERR_RESULT enum err record_write_links(struct buf *b,
                                       const struct record_links *l);
/* ERR_PROTO: malformed; record_read_links() may have changed `*out`. */
ERR_RESULT enum err record_read_addresses(const struct record *r,
                                          struct record_addresses *out);
ERR_RESULT enum err record_read_links(const struct record *r,
                                      struct record_links *out);
