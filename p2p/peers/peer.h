/* One peer, as it is known. Part of the pure core: no I/O, no clock.
 *
 *     DISCONNECTED --dial--> CONNECTING --handshake--> CONNECTED
 *     CONNECTING --no address answered--> FAILED --after a pause--> CONNECTING
 *     CONNECTED --we close--> DISCONNECTING --closed--> DISCONNECTED
 *     CONNECTED --lost--> FAILED
 *     CONNECTED --the peer closes on purpose--> DISCONNECTED
 *     any --the peer connects to us--> CONNECTED
 *
 * Thread: the core's. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/feature_level.h"
#include "base/list.h"
#include "crypto/id.h"
#include "crypto/node_addr.h"
#include "peers/peers_limits.h"

enum peer_state {
    PEER_DISCONNECTED,
    PEER_CONNECTING,
    PEER_CONNECTED,
    PEER_DISCONNECTING,
    PEER_FAILED,
    PEER_STATES
};
const char *peer_state_name(enum peer_state s); /* "disconnected", ... */

enum peer_kind { PEER_UNKNOWN, PEER_FIRN, PEER_IROH };
const char *peer_kind_name(enum peer_kind k); /* "unknown", "firn", "iroh" */

/* Where an address came from, the most reliable first. X(NAME, text) */
#define PEER_SOURCES(X)                                                        \
    X(MANUAL, "manual")                                                        \
    X(TICKET, "ticket")                                                        \
    X(STATIC, "static")                                                        \
    X(INVITATION, "invitation")                                                \
    X(MDNS, "mdns")                                                            \
    X(LAN, "lan")                                                              \
    X(DNS, "dns") X(DHT, "dht") X(EXCHANGE, "exchange") X(INBOUND, "inbound")
enum peer_source {
#define PEER_SOURCE_ENUM(name, text) PEER_SOURCE_##name,
    PEER_SOURCES(PEER_SOURCE_ENUM)
#undef PEER_SOURCE_ENUM
        PEER_SOURCE_COUNT
};
const char *peer_source_name(enum peer_source s);

struct peer_addr {
    struct addr addr;
    enum peer_source source;
    uint64_t seen_ms;    /* wall clock, when it was last named */
    uint64_t last_ok_ms; /* wall clock; 0: never worked */
};

/* Events that change a peer's reputation. X(NAME, text, points) */
#define PEER_DEEDS(X)                                                          \
    X(SERVED, "served", 1) /* sent what was requested */                       \
    X(WRONG_DATA, "wrong_data", -50)                                           \
    X(STALLED, "stalled", -10)    /* stopped in the middle */                  \
    X(TIMED_OUT, "timed_out", -5) /* never answered */                         \
    X(BROKE_PROTOCOL, "broke_protocol", -20)
enum peer_deed {
#define PEER_DEED_ENUM(name, text, points) PEER_DEED_##name,
    PEER_DEEDS(PEER_DEED_ENUM)
#undef PEER_DEED_ENUM
        PEER_DEED_COUNT
};
const char *peer_deed_name(enum peer_deed d);
int peer_deed_points(enum peer_deed d); /* added to the reputation */

#define PEER_REPUTATION_MIN (-100)
#define PEER_REPUTATION_MAX 100
/* Below it, a peer is not dialled automatically, and blobs are requested from
 * it only if no other peer has them. */
#define PEER_REPUTATION_TRUSTED (-60)

/* Measurements of a connected peer, over all its connections. RTT and window
 * are those of the control connection. */
struct peer_quality {
    uint64_t rtt_us, rtt_var_us;   /* 0: not measured */
    double loss;                   /* of the last minute's packets, 0..1 */
    uint64_t cwnd;                 /* bytes */
    uint64_t rx_bps[3], tx_bps[3]; /* bytes per second over 1, 10, 60 s */
    uint64_t rx_bytes, tx_bytes;   /* UDP payload in all since the start */
    /* The remote address of the busiest connection for blobs; port 0: there is none. */
    struct addr data_remote;
};

/* Two running nodes with one key: their addresses, and when this was last
 * proven. */
