#pragma once

#include <ngtcp2/ngtcp2.h>

#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "crypto/node_addr.h"
#include "quic/disco.h"
#include "quic/endpoint.h"
#include "quic/expiry.h"
#include "quic/reflexive.h"
#include "quic/udp.h"

/* The inside of the endpoint. */
#define QUIC_MAX_PROBES 12

/* A run that is almost full, and one more packet of any size. */
#define QUIC_TX_BUFFER (2u * 65536)

struct conn;
struct conn_end;
struct gcm;
struct tls;

/* The key of quic.by_cid: an id of any length, padded with zeros. */
struct quic_cid_key {
    uint8_t len;
    uint8_t bytes[NGTCP2_MAX_CIDLEN];
};

struct quic_cid_key quic_cid_key(const uint8_t *id, size_t len);
/* The key for a stateless reset token, which differs from that of any id. */
struct quic_cid_key quic_token_key(const uint8_t *token);

/* Detects that traffic exceeds a rate: offload.c. */
struct rate_gauge {
    uint64_t since_ms, bytes; /* of the current window */
    uint64_t high_until_ms;
};

/* A path on which BBR is used: lossy.c. */
struct lossy_path {
    uint8_t key[16];   /* quic_ip_key() */
    uint64_t until_ns; /* 0: no path */
};
#define QUIC_MAX_LOSSY 64

/* See overload_prefer_peer(). */
struct preferred_peer {
    struct node_id id;
    struct addr addr;
    struct rate handshakes;
};
#define QUIC_MAX_PREFERRED 8

struct quic {
    struct quic_config cfg; /* `listen` is not kept */
    struct quic_protocol *protocols;
    struct loop *loop;
    struct tls *tls;
    struct gcm *gcm; /* NULL: GnuTLS protects all packets */
    struct udp *sockets[QUIC_MAX_SOCKETS];
    size_t sockets_len;
    struct own_addrs *own_addrs;
    struct addr mapped;    /* quic_set_mapped() */
    struct addr reflexive; /* quic_set_reflexive() */
    quic_stun_fn *on_stun; /* may be NULL */
    void *stun_arg;
    char unbound[QUIC_MAX_SOCKETS * (ADDR_TEXT_SIZE + 48)];
    struct udp_alarm *alarm;
    uint64_t alarm_ms;         /* when it is due; UINT64_MAX: it is not set */
    struct rate postponements; /* of the alarm */
    struct expiry_heap expiries;

    struct map by_cid;            /* id -> struct conn, ended ones included */
    struct quic_cid_key last_cid; /* of the datagram before, and whose: */
    struct conn *last_conn;       /* NULL when not known any more */
    struct map by_token;          /* stateless reset token -> struct conn */
    struct map by_ip;             /* 16 bytes -> number of accepted ones */
    struct list conns;            /* not ended */
    /* The established connections, by the first byte of the peer's id. */
    struct list by_peer[UINT8_MAX + 1];
    size_t conns_len;
    size_t exempt_len;     /* of these; see overload_exempt() */
    size_t half_open;      /* accepted, in handshake */
    struct list lingering; /* ended, oldest first */
    size_t lingering_len;
    struct list dirty;
    struct defer flush;
    struct list attempts; /* dial.c */
    size_t dials_len;
    uint64_t behind_until_ms; /* see quic_is_behind() */
    uint64_t late_ms; /* the latest lag or backlog that has counted for it */
    struct preferred_peer preferred[QUIC_MAX_PREFERRED]; /* the latest first */
    size_t preferred_len;
    struct ping ping;
    struct quic_detour detour; /* `send` NULL: there is none */
    struct lossy_path lossy[QUIC_MAX_LOSSY];

    uint8_t reset_secret[32]; /* HKDF of the node's key: a node that was
                                 restarted can tell peers that it has forgotten
                                 them */
    uint8_t token_secret[32]; /* random */
    struct rate resets, versions, refusals, retries, handshakes;
    uint16_t probes[QUIC_MAX_PROBES]; /* path MTUs to try */
    size_t probes_len;
    uint8_t *tx; /* QUIC_TX_BUFFER, for what is being sent */

