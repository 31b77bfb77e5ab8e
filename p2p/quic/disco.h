#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/err.h"
#include "base/list.h"
#include "base/map.h"
#include "crypto/id.h"
#include "crypto/key.h"
#include "quic/endpoint.h"

/* Encryption between two nodes that know each other's id: NaCl's crypto_box with
 * X25519, XChaCha20 and Poly1305, the keys converted from Ed25519.
 *
 * The key of a pair costs a scalar multiplication; it is constant, so callers
 * keep it per peer in a cache of bounded size.
 *
 * Thread: any; no state. */
#define BOX_NONCE_LEN 24
#define BOX_TAG_LEN 16

/* Secret of a pair of nodes, the same on both sides. */
struct box_key {
    uint8_t b[32];
};

/* ERR_INVALID: the peer's id is unusable as a key (small order). */
ERR_RESULT enum err box_shared(const struct key *own,
                               const struct node_id *peer, struct box_key *out);

/* `out` gets the tag and then `len` bytes of ciphertext; it may not overlap
 * `msg`. A nonce must never be used twice with one key. */
void box_seal(const struct box_key *k,
              const uint8_t nonce[static BOX_NONCE_LEN], const uint8_t *msg,
              size_t len, uint8_t *out);

/* `sealed` is tag and ciphertext, `len` bytes in all; `out` gets
 * len - BOX_TAG_LEN. ERR_AUTH: too short, or not sealed by the peer. */
ERR_RESULT enum err box_open(const struct box_key *k,
                             const uint8_t nonce[static BOX_NONCE_LEN],
                             const uint8_t *sealed, size_t len, uint8_t *out);

/* DISCO: the small sealed datagrams by which iroh up to 0.95 learns which node
 * is at a UDP address. This part only encodes and decodes them.
 *
 *     6   magic 54 53 f0 9f 92 ac
 *     32  id of the sender
 *     16  tag           } box between sender and receiver,
 *     n   ciphertext    } nonce at the very end
 *     24  nonce
 *
 * On receipt: disco_is(), then disco_sender() to find the box key, then
 * disco_open().
 *
 * Thread: any; no state. */
#define DISCO_TX_LEN 12
#define DISCO_HEADER_LEN 38
#define DISCO_OVERHEAD (DISCO_HEADER_LEN + BOX_TAG_LEN + BOX_NONCE_LEN)
#define DISCO_PING_LEN 124 /* length of a sealed ping */
#define DISCO_PONG_LEN 111
#define DISCO_SEAL_SIZE 128 /* buffer size for disco_seal() */
#define DISCO_OPEN_MAX 1500 /* longer datagrams are not opened */

enum disco_type {
    DISCO_PING = 1,
    DISCO_PONG = 2,
    DISCO_CALL_ME_MAYBE = 3,
};

#define DISCO_MAX_ADDRS 16
#define DISCO_CALL_SIZE (DISCO_OVERHEAD + 2 + DISCO_MAX_ADDRS * 18)

struct disco_msg {
    enum disco_type type;
    uint8_t tx[DISCO_TX_LEN]; /* ping: chosen at random; pong: the ping's */
    struct node_id sender;    /* in the header, and inside a ping again */
    bool by_relay;            /* pong: the ping came over a relay, not UDP */
    struct addr seen;         /* pong by UDP: where the ping came from */
    struct addr addrs[DISCO_MAX_ADDRS]; /* CALL_ME_MAYBE: of the sender */
    size_t addrs_len;
    /* Firn appends a byte of flags to a ping, and to the pong for such a ping; see path_rank.h. */
    bool ranks_paths;  /* the sender of the ping does; not read from a pong */
    bool is_secondary; /* pong */
};

/* True if the magic and the length identify a DISCO datagram. */
bool disco_is(const uint8_t *datagram, size_t len);

/* True for a STUN datagram. */
bool disco_is_stun(const uint8_t *datagram, size_t len);

/* Get the claimed sender of a datagram for which disco_is() holds. Returns
 * ERR_INVALID if the id is not a key. */
ERR_RESULT enum err disco_sender(const uint8_t *datagram, size_t len,
                                 struct node_id *out);

/* Decrypt and parse. `k` is the box key with disco_sender().
 *   ERR_AUTH         not sealed by the sender for us
 *   ERR_UNSUPPORTED  another version or type: ignore it
 *   ERR_PROTO        authentic, but malformed
 *   ERR_TOO_LARGE    longer than DISCO_OPEN_MAX */
ERR_RESULT enum err disco_open(const struct box_key *k, const uint8_t *datagram,
                               size_t len, struct disco_msg *out);

/* Build a ping or a UDP pong with a random nonce, and return its length.
 * `m->sender` must be this node's id. */
size_t disco_seal(const struct box_key *k, const struct disco_msg *m,
                  uint8_t out[static DISCO_SEAL_SIZE]);

/* The same for CALL_ME_MAYBE. */
size_t disco_seal_call(const struct box_key *k, const struct disco_msg *m,
                       uint8_t out[static DISCO_CALL_SIZE]);

/* Like disco_seal() with a given nonce, for comparison with recorded datagrams. */
size_t disco_seal_with(const struct box_key *k, const struct disco_msg *m,
                       const uint8_t nonce[static BOX_NONCE_LEN],
                       uint8_t out[static DISCO_SEAL_SIZE]);

/* DISCO on the endpoint's sockets: answers pings, sends pings for dials.
 *
 * Decrypting a ping needs the shared secret, which costs a scalar
 * multiplication the first time; the secrets of the last QUIC_MAX_BOX_KEYS
 * nodes are kept, and new ones are made at a limited rate.
 *
 * Thread: the loop. */
struct quic;
struct quic_datagram;
struct udp;

struct ping {
    struct map keys;  /* node id -> struct ping_key */
    struct list used; /* most recently used last */
    struct rate pings;
    struct rate new_keys;
    struct held_pongs *held; /* NULL until a pong is delayed */
};

void ping_init(struct ping *p);
void ping_clear(struct ping *p);

/* A datagram for which disco_is() holds. */
void ping_received(struct quic *q, const struct quic_datagram *d);

/* Send this node's addresses to a peer; see quic_call_me(). */
void call_send(struct quic *q, const struct node_id *peer,
               const struct addr *detour, const struct addr *own, size_t len);

#define DISCO_PADDED_LEN 1200 /* every path of QUIC carries this size */

/* Build a ping that is padded with zeros. ERR_NOMEM, ERR_INVALID. */
ERR_RESULT enum err ping_seal_padded(struct quic *q, const struct node_id *peer,
                                     const uint8_t tx[static DISCO_TX_LEN],
                                     uint8_t out[static DISCO_PADDED_LEN]);

/* Send a ping. ERR_UNREACHABLE, ERR_IO, ERR_NOMEM, ERR_INVALID. */
ERR_RESULT enum err ping_send(struct quic *q, struct udp *u,
                              const struct node_id *peer,
                              const struct addr *remote,
                              const uint8_t tx[static DISCO_TX_LEN]);