struct peer_clones {
    struct addr at[2];
    uint64_t seen_ms; /* wall clock; 0: never */
    /* Both count as running until then, by the loop's clock; see peers_running_clone(). */
    uint64_t running_until_ms;
};
#define PEER_CLONES_MS 600000 /* how long a proof counts */

struct peer {
    struct node_id id;
    enum peer_state state;
    uint64_t since_ms; /* wall clock of this state */
    enum peer_kind kind;
    char name[NODE_NAME_MAX + 1];
    char agent[NODE_NAME_MAX + 1]; /* "firn/0.1.0"; "" unknown */
    char relay[NODE_ADDR_RELAY_SIZE];
    struct peer_addr addrs[PEER_MAX_ADDRS];
    size_t addrs_len;
    enum peer_source discovered_by;       /* how it became known */
    uint64_t first_seen_ms, last_seen_ms; /* wall clock */
    uint64_t last_connected_ms;           /* wall clock; 0: never */
    /* When its last packet arrived, which is long before the end of a connection that timed
     * out. Wall clock; 0: not since the start. */
    uint64_t last_heard_ms;
    bool is_pinned; /* an operator wants it: always connected */
    bool is_banned;
    /* Its latest HELLO was refused for its version. Not saved, because it may be upgraded meanwhile. */
    bool is_outdated;
    bool is_inbound_only; /* it has no address or relay to dial */
    bool is_member;       /* CONNECTED, and it knows the cluster's secret */
    bool is_temporary;  /* it is connected for a single use, not by the mesh */
    bool was_dialled;   /* we opened the present connection */
    struct addr remote; /* CONNECTED: its address */
    uint64_t session;   /* identifies its process; from HELLO */
    bool has_observed;
    struct addr observed; /* our address as the peer sees it */
    int reputation;
    uint64_t deeds[PEER_DEED_COUNT];
    uint64_t reconnects;   /* connected again after a loss */
    uint32_t failures;     /* dials in a row */
    uint64_t next_dial_ms; /* core's time; 0: none planned */
    enum err last_err;
    char last_error[256]; /* for people; "" none */
    /* No control connection has outlived that error, so it explains the present state. */
    bool is_error_current;
    struct peer_quality quality;
    struct peer_clones clones;

    /* Private to the core. */
    struct backoff backoff;
    struct list node;
    uint64_t conn; /* number of the control connection; 0: none */
    bool is_lost;  /* the next connection counts as a reconnect */
};

/* Add an address. At a limit it replaces an old one of the least reliable
 * source. False: it was known, cannot be used (wildcard, multicast, port 0), or
 * there is no room. */
bool peer_add_addr(struct peer *p, const struct addr *a, enum peer_source src,
                   uint64_t wall_ms);
void peer_addr_worked(struct peer *p, const struct addr *a, uint64_t wall_ms);

/* Addresses to dial: the one that worked last comes first, the others by
 * source. Those of INBOUND only if the peer is a Firn node, which listens on
 * the port that it dials from. */
size_t peer_dial_addrs(const struct peer *p, struct addr *out, size_t max);

/* The same with all addresses of INBOUND, for a caller that needs this peer and
 * no other. Stock iroh also listens on the port that it dials from. */
size_t peer_try_addrs(const struct peer *p, struct addr *out, size_t max);

bool peer_is_trusted(const struct peer *p);

#define PEER_OUTDATED_REASON                                                   \
    "it runs a version of Firn before " NODE_OLDEST_RELEASE                    \
    "; upgrade that node"
/* Does the agent, which needs no NUL, name a version of Firn before NODE_OLDEST_RELEASE? */
bool peer_agent_is_outdated(const char *agent, size_t len);

/* Was it proven lately that two nodes with its id run? */
bool peer_has_clones(const struct peer *p, uint64_t wall_ms);

/* From 0 (unusable) to 1 (a quiet local network):
 *
 *     1 / (1 + rtt / 100 ms) * 1 / (1 + loss / 1 %) *
 *         min(1, 1 + reputation / 100)
 *
 * Not connected: 0. An unknown RTT counts as 100 ms. */
double peer_score(const struct peer *p);
