/* Circuits through iroh's relay servers, which forward datagrams by node id.
 *
 *     QUIC ─ circuit (server, peer) ─ one WebSocket for each server ─ the server ─ the peer
 *
 * The node stays connected to its *home relay*, and any node may dial it there. It connects to
 * another server only while a dial or a connection needs it, and accepts only the dialled peers
 * from it. Only the home relay may use http:, have a local address, or receive the token.
 *
 * docs/internals/protocol.md, "iroh relays", specifies the wire format.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/id.h"
#include "crypto/node_addr.h"

struct iroh_carrier;
struct key;
struct relay;

#define IROH_SERVERS_MAX 16
#define IROH_ERROR_SIZE 160

struct iroh_config {
    const struct iroh_carrier *carrier; /* borrowed */
    const struct key *key;              /* borrowed; signs the logins */
    const char *home_url;               /* canonical (iroh_url.h), or "" */
};

/* Until this call, no dial uses an iroh relay. The home relay is connected while an endpoint is
 * attached. ERR_NOMEM */
ERR_RESULT enum err iroh_start(struct relay *r, const struct iroh_config *cfg);
/* Close all sockets and circuits. Call this before relay_free(). It may be repeated. */
void iroh_stop(struct relay *r);

/* The canonical URL of the home relay, connected or not; "" if there is none. Borrowed. */
const char *iroh_home_url(const struct relay *r);

/* The URL of the server behind a connection's remote address, or NULL if the address is not that
 * of such a circuit. Valid until the caller returns to the loop. */
const char *iroh_url_of(const struct relay *r, const struct addr *remote);

enum iroh_state {
    IROH_IDLE, /* not needed at present */
    IROH_CONNECTING,
    IROH_CONNECTED, /* and logged in */
    IROH_FAILED     /* waiting for the next attempt */
};

struct iroh_status {
    char url[NODE_ADDR_RELAY_SIZE];
    bool is_home;
    enum iroh_state state;
    /* The cause of the latest failure, in printable ASCII. A login clears it. */
    char error[IROH_ERROR_SIZE];
    bool
        is_duplicate; /* the server reports another login with this node's id */
    bool is_throttled; /* the server reports that it limits this node's rate */
    uint64_t rtt_us;   /* to the server; 0: unknown */
};

/* List the servers that this node has tried to use, the home relay first. */
size_t iroh_list(const struct relay *r,
                 struct iroh_status out[static IROH_SERVERS_MAX]);

/* Totals of all servers since the start. */
struct iroh_stats {
    uint64_t logins, failures;
    uint64_t bytes_sent, bytes_received; /* of datagrams */
    uint64_t
        dropped; /* received datagrams that were unsolicited or over a limit */
};
void iroh_get_stats(const struct relay *r, struct iroh_stats *out);