    /* The parent owns them; NULL: none are allowed. */
    struct quic_threads *threads;
    size_t offloaded_len; /* proxies in `conns` */
    struct rate_gauge bulk;
    struct segmentation *segmentation; /* a child borrows its parent's */
    /* Only in a child endpoint (threads.h). The arrays are parallel to `sockets`. */
    struct quic_thread *thread;
    struct udp *parent_sockets[QUIC_MAX_SOCKETS];  /* only for comparison */
    struct udp *private_sockets[QUIC_MAX_SOCKETS]; /* NULL until needed */

    struct quic_stats stats;
    bool closing;
    enum { CLOSING_DETOURS, CLOSING_CARRIERS, CLOSING_ALL } closing_step;
    uint64_t carriers_until_ms; /* the latest end of CLOSING_CARRIERS */
    size_t handles_open;        /* sockets and alarm not yet closed */
    quic_closed_fn *closed;
    void *closed_arg;
};

/* endpoint.c */

/* One datagram, as if a socket had brought it. Foreign bytes start here. */
struct quic_datagram {
    const uint8_t *bytes;
    size_t len;
    struct udp *udp; /* where answers go; NULL: nowhere (fuzzing) */
    struct addr local;
    struct addr remote;
    uint8_t ecn;
    uint64_t now_ns;
    uint64_t delay_ms, queued_ms; /* as in struct udp_run */
    bool is_forwarded;            /* by another thread */
};
void quic_dispatch(struct quic *q, const struct quic_datagram *d);
/* The same for a datagram that has been counted. */
void quic_route(struct quic *q, const struct quic_datagram *d);

/* Open the endpoint of a transport thread that is not running yet. Errors as for quic_open(). */
ERR_RESULT enum err quic_open_child(struct quic *parent, struct quic_thread *t,
                                    struct quic **out);
/* Paths and datagrams name a shared port by the parent's socket, on every thread. Returns the socket
 * that `q` uses in place of `u`. */
struct udp *quic_own_socket(const struct quic *q, struct udp *u);
/* A socket of the child `q` with the address of `shared` and an ephemeral port; NULL on failure. */
struct udp *quic_private_socket(struct quic *q, const struct udp *shared);
bool quic_is_private(const struct quic *q, const struct udp *u);

/* A socket's event. */
void quic_received(struct udp *u, const struct udp_run *run, void *arg);

/* The ids that lead to a connection; the caller keeps them in conn.cids. */
ERR_RESULT enum err quic_add_cid(struct quic *q, const ngtcp2_cid *cid,
                                 struct conn *c);
/* Harmless for an id that is not there. */
void quic_remove_cid(struct quic *q, const ngtcp2_cid *cid);
/* The tokens by which the peer may tell that it forgot the connection. */
void quic_add_token(struct conn *c, const uint8_t *token);
/* Harmless for one that was not added. */
void quic_remove_token(struct conn *c, const uint8_t *token);
/* The open connection with `peer` that was established next after `after`, or the oldest if that is
 * NULL. NULL: there is none. Not for a child endpoint. */
struct conn *quic_next_conn_of(const struct quic *q, const struct node_id *peer,
                               const struct conn *after);

/* Round-trip times of the latest QUIC_RTT_SAMPLES open connections; 0 if there are none. */
struct rtt_sample {
    uint64_t mean_ms;
    uint64_t longest_ns; /* including the variation */
};
#define QUIC_RTT_SAMPLES 64
struct rtt_sample quic_sample_rtts(const struct quic *q);

/* Has the endpoint reached cfg.max_conns? */
bool quic_is_full(const struct quic *q);
/* A ceiling was met. */
void quic_count_limit(struct quic *q);

/* Ask for a flush, and set the alarm to the first deadline. */
void quic_wake(struct quic *q);

/* Send one datagram or run, counting it. */
enum err quic_send(struct quic *q, struct udp *u, const struct udp_out *o);

/* The cache of the sockets' addresses. NULL: out of memory. */
struct own_addrs *own_addrs_new(void);
void own_addrs_free(struct own_addrs *own); /* may be NULL */

/* This host's networks (path_rank.h), as of a second ago at most. Borrowed. */
const struct host_networks *quic_networks(const struct quic *q);
/* Does this node advertise the address of one of its interfaces, but not `local`? */
bool quic_is_secondary(const struct quic *q, const struct addr *local);
/* See quic_set_networks(). */
bool quic_is_bulk_alpn(const struct quic *q, const char *alpn);

