/* Declarations shared by the files of this folder.
 *
 * Thread: the loop. */
#pragma once

#include "base/buf.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "limits/limits.h"
#include "quic/disco.h"
#include "relay/relay.h"

struct conn;
struct iroh;
struct iroh_server;
struct stream;

/* ---- relay_wire.c ---------------------------------------------------------*/

struct relay_request {
    struct node_id target;
    uint8_t hops_left;                         /* further hops allowed */
    struct node_id passed[RELAY_MAX_HOPS + 1]; /* the origin first */
    size_t passed_len;
};

/* ERR_NOMEM */
ERR_RESULT enum err relay_put_request(struct buf *out,
                                      const struct relay_request *rq);
/* `*used` receives the length of the request, or 0 if more bytes are needed. ERR_PROTO */
ERR_RESULT enum err relay_read_request(const uint8_t *bytes, size_t len,
                                       struct relay_request *out, size_t *used);

/* `hops` lists the hops, nearest first, and is sent only with RELAY_ACCEPTED. ERR_NOMEM */
ERR_RESULT enum err relay_put_response(struct buf *out, enum relay_answer a,
                                       const struct node_id *hops, size_t len);
ERR_RESULT enum err
relay_read_response(const uint8_t *bytes, size_t len, enum relay_answer *a,
                    struct node_id out[static RELAY_MAX_HOPS], size_t *hops_len,
                    size_t *used);

/* ---- relay.c --------------------------------------------------------------*/

#define TUNNEL_ADDRS 8
#define TRIES 3 /* first hops to try for one circuit */

enum circuit_state {
    CIRCUIT_IDLE,
    CIRCUIT_DIALLING,
    CIRCUIT_REQUESTED,
    CIRCUIT_OPEN
};

struct circuit {
    struct relay *r;
    uint8_t id[QUIC_DETOUR_ID];
    struct addr addr;
    bool is_origin; /* this node started the circuit */
    struct node_id peer;
    struct list of_peer; /* in relay.by_peer */
    enum circuit_state state;
    struct hop_dial *dial;
    struct conn *conn; /* a reference; NULL: none */
    struct stream *s;
    struct addr at[TUNNEL_ADDRS]; /* the peer's addresses for HTTPS */
    size_t at_len;
    struct frames *tunnel;  /* replaces the stream in an HTTPS tunnel */
    char tunnel_error[128]; /* why it did not open; "": unknown */
    struct node_id hop;     /* the first hop */
    struct node_id refused[TRIES];
    size_t refused_len;
    struct node_id hops[RELAY_MAX_HOPS];
    size_t hops_len;
    struct buf in;       /* received, not yet read */
    struct buf waiting;  /* frames queued until the circuit opens */
    uint64_t used_ms;    /* when the last datagram was sent */
    uint64_t offered_ms; /* when a dial last found the circuit */
    uint64_t requested_ms;
    /* when the oldest unanswered datagram was sent; 0: none */
    uint64_t unanswered_ms;
    uint64_t pause_ms; /* the earliest time to reopen */
    uint64_t call_ms;  /* when to search for a direct path next */
    unsigned calls;
    uint64_t called_ms; /* when the peer last searched for a direct path */
    uint64_t pong_ms;   /* when a direct address last responded; 0: never */
    /* The first and the latest of a series of dials without a pong; 0: none. */
    uint64_t first_dial_ms, last_dial_ms;
    unsigned ping_backs; /* pings that may still be answered with a ping */
    uint64_t move_ms;    /* a migration may be in progress until this time */
    /* the addresses that the peer reported */
    struct addr peer_addrs[DISCO_MAX_ADDRS];
    size_t peer_addrs_len;
    bool is_granted;   /* see relay_allow_direct() */
    struct defer work; /* opens the circuit, or reads from it */
    bool has_failed;   /* the failure is not yet reported to QUIC */
    /* The peer has finished the stream; the circuit closes once `in` is read. */
    bool has_ended;
    bool
        is_forgotten; /* the peer is gone; free the circuit once it is closed */
    bool was_open;
    bool is_proven; /* a handshake on the circuit has authenticated `peer` */
    struct {
        struct iroh_server *server;  /* NULL: the URL was refused */
        struct circuit_queue *queue; /* NULL: not on the home relay */
        struct list node;            /* in `queue` */
    } iroh;
    bool is_reading, is_freed;
};

