/* Connections to unreachable nodes, through nodes that can reach both ends.
 *
 *     A cannot reach C, but B can  ->  A opens a stream to B and names C
 *     B opens a stream to C        ->  B forwards the bytes in both directions
 *     A and C                      ->  run a QUIC connection inside this circuit
 *
 * To the layers above, C has one more address (quic_detour_addr()), which a dial tries when the
 * other addresses do not respond. If B fails, the next datagram opens another circuit, and the
 * connection continues there.
 *
 * docs/protocol.md, "Relays", specifies the wire format.
 *
 * Thread: the loop, for every function and every callback. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/id.h"
#include "crypto/node_addr.h"
#include "quic/endpoint.h"

struct limits;
struct loop;
struct relay;

#define RELAY_ALPN "/firn/relay/1"
#define RELAY_MAX_HOPS 4 /* nodes between the two ends */

struct relay_config {
    struct loop *loop; /* borrowed */
    struct node_id self;
    /* Find the next hop on the best path to `target` that avoids all nodes in `avoid`. With
     * `is_first`, the hop must not be the target itself, and may be a guess. False: no path
     * exists. */
    bool (*next)(const struct node_id *target, const struct node_id *avoid,
                 size_t avoid_len, bool is_first, struct node_id *out,
                 void *arg);
    /* Is `node` connected over a direct path? */
    bool (*is_direct)(const struct node_id *node, void *arg);
    void (*find)(struct node_addr *node, void *arg); /* adds known addresses */
    /* The addresses of this node, including those that peers have observed. */
    size_t (*own)(struct addr *out, size_t max, void *arg);
    /* Only cluster members may open circuits to or through this node. */
    bool (*is_member)(const struct node_id *peer, void *arg);
    bool serves_others; /* members may reach each other through this node */
    /* For networks that block UDP. has_tunnel() reports whether HTTPS could reach a node at
     * these addresses. open_tunnel() starts to connect, and relay_tunnel_opened() completes the
     * attempt; it returns false if it cannot start. */
    bool (*has_tunnel)(const struct addr *addrs, size_t len, void *arg);
    bool (*open_tunnel)(const uint8_t id[static QUIC_DETOUR_ID],
                        const struct addr *addrs, size_t len, void *arg);
    void *arg;
    size_t max_passing;          /* concurrently forwarded streams */
    size_t max_passing_per_peer; /* the same limit for one peer */
    bool is_https_first;         /* try HTTPS before a relayed circuit */
    /* Borrowed. Forwarded bytes have the lowest priority. */
    struct limits *limits;
    uint64_t max_speed; /* forwarded bytes per second; 0: no limit */
};

ERR_RESULT enum err relay_new(const struct relay_config *cfg,
                              struct relay **out);
/* The endpoint must be closed. May be NULL. */
void relay_free(struct relay *r);

/* For quic_config. */
struct quic_protocol relay_protocol(struct relay *r);
/* The relay stays attached until the endpoint closes. */
void relay_attach(struct relay *r, struct quic *q);

/* Add the addresses of `node` that work with HTTPS: those at which a tunnel was tried, and that
 * of a tunnel which `node` has opened. */
void relay_find(const struct relay *r, struct node_addr *node);

/* Complete open_tunnel(). `fd` is a socket that carries one datagram per frame (base/frames.h);
 * a thread connects its other end to HTTPS. The relay takes ownership of `fd`. On failure `fd`
 * is -1, and `why` (copied) is the cause, or "" if the cause is unknown. */
void relay_tunnel_opened(struct relay *r,
                         const uint8_t id[static QUIC_DETOUR_ID], int fd,
                         const char *why);
/* Take over such a socket for an incoming tunnel. `id` receives the id of the tunnel. */
void relay_tunnel_accept(struct relay *r, int fd,
                         uint8_t id[static QUIC_DETOUR_ID]);
/* Has a peer proved its key in this accepted tunnel? A connection that was established
 * elsewhere and has moved into the tunnel is a proof too. */
bool relay_tunnel_is_proven(const struct relay *r,
                            const uint8_t id[static QUIC_DETOUR_ID]);

/* Get the hops to the other end of a connection, nearest first, and return their number. Returns
 * 0 if `remote` is not the address of a known circuit. */
size_t relay_hops(const struct relay *r, const struct addr *remote,
                  struct node_id out[static RELAY_MAX_HOPS]);

/* Numbers are part of the protocol. */
enum relay_answer {
    RELAY_ACCEPTED = 0,
    RELAY_NO_WAY = 1,
    RELAY_TOO_FAR = 2,
    RELAY_LOOP = 3,
    RELAY_NOT_ALLOWED = 4,
    RELAY_BUSY = 5,
    RELAY_ANSWERS
};
const char *relay_answer_name(enum relay_answer a); /* "no_way" */

struct relay_stats {
    uint64_t ways_opened;    /* circuits from or to this node */
    uint64_t ways_lost;      /* open circuits that failed */
    uint64_t passed_streams; /* forwarded for other nodes */
    uint64_t passed_bytes;
    uint64_t refused[RELAY_ANSWERS]; /* requests of other nodes, by reason */
    uint64_t ways, passing; /* current circuits and forwarded streams */
};
void relay_get_stats(const struct relay *r, struct relay_stats *out);
