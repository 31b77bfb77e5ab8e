/* The messages of a read-only client of the mainline DHT (BEP 5, BEP 43), and
 * mutable items without a salt whose value is a string (BEP 44).
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/buf.h"
#include "base/err.h"
#include "crypto/key.h"

#define KRPC_ID_LEN 20 /* of a DHT node, and of the target of a lookup */
#define KRPC_TRANSACTION_LEN 4
#define KRPC_MAX_TOKEN 32
#define KRPC_MAX_NODES 8    /* read from one response */
#define KRPC_MAX_VALUE 1000 /* bytes of an item's value */
#define KRPC_MAX_DATAGRAM 2048

struct dht_item {
    int64_t seq; /* not negative; the item with the highest one is current */
    uint8_t sig[KEY_SIG_LEN];
    size_t len;
    uint8_t value[KRPC_MAX_VALUE];
};

/* Set `sig` from the other fields. */
void dht_item_sign(struct dht_item *item, const struct key *key);
bool dht_item_is_signed_by(const struct dht_item *item,
                           const struct node_id *owner);

struct dht_node {
    uint8_t id[KRPC_ID_LEN];
    struct addr addr; /* IPv4 */
};

/* A node's permission to store an item there. */
struct krpc_token {
    size_t len; /* 0: none */
    uint8_t bytes[KRPC_MAX_TOKEN];
};

enum krpc_method { KRPC_FIND_NODE, KRPC_GET, KRPC_PUT };

struct krpc_query {
    enum krpc_method method;
    const uint8_t *transaction;     /* KRPC_TRANSACTION_LEN bytes */
    const uint8_t *sender, *target; /* KRPC_ID_LEN bytes each */
    /* Only for KRPC_PUT: */
    const struct node_id *owner;
    const struct dht_item *item;
    const struct krpc_token *token;
};

struct krpc_datagram {
    size_t len;
    uint8_t bytes[KRPC_MAX_DATAGRAM];
};

/* Encode a query; every query fits. */
void krpc_write(const struct krpc_query *q, struct krpc_datagram *out);

struct krpc_response {
    uint8_t transaction[KRPC_TRANSACTION_LEN];
    bool is_error; /* the fields below are then empty */
    uint8_t sender[KRPC_ID_LEN];
    struct krpc_token token;
    size_t nodes_len;
    struct dht_node nodes[KRPC_MAX_NODES];
    bool has_item;
    struct dht_item item; /* not verified */
};

/* Decode untrusted bytes. An invalid token or item is treated as absent.
 *   ERR_NOT_FOUND  the message is a query, which a read-only client ignores
 *   ERR_PROTO      the message is malformed */
ERR_RESULT enum err krpc_read(struct slice datagram, struct krpc_response *out);
