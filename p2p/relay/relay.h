/* Connects to nodes that cannot be reached directly, by relaying through nodes that can reach both
 * ends.
 *
 *     A cannot reach C, but B can  ->  A opens a stream to B and names C
 *     B opens a stream to C        ->  B forwards the bytes in both directions
 *     A and C                      ->  run a QUIC connection inside this circuit
 *
 * To the layers above, C has one more address (quic_detour_addr()). A dial tries this address when
 * C's other addresses do not respond. If B fails, the next datagram opens another circuit. The
 * connection continues on the new circuit.
 *
 * docs/internals/protocol.md, "Relays", specifies the wire format.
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
    /* Find the next hop on the best path to `target` that avoids all nodes in `avoid`. If
     * `is_first` is set, the hop may be a guess, but must not be the target itself. Returns false
     * if no path exists. */
    bool (*next)(const struct node_id *target, const struct node_id *avoid,
                 size_t avoid_len, bool is_first, struct node_id *out,
                 void *arg);
    /* Is a circuit to `target` worth trying? Called for each dial, so it must be cheap.
     * `has_addrs`: the dial also has direct addresses. NULL: next() decides. */
    bool (*may_reach)(const struct node_id *target, bool has_addrs, void *arg);
    /* Is `node` connected over a direct path? */
    bool (*is_direct)(const struct node_id *node, void *arg);
    void (*find)(struct node_addr *node, void *arg); /* adds known addresses */
    /* The addresses of this node, including those that peers have observed. */
    size_t (*own)(struct addr *out, size_t max, void *arg);
    /* Only cluster members may open circuits to or through this node. */
    bool (*is_member)(const struct node_id *peer, void *arg);
    bool serves_others; /* members may reach each other through this node */
    /* For networks that block UDP. has_tunnel() reports whether HTTPS could reach a node at these
     * addresses. open_tunnel() starts to connect, or returns false if it cannot. The outcome is
     * later reported through relay_tunnel_opened(). */
    bool (*has_tunnel)(const struct addr *addrs, size_t len, void *arg);
    bool (*open_tunnel)(const uint8_t id[static QUIC_DETOUR_ID],
                        const struct addr *addrs, size_t len, void *arg);
    /* The URL of the iroh relay at which `peer` may be dialled, or NULL; see iroh.h. Called for each
     * dial. Returning a URL permits the node to contact that server. May be NULL. */
    const char *(*find_iroh_url)(const struct node_id *peer, void *arg);
    void *arg;
    size_t max_passing; /* maximum number of streams forwarded at once */
    /* maximum number of those streams for one peer */
    size_t max_passing_per_peer;
    bool is_https_first; /* try HTTPS before a relayed circuit */
    /* Borrowed. Forwarded bytes have the lowest priority. */
    struct limits *limits;
    uint64_t max_speed; /* forwarded bytes per second; 0: no limit */
};

ERR_RESULT enum err relay_new(const struct relay_config *cfg,
                              struct relay **out);
/* The QUIC endpoint must already be closed. `r` may be NULL. */
void relay_free(struct relay *r);

/* The relay's protocol entry for struct quic_config. */
struct quic_protocol relay_protocol(struct relay *r);
/* The relay stays attached until the endpoint closes. */
void relay_attach(struct relay *r, struct quic *q);

/* Add the addresses at which `node` may be reachable without UDP. These are the addresses to which
 * this node has tried a tunnel, and those of its incoming tunnel and its circuit on the home relay. */
void relay_find(const struct relay *r, struct node_addr *node);

/* Report the outcome of open_tunnel(). `fd` is a socket that carries one datagram per frame
 * (base/frames.h); a thread connects the other end of the socket to HTTPS. The relay takes
 * ownership of `fd`. On failure, `fd` is -1. `why` is the cause of the failure, or "" if the cause
 * is unknown. The relay copies `why`. */
void relay_tunnel_opened(struct relay *r,
                         const uint8_t id[static QUIC_DETOUR_ID], int fd,
                         const char *why);
/* Take ownership of the socket of an incoming tunnel. `fd` carries frames as in
 * relay_tunnel_opened(). `id` receives the id of the tunnel. */
void relay_tunnel_accept(struct relay *r, int fd,
                         uint8_t id[static QUIC_DETOUR_ID]);
/* Has a peer authenticated itself in this incoming tunnel? A connection that was established on
 * another path also counts if it has migrated into the tunnel. */
bool relay_tunnel_is_proven(const struct relay *r,
                            const uint8_t id[static QUIC_DETOUR_ID]);

/* Get the hops to the other end of a connection, nearest first, and return their number. Returns
 * 0 if `remote` is not the address of a known circuit. */
size_t relay_hops(const struct relay *r, const struct addr *remote,
                  struct node_id out[static RELAY_MAX_HOPS]);

/* The numeric values are part of the protocol. */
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