/* The socket to reach `remote` from, NULL when there is none of its kind. */
struct udp *quic_socket_for(const struct quic *q, const struct addr *remote);

/* A datagram that is for this connection. */
void quic_give_to(struct conn *c, const struct quic_datagram *d);

/* accept.c: a datagram for no known connection. */
void quic_stranger(struct quic *q, const struct quic_datagram *d,
                   const ngtcp2_version_cid *vc);
/* The network of an address: the first half of an IPv6 address, or all of an
 * IPv4 address. */
void quic_ip_key(const struct addr *a, uint8_t out[static 16]);
void quic_ip_release(struct quic *q, const uint8_t key[static 16]);

/* lossy.c: has a connection lately found that this path loses packets without
 * being full? */
bool lossy_is_known(struct quic *q, const struct addr *remote, uint64_t now_ns);

/* dial.c */
struct attempt;
void dial_established(struct conn *c);
void dial_forbidden(struct conn *c); /* the watch closed it */
void dial_failed(struct conn *c, const struct conn_end *end);
void dial_pong(struct quic *q, const struct disco_msg *pong);
bool dial_expects(const struct quic *q, const struct node_id *from);
void dial_close_all(struct quic *q);

/* For tests: close the sockets and forget everything without a word to
 * anyone, as a crash would. `done` as in quic_close(). */
void quic_crash(struct quic *q, quic_closed_fn *done, void *arg);

/* Ceilings of the endpoint: how much a peer, or anyone who can send a
 * datagram, may make grow or make us do. Those that an operator may want to
 * change are in struct quic_config instead. */
/* Length of the connection ids that we choose. */
#define QUIC_CID_LEN 8

/* The most protocols of an endpoint, and the longest name that GnuTLS takes
 * (ALPN), with its NUL. */
#define QUIC_MAX_PROTOCOLS 24
#define QUIC_ALPN_SIZE 32

/* Ids of ours that lead to one connection, the client's first included. A
 * peer may ask for at most eight at a time (ngtcp2's own ceiling). */
#define QUIC_MAX_CIDS 24

/* Ids of the peer in use at a time, each with a stateless reset token. */
#define QUIC_MAX_TOKENS 16

#define QUIC_DEFAULT_CONNS 1024
#define QUIC_DEFAULT_CONNS_PER_IP 256

/* Incoming handshakes not yet finished. Above it new ones are dropped. */
#define QUIC_MAX_HALF_OPEN 4096

/* Ended connections whose last words may have to be repeated. */
#define QUIC_MAX_LINGERING 4096

/* Longest life of an ended connection's last words. */
#define QUIC_LINGER_MAX_NS (3 * UINT64_C(1000000000))

/* Addresses tried by one dial (all of a ticket, and the relayed paths), and dials
 * that wait at the same time. */
#define QUIC_MAX_DIAL_ADDRS (NODE_ADDR_MAX + QUIC_WAYS_MAX)
#define QUIC_MAX_DIALS 4096

/* Answers to strangers, per second: stateless resets, version negotiation,
 * refusals, Retry. */
#define QUIC_RESETS_PER_S 200
#define QUIC_VERSIONS_PER_S 200
#define QUIC_REFUSALS_PER_S 1000
#define QUIC_RETRIES_PER_S 20000

/* DISCO: pings answered per second, new senders per second (each costs a
 * scalar multiplication), box keys kept. */
#define QUIC_PINGS_PER_S 2000
#define QUIC_BOX_KEYS_PER_S 200
#define QUIC_MAX_BOX_KEYS 256

/* Validity of a Retry token: longer than an extended handshake. */
#define QUIC_RETRY_VALID_NS (30 * UINT64_C(1000000000))

/* One readable socket: receive calls per wake-up, messages per call. A
 * message may hold 64 KiB of datagrams. */
#define QUIC_RX_CALLS 8
#define QUIC_RX_MSGS 4

/* Segments and bytes of one send call (the kernel's limits). */
#define QUIC_TX_SEGMENTS 64
#define QUIC_TX_BYTES 65400

/* Bytes that one connection may write before others get a turn. */
#define QUIC_TX_TURN (256u * 1024)
#define QUIC_TX_LEAST 2 /* packets of a turn on a slow path */

/* Streams asked per round whether their peer has stopped reading. */
#define QUIC_STOP_PROBES 16