#define BAD_MAX 16

struct relay {
    struct relay_config cfg;
    struct quic *q;      /* NULL: not attached */
    struct map circuits; /* id in the address -> struct circuit */
    /* The circuits by the first byte of their peer's id. */
    struct list by_peer[UINT8_MAX + 1];
    struct timer *tick;
    /* Hops that have recently failed to respond. */
    struct {
        struct node_id node;
        uint64_t until_ms;
    } bad[BAD_MAX];
    size_t bad_next;
    struct rate guest_pings; /* to the addresses that non-members name */
    /* A hop is being dialled, and that dial must not use a relayed circuit. */
    bool is_dialling;
    struct list transits;              /* struct transit */
    struct limit_own own_down, own_up; /* for all forwarded bytes */
    struct relay_stats stats;
    struct iroh *iroh; /* NULL: not started */
};

/* ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err circuit_new(struct relay *r,
                                const uint8_t id[QUIC_DETOUR_ID],
                                enum quic_detour_kind kind,
                                const struct node_id *peer,
                                struct circuit **out);
void circuit_free(struct circuit *ci);
/* The circuit of `peer` that follows `after`, or the first if that is NULL. NULL: there is none. */
struct circuit *circuit_next_of(const struct relay *r,
                                const struct node_id *peer,
                                const struct circuit *after);
void circuit_offer(struct circuit *ci); /* a dial may use the circuit */
void circuit_mark_open(struct circuit *ci);
/* Close the circuit, and fail the dials that wait for it with `tunnel_error`. The failure of a
 * circuit through other nodes is not reported, because a path may still be found. */
void circuit_report_failure(struct circuit *ci);

/* Connect to a hop without using a relayed circuit. `done` runs once, from the loop, unless
 * hop_cancel() is called first. `done` receives a reference to the connection, or NULL on
 * failure. */
typedef void hop_fn(struct conn *c, void *arg);
struct hop_dial;
ERR_RESULT enum err hop_connect(struct relay *r, const struct node_id *hop,
                                hop_fn *done, void *arg, struct hop_dial **out);
void hop_cancel(struct hop_dial *d); /* may be NULL */
void relay_note_bad(struct relay *r, const struct node_id *hop);
bool relay_is_bad(const struct relay *r, const struct node_id *hop);

/* Accept a circuit whose target is this node. The circuit takes over the stream; `rest` holds
 * the bytes that arrived after the request. */
ERR_RESULT enum err circuit_accept(struct relay *r, struct stream *s,
                                   const struct relay_request *rq,
                                   const uint8_t *rest, size_t rest_len);

/* ---- iroh.c ---------------------------------------------------------------*/

/* The circuit for a dial of `peer`, or NULL if there is none. */
struct circuit *iroh_find_circuit(struct relay *r, const struct node_id *peer);
/* The circuit of the home relay through which `peer` is connected, or NULL. */
struct circuit *iroh_find_at_home(const struct relay *r,
                                  const struct node_id *peer);
void iroh_send(struct circuit *ci, struct slice datagram);
/* Make a circuit of the home relay the last to be evicted. This may free another one. */
void iroh_touch(struct circuit *ci);
void iroh_unlink(struct circuit *ci); /* the circuit is being freed */
/* Call this when an endpoint has been attached or closed. */
void iroh_follow_endpoint(struct relay *r);

/* ---- relay_forward.c ------------------------------------------------------*/

void transit_accept(struct conn *c, void *arg); /* as quic_protocol.accept */
void transit_close_all(struct relay *r);

/* ---- relay_direct.c -------------------------------------------------------*/

/* Send this node's addresses to the peer, and ping all of the peer's addresses. A node's outgoing
 * pings make its NAT accept packets from the peer. */
void circuit_punch(struct circuit *ci);
/* Repeat the quick attempts, because a new connection uses the circuit. */
void circuit_punch_again(struct circuit *ci);
/* Callbacks of struct quic_detour. */
void relay_seen(const struct node_id *peer, const struct addr *at, bool is_pong,
                void *arg);
void relay_called(const struct node_id *peer, const struct addr *from,
                  const struct addr *addrs, size_t len, void *arg);
