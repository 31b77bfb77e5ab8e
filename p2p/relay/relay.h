/* Connections to nodes that cannot be reached, through nodes that reach both.
 *
 *     A has no way to C, but B has  ->  A opens a stream to B and names C
 *     B opens one to C              ->  and passes bytes both ways, unread
 *     A and C                       ->  make a QUIC connection in it, as over UDP
 *
 * For everything above, C has one more address (quic_detour_addr()), which a dial tries
 * when the others do not answer. If B is lost, the next datagram looks for another way, and
 * the connection goes on there.
 *
 * docs/protocol.md, "Relays", has the bytes.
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
#define RELAY_MAX_HOPS 4 /* nodes between the two */

struct relay_config {
    struct loop *loop; /* borrowed */
    struct node_id self;
    /* The next node on the best way to `target` that passes none of `avoid`. `is_first`: it
     * must not be the target, and may be a guess. False: there is none. */
    bool (*next)(const struct node_id *target, const struct node_id *avoid,
                 size_t avoid_len, bool is_first, struct node_id *out,
                 void *arg);
    /* Is this node connected without a detour? */
    bool (*is_direct)(const struct node_id *node, void *arg);
    void (*find)(struct node_addr *node, void *arg); /* adds known addresses */
    /* Addresses of this node, and those under which others see it. */
    size_t (*own)(struct addr *out, size_t max, void *arg);
    /* Only members of the cluster get ways, to this node or through it. */
    bool (*is_member)(const struct node_id *peer, void *arg);
    bool serves_others; /* members may reach each other through this node */
    /* Where no datagram gets through: could HTTPS lead to a node at these addresses? Begin
     * to connect; relay_tunnel_opened() ends it. False: it cannot. */
    bool (*has_tunnel)(const struct addr *addrs, size_t len, void *arg);
    bool (*open_tunnel)(const uint8_t id[static QUIC_DETOUR_ID],
                        const struct addr *addrs, size_t len, void *arg);
    void *arg;
    size_t max_passing;          /* streams of others at a time */
    size_t max_passing_per_peer; /* of them, of one peer */
    bool is_https_first;         /* and then the way through others */
    /* Borrowed. Bytes of others have the lowest priority in it. */
    struct limits *limits;
    uint64_t max_speed; /* bytes of others in a second; 0: no limit */
};

ERR_RESULT enum err relay_new(const struct relay_config *cfg,
                              struct relay **out);
/* The endpoint must be closed. May be NULL. */
void relay_free(struct relay *r);

/* For quic_config. */
struct quic_protocol relay_protocol(struct relay *r);
/* Until the endpoint closes. */
void relay_attach(struct relay *r, struct quic *q);

/* Add where HTTPS leads to this node: the addresses at which it was reached, and the way that it
 * has opened itself. */
void relay_find(const struct relay *r, struct node_addr *node);

/* A socket whose other end a thread serves by HTTPS, with frames of base/frames.h: each has a
 * datagram. The relay owns `fd` from now on; -1: there is none, and `why` (copied) is
 * the cause, or "" if that is unknown. */
void relay_tunnel_opened(struct relay *r,
                         const uint8_t id[static QUIC_DETOUR_ID], int fd,
                         const char *why);
/* The same of a node that has come. `id` receives the id of the tunnel. */
void relay_tunnel_accept(struct relay *r, int fd,
                         uint8_t id[static QUIC_DETOUR_ID]);
/* Has a peer proved its key in this accepted tunnel? A connection that was established
 * elsewhere and has moved into the tunnel is a proof too. */
bool relay_tunnel_is_proven(const struct relay *r,
                            const uint8_t id[static QUIC_DETOUR_ID]);

/* The nodes on the way to the other end of a connection, the nearest first. Returns how
 * many; 0: `remote` is no such address, or the way is not known. */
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
    uint64_t ways_opened; /* of this node, or to it */
    uint64_t ways_lost; /* that were in use; most are replaced by another one */
    uint64_t passed_streams; /* of others */
    uint64_t passed_bytes;
    uint64_t refused[RELAY_ANSWERS]; /* requests of others */
    uint64_t ways, passing;          /* now */
};
void relay_get_stats(const struct relay *r, struct relay_stats *out);
